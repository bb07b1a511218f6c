/* Plays the runs of settings, simulated by the page's core. The player itself is a separate script. */

import { loadScript } from "./loader.js";

/** @import {Stage} from "../_stage/player/offer.js" */
/** @import {Pair} from "../_stage/player/pair.js" */
/** @import {Player} from "../_stage/player/player.js" */
/** @import {Setting} from "./core.js" */
/** @import {Runs, Watched} from "./linked.js" */

/**
 * Load the script `scenes/<name>.js`, which scenes.py writes.
 * @param {string} name
 */
function loadScene(name) {
  const src = `scenes/${name}.js`;
  return loadScript(src, `The scene cannot be shown, because ${src} could not be loaded.`);
}

/**
 * Return the player's functions once they are available. A page that embeds scene designs also embeds the
 * player and unpacks it by itself. The playground loads the player from a separate file.
 * @returns {Promise<Stage>}
 */
export async function theStage() {
  if (!("distlabStage" in globalThis))
    await ("distlabDesigns" in globalThis
      ? new Promise((offered) => addEventListener("distlab-stage", offered, { once: true }))
      : loadScene("player"));
  return Reflect.get(globalThis, "distlabStage");
}

/** @returns {Stage | undefined} The player's functions, if they have been loaded. */
export const loadedStage = () => Reflect.get(globalThis, "distlabStage");

/** @returns {Runs<Watched & {setting: Setting}>} */
export const settingRuns = () => ({
  async prepare({ setting }) {
    const stage = await theStage();
    stage.warmUp(setting);
    return (await stage.stagingOf(setting.model)) ? "" : `${setting.model} has no scene, so no run plays.`;
  },
  async values({ setting }, { name, source = name }) {
    const stage = await theStage();
    const requests = Array.from({ length: setting.reps }, (_, rep) =>
      stage.askAboutRun("sweep", setting, rep, [`get ${source}`], 1),
    );
    const answers = await Promise.allSettled(requests);
    for (const answer of answers)
      if (answer.status === "rejected" && answer.reason.name === "Stopped") throw answer.reason;
    return {
      values: answers.map((answer) => (answer.status === "fulfilled" ? answer.value.values[0] : null)),
      worst: (await stage.stagingOf(setting.model))?.worst[name.replace(/.*\./, "")],
      seed: String(setting.seed),
    };
  },
  open: async ({ setting }, rep) => (await theStage()).openSetting(setting, rep),
});

/** An element in which one scene or one pair plays. The old scene stays until the next is ready. */
export class StageView {
  /** @type {Player | Pair | undefined} */
  player;
  asked = 0;

  /** @param {HTMLElement} place */
  constructor(place) {
    this.place = place;
  }

  /**
   * @param {(stage: Stage, host: HTMLElement) => Promise<Player | Pair>} make
   * @param {boolean} rests whether playback waits until the first caption is read
   */
  async put(make, rests = false) {
    const requestNumber = ++this.asked;
    const host = this.place.appendChild(document.createElement("div"));
    try {
      const stage = await theStage();
      const player = await make(stage, host);
      if (requestNumber !== this.asked) return player.close();
      this.player?.close();
      this.player = player;
      while (host.previousSibling) host.previousSibling.remove();
      if (!stage.prefersStill()) player.transport.play(rests ? stage.READING : 0);
    } catch (error) {
      if (requestNumber !== this.asked) return;
      this.close();
      throw error;
    } finally {
      if (requestNumber !== this.asked) host.remove();
    }
  }

  /**
   * Play the example of a model.
   * @param {string} model
   */
  show(model) {
    this.close();
    return this.put(async (stage, host) => {
      const payload = Reflect.get(await loadScene(model), "brings");
      return stage.mount(host, payload, stage.css, { simulate: stage.pageSimulator(payload) });
    }, true);
  }

  /**
   * Play the first repetition of a run.
   * @template Run
   * @param {Run} run
   * @param {Runs<Run>} runs
   */
  play(run, runs) {
    return this.put(async (stage, host) => {
      const { payload, simulate } = await runs.open(run, 0);
      return stage.mount(host, payload, stage.css, { simulate, compact: true });
    });
  }

  /** Drop the scene that is being prepared. The old one stays. */
  abandon() {
    this.asked++;
  }

  pause() {
    this.player?.transport.seek(this.player.transport.time);
  }

  close() {
    this.abandon();
    this.player?.close();
    this.player = undefined;
    this.place.textContent = "";
  }
}

/* A panel as an anywidget. The kernel holds its state and simulates; the Python side is explore/widget.py. */

import { askKernel, reconnectIfLate } from "../_stage/player/kernel.js";
import { keyOfInputs } from "./current.js";
import { entryOfFigure } from "./entry.js";
import { Panel } from "./panel.js";
import { theStage } from "./stage.js";
import { kernelRuns } from "./sweep_view.js";
import { numbersHtml } from "./views.js";

/** @import {WidgetModel} from "../_stage/player/kernel.js" */
/** @import {Session} from "../_stage/player/session.js" */
/** @import {Setting} from "./core.js" */
/** @import {PanelRows, PanelState} from "./panel.js" */
/** @typedef {WidgetModel<never>} PanelModel */
/**
 * `turn` numbers the last change that the kernel has seen. `rows` is absent before its first answer.
 * `since` has for each curve the number of the state that brought it, which requests for its runs carry.
 * @typedef {{state: PanelState & {turn: number}, error?: string, canRerun?: boolean, rows?: PanelRows,
 *   unused: string[], lengths: Record<string, string>, notes: string[], remark: string, code: string,
 *   since: Record<string, number>}} KernelAnswer
 */

const KERNEL_BUSY = "Waiting for the kernel. If it is not busy, run the cell again.";

/**
 * Return the members of `now` that differ from those of `before`.
 * @type {<T extends object>(now: T, before: T) => T}
 */
const changesOf = (now, before) => {
  const changes = { ...now };
  for (const key in now) if (JSON.stringify(now[key]) === JSON.stringify(before[key])) delete changes[key];
  return changes;
};

/**
 * Return the kernel's code for a run, with the reader's changes to its scene.
 * @type {(code: string, session: Session) => string}
 */
function withScene(code, session) {
  const { clicks, chosen } = session.changes;
  const [imports, call] = code.split(/^(?=dl\.run\()/m);
  if (!call || clicks.length + Object.keys(chosen).length === 0) return code;
  const scene = session.python().split("\n").at(-1);
  // The scene of a cluster has a placeholder for its run.
  const run = scene?.startsWith("your_run.") ? `your_run = ${call.replace(/\.show\(\)$/, "")}\n` : "";
  return scene ? imports + run + scene : `${code}\n# This lacks your changes to the scene.`;
}

class KernelPanel extends Panel {
  turn = 0;
  waiting = 0;
  /** @type {Record<string, number>} */
  since = {};
  /** @type {number | undefined} `since` of the run that plays in the view "Watch" */
  watched;
  /** What is wrong with the boxes, whose contents the kernel therefore lacks. */
  mistake = "";

  /**
   * @param {HTMLElement} root
   * @param {PanelModel} model
   */
  constructor(root, model) {
    const runs = kernelRuns((request) => askKernel(model, request, { patience: 60_000, source: "cell" }));
    super(root, runs);
    this.model = model;
    const { entry, figure } = JSON.parse(model.get("about"));
    this.load(entry ?? entryOfFigure(figure), this.answer().state);
    // The state that the kernel has, or will have once it receives the changes sent.
    this.known = this.state();
    this.knownKey = keyOfInputs(this.inputs());
    if (figure) this.status.after(this.named("stop"));
    this.follow();
  }

  stop() {
    if (!("busy" in this.place.dataset)) return;
    this.settle("Stopped.", true);
    this.model.send({ stop: true });
  }

  /** @param {string} mistake */
  refuse(mistake) {
    this.mistake = mistake;
    this.current.accept(keyOfInputs(this.inputs()));
    this.say(mistake, true);
  }

  /** @returns {KernelAnswer} */
  answer() {
    const answer = JSON.parse(this.model.get("shown"));
    for (const estimate of Object.values(answer.rows ?? {}).flat(2))
      for (const key of ["mean", "low", "high", "theory"]) estimate[key] = Number(estimate[key]);
    return answer;
  }

  /** @param {string} text what the kernel is doing */
  tell(text) {
    clearTimeout(this.waiting);
    this.place.dataset.busy = "";
    this.say(text);
  }

  /** @type {(text: string, isError?: boolean) => void} No message covers a mistake in the boxes. */
  say(text, isError = false) {
    super.say(this.mistake || text, isError || Boolean(this.mistake));
  }

  changed() {
    super.changed();
    const now = this.state();
    const changes = { ...changesOf(now, this.known), set: changesOf(now.set, this.known.set) };
    // Send the axis values only for a service's parameter. The kernel knows the ranges of all other axes.
    if (changes.x) changes.xs = this.axis.field.cell ? now.xs : undefined;
    Object.assign(this, { known: now, knownKey: keyOfInputs(this.inputs()), mistake: "" });
    this.place.dataset.busy = "";
    this.current.refresh();
    clearTimeout(this.waiting);
    this.waiting = setTimeout(() => this.say(KERNEL_BUSY), 2500);
    try {
      this.model.send({ turn: ++this.turn, changes: JSON.parse(JSON.stringify(changes)) });
    } catch {
      this.settle("The kernel no longer has this output. Run the cell again.");
    }
  }

  /** Show the kernel's state and its answer, unless the reader has changed something since. */
  async follow() {
    const { state, error, canRerun, rows, unused, lengths, notes, remark, code, since } = this.answer();
    if (state.turn < this.turn) return;
    this.turn = state.turn;
    const set = changesOf(state.set, this.known.set);
    const { turn, ...wanted } = { ...state, set: this.known.set };
    const menus = changesOf(wanted, { ...this.known, seed: String(this.known.seed) });
    // Update the controls only if the kernel has changed a value, so that an open menu or a half-typed number
    // is not disturbed.
    if (Object.keys({ ...set, ...menus }).length > 0) {
      this.mistake = "";
      this.apply({ ...state, set });
      this.knownKey = keyOfInputs(this.inputs({ ...this.known.set, ...set }));
      this.known = { ...this.state(), set: state.set };
      this.current.refresh();
    }
    super.changed();
    if (!rows) return error ? this.settle(error, canRerun) : this.tell("Simulating …");
    this.since = since;
    this.codes[0].textContent = code;
    if (!this.entry.brief) this.hide(unused);
    this.showLengths(lengths);
    try {
      let said = remark;
      if (this.view === "curve") said = this.showCurves(rows, state.set, remark);
      else if (this.view === "watch") await this.watchWithCode(this.setting(state.set), code);
      else this.showTable(numbersHtml(this.numberColumns(), rows.now[0], undefined, notes));
      if (turn !== this.turn || since !== this.since) return;
      this.settle("");
      this.answered(said);
    } catch (failure) {
      if (turn === this.turn) this.settle(/** @type {Error} */ (failure).message);
    }
  }

  /**
   * End the wait with an answer to what the kernel knows: the view, or else this error.
   * @param {string} error
   * @param {boolean} canRerun whether running the same inputs again would end the error
   */
  settle(error, canRerun = false) {
    if (!this.mistake) this.current.acceptUnlessEdited(this.knownKey);
    clearTimeout(this.waiting);
    delete this.place.dataset.busy;
    this.say(error, error !== "");
    if (!canRerun) return;
    const again = Object.assign(document.createElement("button"), { name: "again" });
    again.textContent = "Run again";
    again.addEventListener("click", () => this.edited());
    this.status.append(" ", again);
  }

  /** @type {Panel["points"]} */
  points(curve, rows, texts, others) {
    const since = this.since[curve];
    const points = super.points(curve, rows, texts, others);
    return points.map((point) => ({ ...point, run: point.run && { ...point.run, since } }));
  }

  /**
   * Play a setting, unless it plays already. The code follows what the reader changes in the scene.
   * @type {(setting: Setting, code: string) => Promise<void>}
   */
  async watchWithCode(setting, code) {
    const { stage } = this;
    const { now: since } = this.since;
    if (!stage.player || this.watched !== since) {
      const run = { id: "now", settings: {}, setting, curve: "now", point: 0, since };
      const before = stage.player;
      this.watched = undefined;
      this.place.dataset.busy = "";
      await stage.play(run, this.linked.runs);
      if (stage.player === before || since !== this.since.now) return;
      this.watched = since;
    }
    const { player } = stage;
    if (!player || !("session" in player)) return;
    player.onChange = () => this.codes[0].replaceChildren(withScene(code, player.session));
    player.onChange();
  }
}

/** @param {string} css */
export const panelWidget = (css) => ({
  initialize: reconnectIfLate,
  /** @param {{model: PanelModel, el: HTMLElement}} view */
  async render({ model, el }) {
    const { themedRoot } = await theStage();
    el.innerHTML = `<div class="dlab-live"></div>${JSON.parse(model.get("about")).hiding}`;
    const host = /** @type {HTMLElement} */ (el.firstElementChild);
    const panel = new KernelPanel(themedRoot(host, css, "dl-page pg pg-cell"), model);
    Object.assign(host, { panel });
    const listeners = Object.entries({
      "change:shown": () => panel.follow(),
      "change:progress": () => model.get("progress") && panel.tell(model.get("progress")),
    });
    for (const [event, listener] of listeners) model.on(event, listener);
    return () => {
      for (const [event, listener] of listeners) model.off(event, listener);
      panel.leave();
      // ipywidgets keeps a removed view and its element in memory, so detach the contents.
      host.remove();
    };
  },
});

/* The scene of a page of the site. It plays at once; the core comes later, from a script that pages share. */

import { loadScript } from "../../python/distlab/_live/loader.js";
import { mount } from "../../python/distlab/_stage/player/mount.js";
import { coreOfPage } from "../../python/distlab/_stage/player/packed.js";
import { workerSimulator } from "../../python/distlab/_stage/player/simulator.js";
import { prefersStill, READING } from "../../python/distlab/_stage/player/transport.js";

/** @import {Gzipped} from "../../python/distlab/_stage/player/packed.js" */
/** @import {Player} from "../../python/distlab/_stage/player/player.js" */
/** @import {Simulator} from "../../python/distlab/_stage/player/session.js" */
/** @import {Repeatable} from "../../python/distlab/_stage/player/simulator.js" */

/** @type {(selector: string) => HTMLElement} */
export const find = (selector) => /** @type {HTMLElement} */ (document.querySelector(selector));

/** @param {string} address */
async function coreFrom(address) {
  await loadScript(address, "The simulator could not be loaded. Reload the page.");
  return /** @type {Gzipped} */ (coreOfPage());
}

/**
 * Say above the scene that the core is late or missing: the player's own note may be below the screen.
 * @param {Player} player
 * @param {Promise<unknown>} ready
 */
function tellOfCore(player, ready) {
  const notice = Object.assign(document.createElement("p"), { className: "notice", role: "status" });
  const waiting = new AbortController();
  const say = (/** @type {string} */ words) => Object.assign(notice, { textContent: words });
  find(".scene").before(notice);
  const late = () => say("The simulator is still loading…");
  player.$(".targets").addEventListener("click", late, { signal: waiting.signal });
  ready
    .then(
      () => say(""),
      (error) => say(error.message),
    )
    .then(() => waiting.abort());
}

/**
 * @param {string} css
 * @returns {Promise<{player: Player, core: Promise<Gzipped>}>}
 */
export async function openStage(css) {
  /** @type {Repeatable & {address: string}} */
  const payload = JSON.parse(find("#scene").textContent ?? "");
  const [core, worker] = [coreFrom(payload.address), find("#distlab-worker").textContent ?? ""];
  const simulator = core.then((wasm) => workerSimulator(payload, { wasm, worker }));
  simulator.catch(() => undefined); // each request reports it
  /** @type {Simulator} */
  const simulate = async (set, window, open) => (await simulator)(set, window, open);
  const player = await mount(find(".scene"), payload, css, { simulate });
  tellOfCore(player, simulate({}, payload.window)); // compiles the core before the first click
  return { player, core };
}

/**
 * Play, unless the reader wants no motion.
 * @param {Player} player
 */
export function begin(player, rest = READING) {
  if (!prefersStill()) player.transport.play(rest);
}

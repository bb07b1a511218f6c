/* The reader's changes to a scene, encoded in the URL fragment. The setting itself is in the page, so a link
 * does not depend on the defaults of a model. */

import { LINK_STAMP, releaseOfLink } from "../../_stored/links.js";
import { partOf } from "./session.js";

/** @import {Player} from "./player.js" */
/** @import {Changes, Click, Payload} from "./session.js" */

/**
 * Encode changes as in #v=1.2.0&clicks=crash+2+1.2,cut+0+1+1.5&window=0,2&.Protection=none; empty without
 * changes. In a system, open=db shows a component, and crash+db:2+1.2 crashes one of its nodes.
 * @param {Changes} changes
 * @param {Payload} payload
 */
export function toLink({ chosen, clicks, window, open }, payload) {
  const words = clicks.map(({ harm, node, peer, inside, time }) => {
    const first = inside ? `${encodeURIComponent(inside)}:${node}` : node;
    return [harm, first, ...(peer === undefined ? [] : [peer]), time].join(" ");
  });
  const parts = [
    ...(clicks.length > 0 ? [["clicks", words.join(",")]] : []),
    ...(window.join() === payload.window.join() ? [] : [["window", window.join()]]),
    ...(open === payload.open ? [] : [["open", open]]),
    ...Object.entries(chosen).map(([name, label]) => [`.${name}`, label]),
  ];
  const link = String(new URLSearchParams([["v", LINK_STAMP], ...parts]));
  return parts.length > 0 ? `#${link.replaceAll("%2C", ",").replaceAll("%3A", ":")}` : "";
}

/** @type {(text: string, payload: Payload) => Click} */
function clickOf(text, payload) {
  const prefixOf = (/** @type {string} */ name) => ` ${encodeURIComponent(name)}:`;
  const inside = payload.components.find(({ name }) => text.includes(prefixOf(name)))?.name;
  const [harm, ...rest] = (inside ? text.replace(prefixOf(inside), " ") : text).split(" ");
  const numbers = rest.map(Number);
  const known = harm === "repair" || Object.hasOwn(partOf(payload, inside).design.harms ?? {}, harm);
  if (
    !known ||
    ![2, 3].includes(numbers.length) ||
    !numbers.every((number) => Number.isFinite(number) && number >= 0)
  )
    throw new Error(`“${text}” is no click of this scene.`);
  return {
    harm,
    node: numbers[0],
    peer: numbers.length > 2 ? numbers[1] : undefined,
    inside,
    time: numbers[numbers.length - 1],
  };
}

/**
 * Decode the changes in a URL fragment; undefined if it has none. Throws if any part is invalid.
 * @param {string} hash
 * @param {Payload} payload
 * @returns {Changes | undefined}
 */
export function fromLink(hash, payload) {
  const query = new URLSearchParams(hash.slice(1));
  if (!query.has("v")) return undefined;
  releaseOfLink(query.get("v")); // throws if the link is newer than this page
  /** @type {Changes} */
  const changes = { chosen: {}, clicks: [], window: payload.window, open: payload.open };
  for (const [name, text] of query) {
    const control = payload.controls.find((candidate) => `.${candidate.name}` === name);
    const [begin, end] = text.split(",").map(Number);
    if (name === "clicks") changes.clicks = text.split(",").map((clickText) => clickOf(clickText, payload));
    else if (name === "window" && begin >= 0 && end > begin && end < Infinity) changes.window = [begin, end];
    else if (name === "open" && (!text || payload.components.some((part) => part.name === text)))
      changes.open = text;
    else if (control?.options.some(([label]) => label === text)) changes.chosen[control.name] = text;
    else if (name !== "v") throw new Error(`This scene has no “${name}” of “${text}”.`);
  }
  return changes;
}

/**
 * Apply the changes encoded in a URL fragment to the player.
 * @param {Player} player
 */
export async function followLink(player, hash = location.hash) {
  const { payload } = player.session;
  try {
    const { window, open } = payload;
    await player.change(fromLink(hash, payload) ?? { chosen: {}, clicks: [], window, open });
  } catch (error) {
    player.note(`This link could not be used. ${/** @type {Error} */ (error).message}`);
  }
}

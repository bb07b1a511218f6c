/* A setting as the part of an address behind the #, and back. It leaves out defaults, so `v` names the
 * release that wrote it. `.NAME` is a parameter, and `kept.NAME` one of the kept curve, which `kept=1`
 * announces. `watch` and `rank` name the runs that play below the curve. `scene` holds the reader's changes
 * to the scene, as in the link of a scene (player/link.js). */

import { convertLinkText, LINK_STAMP, releaseOfLink, renameParameters } from "../_stored/links.js";

const OWN = "v model x xs y seed reps run at view task watch rank scene".split(" ");

/** A state as text: the members in OWN, of which xs is a list of numbers, and set and kept, {name: text}. */
function toLink(state) {
  const out = new URLSearchParams({ v: LINK_STAMP, model: state.model });
  for (const name of OWN.slice(2)) {
    const value = name === "task" && state.task ? JSON.stringify(state.task) : state[name];
    if (value !== undefined && value !== null && value !== "") out.set(name, String(value));
  }
  for (const [name, text] of Object.entries(state.set)) out.set(`.${name}`, text);
  if (state.kept) out.set("kept", "1");
  for (const [name, text] of Object.entries(state.kept ?? {})) out.set(`kept.${name}`, text);
  return `#${out}`;
}

/** What a link says; null where it is none, an error where it is newer than this page. */
function fromLink(hash) {
  const given = new URLSearchParams(hash.replace(/^#/, ""));
  if (!given.has("model")) return null;
  const version = given.get("v");
  const state = { set: {}, release: releaseOfLink(version) };
  for (const pair of given) {
    const [name, text] = pair.map((part) => renameParameters(state.release, part));
    if (name.startsWith(".")) state.set[name.slice(1)] = convertLinkText(version, name, text);
    else if (name === "kept") state.kept ??= {};
    else if (name.startsWith("kept.")) state.kept = { ...state.kept, [name.slice(5)]: text };
    else if (OWN.includes(name)) state[name] = text;
  }
  for (const name of ["reps", "run", "at"]) if (name in state) state[name] = Number(state[name]);
  if (state.xs) state.xs = state.xs.split(",").map(Number);
  try {
    if (state.task) state.task = JSON.parse(state.task);
  } catch {
    state.task = {}; // the page says that it is damaged
  }
  return state;
}

/* Converts results to display units, and writes the Python call or shell command that reproduces them. */

import { asPython } from "./literal.js";

/** @import {CoreAnswer, Estimate, Setting} from "./core.js" */

/** @type {(estimate: Estimate, factor: number) => Estimate} */
export const scaled = ({ mean, low, high, theory, agree, note }, factor) => ({
  agree,
  note,
  mean: mean * factor,
  low: low * factor,
  high: high * factor,
  theory: theory * factor,
});

/** @type {(name: string, code: string) => string} */
const keywordOf = (name, code) =>
  name.includes(".") ? `**{${JSON.stringify(name)}: ${code}}` : `${name}=${code}`;

/**
 * Return a setting with the defaults that a call in Python must state, since it would choose others.
 * @param {Setting} setting
 * @param {Pick<CoreAnswer, "lengths" | "stated">} survey the core's answer to "unused" for this setting
 * @returns {Setting}
 */
export const forPython = (setting, { lengths, stated }) => ({
  ...setting,
  set: { ...setting.set, ...(setting.derives ? {} : lengths), ...stated },
});

/**
 * Return the Python call that reproduces a setting's numbers.
 * @type {(setting: Setting) => string}
 */
export function pythonLine({ model, set, x, xs = [], reps, seed }) {
  const fixedParams = Object.entries(set).filter(([name]) => name !== x);
  const values = fixedParams.map(([name, text]) => keywordOf(name, asPython(text)));
  const list = `[${xs.map(asPython).join(", ")}]`;
  const axis = x ? [keywordOf(x, list)] : [];
  return `dl.sweep("${model}", ${[...axis, ...values, `reps=${reps}`, `seed=${seed}`].join(", ")})`;
}

/**
 * Return the shell command that reproduces a setting's numbers.
 * @type {(setting: Setting) => string}
 */
export function shellLine({ model, set, x, xs = [], reps, seed }) {
  /** @param {string} text */
  const quote = (text) => (/^[\w.,:|+-]*$/.test(text) ? text : `'${text.replace(/'/g, "'\\''")}'`);
  const fixedParams = Object.entries(set).filter(([name]) => name !== x);
  const words = fixedParams.map(([name, text]) => `${name}=${quote(text)}`);
  const axis = x ? [`${quote(x)}=${xs.join(",")}`] : [];
  return `distlab sweep ${model} ${[...axis, ...words, `--reps ${reps}`, `--seed ${seed}`].join(" ")}`;
}

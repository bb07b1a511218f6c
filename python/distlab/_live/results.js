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
 * Return a setting as a call in Python must give it: with the defaults that Python would choose otherwise,
 * and without the parameters that have no effect, which Python would refuse or switch on.
 * @param {Setting} setting
 * @param {Pick<CoreAnswer, "names" | "lengths" | "stated">} survey the core's answer to "unused"
 * @returns {Setting}
 */
export function forPython(setting, { names, lengths, stated }) {
  const applying = Object.entries(setting.set).filter(([name]) => !names?.includes(name));
  const set = { ...Object.fromEntries(applying), ...(setting.derives ? {} : lengths), ...stated };
  return { ...setting, set };
}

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

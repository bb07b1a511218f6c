/* Reads typed numbers, formats numbers for display, and chooses round values for axes and sliders. */

const ROUND = [
  10, 11, 12, 13, 15, 16, 18, 20, 22, 24, 27, 30, 33, 36, 39, 43, 47, 51, 56, 62, 68, 75, 82, 91,
];
const STEPS_OF_A_SLIDER = 100;
const PLAIN_NUMBER = /^[+-]?(\d+\.?\d*|\.\d+)(e[+-]?\d+)?$/i;
/** Thousands that are set apart beyond doubt: by spaces, by several commas, or by a comma before a point. */
const GROUPED_NUMBER = /^[+-]?[1-9]\d{0,2}((\s\d{3})+(\.\d*)?|(,\d{3}){2,}(\.\d*)?|,\d{3}\.\d*)$/;
/** A comma that cannot separate thousands, as in _inputs/file_table.py. */
const DECIMAL_COMMA = /^[+-]?(0,\d+|\d+,(\d\d?|\d{4,}))$/;

/** @typedef {{low: number, high: number, log?: boolean, whole?: boolean}} NumberRange */

/**
 * Escape a text for use in HTML.
 * @type {(text: unknown) => string}
 */
export const safely = (text) => String(text).replace(/[&<>"']/g, (c) => `&#${c.charCodeAt(0)};`);

/** @type {(value: number, digits?: number) => number} */
export const rounded = (value, digits = 12) => Number(value.toPrecision(digits));

/**
 * Convert a number in SI units to the text of an input box, in display units.
 * @param {number} value
 * @param {number} factor display units per SI unit
 * @returns {string}
 */
export const toBox = (value, factor) => String(factor === 1 ? value : rounded(value * factor, 15));

/**
 * Return a typed number as the core and Python spell it, or undefined if the text is not clearly one number.
 * "1,5" is 1.5, and "1 500" and "1,500.0" are 1500. "1,500" could be either, so it is not read.
 * @param {string} typed
 */
export function plainNumber(typed) {
  let text = typed.trim().replace(/^\u2212/, "-");
  if (GROUPED_NUMBER.test(text)) text = text.replace(/[\s,]/g, "");
  if (DECIMAL_COMMA.test(text)) text = text.replace(",", ".");
  return PLAIN_NUMBER.test(text) && Number.isFinite(Number(text)) ? text : undefined;
}

/**
 * Return a typed number with its unit, if it has one, as the core spells it: "0,5 s" is "0.5 s". Any other
 * text is returned unchanged.
 * @param {string} typed
 */
export const plainQuantity = (typed) =>
  plainNumber(typed) ?? typed.replace(/^.*\d(?=\D+$)/, (number) => plainNumber(number) ?? number);

/**
 * Throw if a text begins with a number such as "1,500", whose comma has two readings.
 * @type {(text: string, label: string) => void}
 */
export function refuseAmbiguous(text, label) {
  const [number] = /^[+-]?[1-9]\d*,\d{3}(?![\d,.])/.exec(text) ?? [];
  if (!number) return;
  const [large, small] = ["", "."].map((mark) => Number(number.replace(",", mark)));
  throw new Error(`${label}: “${number}” could mean ${large} or ${small}. Write it without a comma.`);
}

/**
 * Return the number in the text of an input box. Throws an error that names the box and the cause.
 * @param {string} typed
 * @param {string} label the name of the box, such as "Runs"
 */
export function readNumber(typed, label) {
  const plain = plainNumber(typed);
  if (plain !== undefined) return Number(plain);
  const text = typed.trim();
  refuseAmbiguous(text, label);
  throw new Error(`${label}: expected a number, got ${text ? `“${text}”` : "nothing"}.`);
}

/**
 * Like `readNumber`, for a whole number of at least `minimum`.
 * @type {(typed: string, label: string, minimum: number) => number}
 */
export function readWhole(typed, label, minimum) {
  const number = readNumber(typed, label);
  if (Number.isSafeInteger(number) && number >= minimum) return number;
  const wanted = number > Number.MAX_SAFE_INTEGER ? "a smaller number" : `a whole number from ${minimum}`;
  throw new Error(`${label}: expected ${wanted}, got “${typed.trim()}”.`);
}

/**
 * Convert a number in display units to SI units, removing only the rounding error of the conversion.
 * @param {string | number} number what `readNumber` or `plainNumber` returns
 * @param {number} factor display units per SI unit
 * @returns {number}
 */
export function fromBox(number, factor) {
  const value = Number(number);
  return factor === 1 || rounded(value, 15) !== value ? value / factor : rounded(value / factor, 15);
}

/**
 * Format a number as the Python tables do: 0.0123, 12.3, 12 340, 1.2e9.
 * @param {number} value
 */
export function shown(value, digits = 4, large = 1e9) {
  if (Number.isNaN(value)) return "–";
  if (!Number.isFinite(value)) return value > 0 ? "∞" : "−∞";
  if (value === 0) return "0";
  const size = Math.abs(value);
  if (size >= large || size < 1e-4) {
    const [mantissa, power] = value.toExponential(digits - 1).split("e");
    return `${Number(mantissa)}e${Number(power)}`;
  }
  const places = Math.max(0, digits - 1 - Math.floor(Math.log10(size)));
  const [whole, rest] = value.toFixed(places).split(".");
  const decimals = (rest ?? "").replace(/0+$/, "");
  const spaced = size > 9999.5 ? whole.replace(/\B(?=(\d{3})+$)/g, "\u202f") : whole;
  return decimals ? `${spaced}.${decimals}` : spaced;
}

/**
 * Format an interval as the Python tables do, such as "3 to 5" or "at most 5"; "" if there is no interval.
 * @type {(estimate: {mean: number, low: number, high: number}, digits?: number) => string}
 */
export function limitsText({ mean, low, high }, digits = 4) {
  if (!(low < high)) return "";
  const [from, to] = [shown(low, digits), shown(high, digits)];
  if (from === to && digits < 15) return limitsText({ mean, low, high }, digits + 1);
  if (high === Infinity && low === -Infinity) return "no limits";
  if (high === Infinity) return low === mean || low === 0 ? "no upper limit" : `at least ${from}`;
  return low === -Infinity || (low === 0 && mean === 0) ? `at most ${to}` : `${from} to ${to}`;
}

/**
 * Return a phrase such as "74 % of the requests fail"; empty if none does.
 * @param {{failures?: {share: number, what: string}}} estimate
 */
export const failuresText = ({ failures }) =>
  failures ? `${shown(100 * failures.share, failures.share > 0.99 ? 6 : 2)} % of the ${failures.what}` : "";

/**
 * Split a label such as "Latency (ms)" into its name and its unit.
 * @type {(label: string) => string[]}
 */
export const labelParts = (label) => /^(.*) \(([^()]*)\)$/.exec(label)?.slice(1) ?? [label, ""];

/** @type {(text: string, unit: string) => string} */
export const withUnit = (text, unit) =>
  unit.startsWith("1/") ? text + unit.slice(1) : unit && unit !== "count" ? `${text} ${unit}` : text;

/**
 * Return the smallest of 1, 2, 5, 10, 20 ... that is at least `rough`.
 * @type {(rough: number) => number}
 */
function roundStep(rough) {
  const powerOfTen = 10 ** Math.floor(Math.log10(rough));
  return [1, 2, 5].map((k) => k * powerOfTen).find((k) => k >= rough * 0.999) ?? 10 * powerOfTen;
}

/**
 * Return the ticks of an axis: round numbers between `low` and `high`.
 * @type {(low: number, high: number, log: boolean, count?: number) => number[]}
 */
export function ticks(low, high, log, count = 6) {
  if (log) return logTicks(low, high);
  if (!(high - low > 1e-11 * Math.abs(high))) return [low];
  const step = roundStep((high - low) / count);
  const values = [];
  for (let k = Math.ceil(low / step - 1e-9); k * step <= high + step * 1e-9; k++)
    values.push(rounded(k * step));
  return values;
}

/** @type {(low: number, high: number) => number[]} */
function logTicks(low, high) {
  const decades = Math.log10(high / low);
  const parts = decades > 4 ? [1] : decades > 1.5 ? [1, 3] : [1, 2, 5];
  const values = [];
  for (let power = Math.floor(Math.log10(low)); power <= Math.ceil(Math.log10(high)); power++) {
    for (const part of parts) {
      const value = rounded(part * 10 ** power);
      if (value >= low * 0.999 && value <= high * 1.001) values.push(value);
    }
  }
  return values.length > 1 ? values : [rounded(low, 2), rounded(high, 2)];
}

/**
 * Return the values at which a parameter's slider stops, in ascending order and in SI units.
 * @type {(range: NumberRange & {factor: number}, start: number) => number[]}
 */
export function positions({ low, high, log, whole, factor }, start) {
  const stops = new Set([low, high]);
  if (Number.isFinite(start) && start >= low && start <= high) stops.add(start);
  if (log) {
    const ends = [low * factor, high * factor];
    const series = ends[1] < 1e5 * ends[0] ? ROUND : ROUND.filter((_, k) => k % 3 === 0);
    for (let power = Math.floor(Math.log10(ends[0])) - 2; 10 ** power < ends[1]; power++) {
      for (const part of series) stops.add(fromBox(`${part}e${power}`, factor));
    }
  } else {
    const step = roundStep(((high - low) * factor) / STEPS_OF_A_SLIDER);
    const first = Math.ceil((low * factor) / step);
    for (let k = first; k * step <= high * factor; k++) stops.add(fromBox(String(rounded(k * step)), factor));
  }
  const candidates = [...stops].map((v) => (whole ? Math.round(v) : v)).filter((v) => v >= low && v <= high);
  return [...new Set(candidates)].sort((a, b) => a - b);
}

/**
 * Return at most `count` round values from `low` to `high`, for the axis of a sweep.
 * @type {(range: NumberRange, count: number) => number[]}
 */
export function axisValues({ low, high, log, whole }, count) {
  /** @param {number} k */
  const at = (k) => (log ? low * (high / low) ** (k / (count - 1)) : low + (k * (high - low)) / (count - 1));
  const extraDigits = Math.floor(Math.log10(Math.max(Math.abs(low), Math.abs(high)) / (high - low)));
  const digits = Math.min(3 + Math.max(extraDigits, 0), 17);
  const candidates = Array.from({ length: count }, (_, k) => {
    if (k === 0 || k === count - 1) return k === 0 ? low : high;
    const value = whole ? Math.round(at(k)) : rounded(at(k), digits);
    return Math.min(Math.max(value, low), high);
  });
  return [...new Set(candidates)];
}

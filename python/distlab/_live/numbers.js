/* Numbers as people read them, and round values for axes and sliders. */

const ROUND = [
  10, 11, 12, 13, 15, 16, 18, 20, 22, 24, 27, 30, 33, 36, 39, 43, 47, 51, 56, 62, 68, 75, 82, 91,
];
const STEPS_OF_A_SLIDER = 100;

/** @typedef {{low: number, high: number, log?: boolean, whole?: boolean}} NumberRange */

/** @type {(text: unknown) => string} A text as HTML. */
export const safely = (text) => String(text).replace(/[&<>"']/g, (c) => `&#${c.charCodeAt(0)};`);

/** @type {(value: number, digits?: number) => number} */
export const rounded = (value, digits = 12) => Number(value.toPrecision(digits));

/**
 * A number in SI units as it stands in a box, in display units.
 * @param {number} value
 * @param {number} factor display units per SI unit
 * @returns {string}
 */
export const toBox = (value, factor) => String(factor === 1 ? value : rounded(value * factor, 15));

/**
 * The number in a box in SI units. Only the rounding error of the conversion is taken off.
 * @param {string} text
 * @param {number} factor display units per SI unit
 * @returns {number}
 */
export function fromBox(text, factor) {
  const value = Number(text);
  return factor === 1 || rounded(value, 15) !== value ? value / factor : rounded(value / factor, 15);
}

/**
 * 0.0123, 12.3, 12 340, 1.2e9, as the tables of Python have them.
 * @param {number} value
 */
export function shown(value, digits = 4, large = 1e9) {
  if (Number.isNaN(value)) return "–";
  if (!Number.isFinite(value)) return value > 0 ? "∞" : "−∞";
  if (value === 0) return "0";
  const size = Math.abs(value);
  if (size >= large || size < 1e-4) {
    const [digitsOf, power] = value.toExponential(digits - 1).split("e");
    return `${Number(digitsOf)}e${Number(power)}`;
  }
  const places = Math.max(0, digits - 1 - Math.floor(Math.log10(size)));
  const [whole, rest] = value.toFixed(places).split(".");
  const kept = (rest ?? "").replace(/0+$/, "");
  const spaced = size > 9999.5 ? whole.replace(/\B(?=(\d{3})+$)/g, "\u202f") : whole;
  return kept ? `${spaced}.${kept}` : spaced;
}

/**
 * The limits of an interval in words, as the tables of Python have them; empty if there is none.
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

/** @type {(label: string) => string[]} Its words, and the unit in its brackets. */
export const labelParts = (label) => /^(.*) \(([^()]*)\)$/.exec(label)?.slice(1) ?? [label, ""];

/** @type {(text: string, unit: string) => string} */
export const withUnit = (text, unit) =>
  unit.startsWith("1/") ? text + unit.slice(1) : unit && unit !== "count" ? `${text} ${unit}` : text;

/** @type {(rough: number) => number} The smallest of 1, 2, 5, 10, 20 ... that is at least this. */
function roundStep(rough) {
  const ten = 10 ** Math.floor(Math.log10(rough));
  return [1, 2, 5].map((k) => k * ten).find((k) => k >= rough * 0.999) ?? 10 * ten;
}

/**
 * Round numbers between two ends: ticks of an axis.
 * @type {(low: number, high: number, log: boolean, count?: number) => number[]}
 */
export function ticks(low, high, log, count = 6) {
  if (log) return logTicks(low, high);
  if (!(high - low > 1e-11 * Math.abs(high))) return [low];
  const step = roundStep((high - low) / count);
  const out = [];
  for (let k = Math.ceil(low / step - 1e-9); k * step <= high + step * 1e-9; k++)
    out.push(rounded(k * step));
  return out;
}

/** @type {(low: number, high: number) => number[]} */
function logTicks(low, high) {
  const decades = Math.log10(high / low);
  const parts = decades > 4 ? [1] : decades > 1.5 ? [1, 3] : [1, 2, 5];
  const out = [];
  for (let power = Math.floor(Math.log10(low)); power <= Math.ceil(Math.log10(high)); power++) {
    for (const part of parts) {
      const value = rounded(part * 10 ** power);
      if (value >= low * 0.999 && value <= high * 1.001) out.push(value);
    }
  }
  return out.length > 1 ? out : [rounded(low, 2), rounded(high, 2)];
}

/**
 * The values a slider over a parameter stops at, ascending, in SI units.
 * @type {(range: NumberRange & {factor: number}, start: number) => number[]}
 */
export function positions({ low, high, log, whole, factor }, start) {
  const found = new Set([low, high]);
  if (Number.isFinite(start) && start >= low && start <= high) found.add(start);
  if (log) {
    const ends = [low * factor, high * factor];
    const series = ends[1] < 1e5 * ends[0] ? ROUND : ROUND.filter((_, k) => k % 3 === 0);
    for (let power = Math.floor(Math.log10(ends[0])) - 2; 10 ** power < ends[1]; power++) {
      for (const part of series) found.add(fromBox(`${part}e${power}`, factor));
    }
  } else {
    const step = roundStep(((high - low) * factor) / STEPS_OF_A_SLIDER);
    const first = Math.ceil((low * factor) / step);
    for (let k = first; k * step <= high * factor; k++) found.add(fromBox(String(rounded(k * step)), factor));
  }
  const all = [...found].map((v) => (whole ? Math.round(v) : v)).filter((v) => v >= low && v <= high);
  return [...new Set(all)].sort((a, b) => a - b);
}

/**
 * Values for the axis of a sweep: at most `count` round ones from low to high.
 * @type {(range: NumberRange, count: number) => number[]}
 */
export function axisValues({ low, high, log, whole }, count) {
  /** @param {number} k */
  const at = (k) =>
    log ? low * (high / low) ** (k / (count - 1)) : low + (k * (high - low)) / (count - 1);
  const narrow = Math.floor(Math.log10(Math.max(Math.abs(low), Math.abs(high)) / (high - low)));
  const digits = Math.min(3 + Math.max(narrow, 0), 17);
  const all = Array.from({ length: count }, (_, k) => {
    if (k === 0 || k === count - 1) return k === 0 ? low : high;
    const value = whole ? Math.round(at(k)) : rounded(at(k), digits);
    return Math.min(Math.max(value, low), high);
  });
  return [...new Set(all)];
}

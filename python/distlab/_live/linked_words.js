/* What the linked view says of a point, of a run, and of the difference between two runs. */

import { labelParts, limitsText, safely, shown, withUnit } from "./numbers.js";

/** @import {ChartPlace, ChartPoint} from "./chart.js" */
/** @import {LinkedSpec, Metric, Repetitions, Shown, Watched} from "./linked.js" */

const DIFFERENCES_MAX = 4;
const SETTING_LETTERS = 90;
const CHANCE = 0.05;

/** @type {(y: Metric) => string} That of a service reads as its settings do: "Utilisation (db)". */
const metricName = ({ label }) => labelParts(label)[0].replace(/^(\S+): ([A-Z].*)/, "$2 ($1)");

/** @type {(title: string) => string} */
const midSentence = (title) => title.replace(/^[A-Z](?=[a-z])/, (letter) => letter.toLowerCase());

/** @type {(text?: string) => string} */
const settingText = (text = "not set") =>
  text.length > SETTING_LETTERS ? `${text.slice(0, SETTING_LETTERS)}…` : text;

/** @type {(y: {label?: string, unit?: string, factor: number}, value: number | null) => string} In SI. */
function amountText({ label = "", unit = labelParts(label)[1], factor }, value) {
  const number = (value ?? NaN) * factor;
  const nines = unit === "%" && number > 99.9 && number < 100 - 1e-9 ? -Math.log10(100 - number) : 1;
  if (Number.isNaN(number)) return "no value";
  return withUnit(shown(number, 3 + Math.ceil(nines)), unit).replace(" ", "\u00a0");
}

/** @type {(run: Watched, titles?: string[]) => string[]} */
export const settingLines = ({ settings }, titles = Object.keys(settings)) =>
  titles.map((title) => `${title}: ${settingText(settings[title])}`);

/** @type {(a: Watched, b: Watched) => string[]} */
export const differingTitles = ({ settings: a }, { settings: b }) =>
  Object.keys({ ...a, ...b }).filter((title) => a[title] !== b[title]);

/** @type {(spec: LinkedSpec, place: ChartPlace) => string} */
export function pointHtml({ x, y, confidence = 95 }, { point }) {
  const { mean, low = NaN, high = NaN, theory = NaN, run, note, agree } = point;
  const [limits, drawn] = [limitsText({ mean, low, high }), { ...y, factor: 1 }];
  const where = run ? settingLines(run) : [`${x.label}: ${x.categories?.[point.x] ?? shown(point.x)}`];
  const interval = /\d$/.test(limits) ? withUnit(limits, y.unit ?? labelParts(y.label)[1]) : limits;
  const remarks = [
    y.extreme ? `The ${y.extreme} value seen` : limits && `${confidence} % interval: ${interval}`,
    agree && "All runs agree",
    !Number.isNaN(theory) && `Closed form: ${amountText(drawn, theory)}`,
    note,
    point.warnings && `Warning: ${point.warnings}`,
  ];
  return (
    where.map((line) => `<div>${safely(line)}</div>`).join("") +
    `<b>${safely(metricName(run?.y ?? y))}: ${safely(amountText(drawn, mean))}</b>` +
    remarks.map((line) => (line ? `<div class="dl-quiet">${safely(line)}</div>` : "")).join("")
  );
}

/** @type {(of: Repetitions) => number[]} Those that have a value, from the lowest to the highest. */
export const rankedRuns = ({ values }) =>
  [...values.keys()]
    .filter((rep) => !Number.isNaN(values[rep] ?? NaN))
    .sort((a, b) => Number(values[a]) - Number(values[b]) || a - b);

/** @type {(side: Shown, rank: string, y: Metric) => string} Which run this is. */
export function runSentence(side, rank, y) {
  const [known, name] = [rankedRuns(side), midSentence(metricName(y))];
  const value = amountText(y, side.values[side.rep]);
  const which = `Repetition ${side.payload.rep ?? side.rep}`;
  if (known.length === 0) return `${which}. No run here has a value of ${name}.`;
  if (known.length === 1) return `${which}. ${metricName(y)}: ${value}.`;
  const isSame = known.every((rep) => side.values[rep] === side.values[side.rep]);
  const runs = `${known.length} runs${known.length < side.values.length ? " with a value" : ""}`;
  return `${which}, ${isSame ? "like all" : `the ${rank} of`} ${runs}. ${metricName(y)}: ${value}.`;
}

/**
 * What all repetitions say. A two-sided sign test needs six, so the intervals of the points count too.
 * @type {(a: Repetitions, b: Repetitions, y: Metric, points?: (ChartPoint | undefined)[]) => string}
 */
export function evidenceOf(a, b, y, [one, other] = []) {
  const gaps = a.values.map((value, rep) => (b.values[rep] ?? NaN) - (value ?? NaN));
  const [up, down, same] = [1, -1, 0].map((sign) => gaps.filter((gap) => Math.sign(gap) === sign).length);
  const count = up + down + same;
  if (count < 2) return up + down ? "One pair of runs cannot tell an effect from chance." : "";
  if (same === count) return `${metricName(y)}: equal in all ${count} repetitions.`;
  let [logTerm, tail] = [-(up + down) * Math.LN2, 0];
  for (let k = 0; k <= Math.min(up, down); k++) {
    tail += Math.exp(logTerm);
    logTerm += Math.log((up + down - k) / (k + 1));
  }
  const [way, lower, upper] = up > down ? ["higher", one, other] : ["lower", other, one];
  const isClear = 2 * tail <= CHANCE || (up !== down && Number(lower?.high) < Number(upper?.low));
  const doubt = isClear ? "" : ", which may be chance";
  return `${metricName(y)}: ${way} in B in ${Math.max(up, down)} of ${count} repetitions${doubt}.`;
}

/** @type {(a: Shown, b: Shown) => boolean} */
export const shareSeed = (a, b) => a.seed === b.seed && a.rep === b.rep;

/** @type {(a: Shown, b: Shown, y: Metric) => string} The settings that differ, and how these runs end. */
export function pairSentence(a, b, y) {
  const titles = differingTitles(a.run, b.run);
  const changes = titles.slice(0, DIFFERENCES_MAX).map((title) => {
    const [from, to] = [a, b].map(({ run }) => settingText(run.settings[title]));
    return midSentence(title) + (from === to ? "" : ` from ${from} to ${to}`);
  });
  if (titles.length > DIFFERENCES_MAX) changes.push(`${titles.length - DIFFERENCES_MAX} more`);
  if (!shareSeed(a, b) && !titles.includes("Seed")) changes.unshift("the seed");
  /** @type {(title: string, texts: string[]) => string} */
  const both = (title, [from, to]) =>
    from === to
      ? `leaves ${midSentence(title)} at ${to}`
      : `takes ${midSentence(title)} from ${from} to ${to}`;
  const main = [a, b].map((side) => amountText(y, side.values[side.rep]));
  const harms = a.failures.flatMap((one) => {
    const other = b.failures.find(({ name }) => name === one.name && name !== y.name);
    const texts = [one, other ?? one].map(({ value }) => amountText(one, value));
    const said = one.name === "recovered" ? `only ${one.value ? "A" : "B"} recovers` : both(one.title, texts);
    return texts[0] === texts[1] || texts.includes("no value") ? [] : [`, and ${said}`];
  });
  const cause = changes.length ? `changing ${new Intl.ListFormat("en").format(changes)}` : "running it again";
  const lead = shareSeed(a, b) ? "On the same seed" : "In these two runs";
  return `${lead}, ${cause} ${both(metricName(y), main)}${harms[0] ?? ""}.`;
}

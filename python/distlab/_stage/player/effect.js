/* What the reader's clicks have changed: a scene's last caption and charts, against those
 * of the run without them. */

import { momentsOf } from "./moments.js";
import { chartsOf } from "./series.js";
import { upTo } from "./shelf.js";
import { range } from "./svg.js";
import { formatted, textOf } from "./values.js";

/** @import {Curve} from "./series.js" */
/** @import {Scene} from "./scene.js" */

const CLEAR = 0.15; // of a curve's greatest value; a click also reshuffles later events, which makes less
const PROBES = 200;
const AMOUNT = /((?:[+−]|\b)\d+(?:[.,]\d+)*(?:\u00a0[^\s.,:;]+)?)/;

/** @param {number[]} values */
const averageOf = (values) => values.reduce((sum, value) => sum + value, 0) / values.length;

/**
 * The values of a curve between two times: its dots, or its height in equal steps. A rate is that of the
 * interval before its point, and a level holds after it.
 * @type {(curve: Curve | undefined, from: number, to: number) => number[]}
 */
function valuesBetween(curve, from, to) {
  if (!curve) return [0]; // an optional curve is left out while it is zero
  const { points, draw } = curve;
  const heightAt = (/** @type {number} */ time) => {
    const next = upTo(points.length, (k) => points[k][0], time);
    return points[draw === "rate" ? Math.min(next, points.length - 1) : next - 1]?.[1];
  };
  const values =
    draw === "dots"
      ? points.filter(([time]) => time > from && time <= to).map(([, value]) => value)
      : range(PROBES).map((k) => heightAt(to - ((to - from) * (PROBES - 1 - k)) / PROBES));
  return values.filter(Number.isFinite);
}

/**
 * How one curve differs, and by which share of its size. One that only rises is read at its end.
 * @type {(curves: (Curve | undefined)[], from: number, to: number) =>
 *   {size: number, values: number[], how: string}}
 */
function contrastOf(curves, from, to) {
  const both = curves.map((curve) => valuesBetween(curve, from, to));
  const isLevel = curves.some((curve) => curve?.draw === "step" || curve?.draw === "total");
  const rises = isLevel && both.every((values) => values.every((value, k) => !(value < values[k - 1])));
  const measure = (/** @type {string} */ how, /** @type {(values: number[]) => number} */ of, base = 0) => {
    const values = both.map(of);
    const size = Math.abs(values[0] - values[1]) / Math.max(...values.map((one) => Math.abs(one - base)));
    return { how, values, size: size || 0 };
  };
  const start = valuesBetween(curves[1], from, from)[0];
  if (rises) return measure("at the end", (values) => values[values.length - 1], start);
  const average = measure("on average", averageOf);
  if (!isLevel) return average;
  const peak = measure("at most", (values) => Math.max(...values));
  return peak.size >= Math.max(CLEAR, average.size / 2) ? peak : average;
}

/** @type {(scenes: Scene[], from: number, to: number) => string[]} the clearest first, and harm before all */
function changedCurves(scenes, from, to) {
  const [own, other] = scenes.map((scene) => chartsOf(scene));
  const found = own.flatMap(({ chart, curves }) => {
    const sides = [curves, other.find((one) => one.chart === chart)?.curves ?? []];
    return [...new Map(sides.flat().map((curve) => [curve.say, curve])).values()].map(({ say, tone }) => {
      const named = sides.map((some) => some.find((curve) => curve.say === say));
      const { size, values, how } = contrastOf(named, from, to);
      const unit = !chart.unit || chart.unit.includes("|") ? "g" : chart.unit;
      const digits = how === "on average" ? 2 : 12;
      const [is, was] = values.map((value) => formatted(Number(value.toPrecision(digits)), unit));
      const noun = chart.say && is !== "1" ? ` ${chart.say}` : "";
      const rank = size + (tone === "red" || tone === "green" ? 1 : 0);
      return { size: is === was ? 0 : size, rank, words: `“${say}”: ${is}${noun} ${how}, not ${was}` };
    });
  });
  const clear = found.filter(({ size }) => size >= CLEAR);
  return clear.sort((a, b) => b.rank - a.rank).map(({ words }) => words);
}

/** @type {(scenes: Scene[], time: number) => string[][]} such as who leads, if that differs */
function changedRoles(scenes, time) {
  const both = scenes.map((scene) =>
    [...scene.actors.values()]
      .filter((actor) => scene.status(actor, time) === "up")
      .map((actor) => textOf(actor.design.band, scene.lookup(actor, time))),
  );
  const own = both.map((bands, k) => bands.find((band) => band && !both[1 - k].includes(band)));
  return own.map((band) => (band && own.every(Boolean) ? [`${band}.`] : []));
}

/** @param {Scene} scene the sentences with which its design sums it up */
function summaryOf(scene) {
  const moments = scene.design.moments?.filter(({ when }) => when === "end") ?? [];
  const ending = Object.assign(Object.create(scene), { design: { ...scene.design, steps: null, moments } });
  const last = (moments.length > 0 ? momentsOf(ending) : scene.moments).at(-1);
  const sentences = last?.time === scene.end && last.rule >= 0 ? last.say.split(/(?<=\.) /) : [];
  return moments.length > 0 ? sentences : sentences.slice(-1);
}

/**
 * Sentences, with the other run's numbers beside those that differ; then what only the other run says.
 * @type {(is: string[], was: string[], clicks: string) => string}
 */
function contrasted(is, was, clicks) {
  const wordsOf = (/** @type {string} */ sentence) => sentence.replace(new RegExp(AMOUNT, "g"), "#");
  let told = 0;
  const sentences = is.map((sentence) => {
    const other = (was.find((one) => wordsOf(one) === wordsOf(sentence)) ?? sentence).split(AMOUNT);
    const marked = (/** @type {string} */ part, /** @type {number} */ k) =>
      part === other[k] ? part : `${part} (${other[k]} without${told++ ? "" : ` ${clicks}`})`;
    return sentence.split(AMOUNT).map(marked).join("");
  });
  const rest = was.filter((one) => !is.map(wordsOf).includes(wordsOf(one))).join(" ");
  if (!told && is.length > 0) sentences.unshift(`With ${clicks}:`);
  if (rest) sentences.push(`Without ${clicks}: ${rest}`);
  return sentences.join(" ");
}

/**
 * Make it the last caption of a scene.
 * @param {Scene} scene
 * @param {Scene} without the same window of the run without the clicks
 * @param {number[]} times of the clicks
 */
export function tellEffect(scene, without, times) {
  const [from, to] = [Math.max(scene.begin, times[0]), Math.min(scene.end, without.end)];
  if (from >= to) return;
  const both = [scene, without];
  const clicks = times.length > 1 ? "your clicks" : "your click";
  const [is, was] = changedRoles(both, to).map((roles, k) => [...roles, ...summaryOf(both[k])]);
  const [curve] = changedCurves(both, from, to);
  const charted = curve ? `changed ${curve}` : "made little difference to the chart";
  const say =
    String(is) === String(was)
      ? [`Y${clicks.slice(1)} ${charted}.`, ...is].join(" ")
      : contrasted(is, was, clicks);
  if (scene.moments.at(-1)?.time === scene.end) scene.moments.pop();
  scene.moments.push({ time: scene.end, say, name: "end", rule: -1 });
}

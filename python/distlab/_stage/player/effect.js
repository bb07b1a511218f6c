/* What the reader's clicks have changed: the scene's own charts, against those of the run without them. */

import { chartsOf } from "./chart.js";
import { upTo } from "./shelf.js";
import { range } from "./svg.js";
import { formatted, textOf } from "./values.js";

/** @import {Curve} from "./chart.js" */
/** @import {Scene} from "./scene.js" */

const CLEAR = 0.15; // of a curve's greatest value; a click also reshuffles later events, which makes less
const PROBES = 200;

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
  const extremes = [
    measure("at most", (values) => Math.max(...values)),
    measure("at the lowest", (values) => Math.min(...values)),
  ];
  const extreme = extremes[average.values[0] > average.values[1] ? 0 : 1];
  return extreme.size >= CLEAR ? { ...extreme, size: (extreme.size + average.size) / 2 } : average;
}

/** @type {(scenes: Scene[], from: number, to: number) => string[]} the clearest first, and harm before all */
function changedCurves(scenes, from, to) {
  const [own, other] = scenes.map(chartsOf);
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
      return { size: is === was ? 0 : size, rank, words: `${say}: ${is}${noun} ${how}, instead of ${was}` };
    });
  });
  const clear = found.filter(({ size }) => size >= CLEAR);
  return clear.sort((a, b) => b.rank - a.rank).map(({ words }) => words);
}

/** @type {(scenes: Scene[], time: number) => string[]} such as who leads */
function changedRoles(scenes, time) {
  const [is, was] = scenes.map((scene) =>
    [...scene.actors.values()]
      .filter((actor) => scene.status(actor, time) === "up")
      .map((actor) => textOf(actor.design.band, scene.lookup(actor, time)))
      .filter(Boolean),
  );
  const [come, gone] = [is.find((one) => !was.includes(one)), was.find((one) => !is.includes(one))];
  if (come) return [`now ${come}${gone ? ` (otherwise ${gone})` : ""}`];
  return gone ? [`it is no longer true that ${gone}`] : [];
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
  const changes = [...changedRoles(both, to), ...changedCurves(both, from, to)].slice(0, 2);
  const clicks = times.length > 1 ? `your ${times.length} clicks` : "your click";
  const say =
    changes.length > 0
      ? `What ${clicks} changed. ${changes.map((one) => `${one[0].toUpperCase()}${one.slice(1)}.`).join(" ")}`
      : `Up to here, the chart is about the same as without ${clicks}.`;
  const last = scene.moments.at(-1);
  if (last?.time === scene.end) last.say = `${say} ${last.say}`;
  else scene.moments.push({ time: scene.end, say, rule: -1 });
}

/* What the observations of a run support: rates with the digits that are known, and lasting growth. */

import { countsDiffer } from "./run.js";
import { observedOf } from "./series.js";
import { upTo } from "./shelf.js";
import { range } from "./svg.js";
import { niceBelow } from "./values.js";

/** @import {Actor} from "./run.js" */
/** @import {Scene} from "./scene.js" */

const OBSERVED_LEAST = 20; // observations behind a ratio; half as many for one that only reports counts
const LEVEL_PARTS = 48; // of an episode, at whose ends a level is read
const GROWTH_BATCHES = 8;
const GROWTH_T = 5; // a random walk exceeds this t statistic once in 1,300 tries
const GROWTH_LEAST = 30;

/**
 * The part of the window around a time in which no fault begins or ends.
 * @type {(scene: Scene, time: number) => [number, number]}
 */
export function episodeAround(scene, time) {
  const k = scene.episode(time);
  return [
    Math.max(scene.begin, scene.changes[k - 1] ?? 0),
    Math.min(scene.end, scene.changes[k] ?? Infinity),
  ];
}

/** @type {typeof episodeAround} the part of it for which a thinned recording has exact counts */
export function countedEpisode(scene, time) {
  const [begin, end] = episodeAround(scene, time);
  return [scene.counted(begin) < begin ? scene.counted(begin + scene.interval) : begin, scene.counted(end)];
}

/** @type {(scene: Scene, name: string, from: number, to: number) => number} */
function sumBetween(scene, name, from, to) {
  const { time, sum } = scene.tables.samples;
  const rows = scene.samples.get(scene.numbers.get(name) ?? -1) ?? [];
  const sums = scene.once(`sums ${name}`, () => {
    const all = [0];
    for (const row of rows) all.push(all[all.length - 1] + sum[row]);
    return all;
  });
  const [before, after] = [from, to].map(
    (at) => sums[upTo(rows.length, (k) => time[rows[k]], scene.counted(at))],
  );
  return to > from ? after - before : 0;
}

/**
 * How far back the rates of some samples have been what they are now: the span doubles while its two halves
 * agree as Poisson counts do.
 * @type {(scene: Scene, names: string[], time: number) => number}
 */
function steadySince(scene, names, time) {
  const [begin] = countedEpisode(scene, time);
  let from = scene.before(time);
  while (from > begin) {
    const earlier = Math.max(begin, scene.counted(2 * from - time));
    const share = (time - from) / (time - earlier);
    const differs = names.some((name) => {
      const [recent, all] = [from, earlier].map((at) => sumBetween(scene, name, at, time));
      return countsDiffer(recent, all, share);
    });
    if (differs) break;
    from = earlier;
  }
  return from;
}

/** @type {(value: number, error: number) => number} rounded to about its standard error */
const knownDigits = (value, error) => value && niceBelow(error) * Math.round(value / niceBelow(error));

/**
 * The value of `rate.A`, `ratio.A.B`, `past.A`, `rest.A`, `past.A.B` or `rest.A.B`.
 * @type {(scene: Scene, name: string, time: number) => number | undefined}
 */
export function measured(scene, name, time) {
  const [scope, ...names] = name.split(".");
  const [begin, end] = countedEpisode(scene, time);
  const now = scene.ratedUntil(time);
  let [from, to] =
    scope === "past" ? [begin, time] : scope === "rest" ? [time, end] : [steadySince(scene, names, now), now];
  const sums = () => names.map((one) => sumBetween(scene, one, from, to));
  // The window has no past at its start, so a rate borrows from what follows.
  while (
    scope === "rate" &&
    from < scene.begin + scene.interval / 2 &&
    to < end &&
    sums()[0] < 3 * OBSERVED_LEAST
  )
    to = Math.min(end, to + scene.interval);
  while (scope === "ratio" && from > begin && sums()[1] < OBSERVED_LEAST)
    from = Math.max(begin, scene.before(from));
  while (scope === "ratio" && to < end && sums()[1] < OBSERVED_LEAST) to = Math.min(end, to + scene.interval);
  const [count, of] = sums();
  if (scope === "rate") return knownDigits(count / (to - from), Math.sqrt(count) / (to - from));
  return of === undefined
    ? count
    : of >= OBSERVED_LEAST / (scope === "ratio" ? 1 : 2)
      ? count / of
      : undefined;
}

/**
 * The share of one kind of message among those of some kinds, all sent in the latest interval.
 * @type {(scene: Scene, kinds: string[], time: number) => number | undefined}
 */
export function shareSent(scene, kinds, time) {
  const { time: sent, text, weight } = scene.tables.messages;
  const from = scene.before(time);
  let [own, all] = [0, 0];
  for (const row of scene.messages.rows) {
    const k = sent[row] > from && sent[row] <= time ? kinds.indexOf(scene.description(text[row]).kind) : -1;
    if (k === 0) own += weight[row];
    if (k >= 0) all += weight[row];
  }
  return all ? own / all : undefined;
}

/** @type {(levels: number[], top: number) => boolean} whether they fall evenly from the top to the last */
function drainsFrom(levels, top) {
  const fall = levels[top] - levels[LEVEL_PARTS];
  const onLine = (/** @type {number} */ k) => levels[top] - (fall * (k - top)) / (LEVEL_PARTS - top);
  return levels.every((one, k) => k <= top || Math.abs(one - onLine(k)) < 0.3 * fall);
}

/**
 * An overload keeps its pace up to the last arrival, while a recovery has a round top: its last quarter
 * gains less than half its share, by more than a standard error.
 * @type {(level: (time: number) => number, from: number, peak: number) => boolean}
 */
function isRounded(level, from, peak) {
  const rise = level(peak) - level(from);
  return level(peak) - level((from + 3 * peak) / 4) < rise / 8 - Math.sqrt(rise / 4);
}

/**
 * Whether the highest level among an actor's fellows stops growing later in the run, other than by the drain
 * with which a run ends.
 * @type {(scene: Scene, actor: Actor | undefined, name: string, from: number) => boolean}
 */
function stopsLater(scene, actor, name, from) {
  const series = name.startsWith("count.") ? { place: name.slice(6) } : { state: name };
  const course = [actor?.role, ""]
    .map((of) => scene.course({ ...series, of, merge: "max" }))
    .find((points) => points.length > 0);
  if (!course || observedOf(scene) <= scene.end) return false;
  const until = course.findLast(([, value]) => value > 0)?.[0] ?? 0; // a run may go on after its drain
  if (until <= from) return false;
  const level = (/** @type {number} */ time) => course.findLast(([at]) => at <= time)?.[1] || 0;
  const [peak] = course.reduce((a, b) => (b[0] > from && b[1] > a[1] ? b : a), [from, 0]);
  if (isRounded(level, from, peak)) return true;
  const levels = range(LEVEL_PARTS + 1).map((k) => level(until - (until - from) * (1 - k / LEVEL_PARTS)));
  const top = levels.indexOf(Math.max(...levels));
  const relapses = levels.some((one, k) => k < top && one < Math.max(...levels.slice(0, k)) / 2);
  const idles = levels.slice(top).filter((one) => one < levels[top] / 50).length > LEVEL_PARTS / 8;
  return relapses || idles || (top < 0.9 * LEVEL_PARTS && !drainsFrom(levels, top));
}

/**
 * The times between which a level is known to grow within an episode. It rises for much of the episode, by
 * more than chance explains, and does not level off. It may drain at the end, after the last arrival.
 * @type {(level: (time: number) => number, begin: number, end: number) => number[]}
 */
function growthOf(level, begin, end) {
  const timeOf = (/** @type {number} */ k) => begin + ((end - begin) * (1 - 1e-9) * k) / LEVEL_PARTS;
  const levels = range(LEVEL_PARTS + 1).map((k) => level(timeOf(k)));
  const top = levels.indexOf(Math.max(...levels));
  const foot = levels.lastIndexOf(Math.min(...levels.slice(0, top + 1)), top);
  const rise = levels[top] - levels[foot];
  if (rise < GROWTH_LEAST || foot > top / 2) return [];
  const drains = drainsFrom(levels, top) && !isRounded(level, timeOf(foot), timeOf(top));
  if (top < 0.9 * LEVEL_PARTS && !drains) return [];
  const edge = (/** @type {number} */ k) => timeOf(foot + ((top - foot) * k) / GROWTH_BATCHES);
  const steps = range(GROWTH_BATCHES).map((k) => level(edge(k + 1)) - level(edge(k)));
  const mean = rise / GROWTH_BATCHES;
  const variance = steps.reduce((sum, step) => sum + (step - mean) ** 2, 0) / (GROWTH_BATCHES - 1);
  const goesOn = levels[top] - level(edge(GROWTH_BATCHES - 3)) > 1.5 * mean;
  return goesOn && mean * rise > GROWTH_T ** 2 * variance ? [edge(3), edge(GROWTH_BATCHES - 1)] : [];
}

/** @type {(scene: Scene, actor: Actor | undefined, name: string, time: number) => boolean} */
export function isGrowing(scene, actor, name, time) {
  const [from, to] = scene.once(`growth ${actor?.number} ${name} ${scene.episode(time)}`, () => {
    const [begin, end] = episodeAround(scene, time);
    const span = growthOf((at) => Number(scene.lookup(actor, at)(name)) || 0, begin, end);
    const lasts = end === scene.end || !scene.shared("faults", time);
    return span.length > 0 && lasts && stopsLater(scene, actor, name, span[0]) ? [] : span;
  });
  return from <= time && time <= to;
}

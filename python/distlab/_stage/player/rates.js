/* The calls on each link between services, and how they end. The design's `map` names the kinds of each. */

import { upTo } from "./shelf.js";
import { briefly } from "./values.js";

/** @import {Layout} from "./layout.js" */
/** @import {Scene} from "./scene.js" */
/** @typedef {{times: number[], counts: number[]}} Tally the counts before and after each time */

const TALLIES = /** @type {const} */ (["calls", "retries", "answers", "failures"]);
const REQUESTS_LEAST = 40; // a rate of fewer is mostly noise
const INTERVALS_MOST = 16;

/** @type {(scene: Scene) => [number, string, string]} the seconds of the unit of rates, and its names */
export const rateUnit = (scene) =>
  scene.once("rate unit", () => {
    const { from, weight } = scene.tables.messages;
    let sent = 0;
    for (let row = 0; row < from.length; row++) if (from[row] === 0) sent += weight[row];
    const isBusy = scene.design.map && sent >= scene.end - scene.begin;
    if (isBusy || scene.interval < 10) return [1, "s", "a second"];
    return scene.interval < 600 ? [60, "min", "a minute"] : [3600, "h", "an hour"];
  });

/** @param {number} count in at most four characters */
export const fewDigits = (count) =>
  count < 999.5
    ? briefly(count < 10 ? Number(count.toFixed(1)) : Math.round(count))
    : `${Number((count / (count < 995e3 ? 1e3 : 1e6)).toPrecision(2))}${count < 995e3 ? "k" : "M"}`;

/** @type {(scene: Scene, rate: number) => string} */
export const rateText = (scene, rate) => `${fewDigits(rateUnit(scene)[0] * rate)}/${rateUnit(scene)[1]}`;

/**
 * Numbers that change with each frame cannot be read, so a moving picture shows those of a little earlier.
 * @param {import("./frame.js").Frame} frame
 */
export function readableTime({ scene: { begin, interval, edges }, time, moving }) {
  const step = begin + (Math.floor((2 * (time - begin)) / interval) * interval) / 2;
  return moving ? Math.max(step, ...edges.filter((edge) => edge <= time)) : time;
}

/**
 * For each wire, the tallies of the messages or the events.
 * @type {(scene: Scene, layout: Layout, name: string) => Tally[][]}
 */
function talliesIn(scene, { routes: { wires, numbers } }, name) {
  const { time, text, weight, actor, peer, from = actor, to = peer } = scene.tables[name];
  /** @type {Tally[][]} */
  const found = wires.map(() => TALLIES.map(() => ({ times: [], counts: [0] })));
  const byEnds = new Map(
    wires.flatMap(([a, b], k) => [a * 4096 + b, b * 4096 + a].map((key) => [key, found[k]])),
  );
  const countedIn = (/** @type {string} */ kind) =>
    TALLIES.flatMap((tally, k) => (scene.design.map?.[tally].includes(kind) ? [k] : []));
  /** @type {number[][]} */
  const byText = [];
  for (let row = 0; row < time.length; row++) {
    const tallies = byEnds.get(Number(numbers.get(from[row])) * 4096 + Number(numbers.get(to[row])));
    if (!tallies) continue;
    byText[text[row]] ??= countedIn(scene.description(text[row]).kind);
    for (const k of byText[text[row]]) {
      const { times, counts } = tallies[k];
      times.push(time[row]);
      counts.push(counts[times.length - 1] + weight[row]);
    }
  }
  return found;
}

/** @type {(scene: Scene, layout: Layout) => Tally[][][]} for each wire and tally, those of both tables */
const talliesOf = (scene, layout) =>
  scene.once(`tallies ${layout.w}`, () => {
    const [messages, events] = ["messages", "events"].map((name) => talliesIn(scene, layout, name));
    return messages.map((tallies, wire) => tallies.map((tally, k) => [tally, events[wire][k]]));
  });

/** @type {(tallies: Tally[], at: number) => number} */
const countAt = (tallies, at) =>
  tallies.reduce((sum, { times, counts }) => sum + counts[upTo(times.length, (k) => times[k], at)], 0);

/**
 * The links, in the order of the layout's wires, with their rates a second just before a time. All are
 * counted over enough requests, but not back beyond a change of a fault or a jump in the users' answers.
 * x and y are the middle of the label.
 * @param {Scene} scene
 * @param {Layout} layout
 * @param {number} time
 */
export function linksAt(scene, layout, time) {
  const { routes } = layout;
  const until = scene.ratedUntil(time);
  const tallies = scene.design.map ? talliesOf(scene, layout) : [];
  const [requests = [], , answered = []] = tallies[routes.wires.findIndex(([from]) => from === 0)] ?? [];
  const earliest = Math.max(scene.begin, scene.changes[scene.episode(time) - 1] ?? 0);
  const lately = (/** @type {Tally[]} */ list, /** @type {number} */ from) =>
    countAt(list, until) - countAt(list, from);
  let since = scene.before(until);
  for (let k = 1; k < INTERVALS_MOST && lately(requests, since) < REQUESTS_LEAST; k++) {
    const earlier = scene.before(since);
    if (since <= earliest || earlier < earliest - 1e-6 * scene.interval) break;
    const [now, all, more] = [
      lately(answered, since),
      lately(answered, earlier),
      (since - earlier) / (until - since),
    ];
    if (Math.abs(all - now - now * more) > 3 * Math.sqrt(all * more)) break; // more than chance explains
    since = earlier;
  }
  return tallies.map((lists, k) => {
    const [calls, retries, answers, failures] = lists.map(
      (list) => (countAt(list, until) - countAt(list, since)) / (until - since),
    );
    const [a, b] = routes.wires[k];
    const { wire, label: [x, y] = wire(0.5) } = routes.between(a, b);
    return { from: routes.spots[a], to: routes.spots[b], x, y, wire, calls, retries, answers, failures };
  });
}

/* A space-time diagram with a timestamp on each event (Lamport, CACM 1978). Events stand in their true order
 * with room for their texts, so the axis is not to scale, and the diagram scrolls. A band marks the causal
 * past of the latest event. */

import { arrowhead } from "./annotations.js";
import { drawCell, itemsOf, rowsOfView } from "./frame.js";
import { upTo } from "./shelf.js";
import { clamp, cross, each, group, line, rect, text, widthOf } from "./svg.js";

/** @import {Form, Frame, View} from "./frame.js" */
/** @import {Scene} from "./scene.js" */
/** @import {Point} from "./types.js" */
/** @typedef {{key: number, cause: number, owner: number, time: number, x: number, w: number}} Stamp */
/**
 * Where a diagram is in a frame. `top` is NaN for an actor without a lane.
 * @typedef {{from: number, left: (time: number) => number, top: (actor: number) => number}} Sheet
 */

const PROCESSES_MOST = 16;
const STAMP_STEP = 27; // between events of different processes

/** @type {(scene: Scene, view: View) => Stamp[]} in order of time; faults begin and end at empty ones */
const stampsOf = (scene, view) =>
  scene.once(`stamps ${view.key}`, () => {
    const { time, key, owner, text: texts } = scene.tables.items;
    const events = rowsOfView(scene, view).map((row) => ({
      key: key[row],
      cause: Number(scene.description(texts[row]).fields.cause),
      owner: owner[row],
      time: time[row],
      w: Math.max(22, widthOf(scene.style("items", row, time[row]).text, 11.5) + 14),
    }));
    const changes = scene.changes.filter((at) => at > scene.begin && at < scene.end);
    const free = new Map([[-1, 0]]);
    let x = 0;
    return [...events, ...changes.map((at) => ({ key: 0, cause: 0, owner: -1, time: at, w: 0 }))]
      .sort((a, b) => a.time - b.time || a.key - b.key)
      .map((one) => {
        const taken = one.w ? [one.owner, -1].map((lane) => free.get(lane) ?? 0) : free.values();
        x = Math.max(x + STAMP_STEP, Math.max(...taken) + one.w / 2 + 8);
        free.set(one.owner, x + one.w / 2);
        return { ...one, x };
      });
  });

/** @type {(stamps: Stamp[], time: number) => number} */
function offsetOfTime(stamps, time) {
  const k = upTo(stamps.length, (n) => stamps[n].time, time);
  const [a, b] = [stamps[k - 1] ?? { x: 0, time: 0 }, stamps[k]];
  if (!b) return a.x + (time > a.time ? STAMP_STEP : 0);
  return a.x + ((b.x - a.x) * (time - a.time)) / (b.time - a.time);
}

/** @type {(stamps: Stamp[]) => Map<number, Stamp>} each process's last event that leads to the last of all */
function causalPast(stamps) {
  const [latest, causes] = [new Map(), new Set([stamps.at(-1)?.key])];
  for (const stamp of [...stamps].reverse()) {
    if (causes.has(stamp.key) && !latest.has(stamp.owner)) latest.set(stamp.owner, stamp);
    if (latest.has(stamp.owner)) causes.add(stamp.cause);
  }
  return latest;
}

/**
 * An arrow grows from the event that sends a message to the one that receives it.
 * @type {(frame: Frame, stamps: Stamp[], sheet: Sheet) => string}
 */
function drawCauses({ scene, time }, stamps, { from: edge, left, top }) {
  const { time: sent, end, from, to, fate, text: texts } = scene.tables.messages;
  const receipts = scene.once("receipts", () => new Map(stamps.map((one) => [one.cause, one.time])));
  return each(scene.messages.during(scene.begin, time).slice(-200), (row) => {
    const ended = receipts.get(Number(scene.description(texts[row]).fields.event)) ?? end[row];
    const side = 10 * Math.sign(top(to[row]) - top(from[row]));
    const [x, y] = [left(sent[row]), top(from[row]) + side];
    const [dx, dy] = [left(ended) - x, (top(to[row]) - side - y) * (fate[row] === 1 ? 0.4 : 1)];
    const [first, last] = [x < edge ? (edge - x) / dx : 0, time < ended ? (left(time) - x) / dx : 1];
    if (!side || !(first < last)) return "";
    const [tail, tip] = [first, last].map((k) => /** @type {Point} */ ([x + k * dx, y + k * dy]));
    const head = fate[row] && last === 1 ? group("red", cross(...tip, 4)) : arrowhead(tail, tip);
    return group(scene.style("messages", row, time).tone, line("thin", ...tail, ...tip) + head);
  });
}

/** @type {(scene: Scene, view: View) => import("./run.js").Actor[]} first those that captions name */
const processesOf = (scene, view) =>
  scene.once(`processes ${view.key}`, () => {
    const words = scene.moments.flatMap(({ say }) => say.split(/\W/));
    const all = view.owners.flatMap((owner) => owner ?? []);
    const shown = [...new Set([...all.filter(({ name }) => words.includes(name)), ...all])];
    return all.filter((owner) => shown.indexOf(owner) < PROCESSES_MOST);
  });

/** @type {Form} Items are events. The `cause` of a receipt and the `event` of a message are keys of sends. */
export const CAUSALITY = {
  owners: "shared",
  least: 300,
  height: (scene, view) => Math.min(84 * view.owners.length, 220 + 14 * processesOf(scene, view).length),
  draw(frame, view, box) {
    const { scene, time } = frame;
    const [stamps, lanes] = [stampsOf(scene, view), processesOf(scene, view)];
    const [from, to] = [box.x + 36, box.x + box.w];
    const room = to - from - stamps.reduce((most, { w }) => Math.max(most, w / 2), STAMP_STEP);
    const scale = clamp(room / (stamps.at(-1)?.x ?? 1), 1, 3);
    const start = from - Math.max(0, scale * offsetOfTime(stamps, time) - room);
    const left = (/** @type {number} */ at) => start + scale * offsetOfTime(stamps, at);
    const middles = new Map(lanes.map(({ number }, k) => [number, (k + 0.5) / lanes.length]));
    const top = (/** @type {number} */ actor) => box.y + box.h * (middles.get(actor) ?? Number.NaN);
    const recent = stamps.filter(
      ({ time: at, x, w }) => w && at <= time && start + scale * x - w / 2 >= from,
    );
    const past = causalPast(recent);
    const behind = each(lanes, (actor) => {
      const [y, known] = [top(actor.number), past.get(actor.number)];
      const harms = scene.harms(actor).filter((harm) => harm.from <= time && left(harm.to) > from);
      return (
        text("bold end", from - 8, y + 4, actor.name) +
        line("tick", from, y, to, y) +
        (known ? rect("tint violet", from, y - 14, left(known.time) + known.w / 2 + 4 - from, 28, 14) : "") +
        each(harms, (harm) => {
          const x = Math.max(from, left(harm.from));
          return (
            rect("red tint outlined dashed", x, y - 12, left(Math.min(harm.to, time)) - x + 4, 24, 3) +
            text("red tiny bold toned", Math.min(x, to - 52), y - 16, harm === harms.at(-1) ? harm.say : "")
          );
        })
      );
    });
    const items = lanes.flatMap((owner) => itemsOf(frame, view, owner));
    const cells = each(recent, ({ key, owner, x, w }, k) => {
      const item = items.find((one) => one.key === key);
      const at = { x: start + scale * x - w / 2, y: top(owner) - 10, w, h: 20 };
      if (!item) return "";
      return drawCell(k === recent.length - 1 ? { ...item, tone: "violet", look: "solid" } : item, at);
    });
    const more = view.owners.length - lanes.length;
    return (
      behind +
      drawCauses(frame, stamps, { from, left, top }) +
      cells +
      text("tiny soft", from, box.y + box.h + 8, more > 0 ? `and ${more} more` : "")
    );
  },
};

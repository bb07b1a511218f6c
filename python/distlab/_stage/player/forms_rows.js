/* Places whose items stand in a row: logs, grids, cells, packs of dots, and gauges. */

import { drawCell, itemsOf, keysOf, numberOfOwner, peakOf, textWidthOf } from "./frame.js";
import { drawSubjectTag, keptInSight, subjectRows, toldKey } from "./mentions.js";
import {
  clamp,
  crossData,
  each,
  fit,
  group,
  line,
  outline,
  OUTLINES,
  range,
  rect,
  text,
  toneOf,
  widthOf,
} from "./svg.js";
import { evaluate, grouped, numberOf, textOf } from "./values.js";

/** @import {Form, Frame, Item, Owner, View} from "./frame.js" */
/** @import {Scene} from "./scene.js" */
/** @import {Box, Lookup} from "./types.js" */

const GAP = 3;
const PACK_MOST = 288;

/** @type {(view: View, width: number) => number} */
const cellHeight = (view, width) => (view.owners.length > 7 ? 17 : width < 380 ? 21 : 27);

/** @param {View} view */
const marksHeight = ({ design }) => (design.marks?.some(({ say }) => say) ? 15 : 0);

/** @type {(scene: Scene, view: View, width: number) => number} */
const pitchOf = (scene, view, width) =>
  view.design.cell ??
  clamp(1.1 * textWidthOf(scene, view) + 8, width < 380 ? 21 : 28, Math.max(28, width / 3));

/** @type {(frame: Frame, view: View, key: number) => string} */
const headOf = ({ scene, time }, view, key) =>
  textOf(view.design.head ?? "{key}", (name) => (name === "key" ? key : scene.shared(name, time)));

/** @type {(frame: Frame, view: View) => number | undefined} */
const subjectKey = (frame, view) => frame.scene.tables.items.key[subjectRows(frame, view)[0]];

/**
 * The keys that a log shows. It scrolls with the longest of its fellows, but keeps what it follows in sight,
 * and above all the subject of the caption. A bare log ends at the last key of the run.
 * @param {Frame} frame
 * @param {View} view
 * @param {number} width
 */
function slotsOfLog(frame, view, width, pitch = pitchOf(frame.scene, view, width)) {
  const { scene, time } = frame;
  const { key } = scene.tables.items;
  const count = Math.floor((width + GAP) / pitch);
  const least = numberOf(view.design.first, scene.lookup(undefined, time));
  const first = scene.once(`first ${view.key} ${count}`, () => ({ time: Number.NaN, key: 0 }));
  if (first.time !== time) {
    const rows = view.peers.flatMap((owner) => scene.shelf(view.name, numberOfOwner(owner))?.at(time) ?? []);
    const last = rows.reduce((most, row) => Math.max(most, key[row]), -Infinity);
    const followed = view.peers.map((owner) => numberOf(view.design.follow, scene.lookup(owner, time)) - 2);
    const start = Number.isNaN(least) ? (keysOf(scene, view)[0] ?? 0) : least;
    const scrolled = Math.min(last + 2 - count, ...followed.filter(Number.isFinite));
    const usual = Math.max(start, Math.floor(scrolled));
    const told = subjectKey(frame, view) ?? usual;
    const isHidden = told < usual || told >= usual + count - Number(last >= usual + count); // by "+3"
    Object.assign(first, { time, key: isHidden ? Math.max(start, told - ((count - 1) >> 1)) : usual });
  }
  const end = view.design.bare ? (keysOf(scene, view).at(-1) ?? first.key) : Infinity;
  return range(clamp(end + 1 - first.key, 1, count)).map((k) => first.key + k);
}

/** @type {(frame: Frame, view: View, width: number) => {keys: number[], pitch: number}} */
function columnsOfGrid(frame, view, width) {
  const { scene } = frame;
  const all = keysOf(scene, view);
  const needed = Math.max(textWidthOf(scene, view) + 8, textWidthOf(scene, view) ? 20 : 9);
  const pitch = clamp(
    (width + GAP) / Math.max(all.length, 1),
    needed,
    view.design.cell ?? Math.max(needed + 14, 46),
  );
  const count = Math.floor((width + GAP) / pitch + 1e-9);
  const told = all.indexOf(subjectKey(frame, view) ?? all[0]);
  const first = Math.max(0, Math.min(told + 3 - count, told, all.length - count));
  return { keys: all.slice(first, first + count), pitch };
}

/** @type {(frame: Frame, view: View, box: Box, keys: number[], pitch: number) => string} */
function drawHeads(frame, view, { x, y }, keys, pitch) {
  const heads = keys.map((key) => headOf(frame, view, key));
  const every = Math.ceil((Math.max(0, ...heads.map((head) => widthOf(head, 10))) + 3) / pitch);
  const told = keys.indexOf(subjectKey(frame, view) ?? Number.NaN);
  return each(heads, (head, k) =>
    (told < 0 ? keys[k] : k - told) % every === 0 || every === 1
      ? text(`tiny ${k === told ? "bold" : "faint"} middle`, x + (k + 0.5) * pitch - GAP / 2, y + 9, head)
      : "",
  );
}

/**
 * Marks stand before the key that they name. Their words share a line, and give way to each other.
 * @param {View} view
 * @param {Lookup} get
 * @param {Box} box of the cells
 * @param {(value: number) => number} left
 */
function drawMarks(view, get, { x, y, w, h }, left) {
  const marks = (view.design.marks ?? [])
    .map((mark, k) => ({ ...mark, k, x: left(numberOf(mark.at, get)), words: textOf(mark.say, get) }))
    .filter((mark) => Number.isFinite(mark.x))
    .sort((a, b) => a.x - b.x);
  const within = (/** @type {number} */ at) => at >= x - GAP && at <= x + w + GAP;
  const labels = marks.map(({ words, x: at }) =>
    !words || within(at) ? words : at < x ? `‹ ${words}` : `${words} ›`,
  );
  const gap = clamp((w - widthOf(labels.join(""), 10)) / labels.length, 7, 18);
  const widths = labels.map((words) => (words ? widthOf(words, 10) + gap : 0));
  const overhang = (gap - 7) / 2; // the wider gap is needed only between words
  let free = x - GAP - overhang;
  return each(marks, (mark, n) => {
    const rest = widths.slice(n).reduce((sum, width) => sum + width, 0);
    const start = Math.max(free, Math.min(mark.x - widths[n] / 2, x + w + overhang - rest));
    free = start + widths[n];
    return group(
      toneOf(mark.tone ?? "ink"),
      (within(mark.x) ? line(mark.k ? "mark dashed" : "mark", mark.x, y - 4, mark.x, y + h + 4) : "") +
        text("tiny toned middle", start + widths[n] / 2, y + h + 15, labels[n]),
    );
  });
}

/** @type {(frame: Frame, view: View, box: Box, owner: Owner, keys: number[], pitch: number) => string} */
function drawSlots(frame, view, box, owner, keys, pitch) {
  const { x, y } = box;
  const h = box.h - marksHeight(view);
  const get = frame.scene.lookup(owner, frame.scene.shownAt(`count.${view.name}`, frame.time));
  const drafts = numberOf(view.design.marks?.find((mark) => mark.drafts)?.at, get);
  const items = itemsOf(frame, view, owner).sort((a, b) => (a.age ?? -1) - (b.age ?? -1));
  const countFrom = (/** @type {number} */ least) =>
    items.filter(({ key, age }) => age === undefined && key >= least).length;
  const final = keys[keys.length - 1];
  const beyond = keys.length > 1 && countFrom(final + 1) && countFrom(final); // the last slot counts them
  const cells = each(items, (item) => {
    const k = beyond && item.key === final ? -1 : keys.indexOf(item.key);
    const look = item.key >= drafts && item.look === "solid" ? "draft" : item.look;
    return k < 0 ? "" : drawCell(item, { x: x + k * pitch, y, w: pitch - GAP, h }, look);
  });
  const last = items.reduce((most, { key }) => Math.max(most, key), -Infinity);
  const head = last < keys[0] && items.length > 0 ? headOf(frame, view, last) : undefined;
  const behind = head === undefined ? "" : head ? `‹ ends at ${head}` : "‹ ends earlier";
  const end = x + keys.length * pitch - GAP;
  const told = view.design.head === "" ? toldKey(frame, view, owner) : Number.NaN;
  const isUnnamed =
    keys.includes(told) && !items.some((item) => item.key === told && item.text === `${told}`);
  return (
    each(keys, (_, k) => rect("slot", x + k * pitch, y, pitch - GAP, h, 4)) +
    cells +
    text("tiny soft", x + 4, y + h / 2 + 3.5, behind) +
    (beyond ? text("tiny soft middle", end - (pitch - GAP) / 2, y + h / 2 + 3.5, `+${beyond}`) : "") +
    drawMarks(view, get, { x, y, w: end - x, h }, (key) => x + (key - keys[0]) * pitch - GAP / 2) +
    (isUnnamed ? drawSubjectTag(`${told}`, x + (told - keys[0] + 0.5) * pitch, y + h / 2, box) : "")
  );
}

/** @type {Form} Cells under consecutive keys, with marks such as the commit index. */
export const LOG = {
  owners: "rows",
  least: 150,
  height: (_, view, width) => cellHeight(view, width) + marksHeight(view),
  head: (frame, view, box) =>
    drawHeads(frame, view, box, slotsOfLog(frame, view, box.w), pitchOf(frame.scene, view, box.w)),
  draw(frame, view, box, owner) {
    const pitch = pitchOf(frame.scene, view, box.w);
    const own = { ...view, peers: [owner], key: `${view.key} of ${numberOfOwner(owner)}` };
    const keys = slotsOfLog(frame, view.design.apart ? own : view, box.w, pitch);
    return drawSlots(frame, view, box, owner, keys, pitch);
  },
};

/** @type {Form} A column for each key, such as the entries of vector clocks or the keys of replicas. */
export const GRID = {
  ...LOG,
  least: 110,
  head(frame, view, box) {
    const { keys, pitch } = columnsOfGrid(frame, view, box.w);
    return drawHeads(frame, view, box, keys, pitch);
  },
  draw(frame, view, box, owner) {
    const { keys, pitch } = columnsOfGrid(frame, view, box.w);
    return keys.length > 0
      ? drawSlots(frame, view, box, owner, keys, pitch)
      : rect("slot", box.x, box.y, box.w, box.h, 4);
  },
};

/** @type {(scene: Scene, view: View, owner: Owner, time: number) => number} */
const capacityOf = (scene, view, owner, time) => numberOf(view.design.capacity, scene.lookup(owner, time));

/**
 * How many slots a place gets: its capacity, unless most of that is never used.
 * @param {Scene} scene
 * @param {View} view
 */
export const slotsOf = (scene, view) =>
  scene.once(`slots ${view.key}`, () => {
    const peak = peakOf(scene, view);
    const capacities = view.peers.map((owner) => capacityOf(scene, view, owner, scene.begin));
    const capacity = Math.max(0, ...capacities.filter(Number.isFinite));
    const roomy = Math.max(8, Math.ceil((1.15 * peak) / 8) * 8);
    return Math.min(
      PACK_MOST,
      capacity > 0 && capacity <= Math.max(2 * peak, 16) ? Math.max(capacity, peak) : roomy,
    );
  });

/** @type {(frame: Frame, view: View, owner: Owner) => string} */
function sayOf({ scene, time }, view, owner) {
  const get = scene.lookup(owner, time);
  const count = scene.count(view.name, numberOfOwner(owner), time);
  const capacity = capacityOf(scene, view, owner, time);
  const words = textOf(view.design.say, (name) => (name === "count" ? count : get(name)));
  return words && capacity > 0 && Number.isFinite(capacity) ? `${words} of ${grouped(capacity)}` : words;
}

/** @type {(words: string, width: number) => string} too long: only what follows a colon */
export const shortened = (words, width) =>
  fit(widthOf(words, 11.5) > width + 8 ? words.replace(/^.*: /, "") : words, width + 8, 11);

/** @type {(frame: Frame, view: View, box: Box, owner: Owner, right?: boolean) => string} */
function drawSay(frame, view, { x, y, w, h }, owner, right = false) {
  const words = sayOf(frame, view, owner);
  return text(
    `small soft${right ? " end" : ""}`,
    right ? x + w : x,
    y + h - 2,
    right ? words : shortened(words, w),
  );
}

/** @param {View} view */
const sayHeight = ({ design }) => (design.say ? 18 : 0);

/** @type {(scene: Scene, view: View, width: number) => {across: number, down: number, pitch: number}} */
function shapeOfCells(scene, view, width) {
  const pitch = Math.min(pitchOf(scene, view, width), width + GAP);
  const across = Math.floor((width + GAP) / pitch);
  const needed = Math.max(1, peakOf(scene, view), view.design.capacity ? slotsOf(scene, view) : 0);
  return { across, pitch, down: Math.min(view.design.rows ?? 2, Math.ceil(needed / across)) };
}

/** @type {Form} Cells with texts, one after the other, such as the keys of a cache. */
export const CELLS = {
  owners: "rows",
  least: 90,
  height: (scene, view, width) =>
    shapeOfCells(scene, view, width).down * (Math.min(24, cellHeight(view, width)) + GAP) -
    GAP +
    sayHeight(view),
  draw(frame, view, box, owner) {
    const { across, down, pitch } = shapeOfCells(frame.scene, view, box.w);
    const h = Math.min(24, cellHeight(view, box.w));
    const boxAt = (/** @type {number} */ k) => ({
      x: box.x + (k % across) * pitch,
      y: box.y + Math.floor(k / across) * (h + GAP),
      w: pitch - GAP,
      h,
    });
    const items = itemsOf(frame, view, owner);
    const live = items.filter(({ age }) => age === undefined);
    const count = live.length + frame.scene.unlisted(view.name, numberOfOwner(owner), frame.time);
    const fits = across * down;
    const shown = keptInSight(frame, view, items, count > fits ? fits - 1 : fits);
    const room = view.design.bare ? 1 : capacityOf(frame.scene, view, owner, frame.time) || fits;
    const slots = range(Math.min(fits, room)).map(boxAt);
    const more = boxAt(fits - 1);
    return (
      each(slots, ({ x, y, w }) => rect("slot", x, y, w, h, 4)) +
      each(shown, (item, k) => drawCell(item, boxAt(k))) +
      (count > fits
        ? text("tiny soft middle", more.x + more.w / 2, more.y + h / 2 + 3.5, `+${count - shown.length}`)
        : "") +
      drawSay(frame, view, box, owner)
    );
  },
};

/**
 * Many shapes as one path for each style, so that a frame stays a few dozen elements.
 * @param {{item: Item | undefined, x: number, y: number}[]} spots
 * @param {number} r
 * @param {number} empty the radius of a spot without an item
 */
export function drawSpots(spots, r, empty = r) {
  /** @type {Record<string, string[]>} */
  const paths = {};
  for (const { item, x, y } of spots) {
    const lost = item?.age !== undefined || item?.shape === "cross";
    const hollow = item && (item.shape === "ring" || item.shape === "draft" || item.look !== "solid");
    const style = !item
      ? "solid empty"
      : lost
        ? `stroke ${item.age === undefined ? item.tone : "red"}`
        : `${hollow ? "hollow thin" : "solid"} ${item.tone}`;
    const shape = OUTLINES[item?.shape === "draft" ? "square" : (item?.shape ?? "dot")] ?? OUTLINES.dot;
    paths[style] ??= [];
    paths[style].push(lost ? crossData(x, y, 0.7 * r) : shape(x, y, !item ? empty : hollow ? r - 0.6 : r));
  }
  return each(Object.entries(paths), ([style, data]) => outline(style, data.join("")));
}

/** @type {(scene: Scene, view: View, width: number) => number} */
const packPitch = (scene, view, width) =>
  clamp(
    Math.sqrt((width * (view.peers.length > 3 ? 30 : 100)) / slotsOf(scene, view)),
    7,
    view.small || view.peers.length > 3 ? 15 : 22,
  );

/** @type {Form} A queue or a pool of workers: dots in order of arrival, from the right; ··· for more room. */
export const PACK = {
  owners: "rows",
  least: 36,
  height(scene, view, width) {
    const single = width / slotsOf(scene, view); // a short queue reads best as one line
    const fitsLine = single >= (view.small ? 9 : 19);
    const pitch = Math.min(packPitch(scene, view, width), fitsLine ? single - 1e-6 : Infinity);
    const deep = Math.ceil(slotsOf(scene, view) / Math.max(1, Math.floor(width / pitch)));
    return Math.min(deep * pitch, view.peers.length > 3 ? 44 : 124) + sayHeight(view);
  },
  draw(frame, view, box, owner) {
    const { scene, time, moving } = frame;
    const tall = box.h - sayHeight(view);
    let pitch = Math.min(24, tall, box.w);
    const fits = () => Math.floor(box.w / pitch + 1e-9) * Math.floor(tall / pitch + 1e-9);
    while (pitch > 7 && fits() < slotsOf(scene, view)) pitch = Math.max(7, pitch - 0.25);
    const slots = Math.min(slotsOf(scene, view), fits());
    const deep = Math.ceil(slots / Math.max(1, Math.floor(box.w / pitch + 1e-9)));
    const all = itemsOf(frame, view, owner);
    const items = all.length > slots || scene.design.flow ? all.filter(({ age }) => age === undefined) : all;
    if (moving && items.length > 24 && scene.clock.speed(time) > scene.clock.cruise / 5)
      items.sort((a, b) => (a.tone < b.tone ? 1 : a.tone > b.tone ? -1 : 0)); // order would flicker
    const used = Math.ceil(slots / deep) * pitch;
    const right = box.x + (view.owners.length > 1 || used < 0.8 * box.w ? used : box.w);
    const shown = Math.min(slots, Math.max(items.length, capacityOf(scene, view, owner, time) || slots));
    const spots = range(shown).map((k) => ({
      item: items[k],
      x: right - (Math.floor(k / deep) + 0.5) * pitch,
      y: box.y + ((k % deep) + 0.5) * pitch,
    }));
    const [told] = subjectRows(frame, view);
    const at = items.findIndex(({ row }) => row === told);
    const spot = spots[Math.min(at, shown - 1)];
    const words =
      pitch < 19
        ? spot
          ? drawSubjectTag(items[at].text, spot.x, spot.y, box)
          : ""
        : each(spots, ({ item, x, y }) =>
            !item?.text || item.age !== undefined
              ? ""
              : group(
                  item.tone,
                  text(
                    `tiny bold middle ${item.look === "solid" && item.shape !== "ring" ? "on" : "toned"}`,
                    x,
                    y + 3.5,
                    item.text,
                  ),
                ),
          );
    const limited = capacityOf(scene, view, owner, time) > 0; // or else empty spots are no places to count
    const more = capacityOf(scene, view, owner, time) > shown && items.length < shown ? spots.pop() : null;
    return (
      drawSpots(spots, 0.41 * pitch, (limited ? 0.41 : 0.15) * pitch) +
      (more ? text(`${pitch < 15 ? "tiny" : "bold"} soft middle`, more.x, more.y + 1, "···") : "") +
      words +
      drawSay(frame, view, box, owner, view.beside)
    );
  },
};

/** @type {Form} A state of the owner as a bar from zero to `high`, such as the tokens in a bucket. */
export const GAUGE = {
  owners: "rows",
  least: 40,
  height: (_, view) => (view.owners.length > 7 ? 9 : 12) + sayHeight(view) + marksHeight(view),
  draw(frame, view, box, owner) {
    const { design } = view;
    const get = frame.scene.lookup(owner, frame.time);
    const [value, high] = [numberOf(design.value, get), numberOf(design.high ?? 1, get)];
    const h = box.h - sayHeight(view) - marksHeight(view);
    const left = (/** @type {number} */ at) => box.x + (box.w * at) / high;
    const filled = value > 0 && high > 0 ? clamp(left(value) - box.x, 2, box.w) : 0;
    frame.drawn?.gauges.push({ owner: numberOfOwner(owner), value, high });
    return (
      rect("slot", box.x, box.y, box.w, h, h / 2) +
      (filled
        ? rect(
            `fill ${toneOf(evaluate(design.tone, get) ?? "blue")}`,
            box.x,
            box.y,
            filled,
            h,
            Math.min(h, filled) / 2,
          )
        : "") +
      drawMarks(view, get, { ...box, h }, left) +
      text("small soft", box.x, box.y + box.h - 2, shortened(textOf(design.say, get), box.w))
    );
  },
};

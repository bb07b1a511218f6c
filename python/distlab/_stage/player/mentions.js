/* The subjects of captions: the items that they name, which places keep in sight. */

import { groupRows } from "./shelf.js";
import { clamp, group, halfOfPlate, SHAPES } from "./svg.js";

/** @import {Frame, Item, View} from "./frame.js" */
/** @import {Moment} from "./moments.js" */
/** @import {Actor} from "./run.js" */
/** @import {Scene} from "./scene.js" */
/** @import {Box, Place, Plain} from "./types.js" */
/** @typedef {Record<string, Plain>} Named the values that a caption has used, by their names */

/**
 * The rows of a place's items that some values name: by the field of that name, or else by their key.
 * @type {(scene: Scene, place: Place, named: Named) => number[]}
 */
export const rowsNamed = (scene, { name: place = "", subject = [] }, named) =>
  subject.flatMap((name) => {
    if (named[name] === undefined) return [];
    const { items } = scene.tables;
    const number = scene.numbers.get(place);
    const byValue = scene.once(`named ${place} ${name}`, () =>
      groupRows(items.time.length, (row) =>
        items.place[row] === number
          ? (scene.description(items.text[row]).fields[name] ?? items.key[row])
          : undefined,
      ),
    );
    return byValue.get(named[name]) ?? [];
  });

/**
 * Whether a caption names an item that the recording has left out, although it has others of its kind.
 * @type {(scene: Scene, named: Named) => boolean}
 */
export const lacksSubject = (scene, named) =>
  Object.entries(named).some(([name, value]) => {
    const places = (scene.design.places ?? []).filter(
      (place) => place.subject?.includes(name) && scene.numbers.has(place.name ?? ""),
    );
    return places.length > 0 && places.every((place) => !rowsNamed(scene, place, { [name]: value }).length);
  });

/** @type {(scene: Scene, moment: Moment) => Actor[]} the actors that a caption is about, or names */
export const actorsTold = (scene, { time, say, on }) =>
  scene.once(`actors ${time} ${say}`, () => {
    const words = (/** @type {string} */ all) => ` ${all.replace(/[.,:;?](?= |$)|[’']s\b/g, "")} `;
    const said = words(say);
    const isNamed = (/** @type {Actor} */ { name }) => say.includes(name) && said.includes(words(name));
    return [...scene.actors.values()].filter((actor) => actor === on || isNamed(actor));
  });

/**
 * The rows of a place that the present caption is about, the nearest to it in time first.
 * @type {(frame: Frame, view: View) => number[]}
 */
export function subjectRows({ scene, time }, view) {
  const moment = view.design.subject && scene.momentAt(time);
  if (!moment || scene.captionTime(time)) return [];
  return scene.once(`subject ${view.key} ${moment.time}`, () => {
    const { time: from, end, owner } = scene.tables.items;
    const away = (/** @type {number} */ row) => Math.max(0, from[row] - moment.time, moment.time - end[row]);
    const told = actorsTold(scene, moment).map(({ number }) => number);
    const isOwnerTold = view.design.apart && told.some((number) => scene.shelf(view.name, number));
    const isOwn = (/** @type {number} */ row) => Number(told.includes(owner[row]));
    return rowsNamed(scene, view.design, moment.named ?? {})
      .filter((row) => view.peers.some((peer) => (peer?.number ?? -1) === owner[row]))
      .filter((row) => !isOwnerTold || isOwn(row))
      .sort((a, b) => away(a) - away(b) || isOwn(b) - isOwn(a) || from[b] - from[a]);
  });
}

/**
 * The key of the caption's subject, if the caption names both that key and this owner; otherwise NaN.
 * @type {(frame: Frame, view: View, owner: Actor | undefined) => number}
 */
export function toldKey(frame, view, owner) {
  const { scene, time } = frame;
  const { key } = scene.tables.items;
  const moment = scene.momentAt(time);
  const row = subjectRows(frame, view).find((one) => Object.values(moment.named ?? {}).includes(key[one]));
  return row !== undefined && owner && actorsTold(scene, moment).includes(owner) ? key[row] : Number.NaN;
}

/**
 * The first items, of which the last give way to the subjects of the caption.
 * @type {(frame: Frame, view: View, items: Item[], count: number) => Item[]}
 */
export function keptInSight(frame, view, items, count) {
  if (items.length <= count) return items;
  const rows = subjectRows(frame, view);
  const told = items.filter(({ row }) => rows.includes(row));
  const live = items.filter(({ age }) => age === undefined);
  const kept = new Set([...new Set([...told, ...live])].slice(0, count));
  return items.filter((item) => kept.has(item));
}

/**
 * A label within a box for a subject that is too small for its text.
 * @type {(words: string, x: number, y: number, box: Box) => string}
 */
export function drawSubjectTag(words, x, y, box) {
  const half = halfOfPlate(8, words);
  return words && group("ink", SHAPES.dot(clamp(x, box.x + half, box.x + box.w - half), y, 8, words));
}

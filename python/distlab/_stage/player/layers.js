/* Actors in layers, from callers to what they call: from left to right, or downwards on a narrow screen. */

import { discAt, discRadius } from "./circle.js";
import { slotsOf } from "./forms_rows.js";
import { HEAD } from "./frame.js";
import { insideHeight } from "./inside.js";
import { NAME_LEADING, wordWidth, wrapName } from "./names.js";
import { FORMS, hasHead, movePanel } from "./panels.js";
import { groupRows } from "./shelf.js";
import { clamp, widthOf } from "./svg.js";
import { textOf } from "./values.js";

/** @import {View} from "./frame.js" */
/** @import {Member, Spot} from "./layout.js" */
/** @import {Panel} from "./panels.js" */
/** @import {Scene} from "./scene.js" */

const ROOMY_MOST = 6; // with more layers, the boxes of any scene are small
const ACROSS_MOST = 8; // with more, the layers go downwards
const FULL_MOST = 4; // with more boxes in a layer, they are compact
const COMPACT_MOST = 12; // with more, they are tiles
const STRIPS_MOST = 24; // or thin strips, up to this many, where layers go from left to right
const LONG_LEAST = 5; // from this number of layers on, a system's boxes get space at the cost of its flows
const LONG_GAP = 40; // between such layers, at least
const MONITORED_GAP = 28; // between layers that no message passes, at least
const BESIDE_LEAST = 110; // in a narrower box, the value of a line stands below its words
const TEXT_WIDTH = 196; // of a box whose places stand to the right of its text
const TILE = 22;
const FRAMED = 14; // more between boxes of different groups, for the frames of these
const GUTTER = 14; // left free on both sides for ways that pass a layer, where layers go downwards

/**
 * The links without those that close a cycle, as a search from the first members on finds them.
 * @param {[number, number][]} links
 */
function withoutCycles(links) {
  const leaving = groupRows(links.length, (k) => links[k][0]);
  const [open, seen, closing] = [new Set(), new Set(), new Set()];
  const visit = (/** @type {number} */ member) => {
    if (seen.has(member)) return;
    seen.add(member);
    open.add(member);
    for (const k of leaving.get(member) ?? []) {
      if (open.has(links[k][1])) closing.add(k);
      else visit(links[k][1]);
    }
    open.delete(member);
  };
  for (const member of [...leaving.keys()].sort((a, b) => a - b)) visit(member);
  return links.filter((_, k) => !closing.has(k));
}

/**
 * Members by layer: the one of their role or their field `layer`, or else one after their furthest caller.
 * @param {Member[]} members
 * @param {[number, number][]} links by numbers of members
 */
function layersOf(members, links) {
  const given = members.map(({ actors }) => actors[0].design.layer ?? actors[0].fields.layer);
  const depth = given.map((layer) => Number(layer ?? 0));
  const free = withoutCycles(links.filter(([, to]) => given[to] === undefined));
  for (let round = 0, changed = true; changed && round < Math.min(members.length, 64); round++) {
    changed = false;
    for (const [from, to] of free) {
      changed ||= depth[to] <= depth[from];
      depth[to] = Math.max(depth[to], depth[from] + 1);
    }
  }
  return [...new Set(depth)]
    .sort((a, b) => a - b)
    .map((layer) => members.filter((_, k) => depth[k] === layer));
}

/** @param {Member} member */
const isDisc = ({ actors }) => actors[0].design.shape === "disc";

/** @param {Member[]} layer */
const framesNeed = (layer) =>
  !layer.some(isDisc) && layer.some(({ group }) => group !== layer[0].group) ? FRAMED : 0;

/** @param {Member[][]} layers */
const hasComponents = (layers) => layers.flat().some(({ actors }) => actors[0].holds);

/** @param {Scene} scene of services, and no walk: it has to fit a screen, also as half of a pair */
const savesSpace = ({ design }) => Boolean(design.map) && !design.annotated;

/** @type {(scene: Scene, layers: Member[][]) => boolean} */
const isLong = (scene, layers) =>
  layers.length > ROOMY_MOST || (layers.length >= LONG_LEAST && (hasComponents(layers) || savesSpace(scene)));

/** @type {(views: View[], member: Member) => View[]} */
const viewsInside = (views, { actors }) =>
  actors.length > 1 ? [] : views.filter(({ design, owners }) => design.inside && owners.includes(actors[0]));

/** @type {(design: import("./types.js").Role, width: number) => number} the height of a line in a box */
export const lineHeight = (design, width) => (design.values && width < BESIDE_LEAST ? 28 : 16);

/** @type {(design: import("./types.js").Role, width: number) => number} */
export const boxPad = (design, width) => (design.values ? clamp(width / 14, 4, 14) : width < 110 ? 7 : 14);

/**
 * The name of a box, and how much `more` height it needs than one line.
 * @param {Member} member
 * @param {number} width
 */
export function boxTitle({ name, actors: [{ design }] }, width) {
  const free = width - 2 * boxPad(design, width);
  const largest =
    widthOf(name, 15) <= free ? 15 : widthOf(name, 11.5) > free && wordWidth(name, 13) <= free ? 13 : 11.5;
  const title = wrapName(name, largest, free + 6);
  return { ...title, more: NAME_LEADING * title.size * (title.lines.length - 1) };
}

/**
 * The height of what a box says above its places.
 * @type {(member: Member, width: number) => number}
 */
export function textHeight({ actors: [actor] }, width) {
  const { design } = actor;
  const below = !actor.holds && width < 190 && (design.label !== undefined || width < 130) ? 15 : 0;
  const lines = lineHeight(design, width) * (design.lines?.length ?? 0) + insideHeight(actor, width);
  return 38 + below + (design.figure === undefined ? 0 : 34) + lines;
}

/**
 * The places within a box, from its corner at 0, 0. A few workers stand beside their queue, and
 * no pack is higher than `tallest`.
 * @type {(scene: Scene, views: View[], top: number, width: number, tallest: number) => Panel[]}
 */
function stackInside(scene, views, top, width, tallest) {
  const pad = width < 110 ? 7 : 14;
  const w = width - 2 * pad;
  const fitting = views.filter(({ design }) => FORMS[design.form].least <= w);
  const packs = fitting.length === 2 && fitting.every(({ design }) => design.form === "pack");
  /** @type {(view: View, box: import("./types.js").Box, heading?: string[]) => Panel} */
  const panelOf = (view, box, heading = []) => {
    const above = 17 * heading.length + (hasHead(view) ? HEAD : 0);
    return {
      view,
      heading,
      box: { ...box, h: box.h + above },
      parts: [{ owner: view.owners[0], name: "", box: { ...box, y: box.y + above } }],
      head: hasHead(view) ? { ...box, y: box.y + above - HEAD } : undefined,
    };
  };
  if (packs && w >= 196 && slotsOf(scene, fitting[1]) <= 10 && fitting[0].peers.length < 3) {
    const column = 24 * Math.ceil(slotsOf(scene, fitting[1]) / (tallest < 100 ? 3 : 5));
    const h = clamp(
      FORMS.pack.height(scene, fitting[0], w - column - 16),
      Math.min(tallest, 18 + 24 * clamp(slotsOf(scene, fitting[1]), 2.3, 5)),
      tallest,
    );
    return [
      panelOf(fitting[0], { x: pad, y: top, w: w - column - 16, h }),
      panelOf({ ...fitting[1], beside: true }, { x: pad + w - column, y: top, w: column, h }),
    ];
  }
  let y = top;
  return fitting.map((view) => {
    const heading = view.design.say
      ? ""
      : textOf(view.design.heading, scene.lookup(view.owners[0], scene.begin));
    const panel = panelOf(
      view,
      {
        x: pad,
        y,
        w,
        h: Math.min(
          FORMS[view.design.form].height(scene, view, w),
          view.design.form === "pack" ? tallest : Infinity,
        ),
      },
      heading ? [heading] : [],
    );
    y += panel.box.h + 9;
    return panel;
  });
}

/**
 * The packs, gauges and bars of a compact box, in one line after its name and without words.
 * @type {(scene: Scene, views: View[], width: number, height: number) => Panel[]}
 */
function lineInside(scene, views, width, height) {
  const forms = ["pack", "gauge", ...(height >= 30 ? ["bars"] : [])];
  const fitting = views.filter(({ design }) => forms.includes(design.form));
  const start = Math.min(96, 0.42 * width);
  const needs = fitting.map((view) =>
    view.design.form === "pack" ? clamp(slotsOf(scene, view), 2, 16) : 10,
  );
  const unit = (width - start - 8 * fitting.length) / needs.reduce((sum, need) => sum + need, 0);
  if (width < 130) return barsInside(scene, views, 0.75 * width - 6, 0.25 * width, height / 2 + 0.5);
  return fitting.map((view, k) => {
    const x = start + 8 * k + unit * needs.slice(0, k).reduce((sum, need) => sum + need, 0);
    const w = unit * needs[k];
    const pitch = view.design.form === "gauge" ? 10 : w / slotsOf(scene, view);
    const h =
      view.design.form === "bars"
        ? height - 10
        : pitch >= 7
          ? Math.min(pitch, 14, height - 6)
          : 7 * Math.min(Math.floor((height - 3) / 7), Math.ceil(7 / pitch));
    const box = { x, y: (height - h) / 2, w, h };
    return {
      view: { ...view, design: { ...view.design, say: undefined, marks: undefined } },
      heading: [],
      box,
      parts: [{ owner: view.owners[0], name: "", box }],
    };
  });
}

/**
 * The packs and gauges of a tile or a narrow box, as thin bars.
 * @type {(scene: Scene, views: View[], x?: number, w?: number, middle?: number) => Panel[]}
 */
function barsInside(scene, views, x = 3, w = TILE - 10, middle = 9.5) {
  const fitting = views.filter(({ design }) => design.form === "pack" || design.form === "gauge").slice(0, 2);
  return fitting.map((view, k) => {
    const box = { x, y: middle - 2.5 * fitting.length + 5 * k, w, h: 4 };
    const design =
      view.design.form === "gauge"
        ? { ...view.design, say: undefined, marks: undefined }
        : { form: "gauge", value: `{count.${view.name}}`, high: slotsOf(scene, view) };
    return { view: { ...view, design }, heading: [], box, parts: [{ owner: view.owners[0], name: "", box }] };
  });
}

/**
 * The members of one layer as spots at 0, 0, each with a width of at most `width`.
 * @type {(scene: Scene, views: View[], layer: Member[], width: number, size: Spot["size"], narrow: boolean)
 *   => Spot[]}
 */
function sized(scene, views, layer, width, size, narrow) {
  const owners = layer.map(({ actors }) => actors[0]);
  const tight = savesSpace(scene) && (narrow || layer.length > 1);
  const roomy = views.some(({ small }) => small) && !scene.design.map ? (width < 150 ? 78 : 46) : Infinity;
  const tallest = !tight ? roomy : layer.length > 2 ? 40 : layer.length > 1 ? 62 : 78;
  const spots = layer.map((member) => {
    const spot = discAt(
      member,
      0,
      0,
      Math.min(discRadius(layer.length > FULL_MOST ? layer.length + 3 : 1, narrow), width / 2),
    );
    if (isDisc(member)) return spot;
    const own = viewsInside(views, member).map((view) => {
      const peers = view.owners.filter((owner) => owners.some((other) => other === owner));
      return { ...view, owners: [member.actors[0]], peers, key: `${view.key} ${owners[0].number}` };
    });
    if (size === "tile")
      return { ...spot, r: 0, w: TILE - 4, h: TILE - 4, size, panels: barsInside(scene, own) };
    const h = layer.length > COMPACT_MOST ? 17 : 36;
    if (size === "compact")
      return { ...spot, r: 0, w: width, h, size, panels: lineInside(scene, own, width, h) };
    const textWidth = scene.design.map ? TEXT_WIDTH : clamp(linesWidth(scene, member) + 28, 116, TEXT_WIDTH);
    const split = own.some(({ small }) => small) && width >= TEXT_WIDTH + 110 ? textWidth : undefined;
    const { more } = boxTitle(member, width);
    const top = textHeight(member, split ?? width) + more;
    const panels = stackInside(
      scene,
      own,
      split ? 33 + more : top,
      split ? width - split + 8 : width,
      tallest,
    );
    for (const panel of panels) movePanel(panel, split ? split - 8 : 0, 0);
    const foot = member.actors[0].holds ? 20 : 12; // a component has a button there
    const bottom = Math.max(top - 6 + (split ? 12 : foot), ...panels.map(({ box }) => box.y + box.h + foot));
    return { ...spot, r: 0, w: width, h: bottom, size, panels, split };
  });
  return spots;
}

/** @type {(scene: Scene, member: Member) => number} */
function linesWidth(scene, { actors: [actor] }) {
  const get = scene.lookup(actor, scene.begin);
  const { lines = [], values = [] } = actor.design;
  const after = (/** @type {number} */ k) => (values[k] ? `   ${textOf(values[k], get)}` : "");
  return Math.max(0, ...lines.map((one, k) => widthOf(textOf(one, get) + after(k), 11.5)));
}

/** @type {(views: View[], layer: Member[], scene: Scene) => number} the width that a layer would like */
function wishOf(views, layer, scene) {
  if (layer.every(isDisc)) return layer.length > COMPACT_MOST ? TILE * Math.ceil(layer.length / 14) : 70;
  if (layer.length > STRIPS_MOST) return TILE * Math.ceil(layer.length / 14);
  const wishes = layer.map((member) => {
    const inside = viewsInside(views, member);
    const needs = inside.map(({ design }) =>
      design.form === "pack" ? 50 + 110 * inside.length : design.form === "gauge" ? 160 : 270,
    );
    const name = Math.min(190, widthOf(member.name, 15) + (scene.design.monitored ? 44 : 30));
    return Math.max(126, name, linesWidth(scene, member) + 36, ...needs);
  });
  return Math.max(...wishes);
}

/** @param {Spot} spot its height with its label */
const tallness = (spot) =>
  spot.h +
  (spot.actors[0].holds && spot.size === "full" ? 14 : 0) +
  (spot.r >= 14 ? 40 : spot.size === "full" && !spot.r ? 22 : spot.h < 20 && !spot.r ? 3 : 5);

/** @type {(scene: Scene, views: View[], layers: Member[][], width: number) => Spot[]} */
function across(scene, views, layers, width) {
  const gaps = layers.length - 1;
  const crowded = isLong(scene, layers);
  const wishes = layers.map((layer) => (crowded ? 126 : wishOf(views, layer, scene)));
  const wanted = wishes.reduce((sum, wish) => sum + wish, 0);
  const usual = (scene.design.flow ? 150 : 96) - 14 * Math.max(0, gaps - 2);
  const least = crowded ? LONG_GAP : scene.design.monitored ? MONITORED_GAP : usual;
  const scale = clamp((width - gaps * least) / wanted, 0.3, 1.15);
  const widths = layers.map((layer, k) => {
    if (crowded || scene.design.monitored) return scale * wishes[k];
    const lines = layer.length > FULL_MOST ? 0 : Math.max(...layer.map((one) => linesWidth(scene, one)));
    const legible = Math.min(lines + (lines > 99 ? 20 : 8), 126, wishes[k]);
    return Math.max(scale * wishes[k], Math.min(legible, scale * wishes[k] + 50));
  });
  const free = width - widths.reduce((sum, w) => sum + w, 0);
  const gap = Math.min(230, free / Math.max(gaps, 1));
  let x = (free - gaps * gap) / 2;
  const columns = layers.map((layer, k) => {
    const w = widths[k];
    const most = layer.every(isDisc) ? COMPACT_MOST : STRIPS_MOST;
    const size = layer.length > most ? "tile" : layer.length > FULL_MOST ? "compact" : "full";
    const spots = sized(scene, views, layer, w, size, false);
    const side = size === "tile" ? Math.ceil(layer.length / 14) : 1;
    const deep = Math.ceil(layer.length / side);
    let y = 0;
    spots.forEach((spot, n) => {
      const own = spot.r && layer.length <= 3 ? spot.h + 76 : tallness(spot) + framesNeed(layer);
      const step = size === "tile" ? TILE : own;
      if (n % deep === 0) y = 0;
      Object.assign(spot, {
        x: x + ((Math.floor(n / deep) + 0.5) * w) / side,
        y: y + step / 2,
        layer: k,
        above: spot.r > 0 && n === 0 && layer.length > 1,
      });
      y += step;
    });
    const middle =
      (Math.min(...spots.map((spot) => spot.y - spot.h / 2)) +
        Math.max(...spots.map((spot) => spot.y + spot.h / 2))) /
      2;
    for (const spot of spots) spot.y -= middle;
    x += w + gap;
    return spots;
  });
  const alone = columns.filter((spots) => spots.length === 1 && !spots[0].r).flat();
  const tallest = Math.max(scene.design.flow ? 170 : 96, ...alone.map(({ h }) => h));
  for (const spot of alone)
    spot.h = scene.design.flow || spot.h > 0.6 * tallest ? tallest : Math.max(spot.h, 84);
  for (const { panels, h } of crowded ? alone : []) {
    const drop = h - 20 - Math.max(...panels.map(({ box }) => box.y + box.h)); // to a common baseline
    for (const panel of panels) movePanel(panel, 0, drop);
  }
  return columns.flat();
}

/** @type {(scene: Scene, views: View[], layers: Member[][], width: number, narrow: boolean) => Spot[]} */
function downwards(scene, views, layers, width, narrow) {
  const widest = narrow ? Infinity : layers.length > ROOMY_MOST ? 560 : 300;
  let y = 0;
  return layers.flatMap((layer, k) => {
    const size = layer.length > Math.floor(width / 54) * (narrow ? 2 : 1) ? "tile" : "full";
    const most = Math.floor(width / (size === "tile" ? TILE : 54));
    const side = Math.ceil(layer.length / Math.ceil(layer.length / most));
    const pitch = size === "tile" ? TILE : Math.min((width + 8) / side, widest);
    const between = 8 + (pitch >= 100 ? framesNeed(layer) : 0);
    const spots = sized(scene, views, layer, pitch - between, size, narrow);
    const h = Math.max(...spots.map((spot) => spot.h));
    const step = size === "tile" ? TILE : h + (spots[0].r >= 14 ? 26 : 8);
    spots.forEach((spot, n) => {
      const inLine = Math.min(side, layer.length - Math.floor(n / side) * side);
      Object.assign(spot, {
        x: width / 2 + ((n % side) - (inLine - 1) / 2) * pitch,
        y: y + Math.floor(n / side) * step + h / 2,
        h: spot.r ? spot.h : h,
        layer: k,
        above: spot.r > 0 && k === 0 && layers.length > 1,
      });
    });
    const pair = layers.length === 2 && layers.every((one) => one.length === 1 && isDisc(one[0]));
    const chain = isLong(scene, layers) && layer.length === 1 && layers[k + 1]?.length === 1;
    const far = scene.design.flow ? (savesSpace(scene) ? 56 : 80) : 62;
    const gap = chain ? 28 : scene.design.monitored ? 36 : layers.length > 4 ? 52 : pair ? 110 : far;
    y += Math.ceil(layer.length / side) * step + gap + (hasComponents(layers) ? 16 : 0);
    return spots;
  });
}

/**
 * The spots of all members within a width. Their y may begin anywhere, and their panels are relative to them.
 * @param {Scene} scene
 * @param {View[]} all
 * @param {Member[]} members
 * @param {[number, number][]} links
 * @param {[number, number][]} used the pairs between which messages go
 * @param {number} width
 * @param {boolean} narrow
 */
export function arrangeLayers(scene, all, members, links, used, width, narrow) {
  const layers = layersOf(members, links);
  const views = isLong(scene, layers) ? all.map((view) => ({ ...view, small: true })) : all;
  if (!narrow && layers.length <= ACROSS_MOST)
    return { down: false, spots: across(scene, views, layers, width) };
  const depths = members.map((member) => layers.findIndex((layer) => layer.includes(member)));
  const boxes = layers.map((layer) => !layer.every(isDisc));
  const passes = [...links, ...used].some(([a, b]) =>
    boxes.some((has, k) => has && (k - depths[a]) * (k - depths[b]) < 0),
  );
  const gutter = passes ? GUTTER : 0;
  const spots = downwards(scene, views, layers, width - 2 * gutter, narrow);
  for (const spot of spots) spot.x += gutter;
  return { down: true, spots };
}

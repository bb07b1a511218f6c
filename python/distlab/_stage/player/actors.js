/* Actors as discs and boxes, and the islands under those that belong together. */

import { ageOf } from "./frame.js";
import { drawInside, drawStack } from "./inside.js";
import { boxPad, boxTitle, lineHeight } from "./layers.js";
import { drawName, drawWrapped, nameWidth } from "./names.js";
import { groupRows, upTo } from "./shelf.js";
import { actorsTold } from "./mentions.js";
import {
  arc,
  clamp,
  cross,
  disc,
  each,
  fit,
  group,
  halfOfPlate,
  outline,
  path,
  px,
  range,
  rect,
  SHAPES,
  text,
  toneOf,
  widthOf,
} from "./svg.js";
import { evaluate, textOf } from "./values.js";

/** @import {Frame} from "./frame.js" */
/** @import {Spot} from "./layout.js" */
/** @import {Point} from "./types.js" */
/**
 * @typedef {object} Appearance
 * @property {string} status
 * @property {string} harm in words
 * @property {boolean} isolated
 * @property {string} label
 * @property {string} badge
 * @property {string} tone
 * @property {string} look
 * @property {number} timer the share that is left; NaN without one
 */

/** @type {(frame: Frame, spot: Spot) => Appearance} */
export function appearanceOf(frame, { actors: [actor], merged }) {
  const { scene, time } = frame;
  const { design } = actor;
  const get = scene.lookup(actor, time);
  const status = merged ? "up" : scene.status(actor, time);
  const row = design.timer ? scene.stateRow(actor.number, textOf(design.timer, get), time) : undefined;
  const now = scene.shownAt(textOf(design.timer, get), time);
  const [set, due] =
    row === undefined || status === "down"
      ? [Number.NaN, Number.NaN]
      : [scene.tables.states.time[row], Number(scene.stateOf(row))];
  const appearance = {
    status,
    harm: merged ? "" : scene.harmAt(actor, time),
    isolated:
      !merged && scene.faultsOn(actor, time).some(({ kind }) => kind === "isolate" || kind === "flapping"),
    label: textOf(design.label, get),
    badge: textOf(design.badge, get),
    tone: toneOf(evaluate(design.tone, get) ?? "grey"),
    look: textOf(design.look, get) || "plain",
    timer: due - now > 1e-12 * due ? clamp((due - now) / (due - set), 0, 1) : Number.NaN,
  };
  frame.drawn?.actors.push({ number: actor.number, name: actor.name, merged, ...appearance });
  return appearance;
}

/** @type {(status: string, x: number, y: number, r: number) => string} */
function drawSign(status, x, y, r) {
  if (status === "down")
    return group("red", disc("fill edged", x, y, r) + group("inverse", cross(x, y, r / 3)));
  const bars = outline(
    "check",
    `M${x - r / 4} ${y - r / 2.6}v${r / 1.3}M${x + r / 4} ${y - r / 2.6}v${r / 1.3}`,
  );
  return status === "paused" ? group("red", disc("fill edged", x, y, r) + bars) : "";
}

/** @type {(frame: Frame, spot: Spot, is: Appearance) => string} */
function drawDot({ focus }, { x, y, r, actors }, { status, harm, tone, look }) {
  if (status === "down") return group("red", cross(x, y, 0.65 * r));
  const body =
    look === "solid"
      ? disc("fill", x, y, r)
      : disc("hollow thin", x, y, r - 0.5) + (look === "ring" ? disc("fill", x, y, r / 2.2) : "");
  return (
    group(tone, (focus === actors[0] ? disc("halo", x, y, r + 4) : "") + body) +
    (harm ? disc("fence thin red", x, y, r + 3) : "")
  );
}

/**
 * The height of the label of a disc, and how far from its middle the nearest way crosses that line.
 * @type {(frame: Frame, spot: Spot) => {y: number, free: number}}
 */
const labelLineOf = ({ scene, layout: { routes, w } }, { x, y: centre, r, above, actors }) =>
  scene.once(`label ${w} ${actors[0].number}`, () => {
    const y = above ? centre - r - (r < 19 ? 9 : 17) : centre + r + (r < 19 ? 17 : 25);
    const points = [...routes.wires, ...routes.used].slice(0, 200).flatMap(([a, b]) => {
      const { wire, length } = routes.between(a, b);
      return range(length / 8).map((k) => wire((8 * k) / length));
    });
    const near = points.filter(([, top]) => Math.abs(top - y + 4) < 8);
    return { y, free: Math.min(...near.map(([left]) => Math.abs(left - x))) };
  });

/**
 * A label that a way would cross stands beside its disc if that is alone in its line, or else on paper.
 * @type {(frame: Frame, spot: Spot, words: string, ink: string) => string}
 */
function drawLabel(frame, spot, words, ink) {
  if (!words) return "";
  const { x, r, above, lean } = spot;
  const { w, spots, routes } = frame.layout;
  const { y, free } = labelLineOf(frame, spot);
  const [style, size] = r < 19 ? [`tiny ${ink}`, 10] : [`small ${ink}`, 11.5];
  const shown = fitNote(words, r < 19 ? 76 : 150, 11.5);
  const half = nameWidth(shown, size) / 2 + 2;
  const middle = clamp(x + (above || r < 19 ? 14 * lean : 0), half, w - half);
  const alone = spots.every((other) => other === spot || Math.abs(other.y - spot.y) > r + other.h / 2);
  if (free < 12 && alone && routes.direction !== "across")
    return text(style, x + r + 15, spot.y + 4, fit(words, w - x - r - 15, size));
  return (
    (free < half ? rect("paper", middle - half, y - size, 2 * half, size + 4, 4) : "") +
    text(`${style} middle`, middle, y, shown)
  );
}

/**
 * Discs that are named like their groups leave the names to the islands if one of them would be cut.
 * @type {(spots: Spot[]) => boolean}
 */
const namesAreCut = (spots) =>
  spots.some(({ name, group: island, r }) => name === island && widthOf(name, 9.5) > 2 * r + 2);

/** @type {(frame: Frame, spot: Spot, is: Appearance) => string} */
function drawDisc(frame, spot, { status, harm, isolated, label, badge, tone, look: own, timer }) {
  const { focus, layout } = frame;
  const { x, y, r, merged } = spot;
  const down = status === "down";
  const [look, ringed] = [down ? "down" : own, timer >= 0];
  const words = down ? harm : [label, harm].filter(Boolean).join(", ");
  const on = look === "solid" ? "on" : down ? "soft" : "";
  const longest = layout.spots // discs of one role share a size of type
    .filter((other) => other.actors[0].role === spot.actors[0].role)
    .reduce((most, { name }) => (name.length > most.length ? name : most), spot.name);
  const size =
    merged || r < 19 || widthOf(longest, 11.5) > 2 * r - 4
      ? "tiny"
      : widthOf(longest, 15) > 2 * r - (badge ? 14 : 10)
        ? "small bold"
        : "name";
  const second = r < 19 ? "" : fit(badge, 2 * r - 2, 9.5);
  const ink = harm ? "bold red toned" : look === "plain" ? "soft" : "bold toned";
  return group(
    down ? "grey" : tone,
    (spot.actors.some((actor) => actor === focus) && !merged
      ? disc("halo", x, y, r + (ringed ? 11 : 6))
      : "") +
      disc("paper", x, y, r + (ringed ? 6 : 0)) +
      disc(`body ${look}`, x, y, r) +
      (ringed ? disc("track", x, y, r + 5.5) + arc("timer", x, y, r + 5.5, 0, timer) : "") +
      (isolated ? disc("fence red", x, y, r + 11) : "") +
      drawName(
        `${size} middle ${merged && !on ? "soft" : on}`,
        spot.name === spot.group && namesAreCut(layout.spots) ? "" : spot.name,
        10,
        { x, y: y + (second ? -1 : size === "name" ? 5 : 3.5), w: 2 * r - 1, h: second ? 0 : 1.3 * r },
      ) +
      text(`tiny middle ${on || "soft"}`, x, y + 13, second) +
      drawSign(status, x + 0.72 * r, y - 0.72 * r, r < 19 ? 6.5 : 9) +
      drawLabel(frame, spot, words, ink),
  );
}

/** @type {(spot: Spot, note: string, style: string) => string} */
function drawCompactTexts(spot, note, style) {
  const [x, y] = [spot.x - spot.w / 2 + 9, spot.y - spot.h / 2];
  const free = spot.panels.length > 0 ? spot.panels[0].box.x - x - 2 : spot.w - 16;
  const after = widthOf(spot.name, 9.5) + 6;
  const high = note || spot.actors[0].design.values;
  return spot.h < 20
    ? drawName("tiny bold", spot.name, 10, { x, y: y + 12, w: free + 2, h: 0 }) +
        text(`tiny ${style}`, x + after, y + 12, free > after + 20 ? fitNote(note, free - after, 9.5) : "")
    : drawName("small bold", spot.name, 11.5, { x, y: y + (high ? 15 : 22), w: free, h: high ? 19 : 32 }) +
        drawName(`tiny ${style}`, fitNote(note, free, 8), 10, { x, y: y + 28, w: free + 2, h: 0 });
}

/** @type {typeof fit} of a label and a harm that do not fit together, only the harm */
const fitNote = (words, width, size) =>
  fit(widthOf(words, size) > width ? words.replace(/^.*, /, "") : words, width, size);

/** @type {(words: string, x: number, y: number, width: number) => string} smaller where it is too wide */
function drawFigure(words, x, y, width) {
  const scale = Math.min(1, width / widthOf(words, 31));
  if (!(scale < 1)) return text("figure toned", x, y, words);
  const shrunk = `translate(${px(x)} ${px(y)}) scale(${scale.toFixed(2)})`;
  return `<g transform="${shrunk}">${text("figure toned", 0, 0, words)}</g>`;
}

/**
 * A line of a box. Its value is never cut: it stands at the right end, or below the words in a high line.
 * @type {(words: string, value: string, line: import("./types.js").Box) => string}
 */
function drawLine(words, value, { x, y, w, h }) {
  if (h > 20)
    return (
      text("tiny soft", x, y - 1, fit(words, w, 10)) +
      text(`${widthOf(value, 13) > w ? "tiny" : "small"} bold`, x, y + 12, value)
    );
  const free = value ? w - widthOf(value, 12.5) - 3 : w + 6;
  return text("small soft", x, y, fit(words, free, 11)) + text("small bold end", x + w, y, value);
}

/**
 * A compact box has the value of its first line after its name, and the words below unless a note is there.
 * @type {(spot: Spot, get: import("./types.js").Lookup, note: string) => string}
 */
function drawFirstLine({ x, y, w, h, actors: [{ design }] }, get, note) {
  if (!design.values || h < 20) return "";
  const [right, top] = [x + w / 2 - 9, y - h / 2];
  return (
    text("small bold end", right, top + 15, textOf(design.values[0], get)) +
    text("tiny soft end", right, top + 28, note ? "" : fit(textOf(design.lines?.[0], get), w - 18, 10))
  );
}

/** @type {(frame: Frame, spot: Spot, is: Appearance) => string} */
function drawBox(at, spot, { status, harm, label, tone, look }) {
  const { scene, time, focus } = at;
  const {
    w,
    h,
    size,
    actors: [actor],
  } = spot;
  const [x, y, corner] = [spot.x - w / 2, spot.y - h / 2, size === "full" && w > 90 ? 14 : h < 20 ? 4 : 9];
  const marked = !harm && look !== "plain";
  const dashed = status === "down" || look === "ring" ? " dashed" : "";
  const frame =
    (focus === actor ? rect("halo", x - 3.5, y - 3.5, w + 7, h + 7, corner + 3) : "") +
    drawStack(spot, corner) +
    rect(`box${harm ? " harmed" : marked ? ` marked ${tone}` : ""}${dashed}`, x, y, w, h, corner);
  // A fault leaves a label that is highlighted, such as "ejected". A crash ends a role such as "leader".
  const kept = harm && (status === "down" ? look === "ring" : look !== "plain") ? label : "";
  const both = [kept, harm || label].filter(Boolean).join(", ");
  const noteStyle = harm ? "bold red toned" : marked ? `bold toned ${tone}` : "soft";
  if (size === "tile")
    return (
      frame +
      (status === "down"
        ? group("red", cross(spot.x, spot.y, 3.5))
        : look === "solid"
          ? rect(`fill ${tone}`, x + 4, y + 4, w - 8, h - 8, 2)
          : "")
    );
  const [get, pitch] = [scene.lookup(actor, time), lineHeight(actor.design, w)];
  if (size === "compact")
    return frame + drawCompactTexts(spot, both, noteStyle) + drawFirstLine(spot, get, both);
  const [pad, name] = [boxPad(actor.design, w), boxTitle(spot, w)];
  const under = !actor.holds && w < 190 && (actor.design.label !== undefined || w < 130);
  const free = w - 2 * pad - nameWidth(name.lines[0], name.size) - 6;
  const displaced = (!under || kept) && widthOf(both, 11.5) > (under ? w - 2 * pad : free) ? harm : "";
  const note = displaced ? kept : both;
  const figure = actor.design.figure === undefined ? 0 : 34;
  const top = y + 38 + name.more + (under ? 15 : 0);
  const lines = (actor.design.lines ?? []).map((one) => textOf(one, get));
  const first = { x: x + pad, y: top + figure + 9, w: w - 2 * pad, h: pitch };
  const brief = widthOf(note, 9.5) > w - 2 * pad + 4 ? note.replace(" times slower", "× slow") : note;
  return (
    frame +
    drawWrapped("name", x + pad, y + 26, name) +
    text(`small ${noteStyle} end backed`, x + w - pad, y + 4, actor.holds ? "" : displaced) +
    (under
      ? text(
          `${w < 110 ? "tiny" : "small"} ${noteStyle}`,
          x + pad,
          y + 42 + name.more,
          fit(brief, w - 2 * pad + (pad < 7 ? -3 : 4), w < 110 ? 9.5 : 11),
        )
      : text(`small ${noteStyle} end`, x + w - pad, y + 26, fit(note, free, 11))) +
    group(tone, drawFigure(textOf(actor.design.figure, get), x + pad, top + 25, w - 2 * pad)) +
    each(lines, (words, k) =>
      drawLine(words, textOf(actor.design.values?.[k], get), { ...first, y: first.y + pitch * k }),
    ) +
    drawInside(at, spot, first.x, top + figure + pitch * lines.length, first.w, actor.holds && displaced) +
    drawSign(status, x + w - 3, y + 3, 9)
  );
}

/** @type {(frame: Frame, spot: Spot) => string} */
export function drawActor(frame, spot) {
  const is = appearanceOf(frame, spot);
  if (is.status === "absent")
    return spot.r
      ? disc("absent", spot.x, spot.y, spot.r)
      : rect("absent", spot.x - spot.w / 2, spot.y - spot.h / 2, spot.w, spot.h, spot.h < 20 ? 4 : 9);
  return (!spot.r ? drawBox : spot.r < 11 ? drawDot : drawDisc)(frame, spot, is);
}

/**
 * Dots and tiles have no space for names. Short names stand around a circle that is not crowded. Elsewhere,
 * those that a caption is about get their names, and so do a few harmed ones.
 * @param {Frame} frame
 */
export function drawDotNames({ scene, layout, time, focus }) {
  const dots = layout.spots.filter(({ r, merged, size }) => (r ? r < 11 : size === "tile") && !merged);
  const moment = scene.momentAt(time);
  const told = dots.length > 0 && moment && !scene.captionTime(time) ? actorsTold(scene, moment) : [];
  const harmed = dots.filter(({ actors }) => scene.harmAt(actors[0], time));
  const circle = dots.filter(
    ({ actors }) => actors[0].role === dots.find(({ lean }) => lean)?.actors[0].role,
  );
  const around = circle.length <= 32 && circle.every(({ name }) => name.length <= 4) ? circle : [];
  const named = dots.filter(
    (dot) =>
      around.includes(dot) ||
      [focus, ...told].includes(dot.actors[0]) ||
      (harmed.length <= 4 && harmed.includes(dot)),
  );
  return each(named, (dot) => {
    const outside = around.includes(dot);
    const down = outside ? (dot.above ? -1 : 1) * Math.sqrt(Math.max(0, 1 - dot.lean ** 2)) : 1;
    return text(
      `tiny bold middle backed${harmed.includes(dot) ? " red toned" : ""}`,
      dot.x + (outside ? (dot.r + 15) * dot.lean : 0),
      dot.y + 3.5 + (dot.h / 2 + 8.5) * down,
      dot.name,
    );
  });
}

/**
 * Events that the design gives a look appear at their actors for a moment.
 * @param {Frame} frame
 */
export function drawEvents(frame) {
  const {
    scene,
    layout: { routes },
    time,
    since,
  } = frame;
  const { events } = scene.tables;
  /** @type {Map<number, string>} */
  const latest = new Map();
  const last = upTo(events.time.length, (row) => events.time[row], time) - 1;
  for (
    let row = last;
    scene.design.events && row >= Math.max(0, last - 200) && events.time[row] >= since;
    row--
  ) {
    const k = routes.numbers.get(events.actor[row]);
    if (k === undefined || latest.has(k) || !scene.design.events[scene.description(events.text[row]).kind])
      continue;
    const { tone, shape, size, text: words, hidden } = scene.style("events", row, time);
    const { x, y, r, w, h } = routes.spots[k];
    const half = halfOfPlate(size, words) + 1;
    const edge = routes.spots[k].actors[0].holds ? y - h / 2 - 4 : y + h / 2; // clear of the button "Open"
    const onBox = routes.spots[k].size === "compact" ? [x - w / 2 - half + 4, y] : [x, edge];
    const [left, top] = r ? [Math.max(half, x - (words ? 0.9 : 0.6) * r - half), y + 0.75 * r] : onBox;
    const drawn = (SHAPES[shape] ?? SHAPES.dot)(left, top, size, w < 24 ? "" : words);
    if (!hidden) latest.set(k, group(tone, drawn, 1 - ageOf(frame, events.time[row]) ** 3));
  }
  return [...latest.values()].join("");
}

/**
 * A soft island under the discs of a group, such as a region, and under those that a state joins for a time.
 * @param {Frame} frame
 */
export function drawIslands({ scene, layout: { spots, w }, time }) {
  const islandOf = (/** @type {Spot} */ { actors: [actor] }) =>
    textOf(actor.design.island, scene.lookup(actor, time));
  const groups = [...groupRows(spots.length, (k) => spots[k].group)].map(([name, found]) => ({
    name,
    found,
    tone: "slate",
  }));
  const islands = [...groupRows(spots.length, (k) => islandOf(spots[k]))].map(([name, found]) => ({
    name,
    found,
    tone: "green",
  }));
  const centre = [
    spots.reduce((sum, { x }) => sum + x, 0) / spots.length,
    spots.reduce((sum, { y }) => sum + y, 0) / spots.length,
  ];
  return each(
    [...groups, ...islands].filter(({ name }) => name),
    ({ name, found, tone }) => {
      const members = found.map((k) => spots[k]);
      const [left, top] = [
        Math.min(...members.map(({ x, w }) => x - w / 2)),
        Math.min(...members.map(({ y, h }) => y - h / 2)),
      ];
      const [right, bottom] = [
        Math.max(...members.map(({ x, w }) => x + w / 2)),
        Math.max(...members.map(({ y, h }) => y + h / 2)),
      ];
      if (members.some(({ r }) => !r))
        return group(
          tone,
          rect("wash faded", left - 8, top - 24, right - left + 16, bottom - top + 32, 18) +
            text("small bold toned", left + 4, top - 8, name),
        );
      /** @type {Point[]} */
      const points = members.map(({ x, y }) => [x, y]);
      const [x, y] = [(left + right) / 2, (top + bottom) / 2];
      const between =
        tone === "green" &&
        members.length > 1 &&
        !spots.some((spot) => Math.hypot(spot.x - x, spot.y - y) < spot.r + 22);
      const over = tone === "slate" ? y < centre[1] - 1 : !members[0].above;
      const clear = members.some(
        (spot) => !spot.merged && spot.above === over && spot.actors[0].design.label !== undefined,
      )
        ? 22
        : 0;
      const half = widthOf(name, 11.5) / 2;
      return group(
        tone,
        group("", path("island", [...points, points[0]], 2 * members[0].r + 22), 0.11) +
          text(
            "small bold toned middle",
            clamp(x, half, w - half),
            between ? y + (members.length === 2 ? -8 : 4) : over ? top - 16 - clear : bottom + 25 + clear,
            members.some((spot) => spot.name === name && spot.r >= 19) && !namesAreCut(spots) ? "" : name,
          ),
      );
    },
  );
}

/* The charts above the time line: samples, states and the sizes of places over the window. */

import {
  clamp,
  disc,
  each,
  group,
  line,
  outline,
  OUTLINES,
  path,
  range,
  text,
  through,
  toneOf,
  widthOf,
} from "./svg.js";
import { formatted, holds, niceBelow, niceTime, numberOf, textOf } from "./values.js";

/** @import {Actor} from "./run.js" */
/** @import {Scene} from "./scene.js" */
/** @import {Box, Chart, Point, Series} from "./types.js" */
/** @typedef {{points: Point[], say: string, tone: string, draw: string, area?: boolean}} Curve */

export const CHART_HEIGHT = 84;
const STEPS = 240;
const CURVES_MOST = 8;
const DASHES = ["", "dash-1", "dash-2", "dash-3"];
const MARKERS = ["dot", "diamond", "triangle", "square"];

/**
 * The rows with the least and the greatest value in each run of `size` rows, so that a line keeps its spikes.
 * @type {(rows: number[], value: ArrayLike<number>, size: number) => number[]}
 */
const extremesOf = (rows, value, size) =>
  range(Math.ceil(rows.length / size)).flatMap((k) => {
    const part = rows.slice(k * size, (k + 1) * size);
    const known = part.filter((row) => Number.isFinite(value[row])).sort((a, b) => value[a] - value[b]);
    return [known[0] ?? part[0], known.at(-1) ?? part[0]].sort((a, b) => a - b);
  });

/** @type {(scene: Scene, series: Series, actor: Actor | undefined) => Point[]} */
function pointsOfSamples(scene, { sample, messages, draw = "rate" }, actor) {
  const { time, value, actor: actors } = messages ? scene.tables.messages : scene.tables.samples;
  const named = messages
    ? scene.messages.rows
    : (scene.samples.get(scene.numbers.get(sample ?? "") ?? -1) ?? []);
  const rows = named.filter((row) => !actor || actors[row] === actor.number);
  if (draw === "dots" || draw === "line") {
    const every = Math.ceil(rows.length / 1200);
    const some =
      draw === "line" && every > 1
        ? extremesOf(rows, value, 2 * every)
        : rows.filter((_, k) => k % every === 0);
    return some.map((row) => [time[row], value[row]]);
  }
  const { begin, end } = scene;
  if (draw === "total" && rows.length <= 4 * STEPS) {
    let sum = 0;
    /** @type {Point[]} */
    const steps = rows.map((row) => {
      sum += messages ? 1 : value[row];
      return [Math.max(begin, time[row]), sum];
    });
    return [[begin, 0], ...steps, [end, sum]];
  }
  const step = draw === "total" ? (end - begin) / STEPS : scene.interval;
  const bins = range(Math.floor((end - begin) / step + 1e-9)).map(() => [0, 0]);
  for (const row of rows) {
    const bin = bins[Math.max(0, Math.ceil((time[row] - begin) / step) - 1)] ?? [0, 0];
    bin[0] += messages ? 1 : value[row];
    bin[1]++;
  }
  let total = 0;
  /** @type {Point[]} */
  const points = bins.map(([sum, count], k) => {
    total += sum;
    return [begin + (k + 1) * step, draw === "total" ? total : draw === "mean" ? sum / count : sum / step];
  });
  return [[begin, draw === "total" ? 0 : points[0][1]], ...points];
}

/** @type {(scene: Scene, series: Series, actors: (Actor | undefined)[]) => Point[]} */
function pointsOfLevels(scene, { state, place, merge = "sum" }, actors) {
  const numbers = actors.map((actor) => actor?.number ?? -1);
  const changes = state
    ? numbers.flatMap((number) => scene.history(number, state)).map((row) => scene.tables.states.time[row])
    : [];
  const steps = actors.length > 64 ? STEPS / 2 : STEPS;
  const times =
    state && changes.length * actors.length < 16 * STEPS
      ? changes
      : range(steps).map((k) => scene.timeAt(k / steps));
  return [
    scene.begin,
    ...times.filter((time) => time > scene.begin && time < scene.end).sort((a, b) => a - b),
    scene.end,
  ].map((time) => {
    const values = numbers
      .map((number) =>
        state
          ? Number(scene.stateOf(scene.stateRow(number, state, time)))
          : scene.count(place ?? "", number, time),
      )
      .filter(Number.isFinite);
    return [
      time,
      values.length === 0
        ? Number.NaN
        : merge === "sum"
          ? values.reduce((a, b) => a + b)
          : Math[merge](...values),
    ];
  });
}

/** @type {(scene: Scene, series: Series) => Curve[]} */
function curvesOf(scene, series) {
  const all = series.of ? scene.actorsOf(series.of) : [undefined];
  const apart = series.of !== undefined && !series.merge;
  return (apart ? all.slice(0, CURVES_MOST).map((actor) => [actor]) : [all])
    .map((actors, k) => ({
      points:
        series.sample || series.messages
          ? pointsOfSamples(scene, series, apart ? actors[0] : undefined)
          : pointsOfLevels(scene, series, actors),
      say: textOf(series.say, scene.lookup(apart ? actors[0] : undefined, scene.begin)),
      area: series.area,
      tone: toneOf(series.tone ?? k + 1),
      draw: series.draw ?? (series.sample || series.messages ? "rate" : "step"),
    }))
    .filter(({ points, say }) => say && !(series.optional && points.every(([, value]) => !value)));
}

/** @param {Scene} scene */
export const chartsOf = (scene) =>
  scene.once("charts", () =>
    (scene.design.charts ?? [])
      .filter((chart) => holds(chart.if, scene.lookup(undefined, scene.begin)))
      .map((chart) => ({ chart, curves: chart.series.flatMap((series) => curvesOf(scene, series)) })),
  );

/** @type {(curve: Curve, k: number, x: (time: number) => number, y: (value: number) => number) => string} */
function drawCurve({ points, draw, tone, area }, k, x, y) {
  if (draw === "dots")
    return outline(
      `solid faded ${tone}`,
      each(points, ([time, value]) =>
        Number.isFinite(value)
          ? OUTLINES[MARKERS[k % 4]](
              x(time),
              y(value),
              points.length > 300 ? 1.5 : points.length > 40 ? 2.4 : 3.4,
            )
          : "",
      ),
    );
  /** @type {Point[][]} */
  const pieces = [[]];
  for (const [time, value] of points) {
    const piece = pieces[pieces.length - 1];
    const previous = piece.at(-1);
    if ((draw === "step" || draw === "total") && previous) piece.push([x(time), previous[1]]);
    if (Number.isFinite(value)) piece.push([x(time), y(value)]);
    else if (previous) pieces.push([]);
  }
  return group(
    tone,
    each(
      pieces.filter((piece) => piece.length > 0),
      (piece) =>
        (area ? path("area", [[piece[0][0], y(0)], ...piece, [piece[piece.length - 1][0], y(0)]]) : "") +
        (piece.length > 1
          ? outline(`line ${DASHES[k % 4]}`, through(piece))
          : disc("fill", ...piece[0], 1.5)),
    ),
  );
}

/**
 * The keys of a chart in lines, each with a piece of its curve.
 * @type {(curves: Curve[], box: Box) => {drawn: string, h: number}}
 */
export function drawKeys(curves, { x, y, w }) {
  let [left, top] = [x, y + 11];
  const drawn = each(curves, ({ say, tone, draw }, k) => {
    const width = (8 / 7) * widthOf(say, 11.5) + 32; // bold letters are a seventh wider
    if (left > x && left + width - 14 > x + w) [left, top] = [x, top + 16];
    left += width;
    const sample =
      draw === "dots"
        ? outline("solid", OUTLINES[MARKERS[k % 4]](left - width + 9, top - 4, 3))
        : line(`line ${DASHES[k % 4]}`, left - width, top - 4, left - width + 17, top - 4);
    return group(tone, sample + text("small bold toned", left - width + 22, top, say));
  });
  return { drawn, h: top - y + 6 };
}

/**
 * How many curves pass through a box, or close by it.
 * @type {(curves: Curve[], box: Box, x: (time: number) => number, y: (value: number) => number) => number}
 */
const crossingsOf = (curves, box, x, y) =>
  curves.filter(({ points }) =>
    points.some(([time, value], k) => {
      const [later, next] = points[k + 1] ?? [time, value];
      const [upper, lower] = [y(Math.max(value, next)), y(Math.min(value, next))];
      return x(later) >= box.x && x(time) <= box.x + box.w && lower >= box.y && upper <= box.y + box.h;
    }),
  ).length;

/**
 * The curves of a chart and, apart from them, its scale.
 * @type {(scene: Scene, chart: Chart, curves: Curve[], box: Box) => {drawn: string, scale: string}}
 */
export function drawCurves(scene, chart, curves, { x, y, w, h }) {
  const get = scene.lookup(undefined, scene.begin);
  const level = numberOf(chart.level?.at, get);
  const values = [...curves.flatMap(({ points }) => points.map(([, value]) => value)), level].filter(
    Number.isFinite,
  );
  const [least, most] = [
    values.reduce((a, b) => Math.min(a, b), chart.zero === false ? Infinity : 0),
    values.reduce((a, b) => Math.max(a, b), -Infinity),
  ];
  const low = Number.isFinite(least) ? least : 0;
  const high = most > low ? most : low + 1;
  const step = (chart.unit === "time" || chart.unit === "signed" ? niceTime : niceBelow)(high - low);
  const marked = Number((Math.floor(high / step + 1e-9) * step).toPrecision(12));
  const top = (/** @type {number} */ value) => y + h - (h - 14) * clamp((value - low) / (high - low), 0, 1);
  const left = (/** @type {number} */ time) => x + w * scene.share(time);
  const rule = (/** @type {string} */ style, /** @type {number} */ value, /** @type {string} */ words) => {
    const [wide, high] = [widthOf(words, 10), top(value)];
    const crossings = (/** @type {number} */ from) =>
      crossingsOf(curves, { x: from - 3, y: high - 14, w: wide + 6, h: 13 }, left, top);
    // A cursor that opens at the end would cross words there.
    const atLeft = scene.design.opens === scene.end || crossings(x) < crossings(x + w - wide);
    return (
      line(style, x, high, x + w, high) +
      text(`tiny faint backed${atLeft ? "" : " end"}`, atLeft ? x : x + w, high - 4, words)
    );
  };
  const named = (/** @type {number} */ value) => {
    const number = value === 0 ? "0" : formatted(value, chart.unit ?? "g");
    return !chart.say ? number : number === "1" ? `${chart.say}: 1` : `${number} ${chart.say}`;
  };
  const clear = !(Math.abs(top(level) - top(marked)) < 12);
  return {
    drawn: each(curves, (curve, k) => drawCurve(curve, k, left, top)),
    scale:
      (clear ? rule("wire", marked, named(marked)) : "") +
      (low !== 0 && top(low) - top(marked) > 13 ? rule("wire", low, named(low)) : "") +
      (Number.isFinite(level) ? rule("tick dashed", level, textOf(chart.level?.say, get)) : ""),
  };
}

/* Results with their intervals and closed forms as SVG: curves over numbers, bars over categories.
 * The colours are the stage's where the page defines them, and else ones that suit light and dark pages. */

import { finiteOnes, largestOf, smallestOf, withDrawnLimits } from "./bands.js";
import { safely, shown, ticks } from "./numbers.js";

/**
 * A result in display units. Over categories, x is the position in their list.
 * Where all runs `agree`, the interval is a bound; that of a `hollow` point is not drawn.
 * A `note` tells of failures behind the value, `warnings` lists codes, and `run` is for the linked view.
 * @typedef {{x: number, mean: number, low?: number, high?: number, theory?: number,
 *   agree?: boolean, hollow?: boolean, note?: string, warnings?: string,
 *   run?: import("./linked.js").Watched}} ChartPoint
 */
/** @typedef {{name: string, points: ChartPoint[], faint?: boolean, scatter?: boolean}} ChartCurve */
/**
 * Where a point is drawn, in pixels. A bar reaches down to its `foot`.
 * @typedef {{point: ChartPoint, curve: number, left: number, top: number, foot: number}} ChartPlace
 */
/**
 * @typedef {object} ChartSpec All numbers are in display units.
 * @property {{label: string, log?: boolean, categories?: string[]}} x
 * @property {{label: string, log?: boolean, low?: number, high?: number, extreme?: string}} y
 *   `extreme` is as in an EntryColumn
 * @property {ChartCurve[]} curves
 * @property {number} [here] a value of x to mark
 * @property {{sign: string, limit: number, label?: string}} [goal] the sign is "<=" or ">="
 * @property {{x: number, value: number, label?: string, undecided?: boolean}} [measured] green if it meets
 *   the goal and red if not, unless that is undecided
 * @property {number} [confidence] of the intervals, in percent; by default 95
 * @property {number} [width] in pixels
 * @property {number} [height]
 */
/**
 * @typedef {object} ChartFrame The area inside the axes, and where values lie in it.
 * @property {{width: number, height: number, left: number, right: number, top: number, bottom: number}} box
 * @property {(value: number) => number} X
 * @property {(value: number) => number} Y
 * @property {{low: number, high: number, log: boolean}} across
 * @property {number[]} rows the ticks of y
 * @property {number} slot the width of a category; 0 over numbers
 * @property {(value: number) => boolean} under whether y is logarithmic and has no place for it
 * @property {boolean} bars whether y is linear and begins at 0
 */

const TONES = {
  series: ["blue,#3f7fe0", "amber-text,#c27a10", "violet,#9370dd", "teal,#0b8291", "pink,#b8478f"].map(
    (tone) => `var(--${tone})`,
  ),
  good: "var(--green,#27965f)",
  bad: "var(--red,#dd4b42)",
  quiet: "var(--soft,currentColor)",
  faint: "rgba(128,128,128,.4)",
  paper: "var(--paper,Canvas)",
};
const HOLLOW = ` stroke="currentColor" stroke-width="1.5" style="fill:${TONES.paper}"`;
const LETTER_PX = 7;
const TEXT_LINE_PX = 14;
const DOTS_MAX = 40;
const NAME_PX = 28; // the least room for the name of a category
const NAME_LINES = 4;
const KEYS_MAX = 8; // in a legend
const FADE_PX = [5, 11, 18, 27, 38, 52]; // the steps in which a band without an upper limit fades out

/** @type {(curves: ChartCurve[], k: number) => string} Many curves run from blue to amber. */
function seriesTone(curves, k) {
  const { series, faint } = TONES;
  if (curves[k].faint) return faint;
  const share = Math.round((100 * k) / (curves.length - 1));
  const mixed = `color-mix(in oklch increasing hue,${series[0]},${series[1]} ${share}%)`;
  return curves.length > series.length ? mixed : series[k];
}

/** @type {(value: number, goal: {sign: string, limit: number}) => boolean} */
export const meetsGoal = (value, { sign, limit }) => (sign === "<=" ? value <= limit : value >= limit);

/** @type {(goal: {sign: string, limit: number, label?: string}) => string} */
const goalWords = ({ sign, limit, label }) =>
  label ?? `goal: ${sign === "<=" ? "at most" : "at least"} ${shown(limit)}`;

/** @type {(x: number, y: number, text: string, anchor: string, style?: string) => string} */
const chartText = (x, y, text, anchor, style = `fill:${TONES.quiet}`) =>
  `<text x="${x.toFixed(1)}" y="${y.toFixed(1)}" text-anchor="${anchor}" style="${style}">` +
  `${safely(text)}</text>`;

/** @type {(tone: string) => string} The style of a label that may lie on a line. */
const backedBy = (tone) =>
  `fill:${tone};font-weight:600;stroke:${TONES.paper};` +
  "stroke-width:4;stroke-linejoin:round;paint-order:stroke";

/**
 * The y axis holds every mean, closed form, goal and measurement, and intervals unless they dwarf these.
 * @param {ChartSpec} spec
 */
function ySpan({ x, y, curves, goal, measured }) {
  const all = curves.flatMap(({ points }) => points);
  const marks = finiteOnes([goal?.limit, measured?.value]);
  const means = [...finiteOnes(all.map((p) => p.mean)), ...marks];
  const log = y.log ?? (means.length > 1 && isWide(means));
  const main = [...means, ...finiteOnes(all.map((p) => p.theory))].filter((v) => !log || v > 0);
  if (main.length === 0) return { low: y.low ?? Number(log), high: y.high ?? (log ? 10 : 1), log };
  const [least, most] = [smallestOf(main), largestOf(main)];
  const top = largestOf(all.map((p) => p.high), most);
  const isOpen = all.some((p) => p.high === Infinity);
  const room = marks.length > 0 || x.categories || isOpen ? 0.16 : 0.06; // for labels and fading bands
  if (log) {
    const floor = Math.max(least, most / 1e9);
    return { low: y.low ?? floor * 0.8, high: y.high ?? top * Math.max(1.25, (top / floor) ** room), log };
  }
  const fromZero = least >= 0 && (least < 0.6 * top || top - least <= 1e-9 * top || x.categories);
  const foot = smallestOf([least, ...all.map((p) => p.low)]);
  const below = foot - (marks.length > 0 ? room : 0.08) * (top - foot || Math.abs(top));
  const low = fromZero || (least >= 0 && below < 0) ? 0 : below;
  return { low: y.low ?? low, high: y.high ?? (top > low ? top + room * (top - low) : low + 1), log };
}

/** @type {(values: number[]) => boolean} Whether a logarithmic axis is the better one. */
const isWide = (values) => smallestOf(values) > 0 && largestOf(values) > 60 * smallestOf(values);

/**
 * The name of a category in lines that fit below it.
 * @param {string} name
 * @param {number} pixels
 */
function nameLines(name, pixels) {
  const most = Math.floor(Math.max(pixels, NAME_PX) / (LETTER_PX - 0.2));
  const lines = [""];
  for (const word of name.match(new RegExp(`\\(*[^\\s_(]{1,${most}}[\\s_]*`, "g")) ?? []) {
    if (lines.at(-1) && (lines.at(-1) + word).trim().length > most) lines.push("");
    lines[lines.length - 1] += word;
  }
  if (lines.length > NAME_LINES) lines.splice(NAME_LINES - 2, lines.length - NAME_LINES + 1, "…");
  return lines.map((line) => line.trim());
}

/** @type {(spec: ChartSpec) => ChartFrame} */
function chartFrame(spec) {
  const { x, curves, measured, width = 720 } = spec;
  const height = spec.height ?? Math.round(Math.min(380, Math.max(x.categories ? 260 : 220, width * 0.56)));
  const up = ySpan(spec);
  const rows = ticks(up.low, up.high, up.log, height < 300 ? 5 : 6);
  const left = 12 + LETTER_PX * Math.max(2, ...rows.map((v) => shown(v, 4, 1e6).length));
  const right = width - 10;
  const slot = x.categories ? (right - left) / x.categories.length : 0;
  const lines = Math.max(1, ...(x.categories ?? []).map((name) => nameLines(name, slot).length));
  const top = slot && spec.goal ? 46 : 28; // bars leave no room for the goal's label, so it gets a line
  const box = { width, height, left, right, top, bottom: height - 28 - TEXT_LINE_PX * lines };
  const xs = finiteOnes([...curves.flatMap(({ points }) => points.map((p) => p.x)), measured?.x]);
  const [low, high] = [smallestOf(xs), largestOf(xs)];
  const across = { low, high, log: Boolean(x.log) && low > 0 };
  /** @type {(axis: {low: number, high: number, log: boolean}, value: number) => number} */
  const share = (axis, value) => {
    const [at, from, to] = [value, axis.low, axis.high].map((v) => (axis.log ? Math.log(Math.max(v, 0)) : v));
    return from === to ? 0.5 : Math.min(Math.max((at - from) / (to - from), 0), 1);
  };
  /** @type {(value: number) => number} */
  const X = (v) => (slot ? left + slot * (v + 0.5) : left + 6 + share(across, v) * (right - left - 12));
  /** @type {(value: number) => number} */
  const Y = (v) => box.bottom - share(up, v) * (box.bottom - box.top);
  return { box, X, Y, across, rows, slot, bars: !up.log && up.low === 0, under: (v) => up.log && v <= 0 };
}

/** @type {(spec: ChartSpec, frame: ChartFrame) => string[]} The numbers below the axis that have room. */
function numbersBelow({ curves }, { box, X, across }) {
  const { low, high, log } = across;
  const whole = curves.every(({ points }) => points.every((p) => Number.isInteger(p.x)));
  const round = low < high ? ticks(low, high, log, box.width < 480 ? 5 : 6) : finiteOnes([low]);
  let free = box.width; // to the left of the numbers that are written already
  return (whole ? round.filter(Number.isInteger) : round).reverse().map((v) => {
    const half = 3.8 * shown(v).length;
    const at = Math.max(Math.min(X(v), box.width - half), half);
    if (at + half > free) return "";
    free = at - half - 8;
    return chartText(at, box.bottom + 18, shown(v), "middle");
  });
}

/** @type {(spec: ChartSpec, frame: ChartFrame) => string} */
function chartAxes(spec, frame) {
  const { box, X, Y, rows, slot } = frame;
  const lines = rows.map(
    (v) =>
      `<path d="M${box.left} ${Y(v)}H${box.right}" stroke="currentColor" opacity="${v ? 0.1 : 0.3}"/>` +
      chartText(box.left - 7, Y(v) + 4, shown(v, 4, 1e6), "end"),
  );
  const below =
    spec.x.categories?.flatMap((name, k) =>
      nameLines(k % Math.ceil(NAME_PX / slot) ? "" : name, slot).map((line, n) =>
        chartText(X(k), box.bottom + 18 + TEXT_LINE_PX * n, line, "middle"),
      ),
    ) ?? numbersBelow(spec, frame);
  const title = "fill:currentColor;font-weight:600";
  return (
    [...lines, ...below].join("") +
    chartText((box.left + box.right) / 2, box.height - 5, spec.x.label, "middle", title) +
    chartText(1, 14, spec.y.label, "start", title)
  );
}

/** @type {(curve: ChartCurve, tone: string, frame: ChartFrame) => string} */
function asCurve({ name, points, scatter }, tone, frame) {
  /** @type {ChartPoint[][]} */
  const parts = [[]];
  for (const p of points) {
    if (frame.under(p.mean)) parts.push([]);
    else parts[parts.length - 1].push(p);
  }
  const exact = points.filter(({ theory = NaN }) => Number.isFinite(theory) && !frame.under(theory));
  return (
    parts.map((part) => unbroken({ name, points: part, scatter }, tone, frame)).join("") +
    `<polyline points="${pathOf(exact, "theory", frame)}" fill="none" stroke="currentColor"` +
    ' stroke-width="1.5" stroke-dasharray="6 4"/>'
  );
}

/** @type {(some: ChartPoint[], key: "mean" | "low" | "theory", frame: ChartFrame) => string} */
const pathOf = (some, key, { X, Y }) =>
  some.map((p) => `${X(p.x).toFixed(1)},${Y(p[key] ?? 0).toFixed(1)}`).join(" ");

/** @type {(curve: ChartCurve, tone: string, frame: ChartFrame) => string} A part between two gaps. */
function unbroken({ points, scatter }, tone, frame) {
  const { X, Y, box } = frame;
  const known = points.filter((p) => Number.isFinite(p.mean));
  const joined = scatter ? [] : known;
  const sure = joined.filter(({ low = NaN, high = NaN }) => low <= high);
  const steps = sure.some((p) => p.high === Infinity) ? FADE_PX : [0];
  const bands = steps.map((step) => {
    const tops = sure.map(({ x, mean, high = mean }) => {
      const top = high === Infinity ? Math.max(Y(mean) - step, box.top) : Y(high);
      return `${X(x).toFixed(1)},${top.toFixed(1)}`;
    });
    const opacity = (1 - 0.82 ** (1 / steps.length)).toFixed(3);
    const lows = pathOf([...sure].reverse(), "low", frame);
    return `<polygon points="${tops.join(" ")} ${lows}" opacity="${opacity}"/>`;
  });
  const dots = known.filter((p) => p.hollow || scatter || known.length <= DOTS_MAX);
  return (
    `<g style="color:${tone}" fill="currentColor">` +
    bands.join("") +
    `<polyline points="${pathOf(joined, "mean", frame)}" fill="none" stroke="currentColor"` +
    ' stroke-width="2.4" stroke-linejoin="round"/>' +
    dots.map((p) => `<circle cx="${X(p.x)}" cy="${Y(p.mean)}" r="3"${p.hollow ? HOLLOW : ""}/>`).join("") +
    "</g>"
  );
}

/** @type {(count: number, slot: number) => number} */
const barWidth = (count, slot) => Math.min(64, (0.72 * slot) / count);

/** @type {(spec: ChartSpec, frame: ChartFrame) => ChartPlace[]} A point without a value lies on the axis. */
const placesIn = ({ curves }, { X, Y, slot, bars, box }) =>
  curves.flatMap(({ points, scatter }, curve) => {
    const shift = barWidth(curves.length, scatter ? 0 : slot) * (curve - (curves.length - 1) / 2);
    return points.flatMap((point) => {
      const [left, top] = [X(point.x) + shift, Number.isNaN(point.mean) ? box.bottom : Y(point.mean)];
      const foot = slot && bars && !scatter ? box.bottom : top;
      return Number.isNaN(left) ? [] : [{ point, curve, left, top, foot }];
    });
  });

/** @type {(spec: ChartSpec) => ChartSpec} */
const asDrawn = (spec) => ({
  ...spec,
  curves: withDrawnLimits(spec.curves, spec.y.extreme, Boolean(spec.x.categories)),
});

/** @type {(spec: ChartSpec) => ChartPlace[]} */
export const chartPlaces = (spec) => placesIn(spec, chartFrame(asDrawn(spec)));

/** @type {(spec: ChartSpec, frame: ChartFrame) => string} A cross on each point with failures. */
function failureMarks(spec, frame) {
  const noted = placesIn(spec, frame).filter(({ point }) => point.note);
  const path = noted.map(({ left, top }) => `M${left - 4} ${top - 4}l8 8m0 -8l-8 8`).join("");
  return path && `<path d="${path}" stroke-width="1.6" style="stroke:${TONES.bad}"/>`;
}

/** @type {(spec: ChartSpec, frame: ChartFrame) => string} An asterisk beside each point with warnings. */
function warningMarks(spec, frame) {
  const warned = placesIn(spec, frame).filter(({ point }) => point.warnings);
  const path = warned.map(({ left, top }) => `M${left - 8} ${top - 12}v8m-3.5 -6l7 4m0 -4l-7 4`).join("");
  return path && `<path d="${path}" fill="none" stroke-width="1.4" style="stroke:${TONES.bad}"/>`;
}

/** @type {(spec: ChartSpec, frame: ChartFrame) => string} A triangle for each 0 on a logarithmic axis. */
function zeroMarks(spec, frame) {
  const zeros = placesIn(spec, frame).filter(({ point }) => frame.under(point.mean));
  const marks = zeros.map(({ left, top, curve }) => {
    const tone = seriesTone(spec.curves, curve);
    return `<path d="M${left} ${top}l-5 -9h10z" fill="none" stroke-width="1.5" style="stroke:${tone}"/>`;
  });
  return marks.join("");
}

/** @type {(spec: ChartSpec) => string} What the legend says of these triangles. */
function zeroKey({ y, curves }) {
  const least = smallestOf(finiteOnes(curves.flatMap(({ points }) => points.map((p) => p.mean))));
  const words = `▽ 0${least < 0 ? " or less" : ""}: below this scale`;
  return y.log && least <= 0 ? `<span class="dl-quiet">${words}</span>` : "";
}

/**
 * One series over categories: bars where the axis begins at 0, and else points.
 * @type {(spec: ChartSpec, k: number, frame: ChartFrame) => string}
 */
function asBars({ curves, measured }, k, { X, Y, slot, bars, box, under }) {
  const wide = barWidth(curves.length, slot);
  const tone = seriesTone(curves, k);
  const known = curves[k].points.filter((p) => Number.isFinite(p.mean));
  const drawn = known.map(({ x, mean, low = mean, high = mean, theory = NaN, hollow }) => {
    const at = X(x) + wide * (k - (curves.length - 1) / 2);
    const [from, to, top] = [at - wide / 2 + 1, at + wide / 2 - 1, Math.min(Y(mean), box.bottom - 1.5)];
    const body = bars
      ? `<rect x="${from}" y="${top}" width="${Math.max(to - from, 1)}" height="${box.bottom - top}"` +
        ' rx="2" opacity=".8"'
      : `<circle cx="${at}" cy="${Y(mean)}" r="5"`;
    const ink = 'stroke="currentColor" stroke-width="1.5"';
    const dashed = `${ink} stroke-dasharray="6 4"`;
    const fits = LETTER_PX * shown(mean, 3).length < slot / curves.length && measured?.x !== x;
    const end = high === Infinity ? Math.max(Y(mean) - 14, box.top) : Y(largestOf([high], mean));
    const above = Math.min(end, Y(Math.max(...finiteOnes([mean, theory])))) - (under(mean) ? 13 : 8);
    const head = high === Infinity ? "m-4 5l4 -5l4 5" : "";
    return (
      (under(mean) ? "" : `${body} style="fill:${tone}"/>`) +
      (low < high ? `<path d="M${at} ${Y(low)}V${end}${head}" fill="none" ${ink}/>` : "") +
      (hollow && !under(mean) ? `<circle cx="${at}" cy="${Y(mean)}" r="3"${HOLLOW}/>` : "") +
      (Number.isFinite(theory) ? `<path d="M${from} ${Y(theory)}H${to}" ${dashed}/>` : "") +
      (fits ? chartText(at, above, shown(mean, 3), "middle", backedBy("currentColor")) : "")
    );
  });
  return drawn.join("");
}

/** @type {(spec: ChartSpec, frame: ChartFrame) => string} What lies behind the results. */
function chartGround({ goal, here = NaN }, { box, X, Y, across, slot }) {
  const { left, right, top, bottom } = box;
  const marker = slot
    ? `<rect x="${X(here) - slot / 2}" y="${top}" width="${slot}" height="${bottom - top}" rx="6"` +
      ' fill="currentColor" opacity=".06"/>'
    : `<path d="M${X(here)} ${top}V${bottom}" stroke="currentColor" opacity=".4" stroke-width="1.5"/>`;
  const marked = here >= across.low && here <= across.high ? marker : "";
  if (!goal) return marked;
  const at = Y(goal.limit);
  const [from, to] = goal.sign === "<=" ? [top, at] : [at, bottom];
  return (
    `${marked}<g class="dl-goal" style="color:${TONES.bad}"><rect x="${left}" y="${from}"` +
    ` width="${right - left}" height="${to - from}" fill="currentColor" opacity=".08"/>` +
    `<path d="M${left} ${at}H${right}" stroke="currentColor" stroke-width="1.5"/></g>`
  );
}

/**
 * Where a label along a level line covers the fewest of these places.
 * @type {(width: number, level: number, box: ChartFrame["box"], taken: number[][]) => number[]}
 */
function freePlace(width, level, { left, right, top, bottom }, taken) {
  const heights = [level - 6, level + 15].filter((y) => y > top && y < bottom);
  const places = [0, 1, 0.5, 0.25, 0.75].flatMap((share) =>
    heights.map((y) => [left + 4 + width / 2 + share * (right - left - width - 8), y]),
  );
  const covered = places.map(
    ([x, y]) => taken.filter(([a, b]) => Math.abs(a - x) < width / 2 + 4 && Math.abs(b - y + 4) < 10).length,
  );
  return places[covered.indexOf(Math.min(...covered))] ?? [(left + right) / 2, level];
}

/** @type {(points: ChartPoint[], frame: ChartFrame) => number[][]} Places all along a curve. */
const placesAlong = (points, { X, Y }) =>
  points.slice(1).flatMap((to, k) => {
    const [x, y] = [X(points[k].x), Y(points[k].mean)];
    return Array.from({ length: 9 }, (_, i) => [x + ((X(to.x) - x) * i) / 8, y + ((Y(to.mean) - y) * i) / 8]);
  });

/** @type {(spec: ChartSpec, frame: ChartFrame) => string} The measured point, and the goal's label. */
function chartMarks({ goal, measured, curves }, frame) {
  const { box, X, Y, slot } = frame;
  const at = measured && Number.isFinite(measured.value) ? [X(measured.x), Y(measured.value)] : null;
  const taken = goal ? curves.flatMap(({ points }) => placesAlong(points, frame)) : [];
  let marks = "";
  if (measured && at) {
    const isPlain = !goal || measured.undecided;
    const tone = isPlain ? "currentColor" : meetsGoal(measured.value, goal) ? TONES.good : TONES.bad;
    const text = measured.label ?? shown(measured.value, 3);
    const half = (LETTER_PX * text.length) / 2 + 4;
    const middle = Math.max(Math.min(at[0], box.width - half), box.left + half);
    const isCrossed = goal && Math.abs(at[1] - 17 - Y(goal.limit)) < 8;
    const above = isCrossed ? Y(goal.limit) - 5 : at[1] - 12;
    const y = above > box.top ? above : at[1] + 21;
    for (let x = middle - half; x <= middle + half; x++) taken.push([x, y - 8], [x, y], at);
    marks =
      `<g class="dl-measured"><circle cx="${at[0]}" cy="${at[1]}" r="6.5" stroke-width="2"` +
      ` style="fill:${tone};stroke:${TONES.paper}"/>` +
      `${chartText(middle, y, text, "middle", backedBy(tone))}</g>`;
  }
  if (!goal) return marks;
  if (slot) {
    const key = `<path d="M1 29.5h18" style="stroke:${TONES.bad}" stroke-width="1.5"/>`;
    return key + chartText(25, 34, goalWords(goal), "start", backedBy(TONES.bad)) + marks;
  }
  const [x, y] = freePlace(LETTER_PX * goalWords(goal).length, Y(goal.limit), box, taken);
  return chartText(x, y, goalWords(goal), "middle", backedBy(TONES.bad)) + marks;
}

/** @type {(spec: ChartSpec) => string} What a screen reader says of the picture. */
function chartSummary({ x, y, curves, goal, measured }) {
  /** @type {(p: ChartPoint) => string} */
  const one = (p) => `${shown(p.mean)} at ${x.categories?.[p.x] ?? shown(p.x)}`;
  const told = curves.slice(0, KEYS_MAX).map(({ name, points }) => {
    const some = points.filter((_, k) => k < (x.categories ? DOTS_MAX : 1) || k === points.length - 1);
    return `${name && `${name}: `}${some.map(one).join(", ")}`;
  });
  if (goal) told.push(goalWords(goal));
  if (measured) told.push(`measured: ${shown(measured.value)}`);
  return `${y.label} against ${x.label}. ${told.join(". ")}`;
}

/**
 * The SVG of a chart, with texts of their true size if it is shown as wide as `width` says.
 * @param {ChartSpec} given
 * @returns {string}
 */
export function chart(given) {
  const spec = asDrawn(given);
  const frame = chartFrame(spec);
  const { width, height } = frame.box;
  const body = spec.curves.map((curve, k) =>
    frame.slot && !curve.scatter ? asBars(spec, k, frame) : asCurve(curve, seriesTone(spec.curves, k), frame),
  );
  body.push(zeroMarks(spec, frame), failureMarks(spec, frame), warningMarks(spec, frame));
  return (
    `<svg viewBox="0 0 ${width} ${height}" role="img" aria-label="${safely(chartSummary(spec))}"` +
    ' style="display:block;width:100%;font:12.5px var(--sans,system-ui,sans-serif)">' +
    `${chartGround(spec, frame)}${chartAxes(spec, frame)}${body.join("")}${chartMarks(spec, frame)}</svg>`
  );
}

/**
 * Which line is which.
 * @param {ChartCurve[]} curves
 * @param {string} [extreme] that of the y axis
 * @returns {string}
 */
export function legend(curves, extreme, bars = false, confidence = 95) {
  const all = withDrawnLimits(curves, extreme, bars).flatMap(({ points }) => points);
  const step = Math.ceil(curves.length / KEYS_MAX);
  const names = curves.map(({ name, points }, k) => {
    if (!name || (k % step > 0 && k < curves.length - 1)) return "";
    const lacks = points.length > 0 && points.every((p) => Number.isNaN(p.mean)) ? " (no values)" : "";
    return `<span><i style="border-color:${seriesTone(curves, k)}"></i>${safely(name)}${lacks}</span>`;
  });
  /** @type {(p: ChartPoint) => boolean} */
  const varies = ({ low = NaN, high = NaN }) => low < high;
  const merged = extreme && curves.some(({ points }) => points.some(varies));
  const codes = new Set(all.flatMap(({ warnings }) => (warnings ? warnings.split(", ") : [])));
  const remarks = [
    all.some(varies) && `with ${confidence} % interval`,
    all.some((p) => p.high === Infinity) && "open at the top: no upper limit on this scale",
    all.some((p) => p.hollow) && "hollow: all runs agree, but a rare one may differ",
    all.some((p) => p.note) && "×: leaves out failures",
    codes.size > 0 && `*: warning (${safely([...codes].join(", "))})`,
    merged && `the ${extreme} value seen`,
  ];
  names.push(...remarks.filter(Boolean).map((text) => `<span class="dl-quiet">${text}</span>`));
  if (all.some((p) => Number.isFinite(p.theory)))
    names.push(`<span><i class="dl-dashed"></i>closed form${merged ? " for one run" : ""}</span>`);
  return names.join("");
}

/** @type {WeakMap<Element, {again: () => void, width: number, svg: Element | null}>} */
const chartsShown = new WeakMap();

/**
 * Fill an element with a chart and its legend (styles: live.css), and draw again when its width changes.
 * @param {HTMLElement} place
 * @param {ChartSpec} spec
 * @param {(spec: ChartSpec) => void} [drawn] is told each time, with the width
 */
export function drawChart(place, spec, drawn) {
  if (!chartsShown.has(place)) {
    const follow = () => {
      const last = chartsShown.get(place);
      if (last?.svg?.parentNode === place && place.clientWidth && place.clientWidth !== last.width)
        last.again();
    };
    new ResizeObserver(() => requestAnimationFrame(follow)).observe(place);
  }
  const width = place.clientWidth;
  const key = legend(spec.curves, spec.y.extreme, Boolean(spec.x.categories), spec.confidence);
  const sized = { ...spec, width: width || 720 };
  place.innerHTML = `${chart(sized)}<div class="dl-legend">${key}${zeroKey(spec)}</div>`;
  chartsShown.set(place, { again: () => drawChart(place, spec, drawn), width, svg: place.firstElementChild });
  drawn?.(sized);
}

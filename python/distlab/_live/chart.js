/* Draws results with their intervals and closed forms as SVG: curves over numbers, bars over categories. It
 * uses the page's colour variables, with fallbacks that suit light and dark pages. */

import { finiteValues, largestOf, smallestOf, withDrawnLimits } from "./bands.js";
import { safely, shown, ticks } from "./numbers.js";

/**
 * A result in display units. On an axis of categories, `x` is the index of the category. `agree` means that
 * all runs gave the same value; the interval is then only a bound. A `hollow` point is drawn without its
 * interval. `note` describes failures that the value leaves out, `warnings` lists warning codes, and `run`
 * identifies the point's runs for the linked view.
 * @typedef {{x: number, mean: number, low?: number, high?: number, theory?: number,
 *   agree?: boolean, hollow?: boolean, note?: string, warnings?: string,
 *   run?: import("./linked.js").Watched}} ChartPoint
 */
/** @typedef {{name: string, points: ChartPoint[], faint?: boolean, scatter?: boolean}} ChartCurve */
/**
 * The position of a point, in pixels. `foot` is the bottom of its bar, or equals `top` if it has no bar.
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
 * @property {{x: number, value: number, label?: string, undecided?: boolean}} [measured] a point to mark.
 *   Unless it is `undecided`, it is green if it meets the goal and red if not.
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
 * @property {number} slot the width of a category; 0 if the x axis is numeric
 * @property {(value: number) => boolean} under whether a value is too low for a logarithmic y axis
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
/** The minimum width of a category's label, in pixels. */
const NAME_PX = 28;
const NAME_LINES = 4;
/** The maximum number of curves that a legend names. */
const KEYS_MAX = 8;
/** A band without an upper limit fades out in layers of these heights, in pixels. */
const FADE_PX = [5, 11, 18, 27, 38, 52];

/**
 * Return the colour of curve `k`. With more curves than colours, they form a gradient from blue to amber.
 * @type {(curves: ChartCurve[], k: number) => string}
 */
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

/**
 * Return the style of a label with a background-coloured outline, which stays legible on a line.
 * @type {(tone: string) => string}
 */
const outlinedLabelStyle = (tone) =>
  `fill:${tone};font-weight:600;stroke:${TONES.paper};` +
  "stroke-width:4;stroke-linejoin:round;paint-order:stroke";

/**
 * Return the range of the y axis. It covers every mean, closed form, goal and measurement, and the drawn
 * intervals.
 * @param {ChartSpec} spec
 */
function ySpan({ x, y, curves, goal, measured }) {
  const allPoints = curves.flatMap(({ points }) => points);
  const marks = finiteValues([goal?.limit, measured?.value]);
  const means = [...finiteValues(allPoints.map((p) => p.mean)), ...marks];
  const log = y.log ?? (means.length > 1 && isWide(means));
  const values = [...means, ...finiteValues(allPoints.map((p) => p.theory))].filter((v) => !log || v > 0);
  if (values.length === 0) return { low: y.low ?? Number(log), high: y.high ?? (log ? 10 : 1), log };
  const lowest = smallestOf(values);
  const highest = largestOf(values);
  const top = largestOf(
    allPoints.map((p) => p.high),
    highest,
  );
  const isOpen = allPoints.some((p) => p.high === Infinity);
  // The fraction of the axis that is left free at the top. Labels and fading bands need more.
  const headroom = marks.length > 0 || x.categories || isOpen ? 0.16 : 0.06;
  if (log) {
    const floor = Math.max(lowest, highest / 1e9);
    return {
      low: y.low ?? floor * 0.8,
      high: y.high ?? top * Math.max(1.25, (top / floor) ** headroom),
      log,
    };
  }
  const fromZero = lowest >= 0 && (lowest < 0.6 * top || top - lowest <= 1e-9 * top || x.categories);
  const lowestLimit = smallestOf([lowest, ...allPoints.map((p) => p.low)]);
  const below = lowestLimit - (marks.length > 0 ? headroom : 0.08) * (top - lowestLimit || Math.abs(top));
  const low = fromZero || (lowest >= 0 && below < 0) ? 0 : below;
  return { low: y.low ?? low, high: y.high ?? (top > low ? top + headroom * (top - low) : low + 1), log };
}

/**
 * Return whether the values span so wide a range that a logarithmic axis is better.
 * @type {(values: number[]) => boolean}
 */
const isWide = (values) => smallestOf(values) > 0 && largestOf(values) > 60 * smallestOf(values);

/**
 * Wrap the name of a category into lines that are at most `pixels` wide.
 * @param {string} name
 * @param {number} pixels
 */
function nameLines(name, pixels) {
  const maxLetters = Math.floor(Math.max(pixels, NAME_PX) / (LETTER_PX - 0.2));
  const lines = [""];
  for (const word of name.match(new RegExp(`\\(*[^\\s_(]{1,${maxLetters}}[\\s_]*`, "g")) ?? []) {
    if (lines.at(-1) && (lines.at(-1) + word).trim().length > maxLetters) lines.push("");
    lines[lines.length - 1] += word;
  }
  if (lines.length > NAME_LINES) lines.splice(NAME_LINES - 2, lines.length - NAME_LINES + 1, "…");
  return lines.map((line) => line.trim());
}

/** @type {(spec: ChartSpec) => ChartFrame} */
function chartFrame(spec) {
  const { x, curves, measured, width = 720 } = spec;
  const height = spec.height ?? Math.round(Math.min(380, Math.max(x.categories ? 260 : 220, width * 0.56)));
  const yAxis = ySpan(spec);
  const rows = ticks(yAxis.low, yAxis.high, yAxis.log, height < 300 ? 5 : 6);
  const left = 12 + LETTER_PX * Math.max(2, ...rows.map((v) => shown(v, 4, 1e6).length));
  const right = width - 10;
  const slot = x.categories ? (right - left) / x.categories.length : 0;
  const lines = Math.max(1, ...(x.categories ?? []).map((name) => nameLines(name, slot).length));
  // Bars would cover the goal's label, so a bar chart has an extra line for it at the top.
  const top = slot && spec.goal ? 46 : 28;
  const box = { width, height, left, right, top, bottom: height - 28 - TEXT_LINE_PX * lines };
  const xs = finiteValues([...curves.flatMap(({ points }) => points.map((p) => p.x)), measured?.x]);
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
  const Y = (v) => box.bottom - share(yAxis, v) * (box.bottom - box.top);
  return {
    box,
    X,
    Y,
    across,
    rows,
    slot,
    bars: !yAxis.log && yAxis.low === 0,
    under: (v) => yAxis.log && v <= 0,
  };
}

/**
 * Return the tick labels of a numeric x axis, omitting those that would overlap.
 * @type {(spec: ChartSpec, frame: ChartFrame) => string[]}
 */
function xTickLabels({ curves }, { box, X, across }) {
  const { low, high, log } = across;
  const hasIntegerX = curves.every(({ points }) => points.every((p) => Number.isInteger(p.x)));
  const tickValues = low < high ? ticks(low, high, log, box.width < 480 ? 5 : 6) : finiteValues([low]);
  // Labels are placed from right to left; the next one must end before this x.
  let rightLimit = box.width;
  return (hasIntegerX ? tickValues.filter(Number.isInteger) : tickValues).reverse().map((v) => {
    const half = 3.8 * shown(v).length;
    const at = Math.max(Math.min(X(v), box.width - half), half);
    if (at + half > rightLimit) return "";
    rightLimit = at - half - 8;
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
    ) ?? xTickLabels(spec, frame);
  const title = "fill:currentColor;font-weight:600";
  return (
    [...lines, ...below].join("") +
    chartText((box.left + box.right) / 2, box.height - 5, spec.x.label, "middle", title) +
    chartText(1, 14, spec.y.label, "start", title)
  );
}

/** @type {(curve: ChartCurve, tone: string, frame: ChartFrame) => string} */
function curveSvg({ name, points, scatter }, tone, frame) {
  /** @type {ChartPoint[][]} */
  const parts = [[]];
  for (const p of points) {
    if (frame.under(p.mean)) parts.push([]);
    else parts[parts.length - 1].push(p);
  }
  const theoryPoints = points.filter(({ theory = NaN }) => Number.isFinite(theory) && !frame.under(theory));
  return (
    parts.map((part) => curveSegmentSvg({ name, points: part, scatter }, tone, frame)).join("") +
    `<polyline points="${pathOf(theoryPoints, "theory", frame)}" fill="none" stroke="currentColor"` +
    ' stroke-width="1.5" stroke-dasharray="6 4"/>'
  );
}

/** @type {(points: ChartPoint[], key: "mean" | "low" | "theory", frame: ChartFrame) => string} */
const pathOf = (points, key, { X, Y }) =>
  points.map((p) => `${X(p.x).toFixed(1)},${Y(p[key] ?? 0).toFixed(1)}`).join(" ");

/**
 * Draw a part of a curve that has no gaps, with its confidence band.
 * @type {(curve: ChartCurve, tone: string, frame: ChartFrame) => string}
 */
function curveSegmentSvg({ points, scatter }, tone, frame) {
  const { X, Y, box } = frame;
  const validPoints = points.filter((p) => Number.isFinite(p.mean));
  const linePoints = scatter ? [] : validPoints;
  const withLimits = linePoints.filter(({ low = NaN, high = NaN }) => low <= high);
  const steps = withLimits.some((p) => p.high === Infinity) ? FADE_PX : [0];
  const bands = steps.map((step) => {
    const tops = withLimits.map(({ x, mean, high = mean }) => {
      const top = high === Infinity ? Math.max(Y(mean) - step, box.top) : Y(high);
      return `${X(x).toFixed(1)},${top.toFixed(1)}`;
    });
    const opacity = (1 - 0.82 ** (1 / steps.length)).toFixed(3);
    const lows = pathOf([...withLimits].reverse(), "low", frame);
    return `<polygon points="${tops.join(" ")} ${lows}" opacity="${opacity}"/>`;
  });
  const dots = validPoints.filter((p) => p.hollow || scatter || validPoints.length <= DOTS_MAX);
  return (
    `<g style="color:${tone}" fill="currentColor">` +
    bands.join("") +
    `<polyline points="${pathOf(linePoints, "mean", frame)}" fill="none" stroke="currentColor"` +
    ' stroke-width="2.4" stroke-linejoin="round"/>' +
    dots.map((p) => `<circle cx="${X(p.x)}" cy="${Y(p.mean)}" r="3"${p.hollow ? HOLLOW : ""}/>`).join("") +
    "</g>"
  );
}

/** @type {(count: number, slot: number) => number} */
const barWidth = (count, slot) => Math.min(64, (0.72 * slot) / count);

/**
 * Return the pixel position of every point. A point without a value lies on the x axis.
 * @type {(spec: ChartSpec, frame: ChartFrame) => ChartPlace[]}
 */
const placesIn = ({ curves }, { X, Y, slot, bars, box }) =>
  curves.flatMap(({ points, scatter }, curve) => {
    const shift = barWidth(curves.length, scatter ? 0 : slot) * (curve - (curves.length - 1) / 2);
    return points.flatMap((point) => {
      const left = X(point.x) + shift;
      const top = Number.isNaN(point.mean) ? box.bottom : Y(point.mean);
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

/**
 * Draw a ring around each point that has failures, or a cross if it has no value, as Python's plots do.
 * @type {(spec: ChartSpec, frame: ChartFrame) => string}
 */
function failureMarks(spec, frame) {
  const marks = placesIn(spec, frame).map(({ point, left, top }) => {
    if (!point.note) return "";
    if (Number.isNaN(point.mean)) return `M${left - 4} ${top - 4}l8 8m0 -8l-8 8`;
    return `M${left - 7} ${top}a7 7 0 1 0 14 0a7 7 0 1 0 -14 0`;
  });
  const path = marks.join("");
  return path && `<path class="dl-failed" d="${path}" fill="none" style="stroke:${TONES.bad}"/>`;
}

/**
 * Return the legend entry for these marks, with the largest share of failures among the points.
 * @type {(mark: string, points: ChartPoint[]) => string}
 */
function failureKey(mark, points) {
  const notes = points.flatMap(({ note }) => note || []);
  if (notes.length === 0) return "";
  const shares = notes.filter((note) => /^[\d.]+\s%/.test(note));
  const [worst] = shares.sort((a, b) => Number.parseFloat(b) - Number.parseFloat(a));
  const words = [
    worst && (new Set(shares).size > 1 ? `up to ${worst}` : worst),
    shares.length < notes.length && "some runs failed",
  ];
  return `<span class="dl-failed">${mark} ${safely(words.filter(Boolean).join("; "))}</span>`;
}

/** @type {(spec: ChartSpec, frame: ChartFrame) => string} An asterisk beside each point with warnings. */
function warningMarks(spec, frame) {
  const places = placesIn(spec, frame).filter(({ point }) => point.warnings);
  const path = places.map(({ left, top }) => `M${left - 8} ${top - 12}v8m-3.5 -6l7 4m0 -4l-7 4`).join("");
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

/**
 * Return the legend entry for the triangles that mark zeros on a logarithmic axis.
 * @type {(spec: ChartSpec) => string}
 */
function zeroKey({ y, curves }) {
  const lowest = smallestOf(finiteValues(curves.flatMap(({ points }) => points.map((p) => p.mean))));
  const words = `▽ 0${lowest < 0 ? " or less" : ""}: below this scale`;
  return y.log && lowest <= 0 ? `<span class="dl-quiet">${words}</span>` : "";
}

/**
 * Draw curve `k` over categories: as bars if the y axis begins at 0, and otherwise as points.
 * @type {(spec: ChartSpec, k: number, frame: ChartFrame) => string}
 */
function barsSvg({ curves, measured }, k, { X, Y, slot, bars, box, under }) {
  const width = barWidth(curves.length, slot);
  const tone = seriesTone(curves, k);
  const known = curves[k].points.filter((p) => Number.isFinite(p.mean));
  const drawn = known.map(({ x, mean, low = mean, high = mean, theory = NaN, hollow }) => {
    const at = X(x) + width * (k - (curves.length - 1) / 2);
    const from = at - width / 2 + 1;
    const to = at + width / 2 - 1;
    const top = Math.min(Y(mean), box.bottom - 1.5);
    const body = bars
      ? `<rect x="${from}" y="${top}" width="${Math.max(to - from, 1)}" height="${box.bottom - top}"` +
        ' rx="2" opacity=".8"'
      : `<circle cx="${at}" cy="${Y(mean)}" r="5"`;
    const stroke = 'stroke="currentColor" stroke-width="1.5"';
    const dashed = `${stroke} stroke-dasharray="6 4"`;
    const fits = LETTER_PX * shown(mean, 3).length < slot / curves.length && measured?.x !== x;
    const end = high === Infinity ? Math.max(Y(mean) - 14, box.top) : Y(largestOf([high], mean));
    const above = Math.min(end, Y(Math.max(...finiteValues([mean, theory])))) - (under(mean) ? 13 : 8);
    const head = high === Infinity ? "m-4 5l4 -5l4 5" : "";
    return (
      (under(mean) ? "" : `${body} style="fill:${tone}"/>`) +
      (low < high ? `<path d="M${at} ${Y(low)}V${end}${head}" fill="none" ${stroke}/>` : "") +
      (hollow && !under(mean) ? `<circle cx="${at}" cy="${Y(mean)}" r="3"${HOLLOW}/>` : "") +
      (Number.isFinite(theory) ? `<path d="M${from} ${Y(theory)}H${to}" ${dashed}/>` : "") +
      (fits ? chartText(at, above, shown(mean, 3), "middle", outlinedLabelStyle("currentColor")) : "")
    );
  });
  return drawn.join("");
}

/**
 * Draw the background: the marker of the current x, and the region that misses the goal.
 * @type {(spec: ChartSpec, frame: ChartFrame) => string}
 */
function chartBackground({ goal, here = NaN }, { box, X, Y, across, slot }) {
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
 * Return the position along a horizontal line at which a label covers the fewest `occupied` points.
 * @type {(width: number, level: number, box: ChartFrame["box"], occupied: number[][]) => number[]}
 */
function leastCoveringPosition(width, level, { left, right, top, bottom }, occupied) {
  const heights = [level - 6, level + 15].filter((y) => y > top && y < bottom);
  const places = [0, 1, 0.5, 0.25, 0.75].flatMap((share) =>
    heights.map((y) => [left + 4 + width / 2 + share * (right - left - width - 8), y]),
  );
  const covered = places.map(
    ([x, y]) =>
      occupied.filter(([a, b]) => Math.abs(a - x) < width / 2 + 4 && Math.abs(b - y + 4) < 10).length,
  );
  return places[covered.indexOf(Math.min(...covered))] ?? [(left + right) / 2, level];
}

/**
 * Return pixel positions sampled along a curve.
 * @type {(points: ChartPoint[], frame: ChartFrame) => number[][]}
 */
const placesAlong = (points, { X, Y }) =>
  points.slice(1).flatMap((to, k) => {
    const [x, y] = [X(points[k].x), Y(points[k].mean)];
    return Array.from({ length: 9 }, (_, i) => [x + ((X(to.x) - x) * i) / 8, y + ((Y(to.mean) - y) * i) / 8]);
  });

/**
 * Draw the measured point and the goal's label.
 * @type {(spec: ChartSpec, frame: ChartFrame) => string}
 */
function chartMarks({ goal, measured, curves }, frame) {
  const { box, X, Y, slot } = frame;
  const at = measured && Number.isFinite(measured.value) ? [X(measured.x), Y(measured.value)] : null;
  const occupied = goal ? curves.flatMap(({ points }) => placesAlong(points, frame)) : [];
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
    for (let x = middle - half; x <= middle + half; x++) occupied.push([x, y - 8], [x, y], at);
    marks =
      `<g class="dl-measured"><circle cx="${at[0]}" cy="${at[1]}" r="6.5" stroke-width="2"` +
      ` style="fill:${tone};stroke:${TONES.paper}"/>` +
      `${chartText(middle, y, text, "middle", outlinedLabelStyle(tone))}</g>`;
  }
  if (!goal) return marks;
  if (slot) {
    const key = `<path d="M1 29.5h18" style="stroke:${TONES.bad}" stroke-width="1.5"/>`;
    return key + chartText(25, 34, goalWords(goal), "start", outlinedLabelStyle(TONES.bad)) + marks;
  }
  const [x, y] = leastCoveringPosition(LETTER_PX * goalWords(goal).length, Y(goal.limit), box, occupied);
  return chartText(x, y, goalWords(goal), "middle", outlinedLabelStyle(TONES.bad)) + marks;
}

/**
 * Return the description of the chart for screen readers.
 * @type {(spec: ChartSpec) => string}
 */
function chartSummary({ x, y, curves, goal, measured }) {
  /** @type {(p: ChartPoint) => string} */
  const describePoint = (p) => `${shown(p.mean)} at ${x.categories?.[p.x] ?? shown(p.x)}`;
  const sentences = curves.slice(0, KEYS_MAX).map(({ name, points }) => {
    const listed = points.filter((_, k) => k < (x.categories ? DOTS_MAX : 1) || k === points.length - 1);
    return `${name && `${name}: `}${listed.map(describePoint).join(", ")}`;
  });
  if (goal) sentences.push(goalWords(goal));
  if (measured) sentences.push(`measured: ${shown(measured.value)}`);
  return `${y.label} against ${x.label}. ${sentences.join(". ")}`;
}

/**
 * Return a chart as SVG. Its text has the intended size when the SVG is displayed `width` pixels wide.
 * @param {ChartSpec} rawSpec
 * @returns {string}
 */
export function chart(rawSpec) {
  const spec = asDrawn(rawSpec);
  const frame = chartFrame(spec);
  const { width, height } = frame.box;
  const body = spec.curves.map((curve, k) =>
    frame.slot && !curve.scatter
      ? barsSvg(spec, k, frame)
      : curveSvg(curve, seriesTone(spec.curves, k), frame),
  );
  body.push(zeroMarks(spec, frame), failureMarks(spec, frame), warningMarks(spec, frame));
  return (
    `<svg viewBox="0 0 ${width} ${height}" role="img" aria-label="${safely(chartSummary(spec))}"` +
    ' style="display:block;width:100%;font:12.5px var(--sans,system-ui,sans-serif)">' +
    `${chartBackground(spec, frame)}${chartAxes(spec, frame)}${body.join("")}${chartMarks(spec, frame)}</svg>`
  );
}

/**
 * Return the legend as HTML: the curves' names, and notes on the intervals and markers.
 * @param {ChartCurve[]} curves
 * @param {string} [extreme] "largest" or "smallest", if y is such a metric
 * @returns {string}
 */
export function legend(curves, extreme, bars = false, confidence = 95) {
  const allPoints = withDrawnLimits(curves, extreme, bars).flatMap(({ points }) => points);
  const step = Math.ceil(curves.length / KEYS_MAX);
  const names = curves.map(({ name, points }, k) => {
    if (!name || (k % step > 0 && k < curves.length - 1)) return "";
    const emptyNote = points.length > 0 && points.every((p) => Number.isNaN(p.mean)) ? " (no values)" : "";
    return `<span><i style="border-color:${seriesTone(curves, k)}"></i>${safely(name)}${emptyNote}</span>`;
  });
  /** @type {(p: ChartPoint) => boolean} */
  const varies = ({ low = NaN, high = NaN }) => low < high;
  const merged = extreme && curves.some(({ points }) => points.some(varies));
  const codes = new Set(allPoints.flatMap(({ warnings }) => (warnings ? warnings.split(", ") : [])));
  const remarks = [
    allPoints.some(varies) && `with ${confidence} % interval`,
    allPoints.some((p) => p.high === Infinity) && "open at the top: no upper limit on this scale",
    allPoints.some((p) => p.hollow) && "hollow: all runs agree, but a rare one may differ",
    codes.size > 0 && `*: warning (${safely([...codes].join(", "))})`,
    merged && `the ${extreme} value seen`,
  ];
  names.push(...remarks.filter(Boolean).map((text) => `<span class="dl-quiet">${text}</span>`));
  const measured = allPoints.filter((p) => !Number.isNaN(p.mean));
  const missing = allPoints.filter((p) => Number.isNaN(p.mean));
  names.push(failureKey("○ leaves out failures:", measured), failureKey("× no value:", missing));
  if (allPoints.some((p) => Number.isFinite(p.theory)))
    names.push(`<span><i class="dl-dashed"></i>closed form${merged ? " for one run" : ""}</span>`);
  return names.join("");
}

/** @type {WeakMap<Element, {again: () => void, width: number, svg: Element | null}>} */
const chartsShown = new WeakMap();

/**
 * Fill an element with a chart and its legend (styles: live.css), and draw again when its width changes.
 * @param {HTMLElement} place
 * @param {ChartSpec} spec
 * @param {(spec: ChartSpec) => void} [onDrawn] is called after each drawing, with the width filled in
 */
export function drawChart(place, spec, onDrawn) {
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
  chartsShown.set(place, {
    again: () => drawChart(place, spec, onDrawn),
    width,
    svg: place.firstElementChild,
  });
  onDrawn?.(sized);
}

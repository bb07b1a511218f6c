/* The time line: charts, bands, a ruler, a dot for each moment, and the cursor. The future is pale. */

import { CHART_HEIGHT, chartsOf, drawCurves, drawKeys } from "./chart.js";
import { MARGIN } from "./lanes.js";
import { SPLITS } from "./moments.js";
import {
  clamp,
  disc,
  each,
  group,
  line,
  outline,
  range,
  rect,
  text,
  through,
  toneOf,
  widthOf,
} from "./svg.js";
import { niceBelow, timeUnit } from "./values.js";

/** @import {Scene} from "./scene.js" */
/** @import {Picture} from "./types.js" */
/** @typedef {{from: number, to: number, words: string[], tone: string, lane: number}} Band */

const BAND = 19;
const BAND_LANES = 4;
const CALM_LEAST = 0.12; // of the axis; a shorter band at its end has no room for its words

/**
 * What the design says of actors for a time, such as who leads, and then the faults, in the first free lanes.
 * @param {Scene} scene
 * @returns {Band[]}
 */
const bandsOf = (scene) =>
  scene.once("bands", () => {
    const actors = [...scene.actors.values()]
      .filter(({ design }) => !design.hidden && !design.merge)
      .slice(0, 64);
    const own = actors
      .filter(({ design }) => design.band)
      .flatMap((actor) =>
        scene.spans(actor, actor.design.band).map((span) => ({ ...span, words: [span.say, actor.name] })),
      );
    const harms = actors.flatMap((actor) =>
      scene.harms(actor).map((span) => ({
        ...span,
        tone: "red",
        words: [`${actor.name}${/^\d/.test(span.say) ? ":" : ""} ${span.say}`, actor.name],
      })),
    );
    const splits = scene.faults
      .filter(({ kind, fields }) => SPLITS.includes(kind) && fields.member === undefined)
      .map(({ time, end }) => ({
        from: time,
        to: end,
        tone: "red",
        words: ["the network is split", "split"],
      }));
    const outages = (scene.design.outages ?? [])
      .map(({ at, lasts, say }) => {
        const [from, length] = [at, lasts].map((name) => Number(scene.shared(name, scene.begin)));
        const to = Math.min(from + length, scene.end);
        return { from: Math.max(from, scene.begin), to, tone: "red", words: [say, "down"] };
      })
      .filter(({ from, to }) => to > from);
    const words = ["no more faults: the run checks that the system recovers", "no more faults"];
    const isLong = scene.healing < scene.end && 1 - scene.share(scene.healing) >= CALM_LEAST;
    const calm = isLong ? [{ from: scene.healing, to: scene.end, tone: "slate", words }] : [];
    /** @type {number[]} */
    const ends = [];
    const given = scene.design.bands ?? [];
    return [own, [...harms, ...splits, ...outages, ...calm, ...given]].flatMap((bands) => {
      const first = ends.length;
      return bands
        .sort((a, b) => a.from - b.from)
        .flatMap((band) => {
          const lane = [...ends, -Infinity].findIndex((end, k) => k >= first && end <= band.from);
          if (lane >= first + BAND_LANES - (first > 1 ? 2 : 1)) return [];
          ends[lane] = band.to;
          return [{ ...band, lane }];
        });
    });
  });

/** @type {(scene: Scene, x: (time: number) => number, base: number, w: number) => string} */
function drawRuler(scene, x, base, w) {
  const [unit] = timeUnit(scene.end / 2.5); // that of the labels
  const major = unit * niceBelow((scene.end - scene.begin) / (w < 500 ? 5 : 9) / unit);
  const first = Math.ceil((5 * scene.begin) / major - 1e-9);
  let [ticks, labels, free, last] = ["", "", -Infinity, -Infinity];
  for (const k of range(Math.floor((5 * scene.end) / major + 1e-9) - first + 1)) {
    const [time, isMajor] = [((first + k) * major) / 5, (first + k) % 5 === 0];
    const words = scene.timeText(time, major);
    const half = widthOf(words, 10) / 2;
    if (!isMajor && x(time) - last < 3) continue;
    last = x(time);
    ticks += through([
      [last, base + 6],
      [last, base + (isMajor ? 13 : 9.5)],
    ]);
    const middle = clamp(last, half + 6, w - half - 6);
    if (!isMajor || middle - half < free) continue;
    labels += text("tiny faint middle", middle, base + 25, words);
    free = middle + half + 10;
  }
  return outline("tick", ticks) + labels;
}

/**
 * @type {(scene: Scene, w: number, left: number)
 *   => {fixed: string, above: string, top: number, base: number, veils: number[][]}}
 */
function drawFixed(scene, w, left) {
  const width = w - MARGIN - left;
  const x = (/** @type {number} */ time) => left + width * scene.share(time);
  let [y, fixed, above] = [2, "", ""];
  const veils = chartsOf(scene)
    .filter(({ curves }) => curves.length > 0)
    .map(({ chart, curves }, _, all) => {
      const keys = drawKeys(curves, { x: left, y, w: width, h: 0 });
      const box = {
        x: left,
        y: y + keys.h,
        w: width,
        h: all.length > 1 ? 0.7 * CHART_HEIGHT : CHART_HEIGHT - 14,
      };
      const { drawn, scale } = drawCurves(scene, chart, curves, box);
      fixed += keys.drawn + drawn;
      above += scale;
      y = box.y + box.h + 8;
      return [box.y, box.h + 3];
    });
  const bands = bandsOf(scene);
  const lanes = Math.max(0, ...bands.map(({ lane }) => lane + 1));
  above += each(bands.slice(0, 300), (band) => {
    const [from, long, top] = [x(band.from), Math.max(2, x(band.to) - x(band.from)), y + BAND * band.lane];
    const next = bands.find((other) => other.lane === band.lane && other.from > band.from);
    const after = (next ? x(next.from) : left + width) - from - long;
    const fitting = band.words.flatMap((words) => {
      const needed = widthOf(words, scene.design.monitored ? 11.3 : 10.3) + 9;
      return needed < long
        ? [{ words, at: from + 6 }]
        : needed < after
          ? [{ words, at: from + long + 4 }]
          : [];
    });
    return group(
      toneOf(band.tone),
      rect("wash", from, top, long, BAND - 2, 4) +
        each(fitting.slice(0, 1), ({ words, at }) => text("tiny bold toned", at, top + 12, words)),
    );
  });
  const base = y + BAND * lanes + 9;
  return {
    fixed,
    above: above + drawRuler(scene, x, base, w) + line("rail", left, base, w - MARGIN, base),
    top: veils.at(-1)?.[0] ?? 2,
    base,
    veils,
  };
}

/**
 * @param {Scene} scene
 * @param {number} time
 * @param {number} w
 * @param {number} left where the axis begins
 * @returns {Picture}
 */
export function timeline(scene, time, w, left) {
  const { fixed, above, top, base, veils } = scene.once(`timeline ${w} ${left}`, () =>
    drawFixed(scene, w, left),
  );
  const x = (/** @type {number} */ at) => left + (w - MARGIN - left) * scene.share(at);
  const dots = each(scene.moments, (moment) =>
    group(
      moment.tone ?? "ink",
      moment.time <= time
        ? disc("fill edged", x(moment.time), base, 4.2)
        : disc("hollow thin", x(moment.time), base, 3.2),
    ),
  );
  return {
    w,
    h: base + 30,
    layers: [
      fixed,
      scene.design.monitored ? "" : each(veils, ([y, h]) => rect("veil", x(time), y, w - x(time), h)),
      above,
      line("rail done", left, base, x(time), base),
      dots,
      each(veils.slice(0, -1), ([y, h]) => line("cursor", x(time), y, x(time), y + h)) +
        line("cursor", x(time), top, x(time), base) +
        disc("knob", x(time), base, 7),
    ],
  };
}

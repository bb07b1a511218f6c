/* The previews of a model's page: of its curve with the value at the setting, and of its numbers. */

/** @import {ChartSpec} from "./chart.js" */
/** @import {Setting} from "./core.js" */
/** @import {EntryColumn} from "./entry.js" */
/** @import {Preview} from "./preview.js" */
import { drawChart } from "./chart.js";
import { sweepRequest } from "./core.js";
import { pointsOf, previewCurves, previewName } from "./preview.js";
import { markedChart, numbersHtml, readingHtml } from "./views.js";

/**
 * A curve and what it stands for. `sweep` is its setting as the core takes it.
 * @typedef {{spec: ChartSpec & {y: EntryColumn, here: number}, sweep: Setting,
 *   goal?: {sign: string, limit: number}}} Charted
 */

/**
 * First the value at the setting, then the curve, unless only the marker on its axis has moved.
 * @param {Preview} preview
 * @param {Charted} last the last full answer, which has the same axes
 * @param {{setting: Setting, sweep: Setting, here: number}} now
 * @param {{picture: HTMLElement, reading: HTMLElement, say: (text: string) => void}} places
 */
export function previewCurve(preview, last, { setting, sweep, here }, { picture, reading, say }) {
  const { y, curves } = last.spec;
  const [before, ...kept] = curves;
  const stays = sweepRequest(sweep, []) === sweepRequest(last.sweep, []);
  const points = [{ ...setting, x: undefined }, ...(stays ? [] : pointsOf(sweep))];
  const [xs, { reps }] = [before.points.map(({ x }) => x), setting];
  preview.begin(points, [y.source ?? y.name], ([[own], ...rows]) => {
    const [fresh, old] = previewCurves(xs, rows, { factor: y.factor, reps, before });
    const spec = { ...last.spec, here, curves: stays ? curves : [fresh, ...kept, old] };
    say("");
    reading.innerHTML = own ? readingHtml(y, own, previewName(reps)) : "";
    drawChart(picture, markedChart(spec, own?.mean, last.goal, false));
  });
}

/**
 * Show a table of numbers, scrolled as the one before it.
 * @type {(picture: HTMLElement, html: string) => void}
 */
export function showTable(picture, html) {
  const scrolled = picture.firstElementChild?.scrollTop ?? 0;
  picture.innerHTML = html;
  picture.firstElementChild?.scrollTo({ top: scrolled, behavior: "instant" });
}

/** @type {(preview: Preview, setting: Setting, columns: EntryColumn[], picture: HTMLElement) => void} */
export function previewNumbers(preview, setting, columns, picture) {
  const names = columns.map(({ name }) => name);
  preview.begin([setting], names, ([row]) =>
    showTable(picture, numbersHtml(columns, row, previewName(setting.reps))),
  );
}

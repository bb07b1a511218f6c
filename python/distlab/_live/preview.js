/* A quick preview after a slider moves, while the full answer is pending: the first repetition of each point
 * in turn. A second worker runs them, so that they do not wait for the running sweep. */

/** @import {ChartCurve} from "./chart.js" */
/** @import {Core, Estimate, Setting} from "./core.js" */
import { Replaced, sweepRequest, table } from "./core.js";
import { scaled } from "./results.js";

/** An answer that arrives within this time seems immediate, so it needs no preview. */
const PREVIEW_DELAY_MS = 70;

export class Preview {
  /** Whether any full answer has taken long enough to need a preview; undefined until the first arrives. */
  isSlow = /** @type {boolean | undefined} */ (undefined);
  /** Whether the picture is a preview, which the full answer to an older setting must not replace. */
  isShown = false;
  /** @type {{begun: number} | null} */
  turn = null;

  /** @param {Core | undefined} core a separate client for previews, from `Core.second()` */
  constructor(core) {
    this.core = core;
  }

  /**
   * Start a preview for a changed setting whose full answer has been requested.
   * @param {Setting[]} points the settings to run, each without an axis or with one value of it
   * @param {string[]} columns
   * @param {(rows: Estimate[][]) => void} show gets the rows so far; a failed point has an empty row
   */
  async begin(points, columns, show) {
    const turn = { begun: performance.now() };
    this.turn = turn;
    if (!this.core || this.isSlow === undefined) return;
    if (!this.isSlow) await new Promise((resume) => setTimeout(resume, PREVIEW_DELAY_MS));
    /** @type {Estimate[][]} */
    const rows = [];
    for (const point of points) {
      if (this.turn !== turn) return;
      try {
        const request = sweepRequest({ ...point, reps: 1 }, columns, points.length * point.reps);
        rows.push(table(await this.core.ask(this, "sweep", request, columns.length), columns)[0]);
      } catch (error) {
        if (error instanceof Replaced) return;
        // Skip the failed point. The full answer will report the error.
        rows.push([]);
        continue;
      }
      if (this.turn !== turn) return;
      this.isShown = true;
      show(rows);
    }
  }

  /** End the preview, because the full answer or its error has arrived. */
  end() {
    if (this.turn) this.isSlow ||= performance.now() - this.turn.begun > PREVIEW_DELAY_MS;
    if (this.isSlow) this.core?.prepare();
    this.turn = null;
    this.isShown = false;
  }

  /** Reset the preview, because another model or view is shown, or the reader has stopped it. */
  forget() {
    this.core?.cancel(new Replaced(), this);
    Object.assign(this, { turn: null, isShown: false, isSlow: undefined });
  }
}

/**
 * Split a sweep into one setting for each point.
 * @type {(setting: Setting) => Setting[]}
 */
export const pointsOf = (setting) => (setting.xs ?? []).map((text) => ({ ...setting, xs: [text] }));

/** @type {(reps: number) => string} */
export const previewName = (reps) => (reps > 1 ? `preview: 1 of ${reps} repetitions` : "preview");

/**
 * Return the curves of a preview: the points computed so far and, faintly, the last complete curve.
 * @param {number[]} xs in display units
 * @param {Estimate[][]} rows
 * @param {{factor: number, reps: number, before?: ChartCurve}} about
 * @returns {ChartCurve[]}
 */
export function previewCurves(xs, rows, { factor, reps, before }) {
  const points = xs.map((x, k) => {
    const { mean = NaN, theory = NaN, note } = rows[k]?.[0] ? scaled(rows[k][0], factor) : {};
    return { x, mean, theory, note };
  });
  const curves = [{ name: previewName(reps), points }];
  const old = before?.points.map(({ x, mean }) => ({ x, mean }));
  return old ? [...curves, { name: "before", points: old, faint: true }] : curves;
}

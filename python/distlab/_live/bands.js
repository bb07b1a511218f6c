/* Which limits of intervals a chart draws. The rule and its constants are those of _plots/bands.py. */

/** @import {ChartCurve, ChartPoint} from "./chart.js" */

const BANDS = { wide: 100, wideReach: 10, skewMax: 3, boundMax: 2, boundShare: 0.25 };
const BANDS_MAX = 8; // curves; more would hide each other

/** @type {(values: (number | undefined)[]) => number[]} */
export const finiteOnes = (values) => /** @type {number[]} */ (values.filter(Number.isFinite));

/** @type {(values: (number | undefined)[], least?: number) => number} Of the finite ones. */
export const largestOf = (values, least = -Infinity) =>
  finiteOnes(values).reduce((most, value) => Math.max(most, value), least);

/** @type {(values: (number | undefined)[]) => number} */
export const smallestOf = (values) => -largestOf(values.map((value = NaN) => -value));

/** @type {(points: ChartPoint[]) => number[]} The limits that the axis makes room for. */
function reachOfLimits(points) {
  const values = points.flatMap((p) => [p.mean, p.theory]);
  const [least, most] = [smallestOf(values), largestOf(values)];
  const short = largestOf(points.map(({ mean, low = NaN, high = NaN }) => Math.min(mean - low, high - mean)));
  const wide = least > 0 && BANDS.wide * least < most ? BANDS.wideReach * most : 0;
  const size = Math.max(-least, most, BANDS.skewMax * short, wide);
  return size > 0 ? [least - size, most + size] : [-Infinity, Infinity];
}

/**
 * A bound that dwarfs the other intervals becomes a hollow marker, and a far limit an open one.
 * A maximum or minimum has no limits, and a crowded chart shows only the values.
 * @type {(curves: ChartCurve[], extreme?: string, bars?: boolean) => ChartCurve[]}
 */
export function withDrawnLimits(curves, extreme, bars) {
  /** @type {(p: ChartPoint) => number} */
  const width = ({ low = NaN, high = NaN }) => high - low;
  /** @type {(points: ChartPoint[]) => number} */
  const widestOf = (points) => largestOf(points.filter((p) => !p.agree).map(width));
  const all = curves.flatMap(({ points }) => points);
  const [ofAll, largest] = [Math.max(0, widestOf(all)), largestOf(all.map((p) => Math.abs(p.mean)))];
  const [floor, ceiling] = reachOfLimits(all);
  return curves.map((curve) => {
    const own = bars ? -1 : widestOf(curve.points);
    const most = Math.min(BANDS.boundMax * (own < 0 ? ofAll : own), BANDS.boundShare * largest);
    const points = curve.points.map((p) => {
      const { mean, low = NaN, high = NaN } = p;
      const hollow = Boolean(!extreme && p.agree && width(p) > most);
      if (curve.scatter || curves.length > BANDS_MAX) return { ...p, low: mean, high: mean, theory: NaN };
      if (extreme || hollow) return { ...p, low: mean, high: mean, hollow };
      return { ...p, low: low < floor ? -Infinity : low, high: high > ceiling ? Infinity : high };
    });
    return { ...curve, points };
  });
}

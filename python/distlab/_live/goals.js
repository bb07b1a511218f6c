/* Whether a goal holds, fails or is undecided, by the rule of _studies/space/goals.py. */

import { meetsGoal } from "./chart.js";

/** @import {Estimate} from "./core.js" */
/**
 * A goal. With `aboutRuns`, it is decided by the observed value alone, because no confidence interval could
 * prove it.
 * @typedef {{sign: string, limit: number, aboutRuns: boolean}} Limit
 */
/** @typedef {"holds" | "fails" | "undecided"} GoalVerdict */

/**
 * Decide a goal from an estimate's interval. A missing value fails.
 * @type {(estimate: Estimate, goal: Limit) => GoalVerdict}
 */
export function goalVerdict({ mean, low, high }, goal) {
  const [best, worst] = goal.sign === "<=" ? [low, high] : [high, low];
  const isCertain = goal.aboutRuns || Number.isNaN(mean) || (!Number.isFinite(mean) && !(low < high));
  if (isCertain) return meetsGoal(mean, goal) ? "holds" : "fails";
  if (Number.isNaN(low) || Number.isNaN(high)) return "undecided";
  if (meetsGoal(worst, goal)) return "holds";
  return meetsGoal(best, goal) ? "undecided" : "fails";
}

/** @type {(verdicts: GoalVerdict[]) => GoalVerdict} The verdict on all goals together. */
export function jointVerdict(verdicts) {
  if (verdicts.includes("fails")) return "fails";
  return verdicts.includes("undecided") ? "undecided" : "holds";
}

/* The verdict on a goal of a card, in words. */

import { goalVerdict } from "../../python/distlab/_live/goals.js";
import { failuresText, limitsText, shown, withUnit } from "../../python/distlab/_live/numbers.js";
import { scaled } from "../../python/distlab/_live/results.js";

/** @import {Estimate} from "../../python/distlab/_live/core.js" */
/**
 * A goal of a card. `limit` is in the column's unit, and `factor` converts that to the displayed `unit`. With
 * `aboutRuns`, the observed runs alone decide the goal, because no confidence interval could prove it.
 * @typedef {{column: string, label: string, name: string, unit: string, factor: number, sign: string,
 *   limit: number, aboutRuns: boolean, extreme?: string}} Goal
 */

const VERDICT_MARKS = { holds: "✓", fails: "✗", undecided: "?" };

/**
 * Return the verdict on one goal as a line such as "✓ Wait: 8.1 ms (7.9 to 8.3)".
 * @type {(estimate: Estimate, goal: Goal, runs: number) => string}
 */
export function goalLine(estimate, goal, runs) {
  const [verdict, seen] = [goalVerdict(estimate, goal), scaled(estimate, goal.factor)];
  const limit = goal.limit * goal.factor;
  const isBlurred = [seen.low, seen.high].some((end) => shown(end, 3) === shown(limit, 3));
  const digits = isBlurred && !goal.aboutRuns ? 4 : 3;
  let basis = limitsText(seen, digits);
  if (goal.extreme) basis = `in ${runs} runs`;
  else if (goal.aboutRuns && verdict === "holds") basis = `in all ${runs} runs`;
  if (estimate.mean === Infinity && estimate.failures) basis = failuresText(estimate);
  const parts = [withUnit(shown(seen.mean, digits), goal.unit), basis && `(${basis})`].filter(Boolean);
  const value = parts.map((part) => part.replaceAll(" ", "\u00a0")).join(" ");
  const caveat = verdict === "undecided" ? ", too close to call" : "";
  return `${VERDICT_MARKS[verdict]} ${goal.name}: ${value}${caveat}`;
}

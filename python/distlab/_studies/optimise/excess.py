"""Measures how far the points of a search are beyond a goal's limit, and the noise of that measure.

The *excess* is asinh((value - limit) / scale), signed to be negative where the goal is met. It is linear near
the limit and logarithmic far from it, so that one latency that has grown a thousandfold does not swamp the
small differences near the limit.
"""

from __future__ import annotations

from typing import NamedTuple

import numpy as np

from distlab._base.aliases import Array
from distlab._studies.optimise.cost import Cost
from distlab._studies.optimise.trials import Trials
from distlab._studies.space.goals import Goal

FAR = 12.0  # the largest excess
NEAR = 2.0  # the noise at the limit is estimated from points with at most this absolute excess
# A point's noise estimate is shrunk towards the typical noise, with the weight of this many runs.
PRIOR_RUNS = 2
NOISE = 0.5  # the noise that is assumed before any point near the limit has been repeated


class Excess(NamedTuple):
    """For each point: the excess, the standard deviation of one run, and the number of runs."""

    mean: Array
    noise: Array
    runs: Array
    typical_noise: float

    @property
    def error(self) -> Array:
        """The standard error."""
        return np.asarray(self.noise / np.sqrt(self.runs))


def of_goal(trials: Trials, goal: Goal) -> Excess:
    """The excess over a goal. A point without a finite value is as bad as the worst."""
    values = trials.expected_in_check(goal.column)
    column = trials.space.model.column(goal.column)
    metric = trials.space.model.metrics.get(column.metric)
    is_share = not column.unit and 0.5 < goal.limit <= 1 and (metric is None or metric.max == 1)
    allowed = 1 - goal.limit if is_share else abs(goal.limit)
    scale = allowed / 4 or _spread(values - goal.limit)
    excess = _excess(trials, goal.column, goal.limit, scale if "<" in goal.sign else -scale)
    # A value exactly at the limit is common: every point that meets "violations <= 0" has it. It counts as
    # clearly good or clearly bad, depending on whether the goal allows equality.
    on_limit = trials.seen(goal.column) == goal.limit
    mean = np.where(on_limit, -NEAR if "=" in goal.sign else NEAR, excess.mean)
    mean = np.where((values == np.inf) & ("<" in goal.sign), np.nan, mean)
    return excess._replace(mean=np.where(np.isnan(mean), np.nanmax(mean, initial=2 * NEAR), mean))


def of_cost(trials: Trials, cost: Cost, row: int) -> Excess:
    """Return the excess of each point's cost over the cost at `row`, for a cost that depends on results."""
    values = trials.mean(cost)
    limit = float(np.nan_to_num(values[row], posinf=0, neginf=0))
    noise = float(np.nan_to_num(trials.deviation(cost)[row], posinf=0))
    excess = _excess(trials, cost, limit, max(_spread(values - limit), noise))
    return excess._replace(mean=np.nan_to_num(excess.mean, nan=FAR))


def _spread(differences: Array) -> float:
    sizes = np.abs(differences[np.isfinite(differences) & (differences != 0)])
    return float(np.quantile(sizes, 0.25)) if sizes.size else 1.0


def _excess(trials: Trials, key: str | Cost, limit: float, scale: float) -> Excess:
    runs = np.maximum(trials.count(key), 1)
    with np.errstate(over="ignore", invalid="ignore"):
        mean = np.clip(np.arcsinh((trials.expected_in_check(key) - limit) / scale), -FAR, FAR)
        if trials.space.model.exact:
            return Excess(mean, np.zeros(len(mean)), runs, 0.0)
        point_noise = np.nan_to_num(trials.deviation(key) / abs(scale) / np.cosh(mean), posinf=0).clip(0, FAR)
        shifted = (
            trials.by_batch(key) + np.nan_to_num(trials.expected_in_check(key) - trials.mean(key))[:, None]
        )
        batches = np.clip(np.arcsinh((shifted - limit) / scale), -FAR, FAR)
    near = (np.abs(mean) <= NEAR) & (runs > 1)
    squares = np.append(point_noise[near] ** 2, NOISE**2)
    weights = np.append(np.minimum(runs[near] - 1, 7), 1)
    typical = float(np.sqrt(np.average(squares, weights=weights)))
    noise = np.sqrt(((runs - 1) * point_noise**2 + PRIOR_RUNS * typical**2) / (runs - 1 + PRIOR_RUNS))
    bias = _seed_bias(batches - mean[:, None], near & (runs >= 8), trials.reps)
    return Excess(mean - bias * np.minimum(noise / typical, 1), noise, runs, typical)


def _seed_bias(residuals: Array, repeated: Array, reps: Array) -> Array:
    """Estimate the bias that its seeds give each point.

    All points share their seeds, so one bad first seed would otherwise make every point look bad.
    """
    repeated_residuals = np.nan_to_num(residuals[repeated])
    by_batch = repeated_residuals.sum(axis=0) / (len(repeated_residuals) + 1)
    return np.asarray(reps @ by_batch / reps.sum(axis=1))

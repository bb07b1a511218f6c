"""The points that a search has run, with the estimates of their results.

A point gets its repetitions in batches, each of which doubles its total. Batch k uses the same random numbers
at every point, so differences between points are more precise than the values themselves.

The largest value seen grows with the number of runs. So a column that is a maximum is estimated by the mean
of the runs' maxima, which does not.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

import numpy as np

from distlab._base.aliases import Array
from distlab._outputs import unanswered
from distlab._studies.optimise.cost import Cost
from distlab._studies.space.goals import Goal, is_extreme
from distlab._studies.space.runner import Runner

if TYPE_CHECKING:
    from distlab._outputs.results import Sweep

BATCHES = (1, 1, 2, 4, 8, 16, 32)  # repetitions; batch k is stream k of the runner
# The largest of the few dozen maxima in a check lies about this many standard deviations above their mean.
REACH = 2.0
SIDES = {"maximum": 1, "minimum": -1}


def errors_of(sweep: Sweep) -> Array:
    """The number of runs of each point that ended with an error."""
    return np.asarray(sweep.data.is_failed.reshape(sweep.points, -1).sum(axis=1))


class Trials:
    """The table of the points run so far. Results are looked up by column name, and costs by their Cost.

    Attributes
    ----------
    points : array of shape (n, factors)
    reps : array of shape (n, batches)
        The repetitions in each batch; 0 if not run yet. An extra last column is for the latest check.
    errors : array of shape (n,)
        The runs that ended with an error.
    """

    def __init__(self, runner: Runner, goals: Sequence[Goal], costs: Sequence[Cost] = ()) -> None:
        self.runner, self.space, self.costs = runner, runner.space, costs
        cost_columns = [name for cost in costs for name in cost.columns]
        self.columns = list(dict.fromkeys([*(goal.column for goal in goals), *cost_columns]))
        self.bounds = unanswered.find_bounds(goals, cost_columns)
        self.batches = BATCHES[:1] if self.space.model.exact else BATCHES
        self.points = np.empty((0, len(self.space)))
        self.reps = np.zeros((0, len(self.batches) + 1), int)
        self.errors = np.zeros(0, int)
        keys: list[str | Cost] = [*self.columns, *costs]
        self._stats = {key: np.empty((*self.reps.shape, 2)) for key in keys}  # mean and standard error
        self._seen = {name: np.empty(0) for name in self.columns if is_extreme(self.space.model, name)}
        self._rows: dict[bytes, int] = {}

    def __len__(self) -> int:
        return len(self.points)

    def rounded(self, points: Array) -> Array:
        """Round real factors to three significant digits, or to two if no cost depends on them.

        A factor with a narrow range keeps more digits.
        """
        ignored_by_cost = [cost.ignored for cost in self.costs if not cost.columns]
        points = points.copy()
        for k, factor in enumerate(self.space.factors):
            if factor.levels is None:
                numbers = points[:, k]
                digits = 2 if ignored_by_cost and all(free[k] for free in ignored_by_cost) else 3
                sizes = np.abs(numbers).clip(1e-200, factor.high - factor.low)
                places = digits - 1 - np.floor(np.log10(sizes))
                up = 10.0 ** np.maximum(places, 0)
                down = 10.0 ** np.maximum(-places, 0)
                rounded_numbers = (np.round(numbers * up / down) * down / up).clip(factor.low, factor.high)
                points[:, k] = np.where(
                    (numbers == factor.low) | (numbers == factor.high), numbers, rounded_numbers
                )
        return points

    def find(self, points: Array) -> Array:
        """The row of each point; -1 if it has not been run."""
        return np.array([self._rows.get(point.tobytes(), -1) for point in points + 0.0], int)

    def next_batch_size(self, points: Array) -> Array:
        """The number of runs in the next batch of each point; 0 if it has had them all."""
        done = np.append((self.reps[:, :-1] > 0).sum(axis=1), 0)[self.find(points)]
        return np.array([*self.batches, 0])[done]

    def run(self, points: Array, runs: int) -> int:
        """Run the next batch of each point, in order, as long as `runs` suffice.

        Return the number of runs made.
        """
        points = points[np.sort(np.unique(points + 0.0, axis=0, return_index=True)[1])] + 0.0
        batch_sizes = self.next_batch_size(points)
        points = points[(batch_sizes > 0) & (np.cumsum(batch_sizes) <= runs)]
        self._add(points[self.find(points) < 0])
        rows = self.find(points)
        runs_before = self.runner.runs
        batches_done = (self.reps[rows, :-1] > 0).sum(axis=1)
        for batch in np.unique(batches_done).tolist():
            batch_rows = rows[batches_done == batch]
            reps = self.batches[batch]
            sweep = self.runner.run(self.points[batch_rows], reps=reps, stream=batch, columns=self.columns)
            self.record(batch_rows, sweep, batch)
        return self.runner.runs - runs_before

    def _add(self, points: Array) -> None:
        self._rows |= {point.tobytes(): k for k, point in enumerate(points, len(self))}
        self.points = np.concatenate([self.points, points])
        self.reps = np.concatenate([self.reps, np.zeros((len(points), self.reps.shape[1]), int)])
        self.errors = np.append(self.errors, np.zeros(len(points), int))
        self._seen = {name: np.append(seen, [np.nan] * len(points)) for name, seen in self._seen.items()}
        empty = np.full((len(points), self.reps.shape[1], 2), np.nan)
        self._stats = {key: np.concatenate([stats, empty]) for key, stats in self._stats.items()}

    def record(self, rows: Array, sweep: Sweep, batch: int = -1) -> None:
        """Store a sweep of these rows as batch number `batch`, by default as their latest confirmation
        check."""
        points = self.points[rows]
        self.reps[rows, batch] = sweep.reps
        self.errors[rows] += errors_of(sweep)
        means, moved = {}, {}
        for name in self.columns:
            stats = unanswered.stats(sweep, name, self.bounds, per_run=name in self._seen)
            if name in self._seen:
                self._seen[name][rows] = self._more_extreme(
                    name, self._seen[name][rows], unanswered.values(sweep, name, self.bounds)
                )
            mean = stats["mean"].reshape(-1)
            se = np.nan_to_num(stats["se"].reshape(-1), posinf=0)
            self._stats[name][rows, batch] = np.stack([mean, se], axis=1)
            means[name], moved[name] = mean, mean + se
        for cost in self.costs:
            se = np.sqrt(np.square(cost.changes(points, means, moved)).sum(axis=0))
            self._stats[cost][rows, batch] = np.stack([cost(points, means), se], axis=1)

    def _more_extreme(self, name: str, first: Array, second: Array) -> Array:
        side = SIDES[self.space.model.column(name).kind]
        return np.asarray(side * np.fmax(side * first, side * second))

    def seen(self, key: str | Cost) -> Array:
        """The value by which a goal is judged: the extreme seen for a maximum or minimum, else the mean."""
        return self._seen[key] if isinstance(key, str) and key in self._seen else self.mean(key)

    def expected_in_check(self, key: str | Cost) -> Array:
        """Return the value that a confirmation check is expected to find.

        This is the mean, except for a maximum or minimum, which gets more extreme with the check's many runs.
        """
        if not (isinstance(key, str) and key in self._seen):
            return self.mean(key)
        reach = SIDES[self.space.model.column(key).kind] * REACH * np.nan_to_num(self.deviation(key))
        return self._more_extreme(key, self.mean(key) + reach, self._seen[key])

    def by_batch(self, key: str | Cost) -> Array:
        """The value of each batch, shape (n, batches); NaN if it has none."""
        return self._stats[key][..., 0]

    def count(self, key: str | Cost) -> Array:
        """The repetitions of each point in batches that gave a value."""
        return np.asarray((self.reps * ~np.isnan(self.by_batch(key))).sum(axis=1))

    def mean(self, key: str | Cost) -> Array:
        """The value at each point; NaN if no run gave one."""
        values = self.by_batch(key)
        with np.errstate(invalid="ignore"):
            # Average the differences from the first batch, so that equal values give exactly that value.
            first = np.nan_to_num(values[:, :1], posinf=0, neginf=0)
            total = np.where(np.isnan(values), 0, (values - first) * self.reps).sum(axis=1)
            return np.asarray(first[:, 0] + total / self.count(key))

    def deviation(self, key: str | Cost) -> Array:
        """The standard deviation of one run at each point; NaN if it has only one run."""
        values, se = self._stats[key].transpose(2, 0, 1)
        with np.errstate(invalid="ignore", divide="ignore", over="ignore"):
            squares = self.reps * ((values - self.mean(key)[:, None]) ** 2 + (self.reps - 1) * se**2)
            count = self.count(key)
            return np.where(count > 1, np.sqrt(np.nansum(squares, axis=1) / (count - 1)), np.nan)

"""The runs of `solve`: sweeps along one parameter, and what they have shown."""

from __future__ import annotations

import math
from collections.abc import Sequence
from typing import TYPE_CHECKING, Any

import numpy as np

from distlab._base import units
from distlab._base.aliases import Array
from distlab._base.checks import integer
from distlab._base.descriptors import Field
from distlab._engine.sweep import REPS_MAX
from distlab._inputs import dotted
from distlab._outputs import omitted, unanswered
from distlab._studies.space import goals as _goals
from distlab._studies.space.runner import Sweeps

if TYPE_CHECKING:
    from distlab._inputs.design import Plan
    from distlab._inputs.model import Model
    from distlab._outputs.results import Sweep

AT_ONCE, AT_ONCE_EXACT = 9, 65  # the points in one grid, for a stochastic and for an exact model
REPS, REPS_MOST = 10, 320
FINE, FINE_EXACT = 1e-3, 1e-12  # relative width of the bracket at which the search for a real number ends
FAILED = "failed share"  # the key under which `seen` and the curves hold the share of failed requests


class Line:
    """A model as a function of one parameter.

    `bounds` are those of the target and the goals. `params` are the other parameters, `plan` is their plan,
    and `options` are those of `Sweeps`.

    Attributes
    ----------
    sweeps : Sweeps
        It must be open while the line is run.
    reps : int
        The repetitions of the next sweep.
    seen : dict
        For each value that was run, (mean, low, high) of each column.
    """

    counts_failures = False  # whether failed requests have counted as infinitely slow in the latency

    def __init__(
        self,
        model: Model,
        field: Field,
        columns: Sequence[str],
        bounds: unanswered.Bounds,
        params: dict[str, Any],
        plan: Plan,
        reps: int | None,
        **options: Any,
    ) -> None:
        self.model, self.field, self.params = model, field, params
        self.sweeps = Sweeps(**options)
        self.columns = list(dict.fromkeys(columns))
        self.bounds = bounds
        self.whole = field.type == "int"
        self.latency = next((name for name in self.columns if omitted.left_out(model, name)), None)
        self.reps: int = 1 if model.exact else integer("reps", reps or REPS, 1, REPS_MAX)
        self.seen: dict[float, dict[str, tuple[float, ...]]] = {}
        # (value, column) where the column's true mean is infinite.
        self._endless: set[tuple[float, str]] = set()
        self._of_answers: dict[float, float] = {}  # the latency at each value, without the failures

    def sweep(self, values: Sequence[float] | Array) -> Sweep:
        """Run the model at these values, and record the results in `seen`."""
        values = np.asarray(values)
        result = self.sweeps.sweep(
            self.model,
            len(values) * self.reps,
            reps=self.reps,
            seed=self.sweeps.seed,
            keep=dotted.outputs(self.model, self.columns),
            **self.params,
            **{self.field.name: values},
        )
        self._record_results(values, result)
        return result

    def _record_results(self, values: Array, result: Sweep) -> None:
        stats = {name: unanswered.stats(result, name, self.bounds) for name in self.columns}
        estimates = {name: np.c_[s["mean"], s["low"], s["high"]] for name, s in stats.items()}
        if self.latency is not None:
            self.counts_failures |= unanswered.failed_shares(result, self.latency, self.bounds) is not None
            self._of_answers.update(zip(values.tolist(), result.mean(self.latency).tolist(), strict=True))
            estimates[FAILED] = (
                np.asarray(omitted.failed_share(result, self.latency)).reshape(-1, 1).repeat(3, 1)
            )
        for name in self.columns:
            self._endless.update((value, name) for value in values[result.endless(name)].tolist())
        for k, value in enumerate(values.tolist()):
            self.seen[value] = {name: tuple(rows[k].tolist()) for name, rows in estimates.items()}

    def grid(self, start: float, end: float) -> list[float]:
        """Values from start to end, in this order, on the scale of the parameter."""
        low, high = sorted((start, end))
        spaced = np.geomspace if self.field.log_scale and low > 0 else np.linspace
        grid = spaced(low, high, AT_ONCE_EXACT if self.model.exact else AT_ONCE)
        grid[0], grid[-1] = low, high
        values: list[float] = np.unique(np.round(grid).astype(np.int64) if self.whole else grid).tolist()
        return values if start <= end else values[::-1]

    def is_close(self, first: float, second: float) -> bool:
        """Whether two values are so close that the search does not look between them."""
        fine = FINE_EXACT if self.model.exact else FINE
        return abs(second - first) <= (1 if self.whole else fine * max(abs(first), abs(second)))

    def mean(self, value: float, column: str) -> float:
        """A column at a value that was run."""
        return self.seen[value][column][0]

    def _result(self, value: float, column: str) -> tuple[float, ...]:
        return (math.inf,) * 3 if (value, column) in self._endless else self.seen[value][column]

    def verdict(self, value: float, goal: _goals.Goal) -> str:
        """Return "holds", "fails" or "undecided" for a goal at a value that was run."""
        return _goals.decide(self.model, goal, self._result(value, goal.column))

    def proves(self, value: float, goal: _goals.Goal, holds: bool) -> bool:
        """Whether the runs prove that a goal holds or, if `holds` is false, that it fails.

        The proof must apply in general, not only to the runs that were made.
        """
        mean, low, high = self._result(value, goal.column)
        if math.isnan(mean):
            return not holds
        # If the limit is an end of the column's possible range, such as 0 errors, a single run with another
        # value settles the question. No interval is needed then.
        if goal.limit in self.model._range(goal.column)[:2] and mean != goal.limit:
            low = high = mean
        return low <= high and bool((_goals.met(goal, np.array([low, high])) == holds).all())

    def text(self, value: float, column: str | None = None) -> str:
        """Format a value of the parameter, or the mean of `column` at that value."""
        if column is None:
            return units.value_text(value, self.field)
        return units.value_text(self.mean(value, column), self.model.column(column))

    def explain_infinite(self) -> str:
        """Return the end of an error message if failed requests have made the latency infinite; else ""."""
        if not self.counts_failures or (name := self.latency) is None:
            return ""
        if all(seen[name][0] != math.inf for seen in self.seen.values()):
            return ""
        return f"; a failed request counts as infinitely slow: {unanswered.advise(self.model, name)}"

    def explain_first_failure(self, answer: float, goals: Sequence[_goals.Goal]) -> str:
        """Return a clause if only failed requests keep a mean from its limit next to the answer; else "".

        The answer is then where the runs meet their first failure, which depends on their length.
        """
        limits = [goal.limit for goal in goals if goal.column == self.latency]
        if not self.counts_failures or (name := self.latency) is None:
            return ""
        below = [value for value in sorted(self.seen) if value < answer]
        above = [value for value in sorted(self.seen) if value > answer]
        for value in (*below[-1:], *above[:1]):
            if self.mean(value, name) == math.inf and self._of_answers[value] <= min(limits):
                reason = unanswered.explain_missing_bound(self.model, name)
                return reason and f"requests fail with {self.field.name} = {self.text(value)}, and {reason}"
        return ""

    def curves(self) -> dict[str, Array]:
        """Return, for each column, a row (value, mean, low, high) for each value that was run, sorted by
        value."""
        values = sorted(self.seen)
        return {name: np.array([(x, *self.seen[x][name]) for x in values]) for name in self.seen[values[0]]}

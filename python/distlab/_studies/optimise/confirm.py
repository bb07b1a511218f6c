"""Checks candidate points on seeds that no search has seen.

If candidates are tried until one passes, one will eventually pass by luck. So all attempts share one error
budget of 1 - confidence. An attempt that uses a tenth of the remaining runs gets a tenth of the remaining
budget. A goal can be wrongly confirmed on only one side of its interval, so the two-sided interval may have
twice that error rate. Short attempts, whose intervals are the least reliable, thus get the strictest
confidence level.
"""

from __future__ import annotations

import math
from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any, NamedTuple

import numpy as np

from distlab._base.aliases import Array
from distlab._outputs import omitted, unanswered
from distlab._studies.optimise.cost import Cost
from distlab._studies.optimise.trials import errors_of
from distlab._studies.space import cautions
from distlab._studies.space.goals import Goal, decide, met, reps_to_prove
from distlab._studies.space.runner import Runner

if TYPE_CHECKING:
    from distlab._outputs.results import Sweep

FIRST_STREAM = 1000  # the random streams of a search have lower numbers
REPS = 20  # as in dl.sweep
FAR = 1e12  # replaces an infinite confidence limit, which a cost function may not accept


class Value(NamedTuple):
    """An estimate and its confidence interval (SI units)."""

    value: float
    low: float
    high: float


@dataclass(frozen=True, eq=False)
class Check:
    """The result of checking one point with seeds that the search has not used.

    Attributes
    ----------
    point : array
        The numbers of the factors.
    values, settings : dict
        The varied settings, and all keywords for ``dl.run``.
    costs : tuple of Value
    results : dict
        A Value for each column of the goals and costs.
    verdicts : dict
        "holds", "undecided" or "fails" for the text of each goal.
    missed : tuple of str
        The goals that the estimate misses, even if the verdict is undecided.
    failed : float or None
        The share of the requests that fail; None if no latency was asked for.
    errors : int
        The runs that ended with an error. With any, no goal holds.
    fragile : tuple of str
        The goals that are undecided only because the runs have not settled.
    unsettled : str
        The evidence that the runs have not reached a steady state, as a sentence; otherwise empty.
    unproven : dict
        For each goal that is undecided although all runs agree and meet it, the repetitions that would
        prove it.
    counts_failures : bool
        Whether a failed request counts as infinitely slow in the latency, because no goal bounds failures.
    """

    point: Array
    values: dict[str, Any]
    settings: dict[str, Any]
    costs: tuple[Value, ...]
    results: dict[str, Value]
    verdicts: dict[str, str]
    missed: tuple[str, ...]
    failed: float | None
    errors: int
    reps: int
    confidence: float
    fragile: tuple[str, ...] = ()
    unsettled: str = ""
    unproven: dict[str, float] = field(default_factory=dict)
    counts_failures: bool = False

    def __setstate__(self, state: dict[str, Any]) -> None:
        self.__dict__.update({"unproven": {}} | state)  # pickles of an earlier version lack `unproven`

    @property
    def cost(self) -> float:
        """The estimate of the first cost."""
        return self.costs[0].value

    @property
    def meets(self) -> bool:
        """Whether the point can be run, has a cost, and its estimates meet every goal."""
        return not (self.missed or self.errors) and all(cost.value < math.inf for cost in self.costs)

    @property
    def holds(self) -> bool:
        """Whether the runs have settled, and the whole interval of every goal is on the right side."""
        return self.stands and not self.unsettled and not self.unproven

    @property
    def stands(self) -> bool:
        """Whether every goal holds, or is undecided only because it needs more or longer runs.

        A more expensive point would need those runs too, so the search does not have to look for one.
        """
        excused = {*self.fragile, *self.unproven}
        return self.meets and all(
            verdict == "holds" or goal in excused for goal, verdict in self.verdicts.items()
        )


class Confirmation:
    """Checks points against the goals. Each call uses new seeds, common to all of its points."""

    sweep: Sweep  # of the last call

    def __init__(self, runner: Runner, goals: Sequence[Goal], costs: Sequence[Cost]) -> None:
        self.runner, self.goals, self.costs = runner, goals, costs
        cost_columns = [name for cost in costs for name in cost.columns]
        self.columns = list(dict.fromkeys([*(goal.column for goal in goals), *cost_columns]))
        self.bounds = unanswered.find_bounds(goals, cost_columns)
        model = runner.space.model
        self.latency = next((name for name in self.columns if omitted.left_out(model, name)), None)
        self._risk = 1 - runner.confidence
        self._calls = 0

    def attempt(self, point: Array, reps: int, runs_left: int) -> Check:
        """Check a candidate for the answer, and spend a share of the error budget (see the module).

        The confidence level is never below that of the study.
        """
        error_rate = 2 * self._risk * reps / runs_left
        decade = 10.0 ** math.floor(math.log10(error_rate))
        confidence = max(1 - math.floor(error_rate / decade) * decade, self.runner.confidence)
        self._risk -= (1 - confidence) / 2
        return self.check(point[None], reps, confidence)[0]

    def check(
        self, points: Array, reps: int, confidence: float | None = None, *, same_seeds: bool = False
    ) -> list[Check]:
        """Check points with `reps` runs each, by default at the confidence of the study.

        With `same_seeds`, the seeds of the last call are used again, so that its points can be compared with
        these.
        """
        self._calls -= same_seeds
        confidence = confidence or self.runner.confidence
        sweep = self.runner.run(points, reps=reps, stream=FIRST_STREAM + self._calls, columns=self.columns)
        self.runner.examine(sweep)
        self._calls, self.sweep = self._calls + 1, sweep
        space = self.runner.space
        estimates = {name: intervals_of(sweep, name, confidence, self.bounds) for name in self.columns}
        costs = [cost_intervals(cost, points, estimates) for cost in self.costs]
        failed = omitted.failed_share(sweep, self.latency) if self.latency else None
        infinitely_slow = unanswered.failed_shares(sweep, self.latency, self.bounds) if self.latency else None
        errors = errors_of(sweep)
        unsettled = cautions.unsettled(sweep)
        checks = []
        for k, point in enumerate(points):
            results = {name: Value(*limits[:, k].tolist()) for name, limits in estimates.items()}
            verdicts = {goal.text: decide(space.model, goal, results[goal.column]) for goal in self.goals}
            is_unreliable = errors[k] or k in unsettled
            downgraded = [text for text, verdict in verdicts.items() if is_unreliable and verdict == "holds"]
            needed = {
                goal.text: reps_to_prove(goal, sweep, k, confidence, self.bounds) for goal in self.goals
            }
            check = Check(
                point,
                space.values(point),
                space.settings(point),
                tuple(Value(*limits[:, k].tolist()) for limits in costs),
                results,
                verdicts | dict.fromkeys(downgraded, "undecided"),
                tuple(goal.text for goal in self.goals if not met(goal, estimates[goal.column][0, k])),
                None if failed is None else float(failed[k]),
                int(errors[k]),
                sweep.reps,
                confidence,
                () if errors[k] else tuple(downgraded),
                unsettled.get(k, ""),
                {text: reps for text, reps in needed.items() if reps is not None},
                infinitely_slow is not None,
            )
            checks.append(check)
        return checks


def intervals_of(sweep: Sweep, column: str, confidence: float, bounds: unanswered.Bounds) -> Array:
    """Value, low and high of each point, shape (3, points)."""
    stats = unanswered.stats(sweep, column, bounds, confidence)
    if sweep.model.exact:
        return np.array([stats["mean"].reshape(-1)] * 3)
    return np.array([stats[part].reshape(-1) for part in ("mean", "low", "high")])


def cost_intervals(cost: Cost, points: Array, estimates: dict[str, Array]) -> Array:
    """Return value, low and high of a cost, given the same three for each of its columns.

    The effects of the columns are added, which is conservative if they are correlated.
    """
    means = {name: limits[0] for name, limits in estimates.items()}
    value = cost(points, means)

    def effects(k: int) -> Array:
        ends = {name: estimates[name][k] for name in cost.columns}
        is_open = np.isinf(np.reshape(list(ends.values()), (-1, len(points))))
        finite_ends = {name: np.where(np.isinf(end), np.sign(end) * FAR, end) for name, end in ends.items()}
        moves = cost.changes(points, means, finite_ends)
        return np.where(is_open & (moves != 0), moves * np.inf, moves)

    with np.errstate(invalid="ignore"):
        changes = np.stack([effects(1), effects(2)])
        down = changes.min(axis=0, initial=0).sum(axis=0)
        up = changes.max(axis=0, initial=0).sum(axis=0)
        return np.array([value, value + down, value + up])

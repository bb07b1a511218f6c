"""The answer of ``dl.optimise``."""

from __future__ import annotations

import math
from collections.abc import Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any

import numpy as np

from distlab._base.aliases import Array, Axes
from distlab._diagnostics.studies import HasWarnings
from distlab._outputs.export import make_frame
from distlab._outputs.warned import make_records
from distlab._studies.optimise import report
from distlab._studies.space.goals import Goal, met

if TYPE_CHECKING:
    from pandas import DataFrame

    from distlab._base.descriptors import Column
    from distlab._base.style import Picture
    from distlab._inputs.model import Model
    from distlab._studies.optimise.confirm import Check
    from distlab._studies.optimise.decide import Decision
    from distlab._studies.space.factor import Factor

EDGE = 0.01  # a real value within this share of its range from an end counts as being at that end


@dataclass(frozen=True, eq=False, repr=False)
class Optimum(HasWarnings):
    """The cheapest settings that meet the goals, as ``dl.optimise`` found them. False if there are none.

    All checks come from seeds that the search has not seen. A check has `values`, `settings`, `cost`,
    `results` (value, low and high of each column, in SI units), `verdicts` ("holds", "undecided" or "fails"
    for each goal), `failed` (the share of requests that its latencies leave out) and `reps`.

    Attributes
    ----------
    answer : check or None
        The cheapest candidate at which every goal holds; without one, a candidate whose estimates meet them.
    nearest : check or None
        Without an answer, the point that misses the goals least.
    attempts : tuple of checks
        All candidates, in the order in which they were checked.
    neighbours : dict
        For each setting that can be one step cheaper, the check of that step; None if no runs were left.
    edges : dict
        "low" or "high" for each setting at an end of its range, unless the model allows nothing beyond it.
    free : tuple of str
        The settings that do not affect the cost, if it uses no results. Other values may do as well.
    untried : int or None
        The number of cheaper points that were not run; None if the points are too many to count.
    runs, runs_max : int
        The runs that were made, and their limit.
    warnings : tuple
        The records of its warnings, as in a Sweep.
    """

    model: Model
    factors: tuple[Factor, ...]
    goals: tuple[Goal, ...]
    formula: str
    cost_column: Column | None
    cost_needs_runs: bool
    answer: Check | None
    nearest: Check | None
    attempts: tuple[Check, ...]
    neighbours: dict[str, Check | None]
    edges: dict[str, str]
    free: tuple[str, ...]
    untried: int | None
    runs: int
    runs_max: int
    seed: int
    _points: Array  # every point that the search has run
    _tried: dict[str, Array]  # the search's estimates for `_points`: cost, each column, reps and meets

    @property
    def found(self) -> bool:
        """Whether there is an answer."""
        return self.answer is not None

    @property
    def confirmed(self) -> bool:
        """Whether the answer has settled, and the whole interval of every goal is on the right side."""
        return self.answer is not None and self.answer.holds

    @property
    def unconfirmed(self) -> Check | None:
        """A check that is cheaper than the answer and whose estimates meet the goals, without proof."""
        return report.unconfirmed(self)

    def _answer(self) -> Check:
        if self.answer is None:
            raise ValueError(f"{report.title(self)}; .nearest is the one that came nearest")
        return self.answer

    @property
    def values(self) -> dict[str, Any]:
        """The value of each setting in `vary` (SI units). Without an answer this is an error."""
        return dict(self._answer().values)

    @property
    def settings(self) -> dict[str, Any]:
        """All keywords for ``dl.run(model, **settings)``. Without an answer this is an error."""
        return dict(self._answer().settings)

    @property
    def cost(self) -> float:
        """The cost of the answer. Without an answer this is an error."""
        return self._answer().cost

    @property
    def notes(self) -> list[str]:
        """What limits the answer, as sentences."""
        return report.notes(self)

    def records(self) -> list[dict[str, Any]]:
        """A dict for the answer (or the nearest point), each cheaper step and each other candidate."""
        return report.records(self)

    def as_dict(self) -> dict[str, Any]:
        """The question, the checks and the notes as plain data."""
        return {
            "model": self.model.name,
            "cost": self.formula,
            "goals": [goal.text for goal in self.goals],
            "found": self.found,
            "confirmed": self.confirmed,
            "checks": self.records(),
            "edges": self.edges,
            "free": list(self.free),
            "untried": self.untried,
            "runs": self.runs,
            "runs_max": self.runs_max,
            "seed": self.seed,
            "notes": self.notes,
            "warnings": make_records(self.warnings),
        }

    def frame(self, *, tried: bool = False) -> DataFrame:
        """``records`` as a pandas DataFrame.

        With tried=True it has all points of the search instead, whose estimates are rough and biased.
        """
        if not tried:
            return make_frame(self.records(), self.warnings)
        rows = [report.settings_record(self, point) for point in self._points]
        names = {name: report.free_name(name, rows[0]) for name in self._tried}
        settings = {name: [row[name] for row in rows] for name in rows[0]}
        estimates = {names[name]: values for name, values in self._tried.items()}
        return make_frame(settings | estimates, self.warnings)

    def plot(self, ax: Axes | None = None, *, slide: bool = False) -> Picture | Axes:
        """Plot the settings in their ranges, and each goal against the cost.

        On your own axes only the first goal is drawn.
        """
        return report.picture(self, ax, slide)

    def __bool__(self) -> bool:
        return self.confirmed

    def __str__(self) -> str:
        return report.make_report(self).text()

    def __repr__(self) -> str:
        return f"<Optimum {report.title(self)}>"

    def _repr_html_(self) -> str:
        return report.make_report(self).html()


def optimum(decision: Decision) -> Optimum:
    """The result of a finished study."""
    trials = decision.trials
    cost = decision.cost
    space = decision.space
    answer = decision.answer
    goals = decision.search.goals
    costs = trials.mean(cost)
    nearest = None if answer else min(decision.attempts, key=lambda check: _distance_from_goals(check, goals))
    meets = [trials.errors == 0, costs < math.inf, *(met(goal, trials.seen(goal.column)) for goal in goals)]
    tried = {"cost": costs, **{name: trials.seen(name) for name in trials.columns if name != "cost"}}
    tried |= {"reps": trials.reps.sum(axis=1), "meets": np.all(meets, axis=0)}
    grid = decision.search.grid
    if grid is not None and answer and not cost.columns:
        grid = grid[cost(grid) < answer.cost]
    point = next(filter(None, [answer, nearest])).point
    sides = {factor.name: _edge(factor, number) for factor, number in zip(space.factors, point, strict=True)}
    return Optimum(
        space.model,
        space.factors,
        tuple(goals),
        cost.text,
        cost.column,
        bool(cost.columns),
        answer,
        nearest,
        tuple(decision.attempts),
        {name: decision.neighbours.get(name) for name in decision.steps},
        {name: side for name, side in sides.items() if side},
        tuple(
            factor.name for k, factor in enumerate(space.factors) if cost.ignored[k] and factor.levels != 1
        ),
        None if grid is None else int((trials.find(grid) < 0).sum()),
        decision.runner.runs,
        decision.runs_max,
        decision.runner.seed,
        trials.points,
        tried,
    )


def _distance_from_goals(check: Check, goals: Sequence[Goal]) -> tuple[bool, float]:
    """Return a sort key: whether the point had errors, and its summed relative distance to missed limits."""
    missed = [goal for goal in goals if goal.text in check.missed]
    total = sum(
        abs(check.results[goal.column].value - goal.limit) / (abs(goal.limit) or 1) for goal in missed
    )
    return check.errors > 0, math.inf if math.isnan(total) else total


def _edge(factor: Factor, number: float) -> str | None:
    """Return "low" or "high" if the number is at that end of a range that could be widened; otherwise
    None."""
    if not factor.ordered or factor.levels == 1:
        return None
    near = EDGE if factor.levels is None else 0.0
    low, high = factor.amount(factor.numbers(np.array([0.0, 1.0])))
    lower, upper = factor.numbers(np.array([near, 1 - near]))
    if number <= lower and low > factor.field.min:
        return "low"
    return "high" if number >= upper and high < factor.field.max else None

"""The Pareto front of two costs: the settings that no other setting beats in both.

The front found by the search is biased towards points that were lucky with its seeds. So all its points run
again on one set of new seeds, and a point that misses a goal there is replaced. Then, going from the cheapest
point up, a point stays on the front only if the confidence interval of the paired difference shows that it is
better than the last point that stayed. Otherwise it is a tie with that point.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any, overload

import numpy as np

from distlab._base import intervals
from distlab._base.aliases import Array, Axes
from distlab._base.notices import Notice
from distlab._diagnostics.studies import HasWarnings, pass_on
from distlab._outputs import unanswered
from distlab._outputs.export import make_frame
from distlab._outputs.warned import make_records
from distlab._studies.optimise import front_report
from distlab._studies.optimise.confirm import REPS, Check, Confirmation, cost_intervals
from distlab._studies.optimise.cost import Cost
from distlab._studies.optimise.front_report import Measure
from distlab._studies.optimise.front_search import SAFETY_MARGIN, FrontSearch, non_dominated, thinned
from distlab._studies.optimise.report import caution_short_runs, explain_unconfirmed
from distlab._studies.optimise.trials import Trials

if TYPE_CHECKING:
    from pandas import DataFrame

    from distlab._base.style import Picture
    from distlab._inputs.model import Model
    from distlab._outputs.results import Sweep
    from distlab._studies.space.factor import Factor
    from distlab._studies.space.goals import Goal
    from distlab._studies.space.runner import Runner

CONFIRMING = 0.3  # the share of the runs that is reserved for checking the front on new seeds
REPS_LEAST, REPS_MOST = 6, 2 * REPS
POINTS_MAX, POINTS_MAX_GRID = 24, 200  # points on a front; the second applies to an exact model on a grid
ANY_VALUE = intervals.Range(-np.inf, np.inf, False)


@dataclass(frozen=True, eq=False, repr=False)
class ParetoFront(HasWarnings):
    """The settings that meet the goals and that no others beat in both `cost` and `against`.

    ``len(front)``, ``front[0]`` and a loop give its points.

    Attributes
    ----------
    points : tuple
        By rising cost. Each has `values` (the varied settings), `settings` (all keywords for ``dl.run``),
        `costs` (value, low and high of `cost` and of `against`), `results`, `verdicts` and `failed`, all
        measured on seeds that the search has not seen. Empty if no setting that was tried meets the goals.
    ties : tuple of tuples
        For each point, the settings that these seeds cannot tell from it. They cost no less.
    nearest : like a point, or None
        If there are no points: the setting that came nearest to the goals.
    tried : array of shape (settings, 3)
        `cost`, `against`, and 1 if it met the goals, of each other setting, as the search estimated them.
    notes : tuple of str
        What to know before believing the result.
    runs : int
    warnings : tuple
        The records of its warnings, as in a Sweep.
    """

    model: Model
    factors: tuple[Factor, ...]
    measures: tuple[Measure, ...]
    goals: tuple[Goal, ...]
    points: tuple[Check, ...]
    ties: tuple[tuple[Check, ...], ...]
    nearest: Check | None
    tried: Array
    notes: tuple[str, ...]
    runs: int

    @property
    def found(self) -> bool:
        """Whether any setting meets the goals."""
        return bool(self.points)

    @property
    def confirmed(self) -> bool:
        """Whether there is a point at which the intervals of all goals are on the right side."""
        return any(point.holds for point in self.points)

    def __bool__(self) -> bool:
        return self.confirmed

    def __len__(self) -> int:
        return len(self.points)

    def __getitem__(self, index: int) -> Check:
        return self.points[index]

    def __iter__(self) -> Iterator[Check]:
        return iter(self.points)

    def records(self) -> list[dict[str, Any]]:
        """A dict for each point and each of its ties, in SI units."""
        return front_report.records(self)

    def as_dict(self) -> dict[str, Any]:
        """The whole result as plain data."""
        head = {"model": self.model.name, "cost": self.measures[0].text, "against": self.measures[1].text}
        state = {"found": self.found, "confirmed": self.confirmed, "runs": self.runs}
        nearest = self.nearest and front_report.record(self, self.nearest)
        limits = {"notes": list(self.notes), "warnings": make_records(self.warnings)}
        return head | state | {"points": self.records(), "nearest": nearest} | limits

    def frame(self) -> DataFrame:
        """``records`` as a pandas DataFrame."""
        records = self.records()
        return make_frame(records, self.warnings, [record["point"] for record in records])

    @overload
    def plot(self, ax: None = None, *, slide: bool = False) -> Picture: ...
    @overload
    def plot(self, ax: Axes, *, slide: bool = False) -> Axes: ...
    def plot(self, ax: Axes | None = None, *, slide: bool = False) -> Picture | Axes:
        """Draw the front on top of the other points that were tried, with a table of its settings below.

        With `ax`, the front is drawn into these matplotlib axes, without the table.
        """
        return front_report.picture(self, ax, slide)

    def __str__(self) -> str:
        return front_report.make_report(self).text()

    def __repr__(self) -> str:
        count = f"{len(self)} point{'s' if len(self) != 1 else ''}"
        return f"<distlab Pareto front of {self.model.name}: {count} in {self.runs} runs>"

    def _repr_html_(self) -> str:
        return front_report.make_report(self).html()


def pareto_front(
    runner: Runner, cost: Cost, against: Cost, goals: Sequence[Goal], runs_max: int
) -> ParetoFront:
    """Search for the front, measure its points again on new seeds, and group those that tie."""
    space, costs = runner.space, (cost, against)
    exact = space.model.exact
    points_max = POINTS_MAX_GRID if exact and space.size < np.inf else POINTS_MAX
    search = FrontSearch(Trials(runner, goals, costs), costs, goals)
    reserve = min(points_max, runs_max // 4) if exact else min(points_max * REPS, int(CONFIRMING * runs_max))
    search.run(runs_max - reserve)
    runs_left = runs_max - runner.runs
    estimates = search.outcomes()[:, :2]
    # A point that only just meets a goal can miss it on new seeds; then a safer one takes its place.
    rows = np.union1d(search.front(), search.front(SAFETY_MARGIN))
    rows = rows[np.lexsort(estimates[rows].T[::-1])]
    capacity = min(points_max, runs_left if exact else max(2, runs_left // REPS_LEAST))
    chosen_rows = _choose_rows(rows, estimates, capacity) if len(rows) else search.nearest()[:1]
    checked, sides = _check_on_new_seeds(search, chosen_rows, runs_max)
    checks = list(checked.values())
    groups = _group_ties(checks, sides, runner.confidence)
    notes = list(_notes(search, checks, len(set(rows.tolist()) - set(checked)), capacity < points_max))
    notes += filter(None, [caution_short_runs(space.model, checks[0])] if groups else [])
    caveats = (explain_unconfirmed(space.model, goals, group[0]) for group in groups)
    notes += [f"Point {k}: {' '.join(sentences)}" for k, sentences in enumerate(caveats) if sentences][:1]
    shown_rows = [row for row, check in checked.items() if any(check in group for group in groups)]
    others = np.delete(np.c_[estimates, search.feasible()], shown_rows, axis=0)
    front = ParetoFront(
        space.model,
        space.factors,
        tuple(map(_measure, costs)),
        tuple(goals),
        tuple(group[0] for group in groups),
        tuple(tuple(group[1:]) for group in groups),
        None if groups else checks[len(chosen_rows) - 1],
        others,
        tuple(notes),
        runner.runs,
    )
    _warn_of_points(front, runner)
    return front


def _warn_of_points(front: ParetoFront, runner: Runner) -> None:
    """Give the warnings about the points of the front, numbered as in the front."""
    name = front.model.name
    warnings = runner.get_warnings(np.array([check.point for check in front]))
    warned = {point for notice in warnings for point in notice.points or (0,)}
    for k, check in enumerate(front):
        if check.unsettled and k not in warned:
            warnings.append(Notice("unsettled", check.unsettled, source=name, points=(k,)))
    pass_on(warnings)


def _check_on_new_seeds(search: FrontSearch, chosen: Array, runs_max: int) -> tuple[dict[int, Check], Array]:
    """Return the Check of each row that was checked, and their costs as `_paired_costs` returns them.

    While runs are left, a point with more margin replaces one that misses a goal.
    """
    runner, points = search.trials.runner, search.trials.points
    confirmation = Confirmation(runner, search.goals, search.costs)
    runs_per_point = (runs_max - runner.runs) // len(chosen)
    reps = min(runs_per_point, max(runs_per_point // 3, REPS), REPS_MOST)
    checked: dict[int, Check] = {}
    sides: list[Array] = []
    while len(chosen):
        checks = confirmation.check(points[chosen], reps, same_seeds=bool(checked))
        checked |= zip(chosen.tolist(), checks, strict=True)
        sides.append(_paired_costs(confirmation.sweep, search.costs, points[chosen], confirmation.bounds))
        if all(check.meets for check in checks):
            break
        missed = [row for row, check in checked.items() if not check.meets]
        safer = search.front(SAFETY_MARGIN * (len(sides) + 1), missed)
        chosen = safer[~np.isin(safer, list(checked))][: (runs_max - runner.runs) // checks[0].reps]
    return checked, np.concatenate(sides)


def _choose_rows(rows: Array, estimates: Array, capacity: int) -> Array:
    """Return at most `capacity` rows to check: first those on the front, then their substitutes."""
    front = rows[non_dominated(estimates[rows])]
    return np.r_[front[thinned(estimates[front], capacity)], rows[~np.isin(rows, front)]][:capacity]


def _paired_costs(sweep: Sweep, costs: Sequence[Cost], points: Array, bounds: unanswered.Bounds) -> Array:
    """Return the costs in the layout that `intervals.Side.of` reads, for paired comparisons.

    The shape is (points, costs, 4 + repetitions). Entries are NaN where a cost has no noise or its noise
    cannot be estimated.
    """
    sides = np.full((len(points), len(costs), 4 + sweep.reps), np.nan)
    for k, cost in enumerate(costs):
        if sweep.model.exact or sweep.reps < 2 or not cost.columns:
            continue
        column_sides = {
            n: unanswered.sides(sweep, n, bounds, sweep.confidence).reshape(len(points), -1).T
            for n in cost.columns
        }
        sides[:, k, 0] = cost(points, {name: rows[0] for name, rows in column_sides.items()})
        sides[:, k, 1:4] = cost_intervals(
            cost, points, {name: rows[1:4] for name, rows in column_sides.items()}
        ).T
        # Propagate each run's influence on the columns to the cost, by a finite difference.
        for run in range(4, 4 + sweep.reps):
            moved = cost(
                points, {name: rows[1] + rows[run] / sweep.reps for name, rows in column_sides.items()}
            )
            with np.errstate(invalid="ignore"):
                sides[:, k, run] = (moved - sides[:, k, 1]) * sweep.reps
    return sides


def _group_ties(checks: Sequence[Check], sides: Array, confidence: float) -> list[list[Check]]:
    """Return a list for each point of the front: the point's check, followed by those of its ties."""

    def sign(k: int, first: int, second: int) -> int:
        """Return -1 if cost k of `first` is clearly below that of `second`, 1 if clearly above, else 0."""
        first_cost = checks[first].costs[k].value
        second_cost = checks[second].costs[k].value
        if first_cost == second_cost or np.isnan(sides[[first, second], k, :4]).any():
            return int(first_cost > second_cost) - int(first_cost < second_cost)
        a, b = (intervals.Side.of(sides[row, k]) for row in (second, first))
        difference = intervals.between("difference", a, b, ANY_VALUE, confidence)
        return int(difference.low > 0) - int(difference.high < 0)

    groups: list[list[int]] = []
    usable = [k for k, check in enumerate(checks) if check.meets]
    for k in sorted(usable, key=lambda k: [cost.value for cost in checks[k].costs]):
        cost_order, against_order = (sign(j, k, groups[-1][0]) for j in range(2)) if groups else (1, -1)
        if against_order < 0 and cost_order <= 0:  # better, and not clearly more expensive
            groups[-1] = [k]
        elif against_order < 0:
            groups.append([k])
        elif against_order == 0:
            groups[-1].append(k)
    return [[checks[k] for k in group] for group in groups]


def _notes(search: FrontSearch, checks: Sequence[Check], left_out: int, scarce: bool) -> Iterator[str]:
    space, tried = search.space, len(search.trials)
    if tried < space.size:
        out_of = f" of {space.size:.6g}" if space.size < np.inf else ""
        yield f"The search tried {tried}{out_of} settings; a larger runs_max can find better ones."
    if left_out > 0:
        advice = "; a larger runs_max has room for more" if scarce else ""
        yield f"{left_out} further points of the search lie between these and are left out{advice}."
    missed = sum(not check.meets for check in checks)
    if 0 < missed < len(checks):
        yield f"Left out for a missed goal or an error on the new seeds: {missed} of {len(checks)} points."


def _measure(cost: Cost) -> Measure:
    """Return how to display a cost.

    A cost that is a single result or setting, perhaps negated, is shown with that name and unit.
    """
    space = cost.space
    name = cost.text.removeprefix("-").strip()
    sign = -1 if cost.text.startswith("-") else 1
    if name in space.names and space.factors[space.names.index(name)].ordered:
        return Measure(cost.text, space.factors[space.names.index(name)].field, sign)
    if len(cost.columns) == 1 and re.fullmatch(r"[\w.]+", name) and cost.columns[0] in (name, f"{name}_mean"):
        return Measure(cost.text, space.model.column(name), sign)
    return Measure(cost.text, {"name": cost.keyword}, 1)

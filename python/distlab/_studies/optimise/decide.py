"""From the proposals of a search to an answer: the runs are shared between search and confirmation.

If the search ends early, its unused runs go to points that are cheaper than the best proven one and may just
meet the goals. Each gets a short check on new seeds, and then a long one. If that gives no answer, the
cheapest point that probably meets the goals is checked; an undecided check is repeated with the spare runs.
If a goal fails, the search continues without that point and proposes another. Any runs still left go to
points that are unlikely to meet the goals. Finally, the answer's neighbours that are one step cheaper are
checked, and a neighbour that meets the goals becomes a candidate itself.
"""

from __future__ import annotations

import math
from collections.abc import Sequence

import numpy as np

from distlab._base.aliases import Array
from distlab._studies.optimise.confirm import REPS, Check, Confirmation
from distlab._studies.optimise.cost import Cost
from distlab._studies.optimise.search import BATCH, PROVEN, Search
from distlab._studies.optimise.trials import Trials
from distlab._studies.space.factor import Factor
from distlab._studies.space.goals import Goal
from distlab._studies.space.runner import Runner

# The minimum probability of meeting the goals for the first, second, ... candidate.
CHANCES = (0.5, 0.7, 0.85, 0.95)
ATTEMPTS_MAX = 12  # candidates that `_confirm` tries
STEPS_MAX = 60  # batches and checks in one call of `_try_cheaper_points`
# A cheaper point is checked only if its probability of meeting the goals exceeds the first value, or, after
# the thorough search, the second.
HOPES = (0.25, 0.1)
REPS_MAX = 400  # repetitions in the first check of a candidate
REPS_AGAIN_MAX = 4000  # repetitions in any later check
FRESH = 3  # while runs are plentiful, the priority of an unchecked point is multiplied by this
LEVELS_MAX = 200  # a factor with at most this many levels is stepped one level at a time
STEP = 0.05  # the step of any other factor, as a share of its range


class Decision:
    """Runs an optimisation, in its constructor: the search, then the checks of its candidates.

    Attributes
    ----------
    attempts : list of Check
        The candidates in the order in which they were checked; the last check of each.
    answer : Check or None
        The cheapest candidate at which the goals hold; without one, a candidate whose estimates meet them.
    neighbours : dict
        A Check for each setting that has a cheaper step, as far as the runs went.
    steps : dict
        The points of those steps.
    """

    def __init__(self, runner: Runner, goals: Sequence[Goal], cost: Cost, runs_max: int) -> None:
        self.runner = runner
        self.space = runner.space
        self.cost = cost
        self.runs_max = runs_max
        self.trials = Trials(runner, goals, [cost])
        self.confirmation = Confirmation(runner, goals, [cost])
        self.attempts: list[Check] = []
        self.neighbours: dict[str, Check] = {}
        self.steps: dict[str, Array] = {}
        self._exact = self.space.model.exact
        self._reps_min = 1 if self._exact else min(REPS, runs_max // 5)  # in one attempt
        self._reps_max = 1 if self._exact else min(max(runs_max // 10, self._reps_min), REPS_MAX)
        # Runs reserved for checking the neighbours of the answer.
        self._neighbour_runs = min(len(self.space) * self._reps_min, runs_max // 10)
        self._reserve = self._neighbour_runs + min(5 * self._reps_max // 2, runs_max * 3 // 10)
        # Runs reserved for checking a safer candidate if the first one fails.
        self._fallback_runs = self._neighbour_runs + max(self._reps_max * 2 // 3, 3 * self._reps_min)
        self.search = Search(self.trials, goals, cost, 2.5 / math.sqrt(self._reps_max))
        self.search.run(runs_max - self._reserve)
        if self._surplus > 0:
            self._try_cheaper_points(HOPES[0])
        if self._answer_row is None:
            self.search.update()
            self._confirm()
        self._try_cheaper_points(HOPES[0])
        self.search.thorough = True
        self.search.run(self._surplus)
        self._try_cheaper_points(HOPES[1])
        self._step_down()

    @property
    def answer(self) -> Check | None:
        """The best of the attempts."""
        passing = [check for check in self.attempts if check.holds]
        passing = passing or [check for check in self.attempts if check.stands]
        if passing:
            return min(passing, key=lambda check: check.cost)
        return next((check for check in reversed(self.attempts) if check.meets), None)

    @property
    def _answer_row(self) -> int | None:
        """The answer's row in `trials`; None if there is no answer or `Check.stands` is false for it."""
        answer = self.answer
        return int(self.trials.find(answer.point[None])[0]) if answer and answer.stands else None

    @property
    def _runs_left(self) -> int:
        return self.runs_max - self.runner.runs

    @property
    def _surplus(self) -> int:
        """The runs that are left beyond the reserve for confirmation, because the search did not use them."""
        return self._runs_left - self._reserve

    def _attempt(self, point: Array, wanted_reps: float) -> Check:
        """Check a candidate. If it is undecided but looks good, check it again with all runs to spare."""
        reps_max = min(self._reps_max, max((self._runs_left - self._neighbour_runs) * 2 // 3, self._reps_min))
        reps_min = max(self._reps_min, self._reps_max // 2 if self._surplus > 0 else 0)
        check = self._check(point, math.ceil(min(max(wanted_reps, reps_min), reps_max)))
        retry_reps = max(
            min(self._reps_max, (self._runs_left - self._neighbour_runs) * 2 // 3),
            self._runs_left - self._fallback_runs,
        )
        if check.meets and not check.stands and retry_reps >= 2 * check.reps and self._surplus <= 0:
            check = self._check(point, retry_reps)
        needed = max(check.unproven.values(), default=math.inf)
        if check.stands and needed <= min(self._runs_left - self._neighbour_runs, REPS_AGAIN_MAX):
            check = self._check(point, int(needed))
        return check

    def _check(self, point: Array, reps: int) -> Check:
        """Check a candidate on new seeds, and record it in `attempts` and `trials`.

        The runs improve the estimates that choose the next candidate, but no later check reuses them.
        """
        check = self.confirmation.attempt(point, min(reps, REPS_AGAIN_MAX), self._runs_left)
        self.attempts = [*(attempt for attempt in self.attempts if (attempt.point != point).any()), check]
        if (rows := self.trials.find(point[None]))[0] >= 0:
            self.trials.record(rows, self.confirmation.sweep)
        return check

    def _try_cheaper_points(self, min_probability: float) -> None:
        """Spend the spare runs on points that may meet the goals at a lower cost than the best one so far.

        A short check only selects among these points and never confirms one. Near a limit it would pass too
        often, because a few runs can miss a rare burst.
        """
        search = self.search
        trials = self.trials
        short_reps = max(self._reps_max // 2, self._reps_min)
        for _ in range(STEPS_MAX):
            search.update()
            answer_row = self._answer_row
            check_reps = trials.reps[:, -1]
            spare_runs = min(
                self._runs_left - (self._fallback_runs if answer_row is None else self._neighbour_runs),
                REPS_AGAIN_MAX,
            )
            affordable = 2 * np.maximum(check_reps, short_reps) + short_reps * (check_reps == 0) <= spare_runs
            worth = search.worth(
                search.best(PROVEN) if answer_row is None else answer_row, min_probability, affordable
            )
            worth[(check_reps == 0) & (2 * spare_runs > self.runs_max)] *= FRESH
            if not worth[row := int(worth.argmax())] > 0:
                return
            if check_reps[row]:
                reps = math.ceil(max(4 * check_reps[row], 4 * short_reps, search.reps_for(row)))
                if not self._check(trials.points[row], spare_runs if 2 * reps > spare_runs else reps).stands:
                    search.rejected.append(row)
            elif not trials.run(trials.points[[row]], min(BATCH, spare_runs)):
                self.confirmation.check(trials.points[[row]], short_reps)
                trials.record(np.array([row]), self.confirmation.sweep)

    def _confirm(self) -> None:
        """Check the search's best candidates until one passes (`Check.stands`) or the runs are used up.

        While there is a surplus of runs, a failed check only rejects its point. Once the surplus is gone,
        each failure also raises the search's safety margin.
        """
        search = self.search
        optimism: list[float] = []
        for tries in range(1, ATTEMPTS_MAX + 1):
            if self._runs_left < self._reps_min:
                return
            chances = CHANCES[: len(optimism) + 1]
            if self._runs_left - self._neighbour_runs < 3 * self._reps_min:
                chances = CHANCES
            row = next((row for row in map(search.best, reversed(chances)) if row is not None), None)
            if row is None:
                row = search.nearest()
                if row in search.rejected or (self.attempts and search.miss[row] > 0):
                    return
            wanted_reps = search.reps_for(row) if search.miss[row] == 0 else 0
            expected = [
                (self.trials.expected_in_check(c)[row], self.trials.deviation(c)[row])
                for c in self.trials.columns
            ]
            check = self._attempt(self.trials.points[row], wanted_reps)
            if check.stands:
                return
            search.rejected.append(row)
            if self._surplus > 0 and tries < ATTEMPTS_MAX // 2:
                self._try_cheaper_points(HOPES[0])
                if self._answer_row is not None:
                    return
                search.update()
                other = search.best()
                if other is None or search.costs[other] > search.costs[row]:
                    search.run(self._surplus // 2)
                continue
            optimism.append(self._optimism(check, dict(zip(self.trials.columns, expected, strict=True))))
            reps = min(self._reps_max, max((self._runs_left - self._neighbour_runs) // 2, self._reps_min))
            search.margin = (2.5 + len(optimism)) / math.sqrt(reps) + float(np.mean(optimism))
            runs = max(self._runs_left - self._neighbour_runs - 2 * self._reps_max, self._runs_left // 10)
            search.run(min(runs, self._runs_left - self._reps_min))

    def _optimism(self, check: Check, expected: dict[str, tuple[float, float]]) -> float:
        """Return how far the search's estimate of a missed goal was off, in standard deviations of one run.

        The result is at most 1.

        With short runs this bias is systematic, because a high quantile of few values is too small.
        """
        gaps = [0.0]
        for goal in self.search.goals:
            mean, deviation = expected[goal.column]
            if goal.text in check.missed and 0 < deviation < math.inf:
                gaps.append(abs(check.results[goal.column].value - mean) / deviation)
        return min(float(np.nanmax(gaps)), 1.0)

    def _step_down(self) -> None:
        """Check the neighbours that are one step cheaper than the answer, and move there while one passes."""
        while (answer := self.answer) is not None:
            self.steps, self.neighbours = self._cheaper_steps(answer.point), {}
            reps = min(self._reps_min, self._runs_left // max(len(self.steps), 1))
            if not self.steps or reps < min(2, self._reps_min):
                return
            checks = self.confirmation.check(np.array(list(self.steps.values())), reps)
            self.neighbours = dict(zip(self.steps, checks, strict=True))
            tried = {check.point.tobytes() for check in self.attempts}
            better = [
                check
                for check in checks
                if check.stands
                and check.costs[0].high < answer.costs[0].low
                and check.point.tobytes() not in tried
            ]
            self._neighbour_runs = len(self.steps) * min(self._reps_min, 4)
            if not better or self._runs_left < self._reps_min + self._neighbour_runs:
                return
            self._attempt(min(better, key=lambda check: check.cost).point, 0)
            if self.answer is answer:
                return

    def _cheaper_steps(self, point: Array) -> dict[str, Array]:
        """Return, for each setting, the neighbouring point that is cheaper by the smallest amount.

        If the cost depends on results, return the neighbour with the lowest predicted cost instead.
        """
        owners, points = [], [point]
        for k, factor in enumerate(self.space.factors):
            for number in _neighbouring_numbers(factor, point[k]):
                owners.append(factor.name)
                points.append(np.where(np.arange(len(point)) == k, number, point))
        points = list(self.trials.rounded(np.array(points)))
        current_cost, *costs = self.search.expected_costs(np.array(points))
        step_by_setting: dict[str, Array] = {}
        for k in np.argsort(costs if self.cost.columns else np.negative(costs), kind="stable"):
            if self.cost.columns or costs[k] < current_cost:
                step_by_setting.setdefault(owners[k], points[k + 1])
        return {name: step_by_setting[name] for name in self.space.names if name in step_by_setting}


def _neighbouring_numbers(factor: Factor, number: float) -> list[float]:
    """The numbers that are one step away."""
    if not factor.ordered:
        return [float(k) for k in range(len(factor.choices)) if k != number]
    ends = factor.numbers(np.array([0.0, 1.0]))
    neighbours = factor.numbers((factor.positions(np.array(number)) + np.array([-STEP, STEP])).clip(0, 1))
    if factor.levels is not None:
        single = np.clip(number + np.array([-1, 1]), *ends)
        neighbours = np.where((factor.levels <= LEVELS_MAX) | (neighbours == number), single, neighbours)
    return [neighbour for neighbour in neighbours.tolist() if neighbour != number]

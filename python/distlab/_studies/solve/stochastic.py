"""Finds where a stochastic model reaches a target, by sweeping ever finer grids with common random
numbers."""

from __future__ import annotations

import numpy as np

from distlab._base import units
from distlab._studies.solve.line import AT_ONCE, REPS_MOST, Line
from distlab._studies.solve.span import Found
from distlab._studies.space.goals import Goal

POINTS_MOST = 60  # after this many points, stop looking for a crossing next to values with NaN results


class Search:
    """The search for the place on a line at which a column crosses a target."""

    def __init__(self, line: Line, column: str, target: float) -> None:
        self.line, self.column, self.target = line, column, target
        self.model, self.field = line.model, line.field

    def bracket(self, low: float, high: float) -> tuple[float, float]:
        """The first two close values between which the column crosses the target, or raise ValueError."""
        mean_by_value: dict[float, float] = {}
        neighbours = self._narrow(low, high, mean_by_value)
        if neighbours is None:
            raise ValueError(self._explain_no_crossing(mean_by_value))
        return neighbours

    def _narrow(self, low: float, high: float, seen: dict[float, float]) -> tuple[float, float] | None:
        """Return the first close neighbours between which the column crosses the target, or None.

        All means are added to `seen`. A column can be NaN, as the latency is where no request succeeds. That
        is no crossing, but one can lie between such a point and the next.
        """
        grid = self.line.grid(low, high)
        self.line.sweep(np.array(grid))
        means = np.array([self.line.mean(x, self.column) for x in grid])
        seen.update(zip(grid, means.tolist(), strict=True))
        side = np.sign(means - self.target)
        if side[0] == side[-1]:
            return None
        crossings = np.flatnonzero(side[:-1] * side[1:] <= 0)
        if crossings.size and self.line.is_close(*grid[crossings[0] : crossings[0] + 2]):
            return grid[crossings[0]], grid[crossings[0] + 1]
        edges = np.flatnonzero(np.isnan(side[:-1]) != np.isnan(side[1:]))
        edges = edges[[0, -1]] if edges.size > 2 else edges
        for k in crossings[:1] if crossings.size else edges:
            hopeless = not crossings.size and len(seen) > POINTS_MOST
            if hopeless or self.line.is_close(grid[k], grid[k + 1]):
                continue
            if neighbours := self._narrow(grid[k], grid[k + 1], seen):
                return neighbours
        return None

    def _explain_no_crossing(self, seen: dict[float, float]) -> str:
        column = self.model.column(self.column)
        values_with_mean = sorted(x for x, mean in seen.items() if not np.isnan(mean))
        if not values_with_mean:
            return f"{self.column} has no value (NaN) at any {self.field.name} between them"
        ends = [
            f"{units.value_text(seen[x], column)} at {units.value_text(x, self.field)}"
            for x in (values_with_mean[0], values_with_mean[-1])
        ]
        ends_without_mean = [
            units.value_text(x, self.field) for x in (min(seen), max(seen)) if np.isnan(seen[x])
        ]
        return (
            f"{self.column} does not reach {units.value_text(self.target, column)} between them: "
            f"it is {ends[0]} and {ends[1]} ({self.field.name})"
            + (f", and has no value at {' and '.join(ends_without_mean)}" if ends_without_mean else "")
            + self.line.explain_infinite()
        )

    def _goal_after_crossing(self, low: float, high: float) -> Goal:
        """The condition that holds from the crossing on."""
        before, after = (self.line.mean(x, self.column) for x in (low, high))
        sign = (">" if after >= before else "<") + ("=" if before != self.target else "")
        text = f"{self.column} {sign} {units.value_text(self.target, self.model.column(self.column))}"
        return Goal(text, None, self.column, sign, "value", self.target)

    def settle(self, low: float, high: float, between: tuple[float, float]) -> Found:
        """Return the answer within the bracket from `low` to `high`.

        For an integer, repetitions are added until the two ends of the bracket can be told apart. If both
        ends turn out to lie on the same side of the target, the bracket moves by one and is compared again.
        """
        line = self.line
        first = low
        goal = self._goal_after_crossing(low, high)
        compared: set[tuple[float, int]] = set()
        while True:
            pair = line.sweep(np.array([low, high]))
            compared.add((low, line.reps))
            if not line.whole:
                return Found((low + high) / 2, pair, [goal], 1)
            means = [line.mean(x, self.column) for x in (low, high)]
            verdicts = [line.verdict(x, goal) for x in (low, high)]
            if "undecided" not in verdicts or line.reps >= REPS_MOST:
                if np.sign(means[0] - self.target) == np.sign(means[1] - self.target):
                    step = 1 if abs(means[1] - self.target) < abs(means[0] - self.target) else -1
                    inside = between[0] <= low + step and high + step <= between[1]
                    is_untested = (low + step, line.reps) not in compared
                    if inside and is_untested and abs(low + step - first) <= AT_ONCE:
                        low, high = low + step, high + step
                        continue
                caveat = (
                    f"{self.field.name} = {low:g} and {high:g} cannot be told apart with {pair.reps} "
                    "repetitions; longer runs help"
                )
                return Found(int(high), pair, [goal], 1, caveat if verdicts != ["fails", "holds"] else "")
            line.reps = min(2 * line.reps, REPS_MOST)

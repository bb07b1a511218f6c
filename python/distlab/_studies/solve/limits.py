"""`solve` with goals: from the crossing onwards, the first value at which the target and all goals hold.

The search moves to the value at which the failing goals begin to hold, and checks all goals again there. This
finds a narrow window between two goals even if no grid point lies in it. Decisions are based on means from
common random numbers, and runs are added until the confidence intervals support the answer.
"""

from __future__ import annotations

import math
import re
from collections.abc import Sequence
from typing import TYPE_CHECKING

from distlab._base.checks import short
from distlab._studies.solve.line import REPS_MOST, Line
from distlab._studies.solve.span import Found
from distlab._studies.space import goals as _goals
from distlab._studies.space.goals import Goal

if TYPE_CHECKING:
    from distlab._base.descriptors import Column

SIGNED = re.compile(r"\s*(<=|>=|<|>)\s*(.*)", re.DOTALL)
SMALLER = re.compile(r"(.*_)?(latency|wait|lag|delay|response|staleness|downtime|loss|errors|rejected)(_.*)?")
LARGER = re.compile(r"(.*_)?(success_ratio|availability|goodput|throughput|hit_ratio)")
# Limits both the refinements of a bracket, which would never end if the boundary is at 0, and the moves from
# one goal's boundary to the next.
ROUNDS = 40


def usual_sign(column: Column, target: object) -> str:
    """Return the obvious comparison for a column's target, such as "<=" for latency, or raise ValueError."""
    name = column.name.rpartition(".")[2]
    if LARGER.fullmatch(name):
        return ">="
    if SMALLER.fullmatch(name):
        return "<="
    target_text = target if isinstance(target, str) else short(target)
    raise ValueError(
        f"with goals, say on which side {column.name} meets its target: "
        f'"<= {target_text}" or ">= {target_text}"'
    )


class Walk:
    """The search along a line for the first value that meets all `goals`. The first goal is the target."""

    def __init__(self, line: Line, goals: Sequence[Goal]) -> None:
        self.line, self.goals = line, list(goals)

    def missed(self, value: float, goals: Sequence[Goal] | None = None) -> list[Goal]:
        """The goals that the means at a value miss."""
        mean = self.line.mean
        return [g for g in goals or self.goals if not _goals.SIGNS[g.sign](mean(value, g.column), g.limit)]

    def answer(self, low: float, high: float) -> Found:
        """Return the first value between `low` and `high` at which the target and all goals hold."""
        line, target = self.line, self.goals[:1]
        grid = line.grid(low, high)
        line.sweep(grid)
        meets = [not self.missed(x, target) for x in grid]
        if not any(meets) or (all(meets) and not self.missed(low) and not self.missed(high)):
            raise ValueError(
                f"{target[0].text} holds {'everywhere' if meets[0] else 'nowhere'} between them: it is "
                f"{self._format_result(low, target[0])} and {self._format_result(high, target[0])} "
                f"({line.field.name}){line.explain_infinite()}"
            )
        if all(meets):  # the target holds everywhere, so only the goals limit the answer
            start, end = (low, high) if self.missed(low) else (high, low)
        else:  # start at the crossing, and move into the side that meets the target
            k = meets.index(not meets[0])
            start, end = (grid[k], low) if meets[0] else (grid[k - 1], high)
        return self._settle(*self._first(start, end), (low, high), end)

    def _first(self, start: float, end: float) -> tuple[float, float]:
        """Return the last value that misses a goal and the first that meets all, from `start` to `end`."""
        current, goals_just_met = start, list[Goal]()
        for _ in range(ROUNDS):
            missed = self.missed(current)
            if self.goals[0] in missed:
                missed = self.goals[:1]
            step = self._bracket_goals(current, end, missed)
            if step is None:
                break
            if not self.missed(step[1]):
                return step
            current, goals_just_met = step[1], missed
        raise ValueError(self._explain_no_solution(current, end, goals_just_met))

    def _bracket_goals(self, start: float, end: float, goals: Sequence[Goal]) -> tuple[float, float] | None:
        """Return two close values between which `goals` begin to hold, or None if they never do."""
        for _ in range(ROUNDS):
            grid = self.line.grid(start, end)
            self.line.sweep(grid)
            k = next((k for k in range(1, len(grid)) if not self.missed(grid[k], goals)), None)
            if k is None:
                return None
            start, end = grid[k - 1 : k + 1]
            if self.line.is_close(start, end):
                break
        return start, end

    def _explain_no_solution(self, start: float, end: float, passed: Sequence[Goal]) -> str:
        line, name = self.line, self.line.field.name
        grid = [x for x in line.grid(start, end) if x in line.seen]
        missed = self.missed(start)
        never_met = [g for g in missed if all(self.missed(x, [g]) for x in grid)]
        ends = dict.fromkeys((start, end))
        failures = [
            f"{g.text} fails (it is {' and '.join(self._format_result(x, g) for x in ends)})"
            for g in never_met or missed
        ]
        span = " to ".join(map(line.text, ends))
        why = f", where {' and '.join(g.text for g in passed)} holds" if passed else ""
        what = " and ".join(failures) if never_met else " or ".join(failures)
        what += line.explain_infinite()
        return f"no {name} meets the target and the goals: at {name} = {span}{why}, {what}"

    def _format_result(self, value: float, goal: Goal) -> str:
        mean = self.line.mean(value, goal.column)
        text = "without a value" if math.isnan(mean) else self.line.text(value, goal.column)
        return f"{text} at {self.line.text(value)}"

    def _settle(self, before: float, value: float, between: tuple[float, float], end: float) -> Found:
        """Return the answer.

        For an integer, add repetitions until the intervals separate it from its neighbour.
        """
        line = self.line
        step = 1 if value > before else -1
        while True:
            pair = line.sweep([before, value])
            if line.model.exact or not line.whole:
                return Found(value, pair, self.goals, step)
            if self.missed(value):
                before, value = self._first(value, end)
                continue
            if not self.missed(before):
                if not between[0] <= before - step <= between[1]:
                    return Found(before, line.sweep([value, before]), self.goals, step)
                before, value = before - step, before
                continue
            open_goals = [g for g in self.goals if line.verdict(value, g) != "holds"]
            if not open_goals and any(line.verdict(before, g) == "fails" for g in self.goals):
                return Found(value, pair, self.goals, step)
            if line.reps >= REPS_MOST or pair.reps < line.reps:
                unclear_value, goal = (
                    (value, open_goals[0]) if open_goals else (before, self.missed(before)[0])
                )
                all_runs_agree = _goals.reps_to_prove(goal, pair, 1, pair.confidence, line.bounds) is not None
                caveat = (
                    f"{pair.reps} repetitions cannot tell whether {goal.text} holds at {line.field.name} = "
                    f"{line.text(unclear_value)}{'' if all_runs_agree else '; longer runs help'}"
                )
                return Found(value, pair, self.goals, step, caveat)
            line.reps = min(2 * line.reps, REPS_MOST)

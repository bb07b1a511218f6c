"""Goals such as ``latency_p99 < 200ms``, in the same syntax as the asserts of a what-if study.

Goals are decided like asserts, except that a column without a value misses every goal. A latency has no value
where no request succeeds, and a search has to move away from such points. Results are read with `unanswered`,
so a failed request counts as infinitely slow unless `bounds` accept it.
"""

from __future__ import annotations

import math
import operator
from collections.abc import Sequence
from typing import TYPE_CHECKING

import numpy as np

from distlab._base import intervals
from distlab._base.aliases import Array
from distlab._base.checks import short
from distlab._outputs import limits, unanswered
from distlab._studies.rare.advice import advise
from distlab._studies.whatif import assertion, rule
from distlab._studies.whatif.assertion import Assert as Goal
from distlab._studies.whatif.assertion import HasColumns

if TYPE_CHECKING:
    from distlab._inputs.model import Model
    from distlab._outputs.results import Sweep

Goals = str | Sequence[str] | None  # the argument `goals`
SIGNS = {"<": operator.lt, "<=": operator.le, ">": operator.gt, ">=": operator.ge}
SHAPE = 'a goal is a column, one of < <= > >=, and a limit, such as "latency_p99 < 200ms"'


def parse(model: HasColumns, goals: Goals) -> list[Goal]:
    """Parse the goals in a text or a list of texts. `model` may be a Space, a Model or a Sweep."""
    texts = [] if goals is None else [goals] if isinstance(goals, str) else goals
    if not isinstance(texts, (list, tuple)):
        raise TypeError(f"goals must be text or a list of texts, not {short(goals)}: {SHAPE}")
    for text in texts:
        match = assertion.TEXT.fullmatch(text) if isinstance(text, str) else None
        if not match or match[1] or assertion.AGAINST.fullmatch(match[4]):
            raise ValueError(f"{short(text)} cannot be read: {SHAPE}")
    return [assertion.parse(model, text, ()) for text in texts]


def met(goal: Goal, values: Array) -> Array:
    """Return a mask of the values that meet a goal."""
    return np.asarray(SIGNS[goal.sign](values, goal.limit))


def is_extreme(model: Model, column: str) -> bool:
    """Whether a column is the largest or the smallest value seen."""
    return model.column(column).kind in intervals.EXTREMES


def is_about_the_runs(model: Model, goal: Goal, result: Sequence[float] | None = None) -> bool:
    """Whether a goal is a claim about the runs that were made, and so needs no confidence interval.

    `result` is the value, low and high of its column, if known.
    """
    lowest_values = []
    # If all runs gave 0, the lower confidence limit can be negative even in a column that never is. So the
    # limit counts as evidence of negative values only if the value is not 0.
    if result is not None and result[0]:
        lowest_values = [result[0], result[1]]
    return rule.is_about_runs(
        goal, model.column(goal.column), model._range(goal.column), np.array(lowest_values)
    )


def decide(model: Model, goal: Goal, result: Sequence[float]) -> str:
    """Return "holds", "fails" or "undecided" for a goal, given the value, low and high of its column."""
    value = result[0]
    if math.isnan(value):
        return "fails"
    is_certain = model.exact or is_about_the_runs(model, goal, result)
    return assertion.position(goal, (value, value, value) if is_certain else result)


def result_at(goal: Goal, sweep: Sweep, point: int, bounds: unanswered.Bounds) -> list[float]:
    """Return [value, low, high] of the goal's column at one point of a sweep."""
    stats = unanswered.stats(sweep, goal.column, bounds)
    return [float(stats[name].flat[point]) for name in ("mean", "low", "high")]


def verdict(goal: Goal, sweep: Sweep, point: int, bounds: unanswered.Bounds) -> str:
    """Return "holds", "fails" or "undecided" for a goal at one point of a sweep."""
    return decide(sweep.model, goal, result_at(goal, sweep, point, bounds))


def reps_to_prove(
    goal: Goal, sweep: Sweep, point: int, confidence: float, bounds: unanswered.Bounds
) -> float | None:
    """Return the repetitions needed to prove a goal that all runs meet with the same value.

    The result is infinite if no number of runs would do. It is None if the runs differ, or the goal is
    decided.
    """
    at_all_points = unanswered.stats(sweep, goal.column, bounds, confidence)
    stats = {name: float(values.flat[point]) for name, values in at_all_points.items()}
    value = stats["mean"]
    low = stats["low"]
    high = stats["high"]
    if not (limits.all_agree(stats, sweep.model.column(goal.column)) and met(goal, np.array(value))):
        return None
    if decide(sweep.model, goal, (value, low, high)) != "undecided":
        return None
    within = sweep.model._range(goal.column)
    return float(rule.reps_for_bound(goal, (value, low, high), int(stats["n"]), within, confidence))


def unproven(model: Model, goal: Goal, runs: int, reps: float) -> str:
    """Return the sentence for a goal that all `runs` meet, but that only `reps` repetitions would prove."""
    remedy = f"reps={reps:.0f} would, if they all agree too" if reps < math.inf else "no number of runs would"
    sentence = f'All {runs} runs have the same value, which does not prove "{goal.text}"; {remedy}.'
    elsewhere = advise(model, [goal.column]) if reps >= rule.REPS_MANY else ""
    return f"{sentence} {elsewhere}." if elsewhere else sentence

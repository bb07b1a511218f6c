"""Goals such as ``latency_p99 < 200ms``, in the words of a what-if's asserts.

A column without a value misses every goal: that is the latency where no request succeeds.
"""

from __future__ import annotations

import math
import operator
from collections.abc import Sequence
from typing import TYPE_CHECKING

import numpy as np

from distlab._base.aliases import Array
from distlab._base.checks import short
from distlab._studies.whatif import assertion
from distlab._studies.whatif.assertion import Assert as Goal
from distlab._studies.whatif.assertion import HasColumns

if TYPE_CHECKING:
    from distlab._outputs.results import Sweep

Goals = str | Sequence[str] | None  # the argument `goals`
SIGNS = {"<": operator.lt, "<=": operator.le, ">": operator.gt, ">=": operator.ge}
SHAPE = 'a goal is a column, one of < <= > >=, and a limit, such as "latency_p99 < 200ms"'


def parse(model: HasColumns, goals: Goals) -> list[Goal]:
    """The goals in a text or a list of texts. model: a Space, a Model or a Sweep."""
    texts = [] if goals is None else [goals] if isinstance(goals, str) else goals
    if not isinstance(texts, (list, tuple)):
        raise TypeError(f"goals must be text or a list of texts, not {short(goals)}: {SHAPE}")
    for text in texts:
        found = assertion.TEXT.fullmatch(text) if isinstance(text, str) else None
        if not found or found[1] or assertion.AGAINST.fullmatch(found[4]):
            raise ValueError(f"{short(text)} cannot be read: {SHAPE}")
    return [assertion.parse(model, text, ()) for text in texts]


def met(goal: Goal, values: Array) -> Array:
    """Where values of its column meet a goal."""
    return np.asarray(SIGNS[goal.sign](values, goal.limit))


def verdict(goal: Goal, sweep: Sweep, point: int = 0) -> str:
    """By the interval of its column at one point of a sweep: holds, fails or undecided."""
    stats = sweep.stats(goal.column)
    mean, low, high = (float(stats[name].reshape(-1)[point]) for name in ("mean", "low", "high"))
    if math.isnan(mean):
        return "fails"
    return assertion.evaluate(goal, (mean, mean, mean) if sweep.model.exact else (mean, low, high))

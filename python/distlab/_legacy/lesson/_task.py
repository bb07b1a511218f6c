"""Exercises in the short form: a new case, a range for the answer, and goals that are simulated.

A goal is `(run, column, "<=" or ">=", limit, words)`: `run(answer, **task)` gives the parameters, and the
interval of the column over hidden repetitions has to keep the limit (a number, or the name of a value of the
task). While the limit lies inside it, more runs are made; an answer that stays undecided is not accepted.
The verdict says which goal is missed and in which direction, never by how much: a measured value would
let the reader find the answer by bisection. If the goal is not a column, `run` returns the number itself; it
gets the hidden `seed` if it asks for one. Of a maximum, the mean of the runs' maxima has to keep the limit.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from inspect import signature
from typing import TYPE_CHECKING, Any

import numpy as np

from distlab._base import notices, units
from distlab._base.intervals import EXTREMES

if TYPE_CHECKING:
    from distlab._outputs.results import Sweep
    from distlab._studies.whatif.assertion import Assert

Goal = tuple[Callable[..., Mapping[str, Any] | float], str, str, float | str, str]
SEEDS = 2**32
ROUNDS = (1, 4, 16)  # factors on the repetitions


def case(vary: Sequence[Mapping[str, Any]]) -> Callable[[np.random.Generator], dict[str, Any]]:
    """One of the given cases, the same for the same learner."""
    if not vary:
        raise ValueError("an exercise needs at least one case in vary")
    return lambda rng: dict(vary[int(rng.integers(len(vary)))])


def grader(
    goals: Sequence[Goal], between: tuple[float, float], unit: str, model: str | None, reps: int, whole: bool
) -> Callable[..., list[tuple[bool, str]]]:
    """Grade an answer by simulating every goal."""
    for _, column, sign, _, _ in goals:
        if sign not in ("<=", ">="):
            raise ValueError(f"the goal for {column} compares by {sign!r}: expected <= or >=")

    def grade(answer: float, seed: int, **task: object) -> list[tuple[bool, str]]:
        low, high = between
        if not low <= answer <= high or (whole and answer != round(answer)):
            kind = "a whole number " if whole else ""
            return [(False, f"an answer here is {kind}from {low:g} to {high:g} {unit}".rstrip())]
        value = int(answer) if whole else answer
        with notices.recording(silent=True):  # a warning would say how far off the answer is
            return [_check_goal(goal, value, seed, task, model, reps) for goal in goals]

    return grade


def _check_goal(
    goal: Goal, answer: float, seed: int, task: dict[str, Any], model: str | None, reps: int
) -> tuple[bool, str]:
    from distlab._engine.sweep import sweep
    from distlab._studies.space import goals

    run, column, sign, limit, words = goal
    made = run(answer, **task, **({"seed": seed % SEEDS} if "seed" in signature(run).parameters else {}))
    wanted = float(task[limit] if isinstance(limit, str) else limit)
    if isinstance(made, (int, float)):
        return _told(bool(goals.SIGNS[sign](made, wanted)), sign, wanted, words)
    params = dict(made)
    name = params.pop("model", model)
    if name is None:
        raise ValueError(
            "say which model is simulated: model= of the exercise, or 'model' in what run returns"
        )
    asked, first = goals.Goal(words, None, column, sign, "value", wanted), params.pop("reps", reps)
    for factor in ROUNDS:
        measured = sweep(name, **params, reps=factor * first, seed=seed % SEEDS, progress=False)
        if (verdict := _verdict(asked, measured)) != "undecided":
            return _told(verdict == "holds", sign, wanted, words)
    if goals.reps_to_prove(asked, measured, 0, measured.confidence):  # no answer could show a wider margin
        return True, f"{_told(True, sign, wanted, words)[1]}, in all {measured.reps} runs"
    doubt = f"{measured.reps} runs cannot tell it from {units.number(wanted)}"
    return False, f"{words}: undecided, because {doubt}; look for a wider margin"


def _verdict(asked: Assert, measured: Sweep) -> str:
    """By the rule of studies, but with the mean of the runs' maxima for a maximum."""
    from distlab._studies.space import goals
    from distlab._studies.whatif.assertion import position

    if measured.model.exact or measured.column(asked.column).kind not in EXTREMES:
        return goals.verdict(asked, measured)
    stats = measured.stats(asked.column, per_run=True)
    mean, low, high, se = (float(stats[name].flat[0]) for name in ("mean", "low", "high", "se"))
    if se == 0:  # all runs agree, and no number of them would bound a maximum
        low = high = mean
    return "fails" if np.isnan(mean) else position(asked, (mean, low, high))


def _told(ok: bool, sign: str, wanted: float, words: str) -> tuple[bool, str]:
    """The verdict on one goal, in words."""
    bound = "at most" if sign == "<=" else "at least"
    if ok:
        return True, f"{words}: {bound} {units.number(wanted)}, as asked"
    return False, f"{words}: {'more' if sign == '<=' else 'less'} than {units.number(wanted)}"

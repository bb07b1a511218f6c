"""What the points of sweeps say about goals, and which of them are held out."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

import numpy as np

from distlab._base.aliases import Array
from distlab._base.checks import short
from distlab._outputs import omitted, shared_points, unanswered, varied
from distlab._outputs.results import Sweep
from distlab._outputs.varied import Setting
from distlab._studies.space import cautions
from distlab._studies.space import goals as _goals
from distlab._studies.space.goals import Goal

HELD_OUT = 3  # every third point is held out
SEARCHED_MAX = 20_000  # at most this many points are used to find the boxes; all others are held out


class Outcomes(NamedTuple):
    """Whether each point of the sweeps met the goals. The last axis of each array runs over the points."""

    refused: Array  # every run ended with an error
    missed: Array  # (goals, points)
    no_value: Array  # (goals, points): the goal's column is NaN
    group: Array  # the same number for points that repeat one design point along further axes

    @property
    def fails(self) -> Array:
        """Where any goal is missed."""
        return np.asarray(self.missed.any(axis=0))


def check_sweeps(argument: object) -> list[Sweep]:
    """Return the argument of `failure_region` as sweeps that vary the same settings of one model."""
    sweeps = list(argument) if isinstance(argument, (list, tuple)) else [argument]
    valid = [sweep for sweep in sweeps if isinstance(sweep, Sweep)]
    if not valid or len(valid) < len(sweeps):
        raise TypeError(f"failure_region needs a Sweep, from dl.sample or dl.sweep, not {short(argument)}")
    if len({(sweep.model.name, *varied.names(sweep)) for sweep in valid}) > 1:
        raise ValueError("failure_region: the sweeps must vary the same settings of the same model")
    return valid


def settings_of(sweeps: Sequence[Sweep]) -> list[Setting]:
    """The settings that have more than one value."""
    all_settings = (varied.setting(sweeps, name) for name in varied.names(sweeps[0]))
    varying = [setting for setting in all_settings if (setting.values != setting.values[0]).any()]
    if not varying:
        raise ValueError("failure_region needs a sweep in which a setting has several values")
    return varying


def of(sweeps: Sequence[Sweep], goals: Sequence[Goal]) -> Outcomes:
    """The outcomes at all points of the sweeps, by the combined value of their repetitions."""
    parts, first = [], 0
    bounds = unanswered.find_bounds(goals)
    for sweep in sweeps:
        values = np.array([unanswered.values(sweep, goal.column, bounds) for goal in goals])
        refused = sweep.data.is_failed.all(axis=1)
        missed = ~np.array([_goals.met(goal, row) for goal, row in zip(goals, values, strict=True)])
        group = np.arange(sweep.points)
        if varied.of_design(sweep):
            group = np.unravel_index(group, sweep.shape)[sweep.dims.index(varied.POINT)]
        parts.append((refused, missed & ~refused, np.isnan(values) & ~refused, first + group))
        first += sweep.points
    return Outcomes(*(np.concatenate(column, axis=-1) for column in zip(*parts, strict=True)))


def without_copies(
    sweeps: Sequence[Sweep], settings: list[Setting], outcomes: Outcomes
) -> tuple[list[Setting], Outcomes]:
    """Drop the points that repeat a point of an earlier sweep. Return what remains."""
    original = shared_points.originals(sweeps)
    is_new = original == np.arange(original.size)
    if is_new.all():
        return settings, outcomes
    remaining = [setting._replace(values=setting.values[is_new]) for setting in settings]
    return remaining, Outcomes(*(column[..., is_new] for column in outcomes))


def note_failures(sweeps: Sequence[Sweep], goals: Sequence[Goal]) -> list[str]:
    """Return a note, in a list, if failed requests count as infinitely slow in a goal."""
    bounds = unanswered.find_bounds(goals)
    for goal in goals:
        if any(unanswered.failed_shares(sweep, goal.column, bounds) is not None for sweep in sweeps):
            advice = unanswered.advise(sweeps[0].model, goal.column)
            return [f"In {goal.column}, a failed request counts as infinitely slow; {advice}."]
    return []


def note_unsettled(sweeps: Sequence[Sweep], passing: Array) -> list[str]:
    """A sentence if points meet the goals before they have settled."""
    marks = [np.isin(np.arange(sweep.points), list(cautions.unsettled(sweep))) for sweep in sweeps]
    count = int((np.concatenate(marks) & passing).sum())
    subject = "1 passing point has" if count == 1 else f"{count} passing points have"
    return [f"{subject} not settled, and may fail in longer runs."] if count else []


def note_missing_values(sweep: Sweep, goals: Sequence[Goal], outcomes: Outcomes) -> list[str]:
    """Return a sentence for each column that has no value at some points, which count as failing."""
    sentences = []
    counts = dict(zip((goal.column for goal in goals), outcomes.no_value.sum(axis=1).tolist(), strict=True))
    for column, count in counts.items():
        if count:
            why = " (as when no request succeeds)" if omitted.left_out(sweep.model, column) else ""
            doc = "" if why else f" {column}: {sweep.column(column).doc}"
            where = "1 point, which counts" if count == 1 else f"{count} points, which count"
            sentences.append(f"{column} has no value{why} at {where} as failing.{doc}")
    return sentences


def held_out(outcomes: Outcomes, seed: int) -> Array:
    """Return a mask of the points to hold out for validation: a random third, stratified by failure.

    The points of one group are all held out or all kept.
    """
    usable = ~outcomes.refused
    rng = np.random.default_rng([seed, 0, 2])
    groups, group_index = np.unique(outcomes.group[usable], return_inverse=True)
    order = np.lexsort(
        (rng.random(len(groups)), np.bincount(group_index, outcomes.fails[usable], len(groups)))
    )
    is_held_out = np.zeros(len(groups), bool)
    is_held_out[order[1::HELD_OUT]] = True
    searched_groups_max = max(1, SEARCHED_MAX * len(groups) // max(1, len(group_index)))
    is_held_out[rng.permutation(np.flatnonzero(~is_held_out))[searched_groups_max:]] = True
    mask = np.zeros(len(usable), bool)
    mask[usable] = is_held_out[group_index]
    return mask

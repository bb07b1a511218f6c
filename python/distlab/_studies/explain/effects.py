"""Measure what each trial does to the columns of the answer, and tell effects from noise.

All trials have the same random numbers, so the differences of their runs are paired.
"""

from __future__ import annotations

import math
from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING, NamedTuple

import numpy as np

from distlab import _core
from distlab._base import units
from distlab._outputs.leading import INPUTS
from distlab._studies.explain.alternatives import SWITCHED_ON

if TYPE_CHECKING:
    from distlab._base.aliases import Array
    from distlab._base.descriptors import Column
    from distlab._outputs.results import Sweep
    from distlab._studies.explain.trials import Trial

CONFIDENCE = 0.99
SIZE_LEAST = 0.05  # a smaller relative change is not reported
SHARE_FLOOR = 0.02  # changes of a share are relative to at least this, unless the user asks for that share
WORK_LEAST = 0.2  # a trial that counts fewer cases than this share of the unchanged run has removed the load
VANISHED = 0.01  # a time that falls below this share of its value is gone
FLAT = 0.1  # an axis that changes a column by less has no effect to speak of
REVEALED = 0.25  # the least change along an axis for which a default is said to have hidden it
# The factor for a trial that overloads the system or breaks its assumptions, which moves any result.
BROKEN = 0.3
# The factor for a longer wait that only lengthens a time. A shorter one shows what the default costs.
LENGTHENED = 0.5
BREAKING_CODES = ("overload", "guarantee")


class Answer(NamedTuple):
    """A column of the answer, with its weight in the ranking."""

    column: Column
    weight: float
    share_floor: float = SHARE_FLOOR


class Effect(NamedTuple):
    """What a trial does to one column."""

    trial: Trial
    column: Column
    point: int | None  # the place among the chosen points; None: it compares the two ends of an axis
    before: float
    after: float
    score: float


def measure_change(before: Array, after: Array, answer: Answer) -> Array:
    """Return the size of changes from 0 to 1: their share of the larger value, or 0 for NaN.

    A share near 1 is judged by what it lacks, so that 0.999 and 0.99 are far apart.
    """
    with np.errstate(all="ignore"):
        gap = np.abs(after - before)
        scale = np.maximum(np.abs(before), np.abs(after))
        if units.is_share(answer.column) and np.all(np.nan_to_num(scale) <= 1):
            scale = np.maximum(np.minimum(scale, 1 - np.minimum(before, after)), answer.share_floor)
        size = np.where(np.isinf(gap), 1.0, gap / scale)
    return np.asarray(np.minimum(np.nan_to_num(size), 1.0))


def _exceeds_noise(differences: Array) -> bool:
    """Whether paired differences are too consistent for chance. A single one always passes."""
    known = differences[~np.isnan(differences)]
    if differences.size == 1 or np.isinf(known).any():
        return True
    if known.size < 2:
        return False
    # The signs alone decide where a few very large differences would defeat the t test.
    if abs(np.sign(known).sum()) == known.size and 0.5 ** (known.size - 1) <= 1 - CONFIDENCE:
        return True
    margin = _core.t_quantile((1 + CONFIDENCE) / 2, known.size - 1) * known.std(ddof=1) / np.sqrt(known.size)
    return bool(abs(known.mean()) > margin)


def _count_cases(sweep: Sweep) -> Array:
    """Return the work of each trial: the most cases, such as requests, that any of its metrics counts."""
    counts = [np.zeros(sweep.data.metrics.shape)]
    for metric in sweep.model.metrics:
        if metric.type == "histogram":
            counts.append(sweep.data.metrics[metric.name]["count"])
        elif metric.type == "ratio" and units.is_share(metric):
            counts.append(sweep.data.metrics[metric.name]["den"])
    return np.asarray(np.max(counts, axis=0).reshape(sweep.shape[0], -1).sum(axis=1))


def _find_unfinished(sweep: Sweep) -> Array:
    """Return whether each trial, including the unchanged one, has a run that failed."""
    return np.asarray(sweep.data.is_failed.reshape(sweep.shape[0], -1).any(axis=1))


def _find_unloaded(sweep: Sweep, trials: Sequence[Trial], columns: Sequence[Answer]) -> Array:
    """Return whether each trial has removed most of the load, or the cases that a column is about."""
    amounts = [_count_cases(sweep)]
    amounts += [sweep.mean(name).sum(axis=1) for name in INPUTS if name in sweep.model.columns]
    is_unloaded = np.any([amount < WORK_LEAST * amount[0] for amount in amounts], axis=0)
    is_zero = np.array([False, *(trial.alternative.value == 0 for trial in trials if trial.alternative)])
    for answer in columns:
        is_undefined = np.isnan(sweep.mean(answer.column.name)).all(axis=1)
        is_unloaded |= is_zero & is_undefined & ~is_undefined[0]
    return np.asarray(is_unloaded)


def _weigh_trials(sweep: Sweep, trials: Sequence[Trial], columns: Sequence[Answer]) -> Array:
    """Return the weight of each trial, including the unchanged one. It is 0 if the trial says nothing."""
    tried = [trial.alternative for trial in trials if trial.alternative]
    weights = np.array([0.0, *(alternative.weight for alternative in tried)])
    # If the system breaks without a mechanism that the user never asked for, that is worth knowing.
    is_forced = np.array([False, *(alternative.value is not None for alternative in tried)])
    for code, is_warned in sweep.data.warned_points().items():
        if code in BREAKING_CODES:
            by_trial = is_warned.reshape(sweep.shape)
            weights[is_forced & (by_trial & ~by_trial[0]).any(axis=1)] *= BROKEN
    weights[_find_unloaded(sweep, trials, columns) | _find_unfinished(sweep)] = 0
    return weights


def _is_trivial(trial: Trial, column: Column, before: float, after: float) -> bool:
    """Whether an effect only restates its cause.

    A throughput doubles with the arrival rate, and a time vanishes with the only delay that it consists of.
    A further mechanism that brings a column to 0 has mostly stopped the system.
    """
    assert trial.alternative is not None
    default, value = trial.alternative.default, trial.alternative.value
    if trial.alternative.weight <= SWITCHED_ON and after == 0:
        return True
    if value == 0 and default.field.unit == column.unit == "s":
        return abs(after) < VANISHED * abs(before)
    if default.is_load and isinstance(value, int | float) and isinstance(default.value, int | float):
        return math.isclose(after * default.value, before * value, rel_tol=SIZE_LEAST)
    return False


def _is_lengthened(trial: Trial, column: Column, before: float, after: float) -> bool:
    """Whether a time has grown because the trial has made another time longer."""
    assert trial.alternative is not None
    is_longer = trial.alternative.default.field.unit == "s" and trial.alternative.factor > 1
    return is_longer and column.unit == "s" and after > before


def _list_effects(
    sweep: Sweep, trials: Sequence[Trial], answer: Answer, weights: Array, *, along_axis: bool
) -> Iterator[Effect]:
    means = np.asarray(sweep.mean(answer.column.name), float)
    runs = _read_runs(sweep, answer.column.name)
    with np.errstate(invalid="ignore"):
        if along_axis:
            before, after = means[:, :1], means[:, -1:]
            differences = runs[:, -1:] - runs[:, :1]
        else:
            before, after = np.broadcast_to(means[0], means.shape), means
            differences = runs - runs[0]
    sizes = measure_change(before, after, answer)
    is_large = sizes >= (REVEALED if along_axis else SIZE_LEAST)
    for k, point in np.argwhere(is_large & (weights > 0)[:, None]).tolist():
        values = float(before[k, point]), float(after[k, point])
        is_trivial = not along_axis and _is_trivial(trials[k - 1], answer.column, *values)
        if _exceeds_noise(differences[k, point]) and not is_trivial:
            score = float(sizes[k, point] * weights[k] * answer.weight)
            if not along_axis and _is_lengthened(trials[k - 1], answer.column, *values):
                score *= LENGTHENED
            yield Effect(trials[k - 1], answer.column, None if along_axis else point, *values, score)


def _read_runs(sweep: Sweep, name: str) -> Array:
    """Return a column's value in each run, in the shape (trials, points, reps)."""
    if name in (sweep.array.dtype.names or ()):
        return np.asarray(sweep.array[name], float)
    return np.asarray(sweep._singles(name), float).reshape(*sweep.shape, sweep.reps)


def is_moved_by_axis(sweep: Sweep, answer: Answer) -> bool:
    """Whether a column differs between the two points of the unchanged trial as much as `hiding` requires."""
    means = np.asarray(sweep.mean(answer.column.name), float)[0]
    return bool(measure_change(means[0], means[-1], answer) >= REVEALED)


def rank_effects(
    sweep: Sweep, trials: Sequence[Trial], columns: Sequence[Answer], *, along_axis: bool = False
) -> list[Effect]:
    """Return the largest effect of each trial that has one, by falling score.

    `sweep` is what `Trials.run` has returned for `trials`. With `along_axis`, an effect is the change from
    the first point to the last within a trial. Otherwise it is the change from the unchanged trial.
    """
    weights = _weigh_trials(sweep, trials, columns)
    if along_axis:  # under overload or with a further mechanism, almost any axis has an effect
        weights[weights <= max(BROKEN, SWITCHED_ON)] = 0
    effects = [
        effect
        for answer in columns
        for effect in _list_effects(sweep, trials, answer, weights, along_axis=along_axis)
    ]
    largest: dict[int, Effect] = {}
    for effect in sorted(effects, key=lambda effect: -effect.score):
        largest.setdefault(id(effect.trial), effect)
    return list(largest.values())

"""Predictions of measurements by a fit that has not seen them."""

from __future__ import annotations

import numpy as np

from distlab._base.aliases import Array
from distlab._studies.fit import conditions
from distlab._studies.fit.local import Local, descend, solve
from distlab._studies.fit.noise import whitening
from distlab._studies.fit.problem import CENTRE, Problem, mean_of
from distlab._studies.fit.search import Search, search

FOLDS_MAX = 8
STRAIGHT = 0.1  # a refit that changes no value by more than this is read from the slopes


def cross_validate(found: Search) -> Array:
    """Each value as the fit without its fold predicts it; NaN if too few values would remain.

    A refit keeps the weights of the whole fit and chooses among the levels that it has examined. Those are
    near the answer, which the highest load often decides alone, so without that load the search starts anew.
    """
    assert found.walk is not None
    problem, data = found.problem, found.problem.observations
    top, out = conditions.highest(data), np.full(len(data), np.nan)
    others = [fold & ~top for fold in data.folds() if (fold & ~top).any()]
    count = min(len(others), FOLDS_MAX - int(top.any()))
    for fold in (top, *(np.any(others[k::count], axis=0) for k in range(count))):
        seen = ~fold & np.isfinite(found.best.mean)
        if not fold.any() or seen.sum() < len(problem.space):
            continue
        if fold is top and found.walk.held:
            point = search(Problem(problem.runner, data.only(seen), problem.reps)).best.point
            out[fold] = mean_of(problem.runs(point[None], problem.reps, CENTRE)[0])[fold]
        else:
            weights = whitening(found.noise.shape[np.ix_(seen, seen)]) @ np.eye(len(seen))[seen]
            out[fold] = _refit(found, weights)[fold]
    return problem.scale.back(out)


def _refit(found: Search, weights: Array) -> Array:
    """The model's values after a fit with these weights, at the best of the examined levels."""
    problem, axes = found.problem, found.problem.axes

    def step(local: Local) -> tuple[float, Array, Array, Local]:
        # A slight pull to the middle of the ranges makes a setting forget what only the fold has told.
        at, pull = axes.of(local.point), 0.3 * found.errors.size
        matrix = np.vstack([weights @ local.slopes, pull * np.eye(len(at))[:, local.free]])
        wanted = np.concatenate([weights @ problem.misses(local.mean), pull * (0.5 - at)])
        x = solve(matrix, wanted, at[local.free])
        moved = x - at[local.free]
        return float(np.square(matrix @ moved - wanted).sum()), x, local.slopes @ moved, local

    _, x, change, local = min(map(step, found.examined()), key=lambda one: one[0])
    if np.abs(change).max() <= STRAIGHT:
        return np.asarray(local.mean + change)
    return descend(problem, axes.moved(local.point, local.free, x), local.free, weights, found.offset).mean

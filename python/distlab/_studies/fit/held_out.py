"""Predictions of measurements by a fit that has not seen them."""

from __future__ import annotations

import numpy as np

from distlab._base.aliases import Array
from distlab._studies.fit.local import Local, descend, solve
from distlab._studies.fit.noise import whitening
from distlab._studies.fit.search import Search

FOLDS_MAX = 8
STRAIGHT = 0.1  # a refit that changes no value by more than this is read from the slopes


def merged(folds: list[Array], own: Array | None) -> list[Array]:
    """At most FOLDS_MAX folds. One that has the values `own` stays as it is."""
    if len(folds) <= FOLDS_MAX:
        return folds
    alone = [fold for fold in folds if own is not None and (fold & own).any()][:1]
    rest, count = [fold for fold in folds if not alone or fold is not alone[0]], FOLDS_MAX - len(alone)
    return [np.any(rest[k::count], axis=0) for k in range(count)] + alone


def cross_validate(found: Search, folds: list[Array]) -> Array:
    """Each value as the fit without its fold predicts it; NaN if too few values would remain."""
    problem = found.problem
    out = np.full(len(problem.measured), np.nan)
    for fold in folds:
        seen = ~fold & np.isfinite(found.best.mean)
        if seen.sum() >= len(problem.space):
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

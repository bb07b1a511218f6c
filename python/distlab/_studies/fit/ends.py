"""The ends of the intervals of a noisy series, tested with runs at these ends.

The noise of a series depends on the settings: if a queue recovers later, the values vary where they were
steady before. A recording can look unlikely by the noise at the estimate and be ordinary by the noise at the
truth. So each end moves outwards until the runs at that end reject it.
"""

from __future__ import annotations

import itertools

import numpy as np

from distlab._base.aliases import Array
from distlab._studies.fit.local import Local
from distlab._studies.fit.problem import AGAIN, deviations, mean_of
from distlab._studies.fit.search import Search

REACHES = 1.3 ** np.arange(7)  # half-widths of the interval at which an end is tested


def beyond(found: Search) -> list[Local]:
    """For each free factor and side, the last plausible point if it lies outside the interval."""
    best, weights = found.best, found.noise.weights
    if not found.problem.in_time or found.noise.silent or not best.slopes.any():
        return []
    estimates = np.linalg.pinv(weights @ best.slopes, rcond=1e-9) @ weights  # of each free coordinate
    covariance = estimates @ found.errors.covariance @ estimates.T
    ends = (
        _end(found, sign * estimates[k], sign * found.radius * covariance[k] / np.sqrt(covariance[k, k]))
        for k, sign in itertools.product(np.flatnonzero(np.diag(covariance) > 0), (-1, 1))
    )
    return [end for end in ends if end is not None]


def _end(found: Search, estimate: Array, step: Array) -> Local | None:
    """estimate: the weights of the values in a coordinate. step: to the end of its interval."""
    problem, best = found.problem, found.best
    assert best.deviations is not None

    def point(reach: float) -> Array:
        coordinates = problem.axes.of(best.point)[best.free] + reach * step
        return problem.axes.moved(best.point, best.free, np.clip(coordinates, 0, 1))

    def variance(of: Array) -> float:
        return float((of @ estimate).var(ddof=1) * (1 + 1 / len(of)))

    others = max(float(estimate @ found.errors.covariance @ estimate) - variance(best.deviations), 0)
    passed: list[tuple[float, float]] = []
    for reach in REACHES:
        runs = problem.runs(point(reach)[None], problem.reps, AGAIN)[0]
        miss = float(np.nan_to_num(mean_of(runs) - problem.measured) @ estimate)
        gap = miss / np.sqrt(variance(deviations(runs)) + others + 1e-300) - found.radius
        if gap > 0 and not passed:
            return None
        if gap > 0:
            reach = np.interp(0, [passed[-1][1], gap], [passed[-1][0], reach])
            break
        passed.append((reach, gap))
    return Local(point(reach), best.free, mean_of(runs), best.slopes)

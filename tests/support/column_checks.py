"""Compare a column of sweeps with its expected values, as the solutions of lessons do."""

from __future__ import annotations

import math
from collections.abc import Sequence
from typing import Any

import numpy as np
from numpy.typing import ArrayLike

from distlab._base import units
from distlab._base.intervals import EXTREMES
from distlab._outputs import merged
from distlab._outputs.results import Sweep
from distlab.lesson import Check, t_quantile
from distlab.lesson._grade import EXACT

LONG = 10.0  # seconds from which a time is not given in milliseconds
ERRORS = 1e-3  # probability that a correct simulator fails the check of a column


def check_column(name: str, expected: ArrayLike, sweeps: Sequence[Sweep], column: str) -> Check:
    """The mean of a column at every point of some sweeps against what is expected there.

    Few repetitions of skewed data exceed three standard errors far more often than 3 times in 1000. So the
    distance is Hall's transformation of t, which takes the skewness out, and the limit is that of Student's
    t, shared by all points.
    """
    if not sweeps or not all(hasattr(sweep, "stats") for sweep in sweeps):
        raise TypeError("a check with column= compares sweeps")
    found = [_moments(sweep, column, expected) for sweep in sweeps]
    wanted, mean, error, degrees = (np.concatenate(parts) for parts in zip(*found, strict=True))
    field = sweeps[0].column(column)
    if isinstance(expected, (int, float)) and expected == 0 and _counts(sweeps, column):
        total = sum(float(np.nansum(merged.singles(sweep, column))) for sweep in sweeps)
        return Check(name, 0, total, tolerance=0)
    look: dict[str, Any] = {"unit": units.field_unit(field), "scale": units.field_factor(field)}
    known = np.isfinite(wanted)
    if not known.any():
        raise ValueError(f"{column} has no closed form at any of these points")
    wanted, mean, error = wanted[known], mean[known], error[known]
    if look["unit"] == "ms" and np.abs(wanted).max() >= LONG:
        look = {"unit": "s", "scale": 1.0}
    if not error.any():  # counts of what never happens, exact models
        return Check(name, wanted, mean, tolerance=EXACT, **look)
    p = 1 - ERRORS / 2 / wanted.size
    return Check(name, wanted, mean, se=error, limit=t_quantile(p, float(degrees.min())), **look)


def _counts(sweeps: Sequence[Sweep], column: str) -> bool:
    """Whether the column is never negative, so that a mean of 0 requires every value to be 0."""
    return all(bool((np.nan_to_num(merged.singles(sweep, column)) >= 0).all()) for sweep in sweeps)


def _moments(sweep: Sweep, column: str, expected: ArrayLike) -> tuple[np.ndarray, ...]:
    """For each point: expected, mean, error for Hall's statistic, degrees of freedom."""
    rows = np.asarray(merged.singles(sweep, column), dtype=float)
    rows = rows.reshape(-1, rows.shape[-1]) if rows.ndim else rows.reshape(1, 1)
    per_run = sweep.column(column).kind in EXTREMES  # a closed form describes the mean of the runs' maxima
    mean = np.asarray(sweep.mean(column, per_run=per_run), dtype=float).reshape(-1)
    theory = sweep.theory(column) if isinstance(expected, str) else expected
    if isinstance(expected, str) and expected != "theory":
        raise ValueError(f"expected = {expected!r}: a number, one for each point, or 'theory'")
    wanted = np.broadcast_to(
        np.asarray(math.nan if theory is None else theory, float).reshape(-1), mean.shape
    )
    n = rows.shape[-1]
    if n < 2:
        return wanted, mean, np.zeros_like(mean), np.full(mean.shape, np.inf)
    spread = rows.std(axis=-1, ddof=1)
    with np.errstate(divide="ignore", invalid="ignore"):
        centred = rows - rows.mean(axis=-1, keepdims=True)
        skew = np.nan_to_num((centred**3).mean(axis=-1) / rows.std(axis=-1) ** 3)
        far = (mean - wanted) / spread
        hall = far + skew * far**2 / 3 + skew**2 * far**3 / 27 + skew / (6 * n)
        error = np.where(hall == 0, spread, np.abs((mean - wanted) / hall)) / math.sqrt(n)
    varies = spread > EXACT * np.abs(mean)  # equal results may differ in their last bit
    return wanted, mean, np.where(varies, error, 0.0), np.full(mean.shape, n - 1.0)

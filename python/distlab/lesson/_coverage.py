"""How often a confidence interval contains the true mean, in small samples of one sweep."""

from __future__ import annotations

import math
from collections.abc import Sequence
from typing import TYPE_CHECKING

import numpy as np

from distlab._base import intervals

if TYPE_CHECKING:
    from distlab._outputs.results import Sweep


def coverage(
    sweep: Sweep, column: str, runs: Sequence[int], truth: float | None = None
) -> tuple[np.ndarray, np.ndarray, np.ndarray]:
    """The share of 95 % intervals that hold the true mean (%), for each report size in `runs`.

    The repetitions of the sweep, which has a single point, are divided into reports. `truth` is the true mean
    in SI units; by default it is the closed form of the model. Returns the numbers of runs, the shares, and
    how far their own 95 % intervals reach below and above, as `dl.plots.lines` draws them.
    """
    rows = np.asarray(sweep.array[column], dtype=float)
    if rows.size != rows.shape[-1]:
        raise ValueError(f"coverage needs a sweep of a single point, not one over {', '.join(sweep.dims)}")
    rows = rows.reshape(-1)
    if truth is None:
        closed_form = sweep.theory(column)
        truth = math.nan if closed_form is None else float(np.asarray(closed_form).reshape(-1)[0])
    if not math.isfinite(truth):
        why = sweep.why_no_theory(column).flat[0]
        raise ValueError(f"{column} has no closed form here: give the true mean as truth=. {why}".strip())
    shares, error_bars, value_range = [], [], sweep.model._range(column)
    for size in runs:
        if not 2 <= size <= rows.size:
            raise ValueError(f"a report has 2 to {rows.size} runs, the repetitions of the sweep; got {size}")
        reports = rows[: rows.size // size * size].reshape(-1, size)
        estimates = (intervals.mean(report, value_range, 0.95) for report in reports)
        share = float(np.mean([estimate.low <= truth <= estimate.high for estimate in estimates]))
        low, high = _wilson_interval(share, len(reports))
        shares.append(100 * share)
        error_bars.append([100 * (share - low), 100 * (high - share)])
    return np.asarray(runs), np.array(shares), np.array(error_bars).T


def _wilson_interval(share: float, count: int, z: float = 1.96) -> tuple[float, float]:
    """The Wilson score interval: within 0 to 1, and of nonzero width even for a share of 0 or 1."""
    middle = (share + z * z / (2 * count)) / (1 + z * z / count)
    half = z / (1 + z * z / count) * math.sqrt(share * (1 - share) / count + z * z / (4 * count * count))
    return min(middle - half, share), max(middle + half, share)

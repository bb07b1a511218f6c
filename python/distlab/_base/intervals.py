"""Confidence intervals for NumPy arrays, computed by the C estimator in <distlab/estimator.h>."""

from __future__ import annotations

import math
from typing import NamedTuple

import numpy as np

from distlab import _core
from distlab._base.aliases import Array
from distlab._base.descriptors import Field

UNBOUNDED = 1e15  # a bound of a metric's range counts as infinite from this magnitude on
EXTREMES = ("maximum", "minimum")  # kinds of column that describe only the runs made, not a population
VARIATIONS = {None: 0, True: 1, False: 2}  # maps `Range.varies` to the C enum dlab_variation
MISSES_AN_UPSET, RANDOM_FAULTS = 4, 5  # values of dlab_variation


class Interval(NamedTuple):
    """An estimate, its limits, its standard error and the number of values behind it."""

    mean: float
    low: float
    high: float
    se: float
    n: int


class Range(NamedTuple):
    """The values that a column can have."""

    low: float = 0.0
    high: float = math.inf
    outcome: bool = False  # it is known to be 0 or 1 in each run
    # Whether runs can differ. None means unknown: they may differ even if all values seen are at one end of
    # the range.
    varies: bool | None = None
    is_mean: bool = False  # of a model's column, so the sides of a comparison may share a heavy tail


class Side(NamedTuple):
    """One of the two estimates in a comparison.

    If the estimate is a maximum, `interval` is computed from the maxima of the single runs.
    """

    value: float
    interval: tuple[float, float, float]
    influence: Array  # each run's contribution to the estimate's error; NaN for a missing run

    @classmethod
    def of(cls, packed: Array) -> Side:
        """Unpack an array of the form [value, centre, low, high, *influences]."""
        value, centre, low, high = packed[:4].tolist()
        return cls(value, (centre, low, high), packed[4:])


def range_of(metric: Field, part: str = "whole") -> Range:
    """The range of a column, from the description of its metric."""
    low, high = metric.min, metric.max
    if part == "se" or metric.choices:
        return Range(varies=False)
    is_mean = part != "quantile"
    if not low < high:
        return Range(-math.inf, is_mean=is_mean)
    outcome = (low, high) == (0, 1) and metric.type in ("bool", "int")
    low = low if low > -UNBOUNDED else -math.inf
    high = high if high < UNBOUNDED else math.inf
    return Range(low, high, outcome, is_mean=is_mean)


def _estimate(values: Array, within: Range, confidence: float) -> tuple[Interval, Array]:
    """Return the mean with its interval, and each run's influence.

    Undecided yes-or-no outcomes are left out.
    """
    values = np.ascontiguousarray(values, float)
    is_included = ~np.isnan(values)
    if not ((within.low, within.high) == (0, 1) and np.isin(values[is_included], (0, 1)).all()):
        is_included[:] = True
    influence = np.full(values.size, np.nan)
    core_range = (within.low, within.high, within.outcome, VARIATIONS[within.varies])
    statistics, influence[is_included] = _core.estimate_mean(values[is_included], core_range, confidence)
    return Interval(*statistics), influence


def mean(values: Array, within: Range, confidence: float) -> Interval:
    """The mean of independent values."""
    return _estimate(values, within, confidence)[0]


def side(values: Array, within: Range, confidence: float) -> Side:
    """Estimate the mean of independent values as one side of a comparison."""
    estimate, influence = _estimate(values, within, confidence)
    return Side(estimate.mean, estimate[:3], influence)


def between(
    what: str, a: Side, b: Side, within: Range, confidence: float, *, paired: bool = True
) -> Interval:
    """The "difference" b - a or the "ratio" b / a of two estimates.

    For maxima, the interval comes from the maxima of the single runs. It is widened to include the difference
    or ratio of the overall maxima.
    """
    sides = (a.interval, a.influence, b.interval, b.influence)
    core_range = (within.low, within.high, VARIATIONS[within.varies], within.is_mean)
    estimate = Interval(*_core.estimate_contrast(what == "ratio", *sides, paired, core_range, confidence))
    with np.errstate(divide="ignore", invalid="ignore"):
        value = float(np.divide(b.value, a.value) if what == "ratio" else np.subtract(b.value, a.value))
    # min() and max() return their first argument if it is NaN, so an undefined limit stays undefined.
    return estimate._replace(mean=value, low=min(estimate.low, value), high=max(estimate.high, value))


def contrast(
    what: str,
    a: Array,
    b: Array,
    within: Range,
    confidence: float,
    *,
    paired: bool = True,
    point: float | None = None,
) -> Interval:
    """Return the "difference" or the "ratio" of the means of two sets of values, with its interval.

    If `point` is given, it replaces the estimate, and the interval is shifted with it.
    """
    side_a = side(a, within, confidence)
    side_b = side(b, within, confidence)
    estimate = between(what, side_a, side_b, within, confidence, paired=paired)
    if point is None:
        return estimate
    shift = point - estimate.mean if math.isfinite(estimate.mean) else 0.0
    return estimate._replace(mean=point, low=estimate.low + shift, high=estimate.high + shift)

"""Confidence intervals over single runs that stay within what is possible.

Numbers get Student's t interval, paired or that of Welch, and ratios the delta method. An interval is cut at
the ends of the metric's range; the true value lies within the range, so no coverage is lost. Where the delta
method gives a negative ratio of non-negative values it has failed, and Fieller's interval takes its place.

Outcomes, which are 0 or 1 in each run, get Wilson's interval. Their differences and ratios combine the Wilson
limits of both sides: Newcombe's square-and-add method, and the same idea in Fieller's equation.
"""

from __future__ import annotations

import math
from typing import NamedTuple

import numpy as np

from distlab import _core
from distlab._base.descriptors import Field

ROUNDING = 1e-9  # by which a merged value can pass the end of its range


class Interval(NamedTuple):
    """An estimate, its limits, its standard error and the number of values behind it."""

    mean: float
    low: float
    high: float
    se: float
    n: int


class Range(NamedTuple):
    """The values that a column can have. outcome: it is known to be 0 or 1 in each run."""

    low: float = 0.0
    high: float = math.inf
    outcome: bool = False

    def has_outcomes(self, *samples: np.ndarray) -> bool:
        """Whether these values are outcomes: by declaration, or because a sample has 0 and 1 and no other."""
        if (self.low, self.high) != (0, 1):
            return False
        found = [set(np.unique(x[~np.isnan(x)]).tolist()) for x in samples]
        return all(values <= {0, 1} for values in found) and (self.outcome or {0, 1} in found)


def range_of(metric: Field, part: str = "whole") -> Range:
    """The range of a column, from the description of its metric."""
    low, high = metric.min, metric.max
    if part == "se" or metric.choices:
        return Range()
    if not low < high:
        return Range(-math.inf)
    return Range(float(low), float(high), (low, high) == (0, 1) and metric.type in ("bool", "int"))


def mean(values: np.ndarray, within: Range, confidence: float) -> Interval:
    """The mean of independent values."""
    values = np.ascontiguousarray(values, float)
    if within.has_outcomes(values):
        return _wilson(values, confidence)
    return _cut(Interval(*_core.mean_interval(values, confidence)), within.low, within.high)


def contrast(
    what: str, a: np.ndarray, b: np.ndarray, within: Range, confidence: float, *, paired: bool = True,
    point: float | None = None,
) -> Interval:  # fmt: skip
    """The "difference" b - a or the "ratio" b / a of two means.

    point: the estimate from merged values, such as quantiles of histograms; the interval is moved onto it.
    """
    a, b = np.ascontiguousarray(a, float), np.ascontiguousarray(b, float)
    if min(a.size, b.size) > 1 and within.has_outcomes(a, b):
        found = _of_outcomes(what, a, b, confidence, paired)
    elif what == "ratio":
        found = Interval(*(_core.ratio_interval(b, a, confidence) if paired else _delta(a, b, confidence)))
        if within.low >= 0 and found.low < 0:
            found = fieller(a, b, confidence, paired) or found
    else:
        found = Interval(*(_core.paired_interval(a, b, confidence) if paired else _welch(a, b, confidence)))
    if point is not None:
        shift = point - found.mean if math.isfinite(found.mean) else 0.0
        found = found._replace(mean=point, low=found.low + shift, high=found.high + shift)
    if what == "ratio":
        return _cut(found, 0.0, math.inf) if within.low >= 0 else found
    return _cut(found, within.low - within.high, within.high - within.low)


def fieller(a: np.ndarray, b: np.ndarray, confidence: float, paired: bool = True) -> Interval | None:
    """Fieller's interval of mean(b) / mean(a) for non-negative values; None if it has no upper limit.

    It holds the ratios r for which the t interval of b - r a contains 0.
    """
    n = min(a.size, b.size)
    if n < 2 or not a.mean() > 0:
        return None
    t = _core.t_quantile((1 + confidence) / 2, n - 1)
    half_a, half_b = (t * math.sqrt(x.var(ddof=1) / x.size) for x in (a, b))
    if not half_a < a.mean():
        return None
    shared = t * t * float(np.cov(a, b)[0, 1]) / n if paired else 0.0
    low, high = _roots(float(a.mean()), float(b.mean()), half_a, half_b, shared)
    usual = _core.ratio_interval(b, a, confidence) if paired else _delta(a, b, confidence)
    return Interval(usual[0], low, high, *usual[3:])


def _roots(a: float, b: float, half_a: float, half_b: float, shared: float) -> tuple[float, float]:
    """The ratios r at which (b - r a)^2 = half_b^2 - 2 r shared + r^2 half_a^2; the lower is at least 0."""
    square, linear, constant = a * a - half_a * half_a, a * b - shared, b * b - half_b * half_b
    root = linear + math.sqrt(max(linear * linear - square * constant, 0))
    return constant / root if constant > 0 and root > 0 else 0.0, root / square if square > 0 else math.inf


def _cut(found: Interval, least: float, most: float) -> Interval:
    if not least - ROUNDING <= found.mean <= most + ROUNDING:
        return found
    least, most = min(least, found.mean), max(most, found.mean)
    return found._replace(low=max(found.low, least), high=min(found.high, most))  # NaN stays


def _welch(a: np.ndarray, b: np.ndarray, confidence: float) -> Interval:
    change, n = b.mean() - a.mean(), min(a.size, b.size)
    if n < 2:
        return Interval(change, math.nan, math.nan, math.nan, n)
    va, vb = a.var(ddof=1) / a.size, b.var(ddof=1) / b.size
    se = np.sqrt(va + vb)
    if not se > 0:
        return Interval(change, change, change, se, n)
    df = (va + vb) ** 2 / (va**2 / (a.size - 1) + vb**2 / (b.size - 1))
    half = _core.t_quantile((1 + confidence) / 2, df) * se
    return Interval(change, change - half, change + half, se, n)


def _delta(a: np.ndarray, b: np.ndarray, confidence: float) -> Interval:
    """The ratio of independent means, with an interval by the delta method."""
    n = min(a.size, b.size)
    with np.errstate(divide="ignore", invalid="ignore"):
        ratio = b.mean() / a.mean()
    if n < 2 or not np.isfinite(ratio):
        return Interval(ratio, math.nan, math.nan, math.nan, n)
    _, low, high, se, _ = _welch(a * ratio, b, confidence)
    se, half = se / abs(a.mean()), (high - low) / 2 / abs(a.mean())
    return Interval(ratio, ratio - half, ratio + half, se, n)


def _wilson(outcomes: np.ndarray, confidence: float) -> Interval:
    decided = outcomes[~np.isnan(outcomes)]
    return Interval(*_core.proportion_interval(float(decided.sum()), decided.size, confidence))


def _of_outcomes(what: str, a: np.ndarray, b: np.ndarray, confidence: float, paired: bool) -> Interval:
    """Runs without an outcome are left out. The rest are no pairs unless the same runs are missing."""
    paired = paired and bool((np.isnan(a) == np.isnan(b)).all())
    a, b = a[~np.isnan(a)], b[~np.isnan(b)]
    if min(a.size, b.size) == 0 or (what == "ratio" and not a.any()):
        return Interval(math.nan, math.nan, math.nan, math.nan, min(a.size, b.size))
    x, y, rho = _wilson(a, confidence), _wilson(b, confidence), _correlation(a, b) if paired else 0.0
    down, up = (x.high - x.mean, y.mean - y.low), (x.mean - x.low, y.high - y.mean)
    if what == "ratio":
        low = _roots(x.mean, y.mean, *down, rho * math.prod(down))[0]
        high = _roots(x.mean, y.mean, *up, rho * math.prod(up))[1]
        usual = _core.ratio_interval(b, a, confidence) if paired else _delta(a, b, confidence)
        return Interval(y.mean / x.mean, low, high, *usual[3:])
    below, above = (math.sqrt(max(p * p + q * q - 2 * rho * p * q, 0)) for p, q in (down, up))
    change = y.mean - x.mean
    usual = _core.paired_interval(a, b, confidence) if paired else _welch(a, b, confidence)
    return Interval(change, change - below, change + above, *usual[3:])


def _correlation(a: np.ndarray, b: np.ndarray) -> float:
    """The phi coefficient of paired outcomes; a positive one with a continuity correction."""
    n, ones_a, ones_b = a.size, float(a.sum()), float(b.sum())
    margins, excess = ones_a * (n - ones_a) * ones_b * (n - ones_b), n * float(a @ b) - ones_a * ones_b
    return (max(excess - n / 2, 0) if excess > 0 else excess) / math.sqrt(margins) if margins else 0.0

"""Make distributions from measured samples or buckets, with an explicit assumption about the tail.

A measurement has an end: its largest sample, or the start of its last open bucket. The distribution beyond it
is an assumption, and the behaviour of queues depends on it. Every distribution made here therefore has a
Source: how many values were measured, which share lies beyond the end, and how that share was filled.

Values are assumed to be uniform within a bucket. The resulting piecewise linear distribution function is
represented by m equally likely values, its quantiles (i + 1/2) / m, so the probability of a quantile is exact
to 1 / (2 m).

Without an open bucket, the share of values beyond the largest one is 1 / (n + 1): the probability that the
next of n + 1 exchangeable values is the largest.
"""

from __future__ import annotations

import math
import re
from dataclasses import replace
from typing import Any

import numpy as np
from numpy.typing import ArrayLike

from distlab import _core
from distlab._base import units
from distlab._base.checks import integer, short, warn
from distlab._base.notices import Notice
from distlab._inputs.distribution import EMPIRICAL, SAMPLES_MAX, Distribution
from distlab._inputs.named_distributions import mixture, pareto
from distlab._inputs.source import ENOUGH, OFF_MUCH, Source, pretty, text_of

POINTS = 100_000
TAILS = 'tail must be "last", "pareto(alpha)" such as "pareto(1.5)", or "refuse"'


def unit_of(name: str | None) -> tuple[str | None, float]:
    """(SI unit, factor) for the unit of the numbers in a file."""
    for unit, table in (("s", units.TIME_UNITS), ("byte", units.SIZE_UNITS)):
        if name in table:
            return unit, table[name]
    if name in (None, "1"):
        return None, 1.0
    known = [*units.TIME_UNITS, *units.SIZE_UNITS]
    near = _core.nearest(name, known) if isinstance(name, str) else None
    hint = f"; did you mean {near!r}?" if near else ""
    raise ValueError(f"unit must be None or one of {', '.join(known)}, not {short(name)}{hint}")


def check_tail(tail: object) -> tuple[str, float | None]:
    """("last" | "refuse" | "pareto", alpha or None)."""
    if tail in ("last", "refuse"):
        return tail, None
    found = re.fullmatch(r"\s*pareto\(\s*(?:alpha\s*=\s*)?([0-9.eE+-]+)\s*\)\s*", str(tail))
    try:
        alpha = float(found[1]) if found else 0.0
    except ValueError:
        alpha = 0.0
    if not 0 < alpha < np.inf:
        raise ValueError(f"{TAILS}, not {short(tail)}")
    return "pareto", alpha


class Bins:
    """A histogram: lower edge, upper edge and count of each bucket, and the number of values above all of
    them."""

    def __init__(self, low: ArrayLike, high: ArrayLike, count: ArrayLike, beyond: float = 0.0) -> None:
        below, above, many = (np.asarray(v, np.float64) for v in (low, high, count))
        kept = many > 0
        self.low, self.high, self.count = below[kept], above[kept], many[kept]
        self.open = float(beyond)
        edges = above if beyond > 0 and above.size else self.high
        self.edge = float(edges[-1]) if edges.size else np.nan
        self.total = float(self.count.sum()) + self.open

    def values(self, points: int) -> np.ndarray:
        """Equally likely values that represent the closed buckets."""
        below = np.concatenate([[0.0], np.cumsum(self.count)])
        at = (np.arange(points) + 0.5) / points * below[-1]
        k = np.clip(np.searchsorted(below, at, side="right") - 1, 0, self.count.size - 1)
        inside = np.clip((at - below[k]) / self.count[k], 0.0, 1.0)
        return np.sort(self.low[k] + (self.high[k] - self.low[k]) * inside)


def from_bins(bins: Bins, about: dict[str, Any], tail: str, points: int) -> Distribution:
    """The Distribution of a measured histogram; about: reader, origin, unit and notes of its Source."""
    points = integer("points", points, 1, SAMPLES_MAX)
    kind, alpha = check_tail(tail)
    reader, told = about["reader"], about.pop("told", math.nan)
    if not bins.total > 0:
        raise ValueError(f"{reader}: {about['origin']}: the histogram is empty")
    if not bins.count.size:
        raise ValueError(
            f"{reader}: {about['origin']}: all values are in the open bucket, so their size is unknown"
        )
    is_open = bins.open > 0
    share = bins.open / bins.total if is_open else 1 / (bins.total + 1)
    count = about.pop("count", bins.total)
    source = Source(
        count=count,
        beyond=bins.edge,
        share=share,
        open=is_open,
        tail=_tail_text(kind, alpha),
        within="uniform inside each bucket",
        **about,
    )
    _check_source(source, kind)
    body = Bins(bins.low, bins.high, bins.count)
    if kind == "last" and is_open:
        low, high = np.append(bins.low, bins.edge), np.append(bins.high, bins.edge)
        body = Bins(low, high, np.append(bins.count, bins.open))
    dist = _filled(body.values(points), source, alpha)
    return dist if math.isnan(told) else _weighed(dist, source, told)


def _weighed(dist: Distribution, s: Source, told: float) -> Distribution:
    """Compare the mean of the distribution with the recorded one, which does not depend on the buckets."""
    off = dist.mean / told - 1 if told else 0.0
    text = f"the recorded mean is {pretty(told, s.unit)}"
    if abs(off) > OFF_MUCH:
        text += (
            f", but that of the distribution is {pretty(dist.mean, s.unit)} ({100 * off:+.2g} %), because "
        )
        text += "the buckets are too coarse or the tail does not fit"
        warn(Notice("input", f"{s.reader}: {s.origin}: {text}", ("tail",)))
    return named(dist, replace(s, notes=(*s.notes, text), mean_off=off))


def from_values(values: np.ndarray, about: dict[str, Any], tail: str) -> Distribution:
    """The Distribution of single measured values."""
    kind, alpha = check_tail(tail)
    values = np.sort(values)
    source = Source(
        count=values.size,
        beyond=float(values[-1]),
        share=1 / (values.size + 1),
        open=False,
        tail=_tail_text(kind, alpha),
        within="single values, no buckets",
        **about,
    )
    _check_source(source, kind)
    return _filled(values, source, alpha)


def _tail_text(kind: str, alpha: float | None) -> str:
    return f"pareto({alpha:g})" if kind == "pareto" else "last"


def _check_source(source: Source, kind: str) -> None:
    if kind == "refuse" and source.serious:
        few = "" if source.open else f", and p99.9 needs at least {ENOUGH}"
        text = source.unmeasured
        raise ValueError(f'{source.reader}: {source.origin}: {text}{few}; tail="refuse" does not allow this')
    if source.serious:
        warn(Notice("input", f"{source.reader}: {source.origin}: {source.sentence}", ("tail",)))


def _filled(values: np.ndarray, source: Source, alpha: float | None) -> Distribution:
    """A distribution of equally likely values, with a Pareto tail above them if alpha is given."""
    values.setflags(write=False)
    record = np.zeros((), _core.DISTRIBUTION_DTYPE)
    record["kind"], record["count"] = EMPIRICAL, values.size
    body = Distribution(record, (values,), unit=source.unit)
    if alpha is None:
        return named(body, source)
    if not source.beyond > 0:
        raise ValueError(
            f"{source.reader}: a Pareto tail needs a positive largest value, not {source.beyond:g}"
        )
    tail = pareto(alpha, source.beyond, unit=source.unit)
    return named(mixture((1 - source.share, body), (source.share, tail)), source)


def named(dist: Distribution, source: Source) -> Distribution:
    """The distribution with its source, and a text that names it."""
    return Distribution(dist.record, dist._pool, text_of(source, dist.mean), source.unit, source)


def scaled(dist: Distribution, factor: float) -> Distribution:
    """The measured distribution with every draw multiplied by a positive factor."""
    if dist.source is None:
        raise ValueError(f"only a distribution from measured data can be multiplied, not {short(dist)}")
    return dist * factor

"""Histograms of Prometheus: cumulative `le` buckets, counters that can be reset, and quantiles of summaries.

A histogram is the series name_bucket with the label le, name_sum and name_count. The counts can be fractions,
because rates and sums of rates have the same form; rounding can make such a count smaller than the one before
it by its last bits, which is no decrease (Prometheus itself tolerates it in histogram_quantile).

The increase of a series between two scrapes is the difference of its counters. If a counter is lower than
before, it was reset by a restart; the later value is then the increase since the restart, a lower bound.
"""

from __future__ import annotations

import math
from collections.abc import Mapping
from typing import Any

import numpy as np

from distlab._base.checks import nearest, short, warn
from distlab._readers.header import EmptyError
from distlab._samples import percentiles
from distlab._samples.exposition import Exposition
from distlab._samples.measured import Bins, unit_of

ROUNDING = 1e-9  # relative
UNITS = {
    "seconds": "s", "milliseconds": "ms", "microseconds": "us", "nanoseconds": "ns", "bytes": "byte",
    "ms": "ms", "msec": "ms", "millis": "ms", "us": "us", "usec": "us", "micros": "us", "ns": "ns",
    "nanos": "ns", "sec": "s", "secs": "s", "kilobytes": "kB", "kibibytes": "KiB", "megabytes": "MB",
    "mebibytes": "MiB", "s": "s", "minutes": "min", "hours": "h",
}  # fmt: skip
KINDS = {"total", "histogram", "hist", "summary", "distribution"}  # last words that are no unit


class Series:
    """The buckets of one series (labels without le): {edge: (count, where)}, its quantiles, sum and count."""

    def __init__(self) -> None:
        self.buckets: dict[float, tuple[float, str]] = {}
        self.quantiles: dict[float, float] = {}
        self.sum = self.count = math.nan


def number(text: str, where: str) -> float:
    """A number as Prometheus writes it."""
    try:
        return float(text)
    except ValueError:
        raise ValueError(f"{where}: {short(text)} is not a number") from None


def read(
    source: object, metric: str, labels: Mapping[str, str], what: str, latest: bool
) -> tuple[dict[frozenset[tuple[str, str]], Series], Exposition]:
    """The matching series as a dict {labels without le: Series}, and the source."""
    text = Exposition(source, what)
    out: dict[frozenset[tuple[str, str]], Series] = {}
    values: dict[str, set[str]] = {}
    for name, given, value, where in text.samples(metric, latest):
        for label, told in given.items():
            values.setdefault(label, set()).add(told)
        if all(given.get(k) == v for k, v in labels.items()):
            part = name.removeprefix(metric) or ("_bucket" if "le" in given else "")
            _keep(out, given, part, number(value, where), where)
    if not any(series.buckets or series.quantiles for series in out.values()):
        error = ValueError if text.text.strip() else EmptyError
        raise error(_none(text.name, metric, labels, text.histograms, values))
    return out, text


def _keep(
    out: dict[frozenset[tuple[str, str]], Series], given: dict[str, Any], part: str, value: float, where: str
) -> None:
    edge, quantile = given.pop("le", None), given.pop("quantile", None)
    series = out.setdefault(frozenset(given.items()), Series())
    if part == "_bucket":
        if edge is None:
            raise ValueError(f"{where}: this bucket has no label le")
        edge = number(edge, f"{where}: le")
        if not 0 <= value < math.inf or math.isnan(edge):
            raise ValueError(f"{where}: the count of a bucket must not be negative: {value:g} at le={edge:g}")
        if edge in series.buckets:
            first = series.buckets[edge][1].rpartition(": ")[2]
            raise ValueError(
                f"{where}: the bucket le={edge:g} appears twice, first in {first}; "
                "pass two scrapes as two texts"
            )
        series.buckets[edge] = (value, where)
    elif quantile is not None:
        series.quantiles[number(quantile, f"{where}: quantile")] = value
    elif part == "_sum":
        series.sum = value
    elif part == "_count":
        series.count = value


def _none(
    name: str, metric: str, labels: Mapping[str, str], seen: set[str], values: dict[str, set[str]]
) -> str:
    if metric in seen:
        for key, value in labels.items():
            if key not in values:
                near = nearest(key, values)
                hint = f"; did you mean {near!r}?" if near else ""
                return f"{name}: {metric} has no label {key}{hint} (labels: {', '.join(sorted(values))})"
            if value not in values[key]:
                some = ", ".join(sorted(values[key])[:8])
                return f"{name}: no series of {metric} has {key}={value!r} (values: {some})"
        return f"{name}: no series of {metric} has all the labels {labels}"
    near = nearest(metric, seen)
    hint = f"; did you mean {near!r}?" if near else ""
    some = ", ".join(sorted(seen)[:8]) or "none"
    return f"{name}: there is no histogram {metric}{hint} (histograms: {some})"


def _checked(series: Series, metric: str) -> tuple[np.ndarray, np.ndarray]:
    """The edges and counts of one series; the bucket +Inf must exist and the counts must not decrease."""
    edges = np.array(sorted(series.buckets))
    if not np.isposinf(edges[-1]):
        raise ValueError(f'{series.buckets[edges[-1]][1]}: {metric} has no bucket le="+Inf"')
    counts = np.array([series.buckets[e][0] for e in edges])
    falls = np.flatnonzero(np.diff(counts) < -ROUNDING * counts[:-1])
    if falls.size:
        edge = edges[falls[0] + 1]
        raise ValueError(
            f"{series.buckets[edge][1]}: the buckets of {metric} must be cumulative, but "
            f"le={edge:g} has {counts[falls[0] + 1]:g} values, less than the {counts[falls[0]]:g} before it"
        )
    if not math.isnan(series.count) and not math.isclose(series.count, counts[-1], rel_tol=ROUNDING):
        raise ValueError(
            f"{series.buckets[edges[-1]][1]}: {metric}_count is {series.count:g}, but the count of "
            f"le=+Inf is {counts[-1]:g}"
        )
    return edges, np.maximum.accumulate(counts)


def bins(
    source: object, metric: str, labels: Mapping[str, str], since: object, unit: str | None
) -> tuple[Bins, dict[str, Any]]:
    """(Bins, about) of the histogram, summed over the matching series, minus the counts of `since`."""
    metric = metric.removesuffix("_bucket")
    now, text = read(source, metric, labels, "the source", since is not None)
    before = read(since, metric, labels, "since", True)[0] if since is not None else {}
    name, unit = text.name, _unit(metric, unit, text.unit)
    if not any(series.buckets for series in now.values()):
        for note in text.notes:
            warn(f"from_prometheus: {name}: quantiles cannot be added, so this is {note}")
        return _summary(now, name, metric, unit, since)
    shared: Any = None
    total: Any = 0.0
    sums, resets = 0.0, 0
    for key, series in now.items():
        if not series.buckets:
            continue
        edges, counts = _checked(series, metric)
        if shared is not None and not np.array_equal(edges, shared):
            raise ValueError(f"{name}: the series of {metric} have different buckets; select one with labels")
        shared, value = edges, series.sum
        if key in before and before[key].buckets:
            old_edges, old = _checked(before[key], metric)
            if not np.array_equal(old_edges, edges):
                raise ValueError(f"{name}: the buckets of {metric} differ from those of the earlier scrape")
            reset = bool((counts < old * (1 - ROUNDING)).any())
            resets += reset
            counts = counts if reset else counts - old
            value = value if reset else value - before[key].sum
            if (np.diff(counts) < -ROUNDING * (old[-1] + counts[-1])).any():
                raise ValueError(
                    f"{name}: the counts of {metric} are lower than in since; are the two scrapes swapped?"
                )
        total, sums = total + np.maximum.accumulate(np.maximum(counts, 0.0)), sums + value
    if resets:
        warn(
            f"from_prometheus: {resets} series were reset between the scrapes; "
            "only the values since the reset are counted"
        )
    made, about = _result(
        name, metric, labels, unit, shared, np.asarray(total), sums, len(now), since, resets
    )
    return made, about | {"notes": (*text.notes, *about["notes"])}


def _result(
    name: str,
    metric: str,
    labels: Mapping[str, str],
    unit: str | None,
    edges: np.ndarray,
    total: np.ndarray,
    sums: float,
    many: int,
    since: object,
    resets: int,
) -> tuple[Bins, dict[str, Any]]:
    si, factor = unit_of(unit)
    counts = np.diff(total, prepend=0.0)
    finite = edges[:-1] * factor
    if not finite.size:
        raise ValueError(f"{name}: {metric} has only the bucket +Inf, so the size of its values is unknown")
    low = np.concatenate([[min(0.0, finite[0])], finite[:-1]])
    made = Bins(low, finite, counts[:-1], counts[-1])
    notes = [f"{many} series added"] if many > 1 else []
    notes += ["increase between two scrapes"] if since is not None else []
    notes += [f"{resets} series reset between the scrapes"] if resets else []
    told = sums * factor / total[-1] if total[-1] > 0 else math.nan
    wanted = ",".join(f'{k}="{v}"' for k, v in labels.items())
    origin = f"{name}, {metric}" + (f"{{{wanted}}}" if wanted else "")
    return made, {
        "reader": "from_prometheus",
        "origin": origin,
        "unit": si,
        "notes": tuple(notes),
        "told": told,
    }


def _unit(metric: str, unit: str | None, told: str | None) -> str | None:
    """The unit of the edges: the given one, or what the source or the name of the metric says."""
    if unit is not None:
        return None if unit == "1" else unit
    words = metric.replace(".", "_").lower().split("_")
    words = words[:-1] if words[-1] in KINDS else words
    found = UNITS.get(told or "") or (UNITS.get(words[-1]) if len(words) > 1 else None)
    if found is None:
        raise ValueError(
            f"nothing tells the unit of {metric}; "
            'pass unit="ms" or another unit, or unit="1" for plain numbers'
        )
    return found


def _summary(
    now: dict[frozenset[tuple[str, str]], Series], name: str, metric: str, unit: str | None, since: object
) -> tuple[Bins, dict[str, Any]]:
    """The histogram that the quantiles of a summary describe."""
    if len(now) > 1 or since is not None:
        more = "subtracted" if since is not None else "added; select one series with labels"
        raise ValueError(f"{name}: {metric} is a summary, and its quantiles cannot be {more}")
    series = next(iter(now.values()))
    known = {100 * q: value for q, value in series.quantiles.items() if not math.isnan(value)}
    if not known:
        raise ValueError(f"{name}: the quantiles of {metric} have no values")
    mean = series.sum / series.count if series.count > 0 else math.nan
    about = {"reader": "from_prometheus", "origin": f"{name}, {metric}"}
    return percentiles.bins(known, series.count, mean, unit, about)

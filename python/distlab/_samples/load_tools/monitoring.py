"""Reads a load test from the server's monitoring: a Prometheus range query, or a Grafana panel's export."""

from __future__ import annotations

import re
from typing import Any

import numpy as np

from distlab._base.aliases import Array
from distlab._base.checks import warn
from distlab._readers import amounts, frames, sheet
from distlab._samples import prometheus, ranges
from distlab._samples.exposition import Exposition
from distlab._samples.load_tools.cells import Cells
from distlab._samples.load_tools.timeline import MEAN, Timeline, ratio

QUERY_RESPONSE = re.compile(r'\s*\{[^\[]*"(resultType"\s*:|result"\s*:\s*\[\s*\{\s*"(metric|values?)")')
MEASURED = re.compile(r"(?i)rate|latency|mean|\bp\d\d")
QUERY = "sum by (le) (rate(NAME_bucket[1m]))"
WINDOW_NOTE = "A rate mixes the loads within its window, so each load must last for several windows."


def of_prometheus(source: Any, unit: amounts.Unit | None) -> Timeline:
    """Read a range query of one histogram's buckets, and perhaps its sum, into a timeline.

    `unit` is the unit of the bucket edges, unless the metric's name states one.
    """
    response = Exposition(source, "the source")
    name, results = response.name, response.results()
    labels = [
        result.get("metric") if isinstance(result, dict) and "values" in result else None
        for result in results
    ]
    buckets = {
        k: series_labels
        for k, series_labels in enumerate(labels)
        if isinstance(series_labels, dict) and "le" in series_labels
    }
    metrics = {
        str(series_labels.get("__name__", "")).removesuffix("_bucket") for series_labels in buckets.values()
    }
    if len(metrics) != 1:
        raise ValueError(
            f"{name}: this is an answer of Prometheus, but only a range of one histogram tells both load and "
            f"latency; ask /api/v1/query_range for {QUERY}"
        )
    metric, steps = metrics.pop(), ranges.read(results, name)
    name_unit = amounts.unit_of(prometheus.UNITS.get(metric.rpartition("_")[2], "?"))
    if name_unit and name_unit.si != "s":
        raise ValueError(f"{name}: expected a histogram of latencies, got {metric}")
    bucket_unit = name_unit or unit or amounts.Unit("s", "s", 1.0)
    all_edges = np.array(
        [prometheus.number(str(series_labels["le"]), f"{name}: le") for series_labels in buckets.values()]
    )
    edges, sizes = np.unique(all_edges, return_counts=True)
    if len(edges) < 2 or np.ptp(sizes) or edges[-1] != np.inf or edges[0] < 0 or (steps.amounts < 0).any():
        raise ValueError(f'{name}: expected the same buckets up to le="+Inf" in all series, as from {QUERY}')
    rows = np.array(list(buckets))
    counts = np.maximum.accumulate([steps.amounts[rows[all_edges == edge]].sum(axis=0) for edge in edges]).T
    sums = [
        k
        for k, series_labels in enumerate(labels)
        if series_labels and series_labels.get("__name__") == f"{metric}_sum"
    ]
    values = {MEAN: ratio(steps.amounts[sums].sum(axis=0) * bucket_unit.size, counts[:, -1])} if sums else {}
    test = Timeline(
        name, "a range of Prometheus", steps.end - steps.width, steps.width, counts[:, -1], values
    )
    test.buckets, test.smoothed = (edges * bucket_unit.size, counts), not steps.counters
    test.replies = test.count  # a histogram counts a request when it ends
    test.notes = [f"It has {steps.text}. Percentiles are interpolated within the buckets."]
    test.notes += [f"{sizes[0]} series are added, and all count as successes."] if sizes[0] > 1 else []
    test.notes += [] if steps.counters else [WINDOW_NOTE]
    if steps.doubt:
        warn(f"{name}: {steps.text}. To be sure of the load, ask for the counters themselves, NAME_bucket")
    if not name_unit:
        test.notes.append(
            f"The buckets are read in {bucket_unit.text}" + ("." if unit else "; otherwise give unit.")
        )
    return test


def of_rows(name: str, end: Array, rate: Array, users: Array | None, values: dict[str, Array]) -> Timeline:
    """Build a timeline from dashboard rows, each of which covers the interval that ends at its time."""
    time, rows = np.unique(end, return_index=True)
    if len(time) < max(len(end), 2):
        raise ValueError(f"{name}: expected one row for each time, and at least two")
    has_rate = ~np.isnan(rate[rows])
    width = np.full(has_rate.sum(), np.median(np.diff(time)))
    time, rows = time[has_rate], rows[has_rate]
    kept_values = {key: np.asarray(column[rows]) for key, column in values.items()}
    count = np.maximum(rate[rows], 0) * width
    test = Timeline(name, "a table over time", time - width, width, count, kept_values, smoothed=True)
    for key in ("throughput", "goodput"):
        if key in kept_values:
            test.replies = kept_values[key] * width
    test.users = None if users is None else np.nan_to_num(users[rows])
    test.notes = [] if has_rate.all() else [f"Rows without a rate are left out ({(~has_rate).sum()})."]
    return test


def of_panel(source: Any) -> Timeline | None:
    """Read Grafana's CSV into a timeline; return None unless its units show one rate and one mean latency."""
    table = sheet.read(source, lambda title: title.lower() == "time")
    columns_by_unit: dict[str, list[tuple[str, Array]]] = {"1/s": [], "s": []}
    for title, cells in zip(table.titles[1:], table.columns[1:], strict=True):
        if not amounts.has_numbers(cells):
            continue
        numbers, cell_units = amounts.of_cells(cells, table.lines, title, (table.name, "line"), None)
        unit = amounts.split(title)[1] or next(iter(cell_units.values()), None)
        if unit and (unit.si == "1/s" or (unit.si == "s" and re.search("(?i)mean|avg|average", title))):
            columns_by_unit[unit.si].append(
                (title, numbers * [cell_units.get(k, unit).size for k in range(len(numbers))])
            )
    if any(len(columns) != 1 for columns in columns_by_unit.values()):
        if all(map(MEASURED.search, table.titles[1:])):
            raise ValueError(
                f"{table.name}: without a number of users, a table over time needs one request rate and one "
                "mean latency, with units in their cells or titles: 'rate (1/s)', 'mean (ms)'"
            )
        return None
    times = frames.column_of(table.lines, map(str, table.columns[0])).to_frame("time")
    end = Cells(table.name).append(times).finish().pop_seconds("time")
    (load, rate), (latency, mean) = columns_by_unit["1/s"][0], columns_by_unit["s"][0]
    test = of_rows(table.name, end, rate, None, {MEAN: mean})
    test.notes += [f"Only the columns {load!r} and {latency!r} are used."]
    return test

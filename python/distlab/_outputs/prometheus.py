"""The metrics of a run in the text format of Prometheus, version 0.0.4 ("Exposition formats")."""

from __future__ import annotations

import math
import os
import re
from collections.abc import Iterator, Mapping
from typing import TYPE_CHECKING

import numpy as np

from distlab._base.descriptors import Column
from distlab._base.files import METRICS, write_text

if TYPE_CHECKING:
    from distlab._outputs.run import Run


Labels = dict[str, str]

UNITS = {"s": "_seconds", "byte": "_bytes", "1/s": "_per_second", "byte/s": "_bytes_per_second"}
LABEL = re.compile(r"(?!__)[a-zA-Z_][a-zA-Z0-9_]*")
# `promtool check metrics` rejects a name that contains a metric type, or that ends in a suffix reserved for
# histograms and counters. An "s" is appended to such a word.
RESERVED = re.compile(r"_(counter|gauge|histogram)(?=_|$)|_(count|sum|bucket|total)$")
# The same bounds in every run, so that histograms of different runs can be added.
SECONDS = [float(f"{digits}e{power}") for power in range(-6, 5) for digits in (1, 2.5, 5)]
NUMBERS = [0.0, *(float(f"{digits}e{power}") for power in range(10) for digits in (1, 2, 5))]


def to_prometheus(run: Run, path: str | os.PathLike[str] | None, labels: Mapping[str, object] | None) -> str:
    """Return the text, which is also written to `path` if there is one; see Run.to_prometheus."""
    common = {"model": run.model.name} | _check_labels(labels)
    text = "".join([*_format_metrics(run, common), *_format_tables(run, common)])
    if path is not None:
        write_text(path, [text], METRICS)
    return text


def _check_labels(labels: Mapping[str, object] | None) -> Labels:
    if labels is not None and not isinstance(labels, Mapping):
        raise TypeError(f"labels must be a dict of names and values, not {type(labels).__name__}")
    for name in labels or {}:
        if not isinstance(name, str) or not LABEL.fullmatch(name):
            raise ValueError(
                f"a label name has letters, digits and _, and no digit or __ in front; got {name!r}"
            )
    return {name: str(value) for name, value in (labels or {}).items()}


def _add_label(labels: Labels, name: str, value: str) -> Labels:
    if name in labels:
        raise ValueError(f"the export uses the label {name!r} itself; choose another name")
    return labels | {name: value}


def _escape_text(text: str) -> str:
    return text.replace("\\", "\\\\").replace("\n", "\\n")


def _format_header(name: str, kind: str, doc: str | None) -> str:
    return f"# HELP {name} {_escape_text(doc or name)}\n# TYPE {name} {kind}\n"


def _format_number(value: float) -> str:
    return {"nan": "NaN", "inf": "+Inf", "-inf": "-Inf"}.get(text := repr(float(value)), text)


def _format_sample(name: str, labels: Labels, value: float) -> str:
    pairs = ",".join(
        '{}="{}"'.format(key, _escape_text(text).replace('"', '\\"')) for key, text in labels.items()
    )
    return f"{name}{{{pairs}}} {_format_number(value)}\n"


def _make_metric_name(prefix: str, name: str, unit: str | None) -> str:
    # Escape non-ASCII letters, which can occur in the name of a policy's counter.
    name = re.sub(r"[^\0-\x7f]", lambda letter: f"_{ord(letter[0]):x}_", name)
    ending = UNITS.get(unit or "", "")
    full_name = f"{prefix}_{name}" if f"_{name}".endswith(ending) else f"{prefix}_{name}{ending}"
    return RESERVED.sub(r"\g<0>s", full_name)


def _format_metrics(run: Run, labels: Labels) -> Iterator[str]:
    histograms = {column.metric for column in run.model.columns if column.part == "quantile"}
    for column in run.model.columns:
        value = run[column.name]
        if column.metric in histograms:
            if column.part == "mean":
                yield from _format_histogram(run, column, labels)
            continue
        name = _make_metric_name("distlab", column.name, column.unit)
        yield _format_header(name, "gauge", column.doc)
        if column.choices and not column.is_verdict:
            for code, choice in enumerate(column.choices):
                yield _format_sample(name, _add_label(labels, "state", choice), value in (code, choice))
        else:
            yield _format_sample(name, labels, value)


def _format_histogram(run: Run, mean: Column, labels: Labels) -> Iterator[str]:
    """Yield the lines of one histogram.

    A value less than 1 % above a bound may count as below it, which is the resolution of the run.
    """
    name = _make_metric_name("distlab", mean.metric, mean.unit)
    edges, counts = run.histogram(mean.metric)
    cumulative_counts = np.concatenate([[0], np.cumsum(counts, dtype=float)])
    yield _format_header(name, "histogram", mean.doc)
    for bound in [*(SECONDS if mean.unit == "s" else NUMBERS), math.inf]:
        count = cumulative_counts[np.searchsorted(edges[:-1], bound, side="right")]
        yield _format_sample(f"{name}_bucket", _add_label(labels, "le", _format_number(bound)), count)
    yield _format_sample(
        f"{name}_sum", labels, run[mean.name] * cumulative_counts[-1] if cumulative_counts[-1] else 0
    )
    yield _format_sample(f"{name}_count", labels, cumulative_counts[-1])


def _format_tables(run: Run, labels: Labels) -> Iterator[str]:
    """Yield the lines for kept tables with one row per service or node. The row's key becomes a label."""
    for table in run.tables:
        output = run.model.outputs[table]
        if output.get("of") or output.series or len(output.key_columns) != 1 or not output.expanded:
            continue
        key = output.columns[0]
        rows = run.table(table)
        names = dict(enumerate(key.choices))
        parameter_table = run.params.get(key.rows_of) if key.rows_of else None
        if parameter_table is not None and "name" in parameter_table.dtype.names:
            names = dict(enumerate(parameter_table["name"].tolist()))
        places = [_add_label(labels, key.name, str(names.get(k) or k)) for k in rows[key.name].tolist()]
        for column in output.expanded[1:]:
            if rows.dtype[column.name].kind in "fiub":
                name = _make_metric_name(f"distlab_{table}", column.name, column.unit)
                yield _format_header(name, "gauge", column.doc)
                for place, value in zip(places, rows[column.name].tolist(), strict=True):
                    yield _format_sample(name, place, value)

"""Resolves a name in a plot over time to a column of a series, perhaps of one service or component."""

from __future__ import annotations

from typing import NamedTuple

from distlab._base.checks import suggestion
from distlab._base.descriptors import Column, Field, TableSchema, as_column
from distlab._inputs.model import Model
from distlab._inputs.parts import cells
from distlab._outputs import featured
from distlab._outputs.results import Sweep
from distlab._outputs.run import Run
from distlab._plots import readings

NUMBERS = ("double", "int", "bool", "ratio", "histogram", "estimate")
PANELS_MAX = 3


class Term(NamedTuple):
    """A column of a series."""

    output: str
    column: Column
    row: str = ""  # the name or number of one node or service; empty for all of them

    @property
    def shown(self) -> Column:
        """The column with its service or component in its name."""
        owner = self.row or self.output.rpartition(".")[0]
        return self.column | {"name": f"{owner}.{self.column.name}"} if owner else self.column


def series_of(model: Model) -> list[str]:
    """Return the names of a model's time series, the main one first."""
    names = [output.name for output in model.outputs if output.series or output.columns[0].timing]
    return sorted(names, key=lambda name: ("." in name, name != model._output_name("series")))


def columns_of(output: TableSchema) -> dict[str, Column]:
    """Return the columns of a series that can be drawn."""
    numbers = {c.name for c in output.columns[1:] if c.type in NUMBERS} - set(output.key_columns)
    return {c.name: c for c in output.expanded or map(as_column, output.columns) if c.metric in numbers}


def key_of(output: TableSchema) -> Field | None:
    """Return the column that says which node or service a row is about."""
    return next((c for c in output.columns if c.name in output.key_columns), None)


def key_names(result: Run | Sweep, output: str, point: int) -> list[str]:
    """Return the names of a series' keys 0, 1, ..., such as service names; [] if the keys have no names."""
    key = key_of(result.model.outputs[output])
    if key is None or "." in output:
        return []
    for table in result.model.fields:
        if table.type == "table" and table.table.name == key.rows_of:
            return cells.names_of(table, readings.settings(result)[table.name][point], result.data.pool)
    return list(key.choices)


def _select_key(result: Run | Sweep, output: str, place: str) -> str | None:
    """Return the key that `place`, the prefix of a column's name, selects in this output.

    "" selects all keys. None means that the prefix belongs to another series.
    """
    owner = output.rpartition(".")[0]
    if place in (owner, f"{owner}.model") or result.model._output_name(place) == output:
        return ""
    row = place.removeprefix(f"{output}.")
    if not (row and result.model.outputs[output].key_columns) or (owner and row == place):
        return None
    points = range(len(readings.settings(result)))
    return row if row.isdecimal() or any(row in key_names(result, output, p) for p in points) else None


def find(result: Run | Sweep, name: str) -> Term:
    """Resolve a name such as "goodput", "load.latency_p99" or "db.queue_length", or raise ValueError.

    The name of a series means its first column.
    """
    model = result.model
    place, _, key = name.rpartition(".")
    columns_by_output = {output: columns_of(model.outputs[output]) for output in series_of(model)}
    if not columns_by_output:
        hint = '; for its parameter time, write x="time_"' if "time_" in model.fields.names else ""
        raise ValueError(f"{model.name} has no series, so it cannot be plotted over time{hint}")
    candidates: list[str] = []
    for output, columns in columns_by_output.items():
        if (row := _select_key(result, output, place)) is not None:
            alias = model._result_aliases.get(key, key)
            if column := columns.get(key) or columns.get(f"{key}_mean") or columns.get(alias):
                return Term(output, column, row)
            candidates += [column.metric for column in columns.values()]
    if columns_by_output.get(output := model._output_name(name)):
        return Term(output, next(iter(columns_by_output[output].values())))
    if not candidates:
        place, key, candidates = (
            "",
            place,
            [
                *columns_by_output,
                *(n for series_name in columns_by_output for n in key_names(result, series_name, 0) if n),
            ],
        )
    candidates = list(dict.fromkeys(candidates))
    hint = suggestion(key, candidates) or f"; expected one of {', '.join(candidates)}"
    raise ValueError(f"{place or model.name} has no {key!r} over time{hint}")


def _list_panel_columns(word: str) -> list[str]:
    output, _, names = word.partition(".")
    return [f"{output}.{name}" for name in names.split("|")]


def featured_panels(result: Run | Sweep) -> list[list[str]]:
    """Return the panels of what these settings make change over time, such as the hits of a cold cache."""
    return [_list_panel_columns(word) for word in featured.list_featured(result, result.model._about.course)]


def panels(model: Model) -> list[list[str]]:
    """Return the columns for each panel of a run's plot over time; see `course` in dlab_model."""
    words = [word for word in (model._about.course or "").split() if "@" not in word and "?" not in word]
    if words:
        return [_list_panel_columns(word) for word in words]
    all_columns = (
        (output, c) for output in series_of(model) for c in columns_of(model.outputs[output]).values()
    )
    return [[name] for name in dict.fromkeys(f"{output}.{c.metric}" for output, c in all_columns)][
        :PANELS_MAX
    ]


def default(model: Model) -> str:
    """Return the column that is drawn if none is named: the last of the first panel."""
    return next((panel[-1] for panel in panels(model)), "series")

"""The results table of a test bed: each design's performance and cost, and the traits that differ.

It shows the `summary` of the model's descriptor, and the metrics of the group "Traits".
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, NamedTuple

import numpy as np

from distlab._base import codes, units
from distlab._base.aliases import Array
from distlab._base.checks import text_table
from distlab._base.descriptors import Column
from distlab._base.word_lists import wrap_listing
from distlab._inputs.dotted import DESIGN
from distlab._inputs.model import Model
from distlab._outputs import bottleneck, cells, design_choices, design_parameters, varied, warned

if TYPE_CHECKING:
    from distlab._outputs.results import Sweep
    from distlab._outputs.run import Run

TRAITS = "Traits"
ROWS_MAX = 48
WIDTH = 400  # characters of a line; no column may be cut off
CHOICES_DIFFER = "Choices that differ:"
OTHERS_DIFFER = "Timers and clients that differ:"
NO_PROOF = 'A verdict of "yes" means that these runs had no violation; longer runs or faults may show one.'


class DesignTable(NamedTuple):
    """Texts for some points of a sweep. Each dict has the cells of its columns by name."""

    places: dict[str, list[str]]  # the coordinates
    results: dict[str, list[str]]
    # The columns with the number of successful runs and with the warnings.
    marks: dict[str, list[str]]
    traits: dict[str, list[str]]
    choices: tuple[str, ...] = ()  # the names of the traits that are choices of a design
    defaults: tuple[str, ...] = ()  # lines with the test bed's defaults, unless they are shown elsewhere
    parameters: tuple[str, ...] = ()  # lines with the parameters in which designs of one store differ


def find_tail(model: Model) -> str:
    """Return the column by which designs are compared first: the 99th percentile of their latency."""
    return next((name for name in model._summary if name.endswith("_p99")), model.main_column)


def list_traits(model: Model) -> list[str]:
    """Return the columns that describe a design, and measure nothing."""
    return [metric.name for metric in model.metrics if metric.group == TRAITS]


def choose_points(sweep: Sweep, max_rows: int = ROWS_MAX, dim: str | None = None) -> list[int]:
    """Return the points to show: every value of `dim`, at evenly spaced positions in the other dimensions.

    By default, `dim` is the dimension of the designs.
    """
    dim = dim or sweep.varied.get(DESIGN)
    groups = np.arange(sweep.points).reshape(-1, 1)
    if dim in sweep.dims:
        groups = np.moveaxis(groups.reshape(sweep.shape), sweep.dims.index(dim), -1)
        groups = groups.reshape(-1, groups.shape[-1])
    count = min(len(groups), max(1, max_rows // groups.shape[1]))
    shown_groups = groups[np.linspace(0, len(groups) - 1, count).round().astype(int)]
    return [int(point) for point in shown_groups.ravel()[:max_rows]]


def group_by_design(sweep: Sweep, points: Sequence[int]) -> dict[str, list[int]]:
    """Return these points by the label of their design, which is "" if there is only one."""
    axis = sweep.varied.get(DESIGN)
    if axis not in sweep.dims or axis == varied.POINT:
        axis = DESIGN if DESIGN in sweep.aux else None
    labels = varied.at(sweep, axis, points).tolist() if axis and points else [""] * len(points)
    groups: dict[str, list[int]] = {}
    for label, point in zip(labels, points, strict=True):
        groups.setdefault(str(label), []).append(point)
    return groups


def _format_verdicts(verdicts: Array) -> str:
    """Summarise the `verdict_code` of a point's runs. One "no" refutes a design, even if the others pass."""
    word, code = ("no", 1) if (verdicts == 1).any() else ("yes", 0)
    count = np.count_nonzero(verdicts == code)
    if count == 0:
        return "unknown"
    return word if count == verdicts.size else f"{word} ({count} of {verdicts.size})"


def format_column(result: Run | Sweep, name: str) -> list[str]:
    """Return the value of a column at each point, with its unit and without its interval."""
    column = units.in_percent(result.column(name))
    if name == bottleneck.RESOURCE:
        return bottleneck.describe(result)
    if name in codes.VERDICTS:
        return [_format_verdicts(runs[codes.CODE]) for runs in bottleneck.list_good_runs(result)]
    if column.choices:
        return [cells.choice_text(runs[name], column.choices) for runs in bottleneck.list_good_runs(result)]
    return [_format_number(value, column) for value in np.ravel(result[name]).tolist()]


def _format_number(value: float, column: Column) -> str:
    return "–" if np.isnan(value) else units.value_text(value, column, 3)


def make(sweep: Sweep, points: Sequence[int]) -> DesignTable:
    """Return the table of these points."""
    part = sweep._at(points)
    places = {
        name: [
            units.value_text(value, sweep.field(name)) for value in varied.at(sweep, name, points).tolist()
        ]
        for name in varied.names(sweep)
    }
    groups = group_by_design(sweep, points)
    designs = {label: design_parameters.read(sweep, group) for label, group in groups.items() if label}
    shown = {label: design_parameters.add_units(label, design) for label, design in designs.items()}
    return DesignTable(
        {name: [shown.get(text, text) for text in texts] for name, texts in places.items()},
        {name: format_column(part, name) for name in sweep.model._summary},
        warned.make_table_columns(sweep.data, points),
        {name: format_column(part, name) for name in list_traits(sweep.model)},
        tuple(metric.name for metric in design_choices.list_choices(sweep.model)),
        parameters=design_parameters.describe({shown[label]: design for label, design in designs.items()}),
    )


def make_of_sides(sweeps: Sequence[Sweep], names: Sequence[str], max_rows: int) -> DesignTable:
    """Return one table for two sweeps on the same grid, with alternating rows and no warnings."""
    points = choose_points(sweeps[0], max_rows // 2)
    first, second = (make(sweep, points) for sweep in sweeps)
    designs = {
        f"{name}, {label}" if label else name: design_parameters.read(sweep, group)
        for name, sweep in zip(names, sweeps, strict=True)
        for label, group in group_by_design(sweep, points).items()
    }
    return DesignTable(
        {"": list(names) * len(points)} | _interleave(first.places, second.places),
        _interleave(first.results, second.results),
        {},
        _interleave(first.traits, second.traits),
        first.choices,
        parameters=design_parameters.describe(designs),
    )


def _interleave(first: Mapping[str, list[str]], second: Mapping[str, list[str]]) -> dict[str, list[str]]:
    shared_names = (name for name in first if name in second)
    pairs = {name: zip(first[name], second[name], strict=True) for name in shared_names}
    return {name: [cell for pair in column for cell in pair] for name, column in pairs.items()}


def _without_failed_points(table: DesignTable) -> DesignTable:
    """Return the coordinates and traits of the rows that have any trait. A failed point has none."""
    rows = [k for k, texts in enumerate(zip(*table.traits.values(), strict=True)) if set(texts) != {"–"}]
    return table._replace(
        places={name: [texts[k] for k in rows] for name, texts in table.places.items()},
        traits={name: [texts[k] for k in rows] for name, texts in table.traits.items()},
    )


def tabulate_differences(table: DesignTable) -> dict[str, list[tuple[str, ...]]]:
    """Return tables of the choices and of the other traits that differ, by their titles."""
    table = _without_failed_points(table)
    columns: dict[str, list[list[str]]] = {CHOICES_DIFFER: [], OTHERS_DIFFER: []}
    for name, texts in table.traits.items():
        if len(set(texts)) > 1 and texts != table.places.get(name):
            columns[CHOICES_DIFFER if name in table.choices else OTHERS_DIFFER].append([name, *texts])
    return {title: _tabulate(table, differing) for title, differing in columns.items() if differing}


def _tabulate(table: DesignTable, differing: list[list[str]]) -> list[tuple[str, ...]]:
    """Return a heading and rows for these columns of traits, with the coordinates they depend on."""
    deciding = [[name, *texts] for name, texts in table.places.items()]
    for place in sorted(deciding, key=lambda column: column[0] == DESIGN):
        other_columns = [column for column in deciding if column is not place]
        if len(set(zip(*other_columns, strict=True))) == len(
            set(zip(*other_columns, *differing, strict=True))
        ):
            deciding = other_columns
    return list(dict.fromkeys(zip(*deciding, *differing, strict=True)))


def list_remarks(table: DesignTable) -> list[str]:
    """Return the lines below the table: parameters, shared traits, a verdict's worth, and defaults."""
    verdicts = (text for name, texts in table.results.items() if name in codes.VERDICTS for text in texts)
    has_yes = any(text.startswith("yes") for text in verdicts)
    return [*table.parameters, *_describe_shared(table), *([NO_PROOF] if has_yes else []), *table.defaults]


def _describe_shared(table: DesignTable) -> list[str]:
    """Return a line with the traits that all rows share, if they have any."""
    table = _without_failed_points(table)
    shared_traits = {name: texts[0] for name, texts in table.traits.items() if len(set(texts)) == 1}
    unknown = ("–", design_choices.UNSTATED)
    listing = ", ".join(f"{name} = {text}" for name, text in shared_traits.items() if text not in unknown)
    return [f"In every row: {listing}" if table.places else listing] if listing else []


def format_footer(sweep: Sweep, shown: int) -> str:
    """Return the line below a table with this many rows."""
    prefix = f"{shown} of {sweep.points} points; " if shown < sweep.points else ""
    return f'{prefix}frame("point") has all {len(sweep.model.columns)} columns with their intervals'


def format_lines(table: DesignTable) -> list[str]:
    """Return the table and the traits as text."""
    columns = [[name, *texts] for name, texts in table.places.items()]
    for name, texts in table.results.items():
        width = 0 if is_in_words(name) else max(map(len, [name, *texts]))
        columns.append([text.rjust(width) for text in (name, *texts)])
    columns += [[name, *texts] for name, texts in table.marks.items()]
    lines = [text_table(zip(*columns, strict=True), width=WIDTH), ""]
    for title, differences in tabulate_differences(table).items():
        lines += [title, text_table(differences, width=WIDTH), ""]
    return lines + [line for remark in list_remarks(table) for line in wrap_listing(remark)]


def is_in_words(name: str) -> bool:
    """Return whether the cells of a column are words, which are aligned to the left."""
    return name == bottleneck.RESOURCE or name in codes.VERDICTS

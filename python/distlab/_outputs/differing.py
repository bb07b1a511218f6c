"""The settings in which two sweeps on the same grid differ."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING, Any

import numpy as np

from distlab._base import units
from distlab._base.descriptors import Field
from distlab._inputs import component_settings, dotted, params

if TYPE_CHECKING:
    from distlab._outputs.results import Sweep

ROWS_MAX, CELLS_MAX = 64, 4  # up to here, tables differ in single cells
UNSET = "not set"
Setting = tuple[Field, Any, Any]  # with its value on each side; pickles hold these


def settings(a: Sweep, b: Sweep) -> list[Setting]:
    """First what was selected with `sel`. Seeds and repetitions count only if nothing else differs."""
    picked = [name for name, value in a.picked.items() if str(b.picked.get(name, value)) != str(value)]
    picked = [name for name in picked if not str(a.picked[name]).startswith("table ")]
    found = [(_field(a, name), a.picked[name], b.picked[name]) for name in picked]
    named = {dotted.without_argument(a.model, name).replace(".model.", ".") for name in picked}
    for field in a.model.fields:
        if field.name in b.model.fields and field.name not in named:
            found += [one for one in _of_parameter(a, b, field) if one[0].name not in named]
    if a.mutant != b.mutant:
        found.append((Field(name="mutant"), a.mutant or "none", b.mutant or "none"))
    runs = (("seed", a.seed, b.seed), ("repetitions", a.reps, b.reps))
    return found or [(Field(name=name), str(one), str(other)) for name, one, other in runs if one != other]


def _field(sweep: Sweep, name: str) -> Field:
    try:
        return Field(sweep.field(name) | {"name": name})
    except (KeyError, ValueError):
        return Field(name=name)


def _of_parameter(a: Sweep, b: Sweep, field: Field) -> list[Setting]:
    places = [(s.model, s.model.fields[field.name], s._rows[0], s._pool) for s in (a, b)]
    if params.written(*places[0]) == params.written(*places[1]):
        return []
    one, other = (params.decode(*place) for place in places)
    if field.type == "table" and one is not None and other is not None and len(one) == len(other) <= ROWS_MAX:
        key = dotted.name_column(field)
        if key is None or np.array_equal(one[key], other[key]):
            cells = list(_of_cells(a, b, field, one, other))
            if len(cells) <= CELLS_MAX:
                return cells
    return [(field, _small(one, field), _small(other, field))]


def _small(value: Any, field: Field) -> Any:
    """A value without the samples or the many rows behind it."""
    is_long = isinstance(value, np.ndarray) and len(value) > ROWS_MAX
    return units.value_text(value, field) if is_long or field.type == "distribution" else value


def _of_cells(a: Sweep, b: Sweep, table: Field, one: np.ndarray, other: np.ndarray) -> Iterator[Setting]:
    key = dotted.name_column(table)
    for k, rows in enumerate(zip(one, other, strict=True)):
        row = str(rows[0][key]) if key else f"{units.field_title(table)}, row {k + 1}"
        for column in table.table.columns:
            first, second = _cell(a, table, column, rows[0]), _cell(b, table, column, rows[1])
            if str(first) == str(second):
                continue
            if row in a.model.components and column.type == "phrase" and _kind(first) == _kind(second):
                yield from _of_component(a, row, first, second)
            else:
                yield column | {"name": f"{row}.{column.name}"}, first, second


def _cell(sweep: Sweep, table: Field, column: Field, row: np.void) -> Any:
    value = row[column.name]
    if isinstance(value, str):
        return str(value) or UNSET
    is_blank = value.tobytes() == table.table.empty[column.name].tobytes()
    if is_blank and (column.default is None or dotted.name_column(table)):
        return UNSET
    value = params.decode(sweep.model, column, row, sweep._pool)
    return bool(value) if column.type == "bool" else _small(value, column)


def _kind(setup: str) -> str:
    return component_settings._changes(setup)[0]


def _of_component(sweep: Sweep, row: str, *setups: str) -> Iterator[Setting]:
    """The parameters of a component's model, as they are written."""
    changes = (
        [change.partition("=") for _, change in component_settings._changes(text)[1]] for text in setups
    )
    one, other = ({name.strip(): value.strip() for name, _, value in each} for each in changes)
    for name in one | other:
        if one.get(name) != other.get(name):
            field = _field(sweep, f"{row}.model.{name}") | {"name": f"{row}.{name}"}
            yield field, one.get(name, UNSET), other.get(name, UNSET)

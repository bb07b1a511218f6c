"""Apply settings with dots, such as ``db.workers`` or ``service.mean``, to rows of parameters.

The result is what the user could have written out: each different combination of cells becomes a table of its
own in the pool. So the core, stored results and recipes need not know such names.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence

import numpy as np

from distlab._base.aliases import Array
from distlab._base.descriptors import Field
from distlab._inputs import distribution, dotted, params
from distlab._inputs.model import Model

BYTES_MAX = 1 << 30  # of the copies of one table


def apply(model: Model, rows: np.ndarray, settings: Mapping[str, np.ndarray], pool: params.Pool) -> None:
    """Change the rows in place. settings: stored values by name, which broadcast to the shape of the rows."""
    flat = rows.reshape(-1)
    found = {name: dotted.setting(model, name) for name in settings}
    values = {name: np.broadcast_to(settings[name], rows.shape).reshape(-1) for name in settings}
    for name, one in found.items():
        if not one.tables:
            flat[one.field.name] = _with_means(name, flat[one.field.name], values[name], pool)
    homes = {name: homes_of(model, name, one, flat, pool.arrays) for name, one in found.items() if one.tables}
    for table in (field for field in model.fields if field.type == "table"):
        mine = sorted((name for name in homes if table.name in homes[name]), key=lambda n: found[n].mean)
        if mine:
            cells = [(name, found[name], homes[name][table.name], values[name]) for name in mine]
            _change_table(model, table, flat, cells, pool)


def names_of(table: Field, ref: Array | np.void, pool: Sequence[np.ndarray]) -> list[str]:
    """The names of the rows that a stored table parameter refers to; empty text for a row without one."""
    first, count, column = int(ref["first"]), int(ref["count"]), dotted.name_column(table)
    if column is None or not count:
        return [""] * count
    return [name.decode() for name in pool[int(ref["table"])][column][first : first + count].tolist()]


def distinct(*columns: Array) -> tuple[np.ndarray, np.ndarray]:
    """The first position of each different combination of values, and for each position its combination."""
    if len(columns[0]) == 1:
        return np.zeros(1, np.intp), np.zeros(1, np.intp)
    raw = np.hstack([np.ascontiguousarray(c).view(np.uint8).reshape(len(c), -1) for c in columns])
    keys = np.ascontiguousarray(raw).view(np.dtype((np.void, raw.shape[1]))).reshape(-1)
    _, first, which = np.unique(keys, return_index=True, return_inverse=True)
    return first, which.reshape(-1)


def row_numbers(table: Field, wanted: str, flat: Array, pool: Sequence[np.ndarray]) -> np.ndarray:
    """At each point, the number of the row with this name in a table parameter; -1: there is none."""
    first, which = distinct(flat[table.name])
    found = (dotted.find_row(names_of(table, flat[table.name][k], pool), wanted) for k in first)
    return np.array([-1 if number is None else number for number in found])[which]


def homes_of(
    model: Model, name: str, one: dotted.Setting, flat: np.ndarray, pool: Sequence[np.ndarray]
) -> dict[str, np.ndarray]:
    """The table that has the row of a cell, with the number of that row at each point."""
    tables = [model.field(table) for table in one.tables]
    numbers = {table.name: row_numbers(table, one.row, flat, pool) for table in tables}
    homes = {table: found for table, found in numbers.items() if (found >= 0).all()}
    if len(homes) > 1:
        raise ValueError(f"{name}: {' and '.join(homes)} both have this row; write {one.tables[0]}.{name}")
    if not homes and not one.argument and (taker := dotted.policy_setting(model, one.row)):
        from distlab._inputs import policy_places

        if not any((found >= 0).any() for found in numbers.values()):
            raise policy_places.lacking(model, name, policy_places.at(model, taker))
    if not homes:
        point = int(np.argmin(max(numbers.values(), key=lambda found: (found >= 0).sum())))
        names = [text for table in tables for text in names_of(table, flat[table.name][point], pool)]
        error = dotted.unknown_row(f"{model.name}: {name}", one.tables, one.row, names)
        elsewhere = any((found >= 0).any() for found in numbers.values())
        raise type(error)(error.args[0] + ("; every table on the axis needs this row" if elsewhere else ""))
    return homes


def _change_table(
    model: Model,
    table: Field,
    flat: np.ndarray,
    cells: Sequence[tuple[str, dotted.Setting, np.ndarray, np.ndarray]],
    pool: params.Pool,
) -> None:
    """Point each row to a copy of its table with the cells set: (name, setting, row numbers, values)."""
    refs = flat[table.name]
    fallbacks = {
        name: flat[one.field.name]
        for name, one, _, _ in cells
        if one.mean and model.fields.get(one.field.name, Field(type=None)).type == "distribution"
    }
    first, which = distinct(refs, *(values for *_, values in cells), *fallbacks.values())
    counts = refs["count"][first].astype(np.int64)
    if counts.sum() * table.table.dtype.itemsize > BYTES_MAX:
        raise ValueError(
            f"{cells[0][0]}: {len(first)} different versions of {table.name} take more than 1 GiB; "
            "sweep fewer points at once"
        )
    starts, made = np.cumsum(counts) - counts, np.zeros(int(counts.sum()), table.table.dtype)
    whole_line = np.dtype(f"V{made.itemsize}")  # NumPy copies structs field by field, which is far slower
    lines = made.view(whole_line)
    for start, (source, begin, count) in zip(starts.tolist(), refs[first].tolist(), strict=True):
        original = np.asarray(pool.arrays[source][begin : begin + count], made.dtype)
        lines[start : start + count] = original.view(whole_line)
    taken: dict[tuple[str, bool, int], str] = {}
    for name, one, numbers, values in cells:
        other = taken.setdefault((one.field.name, one.mean, int(numbers[0])), name)
        if other != name:
            raise ValueError(f"{other} and {name} set the same cell")
        column, at = made[one.field.name], starts + numbers[first]
        if one.mean:
            given = column[at]
            if name in fallbacks:
                kinds, kind = distinct(given)
                blank = np.array([params.is_blank(one.field, record) for record in given[kinds]])[kind]
                given[blank] = fallbacks[name][first][blank]
            column[at] = _with_means(name, given, values[first], pool)
        else:
            column[at] = values[first]
    refs["table"], refs["first"] = pool.add(made), starts[which]


def _with_means(name: str, records: np.ndarray, means: np.ndarray, pool: params.Pool) -> np.ndarray:
    """Stored distributions, each scaled to its mean."""
    out = records.copy()
    first, which = distinct(records)
    for k, position in enumerate(first):
        given, here = distribution.from_row(records[position], pool.arrays), np.flatnonzero(which == k)
        if given is None:
            raise ValueError(f"{name}: give {name.removesuffix(dotted.MEAN)} a distribution to scale")
        factors = distribution.factors_for(given, means[here], name)
        if given.samples is None and given.parts is None:
            out[here] = distribution.scaled_records(records[here], factors)
            continue
        for factor in np.unique(factors).tolist():
            out[here[factors == factor]] = pool.record(given * factor)
    return out

"""Apply settings with dots, such as ``db.workers`` or ``service.mean``, to rows of parameters.

Each distinct combination of cell values becomes a separate table in the pool, as if the user had written that
table out. So the core, stored results and recipes never see dotted names.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence

import numpy as np

from distlab._base.aliases import Array
from distlab._base.descriptors import Field
from distlab._inputs import distribution, dotted, params
from distlab._inputs.model import Model

BYTES_MAX = 1 << 30  # the most memory that the copies of one table may take


def apply(model: Model, rows: np.ndarray, settings: Mapping[str, np.ndarray], pool: params.Pool) -> None:
    """Apply `settings` to the rows in place.

    `settings` maps names to stored values that broadcast to `rows.shape`.
    """
    points = rows.reshape(-1)
    targets = {name: dotted.setting(model, name) for name in settings}
    values = {name: np.broadcast_to(settings[name], rows.shape).reshape(-1) for name in settings}
    for name, target in targets.items():
        if not target.tables:
            points[target.field.name] = _scale_to_means(name, points[target.field.name], values[name], pool)
    rows_by_setting = {
        name: locate_row(model, name, target, points, pool.arrays)
        for name, target in targets.items()
        if target.tables
    }
    for table in (field for field in model.fields if field.type == "table"):
        names_in_table = sorted(
            (name for name in rows_by_setting if table.name in rows_by_setting[name]),
            key=lambda setting_name: targets[setting_name].mean,
        )
        if names_in_table:
            cells = [
                (name, targets[name], rows_by_setting[name][table.name], values[name])
                for name in names_in_table
            ]
            _change_table(model, table, points, cells, pool)


def names_of(table: Field, ref: Array | np.void, pool: Sequence[np.ndarray]) -> list[str]:
    """The names of the rows that a stored table parameter refers to; empty text for a row without one."""
    first = int(ref["first"])
    count = int(ref["count"])
    column = dotted.name_column(table)
    if column is None or not count:
        return [""] * count
    return [name.decode() for name in pool[int(ref["table"])][column][first : first + count].tolist()]


def distinct(*columns: Array) -> tuple[np.ndarray, np.ndarray]:
    """Group equal rows of these columns. Return each group's first position, and each position's group."""
    if len(columns[0]) == 1:
        return np.zeros(1, np.intp), np.zeros(1, np.intp)
    raw = np.hstack(
        [np.ascontiguousarray(column).view(np.uint8).reshape(len(column), -1) for column in columns]
    )
    keys = np.ascontiguousarray(raw).view(np.dtype((np.void, raw.shape[1]))).reshape(-1)
    _, first_positions, group_of_position = np.unique(keys, return_index=True, return_inverse=True)
    return first_positions, group_of_position.reshape(-1)


def row_numbers(table: Field, wanted: str, points: Array, pool: Sequence[np.ndarray]) -> np.ndarray:
    """Return the index of the row called `wanted` in a table parameter at each point; -1 if missing."""
    first_points, group_of_point = distinct(points[table.name])
    numbers = (dotted.find_row(names_of(table, points[table.name][k], pool), wanted) for k in first_points)
    return np.array([-1 if number is None else number for number in numbers])[group_of_point]


def locate_row(
    model: Model, name: str, setting: dotted.Setting, points: np.ndarray, pool: Sequence[np.ndarray]
) -> dict[str, np.ndarray]:
    """Return {table: row number at each point} for the one table that has the row of a dotted setting.

    Raise an error if no table or several have that row at every point.
    """
    tables = [model.field(table) for table in setting.tables]
    numbers = {table.name: row_numbers(table, setting.row, points, pool) for table in tables}
    matching_tables = {
        table: row_at_point for table, row_at_point in numbers.items() if (row_at_point >= 0).all()
    }
    if len(matching_tables) > 1:
        raise ValueError(
            f"{name}: {' and '.join(matching_tables)} both have this row; write {setting.tables[0]}.{name}"
        )
    if (
        not matching_tables
        and not setting.argument
        and (policy_setting := dotted.policy_setting(model, setting.row))
    ):
        from distlab._inputs.parts import policy_places

        if not any((row_at_point >= 0).any() for row_at_point in numbers.values()):
            raise policy_places.lacking(model, name, policy_places.list_policies_at(model, policy_setting))
    if not matching_tables:
        point = int(np.argmin(max(numbers.values(), key=lambda row_at_point: (row_at_point >= 0).sum())))
        names = [text for table in tables for text in names_of(table, points[table.name][point], pool)]
        error = dotted.unknown_row(f"{model.name}: {name}", setting.tables, setting.row, names)
        has_row_elsewhere = any((row_at_point >= 0).any() for row_at_point in numbers.values())
        raise type(error)(
            error.args[0] + ("; every table on the axis needs this row" if has_row_elsewhere else "")
        )
    return matching_tables


def _change_table(
    model: Model,
    table: Field,
    points: np.ndarray,
    cells: Sequence[tuple[str, dotted.Setting, np.ndarray, np.ndarray]],
    pool: params.Pool,
) -> None:
    """Make each point refer to a copy of its table in which the given cells are set.

    Each item of `cells` is (name, setting, row number at each point, value at each point).
    """
    refs = points[table.name]
    fallbacks = {
        name: points[setting.field.name]
        for name, setting, _, _ in cells
        if setting.mean and model.fields.get(setting.field.name, Field(type=None)).type == "distribution"
    }
    first_points, copy_of_point = distinct(refs, *(values for *_, values in cells), *fallbacks.values())
    counts = refs["count"][first_points].astype(np.int64)
    if counts.sum() * table.table.dtype.itemsize > BYTES_MAX:
        raise ValueError(
            f"{cells[0][0]}: {len(first_points)} different versions of {table.name} take more than 1 GiB; "
            "sweep fewer points at once"
        )
    starts = np.cumsum(counts) - counts
    copies = np.zeros(int(counts.sum()), table.table.dtype)
    whole_line = np.dtype(f"V{copies.itemsize}")  # NumPy copies structs field by field, which is far slower
    lines = copies.view(whole_line)
    for start, (source, begin, count) in zip(starts.tolist(), refs[first_points].tolist(), strict=True):
        original = np.asarray(pool.arrays[source][begin : begin + count], copies.dtype)
        lines[start : start + count] = original.view(whole_line)
    name_by_cell: dict[tuple[str, bool, int], str] = {}
    for name, setting, numbers, values in cells:
        other = name_by_cell.setdefault((setting.field.name, setting.mean, int(numbers[0])), name)
        if other != name:
            raise ValueError(f"{other} and {name} set the same cell")
        column = copies[setting.field.name]
        positions = starts + numbers[first_points]
        if setting.mean:
            records = column[positions]
            if name in fallbacks:
                kinds, kind = distinct(records)
                blank = np.array([params.is_blank(setting.field, record) for record in records[kinds]])[kind]
                records[blank] = fallbacks[name][first_points][blank]
            column[positions] = _scale_to_means(name, records, values[first_points], pool)
        else:
            column[positions] = values[first_points]
    refs["table"], refs["first"] = pool.add(copies), starts[copy_of_point]


def _scale_to_means(name: str, records: np.ndarray, means: np.ndarray, pool: params.Pool) -> np.ndarray:
    """Return a copy of stored distributions, each scaled to its new mean."""
    scaled = records.copy()
    first_positions, group_of_record = distinct(records)
    for k, position in enumerate(first_positions):
        original = distribution.from_row(records[position], pool.arrays)
        members = np.flatnonzero(group_of_record == k)
        if original is None:
            raise ValueError(f"{name}: give {name.removesuffix(dotted.MEAN)} a distribution to scale")
        factors = distribution.factors_for(original, means[members], name)
        if original.samples is None and original.parts is None:
            scaled[members] = distribution.scaled_records(records[members], factors)
            continue
        for factor in np.unique(factors).tolist():
            scaled[members[factors == factor]] = pool.record(original * factor)
    return scaled

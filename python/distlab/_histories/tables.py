"""Convert the columns of a table, such as a pandas DataFrame, into events or operations."""

from __future__ import annotations

import json
import math
from collections.abc import Iterable
from typing import Any

import numpy as np

from distlab._base.aliases import Json
from distlab._base.checks import nearest, unknown
from distlab._histories.operation import ADDS, READS, TAKES, WRITES

COLUMNS = ("process", "f", "key", "argument", "result", "outcome", "call", "ret")
EVENT_FIELDS = ("process", "type", "f", "key", "value", "time", "index")
VALUES = ("argument", "result", "value")
TIMES = ("time", "call", "ret")


def rows_of(columns: dict[str, Iterable[Any]]) -> list[dict[str, Any]]:
    """Return the rows of a table as dicts with the columns of a history.

    An unknown column is dropped, unless it looks like a misspelling, a required column is missing, or it
    holds values that the rows lack.
    """
    known = EVENT_FIELDS if "type" in columns else COLUMNS
    needed = ("process", "f", "type" if "type" in columns else "call")
    missing = [name for name in needed if name not in columns]
    for name in columns:
        if name not in (*known, "index") and (missing or nearest(name, set(known) - set(columns))):
            raise unknown("column", name, known)
    values_by_column = {
        name: _column_values(name, column) for name, column in columns.items() if name in known
    }
    rows = [
        dict(zip(values_by_column, row, strict=True)) for row in zip(*values_by_column.values(), strict=True)
    ]
    _refuse_misplaced_values(rows, {name: columns[name] for name in columns if name not in (*known, "index")})
    return rows


def _needed_column(row: dict[str, Any]) -> str | None:
    """Return the column for what a row writes or has read, or None if it does neither."""
    writes, reads = row.get("f") in (*WRITES, *ADDS), row.get("f") in (*READS, *TAKES)
    if "type" in row:
        return "value" if (writes and row["type"] == "invoke") or (reads and row["type"] == "ok") else None
    if writes:
        return "argument"
    return "result" if reads and row.get("outcome") in ("ok", None) else None


def _refuse_misplaced_values(rows: list[dict[str, Any]], others: dict[str, Iterable[Any]]) -> None:
    """Raise ValueError if a row's value is missing while another column, which no row with a value fills, is
    not. An empty cell means nil, so dropping that column would turn a wrong name into a verdict."""
    for k, row in enumerate(rows):
        needed = _needed_column(row)
        if others and needed is not None and needed not in row:
            raise ValueError(f"row {k + 1}: the {row['f']} has no value; expected a column {needed!r}")
    for name, column in others.items():
        filled = {k: rows[k] for k, cell in enumerate(column) if item(cell) is not None}
        if any(row.get(value) is not None for row in filled.values() for value in VALUES):
            continue
        for k, row in filled.items():
            if needed := _needed_column(row):
                raise ValueError(
                    f"row {k + 1}: the {row['f']} has no value; move it from the column {name!r} to "
                    f"{needed!r}, or drop {name!r} if it means something else"
                )


def _column_values(name: str, column: Any) -> list[Any]:
    """Return a column as Python values, restoring integers that became floats because of missing cells."""
    kind = np.dtype(column.dtype).kind if isinstance(getattr(column, "dtype", None), np.dtype) else ""
    if kind in "mM" and name in TIMES:
        unit = "datetime64[ns]" if kind == "M" else "timedelta64[ns]"
        array = np.asarray(column).astype(unit)
        return [None if np.isnat(cell) else int(cell.astype(np.int64)) for cell in array]
    cells = [item(cell) for cell in column]
    if kind == "f" and all(cell is None or float(cell).is_integer() for cell in cells):
        return [None if cell is None else int(cell) for cell in cells]
    return _parse_csv_lists(cells) if name in VALUES else cells


def _parse_csv_lists(cells: list[Any]) -> list[Any]:
    """Parse a CSV column that contains lists; all its cells, including numbers, arrive as text."""
    lists = [cell for cell in cells if isinstance(cell, str) and cell.startswith("[")]
    if not lists or not all(cell is None or isinstance(cell, str) for cell in cells):
        return cells
    parsed = [_json_or_text(cell) for cell in cells]
    return parsed if all(isinstance(_json_or_text(cell), list) for cell in lists) else cells


def _json_or_text(cell: str | None) -> Json:
    try:
        return cell if cell is None else json.loads(cell.replace("None", "null"))
    except ValueError:
        return cell


def item(cell: object) -> Any:
    """A cell of a table as a Python value; missing values become None."""
    if isinstance(cell, np.generic):
        cell = cell.item()
    if cell is None or type(cell).__name__ in ("NAType", "NaTType"):
        return None
    return None if isinstance(cell, float) and math.isnan(cell) else cell

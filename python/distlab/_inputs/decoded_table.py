"""Turn a table as a result shows it in `params` into a Table, so that a run can be given its own parameters.

Such a structured array has the cells as they are stored, with special numbers for blank and off.
"""

from __future__ import annotations

from typing import Any

import numpy as np

from distlab._base.aliases import Array
from distlab._base.descriptors import Field
from distlab._inputs import distribution, params
from distlab._inputs.table import BLANK, Table, table


def make_table(field: Field, rows: Array) -> Table:
    """Return the rows of a table parameter as a Table. Columns that it does not have stay as they are."""
    columns = {name: list(rows[name]) for name in rows.dtype.names or ()}
    for column in field.table.columns:
        if column.name in columns:
            columns[column.name] = [_read_cell(column, cell) for cell in columns[column.name]]
    return table(columns)


def _read_cell(column: Field, cell: Any) -> object:
    if isinstance(cell, np.void):
        return BLANK if params.is_blank(column, cell) else distribution.from_row(cell, ())
    if not isinstance(cell, np.number | int) or column.type in ("distribution", "name", "list", "phrase"):
        return cell
    if params.is_blank(column, cell):
        return BLANK
    if column.optional and cell == column.off and not column.is_queue:
        return None
    if column.type == "flags":
        return frozenset(params.flag_names(column, cell))
    return bool(cell) if column.type == "bool" else cell

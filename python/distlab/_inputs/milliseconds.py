"""Durations without a unit that look like milliseconds.

A bare number is in seconds, but configuration files mostly count milliseconds. So a number that comes from a
file or from the command line is refused if it lies above the typical range of its parameter.
"""

from __future__ import annotations

import math
import re

from distlab._base.descriptors import Field
from distlab._inputs.table import Table

BARE = re.compile(r"\s*\d+(\.\d*)?\s*")
# For a parameter that is usually given in seconds, numbers below this are unlikely to be milliseconds.
SMALLEST_SUSPECT = 100
RANGE_FACTOR = 4  # a value this many times the top of the typical range is far outside it
LONG_RUN = 100  # a duration of up to this many times the typical one is plausible


def looks_like(field: Field, value: object) -> bool:
    """Return whether a value has no unit, is too long as seconds, and is not too short as milliseconds."""
    if field.unit != "s" or field.type not in ("double", "distribution") or isinstance(value, bool):
        return False
    if not (isinstance(value, (int, float)) or (isinstance(value, str) and BARE.fullmatch(value))):
        return False
    number = float(value)
    if field.display == "ms":
        return field.high < number < math.inf
    high = field.high * (LONG_RUN if field.name == "duration" else 1)
    return high < number < math.inf and number >= max(
        SMALLEST_SUSPECT, min(1000 * field.low, RANGE_FACTOR * high)
    )


def check(name: str, field: Field, value: object) -> None:
    """Raise ValueError if a value, or a cell of a table, looks like milliseconds."""
    if isinstance(value, Table) and field.type == "table":
        for column in field.table.columns:
            if column.unit != "s" or column.name == "time":  # a large timestamp is normal in a long run
                continue
            cells = enumerate(value.columns.get(column.name, ()))
            if suspect := next(((k, cell) for k, cell in cells if looks_like(column, cell)), None):
                check(f"{name}: {value._place(suspect[0])}: {column.name}", column, suspect[1])
    elif looks_like(field, value):
        raise ValueError(f'{name} = {value} has no unit; write "{value}ms" or "{value}s"')

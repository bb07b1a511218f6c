"""A table from a file, fitted to the columns of the parameter that takes it.

People and spreadsheets add columns, put units into the header, write TRUE and "1,5 ms", and leave cells
blank. Whatever is left out or filled in is named in a warning.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable
from typing import Any

from distlab._base.checks import nearest, unknown, warn
from distlab._base.descriptors import Field
from distlab._base.vocabulary import SETTINGS, synonym
from distlab._inputs import milliseconds
from distlab._inputs.table import BLANK, FileTable, without_aliases

TIMED = re.compile(r"(\w+?)_*[_(\[](ns|us|µs|ms|s|min|h)[)\]]?")  # "timeout (ms)", "timeout_ms"
DECIMAL_COMMA = re.compile(r"[+-]?(0,\d+|\d+,(\d\d?|\d{4,}))\s*[^\d,()]*")
TRUTH = {"true": "true", "yes": "true", "1": "true", "false": "false", "no": "false", "0": "false"}
STANDS_FOR = {"every": "rate", "count": "values", "cardinality": "values", "capacity": "weight"}
STANDS_FOR |= dict.fromkeys(("rack", "az", "availability_zone", "region", "dc", "datacenter"), "zone")
ROWS = re.compile(r"\brows? (\d+)(?: and (\d+))?")


def fitted(made: FileTable, field: Field, parameters: Collection[str]) -> FileTable:
    """The columns that the parameter knows; `parameters` are those that can fill blank cells."""
    known = {column.name: column for column in field.table.columns}
    answers = {column.alias: column for column in known.values() if column.alias} | known
    columns: dict[str, list[Any]] = {}
    for title, cells in made.columns.items():
        timed = None if title in answers else TIMED.fullmatch(title)
        if timed and timed[1] in answers and answers[timed[1]].unit == "s" and timed[1] not in made.columns:
            title, cells = timed[1], [c + timed[2] if str(c)[-1].isdigit() else c for c in cells]
        if title in columns:
            raise ValueError(f"{made._place()}: two columns give {title}")
        columns[title] = [_plain(answers[title], cell) for cell in cells] if title in answers else cells
    made = without_aliases(made._with(columns), field.table.columns)
    others = [title for title in made.columns if title not in known]
    if others:
        _check_others(made, others, known)
        warn(f"{field.name}: {made._place()}: these columns of the file are ignored: {', '.join(others)}")
        made = made._with({name: cells for name, cells in made.columns.items() if name in known})
    for name, cells in made.columns.items():
        column = known[name]
        if column.type in ("int", "double") and not column.optional and name not in parameters:
            _warn_blank(made, field, column, [k for k, cell in enumerate(cells) if cell is BLANK])
    milliseconds.check(field.name, field, made)
    return made


def _plain(column: Field, cell: object) -> object:
    """A cell as parameters are written."""
    if not isinstance(cell, str):
        return cell
    if column.type == "bool":
        return TRUTH.get(cell.lower(), cell)
    if column.type == "choice" and cell not in column.choices and cell.lower() in column.choices:
        return cell.lower()
    numeric = column.type in ("double", "int", "distribution")
    return cell.replace(",", ".") if numeric and DECIMAL_COMMA.fullmatch(cell) else cell


def _check_others(made: FileTable, others: list[str], known: Collection[str]) -> None:
    """Refuse a file without known columns, and a column that seems to stand for one that is missing."""
    missing = [name for name in known if name not in made.columns]
    for title in others:
        near = nearest(title, missing) or synonym(title, missing, SETTINGS)
        alike = near or any(re.match(rf"{name}_*[(\[]", title) for name in missing)
        if alike or len(others) == len(made.columns) or STANDS_FOR.get(title) in missing:
            raise unknown(f"{made._place()}: column", title, known, SETTINGS)


def _warn_blank(made: FileTable, field: Field, column: Field, rows: list[int]) -> None:
    if rows and column.default is not None:
        more = f" (and in {len(rows) - 1} more row{'s' if len(rows) > 2 else ''})" if len(rows) > 1 else ""
        place = f"{field.name}: {made._place(rows[0])}"
        warn(f"{place}: {column.name} is blank{more}, so it is {column.default:g}")


def located(text: str, tables: Iterable[tuple[Field, FileTable]]) -> str:
    """An error of the model about a row, with the line of the file that has this row."""
    found = ROWS.search(text)
    for field, made in tables:
        if found and re.search(rf"\b({field.name}|{field.table.name})\b", text):
            rows = [int(row) for row in found.groups() if row is not None and int(row) < len(made)]
            return f"{text} ({' and '.join(map(made._place, rows))})" if rows else text
    return text

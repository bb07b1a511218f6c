"""A table from a file, fitted to the columns of the parameter that takes it.

Files from people and spreadsheets have extra columns, units in the header, cells such as TRUE and "1,5 ms",
and blank cells. A warning names each column that is ignored.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable
from typing import Any

from distlab._base.checks import nearest, unknown, warn
from distlab._base.descriptors import Field
from distlab._base.vocabulary import SETTINGS, synonym
from distlab._inputs import milliseconds
from distlab._inputs.table import FileTable, without_aliases

TIMED = re.compile(r"(\w+?)_*[_(\[](ns|us|µs|ms|s|min|h)[)\]]?")  # "timeout (ms)", "timeout_ms"
DECIMAL_COMMA = re.compile(r"[+-]?(0,\d+|\d+,(\d\d?|\d{4,}))\s*[^\d,()]*")
# Maps a title that users' files often have to the name of the parameter's column that it means.
STANDS_FOR = {"every": "rate", "count": "values", "cardinality": "values", "capacity": "weight"}
STANDS_FOR |= dict.fromkeys(("rack", "az", "availability_zone", "region", "dc", "datacenter"), "zone")
ROWS = re.compile(r"\brows? (\d+)(?: and (\d+))?")


def fitted(loaded: FileTable, field: Field) -> FileTable:
    """Return a file's table with only the columns that the parameter has, and warn of the others."""
    column_by_name = {column.name: column for column in field.table.columns}
    column_by_title = {
        column.alias: column for column in column_by_name.values() if column.alias
    } | column_by_name
    columns: dict[str, list[Any]] = {}
    for title, cells in loaded.columns.items():
        unit_match = None if title in column_by_title else TIMED.fullmatch(title)
        if (
            unit_match
            and unit_match[1] in column_by_title
            and column_by_title[unit_match[1]].unit == "s"
            and unit_match[1] not in loaded.columns
        ):
            title = unit_match[1]
            cells = [text + unit_match[2] if str(text)[-1].isdigit() else text for text in cells]
        if title in columns:
            raise ValueError(f"{loaded._place()}: two columns give {title}")
        columns[title] = (
            [_normalise_cell(column_by_title[title], cell) for cell in cells]
            if title in column_by_title
            else cells
        )
    loaded = without_aliases(loaded._with(columns), field.table.columns)
    unknown_titles = [title for title in loaded.columns if title not in column_by_name]
    if unknown_titles:
        _check_unknown_columns(loaded, unknown_titles, column_by_name)
        warn(
            f"{field.name}: {loaded._place()}: these columns of the file are ignored: "
            f"{', '.join(unknown_titles)}"
        )
        loaded = loaded._with(
            {name: cells for name, cells in loaded.columns.items() if name in column_by_name}
        )
    milliseconds.check(field.name, field, loaded)
    return loaded


def _normalise_cell(column: Field, cell: object) -> object:
    """Normalise a spreadsheet's cell, such as "FIFO" or "1,5 ms", to the way that parameters are written."""
    if not isinstance(cell, str):
        return cell
    if column.type == "choice" and cell not in column.choices and cell.lower() in column.choices:
        return cell.lower()
    numeric = column.type in ("double", "int", "distribution")
    return cell.replace(",", ".") if numeric and DECIMAL_COMMA.fullmatch(cell) else cell


def _check_unknown_columns(loaded: FileTable, unknown_titles: list[str], known: Collection[str]) -> None:
    """Raise if the file has no known column, or if an unknown title resembles a missing column."""
    missing = [name for name in known if name not in loaded.columns]
    for title in unknown_titles:
        similar_name = nearest(title, missing) or synonym(title, missing, SETTINGS)
        resembles_missing = similar_name or any(re.match(rf"{name}_*[(\[]", title) for name in missing)
        if (
            resembles_missing
            or len(unknown_titles) == len(loaded.columns)
            or STANDS_FOR.get(title) in missing
        ):
            raise unknown(f"{loaded._place()}: column", title, known, SETTINGS)


def located(text: str, tables: Iterable[tuple[Field, FileTable]]) -> str:
    """If a model's error message names a row of one of these tables, append that row's line in its file."""
    match = ROWS.search(text)
    for field, loaded in tables:
        if match and re.search(rf"\b({field.name}|{field.table.name})\b", text):
            rows = [int(row) for row in match.groups() if row is not None and int(row) < len(loaded)]
            return f"{text} ({' and '.join(map(loaded._place, rows))})" if rows else text
    return text

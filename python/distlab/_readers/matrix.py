"""Read a matrix of times between named places, using `tables.TableReader`.

The first row and the first column have the names, unless the first row holds delays. JSON is an
object with an object for each row, or a list of lists.
"""

from __future__ import annotations

import csv
import io
import json
import math
import os
import re
import unicodedata
from itertools import pairwise
from typing import Any, NamedTuple

import numpy as np

from distlab._base.aliases import FloatArray
from distlab._base.checks import short
from distlab._base.files import LEGACY, text_of
from distlab._base.spreadsheets import unescaped
from distlab._readers import amounts, header
from distlab._readers.amounts import Unit
from distlab._readers.decimals import Numbers, is_number
from distlab._readers.header import EmptyError, Header, Row, filled, trimmed_width
from distlab._readers.tables import TableReader, Typed

CHARACTERS_MAX = 2**24
ROWS_MAX = 2048


class Matrix(NamedTuple):
    """Numbers, NaN for a blank cell, and the names of the rows and columns. The names are None together.

    `errors` has, by row and column, the error of each cell that is no time. It matters only for sites in use.
    """

    entries: FloatArray
    errors: dict[tuple[int, int], Exception]
    rows: list[str] | None
    columns: list[str] | None


class _Reader(TableReader):
    """A TableReader for a matrix, whose header may be blank in its corner or lack that cell."""

    dialect = Typed
    named_rows = ROWS_MAX

    def _is_spaced(self, head: list[str], rows: list[list[str]]) -> bool:
        return False

    def _find_header(self, head: list[str], delimiter: str | None) -> Header:
        separator = delimiter or ","
        rows = _split(head, separator)
        top = _find_top(rows)
        if top is None:
            raise EmptyError(f"{self.name}: expected a matrix with a row and a column for each site")
        line, titles = rows[top]
        below = [row for _, row in rows[top + 1 :] if _count_amounts(row)]
        is_data = all(_is_amount(cell) or amounts.is_blank(cell) for cell in titles) and titles[0] != ""
        # A word among delays, such as "timeout", does not turn the others into names.
        is_data = is_data or (is_number(titles[0]) and any(map(is_number, titles[1:])))
        if titles[0] and not is_data and max(map(trimmed_width, below), default=0) == len(titles) + 1:
            titles = ["", *titles]  # R writes no cell above the names of the rows
        # Short rows are clear only in a lower triangle, where each has one cell more than the row above.
        is_triangle = all(len(lower) == len(upper) + 1 for upper, lower in pairwise(below))
        self.ragged = len(below) > 1 and is_triangle and len(below[-1]) <= len(titles) <= len(below[-1]) + 1
        return Header(separator, line, titles, named=not is_data)


def read(source: object, unit_seconds: float) -> tuple[Any, str]:
    """Return a file's Matrix, or the dict or list of its JSON, and the file's name.

    Times that state a unit are converted to the unit that is `unit_seconds` long.
    """
    text, path = text_of(source, errors=LEGACY, most=CHARACTERS_MAX)
    name = os.path.basename(path) or "matrix"
    text = unicodedata.normalize("NFC", text)
    try:
        if re.match(r'\s*(\{\s*"|\[\s*\[)', text):
            return json.loads(text), name
        return _read_table(text, name, unit_seconds), name
    except (csv.Error, json.JSONDecodeError, RecursionError) as error:
        raise ValueError(f"{name}: {error}") from None


def _read_table(text: str, name: str, unit_seconds: float) -> Matrix:
    lines = list(io.StringIO(text))
    head = lines[: header.LINES]
    separator = max(header.SEPARATORS, key=lambda candidate: _count_all_amounts(head, candidate))
    if not _count_all_amounts(head, separator):
        lines, separator = [re.sub(r'("[^"]*")|[ \t]+', _tab, line.strip()) + "\n" for line in lines], "\t"
    table = _Reader("".join(lines), name, 0, separator)
    table.sift()
    rows = table.texts()
    table.sieve.report()
    if not 1 <= len(rows) <= ROWS_MAX:
        raise ValueError(f"{name}: expected a matrix of 1 to {ROWS_MAX} rows, not {len(rows)}")
    if not table.header.named:
        places = list(range(max(trimmed_width(cells) for _, cells in rows)))
        return Matrix(*_read_times(table, rows, dict.fromkeys(places), unit_seconds), None, None)
    return _read_named(table, rows, unit_seconds)


def _read_named(table: TableReader, rows: list[Row], unit_seconds: float) -> Matrix:
    """Read a matrix that has a header."""
    titles = list(map(unescaped, table.header.cells))
    name_place, places = _find_columns(table.name, titles, rows)
    row_names = [cells[name_place] for _, cells in rows]
    if "" in row_names:
        raise ValueError(f"{table.name}: line {rows[row_names.index('')][0]}: the row has no name")
    corner = titles[name_place]
    if not corner and all(map(is_number, row_names)) and not _are_indices([titles[k] for k in places]):
        raise ValueError(
            f"{table.name}: line {table.header.line} may hold delays or the names of sites; write 0 or a "
            "title in its first cell"
        )
    common_unit = _as_time(amounts.unit_of(corner) or amounts.split(corner)[1])
    column_names = []
    units = {}
    for k in places:
        # A title has a unit only if the rest of it names a row: "East US" is not in microseconds.
        bare, unit = amounts.split(titles[k])
        has_unit = _as_time(unit) and titles[k] not in row_names and bare in row_names
        column_names.append(bare if has_unit else titles[k])
        units[k] = (unit if has_unit else _as_time(table.sieve.units.get(k))) or common_unit
    return Matrix(*_read_times(table, rows, units, unit_seconds), row_names, column_names)


def _find_columns(name: str, titles: list[str], rows: list[Row]) -> tuple[int, list[int]]:
    """Return the column with the names of the sites, and the columns with times.

    Empty columns and a data frame's index are left out, and so are remarks.
    """
    columns = {k: [cells[k] for _, cells in rows] for k in range(len(titles))}
    columns = {k: cells for k, cells in columns.items() if titles[k] or any(cells)}
    texts = [
        k
        for k, cells in columns.items()
        if not any(map(_is_amount, cells)) and not all(map(amounts.is_blank, cells))
    ]
    first, known = min(columns), set(filter(None, titles))
    name_place = max([*texts, first], key=lambda k: len(known.intersection(columns[k])))
    remarks = [k for k in texts if k != name_place and titles[k] not in columns[name_place]]
    is_index = not titles[first] and all(map(str.isdigit, columns[first]))
    places = [k for k in columns if k != name_place and k not in remarks and not (is_index and k == first)]
    if not places:
        raise ValueError(f"{name}: expected a column with the names of the sites, and one for each site")
    return name_place, places


def _read_times(
    table: TableReader, rows: list[Row], units: dict[int, Unit | None], unit_seconds: float
) -> tuple[FloatArray, dict[tuple[int, int], Exception]]:
    """Read the columns that are the keys of `units`, and return the `entries` and `errors` of a Matrix.

    A unit in a cell overrides that of its column.
    """
    errors: dict[tuple[int, int], Exception] = {}
    parser = Numbers(table.name, "of a site", None, table.delimiter == ";")
    factors = np.full((len(rows), len(units)), math.nan)
    for i, (line, cells) in enumerate(rows):
        for j, (place, column_unit) in enumerate(units.items()):
            if amounts.is_blank(cells[place]):
                continue
            number, unit = amounts.number_and_unit(cells[place]) or ("", None)
            if (unit and unit.si != "s") or not parser.add(line, number):
                errors[i, j] = ValueError(
                    f"{table.name}: line {line}: expected a time or a blank cell, not {short(cells[place])}"
                )
                continue
            unit = unit or column_unit
            factors[i, j] = unit.size / unit_seconds if unit else 1
    factors[~np.isnan(factors)] *= parser.done()
    return factors, errors


def _tab(match: re.Match[str]) -> str:
    """Replace spaces with a tab, unless they are in quotes."""
    return match[1] or "\t"


def _split(lines: list[str], separator: str) -> list[Row]:
    """Return the rows that are not empty, with stripped cells."""
    rows = enumerate((next(csv.reader([line], Typed, delimiter=separator), []) for line in lines), 1)
    return [(line, [cell.strip() for cell in row]) for line, row in rows if filled(row)]


def _find_top(rows: list[Row]) -> int | None:
    """Return the index of the header or, if there is none, of the first row. Narrower rows are captions."""
    widest = max((trimmed_width(row) for _, row in rows if _count_amounts(row)), default=0)
    wide = (k for k, (_, row) in enumerate(rows) if filled(row) > 1 and trimmed_width(row) >= widest - 1)
    return next(wide, None) if widest else None


def _is_amount(cell: str) -> bool:
    return amounts.number_and_unit(cell) is not None


def _count_amounts(row: list[str]) -> int:
    return sum(map(_is_amount, row)) if len(row) > 1 else 0


def _count_all_amounts(lines: list[str], separator: str) -> int:
    return sum(_count_amounts(row) for _, row in _split(lines, separator))


def _are_indices(titles: list[str]) -> bool:
    """Return whether the titles count up from 0 or 1."""
    return any(titles == [str(first + k) for k in range(len(titles))] for first in (0, 1))


def _as_time(unit: Unit | None) -> Unit | None:
    """Return the unit if it is a second or a part of one, and otherwise None."""
    return unit if unit and unit.si == "s" and unit.size <= 1 else None

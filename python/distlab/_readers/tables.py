"""The reader of tables that people, spreadsheets and load generators save as text.

`header` finds the separator and the header, and `data_rows` separates data from totals, units and remarks. A
row with the wrong number of cells raises an error, because its cells could end up in the wrong columns.

`TableReader` is used by `numbers` (one column of a file of any length) and by the modules `sheet` (a whole
table of measurements), `records` (a table given as a parameter) and `logs` (requests).
"""

from __future__ import annotations

import csv
import math
import os
from collections.abc import Iterable, Iterator, Mapping
from functools import cached_property
from itertools import chain
from typing import NamedTuple

import numpy as np

from distlab._base.checks import short
from distlab._base.files import LEGACY, open_text
from distlab._base.spreadsheets import unescaped
from distlab._readers import data_rows, header
from distlab._readers.amounts import CellUnits, Unit
from distlab._readers.data_rows import Sieve
from distlab._readers.decimals import Numbers, is_number
from distlab._readers.header import EmptyError, Header, Row, filled
from distlab._readers.lines import COMMENT, first_lines, spaced_rows, with_tabs, without_titles

FIELD_MAX = 2**26  # characters of one cell: load generators write whole replies into one


class NumberColumn(NamedTuple):
    """The numbers of one column, not converted to SI. The caller must report what `sieve` skipped."""

    values: np.ndarray
    name: str  # the file's name
    skipped: int  # cells without a number
    unit: Unit | None  # from a row of units, or from the cells
    sieve: Sieve
    title: str  # empty without a header


def numbers(
    source: object,
    column: str | int,
    *,
    where: Mapping[str, object] | None = None,
    delimiter: str | None = None,
    decimal: str | None = None,
    most: int,
    positive: bool = False,
    wide: bool = False,
) -> NumberColumn:
    """The numbers of one column.

    `where` selects rows by the text of other columns. A cell that is not a number raises an error that names
    its line, unless the cell is blank. With `positive`, every row needs a number above 0.
    `wide` means that the column is one of several that are read. Otherwise a last value that is the sum of
    the others is left out as a total.
    """
    with open_text(source, LEGACY) as (stream, path):
        name = os.path.basename(path) or "text"
        table = TableReader(stream, name, column, delimiter, wide=wide)
        parser = Numbers(name, column, decimal, delimiter is None and table.delimiter == ";")
        with_units, skipped, last_line = CellUnits(parser), 0, 0
        for line, text in table.cells(where):
            if parser.add(line, text) or with_units.add(line, text):
                last_line = line
                if positive and parser.values[-1] <= 0:
                    raise ValueError(f"{name}: line {line}: {text} must be above 0 (column {column})")
                if len(parser.values) > most:
                    raise ValueError(f"{name}: the file has more than samples_max = {most} rows")
            elif not (text or positive):
                skipped += 1
            elif not text:
                raise ValueError(f"{name}: line {line}: column {column} is blank; fill it or remove the row")
            else:
                raise ValueError(
                    f"{name}: line {line}: {short(text)} is not a finite number (column {column})"
                )
    if not parser.values:
        raise EmptyError(f"{name}: column {column} is empty")
    values = parser.done()
    unit = with_units.convert(values, table.unit)
    if not wide and _ends_with_total(values):
        table.sieve.leave(last_line, data_rows.SUMMARY)
        values = values[:-1]
    title = table.header.cells[table.header.place(column, name)] if table.header.named else ""
    return NumberColumn(values, name, skipped, unit, table.sieve, title.strip())


def has_unit(source: object, column: str | int) -> bool:
    """Return whether the table has a row of units that gives a unit for this column."""
    with open_text(source, LEGACY) as (stream, path):
        table = TableReader(stream, os.path.basename(path) or "text", column, None)
        next(table.rows(), None)
    return table.unit is not None


def preview(source: object, column: str | None) -> tuple[str, str, list[str], list[list[str]]]:
    """Return (file name, format description, column names, first rows) of a table with several columns.

    `column` is the name of one of them, if any is known. Without a header, the names are empty.
    """
    with open_text(source, LEGACY) as (stream, path):
        name = os.path.basename(path) or "text"
        head = first_lines(stream)
    if not any(map(str.strip, head)):
        raise EmptyError(f"{name}: there are no rows")
    table = TableReader(head, name, column or 0, None, wide=True)
    top, rows = table.header, []
    try:
        for row in table.reader:
            if table.reader.line_num >= top.line and filled(row):
                rows.append([cell.strip() for cell in row])
    except csv.Error as error:
        raise ValueError(f"{name}: line {table.reader.line_num}: {error}") from None
    rows[1:] = [row for row in rows[1:] if not data_rows.is_rule(row)]
    if len(rows) > 2 and data_rows.units_of(rows[1]):
        del rows[1]
    # The first row was a caption with several cells; the second is the header.
    if column is None and len(rows) > 2 and not any(map(is_number, rows[1])):
        rows = rows[1:]
    named = column is not None or not any(map(is_number, rows[0]))
    if named and len(rows) < 2:
        raise EmptyError(f"{name}: there are no rows below the header")
    return name, table.kind, rows[0] if named else [""] * len(rows[0]), rows[named:]


def kind_of(separator: str) -> str:
    """Describe a table by its separator, for example "table with commas"."""
    return f"table with {header.SEPARATOR_NAMES.get(separator, repr(separator))}"


def _needs_spaces(head: list[str], rows: list[list[str]], column: str | int, wide: bool) -> bool:
    """Whether the column can be found only by splitting the lines at spaces, which gives `rows`."""
    try:
        delimited_header = header.find(head, column, "")
    except ValueError:
        delimited_header = None
    if isinstance(column, str):
        return (
            delimited_header is None
            and header.position(column, [cell.strip('"') for cell in rows[0]]) is not None
        )
    numbers = sum(map(is_number, rows[-1]))
    if delimited_header is not None and delimited_header.separator != "," and len(delimited_header.cells) > 1:
        return False
    if wide or column > 0:
        decimals = all(is_number(cell) for row in rows for cell in row if "," in cell)
        return decimals and numbers > ("," in "".join(rows[0]))
    return numbers > 1 and is_number(rows[-1][0]) and not all(is_number(" ".join(row)) for row in rows[1:])


def _ends_with_total(values: np.ndarray) -> bool:
    """Return whether the last value is the sum of the others. Small whole numbers can be that by chance."""
    with np.errstate(over="ignore", invalid="ignore"):
        nonzero_count, total = int(np.count_nonzero(values[:-1])), values[:-1].sum()
    can_be_chance = abs(total) < 100 and bool((values == values.round()).all())
    return nonzero_count >= 5 and math.isclose(values[-1], total) and not can_be_chance


class TableReader:
    """The rows of a table below its header."""

    ragged = False  # whether a row may have more or fewer cells than the header
    named_rows = 0  # see Sieve
    dialect: type[csv.Dialect] = csv.excel

    def __init__(
        self, stream: Iterable[str], name: str, column: str | int, delimiter: str | None, wide: bool = False
    ) -> None:
        csv.field_size_limit(max(csv.field_size_limit(), FIELD_MAX))
        self.name, self.column, self.wide = name, column, wide
        lines = iter(stream)
        head = first_lines(lines)
        rows = spaced_rows(head) if delimiter is None else []
        spaced = bool(rows) and self._is_spaced(head, rows)
        if spaced:
            head, lines, delimiter = list(with_tabs(without_titles(head, rows[0]))), with_tabs(lines), "\t"
        self.header = self._find_header(head, delimiter)
        self.delimiter = self.header.separator
        self.kind = kind_of(" " if spaced else self.delimiter)
        self._lines: list[str] = []  # the raw lines of the latest row
        self._has_hash_ids = all(line[0] == "#" for line in head[self.header.line :] if line.strip())
        above = self.header.line - 1
        lines = chain(["\n"] * above, head[above:], lines)
        self.reader = csv.reader(_record_lines(lines, self._lines), self.dialect, delimiter=self.delimiter)

    @cached_property
    def sieve(self) -> Sieve:
        """The filter that drops non-data rows.

        Its `units` are set once the first row has been read, and its `left_out` is complete once all have.
        """
        titles = self.header.cells if self.header.named else [""] * len(self.header.cells)
        return Sieve(self.name, titles, self.named_rows)

    @property
    def unit(self) -> Unit | None:
        """The unit that the table's row of units gives the column, or None."""
        return self.sieve.units.get(self.header.place(self.column, self.name))

    def rows(self) -> Iterator[Row]:
        """The rows of data, each as wide as the header, with their cells as they were written."""
        return self.sieve.data(self._raw_rows(), self._fit_to_header)

    def texts(self) -> Iterator[Row]:
        """Yield the data rows with each cell stripped and unescaped."""
        return ((line, [unescaped(cell.strip()) for cell in row]) for line, row in self.rows())

    def cells(self, where: Mapping[str, object] | None) -> Iterator[tuple[int, str]]:
        """Yield the line number and the column's text for each row that matches `where`."""
        place = self.header.place(self.column, self.name)
        unmatched_texts: dict[str, set[str]] = {key: set() for key in where or {}}
        conditions = [
            (self.header.place(str(key), f"{self.name}: where"), texts_of(value), unmatched_texts[key])
            for key, value in (where or {}).items()
        ]
        self.sieve.names.update(text for _, texts, _ in conditions for text in texts)
        any_matched = not conditions
        for line, row in self.rows():
            for index, texts, others in conditions:
                text = unescaped(row[index].strip())
                if text not in texts:
                    if len(others) < 8:
                        others.add(text)
                    break
            else:
                any_matched = True
                yield line, row[place].strip()
        if not any_matched:
            seen_text = "; ".join(
                f"{key} is {', '.join(sorted(map(short, values)))}"
                for key, values in unmatched_texts.items()
                if values
            )
            raise ValueError(
                f"{self.name}: no row has {dict(where or {})}: {seen_text or 'there are no rows'}"
            )

    def _is_spaced(self, head: list[str], rows: list[list[str]]) -> bool:
        return _needs_spaces(head, rows, self.column, self.wide)

    def _find_header(self, head: list[str], delimiter: str | None) -> Header:
        return header.find(head, self.column, self.name, delimiter)

    def _is_comment(self, line: int, row: list[str]) -> bool:
        """Whether a row starting with "#" is a comment.

        A row as wide as the header is data if it starts like "#12", which may be an id. One that starts like
        "# 12" is data only if all rows start with "#".
        """
        is_commented_out = self._lines[0].startswith("# ") and not self._has_hash_ids
        return is_commented_out or len(row) != len(self.header.cells)

    def _raw_rows(self) -> Iterator[Row]:
        """The rows below the header that are neither empty nor comments."""
        lines, end = self._lines, 0
        start = self.header.line + self.header.named
        try:
            for row in self.reader:
                line = end + 1
                end += len(lines)
                if line >= start and row and (row[0].strip() or "".join(row).strip()):
                    if end > line:
                        self._check_quotes(line)
                    if "#" in row[0] and COMMENT.match(row[0]) and self._is_comment(line, row):
                        self.sieve.leave(line, data_rows.COMMENT)
                    else:
                        yield line, row
                lines.clear()
        except csv.Error as error:
            raise ValueError(f"{self.name}: line {end + 1}: {error}") from None

    def _check_quotes(self, line: int) -> None:
        """Reject lines that a stray quotation mark has joined."""
        try:
            list(csv.reader(self._lines, self.dialect, delimiter=self.delimiter, strict=True))
        except csv.Error:
            raise ValueError(
                f"{self.name}: line {line}: a quotation mark opens a cell and does not close it"
            ) from None

    def _fit_to_header(self, row: Row) -> Row:
        """Pad or cut a row to the header's width; raise ValueError if cells would be lost or are missing."""
        (line, cells), width = row, len(self.header.cells)
        if len(cells) == width:
            return row
        if not self.ragged and (filled(cells[width:]) or any(self.header.cells[len(cells) :])):
            reference = (
                f"the header in line {self.header.line}" if self.header.named else f"line {self.header.line}"
            )
            noun = "cell" if len(cells) == 1 else "cells"
            text = f"{self.name}: line {line}: the row has {len(cells)} {noun}, but {reference} has {width}"
            if self.delimiter == "," and len(cells) > width:
                text += "; write a number with a decimal comma in quotes, or separate columns with semicolons"
            raise ValueError(text)
        return line, data_rows.padded(cells, width)


def _record_lines(lines: Iterable[str], seen: list[str]) -> Iterator[str]:
    """Yield the lines unchanged, appending each to `seen`."""
    for line in lines:
        seen.append(line)
        yield line


def texts_of(value: object) -> set[str]:
    """Return the cell texts that match a value of `where`, which may be a collection of values."""
    values = value if isinstance(value, (list, tuple, set, frozenset)) else [value]
    return {
        text
        for item in values
        for text in ((str(item), str(item).lower()) if isinstance(item, bool) else (str(item),))
    }

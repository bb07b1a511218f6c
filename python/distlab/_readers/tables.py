"""The reader of tables that people, spreadsheets and load generators save as text.

`header` finds the separator and the header, `data_rows` separates data from totals, units and remarks, and
`frames` has pandas read the data. A row with the wrong number of cells raises an error, because its cells
could end up in the wrong columns.

`TableReader` is used by `numbers` (one column of a file of any length) and by the modules `sheet` (a whole
table of measurements), `records` (a table given as a parameter) and `logs` (requests).
"""

from __future__ import annotations

import csv
import math
import os
import re
from collections.abc import Collection, Mapping
from contextlib import suppress
from functools import cached_property, lru_cache
from itertools import islice
from typing import TYPE_CHECKING, NamedTuple, TextIO

import numpy as np

from distlab._base.checks import short
from distlab._base.files import LEGACY, open_text
from distlab._base.spreadsheets import escaped, unescaped
from distlab._readers import amounts, data_rows, frames, header
from distlab._readers.amounts import Unit
from distlab._readers.data_rows import Sieve
from distlab._readers.decimals import Numbers, is_number
from distlab._readers.header import EmptyError, Header, Row, filled
from distlab._readers.lines import COMMENT, first_lines, lines_of, spaced_rows, with_tabs, without_titles

if TYPE_CHECKING:
    from pandas import DataFrame, Series

OTHER_LINES = 1000  # titles, comments and totals that do not count towards a limit of rows
VALUES_SHOWN = 8  # of a column in which `where` finds nothing


class Typed(csv.excel):
    """The CSV dialect that allows a space after a comma, even before a quoted cell."""

    skipinitialspace = True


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
        lines_max = math.inf if where else 2 * most + OTHER_LINES  # each row may be followed by an empty line
        too_long = ValueError(f"{name}: the file has more than samples_max = {most} rows")
        table = TableReader(_read_text(stream, name, lines_max, too_long), name, column, delimiter, wide=wide)
    semicolons = delimiter is None and table.delimiter == ";"
    parser = Numbers(name, column, decimal, semicolons, 'pass decimal="," or decimal="."')
    cells = table.select(where, decimal or (None if semicolons else "."))

    def refuse(line: int, text: str) -> None:
        if text:
            raise ValueError(f"{name}: line {line}: {short(text)} is not a finite number (column {column})")
        if positive:
            raise ValueError(f"{name}: line {line}: column {column} is blank; fill it or remove the row")

    values, unit = amounts.of_column(cells, parser, table.unit, refuse)
    if positive and (values <= 0).any():
        row = int(np.argmax(values <= 0))
        text = f"{values[row]:g}" if frames.has_numbers(cells) else cells.iloc[row]
        raise ValueError(f"{name}: line {cells.index[row]}: {text} must be above 0 (column {column})")
    has_number = ~np.isnan(values)
    values, skipped = values[has_number], int(np.count_nonzero(~has_number))
    if values.size > most:
        raise too_long
    if not values.size:
        raise EmptyError(f"{name}: column {column} is empty")
    if not wide and _ends_with_total(values):
        table.sieve.leave(int(cells.index[has_number][-1]), data_rows.SUMMARY)
        values = values[:-1]
    title = table.header.cells[table.header.place(column, name)] if table.header.named else ""
    return NumberColumn(values, name, skipped, unit, table.sieve, title.strip())


def _read_text(stream: TextIO, name: str, lines_max: float, too_long: ValueError) -> str:
    blocks, line_count = [], 0
    for block in frames.read_blocks(stream, name):
        blocks.append(block)
        line_count += block.count("\n")
        if line_count > lines_max:
            raise too_long
    return "".join(blocks)


def has_unit(source: object, column: str | int) -> bool:
    """Return whether the table has a row of units that gives a unit for this column."""
    with open_text(source, LEGACY) as (stream, path):
        table = TableReader("".join(first_lines(stream)), os.path.basename(path) or "text", column, None)
    table.ragged = True
    with suppress(ValueError):  # the first lines may end within a row; `numbers` reports real damage
        table.sift()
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
    table = TableReader("".join(head), name, column or 0, None, wide=True)
    rows = [row for line, row in header.rows_of(table.head, table.delimiter) if line >= table.header.line]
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
    return int(nonzero_count) >= 5 and math.isclose(values[-1], total) and not can_be_chance


class TableReader:
    """The rows of a table below its header. Call `sift` before any method that returns rows."""

    ragged = False  # whether a row may have more or fewer cells than the header
    named_rows = 0  # see Sieve
    has_summaries = True  # False: every row that is not a comment is data
    dialect: type[csv.Dialect] = csv.excel

    def __init__(
        self, text: str, name: str, column: str | int, delimiter: str | None, wide: bool = False
    ) -> None:
        csv.field_size_limit(max(csv.field_size_limit(), frames.FIELD_MAX))
        self.name, self.column, self.wide = name, column, wide
        self._has_apostrophes = "'" in text
        self._has_spaces = not text.isascii() or any(sign in text for sign in ' \t\v\f"')
        head = first_lines(lines_of(text))
        self._rest = text[sum(map(len, islice(lines_of(text), len(head)))) :]
        rows = spaced_rows(head) if delimiter is None else []
        spaced = bool(rows) and self._is_spaced(head, rows)
        if spaced:
            head = list(map(with_tabs, without_titles(head, rows[0])))
            self._rest, delimiter = with_tabs(self._rest), "\t"
        self.head, self.header = head, self._find_header(head, delimiter)
        self.delimiter = self.header.separator
        self.kind = kind_of(" " if spaced else self.delimiter)

    @cached_property
    def sieve(self) -> Sieve:
        """What is known of the rows that are not data. It is complete after `sift`."""
        titles = self.header.cells if self.header.named else [""] * len(self.header.cells)
        return Sieve(self.name, titles, self.named_rows)

    @property
    def unit(self) -> Unit | None:
        """The unit that the table's row of units gives the column, or None."""
        return self.sieve.units.get(self.header.place(self.column, self.name))

    def sift(self) -> None:
        """Decide which rows are data, and raise ValueError for a damaged one."""
        top, width = self.header, len(self.header.cells)
        above = top.line - 1
        if top.named:  # the header can span several lines
            reader = csv.reader(self.head[above:], self.dialect, delimiter=self.delimiter)
            next(reader, None)
            above += reader.line_num
        rows = frames.Rows("".join([*self.head[above:], self._rest]), self.delimiter, self.dialect, above + 1)
        self._rows, self._rest = rows, ""
        longest_word = max(re.findall(r"\w+|\S", " ".join(self.sieve.titles)), key=len, default="#")
        is_suspect = rows.is_unusual | (rows.widths != width)
        is_suspect |= rows.find([longest_word, "#", *data_rows.STEMS])
        self._is_data = np.ones(len(rows.lines), bool)
        for k in np.flatnonzero(is_suspect).tolist():
            self._is_data[k] = self._has_content(k)
        if self.has_summaries:
            kept = np.flatnonzero(self._is_data)
            cached = lru_cache(data_rows.COMPARED_ROWS_MAX + data_rows.BLOCK_ROWS)
            row = cached(lambda k: self._row(int(kept[k])))
            self._is_data[kept] = self.sieve.sift(len(kept), row, np.flatnonzero(is_suspect[kept]).tolist())
        for k in () if self.ragged else np.flatnonzero(self._is_data & (rows.widths != width)).tolist():
            self._check_width(*self._row(k))

    def frame(self, texts: Collection[int], numbers: Collection[int] = (), decimal: str = ".") -> DataFrame:
        """Return these columns of the data, as described in `frames`. Texts are stripped."""
        frame = self._rows.frame(self._is_data, len(self.header.cells), texts, numbers, decimal)
        for place, cells in frame.items():
            if self._has_spaces and not frames.has_numbers(cells):
                frame[place] = cells.str.strip()
        return frame

    def first_rows(self, count: int) -> list[list[str]]:
        """Return the stripped cells of the first rows of data, each row as wide as the header."""
        rows = self._rows.split(np.flatnonzero(self._is_data)[:count].tolist())
        return [data_rows.padded([cell.strip() for cell in row], len(self.header.cells)) for row in rows]

    def columns(self) -> tuple[list[int], list[list[str]]]:
        """Return the lines of the data, and the stripped and unescaped texts of each column."""
        frame = self.frame(range(len(self.header.cells)))
        columns = [np.asarray(cells).tolist() for _, cells in frame.items()]
        if self._has_apostrophes:
            columns = [list(map(unescaped, cells)) for cells in columns]
        return frame.index.tolist(), columns

    def texts(self) -> list[Row]:
        """Return the same as `columns`, by rows."""
        lines, columns = self.columns()
        return [(line, cells) for line, *cells in zip(lines, *columns, strict=True)]

    def select(self, where: Mapping[str, object] | None, decimal: str | None) -> Series:
        """Sift the rows, and return the column's cells in those that match `where`.

        The cells are texts unless the first rows show the decimal sign, or `decimal` says what to assume.
        """
        place = self.header.place(self.column, self.name)
        conditions = [
            (key, self.header.place(str(key), f"{self.name}: where"), texts_of(value))
            for key, value in (where or {}).items()
        ]
        self.sieve.names.update(text for *_, texts in conditions for text in texts)
        self.sift()
        decimal = decimal or amounts.decimal_sign([[row[place] for row in self.first_rows(header.LINES)]])
        text_places = [k for _, k, _ in conditions] + ([] if decimal else [place])
        frame = self.frame(text_places, [place], decimal or ".")
        seen = []
        for key, k, texts in conditions:
            matches = frame[k].isin([*texts, *map(escaped, texts)])
            if others := [short(unescaped(text)) for text in frame[k][~matches].unique()[:VALUES_SHOWN]]:
                seen.append(f"{key} is {', '.join(sorted(others))}")
            frame = frame[matches]
        if where and frame.empty:
            found = "; ".join(seen) or "there are no rows"
            raise ValueError(f"{self.name}: no row has {dict(where)}: {found}")
        return frame[place]

    def _is_spaced(self, head: list[str], rows: list[list[str]]) -> bool:
        return _needs_spaces(head, rows, self.column, self.wide)

    def _find_header(self, head: list[str], delimiter: str | None) -> Header:
        return header.find(head, self.column, self.name, delimiter)

    def _is_comment(self, line: int, row: list[str], text: str) -> bool:
        """Whether a row starting with "#" is a comment. `text` is the row as it was written.

        A row as wide as the header is data if it starts like "#12", which may be an id. One that starts like
        "# 12" is data only if all rows start with "#".
        """
        has_hash_ids = all(other[0] == "#" for other in self.head[self.header.line :] if other.strip())
        return (text.startswith("# ") and not has_hash_ids) or len(row) != len(self.header.cells)

    def _row(self, position: int) -> Row:
        """Split a row; raise ValueError if a stray quotation mark has joined it with the next lines."""
        line = int(self._rows.lines[position])
        is_joined = self._rows.text(position).count("\n") > 1
        try:
            return line, next(self._rows.split([position], strict=is_joined))
        except csv.Error as error:
            cause = "a quotation mark opens a cell and does not close it" if is_joined else error
            raise ValueError(f"{self.name}: line {line}: {cause}") from None

    def _has_content(self, position: int) -> bool:
        """Whether a row is neither blank nor a comment. A comment is recorded."""
        line, row = self._row(position)
        if row and COMMENT.match(row[0]) and self._is_comment(line, row, self._rows.text(position)):
            self.sieve.leave(line, data_rows.COMMENT)
            return False
        return filled(row) > 0

    def _check_width(self, line: int, cells: list[str]) -> None:
        """Raise ValueError if a row has filled cells beyond the header, or lacks a cell that has a title."""
        width = len(self.header.cells)
        if filled(cells[width:]) or any(self.header.cells[len(cells) :]):
            reference = (
                f"the header in line {self.header.line}" if self.header.named else f"line {self.header.line}"
            )
            noun = "cell" if len(cells) == 1 else "cells"
            text = f"{self.name}: line {line}: the row has {len(cells)} {noun}, but {reference} has {width}"
            if self.delimiter == "," and len(cells) > width:
                text += "; write a number with a decimal comma in quotes, or separate columns with semicolons"
            raise ValueError(text)


def texts_of(value: object) -> set[str]:
    """Return the cell texts that match a value of `where`, which may be a collection of values."""
    values = value if isinstance(value, (list, tuple, set, frozenset)) else [value]
    return {
        text
        for item in values
        for text in ((str(item), str(item).lower()) if isinstance(item, bool) else (str(item),))
    }

"""Columns of numbers in tables that people, spreadsheets and load generators save as text.

The module `header` finds separator and header. Titles and comments above it are skipped, and so are rows and
cells without content. A row that does not fit its header is an error with its line, because every cell after
the misfit belongs to another column. A last row that is labelled as the total, and is the sum of the others,
is left out.
"""

from __future__ import annotations

import csv
import math
import os
import re
from collections.abc import Iterable, Iterator, Mapping
from itertools import chain

import numpy as np

from distlab._base.checks import short, warn
from distlab._base.files import LEGACY, open_text
from distlab._base.spreadsheets import unescaped
from distlab._readers import header
from distlab._readers.decimals import Numbers, is_number
from distlab._readers.header import EmptyError, filled, trimmed_width
from distlab._readers.lines import COMMENT, first_lines, spaced_rows, with_tabs, without_titles

FIELD_MAX = 2**26  # characters of one cell: load generators write whole replies into one
TOTAL = re.compile(r"\b(totaa?l[es]?|sum(me|m?a)?|somme|gesamt\w*|ergebnis|итого|合[计計])\b", re.IGNORECASE)


def numbers(
    source: object,
    column: str | int,
    *,
    where: Mapping[str, object] | None = None,
    delimiter: str | None = None,
    decimal: str | None = None,
    most: int,
    skip: bool = False,
    positive: bool = False,
    wide: bool = False,
) -> tuple[np.ndarray, str, int]:
    """(the numbers of one column, name of the source, number of cells without one).

    `where` selects rows by the text of other columns. Cells that are not numbers are an error with their
    line, unless they are blank or `skip` is set. `positive`: every row needs a number above 0. `wide`: the
    table is known to have several columns.
    """
    with open_text(source, LEGACY) as (stream, path):
        name = os.path.basename(path) or "text"
        table = TableReader(stream, name, column, delimiter, wide=wide)
        found = Numbers(name, column, decimal, delimiter is None and table.delimiter == ";")
        skipped, last = 0, (0, "")
        for line, text in table.cells(where):
            if found.add(line, text):
                last = line, table.row[0]
                if positive and found.values[-1] <= 0:
                    raise ValueError(f"{name}: line {line}: {text} must be above 0 (column {column})")
                if len(found.values) > most:
                    raise ValueError(f"{name}: the file has more than samples_max = {most} rows")
            elif skip or not (text or positive):
                skipped += 1
            elif not text:
                raise ValueError(f"{name}: line {line}: column {column} is blank; fill it or remove the row")
            else:
                raise ValueError(
                    f"{name}: line {line}: {short(text)} is not a finite number (column {column})"
                )
    if not found.values and not skip:
        raise EmptyError(f"{name}: column {column} is empty")
    return _without_total(found.done(), name, *last), name, skipped


def preview(source: object, column: str | None) -> tuple[str, str, list[str], list[list[str]]]:
    """(name of the source, its kind, the names of the columns, the first rows) of a table of several columns.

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
    if column is None and len(rows) > 2 and not any(map(is_number, rows[1])):  # a title of several cells
        rows = rows[1:]
    named = column is not None or not any(map(is_number, rows[0]))
    if named and len(rows) < 2:
        raise EmptyError(f"{name}: there are no rows below the header")
    return name, table.kind, rows[0] if named else [""] * len(rows[0]), rows[named:]


def kind_of(separator: str) -> str:
    """A kind of table, in words."""
    return f"table with {header.KINDS.get(separator, repr(separator))}"


def _needs_spaces(head: list[str], rows: list[list[str]], column: str | int, wide: bool) -> bool:
    """Whether lines that spaces can split into these rows must be split there to find the column."""
    try:
        found = header.find(head, column, "")
    except ValueError:
        found = None
    if isinstance(column, str):
        return found is None and header.position(column, [cell.strip('"') for cell in rows[0]]) is not None
    numbers = sum(map(is_number, rows[-1]))
    if found is not None and found.separator != "," and len(found.cells) > 1:
        return False
    if wide or column > 0:
        decimals = all(is_number(cell) for row in rows for cell in row if "," in cell)
        return decimals and numbers > ("," in "".join(rows[0]))
    return numbers > 1 and is_number(rows[-1][0]) and not all(is_number(" ".join(row)) for row in rows[1:])


def _without_total(values: np.ndarray, name: str, line: int, row: str) -> np.ndarray:
    """Spreadsheets add up before they round, so a labelled total may be a little off."""
    with np.errstate(over="ignore", invalid="ignore"):
        parts, total = np.count_nonzero(values[:-1]), values[:-1].sum()
    if parts >= 2 and TOTAL.search(row) and math.isclose(values[-1], total, rel_tol=0.01):
        return values[:-1]
    if parts >= 5 and math.isclose(values[-1], total):
        warn(f"{name}: line {line}: {total:g} is the sum of the values above it; if it is a total, remove it")
    return values


class TableReader:
    """The rows of a table below its header."""

    ragged = False  # whether a row may have more or fewer cells than the header

    def __init__(
        self, stream: Iterable[str], name: str, column: str | int, delimiter: str | None, wide: bool = False
    ) -> None:
        csv.field_size_limit(max(csv.field_size_limit(), FIELD_MAX))
        self.name, self.column = name, column
        lines = iter(stream)
        head = first_lines(lines)
        rows = spaced_rows(head) if delimiter is None else []
        spaced = bool(rows) and _needs_spaces(head, rows, column, wide)
        if spaced:
            head, lines, delimiter = list(with_tabs(without_titles(head, rows[0]))), with_tabs(lines), "\t"
        self.header = header.find(head, column, name, delimiter)
        self.delimiter = self.header.separator
        self.kind = kind_of(" " if spaced else self.delimiter)
        self.row: list[str] = []  # the lines of the latest row
        self.latest: list[str] = []  # its cells
        self.reader = csv.reader(_kept(chain(head, lines), self.row), delimiter=self.delimiter)

    def cells(self, where: Mapping[str, object] | None) -> Iterator[tuple[int, str]]:
        """(line, text) of the column in the chosen rows."""
        place = self.header.place(self.column, self.name)
        wanted = [
            (self.header.place(str(key), f"{self.name}: where"), _texts(value))
            for key, value in (where or {}).items()
        ]
        seen: list[set[str]] = [set() for _ in wanted]
        width, end, some = len(self.header.cells), 0, not wanted
        start = self.header.line + self.header.named
        while True:
            line = end + 1
            self.row.clear()
            try:
                row = next(self.reader, None)
            except csv.Error as error:
                raise ValueError(f"{self.name}: line {line}: {error}") from None
            if row is None:
                break
            end = self.reader.line_num
            if line < start or not row:
                continue
            if len(self.row) > 1 or len(row) != width:
                if not filled(row) or (len(self.row) == 1 and COMMENT.match(row[0])):
                    continue
                self._check(line, row, width)
            for (at, texts), others in zip(wanted, seen, strict=True):
                text = unescaped(row[at].strip()) if at < len(row) else ""
                if text not in texts:
                    if len(others) < 8:
                        others.add(text)
                    break
            else:
                some, self.latest = True, row
                text = row[place].strip() if place < len(row) else ""
                if text or filled(row):
                    yield line, text
        if not some:
            pairs = zip(where or {}, seen, strict=True)
            told = "; ".join(f"{key} is {', '.join(sorted(map(short, o)))}" for key, o in pairs if o)
            raise ValueError(f"{self.name}: no row has {dict(where or {})}: {told or 'there are no rows'}")

    def _check(self, line: int, row: list[str], width: int) -> None:
        """Reject a row that does not fit the header, and one that a stray quotation mark has joined."""
        if len(self.row) > 1:
            try:
                list(csv.reader(self.row, delimiter=self.delimiter, strict=True))
            except csv.Error:
                raise ValueError(
                    f"{self.name}: line {line}: a quotation mark opens a cell and does not close it"
                ) from None
        cells, top = self.header.cells, self.header.line
        needed = len(cells) if cells[-1] else trimmed_width(cells)
        if not self.ragged and (trimmed_width(row) > width or len(row) < needed):
            head = f"the header in line {top}" if self.header.named else f"line {top}"
            more = "; write a number with a decimal comma in quotes, or separate columns with semicolons"
            raise ValueError(
                f"{self.name}: line {line}: the row has {len(row)} cell{'s' * (len(row) > 1)}, "
                f"but {head} has {width}" + (more if self.delimiter == "," and len(row) > width else "")
            )


def _kept(lines: Iterable[str], row: list[str]) -> Iterator[str]:
    for line in lines:
        row.append(line)
        yield line


def _texts(value: object) -> set[str]:
    """The texts that a value of `where` stands for."""
    several = value if isinstance(value, (list, tuple, set, frozenset)) else [value]
    return {
        text for v in several for text in ((str(v), str(v).lower()) if isinstance(v, bool) else (str(v),))
    }

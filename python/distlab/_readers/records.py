"""Read a table that is passed as a parameter into columns of text, using `tables.TableReader`.

Empty columns and a data frame's unnamed index are left out. Columns of numbers follow the rules of `decimals`
for commas and points, and a row of units gives its unit to each plain number.
"""

from __future__ import annotations

import csv
import math
import os
import re
import unicodedata
from typing import NamedTuple

from distlab._base.checks import short
from distlab._base.files import LEGACY, open_text
from distlab._base.spreadsheets import unescaped
from distlab._readers import frames
from distlab._readers.amounts import Unit
from distlab._readers.decimals import Numbers, is_number
from distlab._readers.header import NAME, EmptyError, Header, filled, find_all, trimmed_width
from distlab._readers.tables import TableReader, Typed

PLAIN = b"|.+-eE"  # besides digits, all that a column of plain numbers has when "|" joins its cells
SUFFIXES = {"byte": "B", "1/s": "/s", "byte/s": "B/s"}  # how SI units are spelled in parameter values


class Records(NamedTuple):
    """A table as it was read."""

    columns: dict[str, list[str]]  # by their names in lower case
    name: str  # the file's name
    kind: str
    lines: list[int]  # line numbers of the header and of each row


class _Strict(Typed):
    """The CSV dialect of hand-typed tables, in which a misplaced quotation mark is an error."""

    strict = True


class _Reader(TableReader):
    """A TableReader for tables whose column names are unknown and whose rows can be commented out by "#"."""

    dialect = _Strict

    def _is_spaced(self, head: list[str], rows: list[list[str]]) -> bool:
        delimiter, top = find_all(head)
        return delimiter not in "".join(head[top - 1 : top]) and all(map(_is_word, rows[0]))

    def _find_header(self, head: list[str], delimiter: str | None) -> Header:
        delimiter, top = (delimiter, 1) if delimiter else find_all(head)
        for line, row in enumerate(csv.reader(head[top - 1 :], self.dialect, delimiter=delimiter), top):
            if filled(row):
                return Header(delimiter, line, [cell.strip() for cell in row])
        raise EmptyError(f"{self.name}: expected a line with the names of the columns, and rows below it")

    def _is_comment(self, line: int, row: list[str], text: str) -> bool:
        if trimmed_width(row) != trimmed_width(self.header.cells) or row[0].startswith("# "):
            return True
        if text.lstrip().startswith('"'):
            return False
        raise ValueError(
            f"{self.name}: line {line} can be a comment or a row; write a space after the # of a comment, or "
            "put the first cell of a row in quotes"
        )


def read(source: object, most: int) -> Records:
    """Read a table with a header and 1 to `most` rows into columns of text."""
    with open_text(source, LEGACY) as (stream, path):
        name = os.path.basename(path) or "table"
        text = unicodedata.normalize("NFC", "".join(frames.read_blocks(stream, name)))
    try:
        table = _Reader(text, name, 0, None)
    except csv.Error as error:
        raise ValueError(f"{name}: {error}") from None
    table.named_rows = most
    table.sift()
    table.sieve.report()
    lines, columns = table.columns()
    if not 1 <= len(lines) <= most:
        error_type = ValueError if lines else EmptyError
        raise error_type(f"{name}: expected a line with the names of the columns and 1 to {most} rows")
    return Records(_clean_columns(table, lines, columns), name, table.kind, [table.header.line, *lines])


def records(source: object, most: int) -> list[dict[str, str]]:
    """The rows of a table with a header, as texts; the names of the columns in lower case."""
    columns = read(source, most).columns
    return [dict(zip(columns, cells, strict=True)) for cells in zip(*columns.values(), strict=True)]


def _is_word(cell: str) -> bool:
    return NAME.fullmatch(cell.strip('"')) is not None and not cell.startswith("(")


def _clean_columns(table: TableReader, lines: list[int], texts: list[list[str]]) -> dict[str, list[str]]:
    name, top, titles = table.name, table.header.line, list(map(unescaped, table.header.cells))
    columns: dict[str, list[str]] = {}
    for k, (title, cells) in enumerate(zip(titles, texts, strict=True)):
        key = re.sub(r"[\s-]+", "_", title.casefold())
        if not key and (not any(cells) or (k == 0 and all(map(str.isdigit, cells)))):
            continue
        if not key or key in columns:
            raise ValueError(f"{name}: line {top}: each column needs a name of its own, got {short(titles)}")
        unit, semicolons = table.sieve.units.get(k), table.delimiter == ";"
        if unit or semicolons or _has_separators(cells):
            _normalise_numbers(Numbers(name, key, None, semicolons), cells, lines, unit)
        columns[key] = cells
    return columns


def _has_separators(cells: list[str]) -> bool:
    """Whether a cell may have a decimal comma or separated thousands."""
    without_digits = "|".join(cells).encode().translate(None, b"0123456789")
    return b".." in without_digits or bool(without_digits.translate(None, PLAIN))


def _normalise_numbers(parser: Numbers, cells: list[str], lines: list[int], unit: Unit | None) -> None:
    """Rewrite `cells` in place ("1,5" as "1.5") if the column has a unit or holds only numbers."""
    filled_rows = [k for k, cell in enumerate(cells) if cell and (unit is None or is_number(cell))]
    if not all(parser.add(lines[k], cells[k]) for k in filled_rows):
        return
    for k, value in zip(filled_rows, parser.done().tolist(), strict=True):
        if unit and unit.si == "s":
            cells[k] = f"{value:.15g}{unit.text}"
        elif unit:
            cells[k] = f"{value * unit.size:.15g}{SUFFIXES.get(unit.si, '')}"
        elif _float_or_nan(cells[k]) != value:
            cells[k] = repr(value).removesuffix(".0")


def _float_or_nan(cell: str) -> float:
    try:
        return float(cell or 0)
    except ValueError:
        return math.nan

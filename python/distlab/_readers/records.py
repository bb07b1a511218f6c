"""Whole tables that people and spreadsheets save as text, as rows of texts.

Titles and comments above the header, empty rows and columns, a data frame's unnamed index and a last row
with the total are left out. Columns of numbers follow the rules of `decimals` for commas and points.
"""

from __future__ import annotations

import csv
import math
import os
import re
import unicodedata
from collections.abc import Iterator
from itertools import chain
from typing import NamedTuple

from distlab._base.checks import short, warn
from distlab._base.files import LEGACY, open_text
from distlab._base.spreadsheets import unescaped
from distlab._readers.decimals import Numbers
from distlab._readers.header import NAME, EmptyError, Row, filled, find_all, trimmed_width
from distlab._readers.lines import COMMENT, first_lines, spaced_rows, with_tabs, without_titles
from distlab._readers.tables import TOTAL, kind_of


class Records(NamedTuple):
    """A table as it was read."""

    columns: dict[str, list[str]]  # by their names in lower case
    name: str  # of the file
    kind: str
    lines: list[int]  # of the header, and of each row


def read(source: object, most: int) -> Records:
    """A table with a header, as texts."""
    with open_text(source, LEGACY) as (stream, path):
        name = os.path.basename(path) or "table"
        kind, lines = _rows(stream, name, most + 2)
    if not 2 <= len(lines) <= most + 1:
        error = EmptyError if len(lines) < 2 else ValueError
        raise error(f"{name}: expected a line with the names of the columns and 1 to {most} rows")
    columns = _columns(name, lines[0], lines[1:])
    for title, cells in columns.items():
        _plain_numbers(Numbers(name, title, None, kind == kind_of(";")), cells, lines[1:])
    if _ends_with_total(list(columns.values())):
        columns, lines = {title: cells[:-1] for title, cells in columns.items()}, lines[:-1]
    return Records(columns, name, kind, [line for line, _ in lines])


def records(source: object, most: int) -> list[dict[str, str]]:
    """The rows of a table with a header, as texts; the names of the columns in lower case."""
    columns = read(source, most).columns
    return [dict(zip(columns, cells, strict=True)) for cells in zip(*columns.values(), strict=True)]


def _rows(stream: Iterator[str], name: str, most: int) -> tuple[str, list[Row]]:
    """The kind of the table, and its header and rows without the comments between them."""
    head = first_lines(stream)
    try:
        delimiter, top = find_all(head)
    except csv.Error as error:
        raise ValueError(f"{name}: {error}") from None
    kind, spaced = kind_of(delimiter), spaced_rows(head)
    if spaced and delimiter not in "".join(head[top - 1 : top]) and all(map(_is_word, spaced[0])):
        head, stream = list(with_tabs(without_titles(head, spaced[0]))), with_tabs(stream)
        kind, delimiter, top = kind_of(" "), "\t", 1
    above = top - 1
    text = (unicodedata.normalize("NFC", line) for line in chain(head[above:], stream))
    reader = csv.reader(text, delimiter=delimiter, skipinitialspace=True, strict=True)
    rows: list[Row] = []
    try:
        for row in reader:
            line = above + reader.line_num
            if rows and row and COMMENT.match(row[0]):
                if trimmed_width(row) != trimmed_width(rows[0][1]) or row[0].startswith("# "):
                    warn(f"{name}: line {line} begins with # and is left out")
                    continue
                warn(f"{name}: line {line} begins with # but is read as a row; remove it if it is a comment")
            if filled(row):
                rows.append((line, [unescaped(cell.strip()) for cell in row]))
            if len(rows) == most:
                break
    except csv.Error as error:
        raise ValueError(f"{name}: line {above + reader.line_num}: {error}") from None
    return kind, rows


def _is_word(cell: str) -> bool:
    return NAME.fullmatch(cell.strip('"')) is not None and not cell.startswith("(")


def _columns(name: str, header: Row, rows: list[Row]) -> dict[str, list[str]]:
    top, titles = header
    width = trimmed_width(titles)
    for line, row in rows:
        if trimmed_width(row) > width or len(row) < width:
            raise ValueError(f"{name}: line {line}: expected {width} cells, got {len(row)}")
    columns: dict[str, list[str]] = {}
    for k, title in enumerate(titles[:width]):
        key, cells = re.sub(r"[\s-]+", "_", title.casefold()), [row[k] for _, row in rows]
        if not key and (not any(cells) or (k == 0 and all(map(str.isdigit, cells)))):
            continue
        if not key or key in columns:
            raise ValueError(f"{name}: line {top}: each column needs a name of its own, got {short(titles)}")
        columns[key] = cells
    return columns


def _plain_numbers(found: Numbers, cells: list[str], rows: list[Row]) -> None:
    """Write "1,5" as 1.5 and "1,250.5" as 1250.5, if the column has nothing but numbers."""
    given = [k for k, cell in enumerate(cells) if cell]
    if not all(found.add(rows[k][0], cells[k]) for k in given):
        return
    try:
        values = found.done().tolist()
    except ValueError as error:
        advice = "write it without a thousands separator, or with another number of decimals"
        raise ValueError(re.sub(r"pass decimal=.*", advice, str(error))) from None
    for k, value in zip(given, values, strict=True):
        if _number(cells[k]) != value:
            cells[k] = repr(value).removesuffix(".0")


def _number(cell: str) -> float:
    try:
        return float(cell or 0)
    except ValueError:
        return math.nan


def _ends_with_total(columns: list[list[str]]) -> bool:
    """Whether the last row is labelled as the total, and is the sum of the others in some column."""
    labels = (re.sub(r"(?i)^grand |:$", "", cells[-1]) for cells in columns)
    if len(columns[0]) < 3 or not any(map(TOTAL.fullmatch, labels)):
        return False
    sums = ((_number(cells[-1]), sum(map(_number, cells[:-1]))) for cells in columns if cells[-1])
    return any(math.isclose(last, total, rel_tol=0.01) for last, total in sums)

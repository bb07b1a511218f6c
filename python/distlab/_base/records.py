"""Whole tables that people and spreadsheets save as text, as rows of texts.

Titles above the header, empty rows and columns, a data frame's unnamed index and a last row with the total
are left out. Columns of numbers follow the rules of `decimals` for commas and points.
"""

from __future__ import annotations

import csv
import math
import os
import re
import unicodedata
from itertools import chain, islice

from distlab._base.checks import short
from distlab._base.decimals import Numbers
from distlab._base.files import LEGACY, open_text
from distlab._base.header import LINES, Row, filled, find_all, trimmed_width
from distlab._base.tables import TOTAL


def records(source: object, most: int) -> list[dict[str, str]]:
    """The rows of a table with a header, as texts; the names of the columns in lower case."""
    with open_text(source, LEGACY) as (stream, path):
        name = os.path.basename(path) or "table"
        head = list(islice(stream, LINES))
        try:
            delimiter, top = find_all(head)
        except csv.Error as error:
            raise ValueError(f"{name}: {error}") from None
        above = top - 1
        text = (unicodedata.normalize("NFC", line) for line in chain(head[above:], stream))
        reader = csv.reader(text, delimiter=delimiter, skipinitialspace=True, strict=True)
        try:
            found = ((above + reader.line_num, [c.strip() for c in row]) for row in reader if filled(row))
            lines = list(islice(found, most + 2))
        except csv.Error as error:
            raise ValueError(f"{name}: line {above + reader.line_num}: {error}") from None
    if not 2 <= len(lines) <= most + 1:
        raise ValueError(f"{name}: expected a line with the names of the columns and 1 to {most} rows")
    columns = _columns(name, lines[0], lines[1:])
    for title, cells in columns.items():
        _plain_numbers(Numbers(name, title, None, delimiter == ";"), cells, lines[1:])
    rows = [dict(zip(columns, cells, strict=True)) for cells in zip(*columns.values(), strict=True)]
    return rows[:-1] if _ends_with_total(list(columns.values())) else rows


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

"""A whole table of measurements, from a file, a data frame, a dict of lists, a list of dicts or an array.

Cells keep their original types. Rows that `data_rows` finds not to be data are recorded in `left_out`, and a
row of units is merged into the titles. Files are read by `tables.TableReader`.
"""

from __future__ import annotations

import io
import json
import os
import re
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

import numpy as np

from distlab._base.checks import short
from distlab._base.files import LEGACY, text_of
from distlab._base.spreadsheets import unescaped
from distlab._readers import amounts, header, tables
from distlab._readers.data_rows import Sieve
from distlab._readers.decimals import is_number
from distlab._readers.header import EmptyError, filled
from distlab._readers.lines import first_lines, lines_of, spaced_rows

CHARACTERS_MAX = 2**26
ACCEPTED_SOURCES = (
    "the path of a CSV file, a DataFrame, a dict of lists, a list of dicts or a structured array"
)


@dataclass
class Sheet:
    """Columns of cells. `lines` has the line of each row in its file, or its position from 0."""

    name: str
    titles: list[str]
    columns: list[Sequence[Any] | np.ndarray]
    lines: list[int]
    kind: str = ""  # format of the source file, such as "JSON"; empty for a table in memory
    left_out: dict[str, list[int]] = field(default_factory=dict)  # reason -> lines

    @property
    def noun(self) -> str:
        """The word for an entry of `lines` in messages: "line" or "row"."""
        return "line" if self.kind.startswith("table") else "row"

    def where(self, row: int) -> str:
        """Return the prefix of an error message about a row."""
        return f"{self.name}: {self.noun} {self.lines[row]}"

    def drop(self, rows: Sequence[int] | np.ndarray, reason: str) -> None:
        """Remove rows, and record their lines in `left_out` under `reason`."""
        if len(rows):
            self.left_out.setdefault(reason, []).extend(self.lines[row] for row in rows)
            remaining_rows = np.setdiff1d(np.arange(len(self.lines)), rows)
            self.lines = [self.lines[row] for row in remaining_rows]
            self.columns = [
                column[remaining_rows]
                if isinstance(column, np.ndarray)
                else [column[k] for k in remaining_rows]
                for column in self.columns
            ]


def read(source: Any, known: Callable[[str], bool]) -> Sheet:
    """Read the table in a file or an object. `known` recognises column titles, to locate a file's header."""
    if isinstance(source, (str, bytes, os.PathLike)) or hasattr(source, "read"):
        text, path = text_of(source, errors=LEGACY, most=CHARACTERS_MAX)
        name = os.path.basename(path) or "text"
        sheet = (
            _sheet_from_json(text, name)
            if re.match(r'\s*(\[\s*)?\{\s*"', text)
            else _sheet_from_text(text, name, known)
        )
    else:
        sheet = _sheet_from_object(source, "data")
    if not sheet.lines:
        raise EmptyError(f"{sheet.name}: there are no rows")
    used = [
        k for k, title in enumerate(sheet.titles) if title or not all(map(amounts.is_blank, sheet.columns[k]))
    ]
    sheet.titles, sheet.columns = [sheet.titles[k] for k in used], [sheet.columns[k] for k in used]
    return sheet


def _sheet_from_object(source: Any, name: str) -> Sheet:
    if hasattr(source, "columns") and hasattr(source, "iloc"):
        if any(source.index.names) or source.index.dtype.kind in "mM":
            unnamed = not any(source.index.names)
            source = source.rename_axis("time") if unnamed else source
            source = source.reset_index(allow_duplicates=True)
        pairs = [(title, source.iloc[:, k].to_numpy()) for k, title in enumerate(source.columns)]
    elif hasattr(source, "columns") and hasattr(source, "get_column"):  # polars
        pairs = [(title, source.get_column(title).to_numpy()) for title in source.columns]
    elif isinstance(source, np.ndarray) and source.dtype.names:
        flat = source.reshape(-1)
        pairs = [(title, flat[title]) for title in source.dtype.names]
        if np.ma.isMA(flat):
            pairs = [(title, cells.tolist()) for title, cells in pairs]  # a masked cell becomes None
    elif isinstance(source, Mapping):
        pairs = list(source.items())
    elif isinstance(source, (list, tuple)) and all(isinstance(row, Mapping) for row in source):
        titles = dict.fromkeys(title for row in source for title in row)
        pairs = [(title, [row.get(title) for row in source]) for title in titles]
    else:
        raise TypeError(f"data must be {ACCEPTED_SOURCES}, not {short(source)}")
    title_texts = [
        " ".join(map(str, label)).strip() if isinstance(label, tuple) else str(label).strip()
        for label, _ in pairs
    ]
    columns = [_as_column(cells) for _, cells in pairs]
    for title, cells in zip(title_texts, columns, strict=True):
        if len(cells) != len(columns[0]):
            raise ValueError(
                f"{name}: {short(title)} has {len(cells)} values, but "
                f"{short(title_texts[0])} has {len(columns[0])}"
            )
    return _drop_non_data_rows(
        Sheet(name, title_texts, columns, list(range(len(columns[0]) if columns else 0)))
    )


def _as_column(values: Any) -> Sequence[Any] | np.ndarray:
    values = values.to_numpy() if hasattr(values, "to_numpy") else values
    if isinstance(values, np.ndarray) and values.ndim == 1 and values.dtype.kind in "iufmM":
        return np.ma.filled(values.astype(float), np.nan) if np.ma.isMA(values) else values
    if isinstance(values, np.ndarray):
        values = values.tolist()
    return [values] if isinstance(values, (str, Mapping)) or not np.iterable(values) else list(values)


def _sheet_from_json(text: str, name: str) -> Sheet:
    """Read JSON that is a list of objects, an object of lists, or one object per line."""
    try:
        try:
            parsed = json.loads(text)
        except json.JSONDecodeError as error:
            if error.msg != "Extra data":
                raise
            parsed = [json.loads(line) for line in text.splitlines() if line.strip()]
        sheet = _sheet_from_object(parsed, name)
    except (json.JSONDecodeError, TypeError, RecursionError) as error:
        raise ValueError(f"{name}: expected JSON with an object for each row ({error})") from None
    sheet.kind = "JSON"
    return sheet


def _sheet_from_text(text: str, name: str, known: Callable[[str], bool]) -> Sheet:
    table = tables.TableReader(text, name, _find_header_title(text, name, known), None, wide=True)
    table.sift()
    lines, columns = table.columns()
    titles = _titles_with_units(list(map(unescaped, table.header.cells)), table.sieve)
    table.sieve.refuse_unsure()
    return Sheet(name, titles, [*columns], lines, table.kind, table.sieve.left_out)


def _drop_non_data_rows(sheet: Sheet) -> Sheet:
    """Remove totals, unit rows and remarks from an in-memory table; purely numeric arrays cannot have any."""
    if all(isinstance(cells, np.ndarray) for cells in sheet.columns):
        return sheet
    sieve = Sieve(sheet.name, sheet.titles)
    rows = (
        ["" if amounts.is_blank(cell) else str(cell) for cell in row]
        for row in zip(*sheet.columns, strict=True)
    )
    nonblank_rows = {k: row for k, row in enumerate(rows) if any(row)}
    data_row_numbers = {k for k, _ in sieve.data(nonblank_rows.items())}
    sheet.drop(sorted(nonblank_rows.keys() - data_row_numbers), "no data")
    sheet.titles, sheet.left_out = _titles_with_units(sheet.titles, sieve), sieve.left_out
    sieve.refuse_unsure(sheet.noun)
    return sheet


def _titles_with_units(titles: list[str], sieve: Sieve) -> list[str]:
    return [
        f"{title} ({sieve.units[k].text})" if k in sieve.units and not amounts.split(title)[1] else title
        for k, title in enumerate(titles)
    ]


def _find_header_title(text: str, name: str, known: Callable[[str], bool]) -> str:
    """Return one title from the row with the most `known` titles, by which the reader can find the header."""
    head = first_lines(lines_of(text))
    rows = []
    for separator in header.SEPARATORS:
        wide = [row for _, row in header.rows_of(head, separator) if filled(row) > 1]
        rows += wide[:1] + [row for row in wide[1:] if not any(map(is_number, row))]
    rows += [[cell.strip('"') for cell in row] for row in spaced_rows(head)[:1]]
    candidates = [
        ([cell for cell in row if not is_number(cell) and known(cell)], row)
        for row in rows
        if filled(row) > 1
    ]
    titles, _ = max(candidates, key=lambda pair: len(pair[0]), default=([], []))
    if titles:
        return titles[0]
    stream = io.StringIO(text)
    stream.name = name  # type: ignore[misc]
    titles = tables.preview(stream, None)[2]
    if filled(titles) < 2:
        raise ValueError(
            f"{name}: expected a table whose header names its columns, such as rate,p50_ms,p99_ms"
        )
    return next(filter(None, titles))

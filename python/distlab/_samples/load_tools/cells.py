"""Read selected columns of a long table with known titles, even if a spreadsheet has saved it again.

A string in a Python list takes 60 bytes or more. To save memory, a table is read in blocks, of which only the
numbers and the compressed distinct texts are kept.
"""

from __future__ import annotations

import marshal
import zlib
from collections.abc import Callable, Collection, Iterable, Iterator
from typing import TYPE_CHECKING, TextIO

import numpy as np

from distlab._base.aliases import Array
from distlab._base.checks import short
from distlab._readers import amounts, frames
from distlab._readers.header import Header
from distlab._readers.tables import Typed
from distlab._samples import timestamps

if TYPE_CHECKING:
    from pandas import DataFrame, Series

ROWS_MAX = 20_000_000
BLOCK = 2**22  # characters
CUT_ROW_MAX = 2**17  # characters; a longer last row with an open quotation mark has swallowed other rows
NUMBER_MAX = 1e19  # largest accepted number; large enough for nanoseconds since 1970
CUT_OFF = "The last line is incomplete, and is left out."


def read(stream: TextIO, name: str, top: Header, wanted: Iterable[str], numbers: Collection[str]) -> Cells:
    """Read the `wanted` columns of a CSV file. Those in `numbers` are expected to have numbers."""
    return of_blocks(_split_blocks(stream, top.separator, name), name, top, wanted, numbers)


def _split_blocks(stream: TextIO, separator: str, name: str) -> Iterator[frames.Rows]:
    """Yield the rows in blocks. A block that ends within a quoted cell leaves that row to the next."""
    line, rest = 1, ""
    while text := stream.read(BLOCK) + stream.readline(BLOCK):
        rows = frames.Rows(rest + text, separator, Typed, line)
        last = rows.text(len(rows.lines) - 1)
        rest = last if rows.is_cut else ""
        line = rows.lines[-1] + (0 if rows.is_cut else last.count("\n"))
        if len(rest) > frames.FIELD_MAX:
            break
        yield rows
    if len(rest) > CUT_ROW_MAX:
        raise ValueError(f"{name}: line {line}: the row does not end; is a quotation mark missing?")


def of_blocks(
    blocks: Iterable[frames.Rows], name: str, top: Header, wanted: Iterable[str], numbers: Collection[str]
) -> Cells:
    """Do the same as `read` for blocks of rows. An incomplete last line, as of a killed test, is dropped."""
    table = Cells(name, top.separator == ";")
    keys = {top.keys.index(key): key for key in wanted if key in top.keys}
    # With another separator, only the whole column shows whether the point in 1.250 separates thousands.
    texts = [place for place, key in keys.items() if key not in numbers or top.separator != ","]
    first, width, short_line, is_cut = min(keys), len(top.cells), 0, False
    for rows in blocks:
        is_data, is_cut = rows.lines > top.line, rows.is_cut
        is_data[-1] &= not is_cut
        is_suspect = rows.is_unusual | (rows.widths != width) | rows.find([top.cells[first]])
        for k in np.flatnonzero(is_data & is_suspect).tolist():
            (row,) = rows.split([k])
            if not any(row) or row[first : first + 1] == [top.cells[first]]:
                is_data[k] = False
            elif short_line or any(row[width:]):
                raise _width_error(name, short_line or rows.lines[k], width)
            elif len(row) <= max(keys):
                is_data[k], short_line = False, rows.lines[k]
        if short_line and (rows.lines[is_data] > short_line).any():
            raise _width_error(name, short_line, width)
        table.append(rows.frame(is_data, width, texts, keys).rename(columns=keys))
    table.notes = [CUT_OFF] if short_line or is_cut else []
    return table.finish()


def _width_error(name: str, line: int, width: int) -> ValueError:
    return ValueError(f"{name}: line {line}: expected {width} cells, as in the header")


def _compact(numbers: Array) -> Array:
    """Return a copy of an array. Counts get the smallest type that holds them."""
    are_counts = numbers.dtype.kind == "i" and numbers.min() >= 0
    return numbers.astype(np.min_scalar_type(numbers.max()) if are_counts else float)


class Cells:
    """Selected columns of a table. Append its blocks, and call `finish` before any other method."""

    def __init__(self, name: str, semicolons: bool = False) -> None:
        self.name, self._semicolons = name, semicolons
        self.keys: list[str] = []
        self.notes: list[str] = []
        self._size = 0
        self._lines: list[Array] = []
        # For each block, a column has its numbers, or the position of each row's text among the packed texts.
        self._blocks: dict[str, list[tuple[Array, bytes | None]]] = {}

    def append(self, frame: DataFrame) -> Cells:
        """Add a block of rows, and return the table."""
        self._size += len(frame)
        if self._size > ROWS_MAX:
            raise ValueError(f"{self.name}: there are more than {ROWS_MAX} rows; use a part of the test")
        if frame.empty:
            return self
        self._lines.append(frame.index.to_numpy(np.uint32))
        for key, column in frame.items():
            blocks = self._blocks.setdefault(str(key), [])
            if frames.has_numbers(column):
                blocks.append((_compact(column.to_numpy()), None))
            else:
                codes, texts = column.factorize()
                packed = zlib.compress(marshal.dumps([text.strip() for text in texts.tolist()], 2), 1)
                blocks.append((_compact(codes), packed))
        return self

    def finish(self) -> Cells:
        """Set `lines` and `keys`, and return the table."""
        if not self._size:
            raise ValueError(f"{self.name}: there are no rows with requests")
        self.lines, self.keys = np.concatenate(self._lines), list(self._blocks)
        self._lines = np.split(self.lines, np.cumsum([len(lines) for lines in self._lines])[:-1])
        return self

    def _each_block(self, key: str) -> Iterator[tuple[Array, list[str]]]:
        """Yield, for each block, the position of each row's text among the distinct texts, and these."""
        for codes, packed in self._blocks[key]:
            if packed is None:
                numbers, codes = np.unique(codes, return_inverse=True)
                yield codes, [repr(number).removesuffix(".0") for number in numbers.tolist()]
            else:
                yield codes, marshal.loads(zlib.decompress(packed))

    def _each_column(self, key: str) -> Iterator[Series]:
        for lines, (codes, texts) in zip(self._lines, self._each_block(key), strict=True):
            yield frames.column_of(lines.tolist(), np.array(texts, object)[codes])

    def texts(self, key: str) -> list[str]:
        """All texts of a column. This takes much memory, so it is for short tables."""
        return list(self.convert(key, str, object))

    def convert(self, key: str, function: Callable[[str], object], dtype: type) -> Array:
        """Apply a function to each text of a column, once per distinct text. A missing column is blank."""
        if key not in self._blocks:
            return np.full(self._size, function(""), dtype)
        blocks = self._each_block(key)
        return np.concatenate([np.array([*map(function, texts)], dtype)[codes] for codes, texts in blocks])

    def numbers(self, key: str, blanks: bool = False) -> Array:
        """Parse a column of non-negative numbers. With `blanks`, blank cells are NaN instead of an error."""
        if key in self._blocks and all(packed is None for _, packed in self._blocks[key]):
            numbers = np.concatenate([numbers for numbers, _ in self._blocks[key]], dtype=float)
        else:
            try:
                numbers = self.convert(key, float, float)
            except ValueError:
                numbers = self._parse_amounts(key)
        is_wrong = (numbers < 0) | (numbers > NUMBER_MAX) | (np.isnan(numbers) & (not blanks))
        if is_wrong.any():
            row = int(is_wrong.argmax())
            raise ValueError(
                f"{self.name}: line {self.lines[row]}: expected a number of at least 0 for {key}, "
                f"got {short(self.convert(key, str, object)[row])}"
            )
        return numbers

    def _parse_amounts(self, key: str) -> Array:
        """Parse a column with spreadsheet number formats. A blank gives NaN, and a number with a unit -1."""
        codes, cells = frames.distinct(frames.column_of(self.lines.tolist(), self.texts(key)))
        lines, texts = zip(*cells, strict=True)
        numbers, with_units = amounts.of_cells(texts, lines, key, (self.name, "line"), None, self._semicolons)
        numbers[list(with_units)] = -1
        return np.asarray(numbers[codes])

    def codes(self, key: str) -> Array:
        """Return an integer code for each row's text in a column: from 0, in no particular order.

        Texts are compared by their 64-bit hashes to save memory, because every row may have a different text.
        """
        hashes = self.convert(key, hash, np.int64)
        ordered = np.sort(hashes)
        distinct = ordered[np.append(True, ordered[1:] != ordered[:-1])]
        del ordered
        return np.searchsorted(distinct, hashes).astype(np.int32)

    def equal(self, key: str, *words: str) -> list[Array]:
        """Return, for each word, a mask of the rows that hold it in column `key`, ignoring case."""
        places = {word: place for place, word in enumerate(words)}
        place_of_row = self.convert(key, lambda text: places.get(text.lower(), -1), np.int8)
        return [place_of_row == place for place in places.values()]

    def pop_seconds(self, key: str) -> Array:
        """Remove a column of dates, or of times since 1970 in any unit; return seconds from the earliest."""
        ns = self._nanoseconds(key)
        del self._blocks[key]
        return np.asarray((ns - ns.min()) / timestamps.NS)

    def _nanoseconds(self, key: str) -> Array:
        codes, packed = self._blocks[key][0]
        head = codes[:50] if packed is None else next(self._each_column(key)).iloc[:50]
        form = timestamps.form_of(list(map(str, head.tolist())))
        if form is None:
            return timestamps.of_numbers(self.numbers(key), self.name, None).ns

        def refuse(line: int, text: str) -> None:
            raise ValueError(f"{self.name}: line {line}: {short(text)} is not a timestamp")

        blocks = [timestamps.of_iso(column) for column in self._each_column(key)]
        if all(blocks):
            return np.concatenate([times.ns for times in blocks if times])
        columns = map(timestamps.with_halves_behind, self._each_column(key))
        cells = (cell for column in columns for cell in column.items())
        return timestamps.of_texts(cells, form, self.name, refuse).ns

"""The one place where pandas splits and converts the text of a table.

A table is a DataFrame whose index has the line of each row in its file. A column has numbers if the caller
allows that and every cell is a plain number. Otherwise it has texts, so that the keys NA and 007
stay what they are, and the rules for other spellings run once for each distinct text.

pandas pads short rows in silence and does not tell a row's line. `Rows` therefore measures the rows first.
The readers examine the unusual ones, and pandas gets only those that are data.
"""

from __future__ import annotations

import csv
import io
import re
from array import array
from collections import defaultdict
from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from functools import partial
from itertools import count, islice
from typing import TYPE_CHECKING, TextIO

import numpy as np

from distlab._base.aliases import Array
from distlab._base.files import BLOCK, CHARACTERS_MAX

if TYPE_CHECKING:
    from numpy.typing import ArrayLike
    from pandas import DataFrame, Series

MEASURED_BYTES = 2**18  # of rows that are measured at a time
CHUNK_CELLS = 2**20  # cells that pandas splits at a time
FIELD_MAX = 2**26  # characters of one cell: load generators write whole replies into one
NO_SEPARATOR = "\1"  # stands in for a separator where there is none, or where it is not ASCII
CONVERTED = re.compile(r"[\d\s.,+-]+|(?i:true|false)")  # most cells that pandas would not leave as text
# A cell that ends with one of these bytes may be blank, or part of a horizontal line.
FILLERS = {character.encode()[-1] for character in '-=:+" \t\n\v\f\xa0\u2009\u202f\u3000\ufeff'}


def read_blocks(stream: TextIO, name: str) -> Iterator[str]:
    """Yield what is left of a stream of text."""
    yield from islice(iter(partial(stream.read, BLOCK), ""), CHARACTERS_MAX // BLOCK)
    if stream.read(1):
        raise ValueError(f"{name}: the text has more than {CHARACTERS_MAX} characters; use a part of it")


class Rows:
    """The rows of a text with separators. A quoted cell can span several lines.

    For each row, `lines` has its first line, and `widths` its number of cells. `is_unusual` marks the rows
    that may have fewer than two filled cells or a misplaced quotation mark. `is_cut` says that the text ends
    within a quoted cell.
    """

    def __init__(self, text: str, separator: str, dialect: type[csv.Dialect], first_line: int = 1) -> None:
        csv.field_size_limit(max(csv.field_size_limit(), FIELD_MAX))
        if not separator.isascii():
            text, separator = text.replace(separator, NO_SEPARATOR), NO_SEPARATOR
        self._separator, self._dialect = separator, dialect
        self._data = _encode(text)
        self.is_cut = False
        misquoted: list[int] = []
        masked = self._mask_quoted_cells(misquoted) if b'"' in self._data else self._data
        ends, self.widths, self.is_unusual = map(np.concatenate, zip(*self._measure(masked), strict=True))
        self._starts = np.append(0, ends + 1)
        self.is_unusual[np.searchsorted(ends, misquoted)] = True
        self.lines = np.arange(first_line, first_line + len(ends))
        if masked is not self._data:
            line_ends = np.flatnonzero(np.frombuffer(self._data, np.uint8) == ord("\n"))
            self.lines = first_line + np.searchsorted(line_ends, self._starts[:-1])

    def _mask_quoted_cells(self, misquoted: list[int]) -> bytearray:
        """Return the text without the separators and line ends that stand in quotes.

        Append to `misquoted` the position of each cell that does not end with its closing quotation mark.
        """
        edge = re.escape(self._separator) + r"\n"
        opening = ' *"' if self._dialect.skipinitialspace else '"'
        simple_cell = rf'(?:{opening}[^"{edge}]*"|(?!{opening})[^{edge}]*)[{edge}]'
        other_cell = rf'{opening}(?P<inside>[^"]*(?:""[^"]*)*)(?P<end>[^{edge}]*)[{edge}]?'
        mask = bytes.maketrans(f"{self._separator}\n".encode(), b"  ")
        masked = bytearray(self._data)
        for match in re.finditer(f"(?:{simple_cell}){{0,1000}}(?:{other_cell})?".encode(), self._data):
            if match["inside"] is not None:
                masked[match.start("inside") : match.end("inside")] = match["inside"].translate(mask)
                self.is_cut = not match["end"]
                if match["end"] != b'"':
                    misquoted.append(match.start("inside"))
        masked[-1] = ord("\n")
        return masked

    def _measure(self, text: bytes | bytearray) -> Iterator[tuple[Array, Array, Array]]:
        """Yield, for a block of rows at a time, their ends, their widths, and whether they are unusual."""
        is_filling = np.ones(256, np.int32)
        is_filling[[*FILLERS, ord(self._separator)]] = 0
        start = 0
        while start < len(text):
            stop = text.find(b"\n", start + MEASURED_BYTES) + 1 or len(text)
            block = np.frombuffer(text, np.uint8, stop - start, start)
            cell_ends = np.flatnonzero((block == ord(self._separator)) | (block == ord("\n")))
            last_cells = np.flatnonzero(block.take(cell_ends) == ord("\n"))
            widths = np.diff(last_cells, prepend=-1).astype(np.int32)
            last_bytes = block.take(cell_ends - 1)
            is_quoted = last_bytes == ord('"')
            last_bytes[is_quoted] = block.take(cell_ends[is_quoted] - 2)
            filled = np.diff(is_filling.take(last_bytes).cumsum().take(last_cells), prepend=0)
            yield start + cell_ends.take(last_cells), widths, filled < np.minimum(widths, 2)
            start = stop

    def text(self, row: int) -> str:
        """Return a row as it was written."""
        return self._data[self._starts[row] : self._starts[row + 1]].decode()

    def split(self, rows: Iterable[int], strict: bool = False) -> Iterator[list[str]]:
        """Yield the cells of a few rows. With `strict`, a misplaced quotation mark raises csv.Error."""
        strict = strict or getattr(self._dialect, "strict", False)
        return csv.reader(map(self.text, rows), self._dialect, delimiter=self._separator, strict=strict)

    def find(self, words: Iterable[str]) -> Array:
        """Return a mask of the rows in which a word begins with one of `words`, in any case."""
        lowered = self._data.lower()
        spellings = {case(word).encode().lower() for word in words for case in (str, str.title, str.upper)}
        absent = {byte for byte in set(b"".join(spellings)) if byte not in lowered}
        found = np.zeros(len(self.lines), bool)
        for word in map(re.escape, filter(absent.isdisjoint, spellings)):
            # The word comes first in the pattern, because a literal prefix is searched much faster.
            places = [match.start() for match in re.finditer(rb"%b(?<![\w/]%b)" % (word, word), lowered)]
            found[np.searchsorted(self._starts, places, "right") - 1] = True
        return found

    def frame(
        self, is_data: Array, width: int, texts: Collection[int], numbers: Collection[int], decimal: str = "."
    ) -> DataFrame:
        """Read some columns of the rows that are data. Those in `numbers` may have numbers."""
        import pandas as pd

        places = sorted({*texts, *numbers})
        if not is_data.any():
            return pd.DataFrame(columns=places, dtype=object)
        runs = self._starts[np.flatnonzero(np.diff(is_data, prepend=False, append=False))].reshape(-1, 2)
        titles = self._separator.join(["x"] * width).encode() + b"\n"
        data = b"".join([titles, *(memoryview(self._data)[start:stop] for start, stop in runs.tolist())])
        if self.is_cut and is_data[-1]:
            data += b'"\n'

        # Before 3.1, pandas by default reads only 17 digits of a number, and counts leading zeros among them.
        is_exact = tuple(map(int, pd.__version__.split(".")[:2])) >= (3, 1)
        read_csv = pd.read_csv if is_exact else partial(pd.read_csv, float_precision="round_trip")

        def read(verbatim: Iterable[int]) -> DataFrame:
            chunks = read_csv(
                io.BytesIO(data),
                sep=self._separator,
                decimal=decimal,
                header=0,
                names=range(width),
                usecols=places,
                dtype=dict.fromkeys(verbatim, object),
                index_col=False,
                na_filter=False,
                skip_blank_lines=False,
                skipinitialspace=self._dialect.skipinitialspace,
                lineterminator="\n",
                low_memory=False,
                chunksize=CHUNK_CELLS // width + 1,
            )
            return pd.concat(map(_without_booleans, chunks)).set_axis(self.lines[is_data])

        # pandas is much faster where it finds the type itself. If that changes a text, it is read again.
        (first_row,) = self.split([int(is_data.argmax())])
        converted = [k for k, cell in enumerate(first_row) if k in texts and CONVERTED.fullmatch(cell)]
        has_plain_integers = bool(converted) and not _has_prefixed_numbers(data, self._separator)
        verbatim = [k for k in converted if not (has_plain_integers and first_row[k].isdigit())]
        frame = read(verbatim)
        for place in converted:
            if has_plain_integers and frame[place].dtype.kind == "i":
                codes, integers = frame[place].factorize()
                frame[place] = pd.Categorical.from_codes(codes, integers.astype(str))
        if changed := [k for k in places if k not in verbatim and not _is_faithful(frame[k], k in texts)]:
            frame = read([*verbatim, *changed, *converted])
        return frame


def _without_booleans(chunk: DataFrame) -> DataFrame:
    """Keep True and False from becoming 1 and 0 when this chunk is joined to one with integers."""
    places = [place for place, dtype in chunk.dtypes.items() if dtype.kind == "b"]
    return chunk.astype(dict.fromkeys(places, object)) if places else chunk


def _has_prefixed_numbers(data: bytes, separator: str) -> bool:
    """Whether a cell may be an integer that is not written as Python would write it: 007 or +7."""
    text = np.frombuffer(data, np.uint8)
    is_edge = (text == ord(separator)) | (text == ord("\n"))
    is_padded = (text[1:-1] == ord("0")) & (text[2:] >= ord("0")) & ~is_edge[2:]
    is_signed = (text[1:-1] < ord(".")) & ~is_edge[1:-1]  # or it has a quotation mark or a space
    return bool((is_edge[:-2] & (is_padded | is_signed)).any())


def _is_faithful(column: Series, needs_texts: bool) -> bool:
    """Whether pandas has kept the texts of a column, or has made finite numbers of them where it may."""
    import pandas as pd

    if has_numbers(column) and not needs_texts:
        return bool(np.isfinite(column).all())
    return bool(pd.api.types.is_string_dtype(column))


def read_lines(text: str) -> Series:
    """Return the stripped lines of a text as a column."""
    import pandas as pd

    frame = pd.read_csv(
        io.BytesIO(_encode("a word makes all cells texts\n" + text.replace(NO_SEPARATOR, r"\x01"))),
        sep=NO_SEPARATOR,
        header=None,
        na_filter=False,
        skip_blank_lines=False,
        quoting=csv.QUOTE_NONE,
        low_memory=False,
    )
    return frame[0].iloc[1:].str.strip()


def of_rows(rows: Iterable[tuple[int, Sequence[str]]], places: Iterable[int]) -> DataFrame:
    """Make a table of some columns of (line, cells) pairs. Each distinct text is kept only once."""
    import pandas as pd

    lines = array("q")
    columns: dict[int, tuple[dict[str, int], array[int]]] = {place: ({}, array("i")) for place in places}
    for line, cells in rows:
        lines.append(line)
        for place, (texts, codes) in columns.items():
            codes.append(texts.setdefault(cells[place], len(texts)))
    categorical = {
        place: pd.Categorical.from_codes(np.asarray(codes), pd.Index(list(texts), object))
        for place, (texts, codes) in columns.items()
    }
    return pd.DataFrame(categorical, np.asarray(lines))


def column_of(lines: Iterable[int], texts: Iterable[str]) -> Series:
    """Make a column of texts."""
    import pandas as pd

    return pd.Series(list(texts), list(lines), object)


def has_numbers(column: Series) -> bool:
    """Whether a column has numbers, and not texts."""
    return column.dtype.kind in "if"


def factorize(column: Series) -> tuple[Array, ArrayLike]:
    """Return each row's position among the distinct cells of a column, and these in order of appearance."""
    if column.dtype != object:
        return column.factorize()
    # pandas 2 takes Python's strings for equal if they differ only after a NUL, or have lone surrogates.
    numbers: dict[object, int] = defaultdict(count().__next__)
    codes = np.fromiter(map(numbers.__getitem__, column.to_numpy()), np.intp, len(column))
    return codes, np.fromiter(numbers, object)


def distinct(column: Series) -> tuple[Array, list[tuple[int, str]]]:
    """Return the distinct texts of a column as (first line, text), after each row's position among them."""
    codes, texts = factorize(column)
    first_rows = np.flatnonzero(np.diff(np.maximum.accumulate(codes), prepend=-1))
    first_lines = column.index[first_rows].tolist()
    return codes, list(zip(first_lines, map(str, np.asarray(texts).tolist()), strict=True))


def apply(column: Series, function: Callable[[str], object], dtype: type = bool) -> Array:
    """Return what a function makes of each text of a column. It is called once for each distinct text."""
    codes, cells = distinct(column)
    return np.asarray(np.array([function(text) for _, text in cells], dtype)[codes])


def rewrite(column: Series, function: Callable[[str], str]) -> Series:
    """Return a column with each text replaced by what a function makes of it."""
    import pandas as pd

    return pd.Series(apply(column, function, object), column.index, object)


def _encode(text: str) -> bytes:
    """Return a text as UTF-8 with a last line end. NUL is spelled out, because pandas ends a cell at it."""
    data = text.encode(errors="backslashreplace").replace(b"\0", rb"\x00")
    return data if data.endswith(b"\n") else data + b"\n"

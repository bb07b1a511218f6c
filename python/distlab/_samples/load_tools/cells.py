"""Some columns of a long table whose titles are known, also after a spreadsheet has saved it."""

from __future__ import annotations

import csv
from collections.abc import Iterable, Iterator, Sequence
from datetime import UTC, datetime

import numpy as np

from distlab._base.aliases import Array
from distlab._base.checks import short
from distlab._readers import amounts
from distlab._readers.header import Header
from distlab._samples import timestamps

ROWS_MAX = 20_000_000
NUMBER_MAX = 1e19  # nanoseconds since 1970 are below it
CUT_OFF = "The last line is incomplete, and is left out."


def rows_of(lines: Iterable[str], top: Header, name: str) -> Iterator[tuple[int, list[str]]]:
    """The rows in some lines, each with the number of its last line."""
    reader = csv.reader(lines, delimiter=top.separator, skipinitialspace=True)
    try:
        for row in reader:
            yield reader.line_num, row
    except csv.Error as error:
        raise ValueError(f"{name}: {error}; is a quotation mark missing?") from None


class Cells:
    """The texts of the wanted columns that a table has. A test that was killed may end within a line."""

    def __init__(
        self, name: str, top: Header, rows: Iterable[tuple[int, Sequence[str]]], wanted: Iterable[str]
    ) -> None:
        self.name, self._semicolons = name, top.separator == ";"
        places = {key: top.keys.index(key) for key in wanted if key in top.keys}
        self.texts: dict[str, list[str]] = {key: [] for key in places}
        self.lines: list[int] = []
        adders = [(self.texts[key].append, k) for key, k in places.items()]
        first, last, width, broken = min(places.values()), max(places.values()), len(top.cells), 0
        for line, row in rows:
            if line <= top.line or not any(row) or (len(row) > first and row[first] == top.cells[first]):
                continue
            if broken or (len(row) > width and any(row[width:])):
                raise ValueError(f"{name}: line {broken or line}: expected {width} cells, as in the header")
            if len(row) <= last:
                broken = line
                continue
            if len(self.lines) == ROWS_MAX:
                raise ValueError(f"{name}: there are more than {ROWS_MAX} rows; use a part of the test")
            self.lines.append(line)
            for add, k in adders:
                add(row[k])
        self.notes = [CUT_OFF] if broken else []
        if not self.lines:
            raise ValueError(f"{name}: there are no rows with requests")

    def numbers(self, key: str, blanks: bool = False) -> Array:
        """A column of numbers from 0 on; with `blanks`, NaN where there is none."""
        texts = self.texts[key]
        try:
            found = np.fromiter(map(float, texts), float, len(texts))
        except ValueError:
            found, own = amounts.of_cells(texts, self.lines, key, (self.name, "line"), None, self._semicolons)
            found[list(own)] = -1
        for k in np.flatnonzero((found < 0) | (found > NUMBER_MAX) | (np.isnan(found) & (not blanks)))[:1]:
            raise ValueError(
                f"{self.name}: line {self.lines[k]}: expected a number of at least 0 for {key}, "
                f"got {short(texts[k])}"
            )
        return found

    def codes(self, key: str) -> tuple[list[str], Array]:
        """The different texts of a column, and which of them each row has. A missing column is blank."""
        texts = self.texts.get(key) or [""] * len(self.lines)
        known = {text: k for k, text in enumerate(dict.fromkeys(texts))}
        return [text.strip() for text in known], np.fromiter(map(known.__getitem__, texts), np.intp)

    def equal(self, key: str, *words: str) -> list[Array]:
        """For each word, the rows that have it, whatever the case of their letters."""
        texts, codes = self.codes(key)
        return [np.array([text.lower() == word for text in texts])[codes] for word in words]

    def seconds(self, key: str) -> Array:
        """A column of dates, or of times since 1970 in any unit, as seconds from the earliest."""
        texts = self.texts[key]
        form = timestamps.form_of(texts[:50])
        if form is None:
            return timestamps.of_numbers(self.numbers(key), self.name, None).ns / timestamps.NS
        try:
            dates = map(datetime.fromisoformat, texts)
            found = np.array([(one if one.tzinfo else one.replace(tzinfo=UTC)).timestamp() for one in dates])
        except ValueError:
            matches = []
            for line, text in timestamps.with_halves_behind(list(zip(self.lines, texts, strict=True))):
                if not (match := form.search(text)):
                    raise ValueError(f"{self.name}: line {line}: {short(text)} is not a timestamp") from None
                matches.append((line, match))
            found = timestamps.of_matches(matches, self.name).ns / timestamps.NS
        return np.asarray(found - found.min())

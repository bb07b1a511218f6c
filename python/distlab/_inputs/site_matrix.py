"""Bring every form of a matrix between sites into one: an array, a dict of dicts, a DataFrame or a file."""

from __future__ import annotations

import contextlib
import math
import re
from collections import Counter
from collections.abc import Mapping, Sequence
from typing import Any, NamedTuple

import numpy as np

from distlab._base.aliases import FloatArray
from distlab._base.checks import one_of, short
from distlab._base.word_lists import join_words

# The code of a cloud's region, such as af-south-1 or europe-west4, as a word of a longer name.
REGION_CODE = re.compile(r"(?<![\w-])[a-z]{2,}(?:-[a-z]+)+-?[0-9]{1,2}(?![\w-])")
PUNCTUATION = re.compile(r"[,;|=()\[\]]")  # these characters have a meaning in the text of a table
NAMES_SHOWN = 5
CellErrors = Mapping[tuple[int, int], Exception]


class SiteMatrix(NamedTuple):
    """A square matrix with NaN for blank cells, and the names of its sites if it has any.

    `odd` maps each site that only one axis names to the word for that axis, "row" or "column".
    `errors` has, by row and column, the error of each cell with a word, to be raised if its sites are in use.
    """

    source: str  # the argument or file, for messages
    entries: FloatArray
    names: list[str] | None
    odd: Mapping[str, str]
    errors: CellErrors

    def find(self, argument: str, name: str) -> int:
        """Return the index of the site with this name, or with this region code or name in other words."""
        if self.names is None:
            raise ValueError(f"{argument}: the matrix has no names, so {short(name)} must be an index")
        return self.names.index(one_of(argument, _match_name(name, self.names) or name, self.names))

    def check_axes(self) -> None:
        """Raise ValueError if the rows and the columns do not name the same sites."""
        parts = [
            f"only a {axis} is called {_list_names(names)}"
            for axis in ("row", "column")
            if (names := [name for name in self.odd if self.odd[name] == axis])
        ]
        if parts:
            raise ValueError(
                f"{self.source}: rows and columns must have the same names, but {', and '.join(parts)}; "
                "correct the names, or choose the sites with nodes"
            )

    def select(self, sites: Sequence[int]) -> FloatArray:
        """Return the entries between these sites. Raise an error if one is a word, negative or infinite."""
        in_use = set(sites)
        for cell, error in self.errors.items():
            if in_use.issuperset(cell):
                raise error
        entries = self.entries[np.ix_(sites, sites)]
        for i, j in np.argwhere((entries < 0) | np.isinf(entries))[:1]:
            place = self._name_cell(sites[i], sites[j])
            raise ValueError(f"{place} = {entries[i, j]:g} must not be negative or infinite")
        return entries

    def select_delays(self, sites: Sequence[int], is_one_way: bool) -> FloatArray:
        """Return the delays between these sites. Where one is blank or 0, that of the way back counts.

        A 0 that may have been meant otherwise is refused.
        """
        entries = self.select(sites)
        is_filler = (entries == 0) & (entries.T > 0)
        delays = np.where(np.isnan(entries) | is_filler, entries.T, entries)
        is_triangle = not (np.triu(entries > 0, 1).any() and np.tril(entries > 0, -1).any())
        for i, j in np.argwhere(is_filler & (is_one_way and not is_triangle))[:1]:
            raise ValueError(
                f"{self._name_cell(sites[i], sites[j])} is 0; leave it blank for the delay of the way back, "
                "or write a tiny number for a direction without delay"
            )
        # A matrix without names often has a row for each node, and 0 for the nodes that share a site.
        if self.names and np.triu(delays > 0, 1).any():
            for i, j in np.argwhere(np.triu(delays == 0, 1))[:1]:
                raise ValueError(
                    f"{self._name_cell(sites[i], sites[j])} is 0 in both directions; leave it blank if it "
                    "was not measured, or write a tiny number for sites without delay between them"
                )
        return delays

    def _name_cell(self, row: int, column: int) -> str:
        place = ", ".join(repr(self.names[site] if self.names else site) for site in (row, column))
        return f"{self.source}[{place}]"


def plain_name(name: str) -> str:
    """Return a site's name without the punctuation that a table cannot hold.

    "US East (Ohio) us-east-2" becomes "us-east-2", and "US East (Ohio)" becomes "US East Ohio".
    """
    if not PUNCTUATION.search(name):
        return name.strip()
    codes = REGION_CODE.findall(name)
    return codes[0] if len(codes) == 1 else " ".join(PUNCTUATION.sub(" ", name).split())


def of_file(source: object, unit_seconds: float) -> SiteMatrix:
    """Read a file. Times that state a unit are converted to the unit that is `unit_seconds` long."""
    from distlab._readers import matrix

    content, name = matrix.read(source, unit_seconds)
    if not isinstance(content, matrix.Matrix):
        return of_object(name, content)
    if content.rows is None or content.columns is None:
        return of_object(name, content.entries)._replace(errors=content.errors)
    return _align_axes(name, content.entries, content.errors, content.rows, content.columns)


def of_object(source: str, matrix: Any) -> SiteMatrix:
    """Convert an array, a list of lists, a dict of dicts or a DataFrame."""
    rows = columns = None
    if isinstance(matrix, Mapping):
        matrix, rows = _read_nested(source, matrix)
        columns = rows
    elif hasattr(matrix, "columns") and hasattr(matrix, "index"):
        rows, columns = list(map(str, matrix.index)), list(map(str, matrix.columns))
    try:
        entries, words = _to_floats(matrix)
    except (TypeError, ValueError, OverflowError):
        raise TypeError(f"{source} must be a square array of numbers, not {short(matrix)}") from None
    errors = {}
    for (i, j), word in words.items():
        place = f"{short(rows[i])}, {short(columns[j])}" if rows and columns else f"{i}, {j}"
        errors[i, j] = TypeError(f"{source}[{place}] must be a number or blank, not {short(word)}")
    if rows and columns:
        return _align_axes(source, entries, errors, rows, columns)
    if entries.ndim != 2 or entries.shape[0] != entries.shape[1] or len(entries) == 0:
        raise ValueError(f"{source} must be square, not of shape {entries.shape}")
    return SiteMatrix(source, entries, None, {}, errors)


def _to_floats(matrix: Any) -> tuple[FloatArray, dict[tuple[int, int], str]]:
    """Return a matrix as an array, and its words by row and column.

    The array has NaN for words, masked entries, pandas's NA and empty texts.
    """
    if isinstance(matrix, np.ma.MaskedArray):
        return np.array(np.ma.filled(matrix.astype(np.float64), math.nan)), {}
    cells = np.array(matrix, dtype=object)
    if hasattr(matrix, "isna"):
        cells[np.asarray(matrix.isna(), bool)] = math.nan
    cells[cells == ""] = math.nan
    with contextlib.suppress(ValueError):
        return cells.astype(np.float64), {}
    words = {(i, j): cell for (i, j), cell in np.ndenumerate(cells) if _is_word(cell)}
    for place in words:
        cells[place] = math.nan
    return cells.astype(np.float64), words


def _is_word(cell: object) -> bool:
    """Return whether a cell is a text that is no number."""
    if not isinstance(cell, str):
        return False
    try:
        float(cell)
    except ValueError:
        return True
    return False


def _is_nested(value: object) -> bool:
    """Return whether a value has the depth of a matrix: a dict or list that holds only dicts or lists."""
    parts = list(value.values()) if isinstance(value, Mapping) else value
    if not isinstance(parts, list) or not parts:
        return False
    return all(isinstance(part, (Mapping, list)) for part in parts)


def _read_nested(source: str, matrix: Mapping[object, object]) -> tuple[list[list[object]], list[str]]:
    """Return the rows of a dict of dicts and the names of its sites, with the outer keys first.

    A missing entry is that of the way back, or else NaN.
    """
    nested = [key for key, value in matrix.items() if _is_nested(value)]
    for key in nested:  # a table whose keys are outermost keys too is a row, with several values in a cell
        row = matrix[key]
        if isinstance(row, Mapping) and (known := [site for site in row if site in matrix]):
            cell = f"{source}[{short(key)}, {short(known[0])}]"
            raise TypeError(f"{cell} must be one number, not {short(row[known[0]])}")
    if nested:
        largest = short(max(nested, key=lambda key: len(str(matrix[key]))))
        raise TypeError(
            f"{source}: expected sites as the outermost keys, but {largest} holds a whole table; "
            f"pass only the matrix, as in json.load(file)[{largest}], with its unit and measure"
        )
    entries: dict[tuple[object, object], object] = {}
    for here, row in matrix.items():
        if not isinstance(row, Mapping):
            raise TypeError(f"{source}[{here!r}] must be a dict from sites to numbers, not {short(row)}")
        entries |= {(here, there): value for there, value in row.items()}
    sites = list(dict.fromkeys([*matrix, *(there for _, there in entries)]))
    rows = [
        [entries.get((here, there), entries.get((there, here), math.nan)) for there in sites]
        for here in sites
    ]
    return rows, [str(site) for site in sites]


def _align_axes(
    source: str, entries: FloatArray, errors: CellErrors, rows: list[str], columns: list[str]
) -> SiteMatrix:
    """Make a square matrix with the sites of the rows, followed by those that only a column names."""
    known = set(rows)
    without_column = sorted(known - set(columns))
    columns = [name if name in known else _match_name(name, without_column) or name for name in columns]
    for axis, axis_names in (("row", rows), ("column", columns)):
        if repeated := [name for name, count in Counter(axis_names).items() if count > 1]:
            raise ValueError(f"{source}: more than one {axis} is called {_list_names(repeated)}")
    if known.isdisjoint(columns):
        raise ValueError(
            f"{source}: rows and columns must have the same names, but the rows are {_list_names(rows)}, and "
            f"the columns {_list_names(columns)}; dl.table reads a list of links"
        )
    odd = {name: "row" for name in rows if name not in columns}
    odd |= {name: "column" for name in columns if name not in known}
    names = list(dict.fromkeys([*rows, *columns]))
    square = np.full((len(names), len(names)), math.nan)
    places = [names.index(name) for name in columns]
    square[: len(rows), places] = entries
    return SiteMatrix(source, square, names, odd, {(i, places[j]): error for (i, j), error in errors.items()})


def _match_name(name: str, names: Sequence[str]) -> str | None:
    """Return `name` if it is in `names`, else the only one of them that means the same site, else None."""
    if name in names:
        return name
    key = _comparable_name(name)
    matches = [other for other in names if _comparable_name(other) == key]
    return matches[0] if len(matches) == 1 else None


def _comparable_name(name: str) -> str:
    """Return a name's region code if it has one, and otherwise its words in lower case."""
    codes = REGION_CODE.findall(name)
    return codes[0] if len(codes) == 1 else " ".join(plain_name(name).casefold().split())


def _list_names(names: Sequence[str]) -> str:
    more = [f"{len(names) - NAMES_SHOWN} more"] if len(names) > NAMES_SHOWN else []
    return join_words([*map(short, names[:NAMES_SHOWN]), *more])

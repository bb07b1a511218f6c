"""Read which keys were requested, and when and how large they were, from a table or a log.

Keys are compared as text, so 007 and 7 are different keys, and are numbered in the order of the file.
"""

from __future__ import annotations

import os
import re
from array import array
from collections.abc import Iterable, Iterator, Mapping
from itertools import chain, count, islice, repeat
from typing import Any

import numpy as np

from distlab._base import tables
from distlab._base.checks import one_of, short, unknown, warn
from distlab._base.decimals import NUMBER, Numbers
from distlab._base.files import open_text
from distlab._base.header import LINES, commonest_separator, first_of, guess, is_spaced, is_table
from distlab._base.units import _TIME
from distlab._inputs.table import ROWS_MAX, Table
from distlab._samples import arrivals

ACCESS_LOG = re.compile(  # the common and the combined format of Apache and NGINX
    r'\[(?P<time>\d\d/\w{3}/\d{4}:[^\]]{8,30})\] "(?:GET|HEAD) (?P<key>\S+)[^"]*" \d{3} (?P<size>\d+|-)'
)
ANY_ACCESS = re.compile(r'\[\d\d/\w{3}/\d{4}:[^\]]{8,30}\] "')
NAMES = {
    "key": ("key", "obj_id", "object_id", "object", "url", "uri", "path"),
    "time": ("time", "timestamp"),
    "size": ("size", "obj_size", "object_size", "bytes"),
}
MISSING = {"None", "nan", "<NA>", "NaT"}  # as Python, NumPy and pandas print an empty cell
Column = str | int | None
Row = tuple[int, str, str | None, str | None]  # line, key, time, size


def read_requests(
    source: object,
    *,
    key: Column = None,
    time: Column = None,
    size: Column = None,
    pattern: str | None = None,
    where: Mapping[str, object] | None = None,
    header: bool | None = None,
    unit: str | None = None,
) -> Table:
    """Read requests for the parameter ``requests`` of ``caching.eviction``.

    Parameters
    ----------
    source : path, text, bytes, open file, sequence of keys, dict of columns or DataFrame
        A file is a table, a web server's access log (its GET and HEAD requests), or has one key a line.
    key, time, size : str or int, optional
        Columns by name, or by number from 0. By default, columns with such names as key or url, time or
        timestamp, and size or bytes. Sizes are bytes. Requests with times are sorted by them.
    pattern : str, optional
        For other logs: a regular expression with a group ``(?P<key>...)``, and optionally ``time`` and
        ``size``. Lines that do not match are skipped with a warning.
    where : dict, optional
        Read only the rows of a table with these values, such as ``{"op": "get"}``.
    header : bool, optional
        Whether a table has a header. By default it has one unless its key is chosen by number. With False
        and no columns, each line is one key, whatever it contains.
    unit : str, optional
        Unit of times that are numbers. By default seconds, or what fits the size of an epoch.

    Returns
    -------
    Table
        With the column ``key``, and ``time`` and ``size`` where the source has them.
    """
    if unit is not None:
        one_of("unit", unit, _TIME)
    columns = {"key": key, "time": time, "size": size}
    for role, column in columns.items():
        if isinstance(column, bool) or not isinstance(column, str | int | None):
            raise TypeError(f"{role} must be the name or number of a column, not {short(column)}")
    tabular = any(given is not None for given in (key, time, size, where, header))
    if pattern is not None and tabular:
        raise ValueError("pattern reads a log, so key, time, size, where and header do not apply")
    if not isinstance(source, (str, bytes, os.PathLike)) and not hasattr(source, "read"):
        if pattern is not None or where is not None or header is not None:
            raise ValueError("pattern, where and header apply to files only")
        return _collect(_of_memory(source, columns), "requests", unit)
    with open_text(source, "surrogateescape") as (stream, path):
        name = os.path.basename(path) or "requests"
        head = list(islice(stream, LINES))
        lines, filled = chain(head, stream), [line for line in head if line.strip()]
        titles = guess(filled, (key,) if isinstance(key, str) else NAMES["key"])
        if pattern is not None:
            rows = _of_log(lines, _compiled(pattern), name)
        elif not tabular and 2 * sum(bool(ANY_ACCESS.search(line)) for line in filled) > len(filled):
            rows = _of_log(lines, ACCESS_LOG, name)
        elif header is False and all(given is None for given in (key, time, size, where)):
            rows = _of_lines(lines, titled=False)
        elif tabular or (len(titles[1]) > 1 if titles else filled and is_table(filled)):
            rows = _of_table(lines, filled, titles, name, columns, where, header)
        else:
            rows = _of_lines(lines, titled=titles is not None)
        return _collect(rows, name, unit)


def _of_lines(lines: Iterable[str], titled: bool) -> Iterator[Row]:
    rows = ((k, line.strip(), None, None) for k, line in enumerate(lines, 1) if line.strip())
    return islice(rows, int(titled), None)


def _compiled(pattern: str) -> re.Pattern[str]:
    try:
        compiled = re.compile(pattern)
    except re.error as error:
        raise ValueError(f"pattern {short(pattern)} is not a regular expression: {error}") from None
    if "key" not in compiled.groupindex:
        raise ValueError(f"pattern {short(pattern)} needs a group for the key, such as (?P<key>\\S+)")
    return compiled


def _of_log(lines: Iterable[str], pattern: re.Pattern[str], name: str) -> Iterator[Row]:
    skipped = found = 0
    for line, text in enumerate(lines, 1):
        if match := pattern.search(text):
            found += 1
            parts = match.groupdict("")
            yield line, parts["key"], parts.get("time"), parts.get("size")
        elif text.strip():
            skipped += 1
    what = "a GET or HEAD request" if pattern is ACCESS_LOG else "a match of the pattern"
    if not found:
        raise ValueError(f"{name}: no line has {what}")
    if skipped:
        warn(f"{name}: skipped {skipped} of {skipped + found} lines without {what}")


def _of_table(
    lines: Iterable[str],
    head: list[str],
    titles: tuple[int, list[str]] | None,
    name: str,
    columns: dict[str, Column],
    where: Mapping[str, object] | None,
    header: bool | None,
) -> Iterator[Row]:
    top, cells = titles or (0, [])
    first = head[top] if head else ""
    key = columns["key"] if columns["key"] is not None else first_of(NAMES["key"], cells)
    if key is None:
        raise ValueError(
            f"{name}: say which column has the keys, or give a pattern, or turn header off if each line is "
            f"one key; the first line is {short(first.strip())}"
        )
    named = any(isinstance(column, str) for column in (key, *columns.values())) or bool(where)
    if named and header is False:
        raise ValueError(f"{name}: without a header, choose the columns by number")
    delimiter = commonest_separator(first) if isinstance(key, int) else None
    if is_spaced(head[top:]):
        lines, delimiter = ("\t".join(line.split()) + "\n" for line in lines), "\t"
    table = tables.TableReader(lines, name, key, delimiter)
    titled = first_of(NAMES["key"], table.header.cells) is not None if header is None else header
    table.header = found = table.header._replace(named=named or titled)
    places = []
    for role in ("time", "size"):
        column = columns[role]
        if column is None and found.named:
            column = first_of(NAMES[role], found.cells)
        places.append(None if column is None else found.place(column, name))
    at_time, at_size = places
    for line, text in table.cells(where):
        row = table.latest
        if len(row) < len(found.cells):
            row = row + [""] * len(found.cells)
        yield line, text, None if at_time is None else row[at_time], None if at_size is None else row[at_size]


def _of_memory(source: Any, columns: dict[str, Column]) -> Iterator[Row]:
    if isinstance(source, Table):
        source = source.columns
    names = getattr(getattr(source, "dtype", None), "names", None)
    if names is None and (isinstance(source, Mapping) or hasattr(source, "columns")):
        names = list(source)
    if names is None:
        if not isinstance(source, Iterable) or isinstance(source, set) or getattr(source, "ndim", 1) != 1:
            raise TypeError(f"the source must be a file, a sequence of keys or a table, not {short(source)}")
        source, names = {"key": list(islice(source, ROWS_MAX + 1))}, ["key"]
    found = []
    for role, column in columns.items():
        if column is None:
            column = first_of(NAMES[role], [name for name in names if isinstance(name, str)])
        elif isinstance(column, int) and 0 <= column < len(names):
            column = names[column]
        if (column is not None or role == "key") and column not in names:
            raise unknown("column", column or role, map(str, names))
        found.append(None if column is None else source[column])
    if len({len(cells) for cells in found if cells is not None}) > 1:
        raise ValueError("the columns of the requests must have the same length")
    texts: list[Any] = [repeat(None) if cells is None else map(_text, cells) for cells in found]
    return zip(count(1), texts[0], texts[1], texts[2], strict=False)


def _text(cell: object) -> str:
    text = str(cell)
    return "" if text in MISSING and not isinstance(cell, str) else text


def _collect(rows: Iterable[Row], name: str, unit: str | None) -> Table:
    numbers: dict[str, int] = {}
    keys, sizes, times = array("q"), Numbers(name, "size", ".", False), []
    for line, key, time, size in rows:
        if not key:
            raise ValueError(f"{name}: line {line}: the key is empty")
        if len(keys) == ROWS_MAX:
            raise ValueError(
                f"{name}: more than {ROWS_MAX} requests; use a shorter period or a part of the keys"
            )
        keys.append(numbers.setdefault(key, len(numbers)))
        if time is not None:
            times.append((line, time))
        if size is None:
            continue
        read = sizes.add(line, "0" if size.strip() in "-" else size)
        # 1,024 becomes 1024 in the end, but 1.024 may also be kilobytes.
        if not read or sizes.values[-1] < 0 or (sizes.values[-1] % 1 and "," not in size):
            raise ValueError(f"{name}: line {line}: expected a size in whole bytes, got {short(size)}")
    if not keys:
        raise ValueError(f"{name}: there are no requests")
    if len(numbers) == len(keys) > LINES:
        warn(f"{name}: no key is requested twice; if the lines hold more than a key, give key or pattern")
    columns: dict[str, Any] = {"key": np.array(keys)}
    if any(sizes.values):
        columns["size"] = sizes.done()
    if times:
        columns["time"] = _seconds(times, name, unit)
        order = np.argsort(columns["time"], kind="stable")
        columns = {role: cells[order] for role, cells in columns.items()}
    elif unit is not None:
        raise ValueError(f"{name}: unit has no effect, because the requests have no times")
    return Table(columns, len(keys), name)


def _seconds(times: list[tuple[int, str]], name: str, unit: str | None) -> np.ndarray:
    """Seconds since the earliest request. Every request needs a time in the form of the first one."""
    form = next((f.pattern.search for f in arrivals.FORMS if f.pattern.search(times[0][1])), None)
    fits = form if form is not None and unit is None else NUMBER.fullmatch
    distinct: dict[str, int] = {}  # logs repeat their time stamps, so each is read once
    places = array("q")
    for line, text in times:
        if text not in distinct and not fits(text.strip()):
            raise ValueError(f"{name}: line {line}: expected a time, got {short(text)}")
        places.append(distinct.setdefault(text, len(distinct)))
    try:
        ns = arrivals._times(enumerate(distinct, 1), name, unit)[np.array(places)]
    except OverflowError:
        raise ValueError(f"{name}: a time is too large") from None
    seconds = np.asarray((ns - ns.min()) / arrivals.NS)
    if unit is None and form is None and 40_000 < float(times[0][1]) < 50_000 and 0 < seconds.max() < 32:
        warn(f'{name}: the times are read as seconds; if they are dates of a spreadsheet, give the unit "d"')
    return seconds

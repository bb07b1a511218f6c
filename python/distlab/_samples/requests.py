"""Read which keys were requested, and when and how large they were, from a table or a log.

Keys are compared as text, so 007 and 7 are different keys, and are numbered in the order of the file.
"""

from __future__ import annotations

import os
import re
from array import array
from collections.abc import Iterable, Iterator, Mapping
from itertools import islice
from typing import Any

import numpy as np

from distlab._base.checks import one_of, plural, short, unknown, warn
from distlab._base.units import TIME_UNITS
from distlab._inputs.table import ROWS_MAX, Table
from distlab._readers.decimals import Numbers
from distlab._readers.header import LINES, first_of, is_table
from distlab._readers.logs import CONTROL, Column, Log, open_log
from distlab._samples import log_fields, timestamps
from distlab._samples.keys import KEYS, READS, WRITES, Keys, Where
from distlab._samples.log_fields import URLS
from distlab._samples.log_table import LogTable

SIZES = (
    "size", "obj_size", "object_size", "bytes", "body_bytes_sent", "bytes_sent", "sc-bytes", "response_size",
    "DownstreamContentSize", "EdgeResponseBytes", "httpRequest.responseSize",
)  # fmt: skip


def read_requests(
    source: object,
    *,
    key: Column = None,
    time: Column = None,
    size: Column = None,
    count: Column = None,
    pattern: str | None = None,
    where: Mapping[Any, object] | None = None,
    header: bool | None = None,
    unit: str | None = None,
) -> Table:
    """Read requests for the parameter ``requests`` of ``caching.eviction``.

    Parameters
    ----------
    source : path, text, bytes, open file, sequence of keys, dict of columns or DataFrame
        A file is a table, JSON lines, the log of a web server or of CloudFront (its GET and HEAD requests),
        or has one key a line.
    key, time, size : str or int, optional
        Columns by name, or by number from 0. By default, columns with such names as key or url, time or
        timestamp, and size or bytes. Sizes are bytes. Requests with times are sorted by them;
        ``time=False`` keeps the order of the file.
        Nested fields of JSON have names such as "request.uri". A key can have several parts: "host+path".
    count : str, int or False, optional
        The column that says how many requests a row stands for; by default op_count, or count or requests
        if the rows look like totals. False: each row is one request.
    pattern : str, optional
        For other logs: a regular expression with a group ``(?P<key>...)``, and optionally ``time`` and
        ``size``. Lines that do not match are skipped with a warning.
    where : dict, optional
        Read only the rows with these values, such as ``{"op": "get"}``, or ``{5: "get"}`` by number.
    header : bool, optional
        Whether a table has a header. By default it has one unless its key is chosen by number. With False
        and no columns, each line is one key, whatever it contains.
    unit : str, optional
        Unit of times that are numbers. By default seconds, or what fits the size of an epoch.

    Returns
    -------
    Table
        With the column ``key``, and ``time`` and ``size`` where the source has them. Its attribute
        ``source`` says what was read.
    """
    if unit is not None:
        one_of("unit", unit, TIME_UNITS)
    columns = {"key": key, "time": time, "size": size, "count": count}
    for role, column in columns.items():
        off = column is False and role in ("time", "count")
        if not off and (isinstance(column, bool) or not isinstance(column, str | int | None)):
            raise TypeError(f"{role} must be the name or number of a column, not {short(column)}")
    given = [c for c in (*columns.values(), *(where or ())) if c is not None and c is not False]
    if pattern is not None and (given or header is not None):
        raise ValueError("pattern reads a log, so key, time, size, count, where and header do not apply")
    if not isinstance(source, (str, bytes, os.PathLike)) and not hasattr(source, "read"):
        if pattern is not None or where is not None or header is not None:
            raise ValueError("pattern, where and header apply to files only")
        return _collect(_of_memory(source, columns), columns, None, unit)
    with open_log(source, "requests", "surrogateescape") as log:
        if pattern is not None:
            log.as_matches(_compiled(pattern))
            columns = {role: role if role in log.names else None for role in columns}
        elif header is False and not given:
            whole = ((line, [text.strip()]) for line, text in enumerate(log.lines, 1) if text.strip())
            log.as_rows("one key a line", ["key"], whole)
        elif not log.data:
            raise log.nothing("requests")
        elif not log.as_known(access=header is None and not any(str(c).isdecimal() for c in given)):
            _as_table_or_keys(log, key, given, header)
        return _collect(log, columns, where, unit)


def _compiled(pattern: str) -> re.Pattern[str]:
    try:
        compiled = re.compile(pattern)
    except re.error as error:
        raise ValueError(f"pattern {short(pattern)} is not a regular expression: {error}") from None
    if "key" not in compiled.groupindex:
        raise ValueError(f"pattern {short(pattern)} needs a group for the key, such as (?P<key>\\S+)")
    return compiled


def _as_table_or_keys(log: Log, key: Column, given: list[Any], header: bool | None) -> None:
    names = (key, *key.split("+")) if isinstance(key, str) else (*KEYS, *URLS)
    titles = log.titles(names)
    top, cells = titles or (0, [])
    tabular = len(cells) > 1 if titles else is_table(log.data[:LINES]) or log.mostly(_has_fields)
    if not (given or header or tabular):
        log.as_rows("one key a line", ["key"], islice(_keys(log), int(titles is not None), None))
        return
    column = key if isinstance(key, int) else first_of(names, cells) or key or next(filter(None, cells), None)
    if column is None:
        raise ValueError(
            f"{log.name}: say which column has the keys, or give a pattern, or turn header off if each line "
            f"is one key; the first line is {short(log.data[top].strip())}"
        )
    if isinstance(column, str) and re.fullmatch(r"\d+(\+\d+)+", column):
        column = int(column.partition("+")[0])
    named = any(isinstance(c, str) and not re.fullmatch(r"[\d+]+", c) for c in (column, *given))
    if named and header is False:
        raise ValueError(f"{log.name}: without a header, choose the columns by number")
    log.as_table(
        column, top, lambda first: named or (first_of(names, first) is not None if header is None else header)
    )


def _has_fields(line: str) -> bool:
    """Whether a line is more than a key: it has a separator, three words, an operation or a time."""
    words = line.split()
    if len(words) == 2 and (words[0].lower() in READS | WRITES or any(w[0].isdigit() for w in words)):
        return True
    return len(words) > 2 or (len(words) == 2 and bool(timestamps.CLOCK.search(line))) or is_table([line])


def _keys(log: Log) -> Iterator[tuple[int, list[str]]]:
    for line, text in enumerate(log.lines, 1):
        if CONTROL.search(text):
            raise ValueError(f"{log.name}: line {line}: expected a key, got binary data: {short(text)}")
        if log.is_comment(line, text):
            log.leave(line, "with a comment")
        elif text.strip():
            yield line, [text.strip()]


def _of_memory(source: Any, columns: dict[str, Column]) -> Log:
    if isinstance(source, Table):
        source = source.columns
    names = getattr(getattr(source, "dtype", None), "names", None)
    if names is None and (isinstance(source, Mapping) or hasattr(source, "columns")):
        names = list(source)
    kind = "table"
    if names is None:
        if not isinstance(source, Iterable) or isinstance(source, set) or getattr(source, "ndim", 1) != 1:
            raise TypeError(f"the source must be a file, a sequence of keys or a table, not {short(source)}")
        source, names, kind = {"key": list(islice(source, ROWS_MAX + 1))}, ["key"], "sequence of keys"
    log = Log((), "requests")
    log.names = list(map(str, names))
    for role, column in columns.items():
        lacks = role == "key" and column is None and not log.places((*KEYS, *URLS))
        if lacks or (isinstance(column, str) and column not in log.names and "+" not in column):
            raise unknown("column", column or role, log.names)
    log.as_columns(kind, {str(name): source[name] for name in names})
    return log


def _collect(log: Log, columns: dict[str, Column], where: Where, unit: str | None) -> Table:
    name = log.name
    if not log.sample:
        raise log.nothing("requests")
    maker = Keys(log, columns["key"], where)
    at_time = [] if columns["time"] is False else log_fields.time_places(log, columns["time"], any_name=False)
    at_size = next(iter(log.places(SIZES)), None) if columns["size"] is None else log.place(columns["size"])
    at_count = log_fields.count_place(log, columns["count"], at_time)
    log_fields.check_metrics(log, (*(where or ()), *maker.parts))
    size_unit = None if at_size is None else log.unit(at_size, "byte", "size")
    scale = size_unit.size if size_unit else 1.0
    numbers: dict[str, int] = {}
    keys, counts, sizes, total = (
        array("q"),
        array("q"),
        Numbers(name, "size", "." if scale == 1 else None, False),
        0,
    )
    stamps: list[timestamps.Cell] = []  # logs repeat their timestamps, so each run of them is read once
    runs = array("q")
    for line, row in log.selected(where, (*maker.used, *at_time, at_size, at_count)):
        key = maker.of(line, row)
        if key is None:
            continue
        counts.append(1 if at_count is None else log_fields.count_of(row[at_count], line, name))
        total += counts[-1]
        if total > ROWS_MAX:
            raise ValueError(
                f"{name}: more than {ROWS_MAX} requests; use a shorter period or a part of the keys"
            )
        keys.append(numbers.setdefault(key, len(numbers)))
        if at_time:
            text = " ".join([row[k] for k in at_time]).strip()
            if not stamps or text != stamps[-1][1]:
                stamps.append((line, text))
            runs.append(len(stamps) - 1)
        if at_size is not None:
            _add_size(sizes, line, row[at_size], name, whole=scale == 1)
    if not total:
        raise log.nothing("requests")
    _check_repeats(log, len(numbers), len(keys), at_count is not None and not at_time)
    found: dict[str, Any] = {"key": np.array(keys)}
    taken = {"key": maker.report()} if log.kind.startswith("table") or len(log.names) > 1 else {}
    said = plural(total, "request") + (f" in {plural(len(keys), 'row')}" if at_count is not None else "")
    if at_size is not None and any(sizes.values):
        found["size"], taken["size"] = np.round(sizes.done() * scale), log.names[at_size]
    if at_time:
        times = log_fields.times_of(stamps, log, at_time, unit, None)
        if columns["time"] is None and not times.start and timestamps.is_amount(stamps[0][1]):
            _check_order(times, name, log.names[at_time[0]])
        found["time"] = (times.ns[runs] - times.ns.min()) / timestamps.NS
        taken["time"], said = " + ".join(log.names[k] for k in at_time), f"{said} over {times.span}"
    elif unit is not None:
        raise ValueError(f"{name}: unit has no effect, because the requests have no times")
    order = np.argsort(found["time"], kind="stable") if at_time else np.arange(len(keys))
    if at_count is not None:
        order, taken["count"] = np.repeat(order, np.array(counts)[order]), log.names[at_count]
    found = {role: cells[order] for role, cells in found.items()}
    return LogTable(found, total, name, log.report(taken, said))


def _add_size(sizes: Numbers, line: int, size: str, name: str, whole: bool) -> None:
    read = sizes.add(line, "0" if size.strip() in "-" else size)
    # 1,024 becomes 1024 in the end, but 1.024 may also be kilobytes.
    if not read or sizes.values[-1] < 0 or (whole and sizes.values[-1] % 1 and "," not in size):
        raise ValueError(f"{name}: line {line}: expected a size in whole bytes, got {short(size)}")


def _check_order(times: timestamps.Times, name: str, column: str) -> None:
    if timestamps.go_up_and_down(times):
        warn(
            f"{name}: the requests are sorted by {column!r}, whose numbers go up and down; name it as time "
            "to confirm it, or turn time off if they are durations"
        )


def _check_repeats(log: Log, keys: int, rows: int, totals: bool) -> None:
    if keys == rows > 1 and totals:
        warn(
            f"{log.name}: each key has one row, so its requests follow each other and hit in any cache; "
            "miss ratios need the order of the requests, not their totals"
        )
    elif keys == rows > LINES:
        warn(f"{log.name}: no key is requested twice; if the lines hold more than a key, give key or pattern")

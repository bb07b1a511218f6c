"""Read which keys were requested, and when and how large they were, from a table or a log.

Keys are compared as text, so 007 and 7 are different keys. They are numbered in order of appearance.
"""

from __future__ import annotations

import os
import re
from collections.abc import Iterable, Mapping
from itertools import islice
from typing import TYPE_CHECKING, Any

import numpy as np

from distlab._base.aliases import Array
from distlab._base.checks import one_of, plural, short, unknown, warn
from distlab._base.units import TIME_UNITS
from distlab._inputs.table import ROWS_MAX, Table
from distlab._readers import frames
from distlab._readers.decimals import Numbers
from distlab._readers.header import LINES, first_of, is_table
from distlab._readers.logs import Column, Log, open_log
from distlab._samples import log_fields, timestamps
from distlab._samples.keys import KEYS, READS, WRITES, Keys, Where
from distlab._samples.log_fields import URLS
from distlab._samples.log_table import LogTable

if TYPE_CHECKING:
    from pandas import Series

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
        is_disabled = column is False and role in ("time", "count")
        if not is_disabled and (isinstance(column, bool) or not isinstance(column, str | int | None)):
            raise TypeError(f"{role} must be the name or number of a column, not {short(column)}")
    named_columns = [
        selector
        for selector in (*columns.values(), *(where or ()))
        if selector is not None and selector is not False
    ]
    if pattern is not None and (named_columns or header is not None):
        raise ValueError("pattern reads a log, so key, time, size, count, where and header do not apply")
    if not isinstance(source, (str, bytes, os.PathLike)) and not hasattr(source, "read"):
        if pattern is not None or where is not None or header is not None:
            raise ValueError("pattern, where and header apply to files only")
        return _collect_requests(_log_from_memory(source, columns), columns, None, unit)
    with open_log(source, "requests", "backslashreplace") as log:
        if pattern is not None:
            log.as_matches(_compile_pattern(pattern))
            columns = {role: role if role in log.names else None for role in columns}
        elif header is False and not named_columns:
            log.as_keys(verbatim=True)
        elif not log.data:
            raise log.nothing("requests")
        elif not log.as_known(
            access=header is None and not any(str(selector).isdecimal() for selector in named_columns)
        ):
            _as_table_or_keys(log, key, named_columns, header)
        return _collect_requests(log, columns, where, unit)


def _compile_pattern(pattern: str) -> re.Pattern[str]:
    try:
        compiled = re.compile(pattern)
    except re.error as error:
        raise ValueError(f"pattern {short(pattern)} is not a regular expression: {error}") from None
    if "key" not in compiled.groupindex:
        raise ValueError(f"pattern {short(pattern)} needs a group for the key, such as (?P<key>\\S+)")
    return compiled


def _as_table_or_keys(log: Log, key: Column, named_columns: list[Any], header: bool | None) -> None:
    names = (key, *key.split("+")) if isinstance(key, str) else (*KEYS, *URLS)
    titles = log.titles(names)
    top, cells = titles or (0, [])
    tabular = len(cells) > 1 if titles else is_table(log.data[:LINES]) or log.mostly(_has_fields)
    if not (named_columns or header or tabular):
        log.as_keys(verbatim=False, titled=titles is not None)
        return
    column = key if isinstance(key, int) else first_of(names, cells) or key or next(filter(None, cells), None)
    if column is None:
        raise ValueError(
            f"{log.name}: say which column has the keys, or give a pattern, or turn header off if each line "
            f"is one key; the first line is {short(log.data[top].strip())}"
        )
    if isinstance(column, str) and re.fullmatch(r"\d+(\+\d+)+", column):
        column = int(column.partition("+")[0])
    named = any(
        isinstance(selector, str) and not re.fullmatch(r"[\d+]+", selector)
        for selector in (column, *named_columns)
    )
    if named and header is False:
        raise ValueError(f"{log.name}: without a header, choose the columns by number")
    log.as_table(
        column, top, lambda first: named or (first_of(names, first) is not None if header is None else header)
    )


def _has_fields(line: str) -> bool:
    """Return whether a line holds more than a key: a separator, three words, an operation or a time."""
    words = line.split()
    if len(words) == 2 and (words[0].lower() in READS | WRITES or any(word[0].isdigit() for word in words)):
        return True
    return len(words) > 2 or (len(words) == 2 and bool(timestamps.CLOCK.search(line))) or is_table([line])


def _log_from_memory(source: Any, columns: dict[str, Column]) -> Log:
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
    log = Log("requests")
    log.names = list(map(str, names))
    for role, column in columns.items():
        lacks_key = role == "key" and column is None and not log.places((*KEYS, *URLS))
        if lacks_key or (isinstance(column, str) and column not in log.names and "+" not in column):
            raise unknown("column", column or role, log.names)
    log.as_columns(kind, {str(name): source[name] for name in names})
    return log


def _collect_requests(log: Log, columns: dict[str, Column], where: Where, unit: str | None) -> Table:
    name = log.name
    if not log.sample:
        raise log.nothing("requests")
    key_builder = Keys(log, columns["key"], where)
    time_columns = (
        [] if columns["time"] is False else log_fields.time_places(log, columns["time"], required=False)
    )
    size_column = (
        next(iter(log.places(SIZES)), None) if columns["size"] is None else log.place(columns["size"])
    )
    count_column = log_fields.count_place(log, columns["count"], time_columns)
    log_fields.check_metrics(log, (*(where or ()), *key_builder.parts))
    size_unit = None if size_column is None else log.unit(size_column, "byte", "size")
    scale = size_unit.size if size_unit else 1.0
    texts = (*key_builder.used, *log_fields.list_text_fields(log, time_columns), count_column)
    frame = key_builder.select(log.read(where, texts, (*time_columns, size_column)))
    counts = None if count_column is None else log_fields.counts_of(frame[count_column], name)
    total = len(frame) if counts is None else sum(counts.tolist())
    if total > ROWS_MAX:
        raise ValueError(f"{name}: more than {ROWS_MAX} requests; use a shorter period or a part of the keys")
    if not total:
        raise log.nothing("requests")
    keys = key_builder.number(frame)
    _warn_if_no_key_repeats(log, keys.max() + 1, len(keys), count_column is not None and not time_columns)
    arrays: dict[str, Any] = {"key": keys}
    has_fields = log.kind.startswith("table") or len(log.names) > 1
    columns_used = {"key": key_builder.describe()} if has_fields else {}
    summary = plural(total, "request") + (
        f" in {plural(len(keys), 'row')}" if count_column is not None else ""
    )
    if size_column is not None and (sizes := _read_sizes(frame[size_column], name, scale == 1)).any():
        arrays["size"], columns_used["size"] = np.round(sizes * scale), log.names[size_column]
    if time_columns:
        stamps = log_fields.join_fields(frame, time_columns)
        times, _ = log_fields.times_of(stamps, log, time_columns, unit, skip=False)
        if columns["time"] is None and not times.start and timestamps.is_amount(str(stamps.iloc[0])):
            _refuse_if_not_times(times, name, log.names[time_columns[0]])
        arrays["time"] = (times.ns - times.ns.min()) / timestamps.NS
        columns_used["time"], summary = (
            " + ".join(log.names[k] for k in time_columns),
            f"{summary} over {times.span}",
        )
    elif unit is not None:
        raise ValueError(f"{name}: unit has no effect, because the requests have no times")
    order = np.argsort(arrays["time"], kind="stable") if time_columns else np.arange(len(keys))
    if counts is not None and count_column is not None:
        order, columns_used["count"] = np.repeat(order, counts[order]), log.names[count_column]
    arrays = {role: cells[order] for role, cells in arrays.items()}
    return LogTable(arrays, total, name, log.report(columns_used, summary))


def _read_sizes(cells: Series, name: str, whole: bool) -> Array:
    """Return the number in each cell, or 0 for a blank one. With `whole`, a fraction is an error."""
    if frames.has_numbers(cells) and cells.min() >= 0 and (cells.dtype.kind == "i" or not whole):
        return cells.to_numpy(float)
    codes, texts = frames.distinct(cells)
    sizes = Numbers(name, "size", "." if whole else None, False)
    for line, size in texts:
        is_number = sizes.add(line, "0" if size.strip() in "-" else size)
        # "1,024" is let through, because it later becomes 1024; "1.024" is not, because it may be kilobytes.
        if not is_number or sizes.values[-1] < 0 or (whole and sizes.values[-1] % 1 and "," not in size):
            raise ValueError(f"{name}: line {line}: expected a size in whole bytes, got {short(size)}")
    return np.asarray(sizes.done()[codes])


def _refuse_if_not_times(times: timestamps.Times, name: str, column: str) -> None:
    changes = times.ns[np.append(True, np.diff(times.ns) != 0)]
    if timestamps.go_up_and_down(timestamps.Times(changes)):
        raise ValueError(
            f"{name}: the numbers in {column!r} go up and down; name it as time to sort the requests by it, "
            "or turn time off if they are durations"
        )


def _warn_if_no_key_repeats(log: Log, keys: int, rows: int, totals: bool) -> None:
    if keys == rows > 1 and totals:
        warn(
            f"{log.name}: each key has one row, so its requests follow each other and hit in any cache; "
            "miss ratios need the order of the requests, not their totals"
        )
    elif keys == rows > LINES:
        warn(f"{log.name}: no key is requested twice; if the lines hold more than a key, give key or pattern")

"""Read when requests arrived, from the time stamps of a log, so that a simulation repeats their bursts.

Logs often record only whole seconds or milliseconds. Arrivals with the same timestamp are then spread at
random over that second or millisecond, as a Poisson process would place them. Shorter bursts are lost, and a
warning says so.
"""

from __future__ import annotations

import io
import re
from collections.abc import Mapping
from typing import Any

import numpy as np

from distlab._base import units
from distlab._base.arrays import read_array
from distlab._base.checks import plural, short, warn
from distlab._base.files import LEGACY
from distlab._inputs.table import ROWS_MAX, Table
from distlab._readers import frames, header
from distlab._readers.amounts import is_duration
from distlab._readers.logs import Column, Log, open_log
from distlab._samples import log_fields, timestamps
from distlab._samples.log_table import LogTable
from distlab._samples.timestamps import NS, Times, is_amount

TICKS = ((NS, "whole seconds"), (10**6, "whole milliseconds"))
LEADING_NUMBER = re.compile(r'"?([+-]?\d+(?:,\d+(?="?(?:[;\t|"]))|\.\d*)?(?:[eE][+-]?\d+)?)(?![\w:/.-])')
NAMED_EPOCH = re.compile(rf'\b(?:ts|time|timestamp|msec)"?[=:] ?"?({timestamps.EPOCH.pattern})(?![\d.])')
UNIQ_COUNT_LINE = re.compile(r"(?=[ \d]{7} ) +\d+ \S")  # a line of the output of uniq -c
TIME_AND_NUMBER = re.compile(r'[\dTZ:/.+" -]{1,40}(?:[AP]M"?)?[,;\t] ?"?[\d.]+"?\s*')
TWO_NUMBERS = re.compile(r"\d+,\d+\s*")

ArrivalTimes = tuple[Times, np.ndarray | None, dict[str, str]]  # times, counts, columns used


def arrivals(
    source: object,
    column: str | int | None = None,
    *,
    unit: str | None = None,
    where: Mapping[Any, object] | None = None,
    count: str | int | None = None,
) -> dict[str, Any]:
    """Use the time stamps of a log or an array as the arrivals of a model, with their bursts.

    Parameters
    ----------
    source : path, text, open file, array of numbers or dates, dict of columns or DataFrame
        A log with a time in each line, JSON lines, a log of CloudFront or IIS, or a table such as CSV.
    column : str or int, optional
        The column or field that has the times, such as "request.start". By default one with a name such as
        time or ts, or else the first time in each line. A date in a column of its own is added.
    unit : str, optional
        Unit of times that are plain numbers, such as "ms". By default seconds, and for times since 1970 the
        unit that fits their size.
    where : dict, optional
        Reads only the rows with these values in other columns, such as ``{"status": 200}``.
    count : str, int or False, optional
        The column that says how many requests a row stands for; by default op_count, or count or requests
        if the rows look like totals. They are spread at random over the interval between two rows.
        False: each row is one request.

    Returns
    -------
    dict
        The parameters ``arrival_times`` and ``arrival_rate`` (the mean rate) of models with a workload.
        Pass it with ``**``, or as ``arrival_times``; then an ``arrival_rate`` of your own replaces its rate.
        ``arrival_times.source`` says what was read.

    Examples
    --------
    >>> mine = dl.arrivals("access.log")
    >>> dl.sweep("queueing.station", servers=[4, 5, 6], service="20ms", **mine)
    >>> dl.run("queueing.station", **mine | {"arrival_rate": 2 * mine["arrival_rate"]})
    """
    if unit is not None and unit not in units.TIME_UNITS:
        raise ValueError(f"unit must be one of {', '.join(units.TIME_UNITS)}, not {short(unit)}")
    if isinstance(source, (str, bytes)) or hasattr(source, "read") or hasattr(source, "__fspath__"):
        with open_log(source, "arrivals", LEGACY) as log:
            times, counts, columns_used = _read_log(log, column, unit, where, count)
    else:
        log = Log("arrivals")
        times, counts, columns_used = _read_in_memory(log, source, column, unit, where, count)
    name = log.name
    size = times.ns.size if counts is None else sum(counts.tolist())
    if not 2 <= size <= ROWS_MAX:
        raise ValueError(
            "; ".join([f"{name}: 2 to {ROWS_MAX} times are needed, not {size}", *log.left_out()])
        )
    if times.ns.min() == times.ns.max():
        raise ValueError(f"{name}: all times are equal")
    if counts is None and count is None and columns_used:
        _refuse_aggregated_rows(log, times)
    rows_text = "" if counts is None else f" in {plural(times.ns.size, 'row')}"
    summary = log.report(columns_used, f"{size} arrivals{rows_text} over {times.span}")
    spread = _spread_within_ticks(times, counts, name)
    if not spread[-1]:
        raise ValueError(f"{name}: all times are equal")
    table = LogTable({"time": spread / NS}, size, None, summary)
    return {"arrival_times": table, "arrival_rate": (size - 1) / (float(spread[-1]) / NS)}


def _read_log(
    log: Log, column: Column, unit: str | None, where: Mapping[Any, object] | None, count: Column
) -> ArrivalTimes:
    if not log.data:
        raise log.nothing("times")
    named_columns = [
        selector
        for selector in (column, count, *(where or ()))
        if selector is not None and selector is not False
    ]
    names = [selector for selector in named_columns if isinstance(selector, str) and not selector.isdecimal()]
    if log.as_known(access=bool(names)):
        return _read_rows(log, column, unit, where, count)
    expected_titles = names or (*log_fields.TIMES, *log_fields.COUNTS)
    top, titles = log.titles(expected_titles) or (0, [] if named_columns else _unfamiliar_titles(log))
    if not (named_columns or titles) and count is None and log.mostly(UNIQ_COUNT_LINE.match):
        pairs = ((line, [*text.split(None, 1), ""][:2]) for line, text in log.texts())
        log.as_rows("output of uniq -c", ["count", "time"], pairs)
    elif len(titles) == 1 and not where and count is None:
        log.as_column(titles[0], top)
    elif names or (titles and not any(map(timestamps.CLOCK.search, titles))):
        starts_with_time = (
            not named_columns
            and titles[0].casefold() in log_fields.TIMES
            and _rows_start_with_timestamp(log, top)
        )
        ragged = starts_with_time and not set(map(str.casefold, titles)) & set(log_fields.COUNTS)
        log.as_table(names[0] if names else next(filter(None, titles)), top, lambda _: True, ragged)
    elif named_columns:  # the first row is a header if its time column has no digit
        time_column = int(named_columns[0])
        log.as_table(
            time_column, top, lambda cells: column is not None and not re.search(r"\d", cells[time_column])
        )
    else:
        return _read_unstructured_lines(log, unit)
    return _read_rows(log, column, unit, where, count)


def _rows_start_with_timestamp(log: Log, top: int) -> bool:
    """Return whether rows begin with a date and time. If so, extra separators later in a row are harmless."""
    rows = [text.lstrip('" ') for text in log.data[top + 1 : header.LINES]]
    form = timestamps.form_of(rows)
    return form is not None and "year" in form.groupindex and bool(form.match(rows[0]))


def _unfamiliar_titles(log: Log) -> list[str]:
    """Return the cells of the first line if it looks like a header, although no title in it is known."""
    head = log.data[: header.LINES]
    separator = header.commonest_separator(head[0])
    cells = [cell.strip('" \n') for cell in head[0].split(separator)]
    is_table = len(cells) > 1 and all(line.count(separator) >= len(cells) - 1 for line in head)
    return cells if is_table and all(map(header.NAME.fullmatch, cells)) and ":" not in head[0] else []


def _read_rows(
    log: Log, column: Column, unit: str | None, where: Mapping[Any, object] | None, count: Column
) -> ArrivalTimes:
    if not log.sample:
        raise log.nothing("times")
    places = log_fields.time_places(log, column, required=True)
    if not places:
        first_values = log.values(0)
        if (
            log.kind != "table"
            or len(log.names) > 1
            or not first_values
            or not (is_amount(first_values[0]) or timestamps.CLOCK.search(first_values[0]))
        ):
            raise ValueError(f"{log.name}: name the column with the times ({log.listed()})")
        places = [0]
    count_column = log_fields.count_place(log, count, places)
    log_fields.check_metrics(log, where or ())
    url_column = _request_field(log)
    frame = log.read(where, (*log_fields.list_text_fields(log, places), count_column, url_column), places)
    if url_column is not None:
        for line in frame.index[frame[url_column] == ""].tolist():
            log.leave(line, f"without {log.names[url_column]}", harmless=True)
        frame = frame[frame[url_column] != ""]
    if frame.empty:
        raise log.nothing("times")
    times, has_time = log_fields.times_of(log_fields.join_fields(frame, places), log, places, unit, skip=True)
    columns_used = {"time": " + ".join(log.names[k] for k in places)}
    if (
        column is None
        and len(log.names) > 1
        and not times.start
        and all(map(is_amount, log.values(places[0])))
    ):
        _require_time_like_order(times, log.name, f"the numbers in {columns_used['time']!r}")
    if count_column is None:
        return times, None, columns_used
    request_counts = log_fields.counts_of(frame[count_column][has_time], log.name)
    return times, request_counts, columns_used | {"count": log.names[count_column]}


def _request_field(log: Log) -> int | None:
    """Return the index of a JSON log's URL field, or None. Lines without a URL are not requests."""
    if log.kind != "JSON lines":
        return None
    for place in log.places(log_fields.URLS):
        mostly_filled = 2 * sum(bool(row[place]) for row in log.sample) > len(log.sample)
        if mostly_filled or "req" in log.names[place].lower():
            return place
    return None


def _read_unstructured_lines(log: Log, unit: str | None) -> ArrivalTimes:
    """Read the first timestamp in each line, or the number with which the line begins."""
    cells = timestamps.with_halves_behind(frames.column_of(*zip(*log.texts(), strict=True)))
    head = cells.iloc[: header.LINES].tolist()
    form = timestamps.form_of(head)
    numbers = [match[1] for text in head if (match := LEADING_NUMBER.match(text))]
    are_epochs = 2 * sum(bool(timestamps.EPOCH.fullmatch(text)) for text in numbers) > len(head)
    if log.mostly(is_duration):
        description = "each line"
    elif log.mostly(NAMED_EPOCH.search):
        cells = frames.rewrite(cells, lambda text: _first_group(NAMED_EPOCH.search(text)))
        description = "the epoch in each line"
    elif 2 * len(numbers) >= len(head) and (form is None or are_epochs or unit is not None):
        cells = frames.rewrite(cells, lambda text: _first_group(LEADING_NUMBER.match(text)))
        description = "the first number of each line"
    elif form is None:
        raise ValueError(f"{log.name}: line {cells.index[0]}: there is no time in {short(head[0])}")
    elif form is timestamps.CLOCK and log.mostly(timestamps.DATE.search):
        cells = frames.rewrite(cells, _find_date_and_time)
        description = "the first date and time of each line"
    else:
        description = "the first timestamp of each line"
        _refuse_second_timestamp(log, form)
    times, _ = log_fields.times_of(cells, log, [], unit, skip=True)
    if (
        "number" in description
        and not are_epochs
        and log.mostly(lambda text: not LEADING_NUMBER.fullmatch(text.strip()))
    ):
        _require_time_like_order(times, log.name, "the numbers with which the lines begin")
        if log.mostly(TWO_NUMBERS.fullmatch):
            raise ValueError(
                f"{log.name}: each line can be one number or two; write a point for a decimal comma, or name "
                "the column of the times"
            )
        if unit is None:
            raise ValueError(f"{log.name}: if {description} is its time, confirm that by giving its unit")
    return times, None, {"time": description}


def _first_group(match: re.Match[str] | None) -> str:
    return match[1] if match else ""


def _find_date_and_time(text: str) -> str:
    date, clock = timestamps.DATE.search(text), timestamps.CLOCK.search(text)
    return f"{date[0]} {clock[0]}" if date and clock else ""


def _refuse_second_timestamp(log: Log, form: re.Pattern[str]) -> None:
    """Raise ValueError if the lines have a second timestamp that varies far more than the first.

    The first may then be just part of a file name.
    """
    pairs = [stamps[:2] for text in log.data if len(stamps := form.findall(text)) > 1]
    if 2 * len(pairs) > len(log.data) and len({second for _, second in pairs}) > 10 * len(
        {first for first, _ in pairs}
    ):
        raise ValueError(
            f"{log.name}: the lines have a second timestamp, which changes more often; name the column"
        )


def _refuse_aggregated_rows(log: Log, times: Times) -> None:
    """Raise ValueError if rows of a time and a number come at equal intervals, as in an export."""
    steps = np.diff(np.sort(times.ns))
    if steps.size > 1 and not np.ptp(steps) and not steps[0] % NS and log.mostly(TIME_AND_NUMBER.fullmatch):
        raise ValueError(
            f"{log.name}: there is a row every {steps[0] // NS} s, which may stand for many requests; if a "
            "column says how many there were, name it as count, or else turn count off"
        )


def _require_time_like_order(times: Times, name: str, what: str) -> None:
    """Raise ValueError if numbers that were only guessed to be times fluctuate like durations or sizes."""
    if timestamps.go_up_and_down(times):
        raise ValueError(f"{name}: {what} go up and down: name the column with the times")


def _read_in_memory(
    log: Log, source: Any, column: Column, unit: str | None, where: Mapping[Any, object] | None, count: Column
) -> ArrivalTimes:
    source = source.columns if isinstance(source, Table) else source
    names = getattr(getattr(source, "dtype", None), "names", None)
    if names or isinstance(source, Mapping) or hasattr(source, "columns"):
        log.as_columns("table", {str(name): source[name] for name in names or source})
        return _read_rows(log, column, unit, where, count)
    if where is not None or count is not None:
        raise ValueError("arrivals: where and count need a table")
    log.kind = "array"
    return _read_array(log, source, unit), None, {}


def _read_array(log: Log, source: Any, unit: str | None) -> Times:
    array = read_array("the array of times", source, are_samples=True)
    if array.dtype.kind == "O" and array.ndim == 1:
        array = np.array(
            [
                np.datetime64(moment.replace(tzinfo=None) - (moment.utcoffset() or moment - moment))
                if hasattr(moment, "utcoffset")
                else moment
                for moment in array.tolist()
            ]
        )
    if array.ndim != 1 or array.dtype.kind not in "fiuMmU":
        raise TypeError(
            f"arrivals: the times must be a path or an array of numbers or dates, not {short(source)}"
        )
    if not array.size:
        raise log.nothing("times")
    if array.dtype.kind == "U":
        texts = Log(log.name, io.StringIO("\n".join(text.rstrip("\n") for text in array.tolist())))
        log.left = texts.left
        return _read_log(texts, None, unit, None, None)[0]
    if not np.isfinite(array).all():
        raise ValueError("arrivals: the times must be finite numbers")
    if array.dtype.kind in "Mm":
        return Times(array.astype(f"{array.dtype.kind}8[ns]").astype(np.int64))
    return timestamps.of_numbers(array, log.name, unit)


def _spread_within_ticks(times: Times, counts: np.ndarray | None, name: str) -> np.ndarray:
    """Return sorted arrival times in ns, starting at 0. Times that are equal because the clock is coarse, or
    because a row counts several requests, are spread at random over the clock's tick."""
    rows = times.ns - times.ns.min()
    ns = np.sort(rows if counts is None else np.repeat(rows, counts.astype(np.intp)))
    if (np.diff(ns) > 0).all():
        return np.asarray(ns - ns[0])
    ticks = [(60 * NS, "whole minutes"), *TICKS] if times.minutes else list(TICKS)
    if counts is not None:
        step = int(np.gcd.reduce(rows))
        ticks.insert(0, (step, f"intervals of {step / NS:g} s"))
    tick, description = next(((length, label) for length, label in ticks if not (ns % length).any()), (0, ""))
    if not tick:
        return ns
    warn(
        f"{name}: the times are {description}; arrivals within one are spread over it at random, so shorter "
        "bursts are lost"
    )
    spread = np.sort(ns + np.random.default_rng(1).integers(0, tick, ns.size))
    return np.asarray(spread - spread[0])

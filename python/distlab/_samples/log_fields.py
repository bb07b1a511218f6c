"""Find the fields of a log that hold the time, the count and the URL of a request.

Candidate fields are found by name, and confirmed by their first values. Names are compared ignoring case,
punctuation and unit, so "request.uri" (Caddy) matches "request_uri" (NGINX). If several
fields may be the time, it is the one that behaves like a clock: it advances with the lines.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable
from contextlib import suppress
from itertools import pairwise
from typing import TYPE_CHECKING

import numpy as np

from distlab._base.aliases import Array
from distlab._base.checks import short
from distlab._readers import amounts, frames
from distlab._readers.decimals import is_number
from distlab._readers.logs import UNIT, Column, Log
from distlab._samples import timestamps
from distlab._samples.timestamps import Times, is_amount

if TYPE_CHECKING:
    from pandas import DataFrame, Series

TIMES = (  # in order of preference: start times before end times, and fine clocks before coarse ones
    "StartUTC", "EdgeStartTimestamp", "start_time", "msec", "time", "timestamp", "ts", "time_iso8601",
    "time_local", "datetime", "op_time", "arrival_time", "__REALTIME_TIMESTAMP", "date",
)  # fmt: skip
CLOCK_ROWS_MIN = 10  # fewer values can be in order by chance
CLOCK_ORDER = 0.9  # least rank correlation of a clock with the lines, and least share of its steps in order
LATE_MAX = 600  # seconds by which a line may be out of order, as that of a slow request is
SPAN_SLACK = 60  # seconds by which two clocks of the same requests may differ, besides a factor of two
URLS = (
    "request_uri", "request.url", "httpRequest.requestUrl", "ClientRequestURI", "url.original", "req.url",
    "url", "uri", "path", "cs-uri", "cs-uri-stem", "RequestPath", "ClientRequestPath", "url.path", "http.url",
)  # fmt: skip
PLAIN = re.compile(r"\d+\.?\d*")
COUNTS = ("op_count", "count", "requests")
MAYBE_COUNTS = (
    "hits", "request_count", "req_count", "num_requests", "total_requests", "requests_total", "doc_count",
    "cnt", "frequency", "invocations", "rps", "qps", "requests/s", "requests_per_second",
)  # fmt: skip
METRICS = ("metric_name", "metric")  # k6 writes a row for each metric of a request
TOTALS_WIDTH = 5  # a table with more columns is not taken for totals per interval
WHOLE_NUMBER = re.compile(r"(\d{1,12})(?:[.,]0{1,2})?|[1-9]\d{0,2}(?:[,\s'’]\d{3}){1,3}")
FRACTION = re.compile(
    r"(?::\d\d|^\d+)[.,]\d*[1-9]\d*(?![\d.])|^\d{10}\d*[1-9]"
)  # a time with a fraction of a second
YEAR = re.compile(r"(?<![\w.:/=-])(?:19|20)\d\d(?![\d:]).{1,16}?\d:\d\d:\d\d")  # a year, then a time


def _most_values_pass(log: Log, place: int, test: Callable[[str], object]) -> bool:
    values = log.values(place)
    return 2 * sum(bool(test(value)) for value in values) > len(values)


def _is_dated(text: str) -> bool:
    dated = len(text) < 60 and any(form.search(text) for form in timestamps.FORMS[:-1])
    return dated or bool(timestamps.EPOCH.fullmatch(text))


def _nearest_matching_field(log: Log, place: int, test: Callable[[str], object]) -> list[int]:
    """Return a list of at most one other field whose values mostly pass `test`.

    Prefer a field named "date" or "time", and then the one nearest to `place`.
    """
    matching = [k for k in range(len(log.names)) if k != place and _most_values_pass(log, k, test)]
    return sorted(matching, key=lambda k: (k not in log.places(["date", "time"]), abs(k - place)))[:1]


def _timestamp_fields(log: Log, place: int) -> list[int]:
    """Return the field at `place` and any that complete its timestamp: date, time of day, AM or PM."""
    places = [place]
    if _most_values_pass(log, place, timestamps.DATE.fullmatch):
        places += _nearest_matching_field(log, place, timestamps.TIME_OF_DAY.fullmatch)
    elif _most_values_pass(log, place, timestamps.TIME_OF_DAY.fullmatch):
        places = _nearest_matching_field(log, place, timestamps.DATE.fullmatch) + places
    after = places[-1] + 1
    clock = _most_values_pass(log, places[-1], timestamps.TIME_OF_DAY.search)
    if (
        clock
        and after < len(log.names)
        and _most_values_pass(log, after, re.compile(timestamps.AM_PM).fullmatch)
    ):
        places.append(after)
    return places


def _dated_timestamp_fields(log: Log, place: int) -> list[int]:
    """Return the fields of the timestamp at `place` if it includes a date or is an epoch, else []."""
    places = _timestamp_fields(log, place)
    return places if len(places) > 1 or _most_values_pass(log, place, _is_dated) else []


def time_places(log: Log, column: Column, required: bool) -> list[int]:
    """Return the fields whose texts, joined by spaces, form the time.

    If a time is `required`, the only column of dates is accepted whatever its name and its order.
    """
    places = (
        _guess_time_fields(log, required) if column is None else _timestamp_fields(log, log.place(column))
    )
    if places and not _dated_timestamp_fields(log, places[0]):
        for k in log.places(["date", "day"]):
            if k not in places and len({row[k] for row in log.sample}) > 1:
                raise ValueError(
                    f"{log.name}: the column {log.names[k]!r} cannot be part of the time, because "
                    f"{short(log.values(k)[:1])[1:-1]} is not a whole date such as 2026-12-22"
                )
    return places


def _guess_time_fields(log: Log, required: bool) -> list[int]:
    """Choose among the fields with a usual name and the others that have dates; raise if that is a guess."""
    named = log.places(TIMES)
    usual = [places for k in named if (places := _dated_timestamp_fields(log, k))]
    others = _list_dated_fields(log, but={k for places in usual for k in places})
    dates = [places for places in others if not is_number(log.values(places[0])[0])]
    if usual:
        return _confirm_usual_clock(log, usual, dates)
    undated = [
        k
        for k in named
        if _most_values_pass(log, k, lambda text: is_amount(text) or timestamps.CLOCK.search(text))
    ]
    by_name = [[k] for k in (log.places(["time", "timestamp"]) or undated)[:1]]
    # Prefer dates, because an id can look like an epoch time.
    candidates = [*dates, *by_name] or (others if required else [])
    if len(candidates) == 1 and (required or by_name):
        return candidates[0]
    clocks = [places for places in candidates if _advances(_sample_times(log, places))]
    if len(clocks) > 1 or (not clocks and len(candidates) > 1 and (required or by_name)):
        raise _several_clocks_error(log, clocks or candidates)
    # A file that is sorted by user advances in the users' dates, which have fewer values than the requests'.
    finer = [places for places in dates if clocks and _count(log, places) > 2 * _count(log, clocks[0])]
    if finer:
        raise _several_clocks_error(log, [*clocks, *finer])
    return clocks[0] if clocks else []


def _count(log: Log, places: list[int]) -> int:
    """Return the number of different values that these fields have in the first rows."""
    return len({tuple(row[k] for k in places) for row in log.sample})


def _list_dated_fields(log: Log, but: set[int]) -> list[list[int]]:
    """Return the fields of each timestamp with a date, whatever their names."""
    filled = (
        k for k in range(len(log.names)) if 2 * sum(bool(row[k]) for row in log.sample) > len(log.sample)
    )
    stamps = (tuple(places) for k in filled if k not in but and (places := _dated_timestamp_fields(log, k)))
    return [list(places) for places in dict.fromkeys(stamps) if but.isdisjoint(places)]


def _confirm_usual_clock(log: Log, usual: list[list[int]], others: list[list[int]]) -> list[int]:
    """Return the first of the `usual` timestamps that advances, or else the first.

    Raise if one of the `others` could be the clock too, but covers a different time. The end of each request
    does not.
    """
    if len(set(map(tuple, usual))) == 1 and not others:
        return usual[0]
    chosen = next((places for places in usual if _advances(_sample_times(log, places))), usual[0])
    own = _sample_times(log, chosen)
    is_disordered = bool(own.size and np.ptp(own)) and not _advances(own)
    for places in others:
        times = _sample_times(log, places)
        if own.size and times.size and (is_disordered or _advances(times)):
            shorter, longer = sorted([np.ptp(own), np.ptp(times)])
            if longer > 2 * shorter + SPAN_SLACK:
                raise _several_clocks_error(log, [chosen, places])
    return chosen


def _sample_times(log: Log, places: list[int]) -> Array:
    """Return the seconds in the first rows, or none if these fields have too few times."""
    texts = [text for row in log.sample if (text := " ".join(row[k] for k in places).strip())]
    if len(texts) < CLOCK_ROWS_MIN:
        return np.empty(0)
    with suppress(ValueError):
        cells = frames.column_of(range(len(texts)), texts)
        scratch = Log(log.name)  # receives the lines without a time
        return times_of(cells, scratch, [], _unit_of(log, places, None), skip=True)[0].ns / timestamps.NS
    return np.empty(0)


def _advances(times: Array) -> bool:
    """Whether times mostly rise with the lines, or mostly fall, as in a log that has the newest first."""
    if times.size < CLOCK_ROWS_MIN or not np.ptp(times):
        return False
    return _rises(times) or _rises(times[::-1])


def _rises(times: Array) -> bool:
    """Whether times rise with the lines, and seldom step back by more than a request can take."""
    ranks = np.searchsorted(np.sort(times), times)
    is_nearly_sorted = np.corrcoef(ranks, np.sort(ranks))[0, 1] > CLOCK_ORDER
    return bool(is_nearly_sorted and (np.diff(times) >= -LATE_MAX).mean() >= CLOCK_ORDER)


def _several_clocks_error(log: Log, candidates: list[list[int]]) -> ValueError:
    names = ", ".join(log.names[places[0]] for places in candidates)
    return ValueError(f"{log.name}: any of these columns may be the time: {names}; name one")


def _unit_of(log: Log, places: list[int], unit: str | None) -> str | None:
    """Return the unit of numeric times: from the row of units, else `unit`, else a name like "time (ms)"."""
    if (
        places
        and (written := log.unit(places[0], "s", "time"))
        and _most_values_pass(log, places[0], is_number)
    ):
        amounts.check_stated(log.name, written, unit)
        return written.text.replace("µ", "u")
    match = UNIT.search(log.names[places[0]].lower()) if places and unit is None else None
    return (
        match[1] if match and match[1] != "bytes" and _most_values_pass(log, places[0], is_number) else unit
    )


def list_text_fields(log: Log, places: list[int]) -> list[int]:
    """Return those fields of a time that must be read as texts. 20261222100000 is a date, not a number."""
    is_plain = len(places) == 1 and timestamps.form_of(log.values(places[0])) is None
    return [] if is_plain else places


def join_fields(frame: DataFrame, places: list[int]) -> Series:
    """Return the cells of a time that may have several fields, such as a date and a time of day."""
    cells = frame[places[0]]
    for place in places[1:]:
        cells = (cells.astype(object) + " " + frame[place].astype(object)).str.strip()
    return cells


def times_of(cells: Series, log: Log, places: list[int], unit: str | None, skip: bool) -> tuple[Times, Array]:
    """Parse cells into times. `places` are their fields, or empty if the texts are whole lines.

    Also return a mask of the cells that have a time. The others are left out if `skip`, and else refused.
    """
    name, unit = log.name, _unit_of(log, places, unit)
    written = log.units.get(places[0]) if places else None
    has_time = np.ones(len(cells), bool)
    if frames.has_numbers(cells):
        return timestamps.of_number_cells(cells, name, unit, written), has_time
    if unit is None and (times := timestamps.of_iso(cells)):
        return times, has_time
    cells = timestamps.with_halves_behind(cells)
    head = [text.strip() for text in cells.iloc[:50] if text.strip()]
    are_numbers = 2 * sum(map(is_amount, head)) >= len(head)
    form = None if are_numbers and unit is not None else timestamps.form_of(head)
    if form is not None and unit is not None:
        raise ValueError(f"{name}: unit has no effect, because the times are not numbers: {short(head[0])}")
    if form is timestamps.CLOCK and 2 * sum(bool(YEAR.search(text)) for text in head) > len(head):
        raise ValueError(
            f"{name}: line {cells.index[0]}: the date in {short(head[0])} cannot be read; write it as "
            "2026-12-22"
        )

    def skip_or_raise(line: int, text: str) -> None:
        if not skip or not (form or (are_numbers and head)):
            raise ValueError(f"{name}: line {line}: expected a time, got {short(text)}")
        skipped.append(line)

    skipped: list[int] = []
    if form is None:
        has_time = frames.apply(cells, lambda text: bool(PLAIN.fullmatch(text)) or is_amount(text))
        for line, text in cells[~has_time].items():
            skip_or_raise(line, text)
        times = timestamps.of_number_cells(cells[has_time], name, unit, written)
    else:
        times = timestamps.of_texts(cells.items(), form, name, skip_or_raise)
    for line in skipped:
        log.leave(line, "without a time")
    return times, ~cells.index.isin(skipped)


def count_place(log: Log, column: Column, time_columns: list[int]) -> int | None:
    """Return the index of the field with each row's number of requests, or None.

    With `column=False`, no field is used as a count.
    """
    place = _find_count_field(log, column, time_columns)
    if place is not None and place in log.units:
        raise ValueError(
            f"{log.name}: {log.names[place]!r} is in {log.units[place].text}, so it is not the number of "
            "requests that a row stands for; convert it, or turn count off"
        )
    return place


def _find_count_field(log: Log, column: Column, time_columns: list[int]) -> int | None:
    if column is not None:
        return None if column is False else log.place(column)
    is_server_log = log.kind == "JSON lines" and log.places(
        URLS
    )  # in a server's log, a name like Traefik's RequestCount is a serial number, not a count
    names = COUNTS if is_server_log else (*COUNTS, *MAYBE_COUNTS)
    place = next((k for k in log.places(names) if _most_values_pass(log, k, is_number)), None)
    if place is None or log.names[place] == COUNTS[0]:  # CacheLib's op_count is unambiguous
        return place
    if place in log.places(COUNTS) and _are_totals(log, place, time_columns):
        return place
    if set(log.values(place)) != {"1"}:
        raise ValueError(
            f"{log.name}: {log.names[place]!r} may say how many requests a row stands for; name it as count "
            "if it does, or turn count off"
        )
    return None


def _are_totals(log: Log, place: int, time_columns: list[int]) -> bool:
    """Whether rows look like sums over intervals, and not like single requests or a running counter."""
    values = log.values(place)
    if len(log.names) > TOTALS_WIDTH or not all(map(WHOLE_NUMBER.fullmatch, values)):
        return False
    numbers = [count_of(text, 0, log.name) for text in values]
    is_running_counter = len(numbers) > 4 and all(
        previous < current for previous, current in pairwise(numbers)
    )
    return not is_running_counter and not any(
        FRACTION.search(text) for k in time_columns for text in log.values(k)
    )


def check_metrics(log: Log, selected: Iterable[str | int]) -> None:
    """Raise ValueError if the log has rows of several metrics, which would count a request repeatedly."""
    for place in set(log.places(METRICS)) - set(map(log.place, selected)):
        names = list(dict.fromkeys(row[place] for row in log.sample if row[place]))
        if len(names) > 1:
            raise ValueError(
                f"{log.name}: each row should be a request, but {log.names[place]!r} has {len(names)} "
                f"values, such as {short(names[0])} and {short(names[1])}; select one with where"
            )


def counts_of(cells: Series, name: str) -> Array:
    """The number of requests in each cell of a column of texts."""
    codes, texts = frames.distinct(cells)
    return np.asarray(np.array([count_of(text, line, name) for line, text in texts], np.int64)[codes])


def count_of(text: str, line: int, name: str) -> int:
    """The number of requests in a cell."""
    match = WHOLE_NUMBER.fullmatch(text)
    if match is None:
        raise ValueError(f"{name}: line {line}: expected a whole number of requests, got {short(text)}")
    return int(match[1] or re.sub(r"\D", "", text))

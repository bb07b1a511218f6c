"""Parses timestamps from logs and spreadsheets into nanoseconds.

A timestamp has a date, a time of day, AM or PM, and a zone. Ambiguities, such as the order of day and month
or where a new day or year begins, are resolved from all timestamps together, or else reported.
pandas converts the timestamps of ISO 8601. It would guess at the other forms, which patterns take apart.
"""

from __future__ import annotations

import datetime
import re
from array import array
from collections.abc import Callable, Iterable, Sequence
from contextlib import suppress
from functools import partial
from typing import TYPE_CHECKING, NamedTuple

import numpy as np

from distlab._base import units
from distlab._base.checks import short
from distlab._readers import frames
from distlab._readers.amounts import Unit, check_stated, is_duration, of_column
from distlab._readers.decimals import Numbers, is_number

if TYPE_CHECKING:
    from pandas import Series

NS = 10**9
HOUR, DAY = 3600 * NS, 86_400 * NS
YEARS = range(1900, 2150)  # in this range, the difference of any two times fits into 64 bits of nanoseconds
EPOCHS = ((1e17, 1), (1e14, 10**3), (1e11, 10**6))  # (smallest magnitude, nanoseconds per unit)
WINDOWS_TICK_RANGES = ((1.1e17, 1.5e17), (6.2e17, 6.6e17))  # FILETIME and the ticks of .NET count 100 ns
SPREADSHEET_DAYS = (40_000, 50_032)  # the days from 2009 to 2036, as spreadsheets count them
MONTHS = ("jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec")
ZONES = {  # hours east of Greenwich; they matter where a log changes its zone
    "Z": 0, "UTC": 0, "GMT": 0, "WET": 0, "WEST": 1, "BST": 1, "CET": 1, "CEST": 2, "EET": 2, "EEST": 3,
    "EST": -5, "EDT": -4, "CST": -6, "CDT": -5, "MST": -7, "MDT": -6, "PST": -8, "PDT": -7, "AEST": 10,
    "AEDT": 11, "NZST": 12, "NZDT": 13,
}  # fmt: skip

AM_PM = r"[AaPp]\.?[Mm]\b\.?"
_OFFSET = r"[+-](?:0\d|1[0-4]):?(?:00|30|45)"
_END = (  # in "10:00:00,200,GET", the 200 is the next field and not a fraction of a second
    r"(?:(?:\.|,(?=\d+(?![\d,.]))|:(?=\d{3}\b))(?P<fraction>\d+))?"
    rf"(?:\s?(?P<half>{AM_PM}))?"
    rf"(?P<zone>\s?(?:GMT|UTC)?{_OFFSET}(?!\d)|(?:\s?(?:GMT|UTC))?[+-]\d\d?(?![\d.:-])"
    rf"|\s?(?:{'|'.join(ZONES)})\b)?"
)
_CLOCK = rf"(?P<hour>\d\d?):(?P<minute>\d\d):(?P<second>\d\d)(?!\d){_END}"
_SHORT_CLOCK = rf"(?P<hour>\d\d?):(?P<minute>\d\d)(?::(?P<second>\d\d)|(?![:.,]\d\d?:))(?!\d){_END}"
_MONTH_NAME = rf"(?i:{'|'.join(MONTHS)})[a-z]{{0,6}}\.?"
_DATE_TIME_SEPARATOR = r"""(?:T|,? at |[\s,;|"_:@-]{1,5})"""
_DATES = (  # 2026-12-22, 22/Dec/2026, Dec 22, 2026, and 22/12/2026 or 12/22/2026
    r"(?<!\d)(?P<year>\d{4})[-/.](?P<month>\d\d?)[-/.](?P<day>\d\d?)",
    rf"(?<!\d)(?P<day>\d\d?)\.?[-/ ](?P<month>{_MONTH_NAME})[-/ ](?P<year>\d{{4}}|\d\d(?!:\d\d:\d\d(?!:)))",
    rf"(?P<month>{_MONTH_NAME}) +(?P<day>\d\d?)(?:st|nd|rd|th)?,? (?P<year>\d{{4}})",
    r"(?<![\d./-])(?P<day>\d\d?)(?P<open>[-/.])(?P<month>\d\d?)(?P=open)(?P<year>\d{4}|\d\d)",
)
_COMPACT = r"(?<![\w.])(?P<year>(?:19|20)\d\d)(?P<month>0[1-9]|1[0-2])(?P<day>[0-3]\d)"
CLOCK = re.compile(rf"(?<![\d:]){_CLOCK}(?!:)")
FORMS = (
    *(re.compile(date + _DATE_TIME_SEPARATOR + _SHORT_CLOCK) for date in _DATES),
    re.compile(rf"{_COMPACT}[T _-]?(?P<hour>[0-2]\d):?(?P<minute>[0-5]\d):?(?P<second>[0-5]\d)(?!\d){_END}"),
    re.compile(rf"(?P<month>{_MONTH_NAME}) +(?P<day>\d\d?) {_CLOCK} (?P<year>(?:19|20)\d\d)\b"),  # ctime
    re.compile(rf"(?P<month>{_MONTH_NAME}) +(?P<day>\d\d?) {_CLOCK}"),  # syslog
    re.compile(rf"^[IWEF]?(?P<month>[01]\d)-?(?P<day>[0-3]\d) {_CLOCK}"),  # glog, logcat
    CLOCK,
)
DATE = re.compile(  # a date that stands alone, not one in a URL
    r"""(?<![^\s,;|"\[=])(?:{})(?![^\s,;|"\]])""".format(
        "|".join(re.sub(r"\?P<\w+>", "?:", date).replace("(?P=open)", "[-/.]") for date in _DATES)
    )
)
ISO = r"(?:19|20)\d\d[-/]\d\d[-/]\d\d[T ]\d\d:\d\d:\d\d(?:\.\d{1,9})?"
TIME_OF_DAY = re.compile(_SHORT_CLOCK)
EPOCH = re.compile(r"[12]\d{9}(?:\d{3}){0,3}(?:[.,]\d*)?|[12]\.\d+[eE]\+?(?:0?9|12|15|18)")
AM_PM_PREFIX = re.compile(r"(?:(오전|上午|午前)|오후|下午|午後) ?(\d\d?:\d\d(?::\d\d(?:\.\d+)?)?)")

Cell = tuple[int, str]  # line, text


class Times(NamedTuple):
    """Times in the order of the file."""

    ns: np.ndarray
    start: str = ""  # the earliest one as text, if it has a whole date
    minutes: bool = False  # the timestamps have no seconds

    @property
    def span(self) -> str:
        """The time span in words."""
        seconds = (int(self.ns.max()) - int(self.ns.min())) / NS
        size, unit = next(
            (candidate for candidate in ((86_400, "d"), (3600, "h")) if seconds >= 2 * candidate[0]), (1, "s")
        )
        return f"{seconds / size:.4g} {unit}" + (f" from {self.start}" if self.start else "")


def with_halves_behind(cells: Series) -> Series:
    """Rewrite Korean, Chinese and Japanese AM and PM markers, which precede the time, as a suffix."""
    if not any(map(AM_PM_PREFIX.search, cells.iloc[:50])):
        return cells
    move_half = partial(AM_PM_PREFIX.sub, lambda match: f"{match[2]} {'AM' if match[1] else 'PM'}")
    return frames.rewrite(cells, move_half)


def form_of(texts: Sequence[str]) -> re.Pattern[str] | None:
    """Return the pattern in FORMS that matches at least half of the texts, or None.

    If several do, choose the one that matches earliest in the line.
    """
    matches_by_form = [(form, [form.search(text) for text in texts]) for form in FORMS]
    counts = [sum(map(bool, matches)) for _, matches in matches_by_form]
    common_forms = [
        pair for pair, count in zip(matches_by_form, counts, strict=True) if count and 2 * count >= len(texts)
    ]
    if not common_forms:
        return None
    best, best_matches = common_forms[0]
    for form, matches in common_forms[1:]:
        pairs = [
            (match, best_match)
            for match, best_match in zip(matches, best_matches, strict=True)
            if match and best_match
        ]
        # Prefer the form that comes earlier in the line. But a prefix without a year, such as syslog's, does
        # not win against a later timestamp of the same minute.
        has_year = "year" in form.groupindex
        earlier_count = sum(
            match.start() < best_match.start()
            if has_year
            else match.end() <= best_match.start() and match["minute"] != best_match["minute"]
            for match, best_match in pairs
        )
        if 2 * earlier_count > len(pairs):
            best, best_matches = form, matches
    return best


def of_numbers(numbers: np.ndarray, name: str, unit: str | None) -> Times:
    """Convert numeric times. Without `unit` they are seconds, or an epoch in the unit that fits its size."""
    low, high = numbers.min().item(), numbers.max().item()
    if unit is None:
        scale: float = next(
            (ns_per_unit for threshold, ns_per_unit in EPOCHS if max(-low, high) >= threshold), NS
        )
        if any(first < low <= high < last for first, last in WINDOWS_TICK_RANGES):
            scale = 100
    else:
        scale = units.TIME_UNITS[unit] * NS
    if (high - low) * scale >= 2**62:
        raise ValueError(f"{name}: a time is too large: they run from {low:g} to {high:g}")
    if numbers.dtype.kind == "f":
        ns = np.rint((numbers - low) * scale).astype(np.int64)
    else:
        ns = (numbers.astype(np.int64) - numbers.astype(np.int64).min()) * round(scale)
    if unit is None and SPREADSHEET_DAYS[0] <= low < high < SPREADSHEET_DAYS[1]:
        raise ValueError(
            f'{name}: the times may be seconds, or dates of a spreadsheet; give the unit "s" or "d"'
        )
    return Times(ns, _format_time(int(low * scale)) + " UTC" if 1e18 <= low * scale < 3e18 else "")


def go_up_and_down(times: Times) -> bool:
    """Return whether the values fluctuate like durations or sizes, rather than advance like times."""
    steps = np.diff(times.ns)
    turns = min(np.count_nonzero(steps > 0), np.count_nonzero(steps < 0))
    return bool(turns > max(4, steps.size / 10) and np.abs(steps).mean() > np.std(times.ns) / 2)


def is_amount(text: str) -> bool:
    """Whether a time is written as a number, with or without a unit."""
    return is_number(text) or is_duration(text)


def of_number_cells(cells: Series, name: str, unit: str | None, written: Unit | None) -> Times:
    """Convert times written as numbers, with either decimal sign and perhaps with units.

    `written` is the unit from the table's row of units, if it has one.
    """
    if frames.has_numbers(cells):
        return of_numbers(cells.to_numpy(), name, unit)
    with suppress(ValueError, OverflowError):  # a float would round nanoseconds since 1970
        return of_numbers(frames.apply(cells, int, np.int64), name, unit)

    def refuse(line: int, text: str) -> None:
        raise ValueError(f"{name}: line {line}: expected a time, got {short(text)}")

    parser = Numbers(name, "time", None, False, "write it with a decimal point")
    values, cell_unit = of_column(cells, parser, written, refuse)
    if cell_unit:
        check_stated(name, cell_unit, unit)
        unit = cell_unit.text.replace("µ", "u")
    return of_numbers(values, name, unit)


def of_iso(cells: Series) -> Times | None:
    """Convert valid timestamps of ISO 8601 of which all have a zone, or none; else return None."""
    import pandas as pd

    has_zone = re.fullmatch(ISO, cells.iloc[0]) is None
    if not cells.str.fullmatch(f"{ISO}(?:Z|{_OFFSET})" if has_zone else ISO).all():
        return None
    moments = pd.to_datetime(cells.to_numpy(), format="ISO8601", utc=True, errors="coerce", cache=False)
    if moments.hasnans:
        return None
    ns = moments.tz_localize(None).to_numpy("datetime64[ns]").view(np.int64)
    return Times(ns, _format_time(int(ns.min())) + (" UTC" if has_zone else ""))


def of_texts(
    cells: Iterable[Cell], form: re.Pattern[str], name: str, refuse: Callable[[int, str], None]
) -> Times:
    """Convert the timestamp of one of the FORMS in each cell. `refuse` is called for a cell without one."""
    dates: dict[tuple[str | None, ...], int] = {}
    first_cells: list[Cell] = []  # the first cell with each date
    zones: dict[str | None, tuple[int, int]] = {}  # zone -> offset, first line
    lines, places, clocks, offsets = array("q"), array("q"), array("q"), array("q")
    has_seconds, groups = False, {}
    previous = None
    for line, text in cells:
        if text == previous:  # a log has many lines with the same time
            for column in (places, clocks, offsets):
                column.append(column[-1])
            lines.append(line)
            continue
        match = form.search(text)
        if match is None:
            refuse(line, text)
            continue
        previous, groups = text, match.groupdict()
        place = dates.setdefault((groups.get("year"), groups.get("month"), groups.get("day")), len(dates))
        if place == len(first_cells):
            first_cells.append((line, match[0]))
        if groups["zone"] not in zones:
            zones[groups["zone"]] = _zone_offset_ns(groups["zone"]), line
        clock = _time_of_day_ns(groups)
        if clock is None:
            raise ValueError(f"{name}: line {line}: {short(match[0])} is not a time of day")
        has_seconds = has_seconds or groups["second"] is not None
        lines.append(line)
        places.append(place)
        clocks.append(clock)
        offsets.append(zones[groups["zone"]][0])
    if None in zones and any(offset for offset, _ in zones.values()):
        raise ValueError(f"{name}: line {zones[None][1]}: the time has no zone, but others do; add it")
    ns = np.array(clocks) - np.array(offsets)
    if "day" not in groups:
        return Times(_unwrap_rollovers(ns, DAY, lines, name))
    if "year" not in groups:
        leap = any(_month_number(month) == 2 and day == "29" for _, month, day in dates)
        days = _midnights_ns(
            [("2000" if leap else "2001", month, day) for _, month, day in dates], first_cells, name
        )
        return Times(_unwrap_rollovers(ns + days[places], (365 + leap) * DAY, lines, name))
    if "open" in groups:
        ns = _resolve_date_order(list(dates), first_cells, name, ns, np.array(places), groups["open"] == ".")
        return Times(ns, "", not has_seconds)
    ns += _midnights_ns(list(dates), first_cells, name)[places]
    return Times(ns, _format_time(int(ns.min())) + ("" if None in zones else " UTC"), not has_seconds)


def _format_time(ns: int) -> str:
    return str(np.datetime64(ns // NS, "s")).replace("T", " ")


def _time_of_day_ns(groups: dict[str, str]) -> int | None:
    hour, minute, second = int(groups["hour"]), int(groups["minute"]), int(groups["second"] or 0)
    if groups["half"] and hour <= 12:
        hour = hour % 12 + (12 if groups["half"][0] in "Pp" else 0)
    if hour > 23 or minute > 59 or second > 60:
        return None
    fraction = groups["fraction"] if groups["second"] else None  # in "10:00,200", the 200 is another field
    return ((hour * 60 + minute) * 60 + second) * NS + (int(fraction[:9].ljust(9, "0")) if fraction else 0)


def _zone_offset_ns(zone: str | None) -> int:
    """Return the UTC offset of a zone such as +01:00 or CET in nanoseconds."""
    match = re.search(r"([+-])(\d\d?):?(\d\d)?", zone or "")
    if match is None:
        return ZONES[(zone or "Z").strip()] * HOUR
    return int(match[1] + "1") * (int(match[2]) * 60 + int(match[3] or 0)) * 60 * NS


def _month_number(text: str | None) -> int:
    return int(str(text)) if str(text).isdigit() else MONTHS.index(str(text)[:3].lower()) + 1


def _midnights_ns(dates: Sequence[Sequence[str | None]], first_cells: list[Cell], name: str) -> np.ndarray:
    """Return the start of each (year, month, day) in nanoseconds since 1970."""
    days = []
    for (year, month, day), (line, text) in zip(dates, first_cells, strict=True):
        number = int(str(year))
        number += 0 if number >= 100 else 1900 if number >= 69 else 2000  # two-digit years, as in POSIX
        try:
            if number not in YEARS:
                raise ValueError(f"year must be in {YEARS[0]}..{YEARS[-1]}")
            date = datetime.date(number, _month_number(month), int(str(day)))
        except ValueError as error:
            raise ValueError(f"{name}: line {line}: {short(text)} is not a date: {error}") from None
        days.append((date - datetime.date(1970, 1, 1)).days)
    return np.array(days, np.int64) * DAY


def _resolve_date_order(
    dates: list[tuple[str | None, ...]],
    first_cells: list[Cell],
    name: str,
    clocks: np.ndarray,
    places: np.ndarray,
    dotted: bool,
) -> np.ndarray:
    """Return the times for ambiguous dates such as 01/02/26.

    Use the order of day, month and year that gives valid dates. If several do, use the one that leaves no gap
    of a whole day. Raise ValueError if that does not decide it.
    """
    orders = [dates]  # day first
    if not dotted:
        orders.append([(c, a, b) for c, b, a in dates])
    if all(len(str(c)) == 2 for c, _, _ in dates):
        orders.append([(a, b, c) for c, b, a in dates])
    readings: list[np.ndarray] = []
    errors = []
    for order in orders:
        try:
            times = clocks + _midnights_ns(order, first_cells, name)[places]
        except ValueError as error:
            errors.append(error)
            continue
        times -= times.min()
        if not any(np.array_equal(times, other) for other in readings):
            readings.append(times)
    if not readings:
        raise errors[0]
    if len(readings) > 1:
        readings = [times for times in readings if np.diff(np.sort(times)).max() < DAY]
    if len(readings) != 1:
        line, text = first_cells[1]
        raise ValueError(
            f"{name}: line {line}: the dates do not show whether {short(text)} begins with the day or with "
            "the month; write them as 2026-12-22"
        )
    return np.asarray(readings[0])


def _unwrap_rollovers(times: np.ndarray, period: int, lines: Sequence[int], name: str) -> np.ndarray:
    """Put times that lack a date or year in order, by adding `period` (a day or a year) at each rollover."""
    steps, slack = np.diff(times), period // 24

    def rises(values: np.ndarray) -> bool:
        return bool((np.maximum.accumulate(values) - values).max() < slack)

    if rises(times) or np.ptp(times) < period // 2:
        return times
    what = "date" if period == DAY else "year"
    for sign in (1, -1):  # oldest first, newest first
        rollovers = sign * ((sign * steps < -period // 2).astype(np.int64) - (sign * steps > period - slack))
        unwrapped = times + np.concatenate([[0], np.cumsum(rollovers)]) * period
        if rises(sign * unwrapped):
            return np.asarray(unwrapped)
    line = lines[int(np.argmin(steps)) + 1]
    raise ValueError(f"{name}: line {line}: the times have no {what} and are out of order; add the {what}")

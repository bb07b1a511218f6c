"""Timestamps as logs and spreadsheets write them, in nanoseconds.

A timestamp is read whole: date, time of day, AM or PM, and zone. What its text leaves open is decided by all
timestamps together, or refused: the order of day and month, and where a new day or year begins.
"""

from __future__ import annotations

import datetime
import re
from array import array
from collections.abc import Iterable, Sequence
from typing import NamedTuple

import numpy as np

from distlab._base import units
from distlab._base.checks import short, warn
from distlab._base.doubts import doubt
from distlab._readers.amounts import CellUnits, Unit, check_stated, is_duration
from distlab._readers.decimals import Numbers, is_number

NS = 10**9
HOUR, DAY = 3600 * NS, 86_400 * NS
YEARS = range(1900, 2150)  # 64 bits of nanoseconds hold their differences
EPOCHS = ((1e17, 1), (1e14, 10**3), (1e11, 10**6))  # from this size on: nanoseconds of one unit
WINDOWS = ((1.1e17, 1.5e17), (6.2e17, 6.6e17))  # FILETIME and the ticks of .NET count 100 ns
SERIALS = (40_000, 50_032)  # the days from 2009 to 2036, as spreadsheets count them
MONTHS = ("jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec")
ZONES = {  # hours east of Greenwich; they matter where a log changes its zone
    "Z": 0, "UTC": 0, "GMT": 0, "WET": 0, "WEST": 1, "BST": 1, "CET": 1, "CEST": 2, "EET": 2, "EEST": 3,
    "EST": -5, "EDT": -4, "CST": -6, "CDT": -5, "MST": -7, "MDT": -6, "PST": -8, "PDT": -7, "AEST": 10,
    "AEDT": 11, "NZST": 12, "NZDT": 13,
}  # fmt: skip

HALF = r"[AaPp]\.?[Mm]\b\.?"
_OFFSET = r"[+-](?:0\d|1[0-4]):?(?:00|30|45)"
_END = (  # "10:00:00,200,GET" has no fraction
    r"(?:(?:\.|,(?=\d+(?![\d,.]))|:(?=\d{3}\b))(?P<fraction>\d+))?"
    rf"(?:\s?(?P<half>{HALF}))?"
    rf"(?P<zone>\s?(?:GMT|UTC)?{_OFFSET}(?!\d)|(?:\s?(?:GMT|UTC))?[+-]\d\d?(?![\d.:-])"
    rf"|\s?(?:{'|'.join(ZONES)})\b)?"
)
_CLOCK = rf"(?P<hour>\d\d?):(?P<minute>\d\d):(?P<second>\d\d)(?!\d){_END}"
_SHORT_CLOCK = rf"(?P<hour>\d\d?):(?P<minute>\d\d)(?::(?P<second>\d\d)|(?![:.,]\d\d?:))(?!\d){_END}"
_NAME = rf"(?i:{'|'.join(MONTHS)})[a-z]{{0,6}}\.?"
_THEN = r"""(?:T|,? at |[\s,;|"_:@-]{1,5})"""
_DATES = (  # 2026-12-22, 22/Dec/2026, Dec 22, 2026, and 22/12/2026 or 12/22/2026
    r"(?<!\d)(?P<year>\d{4})[-/.](?P<month>\d\d?)[-/.](?P<day>\d\d?)",
    rf"(?<!\d)(?P<day>\d\d?)\.?[-/ ](?P<month>{_NAME})[-/ ](?P<year>\d{{4}}|\d\d(?!:\d\d:\d\d(?!:)))",
    rf"(?P<month>{_NAME}) +(?P<day>\d\d?)(?:st|nd|rd|th)?,? (?P<year>\d{{4}})",
    r"(?<![\d./-])(?P<day>\d\d?)(?P<open>[-/.])(?P<month>\d\d?)(?P=open)(?P<year>\d{4}|\d\d)",
)
_COMPACT = r"(?<![\w.])(?P<year>(?:19|20)\d\d)(?P<month>0[1-9]|1[0-2])(?P<day>[0-3]\d)"
CLOCK = re.compile(rf"(?<![\d:]){_CLOCK}(?!:)")
FORMS = (
    *(re.compile(date + _THEN + _SHORT_CLOCK) for date in _DATES),
    re.compile(rf"{_COMPACT}[T _-]?(?P<hour>[0-2]\d):?(?P<minute>[0-5]\d):?(?P<second>[0-5]\d)(?!\d){_END}"),
    re.compile(rf"(?P<month>{_NAME}) +(?P<day>\d\d?) {_CLOCK} (?P<year>(?:19|20)\d\d)\b"),  # ctime
    re.compile(rf"(?P<month>{_NAME}) +(?P<day>\d\d?) {_CLOCK}"),  # syslog
    re.compile(rf"^[IWEF]?(?P<month>[01]\d)-?(?P<day>[0-3]\d) {_CLOCK}"),  # glog, logcat
    CLOCK,
)
DATE = re.compile(  # a date that stands alone, not one in a URL
    r"""(?<![^\s,;|"\[=])(?:{})(?![^\s,;|"\]])""".format(
        "|".join(re.sub(r"\?P<\w+>", "?:", date).replace("(?P=open)", "[-/.]") for date in _DATES)
    )
)
TIME_OF_DAY = re.compile(_SHORT_CLOCK)
EPOCH = re.compile(r"[12]\d{9}(?:\d{3}){0,3}(?:[.,]\d*)?|[12]\.\d+[eE]\+?(?:0?9|12|15|18)")
HALF_AHEAD = re.compile(r"(?:(오전|上午|午前)|오후|下午|午後) ?(\d\d?:\d\d(?::\d\d(?:\.\d+)?)?)")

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
        size, unit = next((u for u in ((86_400, "d"), (3600, "h")) if seconds >= 2 * u[0]), (1, "s"))
        return f"{seconds / size:.4g} {unit}" + (f" from {self.start}" if self.start else "")


def with_halves_behind(cells: Sequence[Cell]) -> Sequence[Cell]:
    """Windows in Korean, Chinese and Japanese writes its words for AM and PM before the time of day."""
    if not any(HALF_AHEAD.search(text) for _, text in cells[:50]):
        return cells
    return [(k, HALF_AHEAD.sub(lambda m: f"{m[2]} {'AM' if m[1] else 'PM'}", text)) for k, text in cells]


def form_of(texts: Sequence[str]) -> re.Pattern[str] | None:
    """The form of the first timestamp in at least half of these texts."""
    found = [(form, [form.search(text) for text in texts]) for form in FORMS]
    counts = [sum(map(bool, matches)) for _, matches in found]
    common = [pair for pair, n in zip(found, counts, strict=True) if n and 2 * n >= len(texts)]
    if not common:
        return None
    best, first = common[0]
    for form, matches in common[1:]:
        pairs = [(a, b) for a, b in zip(matches, first, strict=True) if a and b]
        # A prefix without a year, such as that of syslog, yields to a whole timestamp of the same moment.
        whole = "year" in form.groupindex
        ahead = sum(
            a.start() < b.start() if whole else a.end() <= b.start() and a["minute"] != b["minute"]
            for a, b in pairs
        )
        if 2 * ahead > len(pairs):
            best, first = form, matches
    return best


def of_numbers(numbers: np.ndarray, name: str, unit: str | None) -> Times:
    """Times that are numbers: of the unit, or seconds, or an epoch in the unit that fits its size."""
    low, high = numbers.min().item(), numbers.max().item()
    if unit is None:
        scale: float = next((one for least, one in EPOCHS if max(-low, high) >= least), NS)
        if any(first < low <= high < last for first, last in WINDOWS):
            scale = 100
    else:
        scale = units.TIME_UNITS[unit] * NS
    if (high - low) * scale >= 2**62:
        raise ValueError(f"{name}: a time is too large: they run from {low:g} to {high:g}")
    if numbers.dtype.kind == "f":
        ns = np.rint((numbers - low) * scale).astype(np.int64)
    else:
        ns = (numbers.astype(np.int64) - numbers.astype(np.int64).min()) * round(scale)
    if unit is None and SERIALS[0] <= low < high < SERIALS[1]:
        tell = doubt if high - low < 32 and numbers.dtype.kind == "f" else warn  # or seconds since midnight
        tell(f'{name}: the times are read as seconds; if they are dates of a spreadsheet, give the unit "d"')
    return Times(ns, _text(int(low * scale)) + " UTC" if 1e18 <= low * scale < 3e18 else "")


def go_up_and_down(times: Times) -> bool:
    """Whether numbers look like durations or sizes, and not like the times of a log."""
    steps = np.diff(times.ns)
    turns = min(np.count_nonzero(steps > 0), np.count_nonzero(steps < 0))
    return bool(turns > max(4, steps.size / 10) and np.abs(steps).mean() > np.std(times.ns) / 2)


def is_amount(text: str) -> bool:
    """Whether a time is written as a number, with or without a unit."""
    return is_number(text) or is_duration(text)


def of_number_cells(cells: Sequence[Cell], name: str, unit: str | None, written: Unit | None) -> Times:
    """The same for texts, with either decimal sign, and perhaps with units. written: from a row of units."""
    try:
        return of_numbers(np.array([int(text) for _, text in cells], np.int64), name, unit)
    except (ValueError, OverflowError):
        found = Numbers(name, "time", None, False)
    with_units = CellUnits(found)
    for line, text in cells:
        if not found.add(line, text) and not with_units.add(line, text):
            raise ValueError(f"{name}: line {line}: expected a time, got {short(text)}")
    try:
        values = found.done()
    except ValueError as error:
        raise ValueError(re.sub("pass decimal=.*", "write it with a decimal point", str(error))) from None
    if own := with_units.convert(values, written):
        check_stated(name, own, unit)
        unit = own.text.replace("µ", "u")
    return of_numbers(values, name, unit)


def of_matches(matches: Iterable[tuple[int, re.Match[str]]], name: str) -> Times:
    """Times of the matches of one of the FORMS, each with its line."""
    dates: dict[tuple[str | None, ...], int] = {}
    first: list[Cell] = []  # of each date
    zones: dict[str | None, tuple[int, int]] = {}  # -> offset, first line
    lines, places, clocks, offsets = array("q"), array("q"), array("q"), array("q")
    seconds, part = False, {}
    for line, match in matches:
        part = match.groupdict()
        place = dates.setdefault((part.get("year"), part.get("month"), part.get("day")), len(dates))
        if place == len(first):
            first.append((line, match[0]))
        if part["zone"] not in zones:
            zones[part["zone"]] = _offset(part["zone"]), line
        clock = _clock(part)
        if clock is None:
            raise ValueError(f"{name}: line {line}: {short(match[0])} is not a time of day")
        seconds = seconds or part["second"] is not None
        lines.append(line)
        places.append(place)
        clocks.append(clock)
        offsets.append(zones[part["zone"]][0])
    if None in zones and any(offset for offset, _ in zones.values()):
        warn(f"{name}: line {zones[None][1]}: the time has no zone, but others do; it is read as UTC")
    ns = np.array(clocks) - np.array(offsets)
    if "day" not in part:
        return Times(_continued(ns, DAY, lines, name))
    if "year" not in part:
        leap = any(_month(month) == 2 and day == "29" for _, month, day in dates)
        days = _days([("2000" if leap else "2001", month, day) for _, month, day in dates], first, name)
        return Times(_continued(ns + days[places], (365 + leap) * DAY, lines, name))
    if "open" in part:
        ns = _in_some_order(list(dates), first, name, ns, np.array(places), part["open"] == ".")
        return Times(ns, "", not seconds)
    ns += _days(list(dates), first, name)[places]
    return Times(ns, _text(int(ns.min())) + ("" if None in zones else " UTC"), not seconds)


def _text(ns: int) -> str:
    return str(np.datetime64(ns // NS, "s")).replace("T", " ")


def _clock(part: dict[str, str]) -> int | None:
    hour, minute, second = int(part["hour"]), int(part["minute"]), int(part["second"] or 0)
    if part["half"] and hour <= 12:
        hour = hour % 12 + (12 if part["half"][0] in "Pp" else 0)
    if hour > 23 or minute > 59 or second > 60:
        return None
    fraction = part["fraction"] if part["second"] else None  # "10:00,200" is followed by a number
    return ((hour * 60 + minute) * 60 + second) * NS + (int(fraction[:9].ljust(9, "0")) if fraction else 0)


def _offset(zone: str | None) -> int:
    """A time zone such as +01:00 or CET in ns."""
    found = re.search(r"([+-])(\d\d?):?(\d\d)?", zone or "")
    if found is None:
        return ZONES[(zone or "Z").strip()] * HOUR
    return int(found[1] + "1") * (int(found[2]) * 60 + int(found[3] or 0)) * 60 * NS


def _month(text: str | None) -> int:
    return int(str(text)) if str(text).isdigit() else MONTHS.index(str(text)[:3].lower()) + 1


def _days(dates: Sequence[Sequence[str | None]], first: list[Cell], name: str) -> np.ndarray:
    """The midnights of (year, month, day)."""
    days = []
    for (year, month, day), (line, text) in zip(dates, first, strict=True):
        number = int(str(year))
        number += 0 if number >= 100 else 1900 if number >= 69 else 2000  # as POSIX does
        try:
            if number not in YEARS:
                raise ValueError(f"year must be in {YEARS[0]}..{YEARS[-1]}")
            date = datetime.date(number, _month(month), int(str(day)))
        except ValueError as error:
            raise ValueError(f"{name}: line {line}: {short(text)} is not a date: {error}") from None
        days.append((date - datetime.date(1970, 1, 1)).days)
    return np.array(days, np.int64) * DAY


def _in_some_order(
    dates: list[tuple[str | None, ...]],
    first: list[Cell],
    name: str,
    clocks: np.ndarray,
    places: np.ndarray,
    dotted: bool,
) -> np.ndarray:
    """Times with dates such as 01/02/26, in the only order that is valid, or that leaves no day empty."""
    orders = [dates]  # day first
    if not dotted:
        orders.append([(c, a, b) for c, b, a in dates])
    if all(len(str(c)) == 2 for c, _, _ in dates):
        orders.append([(a, b, c) for c, b, a in dates])
    readings: list[np.ndarray] = []
    errors = []
    for order in orders:
        try:
            times = clocks + _days(order, first, name)[places]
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
        line, text = first[1]
        raise ValueError(
            f"{name}: line {line}: the dates do not show whether {short(text)} begins with the day or with "
            "the month; write them as 2026-12-22"
        )
    return np.asarray(readings[0])


def _continued(times: np.ndarray, period: int, lines: Sequence[int], name: str) -> np.ndarray:
    """Times without a date or a year. A new one begins where that puts the lines in order."""
    steps, slack = np.diff(times), period // 24

    def rises(values: np.ndarray) -> bool:
        return bool((np.maximum.accumulate(values) - values).max() < slack)

    if rises(times) or np.ptp(times) < period // 2:
        return times
    what = "date" if period == DAY else "year"
    for sign in (1, -1):  # oldest first, newest first
        turns = sign * ((sign * steps < -period // 2).astype(np.int64) - (sign * steps > period - slack))
        continued = times + np.concatenate([[0], np.cumsum(turns)]) * period
        if rises(sign * continued):
            if turns.any() and period == DAY:
                line = lines[int(np.flatnonzero(turns)[0]) + 1]
                warn(f"{name}: line {line}: the times have no date; midnight is taken to lie before it")
            return np.asarray(continued)
    line = lines[int(np.argmin(steps)) + 1]
    doubt(f"{name}: line {line}: the times have no {what} and are out of order; all get the same {what}")
    return times

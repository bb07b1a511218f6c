"""Read when requests arrived, from the time stamps of a log, so that a simulation repeats their bursts.

A time is a number (seconds, or an epoch in s, ms, us or ns), an ISO time, or that of a web server's or system
log. Logs often have whole seconds or milliseconds. Arrivals within one tick are then spread over it at
random, as a Poisson process would place them; bursts shorter than a tick are lost, and a warning says so.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Iterator, Mapping
from typing import Any, NamedTuple

import numpy as np

from distlab._base import tables, units
from distlab._base.checks import short, warn
from distlab._base.decimals import NUMBER
from distlab._base.files import LEGACY, open_text
from distlab._inputs.table import ROWS_MAX, Table

NS = 10**9
LOOKED_AT = 50  # lines in which the form of the times is recognised
TICKS = ((NS, "seconds"), (10**6, "milliseconds"))
EPOCHS = ((1e17, 1), (1e14, 10**3), (1e11, 10**6))  # from this size on: nanoseconds of one unit
MONTHS = {
    name: f"{k:02}"
    for k, name in enumerate(
        ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"], 1
    )
}
ZONE = r"(?:\s?(Z|[+-]\d\d:?\d\d)(?!\d))?"


class Form(NamedTuple):
    """A way to write times: a pattern, and its groups as an ISO time and a time zone."""

    pattern: re.Pattern[str]
    iso: Callable[..., tuple[str, str | None]]


FORMS = (
    Form(  # 2026-12-22T05:12:00.123Z
        re.compile(rf"(\d{{4}}-\d\d-\d\d)[T ](\d\d:\d\d:\d\d)(?:[.,](\d{{1,9}}))?{ZONE}"),
        lambda m: (f"{m[1]}T{m[2]}.{m[3] or 0}", m[4]),
    ),
    Form(  # 22/Dec/2026:05:12:00 +0000
        re.compile(rf"(\d\d)/([A-Z][a-z]{{2}})/(\d{{4}}):(\d\d:\d\d:\d\d)(?:[.,](\d{{1,9}}))?{ZONE}"),
        lambda m: (f"{m[3]}-{MONTHS.get(m[2], '00')}-{m[1]}T{m[4]}.{m[5] or 0}", m[6]),
    ),
    Form(  # Dec 22 05:12:00, without a year
        re.compile(r"([A-Z][a-z]{2}) +(\d{1,2}) (\d\d:\d\d:\d\d)(?:[.,](\d{1,9}))?"),
        lambda m: (f"2000-{MONTHS.get(m[1], '00')}-{int(m[2]):02}T{m[3]}.{m[4] or 0}", None),
    ),
    Form(  # 05:12:00.123, without a day
        re.compile(r"(?<![\d:])(\d\d:\d\d:\d\d)(?:[.,](\d{1,9}))?(?![\d:])"),
        lambda m: (f"2000-01-01T{m[1]}.{m[2] or 0}", None),
    ),
)


def arrivals(
    source: object,
    column: str | int | None = None,
    *,
    unit: str | None = None,
    where: Mapping[str, object] | None = None,
) -> dict[str, Any]:
    """Use the time stamps of a log or an array as the arrivals of a model, with their bursts.

    Parameters
    ----------
    source : path, text, open file, or array of numbers or dates
        A log with a time in each line, or a table such as CSV.
    column : str or int, optional
        The column of a table that has the times. Without it, the first time in each line is read.
    unit : str, optional
        Unit of times that are plain numbers, such as "ms". By default seconds, and for times since 1970 the
        unit that fits their size.
    where : dict, optional
        Reads only the rows of a table with these values in other columns, such as ``{"status": 200}``.

    Returns
    -------
    dict
        The parameters ``arrival_times`` and ``arrival_rate`` (the mean rate) of models with a workload.
        Pass it with ``**``, or as ``arrival_times``; then an ``arrival_rate`` of your own replaces its rate.

    Examples
    --------
    >>> mine = dl.arrivals("access.log")
    >>> dl.sweep("queueing.station", servers=[4, 5, 6], service="20ms", **mine)
    >>> dl.run("queueing.station", **mine | {"arrival_rate": 2 * mine["arrival_rate"]})
    """
    if unit is not None and unit not in units._TIME:
        raise ValueError(f"unit must be one of {', '.join(units._TIME)}, not {short(unit)}")
    if where is not None and column is None:
        raise ValueError("arrivals: where needs a table: name the column with the times")
    name = "arrivals"
    if isinstance(source, (str, bytes)) or hasattr(source, "read") or hasattr(source, "__fspath__"):
        with open_text(source, LEGACY) as (stream, path):
            name = path or name
            lines = _column(stream, name, column, where) if column is not None else enumerate(stream, 1)
            times = _times(lines, name, unit)
    else:
        times = _of_array(source, unit)
    if not 2 <= times.size <= ROWS_MAX:
        raise ValueError(f"{name}: 2 to {ROWS_MAX} times are needed, not {times.size}")
    if times.min() == times.max():
        raise ValueError(f"{name}: all times are equal")
    times = _spread(np.sort(times), name)
    span = float(times[-1]) / NS
    table = Table({"time": times / NS}, times.size, None)  # type: ignore[dict-item]
    return {"arrival_times": table, "arrival_rate": (times.size - 1) / span}


def _column(
    stream: Iterable[str], name: str, column: str | int, where: Mapping[str, object] | None
) -> Iterator[tuple[int, str]]:
    return tables.TableReader(stream, name, column, None).cells(where)


def _of_array(source: object, unit: str | None) -> np.ndarray:
    """Times of an array in ns."""
    array = np.asarray(source.to_numpy() if hasattr(source, "to_numpy") else source)
    if array.dtype.kind == "O":
        array = np.array([np.datetime64(t.replace(tzinfo=None) - (t.utcoffset() or t - t))
                          if hasattr(t, "utcoffset") else t for t in array.tolist()])  # fmt: skip
    if array.dtype.kind == "U":
        return _times(enumerate(array.tolist(), 1), "arrivals", unit)
    if array.ndim != 1 or array.dtype.kind not in "fiuMm":
        raise TypeError(
            f"arrivals: the times must be a path or an array of numbers or dates, not {short(source)}"
        )
    if array.dtype.kind in "Mm":
        return array.astype(f"{array.dtype.kind}8[ns]").astype(np.int64)
    if not np.isfinite(array).all():
        raise ValueError("arrivals: the times must be finite numbers")
    return _whole(array, unit)


def _whole(numbers: np.ndarray, unit: str | None) -> np.ndarray:
    """Numbers in ns, relative to the first if they are fractions."""
    if unit is None:
        size = float(np.max(np.abs(numbers)))
        scale: float = next((one for least, one in EPOCHS if size >= least), NS)
    else:
        scale = units._TIME[unit] * NS
    if numbers.dtype.kind != "f":
        return np.asarray((numbers.astype(np.int64) - int(numbers.min())) * round(scale))
    return np.asarray(np.rint((numbers - numbers.min()) * scale), np.int64)


def _times(lines: Iterable[tuple[int, str]], name: str, unit: str | None) -> np.ndarray:
    """The time of each line in ns. Lines without one are skipped."""
    rows = [(line, text) for line, text in lines if text and not text.isspace()]
    head = [text for _, text in rows[:LOOKED_AT]]
    found = [sum(bool(form.pattern.search(text)) for text in head) for form in FORMS]
    numbers = sum(bool(NUMBER.match(text)) for text in head)
    if not head or max(*found, numbers) * 2 < len(head):
        line, text = rows[0] if rows else (1, "")
        raise ValueError(f"{name}: line {line}: there is no time in {short(text.strip())}")
    if unit is not None or numbers > max(found):
        texts = [match[1] for _, text in rows if (match := NUMBER.match(text))]
        whole = all(text.lstrip("+-").isdigit() for text in texts)
        times = _whole(np.array(texts, dtype=np.int64 if whole else np.float64), unit)
    else:
        form = FORMS[int(np.argmax(found))]
        times = _dates([match for _, text in rows if (match := form.pattern.search(text))], form, name)
    if len(rows) > times.size:
        lacking = len(rows) - times.size
        warn(f"{name}: {lacking} of {len(rows)} lines have no time and are skipped")
    return times


def _dates(found: list[re.Match[str]], form: Form, name: str) -> np.ndarray:
    pairs = [form.iso(match) for match in found]
    try:
        times = np.array([iso for iso, _ in pairs], "datetime64[ns]").astype(np.int64)
    except ValueError as error:
        raise ValueError(f"{name}: {error}") from None
    zones = {zone: _offset(zone) for zone in {zone for _, zone in pairs}}
    return times - np.array([zones[zone] for _, zone in pairs], np.int64) if any(zones.values()) else times


def _offset(zone: str | None) -> int:
    """A time zone such as +01:00 in ns."""
    if zone in (None, "Z"):
        return 0
    digits = str(zone)[1:].replace(":", "")
    return (-1 if str(zone)[0] == "-" else 1) * (int(digits[:2]) * 60 + int(digits[2:])) * 60 * NS


def _spread(times: np.ndarray, name: str) -> np.ndarray:
    """Times from 0 on; those that a coarse clock made equal are spread over its tick."""
    times = times - times[0]
    if (np.diff(times) > 0).all():
        return times
    tick, words = next(((t, w) for t, w in TICKS if not (times % t).any()), (0, ""))
    if not tick:
        return times
    warn(
        f"{name}: the times are whole {words}; arrivals within one are spread over it at random, so shorter "
        "bursts are lost"
    )
    spread = np.sort(times + np.random.default_rng(1).integers(0, tick, times.size))
    return np.asarray(spread - spread[0])

"""Durations as each product reads them. Every reader returns seconds, and names the source of its grammar.

Text, whether from a file, a dict or the command line, must follow the product's grammar. A Python number
stands for the product's usual unit even where a file must name the unit, so that an axis can hold numbers.
Negative durations are refused, because no model has a meaning for them.
"""

from __future__ import annotations

import math
import numbers
import re
from collections.abc import Callable, Iterable
from fractions import Fraction

from distlab._base.checks import short
from distlab._real.product import unquoted_text

Reader = Callable[[object], float]
MS = Fraction(1, 1000)
SECOND, DAY = Fraction(1), Fraction(86_400)
SECONDS = {"ns": MS**3, "us": MS**2, "ms": MS, "s": SECOND, "m": 60 * SECOND, "h": 3600 * SECOND}
SECONDS |= {"d": DAY, "w": 7 * DAY, "M": 30 * DAY, "y": 365 * DAY}
INT_MAX, LONG_MAX = 2**31 - 1, 2**63 - 1
NANOSECONDS_MAX = LONG_MAX * SECONDS["ns"]
TEXT_MAX = 100  # characters; no duration is longer, and longer numbers would be slow to convert
DECIMAL = r"(?:\d+\.?\d*|\.\d+)"
FLOAT = rf"{DECIMAL}(?:[eE][-+]?\d{{1,3}})?"
C_INTEGER = r"0[xX][\da-fA-F]+|0[0-7]*|[1-9]\d*"  # hexadecimal, octal or decimal
HAPROXY = r"(\d+)(?:(us|ms|s|m|h|d)(\S*))?"  # a number, its unit, and a rest that HAProxy ignores
HOCON_UNITS = {
    "ns": "ns nano nanos nanosecond nanoseconds",
    "us": "us micro micros microsecond microseconds",
    "ms": "ms milli millis millisecond milliseconds",
    "s": "s second seconds",
    "m": "m minute minutes",
    "h": "h hour hours",
    "d": "d day days",
}


def _text_of(value: object, unit: str = "") -> str:
    """Return a value as a file would have it. A Python number is followed by `unit`."""
    if isinstance(value, bool) or not isinstance(value, numbers.Real):
        return unquoted_text(value)
    if isinstance(value, numbers.Integral):
        return f"{value}{unit}"
    return f"{float(value):.9f}".rstrip("0").rstrip(".") + unit


def _match(pattern: str, value: object, expected: str, unit: str = "") -> re.Match[str]:
    """Match a whole value, or raise ValueError with what is `expected`. `unit` is that of a Python number."""
    text = _text_of(value, unit)
    if len(text) > TEXT_MAX or not (match := re.fullmatch(pattern, text, re.ASCII)):
        raise ValueError(f"expected {expected}, not {short(value)}")
    return match


def _within(seconds: Fraction | int, value: object, longest: Fraction, shortest: Fraction | int = 0) -> float:
    if not shortest <= seconds <= longest:
        limit = f"at least {shortest / MS} ms" if seconds < shortest else f"at most {longest // MS} ms"
        raise ValueError(f"expected {limit}, not {short(value)}")
    return float(seconds)


def _add_up(amounts: Iterable[str | None], units: Iterable[str]) -> Fraction:
    """Return the sum of amounts in their units. An amount that is None or empty counts as 0."""
    pairs = zip(amounts, units, strict=True)
    return Fraction(sum(Fraction(amount or 0) * SECONDS[unit] for amount, unit in pairs))


def _c_integer(text: str) -> int:
    return int(text, 16 if text.lower().startswith("0x") else 8 if text.startswith("0") else 10)


def whole(unit: str, low: int = 0, high: int = INT_MAX) -> Callable[[object], int]:
    """A reader of a plain integer, which it returns unchanged. `unit` is for messages, such as "seconds".

    This is how Java's Integer.parseInt, Redis's commands and RabbitMQ's `rabbit.schema` read their times.
    """

    def read(value: object) -> int:
        expected = f"a whole number of {unit} from {low} to {high}, without a unit"
        amount = int(_match(r"[-+]?\d+", value, expected)[0])
        if not low <= amount <= high:
            raise ValueError(f"expected {expected}, not {short(value)}")
        return amount

    return read


def milliseconds(low: int = 0, high: int = INT_MAX) -> Reader:
    """A reader of a plain integer of milliseconds."""
    return lambda value: whole("milliseconds", low, high)(value) / 1000


def go(value: object) -> float:
    """Read a duration as Go's time.ParseDuration does (src/time/format.go)."""
    part = rf"({DECIMAL})(ns|[uµμ]s|ms|s|m|h)"
    expected = 'a duration of Go such as "300ms" or "1m30s", with units from ns, us, ms, s, m and h'
    text = _match(rf"\+?(?:0|(?:{part})++)", value, expected, "s")[0]
    parts = re.findall(part, re.sub("[µμ]", "u", text))
    return _within(
        _add_up([amount for amount, _ in parts], [unit for _, unit in parts]), value, NANOSECONDS_MAX
    )


def go_milliseconds(value: object) -> float:
    """Read milliseconds as Go's flag.UintVar does (src/flag/flag.go), which also knows 0x and octal."""
    text = _match(C_INTEGER, value, "a whole number of milliseconds, without a unit")[0]
    return _within(_c_integer(text) * MS, value, NANOSECONDS_MAX)


def protobuf(value: object) -> float:
    """Read a duration of protobuf's JSON as grpc-go does (internal/serviceconfig/duration.go)."""
    expected = 'seconds such as "0.5s" or "30s": the only unit is s, and there are at most nine decimals'
    amount = _match(r"\+?(\d+(?:\.\d{0,9})?|\.\d{1,9})s", value, expected, "s")[1]
    return _within(Fraction(amount), value, Fraction(315_576_000_000))


def hocon(value: object) -> float:
    """Read a duration as Typesafe Config does (`parseDuration` in SimpleConfig.java)."""
    units = {name: unit for unit, names in HOCON_UNITS.items() for name in names.split()}
    expected = 'a duration of HOCON such as "3 seconds" or "500ms": one number, and one unit in lower case'
    amount, name = _match(rf"\+?({FLOAT})\s*({'|'.join(units)})?", value, expected).groups("ms")
    return _within(_add_up([amount], [units[name]]), value, NANOSECONDS_MAX)


def spring(value: object) -> float:
    """Read a duration as Spring Boot does (DurationStyle.java), which leaves ISO 8601 to Duration.parse."""
    expected = (
        'a duration of Spring such as "500ms", "2m" or "PT0.5S": a whole number with ns, us, ms, s, m, h '
        "or d, or ISO 8601"
    )
    simple = r"(\d+)(ns|us|ms|s|m|h|d)?"
    iso = r"P(?=.)(?:(\d+)D)?(?:T(?=.)(?:(\d+)H)?(?:(\d+)M)?(?:(\d+(?:[.,]\d{0,9})?)S)?)?"
    amount, unit, *parts = _match(rf"(?i)\+?(?:{simple}|{iso})", value, expected).groups("")
    amounts = [amount, *(part.replace(",", ".") for part in parts)]
    return _within(_add_up(amounts, [unit.lower() or "ms", *"dhms"]), value, Fraction(LONG_MAX))


def cassandra(milliseconds_max: int) -> Reader:
    """A reader for those durations of cassandra.yaml whose smallest unit is ms (DurationSpec.java)."""

    def read(value: object) -> float:
        expected = 'a whole number with ms, s, m, h or d, such as "2000ms"'
        amount, unit = _match(r"(\d+)(ms|s|m|h|d)", value, expected, "ms").groups()
        return _within(_add_up([amount], [unit]), value, (milliseconds_max - 1) * MS)

    return read


def postgresql(low: int = 0, high: int = INT_MAX) -> Reader:
    """A reader for PostgreSQL's settings of `low` to `high` ms (`parse_int` in utils/misc/guc.c)."""
    steps = {"d": "h", "h": "m", "m": "s", "s": "ms", "ms": "us"}  # each unit and the next smaller one

    def read(value: object) -> float:
        expected = 'a number with us, ms, s, min, h or d, such as "200ms", or a number of milliseconds'
        fraction = rf"(?=(?:{C_INTEGER})?[.eE]){FLOAT}"  # tried only where an integer ends at . or e
        pattern = rf"\+?(?:({C_INTEGER})|({fraction}))\s*(us|ms|s|min|h|d)?"
        integer, decimal, name = _match(pattern, value, expected).groups("")
        unit = name.replace("min", "m")
        seconds = Fraction(decimal or _c_integer(integer)) * SECONDS[unit or "ms"]
        if unit in steps:  # a fraction is first rounded to the next smaller unit
            seconds = round(seconds / SECONDS[steps[unit]]) * SECONDS[steps[unit]]
        return _within(round(seconds / MS) * MS, value, high * MS, low * MS)

    return read


def mysql(low: int) -> Callable[[object], int]:
    """A reader of seconds for my.cnf, where M is mega and not minutes (`eval_num_suffix` in my_getopt.c)."""

    def read(value: object) -> int:
        expected = "a whole number of seconds, without a unit"
        amount, suffix = _match(r"\+?(\d+)([kmgKMG])?", value, expected).groups("")
        seconds: int = int(amount) * 1024 ** ["", "K", "M", "G"].index(suffix.upper())
        if seconds < low:
            raise ValueError(f"expected at least {low} s, not {short(value)}")
        return seconds

    return read


def haproxy(value: object) -> float:
    """Read a duration as HAProxy does (`parse_time_err` in src/tools.c), rounded up to milliseconds."""
    expected = 'a whole number with us, ms, s, m, h or d, such as "1500ms", or a number of milliseconds'
    amount, unit, _ = _match(HAPROXY, value, expected).groups("ms")
    return _within(math.ceil(_add_up([amount], [unit]) / MS) * MS, value, INT_MAX * MS)


def nginx(*units: str) -> Reader:
    """A reader for nginx (`ngx_parse_time` in src/core/ngx_parse.c). The directive decides the `units`."""
    # The "m" of minutes is never the start of "ms".
    parts = "".join(rf"(?:(\d*){'m(?!s)' if unit == 'm' else unit} *)?" for unit in units)
    expected = f'whole numbers with {", ".join(units)} in this order, such as "10s" or "1m30s"'

    def read(value: object) -> float:
        amounts = _match(rf"(?=.*\d){parts}(\d*)", value, expected).groups()
        return _within(_add_up(amounts, [*units, "s"]), value, LONG_MAX * MS)

    return read


def prometheus(value: object) -> float:
    """Read a duration as Prometheus does (`ParseDuration` in model/time.go of prometheus/common)."""
    units = ("y", "w", "d", "h", "m", "s", "ms")
    parts = "".join(rf"(?:(\d+){unit})?" for unit in units)
    amounts = _match(rf"0|(?=.){parts}", value, 'a duration such as "15s", "5m" or "1h30m"').groups()
    return _within(_add_up(amounts, units), value, NANOSECONDS_MAX)

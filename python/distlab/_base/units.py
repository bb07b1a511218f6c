"""Format values, units and names for display.

All values inside distlab are in SI units. Only this module converts them for axes, tables and pages, using
the `unit` and `display` of a field or column.
"""

from __future__ import annotations

import math
import re
from collections.abc import Callable, Iterable, Mapping
from typing import Any, TypeVar

Described = TypeVar("Described", bound=dict[str, Any])  # a field or a column

TIME_UNITS = {"ns": 1e-9, "us": 1e-6, "ms": 1e-3, "s": 1.0, "min": 60.0, "h": 3600.0, "d": 86400.0}
SIZE_UNITS = {
    "byte": 1.0,
    "B": 1.0,
    "kB": 1e3,
    "MB": 1e6,
    "GB": 1e9,
    "TB": 1e12,
    "KiB": 1024.0,
    "MiB": 1024.0**2,
    "GiB": 1024.0**3,
    "TiB": 1024.0**4,
}
_PLAIN = {"%": 0.01, "ppm": 1e-6, "k": 1e3, "M": 1e6, "G": 1e9}
_SPELLED = {"us": "µs"}
_ACRONYMS = {
    "cas", "cpu", "hlc", "id", "io", "lfu", "lru", "mss", "mttdl", "mttf", "mttr", "mtu", "rps", "rtt", "scv",
    "slo", "ttl", "fifo", "lifo", "ps", "ssi", "occ", "ntp", "aimd", "iblt", "rga", "pct", "pn", "ewma",
}  # fmt: skip
_PROPER = {
    "ben_or": "Ben-Or", "bloom": "Bloom", "go_back_n": "Go-Back-N", "lamport": "Lamport", "merkle": "Merkle",
    "hirschberg_sinclair": "Hirschberg–Sinclair", "or_set": "OR-Set", "paxos": "Paxos", "poisson": "Poisson",
    "s3_fifo": "S3-FIFO",
}  # fmt: skip
_QUANTITY = {"s": "Time", "1/s": "Rate", "byte": "Size", "byte/s": "Throughput"}
_LADDERS = {
    "s": ("ns", "us", "ms", "s", "min", "h", "d"),
    "byte": ("byte", "kB", "MB", "GB", "TB"),
    "byte/s": ("byte/s", "kB/s", "MB/s", "GB/s", "TB/s"),
}
_LABEL_MAX = 70  # characters of a description on an axis
_NEARLY_CENTRED = 1.25  # one side of an interval over the other, up to which "±" describes both
_SMALL_NUMBERS = 9999.5  # above, thousands are set apart
_TINY_NUMBERS = 0.001  # below, a time is printed in a smaller unit
_LARGEST_OVER_TYPICAL = 100  # the unit of a column suits a time of at least its largest divided by this


def _in_si(name: str) -> float | None:
    """The size of one `name` in SI units, or None if the unit is unknown."""
    for table in (TIME_UNITS, SIZE_UNITS, _PLAIN):
        if name in table:
            return table[name]
    top, slash, bottom = name.partition("/")
    if not slash or bottom not in TIME_UNITS:
        return None
    above = 1.0 if top in ("", "1") else _in_si(top)
    return None if above is None else above / TIME_UNITS[bottom]


def factor(unit: str | None, display: str | None) -> float:
    """The factor that converts an SI value to its display unit."""
    if not display or display == unit:
        return 1.0
    shown = _in_si(display)
    base = 1.0 if unit is None else _in_si(unit)
    if unit == "ppm":
        base = 1e-6
    return 1.0 if shown is None or base is None else base / shown


def unit_text(unit: str | None, display: str | None = None) -> str:
    """The unit as written after a number; empty for a plain number."""
    name = display or unit or ""
    return _SPELLED.get(name, name)


def field_factor(field: Mapping[str, Any]) -> float:
    """The factor of a field or column from SI to its display unit."""
    return factor(field.get("unit"), field.get("display"))


def field_unit(field: Mapping[str, Any]) -> str:
    """The display unit of a field or column."""
    return unit_text(field.get("unit"), field.get("display"))


def quantity_name(unit: str | None) -> str:
    """The quantity measured in this unit, as the label of an axis shared by several metrics."""
    return _QUANTITY.get(unit or "", "Value")


def words(name: str) -> str:
    """`arrival_rate` as words: "arrival rate"; acronyms are in capitals."""
    return _PROPER.get(name) or " ".join(map(_word, name.split("_")))


def _word(word: str) -> str:
    if word in _ACRONYMS:
        return word.upper()
    return word[:-1].upper() + "s" if word[:-1] in _ACRONYMS and word[-1] == "s" else _PROPER.get(word, word)


def title(name: str) -> str:
    """`arrival_rate` as a heading: "Arrival rate". `db.workers` is "db: Workers"."""
    part, key = _part_and_key(name)
    text = words(key)
    return part + text[:1].upper() + text[1:]


def _part_and_key(name: str) -> tuple[str, str]:
    """A name with dots as a prefix and a plain name: ("db: ", "mean_service") for `db.service.mean`."""
    row, dot, key = name.removesuffix(".mean").rpartition(".")
    is_named = dot and row != "model"  # a test bed has one design, so its parameter needs no mention
    return f"{row}: " if is_named else "", f"mean_{key}" if name.endswith(".mean") else key


def base_and_part(column: Mapping[str, Any]) -> tuple[str, str]:
    """The metric of a column and the part it shows: ("latency", "p99.9"), ("wait", "").

    A scalar metric whose name ends in a part (`latency_p99` of a closed form) is split in the same way.
    """
    name = str(column["name"])
    metric = str(column.get("metric") or name)
    if metric != name and name.startswith(metric + "_"):
        base, part = metric, name[len(metric) + 1 :]
    else:
        found = re.fullmatch(r"(\w+?)_(p\d\d+|mean|max)", name)
        base, part = found.groups() if found else (name, "")
    if part[:1] == "p" and part[1:].isdigit():
        part = f"p{part[1:3]}.{part[3:]}" if len(part) > 3 else part
    return base, {"se": "standard error"}.get(part, words(part))


def part_text(column: Mapping[str, Any]) -> str:
    """The part of a metric that a column shows: "mean", "p99", "p99.9" or "max"; empty for a scalar."""
    return base_and_part(column)[1]


def split_label(label: str | None) -> tuple[str, str]:
    """The words of a label, and what stands in parentheses at its end: ("Lost", "%")."""
    found = re.fullmatch(r"(.*?)\s*\(([^()]*)\)", label or "", re.DOTALL)
    return (found[1], found[2]) if found else (label or "", "")


def is_share(field: Mapping[str, Any]) -> bool:
    """Whether a field or column is a fraction that people read in per cent; see `label` in dlab_field."""
    if field.get("unit") or field.get("display") or field.get("choices"):
        return False
    if "share" in field:
        return bool(field["share"])
    if scale := split_label(field.get("label"))[1]:
        return scale == "%"
    low, high = field.get("min"), field.get("max")
    is_fraction = field.get("type") in ("double", "ratio", "estimate", "histogram")
    return is_fraction and low is not None and high is not None and 0 <= low < high <= 1


def in_percent(field: Described) -> Described:
    """A share with the display unit %; any other field or column as it is."""
    return type(field)({**field, "display": "%"}) if is_share(field) else field


def in_sentence(heading: str) -> str:
    """A heading within a sentence: "arrival rate", but "CPU limit" and "Web: Workers"."""
    first = heading.partition(" ")[0]
    return heading[0].lower() + heading[1:] if first[1:].islower() and first[-1] != ":" else heading


def column_title(column: Mapping[str, Any]) -> str:
    """A column as a heading: "Latency p99", "Mean latency", "Time without a leader"."""
    prefix, key = _part_and_key(str(column["name"]))
    if prefix:
        return prefix + column_title({**column, "name": key})
    (base, part), label = base_and_part(column), split_label(column.get("label"))[0]
    if label and column.get("part", "whole") == "whole":
        return label
    whole = label or title(base)
    if part == "mean":
        return f"Mean {in_sentence(whole)}"
    if part == "max":
        return f"Maximum {in_sentence(whole)}"
    return f"{whole}{',' if ' ' in whole else ''} {part}" if part else whole


def field_title(field: Mapping[str, Any]) -> str:
    """A parameter as a heading: "Points per server". A bare name such as `t` follows its description."""
    name = str(field["name"])
    if policy := field.get("policy"):  # db.retry.credit is "db: Credit of Bucket"
        place, _, key = name.replace(".model.", ".").rpartition(".")
        own = split_label(field.get("label"))[0] or (title(key) if len(key) > 2 else key)
        return f"{_part_and_key(place)[0]}{own} of {policy}"
    if label := split_label(field.get("label"))[0]:
        return _part_and_key(name)[0] + (f"Mean {in_sentence(label)}" if name.endswith(".mean") else label)
    if len(name) > 2 or name in _ACRONYMS:
        return title(name)
    meaning = re.split(r"[.:;,] |\.$| \(", str(field.get("doc") or ""))[0].replace("`", "")
    return f"{meaning}, {name}" if 0 < len(meaning) <= _LABEL_MAX and meaning != name else name


def label_unit(field: Mapping[str, Any]) -> str:
    """The unit in a label. A share has none until it is `in_percent`."""
    scale = split_label(field.get("label"))[1]
    return field_unit(field) or ("" if scale == "%" else scale)


def with_unit(text: str, unit: str) -> str:
    """A heading with its unit: "Arrival rate (1/s)"."""
    return f"{text} ({unit})" if unit else text


def axis_label(field: Mapping[str, Any]) -> str:
    """The axis label of a parameter: "Arrival rate (1/s)"."""
    return with_unit(field_title(field), label_unit(field))


def fitting_display(field: Mapping[str, Any], size: float) -> str | None:
    """The display unit for times or bytes of about this size (SI): the field's own if the number is handy."""
    own, ladder = field.get("display"), _LADDERS.get(field.get("unit") or "")
    if ladder is None or not 0 < size < math.inf or 0.1 <= size * field_factor(field) < _SMALL_NUMBERS:
        return own
    return next((name for name in reversed(ladder) if size * factor(field["unit"], name) >= 2), ladder[0])


def fit_time(field: Described, values: Iterable[float]) -> Described:
    """A field or column with the display unit in which to print these values (SI) together.

    A time keeps its own unit unless the numbers would be unwieldy. Any other quantity always keeps it.
    """
    if field.get("unit") != "s":
        return field
    sizes = sorted(abs(value) for value in values if 0 < abs(value) < math.inf)
    if not sizes:
        return field
    typical = max(sizes[len(sizes) // 2], sizes[-1] / _LARGEST_OVER_TYPICAL)
    is_rounding_error = typical < TIME_UNITS["ns"]
    if is_rounding_error or _TINY_NUMBERS <= typical * field_factor(field) < _SMALL_NUMBERS:
        return field
    return type(field)({**field, "display": fitting_display(field, typical)})


def _fit_one_time(field: Mapping[str, Any], value: float) -> Mapping[str, Any]:
    """Like `fit_time` for one value, but a parameter changes its unit only if the number stays round."""
    if field.get("unit") != "s":
        return field
    fitted = fit_time(dict(field), [value])
    shown = value * field_factor(fitted)
    is_result = "metric" in field
    return fitted if is_result or math.isclose(shown, float(f"{shown:.3g}")) else field


def column_label(column: Mapping[str, Any]) -> str:
    """The axis label of a column: "Latency p99 (ms)"."""
    return with_unit(column_title(column), label_unit(column))


def number(value: float, digits: int = 4) -> str:
    """A number rounded for display: 0.0123, 12.3, 12 340, 1.2e9; "∞" for infinity and "–" for NaN."""
    value = float(value)
    if math.isnan(value):
        return "–"
    if math.isinf(value):
        return "∞" if value > 0 else "−∞"
    if value == 0:
        return "0"
    size = abs(value)
    if size >= 1e9 or size < 1e-4:
        mantissa, _, power = f"{value:.{digits - 1}e}".partition("e")
        mantissa = mantissa.rstrip("0").rstrip(".") if "." in mantissa else mantissa
        return f"{mantissa}e{int(power)}"
    places = max(0, digits - 1 - math.floor(math.log10(size)))
    text = f"{value:.{places}f}"
    if "." in text:
        text = text.rstrip("0").rstrip(".")
    return _thousands(text)


def _share_digits(value: float, digits: int) -> int:
    """Enough digits to tell a share near 1 from 1: 0.9999901, not 1."""
    missing = 1 - value
    return max(digits, 1 + math.ceil(-math.log10(missing))) if 1e-12 < missing < 0.001 else digits


def _thousands(text: str) -> str:
    """Separate the thousands of a long number with a thin space."""
    whole, dot, rest = text.partition(".")
    if abs(float(whole or "0")) > _SMALL_NUMBERS:
        whole = f"{int(whole):,}".replace(",", "\u202f")
    return whole + dot + rest


def with_error(value: float, half: float) -> str:
    """A value and the half-width of its interval, rounded to the same digit: "12.34 ± 0.56"."""
    if not (math.isfinite(value) and math.isfinite(half)) or half < 0:
        return number(value)
    if half <= 1e-12 * abs(value):  # 0, but for rounding
        return f"{number(value)} ± 0"
    places = 1 - math.floor(math.log10(half))
    if max(half, abs(value)) >= 1e9 or max(half, abs(value)) < 1e-4:
        power = math.floor(math.log10(max(half, abs(value))))
        return f"({with_error(value / 10.0**power, half / 10.0**power)})e{power}"
    if places <= 0:
        step = 10.0**-places
        pair = (f"{round(v / step) * step:.0f}" for v in (value, half))
        return " ± ".join(map(_thousands, pair))
    return f"{_thousands(f'{value:.{places}f}')} ± {half:.{places}f}"


def margin(value: float, low: float, high: float) -> float:
    """The longer side of an interval, so that "±" never claims more than the limits do."""
    return max(high - value, value - low)


def is_centred(value: float, low: float, high: float) -> bool:
    """Whether "±" describes an interval: its sides are about equally long, or there is no interval."""
    if not (high - low > 1e-12 * abs(value)):
        return True
    longer, shorter = margin(value, low, high), min(high - value, value - low)
    if longer - shorter <= 1e-6 * shorter:
        return True
    reaches_zero = abs(value) <= longer and not low < 0 < high  # although the interval does not
    return longer <= _NEARLY_CENTRED * shorter < math.inf and not reaches_zero


def limits_text(value: float, low: float, high: float, write: Callable[[float], str]) -> str:
    """Limits in words: "39 to 47", "at least 47", "at most 0.14" or "no upper limit"."""
    if math.isinf(low) and math.isinf(high):
        return "no limits"
    if math.isinf(high):
        return "no upper limit" if low == value or low == 0 else f"at least {write(low)}"
    if math.isinf(low):
        return "no lower limit" if high == value else f"at most {write(high)}"
    return f"at most {write(high)}" if low == value == 0 else f"{write(low)} to {write(high)}"


def _limit_digits(value: float, low: float, high: float) -> int:
    """Enough digits to tell the limits from each other, or the only one from the value."""
    ends = [v for v in (low, value, high) if math.isfinite(v)]
    width = max(ends) - min(ends)
    return 3 + max(0, math.floor(math.log10(max(map(abs, ends)) / width))) if width > 0 else 4


def with_interval(value: float, low: float, high: float) -> str:
    """A value and its interval: "12.34 ± 0.56", "41.2 (39.1 to 47)", "86.2 (at least 47)"; "3" if exact."""
    if not (math.isfinite(value) and high - low > 1e-12 * abs(value)):
        return number(value, _share_digits(value, 4))
    if is_centred(value, low, high):
        return with_error(value, margin(value, low, high))
    digits = _limit_digits(value, low, high)

    def write(v: float) -> str:
        return number(v, _share_digits(v, digits))

    return f"{write(value)} ({limits_text(value, low, high, write)})"


def interval_text(value: float, low: float, high: float, field: Mapping[str, Any]) -> str:
    """The same for SI values of a column, with units: "12.34 ms ± 0.56 ms"."""
    text = value_text(value, field)
    if not (math.isfinite(value) and high - low > 1e-12 * abs(value)):
        return text
    fitted = fit_time(dict(field), [value] if value else [low, high])

    def write(amount: float, digits: int) -> str:
        return joined(value_text(amount, fitted, digits, unit=False), field_unit(fitted))

    if is_centred(value, low, high):
        return f"{write(value, 4)} ± {write(margin(value, low, high), 2)}"
    digits = _limit_digits(value, low, high)
    limits = limits_text(value, low, high, lambda limit: write(limit, digits))
    return f"{write(value, max(digits, 4))} ({limits})"


def quantity(value: float, unit: str | None, display: str | None = None, digits: int = 4) -> str:
    """A value converted to its display unit: "12.3 ms"."""
    return joined(number(value * factor(unit, display), digits), unit_text(unit, display))


def joined(text: str, unit: str) -> str:
    """A number and its unit: "12 ms", "90/s"."""
    if unit.startswith("1/"):
        return text + unit[1:]
    return f"{text} {unit}" if unit else text


def without_digests(text: str) -> str:
    """Any text, such as a setup or the rows of a table, without the digests of the policies in it."""
    return re.sub(r"(?<=\w)@[0-9a-f]{8,}(?=\()", "", text)


UNDECIDED = ("unknown", "inconclusive", "untested")  # the words of a verdict that is neither yes nor no


def value_text(value: Any, field: Mapping[str, Any], digits: int = 4, unit: bool = True) -> str:
    """Any value of a parameter or column as text: "10 ms", "fifo", "off", "a | b".

    With `unit`, a time is in a unit that fits it. Without, it is in the display unit of `field`.
    """
    if value is None or (isinstance(value, float) and math.isnan(value) and field.get("optional")):
        return "none" if field.get("type") in ("table", "phrase") else "off"
    if type(value).__name__ in ("bool", "bool_"):
        return "true" if value else "false"
    if isinstance(value, str):
        if "@" in value and field.get("type") in ("phrase", "model"):
            value = without_digests(value)
        long = field.get("type") in ("phrase", "model") and len(value) > 120
        return value[:117] + "..." if long else value
    if isinstance(value, (list, tuple, set, frozenset)):
        return (
            " | ".join(map(str, sorted(value, key=str) if isinstance(value, set | frozenset) else value))
            or "none"
        )
    if getattr(getattr(value, "dtype", None), "names", None):
        rows = int(getattr(value, "size", 0))
        return f"table of {rows} row{'s' if rows != 1 else ''}"
    names = field.get("choices") if "metric" in field else None
    word = getattr(value, "word", None)  # a run's verdict knows whether its 0 means no or unknown
    if word and (names or word in UNDECIDED):
        return str(word)
    if names and value in range(len(names)):  # a metric is the number of its choice
        return str(names[int(value)])
    try:
        amount = float(value)
    except (TypeError, ValueError):
        return str(value)
    if unit:
        field = _fit_one_time(field, amount)
    if field.get("unit") is None:
        digits = _share_digits(amount, digits)
    return joined(number(amount * field_factor(field), digits), field_unit(field) if unit else "")

"""What a reader asks of a what-if: ``latency_p99 < 200ms``, ``wait <= 1.05 * base``, ``loss < base + 1%``.

Asked against the base, the interval is that of the paired difference (or ratio), which common random numbers
make narrow. The rule for the answer is in rule.py.
"""

from __future__ import annotations

import math
import re
from collections.abc import Collection, Sequence
from typing import NamedTuple, Protocol

from distlab import _core
from distlab._base import codes, units
from distlab._base.checks import naming, short, unknown
from distlab._base.descriptors import Column

# The name of a site, before a dot, may have spaces.
TEXT = re.compile(
    r"\s*(?:([^<>]+?)\s*:\s*)?((?:[\w-]+(?: \w[\w-]*)*\.)*[A-Za-z_][A-Za-z0-9_]*)\s*(<=|>=|<|>)\s*(\S.*?)\s*"
)
AGAINST = re.compile(r"(?:([0-9.eE+-]+)\s*\*\s*)?base(?:\s*([+-])\s*(.+))?")
SHAPE = 'an assert is "[VARIANT:] COLUMN < LIMIT"; the limit is a quantity, "1.05 * base" or "base + 5ms"'


class Assert(NamedTuple):
    """One question: which variant (None: every one), column, operator, what is compared with which limit."""

    text: str
    label: str | None
    column: str
    sign: str
    what: str  # "value", "difference" or "ratio"
    limit: float


@codes.with_verdict
class Answer(NamedTuple):
    """The answer for one variant; low and high are the interval of what was asked about (SI units)."""

    text: str
    variant: str
    column: str
    what: str
    value: float
    low: float
    high: float
    limit: float
    verdict: str


class HasColumns(Protocol):
    """A model, or a study with columns of its own."""

    def column(self, name: str) -> Column: ...


class Interval(Protocol):
    """An `Answer`, or the `Evidence` of a readiness gate."""

    @property
    def what(self) -> str: ...
    @property
    def value(self) -> float: ...
    @property
    def low(self) -> float: ...
    @property
    def high(self) -> float: ...


def parse(model: HasColumns, text: str, labels: Collection[str]) -> Assert:
    """Parse the text of an assert; `labels` are the variants that it may name."""
    found = TEXT.fullmatch(text) if isinstance(text, str) else None
    if not found:
        raise ValueError(f"{short(text)} cannot be read: {SHAPE}")
    label, name, sign, limit = found.groups()
    if label is not None and label not in labels:
        raise unknown(f"{short(text)}: variant", label, labels)
    with naming(repr(text)):
        column = model.column(name)
        codes.refuse_mean(column)
        against = AGAINST.fullmatch(limit)
        what, number = _against(model, text, column, against) if against else ("value", None)
        if number is None:
            number = _core.quantity(limit, column.unit)
    if not math.isfinite(number):
        raise ValueError(f"{text!r}: the limit must be finite")
    return Assert(" ".join(text.split()), label, column.name, sign, what, float(number))


def _against(model: HasColumns, text: str, column: Column, found: re.Match[str]) -> tuple[str, float]:
    factor, sign, more = found.groups()
    if factor is None or float(factor) == 1:
        return "difference", 0.0 if more is None else float(f"{sign}1") * _core.quantity(more, column.unit)
    if more is not None:
        raise ValueError(f"{text!r}: a factor and a sum at once: {SHAPE}")
    if not 0 < float(factor) < math.inf:
        raise ValueError(f"{text!r}: the factor must be positive")
    return "ratio", float(factor)


def position(asked: Assert, interval: Sequence[float]) -> str:
    """Whether all of (value, low, high) meets the limit ("holds"), none of it ("fails"), or a part."""
    value, low, high = interval
    if math.isinf(value) and not low < high:
        low = high = value
    if asked.sign in (">", ">="):
        low, high, limit = -high, -low, -asked.limit
    else:
        limit = asked.limit
    strict = asked.sign in ("<", ">")
    if math.isnan(low) or math.isnan(high):
        return "undecided"
    if high < limit or (high == limit and not strict):
        return "holds"
    return "fails" if low > limit or (low == limit and strict) else "undecided"


def interval_text(verdict: Interval, column: Column, runs: int = 0) -> str:
    """What a verdict rests on: "41.2 to 43.9 ms", or "0 in 20 runs" if it is about so many runs."""
    if math.isnan(verdict.value):
        return f"{runs} runs" if runs else "no value"
    column = units.fit_time(column, [verdict.value])
    scale, unit = units.field_factor(column), units.field_unit(column)
    more = {"value": "", "difference": " more than base", "ratio": " times base"}[verdict.what]
    if verdict.what == "ratio":
        scale, unit = 1, ""
    if runs or not verdict.low < verdict.high:
        text = units.number(verdict.value * scale, 4)
    else:
        ends = verdict.value, verdict.low, verdict.high
        text = units.limits_text(*ends, lambda v: units.number(v * scale, 4))
    if text.startswith("no "):
        return text
    text = units.joined(text, unit) + more
    if not runs:
        return text
    among = {"maximum": ", largest of", "minimum": ", smallest of"}.get(column.kind, " in")
    return f"{text}{among} {runs} run{'s' if runs != 1 else ''}"

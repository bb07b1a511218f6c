"""Derive other values for a default from its descriptor, each with a weight for how plausible it is.

A user who has not mentioned a mechanism most likely does not have it, so switching it off has the full
weight. Another variant or size comes next, and a mechanism that is off by default comes last.
"""

from __future__ import annotations

import math
import re
from collections.abc import Iterator
from typing import TYPE_CHECKING, NamedTuple

from distlab._inputs.distribution import Distribution

if TYPE_CHECKING:
    from distlab._base.descriptors import Field
    from distlab._studies.explain.defaults import Default

# The weights by which the effects of alternatives are multiplied for the ranking.
SWITCHED_OFF = 1.0
OTHER_VARIANT = 0.8
INSTANT = 0.7  # something takes no time at all, or never fails
DOUBLED = 0.6  # or halved
OTHER_SCALE = 0.5  # a time that is ten times as long or short
SWITCHED_ON = 0.25
# Further factors.
OF_DETAIL = 0.85  # the model counts the parameter neither among its essentials nor among its assumptions
OF_PRESET = 0.6  # a product's preset knows better than a model's default
FEW = 8  # a count up to this may well be 1 in the user's system
FAULT_GROUPS = ("Faults", "Failure", "Failures", "Pauses")
TIME_UNITS = (("d", 86400.0), ("h", 3600.0), ("min", 60.0), ("s", 1.0), ("ms", 1e-3), ("us", 1e-6))

Weighted = Iterator[tuple[object, float]]


class Alternative(NamedTuple):
    """Another value for a default, in the form in which a call takes it."""

    default: Default
    value: object
    weight: float
    factor: float  # its size as a multiple of the default's; NaN if either is no number


def format_time(seconds: float) -> str:
    """Write a time as a call takes it, such as "150ms"."""
    for unit, size in TIME_UNITS:
        count = seconds / size
        is_whole = count >= 2 and count == round(count)
        if count >= 1 and (is_whole or size <= 1):
            return f"{count:.6g}{unit}"
    return f"{seconds:.6g}s"


def as_argument(value: object, field: Field) -> object:
    """Return the value of a parameter in the form in which a user would type it."""
    if isinstance(value, Distribution):
        field = field | {"unit": None} if field.shape_only else field
        if value.kind == "constant":
            return as_argument(value.mean, field)
        if value.kind == "exponential":
            return f"exponential({as_argument(value.mean, field)})"
        return re.sub(r"\d+\.\d{4,}", lambda number: f"{float(number[0]):.3g}", str(value))
    if not isinstance(value, float) or not math.isfinite(value):
        return value
    if field.unit == "s" and value > 0 and not field.is_own:
        return format_time(value)
    return int(value) if value.is_integer() and abs(value) < 1e15 else float(f"{value:.6g}")


def _list_factors(field: Field) -> list[tuple[float, float]]:
    """Return the factors by which to scale a value, each with its weight."""
    factors = [(0.5, DOUBLED), (2.0, DOUBLED)]
    if field.unit == "s":
        factors += [(0.1, OTHER_SCALE), (10.0, OTHER_SCALE)]
    return factors


def _vary_distribution(field: Field, value: Distribution) -> Weighted:
    if value.kind == "constant":
        yield f"exponential({1 if field.shape_only else as_argument(value.mean, field)})", DOUBLED
    else:
        yield "constant(1)" if field.shape_only else float(f"{value.mean:.3g}"), OTHER_VARIANT
    if field.shape_only:
        return
    if field.min == 0:
        yield 0, INSTANT
    for factor, weight in _list_factors(field):
        yield value * factor, weight


def _vary_large_share(field: Field, value: float) -> Weighted:
    """Near 1, what matters is the rest: 0.99 becomes 0.98 and 0.995, and 1 if that is a typical value."""
    if value == 1:
        yield 0.9, SWITCHED_ON
    else:
        if field.high >= 1 and not field.is_own:  # the user's code might never end with 1
            yield 1, INSTANT
        yield from ((1 - (1 - value) * factor, DOUBLED) for factor in (0.5, 2))


def _is_off_at_zero(field: Field, value: float) -> bool:
    """Whether 0 takes a mechanism away. It does not for a size, a factor of 1, or a limit that takes None.

    The user's own code might never end with 0, and has no limit of steps.
    """
    is_neutral_factor = value == 1 and field.unit is None
    is_size = field.unit == "byte"
    return field.min == 0 and not (is_size or is_neutral_factor or field.optional or field.is_own)


def _vary_number(field: Field, value: float) -> Weighted:
    most = field.high if field.is_own else field.max
    if field.type == "double" and field.unit is None and 0.5 < value <= most <= 1:
        yield from _vary_large_share(field, value)
        return
    if _is_off_at_zero(field, value):
        yield 0, INSTANT if field.unit == "s" else SWITCHED_OFF
    if field.type == "int" and field.min == 1 and field.low <= 1 and value <= FEW:
        yield 1, OTHER_VARIANT
    for factor, weight in _list_factors(field):
        scaled = math.ceil(value * factor) if field.type == "int" else value * factor
        is_neutral = value == field.min  # such as one attempt, or a slowdown by the factor 1
        yield scaled, SWITCHED_ON if is_neutral else weight


def _switch_on(field: Field) -> Weighted:
    """Yield a moderate value from the typical range of a parameter that is 0 or off.

    Nobody is surprised that a further fault does harm, so none is added.
    """
    if not 0 < field.high < math.inf or field.is_own or field.group in FAULT_GROUPS:
        return
    typical = math.sqrt(field.low * field.high) if field.low > 0 else field.high / 10
    rounded = float(f"{typical:.1g}")
    yield math.ceil(rounded) if field.type == "int" else rounded, SWITCHED_ON


def _vary(field: Field, value: object) -> Weighted:
    if field.optional and value is not None and not field.is_own:
        yield None, SWITCHED_OFF
    if field.type == "bool":
        yield not value, OTHER_VARIANT if value or field.is_own else SWITCHED_ON
    elif field.type == "choice":
        is_off = value is None or value in ("none", "off")
        yield from ((choice, SWITCHED_ON if is_off else OTHER_VARIANT) for choice in field.choices)
    elif isinstance(value, Distribution) and value.mean > 0:
        if math.isfinite(value.mean):
            yield from _vary_distribution(field, value)
    elif isinstance(value, int | float) and value != 0:
        if math.isfinite(value):
            yield from _vary_number(field, value)
    else:
        yield from _switch_on(field)


def _is_in_range(field: Field, value: object) -> bool:
    """The user's own numbers have no limits that could be checked, so they keep to their slider's range."""
    is_own_number = field.is_own and field.type in ("int", "double") and isinstance(value, int | float)
    return not is_own_number or bool(field.low <= value <= field.high)


def _divide(value: object, default: object) -> float:
    """Return the ratio of two numbers or of the means of distributions, and otherwise NaN."""
    value, default = (given.mean if isinstance(given, Distribution) else given for given in (value, default))
    if isinstance(value, int | float) and isinstance(default, int | float) and default != 0:
        return value / default
    return math.nan


def list_alternatives(default: Default) -> list[Alternative]:
    """Return the distinct other values for a default. The model may still refuse some of them."""
    weights: dict[object, float] = {}
    factors: dict[object, float] = {}
    for value, weight in _vary(default.field, default.value):
        if not _is_in_range(default.field, value):
            continue
        argument = as_argument(value, default.field)
        weights.setdefault(argument, weight)
        factors.setdefault(argument, _divide(value, default.value))
    weights.pop(as_argument(default.value, default.field), None)
    if default.is_load and default.field.type == "choice":  # another kind of load is another question
        weights = dict.fromkeys(weights, SWITCHED_ON)
    if default.is_load and (default.field.type == "int" or default.field.unit == "1/s"):
        weights.pop(0, None)  # no clients, or no arrivals
    trust = (OF_PRESET if default.is_of_preset else 1.0) * (1.0 if default.is_main else OF_DETAIL)
    return [Alternative(default, value, weight * trust, factors[value]) for value, weight in weights.items()]

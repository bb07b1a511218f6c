"""The types of the user's parameters, from their defaults, their annotations and the values of a call."""

from __future__ import annotations

import math
import types
import typing
from collections.abc import Iterable, Sequence
from typing import Any, TypeGuard

import numpy as np

from distlab._inputs import phrase
from distlab._inputs.distribution import Distribution
from distlab._inputs.user_code import own_results
from distlab._inputs.user_code.own_definition import WHOLE_MAX, Parameter
from distlab._inputs.user_code.own_labels import make_label
from distlab._inputs.user_code.own_shapes import find_shape, list_alternatives

OFF = -2.0 * WHOLE_MAX  # stands for None in an optional number


def is_integer(value: object) -> TypeGuard[int]:
    """Whether a value is an int that a row can hold. A bool or a member of an enumeration is not."""
    return (type(value) is int or isinstance(value, np.integer)) and abs(int(value)) <= WHOLE_MAX


def _is_used_up(value: object) -> bool:
    """Whether a value is a generator, which cannot be copied for each run."""
    return isinstance(value, types.GeneratorType)


def _is_number(value: object) -> bool:
    return is_integer(value) or (isinstance(value, (float, np.floating)) and not math.isnan(value))


def describe_parameter(name: str, default: Any, given: Iterable[Any], hint: object = None) -> Parameter:
    """Return the field for a parameter, from its default, the values of this call, and its annotation.

    Whatever no other type can hold unchanged is stored as a label.
    """
    values = [default, *given]
    if any(_is_used_up(value) for value in values):
        raise TypeError(f"{name}: a generator would be used up by the first run; give a list")
    present = [value for value in values if value is not None]
    hinted = list_alternatives(hint)
    is_optional = len(present) < len(values) or type(None) in hinted
    choices = list(typing.get_args(hint)) if typing.get_origin(hint) is typing.Literal else []
    if isinstance(default, Distribution):
        text = phrase.distribution_text(default)
        return Parameter(name=name, type="distribution", text=text, unit=default.unit, min=0.0)
    if choices and all(isinstance(choice, str) and choice.isidentifier() for choice in choices):
        if default in choices:
            return Parameter(name=name, type="choice", choices=choices, default=choices.index(default))
    elif all(isinstance(value, (bool, np.bool_)) for value in values):
        return Parameter(name=name, type="bool", default=bool(default))
    elif isinstance(default, str) and str not in hinted and (quantity := own_results.read_quantity(default)):
        amount, unit = quantity
        display = default.lstrip("0123456789. ") if unit == "s" else None
        field = Parameter(name=name, type="double", unit=unit, display=display, min=0.0)
        return _add_range(field, amount, is_optional)
    elif all(map(_is_number, present)) and (present or float in hinted or int in hinted):
        return _add_range(_describe_number(name, default, present, hinted), default, is_optional)
    return Parameter(name=name, type="phrase", text=make_label(default), **find_shape(default, hint))


def _describe_number(name: str, default: object, values: list[float], hinted: Sequence[object]) -> Parameter:
    """Return an integer field, unless a float among the values or in the annotation widens it."""
    takes_int = float not in hinted and (is_integer(default) or int in hinted)
    if takes_int and int in hinted:
        is_whole = True
    else:
        is_whole = float not in hinted and all(map(is_integer, values))
    return Parameter(name=name, type="int" if is_whole else "double", takes_int=takes_int)


def make_optional(field: Parameter) -> None:
    """Let a number also be None."""
    field["optional"] = True
    field["off"] = OFF
    field.setdefault("min", -float(WHOLE_MAX))


def _add_range(field: Parameter, default: float | None, is_optional: bool) -> Parameter:
    """Give a number its default and the range of its slider."""
    if is_optional:
        make_optional(field)
    low, high = 0.0, 10.0
    if default and math.isfinite(default):
        low, high = sorted((float(default) / 4, float(default) * 2))
    if field["type"] == "int":
        low, high = math.ceil(low), math.ceil(high)
    elif default is not None and 0 <= default < 1 and "unit" not in field:  # it may be a probability
        low, high = 0.0, min(high, 1.0)
    field["default"] = OFF if default is None else float(default)
    field["low"] = low
    field["high"] = high
    return field

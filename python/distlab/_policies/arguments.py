"""The values of a policy's arguments: their units, their checks, and their description as settings."""

from __future__ import annotations

import math
from collections.abc import Iterable, Mapping, Sequence
from typing import NamedTuple

import numpy as np

from distlab import _core
from distlab._base import policy_text
from distlab._base.checks import is_nan, naming, short, unknown
from distlab._base.descriptors import Field, accepted
from distlab._base.policy_text import Parts, Value
from distlab._policies import reading
from distlab._policies.reading import PolicyClass


class Kind(NamedTuple):
    """The type and unit of values that a policy argument accepts."""

    usual: Value  # a typical value, its default or current one; None accepts any type
    unit: str | None = None
    whole: bool = False  # whether it is declared as an integer
    compiled: Field | None = None  # for a policy in C, the descriptor of the struct member


def is_number(value: object) -> bool:
    return type(value) in (int, float)


def _is_annotated(argument: reading.Argument, name: str) -> bool:
    annotation = getattr(argument.annotation, "__name__", None) or str(argument.annotation)
    return annotation.removesuffix(" | None") == name


def kind_of(argument: reading.Argument) -> Kind:
    """Return an argument's Kind. A default such as "100ms" is a quantity, unless annotated `str`."""
    default = None if argument.default is reading.REQUIRED else argument.default
    if argument.unit and not argument.field and argument.unit not in policy_text.UNITS:
        raise ValueError(
            f"expected one of the units {', '.join(policy_text.UNITS)}, got {short(argument.unit)}"
        )
    if _is_annotated(argument, "str") and not argument.unit:
        return Kind(str(default or ""))
    compiled = Field(argument.field) if argument.field else None
    whole = compiled.type == "int" if compiled else _is_annotated(argument, "int")
    return Kind(*converted(default, Kind(None, argument.unit)), whole, compiled)


def converted(given: object, kind: Kind, *, typed: bool = True) -> tuple[Value, str | None]:
    """Return a value as the policy receives it, and its unit.

    Unless `typed` is set, text such as "5" or "none" is parsed even if the argument accepts anything.
    """
    value = policy_text.plain(given)
    unit = kind.unit
    if isinstance(value, tuple):
        holds_text = (
            isinstance(kind.usual, tuple) and kind.usual and all(isinstance(v, str) for v in kind.usual)
        )
        items = [converted(item, Kind("" if holds_text else None, unit)) for item in value]
        units = {item_unit for _, item_unit in items if item_unit}
        if len(units) > 1:
            raise ValueError(f"expected values with the same unit, got {short(given)}")
        value = tuple(item_value for item_value, _ in items)
        unit = next(iter(units), unit)
    elif isinstance(value, str) and not isinstance(kind.usual, str):
        value, unit = _from_text(value, kind, typed)
    if kind.compiled is not None:
        _check_compiled(value, kind.compiled)
    return value, unit


def _from_text(text: str, kind: Kind, typed: bool) -> tuple[Value, str | None]:
    quantity = policy_text.quantity(text)
    has_unit = quantity is not None and (quantity[1] is not None or text.endswith("%"))
    if kind.usual is None and kind.unit is None and (not text.strip() or (typed and not has_unit)):
        return text, None
    value, unit = policy_text.parse_value(text)
    if kind.unit and (isinstance(value, str) or unit not in (None, kind.unit)):
        return _core.quantity(text, kind.unit), kind.unit  # if this fails, its error names the valid units
    if isinstance(value, str) and kind.usual is not None:
        raise TypeError(f"expected a value such as {kind.usual!r}, got {short(text)}")
    return value, unit or kind.unit


def _check_compiled(value: Value, member: Field) -> None:
    if value is None or member.type == "choice":
        fits = member.optional if value is None else value in member.choices
    elif isinstance(value, bool) or not isinstance(value, int | float):
        fits = isinstance(value, bool) and member.type == "bool"
    else:
        fits = member.type == "double" or (member.type == "int" and value % 1 == 0)
        fits = fits and (not member.min < member.max or member.min <= value <= member.max)
    if not fits:
        unlimited = {} if member.min < member.max else {"min": None}
        raise ValueError(f"expected {accepted(member | unlimited)}, got {short(value)}")


def written(value: Value, unit: str | None) -> Value:
    """Return a value as a user would write it in a call: with a unit it is text, such as "0.25s"."""
    if isinstance(value, tuple):
        return tuple(written(item, unit) for item in value)
    text = policy_text.format_value(value, unit)
    return text if unit and is_number(value) and policy_text.quantity(text) else value


def as_given(parts: Parts) -> dict[str, Value]:
    """Return the arguments of a parsed policy text as a user would write them in a call."""
    return {name: written(value, parts.units.get(name)) for name, value in parts.arguments.items()}


def of_setting(field: Field, given: object) -> tuple[Value, str | None]:
    """Convert the value of a setting whose field comes from `described`, and return it with its unit."""
    if field.get("keeps_text"):  # a node class's parameter, whose text is not parsed
        return policy_text.plain(given), None
    return converted(given, Kind(field["usual"], field.unit), typed=False)


def column(field: Field, given: Iterable[object]) -> tuple[np.ndarray, np.ndarray]:
    """Return the stored values of a policy argument along an axis, and their coordinates.

    They are stored as numbers, with NaN for None, if that loses nothing; otherwise as text.
    """
    with naming(field.name):
        values, units = zip(*(of_setting(field, entry) for entry in given), strict=True)
    unit, *others = {unit for unit in units if unit} or [None]
    if others or any(map(is_nan, values)):
        raise ValueError(f"{field.name}: expected values with one unit and without nan, got {short(given)}")
    if all(isinstance(value, bool) for value in values):
        return np.array(values), np.array(values)
    typed = bool(field.get("keeps_text"))
    texts = np.array([policy_text.format_value(value, unit, typed=typed) for value in values])
    present = [value for value in values if value is not None]
    if present and all(is_number(value) and not 2**53 < abs(value) < math.inf for value in present):
        numbers = np.array(
            [math.nan if value is None else value for value in values], float if unit else None
        )
        loses_types = typed and numbers.dtype == float and any(type(value) is int for value in present)
        return numbers if unit == field.unit and not loses_types else texts, numbers
    shown = (v if isinstance(v, str) else policy_text.format_value(v, unit, escaped=False) for v in values)
    return texts, np.array(list(shown))


def of_column(stored: Value) -> Value:
    """Convert a value that `column` has stored back to how a user would write it in a call."""
    if isinstance(stored, str):
        return written(*policy_text.parse_value(stored))
    return None if is_nan(stored) else stored


def complete(of: PolicyClass, given: Mapping[str, object]) -> Parts:
    """Return a policy's Parts with the `given` arguments and defaults. Required ones may be absent."""
    for name in given:
        if name not in of.arguments:
            if any(p.name == name for k in (0, 1) for p in of.parameters.get(k, ())):
                raise TypeError(
                    f"{of.name}: {name} cannot be set; an argument is a parameter of __init__ or of a plain "
                    "function that is not an input, and whose default is a number, bool, None, text or tuple"
                )
            raise unknown(f"{of.name}: argument", name, of.arguments)
    parts = Parts(of.name, of.digest, {}, {})
    for name, argument in of.arguments.items():
        if (value := given.get(name, argument.default)) is not reading.REQUIRED:
            with naming(f"{of.name}: {name}"):
                parts.arguments[name], unit = converted(value, kind_of(argument))
            if unit:
                parts.units[name] = unit
    return parts


def described(name: str, owners: Sequence[tuple[str, Kind, Value]]) -> Field:
    """Describe a policy argument as a setting.

    `owners` lists each policy that has the argument, with the argument's kind and value in that policy.
    """
    kinds = [kind for _, kind, _ in owners]
    key = name.rpartition(".")[2]
    policies = " and ".join(dict.fromkeys(owner for owner, _, _ in owners))
    units = sorted({kind.unit for kind in kinds if kind.unit})
    if len(units) > 1:
        raise ValueError(f"{name} has different units in {policies}: {' and '.join(units)}")
    usual = next((kind.usual for kind in kinds if kind.usual is not None), None)
    number_type = "int" if all(kind.whole for kind in kinds) else "double"
    types: dict[type, str] = {bool: "bool", str: "phrase", tuple: "phrase"}
    field = Field(
        dict.fromkeys(("choices", "table", "low", "high", "label", "off", "display")),
        name=name,
        type=types.get(type(usual), number_type),
        doc=f"Argument {key} of {policies}.",
        unit=units[0] if units else None,
        default=owners[0][2],
        optional=True,
        min=0 if units else -math.inf,
        max=math.inf,
        log_scale=False,
        argument=key,
        policy=policies,
        usual=usual,
        whole=type(usual) is int and not units,
    )
    if field.unit == "s" and isinstance(usual, float) and 0 < usual < 1:
        field["display"] = "ms"
    if len(kinds) == 1 and (member := kinds[0].compiled):
        ranges = [
            end for ends in (("min", "max"), ("low", "high")) if _is_range(member, *ends) for end in ends
        ]
        words = [word for word in ("doc", "display", "label", "log_scale") if member.get(word)]
        field.update({entry: member[entry] for entry in (*ranges, *words)})
    return field


def _is_range(member: Field, low: str, high: str) -> bool:
    return bool(getattr(member, low) < getattr(member, high))

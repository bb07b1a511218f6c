"""The kernel's side of the controls: what each one offers, and its value. `_live/controls.js` draws them."""

from __future__ import annotations

import functools
import math
from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import TYPE_CHECKING, Any

import numpy as np

from distlab._base import units
from distlab._base.aliases import FloatArray, JsonObject
from distlab._base.checks import is_nan, short, unknown
from distlab._base.descriptors import Field
from distlab._inputs import dotted, params
from distlab._inputs.call import resolve
from distlab._inputs.design import check_aliases
from distlab._inputs.distribution import Distribution
from distlab._inputs.literal import literal
from distlab._inputs.mechanisms import find_switched_tables
from distlab._inputs.model import accepted
from distlab._inputs.parts import designs
from distlab._live import catalogue, listing, spec
from distlab._studies.explore import policies
from distlab._studies.explore.control_widget import ControlWidget

if TYPE_CHECKING:
    from distlab._inputs.model import Model

LOG_SPREAD = 1e4  # a range wider than this is logarithmic whatever the field says
VALUES_MAX = 400  # positions of a slider over given values
NO_DEFAULT = -(2**53)  # the default in the descriptor of a parameter whose value a cluster brings
_NUMBERS = ("double", "int")


class Range:
    """The values a control runs over: low..high in SI, or explicit values."""

    def __init__(self, field: Field, low: float, high: float, values: Sequence[float] | None = None) -> None:
        self.field, self.low, self.high, self.values = field, low, high, values
        wide = low > 0 and high > LOG_SPREAD * low
        self.log = bool(low > 0 and (field.log_scale or wide))

    def axis(self, count: int) -> tuple[Sequence[float] | FloatArray, str]:
        """At most `count` values for the axis of a sweep, and the Python text that makes the same ones."""
        if self.values is not None:
            return list(self.values), "[" + ", ".join(literal(v) for v in self.values) + "]"
        make = "geomspace" if self.log else "linspace"
        made = getattr(np, make)(self.low, self.high, count)
        if self.field.type == "int":
            whole = sorted({int(v) for v in np.rint(made)})
            return whole, "[" + ", ".join(map(str, whole)) + "]"
        return made, f"np.{make}({literal(self.low)}, {literal(self.high)}, {count})"


def base_range(field: Field, start: float | None = None) -> Range | None:
    """The typical range of a numeric parameter, wide enough for its default and `start`, or None."""
    if field.type not in _NUMBERS or not field.low < field.high:
        return None
    low, high = float(field.low), float(field.high)
    for value in (field.default, start):
        if value is not None and value > NO_DEFAULT:
            low, high = min(low, value), max(high, value)
    return Range(field, low, high)


def given_range(model: Model, field: Field, given: Iterable[object]) -> Range | list[object]:
    """What a user gave for a parameter to vary over: (low, high), or several values."""
    name = field.name
    values = list(given.values()) if isinstance(given, dict) else list(given)
    as_held = [held(model, field, value) for value in values]
    if field.type in _NUMBERS:
        numbers = list(dict.fromkeys(as_held))
        stored = [field.converted_none if number is None else number for number in as_held]
        if isinstance(given, tuple) and len(given) == 2 and not any(end is None for end in given):
            low, high = map(float, stored)
            if not low < high or not math.isfinite(high - low):
                raise ValueError(f"{name}: a range is (low, high) with low below high, not {short(given)}")
            check_ends(field, low, high)
            return Range(field, low, high)
        check_ends(field, *(number for number in numbers if number is not None))
        if len(values) == 1 or (None in numbers and len(numbers) <= VALUES_MAX):  # a menu, not a scale
            return numbers
        if not 1 < len(set(stored)) <= VALUES_MAX:
            raise ValueError(f"{name}: give 2 to {VALUES_MAX} different values, not {short(given)}")
        ordered = sorted(set(stored))
        return Range(field, float(ordered[0]), float(ordered[-1]), ordered)
    if not values:
        raise ValueError(f"{name}: give at least one value, or (low, high) for numbers")
    return values


def switch_on(model: Model, given: dict[str, Any], x: str | None) -> tuple[dict[str, Any], dict[str, Any]]:
    """Return the settings, and the starts of the switches and defaults that follow from them and the axis.

    The controls state every parameter, so the sweeps of an explorer switch nothing on by themselves.
    """
    values = {x: model.field(x).default} if x is not None and x in model.fields else {}
    for name, value in given.items():
        offered = list(value.values() if isinstance(value, dict) else value) if params.is_axis(value) else []
        values[name] = offered[-1] if offered else value  # "none" usually comes first
    try:
        plan = resolve(model, values, check=False)
    except (TypeError, ValueError, KeyError):  # the controls report the mistake
        return given, {}
    single_values = {name for name, value in given.items() if not params.is_axis(value)}
    tables = {name: table for name, table in find_switched_tables(plan).items() if name in single_values}
    row = plan.rows.reshape(-1)[0]
    dependent = (model.field(name) for name in plan.derived if name not in model._about.lengths)
    starts = {field.name: params.decode(model, field, row, plan.pool) for field in dependent}
    return given | tables, plan.switches | starts


def with_parts(model: Model, given: Mapping[str, Any], x: str | None) -> tuple[list[Field], dict[str, Any]]:
    """The parameters and the given settings with dots; and the values, with a typical range if x is such."""
    values = dict(given) | policies.ranges(model, given, x)
    if x and dotted.is_dotted(x) and x not in values and (span := base_range(model.field(x))):
        values[x] = (span.low, span.high)
    fields = (policies.as_control(model.field(name), value) for name, value in values.items())
    named = [field for field in fields if dotted.is_dotted(field.name)]
    # An alias that the call names takes the place of its parameter.
    aliases = {alias.own: alias.field for name, alias in model._aliases.items() if name in (*values, x)}
    check_aliases(model, [*values, x or ""])
    whole = [aliases.get(field.name, field) for field in model.fields]
    return [*(field | {"group": field.name.partition(".")[0]} for field in named), *whole], values


def convert_alias(model: Model, name: str, value: object) -> Any:
    """The value of the parameter for which a shared word, such as `nodes`, stands."""
    alias, pool = model._aliases[name], params.Pool()
    row = params.base_row(model, pool)
    params.put(model, row, alias.field, params.convert(model, alias.field, value), pool)
    return params.decode(model, model.field(alias.own), row, pool.arrays)


def check_ends(field: Field, *values: float) -> None:
    """ValueError for a number that the parameter does not take."""
    for value in values:
        if not field.min <= value <= field.max:
            raise ValueError(f"{field.name} = {value:g}: it takes {accepted(field)}")


def opening(model: Model, given: Mapping[str, object]) -> dict[str, Any]:
    """Where the controls of a model's example begin. A caller with tables has a system of their own."""
    if not given:
        return model.headline[2] | listing.opening(model)
    tables = {field.name for field in model.fields if field.type == "table"}
    example = model.headline[2]
    left_out = tables if tables & given.keys() else set()
    if "faults" in left_out & example.keys():  # its warm-up is cut short for its faults
        left_out = left_out | {"warmup_fraction"}
    example = model._without_replaced(example, given)
    return {name: text for name, text in example.items() if name not in left_out}


def held(model: Model, field: Field, value: Any) -> Any:
    """A value as a control holds it: numbers in SI units, flags as a set, and None for off."""
    stored = params.convert(model, field, value)
    if field.type == "flags":
        return frozenset(params.flag_names(field, stored))
    if field.get("decision") and not isinstance(stored, int):  # your own policy
        return stored
    if value is None or field.type not in (*_NUMBERS, "bool"):
        return value
    if field.optional and (stored == field.converted_none or is_nan(stored)):
        return None
    return bool(stored) if field.type == "bool" else int(stored) if field.type == "int" else float(stored)


def _nearest(span: Range, start: float | None) -> float:
    """Where the control of a given range begins: near `start`, or in the middle if that is off."""
    if start is None:
        start = math.sqrt(span.low * span.high) if span.log else (span.low + span.high) / 2
        start = start if span.field.type == "int" else float(f"{start:.2g}")
    start = min(max(start, span.low), span.high)
    if span.values is not None:
        return min(span.values, key=lambda value: abs(value - start))
    return round(start) if span.field.type == "int" else start


class Input:
    """A value that the panel and code can change. Setting `value` is the same as `set`."""

    def __init__(self, value: object) -> None:
        self._value = value
        self._observers: list[Callable[[JsonObject], None]] = []

    @property
    def value(self) -> Any:
        """The current value; None if it is switched off."""
        return self._value

    @value.setter
    def value(self, value: object) -> None:
        self.set(value)

    def set(self, value: Any) -> None:
        """Change the value, and tell the observers."""
        change, self._value = {"name": "value", "owner": self, "old": self._value, "new": value}, value
        if change["old"] != value:
            self._tell(change)

    def _tell(self, change: JsonObject) -> None:
        for observer in self._observers:
            observer(change)

    def observe(self, changed: Callable[[JsonObject], None], names: str = "value") -> None:
        """Call this at every change, as a widget does. Only the value can be observed."""
        if "value" not in names:
            raise unknown("names", names, ["value"])
        self._observers.append(changed)


class Menu(Input):
    """One of several names. Each of the `options` is a name, or a label and a name."""

    def __init__(self, name: str, options: Iterable[str | tuple[str, str]], value: str | None) -> None:
        super().__init__(value)
        self.name, self.options = name, tuple(options)
        self.names = [option if isinstance(option, str) else option[1] for option in self.options]

    def set(self, value: Any) -> None:
        """Choose a name."""
        if value not in self.names:
            raise unknown(self.name, value, self.names)
        super().set(value)


class Slider(Input):
    """One of several values. The panel knows it by its position."""

    def __init__(self, name: str, offered: Sequence[object] | None, value: object) -> None:
        super().__init__(value)
        self.name, self.offered = name, offered or ()

    def set(self, value: Any) -> None:
        """Move it; ValueError for a value that it does not offer."""
        if self.offered and value not in self.offered:
            known = ", ".join(map(short, self.offered))
            raise ValueError(f"{self.name} = {short(value)}: its menu has {known}")
        super().set(value)

    @property
    def text(self) -> str:
        """The value as the panel has it."""
        return str(self.offered.index(self.value))

    def take(self, text: str) -> None:
        """Follow the panel."""
        Input.set(self, self.offered[int(text)])


class Control(Slider):
    """One parameter: its `value` as dl.run takes it. `given` is a range or the values to offer, if any.

    With `is_auto`, it is an untouched length, which follows from the other parameters.
    """

    is_auto = False

    def __init__(self, model: Model, field: Field, start: Any, given: Iterable[object] | None = None) -> None:
        self.model, self.field, self._given = model, field, given
        if start is not None:
            start = held(model, field, frozenset(start) if isinstance(start, tuple) else start)
        span = self.span = base_range(field, start) if given is None else given_range(model, field, given)
        if isinstance(span, list):
            start = start if start in span else span[0]
        elif span is not None and given is not None:
            start = _nearest(span, start)
        super().__init__(field.name, span.values if isinstance(span, Range) else span, start)

    def set(self, value: Any) -> None:
        """Move it; ValueError where the value is outside of what it offers."""
        span = self.span
        if not isinstance(span, list) or self.field.type in _NUMBERS:
            value = held(self.model, self.field, value)
        if self.field.type in _NUMBERS and value is not None:
            check_ends(self.field, value)
            if isinstance(span, Range) and self._given is not None and not span.low <= value <= span.high:
                raise ValueError(
                    f"{self.name} = {value:g}: its slider goes from {span.low:g} to {span.high:g}"
                )
        if self.is_auto:
            self._choose_length(value, is_auto=False)
        elif value is None and self.field.optional:
            Input.set(self, None)
        else:
            super().set(value)

    def _choose_length(self, value: object, *, is_auto: bool) -> None:
        """Take or release a length. That changes the runs even if the value stays."""
        change = {"name": "value", "owner": self, "old": self._value, "new": value}
        self._value, self.is_auto = value, is_auto
        self._tell(change)

    @property
    def text(self) -> str:
        """The value as the panel has it."""
        if self.is_auto:
            return catalogue.AUTO
        if self.value in self.offered:
            return super().text
        if isinstance(self.value, Distribution):
            return units.value_text(self.value, self.field)
        if self.field.type in ("table", "model") and not isinstance(self.value, str | None):
            return spec.settings(self.model, {self.name: self.value}).get(self.name, "none")
        return catalogue.text_of(self.field, self._named(self.value))

    def _named(self, value: object) -> object:
        """A policy by its name and arguments; any other value stays."""
        is_own = self.field.get("decision") and not isinstance(value, str | None)
        return str(params.convert(self.model, self.field, value)) if is_own else value

    def take(self, text: str) -> None:
        """Follow the panel. A text that cannot be read is kept, so that the next run says what is wrong."""
        if self.offered:
            super().take(text)
            return
        if text == catalogue.AUTO and self.name in catalogue.list_auto_lengths(self.model):
            if not self.is_auto:
                self._choose_length(self.field.default, is_auto=True)
            return
        is_off = text == "none" and self.field.type != "flags" and text not in (self.field.choices or ())
        try:
            value = held(self.model, self.field, None if is_off else text)
        except (TypeError, ValueError, KeyError):
            value = text
        if self.is_auto:
            self._choose_length(value, is_auto=False)
        else:
            Input.set(self, value)

    @functools.cached_property
    def _widgets(self) -> ControlWidget:
        return ControlWidget(self, _nearest(self.span, None) if isinstance(self.span, Range) else None)

    widget = property(lambda self: self._widgets.widget, doc="This control alone, made of ipywidgets.")
    parts = property(lambda self: self._widgets.parts, doc="The widgets in it that hold the value.")
    switch = property(lambda self: self._widgets.switch, doc="The checkbox that turns it off, or None.")

    def about(self) -> JsonObject:
        """Its description for the panel: an EntryField of `entry.js`."""
        describe = catalogue.control_entry if self._given is None else catalogue.field_entry
        about, span = describe(self.model, self.field), self.span
        if dotted.is_dotted(self.name):
            about["text"] = ""  # it has no default
        if isinstance(span, Range):
            about |= {"low": span.low, "high": span.high, "log": span.log, "whole": self.field.type == "int"}
        if isinstance(span, Range) and span.values:
            shown = [units.joined(units.number(v * about["factor"]), about["unit"]) for v in span.values]
            about["positions"] = [
                {"shown": text, "at": v} for text, v in zip(shown, span.values, strict=True)
            ]
        elif isinstance(span, list):
            texts = (units.value_text(self._named(value), self.field) for value in span)
            labels: Iterable[object] = self._given if isinstance(self._given, dict) else texts
            if self.field.holds_design and labels is texts:
                labels = designs.make_labels(span)
            about |= {"kind": "choice", "positions": [{"shown": str(label)} for label in labels]}
        return about

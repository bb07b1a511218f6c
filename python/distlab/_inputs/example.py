"""The line of Python that shows a model at its most interesting, from the headline of its descriptor."""

from __future__ import annotations

import math
import re

import numpy as np

from distlab._base.descriptors import Field, ModelDescriptor

POINTS = 6
NUMBER = re.compile(r"-?\d+(\.\d+)?(e-?\d+)?")


def _parts(about: ModelDescriptor) -> dict[str, str]:
    return dict(part.split("=", 1) for part in (about.headline or "").split())


def headline(about: ModelDescriptor) -> tuple[str | None, str | None, dict[str, str]]:
    """(axis, column, {parameter: text}) of a description."""
    pairs = {name: text for name, text in _parts(about).items() if name not in ("by", "reps")}
    return pairs.pop("x", "").partition(":")[0] or None, pairs.pop("y", None), pairs


def values(field: Field, ends: str = "", count: int = POINTS) -> list[float]:
    """Points over `ends` (low:high) or the typical range of a parameter, with two significant digits."""
    low, high = map(float, ends.split(":")) if ends else (float(field.low), float(field.high))
    spread = np.geomspace if field.log_scale and low > 0 else np.linspace
    points = [float(f"{value:.2g}") for value in spread(low, high, count)]
    if spread is np.geomspace and high >= 30 * low:
        points[1:-1] = map(_round, points[1:-1])
    if field.type == "int":
        points = [round(value) for value in points]
    return sorted({min(max(value, low), high) for value in points})


def _round(value: float) -> float:
    """The nearest number that begins with 1, 2, 3 or 5 and has no other digit: a readable tick."""
    exponent = math.floor(math.log10(value))
    return min((float(f"{k}e{exponent}") for k in (1, 2, 3, 5, 10)), key=lambda v: abs(math.log(v / value)))


def span(about: ModelDescriptor, name: str) -> str:
    """The range (low:high) that the headline gives this parameter as its axis; empty if it gives none."""
    axis, _, ends = _parts(about).get("x", "").partition(":")
    return ends if axis == name else ""


def compared(about: ModelDescriptor) -> tuple[str, list[str]]:
    """The parameter for which the headline has several curves, and its values; the name is empty if none."""
    by, _, lines = _parts(about).get("by", "").partition(":")
    return by, lines.split("|")


def code(about: ModelDescriptor) -> str:
    """A sweep and its picture; empty where a model has no headline."""
    x, y, rest = headline(about)
    if x is None:
        return ""
    fields = {field.name: field for field in about.params}
    listed = ", ".join(f"{value:g}" for value in values(fields[x], span(about, x)))
    by, lines = compared(about)
    more = f", {by}=[{', '.join(map(_literal, lines))}]" if by else ""
    more += "".join(f", {name}={_literal(text)}" for name, text in rest.items() if name != by)
    more += f", reps={_parts(about)['reps']}" if "reps" in _parts(about) else ""
    shown = f'y="{y}"' if y else ""
    return f'dl.sweep("{about.name}", {x}=[{listed}]{more}, seed=1).plot({shown})'


def _literal(text: str) -> str:
    if text in ("true", "false", "None"):
        return text.title()
    return text if NUMBER.fullmatch(text) else f'"{text}"'

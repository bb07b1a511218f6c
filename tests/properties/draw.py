"""Random settings of a model: two to six parameters with values from their typical ranges and choices."""

from __future__ import annotations

import math
import random
from collections.abc import Mapping
from typing import Any

import distlab as dl

Setting = dict[str, Any]
Field = Mapping[str, Any]

FAULT_PLANS = (
    "kind=crash, target=random, rate=0.2, duration=1s",
    "kind=partition, rate=0.2, duration=1s",
    "kind=pause, target=random, rate=0.2, duration=1s",
)


def between(field: Field, share: float) -> float:
    """The value at this share of the typical range, on a logarithmic scale if the range is wide."""
    low, high = field["low"], field["high"]
    wide = low > 0 and (field["log_scale"] or high / low >= 100)
    value = low * (high / low) ** share if wide else low + (high - low) * share
    value = min(max(float(f"{value:.3g}"), low), high)
    return round(value) if field["type"] == "int" else value


def is_numeric(field: Field) -> bool:
    """Whether the parameter is a number or a distribution with a finite typical range."""
    return field["type"] in ("int", "double", "distribution") and math.isfinite(field["high"] - field["low"])


def is_drawn(field: Field) -> bool:
    """Whether settings have values of this parameter."""
    if field["name"] in ("bug", "system_bug"):
        return False
    return is_numeric(field) or field["type"] in ("choice", "bool", "flags") or field["name"] == "faults"


def draw(field: Field, rng: random.Random) -> Any:
    """A typical value; a fifth of the numbers lie at an end of the range."""
    kind = field["type"]
    if kind == "choice":
        return rng.choice([c for c in field["choices"] if c != field["default"]] or field["choices"])
    if kind == "bool":
        return not field["default"]
    if kind == "flags":
        return "|".join(rng.sample(field["choices"], rng.randint(1, len(field["choices"]))))
    if kind == "table":
        return rng.choice(FAULT_PLANS)
    if field["optional"] and field["default"] is not None and rng.random() < 0.15:
        return None
    value = between(field, rng.choice((0.0, 1.0)) if rng.random() < 0.2 else rng.random())
    if kind != "distribution" or value <= 0:
        return value
    shapes = (f"{value:g}", f"exponential({value:g})", f"uniform({value / 2:g}, {value * 1.5:g})")
    return rng.choice(shapes)


def combination(model: dl.Model, seed: int, index: int) -> Setting:
    """Setting number `index`. Switches are drawn more often, because they decide which code runs."""
    rng = random.Random(f"{seed} {model.name} {index}")
    fields = [f for f in model.fields if is_drawn(f)]
    weights = [1 if is_numeric(f) and f["default"] is not None else 3 for f in fields]
    size = min(rng.randint(2, 6), len(fields))
    setting: Setting = {}
    while len(setting) < size:
        field = rng.choices(fields, weights)[0]
        setting[field["name"]] = draw(field, rng)
    return setting

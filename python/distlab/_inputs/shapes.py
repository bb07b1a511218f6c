"""Factors such as ``service.sigma``: an argument of a distribution, which is replaced in its text."""

from __future__ import annotations

import math
import re
from collections.abc import Mapping
from typing import Any

from distlab._base.descriptors import Field
from distlab._inputs import dotted
from distlab._inputs.model import Model

WITHOUT_UNIT = ("sigma", "scv", "cv", "shape", "alpha", "p", "k")


def owner(model: Model, name: str) -> Field | None:
    """The distribution of which a name is an argument, or None."""
    if not dotted.is_dotted(name) or name.endswith(dotted.MEAN):
        return None
    try:
        field = model.field(name.rpartition(".")[0])
    except (KeyError, ValueError):
        return None
    return field if field.type == "distribution" else None


def template(of: Field, fixed: Mapping[str, Any]) -> str:
    """The text of the distribution in this call."""
    given = fixed.get(of.name, of.default)
    return str(getattr(given, "text", given))


def _place(key: str) -> re.Pattern[str]:
    return re.compile(rf"(\b{re.escape(key)}\s*=\s*)[^,()]+")


def field(name: str, of: Field, text: str) -> Field:
    """The description of the argument, which the text must name once."""
    key = name.rpartition(".")[2]
    if len(_place(key).findall(text)) != 1:
        raise ValueError(
            f"vary: {name} needs a distribution for {of.name} that has {key}=... once, as "
            '"lognormal(median=5ms, sigma=1)" has sigma'
        )
    unit, display = (None, None) if key in WITHOUT_UNIT else (of.unit, of.display)
    return Field(
        name=name,
        type="int" if key == "k" else "double",
        doc=f"Argument {key} of {of.name}.",
        unit=unit,
        display=display,
        min=0,
        max=math.inf,
        log_scale=unit is not None and of.log_scale,
    )


def replaced(text: str, name: str, value: float) -> str:
    """The text with another value (SI units) for the argument."""
    return _place(name.rpartition(".")[2]).sub(rf"\g<1>{value!r}", text)

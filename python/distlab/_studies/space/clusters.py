"""What differs for a cluster: it has parameters without a descriptor."""

from __future__ import annotations

import math
import numbers
from collections.abc import Iterable
from typing import Any

from distlab._base.checks import short
from distlab._base.descriptors import Field
from distlab._inputs import params
from distlab._inputs.model import Model
from distlab._studies.space.factor import Factor, factor


def own_parameters(cluster: Any) -> dict[str, Any]:
    """The parameters that the nodes read, and the options of the workload, as the cluster was given them."""
    return {**cluster.options, **cluster.params}


def own_factor(model: Model, name: str, value: object, given: Any) -> Factor:
    """The factor of such a parameter. It takes integers if its value and all that are given are integers."""
    values = list(given.values() if isinstance(given, dict) else given) if params.is_axis(given) else []
    if isinstance(given, tuple) or _are(numbers.Real, values):
        whole = _are(numbers.Integral, [value, *(values[:2] if isinstance(given, tuple) else values)])
        field = Field(name=name, type="int" if whole else "double", doc=name, min=-math.inf, max=math.inf)
        return factor(model, field, given)
    texts = given if isinstance(given, dict) else values
    labels = tuple(one if isinstance(one, str) else getattr(one, "__name__", short(one)) for one in texts)
    if len(set(labels)) < len(labels):
        raise ValueError(f"vary: two choices of {name} look the same; a dict gives choices labels")
    field = Field(name=name, type="phrase", doc=name)
    return Factor(field, choices=tuple(values), labels=labels, amounts=(math.nan,) * len(values))


def _are(kind: type, values: Iterable[object]) -> bool:
    return all(isinstance(one, kind) and not isinstance(one, bool) for one in values)

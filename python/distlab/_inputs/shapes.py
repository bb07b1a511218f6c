"""Turn settings such as ``service.sigma`` into whole distributions.

An argument is replaced in the text that the call gives, so the others stay as they were written: with another
median, "lognormal(median=5ms, p99=80ms)" keeps its p99. A mean is applied afterwards.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping
from typing import Any

import numpy as np

from distlab._base.checks import naming
from distlab._base.descriptors import Field
from distlab._inputs import axis_values, distribution, dotted, params
from distlab._inputs.model import Model


def by_distribution(model: Model, names: Iterable[str], *, means: bool = False) -> dict[str, list[str]]:
    """Those names that are arguments, or also means, by the name of their distribution."""
    out: dict[str, list[str]] = {}
    for name in names:
        if of := (dotted.distribution_of if means else dotted.argument_of)(model, name):
            out.setdefault(of.name, []).append(name)
    return out


def changed(model: Model, of: Field, whole: object, values: Mapping[str, float]) -> object:
    """A distribution with these arguments and this mean (SI units), by their names with dots."""
    for name in sorted(values, key=lambda name: name.endswith(dotted.MEAN)):
        if not name.endswith(dotted.MEAN):
            whole = _replaced(str(getattr(whole, "text", whole)), name, values[name])
        elif (found := params.convert(model, of, whole)) is None:
            raise ValueError(f"{name}: give {of.name} a distribution to scale")
        else:
            whole = found * float(distribution.factors_for(found, np.asarray(values[name]), name))
    return whole


def _replaced(text: str, name: str, value: float) -> str:
    of, _, key = name.rpartition(".")
    text, count = re.subn(rf"(\b{key}\s*=\s*)[^,()]+", rf"\g<1>{value!r}", text)
    if count != 1:
        raise ValueError(
            f"{name} needs a distribution for {of} that has {key}=... once, as "
            '"lognormal(median=5ms, sigma=1)" has sigma'
        )
    return text


def whole_keywords(model: Model, given: Mapping[str, Any], *, means: bool = False) -> dict[str, Any]:
    """Keywords with one value each, with the arguments, or also the means, put into their distributions."""
    out = dict(given)
    for of, names in by_distribution(model, given, means=means).items():
        field = model.field(of)
        values = {name: params.convert(model, model.field(name), out.pop(name)) for name in names}
        out[of] = changed(model, field, given.get(of, field.default), values)
    return out


def whole_columns(
    model: Model, columns: Mapping[str, np.ndarray], given: Mapping[str, object], pool: params.Pool
) -> dict[str, np.ndarray]:
    """The same for stored values, which broadcast to a grid. given: the keywords of the call."""
    out = dict(columns)
    for of, names in by_distribution(model, columns).items():
        if of in columns and columns[of].ndim:
            raise ValueError(f"{names[0]} needs a single distribution for {of}, not an axis")
        field = model.field(of)
        grids = np.broadcast_arrays(*(out.pop(name) for name in names))
        points = zip(*(grid.reshape(-1).tolist() for grid in grids), strict=True)
        whole = given.get(of, field.default)
        texts = [changed(model, field, whole, dict(zip(names, point, strict=True))) for point in points]
        with naming(names[0]):
            out[of] = axis_values.column(model, field, texts, pool)[0].reshape(grids[0].shape)
    return out

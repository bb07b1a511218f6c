"""Turn settings such as ``service.sigma`` into whole distributions.

An argument is replaced in the text that the call gives, so the others stay as they were written: with another
median, "lognormal(median=5ms, p99=80ms)" keeps its p99. A mean is applied afterwards.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any

import numpy as np

from distlab import _core
from distlab._base.checks import naming
from distlab._base.descriptors import Field
from distlab._inputs import axis_values, distribution, dotted, params
from distlab._inputs.model import Model


def by_distribution(model: Model, names: Iterable[str], *, means: bool = False) -> dict[str, list[str]]:
    """Group argument names by their distribution: {"service": ["service.sigma"]}.

    With `means`, names such as "service.mean" are included too.
    """
    groups: dict[str, list[str]] = {}
    for name in names:
        target = dotted.find_setting(model, name)
        if target and (target.is_shape or (means and target.mean)):
            groups.setdefault(name.rpartition(".")[0], []).append(name)
    return groups


def changed(model: Model, field: Field, whole: object, values: Mapping[str, float]) -> object:
    """Return a distribution with new arguments and a new mean.

    `values` maps dotted names, such as "service.sigma", to the new values in SI units.
    """
    for name in sorted(values, key=lambda name: name.endswith(dotted.MEAN)):
        if not name.endswith(dotted.MEAN):
            whole = _core.replace_argument(str(getattr(whole, "text", whole)), name, repr(values[name]))
        elif (converted := params.convert(model, field, whole)) is None:
            raise ValueError(f"{name}: give {field.name} a distribution to scale")
        else:
            whole = converted * float(distribution.factors_for(converted, np.asarray(values[name]), name))
    return whole


def whole_keywords(model: Model, given: Mapping[str, Any], *, means: bool = False) -> dict[str, Any]:
    """Fold settings such as "service.sigma" into their distributions, and return the new keywords.

    Each keyword has a single value. With `means`, settings such as "service.mean" are folded in too.
    """
    keywords = dict(given)
    for parameter, names in by_distribution(model, given, means=means).items():
        field = model.field(parameter)
        values = {name: params.convert(model, model.field(name), keywords.pop(name)) for name in names}
        keywords[parameter] = changed(model, field, given.get(parameter, field.default), values)
    return keywords


def fold_columns(
    model: Model, columns: Mapping[str, np.ndarray], given: Mapping[str, object], pool: params.Pool
) -> dict[str, np.ndarray]:
    """Return stored columns with the arguments of distributions folded into whole distributions.

    The columns broadcast to the grid. `given` has the keywords of the call.
    """
    folded = dict(columns)
    for parameter, names in by_distribution(model, columns).items():
        if parameter in columns and columns[parameter].ndim:
            raise ValueError(f"{names[0]} needs a single distribution for {parameter}, not an axis")
        field = model.field(parameter)
        grids = np.broadcast_arrays(*(folded.pop(name) for name in names))
        points = zip(*(grid.reshape(-1).tolist() for grid in grids), strict=True)
        whole = given.get(parameter, field.default)
        texts = [changed(model, field, whole, dict(zip(names, point, strict=True))) for point in points]
        with naming(names[0]):
            folded[parameter] = axis_values.column(model, field, texts, pool)[0].reshape(grids[0].shape)
    return folded

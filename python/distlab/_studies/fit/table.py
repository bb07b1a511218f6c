"""Observations from a dict or DataFrame whose columns are named as the model's parameters and results."""

from __future__ import annotations

from typing import Any

import numpy as np

from distlab._base.checks import short
from distlab._studies.fit.observations import Observations
from distlab._studies.space.space import Space


def read(space: Space, data: Any) -> Observations:
    """`<column>_se` is the standard error of a column."""
    if not hasattr(data, "keys"):
        raise TypeError(f"data must be a dict of columns or a DataFrame, not {short(data)}")
    table, model = {name: np.asarray(data[name]) for name in data}, space.model
    conditions = {name: values for name, values in table.items() if name in model.fields}
    names = [n for n in table if n not in conditions and not (n.endswith("_se") and n[:-3] in table)]
    columns = [space.column(name) for name in names]
    values = np.array([table[name] for name in names], float).T
    errors = np.array([table.get(f"{name}_se", np.full(len(values), np.nan)) for name in names], float).T
    row, k = np.nonzero(np.isfinite(values))
    return Observations(
        conditions, {name: model.field(name) for name in conditions}, {one.name: one for one in columns}, row,
        np.array([one.name for one in columns])[k], values[row, k], errors[row, k], np.full(len(row), np.nan),
    )  # fmt: skip

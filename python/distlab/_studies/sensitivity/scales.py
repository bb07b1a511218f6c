"""The scale on which the variance of a column is divided among the settings.

If a latency spans orders of magnitude, its few largest values dominate the variance. If a value is infinite
or missing, the variance is undefined. Logarithms solve the first problem, and ranks solve both.
"""

from __future__ import annotations

import math
from typing import NamedTuple

import numpy as np

from distlab._base.aliases import Array
from distlab._base.checks import need
from distlab._inputs import dotted
from distlab._inputs.model import Model
from distlab._studies.space.runner import EXTRA

SCALES = ("values", "log", "ranks")
SPAN = 10  # logarithms are taken if the largest value exceeds the smallest by more than this factor
FEW = 0.01  # if this share of the runs makes half of the variance, ranks are taken


class Scaled(NamedTuple):
    """The values of a column on a scale, the name of that scale, and the reason why it was chosen.

    `values` is finite for the finished runs and NaN for the others.
    """

    values: Array
    scale: str
    reason: str


def missing_end(model: Model, column: str) -> str:
    """Whether a missing value counts as the "highest" or the "lowest".

    A missing time means that the awaited event never came, so it counts as the highest, whether that is bad
    (a latency) or good (the time until memory is full). In any other column a missing value counts as the
    worst, if the column's name tells which end is worse.
    """
    from distlab._stage.opening import worst_of

    name = column.rpartition(".")[2]
    if model.column(column).unit == "s":
        return "highest"
    try:
        return "lowest" if name.startswith("spare_") else worst_of(name)
    except ValueError:
        return "highest"


def scaled(
    model: Model, column: str, values: Array, finished: Array, scale: str | None, failed: Array | None = None
) -> Scaled:
    """Transform the values of a column to `scale`, or to a suitable scale if that is None.

    Infinite latencies are ranked by their `failed` shares.
    """
    transformed = values[finished]
    transformed[np.isnan(transformed)] = math.inf if missing_end(model, column) == "highest" else -math.inf
    scale, reason = (scale, "as you asked") if scale else _choose_scale(model, column, transformed)
    if scale == "ranks":
        if failed is not None:
            beyond = 1 + transformed[np.isfinite(transformed)].max(initial=0)
            transformed = np.where(
                np.isinf(transformed), beyond + np.nan_to_num(failed[finished], nan=1), transformed
            )
        transformed = need("scipy.stats", EXTRA).rankdata(transformed)
    else:
        usable = np.isfinite(transformed) & ((transformed > 0) | (scale == "values"))
        if not usable.all():
            kind = "finite" if scale == "values" else "finite and positive"
            if not usable.any() and np.unique(transformed).size > 1:
                raise ValueError(f'scale="{scale}" needs values that are {kind}, and {column} has none')
            reason += f"; {np.sum(~usable)} values that are not {kind} count as the nearest one that is"
            transformed = np.clip(
                transformed,
                *((transformed[usable].min(), transformed[usable].max()) if usable.any() else (1, 1)),
            )
        transformed = np.log(transformed) if scale == "log" else transformed
    table = np.full(values.shape, np.nan)
    table[finished] = _normalise(transformed)
    return Scaled(table, scale, reason)


def _normalise(values: Array) -> Array:
    """Divide by the largest magnitude, so that powers of the values neither overflow nor underflow."""
    return values / (np.abs(values).max(initial=0) or 1)


def _is_bounded(model: Model, column: str) -> bool:
    metric = dotted.metric(model, column) if dotted.is_dotted(column) else None
    metric = metric or model.metrics[model.column(column).metric]
    return bool(metric.min == 0 and metric.max == 1)


def _choose_scale(model: Model, column: str, values: Array) -> tuple[str, str]:
    if not np.isfinite(values).all():
        return "ranks", "because some runs have no finite value"
    if _is_bounded(model, column) or not values.size:
        return "values", ""
    if values.min() > 0 and values.max() / SPAN > values.min():
        return "log", f"because the values span more than a factor of {SPAN}"
    positive = values[values > 0]
    if model.column(column).unit == "s" and positive.size and positive.max() / SPAN > positive.min():
        return "ranks", f"because the times span more than a factor of {SPAN}, and some are not positive"
    values = _normalise(values)
    squares = np.sort((values - values.mean()) ** 2)
    if squares[-math.ceil(FEW * values.size) :].sum() > squares.sum() / 2:
        return "ranks", "because a few extreme values make most of the variance"
    return "values", ""

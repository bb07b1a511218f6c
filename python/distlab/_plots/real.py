"""Measurements of a real system as points on the plot of a sweep."""

from __future__ import annotations

import math
import re
from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, Any, NamedTuple, Protocol

import numpy as np

from distlab import _core
from distlab._base import style, units
from distlab._base.aliases import Axes
from distlab._base.checks import short, warn
from distlab._plots.plan import Plan, dim_field

if TYPE_CHECKING:
    from matplotlib.typing import ColorType

    from distlab._outputs.results import Sweep

NAMED_MAX = 6  # parameters in the footnote


class Measured(Protocol):
    """A `Measurement`."""

    @property
    def title(self) -> str: ...
    @property
    def version(self) -> str: ...
    @property
    def model(self) -> str: ...
    @property
    def metric(self) -> str | None: ...
    @property
    def setting(self) -> Mapping[str, object]: ...
    @property
    def parameters(self) -> Mapping[str, object]: ...
    @property
    def real(self) -> float: ...
    @property
    def interval(self) -> tuple[float, float]: ...


class Point(NamedTuple):
    """A measurement at its place, with the fixed parameters in which it differs from the sweep."""

    x: float
    hue: int
    column: int
    other: list[str]
    row: Measured


def _value(sweep: Sweep, name: str, row: Measured) -> object:
    """The value of a dimension or parameter in a measurement; None if it has none."""
    own = {re.sub(r"\W+", "_", key).strip("_").casefold(): value for key, value in row.setting.items()}
    field = dim_field(sweep, name)
    value = own.get(name.casefold())
    is_renamed = field.get("choices") and value not in field["choices"]  # such as "range" for RangeAssignor
    as_parameter = name in sweep.model.fields and (
        name not in sweep.dims or field.get("unit") or name.casefold() not in own or is_renamed
    )
    if as_parameter:
        value = row.parameters.get(name, sweep.model.field(name).default)
    try:
        return _core.quantity(value, field.unit) if isinstance(value, str) and field.get("unit") else value
    except (TypeError, ValueError):
        return value


def _same(a: object, b: object) -> bool:
    if isinstance(a, (int, float)) and isinstance(b, (int, float)):
        return math.isclose(a, b)
    return str(a) == str(b)


def _index(sweep: Sweep, dim: str, row: Measured) -> int | None:
    value = _value(sweep, dim, row)
    return next((k for k, coord in enumerate(sweep.coords[dim].tolist()) if _same(coord, value)), None)


def _point(sweep: Sweep, plan: Plan, row: Measured) -> Point | None:
    names = [column.name for column in plan.columns]
    if row.model != sweep.model.name or row.metric not in names or math.isnan(row.real):
        return None
    if plan.numeric:
        value = _value(sweep, plan.x, row)
        x = value * units.field_factor(plan.field) if isinstance(value, (int, float)) else None
    else:
        x = _index(sweep, plan.x, row)
    hue = _index(sweep, plan.hue, row) if plan.hue else 0
    if x is None or hue is None:
        return None
    fixed = {**sweep.params, **sweep.picked}
    other = [
        name
        for name in dict.fromkeys([*row.parameters, *sweep.changed, *sweep.picked])
        if name in fixed
        and (isinstance(fixed[name], (int, float, np.number)) or dim_field(sweep, name).get("choices"))
        and not _same(fixed[name], _value(sweep, name, row))
    ]
    return Point(x, hue, names.index(row.metric), other, row)


def points(sweep: Sweep, plan: Plan, real: Sequence[Measured]) -> list[Point]:
    """The measurements that belong to this plot: of those with a place, the nearest to its parameters."""
    if not isinstance(real, Sequence) or not all(hasattr(row, "interval") for row in real):
        raise TypeError(f'real must be measurements such as dl.measurements("etcd"), not {short(real)}')
    placed = [point for row in real if (point := _point(sweep, plan, row))]
    if not placed:
        metrics = dict.fromkeys(row.metric for row in real if row.metric and row.model == sweep.model.name)
        columns = ", ".join(column.name for column in plan.columns)
        raise ValueError(
            f"none of these measurements has {columns} of {sweep.model.name} at a value of {plan.x}; "
            f"of that model they have {', '.join(metrics) or 'no column'}"
        )
    fewest = min(len(point.other) for point in placed)
    kept = [point for point in placed if len(point.other) == fewest]
    if len(kept) < len(real):
        warn(
            f"{len(real) - len(kept)} of {len(real)} measurements are of other columns or settings: not drawn"
        )
    return kept


def draw(
    ax: Axes,
    plan: Plan,
    found: Sequence[Point],
    colours: Sequence[ColorType],
    shown: np.ndarray | None = None,
) -> str:
    """Draw each point in its colour, with its interval, and return the words for the footnote.

    `shown` has the value and the interval of each, if the axis is not in the column's unit.
    """
    look: dict[str, Any] = {
        "marker": "D",
        "markersize": 7,
        "markerfacecolor": "white",
        "markeredgewidth": 1.6,
        "linestyle": "none",
    }
    if shown is None:
        shown = np.array([[p.row.real, *p.row.interval] for p in found]) * units.field_factor(plan.columns[0])
    for point, colour, (mean, *ends) in zip(found, colours, shown, strict=True):
        low, high = sorted(ends)
        ax.errorbar(
            [point.x], [mean], [[mean - low], [high - mean]], color=colour, capsize=3, zorder=6, **look
        )
    names = dict.fromkeys(f"{point.row.title} {point.row.version}" for point in found)
    ax.plot([], [], color=style.INK, label=f"measured: {', '.join(names)}", **look)
    other = list(dict.fromkeys(name for point in found for name in point.other))
    named = ", ".join(other[:NAMED_MAX]) + (
        f" and {len(other) - NAMED_MAX} more" if len(other) > NAMED_MAX else ""
    )
    return "diamonds: real runs, with their 95 % interval" + (
        f", at other values of {named}" if other else ""
    )

"""Decide what a plot of a sweep shows: the dimension along x, the dimension shown by colours, the values."""

from __future__ import annotations

import math
from collections.abc import Iterable, Sequence
from typing import TYPE_CHECKING, Any, NamedTuple, overload

import numpy as np

from distlab._base import units as _units
from distlab._base.descriptors import Column, Field
from distlab._outputs import limits
from distlab._outputs.main_columns import default_column
from distlab._outputs.movement import Choice
from distlab._plots import captions

if TYPE_CHECKING:
    from distlab._outputs.results import Sweep


LINES_MAX = 40


class Line(NamedTuple):
    """One line of the plot in display units: its hue, its column, and its values along x."""

    hue: int
    column: int
    mean: np.ndarray
    low: np.ndarray
    high: np.ndarray
    theory: np.ndarray | None
    agree: np.ndarray  # where all runs have the same value
    typical: np.ndarray | None  # of a maximum with a closed form: the mean of the runs' maxima


class Ticks(Sequence[str]):
    """The texts of the values along x, each made when it is read: a long axis shows none of them."""

    def __init__(self, values: list[object], field: Field) -> None:
        self._values, self._field = values, field

    def __len__(self) -> int:
        return len(self._values)

    @overload
    def __getitem__(self, k: int) -> str: ...
    @overload
    def __getitem__(self, k: slice) -> Ticks: ...
    def __getitem__(self, k: int | slice) -> str | Ticks:
        if isinstance(k, slice):
            return Ticks(self._values[k], self._field)
        return _units.value_text(self._values[k], self._field, unit=False)


class Plan(NamedTuple):
    """The layout of the plot: dimensions, columns, positions along x and labels of the hues."""

    x: str
    field: Field
    hue: str | None
    hue_field: dict[str, Any]
    columns: list[Column]
    at: np.ndarray
    numeric: bool
    ticks: Sequence[str]
    hues: list[str]
    logx: bool
    fixed: list[str]
    choice: Choice | None = None  # if the caller named no column


def _names(items: Iterable[object]) -> str:
    return ", ".join(map(str, items))


def dim_field(sweep: Sweep, dim: str) -> Field:
    """The description of a dimension; only its name if it is not a parameter."""
    try:
        return sweep.field(dim)
    except (KeyError, ValueError):
        return Field(name=dim)


def _is_number(value: object) -> bool:
    return (
        isinstance(value, (int, float, np.integer, np.floating))
        and not isinstance(value, bool)
        and math.isfinite(value)
    )


def _numeric(values: Sequence[object] | np.ndarray) -> bool:
    return all(_is_number(v) for v in values)


def _choose(wanted: str | None, among: Sequence[str], what: str, sweep: Sweep) -> str | None:
    """Check that a dimension exists."""
    if wanted is not None and wanted not in among:
        from distlab import _core

        near = _core.nearest(str(wanted), list(among))
        hint = f"; did you mean {near!r}?" if near else ""
        raise ValueError(
            f"{what} must be a dimension of this sweep ({_names(sweep.dims) or 'none'}), not {wanted!r}{hint}"
        )
    return wanted


def make_plan(
    sweep: Sweep, x: str | None, y: str | Sequence[str] | None, hue: str | None, logx: bool | None
) -> Plan:
    dims = list(sweep.dims)
    size = {d: len(sweep.coords[d]) for d in dims}
    x, hue = _choose(x, dims, "x", sweep), _choose(hue, dims, "hue", sweep)
    if not dims:
        raise ValueError("a sweep with a single point cannot be plotted; give a parameter several values")
    if x is not None and x == hue:
        raise ValueError(f"x and hue must be different dimensions, not both {x!r}")
    wide = [d for d in dims if size[d] > 1 and d != hue] or [d for d in dims if d != hue] or dims
    x = x or next((d for d in wide if _numeric(sweep.coords[d])), wide[0])
    if x == hue:
        hue = None
    rest = [d for d in dims if d not in (x, hue)]
    if hue is None:
        hue = next((d for d in rest if size[d] > 1), None)
        rest = [d for d in rest if d != hue]
    left = [d for d in rest if size[d] > 1]
    if left:
        picks = _names(f"{d}={_literal(sweep.coords[d][0])}" for d in left)
        raise ValueError(
            f"a plot shows only two dimensions, here x = {x!r} and hue = {hue!r}; select one value of "
            f"{_names(left)}, for example with sweep.sel({picks}).plot()"
        )
    field = dim_field(sweep, x)
    values = captions.coordinates(sweep, x, field)
    numeric = _numeric(values)
    at = (
        np.array(values, float) * _units.field_factor(field)
        if numeric
        else np.arange(len(values), dtype=float)
    )
    hue_field = dim_field(sweep, hue) if hue else {}
    shades = captions.coordinates(sweep, hue, dim_field(sweep, hue)) if hue else []
    hues = [_units.value_text(v, hue_field, unit=False) for v in shades]
    fixed = [captions.setting(d, sweep.coords[d][0], dim_field(sweep, d)) for d in rest]
    others = {**sweep.picked, **sweep.changed}
    choice = default_column(sweep, x) if y is None else None
    fixed += [captions.setting(d, v, dim_field(sweep, d)) for d, v in list(others.items())[:5]]
    return Plan(
        x,
        field,
        hue,
        hue_field,
        _columns(sweep, choice.name if choice else y),
        at,
        numeric,
        Ticks(values, field),
        hues,
        numeric and _log_x(field, at, logx),
        fixed,
        choice,
    )


def in_fitting_units(sweep: Sweep, plan: Plan) -> Plan:
    """The plan with other display units where those of the model give very large or very small numbers."""
    means = [np.ravel(sweep.stats(c.name)["mean"]) for c in plan.columns if c.unit]
    display = _units.fitting_display(plan.columns[0], _typical(np.concatenate([[], *means])))
    plan = plan._replace(columns=[column | {"display": display} for column in plan.columns])
    if not plan.numeric:
        return plan
    values = np.asarray(sweep.coords[plan.x], float)
    field = plan.field | {"display": _units.fitting_display(plan.field, _typical(values))}
    at = values * _units.field_factor(field)
    return plan._replace(field=field, at=at, ticks=Ticks(list(values), field))


def _typical(values: np.ndarray) -> float:
    """The size that decides the unit of an axis: the largest, or the middle of several decades."""
    sizes = np.abs(values[np.isfinite(values) & (values != 0)])
    if not sizes.size:
        return 0.0
    low, high = float(sizes.min()), float(sizes.max())
    return math.sqrt(low) * math.sqrt(high) if high > 1e4 * low and values.min() > 0 else high


def _literal(value: object) -> str:
    return repr(value.item() if isinstance(value, np.generic) else value)


def _columns(sweep: Sweep, y: str | Sequence[str] | None) -> list[Column]:
    if not isinstance(y, (str, list, tuple)):
        raise TypeError(f"y must be the name of a column or a list of names, not {y!r:.60}")
    names = [y] if isinstance(y, str) else list(y)
    if not names:
        raise ValueError("y must name at least one column")
    columns = [sweep.column(name) for name in names]
    units = {(c.unit, c.display or c.unit) for c in columns}
    if len(units) > 1:
        shown = _names(f"{c.name} in {_units.field_unit(c) or 'no unit'}" for c in columns)
        raise ValueError(f"the columns of a plot must have the same unit, not {shown}; make a plot for each")
    return columns


def _log_x(field: Field, at: np.ndarray, wanted: bool | None) -> bool:
    """Choose a logarithmic axis if the values are spaced that way, or by the field if that is unclear."""
    if len(at) == 0 or at.min() <= 0:
        return False
    if wanted is not None:
        return wanted
    if len(at) < 3 or at.max() < 4 * at.min():
        return False
    steps = np.diff(np.sort(at))
    if np.allclose(steps, steps[0], rtol=0.02):
        return False
    ratios = np.diff(np.log(np.sort(at)))
    return field.log_scale or bool(np.allclose(ratios, ratios[0], rtol=0.35))


def drawn_stats(sweep: Sweep, column: Column) -> tuple[np.ndarray, np.ndarray, np.ndarray, np.ndarray]:
    """The value and the limits of a column (SI), and where all runs agree. A maximum has no limits."""
    stats = sweep.stats(column.name)
    mean, low, high = (np.asarray(stats[key], float) for key in ("mean", "low", "high"))
    if limits.is_extreme(sweep, column):
        low = high = np.full(mean.shape, np.nan)
    return mean, low, high, np.asarray(limits.all_agree(stats, column))


def make_lines(sweep: Sweep, plan: Plan, theory: bool) -> list[Line]:
    """All lines of the plot, in display units."""
    if max(len(plan.hues), 1) * len(plan.columns) > LINES_MAX:
        raise ValueError(
            f"a plot has at most {LINES_MAX} lines, not {max(len(plan.hues), 1) * len(plan.columns)}; "
            f"select fewer values of {plan.hue!r} with sweep.sel(...)"
        )
    dims = list(sweep.dims)
    lines = []
    for k, column in enumerate(plan.columns):
        scale = _units.field_factor(column)

        def grid(values: object, scale: float = scale) -> np.ndarray:
            a = np.asarray(values, float).reshape([len(sweep.coords[d]) for d in dims]) * scale
            keep = [d for d in dims if d in (plan.hue, plan.x)]
            a = a[tuple(slice(None) if d in keep else 0 for d in dims)]
            return a.T if plan.hue and keep[0] == plan.x else a if plan.hue else a[None]

        known = sweep.theory(column.name) if theory else None
        mean, low, high, agree = map(grid, drawn_stats(sweep, column))
        expected, typical = None if known is None else grid(known), None
        if expected is not None and np.isfinite(expected).any() and limits.is_extreme(sweep, column):
            typical = grid(sweep.mean(column.name, per_run=True))
        for h in range(max(len(plan.hues), 1)):
            formula, usual = (None if part is None else part[h] for part in (expected, typical))
            lines.append(Line(h, k, mean[h], low[h], high[h], formula, agree[h] > 0, usual))
    return lines

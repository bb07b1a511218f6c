"""Warnings about settings without effect: parameters that do not apply, and axes that change no result."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from contextvars import ContextVar
from typing import TYPE_CHECKING

import numpy as np

from distlab import _core
from distlab._base import dotted
from distlab._base.checks import warn as _issue

if TYPE_CHECKING:
    from distlab._base.aliases import Array
    from distlab._inputs.design import Plan
    from distlab._inputs.model import Model
    from distlab._outputs.results import Sweep

    Point = tuple[Model, Array, Sequence[Array]]  # a model, one row of parameters, and its pool

_collected: ContextVar[list[str] | None] = ContextVar("collected", default=None)


@contextmanager
def collected() -> Iterator[list[str]]:
    """Collect the sentences of this thread in a list instead of issuing them as warnings."""
    sentences: list[str] = []
    token = _collected.set(sentences)
    try:
        yield sentences
    finally:
        _collected.reset(token)


def warn(text: str) -> None:
    """Issue a warning, or collect it."""
    sentences = _collected.get()
    (_issue if sentences is None else sentences.append)(text)


def never_applying(model: Model, rows: np.ndarray, pool: Sequence[np.ndarray]) -> list[str]:
    """The parameters that have their defaults and apply in none of these rows."""
    found = _core.inapplicable(model.name, rows, pool, tuple(sorted(model._conditional)), ())
    return [name for name, _, changed in found if not changed]


class Unused:
    """Warns about the parameters of a plan that were changed, but apply at none of its points.

    Most conditions are tested when the object is made, before the run. Those that test a metric need `after`.
    `kept` are the names of the kept tables; None if they are not known.
    """

    def __init__(self, plan: Plan, kept: Collection[str] | None = None) -> None:
        self.plan, self.kept = plan, None if kept is None else list(kept)
        self.like = {name: _like(plan.model, name) for name in plan.given}
        self.open = tuple(name for name in plan.given if self.like[name] in plan.model._conditional)
        self.open = () if plan.model.written else self.open  # its runner calls `warn_unused`
        self.named: set[str] = set()
        self._warn(self.open, None)

    def after(self, metrics: np.ndarray) -> None:
        """Test the conditions on metrics, which have a row for each point and repetition."""
        names = (name for name in self.open if name not in self.named)
        self._warn(tuple(n for n in names if self.plan.model.field(self.like[n]).applies_by_result), metrics)

    def of_axes(self, sweep: Sweep) -> None:
        """Warn about each axis along which all results are equal, unless a warning has named the reason."""
        if self.kept or sweep._failed or sweep.model.written or not (sweep.crn or sweep.model.exact):
            return
        for k, dim in enumerate(sweep.dims):
            setters = {name for name, where in self.plan.varied.items() if where == dim}
            if sweep.shape[k] > 1 and not setters <= self.named and _is_flat(sweep, k):
                warn(
                    f"{sweep.model.name}: the axis {dim} changed nothing: all metrics are the same at its "
                    f"{sweep.shape[k]} values. Try a wider range, or settings under which it matters"
                )

    def _warn(self, names: tuple[str, ...], metrics: np.ndarray | None) -> None:
        if not names:
            return
        model, rows = self.plan.model, np.ascontiguousarray(self.plan.rows.reshape(-1))
        flat = None if metrics is None else np.ascontiguousarray(metrics.reshape(-1))
        asked = tuple(dict.fromkeys(self.like[name] for name in names))
        found = _core.inapplicable(model.name, rows, self.plan.pool, asked, self.kept, flat)
        conditions = {
            name: condition
            for parameter, condition, changed in found
            for name in names
            if self.like[name] == parameter and (changed or name != parameter)
        }
        self.named.update(conditions)
        _warn_about(model.name, conditions)


def unmet(point: Point, names: Iterable[str], kept: Collection[str] | None = None) -> dict[str, str | None]:
    """The parameters among these that do not apply at a point, each with the condition that fails.

    The condition is None if the parameter has its default value.
    """
    model, row, pool = point
    asked = tuple(name for name in names if name in model._conditional)
    found = _core.inapplicable(model.name, row.reshape(1), pool, asked, None if kept is None else list(kept))
    return {name: condition if changed else None for name, condition, changed in found}


def warn_unused(points: Iterable[Point], names: Iterable[str], kept: Collection[str] | None = None) -> None:
    """The first warning of `Unused`, for points that do not share a plan."""
    left: dict[str, str | None] = dict.fromkeys(names)
    name = ""
    for point in points:
        name, left = point[0].name, {k: left[k] or why for k, why in unmet(point, left, kept).items()}
        if not left:
            return
    _warn_about(name, {k: why for k, why in left.items() if why})


def _warn_about(model: str, conditions: Mapping[str, str]) -> None:
    reasons: dict[str, list[str]] = {}
    for name, condition in conditions.items():
        reasons.setdefault(condition, []).append(name)
    if reasons:
        warn(f"{model}: " + "; ".join(_sentence(names, why) for why, names in reasons.items()))


def _like(model: Model, name: str) -> str:
    """The parameter under whose condition a setting applies; the name itself if there is none.

    A condition holds if it holds for any row, so it is also that of a cell which the parameter would fill,
    unless it asks about the table itself.
    """
    if not dotted.is_dotted(name):
        return name
    one = dotted.setting(model, name)
    same = model.fields.get(one.field.name)
    if same is None or same.type != one.field.type:
        return name
    return name if set(one.tables) & set(re.findall(r"\w+", same.applies or "")) else same.name


def _sentence(names: Iterable[str], condition: str) -> str:
    *first, last = names
    if first:
        return f"{', '.join(first)} and {last} have no effect: they apply only if {condition}"
    return f"{last} has no effect: it applies only if {condition}"


def _is_flat(sweep: Sweep, axis: int) -> bool:
    """Whether all points along an axis have the same results, in every repetition."""
    metrics = np.moveaxis(sweep._metrics.reshape(*sweep.shape, sweep.reps), axis, 0)

    def columns(rows: np.ndarray) -> bytes:
        return _core.columns(sweep.model.name, np.ascontiguousarray(rows), sweep._buckets).tobytes()

    corners = metrics[(slice(None), *[slice(1)] * (metrics.ndim - 1))]
    if columns(corners[-1]) != columns(corners[0]):  # the usual case, which costs two rows
        return False
    return columns(metrics) == columns(metrics[0]) * len(metrics)

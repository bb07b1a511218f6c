"""The settings of a study: its factors, and the parameters that stay as they are.

A set of points is an array of shape (points, factors) that holds the numbers of the factors.
"""

from __future__ import annotations

import math
from collections.abc import Iterable, Mapping, Sequence
from typing import Any

import numpy as np

from distlab._base import codes
from distlab._base.aliases import Array
from distlab._base.checks import short
from distlab._base.descriptors import Column
from distlab._engine.unused import fixed_by_preset
from distlab._inputs import design, dotted, params, shapes
from distlab._inputs.model import Model
from distlab._outputs import named
from distlab._studies.space import clusters
from distlab._studies.space.factor import Factor, factor

FACTORS_MAX = 500
Vary = Mapping[str, Any] | Sequence[str] | str  # the argument `vary`


class Space:
    """The factors of a model or cluster.

    Attributes
    ----------
    runnable : Model or Cluster
        What ``dl.sweep`` gets.
    model : Model
        Its description, with the components that the settings give it.
    factors : tuple of Factor
    fixed : dict
        The other parameters of the call, with those of a preset.
    of_preset : set of str
        Those that a preset brings along. They get no warning if they have no effect.
    corners : array
        The design of three points: the lowest, the middle and the highest.
    plan : Plan
        Those points, to look things up in; of a cluster, its built-in parameters.
    """

    def __init__(self, model: Any, vary: Vary, fixed: Mapping[str, Any], *, axes: bool = False) -> None:
        """axes: whether `fixed` may contain axes."""
        given = _by_name(vary)
        cluster = model if hasattr(model, "_swept") else None
        self.model: Model
        self.model, self.fixed = (model.model, dict(fixed)) if cluster else design.find_with(model, {**fixed})
        self._texts: dict[str, str] = {}  # of the distributions whose arguments vary
        self._owners: dict[str, str] = {}
        self._own = clusters.own_parameters(cluster)
        self._given = (cluster.settings if cluster else {}) | self.fixed
        self.factors = tuple(self._factor(name, one) for name, one in given.items())
        means = [name for name in self.names if cluster and name.endswith(dotted.MEAN)]
        self._scaled = {name: name.removesuffix(dotted.MEAN) for name in means}
        for name in self.names:
            if self.names.count(name) > 1:
                raise ValueError(f"vary: {name} is given twice")
            if name in fixed:
                raise ValueError(f"{name} is in vary, so it cannot be given a value too")
        self.fixed = {name: v for name, v in self.fixed.items() if name not in (*self.names, *self.rewritten)}
        own = dict.fromkeys([*self.names, *self._texts], "varied") | dict(fixed)
        self.of_preset = fixed_by_preset(model, own)(self.model.name)
        several = [n for n, v in self.fixed.items() if params.is_axis(v) or isinstance(v, design.Axis)]
        if several and not axes:
            value = short(self.fixed[several[0]])
            raise TypeError(f"{several[0]} takes one value, not {value}; put it into vary to try several")
        self.runnable: Any = cluster or self.model
        self.is_cluster = cluster is not None
        diagonal = np.linspace(0, 1, 3)[:, None].repeat(len(self), axis=1)
        self.corners = corners = self.design(self.numbers(diagonal))
        if cluster:
            known = [name for name in corners.dtype.names or () if name not in self._own]
            self.plan = design.plan(self.model, (), {}, corners[known] if known else None, check=False)
        else:
            self.plan = design.plan(self.model, (), self.fixed, corners, check=False)
            self.model = self.plan.model.for_rows(self.plan.rows)

    def _factor(self, name: str, given: object) -> Factor:
        if name in self._own:
            return clusters.own_factor(self.model, name, self._own[name], given)
        of = shapes.owner(self.model, name)
        if of is None:
            return factor(self.model, self.model.field(name), given)
        self._owners[name] = of.name
        self._texts[of.name] = shapes.template(of, self._given)
        return factor(self.model, shapes.field(name, of, self._texts[of.name]), given)

    def __len__(self) -> int:
        return len(self.factors)

    @property
    def names(self) -> list[str]:
        """The names of the factors."""
        return [one.name for one in self.factors]

    @property
    def rewritten(self) -> set[str]:
        """The distributions that a design holds in the place of their factors."""
        return {*self._texts, *self._scaled.values()}

    @property
    def size(self) -> float:
        """The number of points of the full grid; infinite if a factor is a range of real numbers."""
        return math.prod(math.inf if one.levels is None else one.levels for one in self.factors)

    def numbers(self, positions: Array) -> Array:
        """The points at positions in the unit cube, whose last dimension is that of the factors."""
        return np.stack([one.numbers(positions[..., k]) for k, one in enumerate(self.factors)], axis=-1)

    def positions(self, points: Array) -> Array:
        """The positions of points in the unit cube."""
        return np.stack([one.positions(points[..., k]) for k, one in enumerate(self.factors)], axis=-1)

    def values(self, point: Array) -> dict[str, Any]:
        """The value of each factor at one point (SI units)."""
        return {one.name: one.value(number) for one, number in zip(self.factors, point, strict=True)}

    def settings(self, point: Array) -> dict[str, Any]:
        """All keywords with which ``dl.run(runnable, ...)`` runs one point."""
        row = self.design(np.asarray(point)[None])
        return self.fixed | {name: row[name].tolist()[0] for name in row.dtype.names or ()}

    def design(self, points: Array, also: Mapping[str, Sequence[Any] | Array] | None = None) -> Array:
        """The argument `design` of ``dl.sweep``. also: further parameters, with a value for each point."""
        columns: dict[str, Array] = {}
        for one, numbers in zip(self.factors, points.T, strict=True):
            if one.name in self._owners:
                of = self._owners[one.name]
                texts = columns.get(of, [self._texts[of]] * len(numbers))
                pairs = zip(texts, map(one.value, numbers), strict=True)
                columns[of] = _objects([shapes.replaced(text, one.name, value) for text, value in pairs])
            elif one.ordered:
                columns[one.name] = one.amount(numbers).astype(np.int64 if one.field.type == "int" else float)
            else:
                columns[one.name] = _objects(one.choices)[numbers.astype(np.intp)]
        for name, of in self._scaled.items():
            wholes = columns.get(of, [self._given.get(of, self.model.field(of).default)] * len(points))
            pairs = zip(wholes, columns.pop(name).tolist(), strict=True)
            columns[of] = _objects(clusters.with_mean(self.model, of, whole, mean) for whole, mean in pairs)
        for name, values in (also or {}).items():
            columns[name] = values if isinstance(values, np.ndarray) else _objects(values)
        out = np.empty(len(points), [(name, column.dtype) for name, column in columns.items()])
        for name, column in columns.items():
            out[name] = column
        return out

    def column(self, name: str) -> Column:
        """The description of a column; of one such as "db.utilisation", the row must exist."""
        about = self.model.column(name)
        codes.warn_of_mean(about)
        if dotted.is_dotted(about.name):
            named.locate(self.model, about.name, self.plan.rows.reshape(-1), self.plan.pool)
        return about


def _objects(values: Iterable[Any]) -> Array:
    return np.fromiter(values, object)


def _by_name(vary: object) -> dict[str, Any]:
    if isinstance(vary, str):
        vary = [vary]
    if not isinstance(vary, (Mapping, list, tuple)) or not all(isinstance(name, str) for name in vary):
        raise TypeError(
            'vary must be a dict such as {"workers": (1, 64), "discipline": ["fifo", "lifo"]} or a list of '
            f"names, not {short(vary)}"
        )
    if not 1 <= len(vary) <= FACTORS_MAX:
        raise ValueError(f"vary must name 1 to {FACTORS_MAX} settings, not {len(vary)}")
    if len(set(vary)) < len(vary):
        raise ValueError(f"vary: {next(n for n in vary if list(vary).count(n) > 1)} is given twice")
    return dict(vary) if isinstance(vary, Mapping) else dict.fromkeys(vary)

"""Describe a figure with sliders as plain data.

Every slider position and axis point is stored as the text that the core parses, so a page computes exactly
the same results as `dl.sweep`.
"""

from __future__ import annotations

import contextlib
import math
from collections.abc import Mapping, Sequence
from typing import Any

import numpy as np

from distlab import _core
from distlab._base import codes, grid, policy_text, units
from distlab._base.aliases import Array, JsonObject
from distlab._base.checks import naming, unknown
from distlab._base.descriptors import Field
from distlab._inputs import design, dotted, lengths, params
from distlab._inputs.call import resolve
from distlab._inputs.model import Model, find
from distlab._inputs.parts import policy_arguments
from distlab._inputs.recipe import exact_text, settings_of
from distlab._outputs import limits, named

POSITIONS_MAX = 400


def settings(model: Model, given: Mapping[str, Any]) -> dict[str, str]:
    """Return the parameters that differ from their defaults, as the texts that the core parses."""
    plan = resolve(model, given, check=False)
    return settings_of(model, plan.rows.reshape(-1)[0], plan.pool)


def has_policies(texts: Mapping[str, str]) -> bool:
    """Whether any of these parameter texts names a policy that is not built in."""
    return any(map(policy_text.in_text, texts.values()))


class Figure:
    """A figure with sliders: one column against one dimension, with a slider for each other dimension."""

    def __init__(
        self,
        model: Model,
        axes: Sequence[design.Axis],
        given: Mapping[str, Any],
        x: str | None,
        y: str | None,
        start: Mapping[str, object] | None,
    ) -> None:
        self.plan = resolve(model, given, axes, check=False)
        # Use the plan's model, which also knows the components of a graph.
        self.model = model = self.plan.model
        dims = self.plan.dims
        if not dims:
            raise ValueError(f"{model.name}: give a live figure several values of a parameter for its axis")
        self.x = dims[0] if x is None else x
        if self.x not in dims:
            raise unknown("x", self.x, dims)
        self.sliders = [name for name in dims if name != self.x]
        self.column = model.column(model.main_column if y is None else y)
        codes.refuse_mean(self.column)
        self.source = self._source(self.column.name)
        changed_params = [name for dim in dims for name in self._changed_by(dim)]
        for name in (name for name in changed_params if changed_params.count(name) > 1):
            raise ValueError(f"only one axis or slider of a live figure can change {name}")
        self.at = {name: self._start_position(name, (start or {}).get(name)) for name in self.sliders}
        for name in start or {}:
            if name not in self.sliders:
                raise unknown("start: slider", name, self.sliders)
        for name, size in zip(dims, self.plan.shape, strict=True):
            if size > POSITIONS_MAX:
                raise ValueError(f"{name} has {size} values; a page takes at most {POSITIONS_MAX}")

    def _source(self, name: str) -> dict[str, str]:
        """Return where the core finds a service's column such as "db.utilisation"; see `source` in page.c."""
        if not dotted.is_dotted(name) or dotted.is_counter(self.model, name):
            return {}
        table, keys = named.locate(self.model, name, self.plan.rows, self.plan.pool)
        if keys.min() != keys.max():
            raise ValueError(f"{name}: a live figure needs this row at the same position in every table")
        result = dotted.result(self.model, name)
        if result.of is not None:
            self._check_models(name)
        return {"source": f"{result.column.name} {table} {keys[0]} {result.of.name if result.of else ''}"}

    def _check_models(self, name: str) -> None:
        """Raise ValueError if a component lacks the column `name` at some position of a slider."""
        for slider in (candidate for candidate in self.sliders if "topology" in self._changed_by(candidate)):
            for shown, slider_settings in zip(self._value_labels(slider), self.sets(slider), strict=True):
                model = resolve(find(self.model.name), slider_settings, check=False).model
                try:
                    has_column = dotted.result(model, name).of is not None
                except KeyError:
                    has_column = False
                if not has_column:
                    raise ValueError(
                        f"there is no column {name} with {slider} = {shown}; choose a column that exists at "
                        "every position of the slider"
                    )

    def _start_position(self, name: str, value: object) -> int:
        """Return the index of a slider's initial value.

        That is 0 if no value is given.
        """
        coords = self.plan.coords[name].tolist()
        if value is None:
            return 0
        field = self._described(name)
        if value not in coords and isinstance(value, str) and field.get("unit"):
            with naming(f"start: {name}"):
                value = _core.quantity(value, field["unit"])
        with contextlib.suppress(ValueError):
            return grid.locate(name, self.plan.coords[name], value)
        if value not in coords:
            raise ValueError(f"start: {name} = {value} is not among its values {coords}")
        return coords.index(value)

    def _changed_by(self, name: str) -> list[str]:
        """Return the parameters that a dimension changes. Each argument of a policy is listed separately."""
        names = [p for p, dim in self.plan.varied.items() if dim == name]
        arguments = [p for p in names if dotted.policy_argument(self.model, p)]
        return dotted.parameters(self.model, (p for p in names if p not in arguments)) + arguments

    def _text(self, field: Field, row: Array) -> str:
        if not (key := field.get("argument")):
            return exact_text(self.model, field, row, self.plan.pool)
        (text,) = policy_arguments.texts_at(self.model, field.name, np.reshape(row, 1), self.plan.pool)
        if text is None or key not in (parts := policy_text.parse(text)).arguments:
            raise ValueError(f"{field.name}: every policy of a live figure must have this argument")
        return policy_text.format_value(parts.arguments[key], parts.units.get(key))

    def sets(self, name: str) -> list[dict[str, str]]:
        """For each value of a dimension, the parameters that it sets, as texts."""
        k = self.plan.dims.index(name)
        rows = np.moveaxis(self.plan.rows, k, 0).reshape(self.plan.shape[k], -1)[:, 0]
        fields = [self.model.field(p) for p in self._changed_by(name)]
        return [{f.name: self._text(f, row) for f in fields} for row in rows]

    def list_own_lengths(self) -> list[str]:
        """Return the derived lengths that differ between the points, which each curve derives again."""
        varying = lengths.list_varying(self.model, self.plan.rows)
        return [name for name in varying if name in self.plan.derived]

    def fixed(self) -> dict[str, str]:
        """The parameters that no dimension sets and that are not at their defaults."""
        row = self.plan.rows.reshape(-1)[0]
        varied = [name for dim in self.plan.dims for name in self._changed_by(dim)]
        names = params.changed(self.model, row, self.plan.pool, but=varied + self.list_own_lengths())
        return {n: exact_text(self.model, self.model.field(n), row, self.plan.pool) for n in names}

    def _described(self, name: str) -> JsonObject:
        """Return the label and unit of a dimension.

        An axis that merely shares a parameter's name does not get that parameter's label.
        """
        about = self.plan.about[name]
        if self.plan.varied.get(name) != name:
            return about
        field = self.model.field(name)
        has_names = self.plan.coords[name].dtype.kind not in "fiu"
        is_same = about["doc"] == field.doc and (has_names or about["unit"] == field.unit)
        return units.in_percent(field | about) if is_same else about

    def _value_labels(self, name: str) -> list[str]:
        about, coords = self._described(name), self.plan.coords[name]
        if coords.dtype.kind in "fiu":
            unit, factor = units.field_unit(about), units.field_factor(about)
            values = coords.tolist()
            return ["off" if math.isnan(v) else units.joined(units.number(v * factor), unit) for v in values]
        return [{True: "on", False: "off"}.get(v, str(v)) for v in coords.tolist()]

    def data(self, reps: int, seed: int) -> JsonObject:
        """Return the figure as JSON for `live.js`; `FigureSpec` in entry.js lists the keys."""
        return {
            "model": self.model.name,
            "exact": self.model.exact,
            "reps": 1 if self.model.exact else reps,
            # A larger seed is sent as a string, because JavaScript would round it.
            "seed": seed if seed < 2**53 else str(seed),
            "set": self.fixed(),
            "x": self._axis(),
            "y": {
                "name": self.column.name,
                **self.source,
                "label": units.column_label(units.in_percent(self.column)),
                "factor": units.field_factor(units.in_percent(self.column)),
                **limits.extreme_entry(self.column),
            },
            **({"derives": True} if self.list_own_lengths() else {}),
            "sliders": [
                {
                    "name": name,
                    "label": units.field_title(self._described(name)),
                    "start": self.at[name],
                    "positions": [
                        {"shown": text, "set": settings_at}
                        for text, settings_at in zip(self._value_labels(name), self.sets(name), strict=True)
                    ],
                }
                for name in self.sliders
            ],
        }

    def _axis(self) -> JsonObject:
        about, coords, sets = self._described(self.x), self.plan.coords[self.x], self.sets(self.x)
        if coords.dtype.kind not in "fiu":
            raise ValueError(f"{self.x}: the axis of a live figure needs numbers, not {coords.tolist()[:3]}")
        if np.isnan(coords).any():
            raise ValueError(
                f"{self.x}: the axis of a live figure has no place for None; leave it out, or give another "
                "parameter several numbers, which makes this one a slider"
            )
        if len(sets[0]) != 1:
            raise ValueError(f"{self.x}: the axis of a live figure sets one parameter, not {len(sets[0])}")
        positions = (coords * units.field_factor(about)).tolist()
        return {
            "param": next(iter(sets[0])),
            "label": units.axis_label(about),
            "log": _is_even_in_logs(positions),
            "points": [
                {"at": v, "text": next(iter(point_settings.values()))}
                for v, point_settings in zip(positions, sets, strict=True)
            ],
        }


def _is_even_in_logs(values: Sequence[float]) -> bool:
    """Return whether the values are spread over a wide range, and suit a logarithmic axis."""
    if len(values) < 3 or min(values) <= 0 or max(values) < 30 * min(values):
        return False
    return math.sqrt(min(values) * max(values)) > 0.4 * sorted(values)[len(values) // 2]

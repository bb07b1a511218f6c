"""The numbers behind the picture of a fitted load test."""

from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING

import numpy as np

from distlab._base import units
from distlab._base.aliases import Array
from distlab._base.descriptors import Field
from distlab._plots import fitted_load
from distlab._studies.fit import conditions
from distlab._studies.fit.observations import Observations

if TYPE_CHECKING:
    from distlab._base.style import Picture
    from distlab._studies.fit.result import Fit

BEYOND = 0.3  # the curves go on by this share of the highest load
LOADS = 14  # of a curve
GROUPS_MAX = 7


def draw(fit: Fit) -> Picture:
    """Curves along the load, one for each column and each set of the other conditions; else row by row."""
    data, load = fit.observations, fit.load
    others = [n for n, v in data.conditions.items() if n not in (load, *conditions.LENGTHS)]
    others = [name for name in others if conditions.varies(data.conditions[name])]
    labels = [
        ", ".join(f"{n} {units.value_text(data.conditions[n][row], data.fields[n])}" for n in others)
        for row in range(data.rows)
    ]
    found = zip(fit._factors, fit._point, strict=True)
    parts = [f"{one.name} {'unknown' if one.name in fit._open() else one.text(n)}" for one, n in found]
    note = " · ".join([fit.model.name, *parts, *["the model does not fit"] * (not fit.fits)])
    if load is None or len(set(labels)) > GROUPS_MAX:
        rows = np.arange(data.rows)
        curves = _curves(fit, "", np.ones(len(data), bool), data.row, rows, data.conditions)
        return fitted_load.draw(curves, Field(name="row", type="int"), fit.confidence, note, joined=False)
    if fit._curves is None:
        fit._curves = []
        for label in dict.fromkeys(labels):
            own = np.array(labels)[data.row] == label
            at, row = _loads(data, load, fit._seen), labels.index(label)
            given = {load: at} | {name: np.repeat(data.conditions[name][[row]], len(at)) for name in others}
            x = data.conditions[load][data.row]
            fit._curves += _curves(fit, label, own, x, at, conditions.completed(data, given))
    return fitted_load.draw(
        fit._curves, data.fields[load], fit.confidence, f"{note} · grey: beyond the fitted loads"
    )


def _loads(data: Observations, load: str, seen: Array) -> Array:
    """Where a curve is computed: closer together at high loads, where it bends."""
    measured, field = data.conditions[load], data.fields[load]
    low, high = measured.min(), measured.max()
    if low == high:
        low = max(low / 2, field.min)
    fitted, size = measured[data.row[seen]].max(), max(abs(high), high - low)
    end = min(max(fitted + BEYOND * size, high + BEYOND / 4 * size), field.max)
    share = np.linspace(0, 1, LOADS)
    if fitted_load.is_wide(measured):
        at = np.geomspace(low, min(2 * high, field.max), LOADS)
    else:
        at = low + (end - low) * (1.4 * share - 0.4 * share**2)
    return np.unique(np.round(at).astype(np.int64) if field.type == "int" else np.minimum(at, field.max))


def _curves(
    fit: Fit, label: str, own: Array, x: Array, at: Array, given: Mapping[str, Array]
) -> list[fitted_load.Curve]:
    """The values `own` at their `x`, with the model at `at`, whose conditions are `given`."""
    data = fit.observations
    columns = {name: data.columns[name] for name in fit.errors if name in data.column[own]}
    if not columns:
        return []
    asked = conditions.grid(fit.model, given, columns)
    band, out = fit.band(asked), []
    for name, column in columns.items():
        mine = own & (data.column == name)
        model = np.broadcast_to(band[:, asked.column == name], (3, len(at)))
        out.append(
            fitted_load.Curve(
                column, label, x[mine], data.value[mine], fit._seen[mine], fit.held_out[mine], at, model
            )
        )
    return out

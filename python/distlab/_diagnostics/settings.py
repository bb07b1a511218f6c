"""Find the settings of inner models that can apply at no point: of components, designs and subjects."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Sequence

import numpy as np

from distlab._base.aliases import Array
from distlab._base.notices import Notice
from distlab._inputs import dotted
from distlab._inputs.model import Model
from distlab._inputs.parts import design_models
from distlab._inputs.parts.components import stored
from distlab._inputs.setup_text import parameters_in
from distlab._outputs.model_warnings import of_rows

Design = tuple[Model, Array, Sequence[Array]]  # a model, rows of parameters, and the pool of their tables


def find_idle_parts(designs: Iterable[Design], excused: Collection[str]) -> list[Notice]:
    """Return a notice for each such setting that is idle wherever it is given, unless it is `excused`."""
    flat = ((model, np.ascontiguousarray(rows).reshape(-1), pool) for model, rows, pool in designs)
    return select_idle_parts(((design, of_rows(*design, mask=True)) for design in flat), excused)


def select_idle_parts(
    reports: Iterable[tuple[Design, Sequence[Notice]]], excused: Collection[str]
) -> list[Notice]:
    """Do the work of `find_idle_parts` for designs with flat rows, each with its model's warnings."""
    idle: dict[str, Notice] = {}
    effective = set(excused)
    for (model, rows, pool), of_model in reports:
        open_points = _locate_settings(model, rows, pool)
        for notice in of_model:
            if notice.code == "unused":
                idle.setdefault(notice.subject, notice._replace(points=()))
                points = open_points.setdefault(notice.subject, set(range(rows.size)))
                points.difference_update(notice.points or (0,))
        effective.update(name for name, points in open_points.items() if points)
    return [notice for name, notice in idle.items() if name not in effective]


def _locate_settings(model: Model, rows: Array, pool: Sequence[Array]) -> dict[str, set[int]]:
    """Return the points at which each setting of a component or a design is given."""
    if model.components:
        return _locate_component_settings(model, rows, pool)
    points_by_setting: dict[str, set[int]] = {}
    if model._hosts_design:
        texts, positions = design_models.read_texts(model, rows, pool)
        for position, text in enumerate(texts):
            points = np.flatnonzero(positions == position).tolist()
            for name in parameters_in(text):
                points_by_setting.setdefault(f"{dotted.DESIGN}.{name}", set()).update(points)
    return points_by_setting


def _locate_component_settings(model: Model, rows: Array, pool: Sequence[Array]) -> dict[str, set[int]]:
    """Return the points at which each setting of a component, such as "db.ttl", is given."""
    topology = dotted.topology(model)
    points_by_table: dict[object, list[int]] = {}
    for point, table in enumerate(rows[topology.name].tolist()):
        points_by_table.setdefault(table, []).append(point)
    points_by_setting: dict[str, set[int]] = {}
    for points in points_by_table.values():
        for service, text, _ in stored(topology, rows[points[0]], pool):
            for name in parameters_in(text):
                points_by_setting.setdefault(f"{service}.{name}", set()).update(points)
    return points_by_setting

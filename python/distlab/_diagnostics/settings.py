"""Find the settings of components that have no effect at any point."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Sequence

import numpy as np

from distlab._base.aliases import Array
from distlab._base.notices import Notice
from distlab._inputs import dotted
from distlab._inputs.model import Model
from distlab._outputs.model_warnings import of_rows


def without_effect(
    designs: Iterable[tuple[Model, Array, Sequence[Array]]], quiet: Collection[str]
) -> tuple[list[Notice], list[Notice]]:
    """Return two lists: notices of component settings without effect at any point, and all other notices.

    Each design is a tuple (model, parameter rows, pool of the tables that the rows refer to). Settings named
    in `quiet` get no notice, even if they have no effect.
    """
    ineffective: dict[str, Notice] = {}
    other_notices = []
    exempt_names = set(quiet)
    for model, given_rows, pool in designs:
        rows = np.ascontiguousarray(given_rows).reshape(-1)
        notices = of_rows(model, rows, pool, mask=True)
        effective_points = _locate_component_settings(model, rows, pool)
        for notice in notices:
            if notice.code == "unused" and notice.subject in effective_points:
                ineffective.setdefault(notice.subject, notice._replace(points=()))
                effective_points[notice.subject].difference_update(notice.points or (0,))
            else:
                other_notices.append(notice)
        exempt_names.update(name for name, points in effective_points.items() if points)
    return [notice for name, notice in ineffective.items() if name not in exempt_names], other_notices


def _locate_component_settings(model: Model, rows: Array, pool: Sequence[Array]) -> dict[str, set[int]]:
    """Return the points at which each setting of a component, such as "db.ttl", is given."""
    from distlab._inputs.parts.components import stored
    from distlab._inputs.setup_text import parameters_in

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

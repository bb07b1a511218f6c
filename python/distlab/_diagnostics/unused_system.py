"""Service times of a system that no row uses. The core's conditions cannot test what simulates a row."""

from __future__ import annotations

import numpy as np

from distlab._inputs import dotted
from distlab._inputs.design import Plan
from distlab._inputs.parts import cells


def list_idle(plan: Plan) -> dict[str, str]:
    """Return such settings, as "service" or "db.service", each with the condition that it needs."""
    topology = dotted.topology(plan.model)
    points = plan.rows.reshape(-1)
    refs = points[topology.name][cells.distinct(points[topology.name])[0]].tolist()
    rows = np.concatenate([plan.pool[table][first : first + count] for table, first, count in refs if count])
    has_model = rows["model"]["count"] > 0
    has_service = rows["service"]["kind"] >= 0
    unused = set(rows["name"][has_service & has_model]) - set(rows["name"][has_service & ~has_model])
    idle = {f"{name.decode()}.service": "the row has no model" for name in sorted(unused)}

    is_inherited = (~has_model & ~has_service).any() or not points[topology.name]["count"].all()
    if not is_inherited and (points["service"] != plan.model.defaults()["service"]).any():
        idle["service"] = "a row has neither a model nor a service of its own"
    return idle

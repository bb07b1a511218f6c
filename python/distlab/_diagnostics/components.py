"""Cells of a system's topology that have no effect because their row is a component."""

from __future__ import annotations

from collections.abc import Sequence

import numpy as np

from distlab._base.aliases import Array
from distlab._inputs import dotted
from distlab._inputs.model import Model
from distlab._inputs.parts import cells


def service_cells(model: Model, rows: Array, pool: Sequence[np.ndarray]) -> dict[str, str]:
    """Return the unused `service` cells, such as "db.service", each with the condition that it needs.

    A row's service time is unused if, at every point that sets it, a nested model simulates the row.
    """
    topology = dotted.topology(model)
    refs = rows.reshape(-1)[topology.name]
    unused, used = set[str](), set[str]()
    for table, first, count in refs[cells.distinct(refs)[0]].tolist():
        topology_rows = pool[table][first : first + count] if count else np.zeros(0, topology.table.dtype)
        has_service = topology_rows["service"]["kind"] >= 0
        for name, has_model in zip(
            topology_rows["name"][has_service], topology_rows["model"]["count"][has_service], strict=True
        ):
            (unused if has_model else used).add(name.decode())
    return {f"{row}.service": "the row has no model" for row in sorted(unused - used)}

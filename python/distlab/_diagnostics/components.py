"""Cells of a system that its components make useless."""

from __future__ import annotations

from collections.abc import Sequence

import numpy as np

from distlab._base.aliases import Array
from distlab._inputs import cells, dotted
from distlab._inputs.model import Model


def service_cells(model: Model, rows: Array, pool: Sequence[np.ndarray]) -> dict[str, str]:
    """The cells `service` of rows that are components at every point, each with its condition."""
    topology, flat = dotted.topology(model), rows.reshape(-1)
    refs = flat[topology.name]
    idle, used = set[str](), set[str]()
    for table, first, count in refs[cells.distinct(refs)[0]].tolist():
        lines = pool[table][first : first + count] if count else np.zeros(0, topology.table.dtype)
        given = lines["service"]["kind"] >= 0
        for name, has_model in zip(lines["name"][given], lines["model"]["count"][given], strict=True):
            (idle if has_model else used).add(name.decode())
    return {f"{row}.service": "the row has no model" for row in sorted(idle - used)}

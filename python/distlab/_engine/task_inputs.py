"""The parameters of a task, with only those input tables that its points use.

The core copies the tables of its pool in every call, and an executor may pickle them. If each point has a
table of its own, the whole pool in every task would cost time in proportion to the square of the points.
"""

from __future__ import annotations

import numpy as np

from distlab._base.aliases import Array
from distlab._outputs.block import expand_ranges
from distlab._outputs.job import Job

UNUSED = np.zeros(0)  # holds the place of an array, because references count positions in the pool


class TaskInputs:
    """Selects points of a job."""

    def __init__(self, job: Job) -> None:
        self._job = job
        self._names = [field.name for field in job.model.fields if field.type == "table"]
        self._pool_without_tables = list(job.pool)
        for name in self._names:
            for number in _list_arrays(job.rows[name]):
                self._pool_without_tables[number] = UNUSED

    def select(self, points: Array) -> tuple[Array, list[Array]]:
        """Return the parameters of these points, and a pool for them."""
        rows = self._job.rows.take(points)
        pool = list(self._pool_without_tables)
        if not self._names:
            return rows, pool
        references = np.stack([rows[name] for name in self._names])
        for number in _list_arrays(references):
            lines = self._job.pool[number]
            is_here = (references["table"] == number) & (references["count"] > 0)
            counts = references["count"][is_here].astype(np.intp)
            if counts.sum() < len(lines):
                lines = lines.take(expand_ranges(references["first"][is_here].astype(np.intp), counts))
                references["first"][is_here] = np.cumsum(counts) - counts
            pool[number] = lines
        for name, column in zip(self._names, references, strict=True):
            rows[name] = column
        return rows, pool


def _list_arrays(references: Array) -> set[int]:
    """The positions in the pool to which these references point."""
    return set(references["table"][references["count"] > 0].tolist())

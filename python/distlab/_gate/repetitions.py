"""Repeat the runs of an experiment as a sweep.

A campaign reports one value per run, from which a quantile or ratio over all runs cannot be computed.
"""

from __future__ import annotations

from collections.abc import Sequence

import numpy as np

from distlab._base.checks import check_budget
from distlab._engine.progress import Progress
from distlab._engine.sweep import run_blocks
from distlab._inputs import dotted
from distlab._inputs.setup import read
from distlab._outputs import block
from distlab._outputs.data import ResultData
from distlab._outputs.gather import gathered
from distlab._outputs.job import Job
from distlab._outputs.model_warnings import of_rows
from distlab._outputs.results import Sweep


def repeated(
    text: str, keys: Sequence[str], columns: Sequence[str], confidence: float, threads: int | None
) -> Sweep:
    """Run the setup `text` once for each random key, and return a Sweep that can summarise `columns`."""
    model, row, pool = read(text)
    rows, numbers = row.reshape(1), np.array([[int(key, 16) for key in keys]], np.uint64)
    model = model.for_rows(rows, pool)._counting(pool)
    keep = block.parse_keep(model, dotted.outputs(model, columns))
    job = Job(model, rows, pool, numbers, keep, check_budget(None), threads=threads or 0)
    empty = Sweep(ResultData.without_runs(model, rows, pool, seed=0), confidence=confidence)
    result = gathered(empty, run_blocks(job, 0, len(keys), Progress(False)), numbers, keep)
    result.data.warnings = tuple(of_rows(model, rows, pool))  # needed to judge whether the runs are too short
    return result

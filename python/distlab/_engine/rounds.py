"""Run some repetitions of all points on a job's executor, without the rows that are already done."""

from __future__ import annotations

from collections.abc import Iterable
from typing import TYPE_CHECKING, Protocol

import numpy as np

from distlab._base.aliases import Array
from distlab._engine.default_crew import DefaultCrew
from distlab._engine.executor import LANES_UNKNOWN, Crew, Cutter, count_workers, row_weights
from distlab._engine.processes import OptionalWorkers

if TYPE_CHECKING:
    from distlab._engine.progress import Progress
    from distlab._outputs.block import Block
    from distlab._outputs.job import Job


class Store(Protocol):
    """Keeps finished rows, as a checkpoint does."""

    def add(self, blocks: list[tuple[Block, Array]], /) -> None:
        """Store each block, which comes with the numbers of its points."""


def run_round(
    job: Job, r0: int, r1: int, bar: Progress, reused: Iterable[Block] = (), store: Store | None = None
) -> list[Block]:
    """Blocks of repetitions r0..r1 of every point: the reused ones, and the others from the executor.

    store is the checkpoint that receives the new ones.
    """
    kind = DefaultCrew if isinstance(job.executor, OptionalWorkers) else Crew
    blocks, tick = list(reused), bar.block()
    done = _mark_rows(job, r0, r1, blocks)
    bar.find(int(done.sum()))
    while True:
        points = np.flatnonzero(~done.all(axis=1))
        weights = row_weights(job)[points] if points.size else np.ones(0)
        lanes = count_workers(job.executor) or LANES_UNKNOWN
        cutter = Cutter(done[points], weights, r0, lanes, is_blind=job.model.calls_python)
        crew = kind(job, cutter, points, tick, int(done.sum()), store)
        for block in blocks:
            crew.charge_outputs(block)
        blocks += crew.run()
        if crew.before + crew.rows_done == done.size:
            bar.block_done(done.size)
            return blocks
        done = _mark_rows(job, r0, r1, blocks)  # workers have refused the rest


def _mark_rows(job: Job, r0: int, r1: int, blocks: Iterable[Block]) -> Array:
    """For each point and each of the repetitions r0..r1, whether these blocks have its row."""
    done = np.zeros((len(job.rows), r1), bool)
    for block in blocks:
        done[block.index] = True
    return done[:, r0:]

"""The runs of a sensitivity study: a pick-freeze design in which the seed is one more input.

A pick-freeze design measures the effect of a setting by running a point twice: once as it is, and once with
only that setting changed. The points are the rows of two independent matrices, A and B, which have a column
for each setting.

The *base* is the sweep of all rows of A and B, each row with a separate seed. A *part* is a sweep of some
rows of A in which zero, one or two settings are taken from B. A row has the same seed in every part, and this
seed is independent of the row's seed in the base.

Quasi-random rows are not independent, so the rows come from `BLOCKS` Sobol' sequences that are scrambled
independently: row r belongs to sequence r % BLOCKS. Intervals come from the differences between the blocks.
"""

from __future__ import annotations

import math
from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, NamedTuple

import numpy as np

from distlab._base.aliases import Array
from distlab._base.checks import need
from distlab._inputs import dotted
from distlab._outputs import omitted, unanswered
from distlab._studies.space.runner import EXTRA

if TYPE_CHECKING:
    from distlab._outputs.results import Sweep

BLOCKS = 16
# The screening schedule, as pairs (divisor, settings kept): after 1/4 of the rows only the 10 most
# influential settings are still varied, and after 1/2 of the rows only the top 5.
ROUNDS = ((4, 10), (2, 5))
PAIRED = 4  # this many of the most influential settings are also changed in pairs
# Indices along the first axis of a Table. Lines 0 (RESEEDED) and 1 hold the base runs of A and B. Line FROZEN
# holds A, unchanged, with the seeds that all parts share. The lines from CHANGED on hold A with one setting,
# and then with a pair of settings, taken from B.
RESEEDED, FROZEN, CHANGED = 0, 2, 3


def matrices(rows: int, settings: int, rng: np.random.Generator) -> Array:
    """The positions of A and B in the unit cube: shape (2, rows, settings)."""
    qmc = need("scipy.stats.qmc", EXTRA, recent=True)
    power = math.ceil(math.log2(math.ceil(rows / BLOCKS)))
    blocks = [qmc.Sobol(2 * settings, rng=block_rng).random_base2(power) for block_rng in rng.spawn(BLOCKS)]
    return np.stack(blocks, axis=1).reshape(-1, 2, settings)[:rows].swapaxes(0, 1)


class Round(NamedTuple):
    """A round of screening: in the rows from `start` to `stop`, the top `kept` settings are varied."""

    start: int
    stop: int
    kept: int


def rounds(rows: int, settings: int) -> list[Round]:
    """Split the rows into rounds. The first round varies every setting, and later rounds only the top few."""
    plan, start, kept = [], 0, settings
    for fraction, fewer in ROUNDS:
        stop = math.ceil(rows / fraction / BLOCKS) * BLOCKS
        if fewer < kept and start < stop < rows:
            plan.append(Round(start, stop, kept))
            start, kept = stop, fewer
    return [*plan, Round(start, rows, kept)]


def runs_at_most(plan: Sequence[Round], exact: bool) -> int:
    """Return an upper bound on the number of runs of a study.

    An exact model has no seeds, so it does not run A a second time with the seeds of the parts.
    """
    last = plan[-1]
    singles = sum((stage.stop - stage.start) * (stage.kept + (not exact)) for stage in plan)
    return 2 * last.stop + singles + (last.stop - last.start) * math.comb(min(PAIRED, last.kept), 2)


class Table(NamedTuple):
    """The values of one result column in all runs of a design.

    The arrays have the shape (lines, rows). A line is one variant of the rows: see RESEEDED, FROZEN and
    CHANGED. A run without a result has the value NaN.
    """

    values: Array
    finished: Array  # the run was made and did not end with an error
    refused: Array  # the run ended with an error


def read(sweep: Sweep, column: str, bounds: unanswered.Bounds, failed: bool = False) -> tuple[Array, Array]:
    """Return the column's value in each run, and a mask of the runs that ended with an error.

    The sweep must have one repetition. If `failed` is true, the values are instead the share of failed
    requests. Otherwise those count as infinitely slow in a latency, unless `bounds` accept them.
    """
    if failed:
        values = omitted.failed_share(sweep, column)
    elif unanswered.failed_shares(sweep, column, bounds) is not None:
        values = unanswered.values(sweep, column, bounds)
    else:
        values = sweep[column] if dotted.is_dotted(column) else sweep.array[column]
    return np.asarray(values, float).reshape(-1), sweep.data.is_failed.reshape(-1)


@dataclass
class Design:
    """The points of A and B, and the sweeps so far."""

    points: Array
    base: Sweep
    # For each part: the indices of the settings taken from B, its first row, and its runs.
    parts: list[tuple[tuple[int, ...], int, Sweep]] = field(default_factory=list)
    bounds: unanswered.Bounds = unanswered.ON_SUCCESS  # those of the goals; the default serves older pickles

    @property
    def rows(self) -> int:
        """The number of rows of a matrix."""
        return int(self.points.shape[1])

    @property
    def settings(self) -> int:
        """The number of settings."""
        return int(self.points.shape[2])

    @property
    def pairs(self) -> list[tuple[int, ...]]:
        """The pairs of settings that were changed together, in the order of their lines in a Table."""
        return [changed for changed, _, _ in self.parts if len(changed) == 2]

    def mixed(self, changed: tuple[int, ...], rows: Round) -> Array:
        """Return these rows of A, with the settings whose indices are in `changed` taken from B."""
        a, b = self.points[:, rows.start : rows.stop]
        return np.where(np.isin(np.arange(self.settings), changed), b, a)

    def table(self, column: str, failed: bool = False) -> Table:
        """Collect the values of a column from the base and all parts. `failed` is as in `read`."""
        order = [(), *((k,) for k in range(self.settings)), *self.pairs]
        lines = {changed: FROZEN + k for k, changed in enumerate(order)}
        values = np.full((FROZEN + len(lines), self.rows), np.nan)
        was_run, refused = np.zeros((2, *values.shape), bool)
        values[:FROZEN], refused[:FROZEN] = (
            array.reshape(2, -1) for array in read(self.base, column, self.bounds, failed)
        )
        was_run[:FROZEN] = True
        if self.base.model.exact:
            values[FROZEN], refused[FROZEN], was_run[FROZEN] = values[RESEEDED], refused[RESEEDED], True
        for changed, start, sweep in self.parts:
            cells = lines[changed], slice(start, start + sweep.points)
            (values[cells], refused[cells]), was_run[cells] = read(sweep, column, self.bounds, failed), True
        return Table(np.where(refused, np.nan, values), was_run & ~refused, refused)

    def break_ties(self, column: str) -> Array | None:
        """Return the failed shares that rank a latency's infinite values; None if no failure counts."""
        is_counted = unanswered.failed_shares(self.base, column, self.bounds) is not None
        return self.table(column, failed=True).values if is_counted else None

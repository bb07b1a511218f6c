"""Find the columns that change most along a dimension, by applying `leading` to a sample of points."""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple

import numpy as np

from distlab._base.grid import spread
from distlab._outputs import leading, unanswered

if TYPE_CHECKING:
    from distlab._outputs.results import Sweep

# Limits of the sample: the values along the dimension, and the combinations of the other dimensions.
VALUES_MAX, LINES_MAX = 8, 6
RUNS_MAX = 5000  # the most runs in the sample
# The name of the sample's dimension into which all other dimensions of the sweep are flattened.
LINE = "(line)"


class Choice(NamedTuple):
    """The column that a plot shows."""

    name: str
    # Whether the column changes too little to be visible on an axis that starts at 0.
    slight: bool = False
    # Whether no column changes along the dimension.
    idle: bool = False


def _sample(sweep: Sweep, dim: str) -> Sweep | None:
    """Return a small sweep with sampled values of `dim` for a few combinations of the other dimensions.

    Values at which all runs failed are skipped. Return None if fewer than two remain.
    """
    points = np.arange(sweep.points).reshape(sweep.shape)
    lines = np.moveaxis(points, sweep.dims.index(dim), -1).reshape(-1, len(sweep.coords[dim]))
    lines = lines[spread(len(lines), LINES_MAX)]
    values = np.flatnonzero(sweep.data.good_runs[lines].any(axis=0))
    if values.size < 2:
        return None
    values = values[spread(values.size, VALUES_MAX)]
    lines = lines[:, values]
    data = sweep._at(lines.ravel()).data
    reps = RUNS_MAX // lines.size
    sample: Sweep = sweep._like(
        **vars(data)
        | {
            "keys": data.keys[:, :reps],
            "metrics": np.ascontiguousarray(data.metrics[:, :reps]),
            "fingerprints": data.fingerprints[:, :reps],
            "counts": {name: counts[:, :reps] for name, counts in data.counts.items()},
            "failures": [(point, rep, code, text) for point, rep, code, text in data.failures if rep < reps],
        },
        dims=[LINE, dim],
        coords={LINE: np.arange(len(lines)), dim: sweep.coords[dim][values]},
        aux={},
    )
    sample.data.model = sweep.model  # the sample may be exact although the whole sweep is not
    return sample


def find_changes(sweep: Sweep, dim: str, limit: int) -> list[leading.Change] | None:
    """Return the columns that the dimension changes most; None if it has no two values to compare."""
    sample = _sample(sweep, dim)
    if sample is None:
        return None
    comparison = sample.compare(dim)
    comparison._bounds = unanswered.ON_SUCCESS  # this chooses columns to show, and judges nothing
    with np.errstate(all="ignore"):
        return leading.along_axis(comparison, limit)

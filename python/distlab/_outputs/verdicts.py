"""Tell the runs that refute a property from those that have not decided it. A verdict is 0 for both."""

from __future__ import annotations

from typing import TYPE_CHECKING

import numpy as np

from distlab._base import codes
from distlab._base.aliases import Array
from distlab._base.descriptors import Column
from distlab._base.units import UNDECIDED

if TYPE_CHECKING:
    from distlab._outputs.results import Sweep
    from distlab._outputs.run import Run


def share_of_decided(result: Run | Sweep, column: Column) -> Array:
    """Return a column of a run, or at each point; for a verdict, the share of yes among the decided runs.

    That share is NaN if no run has decided anything.
    """
    value = np.asarray(result[column.name], float)
    if not column.is_verdict or column.choices:
        return value
    if column.name in result.model.metrics:
        ratios = result.data.metrics[column.name]  # those of failed runs are {0, 0}
        yes, decided = ratios["num"].sum(axis=1), ratios["den"].sum(axis=1)
    elif code := codes.find_code(column):  # of a component
        words = result.column(code).choices
        singles = result._singles(code) if hasattr(result, "dims") else result[code]
        runs = np.reshape(singles, (value.size, -1))
        yes = (runs == 0).sum(axis=1)
        decided = np.isin(runs, [k for k, word in enumerate(words) if word not in UNDECIDED]).sum(axis=1)
    else:
        return value
    return np.asarray(yes / np.where(decided > 0, decided, np.nan)).reshape(value.shape)


def is_measured(sweep: Sweep, name: str) -> bool:
    """Return whether a column has any value other than NaN, or a verdict any run that has decided it."""
    column = sweep.column(name)
    if column.is_verdict:
        return not np.isnan(share_of_decided(sweep, column)).all()
    return sweep._has_values(name)

"""The warnings of a model about its parameters, such as overload, which a sweep with errors="mask" omits.

A study tries overloaded points on purpose. So it passes on the warnings about its answer, and those that hold
at all of its points. The same goes for points that have not settled.
"""

from __future__ import annotations

from collections.abc import Collection, Sequence
from typing import TYPE_CHECKING

import numpy as np

from distlab._base.aliases import Array
from distlab._base.checks import warn
from distlab._base.notices import Notice, sentences_of
from distlab._diagnostics.settings import of_rows, without_effect
from distlab._outputs.unsettled import remedy

if TYPE_CHECKING:
    from distlab._inputs.model import Model
    from distlab._outputs.results import Sweep

POINTS_MAX = 256  # of a sweep, that are looked at


def of_row(model: Model, row: Array, pool: Sequence[Array]) -> str:
    """The model's warnings about one point, if any. Settings of components without effect do not count."""
    row = np.ascontiguousarray(row).reshape(1)
    if model.components:
        said = without_effect([(model, row, pool)], ())[1]
    else:
        try:
            said = of_rows(model, row, pool)
        except (TypeError, ValueError, KeyError):  # a refused point, which its runs report
            return ""
    return sentences_of(said)


def unsettled(sweep: Sweep) -> dict[int, str]:
    """For each point that has not settled, what shows it and what helps."""
    return {
        found.point: f"{found.sentence}; {remedy(sweep.model, found)}"
        for found in reversed(sweep.data.unsettled)
    }


def _rows(sweep: Sweep) -> list[Array]:
    """Points from all over a sweep that the model has accepted."""
    ran = np.flatnonzero(~np.asarray(sweep.data.is_failed).all(axis=1))
    if sweep.model.written or not ran.size:
        return []
    places = np.unique(np.linspace(0, ran.size - 1, POINTS_MAX).round().astype(int))
    return [sweep.data.rows[k : k + 1] for k in ran[places]]


def warn_without_effect(sweep: Sweep, quiet: Collection[str]) -> None:
    """Name the settings of components that have no effect at any point, apart from the quiet ones."""
    points = [(sweep.model, row, sweep.data.pool) for row in _rows(sweep)] if sweep.model.components else []
    warn(*without_effect(points, quiet)[0])


def warn_if_everywhere(sweep: Sweep) -> None:
    """Pass on the warning about the first point, if every point has one or has not settled."""
    rows = _rows(sweep)
    if rows and all(of_row(sweep.model, row, sweep.data.pool) for row in rows):
        first = of_row(sweep.model, rows[0], sweep.data.pool)
        sentence = f"{first} (at the first point; the others have warnings too)"
        warn(Notice("model", sentence, source=sweep.model.name))
    elif len(unsettled(sweep)) == sweep.points:
        sentence = f"{unsettled(sweep)[0]} (at the first point; the others have not settled either)"
        warn(Notice("unsettled", sentence, source=sweep.model.name))

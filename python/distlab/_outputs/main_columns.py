"""The columns that a table or a plot shows unless it is told which."""

from __future__ import annotations

import itertools
from collections.abc import Collection, Iterable, Iterator
from typing import TYPE_CHECKING

import numpy as np

from distlab._base import codes
from distlab._base.grid import spread
from distlab._outputs import cells, featured
from distlab._outputs.leading import CLEAR
from distlab._outputs.movement import Choice, find_changes
from distlab._outputs.verdicts import share_of_decided

if TYPE_CHECKING:
    from distlab._inputs.model import Model
    from distlab._outputs.results import Sweep
    from distlab._outputs.run import Run

COLUMNS_SHOWN = 4
COUNTERS_SHOWN = 3  # in addition to the columns
RECORDED_SHOWN = 12  # of the results that nodes record
DIMS_MAX = 3  # a table looks for changes along at most this many dimensions


def main_columns(model: Model, limit: int | None = COLUMNS_SHOWN) -> list[str]:
    """Return the model's headline column, then its metrics in order.

    Only the first histogram is included, as mean and p99. Of the columns of a verdict, only one is included,
    which has its word if possible.
    """
    names = [model.headline[1], *model._recorded_columns]
    histograms = 0
    for metric in model.metrics:
        if metric.type == "histogram":
            histograms += 1
            names += [f"{metric.name}_mean", f"{metric.name}_p99"] if histograms == 1 else []
        elif metric.name != codes.CODE and codes.VERDICTS.get(metric.name) not in model.metrics.names:
            names.append(metric.name)
    return list(dict.fromkeys(names))[:limit]


def list_run_columns(run: Run, limit: int, without: Collection[str] = ()) -> list[str]:
    """Return the first `limit` main columns that have a value, followed by the model's `main_results`.

    Results that nodes record come first, and do not count towards the limit.
    """

    def select(names: Iterable[str]) -> list[str]:
        canonical_names = dict.fromkeys(run.column(name).name for name in names)
        shown = (run.column(name) for name in canonical_names if name not in without)
        return [column.name for column in shown if not np.isnan(share_of_decided(run, column))]

    recorded = run.model._recorded_columns
    if run._is_unchecked:  # it has neither a verdict nor clients
        return select([*recorded[:RECORDED_SHOWN], "messages", "bytes"])
    built_in = [name for name in main_columns(run.model, None) if name not in recorded]
    first = select(recorded[:RECORDED_SHOWN]) + select(built_in)[:limit]
    return list(dict.fromkeys(first + select(featured.list_main_results(run))))


def _list_usual_columns(sweep: Sweep) -> Iterator[str]:
    """Yield the main columns, skipping those that are 0 or NaN at every point.

    A verdict is replaced by its share of the runs.
    """
    part = sweep._at(spread(sweep.points, cells.MANY_POINTS)) if sweep.points > cells.MANY_POINTS else sweep
    for column in map(sweep.column, main_columns(sweep.model, None)):
        name = (codes.is_repeated(column) and column.instead) or column.name
        if name not in sweep.unrecorded and (
            sweep.column(name).choices or np.nan_to_num(part.mean(name)).any()
        ):
            yield name


def shown_columns(sweep: Sweep, limit: int = COLUMNS_SHOWN) -> list[str]:
    """Return the columns that change most, taken from each dimension in turn, and then the usual ones.

    Featured results follow the first column. Results that nodes record come first, and take the
    place of the usual ones.
    """
    dims = [dim for dim in sweep.dims if len(sweep.coords[dim]) > 1][:DIMS_MAX]
    turns = itertools.zip_longest(*(find_changes(sweep, dim, limit) or () for dim in dims))
    changed_names = [change.column.name for turn in turns for change in turn if change is not None]
    if recorded := [name for name in sweep.model._recorded_columns if name not in sweep.unrecorded]:
        count = max(limit, min(len(recorded), RECORDED_SHOWN))
        return list(dict.fromkeys(recorded + changed_names))[:count]
    names: dict[str, None] = {}
    featured_names = featured.list_featured(sweep, sweep.model._about.main_results)
    for name in itertools.chain(changed_names[:1], featured_names, changed_names, _list_usual_columns(sweep)):
        names[name] = None
        if len(names) == limit:
            break
    return list(names) or main_columns(sweep.model, limit)


def shown_counters(result: Run | Sweep) -> list[str]:
    """Return the first counters of the user's policies that have a value."""
    return list(filter(result._has_values, result.model.counters))[:COUNTERS_SHOWN]


def default_column(sweep: Sweep, dim: str) -> Choice:
    """Return the column that the dimension changes most, or else the first usual one."""
    changes = find_changes(sweep, dim, 1)
    if changes:
        return Choice(changes[0].column.name, slight=bool(np.abs(changes[0].relative()).max() < CLEAR))
    measured = (name for name in _list_usual_columns(sweep) if not sweep.column(name).choices)
    return Choice(next(measured, sweep.main_column), idle=changes is not None)

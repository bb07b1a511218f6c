"""The course of a result over time."""

from __future__ import annotations

import math
from collections.abc import Mapping

from distlab import _core
from distlab._base import units
from distlab._base.aliases import Axes
from distlab._base.style import Picture
from distlab._outputs.results import Sweep
from distlab._outputs.run import Run
from distlab._plots import faults, marks, mean_course, readings, shards, terms, whole_run
from distlab._plots.request import Request
from distlab._plots.series import Series
from distlab._plots.stack import Stack


def has(result: Run | Sweep, y: str | None) -> bool:
    """Return whether a result's time series have the column or formula `y`; None means the default one."""
    try:
        mean_course.parse(result, terms.default(result.model) if y is None else y)
    except (KeyError, ValueError):
        return False
    return True


def lines(result: Run | Sweep, y: str | None, request: Request) -> list[Series]:
    """A column or a formula over time, in SI units."""
    request.refuse("a plot over time", "real")
    if request.kind == "bars":
        raise ValueError('a plot over time has lines or kind="heat", not bars')
    return mean_course.lines(result, terms.default(result.model) if y is None else y, request)


def mark(
    ax: Axes | None, results: Mapping[str, Run | Sweep], factor: float, panel: tuple[str, ...] = ()
) -> list[str]:
    """Shade the faults in `ax`, whose x axis has `factor` units per second. Return texts for the footnote."""
    spans, words = faults.of_results(results, math.inf if ax is None else ax.get_xlim()[1] / factor, panel)
    # A heat map cannot shade faults, so list them in the footnote instead.
    if ax is None:
        return [*words, *(f"{name} at {units.quantity(at, 's')}" for name, at in marks.names(spans).items())]
    marks.mark_faults(ax, [span.scaled(factor) for span in spans])
    return words


def overview(result: Run | Sweep, request: Request) -> Picture | Axes | None:
    """Draw the default picture of a run or a single point. Return None if the usual chart should be drawn."""
    if request.x not in (None, "time") or request.kind is not None or request._upright:
        return None
    if isinstance(result, Run) and shards.is_meant(result, request):
        return shards.plot(result, request)
    if request.ax is None and terms.series_of(result.model) and readings.can_repeat(result):
        try:
            stack = Stack(result)
        except _core.BudgetError:
            if request.x:
                raise
        else:
            if stack.has_story or (request.x and stack.panels):
                return stack.draw(request)
    return whole_run.plot(result, None, request) if isinstance(result, Run) and not request.x else None

"""`Run.plot`: choose between a distribution, a kept series and what `dl.plot` draws."""

from __future__ import annotations

from dataclasses import fields, replace
from typing import Any, overload

from distlab._base.aliases import Axes
from distlab._base.checks import suggestion
from distlab._base.style import Picture
from distlab._outputs.run import Run
from distlab._plots import chart, course, terms, whole_run, with_guess
from distlab._plots.request import Request


@overload
def plot_run(
    run: Run, what: str | None = None, ax: None = None, tail: bool = False, **options: Any
) -> Picture: ...
@overload
def plot_run(
    run: Run, what: str | None = None, ax: Axes = ..., tail: bool = False, **options: Any
) -> Axes: ...
def plot_run(
    run: Run, what: str | None = None, ax: Axes | None = None, tail: bool = False, **options: Any
) -> Picture | Axes:
    """See `Run.plot`. The options are those of `dl.plot`."""
    known = [field.name for field in fields(Request) if not field.name.startswith("_")]
    for name in sorted(options.keys() - known):
        raise TypeError(f"plot() has no argument {name!r}{suggestion(name, [*known, 'tail'])}")
    request = Request(ax=ax, **options)
    request.refuse("the plot of a run, which has no dimensions", "hue")
    if what is None and not tail:
        return chart.draw(run, request)
    request.refuse("a plot with tail=True" if what is None else f"a plot of {what!r}", "y")
    histograms = whole_run.histograms(run)
    name = what if what in histograms else run.model._output_name(what)
    whole_series = [series for series in run.series if len(run.model.outputs[series].key_columns) < 2]
    if name in (None, *histograms, *whole_series) and (tail or request.x is None):
        return with_guess.draw(lambda one: whole_run.plot(run, name, one, tail), request, borrow=False)
    if tail or not (isinstance(what, str) and (request.x or course.has(run, what))):
        have = histograms if tail else [*histograms, *terms.series_of(run.model)]
        raise ValueError(
            f"what must be a histogram metric {'' if tail else 'or a series '}of this run "
            f"({', '.join(have) or 'none'}), not {what!r}{suggestion(str(what), have)}"
        )
    return chart.draw(run, replace(request, y=what))

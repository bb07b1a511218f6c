"""Plot one result of a run in a single panel: a histogram's distribution, a kept series, or bars."""

from __future__ import annotations

import math

import numpy as np

from distlab._base import style, units
from distlab._base.aliases import Axes, Figure
from distlab._base.descriptors import Column
from distlab._base.style import Picture
from distlab._outputs import failures, omitted
from distlab._outputs.run import Run
from distlab._outputs.verdicts import share_of_decided
from distlab._plots import cumulative, over_time, panel_values, percentages, run_titles, scales, warning_marks
from distlab._plots.marks import HARM, mark_faults
from distlab._plots.request import Request

UNUSED = ("x", "hue", "kind", "levels", "real", "guess")


def histograms(run: Run) -> list[str]:
    """Return the names of the run's histogram metrics."""
    return [metric.name for metric in run.model.metrics if metric.type == "histogram"]


def plot(run: Run, what: str | None, request: Request, tail: bool = False) -> Picture | Axes:
    """Plot the histogram or series named `what`.

    By default, plot the first one that is not empty. If all are empty, draw the metrics as bars.
    """
    is_bare = what is None and request.is_bare and not tail
    if what is None:
        filled = [name for name in histograms(run) if np.any(run.histogram(name)[1])]
        what = next(iter(filled + [name for name, rows in run.series.items() if len(rows)]), None)
    if what is not None and what in histograms(run):
        return _plot_histogram(run, what, request, tail, is_bare)
    if tail:
        raise ValueError("tail=True needs a histogram metric with values, such as latency")
    return _plot_bars(run, request) if what is None else _plot_series(run, what, request)


def _finish(
    run: Run, request: Request, figure: Figure | None, ax: Axes, shown: str, *words: str
) -> Picture | Axes:
    """Add the footnote and the title. The title names the run's failures, or else is `shown`."""
    if figure is None and request.title:
        ax.set_title(request.title)
    phrases = run_titles.failed(run)
    title = (run_titles.title(run, phrases) or shown) if request.title is None else request.title
    cautions = warning_marks.make_footnote(run.warnings)
    note = run_titles.note(
        run, request.slide, *words, *run_titles.phrases_not_in_title(phrases, title), *cautions
    )
    caption = f"{run.model.name}: {units.in_sentence(shown)}"
    return style.finish(figure, ax, note, caption, title, slide=request.slide)


def _plot_histogram(run: Run, name: str, request: Request, tail: bool, is_bare: bool) -> Picture | Axes:
    request.refuse("the plot of a distribution", *UNUSED, "logy")
    edges, counts = run.histogram(name)
    field = run.model.metrics[name]
    share = None if run.unrecorded else omitted.failed_share(run, name)
    failure_note = omitted.phrase(run.model, name, share)
    total = float(np.sum(counts))
    if total == 0:
        raise ValueError(
            f"the histogram {name!r} of this run is empty" + (failure_note and f": {failure_note}")
        )
    figure, ax = style.canvas(request.ax)
    x = scales.scale_of(field | {"share": False}, units.field_title(field), request.xlabel)
    below = np.concatenate([[0.0], np.cumsum(np.asarray(counts, float))]) / total
    marks = [
        (q, label, float(run.metrics[f"{name}_{label.replace('.', '')}"]) * x.factor)
        for q, label in (cumulative.TAIL_MARKED if tail else cumulative.MARKED)
    ]
    unit = units.split_label(x.label)[1]
    logx = False if is_bare and request.logx is None and marks[2][2] < 3 * marks[0][2] else request.logx
    panel_values.note_shares(ax, name, np.asarray(edges, float) * x.factor, below, x)
    cumulative.draw(ax, np.asarray(edges, float) * x.factor, below, marks, tail, unit, logx)
    ax.set(xlabel=x.label, ylabel=ax.get_ylabel() if request.ylabel is None else request.ylabel)
    if failure_note:
        _warn_inside(ax, scales.folded(f"{failure_note}, and are not in this curve", 30), tail)
    default_title = f"Distribution of {units.in_sentence(units.field_title(field))} in one run"
    rule = omitted.left_out(run.model, name) if share == 0 else None
    no_failure_note = f"none of the {rule.what}" if rule else ""
    return _finish(
        run, request, figure, ax, default_title, f"{units.number(total, 9)} values", no_failure_note
    )


def _warn_inside(ax: Axes, text: str, left: bool) -> None:
    """Write a warning in the lower corner that the curve leaves free, above any earlier warnings."""
    earlier = sum(artist.get_gid() == "omitted" for artist in ax.texts)
    box = {"facecolor": "white", "edgecolor": HARM, "boxstyle": "round,pad=0.4"}
    annotation = ax.text(0.03 if left else 0.97, 0.07 + 0.2 * earlier, text, transform=ax.transAxes, bbox=box)
    annotation.set(
        color=HARM, fontsize=11, fontweight="bold", ha="left" if left else "right", gid="omitted", zorder=7
    )


def _plot_series(run: Run, name: str, request: Request) -> Picture | Axes:
    """Plot a kept series as a step line, or as a heat map if it has a key column."""
    request.refuse("the plot of a whole series; name a column with y=", *UNUSED, "logx", "logy", "xlabel")
    if not len(run.series[name]):
        raise ValueError(f"the series {name!r} of this run is empty")
    figure, ax = style.canvas(request.ax)
    if run.model.outputs[name].key_columns:
        field = over_time.grid_of(run, name).field
        request.refuse("the heat map of a series; name a column with y=", "ylabel")
        over_time.paint(ax, run, name)
    else:
        times, values, field = run.series_data(name)
        y = scales.scale_of(field, units.field_title(field), request.ylabel)._replace(log=False)
        values = np.asarray(values, float) * y.factor
        panel_values.note(ax, [panel_values.line(name, times, values)], scales.Scale("Time (s)"), y)
        ax.step(times, values, where="post", color=style.COLOURS[0], linewidth=1.4)
        ax.set(xlabel="Time (s)", ylabel=y.label)
        style.plain_ticks(ax.xaxis)
        (style.percent_ticks if y.percent else style.plain_ticks)(ax.yaxis)
        if not (values < 0).any():
            ax.set_ylim(bottom=0)
        mark_faults(ax, run)
    return _finish(run, request, figure, ax, f"{units.field_title(field)} over time")


def _bar_columns(run: Run, is_bare: bool) -> tuple[list[Column], list[Column]]:
    """Return (columns to draw as bars, failure columns).

    The bars are the columns that have the same unit as the most serious failure, or else as the main column.
    """
    failure_columns = [failure.column for failure in failures.of_result(run)] if is_bare else []
    main = failure_columns[0] if failure_columns else run.model.column(run.main_column)
    headline = run.column(run.model.headline[1])
    if is_bare and not (failure_columns or headline.choices) and math.isfinite(run[headline.name]):
        main = headline
    bar_columns = [c for c in run.model.columns if (c.unit, c.display) == (main.unit, main.display)]
    bar_columns = [c for c in bar_columns if math.isfinite(share_of_decided(run, c)) and not c.choices]
    bar_columns = [
        c
        for c in bar_columns
        if (c.share, units.label_unit(c)) == (main.share, units.label_unit(main)) or not is_bare
    ]
    if not bar_columns:
        raise ValueError("this run has no finite metric to plot")
    return sorted(
        bar_columns, key=lambda c: [*failure_columns, main, c].index(c) if is_bare else 0
    ), failure_columns


def _plot_bars(run: Run, request: Request) -> Picture | Axes:
    request.refuse("the bars of a run; name columns with y=", *UNUSED, "logx", "logy", "ylabel")
    bar_columns, failure_columns = _bar_columns(run, request.is_bare)
    theory = dict(run.theory or {})
    figure, ax = style.canvas(request.ax, (style.SIZE[0] + 1.6, max(2.3, 1.5 + 0.36 * len(bar_columns))))
    shared_column = bar_columns[0] | {"label": None, "share": all(c.share for c in bar_columns)}
    title = "Share" if shared_column.share else units.quantity_name(shared_column.unit)
    largest = np.array([max(abs(run.metrics[c.name]) for c in bar_columns)]) if request.is_bare else None
    count_columns = percentages.in_each_run((run, column) for column in bar_columns)
    label = percentages.checked_label(request.xlabel, count_columns)
    x = scales.scale_of(shared_column, title, label, largest)
    places = np.arange(len(bar_columns))[::-1]
    colours = [HARM if c in failure_columns else style.COLOURS[0] for c in bar_columns]
    ax.barh(places, [run.metrics[c.name] * x.factor for c in bar_columns], height=0.55, color=colours)
    for place, column in zip(places, bar_columns, strict=True):
        value = run.metrics[column.name] * x.factor
        closed_form = theory.get(column.name, math.nan) * x.factor
        text = x.text(value, 4)
        if request.is_bare and request.xlabel is None and column.unit and not math.isfinite(closed_form):
            text = _format_in_fitting_unit(run, column)
        if math.isfinite(closed_form):
            ax.plot([closed_form], [place], color=style.INK, marker="|", markersize=20, markeredgewidth=1.8)
            text += f"  (closed form {x.text(closed_form, 4)})"
        at = (max(value, closed_form) if math.isfinite(closed_form) else value, place)
        ax.annotate(text, at, xytext=(6, 0), textcoords="offset points", va="center", fontsize=9.5)
    ax.set_yticks(places, [units.column_title(c) for c in bar_columns])
    ax.set_ylim(-0.6, len(bar_columns) - 0.4)
    ax.grid(False, axis="y")
    ax.margins(x=0.12)
    (style.percent_ticks if x.percent else style.plain_ticks)(ax.xaxis)
    ax.set_xlabel(x.label)
    return _finish(
        run,
        request,
        figure,
        ax,
        f"{units.column_title(bar_columns[0])}: {_format_in_fitting_unit(run, bar_columns[0])}",
    )


def _format_in_fitting_unit(run: Run, column: Column) -> str:
    """Format a column's value in the unit that suits its size."""
    value = run[column.name]
    rescaled = column | {"display": units.fitting_display(column, abs(value))}
    return units.value_text(value, units.in_percent(rescaled), 3)

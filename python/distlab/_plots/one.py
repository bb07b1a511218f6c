"""Plots of a run, a distribution or a comparison."""

from __future__ import annotations

import math
from typing import TYPE_CHECKING, Any, cast, overload

import numpy as np

from distlab._base import style, units
from distlab._base.aliases import Axes
from distlab._base.descriptors import Field
from distlab._plots import bands, captions, over_time
from distlab._plots.marks import mark_faults

if TYPE_CHECKING:
    from distlab._base.style import Picture
    from distlab._inputs.distribution import Distribution
    from distlab._outputs.compare import Comparison
    from distlab._outputs.run import Run


MARKED = ((0.5, "p50"), (0.9, "p90"), (0.99, "p99"))
TAIL_MARKED = ((0.5, "p50"), (0.9, "p90"), (0.99, "p99"), (0.999, "p99.9"))
GRID_POINTS = 400
LOG_SPREAD = 30.0
FOREST_MAX = 60  # rows of a forest plot


@overload
def plot_run(run: Run, what: str | None = None, ax: None = None, tail: bool = False) -> Picture: ...
@overload
def plot_run(run: Run, what: str | None = None, ax: Axes = ..., tail: bool = False) -> Axes: ...
def plot_run(run: Run, what: str | None = None, ax: Axes | None = None, tail: bool = False) -> Picture | Axes:
    """Plot a run: the distribution of a histogram metric, or a kept series over time.

    `what` is the name of a histogram metric or a series; a series with a key (each stage, each service) is a
    heat map. The default is the first histogram, or the first series, that is not empty; without any,
    all columns with the unit of the main column. `tail=True` shows the fraction of larger values on a
    logarithmic axis, to read p99 and p99.9.
    """
    style.require()
    histograms = [m.name for m in run.model.metrics if m.type == "histogram"]
    series = list(run.series or {})
    if what is None:
        filled = [name for name in histograms if np.any(run.histogram(name)[1])]
        filled += [name for name in series if len(run.series[name])]
        what = next(iter([*filled, *histograms, *series]), None)
    if what in histograms:
        return _run_histogram(run, str(what), ax, tail)
    what = run.model._output_name(what)
    if what in series and run.model.outputs[str(what)].key_columns:
        return over_time.plot(run, str(what), ax, _run_note(run))
    if what in series:
        return _run_series(run, str(what), ax)
    if what is None:
        return _run_bars(run, ax)
    from distlab import _core

    near = _core.nearest(str(what), [*histograms, *series])
    hint = f"; did you mean {near!r}?" if near else ""
    have = ", ".join([*histograms, *series]) or "none"
    raise ValueError(
        f"what must be a histogram metric or a kept series of this run ({have}), not {what!r}{hint}"
    )


def _metric(run: Run, name: str) -> Field:
    return next(m for m in run.model.metrics if m.name == name)


def _run_note(run: Run) -> str:
    given = list(run.changed.items())
    parts = [captions.setting(k, v, run.field(k)) for k, v in given[:5]]
    return " · ".join([run.model.name, *parts, "exact" if run.model.exact else f"one run, seed {run.seed}"])


def _run_histogram(run: Run, name: str, ax: Axes | None, tail: bool) -> Picture | Axes:
    edges, counts = run.histogram(name)
    field = _metric(run, name)
    total = float(np.sum(counts))
    if total == 0:
        raise ValueError(f"the histogram {name!r} of this run is empty")
    figure, ax = style.canvas(ax)
    scale = units.field_factor(field)
    below = np.concatenate([[0.0], np.cumsum(np.asarray(counts, float))]) / total
    marks = [
        (q, label, float(run.metrics[f"{name}_{label.replace('.', '')}"]) * scale)
        for q, label in (TAIL_MARKED if tail else MARKED)
    ]
    _draw_cumulative(ax, np.asarray(edges, float) * scale, below, marks, tail, units.field_unit(field))
    word = units.words(name)
    ax.set_xlabel(units.axis_label(field))
    ax.set_ylabel(f"Fraction with a larger {word}" if tail else f"Fraction with at most this {word}")
    note = f"{_run_note(run)} · {units.number(total, 9)} values"
    return style.finish(figure, ax, note, f"{run.model.name}: distribution of {word} in one run")


def _run_series(run: Run, name: str, ax: Axes | None) -> Picture | Axes:
    """Plot a kept series; each value holds until the next one."""
    times, values, field = run.series_data(name)
    figure, ax = style.canvas(ax)
    scale = units.field_factor(field)
    ax.step(times, np.asarray(values, float) * scale, where="post", color=style.COLOURS[0], linewidth=1.4)
    ax.set_xlabel("Time (s)")
    ax.set_ylabel(units.axis_label(field | {"name": name}))
    style.plain_ticks(ax.xaxis)
    style.plain_ticks(ax.yaxis)
    if np.nanmin(values) >= 0:
        ax.set_ylim(bottom=0)
    mark_faults(ax, cast("Run", run))
    return style.finish(figure, ax, _run_note(run), f"{run.model.name}: {units.words(name)} over time")


def _run_bars(run: Run, ax: Axes | None) -> Picture | Axes:
    """Bars for all columns with the unit of the main column."""
    main = run.model.column(run.main_column)
    unit, theory = (main.unit, main.display), dict(run.theory or {})
    shown = [c for c in run.model.columns if (c.unit, c.display) == unit]
    shown = [c for c in shown if math.isfinite(run.metrics[c.name]) and not c.choices]
    if not shown:
        raise ValueError("this run has no finite metric to plot")
    figure, ax = style.canvas(ax, (style.SIZE[0], max(2.0, 1.2 + 0.42 * len(shown))))
    scale, places = units.field_factor(main), np.arange(len(shown))[::-1]
    ax.barh(places, [run.metrics[c.name] * scale for c in shown], height=0.55, color=style.COLOURS[0])
    for place, column in zip(places, shown, strict=True):
        value = run.metrics[column.name] * scale
        known = theory.get(column.name, math.nan) * scale
        text = units.number(value)
        if math.isfinite(known):
            ax.plot([known], [place], color=style.INK, marker="|", markersize=20, markeredgewidth=1.8)
            text += f"  (closed form {units.number(known)})"
        at = (max(value, known) if math.isfinite(known) else value, place)
        ax.annotate(text, at, xytext=(6, 0), textcoords="offset points", va="center", fontsize=9.5)
    ax.set_yticks(places, [units.column_title(c) for c in shown])
    ax.set_ylim(-0.6, len(shown) - 0.4)
    ax.grid(False, axis="y")
    ax.margins(x=0.12)
    style.plain_ticks(ax.xaxis)
    ax.set_xlabel(units.with_unit(units.quantity_name(main.unit), units.field_unit(main)))
    return style.finish(figure, ax, _run_note(run), f"{run.model.name}: metrics of one run")


def plot_distribution(
    distribution: Distribution, ax: Axes | None = None, tail: bool = False
) -> Picture | Axes:
    """Plot the cumulative distribution function, with the median, p90, p99 and mean marked.

    A density would need a choice of bins or bandwidth, and does not exist for single values with a
    probability.
    """
    style.require()
    figure, ax = style.canvas(ax)
    ends = [float(distribution.quantile(p)) for p in (0.0, 0.001, 0.9995 if tail else 0.997)]
    unit = getattr(distribution, "unit", "s")
    display = _best_unit(unit, ends[2])
    scale = units.factor(unit, display)
    low, high = ends[0], ends[2]
    span = high - low or 0.5 * abs(high) or 1.0
    low, high = max(low - 0.06 * span, 0.0) if low >= 0 else low - 0.06 * span, high + 0.06 * span
    wide = ends[1] > 0 and high > LOG_SPREAD * ends[1]
    if wide and low <= 0:
        low = ends[1]
    x = np.geomspace(low, high, GRID_POINTS) if wide and low > 0 else np.linspace(low, high, GRID_POINTS)
    marked = [(q, label, float(distribution.quantile(q))) for q, label in (TAIL_MARKED if tail else MARKED)]
    x = np.unique(
        np.concatenate([x, [v for _, _, v in marked], np.nextafter([v for _, _, v in marked], -np.inf)])
    )
    x = x[(x >= low) & (x <= high)]
    below = np.asarray(distribution.cdf(x), float)
    marks = [(q, label, v * scale) for q, label, v in marked]
    name = units.unit_text(unit, display)
    _draw_cumulative(ax, x * scale, below, marks, tail, name)
    mean = float(distribution.mean)
    if math.isfinite(mean) and low <= mean <= high:
        ax.axvline(
            mean * scale,
            color=style.COLOURS[1],
            linestyle=(0, (6, 2)),
            linewidth=1.4,
            label=f"mean {units.number(mean * scale, 3)} {name}".rstrip(),
        )
        style.legend(ax)
    ax.set_xlabel(units.with_unit(units.quantity_name(unit), name))
    ax.set_ylabel("Fraction of larger values" if tail else "Fraction of values up to this")
    note = str(distribution) if math.isfinite(mean) else f"{distribution} · its mean is infinite"
    return style.finish(figure, ax, note, f"cumulative distribution of {distribution}")


def _best_unit(unit: str | None, size: float) -> str | None:
    """For times, the unit that gives numbers between 1 and 1000."""
    if unit != "s" or not math.isfinite(size) or size <= 0:
        return unit
    return "s" if size >= 2 else "ms" if size >= 2e-3 else "us" if size >= 2e-6 else "ns"


def _draw_cumulative(
    ax: Axes, x: np.ndarray, below: np.ndarray, marks: list[tuple[float, str, float]], tail: bool, unit: str
) -> None:
    """The cumulative distribution function, or the tail above it, with marked quantiles."""
    y = 1.0 - below if tail else below
    colour = style.COLOURS[0]
    ax.plot(x, y, color=colour, linewidth=1.9, zorder=3)
    if not tail:
        ax.fill_between(x, 0, y, color=colour, alpha=0.08, linewidth=0)
    top = x[below < 0.9995]
    right = max([*(v for _, _, v in marks), top[-1] if top.size else x[-1]])
    positive = x[x > 0]
    start = (
        positive[np.searchsorted(below[x > 0], 0.05 if tail else 0.005).clip(max=positive.size - 1)]
        if positive.size
        else 0.0
    )
    if start > 0 and right > LOG_SPREAD * start:
        ax.set_xscale("log")
        ax.set_xlim(start, right * 1.25)
        style.plain_log(ax.xaxis, [start, right])
    else:
        span = right - x[0]
        ax.set_xlim(0.0 if 0 <= x[0] < 0.1 * span else x[0], right + 0.06 * span)
        style.plain_ticks(ax.xaxis)
    if tail:
        ax.set_yscale("log")
        ax.set_ylim(max(5e-4, float(y[y > 0].min())) if (y > 0).any() else 5e-4, 1.15)
        style.plain_log(ax.yaxis, [5e-4, 1.0])
    else:
        ax.set_ylim(0, 1.04)
        style.plain_ticks(ax.yaxis)
    _mark_quantiles(ax, marks, tail, unit)


def _mark_quantiles(ax: Axes, marks: list[tuple[float, str, float]], tail: bool, unit: str) -> None:
    """Mark quantiles with a dot on the curve, a dotted line down to the axis, and the value."""
    for q, label, value in marks:
        height = 1.0 - q if tail else q
        ax.plot([value, value], [ax.get_ylim()[0], height], color=style.QUIET, linestyle=":", linewidth=1.1)
        ax.plot([value], [height], color=style.INK, marker="o", markersize=5, linestyle="none", zorder=5)
        text = f"{label} = {units.joined(units.number(value, 3), unit)}"
        fits_left = ax.transAxes.inverted().transform(ax.transData.transform((value, height)))[0] > 0.25
        left = fits_left and not tail
        ax.annotate(
            text,
            (value, height),
            xytext=(-6, 3) if left else (8, 5) if tail else (8, -5),
            textcoords="offset points",
            fontsize=9.5,
            color=style.INK,
            zorder=6,
            ha="right" if left else "left",
            va="bottom" if left or tail else "top",
            bbox={"boxstyle": "square,pad=0.1", "facecolor": "white", "alpha": 0.8, "linewidth": 0},
        )


def plot_compare(comparison: Comparison, column: str | None = None, ax: Axes | None = None) -> Picture | Axes:
    """A forest plot: each difference with its interval, and a line at 0."""
    style.require()
    about = comparison.column(column or comparison.main_column)
    rows = comparison.table(about.name)
    if len(rows) > FOREST_MAX:
        raise ValueError(
            f"a plot shows at most {FOREST_MAX} differences, but this comparison has {len(rows)}; "
            "compare a part of the sweep, selected with sweep.sel(...)"
        )
    figure, ax = style.canvas(ax, (style.SIZE[0], max(2.4, 1.5 + 0.32 * len(rows))))
    scale, unit = units.field_factor(about), units.field_unit(about)
    places = np.arange(len(rows))[::-1]
    ax.axvline(0, color=style.INK, linewidth=1.2, linestyle=(0, (4, 2.5)), zorder=1)
    spreads = []
    for told in (True, False):
        chosen = [(p, r) for p, r in zip(places, rows, strict=True) if r["differs"] is told]
        if chosen:
            spreads.append(_forest(ax, chosen, scale, told))
    special = bands.finish(ax, bands.draw(ax, spreads, [0], across=True), across=True)
    for place, row in zip(places, rows, strict=True):
        ax.annotate(
            style.minus(units.with_interval(*(row[key] * scale for key in ("difference", "low", "high")))),
            (1.01, place),
            va="center",
            fontsize=9.5,
            xycoords=("axes fraction", "data"),
            color=style.INK,
            annotation_clip=False,
        )
    ax.set_yticks(places, [_row_name(comparison, row) for row in rows])
    ax.set_ylim(-0.7, len(rows) - 0.3)
    ax.grid(False, axis="y")
    style.plain_ticks(ax.xaxis)
    base = units.value_text(comparison.baseline, comparison.field(comparison.over))
    ax.set_xlabel(
        units.with_unit(f"{units.column_title(about)}: difference from {_over(comparison, base)}", unit)
    )
    if not all(row["differs"] for row in rows):
        style.legend(ax)
    kind = "paired (common random numbers)" if comparison.paired else "Welch (no common random numbers)"
    note = f"{comparison.model.name} · exact, no interval"
    if not comparison.model.exact:
        note = (
            f"{comparison.model.name} · {comparison.reps} repetitions · bars: "
            f"{units.number(100 * comparison.confidence)} % interval of the difference, {kind}"
        )
    note = " · ".join([note, *special, *comparison._notes(about.name)])
    return style.finish(figure, ax, note, f"{comparison.model.name}: differences over {comparison.over}")


def _over(comparison: Comparison, base: str) -> str:
    return base if comparison.over == "sweep" else f"{units.words(comparison.over)} {base}"


def _row_name(comparison: Comparison, row: dict[str, Any]) -> str:
    """The variant and the other coordinates of a difference."""
    parts = []
    for dim in comparison.dims:
        text = units.value_text(row[dim], comparison.field(dim))
        short = dim in ("sweep", comparison.over) and isinstance(row[dim], str)
        parts.append(text if short else f"{units.words(dim)} {text}")
    name = ", ".join(parts)
    return name if len(name) <= 44 else name[:43] + "…"


def _forest(ax: Axes, chosen: list[tuple[int, dict[str, Any]]], scale: float, told: bool) -> bands.Intervals:
    """Markers are filled if the interval excludes 0, otherwise hollow and grey. Returns the intervals."""
    colour, places = style.COLOURS[0] if told else style.QUIET, np.array([place for place, _ in chosen])
    at, low, high = scale * np.array([[row["difference"], row["low"], row["high"]] for _, row in chosen]).T
    ax.plot(
        at,
        places,
        "o",
        color=colour,
        markersize=6,
        markerfacecolor=colour if told else "white",
        zorder=3,
        label="interval excludes 0" if told else "interval includes 0",
    )
    return bands.Intervals(places, at, low, high, colour)

"""Plot how an estimate and its interval change with the number of repetitions."""

from __future__ import annotations

import math
from typing import TYPE_CHECKING

import numpy as np

from distlab._base import codes, style, units
from distlab._base.aliases import Axes
from distlab._base.grid import find_point
from distlab._plots.plan import dim_field

if TYPE_CHECKING:
    from distlab._base.protocols import SweepLike
    from distlab._base.style import Picture


CONVERGENCE_POINTS = 120


def plot_convergence(
    sweep: SweepLike, column: str | None = None, point: object = None, ax: Axes | None = None
) -> Picture | Axes:
    """Plot the estimate of a column and its interval against the number of repetitions.

    `point` is an index, a tuple of indices or a dict of coordinates, by default the point with the widest
    interval relative to its mean.
    """
    style.require()
    about = sweep.column(column or sweep.main_column)
    name = about.name
    if sweep.model.exact or sweep.reps < 3:
        raise ValueError(
            f"{sweep.model.name}: this plot needs at least 3 repetitions, "
            f"{'but the model is exact' if sweep.model.exact else f'not {sweep.reps}'}"
        )
    codes.warn_of_mean(about)
    place = _point(sweep, name, point)
    counts = np.unique(np.geomspace(2, sweep.reps, CONVERGENCE_POINTS).round().astype(int))
    scale = units.field_factor(about)
    mean, low, high = (sweep._growing(name, place, counts.tolist())[:, :3] * scale).T
    figure, ax = style.canvas(ax)
    colour = style.COLOURS[0]
    ax.fill_between(counts, low, high, color=colour, alpha=0.2, linewidth=0, label="interval")
    ax.plot(counts, mean, color=colour, linewidth=1.8, label="estimate")
    known = sweep.theory(name)
    expected = math.nan if known is None else float(known.flat[place]) * scale
    if math.isfinite(expected):
        ax.axhline(expected, color=style.INK, linestyle=(0, (4, 2.5)), linewidth=1.2, label="closed form")
    _clip_first(ax, low, high, expected)
    if sweep.reps >= 50:
        ax.set_xscale("log")
        style.plain_log(ax.xaxis, counts)
    else:
        style.plain_ticks(ax.xaxis)
    ax.set_xlim(counts[0], counts[-1])
    style.plain_ticks(ax.yaxis)
    ax.set_xlabel("Repetitions")
    ax.set_ylabel(units.column_label(about))
    style.legend(ax)
    where = [
        f"{units.words(d)} {units.value_text(v, dim_field(sweep, d))}" for d, v in sweep.point(place).items()
    ]
    last = units.with_interval(mean[-1], low[-1], high[-1])
    final = f"after {sweep.reps}: {last} {units.field_unit(about)}".rstrip()
    level = units.number(100 * sweep.confidence)
    note = " · ".join([sweep.model.name, *where, final, f"band: {level} % interval"])
    return style.finish(
        figure, ax, note, f"{sweep.model.name}: {units.column_title(about)} against the number of repetitions"
    )


def _point(sweep: SweepLike, name: str, point: object) -> int:
    """The flat index of the wanted point, or of the one with the widest relative interval."""
    if point is not None:
        return find_point(sweep.dims, sweep.coords, sweep.shape, point)
    s = sweep.stats(name)
    with np.errstate(divide="ignore", invalid="ignore"):
        width = np.ravel((s["high"] - s["low"]) / np.abs(s["mean"]))
    finite = np.isfinite(width)
    if not finite.any():
        raise ValueError(f"no point of this sweep has an interval for {name}")
    return int(np.argmax(np.where(finite, width, -np.inf)))


def _clip_first(ax: Axes, low: np.ndarray, high: np.ndarray, expected: float) -> None:
    """Fit the axis to the later intervals, because that of two repetitions is often very wide."""
    later = slice(min(2, len(low) - 1), None)
    ends = [float(np.nanmin(low[later])), float(np.nanmax(high[later]))]
    if math.isfinite(expected):
        ends = [min(ends[0], expected), max(ends[1], expected)]
    span = ends[1] - ends[0] or abs(ends[1]) or 1.0
    ax.set_ylim(ends[0] - 0.15 * span, ends[1] + 0.15 * span)

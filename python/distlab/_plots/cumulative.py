"""Cumulative distribution functions: of a run's histogram, and of a distribution."""

from __future__ import annotations

import math
from typing import TYPE_CHECKING

import numpy as np

from distlab._base import style, units
from distlab._base.aliases import Axes

if TYPE_CHECKING:
    from distlab._base.style import Picture
    from distlab._inputs.distribution import Distribution

MARKED = ((0.5, "p50"), (0.9, "p90"), (0.99, "p99"))
TAIL_MARKED = ((0.5, "p50"), (0.9, "p90"), (0.99, "p99"), (0.999, "p99.9"))
GRID_POINTS = 400
# The x axis is logarithmic if the largest value exceeds the smallest by this factor.
LOG_SPREAD = 30.0


def plot_distribution(
    distribution: Distribution,
    ax: Axes | None = None,
    tail: bool = False,
    *,
    title: str | None = None,
    slide: bool = False,
) -> Picture | Axes:
    """Plot the cumulative distribution function, with the median, p90, p99 and mean marked.

    A density is not drawn, because it would need a choice of bins or bandwidth and cannot show point masses.
    """
    figure, ax = style.canvas(ax)
    ends = [float(distribution.quantile(p)) for p in (0.0, 0.001, 0.9995 if tail else 0.997)]
    unit = getattr(distribution, "unit", "s")
    display = _best_unit(unit, ends[2])
    scale = units.factor(unit, display)
    low, high = ends[0], ends[2]
    span = high - low or 0.5 * abs(high) or 1.0
    low = max(low - 0.06 * span, 0.0) if low >= 0 else low - 0.06 * span
    high = high + 0.06 * span
    is_wide = ends[1] > 0 and high > LOG_SPREAD * ends[1]
    if is_wide and low <= 0:
        low = ends[1]
    x = np.geomspace(low, high, GRID_POINTS) if is_wide and low > 0 else np.linspace(low, high, GRID_POINTS)
    quantiles = [
        (q, label, float(distribution.quantile(q))) for q, label in (TAIL_MARKED if tail else MARKED)
    ]
    x = np.unique(
        np.concatenate([x, [v for _, _, v in quantiles], np.nextafter([v for _, _, v in quantiles], -np.inf)])
    )
    x = x[(x >= low) & (x <= high)]
    below = np.asarray(distribution.cdf(x), float)
    marks = [(q, label, v * scale) for q, label, v in quantiles]
    unit_text = units.unit_text(unit, display)
    draw(ax, x * scale, below, marks, tail, unit_text)
    mean = float(distribution.mean)
    if math.isfinite(mean) and low <= mean <= high:
        ax.axvline(
            mean * scale,
            color=style.COLOURS[1],
            linestyle=(0, (6, 2)),
            linewidth=1.4,
            label=f"mean {units.number(mean * scale, 3)} {unit_text}".rstrip(),
        )
        style.legend(ax)
    ax.set_xlabel(units.with_unit(units.quantity_name(unit), unit_text))
    note = str(distribution) if math.isfinite(mean) else f"{distribution} · its mean is infinite"
    if figure is None and title:
        ax.set_title(title, pad=30)
    if title is None:
        median, p99 = (units.joined(units.number(marks[k][2], 3), unit_text) for k in (0, 2))
        title = f"Distribution with a median of {median} and a p99 of {p99}"
    return style.finish(figure, ax, note, f"cumulative distribution of {distribution}", title, slide=slide)


def _best_unit(unit: str | None, size: float) -> str | None:
    """Return the time unit (s, ms, us or ns) that suits `size`. A `unit` other than "s" is unchanged."""
    if unit != "s" or not math.isfinite(size) or size <= 0:
        return unit
    return "s" if size >= 2 else "ms" if size >= 2e-3 else "us" if size >= 2e-6 else "ns"


def draw(
    ax: Axes,
    x: np.ndarray,
    below: np.ndarray,
    marks: list[tuple[float, str, float]],
    tail: bool,
    unit: str,
    log: bool | None = None,
) -> None:
    """Draw the cumulative distribution function, or with `tail` 1 minus it, and mark the quantiles."""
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
    if start > 0 and (right > LOG_SPREAD * start if log is None else log):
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
    style.percent_ticks(ax.yaxis)
    ax.set_ylabel("Fraction of larger values (%)" if tail else "Fraction of values up to this (%)")
    _mark_quantiles(ax, marks, tail, unit)


def _mark_quantiles(ax: Axes, marks: list[tuple[float, str, float]], tail: bool, unit: str) -> None:
    """Mark quantiles with a dot on the curve, a dotted line down to the axis, and the value."""
    for q, label, value in marks:
        height = 1.0 - q if tail else q
        text = f"{label} = {units.joined(units.number(value, 3), unit)}"
        marker = "o"
        if ax.get_xscale() == "log" and value < ax.get_xlim()[0]:
            value = ax.get_xlim()[0]
            text = f"{text}, left of this scale"
            marker = "<"
        ax.plot([value, value], [ax.get_ylim()[0], height], color=style.QUIET, linestyle=":", linewidth=1.1)
        ax.plot(value, height, marker, color=style.INK, markersize=5, zorder=5, clip_on=marker == "o")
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

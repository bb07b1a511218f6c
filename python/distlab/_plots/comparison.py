"""The pictures of a comparison."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

import numpy as np

from distlab._base import style, units
from distlab._base.aliases import Axes
from distlab._plots import bands

if TYPE_CHECKING:
    from distlab._base.style import Picture
    from distlab._outputs.compare import Comparison

FOREST_MAX = 60  # rows of a forest plot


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

"""A heat map: the lines of a sweep over two dimensions as rows of coloured cells."""

from __future__ import annotations

import math
from collections.abc import Sequence
from typing import TYPE_CHECKING

import numpy as np

from distlab._base import style, units
from distlab._base.aliases import Array, Axes
from distlab._outputs import omitted
from distlab._plots import painted, painter, scales, warning_marks
from distlab._plots.marks import HARM
from distlab._plots.scales import Scale
from distlab._plots.series import Series

if TYPE_CHECKING:
    from matplotlib.colors import Normalize

ROWS_NAMED = 16
DARK = 0.55  # up to this share of the range of colours, a cell needs white ink


def colours(found: Sequence[Series], y: Scale) -> Normalize:
    """The range of the colours, which panels share."""
    from matplotlib.colors import LogNorm, Normalize

    values = np.concatenate([one.mean for one in found])
    values = values[np.isfinite(values)] if np.isfinite(values).any() else np.zeros(1)
    return (LogNorm if y.log and values.min() > 0 else Normalize)(values.min(), values.max())


def paint(
    ax: Axes, found: Sequence[Series], x: Scale, y: Scale, norm: Normalize, letters: int = scales.LETTERS
) -> list[str]:
    """A row for each series, with the number in each cell where there is room. Returns words for a key."""
    first = found[0]
    if len(found) < 2 or not all(np.array_equal(one.at, first.at) for one in found):
        raise ValueError("a heat map needs a sweep over two parameters, or lines with the same values of x")
    painted.note(ax, found, x, y, upright=False)
    grid = np.array([one.mean for one in found])
    ax.imshow(np.ma.masked_invalid(grid), cmap="viridis", norm=norm, aspect="auto", origin="lower")
    if first.names:
        scales.name_places(ax, x, first.names, letters)
    else:
        ticks = [x.text(at) for at in first.at]
        every = math.ceil(len(ticks) * (max(map(len, ticks)) + 2) / letters)
        ax.set_xticks(range(0, len(ticks), every), ticks[::every])
    ax.set(xlabel=x.label, xlim=(-0.5, grid.shape[1] - 0.5))
    rows = [one.hue[1] for one in found if one.hue]
    if first.hue and len(set(rows)) == len(found):
        ax.set_ylabel(units.axis_label(units.in_percent(first.hue[0])))
    else:
        rows = [scales.folded(one.name, 30) for one in found]
    every = math.ceil(len(rows) / min(ROWS_NAMED, letters // 3))
    ax.set_yticks(range(0, len(rows), every), rows[::every])
    ax.grid(False)
    if every == 1 and grid.shape[1] <= letters / 4:
        _numbers(ax, grid, y, norm, letters)
    words = ["white: no finite value"] if not np.isfinite(grid).all() else []
    return [*words, *painter.remarks(found), *_failures(ax, found), *_mark_warnings(ax, found, grid, norm)]


def _mark_warnings(ax: Axes, lines: Sequence[Series], grid: Array, norm: Normalize) -> list[str]:
    """Draw an asterisk in the upper left corner of each cell that has a warning, and return its key."""
    flags = np.array([np.zeros(len(line.at)) if line.warned is None else line.warned for line in lines])
    places, rows = np.meshgrid(np.arange(grid.shape[1]), np.arange(grid.shape[0]))
    is_dark = np.ma.filled(norm(np.ma.masked_invalid(grid)) < DARK, False)
    drawn = [
        warning_marks.draw(ax, places - 0.36, rows + 0.25, np.where(cells, flags, 0), ink, beside=False)
        for cells, ink in ((is_dark, "white"), (~is_dark, style.INK))
    ]
    return warning_marks.make_key(*drawn)


def _cell(value: float, y: Scale) -> str:
    """The colour bar has the unit."""
    if y.percent and (0 < value < 0.001 or 0.999 < value < 1):
        return "<0.1" if value < 0.5 else ">99.9"
    return y.text(value, 1 if y.percent and value < 0.01 else 2).removesuffix("\u202f%")


def _numbers(ax: Axes, grid: Array, y: Scale, norm: Normalize, letters: int) -> None:
    texts = {place: _cell(float(value), y) for place, value in np.ndenumerate(grid) if not np.isnan(value)}
    if (max(map(len, texts.values()), default=0) + 1) * grid.shape[1] <= letters:
        for (row, place), text in texts.items():
            is_dark = np.isfinite(grid[row, place]) and norm(grid[row, place]) < DARK
            ink = "white" if is_dark else style.INK
            ax.text(place, row, text, ha="center", va="center", color=ink, fontsize=9)


def _failures(ax: Axes, found: Sequence[Series]) -> list[str]:
    """A red corner in the cells whose latency leaves requests out."""
    from matplotlib.collections import PolyCollection

    shares = np.array([np.zeros(len(one.at)) if one.failed is None else one.failed for one in found])
    cells = np.argwhere(shares >= painter.LOSSY)[:, None, ::-1]
    if not cells.size:
        return []
    corners = cells + np.array([[0.5, 0.5], [0.2, 0.5], [0.5, 0.05]])
    ax.add_collection(PolyCollection(list(corners), fc=HARM, ec="white", lw=0.4), autolim=False)
    what = next(one.failure for one in found if one.failure)
    return [f"red corner: {painter.left_out(what)} (up to {omitted.percent(np.nanmax(shares))})"]


def colour_bar(panels: Sequence[Axes], y: Scale) -> None:
    """One bar for these heat maps."""
    image = panels[0].images[-1]
    bar = panels[0].figure.colorbar(image, ax=list(panels), label=y.label, pad=0.02)
    if bar.ax.get_yscale() == "log":
        style.plain_log(bar.ax.yaxis, image.get_clim())
    else:
        style.plain_ticks(bar.ax.yaxis)
    if y.percent:
        style.percent_ticks(bar.ax.yaxis)

"""The answer of a search: each setting in its range, and each goal against the cost."""

from __future__ import annotations

import math
import textwrap
from collections.abc import Sequence
from typing import Any, NamedTuple

import numpy as np

from distlab._base import style
from distlab._base.aliases import Array, Axes
from distlab._base.checks import truncate
from distlab._plots import bands, scales
from distlab._plots.scales import Scale

GOOD, BAD, OTHER = style.COLOURS[0], style.COLOURS[1], "#b8b8b8"
# In inches: the figure's width, and the heights of a setting's line, of a panel and of the margins.
WIDTH, TRACK, PANEL, REST = 7.6, 0.42, 2.5, 1.3
TRACKS_MAX, PANELS_MAX = 40, 6
FREE = "not in the cost"
CHOSEN: dict[str, Any] = {"marker": "o", "markersize": 9, "markeredgecolor": "white", "linestyle": "none"}
STEP: dict[str, Any] = {
    "marker": "o", "markersize": 6.5, "color": BAD, "markerfacecolor": "white", "markeredgewidth": 1.5,
    "linestyle": "none",
}  # fmt: skip


class Track(NamedTuple):
    """The line that shows one setting in its range.

    `place` (the answer), `step` and `ticks` are positions from 0 to 1. `labels` has the texts of the low end,
    the answer and the high end.
    """

    name: str
    labels: tuple[str, str, str]
    place: float
    step: float  # NaN without a cheaper step
    ticks: Sequence[float]
    ordered: bool
    effect: str


class Panel(NamedTuple):
    """The panel of one goal. `checked` has a row (value, low, high) for the answer and for each neighbour."""

    scale: Scale
    tried: Array
    limit: float
    upper: bool  # whether the limit is an upper one
    checked: Array
    verdict: str


class Search(NamedTuple):
    """The data of the picture.

    `costs` and `meets` have an entry for each point that was tried. `checked` has the costs of the answer and
    its neighbours.
    """

    tracks: Sequence[Track]
    panels: Sequence[Panel]
    scale: Scale
    costs: Array
    meets: Array
    checked: Array
    found: bool


def draw(ax: Axes | None, data: Search, title: str, note: str, *, slide: bool) -> style.Picture | Axes:
    """The whole picture, or its first panel on the caller's axes."""
    panels: list[Panel | None] = [*data.panels[:PANELS_MAX]] or [None]
    columns = 3 if len(panels) in (3, 5, 6) else min(len(panels), 2)
    rows = math.ceil(len(panels) / columns)
    top = TRACK * min(len(data.tracks), TRACKS_MAX) + 0.1
    figure, first = style.canvas(ax, (WIDTH, top + PANEL * rows + REST))
    if figure is None:
        _draw_goal_panel(first, data, panels[0])
        return style.finish(None, first, note, title, slide=slide)
    first.remove()
    halves = figure.add_gridspec(2, 1, height_ratios=[top, PANEL * rows])
    grid = halves[1].subgridspec(rows, columns)
    for k, panel in enumerate(panels):
        axes = style.dressed(figure.add_subplot(grid[k]))
        _draw_goal_panel(axes, data, panel, columns)
    _draw_tracks(figure.add_subplot(halves[0]), data)
    _draw_legend(figure.axes[-1], data)
    if len(data.tracks) > TRACKS_MAX or len(data.panels) > PANELS_MAX:
        note += f" · only the first {TRACKS_MAX} settings and {PANELS_MAX} goals are drawn"
    return style.finish(figure, figure.axes[-1], note, title, title, slide=slide)


def _draw_tracks(ax: Axes, data: Search) -> None:
    """Draw a line for each setting. The lines span the figure, regardless of the panels' margins."""
    from matplotlib.transforms import blended_transform_factory

    tracks = data.tracks[:TRACKS_MAX]
    colour = style.INK if data.found else BAD
    names = 0.0095 * max(len(truncate(track.name, 26)) for track in tracks)
    begin = names + 0.14
    end = 0.575 if any(track.effect for track in tracks) else 0.88
    small: dict[str, Any] = {"fontsize": 8, "color": style.QUIET, "va": "center"}
    for row, track in enumerate(tracks):
        place, step, *ticks = begin + (end - begin) * np.array([track.place, track.step, *track.ticks])
        ax.text(
            0.012,
            row,
            scales.folded(truncate(track.name, 44), 26),
            va="center",
            fontsize=10,
            color=style.INK,
        )
        if track.ordered:
            ax.plot([begin, end], [row, row], color=style.GRID, linewidth=3, solid_capstyle="round")
        else:
            ax.plot([begin, end], [row, row], color=style.GRID, linewidth=1, linestyle=style.LINES[2])
        ax.plot(ticks, [row] * len(ticks), "o", markersize=3, color=OTHER)
        ax.text(begin - 0.018, row, truncate(track.labels[0], 10), ha="right", **small)
        ax.text(end + 0.018, row, truncate(track.labels[2], 10), **small)
        ax.plot(step, row, **STEP)
        ax.plot(place, row, color=colour, **CHOSEN)
        ax.text(
            place,
            row - 0.2,
            truncate(track.labels[1], 24),
            ha="center",
            fontsize=9.5,
            color=colour,
            weight="bold",
        )
        ink = style.QUIET if track.effect == FREE else BAD
        ax.text(0.69, row, truncate(track.effect, 36), va="center", fontsize=8.5, color=ink)
    ax.set(xlim=(0, 1), ylim=(len(tracks) - 0.5, -0.7))
    ax.set_axis_off()
    across = blended_transform_factory(ax.figure.transFigure, ax.transData)
    for artist in (*ax.texts, *ax.lines):
        artist.set(transform=across, clip_on=False, in_layout=False)


def _draw_legend(ax: Axes, data: Search) -> None:
    ax.plot(
        [], [], color=style.INK if data.found else BAD, label="answer" if data.found else "nearest", **CHOSEN
    )
    if len(data.checked) > 1:
        ax.plot([], [], label="one step away", **STEP)
    for meets, colour, label in ((True, GOOD, "tried: meets all goals"), (False, OTHER, "tried: misses one")):
        if (data.meets == meets).any():
            ax.plot([], [], "o", markersize=4, color=colour, label=label if data.panels else "tried")
    ax.legend(
        frameon=False,
        loc="upper center",
        bbox_to_anchor=(0.5, 0),
        ncols=4,
        fontsize=9,
        handletextpad=0.1,
        borderaxespad=0,
        columnspacing=1.2,
    )


def _draw_goal_panel(ax: Axes, data: Search, panel: Panel | None, columns: int = 1) -> None:
    """Plot a goal's column against the cost. Without a goal, plot the costs in the order they were tried."""
    x, y = (data.costs, panel.tried) if panel else (np.arange(len(data.costs)) + 1.0, data.costs)
    for meets, colour in ((False, OTHER), (True, GOOD)):
        selected = (data.meets == meets) & np.isfinite(x) & np.isfinite(y)
        ax.plot(x[selected], y[selected], "o", markersize=3, markeredgewidth=0, color=colour, alpha=0.75)
    if panel is None:
        ax.axhline(
            data.checked[0] if np.isfinite(data.checked[0]) else math.nan, color=style.INK, linewidth=1
        )
        ax.set_xlabel("Points in the order of the search")
        _set_axis_scale(ax, "y", data.scale, y)
        return
    value, low, high = np.transpose(panel.checked)
    value = np.where(np.isfinite(value), value, np.nan)
    ink = style.INK if data.found else BAD
    spreads = [
        bands.Intervals(data.checked[part], value[part], low[part], high[part], colour)
        for part, colour in ((np.s_[:1], ink), (np.s_[1:], BAD))
    ]
    drawn = bands.draw(ax, spreads, np.r_[y, panel.limit])
    ax.plot(data.checked[1:], value[1:], zorder=4, **STEP)
    ax.plot(data.checked[:1], value[:1], color=ink, zorder=5, **CHOSEN)
    ax.axhline(panel.limit, color=style.INK, linewidth=0.9, linestyle=style.LINES[1])
    _set_axis_scale(ax, "x", data.scale, x)
    _set_axis_scale(ax, "y", panel.scale, np.concatenate([y, value, [panel.limit]]))
    if (np.r_[y, value] == panel.limit).all():
        ax.set_yticks([panel.limit])
    bands.finish(ax, drawn)  # the title has the interval in words
    bottom, top = ax.get_ylim()
    ax.axhspan(panel.limit, bottom if panel.upper else top, color=GOOD, alpha=0.07, linewidth=0, zorder=0)
    ax.set(ylim=(bottom, top))
    ax.set_title(
        "\n".join(textwrap.wrap(panel.verdict, 66 // columns)), loc="left", fontsize=9.5, color=style.INK
    )


def _set_axis_scale(ax: Axes, which: str, scale: Scale, values: Array) -> None:
    """Scale an axis to the values: logarithmically if they are positive and differ widely."""
    values = values[np.isfinite(values)]
    axis = getattr(ax, f"{which}axis")
    log = bool(values.size and values.max() > 20 * values.min() > 0)
    scales.fit_values(
        axis, scale._replace(label=scales.folded(scale.label, 26), log=log, from_zero=False), values
    )
    if not log:
        axis.get_major_locator().set_params(nbins=5)
    elif which == "x":
        axis.get_major_locator().set_params(subs=(1.0,), numticks=5)

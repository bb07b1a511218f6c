"""The answer of `solve`: each column along the varied parameter, with its limits and the value found."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any, NamedTuple

import numpy as np

from distlab._base import labels, style, units
from distlab._base.aliases import Array, Axes
from distlab._base.intervals import EXTREMES
from distlab._plots import bands

PANEL_HEIGHT = 1.7  # inches of each panel after the first
APART = 0.015  # dots closer than this share of the axis are left out
WIDE = 30  # an axis whose values differ by a larger factor is logarithmic
SIGNS = {"<=": "≤", ">=": "≥", None: "target"}


class Panel(NamedTuple):
    """A column, its rows (value of the parameter, mean, low, high), and its limits as (sign, limit)."""

    column: Mapping[str, Any]
    rows: Array
    limits: Sequence[tuple[str | None, float]]


def draw(
    ax: Axes | None, field: Mapping[str, Any], value: float, panels: Sequence[Panel], title: str, note: str
) -> style.Picture | Axes:
    """Panels one above the other; only the first one into a caller's axes."""
    height = style.SIZE[1] - (0.9 if len(panels) > 1 else 0) + PANEL_HEIGHT * (len(panels) - 1)
    figure, first = style.canvas(ax, (style.SIZE[0], height))
    axes = [first]
    if figure is not None and len(panels) > 1:
        grid = figure.add_gridspec(len(panels), height_ratios=[1.5] + [1] * (len(panels) - 1))
        first.set_subplotspec(grid[0])
        axes += [style.dressed(figure.add_subplot(grid[k], sharex=first)) for k in range(1, len(panels))]
    scale, across = units.field_factor(field), panels[0].rows[:, 0]
    log = bool(field.get("log_scale")) and across[0] > 0 and across[-1] > WIDE * across[0]
    if log:
        first.set_xscale("log")
        style.plain_log(first.xaxis, across * scale)
    elif field.get("type") == "int":
        first.locator_params(axis="x", integer=True)
    words: list[str] = []
    for one, panel in zip(axes, panels, strict=False):
        words += _panel(one, panel, scale, value, log)
        one.tick_params(labelbottom=one is axes[-1])
    axes[-1].set_xlabel(units.axis_label(field), fontsize=11, color=style.INK)
    first.set_title(title, loc="left", fontsize=12, weight="bold", color=style.COLOURS[1])
    note = " · ".join(dict.fromkeys([note, *words]))
    return style.finish(figure, first, note, f"{units.column_title(panels[0].column)}: {title}")


def _panel(ax: Axes, panel: Panel, scale: float, value: float, log: bool) -> list[str]:
    """Returns the words that explain its unusual intervals."""
    factor, blue, red = units.field_factor(panel.column), *style.COLOURS[:2]
    rows = panel.rows[
        _apart(np.log(panel.rows[:, 0]) if log else panel.rows[:, 0], panel.rows[:, 0] == value)
    ]
    x, (mean, low, high) = rows[:, 0] * scale, (rows * factor).T[1:]
    mean = np.where(np.isfinite(mean), mean, np.nan)
    if panel.column.get("kind") in EXTREMES:
        low = high = mean
    heights = np.r_[mean[~np.isnan(mean)], [limit * factor for _, limit in panel.limits]]
    # A logarithmic axis is for a limit that a linear one would press against its bottom.
    lowest = min((limit * factor for _, limit in panel.limits), default=np.inf)
    if heights.size and heights.min() > 0 and heights.max() > max(3 * lowest, WIDE * heights.min()):
        ax.set_yscale("log")
        style.plain_log(ax.yaxis, heights)
        low = np.maximum(low, heights.min() / 2)
    else:
        style.plain_ticks(ax.yaxis)
    drawn = bands.draw(ax, [bands.Intervals(x, mean, low, high, blue, band=True)], heights)
    ax.plot(x, mean, color=blue, linewidth=2, marker="o" if (high > low).any() else "", markersize=4)
    ax.axvline(value * scale, color=red, linewidth=1.2, zorder=1)
    every = panel.rows[np.isfinite(panel.rows[:, 1])]
    if len(every) and every[0, 0] <= value <= every[-1, 0]:
        ax.plot(
            value * scale, np.interp(value, *every.T[:2]) * factor, "o", color=red, markersize=8, zorder=4
        )
    for sign, limit in panel.limits:
        ax.axhline(limit * factor, color=style.INK, linewidth=1, linestyle=style.LINES[1], zorder=1)
        text = f"{SIGNS.get(sign, sign)} {units.value_text(limit, panel.column)}"
        labels.end(ax, limit * factor, text, style.INK)
    if not panel.limits and heights.size:
        ax.set_ylim(0, 1.15 * heights.max())
    ax.set_ylabel(units.column_label(panel.column), fontsize=11, color=style.INK)
    return bands.finish(ax, drawn)


def _apart(places: Array, wanted: Array) -> list[int]:
    """The rows to draw: the wanted one, the last one, and those that do not crowd their neighbours."""
    gap, kept = APART * (places[-1] - places[0]), [0]
    for k in range(1, len(places)):
        if wanted[k] or k == len(places) - 1 or places[k] - places[kept[-1]] >= gap:
            kept.append(k)
    return kept

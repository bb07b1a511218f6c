"""Draws a Pareto front over the points that it dominates, with a table of its points' settings."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any, NamedTuple

import numpy as np

from distlab._base import labels, style
from distlab._base.aliases import Array, Axes, Figure
from distlab._base.checks import truncate
from distlab._plots import scales
from distlab._plots.scales import Scale

BEATEN = "#a9a9a9"
ROW = 0.21  # height of a row of the table, in inches
ROWS_MAX = 14
COLUMNS = (4, 10)  # the lower and upper bound on how many points the table has room for
CHARACTERS = 86  # width of a row of the table
NAME_MAX = 32  # characters
WIDE = 8  # an axis is logarithmic if the front spans a larger factor


class Front(NamedTuple):
    """What is drawn, in display units."""

    points: Array  # shape (n, 2, 3): value and interval of x and y
    sure: Array  # whether the goals are confirmed at each point
    ties: Array  # the ties, in the same form as `points`
    beaten: Array  # rows (x, y) of other settings that meet the goals
    missed: Array  # rows (x, y) that miss a goal
    listed: Sequence[int]  # indices of the points that are numbered and appear in the table
    key: Mapping[str, Sequence[str]]  # for each setting, its value as text at each listed point


def capacity(key: Mapping[str, Sequence[str]]) -> int:
    """Return how many points fit in the table, given the texts of each row."""
    widest = max((len(text) for texts in key.values() for text in texts), default=0)
    return int(np.clip((CHARACTERS - min(NAME_MAX, max(map(len, key)))) // (widest + 1), *COLUMNS))


def draw(
    ax: Axes | None, front: Front, x: Scale, y: Scale, *, note: str, caption: str, title: str, slide: bool
) -> style.Picture | Axes:
    """Draw the front. The table goes below it, unless the caller has given the axes."""
    rows = _make_table_rows(front) if ax is None and front.listed else {}
    table = ROW * (len(rows) + 1.5) if rows else 0
    figure, ax = style.canvas(ax, (style.SIZE[0], style.SIZE[1] + 0.3 + table))
    _draw_points(ax, front)
    shown = np.r_[front.points, front.ties] if len(front.points) else front.missed[:, :, None]
    for k, axis in enumerate("xy"):
        _set_axis_limits(ax, axis, (x, y)[k], shown[:, k], np.r_[front.beaten, front.missed][:, k])
    for k in front.listed:
        across, up = front.points[k, :, 0]
        if np.isfinite([across, up]).all():
            labels.note(ax, across, up, f" {k} ", style.COLOURS[0], weight="bold")
            ax.texts[-1].set_bbox(None)  # the label's background would hide part of the dots
    ax.set(xlabel=x.label, ylabel=scales.folded(y.label, 34))
    style.legend(ax)
    if figure is not None and rows:
        _draw_table(figure, ax, front.listed, rows, table)
    return style.finish(figure, ax, note, caption, title, slide=slide)


def _draw_points(ax: Axes, front: Front) -> None:
    blue = style.COLOURS[0]
    quiet: dict[str, Any] = {"color": BEATEN, "alpha": 0.7, "zorder": 1}
    if len(front.points):
        ax.plot(*front.points[:, :, 0].T, drawstyle="steps-post", color=blue, linewidth=1.6, zorder=3)
    kinds = (
        ("front", front.points[front.sure], "o", blue, 6.5),
        ("goals undecided", front.points[~front.sure], "o", "white", 6.5),
        ("tie", front.ties, "D", "white", 4),
    )
    for name, points, marker, face, size in kinds:
        if len(points):
            across, up = np.where(np.isfinite(points), points, np.nan).transpose(1, 2, 0)
            ax.vlines(across[0], up[1], up[2], color=blue, linewidth=1, zorder=3)
            ax.hlines(up[0], across[1], across[2], color=blue, linewidth=1, zorder=3)
            marker_style: dict[str, Any] = {"markersize": size, "markerfacecolor": face, "color": blue}
            ax.plot(across[0], up[0], marker, label=name, zorder=3.5 if name == "tie" else 4, **marker_style)
    for name, rows, marker in (("others tried", front.beaten, "o"), ("misses a goal", front.missed, "x")):
        drawn = rows[np.isfinite(rows).all(axis=1)]
        if len(drawn):
            # The id "ground" tells the placement of labels that they may cover these dots.
            dots = ax.scatter(
                drawn[:, 0],
                drawn[:, 1],
                s=12,
                marker=marker,
                linewidths=0.7 if marker == "x" else 0,
                label=name,
                **quiet,
            )
            dots.set_gid("ground")


def _set_axis_limits(ax: Axes, axis: str, scale: Scale, front: Array, others: Array) -> None:
    """Limits that show the front with some of its surroundings."""
    values = front[np.isfinite(front)]
    if not values.size:
        return
    if np.ptp(values) <= 0.02 * np.abs(values).max() and np.isfinite(others).any():
        values = np.r_[values, np.quantile(others[np.isfinite(others)], [0.1, 0.5])]
    means = front[:, 0][np.isfinite(front[:, 0])]
    log = means.size and means.min() > 0 and means.max() > WIDE * means.min()
    values = np.log(np.maximum(values, means.min() / 2)) if log else values
    margin = 0.14 * (np.ptp(values) or abs(values[0]) or 1)
    ends = np.array([values.min() - margin, values.max() + margin])
    axis_object = getattr(ax, f"{axis}axis")
    ends = np.exp(ends) if log else ends
    scales.fit_values(axis_object, scale._replace(log=bool(log)), ends)
    if not log and (values == values.round()).all():
        axis_object.get_major_locator().set_params(integer=True)
    ax.set(**{f"{axis}lim": tuple(ends)})


def _make_table_rows(front: Front) -> dict[str, list[str]]:
    """Return the table's rows, truncated to its width. Above ROWS_MAX, the most varied settings are kept."""
    most_varied = sorted(front.key, key=lambda name: -len(set(front.key[name])))[:ROWS_MAX]
    names = [name for name in front.key if name in most_varied]
    width = (CHARACTERS - min(NAME_MAX, max(map(len, names)))) // len(front.listed) - 1
    rows = {name: [truncate(text, width) for text in front.key[name]] for name in names}
    return rows | ({f"and {len(front.key) - len(names)} more": []} if len(names) < len(front.key) else {})


def _draw_table(
    figure: Figure, above: Axes, listed: Sequence[int], rows: Mapping[str, Sequence[str]], height: float
) -> None:
    """Draw the table, with a column for each point. A value is grey if it equals the one to its left."""
    grid = figure.add_gridspec(2, height_ratios=[style.SIZE[1] - 1.5, height])
    above.set_subplotspec(grid[0])
    ax = figure.add_subplot(grid[1])
    ax.set_axis_off()
    ax.set(xlim=(0, 1), ylim=(len(rows) + 0.6, -0.6))
    first = (min(NAME_MAX, max(map(len, rows))) + 1) / CHARACTERS
    widest = max(len(text) for texts in rows.values() for text in texts)
    step = min((1 - first) / len(listed), (widest + 8) / CHARACTERS)
    places = first + step * (1 + np.arange(len(listed)))
    text_style: dict[str, Any] = {"fontsize": 8.5, "va": "center", "in_layout": False, "parse_math": False}
    for x, number in zip(places, listed, strict=True):
        ax.text(x, 0, str(number), ha="right", color=style.COLOURS[0], weight="bold", **text_style)
    ax.text(0, 0, "index", color=style.QUIET, **text_style)
    ax.hlines(0.5, 0, places[-1], color=style.QUIET, linewidth=0.6)
    for y, (name, texts) in enumerate(rows.items(), 1):
        ax.text(0, y + 0.1, truncate(name, NAME_MAX), color=style.INK, **text_style)
        for k, text in enumerate(texts):
            same = k and text == texts[k - 1]
            ax.text(
                places[k], y + 0.1, text, ha="right", color="#8c8c8c" if same else style.INK, **text_style
            )

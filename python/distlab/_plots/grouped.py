"""Bars in groups: the same cases under two or three conditions, each bar with its value."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

import numpy as np

from distlab._base import style, units, verbatim
from distlab._base.aliases import Axes
from distlab._plots import bands, compared
from distlab._plots.compared import Lines

if TYPE_CHECKING:
    from distlab.lesson._predict import Guess


def paint(
    ax: Axes,
    data: Lines,
    names: Sequence[str] | None = None,
    x: str = "",
    y: str | None = None,
    guess: Guess | None = None,
    at: float | None = None,
) -> None:
    """A group at each place of the series in `data`, which are evenly spaced; `names` names the groups."""
    found = compared.series_of(data)
    places, names = found[0].at, names or found[0].plan.ticks
    if len(names) != len(places):
        raise ValueError(f"names has {len(names)} entries for {len(places)} groups")
    width = 0.8 * float(np.diff(places).min(initial=np.ptp(places) or 1.0)) / len(found)
    spreads = [one._replace(at=one.at + k * width).intervals(style.INK) for k, one in enumerate(found)]
    tops = bands.fitted(spreads)
    for k, (one, drawn) in enumerate(zip(found, tops, strict=True)):
        colour, middles = style.look(k, len(found)).colour, drawn.line.at
        ax.bar(middles, one.mean, width, color=colour, label=verbatim.label(one.name), zorder=2)
        for middle, value, top in zip(middles, one.mean, np.fmax(one.mean, drawn.line.high), strict=True):
            if np.isfinite(value):
                text, place = units.number(float(f"{value:.2g}")), (middle, top)
                ax.annotate(text, place, (0, 4), textcoords="offset points", ha="center", fontsize=9)
    compared.draw_intervals(ax, found, spreads, False)
    ax.set_xticks(places + width * (len(found) - 1) / 2, [compared._folded(n, len(names)) for n in names])
    ax.grid(False, axis="x")
    ax.set(xlabel=x, ylabel=y or units.column_label(found[0].plan.columns[0]))
    ax.legend(frameon=False, loc="lower left", bbox_to_anchor=(0, 1), ncols=min(len(found), 3))
    if guess is not None:
        guess.bar_at(ax, places[-1] if at is None else at)

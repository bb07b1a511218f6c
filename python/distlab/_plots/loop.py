"""A hysteresis loop: the same quantity measured on the way up and on the way down.

`data` is as for lines. Each line is travelled in the order of its x values, which arrows show. The area
between the first two lines, where the result depends on the past, is shaded.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

import numpy as np

from distlab._base import labels, style
from distlab._base.aliases import Axes
from distlab._plots import compared
from distlab._plots.compared import Lines
from distlab._plots.series import Series

if TYPE_CHECKING:
    from matplotlib.typing import ColorType

    from distlab.lesson._range import Guess


ARROWS = (0.3, 0.7)  # places along a line, as shares of the range of x


def _arrows(ax: Axes, one: Series, colour: ColorType, shift: float) -> None:
    order = np.argsort(one.at, kind="stable")
    at, mean = one.at[order], one.mean[order]
    step = 0.01 * (one.at[-1] - one.at[0])
    for share in ARROWS:
        tip = at[0] + (share + shift) * np.ptp(at)
        head, tail = ((x, np.interp(x, at, mean)) for x in (tip, tip - step))
        look = {"arrowstyle": "-|>", "color": colour, "mutation_scale": 24, "shrinkA": 0, "shrinkB": 0}
        ax.annotate("", head, tail, arrowprops=look, zorder=6)


def _ascending(one: Series) -> Series:
    """A line from left to right. Closed forms know no past, so it has none."""
    order = np.argsort(one.at, kind="stable")
    at, mean, low, high = (part[order] for part in (one.at, one.mean, one.low, one.high))
    own = compared.series_of({one.name: (at, mean)})[0]
    agree = None if one.agree is None else one.agree[order]
    return own._replace(low=low, high=high, agree=agree, remark=one.remark)


def paint(
    ax: Axes,
    data: Lines,
    x: str | None = None,
    y: str | None = None,
    inside: str = "",
    guess: Guess | None = None,
    at: float | None = None,
) -> None:
    """Draw the lines with their directions; `inside` names the shaded area."""
    found = compared.series_of(data)
    if len(found) < 2 or not np.array_equal(np.sort(found[0].at), np.sort(found[1].at)):
        raise ValueError("a loop needs two lines with the same x values, one for each direction")
    rising = {one.name: _ascending(one) for one in found}
    compared.lines(ax, rising, x=x, y=y, logy=False, logx=False, guess=guess, at=at)
    top = ax.get_ylim()[1]
    ax.set_ylim(min(ax.get_ylim()[0], -0.05 * top), top)  # room for arrows on a line at zero
    (xs, first), (_, second) = [(one.at, one.mean) for one in rising.values()][:2]
    ax.fill_between(xs, first, second, color=style.look(0, len(found)).colour, alpha=0.1, linewidth=0)
    for k, one in enumerate(found):
        _arrows(ax, one, style.look(k, len(found)).colour, 0.05 * (1 - k))
    gap = np.abs(first - second)
    if inside and gap.max() > 0.1 * top:  # less is noise, or has no room for words
        middle = np.average(xs, weights=gap * np.gradient(xs))
        labels.note(ax, middle, np.interp(middle, xs, (first + second) / 2), inside)

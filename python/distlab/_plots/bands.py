"""Intervals in a plot, as bands or bars, also if they are open or far wider than what the plot is about.

The values decide the axis. A limit far beyond them is treated like an open one: a bar ends in an arrow at the
edge, and a band fades out. Where all runs agree, the interval is a bound for runs that were not made; if that
would dwarf the other intervals, the point gets a hollow marker instead. Call `draw`, scale the axes, call
`finish`, and show the words that it returns.
"""

from __future__ import annotations

import textwrap
from collections.abc import Sequence
from typing import TYPE_CHECKING, NamedTuple

import numpy as np
from numpy.typing import ArrayLike

from distlab._base import style
from distlab._base.aliases import Array, Axes

if TYPE_CHECKING:
    from matplotlib.typing import ColorType

ALPHA, LAYERS = 0.2, 10  # of a band; and the steps in which it fades
WIDE, WIDE_REACH = 100.0, 10.0  # values with this ratio leave room for limits this many times the largest
SKEW_MAX = 3.0  # a side that is up to this many times as long as a short side is always drawn
BOUND_MAX, BOUND_SHARE = 2.0, 0.25  # times the widest other interval, and the largest value
MARGIN = 0.16  # for an arrow beyond the last value, as a share of the axis
FADE = 0.3  # the share of the axis over which a band fades out
MARKED_MAX = 40  # points of a line with markers of the full size
AGREE = "hollow: all runs agree"
SHAPES = ("arrow", "fading band")  # of an open bar and of an open band


class Intervals(NamedTuple):
    """Those of one line, in the units of the axes."""

    at: Array
    value: Array
    low: Array
    high: Array
    colour: ColorType
    band: bool = False
    agree: Array | None = None  # where all runs have the same value
    marker: str = "o"


class Drawn(NamedTuple):
    """A line without the limits that are not drawn, and where these are."""

    line: Intervals
    below: Array
    above: Array
    hollow: Array
    far: bool  # one of them is finite

    @property
    def has_width(self) -> bool:
        """Whether any interval can be seen."""
        return bool((self.line.high > self.line.low).any() or self.below.any() or self.above.any())


def _finite(*arrays: ArrayLike) -> Array:
    every = np.concatenate([[], *(np.ravel(array) for array in arrays)])
    return np.asarray(every[np.isfinite(every)])


def _reach(lines: Sequence[Intervals], others: ArrayLike, from_zero: bool) -> tuple[float, float]:
    """The limits that the axis makes room for."""
    values = _finite(others, *(line.value for line in lines))
    if not values.size:
        return -np.inf, np.inf
    least, most = float(values.min()), float(values.max())
    short = _finite(*(np.minimum(line.value - line.low, line.high - line.value) for line in lines))
    size = max(abs(least), abs(most)) if from_zero else SKEW_MAX * (most - least)
    size = max(size, SKEW_MAX * short.max(initial=0), WIDE_REACH * most if 0 < WIDE * least < most else 0)
    return (least - size, most + size) if size > 0 else (-np.inf, np.inf)


def fitted(lines: Sequence[Intervals], others: ArrayLike = (), from_zero: bool = True) -> list[Drawn]:
    """What can be drawn of these lines. others: further values on the axis, such as closed forms."""
    lines = [line._replace(value=np.where(np.isfinite(line.value), line.value, np.nan)) for line in lines]
    agreeing = [np.zeros(len(line.at), bool) if line.agree is None else line.agree for line in lines]
    with np.errstate(invalid="ignore"):  # both limits of an overloaded point are infinite
        widths = [line.high - line.low for line in lines]
    measured = [_finite(width[~agree]) for width, agree in zip(widths, agreeing, strict=True)]
    of_all = _finite(*measured).max(initial=0)
    largest = np.abs(_finite(*(line.value for line in lines))).max(initial=0)
    (floor, ceiling), out = _reach(lines, others, from_zero), []
    for line, agree, width, own in zip(lines, agreeing, widths, measured, strict=True):
        known = np.isfinite(line.value) & ~np.isnan(width)
        widest = own.max() if line.band and own.size else of_all  # a band that swells looks like a trend
        hollow = known & agree & (width > min(BOUND_MAX * widest, BOUND_SHARE * largest))
        below = known & ~hollow & ((line.low < floor) | np.isinf(line.low))
        above = known & ~hollow & ((line.high > ceiling) | np.isinf(line.high))
        far = bool(_finite(line.low[below], line.high[above]).size)
        low = np.where(known, np.where(below | hollow, line.value, line.low), np.nan)
        high = np.where(known, np.where(above | hollow, line.value, line.high), np.nan)
        out.append(Drawn(line._replace(low=low, high=high), below, above, hollow, far))
    return out


def draw(
    ax: Axes,
    lines: Sequence[Intervals],
    others: ArrayLike = (),
    *,
    from_zero: bool = True,
    across: bool = False,
) -> list[Drawn]:
    """Draw the limits that fit. across: the values lie along x, as in a forest plot, which has no bands."""
    found = fitted(lines, others, from_zero)
    for one in found:
        line = one.line
        if one.hollow.any():
            place = (line.at[one.hollow], line.value[one.hollow])
            ax.plot(
                *place[:: -1 if across else 1],
                linestyle="none",
                marker=line.marker or "o",
                markersize=5.2 if len(line.at) <= MARKED_MAX else 3,
                markerfacecolor="white",
                markeredgecolor=line.colour,
                markeredgewidth=1.2,
                zorder=5,
            )
        if not line.band and one.has_width:
            _bars(ax, one, across)
        elif one.has_width and not (one.below.any() or one.above.any()):
            _band(ax, line, ALPHA)
        elif one.has_width:  # `finish` draws it
            ends = np.column_stack([np.tile(line.at, 2), np.concatenate([line.low, line.high])])
            ax.update_datalim(ends[np.isfinite(ends).all(axis=1)])
            ax.autoscale_view()
    return found


def _band(ax: Axes, line: Intervals, alpha: float) -> None:
    known = np.isfinite(line.low)
    ax.fill_between(
        line.at, line.low, line.high, where=known, color=line.colour, alpha=alpha, linewidth=0, zorder=2
    )


def _bars(ax: Axes, one: Drawn, across: bool) -> None:
    """Only a limit gets a cap."""
    line, known = one.line, np.isfinite(one.line.low) & ~one.hollow
    at, value, low, high = (part[known] for part in line[:4])
    spread = np.maximum([value - low, high - value], 0.0)
    x, y, errors = (value, at, (None, spread)) if across else (at, value, (spread, None))
    of_y, of_x = errors
    bars = ax.errorbar(
        x, y, of_y, of_x, fmt="none", ecolor=line.colour, elinewidth=1.4, capsize=3.5, zorder=2.5
    )
    for cap, is_open in zip(bars.lines[1], (one.below, one.above), strict=False):
        cap.set_data(*(np.asarray(part, float)[~is_open[known]] for part in cap.get_data()))


def finish(ax: Axes, found: Sequence[Drawn], *, across: bool = False, agree: str = AGREE) -> list[str]:
    """Draw the open ends on axes that have their scale. Returns the words that explain what is unusual."""
    axis = ax.xaxis if across else ax.yaxis
    scale, set_limits = axis.get_transform(), ax.set_xlim if across else ax.set_ylim
    start, end = axis.get_view_interval()
    values = _finite(*(one.line.value for one in found))
    lows = _finite(*(one.line.low for one in found))
    if axis.get_scale() == "log" and (values > 0).any():
        least = values[values > 0].min() / WIDE_REACH
        if start < least and ((lows > 0) & (lows < least)).any():  # a lower limit near 0 spans many decades
            start, _ = set_limits(least, end)
    ends = scale.transform(np.array([start, end]))
    margin = MARGIN * (ends[1] - ends[0])
    below = scale.transform(_finite(*(one.line.value[one.below] for one in found)))
    above = scale.transform(_finite(*(one.line.value[one.above] for one in found)))
    if below.size or above.size:
        lowest = below.min(initial=np.inf) - margin if start != 0 else ends[0]
        ends = np.array([min(ends[0], lowest), max(ends[1], above.max(initial=-np.inf) + margin)])
        set_limits(*scale.inverted().transform(ends))
    for one in (one for one in found if one.below.any() or one.above.any()):
        if one.line.band:
            _fading_band(ax, one, ends)
        else:
            _arrows(ax, one, across)
    return _words(found, agree)


def _fading_band(ax: Axes, one: Drawn, ends: Array) -> None:
    scale, line = ax.yaxis.get_transform(), one.line
    value = np.clip(scale.transform(line.value), *ends)
    most = FADE * (ends[1] - ends[0])
    for share in np.linspace(0.3, 1, LAYERS) ** 2:
        steps = (share * np.clip(end - value, -most, most) for end in ends)
        low, high = (scale.inverted().transform(value + step) for step in steps)
        low, high = np.where([one.below, one.above], [low, high], [line.low, line.high])
        _band(ax, line._replace(low=low, high=high), 1 - (1 - ALPHA) ** (1 / LAYERS))


def _arrows(ax: Axes, one: Drawn, across: bool) -> None:
    """From each value to the edge of the axes."""
    from matplotlib.patches import ConnectionPatch

    to_edge = ax.get_yaxis_transform() if across else ax.get_xaxis_transform()
    for edge, is_open in enumerate((one.below, one.above)):
        for at, value in zip(one.line.at[is_open].tolist(), one.line.value[is_open].tolist(), strict=True):
            start, end = ((y, at) if across else (at, y) for y in (value, edge))
            arrow = ConnectionPatch(
                start,
                end,
                ax.transData,
                to_edge,
                arrowstyle="->",
                shrinkB=1,
                color=one.line.colour,
                linewidth=1.1,
                alpha=0.55,
                zorder=2.5,
            )
            arrow.set_in_layout(False)
            ax.add_artist(arrow)


def _words(found: Sequence[Drawn], agree: str) -> list[str]:
    cut = [one for one in found if one.below.any() or one.above.any()]
    words = [agree] if any(one.hollow.any() for one in found) else []
    if not cut:
        return words
    shapes = " or ".join(dict.fromkeys(SHAPES[one.line.band] for one in cut))
    side = "" if any(one.below.any() for one in cut) else "upper "
    far = " on this scale" if any(one.far for one in cut) else ""
    return [f"{shapes}: no {side}limit{far}", *words]


def tells_of_limits(words: str) -> bool:
    """Whether these words from `finish` explain open intervals."""
    return words.startswith(SHAPES)


def write_key(ax: Axes, words: Sequence[str]) -> None:
    """Write the words from `finish` above a plot that has no footnote."""
    if words:
        text = textwrap.fill(" · ".join(dict.fromkeys(words)), 90)
        ax.set_title(text, loc="right", fontsize=8.5, color=style.QUIET)

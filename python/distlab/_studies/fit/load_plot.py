"""A load test and the model that was fitted to it: one panel for each metric, along the load."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, Any, NamedTuple

import numpy as np

from distlab._base import labels, style, units, verbatim
from distlab._base.aliases import Array, Axes
from distlab._base.descriptors import Column, Field

if TYPE_CHECKING:
    from distlab._base.style import Picture

PANELS_MAX = 5
HEIGHTS = (1.5, 3.1)  # inches of a panel, and of one with times
SHADE = "#f4f4f4"
WIDE = 30  # loads that span more than this factor get a logarithmic axis
HEADROOM = 5  # a curve leaves the panel at this multiple of the largest measurement


class Curve(NamedTuple):
    """One column under one set of conditions, in SI units. `band`: value, low and high at each of `at`."""

    column: Column
    group: str
    x: Array
    measured: Array
    seen: Array  # whether the fit has used the value
    held_out: Array  # the prediction of a fit that has not seen the value, or NaN
    at: Array
    band: Array


def is_wide(loads: Array) -> bool:
    """Whether loads are drawn on a logarithmic axis."""
    return bool(0 < WIDE * loads.min() < loads.max())


def draw(
    curves: Sequence[Curve], load: Field, confidence: float, note: str, *, joined: bool = True
) -> Picture:
    """joined: False if the model's values are separate points."""
    groups = list(dict.fromkeys(curve.group for curve in curves))
    panels: dict[str, list[Curve]] = {}
    for curve in sorted(curves, key=lambda curve: curve.column.unit != "s"):
        name = curve.column.name
        metric = f"{name.rpartition('.')[0]}.{curve.column.metric}"
        panels.setdefault(metric if len(groups) == 1 else name, []).append(curve)
    shown = list(panels.values())[:PANELS_MAX]
    if left := [curve.column.name for panel in list(panels.values())[PANELS_MAX:] for curve in panel]:
        note += f" · not drawn: {', '.join(dict.fromkeys(left))}"
    heights = [
        HEIGHTS[k == 0 and len(groups) == 1] + (0.4 if len(groups) > 1 else 0) for k in range(len(shown))
    ]
    figure, top = style.canvas(None, (style.SIZE[0], max(style.SIZE[1], 1.4 + sum(heights))))
    assert figure is not None
    places = figure.add_gridspec(len(shown), 1, height_ratios=heights)
    top.set_subplotspec(places[0])
    axes = [top, *(style.dressed(figure.add_subplot(places[k], sharex=top)) for k in range(1, len(shown)))]
    factor = units.field_factor(load)
    fitted = np.concatenate([curve.x[curve.seen] for curve in curves]) * factor
    every = np.concatenate([part for curve in curves for part in (curve.x, curve.at)]) * factor
    for ax, panel in zip(axes, shown, strict=True):
        _panel(ax, [one._replace(x=one.x * factor, at=one.at * factor) for one in panel], groups, joined)
        if joined:
            ax.axvspan(fitted.max(), every.max(), color=SHADE, linewidth=0, zorder=0)
        ax.tick_params(labelbottom=ax is axes[-1])
    _load_axis(axes[-1], load, every, joined and is_wide(np.concatenate([curve.x for curve in curves])))
    _legend(top, curves, groups, confidence, joined)
    picture = style.finish(figure, top, note, f"{note.partition(' · ')[0]} fitted to a load test")
    assert isinstance(picture, style.Picture)
    return picture


def _load_axis(ax: Axes, load: Field, loads: Array, log: bool) -> None:
    from matplotlib.ticker import MaxNLocator

    if log:
        ax.set_xscale("log")
        ax.set_xlim(loads.min() / 1.15, loads.max())
        style.plain_log(ax.xaxis, loads.tolist())
    else:
        margin = 0.03 * np.ptp(loads) or 0.5
        ax.set_xlim(loads.min() - margin, loads.max() + (margin if load.name == "row" else 0))
        if load.type == "int":
            ax.xaxis.set_major_locator(MaxNLocator("auto", integer=True, steps=[1, 2, 5, 10], min_n_ticks=1))
        style.plain_ticks(ax.xaxis)
    ax.set_xlabel(units.axis_label(load), fontsize=11, color=style.INK)


def _panel(ax: Axes, curves: list[Curve], groups: list[str], joined: bool) -> None:
    first, measured = curves[0].column, np.concatenate([curve.measured for curve in curves])
    about = first | {"display": units.fitting_display(first, float(measured.max()))}
    scale, several = units.field_factor(about), len(groups) == 1 and len(curves) > 1
    bands = np.concatenate([curve.band.reshape(-1) for curve in curves])
    near = np.clip(
        bands[np.isfinite(bands)], min(measured.min() / 2, measured.min()), HEADROOM * abs(measured.max())
    )
    low, high = (end(np.concatenate([measured, near])) * scale for end in (np.min, np.max))
    if about.unit == "s" and 0 < 6 * low < high:
        ax.set_yscale("log")
        ax.set_ylim(low / 1.25, high * 1.15)
        style.plain_log(ax.yaxis, [low, high])
    else:
        span = high - min(low, 0) or 1
        ax.set_ylim(min(low, 0) - 0.04 * span, high + 0.08 * span)
        style.plain_ticks(ax.yaxis)
    for k, curve in enumerate(curves):
        index, count = (k, len(curves)) if len(groups) == 1 else (groups.index(curve.group), len(groups))
        colour = style.look(index, count).colour
        _curve(ax, curve, scale, colour, joined)
        ends = curve.band[0][np.isfinite(curve.band[0])] * scale
        if several:
            height = float(np.clip(ends[-1] if len(ends) else curve.measured[-1] * scale, low, high))
            labels.end(ax, height, units.part_text(curve.column), colour)
    name = first.name.rpartition(".")[0] + ("." if "." in first.name else "") + first.metric
    label = (
        units.with_unit(units.title(name), units.field_unit(about)) if several else units.column_label(about)
    )
    ax.set_ylabel(verbatim.label(_folded(label)), fontsize=11, color=style.INK)


def _folded(label: str) -> str:
    import textwrap

    return textwrap.fill(label, 17)


def _curve(ax: Axes, curve: Curve, scale: float, colour: Any, joined: bool) -> None:
    value, low, high = curve.band * scale
    if joined:
        ax.fill_between(curve.at, low, high, color=colour, alpha=0.18, linewidth=0)
        ax.plot(curve.at, value, color=colour, linewidth=1.8)
    else:
        ax.vlines(curve.at, low, high, color=colour, alpha=0.25, linewidth=9)
        ax.plot(curve.at, value, "_", color=colour, markersize=14, markeredgewidth=1.8)
    if curve.seen.all():
        ax.plot(
            curve.x, curve.held_out * scale, "x", color=style.INK, markersize=5, markeredgewidth=1, zorder=4
        )
    for chosen, face, edge in ((curve.seen, colour, "white"), (~curve.seen, "white", colour)):
        size, width = (7.5, 0.8) if edge == "white" else (6.5, 1.5)
        look: dict[str, Any] = {
            "markerfacecolor": face,
            "markeredgecolor": edge,
            "markersize": size,
            "markeredgewidth": width,
        }
        ax.plot(curve.x[chosen], curve.measured[chosen] * scale, "o", zorder=3, **look)


def _legend(ax: Axes, curves: Sequence[Curve], groups: list[str], confidence: float, joined: bool) -> None:
    ax.plot([], [], "o", markersize=6, color=style.QUIET, label="measured")
    if not all(curve.seen.all() for curve in curves):
        ax.plot([], [], "o", markersize=6, color=style.QUIET, markerfacecolor="white", label="held out")
    if any(curve.seen.all() and np.isfinite(curve.held_out).any() for curve in curves):
        ax.plot([], [], "x", markersize=5, color=style.INK, label="predicted when held out")
    fitted = f"fitted, {units.number(100 * confidence)} % {'band' if joined else 'interval'}"
    for k, group in enumerate(groups):
        colour = style.QUIET if len(groups) == 1 else style.look(k, len(groups)).colour
        ax.plot(
            [], [], color=colour, linewidth=1.8, label=fitted if len(groups) == 1 else verbatim.label(group)
        )
    style.legend(ax)

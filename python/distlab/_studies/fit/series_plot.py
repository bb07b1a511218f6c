"""A time series and the model that was fitted to it, with one panel for each measured column."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, Any, NamedTuple

import numpy as np

from distlab._base import style, units
from distlab._base.aliases import Array, Axes
from distlab._base.descriptors import Column

if TYPE_CHECKING:
    from distlab._base.style import Picture

PANELS_MAX = 6
PANEL_HEIGHT = 1.9  # inches
SHADE = "#f1f1f1"
WIDE = 50  # times that span more than this factor get a logarithmic axis


class Panel(NamedTuple):
    """The values of one column in SI units. `band` is the model's value, low and high: shape (3, values)."""

    column: Column
    run: Array
    time: Array
    measured: Array
    band: Array
    held_out: Array  # the prediction of a fit that has not seen the value, or NaN
    seen: Array  # whether the fit has used the value


def draw(
    panels: Sequence[Panel], runs: Mapping[int, str], blocks: Sequence[float], confidence: float, note: str
) -> Picture:
    """runs: the label of each recording. blocks: the times at which the blocks held out in turn begin."""
    if len(panels) > PANELS_MAX:
        note += f" · not drawn: {', '.join(panel.column.name for panel in panels[PANELS_MAX:])}"
    panels = panels[:PANELS_MAX]
    figure, top = style.canvas(None, (style.SIZE[0], max(style.SIZE[1], 1.2 + PANEL_HEIGHT * len(panels))))
    assert figure is not None
    places = figure.add_gridspec(len(panels), 1)
    top.set_subplotspec(places[0])
    axes = [top, *(style.dressed(figure.add_subplot(places[k], sharex=top)) for k in range(1, len(panels)))]
    times = np.concatenate([panel.time for panel in panels])
    seen = np.concatenate([panel.seen for panel in panels])
    clock = {"unit": "s", "display": units.fitting_display({"unit": "s"}, float(times.max()))}
    scale, labels = units.field_factor(clock), list(dict.fromkeys(runs.values()))
    in_turn = bool(seen.all()) and any(np.isfinite(panel.held_out).any() for panel in panels)
    cut = times[seen].max()
    for ax, panel in zip(axes, panels, strict=True):
        _panel(ax, panel._replace(time=panel.time * scale), runs, labels, in_turn)
        for begin in blocks if in_turn else ():
            ax.axvline(begin * scale, color=style.QUIET, linewidth=0.6, linestyle=(0, (1, 3)))
        if cut < times.max():
            ax.axvspan(
                (cut + times[times > cut].min()) / 2 * scale, times.max() * scale, color=SHADE, zorder=0
            )
        ax.grid(False, axis="x")
        ax.tick_params(labelbottom=ax is axes[-1])
    top.margins(x=0.01)
    figure.align_ylabels(axes)
    axes[-1].set_xlabel(units.with_unit("Time", units.field_unit(clock)), fontsize=11, color=style.INK)
    _legend(top, labels, confidence, in_turn, not seen.all())
    picture = style.finish(figure, top, note, f"{note.partition(' · ')[0]} fitted to a time series")
    assert isinstance(picture, style.Picture)
    return picture


def _panel(ax: Axes, panel: Panel, runs: Mapping[int, str], labels: list[str], in_turn: bool) -> None:
    column = panel.column | {"display": units.fitting_display(panel.column, float(panel.measured.max()))}
    scale = units.field_factor(column)
    for run in np.unique(panel.run):
        colour = style.look(labels.index(runs[int(run)]), len(labels)).colour
        dots = style.INK if len(labels) == 1 else colour
        own = panel.run == run
        steps = np.diff(panel.time[own])
        gaps = 1 + np.flatnonzero(steps > 2.5 * (np.median(steps) if len(steps) else 0))  # lines end there
        lines = np.vstack([panel.time, panel.band * scale, panel.held_out * scale])[:, own]
        time, value, low, high, held_out = np.insert(lines, gaps, np.nan, axis=1)
        ax.fill_between(time, low, high, color=colour, alpha=0.22, linewidth=0)
        if in_turn and len(labels) == 1:
            ax.plot(
                time,
                held_out,
                color=style.COLOURS[1],
                linewidth=1.2,
                linestyle=style.LINES[2],
            )
        ax.plot(time, value, color=colour, linewidth=1.8)
        for chosen, face in ((own & panel.seen, dots), (own & ~panel.seen, "white")):
            size = 3.6 if len(time) <= 80 else 2.6
            look: dict[str, Any] = {"color": dots, "mfc": face, "mew": 0.7, "alpha": 0.8}
            ax.plot(panel.time[chosen], panel.measured[chosen] * scale, "o", markersize=size, **look)
    measured = panel.measured * scale
    if column.unit == "s" and 0 < WIDE * measured.min() < measured.max():
        ax.set_yscale("log")
        style.plain_log(ax.yaxis, measured.tolist())
    else:
        style.plain_ticks(ax.yaxis)
        if measured.min() >= 0:
            ax.set_ylim(-0.03 * ax.get_ylim()[1], 1.03 * ax.get_ylim()[1])
    label = units.column_label(column)
    ax.set_ylabel(label.replace(" (", "\n(") if len(label) > 20 else label, fontsize=11, color=style.INK)


def _legend(ax: Axes, labels: list[str], confidence: float, in_turn: bool, held_out: bool) -> None:
    from distlab._base.verbatim import label

    ax.plot([], [], "o", markersize=3.6, color=style.INK, label="measured")
    if held_out:
        ax.plot([], [], "o", markersize=3.6, color=style.INK, markerfacecolor="white", label="held out")
    for k, text in enumerate(labels):
        text = text if len(labels) > 1 else f"typical run, {units.number(100 * confidence)} % interval"
        ax.plot([], [], color=style.look(k, len(labels)).colour, linewidth=1.8, label=label(text))
    if in_turn and len(labels) == 1:
        look = {"color": style.COLOURS[1], "linewidth": 1.2, "linestyle": style.LINES[2]}
        ax.plot([], [], label="block held out", **look)  # type: ignore[arg-type]
    style.legend(ax)

"""The space-time diagram as a static plot: lanes, messages, losses, states, crashes and pauses."""

from __future__ import annotations

import contextlib
from typing import TYPE_CHECKING

import numpy as np

from distlab._base import verbatim
from distlab._base.aliases import Axes, Duration
from distlab._base.checks import unknown
from distlab._base.style import COLOURS, INK, QUIET, canvas, finish
from distlab._traces import data
from distlab._traces.step_names import END, Steps

if TYPE_CHECKING:
    from distlab._base.style import Picture
    from distlab._traces.data import Flights
    from distlab._traces.trace import Trace


BAD = "#C1121F"
BAND = (0.07, 0.15)  # distance from its lane and height, in lanes
STATES = ("#8A8A8A", *(COLOURS[k] for k in (4, 2, 0, 3, 1, 5)))
STEPS_LABELLED = 16
UNITS = (("s", 1.0), ("ms", 1e-3), ("µs", 1e-6), ("ns", 1e-9))
TICK_MAX = 1e5  # times on the axis stay below this number of units, unless the unit is s
DENSE = 1500
LEGEND_COLUMNS = 7
MARKS = {"request": "v", "reply": "^", "apply": "D", "note": "s"}


def unit_of(span: float) -> tuple[str, float]:
    """A suitable unit for a time span, and its size in seconds."""
    return next((u for u in UNITS if span >= 5 * u[1]), UNITS[-1])


def _unit_of_window(low: float, high: float) -> tuple[str, float]:
    """Return the unit for the window's length, or a larger one if its times would have too many digits."""
    unit = unit_of(high - low)
    return unit if high < TICK_MAX * unit[1] else unit_of(high)


def plot_trace(
    trace: Trace,
    ax: Axes | None,
    start: Duration | None,
    stop: Duration | None,
    numbers: str | None = None,
    whole: Trace | None = None,
) -> Picture | Axes:
    """See Trace.plot. If `trace` is a selection of events, `whole` tells when lanes and periods end."""
    whole = trace if whole is None else whole
    low, high = trace.window(start, stop)
    lanes = len(trace.nodes)
    figure, ax = canvas(ax, (9.5, min(9.0, max(2.6, 1.5 + 0.62 * lanes))))
    step = trace.about.get("step")
    unit, one = ("steps", step) if step else _unit_of_window(low, high)
    flights = data.Flights(trace.array, trace.names)
    count = _messages(ax, trace, flights, low, high, one)
    pad = (0.01 if numbers is None else 0.03) * (high - low) or 1e-9
    visible = low - pad, high + pad
    _lanes(ax, trace, whole, visible, one, 0 if numbers is None else pad)
    _faults(ax, trace, whole, low, high, one)
    _states(ax, trace, whole, visible, one, dense=count >= DENSE)
    if numbers is None:
        _marks(ax, trace, low, high, one, 22 if count < 300 else 8)
    else:
        _numbers(ax, trace, low, high, one, numbers)
    ax.set_xlim((low - pad) / one, (high + pad) / one)
    ax.set_ylim(lanes - 0.55, -0.6)
    ax.set_yticks(range(lanes), trace.nodes)
    ax.tick_params(axis="y", length=0)
    ax.grid(False)
    ax.grid(True, axis="x", color="#ECECEC", linewidth=0.8)
    ax.set_xlabel(f"Time ({unit})")
    with contextlib.suppress(AttributeError):  # the caller's axes have their own formatter
        ax.ticklabel_format(axis="x", style="plain", useOffset=False)
    if "steps" in trace.about:
        ticks = _step_ticks(trace.about["steps"], low, high)
        ax.set_xticks([time / one for time in ticks], list(ticks.values()))
    ax.set_ylabel("Node")
    _legend(ax)
    caption = f"space-time diagram of {trace._title}: {lanes} nodes, {count} messages"
    return finish(figure, ax, trace._title if "part" in trace.about else "", caption)


def _stretches(
    trace: Trace, whole: Trace, visible: tuple[float, float], begin: str, *ends: str
) -> list[tuple[int, float, float, int, int]]:
    """The visible periods that begin with a selected event. The event that ends one need not be selected."""
    rows = trace.array[trace.array["type"] == trace.names.code[begin]]
    selected = set(rows[["node", "time", "label"]].tolist())
    every = data.stretches(whole.array, whole.names, (begin,), ends, whole.span[1])
    overlapping = [one for one in every if one[2] >= visible[0] and one[1] <= visible[1]]
    return [one for one in overlapping if (one[0], one[1], one[3]) in selected]


def _lanes(
    ax: Axes, trace: Trace, whole: Trace, visible: tuple[float, float], one: float, further: float
) -> None:
    """Draw a line for each node until after the trace, with gaps while it is down and hatching while it is
    paused."""
    first, end = whole.span
    down = _stretches(trace, whole, visible, "crash", "restart")
    for node in range(len(trace.nodes)):
        x = first
        for _, low, high, _, _ in (stretch for stretch in down if stretch[0] == node):
            ax.plot([x / one, low / one], [node, node], color=QUIET, lw=1.2, zorder=2)
            x = high
        ax.plot([x / one, (end + further) / one], [node, node], color=QUIET, lw=1.2, zorder=2)
    for k, (node, low, high, _, _) in enumerate(down):
        label = "_" if k else "down"
        ax.plot(
            [low / one, high / one], [node, node], color=BAD, lw=1.2, ls=(0, (1, 3)), zorder=2, label=label
        )
        ax.plot(low / one, node, "x", color=BAD, ms=7, mew=2, zorder=5)
    for k, (node, low, high, _, _) in enumerate(_stretches(trace, whole, visible, "pause", "wake", "crash")):
        ax.barh(
            node,
            (high - low) / one,
            0.2,
            left=low / one,
            facecolor="white",
            edgecolor="#B98900",
            hatch="//////",
            lw=0.8,
            zorder=4,
            label="_" if k else "paused",
        )


def _faults(ax: Axes, trace: Trace, whole: Trace, start: float, stop: float, one: float) -> None:
    """Shade the faults of the plan and mark violated invariants within the time span."""
    rows, names, end = trace.array, trace.names, whole.span[1]
    selected = {fault[0] for fault in data.faults(rows, names, end)}
    for label, node, _, begin, until in data.faults(whole.array, names, end):
        low, high = max(begin, start), min(until, stop)
        if low > high or label not in selected:
            continue
        lane = (-0.6, len(trace.nodes)) if node < 0 else (node - 0.45, node + 0.45)
        ax.fill_between([low / one, high / one], *lane, color=BAD, alpha=0.06, lw=0, zorder=0)
        text = names.row("fault", label)[0].replace("_", " ")
        corner = (low / one, max(lane[0], -0.6))
        ax.annotate(text, corner, (3, -3), textcoords="offset points", fontsize=8, color=BAD, va="top")
    broken = np.flatnonzero(rows["type"] == names.code["broken"])
    broken = broken[np.unique(rows["label"][broken], return_index=True)[1]]  # the first of each invariant
    broken = np.sort(broken[(rows["time"][broken] >= start) & (rows["time"][broken] <= stop)])
    for line, k in enumerate(broken.tolist()):
        x, text = float(rows["time"][k]) / one, names.row("broken", int(rows["label"][k]))[0]
        ax.axvline(x, color=BAD, lw=1.6, zorder=6)
        ax.annotate(
            f"{text} broken",
            (x, 0),
            (-4, 2 + 10 * line),
            xycoords=("data", "axes fraction"),
            ha="right",
            zorder=7,
            textcoords="offset points",
            fontsize=8,
            color=BAD,
            fontweight="bold",
        )


def _states(
    ax: Axes, trace: Trace, whole: Trace, visible: tuple[float, float], one: float, dense: bool
) -> None:
    """Draw the states as bands below the lanes, above the messages if there are many."""
    stretches = _stretches(trace, whole, visible, "state", "crash")
    for label in sorted({s[3] for s in stretches}):
        mine = [s for s in stretches if s[3] == label]
        ax.barh(
            [s[0] + BAND[0] + BAND[1] / 2 for s in mine],
            [(s[2] - s[1]) / one for s in mine],
            BAND[1],
            left=[s[1] / one for s in mine],
            color=STATES[0 if label == 0 else 1 + (label - 1) % 6],
            lw=0,
            alpha=0.25 if label == 0 else 0.55,
            zorder=3.5 if dense else 1,
            label=verbatim.label(trace.names.row("state", label)[0]),
        )


def _messages(ax: Axes, trace: Trace, flights: Flights, low: float, high: float, one: float) -> int:
    """Draw the messages, lost ones dashed with a cross, and return their number."""
    from matplotlib.collections import LineCollection

    x0, x1, part = flights.drawn(trace.span[1])
    shown = (x1 >= low) & (x0 <= high)
    many = int(shown.sum())
    width = 1.1 if many < 300 else 0.8 if many < DENSE else 0.4
    y1 = flights.origin + (flights.goal - flights.origin) * part
    lines = np.stack([np.stack([x0 / one, flights.origin], 1), np.stack([x1 / one, y1], 1)], 1)
    for kind in np.unique(flights.kind[shown]).tolist():
        colour, name = COLOURS[kind % len(COLOURS)], trace.names.row("send", kind)[0]
        for hit, style in ((~flights.dropped & ~flights.copy, "-"), (~flights.dropped & flights.copy, ":")):
            some = shown & hit & (flights.kind == kind)
            label = verbatim.label(name) if style == "-" else "_"
            ax.add_collection(
                LineCollection(lines[some], colors=colour, lw=width, ls=style, zorder=3, label=label)
            )
            if many < DENSE:
                ax.scatter(x1[some] / one, y1[some], s=14 if many < 300 else 5, color=colour, lw=0, zorder=4)
        some = shown & flights.dropped & (flights.kind == kind)
        ax.add_collection(LineCollection(lines[some], colors=colour, lw=width, ls=(0, (4, 3)), zorder=3))
    lost = shown & flights.dropped
    if lost.any():
        size = 36 if many < 300 else 12
        ax.scatter(x1[lost] / one, y1[lost], marker="x", s=size, color=BAD, lw=1.4, zorder=5, label="lost")
    return int(np.unique(flights.sent[shown & (flights.sent >= 0)]).size)


def _marks(ax: Axes, trace: Trace, low: float, high: float, one: float, size: float) -> None:
    """Mark requests, replies, decisions and notes just above their lanes."""
    rows, code = trace.array, trace.names.code
    inside = (rows["time"] >= low) & (rows["time"] <= high) & (rows["node"] >= 0)
    for kind, marker in MARKS.items():
        some = inside & (rows["type"] == code[kind])
        size = size if some.sum() < DENSE else 2
        if some.any():
            face = "none" if kind == "note" else COLOURS[2] if kind == "apply" else INK
            ax.scatter(
                rows["time"][some] / one,
                rows["node"][some] - 0.17,
                marker=marker,
                s=size,
                facecolor=face,
                edgecolor=COLOURS[2] if kind == "apply" else INK,
                lw=0.7,
                zorder=5,
                label=kind,
            )


def _numbers(ax: Axes, trace: Trace, low: float, high: float, one: float, name: str) -> None:
    """Write the value with this name on each event that has it; equal ones in one place are written once."""
    known: set[str] = set()
    written: set[tuple[float, int, str]] = set()
    for k in trace.chosen(low, high).tolist():
        event = trace[k]
        known.update(event["says"])
        if event["node"] is None or name not in event["says"]:
            continue
        place = event["time"] / one, event["node"], str(event["says"][name])
        if place in written:
            continue
        written.add(place)
        ax.text(
            *place,
            ha="center",
            va="center",
            zorder=8,
            color=INK,
            fontsize=9,
            bbox={"boxstyle": "circle,pad=0.2", "fc": "white", "ec": QUIET, "lw": 0.9},
        )
    if not written:
        raise unknown("numbers: value", name, sorted(known))


def _step_ticks(steps: Steps, low: float, high: float) -> dict[float, str]:
    """Labels by time, with space between them. The end has no single time, so its label may move."""
    ticks, free = {}, low
    for begins, name in steps:
        time = max(begins, free) if name == END else begins
        if free <= time <= high:
            ticks[time], free = name.split()[-1], time + (high - low) / STEPS_LABELLED
    return ticks


def _legend(ax: Axes) -> None:
    handles, labels = ax.get_legend_handles_labels()
    if handles:
        ax.legend(
            handles,
            labels,
            loc="lower left",
            bbox_to_anchor=(-0.01, 1.0),
            ncols=min(len(labels), LEGEND_COLUMNS),
            frameon=False,
            fontsize=9,
            handlelength=1.6,
            columnspacing=1.3,
            borderaxespad=0.2,
            labelcolor=INK,
        )

"""A history as people read it: a row for each client, a bar for each request, from the call to the reply.

Operations that together prove the history wrong are red. `points=True` marks an instant for each request of a
correct one: read in that order, every reply is right.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from typing import TYPE_CHECKING, Any, NamedTuple

import numpy as np

from distlab._base import labels, style
from distlab._base.aliases import Axes, Duration
from distlab._histories.history import _nanoseconds as nanoseconds
from distlab._histories.operation import value_text

if TYPE_CHECKING:
    from distlab._histories.history import History
    from distlab._histories.operation import Operation


PLAIN, UNKNOWN, WRONG = "#BFD9EC", "#F3DDB0", "#D55E00"
HALF = 0.22  # of the height of a bar, in rows
LETTERS = 105  # along the whole axis
LONG = 99_999  # values above are shown by their place
UNITS = (("s", 1e9), ("ms", 1e6), ("µs", 1e3), ("ns", 1.0))


class Shown(NamedTuple):
    """One request in the picture, times in ns."""

    op: Operation
    row: int
    start: float
    end: float


def history_of(source: object) -> Any:
    """The History itself, or that of a run."""
    return source.history if hasattr(source, "history") else source


def rows_of(source: Any) -> tuple[list[str], dict[int, int]]:
    """Names of the clients, and the row of each process.

    In a simulation, a client that got no reply goes on as another process: number + count of clients.
    """
    processes = history_of(source).processes
    count = getattr(source, "params", {}).get("clients")
    if count is None:
        return [f"client {p}" for p in processes], {p: k for k, p in enumerate(processes)}
    traced = "trace" in source.tables  # then its nodes are the servers and behind them the clients
    names = source.trace.nodes[-count:] if traced else [f"client {k}" for k in range(count)]
    return list(names), {p: p % count for p in processes}


def shown_of(history: History, rows: Mapping[int, int], low: float, high: float) -> list[Shown]:
    """The requests in a span of time. One without a reply ends where its client gives up."""
    out: list[Shown] = []
    follows = dict.fromkeys(rows.values(), high)  # the next call of each client
    for op in reversed(list(history)):
        row = rows[op.process]
        end = op.ret if op.ret is not None else min(follows[row], high)
        follows[row] = op.call
        if end >= low and op.call <= high:
            out.append(Shown(op, row, max(op.call, low), min(end, high)))
    return out[::-1]


def instants(order: Sequence[Operation]) -> dict[int, float]:
    """An instant between call and reply for each operation of a valid order, apart from each other."""
    end = max((op.ret or op.call for op in order), default=0) + 1
    late: list[float] = []  # the last moment for each: its reply, or that of one behind it
    for op in reversed(order):
        late.append(min(end if op.ret is None else op.ret, late[-1] if late else end))
    late.reverse()
    out: dict[int, float] = {}
    at = 0.0
    for k, (op, last) in enumerate(zip(order, late, strict=True)):
        at = max(at, op.call)
        at += (last - at) / (late[k:].count(last) + 1)
        out[op.index] = at
    return out


def numbered(history: History) -> dict[int, int]:
    """Short names for values that are long numbers: their places in the order in which they were written."""
    written = [op.argument for op in history if isinstance(op.argument, int)]
    if max(written, default=0) <= LONG:
        return {}
    return {value: k for k, value in enumerate(dict.fromkeys(written), 1)}


def words(op: Operation, names: Mapping[int, int]) -> str:
    """What was asked, and what came back."""
    value = op.argument if op.argument is not None else op.result
    if value is None:
        return f"{op.f}, no reply" if op.outcome == "info" else f"{op.f}: nothing"
    text = value_text(names.get(value, value) if isinstance(value, int) else value, 10)
    return f"{op.f} {text}" + (", no reply" if op.outcome == "info" else "")


def paint(
    ax: Axes,
    source: object,
    title: str = "",
    start: Duration | None = None,
    stop: Duration | None = None,
    points: bool = False,
) -> None:
    """Draw a History, or that of a run kept with `keep="history"`, from `start` to `stop`."""
    from distlab._histories.verdict import check_linearizable

    history = history_of(source)
    verdict = check_linearizable(history)
    wrong = {op.index for op in verdict.witness} if verdict.valid is False else set()
    ends = [op.ret or op.call for op in history]
    low = nanoseconds("start", start) if start is not None else min((op.call for op in history), default=0)
    high = nanoseconds("stop", stop) if stop is not None else max(ends, default=1)
    names, rows = rows_of(source)
    shown = shown_of(history, rows, low, high)
    unit, scale = next(((u, f) for u, f in UNITS if high - low >= f), UNITS[-1])
    _bars(ax, shown, wrong, numbered(history), scale, (high - low) / scale)
    if points and verdict.valid:
        at = instants(verdict.order)
        for one in shown:
            if one.op.index in at:
                x = at[one.op.index] / scale
                ax.plot([x, x], [one.row - HALF, one.row + HALF], color=style.INK, linewidth=3, zorder=6)
    ax.set_xlim((low - 0.01 * (high - low)) / scale, (high + 0.01 * (high - low)) / scale)
    ax.set_yticks(range(len(names)), names)
    ax.set_ylim(len(names) - 0.6, -0.7)
    ax.grid(False, axis="y")
    style.plain_ticks(ax.xaxis)
    ax.set_xlabel(f"Time ({unit})")
    ax.set_title(title, loc="left", fontsize=11, weight="bold")


def _bars(
    ax: Axes, shown: Iterable[Shown], wrong: set[int], names: Mapping[int, int], scale: float, span: float
) -> None:
    """The bars, with what was asked above them; a label that does not fit there goes beside its bar."""
    taken: dict[int, float] = {}  # where the last words of a row end
    for op, row, start, end in shown:
        bad = op.index in wrong
        colour = WRONG if bad else UNKNOWN if op.outcome == "info" else PLAIN
        left, wide = start / scale, (end - start) / scale
        edge = "white" if wide > 0.005 * span else colour  # a white edge would hide a short bar
        ax.barh(row, wide, 2 * HALF, left=left, color=colour, edgecolor=edge, linewidth=0.8, zorder=3)
        text, ink, weight = words(op, names), WRONG if bad else style.INK, "bold" if bad else "normal"
        half = len(text) / LETTERS * span / 2
        middle = max(left + wide / 2, taken.get(row, -np.inf) + half)
        if middle - half <= left + wide and middle + half <= left + max(wide, 0.02 * span) + 2 * half:
            taken[row] = middle + half
            ax.text(
                middle,
                row - HALF - 0.04,
                text,
                ha="center",
                va="bottom",
                fontsize=9,
                color=ink,
                zorder=7,
                weight=weight,
            )
        else:
            labels.note(ax, left + wide / 2, row + HALF, text, ink, weight=weight)

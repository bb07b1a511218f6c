"""The plot of a checked history: operations as bars, with a line for each process."""

from __future__ import annotations

from typing import TYPE_CHECKING

from distlab._base import style
from distlab._base.aliases import Axes
from distlab._histories.timeline import bars, label

if TYPE_CHECKING:
    from distlab._base.style import Picture
    from distlab._histories.sessions import Guarantee
    from distlab._histories.timeline import Bar
    from distlab._histories.verdict import Verdict


OUTCOME_COLOURS = {"ok": "#56B4E9", "info": "#E69F00", "fail": "#BBBBBB"}
RED = "#C62828"
OUTCOME_WORDS = {"ok": "ok", "info": "unknown outcome", "fail": "failed"}
UNITS = (("s", 1e9), ("ms", 1e6), ("us", 1e3), ("ns", 1.0))
HEIGHT = 0.62  # of a bar, in lanes
LETTERS = 80  # of a name, along the whole axis


def plot_verdict(
    verdict: Verdict | Guarantee, ax: Axes | None = None, limit: int = 200, by: str = "time"
) -> Picture | Axes:
    """Plot the operations over time or by the order of events; the witness has a red outline."""
    drawn, lanes, _ = bars(verdict, limit, by=by)
    timed = by == "time" and verdict.history.parts["timed"]
    span = max([b.end for b in drawn], default=1.0) - min([b.start for b in drawn], default=0.0)
    unit, scale = next(((u, f) for u, f in UNITS if span >= f), UNITS[-1]) if timed else ("", 1.0)
    figure, ax = style.canvas(ax, (style.SIZE[0], max(2.2, 1.4 + 0.34 * len(lanes))))
    said: set[str] = set()
    for bar in drawn:
        draw_bar(ax, bar, scale, said, verdict.red)
    _names(ax, drawn, scale, span / scale)
    ax.set_yticks(range(len(lanes)), lanes)
    ax.set_ylim(len(lanes) - 0.4, -0.8)
    ax.grid(False, axis="y")
    ax.set_xlabel(f"Time ({unit})" if timed else "Order of events (number)")
    ax.set_ylabel("Process (number)")
    style.plain_ticks(ax.xaxis)
    style.legend(ax)
    note = f"{verdict.title} · {len(verdict.history)} operations"
    if len(drawn) < len(verdict.history):
        note += f", {len(drawn)} shown"
    return style.finish(figure, ax, note, f"{verdict.title}: operations of each process over time")


def draw_bar(ax: Axes, bar: Bar, scale: float, said: set[str], meaning: str) -> None:
    """Draw an operation. `said` has the keys that the legend has so far; `meaning` is that of red."""
    colour, role = OUTCOME_COLOURS[bar.op.outcome], bar.role
    red = role in ("stuck", "witness")
    width = max(bar.end - bar.start, 0.0) / scale
    words = OUTCOME_WORDS[bar.op.outcome]
    ax.barh(
        bar.lane,
        width,
        left=bar.start / scale,
        height=HEIGHT,
        color=colour,
        alpha=0.45 if bar.open else 0.9,
        edgecolor=RED if red else "none",
        linewidth=2.2 if red else 0,
        hatch="///" if role == "stuck" else None,
        zorder=4 if red else 2,
    )
    if words not in said:  # a key of its own, because the first such bar may have a red outline
        ax.fill([], [], color=colour, alpha=0.9, linewidth=0, label=words)
        said.add(words)
    if red and "red" not in said:
        ax.plot(
            [],
            [],
            color="white",
            marker="s",
            markersize=10,
            linestyle="none",
            markeredgecolor=RED,
            markeredgewidth=2.2,
            label=meaning,
        )
        said.add("red")
    if bar.point is not None:
        name = "takes effect" if "point" not in said else None
        ax.plot(
            [bar.point / scale],
            [bar.lane],
            color=style.INK,
            marker="|",
            markersize=13,
            linestyle="none",
            markeredgewidth=1.8,
            zorder=5,
            label=name,
        )
        said.add("point")


def _names(ax: Axes, drawn: list[Bar], scale: float, span: float) -> None:
    """Write the operations into their bars; those of the witness can also be written above."""
    for bar in drawn:
        text, red = label(bar.op), bar.role in ("stuck", "witness")
        columns = int((bar.end - bar.start) / scale / span * LETTERS) if span > 0 else 0
        inside = len(text) <= columns
        if not inside and not red:
            text = text[: columns - 1] + "…" if columns > 4 else ""
        if text:
            above = red and not inside
            backing = {"facecolor": OUTCOME_COLOURS[bar.op.outcome], "linewidth": 0, "pad": 1}
            ax.annotate(
                text,
                (bar.start / scale, bar.lane - above * HEIGHT / 2),
                xytext=(0, 7) if above else (3, 0),
                textcoords="offset points",
                va="center",
                fontsize=8,
                zorder=6,
                color=RED if above else style.INK,
                bbox=backing if inside and bar.role == "stuck" else None,  # covers the hatching
            )

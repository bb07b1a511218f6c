"""The picture of an anomaly: its transactions below one another, and an arrow for each dependency.

The last arrow leads back to the top. The same rows are drawn as SVG and with matplotlib.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, NamedTuple

from distlab._base import style
from distlab._base.aliases import Axes
from distlab._base.checks import truncate
from distlab._histories.isolation_names import name_of, steps_text
from distlab._histories.page import COLOURS, RED
from distlab._histories.reading import lines_text
from distlab._markup.markup import escape

if TYPE_CHECKING:
    from distlab._base.style import Picture
    from distlab._histories.anomalies import Anomaly


MAX_ROWS = 12  # transactions in a picture
MAX_CHARACTERS = 72  # in the text of one transaction
ROW_HEIGHT, BOX_HEIGHT, LEFT_MARGIN, CHARACTER_WIDTH = 66, 28, 46, 7.3  # pixels
OUTCOME_SUFFIXES = {"ok": "", "fail": " (aborted)", "info": " (unknown outcome)"}
EDGE_TEXTS = {
    "ww": "{a} wrote, {b} overwrote it", "wr": "{a} wrote, {b} read it", "rw": "{a} missed the write of {b}",
    "predicate_rw": "the query of {a} missed the write of {b}", "process": "one client ran {a}, then {b}",
    "realtime": "{a} ended before {b} began",
}  # fmt: skip


class Row(NamedTuple):
    """One row of the picture: a transaction, and the label of the dependency arrow that leaves it."""

    text: str
    colour: str
    arrow: str
    missed: bool  # the arrow is an rw edge


def picture_rows(anomaly: Anomaly) -> list[Row]:
    """Return a row for each transaction of the anomaly, leaving out the middle of a long cycle."""
    history, rows = anomaly.history, []
    count = len(anomaly.transactions)
    for k, op in enumerate(anomaly.transactions):
        if count > MAX_ROWS and MAX_ROWS - 2 <= k < count - 1:
            if k == MAX_ROWS - 2:
                rows.append(Row(f"{count - MAX_ROWS + 1} more transactions", "#FFFFFF", " ", False))
            continue
        place = lines_text(history, op.index, ", {}")
        text = f"{name_of(history, op.index)}{place}{OUTCOME_SUFFIXES[op.outcome]}:  {steps_text(op)}"
        text = truncate(text, MAX_CHARACTERS)
        arrow, missed = "", False
        if anomaly.cycle:
            edge = anomaly.cycle[k]
            names = {"a": name_of(history, op.index), "b": name_of(history, edge.after.index)}
            arrow, missed = f"{edge.label}: {EDGE_TEXTS[edge.kind].format(**names)}", edge.kind.endswith("rw")
        rows.append(Row(text, COLOURS[op.outcome], arrow, missed))
    return rows


def cycle_svg(anomaly: Anomaly) -> str:
    """Draw the anomaly as SVG that has no scripts and no external references."""
    rows = picture_rows(anomaly)
    step = ROW_HEIGHT if anomaly.cycle else BOX_HEIGHT + 8
    width = LEFT_MARGIN + 60 + CHARACTER_WIDTH * max(max(len(row.text), len(row.arrow)) for row in rows)
    head = (
        f'<svg xmlns="http://www.w3.org/2000/svg" width="{width:.0f}" height="{step * len(rows) + 4}" '
        'font-size="12" font-family="monospace" style="white-space:pre" role="img" '
        f'aria-label="{escape(anomaly.name)}: transactions and their dependencies">'
    )
    parts = [head]
    for k, row in enumerate(rows):
        y, x = step * k + 2, LEFT_MARGIN + 20
        parts.append(
            f'<rect x="{LEFT_MARGIN}" y="{y}" width="{CHARACTER_WIDTH * len(row.text) + 16:.0f}" '
            f'height="{BOX_HEIGHT}" rx="5" '
            f'fill="{row.colour}"/>'
            f'<text x="{LEFT_MARGIN + 8}" y="{y + 18}" fill="#111">{escape(row.text)}</text>'
        )
        if not row.arrow:
            continue
        colour = RED if row.missed else "currentColor"
        path = f"M{x} {y + BOX_HEIGHT}V{y + step - 1}m-5 -8l5 8l5 -8"
        if k == len(rows) - 1:
            path = f"M{x} {y + BOX_HEIGHT}v30H12V16H{LEFT_MARGIN - 1}m-8 -5l8 5l-8 5"
        parts.append(
            f'<path d="{path}" fill="none" stroke="{colour}" stroke-width="2"/>'
            f'<text x="{x + 14}" y="{y + BOX_HEIGHT + 23}" fill="{colour}">{escape(row.arrow)}</text>'
        )
    return "".join(parts) + "</svg>"


def height(anomaly: Anomaly) -> float:
    """Return the height of the anomaly's picture in inches."""
    return 0.6 + (0.75 if anomaly.cycle else 0.45) * min(len(anomaly.transactions), MAX_ROWS)


def paint(ax: Axes, anomaly: Anomaly, title: str) -> None:
    """Draw the anomaly's transactions and dependencies on matplotlib axes."""
    rows = picture_rows(anomaly)
    text_style: dict[str, Any] = {"family": "monospace", "fontsize": 10, "va": "center", "parse_math": False}
    for k, row in enumerate(rows):
        box = {"boxstyle": "round,pad=0.4", "facecolor": row.colour, "alpha": 0.55, "linewidth": 0}
        ax.text(0.07, k, row.text, bbox=box, color=style.INK, **text_style)
        if not row.arrow:
            continue
        colour = RED if row.missed else style.INK
        start, end = (0.09, k + 0.2), (0.09, k + 0.8)
        if k == len(rows) - 1:
            ax.plot([0.09, 0.09, 0.01, 0.01], [k + 0.2, k + 0.68, k + 0.68, 0], color=colour, linewidth=1.6)
            start, end = (0.01, 0), (0.062, 0)
        arrow = {"arrowstyle": "-|>", "color": colour, "linewidth": 1.6, "shrinkA": 0, "shrinkB": 0}
        ax.annotate("", end, start, arrowprops=arrow)
        ax.text(0.11, k + 0.5, row.arrow, color=colour, **text_style)
    ax.set(xlim=(0, 1), ylim=(len(rows) - (0.2 if anomaly.cycle else 0.5), -0.4))
    ax.set(xticks=[], yticks=[])
    ax.set_axis_off()
    ax.set_title(title, loc="left", fontsize=11, weight="bold", parse_math=False)


def plot_cycle(anomaly: Anomaly, ax: Axes | None = None) -> Picture | Axes:
    """Plot the anomaly in a new figure, or on `ax` if that is given."""
    figure, ax = style.canvas(ax, (7.4, height(anomaly) + 0.3))
    paint(ax, anomaly, anomaly.title)
    note = "an arrow means: must come before" if anomaly.cycle else anomaly.meaning
    return style.finish(figure, ax, note, f"{anomaly.name}: transactions and their dependencies")

"""Pictures of a lesson: Matplotlib figures in distlab's style."""

from __future__ import annotations

import textwrap
from collections.abc import Callable
from typing import TYPE_CHECKING, Any

from distlab._base import style
from distlab._base.aliases import Axes, Figure

if TYPE_CHECKING:
    from matplotlib.axis import XAxis, YAxis
    from numpy.typing import ArrayLike

SIMULATED, BAD, GOOD, GUESS, MUTED = "#0072B2", "#D55E00", "#009E73", "#E69F00", "#8A8F98"
EXACT = style.INK
NOTE_WIDTH, NOTE_LINES = 104, 3  # of the text below the picture of a slide


def _grid(panels: int | tuple[int, int]) -> tuple[int, int]:
    """`panels` is a number of axes side by side, or (rows, columns)."""
    return panels if isinstance(panels, tuple) else (1, panels)


def draw(
    paint: Callable[..., object],
    *args: object,
    size: tuple[float, float] = style.SIZE,
    panels: int | tuple[int, int] = 1,
    caption: str = "",
) -> style.Picture:
    """A picture from a function `paint(ax, ...)`, or `paint([ax, ax], ...)` for several panels."""
    made, axes = style.panels(size, *_grid(panels))
    paint(axes[0] if panels == 1 else axes, *args)
    for ax in axes:
        for axis in (ax.xaxis, ax.yaxis):
            axis.label.set_fontsize(11)
            axis.label.set_color(style.INK)
    return style.Picture(made, caption)


def slide_png(made: Figure, title: str, note: str, credit: str) -> bytes:
    """The slide as a PNG, with the title above the picture and the note below it."""
    own = len(made.texts)
    made.text(0.045, 0.915, title, fontsize=25, weight="bold", color=style.INK)
    made.text(
        0.045,
        0.145,
        "\n".join(textwrap.wrap(note, NOTE_WIDTH)[:NOTE_LINES]),
        fontsize=14,
        color=style.INK,
        va="top",
    )
    made.text(0.955, 0.02, credit, fontsize=10.5, color=style.QUIET, ha="right")
    png = style.Picture(made, title).png(dpi=100)
    del made.texts[own:]  # the cell may run again
    return png


def log_axis(axis: XAxis | YAxis, values: ArrayLike) -> None:
    """A logarithmic axis (`ax.xaxis` or `ax.yaxis`) with plain numbers on it.

    Draw the lines first: on the y axis, each of their zeros becomes a gap with a triangle at the lower edge.
    """
    import numpy as np

    from distlab._plots import bands, zeros

    setter = axis.axes.set_xscale if axis.axis_name == "x" else axis.axes.set_yscale
    setter("log")
    found = np.asarray(values, dtype=float).reshape(-1)
    style.plain_log(axis, found[found > 0])
    if axis.axis_name == "y":
        for ax in axis.axes.get_shared_y_axes().get_siblings(axis.axes):
            bands.write_key(ax, zeros.mark_lines(ax))


def direct(ax: Axes, x: float, y: float, text: str, colour: str = EXACT, **options: Any) -> None:
    """A label at the thing it names, on a white background so that lines do not cross the letters."""
    place = {"fontsize": 10, "va": "center", "ha": "left", **options}
    ax.text(
        x,
        y,
        text,
        color=colour,
        zorder=9,
        bbox={"facecolor": "white", "edgecolor": "none", "pad": 1.2, "alpha": 0.85},
        **place,
    )

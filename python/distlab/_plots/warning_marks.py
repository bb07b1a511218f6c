"""The stored warnings in a plot: a small asterisk beside each point concerned, its key, and a footnote."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

import numpy as np

from distlab._base import notices, style
from distlab._base.aliases import Array, Axes
from distlab._base.notices import Code, Notice
from distlab._outputs import omitted, warned

if TYPE_CHECKING:
    from matplotlib.transforms import BboxBase
    from matplotlib.typing import ColorType

    from distlab._outputs.results import Sweep
    from distlab._outputs.run import Run

GID = "warned"
# The warnings whose sentence appears in a footnote; the others are only named by their code.
SPELLED_OUT = {*warned.ABOUT_NUMBERS, "unreached", "missed"}
# How far an asterisk may extend beyond the axes, as a fraction of their size.
MARGIN = 0.15
# If more points than this are marked, the asterisks are smaller.
FEW_POINTS = 40
FOOTNOTE_MAX = 200  # characters, beyond which further warnings are only named


def compute_marks(result: Run | Sweep) -> Array:
    """Return each point's warning flags, as an array in the shape of the result."""
    return warned.compute_marks(result.warnings, len(result.data.rows)).reshape(getattr(result, "shape", ()))


def draw(
    ax: Axes, x: Array, y: Array, flags: Array, colour: ColorType = style.INK, beside: bool = True
) -> Array:
    """Draw an asterisk at each point that has warning flags, and return the flags drawn.

    With `beside`, the asterisk is above and left of its point. Otherwise it is behind the point.
    """
    from matplotlib.collections import PathCollection
    from matplotlib.path import Path
    from matplotlib.transforms import IdentityTransform

    is_marked = (flags > 0) & np.isfinite(x) & np.isfinite(y)
    if is_marked.any():
        asterisk = Path.unit_regular_asterisk(6)
        shift = np.array([-2.3, 2.3]) if beside else 0  # in radii
        size = (9 if beside else 16) * (1 if is_marked.sum() <= FEW_POINTS else 0.5)
        marks = PathCollection(
            [Path(np.asarray(asterisk.vertices) + shift, asterisk.codes)],
            sizes=[size],
            offsets=np.column_stack([x[is_marked], y[is_marked]]),
            offset_transform=ax.transData,
            transform=IdentityTransform(),
            facecolors="none",
            edgecolors=[colour],
            linewidths=0.7,
            zorder=6 if beside else 1.9,
            gid=GID,
        )
        ax.add_collection(marks, autolim=False)
        marks.set_clip_box(_widen(ax))
        marks.set_in_layout(False)
    return np.asarray(flags[is_marked], int)


def _widen(ax: Axes) -> BboxBase:
    """Return the axes' box with a margin, so that asterisks of points on the edge are not clipped."""
    from matplotlib.transforms import Bbox, TransformedBbox

    return TransformedBbox(Bbox.unit().padded(MARGIN), ax.transAxes)


def make_key(*drawn: Array) -> list[str]:
    """Return the words that explain the asterisks with these flags, if there are any."""
    codes = warned.list_codes(np.concatenate(drawn)) if drawn else []
    return [f"∗: has a warning ({', '.join(codes)})"] if codes else []


def rank(notice: Notice) -> tuple[bool, int]:
    """Return a key that sorts the most serious warning first."""
    return notice.code not in SPELLED_OUT, warned.BITS.get(notice.code, warned.BITS["other"])


def describe_omission(result: Run | Sweep, drawn: Sequence[str]) -> list[str]:
    """Return the sentence on what a drawn time leaves out, unless the plot also draws that share."""
    column = omitted.unwatched(result.model, drawn)
    return [] if column is None else omitted.remarks(result, [column])


def make_footnote(stored: Sequence[Notice], point_count: int = 1) -> list[str]:
    """Return a footnote's parts: the warnings' sentences that fit, worst first, then the other codes."""
    groups = notices.group_by_subject(warned.select_visible(stored))
    groups.sort(key=lambda group: rank(group[0]))
    parts: list[str] = []
    only_named: list[Code] = []
    for notice, *_ in groups:
        start = "at some points, " if 0 < len(notice.points) < point_count else ""
        fits = not parts or sum(map(len, parts)) + len(notice.sentence) <= FOOTNOTE_MAX
        if fits and notice.code in SPELLED_OUT:
            parts.append(start + notice.sentence)
        else:
            only_named.append(notice.code)
    if only_named:
        parts.append(f"see .warnings for: {', '.join(dict.fromkeys(only_named))}")
    return parts

"""A logarithmic axis has no place for 0: a line gets a gap there, and a triangle at the lower edge."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

import numpy as np
from numpy.typing import ArrayLike

from distlab._base.aliases import Array, Axes

if TYPE_CHECKING:
    from matplotlib.transforms import Transform
    from matplotlib.typing import ColorType

EDGE = 0.02  # the height of the triangles, as a share of the axis
TRIANGLE: dict[str, Any] = {"marker": "v", "linestyle": "none", "mfc": "none", "ms": 6.5, "zorder": 5}


def positive(values: ArrayLike) -> Array:
    """Return the values, with NaN in place of those that are not above 0."""
    return np.where(np.greater(values, 0), values, np.nan)


def _only_positive() -> Transform:
    """Return a transform that hides points with y <= 0.

    The line's data stays unchanged, so code can still read it.
    """
    from matplotlib.scale import FuncTransform
    from matplotlib.transforms import IdentityTransform, blended_transform_factory

    return blended_transform_factory(IdentityTransform(), FuncTransform(positive, positive))


def leave_gaps(ax: Axes) -> None:
    """Make the lines on a log axis show a gap at values <= 0, instead of dropping to the lower edge."""
    for line in ax.lines:
        if line.get_transform() is ax.transData and (np.asarray(line.get_xydata())[:, 1] <= 0).any():
            line.set_transform(_only_positive() + ax.transData)


def stays_linear(name: str) -> str:
    """Return a note that explains why an axis stays linear although a log scale was requested."""
    return f"{name} is not logarithmic, which needs numbers above 0"


def mark(ax: Axes, at: ArrayLike, values: ArrayLike, colour: ColorType, name: str = "") -> list[str]:
    """Draw a triangle at the lower edge for each value <= 0. Return the texts for the key."""
    places = np.asarray(at, float)[np.less_equal(values, 0)]
    if not places.size:
        return []
    ax.plot(places, np.full(places.size, EDGE), transform=ax.get_xaxis_transform(), mec=colour, **TRIANGLE)
    return [f"▽ {name}{'0 or less' if np.less(values, 0).any() else '0'}: below this scale"]


def mark_lines(ax: Axes) -> list[str]:
    """Mark the values <= 0 of all lines in `ax` with gaps and triangles. Return the texts for the key."""
    words = []
    for line in [line for line in ax.lines if line.get_transform() is ax.transData]:
        at, values = np.asarray(line.get_xydata()).T
        words += mark(ax, at, values, line.get_color())
    leave_gaps(ax)
    return words

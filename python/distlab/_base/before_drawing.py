"""A hook into matplotlib's drawing of one axes, at the moment when their size and limits are final."""

from __future__ import annotations

import math
from collections.abc import Callable
from typing import Any

from matplotlib.artist import Artist
from matplotlib.backend_bases import RendererBase


class BeforeDrawing(Artist):
    """An artist that shows nothing, and calls a function before the others of its axes are drawn."""

    def __init__(self, call: Callable[[Any, RendererBase], None]) -> None:
        super().__init__()
        self._call = call
        self.set(zorder=-math.inf, in_layout=False)

    def draw(self, renderer: RendererBase) -> None:
        """Call the function with the axes and the renderer."""
        self._call(self.axes, renderer)

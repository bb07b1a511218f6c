"""A click on a button of ipywidgets counts once, and only for the state that the reader saw."""

from __future__ import annotations

import importlib.util
from types import ModuleType
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from ipywidgets import Widget

    from distlab._stage.widget import Guard


class Clicks:
    """Checks the clicks on the buttons in one box. `tools` is ipywidgets. Without anywidget, all pass."""

    def __init__(self, tools: ModuleType) -> None:
        self._tools = tools
        self._guard: Guard | None = None
        if importlib.util.find_spec("anywidget") is not None:
            from distlab._stage import widget

            self._guard = widget.Guard()

    def box(self, *widgets: Widget) -> Widget:
        """Return the box. All buttons must be within these widgets."""
        return self._tools.VBox([*widgets, self._guard] if self._guard else widgets)

    def check(self) -> None:
        """Raise ValueError if the click that is being handled was made on an older state."""
        if self._guard:
            self._guard.check()

    def advance(self) -> None:
        """Call this after showing a new state."""
        if self._guard:
            self._guard.advance()

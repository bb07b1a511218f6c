"""The buttons of a game. A click is one move, on the position that the reader saw."""

from __future__ import annotations

from collections.abc import Callable
from types import ModuleType
from typing import TYPE_CHECKING

from distlab.lesson import _panel

if TYPE_CHECKING:
    from ipywidgets import Button, Widget

    from distlab._stage.widget import Guard


class Buttons:
    """Makes the buttons of one game. `tools` is ipywidgets."""

    def __init__(self, tools: ModuleType) -> None:
        self._tools = tools
        self._guard: Guard | None = None
        if _panel.has_widgets():
            from distlab._stage import widget

            self._guard = widget.Guard()

    def make(self, words: str, act: Callable[[], object], **look: object) -> Button:
        """Return a button that calls `act`."""

        def click(_button: object) -> None:
            try:
                if self._guard:
                    self._guard.check()
            except ValueError:  # the game has moved on, and the new position is on its way to the reader
                return
            act()

        button = self._tools.Button(description=words, **look)
        button.on_click(click)
        return button

    def box(self, *widgets: Widget) -> Widget:
        """Return the box of the game. All buttons must be within these widgets."""
        return self._tools.VBox([*widgets, self._guard] if self._guard else widgets)

    def advance(self) -> None:
        """Call this after showing a new position."""
        if self._guard:
            self._guard.advance()

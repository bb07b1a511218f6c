"""The buttons of a game. A click is one move, on the position that the reader saw."""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING

from distlab._stage.clicks import Clicks

if TYPE_CHECKING:
    from ipywidgets import Button


class Buttons(Clicks):
    """Makes the buttons of one game."""

    def make(self, words: str, act: Callable[[], object], **look: object) -> Button:
        """Return a button that calls `act`."""

        def click(_button: object) -> None:
            try:
                self.check()
            except ValueError:  # the game has moved on, and the new position is on its way to the reader
                return
            act()

        button = self._tools.Button(description=words, **look)
        button.on_click(click)
        return button

"""A game against a protocol: the reader decides which message arrives next, and which timer fires.

The game runs the schedule search one step at a time, so it offers only moves that the protocol allows.
Without a kernel the page shows a list of moves that reaches the goal.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import partial
from typing import TYPE_CHECKING, Any

from distlab._inputs.choices import Choices
from distlab._pages import twin
from distlab._studies.search.result import ScheduleSearch
from distlab._studies.search.schedules import search_schedules
from distlab.lesson import _page, _typed
from distlab.lesson._buttons import Buttons

if TYPE_CHECKING:
    from ipywidgets import Widget

    from distlab.lesson._activities import Activities

WON, LOST, OPEN = "won", "lost", "open"
NEEDS_KERNEL = "<p>To play, open this lesson as a notebook. This page can only show one way through.</p>"


class Adversary:
    """One game. The reader wins once the text `reach[0]` has occurred `reach[1]` times in the trace.

    `moves` is one winning sequence, in which each move is given by the first words of its button. The reader
    loses if the text `avoid` occurs, and is then shown the message `lost`.
    """

    def __init__(
        self,
        lesson: Activities,
        target: str,
        text: str,
        moves: Sequence[str],
        reach: tuple[str, int],
        avoid: str,
        lost: str = "They have decided.",
        **settings: Any,
    ) -> None:
        self.lesson, self.target, self.text, self.settings = lesson, target, text, settings
        self.moves, self.reach, self.avoid, self.lost = list(moves), reach, avoid, lost
        self.path = [self._after(Choices(""))]
        self._watchers: list[Callable[[], None]] = []  # called after each move to redraw the game

    def _after(self, schedule: Choices) -> ScheduleSearch:
        """Replay a schedule, and return the resulting state with its possible next moves."""
        settings: dict[str, Any] = {"bug": "none", **self.settings}  # overrides DISTLAB_MUTANT
        return search_schedules(self.target, schedule=schedule, threads=1, **settings)

    @property
    def now(self) -> ScheduleSearch:
        """The current state of the game."""
        return self.path[-1]

    @property
    def status(self) -> str:
        """Won, lost or open."""
        text = self.now.trace.text()
        if self.avoid in text:
            return LOST
        return WON if text.count(self.reach[0]) >= self.reach[1] else OPEN

    def take(self, move: str) -> None:
        """Make the move with these words, or else the first possible move that begins with them."""
        exact_first = sorted(self.now.possible.items(), key=lambda offer: _page.said(offer[0]) != move)
        for words, schedule in exact_first:
            if _page.said(words).startswith(move):
                self.path.append(self._after(schedule))
                self._changed()
                return
        possible_moves = ", ".join(map(_page.said, self.now.possible))
        raise ValueError(f"{move!r} is not possible now; possible: {possible_moves}")

    def back(self) -> None:
        """Take the last move back."""
        if len(self.path) > 1:
            self.path.pop()
            self._changed()

    def _changed(self) -> None:
        for watcher in self._watchers:
            watcher()

    # on the page

    def place(self) -> None:
        """Put the game on the page, or a list of moves where there is no kernel."""
        if not _page.attended():
            _page.show(self._render_winning_moves())
            return
        tools, name = _page.widgets(), twin.assigned()

        def build() -> tuple[Widget, ...]:
            self.words, self.buttons, self.picture = tools.HTML(), tools.VBox([]), tools.HTML()
            buttons = Buttons(tools)
            self._watchers.append(lambda: self._show(buttons))
            self._show(buttons)
            return (buttons.box(self.words, self.buttons, self.picture),)

        def static_html() -> str:
            lines = [twin.call("take", move) for move in self._offered()] + (
                ["back()"] if len(self.path) > 1 else []
            )
            return self._board(_typed.moves(name, lines)) + self._diagram()

        place = self.lesson.place_when_open(tools, build, static_html)
        self._watchers.append(lambda: place.show(static_html()))

    def _render_winning_moves(self) -> str:
        """Play the stored winning moves, and return them as HTML."""
        for move in self.moves:
            self.take(move)
        if self.status != WON:
            raise ValueError(f"the moves given do not reach the goal: the game is {self.status}")
        items = "".join(f"<li>{_page.inline(_page.said(step))}</li>" for step in self.now.steps)
        body = f'<p class="dl-head">{_page.inline(self.text)}</p>{NEEDS_KERNEL}' + _page.fold(
            f"One way, in {len(self.moves)} moves", f"<ol>{items}</ol>{self._diagram()}"
        )
        return _page.box(body, "amber")

    def _diagram(self) -> str:
        return str(self.now.diagram()._repr_html_()) if len(self.path) > 1 else ""

    def _board(self, below: str = "") -> str:
        count, goal = min(self.now.trace.text().count(self.reach[0]), self.reach[1]), self.reach[1]
        status_text = {
            WON: f"You did it, in {len(self.path) - 1} moves. Nothing stops you from going on like this.",
            LOST: f"{self.lost} Take a move back.",
            OPEN: f"{count} of {goal}. What happens next?",
        }[self.status]
        colour = {WON: "green", LOST: "red", OPEN: "amber"}[self.status]
        head = f'<p class="dl-head">{_page.inline(self.text)}</p><p>{status_text}</p>'
        return _page.page(_page.box(head + below, colour))

    def _offered(self) -> list[str]:
        return [_page.said(words) for words in self.now.possible] if self.status == OPEN else []

    def _show(self, buttons: Buttons) -> None:
        self.words.value = self._board()
        make = partial(buttons.make, layout={"width": "520px"})
        offered = [make(move, partial(self.take, move)) for move in self._offered()]
        if len(self.path) > 1:
            offered.append(make("Take the last move back", self.back, button_style="warning"))
        self.buttons.children = offered
        buttons.advance()
        self.picture.value = self._diagram()

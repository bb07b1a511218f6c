"""A game against a model: the reader chooses each step and tries to stay where both outcomes are possible.

The run must have kept two tables: `configurations` (number, valence, says) and `moves` (from, to, action).
With a kernel, the possible steps are buttons. Without one, the page lists the choices at each step of one
game, and each choice can be expanded to show where it leads.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Callable
from functools import partial
from types import ModuleType
from typing import TYPE_CHECKING

from distlab._base.checks import unknown
from distlab._markup.markup import escape
from distlab._pages import twin
from distlab.lesson import _page, _typed
from distlab.lesson._buttons import Buttons

if TYPE_CHECKING:
    from ipywidgets import Widget

    from distlab._outputs.run import Run

OPEN = "bivalent"
STEPS_MAX = 12  # steps of the game listed on a page without a kernel


def words(action: str) -> str:
    """A step as a sentence for a page."""
    return escape(_page.said(action))


class Play:
    """The steps of a run of a model with method="exact", as a game."""

    def __init__(self, run: Run, start: int = 1) -> None:
        columns = run.model.outputs["configurations"].columns
        names = next(column.choices for column in columns if column.name == "valence")
        rows = run.tables["configurations"]
        self.valence = [names[k] for k in rows["valence"].tolist()]
        self.says = [text.decode() for text in rows["says"].tolist()]
        self.moves: list[dict[str, int]] = [{} for _ in self.valence]
        for source, end, action in run.tables["moves"].tolist():
            self.moves[source][action.decode()] = end
        self.start = start
        self._watchers: list[Callable[[], None]] = []  # called after each step to redraw the game
        self.restart()

    def _ipython_display_(self) -> None:
        """Display nothing: `lesson.play` has already shown it."""

    def restart(self) -> None:
        """Begin again."""
        self.path = [self.start]
        self._changed()

    def _changed(self) -> None:
        for watcher in self._watchers:
            watcher()

    @property
    def here(self) -> int:
        """The configuration that the game has reached."""
        return self.path[-1]

    def is_open(self, configuration: int) -> bool:
        """Are both outcomes still possible?"""
        return self.valence[configuration] == OPEN

    def go(self, action: str) -> str:
        """Take a step; returns what it means, in words."""
        if action not in self.moves[self.here]:
            raise unknown("step", action, self.choices())
        self.path.append(self.moves[self.here][action])
        self._changed()
        return self.verdict()

    def verdict(self) -> str:
        """What the last step has led to."""
        count = len(self.path) - 1
        if not self.is_open(self.here):
            return (
                f"Settled after {count} steps: from here on, only {self.valence[self.here]} can be decided."
            )
        if self.here in self.path[:-1]:
            since = count - self.path.index(self.here)
            return (
                f"Step {count}: still open, and every process is where it was {since} steps ago. "
                "Repeat these steps, and nobody ever decides."
            )
        return f"Step {count}: still open. Both 0 and 1 can be decided."

    def winning(self) -> list[str]:
        """Return the shortest cycle of steps from the start along which both outcomes stay possible.

        If there is no such cycle, return a path along which they do.
        """
        predecessors: dict[int, tuple[int, str]] = {}
        queue, last = deque([self.start]), self.start
        while queue:
            last = queue.popleft()
            for action, end in self.moves[last].items():
                if end == self.start:
                    return [*self._actions_to(predecessors, last), action]
                if self.is_open(end) and end not in predecessors:
                    predecessors[end] = (last, action)
                    queue.append(end)
        return self._actions_to(predecessors, last)

    def _actions_to(self, before: dict[int, tuple[int, str]], end: int) -> list[str]:
        """Return the actions that lead from the start to `end`, following the predecessors in `before`."""
        actions = []
        while end != self.start:
            end, action = before[end]
            actions.append(action)
        return actions[::-1]

    # on the page

    def choices(self) -> dict[str, int]:
        """The possible steps, one for each configuration that they lead to."""
        ends: dict[int, str] = {}
        for action, end in self.moves[self.here].items():
            ends.setdefault(end, action)
        return {action: end for end, action in ends.items()}

    def listed(self) -> str:
        """Return one game as nested HTML sections: the choices at each step, and where each one leads."""
        self.restart()
        actions = self.winning()[:STEPS_MAX]
        steps = []
        for action in actions:
            says, choices = escape(self.says[self.here]), self.choices()
            lines = [_page.fold(words(name), self._outcome(end)) for name, end in choices.items()]
            verdict = self.go(action)
            steps.append(
                (f'<p class="dl-head">The processes say: {says}</p>{"".join(lines)}', action, verdict)
            )
        self.restart()
        body = ""
        for head, action, verdict in reversed(steps):
            body = f"{head}{_page.fold('Go on', f'<p>{words(action)}. {verdict}</p>{body}')}"
        return body

    def _outcome(self, end: int) -> str:
        return (
            "Still open." if self.is_open(end) else f"Settled: only {self.valence[end]} can be decided now."
        )

    def _board(self, head: str, below: str = "") -> str:
        status = self.verdict() if len(self.path) > 1 else "Choose the next message."
        body = (
            f'{head}<p class="dl-head">The processes say: {escape(self.says[self.here])}</p><p>{status}</p>'
        )
        return _page.page(_page.box(body + below, "green" if self.is_open(self.here) else "red"))

    def _offered(self) -> list[str]:
        return list(self.choices()) if self.is_open(self.here) else []

    def place(self, place_when_open: Callable[..., twin.Twin], head: str) -> None:
        """Display the game as buttons, or without widgets as lines of Python to type."""
        tools, name = _page.widgets(), twin.assigned()

        def static_html() -> str:
            lines = [*(twin.call("go", action) for action in self._offered()), "restart()"]
            return self._board(head, _typed.moves(name, lines))

        place = place_when_open(tools, lambda: [self.build(tools, head)], static_html)
        self._watchers.append(lambda: place.show(static_html()))

    def build(self, tools: ModuleType, head: str) -> Widget:
        """The game as buttons."""
        board, choices = tools.HTML(), tools.VBox([])
        buttons = Buttons(tools)

        def show() -> None:
            board.value = self._board(head)
            choices.children = [
                buttons.make(_page.said(name), partial(self.go, name), layout={"width": "360px"})
                for name in self._offered()
            ]
            buttons.advance()

        self._watchers.append(show)
        self.restart()
        return buttons.box(board, choices, buttons.make("Begin again", self.restart, icon="refresh"))

"""A lesson: an ordinary notebook that holds its own answer keys, and hides only one plot."""

from __future__ import annotations

import contextlib
import math
from collections.abc import Iterable, Mapping, Sequence
from typing import TYPE_CHECKING, get_args

from distlab._base import curriculum, fast, notices
from distlab._base.checks import integer, real, short, warn
from distlab._stored import copies
from distlab.lesson import _corrections, _guarantees, _keys, _page, _parameters, _prose, _record
from distlab.lesson._activities import Activities
from distlab.lesson._open_guess import OpenGuess

if TYPE_CHECKING:
    from numpy.typing import ArrayLike

Expected = Mapping[str, Sequence[str]]
EDITION_MAX = 10**9


class OutdatedCopyError(TypeError):
    """A notebook starts its lesson without an edition."""

    def _render_traceback_(self) -> list[str]:
        """Let IPython show the message alone."""
        return [str(self)]


def start(
    name: str, decide: str = "", *, edition: int | None = None, expects: Expected | None = None
) -> OpenLesson:
    """Begin a lesson, and return the object that shows its scenes, its guess and its tasks.

    The notebook stands alone and can have any name. It must give its `edition`, and leave `decide` empty.
    `expects` hides the warnings that it provokes on purpose, as
    `{kind of notice: [its sources or parameters]}`.
    """
    if edition is None:
        _record.keep_saved_answers()
        raise OutdatedCopyError(
            "This copy no longer runs, because it names no edition: "
            f"get today's with `python -m distlab notebooks NEW_FOLDER {name}`."
        )
    if decide:
        raise TypeError("a lesson shows no header: write what it decides in Markdown")
    lesson = OpenLesson(name, edition)
    expected = _check_expects({} if expects is None else expects)
    earlier = _prose.names().get("lesson")
    if isinstance(earlier, Activities) and earlier.id == name:  # the notebook runs again
        lesson._poll = earlier._poll
    _record.resume(lesson)
    _parameters.explain()
    _guarantees.expect(expected)
    fast.limits.clear()
    if _page.flag("DISTLAB_FAST"):
        with contextlib.suppress(FileNotFoundError):
            fast.limits.update(curriculum.lessons().get(name, {}).get("fast", {}))
    _page.show_limits(fast.limits)
    _corrections.show_since(name, edition)
    return lesson


def _check_expects(expects: Expected) -> Expected:
    if not isinstance(expects, Mapping) or not all(
        isinstance(sources, list | tuple) for sources in expects.values()
    ):
        raise TypeError(f"expects must be a dict with a list for each kind of notice, not {short(expects)}")
    expects = copies.drop_former_kinds(expects)
    for kind in expects:
        _keys.check_among("expects=", kind, get_args(notices.Kind))
    return expects


class OpenLesson(Activities):
    """A lesson while it runs. `start` makes it."""

    def __init__(self, name: str, edition: int) -> None:
        if not isinstance(name, str) or not name.strip():
            raise ValueError(f'a lesson needs a name such as "queues-1", not {short(name)}')
        super().__init__(name, integer("edition", edition, 1, EDITION_MAX))
        self.prediction: OpenGuess | None = None

    def guess(
        self,
        question: str,
        *,
        curves: Mapping[str, tuple[str, ArrayLike]] | None = None,
        x: tuple[str, Sequence[float] | Sequence[str]] | None = None,
        y: str = "",
        logx: bool = False,
        logy: bool = False,
        outcomes: Mapping[str, str] | None = None,
        order: Mapping[str, str] | None = None,
        number: str = "",
        unit: str = "",
        at: float | str | None = None,
        line: str | None = None,
        measured: float | None = None,
        right: str | Sequence[str] | None = None,
        replies: Mapping[str, str] | None = None,
        story: Sequence[float] = (),
    ) -> OpenGuess:
        """Ask the reader to make a choice, to guess a `number`, or to do both.

        The choice is one of `curves`, one of `outcomes`, or the `order` of some items.

        Give the result to a plot as `guess=`. The guess is about its first line, or the one named `line`.
        The number is read `at` an x, a bar's name or a distribution's percentile, or at the "highest" or
        "lowest" point. Where the plot has no such point, state it as `measured`.

        `right` is the key of the right option, or all keys in order, and `replies` has a text for each.
        With `story`, the plot notices that the reader has edited the experiment. To fill it, draw the plot
        once, and copy the numbers of `guess.seen`.
        """
        if not number and (unit or at is not None or measured is not None):
            raise ValueError("unit=, at= and measured= belong to a guess with number=")
        if number and at is None and measured is None:
            raise ValueError("number= needs at=, the place where the plot shows it, or else measured=")
        if isinstance(story, str) or not isinstance(story, Iterable):
            raise TypeError(f"story must be the list of numbers in guess.seen, not {short(story)}")
        story = [real("story", value, -math.inf, math.inf) for value in story]
        at = at if at is None or isinstance(at, str) else real("at", at, -math.inf, math.inf)
        measured = None if measured is None else real("measured", measured, -math.inf, math.inf)
        self.key["guess"] = _keys.of_guess(curves or outcomes or order or {}, bool(order), right, replies)
        question_parts = {
            "curves": curves,
            "outcomes": outcomes,
            "order": order,
            "number": number,
            "unit": unit,
        }
        new_guess = OpenGuess(
            self, question, story, at, line, measured, x=x, y=y, logx=logx, logy=logy, **question_parts
        )
        if self.prediction is not None and self.prediction.question != question:
            warn(f"a lesson records one guess, so this one replaces {short(self.prediction.question)}")
        self.step("predict")
        new_guess.resume(self._poll)
        self.prediction = self._poll = new_guess
        new_guess.ask()
        return new_guess

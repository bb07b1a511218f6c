"""A plot with `guess=` has the axes of the question, as long as it shows what the question is about."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace

from distlab._base import notices
from distlab._base.aliases import Axes
from distlab._base.checks import warn
from distlab._base.style import Picture
from distlab._plots import painted
from distlab._plots.request import Request, WaitingGuess
from distlab._plots.series import NO_COLUMN

Paint = Callable[[Request], "Picture | Axes"]


def draw(paint: Paint, request: Request, borrow: bool = True) -> Picture | Axes:
    """What `paint` makes of a request. borrow: it can take the labels and scales of the question."""
    if (guess := request.guess) is None:
        return paint(request)
    asked = guess.axes() if borrow and request.kind != "heat" else {}
    asked = {name: value for name, value in asked.items() if getattr(request, name) is None}
    if request.ax is not None or not isinstance(guess, WaitingGuess):
        return paint(replace(request, _upright=True, **asked))
    plain = replace(request, guess=None, _upright=True)
    if asked:
        made, recorded = _tried(paint, replace(plain, **asked))
        if made is not None:
            is_story = guess.is_about(made.figure.axes)
            if not is_story and _has_columns(made):
                return guess.hold(_own(paint, plain), False)
            _repeat(recorded)
            return guess.hold(made, is_story)
    made = _own(paint, plain)
    return guess.hold(made, guess.is_about(made.figure.axes))


def _has_columns(picture: Picture) -> bool:
    """Can it name its axes without the question? Plain arrays cannot."""
    lines = painted.LINES.get(picture.figure.axes[0])
    return not lines or any(one.series.column is not NO_COLUMN for one in lines)


def _tried(paint: Paint, request: Request) -> tuple[Picture | None, list[notices.Notice]]:
    """The picture if there is one, and its warnings, which matter only if it is shown."""
    with notices.recording(silent=True) as recorded:
        try:
            made = paint(request)
        except (TypeError, ValueError):
            made = None
    return made if isinstance(made, Picture) else None, recorded


def _repeat(recorded: list[notices.Notice]) -> None:
    for notice in recorded:
        warn(notice)


def _own(paint: Paint, request: Request) -> Picture:
    """The reader's own plot. If they have changed a column, the lesson's levels may have the wrong unit."""
    try:
        made = paint(request)
    except (TypeError, ValueError) as error:
        without, recorded = _tried(paint, replace(request, levels=None)) if request.levels else (None, [])
        if without is None:
            raise
        _repeat(recorded)
        warn(f"the plot leaves out its levels: {error}", code="display")
        return without
    assert isinstance(made, Picture)
    return made

"""Plot with a lesson's `guess=`, using the question's axes if the plot shows what the question asks about."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace

from distlab._base import notices
from distlab._base.aliases import Axes
from distlab._base.checks import warn
from distlab._base.style import Picture
from distlab._plots import panel_values, scales
from distlab._plots.request import Request, WaitingGuess
from distlab._plots.series import NO_COLUMN

Paint = Callable[[Request], "Picture | Axes"]


def draw(paint: Paint, request: Request, borrow: bool = True) -> Picture | Axes:
    """Call `paint` with the request, and combine the picture with the reader's guess if there is one.

    With `borrow`, the plot may take the axis labels and scales of the question.
    """
    if (guess := request.guess) is None:
        return paint(request)
    question_axes = guess.axes() if borrow and request.kind != "heat" else {}
    question_axes = {name: value for name, value in question_axes.items() if getattr(request, name) is None}
    if request.ax is not None or not isinstance(guess, WaitingGuess):
        return paint(replace(request, _upright=True, **question_axes))
    without_guess = replace(request, guess=None, _upright=True)
    if question_axes:
        picture, recorded = _try_painting(paint, replace(without_guess, **question_axes))
        if picture is not None:
            matches_question = guess.is_about(picture.figure.axes)
            if not matches_question and _has_columns(picture):
                if question_axes.get("logx") is False and not _x_spans_decades(picture):
                    # A logarithmic axis would bend the lines, which the reader would put down to the edit.
                    without_guess = replace(without_guess, logx=False)
                return guess.hold(_paint_as_requested(paint, without_guess), False)
            _emit_warnings(recorded)
            return guess.hold(picture, matches_question)
    picture = _paint_as_requested(paint, without_guess)
    return guess.hold(picture, guess.is_about(picture.figure.axes))


def _has_columns(picture: Picture) -> bool:
    """Return whether the picture can label its axes without the question. Plain arrays cannot."""
    lines = panel_values.LINES.get(picture.figure.axes[0])
    return not lines or any(line.series.column is not NO_COLUMN for line in lines)


def _x_spans_decades(picture: Picture) -> bool:
    """Return whether some line's x values lie too far apart for a linear axis."""
    lines = [line for ax in picture.figure.axes for line in panel_values.LINES.get(ax, ())]
    return any(scales.spans_decades(line.series.at) for line in lines)


def _try_painting(paint: Paint, request: Request) -> tuple[Picture | None, list[notices.Notice]]:
    """Try to paint. Return the picture, or None if that fails, and the warnings, which are held back."""
    with notices.recording(silent=True) as recorded:
        try:
            picture = paint(request)
        except (TypeError, ValueError):
            picture = None
    return picture if isinstance(picture, Picture) else None, recorded


def _emit_warnings(recorded: list[notices.Notice]) -> None:
    for notice in recorded:
        warn(notice)


def _paint_as_requested(paint: Paint, request: Request) -> Picture:
    """Paint with the axes that the reader requested, not those of the question.

    If that fails, try without the lesson's levels, whose unit may not suit a column that the reader changed.
    """
    try:
        picture = paint(request)
    except (TypeError, ValueError):
        without_levels, recorded = (
            _try_painting(paint, replace(request, levels=None)) if request.levels else (None, [])
        )
        if without_levels is None:
            raise
        _emit_warnings(recorded)
        return without_levels
    assert isinstance(picture, Picture)
    return picture

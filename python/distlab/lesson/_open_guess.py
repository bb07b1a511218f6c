"""The guess that a plot takes as `guess=`. The plot is hidden until the reader has guessed or edited it."""

from __future__ import annotations

import math
from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING, Any

from distlab._base import fast, units
from distlab._base.style import Picture
from distlab._pages import twin
from distlab._plots import painter
from distlab.lesson import _offline, _page, _panel, _reading, _record
from distlab.lesson._guess import Poll

if TYPE_CHECKING:
    from distlab._base.aliases import Axes, FloatArray, JsonObject
    from distlab._plots.scales import Scale
    from distlab.lesson._activities import Activities

FOLD = "<b>The plot is ready.</b> It opens when you commit to a guess, or if you click here."
WAITS = "The plot is ready. It opens when you commit to a guess."
YOURS = "This is your own experiment now. The guess and the text below are about the original settings."


class OpenGuess(Poll):
    """A guess that is compared with a plot; `OpenLesson.guess` describes the arguments.

    `picture` is the last plot that got this guess, and `seen` holds the numbers that summarise that plot.
    """

    def __init__(
        self,
        lesson: Activities,
        question: str,
        story: Sequence[float],
        at: float | str | None,
        line: str | None,
        measured: float | None,
        **how: Any,
    ) -> None:
        super().__init__(lesson, question, at=None if isinstance(at, str) else at, **how)
        self.story, self.line, self._where, self._stated = list(story), line, at, measured
        self.seen: list[float] | None = None
        self.edited = False
        self.picture: Picture | None = None
        self._read: _reading.Reading | None = None
        self._lacks = ""  # says what the question needs and the last plot lacks; empty if nothing
        # Callbacks that reveal the hidden plots.
        self._places: list[Callable[[_panel.Answer | None], None]] = []
        self._keep: Callable[[], None] = lambda: None

    def ask(self) -> None:
        """Show the question, and the line that records its answer."""
        super().ask()
        self._keep = _record.of_guess(self)
        self._keep()

    def _take_over(self, previous: Poll) -> None:
        if isinstance(previous, OpenGuess):
            self._places, self.measured = previous._places, previous.measured
            self._has_result = previous._has_result

    def _opened(self) -> None:
        self._keep()
        while self._places:
            self._places.pop()(self.committed)

    # Reading a plot

    def _factors(self, reading: _reading.Reading) -> tuple[float, float]:
        """Return the factors from the question's units to those of the x and y axes.

        If the question has no unit for y, that factor converts from SI units.
        """
        if reading.line is None:
            return 1.0, 1.0
        x, y = (units.split_label(self._axes.get(name))[1] for name in "xy")
        x_factor = _reading.factor(reading.line.x, x) if self.curves and not reading.places else None
        y_factor = _reading.factor(reading.line.y, y or self.unit) if self.curves or self.unit else None
        return x_factor or 1.0, y_factor or reading.line.y.factor

    def _point(self, reading: _reading.Reading) -> tuple[float, float, float] | None:
        """Return the x and y of the guessed number on the plot, and the factor from its unit to the axis."""
        if not self.number or reading.line is None or (self._stated is not None and self._where is None):
            return None
        point = reading.point(self._where, self._factors(reading)[0])
        y_factor = _reading.factor(reading.line.y, self.unit)
        return (*point, y_factor) if point and y_factor else None

    def _curve_places(self, reading: _reading.Reading) -> FloatArray | None:
        """Return the x coordinates of the guessable curves on the plot, or None if they do not fit on it."""
        if not (self.curves and reading.line and reading.line.upright):
            return None
        if reading.places:
            return reading.line.series.at if len(reading.places) == len(self.curves.x) else None
        return self._factors(reading)[0] * self.curves.x

    def _lacking(self, reading: _reading.Reading) -> str:
        """Return a sentence on what the question needs and the plot lacks, or "" if nothing is missing."""
        if self.line is not None and reading.line is None:
            return f"the plot has no line {self.line!r}, only {reading.names}"
        if self.number and self._stated is None and self._point(reading) is None:
            unit = f" in {self.unit}" if self.unit else ""
            return f"the plot has no value{unit} at {'its end' if self._where is None else repr(self._where)}"
        if self.curves and reading.line and reading.line.upright:
            for name, scale in [("y", reading.line.y)] + ([] if reading.places else [("x", reading.line.x)]):
                unit = units.split_label(self._axes[name])[1]
                if unit and _reading.factor(scale, unit) is None:
                    return f"the plot shows {scale.label!r}, and the question {self._axes[name]!r}"
        return ""

    def is_about(self, axes: Sequence[Axes]) -> bool:
        """Return whether these axes show the question's experiment. If so, read and save its result."""
        reading = self._read = _reading.Reading(axes, self.line)
        marks, self._lacks = reading.story(*self._factors(reading), self.story), self._lacking(reading)
        self.seen = _reading.rounded(marks)
        # Fast mode shrinks the runs, which changes the numbers.
        is_comparable = self.story and not fast.limits
        self.edited = bool(self._lacks or (is_comparable and not _reading.agrees(marks, self.story)))
        if self.edited:
            return False
        if self._stated is not None:
            self.measured = self._stated
        elif point := self._point(reading):
            self.measured = point[1] / point[2]
        self._has_result = True
        self._save()
        return True

    def _nearest(self) -> str | None:
        reading = self._read
        if (
            self.edited
            or not (reading and reading.line and self.curves)
            or self._curve_places(reading) is None
        ):
            return None
        (x_factor, y_factor), series = self._factors(reading), reading.line.series
        return self.curves.nearest(
            self.curves.x if reading.places else series.at / x_factor, series.mean / y_factor
        )

    def flaws(self) -> list[str]:
        """List the flaws that give the answer away or make the guess unfair."""
        problems = super().flaws()
        if self.seen is None:
            problems.append("no plot has got this guess as guess=")
        elif self.edited:
            problems.append(self._lacks or f"the plot has story={self.seen}, not {self.story}")
        return problems

    # Showing it

    def draw_on(self, ax: Axes, x: Scale, y: Scale | None, last: float) -> str:
        """Draw the guess on the caller's own axes. Such a plot cannot be hidden before the reader guesses."""
        if not self.is_about([ax]):
            return YOURS.partition(". ")[0]
        point = self._point(self._read) if self._read else None
        return super().draw_on(ax, x, y, point[0] if point else last)

    def hold(self, picture: Picture, is_story: bool) -> Picture:
        """Wrap the plot that `is_about` read last, so that a notebook hides it until the reader has guessed.

        An edited plot (`is_story` is false) is shown at once, with a note.
        """
        reading, self.picture = self._read, picture
        if not is_story or reading is None:
            why = f"The guess cannot be shown: {self._lacks}."
            note = YOURS if self.story else why
            return Shown(picture, lambda plain: _show_edited_plot(plain, note))
        if self.curves and self._curve_places(reading) is not None:
            same_scale_axes = [ax for ax in reading.axes if ax.get_ylim() == reading.ax.get_ylim()]
            for ax in same_scale_axes:
                self.curves.widen_axis(ax, self._factors(reading)[1])
        if reading.line is not None:
            painter.bring_forward(reading.ax, reading.line.series.name)
        replies, entry = self._replies(), self._entry()
        return Shown(picture, lambda plain: self._show(plain, reading, replies, entry))

    def _scale(self, picture: Picture, reading: _reading.Reading) -> dict[str, float] | None:
        point = self._point(reading)
        if not (point and reading.line and reading.line.upright and math.isfinite(point[0])):
            return None
        scale = _offline.scale_of(picture, point[0], picture.figure.axes.index(reading.ax))
        return scale | {end: scale[end] / point[2] for end in ("low", "high")}

    def _show(self, picture: Picture, reading: _reading.Reading, replies: str, entry: JsonObject) -> None:
        png = picture.png()  # rendering lays the figure out, which the overlay depends on
        places = self._curve_places(reading)
        overlay = ""
        if self.curves and places is not None:
            overlay = self.curves.overlay(reading.ax, places, self._factors(reading)[1])
        width = f"max-width:{100 * picture.figure.get_figwidth():.0f}px"
        body = f'<div style="{width}">{self._shot(png, picture.description, overlay)}</div>{replies}'
        fold = _page.fold(FOLD, body)
        result = {"entry": entry, "scale": self._scale(picture, reading)}
        place = twin.Twin(_page.widgets() if _panel.has_widgets() else None)
        is_attended = _page.attended()

        def fill(answer: _panel.Answer | None) -> None:
            html = fold.replace("<details", f'<details class="result"{" open" if answer else ""}', 1)
            facts = {"result": result, "answer": answer}
            if not is_attended:
                _panel.show(html, facts)
                return
            if place.tools:
                from distlab.lesson._panel_widget import Panel

                place.fill([Panel(html, facts)])
            place.show(_panel.block(html, facts), twin.words(body) if answer else WAITS)

        fill(self.committed)
        if self.committed is None and is_attended:
            self._places.append(fill)


def _show_edited_plot(picture: Picture, note: str) -> None:
    from IPython.display import display

    _page.show(_page.box(_page.inline(note), "blue"))
    display(picture)


class Shown(Picture):
    """A picture with its own display function. When saved or pickled, it is an ordinary picture."""

    def __init__(self, picture: Picture, show: Callable[[Picture], None]) -> None:
        super().__init__(picture.figure, picture.caption, picture._main)
        self._plain, self._show, self._places = picture, show, picture._places

    def _ipython_display_(self) -> None:
        self._show(self._plain)

    def __reduce__(self) -> tuple[object, ...]:
        return Picture, (self.figure, self.caption, self._main)

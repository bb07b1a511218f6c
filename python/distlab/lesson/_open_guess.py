"""The guess that a plot takes as `guess=`. That plot waits for it, unless the reader has edited it."""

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
    """See `OpenLesson.guess`. Of its last plot it keeps the `picture`, and its story as `seen`."""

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
        self._lacks = ""  # what the question needs, and its last plot does not have
        self._places: list[Callable[[_panel.Answer | None], None]] = []  # of plots that wait
        self._keep: Callable[[], None] = lambda: None

    def ask(self) -> None:
        """Show the question, and the line that records its answer."""
        super().ask()
        self._keep = _record.of_guess(self)
        self._keep()

    def _take_over(self, former: Poll) -> None:
        if isinstance(former, OpenGuess):
            self._places, self.measured = former._places, former.measured
            self._has_result = former._has_result

    def _opened(self) -> None:
        self._keep()
        while self._places:
            self._places.pop()(self.committed)

    # Reading a plot

    def _factors(self, read: _reading.Reading) -> tuple[float, float]:
        """From the question's units to those of both axes; from SI where the question has no y."""
        if read.line is None:
            return 1.0, 1.0
        x, y = (units.split_label(self._axes.get(name))[1] for name in "xy")
        across = _reading.factor(read.line.x, x) if self.curves and not read.places else None
        up = _reading.factor(read.line.y, y or self.unit) if self.curves or self.unit else None
        return across or 1.0, up or read.line.y.factor

    def _point(self, read: _reading.Reading) -> tuple[float, float, float] | None:
        """Where the number stands, its value there, and the factor from its unit to that of the axis."""
        if not self.number or read.line is None or (self._stated is not None and self._where is None):
            return None
        point, up = read.point(self._where, self._factors(read)[0]), _reading.factor(read.line.y, self.unit)
        return (*point, up) if point and up else None

    def _curve_places(self, read: _reading.Reading) -> FloatArray | None:
        """Where the points of the curves stand on the plot, if they can be drawn there."""
        if not (self.curves and read.line and read.line.upright):
            return None
        if read.places:
            return read.line.series.at if len(read.places) == len(self.curves.x) else None
        return self._factors(read)[0] * self.curves.x

    def _lacking(self, read: _reading.Reading) -> str:
        if self.line is not None and read.line is None:
            return f"the plot has no line {self.line!r}, only {read.names}"
        if self.number and self._stated is None and self._point(read) is None:
            unit = f" in {self.unit}" if self.unit else ""
            return f"the plot has no value{unit} at {'its end' if self._where is None else repr(self._where)}"
        if self.curves and read.line and read.line.upright:
            for name, scale in [("y", read.line.y)] + ([] if read.places else [("x", read.line.x)]):
                unit = units.split_label(self._axes[name])[1]
                if unit and _reading.factor(scale, unit) is None:
                    return f"the plot shows {scale.label!r}, and the question {self._axes[name]!r}"
        return ""

    def is_about(self, axes: Sequence[Axes]) -> bool:
        """Do these panels show the experiment of the question? If so, read its result from them."""
        read = self._read = _reading.Reading(axes, self.line)
        marks, self._lacks = read.story(*self._factors(read), self.story), self._lacking(read)
        self.seen = _reading.rounded(marks)
        is_comparable = self.story and not fast.limits  # smaller runs have other numbers
        self.edited = bool(self._lacks or (is_comparable and not _reading.agrees(marks, self.story)))
        if self.edited:
            return False
        if self._stated is not None:
            self.measured = self._stated
        elif point := self._point(read):
            self.measured = point[1] / point[2]
        self._has_result = True
        self._save()
        return True

    def _nearest(self) -> str | None:
        read = self._read
        if self.edited or not (read and read.line and self.curves) or self._curve_places(read) is None:
            return None
        (across, up), one = self._factors(read), read.line.series
        return self.curves.nearest(self.curves.x if read.places else one.at / across, one.mean / up)

    def flaws(self) -> list[str]:
        """What would let a reader win without thinking, or lose without a reason."""
        found = super().flaws()
        if self.seen is None:
            found.append("no plot has got this guess as guess=")
        elif self.edited:
            found.append(self._lacks or f"the plot has story={self.seen}, not {self.story}")
        return found

    # Showing it

    def draw_on(self, ax: Axes, x: Scale, y: Scale | None, last: float) -> str:
        """Draw on the caller's own axes, which cannot wait."""
        if not self.is_about([ax]):
            return YOURS.partition(". ")[0]
        point = self._point(self._read) if self._read else None
        return super().draw_on(ax, x, y, point[0] if point else last)

    def hold(self, picture: Picture, is_story: bool) -> Picture:
        """The picture that was read last, as the notebook shows it."""
        read, self.picture = self._read, picture
        if not is_story or read is None:
            why = f"The guess cannot be shown: {self._lacks}."
            note = YOURS if self.story else why
            return Shown(picture, lambda plain: _show_own(plain, note))
        if self.curves and self._curve_places(read) is not None:
            alike = [ax for ax in read.axes if ax.get_ylim() == read.ax.get_ylim()]
            for ax in alike:
                self.curves.widen_axis(ax, self._factors(read)[1])
        if read.line is not None:
            painter.bring_forward(read.ax, read.line.series.name)
        replies, entry = self._replies(), self._entry()
        return Shown(picture, lambda plain: self._show(plain, read, replies, entry))

    def _scale(self, picture: Picture, read: _reading.Reading) -> dict[str, float] | None:
        point = self._point(read)
        if not (point and read.line and read.line.upright and math.isfinite(point[0])):
            return None
        scale = _offline.scale_of(picture, point[0], picture.figure.axes.index(read.ax))
        return scale | {end: scale[end] / point[2] for end in ("low", "high")}

    def _show(self, picture: Picture, read: _reading.Reading, replies: str, entry: JsonObject) -> None:
        png, places, drawn = picture.png(), self._curve_places(read), ""  # this lays it out
        if self.curves and places is not None:
            drawn = self.curves.overlay(read.ax, places, self._factors(read)[1])
        width = f"max-width:{100 * picture.figure.get_figwidth():.0f}px"
        body = f'<div style="{width}">{self._shot(png, picture.caption, drawn)}</div>{replies}'
        fold = _page.fold(FOLD, body)
        result = {"entry": entry, "scale": self._scale(picture, read)}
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


def _show_own(picture: Picture, note: str) -> None:
    from IPython.display import display

    _page.show(_page.box(_page.inline(note), "blue"))
    display(picture)


class Shown(Picture):
    """A picture that a notebook shows in another way. Saved or pickled, it is the plain picture."""

    def __init__(self, picture: Picture, show: Callable[[Picture], None]) -> None:
        super().__init__(picture.figure, picture.caption, picture._main)
        self._plain, self._show, self._places = picture, show, picture._places

    def _ipython_display_(self) -> None:
        self._show(self._plain)

    def __reduce__(self) -> tuple[object, ...]:
        return Picture, (self.figure, self.caption, self._main)

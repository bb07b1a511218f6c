"""Remembering what matplotlib measured changes no pixel, leaves nothing behind, and saves work."""

import contextlib
import pickle
from typing import Any

import pytest

from distlab._base import labels, measured, style
from distlab.lesson import _figure


def crowded() -> style.Picture:
    """Axes of different sizes that share ticks, a twin, a colour bar, and texts that turn, wrap and move."""
    figure, (wide, narrow) = style.panels((7, 3), 1, 2, sharex=True, width_ratios=(3, 1))
    wide.plot([1, 2000, 40000], [1e-3, 1, 50])
    wide.set(yscale="log", title="two\nlines", xlabel="time (s)")
    wide.twinx().plot([1, 40000], [1e7, 3e7])
    wide.text(20000, 0.01, "words that are wrapped where the figure ends " * 3, wrap=True)
    labels.note(wide, 2000, 1, "knee")
    figure.colorbar(narrow.scatter([5, 30000], [1, 2], c=[0, 1]))
    narrow.tick_params(axis="x", rotation=40)
    labels.end(narrow, 2, "end", "black")
    return style.Picture(figure)


def changed(picture: style.Picture) -> style.Picture:
    picture.figure.axes[0].xaxis.label.set_fontsize(20)
    picture.figure.axes[0].xaxis.set_major_formatter("{x:.0f} s")
    return picture


def test_the_same_picture_and_clashes(monkeypatch: pytest.MonkeyPatch) -> None:
    quick, plain = crowded(), crowded()
    drawn = quick.checked_png(), changed(quick).png(72)
    monkeypatch.setattr(measured, "once", lambda _: contextlib.nullcontext())
    assert drawn == (plain.checked_png(), changed(plain).png(72))


def test_a_figure_is_left_as_it_was_also_after_an_error() -> None:
    figure, _ = style.panels((3, 2), 1, 1)
    with pytest.raises(KeyError), measured.once(figure):
        raise KeyError
    assert len(pickle.loads(pickle.dumps(figure)).axes) == 1, "pickle refuses a function that stayed"


def test_ticks_are_worked_out_once_for_each_layout() -> None:
    picture = _figure.draw(lambda ax: ax.plot([0, 1]))
    asked: list[float] = []

    def label(value: float, _: Any) -> str:
        asked.append(value)
        return f"{value:g}"

    picture.figure.axes[0].xaxis.set_major_formatter(label)
    picture.png()
    assert 1 <= asked.count(0) <= 3

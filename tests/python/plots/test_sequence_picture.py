"""The picture of events in the order of their times."""

from __future__ import annotations

import pytest


def test_rows_follow_the_times_and_colours_the_source() -> None:
    figure = pytest.importorskip("matplotlib.figure")
    from distlab._plots import sequence

    ax = figure.Figure().subplots()
    sequence.paint(ax, {"a: first": 2, "b: second": 1, "a: third": 3}, "Logged", (1, 3))
    assert [label.get_text() for label in ax.get_yticklabels()] == ["b: second", "a: first", "a: third"]
    assert [line.get_xdata()[0] for line in ax.lines] == [1, 2, 3]
    colours = [line.get_color() for line in ax.lines]
    assert colours[0] != colours[1] == colours[2]

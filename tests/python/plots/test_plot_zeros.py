"""A zero on a logarithmic axis is marked and explained, and no line plunges towards it."""

import numpy as np
import pytest
from matplotlib.figure import Figure

import distlab as dl
from distlab._plots import cumulative
from distlab._plots.painter import Painter
from distlab._plots.scales import Scale
from distlab._plots.series import Series
from distlab.lesson import log_axis


def painted(values, log=True):
    ax, mean = Figure().subplots(), np.array(values, float)
    one = Series("lost", np.arange(1.0, len(mean) + 1), mean, mean * 0.9, mean * 1.1)
    return ax, Painter(ax, Scale("x"), Scale("y", log=log), few=0).lines([one])


@pytest.mark.parametrize(("last", "name"), [(0, "0"), (-1, "0 or less")])
def test_the_line_and_its_band_end_before_a_zero(last, name):
    ax, words = painted([100, 10, last])
    line, triangle = ax.lines
    assert words == [f"▽ {name}: below this scale"]
    assert list(triangle.get_xdata()) == [3] and list(line.get_ydata()) == [100, 10, last]
    assert list(np.isfinite(line.get_transform().transform(line.get_xydata())[:, 1])) == [True, True, False]
    assert ax.collections[0].get_paths()[0].vertices[:, 0].max() == 2
    assert ax.get_xlim()[1] > 3


@pytest.mark.parametrize(("values", "log"), [([100, 0], False), ([100, 1], True), ([0, 0], True)])
def test_values_that_the_axis_shows_get_no_mark(values, log):
    ax, words = painted(values, log)
    assert len(ax.lines) == 1 and not words


def triangles(ax):
    return sorted(x for line in ax.lines if line.get_marker() == "v" for x in line.get_xdata())


def test_a_measured_zero_is_marked():
    ax, mean = Figure().subplots(), np.array([1.0, 10])
    one = Series("lost", mean, mean, mean, mean, real=np.array([[5.0, 0, 0, 0]]))
    assert Painter(ax, Scale("x"), Scale("y", log=True)).lines([one]) == ["▽ measured 0: below this scale"]
    assert triangles(ax) == [5]


def test_a_median_of_zero_stands_at_the_edge():
    ax, marks = Figure().subplots(), [(0.5, "p50", 0.0), (0.99, "p99", 900.0)]
    cumulative.draw(ax, np.array([0, 1, 1e3]), np.array([0.6, 0.7, 1]), marks, False, "", log=True)
    assert (ax.texts[0].get_text(), ax.texts[0].xy) == ("p50 = 0, left of this scale", (1, 0.5))


@pytest.mark.parametrize("kind", ["lines", "heat"])
def test_the_footnote_says_what_became_of_a_zero(kind):
    figure = dl.plot({"a": ([1, 2], [0, 5]), "b": ([1, 2], [1, 9])}, kind=kind, logy=True).figure
    said = " ".join(text.get_text() for text in figure.texts)
    assert ("▽" in said, "not logarithmic" in said) == (kind == "lines", kind == "heat")


def test_the_axis_of_a_lesson_marks_each_zero_once_in_all_panels_that_share_it():
    axes = Figure().subplots(1, 2, sharey=True)
    axes[0].plot([1, 2, 3], [100, 10, 1])
    axes[1].plot([1, 2, 3], [100, 0, 1])
    for _ in range(2):
        log_axis(axes[0].yaxis, [100, 0, 1])
    assert [list(line.get_xdata()) for line in axes[1].lines] == [[1, 2, 3], [2]]
    assert [ax.get_title("right") for ax in axes] == ["", "▽ 0: below this scale"]

"""A zero on a logarithmic axis is marked and explained, and no line plunges towards it."""

import numpy as np
import pytest
from matplotlib.figure import Figure

from distlab._plots.painter import Painter
from distlab._plots.scales import Scale
from distlab._plots.series import Series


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

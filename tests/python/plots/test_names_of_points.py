"""Where the names of single points are placed."""

import numpy as np
from matplotlib.backends.backend_agg import FigureCanvasAgg
from matplotlib.figure import Figure

from distlab._base import labels


def test_the_names_of_close_points_keep_clear_of_each_others_ties() -> None:
    figure = Figure((7, 4))
    ax = figure.subplots()
    ax.set(xlim=(-4, 113), ylim=(-0.2, 11))
    points = {
        "single home": (78, 0),
        "read local": (9, 8),
        "home per key": (98, 0),
        "far": (1, 9),
        "quorum": (108, 0),
    }
    ax.plot(*zip(*points.values(), strict=True), "o")
    for name, at in points.items():
        labels.note(ax, *at, name)
    renderer = FigureCanvasAgg(figure).get_renderer()
    labels.settle(figure)
    ties = [ax.transData.transform(line.get_xydata()) for line in ax.lines if line.get_gid() == "tie"]
    along = np.reshape([np.linspace(*ends, 50) for ends in ties], (-1, 2))
    assert [one.get_text() for one in ax.texts if labels._box(one, renderer).holds(along, -1)] == []


def test_the_space_between_dots_is_free_for_names() -> None:
    ax = Figure().subplots()
    ax.plot([0, 1], [0, 1], "o")
    x, y = ax.transData.transform((0.5, 0.5))
    assert not labels.Box(x - 20, y - 20, x + 20, y + 20).holds(labels.drawn_points(ax))

"""The special kinds of `dl.plots` take one source or several, axes, a slide's size and a guess."""

from types import SimpleNamespace

import pytest
from matplotlib.figure import Figure

import distlab as dl

RUNS = {
    "gantt": ("batch.dag", {"workers": 4, "tasks": 12, "keep": "gantt"}),
    "ring": ("sharding.hash_placement", {"nodes": 4, "vnodes": 3, "keys": 100, "keep": ["points", "nodes"]}),
    "waterfall": ("services.graph", {"jobs": 5, "keep": "spans", "span_sampling": 1}),
    "spans": ("queueing.fanout_latency", {"jobs": 2, "keep": "calls"}),
    "periods": ("links.failure_detector", {"duration": 50, "keep": True}),
    "timeline": ("consensus.raft", {"duration": 1, "trace": True}),
    "history": (
        "consensus.raft",
        {"duration": 0.4, "warmup": 0, "clients": 1, "client_pace": 20, "keep": "history"},
    ),
}
LOOP = {"up": ([1, 2, 3], [5, 5, 0]), "down": ([3, 2, 1], [0, 0, 5])}


@pytest.mark.parametrize("kind", RUNS)
def test_a_panel_for_each_source_is_the_picture_of_that_source(kind):
    draw, (model, settings) = getattr(dl.plots, kind), RUNS[kind]
    run = dl.run(model, **settings)
    alone, both = draw(run), draw({"one": run, "$two$": run}, slide=True, title="Both")
    assert tuple(both.figure.get_size_inches()) == (12.8, 7.2) and both.figure.get_suptitle() == "Both"
    for ax, title in zip(both.axes, ("one", "$two$"), strict=True):
        assert title in ax.get_title("left") + ax.get_title()
        assert ax.dataLim.bounds == alone.axes.dataLim.bounds
    axes = Figure().subplots(2)
    assert draw({"one": run, "two": run}, ax=axes) is axes and axes[1].has_data()
    with pytest.raises(ValueError, match="each of the 2 panels"):
        draw({"one": run, "two": run}, ax=axes[0])


def test_heat_maps_share_their_colours():
    grid = dl.sweep(
        "queueing.station", servers=[1, 2], arrival_rate=[10, 50], capacity=[3, 50], jobs=200, reps=2
    )
    picture = dl.plots.heat({str(k): grid.sel(capacity=k) for k in (3, 50)}, "latency_mean")
    ends = 1e3 * grid["latency_mean"].min(), 1e3 * grid["latency_mean"].max()
    assert all(ax.images[0].get_clim() == pytest.approx(ends) for ax in picture.axes[:2])
    assert not picture.clashes()


def test_a_guess_gets_a_scale_only_where_heights_are_values():
    guess = SimpleNamespace(draw_on=lambda ax, x, y, last: f"{y.label} at {last}" if y else "words")
    assert (
        dl.plots.loop(LOOP, y="Goodput (1/s)", guess=guess).axes.get_title("left") == "Goodput (1/s) at 3.0"
    )
    ax = dl.plots.outcomes({"crash": {3: "kept", 1: ["lost"]}}, guess=guess).axes
    assert ax.get_title("left") == "words" and [text.get_text() for text in ax.texts] == ["kept", "lost"]


def test_what_cannot_be_drawn():
    with pytest.raises(ValueError, match="0 sources"):
        dl.plots.gantt({})
    with pytest.raises(TypeError, match="needs a run"):
        dl.plots.ring({"one": 3})
    with pytest.raises(TypeError, match="names of outcomes"):
        dl.plots.outcomes({"crash": ["lost"]})
    with pytest.raises(TypeError, match="guess must be"):
        dl.plots.loop(LOOP, guess=3)

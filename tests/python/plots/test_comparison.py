"""A comparison leads with what changed most, and names the settings."""

import pickle

import numpy as np
import pytest
from matplotlib.figure import Figure

import distlab as dl
from distlab._base import units
from distlab._plots.comparison_words import Sides


def station(**settings):
    return dl.sweep("queueing.station", **{"arrival_rate": 50, "jobs": 500, "reps": 5} | settings)


@pytest.fixture(scope="module")
def storm():
    return [dl.sweep(dl.preset("retry_storm", retry_budget=b), reps=3) for b in ("none", "throttle")]


def test_picture_text_and_table_lead_with_the_failures(storm):
    found, means = dl.compare(*storm), [float(side["success_ratio"]) for side in storm]
    title = f"Successful requests: from {100 * means[0]:.0f} % to {100 * means[1]:.0f} %"
    picture = found.plot()
    assert picture.figure.get_suptitle() == title and not picture.clashes()
    assert [bar.get_width() for bar in picture.axes.containers[0]] == pytest.approx(means)
    names = [tick.get_text() for tick in picture.axes.get_yticklabels()]
    assert names == ["Retry budget: none", "Retry budget: throttle"]
    assert all(words in text for words in (title, *names) for text in (found.summary(), found._repr_html_()))
    assert "goodput" not in [change.column.name for change in found._leading()]
    assert found.table()[0]["sweep"] == "second" and found.main_column == "latency_mean"


def test_a_forest_keeps_its_scale_and_shows_failures(storm):
    found = dl.compare(*storm)
    ax = found.plot("success_ratio").axes
    assert ax.lines[1].get_xdata() == pytest.approx(storm[1]["success_ratio"] - storm[0]["success_ratio"])
    assert (
        "percentage points" in " ".join(ax.get_xlabel().split())
        and ax.xaxis.get_major_formatter()(0.5) == "50"
    )
    ax = found.plot(ax=Figure().add_subplot(), title="mine")
    assert ax.get_title() == "mine" and any("of the requests fail" in text.get_text() for text in ax.texts)


@pytest.mark.filterwarnings("ignore:.*has not settled")
def test_noise_is_rarely_a_finding():
    found = [dl.compare(station(seed=k), station(seed=100 + k)).summary() for k in range(20)]
    assert sum(not text.startswith("No clear difference in 5 repetitions") for text in found) <= 2
    assert "Seed: 100" in found[0]


def test_a_pickle_keeps_the_names_and_an_older_one_draws(storm):
    found = dl.compare(*storm)
    again = pickle.loads(pickle.dumps(found))
    assert again.summary().split("\n\n")[0] == found.summary().split("\n\n")[0]
    del again._differing, again._kept
    again = pickle.loads(pickle.dumps(again))
    assert Sides(again).names == ["First sweep", "Second sweep"]
    assert again.plot().caption == found.plot().caption


@pytest.mark.parametrize(("name", "values"), [("api.workers", (2, 3)), ("db.model.nodes", (3, 5))])
@pytest.mark.may_warn("setting: db.retry_timeout")
def test_a_cell_of_a_system_names_the_sides(name, values):
    both = [dl.sweep(dl.preset("double_write", jobs=20), reps=2, **{name: value}) for value in values]
    row, label = units.field_title(both[0].field(name)).replace(".model", "").split(": ")
    assert Sides(dl.compare(*both)).names == [f"{label} ({row}): {value}" for value in values]


def test_a_grid_has_a_line_for_each_side():
    sweep = station(servers=[1, 2], arrival_rate=[70, 10, 40])
    found = sweep.compare("servers", baseline=2)
    picture, column = found.plot(slide=True), found._leading()[0].column
    lines = [line.get_ydata() for line in picture.axes.lines if line.get_gid() == "series"]
    expected = [sweep.sel(servers=k)[column.name][[1, 2, 0]] for k in (2, 1)]
    assert np.allclose(lines, units.field_factor(column) * np.array(expected))
    assert tuple(picture.figure.get_size_inches()) == (12.8, 7.2)


def test_differences_that_are_left_out_are_counted():
    found = station(servers=[1, 2, 3], arrival_rate=[10, 30, 50], capacity=[3, 50]).compare("servers")
    figure = found.plot().figure
    dots = sum(len(line.get_xdata()) for line in figure.axes[1].lines if line.get_marker() == "o")
    assert f"only {dots} of 12 differences" in figure.get_supxlabel()


def test_sweeps_with_none_on_an_axis():
    found = dl.compare(*(station(capacity=[None, 4], servers=k) for k in (1, 2)))
    assert Sides(found).variant(0) == "Servers: 2, limit on jobs in the system: no limit"

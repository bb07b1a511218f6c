"""`dl.plot`: labels that convert, several results, panels, heat maps, levels, and failures in sight."""

import io

import numpy as np
import pytest
from matplotlib.figure import Figure

import distlab as dl
from distlab._base import labels
from distlab._plots import painter, scales

STATION, ANALYTIC = "queueing.station", "queueing.analytic"
RATES = np.array([20.0, 50.0, 80.0])


@pytest.fixture(scope="module")
def exact():
    """M/M/1 with 100 jobs a second: the mean latency is 1 / (100 - rate)."""
    return dl.sweep(ANALYTIC, arrival_rate=RATES)


@pytest.fixture(scope="module")
def lossy():
    return dl.sweep(STATION, arrival_rate=[20, 100, 200], capacity=10, jobs=2000, reps=4, threads=1)


def lines(ax):
    return [line for line in ax.lines if line.get_gid() == painter.GID]


def texts(ax):
    return [" ".join(text.get_text().split()) for text in ax.texts]


@pytest.mark.parametrize(
    ("label", "factor", "shown"),
    [
        ("Wait (s)", 1, None),
        ("Wait (minutes)", 1 / 60, None),
        ("Wait (µs per job)", 1e6, None),
        ("Wait", 1e3, "Wait (ms)"),
        ("Wait (mean)", 1e3, "Wait (mean) (ms)"),
    ],
)
def test_the_unit_of_a_label_converts_values_and_levels(exact, label, factor, shown):
    ax = exact.plot(y="latency_mean", ylabel=label, xlabel="Load (jobs/min)", levels={"SLO": "90ms"}).axes
    assert np.allclose(lines(ax)[0].get_xydata().T, [60 * RATES, factor / (100 - RATES)])
    assert ax.get_ylabel() == (shown or label) and "SLO" in texts(ax)
    assert np.allclose(ax.lines[-1].get_ydata(), 0.09 * factor) and ax.get_ylim()[1] > 0.09 * factor


@pytest.mark.parametrize(
    ("said", "unit", "size"),
    [("GB/day", "byte/s", 1e9 / 86400), ("per hour", "1/s", 1 / 3600), ("per 1000 reads", "", 1e-3),
     ("min a year", "", 1 / 525_600), ("% of the keys", "", 0.01), ("Mbit/s", "byte/s", 125e3),
     ("per 100 000", "", 1e-5), ("thousand requests/s", "1/s", 1e3), ("per 10 min", "1/s", 1 / 600)],
)  # fmt: skip
def test_units_in_words(said, unit, size):
    assert scales.readings(said)[unit] == pytest.approx(size)


def test_a_label_of_another_quantity_is_not_used(exact):
    assert exact.plot(y="latency_mean", ylabel="Lost (%)").axes.get_ylabel() == "Mean latency (ms)"


def test_a_count_is_a_percentage_only_if_it_can_be_a_share_of_runs():
    lossy = {"health_check": "shallow", "probe_loss": 0.3, "health_interval": 1, "duration": 30, "reps": 2}
    made = dl.sweep("services.load_balancer", health_failures=[1, 2], **lossy)
    assert "%" not in made.plot(y="false_ejections", ylabel="Failed (%)").axes.get_ylabel()
    assert scales.scale_of(made.column("violations"), "", "Runs (%)", np.array([0.2, 1])).factor == 100


def test_a_missing_share_has_no_unit():
    assert scales.Scale("Lost", percent=True).text(np.nan) == "–"


def test_a_share_stays_a_fraction_until_a_label_asks(exact):
    for ax in (exact.plot(y="utilisation").axes, exact.plot(y="utilisation", ax=Figure().add_subplot())):
        assert np.allclose(lines(ax)[0].get_ydata(), RATES / 100)
        assert ax.yaxis.get_major_formatter()(0.5, 0) == "50\u202f%"
    assert np.allclose(lines(exact.plot(y="utilisation", ylabel="Busy (%)").axes)[0].get_ydata(), RATES)
    ax = exact.plot(y="100 * utilisation", ylabel="Busy (%)").axes
    assert np.allclose(lines(ax)[0].get_ydata(), RATES)


def test_several_results_share_their_axes(exact):
    faster = dl.sweep(ANALYTIC, arrival_rate=[150, 100], service_rate=200)
    data = {
        "$5 plan$": exact,
        "_new": faster,
        "today": exact.sel(arrival_rate=50),
        "mine": ([30, 60], [9, 7]),
    }
    picture = dl.plot(data, y="latency_mean", theory=False)
    drawn = [line.get_xydata() for line in lines(picture.axes)]
    assert np.allclose(drawn[1:], [[[100, 10], [150, 20]], [[20, 20], [150, 20]], [[30, 9], [60, 7]]])
    assert texts(picture.axes) == list(data) and not picture.clashes()


def test_bars_of_two_sweeps_meet_at_their_names():
    few, more = ({"low": 20, "high": 80}, {"high": 90, "middle": 50})
    data = {name: dl.sweep(ANALYTIC, arrival_rate=rates) for name, rates in (("a", few), ("b", more))}
    ax = dl.plot(data, y="utilisation").axes
    names = [text.get_text() for text in ax.get_xticklabels()]
    bars = [(names[round(bar.get_center()[0])], round(100 * bar.get_height())) for bar in ax.patches]
    assert bars == [*few.items(), *more.items()]


def test_a_measured_column_along_x(lossy):
    ax = lossy.plot(x="throughput", y="latency_mean").axes
    assert np.allclose(lines(ax)[0].get_xdata(), lossy.mean("throughput"))


@pytest.mark.parametrize("more", [{}, {"capacity": [5, 10]}])
def test_each_panel_has_its_own_part_of_the_sweep(more):
    s = dl.sweep(STATION, servers=[1, 2], arrival_rate=RATES, jobs=[200, 400], **more, reps=2, threads=1)
    picture = s.plot(x="arrival_rate", hue="jobs", y="utilisation")
    assert len(picture.axes) == s.points // 6 and len({ax.get_ylim() for ax in picture.axes}) == 1
    for ax in picture.axes:
        values = [int(line.rpartition(" ")[2]) for line in ax.get_title("left").split("\n")]
        part = s.sel(**dict(zip(["servers", *more], values, strict=True)))
        assert np.allclose([line.get_ydata() for line in lines(ax)], part.mean("utilisation").T)
    assert not picture.clashes()


def test_a_dense_grid_is_a_heat_map_unless_a_column_is_named():
    arrivals, services = np.arange(5, 65, 5), np.arange(100, 200, 10)
    s = dl.sweep(ANALYTIC, service_rate=services, arrival_rate=arrivals)
    picture = s.plot()
    assert np.allclose(picture.axes.images[0].get_array(), 1e3 / (services[:, None] - arrivals))
    assert not picture.clashes() and len(lines(s.plot(y="latency_mean").axes)) == 12


def test_no_latency_hides_its_failures(lossy):
    share = f"{100 * lossy.mean('loss')[-1]:.0f} % of the jobs"
    worst, best = lossy.sel(arrival_rate=200), lossy.sel(arrival_rate=20)
    for ax in (
        lossy.plot().axes,
        lossy.plot(y="latency_p99", ax=Figure().add_subplot()),
        lossy.plot(y="latency_p99 - latency_p50", kind="bars").axes,
        dl.plots.lines((lossy, "latency_mean")).axes,
        dl.plots.distribution({"peak": worst}).axes,
        dl.plots.change({"": best}, {"": worst}).axes,
    ):
        assert any(share in text for text in texts(ax))
    _, below = lossy.plot().figure.axes
    assert lines(below)[0].get_ydata()[-1] == pytest.approx(0.5, abs=0.03)  # twice the capacity arrives


def test_a_second_sweep_on_the_callers_axes_hides_nothing(exact):
    ax = exact.plot(y="latency_p99", ax=Figure().add_subplot())
    first, second = lines(exact.plot(y="latency_mean", ax=ax))
    assert ax.get_ylim()[1] > first.get_ydata().max() and first.get_color() != second.get_color()


def test_names_move_apart_when_matplotlib_saves_the_figure():
    from matplotlib.backends.backend_agg import FigureCanvasAgg

    figure = dl.plot({name: ([1, 2], [3, 4]) for name in "abc"}).figure
    FigureCanvasAgg(figure)
    figure.savefig(io.BytesIO())
    assert not labels.clashes(figure)


def test_a_slide_is_wide_and_has_large_letters(lossy):
    usual, slide = (lossy.plot(y="throughput", slide=slide) for slide in (False, True))
    assert not slide.clashes() and slide.figure.get_suptitle() == "Throughput against arrival rate"
    assert np.divide(*slide.figure.get_size_inches()) == pytest.approx(16 / 9)
    sizes = [{text.get_fontsize() for text in one.axes.get_yticklabels()} for one in (usual, slide)]
    assert min(sizes[1]) > 1.5 * max(sizes[0])


@pytest.mark.filterwarnings("error")
def test_measurements_that_do_not_belong_are_named_below(exact):
    note = exact.plot(y="latency_mean", real=dl.measurements("etcd")).figure.get_supxlabel()
    assert "no real measurement has this column" in note


def test_a_guess_is_drawn_in_the_units_of_the_plot(exact, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    curves = {"flat": ("It stays", [10, 10, 10]), "steep": ("It soars", [10, 20, 60])}
    axes = {"x": ("Load (1/s)", RATES), "y": "Wait (ms)"}
    guess = dl.lesson.OpenLesson("queues", 1).guess(
        "?", curves=curves, **axes, number="Wait", unit="ms", at=50, right="steep"
    )
    guess.commit("steep", low=15, high=25)
    assert exact.plot(y="latency_mean", guess=guess).axes.get_ylabel() == "Wait (ms)"
    ax = exact.plot(y="latency_mean", ylabel="Wait (s)", guess=guess, ax=Figure().subplots())
    curve, low, high = (line.get_ydata() for line in ax.lines[-3:])
    assert np.allclose([*curve, low[0], high[0]], [0.01, 0.02, 0.06, 0.015, 0.025])
    assert ax.get_title() == "Your guess: It soars; 15 to 25 ms"
    other = exact.plot(y="throughput", ylabel="Done (1/s)", guess=guess, ax=Figure().subplots())
    assert "your guess" not in texts(other)


@pytest.mark.parametrize(
    ("options", "words"),
    [
        ({"levels": {"SLO": "3 apples"}}, "the level 'SLO'"),
        ({"levels": [1]}, "levels must be a dict"),
        ({"kind": "pie"}, "kind"),
        ({"kind": "heat"}, "two parameters"),
        ({"slide": True, "ax": Figure().add_subplot()}, "cannot be used with ax="),
        ({"guess": 3}, "lesson.guess"),
    ],
)
def test_mistakes_are_named(exact, options, words):
    with pytest.raises((TypeError, ValueError), match=words):
        exact.plot(**options)


def test_a_label_only_names_the_numbers_of_an_own_axis():
    s = dl.sweep(ANALYTIC, dl.axis("busy", RATES, lambda percent: {"arrival_rate": percent}))
    assert np.allclose(lines(s.plot(y="utilisation", xlabel="Busy (%)").axes)[0].get_xdata(), RATES)


def test_names_keep_their_places_on_the_callers_axes():
    ax = Figure().add_subplot()
    for rates in ({"low": 20, "high": 80}, {"high": 90, "low": 10}):
        dl.sweep(ANALYTIC, arrival_rate=rates).plot(y="utilisation", ax=ax)
    assert [text.get_text() for text in ax.get_xticklabels()] == ["low", "high"]
    assert np.allclose(lines(ax)[1].get_xydata(), [[1, 0.9], [0, 0.1]])


def test_a_storm_does_not_seem_to_recover():
    s = dl.sweep(dl.preset("retry_storm"), retry_budget=["none", "throttle"], reps=2, threads=1)
    assert "100 % of the runs never recover" in texts(s.plot(y="recovery_time").axes)
    assert "100 % of the requests fail here" in texts(s.plot(x="time", y="latency_p99").axes)
    assert "recovery_time" not in s._repr_html_()
    assert not any("Recovery time" in ax.get_xlabel() for ax in s.compare("retry_budget").plot().figure.axes)


def test_a_failure_that_strikes_elsewhere_gets_its_own_panel():
    s = dl.sweep("transactions.engine", isolation=["read_committed", "snapshot"], keys=20, reps=2, threads=1)
    assert s["lost_update"][1] == 0 < s["anomalies"][1]
    assert {"Lost updates", "Anomalies"} <= {ax.get_ylabel() for ax in s.plot().figure.axes}


def test_a_panel_has_only_its_own_faults():
    plans = {"calm": None, "crash": "kind=crash, node=0, at=1s, lasts=1s"}
    s = dl.sweep("consensus.raft", faults=plans, nodes=[3, 5, 7], duration=3, reps=1, threads=1)
    assert [len(ax.patches) for ax in s.plot(x="time", y="nodes_up").axes] == [0, 1]


def test_the_mean_of_one_point_can_be_a_level():
    queue = dl.sweep(ANALYTIC, arrival_rate=[50, 90], service_rate=100)
    level = queue.sel(arrival_rate=50).mean("latency_mean")
    axes = queue.plot(y="latency_mean", levels={"at half load": level}).axes
    assert np.allclose(axes.lines[-1].get_ydata(), 1000 / (100 - 50))

"""The plot and the text of a sweep when nobody names a column; ticks and names of axes."""

import numpy as np
import pytest
from matplotlib.figure import Figure

import distlab as dl
from distlab._base import style, units
from distlab._outputs.main_columns import default_column

STATION = "queueing.station"


def ticks(picture, axis):
    picture.png()
    axis = getattr(picture.axes, axis)
    low, high = axis.get_view_interval()
    return [tick.label1.get_text() for tick in axis.get_major_ticks() if low <= tick.get_loc() <= high]


def test_the_headline_is_drawn_where_the_axis_moves_it():
    s = dl.sweep("quorum.probabilistic_staleness", t=[0, 0.01, 0.05], trials=5000, reps=2)
    ax = s.plot().axes
    assert ax.get_ylabel() == units.column_label(units.in_percent(s.column(s.model.headline[1])))
    assert np.ptp(ax.lines[0].get_ydata()) > 0
    assert ax.get_xlabel() == "Time from write to read (ms)"
    assert s.main_column == s.model.main_column != s.model.headline[1]


def test_another_metric_is_drawn_where_it_does_not():
    s = dl.sweep(STATION, deadline=[0.01, 0.05, 0.2], jobs=2000, reps=3)
    picture = s.plot()
    assert np.ptp(s.mean("latency_p99")) == 0 and picture.axes.get_ylabel() == "Successful jobs (%)"
    assert "goodput" in str(s)


def test_what_restates_the_axis_is_passed_over():
    """With many servers nobody waits: the offered load and the throughput are the arrival rate."""
    s = dl.sweep(STATION, arrival_rate=[10, 20, 40], servers=64, jobs=20_000, reps=3)
    assert np.allclose(s.mean("throughput"), [10, 20, 40], rtol=0.05)
    choice = default_column(s, "arrival_rate")
    assert choice.name not in ("offered", "throughput", "goodput", "latency_p99")
    assert s.mean(choice.name)[2] > 2 * s.mean(choice.name)[0]


def test_a_noisy_latency_that_changes_by_a_factor_has_moved():
    pools = {"topology": "name=web, calls=db; name=db", "db.workers": [1, 2, 4]}
    s = dl.sweep("services.graph", **pools, jobs=500, reps=3)
    assert default_column(s, "db.workers").name.startswith("latency")


def test_noise_is_not_a_movement():
    """Independent runs of the same setting."""
    same = dl.axis("copy", [1, 2, 3, 4], lambda _: {"arrival_rate": 50})
    sweeps = [dl.sweep(STATION, same, jobs=1000, reps=10, crn=False, seed=seed) for seed in range(10)]
    assert all(default_column(s, "copy").idle for s in sweeps)
    picture = sweeps[0].plot()
    example = dl.queueing.station.example
    assert "copy moves no result beyond the noise" in " ".join(picture.axes.texts[-1].get_text().split())
    assert picture.clashes() == []
    assert example.replace(" ", "") in "".join(picture.axes.texts[-1].get_text().split())


def test_a_negligible_movement_is_none():
    ax = dl.sweep("queueing.analytic", arrival_rate=[70, 70.0001]).plot().axes
    assert "moves no result by 0.1 % or more" in " ".join(ax.texts[-1].get_text().split())


def test_the_picture_names_the_condition_that_never_held():
    with pytest.warns(dl.DistlabWarning, match="changed nothing"):
        s = dl.sweep("services.graph", max_attempts=[2, 3], jobs=200, reps=2)
    text = " ".join(s.plot().axes.texts[-1].get_text().split())
    assert "max_attempts moves no metric: it applies only if" in text


@pytest.mark.filterwarnings("error")
def test_a_named_column_is_drawn_without_comment():
    s = dl.sweep(STATION, deadline=[0.01, 0.05], jobs=200, reps=2)
    assert not s.plot(y="latency_p99", theory=False).axes.texts


def test_a_slight_movement_fills_the_axis():
    s = dl.sweep("queueing.analytic", arrival_rate=[50, 50.2, 50.4])
    assert s.plot().axes.get_ylim()[0] > 0 and s.plot(y="latency_mean").axes.get_ylim()[0] == 0


def test_units_fit_the_numbers_unless_the_axes_are_the_callers():
    s = dl.sweep("queueing.analytic", service_rate=[0.01, 0.005, 0.002], arrival_rate=1e-4)
    ax, own = s.plot(y="latency_mean").axes, s.plot(y="latency_mean", ax=Figure().add_subplot())
    assert (ax.get_ylabel(), own.get_ylabel()) == ("Mean latency (min)", "Mean latency (ms)")
    assert np.allclose(60_000 * ax.lines[0].get_ydata(), own.lines[0].get_ydata())
    assert units.fitting_display({"unit": "byte"}, 3e9) == "GB"
    assert units.fitting_display({"unit": "s", "display": "ms"}, 3e-6) == "us"


def test_all_ticks_of_an_axis_are_written_alike():
    s = dl.sweep("clocks.id_generator", rows=[1e4, 1e6, 1e8, 1e10], scheme="uuid4", ids=500, reps=2)
    shown = ticks(s.plot(y="pages_dirtied"), "xaxis")
    assert "10⁸" in shown and all(text.startswith("10") and not text.isascii() for text in shown)


@pytest.mark.parametrize(
    ("value", "view", "text"),
    [
        (2e8, (0, 1e9), "2×10⁸"), (1e9, (0, 1e9), "1×10⁹"), (0, (0, 1e9), "0"),
        (5e-5, (0, 3e-4), "0.00005"), (20_000, (0, 1e5), "20\u202f000"), (-3e8, (-1e9, 0), "−3×10⁸"),
        (0.99999925, (0.999999, 1), "0.99999925"), (0.1 + 0.2, (0, 1), "0.3"),
        (2.5e-7, (0, 1e-6), "2.5×10⁻⁷"),
    ],
)  # fmt: skip
def test_ticks(value, view, text):
    assert style.tick_text(value, *view) == text


def test_print_shows_the_numbers():
    s = dl.sweep("queueing.analytic", arrival_rate=[50, 90])
    title, head, first, second, note, assumed = str(s).split("\n")
    assert assumed == "Assumed: system=mm1, service_rate=100/s; explain() ranks the defaults"
    assert title == repr(s)[1:-1] and head.startswith("arrival_rate  latency_mean (ms)") and "frame()" in note
    assert first.split()[:2] == ["50/s", "20"] and second.split()[:2] == ["90/s", "100"]  # 1 / (100 - rate)
    assert "±" in str(dl.sweep(STATION, jobs=5000, reps=10))


def test_print_shows_the_parameters_of_a_design():
    s = dl.sweep("queueing.analytic", design=[{"arrival_rate": 50}, {"arrival_rate": 90}])
    assert str(s).split("\n")[3].split()[:3] == ["1", "90/s", "100"]
    s = dl.sweep(STATION, design=[{"capacity": None}, {"capacity": 5}], jobs=100, reps=2)
    assert [line.split()[1] for line in str(s).split("\n")[1:4]] == ["capacity", "off", "5"]


def test_print_of_a_large_sweep_is_short():
    s = dl.sweep("queueing.analytic", arrival_rate=np.linspace(1, 90, 2000), service_rate=[100, 200, 300])
    lines = str(s).split("\n")
    assert len(lines) == 20 and max(map(len, lines)) <= 100 and "16 of 6000 points" in lines[-2]
    assert lines[-3].split()[:2] == ["90/s", "300/s"]


@pytest.mark.parametrize(("count", "words"), [(5, 1), (2, 20), (7, 20), (12, 12)])
def test_no_name_leaves_the_figure(count, words):
    names = [" ".join([f"pool{k}"] * words) for k in range(count)]
    pools = dl.axis("pool", names, lambda name: {"servers": 1 + names.index(name)})
    picture = dl.sweep("queueing.analytic", pools, system="mmc", arrival_rate=[10, 50, 90]).plot(hue="pool")
    assert picture.clashes() == []
    entries = picture.axes.texts[:count]
    assert [" ".join(entry.get_text().split()) for entry in entries] == names


def test_a_legend_fits_beside_wide_ticks():
    assert eval(dl.replication.merkle_sync.example).clashes() == []


def test_a_collapse_is_drawn_on_a_linear_axis_and_a_growth_over_decades_is_not():
    slow = {"workers": 1, "service": "exponential(10ms)", "timeout": 0.1, "jobs": 3000, "warmup_fraction": 0}
    s = dl.sweep("services.graph", arrival_rate=[40, 220, 400], **slow, reps=2)
    assert 0 < 100 * s.mean("success_ratio").min() < s.mean("success_ratio").max()
    assert s.plot(y="success_ratio").axes.get_yscale() == "linear"
    assert s.plot(y="success_ratio", logy=True).axes.get_yscale() == "log"
    wide = dl.sweep(STATION, arrival_rate=[0.01, 0.5, 25], jobs=200, reps=2)
    assert wide.plot(y="throughput").axes.get_yscale() == "log"


def test_faults_and_constants_are_described():
    shop = {"topology": "name=web, calls=db; name=db", "jobs": 200, "reps": 2}
    plans = [None, "kind=crash, node=db, at=1s, lasts=1s", "kind=pause, node=random, rate=2, lasts=0.1"]
    s = dl.sweep("services.graph", faults=plans, **shop)
    shown = [" ".join(text.split()) for text in ticks(s.plot(y="goodput"), "xaxis")]
    assert shown == ["off", "crash db at 1 s", "pause a random node at 2/s"]
    assert s.coords["faults"].tolist() == ["off", "table 1", "table 2"]
    alike = dl.sweep("services.graph", faults=[plans[1], plans[1].replace("lasts=1s", "lasts=2s")], **shop)
    assert ticks(alike.plot(y="goodput"), "xaxis") == ["table 0", "table 1"]
    fixed = dl.sweep("services.graph", arrival_rate=[20, 40], faults=plans[1], service=0.002, **shop)
    note = fixed.plot(y="goodput").figure.get_supxlabel()
    assert "faults: crash db at 1 s" in note and "service time: 2 ms" in note

"""Plots over time, and the default picture of a run. The second witness is the table of each single run."""

import numpy as np
import pytest

import distlab as dl
from distlab._base import labels
from distlab._inputs.model import find
from distlab._outputs import summary
from distlab._plots import course, faults, marks, readings, terms
from distlab._plots.request import Request

GRAPH, STATION, RAFT = "services.graph", "queueing.station", "consensus.raft"
SLOW = "kind=slow, node=db, at=3s, lasts=2s, amount=4"
STORM = dl.preset("retry_storm", jobs=3600, faults=SLOW)


@pytest.fixture(scope="module")
def storm():
    return dl.run(STORM)


@pytest.fixture(scope="module")
def storms():
    return dl.sweep(STORM, retry_budget=["none", "throttle"], reps=3, threads=1)


def lines(result, y):
    return course.lines(result, y, Request())


def texts(ax):
    return [text.get_text().replace("\n", " ") for text in ax.texts]


def title(picture):
    return picture.figure.get_suptitle().replace("\n", " ")


@pytest.mark.parametrize("name", list(dl.models()))
def test_the_names_in_course_and_failures_exist(name):
    model = find(name)
    for word in (model._about.failures or "").split():
        assert word.removeprefix("1-") in model.columns
    assert bool(model._about.course) == bool(terms.series_of(model))
    for panel in terms.panels(model):
        parts = [column.split(".") for column in panel]
        assert len({terms.columns_of(model.outputs[output])[key].unit for output, key in parts}) == 1
    for word in (model._about.course or "").split():
        if "?" in word:
            assert word.partition("?")[2] in model.fields
            continue
        for parameter in filter(None, word.partition("@")[2].split("+")):
            assert (model.field(parameter).type, model.field(parameter).unit) == ("double", "s")


@pytest.mark.parametrize("name", list(dl.models()))
def test_the_timing_of_a_column_agrees_with_its_description(name):
    model = find(name)
    for time, *others in (model.outputs[output].columns for output in terms.series_of(model)):
        assert (time.timing == "start") == time.doc.startswith(("Start of", "Beginning of"))
        assert (time.timing == "change") == time.doc.startswith("Time of the change")
        for column in others:
            if time.timing != "start":
                assert column.timing is None
            elif "at the end" in column.doc or "at its end" in column.doc:
                assert column.timing == "end", column.name


def test_a_line_is_the_mean_of_the_runs(storms):
    each = np.array([storms.replay(1, rep).table("load")[:10] for rep in range(3)])
    line = lines(storms, "goodput")[1]
    assert line.at[:10] == pytest.approx(each["time"][0] + 0.5)
    assert line.mean[:10] == pytest.approx(each["goodput"].mean(axis=0))
    assert line.low[0] < line.mean[0] < line.high[0]
    share = lines(storms, "goodput / offered")[1]
    assert share.mean[:10] == pytest.approx(each["goodput"].mean(axis=0) / each["offered"].mean(axis=0))
    assert lines(storms, "goodput / arrival_rate")[1].high[0] == pytest.approx(line.high[0] / 300)


def test_services_have_lines_and_latencies_their_failures(storm):
    assert [one.name for one in lines(storm, "queue_length")] == ["web", "db"]
    (db,), rows = lines(storm, "db.queue_length"), storm.table("service_load")
    assert db.mean[:10].tolist() == rows["queue_length"][rows["service"] == 1][:10].tolist()
    assert db.at[0] == 1  # it is read at the end of the interval
    (p99,), rows = lines(storm, "latency_p99"), storm.table("load")[:10]
    np.testing.assert_allclose(p99.mean[:10], rows["latency_p99"])
    np.testing.assert_allclose(p99.failed[:10], 1 - rows["success_ratio"])


def test_the_end_of_the_arrivals_is_no_outage():
    sweep = dl.sweep(GRAPH, arrival_rate=50, jobs=700, reps=4, threads=1)
    assert lines(sweep, "goodput")[0].mean.min() > 35


def test_a_short_run_gets_shorter_intervals_unless_they_are_given():
    assert lines(dl.run(GRAPH, jobs=300), "goodput")[0].at.size > 15
    assert (
        lines(dl.run(GRAPH, jobs=300, interval=2, faults="kind=pause, node=0, at=1s, lasts=1ms"), "goodput")[
            0
        ].at.size
        <= 3
    )


def test_a_long_series_keeps_its_peak():
    run = dl.run(STATION, jobs=10_000, keep="series")
    (line,) = lines(run, "queue_length")
    assert line.at.size < 2000 and line.mean.max() == run.series["series"]["queue_length"].max()


def test_keep_changes_no_course_and_too_many_lines_repeat_no_run(monkeypatch):
    kept = dl.sweep(GRAPH, jobs=900, reps=2, keep="load", threads=1)
    many = dl.sweep(GRAPH, jobs=20, arrival_rate=range(1, 42), reps=1, threads=1)
    (one,), (other,) = lines(kept, "goodput"), lines(dl.sweep(GRAPH, jobs=900, reps=2, threads=1), "goodput")
    assert np.array_equal([one.at, one.mean], [other.at, other.mean])
    assert one.mean[0] == pytest.approx(kept.series["load"]["goodput"][:, 0].mean())
    monkeypatch.delattr(readings, "_repeat")
    with pytest.raises(ValueError, match="at most 40 lines, not 41"):
        many.plot(x="time")


def test_a_loaded_sweep_has_the_same_course(storms, tmp_path):
    storms.save(tmp_path / "storms.npz")
    loaded = dl.load(tmp_path / "storms.npz")
    np.testing.assert_equal(lines(loaded, "latency_p99")[1].mean, lines(storms, "latency_p99")[1].mean)


def test_only_shared_faults_are_shaded_as_everybodys(storm, storms):
    assert faults.of_results({"": storms}) == ([marks.FaultSpan("slow", 3, 5, "db")], [])
    both = dl.plot({"struck": storm, "calm": dl.run(STORM, faults=None)}, x="time", y="goodput")
    assert "db: slow (only struck)" in texts(both.axes)
    random = dl.sweep(RAFT, crash_rate=0.5, duration=3, reps=3, threads=1)
    assert faults.of_results({"": random}) == ([], ["faults that differ from run to run are not marked"])


def test_a_swept_crash_names_its_line_and_its_worst_run():
    sweep = dl.sweep(RAFT, leader_crash=[None, 1], election_timeout=0.5, duration=4, reps=3, threads=1)
    assert [span.name for span in faults.of_results({"": sweep})[0]] == ['leader crash (only the line "1 s")']
    (worst,) = (one for one in summary.worst(sweep) if one.column.name == "unavailability")
    runs = sweep.array["unavailability"][1]
    assert (worst.value, worst.extreme) == pytest.approx((runs.mean(), runs.max()))
    assert "at the worst point, leader_crash=1 s (" in worst.text(worst.column)


def test_the_name_of_a_fault_stays_at_its_band():
    from matplotlib.backends.backend_agg import FigureCanvasAgg
    from matplotlib.figure import Figure

    figure = FigureCanvasAgg(Figure(figsize=(4, 3))).figure
    ax = figure.subplots()
    ax.plot([0, 45, 46, 47, 120], [0, 0, 1, 0, 0])
    marks.mark_faults(ax, {"service: pause": (20, 30)})
    labels.settle(figure)
    box = ax.texts[0].get_window_extent().transformed(ax.transData.inverted())
    assert box.x0 < 30 and box.x1 > 20 and not [line for line in ax.lines if line.get_gid() == "tie"]


def test_faults_from_parameters_and_without_an_end():
    assert "leader crash" in texts(dl.run(RAFT, leader_crash=2, duration=3).plot().axes)
    ax = dl.run(STORM, faults="kind=crash, node=db, at=2s").plot().axes
    assert "db: crash" in texts(ax)
    assert ax.patches[0].get_window_extent().x1 == pytest.approx(ax.bbox.x1)


def test_the_own_faults_of_a_model_are_shaded_once():
    election = dl.run("consensus.leader_election", failure_time=20, outage=3)
    assert [span[:3] for span in election._fault_spans()] == [("crash", 20, 23)]
    split = {"nodes": 12, "crashes": 2, "partition": 5}
    both = dl.run("links.gossip_membership", **split)
    assert faults.of_results({"": both})[1] == ["faults that are not marked: partition"]
    gossip = dl.run("links.gossip_membership", simulate="membership", **split)._fault_spans()
    assert [span.name for span in gossip] == ["partition", "crash", "crash"]
    assert gossip[0].end - gossip[0].begin == pytest.approx(5)
    assert [span.due for span in dl.run(RAFT, duration=3, leader_crash=2)._fault_spans()] == [2]
    planned = dl.run(RAFT, duration=3, faults="kind=crash, node=1, at=2s")
    assert [span.begin for span in planned._fault_spans()] == [2]
    stream = dl.run("messaging.stream_processor", crash_rate=0.05)
    assert len(stream._fault_spans()) == stream["crashes"] > 0


def test_faults_without_times_are_named_in_the_footnote():
    figure = dl.run(STATION, jobs=1500, pause=0.1, pause_interval=3).plot().figure
    assert figure.axes[-1].get_xlabel() == "Time (s)"
    assert "faults that are not marked: pause" in " ".join(figure.get_supxlabel().split())


def test_a_column_keeps_its_colour_and_faults_are_the_first_setting(storm):
    calm = dl.run(GRAPH, jobs=100, arrival_rate=10, service=1e-6).plot(x="time")
    struck = storm.plot()
    apart, merged = (
        next(line for line in one.axes.lines if "goodput" in line.get_label().lower())
        for one in (struck, calm)
    )
    assert "\nand " in merged.get_label() and merged.get_color() == apart.get_color()
    for picture in (struck, storm.plot(x="time", y="latency_p99")):
        note = " ".join(picture.figure.get_supxlabel().split())
        assert note.startswith(f"{GRAPH} · faults: slow db") and "batch means" not in note


def test_a_collapse_is_drawn_over_time(storm):
    picture, fail = storm.plot(), f"{100 * (1 - storm.success_ratio):.0f} % of the requests fail"
    assert title(picture).startswith(fail) and "db: slow" in texts(picture.axes)
    assert picture.checked_png() == (dl.plot(storm).png(), [])
    for curve in (storm.plot("latency"), storm.plot(tail=True)):
        assert f"{fail}, and are not in this curve" in texts(curve.axes)


def test_a_growing_queue_does_not_look_healthy():
    with pytest.warns(dl.DistlabWarning, match="no steady state"):
        picture = dl.run(STATION, arrival_rate=150, jobs=1500).plot()
    waiting = picture.axes.lines[0].get_ydata()
    assert "keeps growing" in title(picture) and waiting[-1] > 0.9 * waiting.max()
    assert title(dl.run(STATION, jobs=1500).plot()) == "Distribution of latency in one run"


@pytest.mark.parametrize(
    ("options", "said"),
    [
        ({"x": "time", "y": "godput"}, "did you mean 'goodput'"),
        ({"x": "time", "y": "dbb.queue_length"}, "did you mean 'db'"),
        ({"what": "latency", "y": "goodput"}, "y= cannot be used"),
        ({"what": "latency", "levels": {"goal": 1}}, "levels= cannot be used"),
        ({"y": "goodput", "hue": "timeout"}, "hue= cannot be used"),
    ],
)
def test_nothing_is_ignored(storm, options, said):
    with pytest.raises(ValueError, match=said):
        storm.plot(**options)


class Echo(dl.Node):
    def on_echo(self, message):
        self.reply(message, "echo_ok", echo=message["echo"])


def test_a_cluster_over_time(tmp_path):
    cluster = dl.Cluster(
        [Echo] * 2, workload="echo", duration=3, faults="kind=crash, node=1, at=1s, lasts=1s"
    )
    run, sweep = cluster.run(), cluster.sweep(reps=2, threads=1)
    for picture in (run.plot(), sweep.plot(x="time"), sweep.plot(x="time", y="throughput")):
        assert f"{list(run.nodes)[1]}: crash" in texts(picture.axes)
    each = [sweep.replay(0, rep).table("series")["throughput"][0] for rep in range(2)]
    assert lines(sweep, "throughput")[0].mean[0] == pytest.approx(np.mean(each))
    sweep.save(tmp_path / "sweep.npz")
    with pytest.raises(ValueError, match="run them again with keep='series'"):
        dl.load(tmp_path / "sweep.npz").plot(x="time")
    run.save(tmp_path / "run.npz")
    assert "Fraction" in dl.load(tmp_path / "run.npz").plot().axes.get_ylabel()


def test_the_faults_of_a_run_are_simulated_once_for_all_its_plots(monkeypatch):
    run = dl.run(RAFT, duration=3, faults="kind=crash, node=0, at=1s, lasts=1s", keep="series")
    asked, find_faults = [], dl.Run._fault_spans
    monkeypatch.setattr(dl.Run, "_fault_spans", lambda one: asked.append(one) or find_faults(one))
    for _ in range(2):
        assert any("crash" in text.get_text() for text in run.plot("series").axes.texts)
    assert [span[:3] for span in faults.of_results({"": run})[0]] == [("crash", 1, 2)]
    assert len(asked) == 1

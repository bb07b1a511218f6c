"""Walks, guesses, tasks and pictures, without a browser; tests/notebooks/test_sample.py has the page."""

import math
import re
from collections import Counter
from xml.etree import ElementTree

import pytest

import distlab as dl
from distlab import plots
from distlab._base import fast
from distlab._studies.explore.live import Live
from distlab.cli.lessons import gathered
from distlab.lesson import Finding, Goal, OpenLesson, _panel, _sources, _store, classroom, walk

RAFT = "consensus.raft"
CURVES = {"flat": ("Flat", [1, 1, 1]), "up": ("Rising", [1, 2, 3])}
AXES = {"x": ("Load (1/s)", [1, 2, 3]), "y": "Wait (s)"}
KEY = {"right": "up", "replies": {"flat": "No.", "up": "Yes."}}
RESULT = {"measured": ([1, 2, 3], [1, 2.1, 2.9])}


@pytest.fixture(scope="module")
def run():
    return dl.run(RAFT, nodes=3, cold_start=True, duration=1, clients=0, warmup=0, heal_time=0, trace=True)


@pytest.fixture
def lesson(monkeypatch, tmp_path):
    monkeypatch.setenv("DISTLAB_PREDICTIONS", str(tmp_path / "guesses.json"))
    return OpenLesson("queues", 1)


def test_a_walk_that_no_click_can_harm_needs_no_core(run, monkeypatch):
    monkeypatch.setattr("distlab._stage.page.why_no_core", lambda _: "")
    assert "rerun" in walk(run).payload_for_page()
    assert "rerun" not in walk(run, look={"harms": []}).payload_for_page()
    with pytest.raises(TypeError, match="places must be a list"):
        walk(run, look={"places": {}})


def test_a_step_stands_where_the_trace_has_its_event(run):
    (step,) = walk(run, ("has state=leader", "{actor} <leads>.")).steps
    time, node = re.search(r"\[ *([\d.]+) ms\] server (\d) is leader", run.trace.text()).groups()
    assert step["time"] == pytest.approx(float(time) / 1000, abs=1e-6)
    assert (step["say"], step["html"]) == (f"S{node} <leads>.", f"S{node} &lt;leads&gt;.")


@pytest.mark.parametrize(
    ("cue", "said"),
    [("fault crash", "does not happen"), ("state=lead", "does not happen"), ("state=candidate", "not after")],
)
def test_a_step_that_does_not_happen_fails(run, cue, said):
    with pytest.raises(ValueError, match=said):
        walk(run, ("state=leader", "First."), (cue, "Second."))


@pytest.mark.filterwarnings("ignore::distlab.DistlabWarning")
def test_a_cue_matches_with_other_fields_between_its_words():
    event = walk(dl.show("queueing.flow_control_pipeline")).find("pull=0 to")
    assert event.text == "Stage 1 sends credit amount=1 pull=0 bytes=0 to Source"
    assert event.time == pytest.approx(0.591)


def test_the_error_names_the_cue_that_does_not_happen(run):
    with pytest.raises(ValueError, match="'flies' does not happen"):
        walk(run, ("state=leader", "First."), ("flies", "Second."))


def test_a_strip_has_each_step_and_the_names_of_arrows(run):
    steps = [("state=candidate", "First."), ("state=leader", "Second.")]
    made = walk(run, *steps, view="space-time", arrows={"vote request": "Ask({term})", "heartbeat": None})
    texts = set(ElementTree.fromstring(made.strip().svg).itertext())
    assert {"First.", "Second.", "Ask(1)"} <= texts and "heartbeat" not in texts


def test_no_place_is_favoured_by_the_shuffle():
    places = Counter(_panel.shuffled("abcd", name).index("c") for name in _sources.lessons())
    expected = places.total() / 4
    assert sum((count - expected) ** 2 / expected for count in places.values()) < 11.3  # chi-squared, 1 %
    assert _panel.shuffled("abcd", "L03.02") == _panel.shuffled("dcba", "L03.02")
    assert all(_panel.shuffled("ab", name, unlike=["a", "b"]) == ["b", "a"] for name in _sources.lessons())


@pytest.mark.parametrize(
    ("change", "said"),
    [
        ({}, []),
        ({"flat": ("Flat", [1, 1.8, 2.8])}, ["the options flat and up look alike"]),
        ({"up": ("Up to 3 s", [1, 2, 3])}, ["the option up reveals the number"]),
        ({"up": ("Rising", [1, 9, 20])}, ["the result lies closest to the curve flat, not to up"]),
    ],
)
def test_flaws_of_a_guess(lesson, change, said):
    guess = lesson.guess("How long?", curves=CURVES | change, number="The wait", at=3, **AXES, **KEY)
    dl.plot(RESULT, guess=guess)
    assert guess.measured == 2.9 and guess.flaws() == said


@pytest.mark.parametrize(
    ("how", "options", "ends"),
    [
        ({"curves": CURVES, **AXES, **KEY}, ["flat"], {}),
        (
            {"outcomes": {"flat": "Flat", "up": "Rising"}, "number": "Wait", "at": 3, **KEY},
            ["up"],
            {"low": 1, "high": 3},
        ),
        ({"order": {"flat": "Flat", "up": "Rising"}, "right": ["up", "flat"]}, ["up", "flat"], {}),
        ({"number": "Wait", "at": 3}, [], {"low": 1, "high": 3}),
    ],
)
def test_a_guess_is_saved_at_once_and_without_its_answer(lesson, how, options, ends):
    guess = lesson.guess("How long?", **how)
    with pytest.raises(ValueError, match="expected"):
        guess.commit("other", **ends)
    guess.commit(*options, **ends)
    (entry,) = _store.load()
    assert (entry["choice"], entry["right"], entry["truth"]) == (", ".join(options), "", None)
    dl.plot(RESULT, guess=guess)
    (entry,) = gathered([_store.place()])
    assert entry["inside"] == bool(ends)
    assert len(classroom([entry]).figure.axes) == bool(options) + bool(ends)


def test_a_goal_without_a_value_is_missed():
    assert [Goal("", value, at_most=2).ok for value in (2, 2.0001, math.nan)] == [True, False, False]
    assert Goal("", 2.0001, at_most=2).measured == "2.0001"
    assert not Finding(Goal("Safe", None)), "a search that has not ended proves nothing"


def test_mistakes_in_a_rule_are_verdicts(lesson):
    task = lesson.write_rule("rule", "Write.", grader=lambda rule: Finding(Goal("It doubles", rule(2) == 4)))

    def unwritten(x):
        raise NotImplementedError

    assert [task.answer(rule).ok for rule in (unwritten, abs, lambda x: 2 * x)] == [None, False, True]
    assert re.search(r"Line \d+ of your cell: ZeroDivisionError", repr(task.answer(lambda x: x / 0)))
    with pytest.raises(TypeError, match="without calling it"):
        task.answer(4)


def test_fast_mode_shortens_sweeps_but_not_judges(lesson, monkeypatch):
    def reps():
        return dl.sweep("queueing.station", jobs=2000, reps=6).reps

    monkeypatch.setenv("DISTLAB_FAST", "1")
    monkeypatch.setitem(fast.limits, "reps", 2)
    task = lesson.write_rule("rule", "Write.", grader=lambda _: Finding(Goal("Runs", reps(), at_least=6)))
    assert task.answer(abs).ok and reps() == 2


@pytest.mark.parametrize(
    "fault", [{"faults": "kind=crash, node=1, at=2s, lasts=1s"}, {"faults": "kind=crash, node=leader, at=2s"}]
)
def test_time_charts_mark_faults(fault):
    run = dl.run(RAFT, **fault, keep="series")
    in_ms = plots.lines(([0, 9000], [1, 1]), x="Time (ms)", faults=run)
    for picture, scale in ((run.plot("series"), 1), (in_ms, 1000)):
        assert [text.get_text() for text in picture.axes.texts] in ([f"server {k}: crash"] for k in range(5))
        assert picture.axes.lines[-1].get_xdata()[0] == pytest.approx(2 * scale, rel=0.03)


def test_lines_and_their_closed_form_are_named():
    def names(data):
        return [text.get_text() for text in plots.lines(data).axes.texts]

    queues = dl.sweep("queueing.station", arrival_rate=[10, 20], discipline=["fifo", "lifo"], reps=2)
    assert names((queues, "latency_mean"))[0] == "Queue discipline: FIFO"
    one = {"mean": (queues.sel(discipline="fifo"), "latency_mean"), "goal": ([10, 20], [1, 1])}
    assert names(one) == ["mean", "goal", "closed form (dashed)\nof mean"]


def test_measurements_follow_the_unit_of_their_line():
    etcd = dl.preset("etcd", clients=1, client_pace=1, leader_crash=20, stop_at_leader=True, duration=40)
    real = dl.measurements("etcd", "failover", "downtime", members=3, fault="kill")
    sweep = dl.sweep(etcd, election_timeout=[1, 5], reps=2)
    ax = plots.lines({"simulated": (sweep, "downtime_mean", lambda value: value / 1000)}, real=real).axes
    drawn = [y for line in ax.lines if line.get_marker() == "D" for y in line.get_ydata()]
    assert drawn == pytest.approx([row.real for row in real]) and "etcd" in ax.texts[-1].get_text()


@pytest.mark.may_warn("left_out")
def test_a_measurement_finds_its_line_if_the_model_has_another_name_for_its_setting():
    group = {"partitions": 12, "group_change": "join", "change_at": 1, "arrival_rate": 0.01, "reps": 2}
    sweep = dl.sweep(dl.preset("kafka"), **group, consumers=[3, 4], assignor=["range", "round_robin"])
    real = dl.measurements("kafka", "assignors", "join", partitions=12)
    ax = plots.lines((sweep, "partitions_moved"), along="consumers", real=real).axes
    drawn = [y for line in ax.lines if line.get_marker() == "D" for y in line.get_ydata()]
    assert drawn == pytest.approx([row.real for row in real])


def test_a_slider_figure_takes_the_wording_of_its_lesson():
    words = {"downtime_max": "Outage (s)", "loss": "Lost (%)", "election_timeout": "Timeout (s)"}
    varied = {"election_timeout": [0.2, 1], "loss": [0, 0.1], "leader_crash": 3, "y": "downtime_max"}
    live = Live(RAFT, **varied, wording=words, logy=True)
    ax, (slider,) = live.picture().axes, live.spec["sliders"]
    assert (ax.get_xlabel(), ax.get_ylabel(), ax.get_yscale()) == ("Timeout (s)", "Outage (s)", "log")
    assert ax.lines[0].get_xydata().T.tolist() == [[0.2, 1], live.sweep.mean("downtime_max").tolist()]
    assert (slider["label"], slider["positions"][1]["shown"].split()) == ("Lost", ["10", "%"])

"""Runs, sweeps, clusters and schedules on the stage, as Python sees them."""

import json
import re
import sys
import xml.etree.ElementTree as ET
from collections import Counter

import numpy as np
import pytest

import distlab as dl
from distlab import _core, exercises
from distlab._stage import design as designs
from distlab._stage import script
from distlab._stage.opening import chosen_repetition, worst_of
from distlab._stage.source import Request, Traced
from distlab.cli import main
from staging import Staged, example

RAFT = "consensus.raft"
HOSTILE = '</script><b id="x">{term}&'
TRACED = [name for name in dl.models().names if _core.trace_schema(name) and not name.startswith("lab.")]


def captions(scene):
    return [moment.caption for moment in scene.moments]


def test_every_simulated_model_has_a_scene_of_its_own():
    models = dl.models()
    built_in = [model.name for model in models if model.built_in]
    simulated = [n for n in built_in if not n.startswith(("check.", "lab.")) and not models[n].exact]
    assert len(simulated) >= 54 and [name for name in simulated if designs.load(name) is None] == []


def test_the_modules_of_the_player_share_no_top_level_name():
    paths = [*script.FOLDER.glob("*.js"), *script.FOLDER.parents[1].glob("lesson/panel/*.js")]
    texts = [path.read_text(encoding="utf-8") for path in paths]
    pattern = re.compile(r"^(?:export )?(?:async )?(?:const|function|class|let) (\w+)", re.MULTILINE)
    names = Counter(name for text in texts for name in pattern.findall(text))
    assert len(names) > 100 and [name for name, count in names.items() if count > 1] == []


def test_a_long_run_opens_shortly_before_its_first_fault_in_a_small_page(tmp_path):
    scene = dl.run(RAFT, duration=60, faults="kind=crash, node=leader, at=40s, lasts=1s").show()
    assert 35 < scene.window[0] < 40 and 41 < scene.window[1] < 60
    assert [moment.time for moment in scene.moments if moment.name == "harm"] == [40]
    scene.to_html(tmp_path / "a.html", live=False)
    assert (tmp_path / "a.html").stat().st_size < 300_000


@pytest.mark.former_defaults
def test_a_caption_counts_the_faults_that_begin_with_its_own():
    faults = "; ".join(f"kind=crash, node={node}, at=0.8s, lasts=0.5s" for node in (0, 1, 3))
    (harm,) = [moment for moment in dl.show(RAFT, faults=faults).moments if moment.time == 0.8]
    assert harm.caption.endswith(" 2 more faults begin at the same time.")


@pytest.mark.former_defaults
def test_a_window_begins_with_the_state_that_the_whole_run_has_there():
    given = {"duration": 3, "client_pace": 20, "crash_rate": 0.5}
    whole, part = Staged(RAFT, 3, given), Staged(RAFT, 3, given, (1.7, 2.2))
    for time in np.linspace(1.7, 2.2, 9).tolist():
        for server in range(5):
            for name in ("state", "term", "last", "status"):
                assert part.state(server, name, time) == whole.state(server, name, time)
            logs = [{k: e.term for k, e in one.held("log", server, time).items()} for one in (part, whole)]
            assert logs[0] == logs[1] != {}
    assert part.messages == [m for m in whole.messages if m.end >= 1.7 and m.time <= 2.2]


@pytest.mark.former_defaults
def test_the_messages_of_a_scene_are_those_of_the_trace():
    given = {"duration": 1, "heal_time": 0.3, "loss": 0.1, "duplicate": 0.1, "crash_rate": 1}
    staged = Staged(RAFT, 2, given)
    trace = staged.run(trace=True).trace
    ends = Counter(trace.array["time"][trace.chosen(kinds=["deliver", "drop"])].tolist())
    assert sum(ends.values()) == len(staged.messages) > 500
    assert sum(m.fate != "arrived" for m in staged.messages) <= len(trace.chosen(kinds="drop"))
    waited = (
        Counter(m.end for m in staged.messages) - ends
    )  # a busy node takes a message after it has arrived
    assert sum(waited.values()) < len(staged.messages) / 4
    told = Traced(RAFT, trace.array, trace.schema).record(Request((0, np.inf), 10**6, None)).recording
    assert sorted(told.tables["messages"]["end"].tolist()) == sorted(ends.elements())


@pytest.mark.parametrize(
    ("window", "error", "words"),
    [
        (3, TypeError, "must be .begin, end."),
        ((2, 1), ValueError, "end after that"),
        ((-1, 1), ValueError, "0 s or later"),
        ((0, float("nan")), ValueError, "end after that"),
        (("1 apple", 2), KeyError, "window.*apple"),
        ((100, 200), ValueError, "nothing is recorded after"),
    ],
)
def test_a_wrong_window_is_refused(window, error, words):
    with pytest.raises(error, match=words):
        dl.run(RAFT, duration=1).show(window)


def test_a_window_after_the_last_event_of_an_idle_run_gives_way_to_its_start():
    idle = dl.run("replication.multi_region", client_rate=0.01, outage=0, warmup=0, duration=0.4, seed=1)
    with pytest.warns(dl.DistlabWarning, match="nothing happens after"):
        assert idle.show((0.3, 0.4)).window == idle.show().window


def test_a_window_with_too_many_records_is_thinned():
    recording = dl.run("services.graph", jobs=150_000).show((0, None))._take.recording
    assert recording.is_thinned and recording.end == recording.last and recording.rows <= 400_000


def test_a_window_with_too_many_faults_is_cut_with_a_warning():
    run = dl.run("services.graph", jobs=1000, faults="kind=pause, node=0, rate=500, lasts=0.1ms")
    with pytest.warns(dl.DistlabWarning, match="the scene ends at"):
        run.show((0, None))


@pytest.mark.parametrize("name", ["queueing.analytic", "check.session"])
def test_a_model_without_time_says_why_it_has_no_scene(name):
    with pytest.raises(ValueError, match="has no scene"):
        dl.show(name)


@pytest.mark.parametrize("name", TRACED)
@pytest.mark.may_warn("unreached")
def test_a_trace_keeps_a_window_of_time(name):
    run = dl.run(name, **example(name), trace=(0, None))
    whole = run.trace.array
    begin, end = np.quantile(whole["time"], [0.3, 0.6]).tolist()
    again = run.replay(trace=(begin, end))
    part, start = again.trace.array, run.trace.names.code["start"]
    inside = whole[(whole["time"] >= begin) & (whole["time"] <= end) | (whole["type"] == start)]
    assert part.tolist() == inside.tolist() and 0 < len(part) < len(whole)
    assert again.array.tobytes() == run.array.tobytes()


@pytest.mark.former_defaults
def test_the_first_seconds_of_a_long_trace_can_be_kept():
    run = dl.run(RAFT)
    last, first = run.replay(trace=True).trace, run.replay(trace=(0, "3s")).trace
    assert len(last.chosen(0.001, 3)) == 0 and len(first.chosen(0.001, 3)) > 10_000
    whole = run.replay(trace=(0, None)).trace.array
    assert whole[-65_536:].tolist() == last.array[-65_536:].tolist()


def test_a_point_of_a_sweep_opens_its_median_or_worst_run():
    sweep = dl.sweep(RAFT, nodes=[3, 5], reps=5, duration=2, crash_rate=0.3, progress=False)
    values = sweep.array[1]
    for how, by, wanted in [
        ("median", "latency_p99", np.median),
        ("worst", "latency_p99", np.max),
        ("worst", "throughput", np.min),
    ]:
        scene = sweep.show({"nodes": 5}, how, by=by)
        assert scene._take.result[by] == wanted(values[by]) and by in scene._payload()["remark"]
    with pytest.raises(ValueError, match="median"):
        sweep.show(0, "best")


def test_the_worst_value_is_known_from_whole_words_or_refused():
    lowest = ["transfer_rate", "committed", "runway_mean", "errors_found", "availability", "hit_ratio"]
    highest = ["detection_time_mean", "drain_time", "unavailability", "failed_jobs", "commit_latency_p99"]
    assert [worst_of(name) for name in lowest + highest] == ["lowest"] * 6 + ["highest"] * 5
    with pytest.raises(ValueError, match='ask for "highest" or "lowest"'):
        dl.sweep("queueing.station", jobs=100, reps=2).show(0, "worst", by="utilisation")


def test_a_point_whose_runs_failed_gives_their_error():
    sweep = dl.sweep(RAFT, reps=2, budget={"steps": 10}, errors="mask")
    with pytest.raises(ValueError, match=r"has failed: .*steps"):
        sweep.show()


def test_the_example_follows_faults_that_the_user_puts_after_its_window():
    scene = dl.show(RAFT, duration=300, faults="kind=crash, node=leader, at=200s, lasts=1s")
    assert scene.window[0] < 200 < scene.window[1] and scene._payload()["question"] == f"A run of {RAFT}"


def test_a_large_table_stays_out_of_a_recorded_page(tmp_path):
    times = dl.table({"time": np.cumsum(np.random.default_rng(1).exponential(0.02, 50_000))})
    scene = dl.run("queueing.station", arrival_times=times).show()
    assert scene._payload()["literals"]["arrival_times"] == "your_arrival_times"
    scene.to_html(tmp_path / "a.html", live=False)
    assert (tmp_path / "a.html").stat().st_size < 300_000


def test_an_old_caption_says_its_time(tmp_path):
    scene = dl.run(RAFT, nodes=3, client_pace=5).show((0, 5))
    assert "Earlier, at" in scene.still(4.9).svg and "Earlier" not in scene.still(scene.moments[1]).svg
    assert scene.still(".9s").svg == scene.still(0.9).svg
    with pytest.raises(ValueError, match="writes SVG"):
        scene.to_html(tmp_path / "a.svg")


def test_repetitions_without_a_value_are_passed_over():
    assert chosen_repetition(np.array([np.nan, 3, 1, 2]), "unavailability", "worst")[0] == 1
    with pytest.raises(ValueError, match="no repetition"):
        chosen_repetition(np.array([np.nan]), "latency_mean", "median")


def test_a_counterexample_has_a_caption_for_each_step_and_ends_with_two_leaders():
    found = dl.search_schedules(RAFT, bug="vote_not_persisted")
    scene = found.show()
    assert len(scene.moments) == len(found.steps) + 1 and "election safety" in captions(scene)[-1]
    drawn = json.loads(scene._stills.call("drawn", scene.window[1]))
    assert [actor["badge"] for actor in drawn["actors"] if actor["label"] == "leader"] == ["term 1"] * 2
    assert len(drawn["items"]) == 2 and drawn["messages"]
    assert captions(scene)[0] == "The election timer of S2 fires"
    assert captions(scene)[1].startswith("S1 gets vote request from S2 (term 1")


@pytest.mark.parametrize("name", [RAFT, "consensus.paxos", "replication.multi_region"])
def test_the_scene_of_a_search_reads_the_values_of_its_clients(name):
    bug = {RAFT: "vote_not_persisted", "consensus.paxos": "adopt_own_value"}.get(name)
    scene = dl.search_schedules(name, bug=bug or "failover_without_fencing").show()
    assert json.loads(scene._stills.call("drawn", scene.window[1]))["problems"] == []
    assert "An invariant is violated" in captions(scene)[-1]


@pytest.mark.parametrize(
    ("name", "given"),
    [("consensus.paxos", {"phase1_quorum": 1}), ("philosophers", {"bug": "polite", "liveness": True})],
)
def test_a_search_shows_steps_and_no_times(name, given):
    found = dl.search_schedules(name, **given)
    scene = found.show()
    for text in (found.trace.text(), repr(found.trace), repr(scene), scene.still(scene.moments[-2]).svg):
        assert f"step {len(found.steps)}" in text and not re.search(r"\d\sm?s\b", text)


def test_schedules_in_words_and_of_nodes_in_python_play_too():
    found = dl.search_schedules("philosophers", processes=2, bug="polite", liveness=True)
    assert captions(found.show())[:-1] == found.steps
    drawn = json.loads(found.show()._stills.call("drawn", 0.001))
    assert "takes the left fork" in [actor["label"] for actor in drawn["actors"]]
    with pytest.warns(dl.DistlabWarning, match="ignores"):
        found = dl.search_schedules(
            exercises.cluster(exercises.broadcast.CASES[2]), **exercises.broadcast.SCOPE
        )
    assert captions(found.show())[:-1] == found.steps and found.why in captions(found.show())[-1]
    with pytest.raises(ValueError, match="no schedule fails"):
        dl.search_schedules("philosophers", processes=2).show()


class Talker(dl.Node):
    def on_start(self):
        self.note(HOSTILE)
        self.send(self.peers[0], HOSTILE)

    def on_message(self, message):
        pass


def test_a_cluster_plays_and_a_click_keeps_its_past():
    run = exercises.cluster(exercises.raft.CASES[0], duration=1).run(trace=True)
    scene = run.show()
    assert any(re.fullmatch(r"n\d is now leader\.", caption) for caption in captions(scene))
    sent = scene._take.recording.tables["messages"]["time"]
    assert 0 <= len(run.trace.chosen(kinds=["send", "duplicate"])) - len(sent) < 10
    changes = {"faults": "kind=crash, node=0, at=0.7, lasts=0.2, by_hand=true"}
    again = scene._record(scene.window, 10**6, changes).recording.tables["messages"]["time"]
    assert again[again < 0.7].tolist() == sent[sent < 0.7].tolist() and again.tolist() != sent.tolist()


@pytest.mark.parametrize("words", ["request dropped", "reply was stale", "timer x", "broken", "\x1b[31mred"])
def test_any_note_becomes_a_caption(words):
    class Reporter(dl.Node):
        def on_start(self):
            self.note(words)

    scene = dl.Cluster([Reporter], duration=1).run().show()
    assert f"notes: {words}" in captions(scene)[0].replace("\u2060", "")
    ET.fromstring(scene.still(scene.moments[0]).svg)


def test_a_users_text_stays_text(tmp_path):
    graph = dl.run("services.graph", topology=dl.table([{"name": "a-b_c"}]), jobs=50).show()
    assert ">a-b_c<" in graph.still(graph.window[1]).svg
    scene = dl.Cluster(nodes=[Talker] * 2, duration=0.1).run().show()
    assert any(HOSTILE in caption for caption in captions(scene))
    texts = "".join(ET.fromstring(scene.strip().svg).itertext())
    assert HOSTILE in texts.replace("\u2060", "")
    with open(scene.to_html(tmp_path / "a.html"), encoding="utf-8") as page:
        assert '<b id="x">' not in page.read() + scene._repr_html_()


def test_stills_are_whole_files_at_times_and_named_moments(tmp_path):
    scene = dl.show(RAFT)
    still = scene.still("harm")
    assert still.svg == scene.still("800ms").svg != scene.still("harm", dark=True).svg
    assert "var(" not in still.svg and "crashes" in still.caption
    assert ET.parse(scene.strip().save(tmp_path / "a.svg")).getroot().tag.endswith("svg")
    for wrong, error in [(9, ValueError), ("harn", KeyError), (None, TypeError)]:
        with pytest.raises(error):
            scene.still(wrong)
    with pytest.raises(ValueError, match=r"\.svg"):
        still.save(tmp_path / "a.png")


@pytest.mark.desktop
def test_without_the_engine_a_page_is_still_written(monkeypatch, tmp_path):
    monkeypatch.setitem(sys.modules, "quickjs", None)
    scene = dl.show(RAFT)
    assert scene.to_html(tmp_path / "a.html")
    with pytest.raises(ImportError, match=r"distlab\[notebooks\]"):
        scene.strip()


def test_the_example_names_what_was_slowed_and_refuses_only_the_users_settings():
    assert "delay is about 6 ms instead of about 0.5 ms" in dl.show(RAFT)._payload()["slowed"]
    assert not any(note.startswith("delay") for note in dl.show(RAFT, delay="1ms")._payload()["slowed"])
    with pytest.raises(ValueError, match="^consensus.raft: lease_margin has no effect: [^;]*; change"):
        dl.show(RAFT, read_mode="local", lease_margin=0.2)


def test_the_command_writes_a_page_or_a_strip(tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    assert main(["show", RAFT, "nodes=3"]) == 0
    assert main(["show", RAFT, "--defaults", "--window", "0,300ms", "--out", "a.svg"]) == 0
    assert sorted(path.name for path in tmp_path.iterdir()) == ["a.svg", f"{RAFT}.html"]
    for words in (["--out", "a.png"], ["--window", "3"], ["nodez=3"], ["--out", "no/a.html"]):
        capsys.readouterr()
        assert main(["show", RAFT, *words]) == 2 and len(capsys.readouterr().err.splitlines()) == 1


@pytest.mark.parametrize(
    ("model", "given", "refused"),
    [
        ("observability.trace_pipeline", {"jobs": 5}, ["crash", "pause", "slow", "isolate"]),
        ("services.load_balancer", {"duration": 1, "warmup": 0}, []),
        (RAFT, {"duration": 2, "faults": "kind=crash, node=1, at=1"}, []),
    ],
)
def test_a_scene_offers_only_the_harms_that_its_run_takes(model, given, refused):
    scene = dl.run(model, **given).show()
    harms = designs.load(model)["harms"]
    assert [name for name in harms if name not in scene._payload()["design"]["harms"]] == refused
    for name in refused:
        with pytest.raises(ValueError, match="faults"):
            scene._answer({"faults": f"{harms[name]}, node=0, at=0.01, lasts=1"}, scene.window)


def test_a_scene_offers_no_fault_that_would_have_no_effect():
    idle, busy = (dl.run("queueing.fanout_latency", fanout=2, jobs=4, utilisation=u).show() for u in (0, 0.1))
    assert not idle._payload()["design"]["harms"]
    assert "crash" in busy._payload()["design"]["harms"]


@pytest.mark.parametrize(
    ("model", "settings"),
    [
        (dl.preset("retry_storm"), {"jobs": 600}),
        (dl.preset("thundering_herd"), {"jobs": 600, "crowd": 300}),
        (dl.preset("etcd"), {"duration": 3}),
        ("services.graph", {"topology": "name=web, calls=db; name=db", "jobs": 200}),
    ],
)
@pytest.mark.may_warn("left_out", "unsettled")
def test_a_preset_or_a_topology_gets_nothing_from_the_example(model, settings):
    assert dl.show(model, **settings)._payload() == dl.run(model, **settings).show()._payload()

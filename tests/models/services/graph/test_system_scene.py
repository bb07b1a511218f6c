"""The scene of a system and the scenes of its components, against the run's metrics and tables."""

import json
import math
import os
import re
from collections import Counter

import pytest

import distlab as dl
from distlab._inputs.system_presets import SYSTEMS
from distlab._stage import design as designs
from distlab._stage.source import Request, model_run
from staging import Staged, with_rows

GRAPH = "services.graph"
RAFT = {
    "topology": "name=api, calls=db, service=1ms; name=db, model=consensus.raft(nodes=3), timeout=100ms",
    "faults": "kind=crash, node=db.leader, at=1s, lasts=1s",
    "arrival_rate": 60, "jobs": 240, "keys": 5, "read_fraction": 0.3, "warmup_fraction": 0,
    "timeout": "1s", "max_attempts": 3,
}  # fmt: skip
STORES = (
    "consensus.raft",
    "consensus.paxos",
    "replication.leader_follower_store",
    "replication.leaderless_quorum_kv",
)
MODELS = [model.name for model in dl.models() if model.built_in and model.adapter]


def system(model):
    """A small system around one component, which calls a plain service if it can."""
    calls = "" if model in STORES else ", calls=last; name=last, service=2ms"
    topology = f"name=api, calls=db, service=1ms; name=db, model={model}, timeout=300ms{calls}"
    return {"topology": topology, "arrival_rate": 40, "jobs": 120, "keys": 8, "warmup_fraction": 0}


def inside(params, name="db"):
    return Staged(GRAPH, 1, params | {"component_tables": f"{name}.scene"})


def before(staged, time):
    """All that a scene shows before a time, without the ends that come later."""
    tables = ("faults", "links", "states", "samples", "events", "messages", "items")
    rows = [(table, row) for table in tables for row in getattr(staged, table) if row.time < time]
    later = {"end": None, "fate": None}
    return Counter((t, repr(vars(r) | (later if getattr(r, "end", 0) >= time else {}))) for t, r in rows)


def problems(scene):
    return json.loads(scene._stills.call("drawn", scene.window[0]))["problems"]


@pytest.mark.parametrize("model", MODELS)
def test_each_component_is_drawn_and_opens_in_the_same_run(model):
    params = system(model)
    run = dl.run(GRAPH, seed=1, **params)
    plain = {column: value for column, value in run.metrics.items() if math.isfinite(value)}
    for staged in (Staged(GRAPH, 1, params), inside(params)):
        assert {c: v for c, v in staged.take.result.items() if v is not None} == plain
    assert {actor.kind for actor in staged.actors} <= set(designs.load(model)["roles"])
    scene = run.show()
    assert scene.components == ["db"] and model in designs.load(GRAPH)["roles"]["component"]["holds"]
    for shown in (scene, scene.component("db")):
        assert problems(shown) == [] and shown.window == scene.window
        for narrow in (False, True):
            svg = shown.still(1.5, narrow=narrow).svg
            assert not re.search(r"NaN|undefined|Infinity|\{[a-z]", svg[svg.index("</style>") :])


@pytest.mark.parametrize("model", MODELS)
def test_a_click_does_what_it_says_and_leaves_the_past_alone(model):
    params = system(model) | {"max_attempts": 3}
    calm = [Staged(GRAPH, 1, params), inside(params)]
    planned = Staged(GRAPH, 1, with_rows(params, "kind=repair, node=1, at=0"))
    (component,) = [actor for actor in planned.actors if actor.kind == "component"]
    own_nodes = range(component.first, component.first + component.nodes)
    node = max(actor.node for actor in calm[1].actors if actor.node in own_nodes)
    clicks = [(row, "1") for row in designs.load(GRAPH)["harms"].values()]
    clicks += [(row, f"db.{node}") for harm, row in designs.load(model)["harms"].items() if harm != "cut"]
    for row, whom in clicks:
        fault = f"{row}, node={whom}, at=1, lasts=1, by_hand=true"
        changed = with_rows(params, fault, "kind=repair, node=1, at=1.5, by_hand=true")
        whole, own = Staged(GRAPH, 1, changed), inside(changed)
        assert [before(whole, 1), before(own, 1)] == [before(one, 1) for one in calm], fault
        if row == "kind=crash" and whom == "1":
            assert [f.member for f in whole.faults] == list(own_nodes)
        assert {(f.node, f.time, f.end) for f in whole.faults} == {(1, 1, 1.5)}, fault
        assert [f.member for f in whole.faults if hasattr(f, "member")] == [f.node for f in own.faults], fault


def test_the_leader_and_the_faults_are_those_of_the_components_own_scene():
    whole, own = Staged(GRAPH, 1, RAFT), inside(RAFT)
    (actor,) = [actor.actor for actor in whole.actors if actor.kind == "component"]
    leaders = [(row.time, row.value) for row in whole.states if row.name == "leader" and row.actor == actor]
    (crash,) = own.faults
    elected = [(row.time, row.actor) for row in own.states if (row.name, row.value) == ("state", "leader")]
    assert leaders == [(0, crash.node), (1, -1), elected[-1]]
    captions = [moment.caption for moment in whole.scene.moments]
    assert f"The leader of db, node {crash.node}, crashes." in captions
    assert f"Node {elected[-1][1]} now leads db." in captions
    (drawn,) = [actor for actor in whole.drawn(1.5)["actors"] if actor["name"] == "db"]
    assert (drawn["status"], drawn["harm"]) == ("up", "1 of 3 down")


def test_a_crash_of_all_nodes_is_one_moment():
    staged = Staged(GRAPH, 1, RAFT | {"faults": "kind=crash, node=db, at=1s, lasts=1s"})
    assert [moment.caption for moment in staged.moments("harm")] == ["In db, 3 of 3 nodes crash at once."]
    assert [actor["harm"] for actor in staged.drawn(1.5)["actors"]] == ["", "", "3 of 3 down"]


def test_repeated_writes_are_those_of_the_metrics():
    slow = {"topology": RAFT["topology"].replace("100ms", "30ms, delay=exponential(10ms)"), "keys": 2}
    staged = Staged(GRAPH, 1, RAFT | slow)
    run, (actor,) = staged.run(), [actor.actor for actor in staged.actors if actor.kind == "component"]
    assert staged.state(actor, "repeated", math.inf) == run.effects_duplicated > 0
    assert staged.state(actor, "late", math.inf) == run.effects_out_of_order
    first = min(row.time for row in staged.states if row.name == "repeated" and row.value)
    assert [moment.time for moment in staged.moments("repeated")] == [first]
    assert f">{run.effects_duplicated:.0f} double write" in staged.scene.still(staged.end).svg


def test_the_backlog_is_what_was_acknowledged_and_has_not_arrived():
    params = system("messaging.queue") | {"faults": "kind=pause, node=last, at=0", "drain_time": 0}
    staged = Staged(GRAPH, 1, params)
    run, (actor,) = staged.run(), [actor.actor for actor in staged.actors if actor.kind == "component"]
    assert staged.state(actor, "backlog", math.inf) == run.effects_pending == run.acknowledged_writes == 120
    assert staged.moments("backlog") and "backlog of db" in staged.scene.still(2).svg


def test_the_recording_of_a_component_has_its_parameters_and_columns():
    source = model_run(dl.Model(GRAPH), 1, RAFT)
    recording = source.record(Request((1, 2), 10_000, None, component="db")).recording
    rows = zip(*(recording.tables["outcome"][c].tolist() for c in ("name", "value", "text")), strict=True)
    found = {recording.texts[int(n)]: v if t < 0 else recording.texts[int(t)] for n, v, t in rows}
    alone = model_run(dl.Model("consensus.raft"), 1, {"nodes": 3}).params()
    assert [found[f"param.{name}"] for name in ("nodes", "bug", "delay", "pre_vote")] == [
        3, "none", pytest.approx(alone["delay"]), str(alone["pre_vote"]).lower(),
    ]  # fmt: skip
    metrics = dl.run(GRAPH, seed=1, keep="components", **RAFT)
    assert found["result.downtime_max"] == metrics["db.downtime_max"] > 0


def test_a_long_run_fits_into_a_page_with_one_window_for_all(tmp_path):
    busy = {"arrival_rate": 300, "jobs": 9000, "faults": "kind=crash, node=db.leader, at=20s, lasts=1s"}
    scene = dl.run(GRAPH, **RAFT | busy).show()
    recording = scene._take.components["db"].recording
    assert scene.window[0] < 20 < scene.window[1] < 30 and (recording.begin, recording.end) == scene.window
    assert os.path.getsize(scene.to_html(tmp_path / "a.html", live=False)) < 500_000


def test_only_components_open():
    with pytest.raises(KeyError, match="db"):
        dl.run(GRAPH, **RAFT).show().component("api")
    with pytest.raises(ValueError, match="none to open"):
        dl.run(GRAPH, jobs=50).show().component("db")


def test_a_system_of_ones_own_gets_nothing_of_the_example():
    scene = dl.show(GRAPH, **RAFT)
    assert scene._take.recording.raw == dl.run(GRAPH, seed=1, **RAFT).show()._take.recording.raw


@pytest.mark.parametrize(
    ("preset", "words"),
    [
        ("leader_failover", "A new leader was elected, yet almost no request is answered"),
        ("cold_cache", "The fault is over, yet almost no request is answered"),
        ("lagging_replicas", "is not linearizable"),
    ],
)
def test_the_scene_of_a_preset_tells_its_failure(preset, words):
    scene = dl.show(dl.preset(preset))
    assert any(words in moment.caption for moment in scene.moments) and problems(scene) == []


@pytest.mark.parametrize(("scope", "caption"), [("service", "db crashes."), ("replica", "db.0 crashes.")])
def test_a_caption_names_all_that_a_fault_hits(scope, caption):
    topology = f"name=api, calls=db; name=db, replicas=3, fault_scope={scope}"
    run = dl.run(GRAPH, topology=topology, faults="kind=crash, node=1, at=1s", jobs=200, seed=1)
    assert caption in [moment.caption for moment in run.show().moments]


def test_an_effect_is_listed_when_the_component_applies_it():
    params = RAFT | {"read_fraction": 0, "arrival_rate": 10, "jobs": 20}
    applied = {}
    for row in inside(params).events:
        if row.kind == "apply write":
            applied.setdefault(row.index, row.time)
    listed = {row.since for row in Staged(GRAPH, 1, params).items if row.kind == "effect"}
    assert len(listed) >= 15 and listed <= set(applied.values())


@pytest.mark.parametrize("seed", range(5))
def test_the_listed_writes_are_those_that_the_metrics_count(seed):
    crashes = {"db.step_crash": 0.1, "consumer.crash_probability": 0.2, "jobs": 30, "warmup_fraction": 0}
    staged = Staged(GRAPH, seed, SYSTEMS["order_pipeline"] | crashes)
    run, number = staged.run(), {actor.name: actor.actor for actor in staged.actors[1:]}
    confirmed, shipped = (
        staged.held("writes", number[name], staged.end).values() for name in ("api", "store")
    )
    assert len(confirmed) == run["acknowledged_writes"]
    assert len({row.write for row in confirmed} - {row.write for row in shipped}) == run["effects_lost"]
    assert sum(row.again for row in shipped) == run["effects_duplicated"] > 0
    assert {row.write for row in staged.messages} == set(range(1, 31))
    assert problems(staged.scene) == []


@pytest.mark.parametrize(
    ("name", "process", "chance"),
    [
        ("db", "writer", {"db.step_crash": 0.1}),
        ("db", "relay", {"db.step_crash": 0.3, "db.pattern": "polling", "db.crashing": "relay"}),
        ("consumer", "consumer", {"consumer.crash_probability": 0.2}),
    ],
)
def test_crashes_by_a_components_own_chance_are_drawn(name, process, chance):
    calm = {"db.step_crash": 0, "consumer.crash_probability": 0, "jobs": 30, "warmup_fraction": 0}
    staged = Staged(GRAPH, 1, SYSTEMS["order_pipeline"] | calm | chance)
    crashes = [row for row in staged.events if row.kind == "crashes"]
    (actor,) = [actor.actor for actor in staged.actors[1:] if actor.name == name]
    assert {(row.actor, row.process) for row in crashes} == {(actor, process)}
    assert name != "db" or len(crashes) == staged.run(keep="components")["db.crashes"]
    assert staged.state(actor, "crashes", math.inf) == len(crashes)
    assert f">{process} crashes<" in staged.scene.still(crashes[0].time).svg
    assert staged.moments("crash") and problems(staged.scene) == []


@pytest.mark.parametrize("node", ["db.writer", "db.relay", "consumer"])
def test_a_crash_of_the_fault_plan_is_not_told_twice(node):
    calm = {"db.step_crash": 0, "consumer.crash_probability": 0, "db.pattern": "polling", "jobs": 60}
    plan = {"faults": f"kind=crash, node={node}, at=1s, lasts=1s"}
    staged = Staged(GRAPH, 1, SYSTEMS["order_pipeline"] | calm | plan)
    assert staged.faults and not [row for row in staged.events if row.kind == "crashes"]


def test_the_consumers_that_swamp_a_store_are_named():
    staged = Staged(GRAPH, 1, SYSTEMS["scaling_consumers"] | {"jobs": 2500})
    assert "from 1 to" in staged.moments("scales")[0].caption
    assert staged.moments("scales")[0].time < staged.moments("swamped")[0].time

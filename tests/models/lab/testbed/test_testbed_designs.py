"""The ways to give designs and their settings to the test bed: in calls, files, studies and commands."""

import json
import pickle

import numpy as np
import pytest

import distlab as dl
from distlab._engine.replay import run_recipe
from distlab.cli import main

pytestmark = pytest.mark.may_warn(
    "event: ends before the leader is replaced", "left_out", "setting: model.retry_timeout"
)
BED = "lab.testbed"
RAFT = "consensus.raft"
PRIMARY = "replication.leader_follower_store"
TIMEOUT = "model.election_timeout"
SHORT = {"duration": 1, "warmup": 0.1, "arrival_rate": 100, "keys": 10}
TINY = SHORT | {"duration": 0.05, "warmup": 0, "timeout": 0.02, "connections": 2}
DEFAULT_TIMEOUT = dl.consensus.raft.fields["election_timeout"]["default"]


def sweep(*axes, **settings):
    return dl.sweep(BED, *axes, **SHORT | {"reps": 2} | settings)


def test_a_list_of_designs_gets_short_labels():
    chosen = dl.setup(PRIMARY, ack="all")
    result = sweep(model=[dl.consensus.raft, chosen, "etcd", dl.preset("etcd", election_timeout="2s")])
    first, second, third, fourth = result.coords["model"].tolist()
    assert (first, second, third) == ("raft", "leader_follower_store(ack=all)", "etcd")
    assert fourth.startswith("etcd(election_timeout=2")
    assert result.sel(model=RAFT)["failure_timeout"] == DEFAULT_TIMEOUT
    assert result.sel(model=chosen).picked == {"model": second}


@pytest.mark.parametrize(
    "design", ["etcd", dl.preset("etcd"), {"preset": "etcd"}, dl.setup(dl.preset("etcd"))]
)
def test_a_preset_is_one_design(design):
    assert dl.run(BED, model=design, **SHORT)["failure_timeout"] == 1
    assert sweep(model=design).dims == ()


def test_a_chosen_default_is_not_stretched_and_is_another_experiment(tmp_path):
    """A round trip takes 80 ms, so a timeout that nobody set lasts 400 ms."""
    chosen = dl.setup(RAFT, election_timeout=DEFAULT_TIMEOUT)
    assert chosen == "consensus.raft(election_timeout=0.15)"
    far = {"delay": "40ms", "checkpoint": tmp_path / "rows.db"}
    assert sweep(model=RAFT, **far)["failure_timeout"] == pytest.approx(0.4)
    first = sweep(model=chosen, **far)
    assert (first.reused, first["failure_timeout"]) == (0, DEFAULT_TIMEOUT)
    for same in (
        {"model": dl.setup(chosen)},
        {"model": pickle.loads(pickle.dumps(chosen))},
        {"model": {"name": RAFT, "election_timeout": DEFAULT_TIMEOUT}},
        {TIMEOUT: DEFAULT_TIMEOUT},
    ):
        assert sweep(**same, **far).reused == 2


def test_a_setting_of_the_design_equals_the_design_with_it():
    by_axis = sweep(**{TIMEOUT: ["200ms", "400ms"]})
    by_text = sweep(model=[f"{RAFT}(election_timeout={seconds})" for seconds in (0.2, 0.4)])
    assert by_axis["failure_timeout"].tolist() == by_axis.coords[TIMEOUT].tolist() == [0.2, 0.4]
    assert np.array_equal(by_axis.fingerprints, by_text.fingerprints)
    assert dl.grow(by_axis, **{TIMEOUT: [0.3]})["failure_timeout"].tolist() == [0.2, 0.3, 0.4]
    assert dl.run_setup(dl.setup(BED, **SHORT, **{TIMEOUT: 0.3}), "1")["failure_timeout"] == 0.3


def test_a_quorum_system_is_a_setting_of_the_design():
    systems = [dl.quorums("a*b + b*c + a*c"), dl.quorums("a + b + c")]
    result = sweep(model="replication.leaderless_quorum_kv", **{"model.quorum_system": systems})
    assert result["read_latency"][1] < result["read_latency"][0]


def test_a_setting_applies_to_the_designs_that_have_it(tmp_path):
    result = sweep(model=[RAFT, PRIMARY], **{TIMEOUT: [0.2, 0.4]})
    assert TIMEOUT not in [warning.subject for warning in result.warnings]
    assert result["failure_timeout"][0].tolist() == [0.2, 0.4]
    assert np.array_equal(*result.fingerprints[1])
    for part in (result, result.sel(model=PRIMARY)):
        part.save(tmp_path / "part.npz")
        for copy in (dl.load(tmp_path / "part.npz"), pickle.loads(pickle.dumps(part))):
            assert str(copy) == str(part)
            assert copy.replay(1, 1).fingerprint == part.fingerprints.flat[3]


def test_processes_and_recipes_repeat_the_runs():
    settings = {"model": ["etcd", RAFT], TIMEOUT: [0.7]}
    result = sweep(**settings)
    assert np.array_equal(
        sweep(**settings, executor="processes", threads=1).fingerprints, result.fingerprints
    )
    assert run_recipe(result.recipe(1, 1)).fingerprint == result.fingerprints[1, 0, 1]


@pytest.mark.parametrize(
    ("settings", "message"),
    [
        ({"election_timeout": 1}, "of the design consensus.raft.*model.election_timeout"),
        ({"model": [RAFT, PRIMARY], "ack": "all"}, "model.ack"),
        ({"model.election_timeot": 1}, "did you mean 'election_timeout'"),
        ({"model.ack": "all"}, "consensus.raft: parameter 'ack' is not known"),
        ({"model": "raft"}, "consensus.raft"),
        ({"model": dl.preset("etcd", election_timeout=["1s", "2s"])}, "sweep a list of designs"),
        ({"model": 3}, "the name of a store or preset"),
        ({"model": dl.Cluster([dl.Node] * 3, workload="echo")}, "requests of lin-kv"),
    ],
)
def test_mistakes_get_a_hint(settings, message):
    with pytest.raises((KeyError, TypeError, ValueError), match=message):
        sweep(**settings)


def test_other_ways_to_compare_stores_lead_here():
    with pytest.raises(TypeError, match=BED):
        dl.sweep([RAFT, PRIMARY])
    with pytest.raises(ValueError, match=BED):
        dl.compare(*(dl.run(store, duration=0.5, warmup=0) for store in (RAFT, PRIMARY)))
    assert dl.find("compare raft and paxos")[0].name == BED


def test_studies_vary_a_setting_of_the_design():
    """The column failure_timeout repeats the setting, so every answer is known."""
    span = {TIMEOUT: (0.2, 0.6)}
    solved = dl.solve(BED, vary=TIMEOUT, between=span[TIMEOUT], column="failure_timeout", target=0.3, **TINY)
    assert solved.value == pytest.approx(0.3, rel=0.02)
    best = dl.optimise(
        BED, vary={TIMEOUT: [0.2, 0.4, 0.6]}, cost=TIMEOUT, goals="failure_timeout > 0.3", **TINY
    )
    assert best.settings[TIMEOUT] == 0.4
    sample = dl.sample(BED, vary=span | {"model": [RAFT, dl.preset("etcd")]}, points=64, reps=1, **TINY)
    assert TIMEOUT in str(dl.failure_region(sample, "failure_timeout < 0.4"))
    effects = dl.sensitivity(BED, vary=span | {"zipf": (0, 1)}, column="failure_timeout", points=32, **TINY)
    assert str(effects).index(TIMEOUT) < str(effects).index("zipf")
    measured = {"read_fraction": [0.2, 0.5, 0.8], "failure_timeout": ["300ms"] * 3}
    assert dl.fit(BED, measured, vary=span, reps=8, **TINY).settings[TIMEOUT] == pytest.approx(0.3, rel=0.02)


def test_a_whatif_file_changes_the_design_and_its_settings(tmp_path):
    path = tmp_path / "bed.toml"
    path.write_text("""
        model = "lab.testbed"
        reps = 2
        [parameters]
        duration = 2
        arrival_rate = 100
        model.election_timeout = "300ms"
        [variants]
        patient = { model.election_timeout = "600ms" }
        etcd = { model = { preset = "etcd" } }
        primary = { model = "replication.leader_follower_store", "model.ack" = "all" }
    """)
    result = dl.whatif(path)
    assert [result.value("failure_timeout", label)[0] for label in ("base", "patient", "etcd")] == [
        0.3,
        0.6,
        1,
    ]
    assert "ack=all" in result.sweep.recipe(3)
    assert all(name in str(result) for name in ("lost", "stale_fraction", "is_linearizable"))


def test_a_preset_is_a_variant():
    result = dl.whatif({"model": BED, "parameters": SHORT}, {"model": dl.preset("etcd")}, reps=2)
    assert result.value("failure_timeout", "model=etcd")[0] == 1


def test_a_preset_warns_of_what_it_leaves_out_only_at_its_own_points():
    def list_points(**settings):
        result = sweep(model=[RAFT, "etcd"], **settings)
        return {warning.points for warning in result.warnings if warning.code == "left_out"}

    assert list_points() == set()
    assert list_points(faults="kind=isolate, node=0, at=0.5") == {(1,)}


def test_the_command_line_takes_designs_a_map_and_faults(capsys):
    command = [
        *f"sweep {BED} duration=3 arrival_rate=100 --reps 2".split(),
        f"model=etcd,{PRIMARY}(ack=async, read_routing=leader)",
        f"{TIMEOUT}=500ms",
        "links=from=east, to=west, delay=20ms; nodes=east|east|east, clients=east|west",
        "faults=kind=crash, node=2, at=2s",
    ]
    assert main(command) == 0
    table = capsys.readouterr().out
    assert all(text in table for text in ("etcd", "stale_fraction", "none, at most", "500 ms"))
    assert main([*command, "--columns", "west.latency_p50", "--format", "json"]) == 0
    for point in json.loads(capsys.readouterr().out)["points"]:
        assert 0.04 <= point["west.latency_p50"] < 0.045

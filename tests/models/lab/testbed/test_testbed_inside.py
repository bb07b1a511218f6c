"""The design's own metrics, tables and trace in the results of the test bed."""

import pickle

import numpy as np
import pytest

import distlab as dl
from distlab.exercises.primary_backup import PrimaryBackup
from distlab.exercises.raft import Raft

BED = "lab.testbed"
RAFT = "consensus.raft"
PAXOS = "consensus.paxos(protocol=multi)"
PRIMARY = "replication.leader_follower_store(failover_timeout=0.3, heartbeat_interval=0.05)"
QUORUM = "replication.leaderless_quorum_kv"
CRASH = {"arrival_rate": 100, "warmup": 0.2, "duration": 1.5, "faults": "kind=crash, node=0, at=0.5"}


@pytest.fixture(scope="module")
def designs():
    return dl.sweep(BED, model=[RAFT, PAXOS, QUORUM], reps=3, **CRASH)


def list_states(trace, name):
    """Return the events in which a node enters this state."""
    events = (trace[int(k)] for k in trace.chosen(kinds="state"))
    return [event for event in events if event["label"] == name]


@pytest.mark.parametrize("seed", [1, 2, 3])
def test_the_elections_of_raft_agree_with_its_trace(seed):
    faults = "kind=crash, node=leader, at=0.5, duration=0.4; kind=crash, node=leader, at=1.5"
    run = dl.run(BED, **CRASH | {"duration": 2.5, "faults": faults}, seed=seed, trace=True)
    elected = [event for event in list_states(run.trace, "leader") if event["time"] > 0]
    assert len(elected) >= 2
    assert run["model.leaders"] == len(list_states(run.trace, "leader"))
    assert run["model.terms"] >= 1 + len(elected)


@pytest.mark.parametrize("design", [RAFT, "etcd", PAXOS, PRIMARY, QUORUM])
def test_asking_does_not_change_the_run(design):
    plain = dl.run(BED, model=design, **CRASH)
    everything = plain.replay(keep=plain.model.outputs.names)
    assert len(everything.tables["model.trace"]) > 100
    assert everything.fingerprint == plain.fingerprint
    assert everything.array.tobytes() == plain.array.tobytes()


def test_a_column_is_undefined_for_the_designs_that_lack_it(designs):
    assert np.isnan(designs["model.campaigns"]).tolist() == [False, True, True]
    assert np.isnan(designs["model.leaders"]).tolist() == [False, False, True]
    assert np.isnan(designs["model.commit_latency_p99"]).tolist() == [False, True, True]
    singles = [designs.replay(0, rep)["model.commits"] for rep in range(3)]
    low, high = designs.ci("model.commits")[0]
    assert low < designs["model.commits"][0] == pytest.approx(np.mean(singles))
    assert high > np.mean(singles)
    assert designs.column("model.leaderless").label == "Time without a leader"


def test_an_unknown_column_lists_those_of_each_design(designs):
    with pytest.raises(KeyError, match=r"(?s)consensus.raft has .*campaigns.*quorum_kv has .*hints"):
        designs["model.failovers"]


def test_figures_of_the_stores_own_clients_are_withheld(designs):
    with pytest.raises(KeyError, match="measures this itself; use latency_p99"):
        designs["model.latency_p99"]
    with pytest.raises(KeyError, match="has no meaning on"):
        designs["model.read_your_writes"]
    run = designs.replay(2)
    assert np.isnan(run.component("model")["throughput"])
    names = set(run.table("components")["name"])
    assert "hints" in names
    assert not names & {"throughput", "stuck", "causal"}


def test_the_lag_of_an_asynchronous_follower_is_the_delay_of_its_link():
    free = {"processing": None, "node_bandwidth": None, "fsync": None, "delay": "7ms"}
    run = dl.run(BED, model="replication.leader_follower_store", arrival_rate=200, duration=2, **free)
    assert run["model.lag_mean"] == pytest.approx(0.007)


def test_a_table_is_kept_for_the_designs_that_have_it(tmp_path):
    sweep = dl.sweep(BED, model=[QUORUM, RAFT], keep=["model.servers", "components"], reps=2, **CRASH)
    rows = sweep.tables["model.servers"]
    assert set(rows["point"]) == {1}
    alone = sweep.replay(1, 1).tables["model.servers"]
    assert np.array_equal(rows[rows["rep"] == 1]["commit"], alone["commit"])
    sweep.save(tmp_path / "sweep.npz")
    for copy in (dl.load(tmp_path / "sweep.npz"), pickle.loads(pickle.dumps(sweep))):
        assert np.array_equal(copy.tables["model.servers"]["commit"], rows["commit"])
        assert np.array_equal(copy["model.campaigns"], sweep["model.campaigns"], equal_nan=True)


def test_tasks_and_parts_need_not_have_the_design_of_a_kept_table(tmp_path):
    keep = ["model.servers", "model.cluster"]
    whole = dl.sweep(BED, model=[QUORUM, RAFT], keep=keep, reps=2, **CRASH)
    stored = dl.sweep(BED, model=[QUORUM, RAFT], keep=keep, reps=2, checkpoint=tmp_path / "rows", **CRASH)
    for copy in (stored, dl.load(tmp_path / "rows")):
        assert np.array_equal(copy.tables["model.servers"]["last"], whole.tables["model.servers"]["last"])
    part = whole.sel(model=QUORUM)
    part.save(tmp_path / "part.npz")
    assert not dl.load(tmp_path / "part.npz").tables


def test_tables_of_one_name_with_other_columns_are_refused():
    with pytest.raises(ValueError, match=r"model\.series has other columns in consensus\.raft than in"):
        dl.sweep(BED, model=[RAFT, PAXOS], keep="model.series", **CRASH)


def test_a_saved_run_has_its_trace_without_idle_connections(tmp_path):
    run = dl.run(BED, arrival_rate=50, warmup=0, duration=0.3, trace=True)
    run.save(tmp_path / "run.npz")
    assert dl.load(tmp_path / "run.npz").trace.text() == run.trace.text()
    assert 4 <= len(run.trace.nodes) <= 7


def test_a_diagram_has_one_lane_for_many_connections_and_begins_with_its_window():
    trace = dl.run(BED, **CRASH, trace=(0.45, 0.9)).trace
    diagram = trace.diagram()
    assert diagram.trace.nodes == ("server 0", "server 1", "server 2", f"{len(trace.nodes) - 3} clients")
    sent = trace.array["id"][trace.chosen(kinds="send")]
    ended = trace.array["id"][trace.chosen(kinds=["deliver", "drop"])]
    sent_before_window = set(ended) - set(sent)
    assert diagram.shown == len(sent) + len(sent_before_window)
    assert 0.45 <= diagram.data()["start"] < 0.5


def test_a_service_keeps_its_lane_beside_that_of_the_connections():
    trace = dl.run(BED, model=PrimaryBackup, arrival_rate=40, warmup=0.2, duration=0.5, trace=True).trace
    drawn = trace.diagram().trace
    assert drawn.nodes == ("n0", "n1", "n2", f"{len(trace.nodes) - 4} clients", "lin-kv")
    sends = [rows[rows["type"] == trace.names.code["send"]] for rows in (trace.array, drawn.array)]
    assert np.sum(sends[0]["peer"] == len(trace.nodes) - 1) == np.sum(sends[1]["peer"] == 4) > 0


def test_a_class_of_nodes_has_a_trace_with_its_messages():
    load = {"arrival_rate": 40, "read_fraction": 0.5, "warmup": 0.5, "duration": 1}
    run = dl.run(BED, model=Raft, **load, trace=True, keep="history")
    writes = [operation for operation in run.history if operation.f == "write"]
    assert len(run.trace.chosen(kinds="write")) >= 2 * len(writes) > 0
    assert "n0" in run.trace.nodes


@pytest.mark.filterwarnings("ignore::distlab.DistlabWarning")
def test_a_staleness_that_trusts_the_clocks_is_withheld():
    slow_clock = dl.fault("clock_jump", node=1, at=0.2, amount=-2)
    load = {"arrival_rate": 400, "read_fraction": 0.5, "keys": 10, "warmup": 0.1, "duration": 1}
    run = dl.run(
        "lab.testbed", model="replication.leaderless_quorum_kv", faults=slow_clock, keep="components", **load
    )
    assert run.stale_fraction > 0.1
    assert "staleness" not in str(run.table("components").tolist())
    assert "divergent_fraction" in str(run.table("components").tolist())

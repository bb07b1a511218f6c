"""Elections, lag, fsyncs and resends over time, against calculations by hand and counts in the trace."""

import math
from typing import Any

import numpy as np
import pytest

import distlab as dl
from distlab.exercises.raft import Raft

BED = "lab.testbed"
PRIMARY = "replication.leader_follower_store"
LEADERLESS = "replication.leaderless_quorum_kv"
WITH_A_LOG = {
    "raft": "consensus.raft",
    "paxos": "consensus.paxos(protocol=multi)",
    "primary": f"{PRIMARY}(ack=majority, failover_timeout=300ms, heartbeat_interval=50ms)",
}
RATE = 1000
WRITES = {"arrival_rate": RATE, "read_fraction": 0, "warmup": 0.1, "duration": 1.5, "interval": 0.1}
COLUMNS = {
    "election_attempts", "leader_changes", "lag", "entries_per_fsync", "client_resends", "server_resends",
    "snapshots_sent",
}  # fmt: skip
JOINS = "time=0.55s, ask=add voter, node=3"

with_a_log = pytest.mark.parametrize("design", WITH_A_LOG.values(), ids=WITH_A_LOG)


def run_writes(design: Any, **settings: Any) -> dl.Run:
    return dl.run(BED, model=design, **({"keep": ["series", "replicas"]} | WRITES | settings))


def column(run: dl.Run, name: str) -> np.ndarray:
    return run.series_data(name)[1]


def column_of_machine(run: dl.Run, node: int, name: str) -> np.ndarray:
    """Return a machine's column of `replicas`. Row k is read at (k + 1) / 10 s."""
    rows = run.tables["replicas"]
    return rows[name][rows["node"] == node]


@pytest.mark.parametrize(
    ("design", "undefined"),
    [
        (WITH_A_LOG["raft"], set()),
        (WITH_A_LOG["paxos"], set()),
        (WITH_A_LOG["primary"], {"snapshots_sent"}),
        (LEADERLESS, COLUMNS - {"entries_per_fsync", "client_resends", "server_resends"}),
    ],
)
def test_a_quiet_run_has_no_events_and_leaves_undefined_what_a_design_lacks(design, undefined):
    run = run_writes(design, duration=0.4)
    assert {name for name in COLUMNS if np.isnan(column(run, name)).any()} == undefined
    for name in COLUMNS - undefined - {"lag", "entries_per_fsync"}:
        assert not column(run, name).any(), name


@pytest.mark.parametrize("design", [*WITH_A_LOG.values(), LEADERLESS])
@pytest.mark.parametrize("fsync", [0.001, 0.008])
def test_an_fsync_takes_the_writes_that_arrived_during_the_last_one(design, fsync):
    """If none has arrived, which has the probability exp(-rate x fsync), it takes the next write alone."""
    run = run_writes(design, fsync=fsync, processing=None, delay="0.1ms", duration=3, interval=3)
    expected = RATE * fsync + math.exp(-RATE * fsync)
    assert column(run, "entries_per_fsync")[0] == pytest.approx(expected, rel=3 / math.sqrt(3 * RATE))


def test_without_disks_there_are_no_entries_per_fsync():
    run = run_writes("consensus.raft", fsync=None, duration=0.3)
    assert np.isnan(column(run, "entries_per_fsync")).all()


@with_a_log
def test_a_crashed_follower_lags_by_the_writes_that_it_has_missed_and_hides_nobody(design):
    run = run_writes(design, faults=dl.fault("crash", node=2, at=0.3, lasts=0.55))
    missed = column(run, "offered")[3:8].sum() * 0.1
    lag = column_of_machine(run, 2, "lag")
    in_progress = 15  # the writes of a few round trips and fsyncs
    assert lag[7] == pytest.approx(missed, abs=in_progress)
    assert column(run, "lag")[7] < in_progress
    assert lag[-1] < in_progress


@with_a_log
def test_a_follower_that_holds_up_the_quorum_lags_by_what_its_link_has_not_carried(design):
    """Node 2 is down, so nobody applies what node 1 lacks. Its link carries at most 500 values a second."""
    slow_link = {"links": "from=0, to=1, bandwidth=1e6", "value_size": 2000, "duration": 0.3}
    run = run_writes(design, faults=dl.fault("crash", node=2, at=0), **slow_link)
    written = column(run, "offered")[:2].sum() * 0.1
    assert written - 500 * 0.2 <= column_of_machine(run, 1, "lag")[1] <= written
    assert column_of_machine(run, 0, "lag")[1] == 0
    assert column(run, "lag")[1] == column_of_machine(run, 1, "lag")[1]


def test_a_follower_that_is_slow_to_apply_lags_by_the_writes_of_its_delay():
    run = run_writes(f"{PRIMARY}(apply_delay=200ms)", duration=0.5)
    assert column(run, "lag")[-1] == pytest.approx(column(run, "offered")[-2:].sum() * 0.1, abs=15)


def test_hedges_agree_with_the_trace():
    """A coordinator has one of the two copies that it needs, so each fetch beyond one per read is a hedge."""
    design = f"{LEADERLESS}(r=2, w=2, coordinator=server, read_from_all=false, hedge_quantile=0.9)"
    run = run_writes(design, read_fraction=1, arrival_rate=300, trace=True)
    repeated = len(list_records(run, "send", "fetch")) - len(list_records(run, "deliver", "read"))
    assert column(run, "server_resends").sum() * 0.1 == pytest.approx(repeated)
    assert repeated > 0


def test_a_crashed_server_is_taken_for_down_until_it_returns():
    design = f"{LEADERLESS}(coordinator=server, replica_timeout=50ms)"
    crash = dl.fault("crash", node=2, at=0.3, lasts=0.4)
    run = run_writes(design, faults=crash, arrival_rate=200, keep=["series", "model.replicas"])
    times, suspected = (run.series["model.replicas"][name] for name in ("time", "suspected"))
    assert not suspected[(times < 0.3) | (times > 1.3)].any()
    assert set(suspected[(times > 0.45) & (times < 0.69)]) == {1}


@with_a_log
def test_a_crash_of_the_leader_shows_who_takes_over(design):
    run = run_writes(design, faults=dl.fault("crash", node=0, at=0.35))
    leads = np.array([column_of_machine(run, node, "leads") for node in range(3)])
    assert leads[:, 2].tolist() == [1, 0, 0]
    assert leads[:, 3].tolist() == [0, 0, 0]
    assert leads[1:, -1].sum() == column(run, "leader_changes")[-1] == 1
    assert column_of_machine(run, leads[:, -1].argmax(), "election_attempts")[-1] >= 1
    assert column(run, "client_resends").any()


def test_a_follower_that_is_cut_off_campaigns_once_per_timeout_in_vain():
    timers = "election_timeout=100ms, election_spread=1ms, heartbeat_interval=10ms"
    design = f"consensus.raft(pre_vote=true, {timers})"
    run = run_writes(design, faults=dl.fault("isolate", node=2, at=0.45, lasts=5))
    assert [column_of_machine(run, node, "election_attempts")[-1] for node in range(3)] == [0, 0, 10]
    assert column(run, "leader_changes")[-1] == 0


def list_records(run: dl.Run, kind: str, *labels: str) -> Any:
    """Return the rows of the trace with this type and one of these labels, up to the last interval's end."""
    rows = run.trace.frame()
    return rows[(rows["type"] == kind) & rows["label"].isin(labels) & (rows["time"] < WRITES["duration"])]


def test_elections_agree_with_the_trace():
    design = "consensus.raft(pre_vote=false, election_timeout=60ms, election_spread=1ms)"
    crashes = dl.fault("crash", node="leader", every=0.3, lasts=0.1)
    run = run_writes(design, arrival_rate=50, faults=crashes, trace=True)
    terms_asked_for = list_records(run, "send", "vote request").drop_duplicates(["node", "a"])
    terms_led = list_records(run, "state", "leader").drop_duplicates("a")
    assert column(run, "election_attempts")[-1] == len(terms_asked_for) > len(terms_led)
    assert column(run, "leader_changes")[-1] == len(terms_led) - 1 > 0


def test_the_resends_of_servers_agree_with_the_trace():
    """Without batches, a message of Multi-Paxos carries one entry."""
    run = run_writes("consensus.paxos(protocol=multi, batch_while_busy=false)", loss=0.05, trace=True)
    repeated = list_records(run, "send", "accept entry").duplicated(["peer", "a", "b"])
    assert column(run, "server_resends").sum() * 0.1 == pytest.approx(repeated.sum())
    assert repeated.any()


def test_the_resends_of_clients_agree_with_the_trace():
    """The leaderless store redirects nobody, so every further copy of a write is a resend."""
    run = run_writes(LEADERLESS, arrival_rate=200, faults=dl.fault("crash", node=0, at=0.3), trace=True)
    repeated = list_records(run, "send", "write").duplicated("a")
    assert column(run, "client_resends").sum() * 0.1 == pytest.approx(repeated.sum())
    assert repeated.any()


def test_a_follower_that_gets_snapshot_after_snapshot_is_visible_although_all_requests_succeed():
    """The log moves on during a transfer, so the follower needs the next snapshot too."""
    design = "consensus.raft(snapshot_every=64, log_capacity=256)"
    crash = dl.fault("crash", node=2, at=0.5, lasts=0.4)
    run = run_writes(design, faults=crash, value_size=2000, node_bandwidth=7e6, trace=True)
    indexes = set(list_records(run, "send", "snapshot")["b"])
    assert run.success_ratio == 1
    assert column_of_machine(run, 2, "snapshots_sent")[-1] == len(indexes) > 1
    assert column_of_machine(run, 2, "lag")[-1] > 256
    assert column_of_machine(run, 1, "snapshots_sent")[-1] == 0


def test_asking_for_a_column_of_the_series_as_a_metric_names_the_plot():
    with pytest.raises(KeyError, match="leader_changes is recorded over time"):
        dl.run(BED, warmup=0, duration=0.05)["leader_changes"]


def test_a_plot_names_the_designs_that_lack_a_column():
    designs = {"Raft": "consensus.raft", "quorums": LEADERLESS}
    figure = dl.sweep(BED, model=designs, warmup=0, duration=0.2).plot(x="time", y="lag").figure
    texts = [text.get_text() for text in figure.findobj(lambda artist: hasattr(artist, "get_text"))]
    assert "no value for quorums" in " ".join(" ".join(texts).split())


def test_a_plot_of_a_column_that_no_design_has_says_so():
    sweep = dl.sweep(BED, model=[LEADERLESS, f"{LEADERLESS}(w=3)"], warmup=0, duration=0.1, reps=1)
    assert "no value at any time" in sweep.plot(x="time", y="lag").axes.texts[-1].get_text()


@pytest.mark.parametrize("design", [{"name": "consensus.raft"}, {"preset": "etcd"}])
def test_a_member_that_joins_begins_with_the_whole_log_and_catches_up(design):
    slow_card = {"node_bandwidth": 8e6, "value_size": 2000, "duration": 2.5}
    run = run_writes(design | {"outsiders": 1, "changes": JOINS}, nodes=4, **slow_card)
    lag = column_of_machine(run, 3, "lag")
    assert np.isnan(lag[:5]).all()
    assert lag[5] > 0.4 * RATE
    assert lag[-1] < 30


def test_the_time_of_a_join_can_be_swept():
    changes = {"early": JOINS, "never": None}
    settings = WRITES | {"model.outsiders": 1, "model.changes": changes, "duration": 0.8, "keep": "replicas"}
    sweep = dl.sweep(BED, nodes=4, reps=1, **settings)
    lags = [column_of_machine(sweep.replay(point, keep="replicas"), 3, "lag")[-1] for point in range(2)]
    assert np.isnan(lags).tolist() == [False, True]


def test_clients_do_not_read_from_a_machine_that_has_not_joined():
    design = "consensus.raft(outsiders=1, read_mode=local)"
    run = run_writes(design, nodes=4, read_fraction=0.9, duration=0.5, interval=None, keep="machines")
    processor = run.tables["machines"]["processor"]
    assert processor[3] < 0.05 * processor[1]  # only its timers


def test_some_machine_must_be_a_member():
    with pytest.raises(ValueError, match="outsiders = 3 must be below nodes = 3"):
        run_writes("consensus.raft(outsiders=3)")


def test_a_class_of_nodes_shows_its_elections_by_its_states():
    crash = dl.fault("crash", node="leader", at=0.8)
    run = run_writes(Raft, faults=crash, arrival_rate=20, keys=5, warmup=0.5, duration=1.6)
    assert column(run, "leader_changes")[[6, -1]].tolist() == [1, 2]
    assert column(run, "election_attempts")[-1] >= 2
    assert np.isnan(column(run, "lag")).all()


@pytest.mark.parametrize("design", [*WITH_A_LOG.values(), LEADERLESS])
def test_watching_changes_no_result(design):
    settings = {"faults": dl.fault("crash", node=0, at=0.2, lasts=0.3), "duration": 1, "loss": 0.01}
    watched = run_writes(design, **settings)
    plain = dl.run(BED, model=design, **(WRITES | settings | {"interval": None}))
    for name in ["messages", "bytes", "latency_mean", "throughput"]:
        assert watched[name] == plain[name]


@pytest.mark.filterwarnings("ignore::distlab.DistlabWarning")
@pytest.mark.parametrize("ack_level", ["flushed", "applied"])
def test_a_stalled_replay_is_lag_even_if_the_leader_waits_for_it(ack_level):
    design = f"{PRIMARY}(ack=all, ack_level={ack_level}, stall_start=0.5, replay_lock=0.55)"
    run = run_writes(design, nodes=2, timeout=2)
    assert column_of_machine(run, 1, "lag")[9] == pytest.approx(0.5 * RATE, rel=0.15)


@pytest.mark.filterwarnings("ignore::distlab.DistlabWarning")
@pytest.mark.parametrize("node", [0, 2])
def test_a_crashed_server_of_the_primary_lacks_only_the_later_writes(node):
    crash = f"kind=crash, node={node}, time=2"
    design = dl.setup(WITH_A_LOG["primary"], sample_interval=0.1)
    run = run_writes(design, faults=crash, duration=3, keep=["components", "model.lag"])
    assert 0.5 * RATE < run["model.backlog_max"] < 1.1 * RATE
    assert 0.3 < run.tables["model.lag"]["lag"].max() < 1.01


@pytest.mark.filterwarnings("ignore::distlab.DistlabWarning")
def test_a_replaced_primary_lags_no_longer_than_it_was_away():
    crash = "kind=crash, node=0, time=2, duration=0.6"
    run = run_writes(WITH_A_LOG["primary"], faults=crash, duration=3, keep="components")
    assert 0.1 < run["model.lag_max"] < 0.6 + 0.05  # the leader finds it with the next heartbeat

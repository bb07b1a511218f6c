"""A store has the same defaults alone, in a graph and on the test bed."""

from typing import Any

import pytest

import distlab as dl

pytestmark = pytest.mark.tier("quick")

RAFT, PAXOS, PRIMARY = "consensus.raft", "consensus.paxos", "replication.leader_follower_store"
LEADERLESS = "replication.leaderless_quorum_kv"
STORES = (RAFT, PAXOS, LEADERLESS)
RATE = 2000  # writes a second: ten times as many as a disk of 5 ms has fsyncs
SLOW_DISKS = {"fsync": "5ms"}
WRITES = {"client_rate": RATE, "read_fraction": 0, "duration": 2, "heal_time": 0, "check_history": False}


def run_in_graph(store: str, **graph: Any) -> dl.Run:
    topology = {"db": {"model": store, "workers": 64}}
    return dl.run("services.graph", topology=topology, read_fraction=0, **graph)


@pytest.mark.parametrize("store", STORES)
def test_writes_share_fsyncs_alone(store: str) -> None:
    run = dl.run(store, **SLOW_DISKS, **WRITES)
    assert run["throughput"] == pytest.approx(RATE, rel=0.08)


@pytest.mark.parametrize("store", STORES)
def test_writes_share_fsyncs_in_a_graph(store: str) -> None:
    run = run_in_graph(dl.setup(store, **SLOW_DISKS), arrival_rate=RATE, duration=2)
    assert run["throughput"] == pytest.approx(RATE, rel=0.08)


@pytest.mark.may_warn("event", "overload")
def test_a_blocking_raft_commits_at_most_one_write_for_each_fsync() -> None:
    run = dl.run(dl.preset("blocking_raft"), **SLOW_DISKS, **WRITES | {"client_rate": 400})
    assert 0 < run["throughput"] <= 1 / 0.005


def test_followers_lag_only_by_the_delay() -> None:
    run = dl.run(PRIMARY, write_rate=RATE, delay="1ms", processing=None, fsync=0, duration=1, warmup=0.1)
    assert run["lag_mean"] == pytest.approx(0.001, rel=0.01)


def test_siblings_need_no_other_setting() -> None:
    assert dl.run(LEADERLESS, conflict="siblings", duration=2, heal_time=0)["success_ratio"] == 1


@pytest.mark.parametrize("limit", [{"log_capacity": 64}, {"snapshot_every": 40_000}])
def test_one_limit_of_rafts_log_decides_the_other(limit: dict[str, int]) -> None:
    run = dl.run(RAFT, **limit, read_fraction=0, duration=2, heal_time=0)
    assert run["success_ratio"] == 1 and (run["snapshots"] > 0) == ("log_capacity" in limit)


@pytest.mark.parametrize("own", [False, True])
def test_a_components_own_cold_start_wins(own: bool) -> None:
    """No election ends before election_timeout, and only a cold start needs one."""
    store = f"{RAFT}(election_timeout=1s, cold_start={str(own).lower()})"
    run = run_in_graph(store, cold_start=not own, arrival_rate=100, duration=2, warmup=0)
    assert (run["latency_max"] > 0.9) == own


@pytest.mark.parametrize("store", [*STORES, PRIMARY])
def test_the_test_bed_adds_no_other_default(store: str) -> None:
    assert not dl.run("lab.testbed", model=store, duration=0.1, warmup=0).design_defaults()


@pytest.mark.parametrize("delay", [0.0005, 0.08])
@pytest.mark.parametrize("store", [*STORES, PRIMARY])
def test_equal_settings_give_equal_latencies_in_every_host(store: str, delay: float) -> None:
    """The longer round trip exceeds the static timeouts of Raft and Paxos."""
    length = {"duration": 4, "warmup": 1}
    writes = {"arrival_rate": 50, **length}
    own_load = {"write_rate": 50, "reads": 0} if store == PRIMARY else {"client_rate": 50, "read_fraction": 0}
    alone = dl.run(store, delay=delay, heal_time=0, **own_load, **length)
    in_graph = run_in_graph(f"{store}(delay={delay})", **writes)
    on_bed = dl.run("lab.testbed", model=store, delay=delay, read_fraction=0, **writes)
    for run in (alone, in_graph):
        assert run["latency_p50"] == pytest.approx(on_bed["latency_p50"], rel=0.03)
        assert run["success_ratio"] == 1


@pytest.mark.may_warn("unsettled", "setting", "cut_short", "warmup")
@pytest.mark.parametrize(
    ("store", "settings", "expected"),
    [
        (RAFT, {"delay": 0.1}, {"election_timeout": 1, "retry_timeout": 0.5}),
        (RAFT, {"delay": 0.1, "election_timeout": 0.15}, {"election_timeout": 0.15}),
        (RAFT, {"cas_fraction": 0.5}, {"read_fraction": 0.45}),
        (RAFT, {"faults": "kind=crash, node=3, at=0.1"}, {"nodes": 5}),
        (LEADERLESS, {"faults": "kind=crash, node=5, at=0.1"}, {"nodes": 6}),
        (PAXOS, {"proposers": 3}, {"protocol": "single", "fsync": None}),
        (PAXOS, {"acceptors": 3, "lease": 1}, {"protocol": "multi", "nodes": None}),
        (PAXOS, {"phase1_quorum": 4, "phase2_quorum": 2}, {"nodes": 5}),
        (LEADERLESS, {"n": 5}, {"nodes": 5, "r": 3, "w": 3}),
        (LEADERLESS, {"failure_timeout": 5}, {"heartbeat_interval": 1}),
        (PRIMARY, {"client_delay": 0.002}, {"own_connections": False}),
        ("replication.multi_leader_store", {"clients": 9}, {"load": "closed"}),
        ("replication.multi_leader_store", {"clients": 9, "write_rate": 100}, {"load": "open"}),
    ],
)
def test_defaults_follow_the_chosen_settings(
    store: str, settings: dict[str, Any], expected: dict[str, Any]
) -> None:
    params = dl.run(store, **settings, duration=0.2, warmup=0, heal_time=0).params
    assert {name: params[name] for name in expected} == pytest.approx(expected)

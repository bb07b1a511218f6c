"""A store has the same defaults alone, in a graph and on the test bed."""

from typing import Any

import pytest

import distlab as dl

pytestmark = pytest.mark.tier("quick")

RAFT, PRIMARY = "consensus.raft", "replication.leader_follower_store"
LEADERLESS = "replication.leaderless_quorum_kv"
STORES: dict[str, dict[str, Any]] = {RAFT: {}, "consensus.paxos": {"protocol": "multi"}, LEADERLESS: {}}
RATE = 2000  # writes a second: ten times as many as a disk of 5 ms has fsyncs
SLOW_DISKS = {"nodes": 3, "fsync": "5ms"}
WRITES = {"client_rate": RATE, "read_fraction": 0, "duration": 2, "heal_time": 0, "check_history": False}


def run_in_graph(store: str, **graph: Any) -> dl.Run:
    topology = {"db": {"model": store, "workers": 64}}
    return dl.run("services.graph", topology=topology, read_fraction=0, **graph)


@pytest.mark.parametrize("store", STORES)
def test_writes_share_fsyncs_alone(store: str) -> None:
    run = dl.run(store, **STORES[store], **SLOW_DISKS, **WRITES)
    assert run["throughput"] == pytest.approx(RATE, rel=0.08)


@pytest.mark.parametrize("store", STORES)
def test_writes_share_fsyncs_in_a_graph(store: str) -> None:
    run = run_in_graph(dl.setup(store, **STORES[store], **SLOW_DISKS), arrival_rate=RATE, duration=2)
    assert run["throughput"] == pytest.approx(RATE, rel=0.08)


@pytest.mark.may_warn("event", "overload")
def test_a_blocking_raft_commits_at_most_one_write_for_each_fsync() -> None:
    run = dl.run(dl.preset("blocking_raft"), **SLOW_DISKS, **WRITES | {"client_rate": 400})
    assert 0 < run["throughput"] <= 1 / 0.005


def test_followers_lag_only_by_the_delay() -> None:
    run = dl.run(PRIMARY, write_rate=RATE, delay="1ms", duration=1, warmup=0.1)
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


@pytest.mark.parametrize(
    ("store", "derived"),
    [
        (RAFT, set()),
        ("consensus.paxos", {"protocol"}),
        (LEADERLESS, {"failure_timeout", "heartbeat_interval"}),
        (PRIMARY, {"own_connections", "retry_timeout", "retry_delay"}),
    ],
)
def test_the_test_bed_adds_no_other_default(store: str, derived: set[str]) -> None:
    run = dl.run("lab.testbed", model=store, duration=0.1, warmup=0)
    assert set(run.design_defaults()) <= derived

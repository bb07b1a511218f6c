"""Raft as a service of a graph."""

from typing import Any

import numpy as np
import pytest

import distlab as dl
import stores
from former_defaults import FORMER_COMPONENT

RAFT = "consensus.raft"
THREE = {"nodes": 3}
CRASH = "kind=crash, node=db.leader, time=3s, duration=2s"
pytestmark = stores.NO_OTHER_WARNING


def run(own: dict[str, Any] | None = None, **graph: Any) -> dl.Run:
    return stores.run(RAFT, THREE | (own or {}), **graph)


@pytest.mark.parametrize("own", [{}, {"endpoint": "any"}, {"read_mode": "lease"}])
def test_it_agrees_with_raft_alone(own: dict[str, Any]) -> None:
    inside = [run(own, arrival_rate=50, workers=50, jobs=500, seed=k) for k in range(8)]
    load: dict[str, float] = {"clients": 10, "client_pace": 50, "warmup": 3, "duration": 12, "heal_time": 0}
    load |= {"read_fraction": 0.5}  # as in the graph
    alone = [dl.run(RAFT, **THREE | own | load, seed=k) for k in range(8)]
    stores.assert_agree(
        inside, alone, "latency_mean", "read_latency_mean", "commit_latency_mean", "throughput"
    )
    assert all(r["db.is_linearizable"] == 1 and r.violations == 0 for r in inside)


def test_it_agrees_when_the_leader_crashes() -> None:
    inside = [run(arrival_rate=50, jobs=300, faults=CRASH, seed=k) for k in range(30)]
    load = {
        "client_pace": 50,
        "warmup": 0.6,
        "duration": 6,
        "heal_time": 0,
        "faults": CRASH.replace("db.", ""),
    }
    alone = [dl.run(RAFT, **THREE | load, seed=k) for k in range(30)]
    stores.assert_agree(inside, alone, "downtime_mean", "leaderless", "leaders", "success_ratio")


@pytest.mark.parametrize(
    "own", [{}, {"nodes": 1}, {"outsiders": 1}, {"read_mode": "lease"}, {"storage": "async"}]
)
def test_a_steady_start_serves_the_first_request_at_once(own: dict[str, Any]) -> None:
    result = run(own | {"election_timeout": 1}, arrival_rate=300, warmup_fraction=0)
    assert result.latency_max < 0.02
    assert (result["db.campaigns"], result["db.terms"], result["db.leaderless"]) == (0, 1, 0)


def test_the_first_entry_survives_a_crash_of_all_servers_at_the_start() -> None:
    result = run(faults="kind=crash, node=db, time=0, duration=0.1s", warmup_fraction=0)
    assert (result.violations, result.success_ratio, result["db.terms"] > 1) == (0, 1, True)


def test_a_cold_start_waits_for_an_election() -> None:
    result = run({"election_timeout": 1}, cold_start=True, warmup_fraction=0)
    assert result.latency_max > 0.9 and result["db.campaigns"] >= 1


def test_a_closed_load_has_the_throughput_of_littles_law() -> None:
    result = run(load="closed", clients=4, think_time=0, jobs=5000)
    assert result["db.model.throughput"] * result["db.model.latency_mean"] == pytest.approx(4, rel=0.01)


def test_etcd_is_a_component() -> None:
    topology = {"api": {"calls": "db", "service": 0}, "db": dl.preset("etcd")}
    result = dl.run("services.graph", topology=topology, jobs=1000, warmup_fraction=0, check_history=True)
    assert (result.success_ratio, result.is_linearizable, result["db.campaigns"]) == (1, 1, 0)
    assert result.latency_max < 0.02


def test_every_attempt_of_an_impatient_caller_is_applied() -> None:
    """No write commits within 1 ms. The log has them all, besides the leader's first entry."""
    result = run(read_fraction=0, timeout="1ms", max_attempts=3, jobs=200, warmup_fraction=0, arrival_rate=20)
    assert (result.acknowledged_writes, result["db.commits"]) == (0, 1 + 3 * 200)
    assert (result.effects_duplicated, result.effects_lost) == (2 * 200, 0)


def test_a_write_is_applied_although_its_client_has_given_up() -> None:
    own = {"nodes": 1, "op_timeout": "2ms", "fsync": "3ms"}
    result = run(own, read_fraction=0, max_attempts=2, jobs=100, warmup_fraction=0, arrival_rate=10)
    assert result["db.model.success_ratio"] == 0
    assert result.effects_duplicated in (99, 100)  # the run may end before the last one is applied


def test_lost_disks_lose_the_writes_so_far() -> None:
    faults = "kind=crash, node=db, time=5s, duration=0.1s, disk=lost"
    with pytest.warns(dl.GuaranteeWarning, match="disk is lost"):
        result = run(read_fraction=0, faults=faults, warmup_fraction=0, keep="history")
    rows = result.tables["history"]
    assert result.effects_lost == np.sum((rows["type"] == 1) & (rows["time"] < 5.01)) > 400
    assert result.violations > 0


def crash(node: str, time: float, duration: float, disk: str = "lost") -> str:
    return f"kind=crash, node={node}, time={time}, duration={duration}, disk={disk}"


TWO_BEGIN_AGAIN = [crash("db.0", 2, 0.1), crash("db.1", 2, 0.1)]


@pytest.mark.parametrize(
    "faults, lost_from, lost_until",
    [
        ([crash("db", 2, 0.1)], 0, 2),
        ([crash("db", 2, 0.1), crash("db", 4, 0.1)], 0, 4),
        ([*TWO_BEGIN_AGAIN, crash("db.2", 2, 99, "kept")], 0, 2),
        (
            [*TWO_BEGIN_AGAIN, crash("db.2", 2, 2.1, "kept"), crash("db.0", 4, 0.1), crash("db.1", 4, 99)],
            2,
            4,
        ),
    ],
    ids=["once", "twice", "a majority", "the first log returns"],
)
def test_lost_effects_are_the_writes_acknowledged_by_a_lost_log(
    faults: list[str], lost_from: float, lost_until: float
) -> None:
    """Terms and indexes begin again, often with the same leader, and snapshots soon cover the old indexes."""
    load = {"read_fraction": 0, "arrival_rate": 100, "jobs": 800, "warmup_fraction": 0}
    for seed in range(6):
        with pytest.warns(dl.GuaranteeWarning, match="disk is lost"):
            result = run({"snapshot_every": 50}, **load, faults="; ".join(faults), keep="history", seed=seed)
        rows = result.tables["history"]
        acknowledged = rows["time"][rows["type"] == 1] - 0.01  # a reply may be under way at the crash
        after_start = acknowledged > lost_from if lost_from else True
        assert result.effects_lost == np.sum(after_start & (acknowledged < lost_until)) > 100


@pytest.mark.parametrize("attempts, linearizable", [(1, 1), (3, 0)])
def test_retries_break_the_history_of_users_but_not_that_of_raft(attempts: int, linearizable: int) -> None:
    for seed in range(3):
        graph = {"timeout": "10ms", "max_attempts": attempts, "keys": 2, "arrival_rate": 100, "jobs": 4000}
        raft = FORMER_COMPONENT["consensus.raft"] | {"fsync": "exponential(2ms)"}
        result = run(raft, **graph, check_history=True, seed=seed)
        assert (result["db.is_linearizable"], result.is_linearizable) == (1, linearizable)


@pytest.mark.parametrize("propagation", ["check", "cancel"])
def test_a_deadline_ends_the_retries_of_a_connection(propagation: str) -> None:
    """While all servers are down, each request is sent once: its deadline comes before retry_timeout."""
    down = {"faults": "kind=crash, node=db, time=0", "jobs": 100, "warmup_fraction": 0, "workers": 100}
    sent = run(timeout=0.3, deadline_propagation=propagation, **down)["db.messages"]
    assert sent == 100
    assert run(timeout=0.3, arrival_rate=10, **down)["db.messages"] == 100 * 4  # every 0.3 s for 1 s


def test_short_deadlines_still_find_the_new_leader() -> None:
    faults = "kind=crash, node=db.leader, time=0.2s"
    result = run(timeout="20ms", deadline_propagation="cancel", faults=faults, warmup_fraction=0.2)
    assert result.success_ratio == 1


def test_missed_deadlines_send_no_local_read_to_a_follower() -> None:
    result = run(
        {"read_mode": "local"}, timeout="2.9ms", deadline_propagation="check", keys=1, arrival_rate=500
    )
    assert result.success_ratio < 0.9 and result["db.stale_reads"] == 0


def test_cancelled_hedges_free_their_connections() -> None:
    result = run(hedge_after="1ms", hedge_cancel=True, workers=2, arrival_rate=200, check_history=True)
    assert (result.success_ratio, result.violations, result["db.is_linearizable"]) == (1, 0, 1)


def test_keeping_its_tables_changes_no_result() -> None:
    plain, kept = run(faults=CRASH), run(faults=CRASH, keep=["db.trace", "db.series", "db.history"])
    assert (plain.fingerprint, plain["db.downtime_mean"]) == (kept.fingerprint, kept["db.downtime_mean"])
    assert kept.table("db.series")["has_leader"].min() == 0


@pytest.mark.parametrize(
    "own, graph, message",
    [
        ({"client_pace": 5}, {}, "leave out client_pace"),
        ({"cas_fraction": 0.1}, {}, "leave out cas_fraction"),
        ({"heal_time": 1}, {}, "leave out heal_time"),
        ({"leader_crash": 1}, {}, "node=db.leader"),
        ({"divergence": 10}, {}, "set cold_start"),
        ({}, {"workers": 10001}, "workers = 10001.*10000"),
        ({}, {"keys": 1000001}, "keys = 1000001.*at most 1000000"),
    ],
)
def test_refusals(own: dict[str, Any], graph: dict[str, Any], message: str) -> None:
    with pytest.raises(ValueError, match=message):
        run(own, **graph)

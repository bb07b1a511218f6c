"""The store with one leader as a service of a graph."""

from typing import Any

import pytest

import distlab as dl
import stores

STORE = "replication.leader_follower_store"
QUICK_FAILOVER = {"failover_timeout": 0.5, "heartbeat_interval": 0.1, "op_timeout": 0.2}
CRASH = "kind=crash, node=db.leader, time=2s"
ONE_USER = {"load": "closed", "clients": 1, "think_time": 0, "users": 1, "check_history": True, "jobs": 3000}
LAGGING = {"apply_delay": "20ms", "apply_time": 0}
pytestmark = stores.NO_OTHER_WARNING


def run(own: dict[str, Any] | None = None, **graph: Any) -> dl.Run:
    return stores.run(STORE, own or {}, **graph)


@pytest.mark.parametrize("own", [{}, {"ack": "majority", "fsync": "exponential(1ms)"}])
def test_it_agrees_with_the_store_alone(own: dict[str, Any]) -> None:
    """Alone, sessions that only read give it reads that do not depend on the writes."""
    inside = [run(own, arrival_rate=1000, jobs=5000, workers=100, read_fraction=0, seed=k) for k in range(8)]
    alone = [dl.run(STORE, **own, write_rate=1000, reads=0, warmup=0.5, duration=5, seed=k) for k in range(8)]
    stores.assert_agree(inside, alone, "lag_mean", "write_latency_mean", "utilisation", "throughput")


def test_the_lag_is_that_of_its_closed_form() -> None:
    """One delay and an M/M/1 queue."""
    own = {"apply_time": "exponential(0.9ms)", "processing": None, "fsync": 0}
    result = run(own, arrival_rate=1000, jobs=40_000)
    assert result["db.lag_mean"] == pytest.approx(0.001 + 1 / (1 / 0.0009 - 500), rel=0.03)


def test_it_agrees_when_the_leader_crashes() -> None:
    own = QUICK_FAILOVER | {"delay": "20ms"}
    load = {"arrival_rate": 500, "jobs": 2000, "workers": 500, "read_fraction": 0}
    inside = [run(own, **load, faults=CRASH, seed=k) for k in range(12)]
    load_alone = {
        "write_rate": 500,
        "reads": 0,
        "warmup": 0.4,
        "duration": 4,
        "faults": CRASH.replace("db.", ""),
    }
    alone = [dl.run(STORE, **own | load_alone, seed=k) for k in range(12)]
    stores.assert_agree(inside, alone, "unavailability", "success_ratio", "failovers")


@pytest.mark.parametrize(
    "routing, own_writes, monotonic, at_leader",
    [
        ("any", False, False, 1 / 3),
        ("follower", False, False, 0),
        ("in_turn", False, False, 0),
        ("bounded", False, False, None),
        ("sticky", False, True, None),
        ("pinned", True, True, 1),
        ("token", True, True, 1 / 3),
        ("leader", True, True, 1),
    ],
)
def test_what_each_routing_gives_a_user(
    routing: str, own_writes: bool, monotonic: bool, at_leader: float | None
) -> None:
    own = LAGGING | {"read_routing": routing, "slow_follower": 40}
    runs = [run(own, **ONE_USER, seed=k) for k in range(4 if routing == "sticky" else 1)]
    assert all(r.read_your_writes == 0 for r in runs) == own_writes
    assert all(r.monotonic_reads == 0 for r in runs) == monotonic
    for result in runs:
        assert result["db.read_your_writes"] == pytest.approx(result.read_your_writes, abs=0.002)
        assert at_leader is None or result["db.leader_reads"] == pytest.approx(at_leader, abs=0.04)
        assert result.violations == 0


def test_users_are_pinned_each_by_their_own_writes() -> None:
    """A user has written within pin_time with probability 1 - exp(-0.5). Otherwise any server answers."""
    result = run({"read_routing": "pinned"}, users=100, arrival_rate=200, jobs=10_000)
    assert result["db.leader_reads"] == pytest.approx(1 - 0.6065 * 2 / 3, abs=0.025)


def test_reads_in_turn_alternate_over_all_keys() -> None:
    """One follower loses nearly all its replies, but passes health checks."""
    mute = {"faults": "kind=gray, node=db.1, amount=0.9999, time=0", "read_fraction": 1}
    mute |= {"jobs": 100, "warmup_fraction": 0}
    assert run({"read_routing": "in_turn"}, **ONE_USER | mute).success_ratio == pytest.approx(0.5, abs=0.011)


def test_sticky_users_leave_a_dead_follower() -> None:
    own = {"read_routing": "sticky", "op_timeout": 0.1}
    for graph in ({}, {"timeout": "10ms", "deadline_propagation": "check"}):
        result = run(own, users=10, faults="kind=crash, node=db.1, time=0", warmup_fraction=0.3, **graph)
        assert result.success_ratio == 1


def test_missed_deadlines_move_no_pinned_read_to_a_follower() -> None:
    own = LAGGING | {"read_routing": "pinned", "client_delay": "exponential(1ms)"}
    result = run(own, **ONE_USER, timeout="4ms", deadline_propagation="cancel")
    assert result.success_ratio < 0.95 and result.read_your_writes == 0


@pytest.mark.parametrize("routing", ["any", "token"])
@pytest.mark.parametrize("fault", [CRASH, "kind=isolate, node=db.leader, time=2s, duration=2s"])
def test_lost_effects_are_the_writes_that_a_failover_loses(routing: str, fault: str) -> None:
    own = QUICK_FAILOVER | {"read_routing": routing, "ack_level": "memory", "flush_interval": 0.3}
    result = run(own, arrival_rate=500, jobs=4000, workers=500, faults=fault, users=10)
    assert result.effects_lost == result["db.lost"] > 10
    assert (result.effects_duplicated, result.violations) == (0, 0)
    assert result.success_ratio > 0.7


@pytest.mark.parametrize("fsync", [0, "0.2ms"])
def test_a_majority_loses_nothing_while_the_logs_grow(fsync: Any) -> None:
    """The logs begin with space for each request once, but hedges send it five times."""
    own = QUICK_FAILOVER | {
        "ack": "majority",
        "fsync": fsync,
        "read_routing": "leader",
        "check_history": True,
    }
    own |= {"crash_rate": 0.2, "restart": 0.5, "apply_time": 0}
    hedges = {"hedge_after": "0.1ms", "hedge_copies": 4, "hedge_cancel": False, "workers": 500}
    result = run(own, arrival_rate=200, jobs=8000, read_fraction=0.1, keys=100, **hedges)
    assert result["db.failovers"] > 1 and result.effects_duplicated > 18_000
    assert (result.effects_lost, result.violations, result["db.is_linearizable"]) == (0, 0, 1)


def test_a_write_takes_effect_although_its_session_has_given_up() -> None:
    own = {"ack": "all", "op_timeout": 0.01, "delay": "20ms", "own_connections": False, "retry_timeout": None}
    result = run(own, read_fraction=0, max_attempts=2, warmup_fraction=0)
    assert (result.acknowledged_writes, result.effects_duplicated) == (0, 1000)


def test_a_postgresql_standby_is_a_component() -> None:
    settings = {"synchronous_standby_names": "a", "synchronous_commit": "remote_apply"}
    topology = {"api": {"calls": "db"}, "db": dl.preset("postgresql_standby", settings=settings)}
    result = dl.run("services.graph", topology=topology, jobs=2000, keys=5, check_history=True)
    assert (result.success_ratio, result.read_your_writes, result["db.stale_fraction"]) == (1, 0, 0)


def test_it_takes_more_workers_than_a_world_has_nodes() -> None:
    result = run(
        {"client_delay": 1, "op_timeout": 5, "apply_time": 0}, workers=5000, arrival_rate=2000, jobs=6000
    )
    assert result.latency_max == pytest.approx(2, rel=0.01)


@pytest.mark.parametrize("name", ["write_rate", "reads", "think_time", "duration"])
def test_its_own_load_is_refused(name: str) -> None:
    with pytest.raises(ValueError, match=f"leave out {name} "):
        run({name: 3})

"""The leaderless store as a service of a graph."""

from typing import Any

import pytest

import distlab as dl
import stores

STORE = "replication.leaderless_quorum_kv"
LOAD = {"client_pace": 100, "warmup": 1, "duration": 10, "heal_time": 0}
pytestmark = stores.NO_OTHER_WARNING


def run(own: dict[str, Any] | None = None, **graph: Any) -> dl.Run:
    return stores.run(STORE, own or {}, **{"arrival_rate": 100} | graph)


@pytest.mark.parametrize(
    "own", [{}, {"coordinator": "client"}, {"r": 1, "w": 1, "write_to_all": False, "read_repair": "none"}]
)
def test_it_agrees_with_the_store_alone(own: dict[str, Any]) -> None:
    inside = [run(own, seed=k) for k in range(8)]
    alone = [dl.run(STORE, **own | LOAD, seed=k) for k in range(8)]
    stores.assert_agree(
        inside, alone, "read_latency_mean", "write_latency_mean", "stale_fraction", "throughput"
    )


def test_reads_on_a_map_ask_the_nearest_replicas() -> None:
    """The coordinator is 1 ms away, and its nearer peer 10 ms further."""
    links = dl.topology([[1, 10, 200], [10, 1, 200], [200, 200, 1]], clients=[0])
    result = run({"nodes": 3, "links": links}, read_fraction=1)
    assert result["db.read_latency_max"] == pytest.approx(0.011, rel=0.02)


def test_it_agrees_when_a_server_crashes() -> None:
    """With short timeouts few clients wait, so the closed load of the model is nearly an open one."""
    own, crash = {"op_timeout": 0.02, "replica_timeout": 0.01}, "kind=crash, node=%s2, time=3s, duration=4s"
    inside = [run(own, workers=40, faults=crash % "db.", seed=k) for k in range(8)]
    alone = [dl.run(STORE, **own | LOAD, clients=40, faults=crash % "", seed=k) for k in range(8)]
    stores.assert_agree(inside, alone, "success_ratio", "hints", "divergent_fraction")


def test_users_see_a_linearizable_store_if_reads_write_back() -> None:
    result = run({"write_back": True}, arrival_rate=2000, keys=1, check_history=True)
    assert (result.is_linearizable, result["db.is_linearizable"], result.effects_lost) == (1, 1, 0)


def test_a_closed_load_has_the_throughput_of_littles_law() -> None:
    result = stores.run(STORE, {}, load="closed", clients=4, think_time=0, jobs=5000)
    assert result["db.model.throughput"] * result["db.model.latency_mean"] == pytest.approx(4, rel=0.01)


@pytest.mark.parametrize(
    "own, graph",
    [
        ({"skew": "50ms", "nodes": 6}, {}),
        ({"flush_interval": 2, "nodes": 6}, {"faults": "kind=crash, node=db, time=5s, duration=0.1s"}),
    ],
)
def test_lost_effects_are_the_writes_that_the_store_counts_as_lost(
    own: dict[str, Any], graph: dict[str, Any]
) -> None:
    result = run(own, warmup_fraction=0, **graph)
    assert result.effects_lost == result["db.lost"] > 10


def test_a_write_that_reaches_too_few_replicas_takes_effect_with_each_attempt() -> None:
    own = {"nodes": 3, "w": 3, "coordinator": "client", "op_timeout": 0.02, "replica_timeout": None}
    result = run(
        own, faults="kind=crash, node=db.0, time=0", read_fraction=0, max_attempts=3, warmup_fraction=0
    )
    assert (result.acknowledged_writes, result.effects_lost) == (0, 0)
    assert 1990 <= result.effects_duplicated <= 2000  # a write that is overtaken at both replicas has none


@pytest.mark.parametrize("propagation, served", [("none", False), ("check", True)])
def test_deadlines_free_the_connections_that_wait_for_a_slow_coordinator(
    propagation: str, served: bool
) -> None:
    own = {"nodes": 6, "read_from_all": True, "links": "to=0, delay=100s", "replica_timeout": 0.5}
    result = run(own, workers=4, timeout=0.02, deadline_propagation=propagation)
    assert (result.success_ratio == pytest.approx(5 / 6, abs=0.04)) == served


@pytest.mark.parametrize("kind", ["crash", "isolate"])
def test_an_ideal_driver_leaves_a_dead_coordinator(kind: str) -> None:
    own = {"read_from_all": True, "driver": "ideal"}
    assert run(own, faults=f"kind={kind}, node=db.0, time=0").success_ratio == 1


@pytest.mark.parametrize(
    "own, message",
    [({"conflict": "siblings"}, "several values"), ({"delete_fraction": 0.1}, "leave out delete_")],
)
def test_refusals(own: dict[str, Any], message: str) -> None:
    with pytest.raises(ValueError, match=message):
        run(own)

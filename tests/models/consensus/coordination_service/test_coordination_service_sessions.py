"""consensus.coordination_service: when sessions, leases and watches end, against the rules in the sources of
etcd and ZooKeeper."""

from __future__ import annotations

from typing import Any

import numpy as np
import pytest

import distlab as dl

MODEL = "consensus.coordination_service"
pytestmark = pytest.mark.filterwarnings("ignore:.*the servers grant")


def rows(model: Any = MODEL, **params: Any) -> np.ndarray:
    return dl.sweep(model, seed=1, **params).array


def zookeeper(**settings: Any) -> dl.Preset:
    return dl.preset("zookeeper", settings=settings)


@pytest.mark.parametrize(
    ("timeout", "heartbeat", "granted"),
    [(0.5, 0.05, 1), (1, 0.1, 2), (2, 0.1, 3), (5, 0.5, 8), (0.7, 0.1, 1)],
)
def test_the_shortest_lease_follows_the_election_timeout(
    timeout: float, heartbeat: float, granted: int
) -> None:
    """The last renewal is a sixth of the lease old on average, and the next check a quarter second away."""
    runs = rows(
        system="etcd", recipe="leader", clients=3, session_timeout=1, election_timeout=timeout,
        heartbeat_interval=heartbeat, hold="uniform(3s, 11s)", warmup=20, duration=400, reps=3,
    )  # fmt: skip
    assert np.all(runs["granted_timeout"] == granted)
    assert runs["handoff_mean"].mean() == pytest.approx(granted * 5 / 6 + 0.25, rel=0.05)


@pytest.mark.parametrize(("system", "extension", "check"), [("etcd", 1, 0.5), ("zookeeper", 0, 0.5)])
def test_a_new_leader_restarts_sessions_and_etcd_extends_them(
    system: str, extension: int, check: float
) -> None:
    """The first of two timeouts between 1 and 2 s ends after 4/3 s, counted from the last heartbeat."""
    ticks = {"tick_time": check, "failover": "raft"} if system == "zookeeper" else {}
    waits = rows(
        system=system, recipe="leader", clients=3, session_timeout=3, hold=10, client_restart=60, duration=25,
        faults="kind=crash, target=leader, time=15.5s", reps=60, **ticks,
    )["handoff_max"]  # fmt: skip
    assert waits.mean() == pytest.approx(0.5 + 4 / 3 - 0.05 + extension + 3 + check / 2, abs=0.12)


@pytest.mark.parametrize("away", [4, 40])
def test_a_watch_survives_when_its_server_catches_up(away: int) -> None:
    runs = rows(
        system="etcd", recipe="config", clients=4, compaction=1, session_timeout=100, duration=away + 14,
        faults=dl.faults(dl.fault("isolate", node="follower", at=10, lasts=away)), reps=15,
    )  # fmt: skip
    assert runs["relists"].sum() == 0
    assert np.sum(runs["update_lag_max"] > away - 0.2) >= 3  # the server that was cut off had a watcher


@pytest.mark.parametrize(("away", "share"), [(3, 0), (6, 0.5), (9, 1)])
def test_a_client_that_is_cut_off_lists_again_after_one_to_two_compactions(away: int, share: float) -> None:
    runs = rows(
        system="etcd", recipe="config", clients=31, compaction=4, session_timeout=2, duration=100,
        client_partition=away, client_partition_rate=0.004, reps=12,
    )  # fmt: skip
    assert runs["client_partitions"].sum() > 100
    assert runs["relists"].sum() / runs["client_partitions"].sum() == pytest.approx(
        share, abs=0.15 * (share > 0)
    )


def test_a_holder_that_is_cut_off_goes_on_beside_the_next_one() -> None:
    lock: dict[str, Any] = {
        "clients": 3,
        "hold": 30,
        "rounds": None,
        "duration": 600,
        "client_partition_rate": 0.005,
    }
    short, long = (rows(client_partition=away, reps=3, **lock) for away in (1, 25))
    assert short["client_partitions"].sum() > 0 == short["two_holders"].sum() == short["false_expiries"].sum()
    assert long["two_holders"].sum() > 0 and long["false_expiries"].sum() > 0


def test_a_client_leaves_a_silent_server_in_time_to_keep_its_session() -> None:
    stop = dl.faults(dl.fault("pause", node="follower", at=20))
    servers = {"failover": "raft", "tick_time": 0.1, "faults": stop}
    runs = rows(recipe="leader", clients=9, hold=100, session_timeout=2, **servers, reps=10)
    assert runs["expired_sessions"].sum() == 0


@pytest.mark.parametrize(
    ("settings", "granted"),
    [
        ({"sessionTimeout": 100}, 4),
        ({"sessionTimeout": 100, "minSessionTimeout": 3000}, 3),
        ({"sessionTimeout": 120_000, "tickTime": 500}, 10),
        ({"sessionTimeout": 120_000, "maxSessionTimeout": "90000"}, 90),
    ],
)
def test_zookeeper_keeps_the_timeout_within_its_bounds(settings: dict[str, Any], granted: int) -> None:
    assert dl.run(zookeeper(**settings), clients=1).granted_timeout == granted


@pytest.mark.parametrize(
    ("text", "seconds"), [("5m0s", 300), ("1h30m", 5400), ("500ms", 0.5), (20, 20), (0, None)]
)
def test_the_interval_of_compactions_is_read_as_go_writes_it(text: object, seconds: float | None) -> None:
    preset = dl.preset("etcd_coordination", settings={"--etcd-compaction-interval": text})
    assert preset["compaction"] == seconds


def test_bounds_that_contradict_are_refused() -> None:
    with pytest.raises(
        ValueError, match="min_session_timeout = 50 s must not exceed max_session_timeout = 40 s"
    ):
        dl.run(MODEL, min_session_timeout=50)
    with pytest.raises(ValueError, match=r"minSessionTimeout \(4000 ms\) must not be larger"):
        zookeeper(maxSessionTimeout=3000)


@pytest.mark.parametrize("servers", [1, 3])
def test_a_ping_at_a_follower_counts_from_the_next_heartbeat(servers: int) -> None:
    """That is a quarter of a tick later on average, and the session expires half a tick after its timeout."""
    runs = rows(
        zookeeper(servers=servers, sessionTimeout=7300), recipe="leader", clients=3, hold="uniform(10s, 30s)",
        duration=600, reps=40,
    )  # fmt: skip
    at_follower = (servers - 1) / servers
    assert runs["handoff_mean"].mean() == pytest.approx(7.3 * 5 / 6 + 1 + at_follower * 0.5, abs=0.15)


@pytest.mark.parametrize(("fault", "least", "most"), [("crash", 0.2, 0.9), ("pause", 9.2, 11)])
@pytest.mark.may_warn("left_out")
def test_zookeeper_notices_a_crash_at_once_and_silence_after_sync_limit(
    fault: str, least: float, most: float
) -> None:
    def elections(after: float) -> np.ndarray:
        faults = dl.faults(dl.fault(fault, node="leader", at=10))
        run: dict[str, Any] = {"recipe": "leader", "clients": 3, "hold": 100, "reps": 20}
        return rows(zookeeper(), faults=faults, duration=10 + after, **run)["elections"]

    assert np.all(elections(least) == 0) and np.all(elections(most) == 1)


@pytest.mark.may_warn("left_out")
def test_sessions_survive_a_crash_or_a_pause_of_the_leader() -> None:
    """The followers wait 10 s for a silent leader. Its clients keep trying, because their sockets connect."""

    def lost(fault: str, timeout: int) -> np.ndarray:
        faults = dl.faults(dl.fault(fault, node="leader", at=10))
        run: dict[str, Any] = {"recipe": "leader", "clients": 9, "hold": 100, "reps": 10}
        return rows(zookeeper(sessionTimeout=timeout), faults=faults, **run)["false_expiries"]

    assert np.all(lost("crash", 4000) == 0) and np.all(lost("pause", 30_000) == 0)
    assert np.all(lost("pause", 6000) == 0)


@pytest.mark.parametrize(("fault", "gives_up"), [("crash", True), ("pause", False)])
def test_a_client_gives_up_its_session_only_if_no_socket_connects(fault: str, gives_up: bool) -> None:
    faults = dl.faults(*(dl.fault(fault, node=k, at=10) for k in range(3)))
    run = dl.run(zookeeper(sessionTimeout=6000), recipe="leader", clients=1, hold=100, faults=faults,
                 duration=30, trace=(10, 30))  # fmt: skip
    assert ("learns that its session has ended" in run.trace.text()) == gives_up


@pytest.mark.parametrize("recipe", ["lock", "herd_lock", "leader", "config", "barrier", "cas", "transfer"])
@pytest.mark.parametrize("system", ["zookeeper", "etcd"])
@pytest.mark.exact_rows
def test_invariants_hold_while_clients_are_cut_off_and_servers_fail(recipe: str, system: str) -> None:
    runs = rows(
        system=system, failover="zab", recipe=recipe, clients=6, rounds=None, hold=0.2, crash_rate=0.05,
        partition_rate=0.05, pause_rate=0.05, client_partition="exponential(5s)", client_partition_rate=0.05,
        delay="exponential(2ms)", session_timeout=4, compaction=5, reps=4,
    )  # fmt: skip
    assert runs["violations"].sum() == 0
    assert min(runs[name].sum() for name in ("elections", "false_expiries", "client_partitions")) > 0
    assert (runs["acquired"] + runs["notifications"]).sum() > 20


@pytest.mark.filterwarnings("error")
@pytest.mark.parametrize("system", ["zookeeper", "etcd"])
def test_clients_that_cannot_connect_in_time_are_reported(system: str) -> None:
    far = {"system": system, "clients": 3, "delay": 0.2, "election_timeout": 3, "warmup": 15, "seed": 1}
    assert dl.run(MODEL, **far, retry_timeout=0.5).acquired == 3
    with pytest.warns(dl.DistlabWarning, match="retry_timeout = 0.3 s is not above a round trip of 0.4 s"):
        assert dl.run(MODEL, **far).acquired == 0

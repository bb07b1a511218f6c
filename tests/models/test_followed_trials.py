"""Stores, locks and clusters follow the requests that were due in the measured time to their outcome."""

from typing import Any

import numpy as np
import pytest

import distlab as dl

pytestmark = pytest.mark.may_warn("event: ends before", "guarantee", "overload", "unsettled")

RAFT, PAXOS = "consensus.raft", "consensus.paxos"
LOCK, KEEPER = "consensus.lease_lock", "consensus.coordination_service"
PRIMARY, LEADERLESS = "replication.leader_follower_store", "replication.leaderless_quorum_kv"
SITES, CAUSAL, REGIONS = (
    "replication.multi_leader_store",
    "replication.causal_store",
    "replication.multi_region",
)
WINDOW = {"warmup": 1, "duration": 4}
LOAD = {"client_rate": 50, "keys": 5, "read_fraction": 0.5, "delay": "1ms"}
STORES: dict[str, dict[str, Any]] = {
    RAFT: LOAD | {"nodes": 3},
    PAXOS: LOAD | {"protocol": "multi"},
    LEADERLESS: LOAD | {"nodes": 3, "n": 3, "r": 2, "w": 2},
    PRIMARY: {"followers": 2, "write_rate": 50, "keys": 5, "delay": "1ms"},
    SITES: {"sites": 3, "write_rate": 5, "read_rate": 5, "keys": 5},
    CAUSAL: {"sites": 3, "arrival_rate": 10},
    REGIONS: {"client_rate": 50, "keys": 5},
}


def strike_all(kind: str, at: float, lasts: float | None = None) -> Any:
    return dl.faults(*(dl.fault(kind, node=node, at=at, lasts=lasts) for node in range(3)))


def count_outcomes(run: dl.Run, begin: float, end: float) -> tuple[int, int, int]:
    """Return how many operations the history shows as sent in this time, as completed and as ended."""
    invoke, ok = 0, 1
    sent = completed = ended = 0
    is_measured: dict[int, bool] = {}
    for event in run.tables["history"]:
        if event["type"] == invoke:
            is_measured[event["process"]] = begin <= event["time"] <= end
            sent += is_measured[event["process"]]
        elif is_measured.pop(event["process"]):
            completed += event["type"] == ok
            ended += 1
    return sent, completed, ended


@pytest.mark.parametrize("model", STORES)
@pytest.mark.parametrize("lasts", [None, 1.5])
def test_every_operation_of_the_history_has_an_outcome(model: str, lasts: float | None) -> None:
    faults = strike_all("pause", at=3, lasts=lasts)
    run = dl.run(model, **STORES[model], **WINDOW, faults=faults, op_timeout=2, keep="history")
    sent, completed, ended = count_outcomes(run, 1, 4)
    assert sent == ended > 20
    assert run.success_ratio == completed / sent
    assert run.histogram("latency")[1].sum() == completed
    assert lasts or completed < sent - 10


@pytest.mark.parametrize("model", [name for name in STORES if name != REGIONS])
def test_the_end_of_the_faults_answers_no_measured_request(model: str) -> None:
    settings = STORES[model] | WINDOW | {"faults": strike_all("pause", at=3), "op_timeout": 2}
    short, long = (dl.run(model, **settings, heal_time=time) for time in (0, 60))
    for column in ("success_ratio", "latency_max", "throughput", "messages"):
        assert short[column] == long[column]


@pytest.mark.parametrize("lasts", [5, 8])
def test_requests_wait_for_the_whole_pause(lasts: float) -> None:
    run = dl.run(RAFT, nodes=3, faults=strike_all("pause", 5, lasts), op_timeout=60, warmup=1, duration=10)
    assert run.success_ratio == 1 and lasts - 0.1 < run.latency_max < lasts + 1


@pytest.mark.parametrize("op_timeout", [0.5, 1e6])
@pytest.mark.parametrize("clients", [None, 3])
def test_a_dead_majority_fails_its_share_of_an_open_load(op_timeout: float, clients: int | None) -> None:
    """It is dead for a third of the measured time, whether requests time out or wait for a client."""
    load = LOAD | {"client_rate": 300, "clients": clients or 200, "op_timeout": op_timeout}
    run = dl.run(RAFT, **load, **WINDOW, nodes=3, faults=strike_all("crash", at=3), heal_time=0)
    assert run.success_ratio == pytest.approx(2 / 3, abs=0.05)


def test_an_overloaded_store_works_off_the_requests_that_wait_for_a_client() -> None:
    """One client ends an operation in four delays, so 100 of 400 a second. The last one waits for 9 s."""
    store = {"nodes": 3, "n": 3, "r": 2, "w": 2, "keys": 5, "delay": "2.5ms", "read_repair": "none"}
    run = dl.run(LEADERLESS, **store, clients=1, client_rate=400, op_timeout=60, warmup=0, duration=3)
    assert run.success_ratio == 1 and run.throughput == pytest.approx(100, rel=0.05)
    assert int(run.histogram("latency")[1].sum()) == pytest.approx(1200, rel=0.1)
    assert run.latency_max == pytest.approx(9, rel=0.15)


def test_idle_following_is_in_no_trace() -> None:
    run = dl.run(RAFT, nodes=3, faults=strike_all("crash", at=3), **WINDOW, heal_time=0, trace=True)
    assert run.tables["trace"]["time"].max() <= 4


def test_a_failover_under_way_loses_its_writes() -> None:
    """The isolated leader acknowledges 100 writes a second that no follower gets."""
    store = {"followers": 2, "ack": "async", "write_rate": 100, "failover_timeout": 10, "keys": 5}
    run = dl.run(PRIMARY, **store, faults="kind=isolate, node=0, at=3", warmup=1, duration=5)
    assert run.lost == pytest.approx(200, rel=0.2)


def test_a_region_that_is_lost_at_the_end_loses_as_much_as_in_a_longer_run() -> None:
    loss = {"outage": 300, "outage_start": 10, "lost_region": 0, "detect": 5, "async_lag": 2, "keys": 1000}
    with pytest.warns(dl.DistlabWarning, match="before the outage is detected"):
        short = dl.run(REGIONS, **loss, duration=11)
    assert short.lost == dl.run(REGIONS, **loss, duration=30).lost > 0


def test_a_user_is_down_until_the_last_operation_has_ended() -> None:
    """The only region crashes at 10 s. Each user loses one request, and waits for its whole timeout."""
    loss = {"outage": 30, "outage_start": 10, "outage_kind": "crash", "regions": 1, "op_timeout": 60}
    short, long = (dl.run(REGIONS, **loss, clients=5, client_pace=10, duration=time) for time in (20, 60))
    assert short.downtime == long.downtime == pytest.approx(60)


def test_the_lag_of_a_slow_follower_includes_its_last_writes() -> None:
    store = {"followers": 1, "ack": "async", "write_rate": 50, "keys": 5, "delay": "1ms", "failover": "none"}
    pause = "kind=pause, node=1, at=3"
    healthy, woken, asleep = (
        dl.run(PRIMARY, **store, **WINDOW, faults=faults) for faults in (None, pause + ", lasts=20", pause)
    )
    assert woken.histogram("lag")[1].sum() == healthy.histogram("lag")[1].sum()
    assert woken.lag_max == pytest.approx(20, abs=0.1) and asleep.lag_max < 0.1


def test_proposers_of_a_single_decree_are_followed() -> None:
    """Two round trips take 8 s."""
    decree = {"protocol": "single", "proposers": 1, "acceptors": 3, "delay": "2s", "fsync": 0, "timeout": 20}
    late = dl.run(PAXOS, **decree, duration=2)
    assert (late.undecided, late.success_ratio, late.latency_max) == (1, 1, pytest.approx(8, rel=0.01))
    dead = dl.run(PAXOS, **decree, duration=2, faults="kind=pause, node=each, at=1")
    assert dead.success_ratio == 0 and np.isnan(dead.latency_max)


def test_messages_become_visible_after_the_isolation() -> None:
    cut = {"sites": 3, "arrival_rate": 5, "faults": "kind=isolate, node=0, at=10", "duration": 20}
    run, long = dl.run(CAUSAL, **cut), dl.run(CAUSAL, **cut, heal_time=200)
    assert 10 < run.visibility_max < 14
    assert np.array_equal(run.histogram("visibility")[1], long.histogram("visibility")[1])
    assert dl.run(CAUSAL, **cut, heal_time=0).visibility_max < 2


def test_writes_reach_sites_that_are_far_away() -> None:
    far = {"sites": 3, "delay": "40s", "write_rate": 5, "keys": 100, "duration": 10, "warmup": 0}
    run = dl.run(SITES, **far)
    assert run.histogram("lag")[1].sum() == 2 * run.writes and run.lag_mean >= 40
    assert run.convergence_time == dl.run(SITES, **far, heal_time=1000).convergence_time


def test_every_client_that_waits_for_the_lock_gets_its_turn() -> None:
    """Five clients want it at once, and each holds it for 100 s."""
    run = dl.run(LOCK, clients=5, think_time=0, hold="100s", algorithm="session", duration=150)
    assert run.holds == 2 and run.unanswered == 0
    assert run.histogram("wait")[1].sum() == 6 and run.wait_max == pytest.approx(400, rel=0.01)


def test_clients_that_starve_are_in_the_waits() -> None:
    lock = {"clients": 50, "think_time": 0, "hold": "14ms", "delay": "0.5ms", "duration": 20}
    assert dl.run(LOCK, **lock, timeout="200ms").wait_max > 20
    assert dl.run(LOCK, **lock, algorithm="session").wait_max < 1


def test_requests_for_a_lock_whose_store_is_dead_are_unanswered() -> None:
    run = dl.run(LOCK, clients=4, think_time="1s", duration=20, faults="kind=crash, node=0, at=10")
    assert run.unanswered == 4 / (run.holds + 4)


def test_rounds_of_a_coordination_service_are_followed() -> None:
    lock = {"nodes": 3, "clients": 5, "recipe": "lock", "hold": "2s", "warmup": 1, "duration": 4}
    with pytest.warns(dl.DistlabWarning, match="before all clients have had their rounds"):
        run = dl.run(KEEPER, **lock)
    assert run.acquired < 3 and run.unanswered == 0 and run.acquire_latency_max == pytest.approx(8, rel=0.05)
    with pytest.warns(dl.DistlabWarning, match="before all clients have had their rounds"):
        dead = dl.run(KEEPER, **lock, faults=strike_all("crash", at=2))
    assert dead.unanswered == 4 / 5


class Echo(dl.Node):
    def on_echo(self, message: Any) -> None:
        self.reply(message, "echo_ok", echo=message["echo"])


@pytest.mark.parametrize("heal_time", [0, 5])
@pytest.mark.parametrize("op_timeout", [2, 1e5])
def test_a_cluster_does_not_wake_its_nodes_for_open_requests(heal_time: float, op_timeout: float) -> None:
    cluster = dl.Cluster([Echo] * 3, workload="echo", client_rate=200, clients=6, warmup=0, duration=3)
    times = {"heal_time": heal_time, "op_timeout": op_timeout}
    assert cluster.run(faults=strike_all("pause", 2), **times).success_ratio == pytest.approx(2 / 3, abs=0.06)
    woken = cluster.run(faults=strike_all("pause", 2, lasts=1.5), **times)
    assert woken.success_ratio == 1 and woken.latency_max == pytest.approx(1.5, abs=0.05)

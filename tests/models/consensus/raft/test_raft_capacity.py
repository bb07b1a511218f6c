"""Raft under load: no buffer decides a result unless a parameter sets it. The witness is Little's law."""

import warnings
from typing import Any

import numpy as np
import pytest

import distlab as dl

pytestmark = [
    pytest.mark.former_defaults,
    pytest.mark.may_warn("left_out", "warmup"),
]
RAFT = "consensus.raft"
QUICK = {"nodes": 3, "heal_time": 0, "check_history": False}
SLOW_TIMERS = {"election_timeout": 1, "election_spread": 0.5, "heartbeat_interval": 0.1}


def quiet_run(model: Any, **settings: Any) -> dl.Run:
    with warnings.catch_warnings():
        warnings.simplefilter("error", dl.DistlabWarning)
        warnings.filterwarnings("ignore", ".*The backend database")  # a real etcd is slower at such loads
        return dl.run(model, **settings)


def rows(model: Any, **settings: Any) -> np.ndarray:
    return dl.sweep(model, **settings, threads=1, progress=False).array.ravel()


@pytest.mark.parametrize("clients", [60, 200, 1000, 1002])
def test_every_client_can_have_a_read_pending(clients: int) -> None:
    """A read takes a round trip to the leader, half a round of waiting, and its own round."""
    run = quiet_run(
        RAFT, clients=clients, client_pace=10 * clients, read_fraction=1, delay="10ms", duration=3, **QUICK
    )
    assert run.latency_mean == pytest.approx(0.05, rel=0.02)
    assert run.throughput == pytest.approx(clients / (0.1 + 0.05), rel=0.04)


def test_reads_whose_index_was_lost_do_not_fill_a_follower() -> None:
    """A follower keeps a read until the leader answers. Hundreds are lost here, and it still serves."""
    lossy = "kind=degrade, node=0, amount=0.5, time=2s, duration=20s"
    load = {"clients": 20, "client_pace": 200, "read_fraction": 1, "endpoint": "any", "retry_timeout": 0.05}
    after = {"warmup": 25, "duration": 30, "delay": "5ms", "client_delay": 0, **SLOW_TIMERS, **QUICK}
    healed, calm = (rows(RAFT, faults=plan, **load, **after, reps=3) for plan in (lossy, None))
    assert healed["latency_mean"].mean() == pytest.approx(calm["latency_mean"].mean(), rel=0.03)


def test_a_lease_holds_with_many_heartbeats_in_flight() -> None:
    run = quiet_run(
        RAFT, read_mode="lease", read_fraction=1, delay="50ms", client_delay="1ms", warmup=3, duration=4,
        **SLOW_TIMERS | {"heartbeat_interval": "1ms"}, **QUICK,
    )  # fmt: skip
    assert run.latency_max == pytest.approx(0.002, rel=0.01)


@pytest.mark.parametrize("rate", [2000, 50_000])
def test_etcd_keeps_up_because_writes_share_an_fsync(rate: int) -> None:
    """Batches follow each other without a gap. A write waits for one at the leader and one at a follower."""
    fsync, think = 0.005, 1000 / rate
    measured = max(4000 / rate, 80 * fsync)  # replies come in batches, so it must hold many
    run = quiet_run(
        dl.preset("etcd"), clients=1000, client_pace=rate, read_fraction=0, endpoint="leader", delay="10us",
        fsync=fsync, warmup=2.5, duration=2.5 + measured, heal_time=0, check_history=False,
    )  # fmt: skip
    assert fsync < run.latency_mean < 3 * fsync
    assert run.throughput == pytest.approx(1000 / (think + run.latency_mean), rel=0.04)


def test_etcd_keeps_up_as_a_component() -> None:
    topology = {"db": {"model": dl.preset("etcd", read_fraction=0), "workers": 200}}
    run = quiet_run("services.graph", topology=topology, arrival_rate=10_000, read_fraction=0, jobs=10_000)
    assert run.success_ratio == 1 and run.latency_max < 0.02


def test_a_slow_disk_still_costs_a_batching_leader_its_office() -> None:
    """It sends no heartbeat while it waits for its disk, unless its storage is asynchronous."""
    slow = "kind=disk_slow, node=leader, amount=3000, time=5s, duration=5s"
    runs = rows(dl.preset("etcd"), storage=["batched", "async"], faults=slow, heal_time=0, reps=3)
    assert list(runs["leaders"] > 1) == [True] * 3 + [False] * 3


def test_a_full_log_is_reported() -> None:
    load = {"clients": 500, "client_pace": 5000, "read_fraction": 0, "delay": "20ms", "duration": 2, **QUICK}
    with pytest.warns(dl.DistlabWarning, match="took no commands .* log_capacity = 128"):
        small = dl.run(RAFT, storage="async", log_capacity=128, snapshot_every=64, **load)
    assert small.throughput < quiet_run(RAFT, storage="async", **load).throughput / 2


def catch_up_bytes(keys: int, **network: Any) -> float:
    """Server 2 is away until the others have compacted their logs, and they take no snapshot afterwards."""
    away = "kind=crash, node=2, time=0s, duration=4s"
    runs = rows(
        RAFT, keys=keys, faults=away, read_fraction=0, snapshot_every=250, log_capacity=256, duration=4.6,
        reps=1, **network, **QUICK,
    )  # fmt: skip
    return float(runs["bytes"][0])


@pytest.mark.parametrize("keys", [10_000, 10_001])
def test_duplicates_do_not_multiply_a_snapshot(keys: int) -> None:
    snapshot = catch_up_bytes(keys) - catch_up_bytes(5)
    with_duplicates = catch_up_bytes(keys, duplicate=0.1) - catch_up_bytes(5, duplicate=0.1)
    assert 8 * keys < snapshot < 1.3 * 8 * keys
    assert with_duplicates < 1.3 * snapshot


def test_a_follower_that_restarts_begins_its_snapshot_again() -> None:
    away = "kind=crash, node=2, time=0s, duration=4s; kind=crash, node=2, time=4.07s, duration=0.05s"
    run = dl.run(
        RAFT, keys=10_000, delay="2ms", faults=away, read_fraction=0, snapshot_every=250, log_capacity=256,
        duration=4.8, keep="servers", **QUICK,
    )  # fmt: skip
    applied = run.tables["servers"]["applied"][-3:]
    assert applied.min() > 400 and np.ptp(applied) < 5


@pytest.mark.parametrize("storage", ["sync", "batched", "async"])
def test_ticks_and_batches_violate_nothing(storage: str) -> None:
    runs = rows(
        RAFT, storage=storage, timeout_restart="ticks", nodes=3, outsiders=1, change_rate=1, crash_rate=1,
        restart="exponential(100ms)", crash_disk="torn", sector=64, partition_rate=1, pause_rate=0.5,
        loss=0.05, duplicate=0.1, reorder=0.1, fsync="exponential(3ms)", clients=40, client_pace=400,
        snapshot_every=50, log_capacity=256, chunk_bytes=128, batch=4, duration=3, heal_time=1, reps=15,
        endpoint="any",
    )  # fmt: skip
    assert runs["violations"].sum() == runs["stuck"].sum() == runs["lost"].sum() == 0


EAGER = {"clients": 20, "client_pace": 1e7, "read_fraction": 0, "fsync": 0, "duration": 2, "heal_time": 0}
NARROW = {"bandwidth": 1e6, "command_bytes": 1000}


@pytest.mark.parametrize("limit", [NARROW, {"processing": "100us", "batch": 1}])
def test_reordering_that_limits_the_capacity_is_named(limit: dict[str, Any]) -> None:
    with pytest.warns(dl.DistlabWarning, match="set ordering=fifo"):
        reordered = dl.run(RAFT, **EAGER | limit)
    assert reordered.throughput < 0.75 * quiet_run(RAFT, ordering="fifo", **EAGER | limit).throughput


@pytest.mark.parametrize(
    "load", [{}, {"fsync": "1ms"}, {"processing": "100us"}, NARROW | {"client_pace": 300}]
)
def test_harmless_reordering_is_not_named(load: dict[str, Any]) -> None:
    reordered = quiet_run(RAFT, **EAGER | load)
    assert reordered.back_offs > 50
    assert reordered.throughput > 0.9 * quiet_run(RAFT, ordering="fifo", **EAGER | load).throughput


def test_clients_pay_no_processing() -> None:
    """A local read takes a round trip of 2 ms, and 1 ms at the server."""
    load = {"clients": 1, "read_fraction": 1, "read_mode": "local"}
    run = quiet_run(RAFT, processing="1ms", delay="1ms", **load, **QUICK)
    assert run.latency_p50 == pytest.approx(0.003, rel=0.01)


@pytest.mark.parametrize(
    "limit, capacity",
    [
        ({"node_bandwidth": 1e7}, 500),  # each command leaves the leader twice
        ({"node_bandwidth": 1e7, "read_fraction": 1}, 1000),  # and each value that is read, once
        ({"fsync": "1ms", "fsync_bytes": 2510}, 250),  # a command takes four fsyncs
    ],
)
def test_cards_and_disks_limit_raft_alone(limit: dict[str, Any], capacity: float) -> None:
    run = quiet_run(RAFT, command_bytes=10_000, ordering="fifo", **EAGER | QUICK | limit)
    assert run.throughput == pytest.approx(capacity, rel=0.1)


@pytest.mark.filterwarnings("ignore::distlab.DistlabWarning")
def test_a_cluster_that_is_stuck_behind_a_full_log_says_why():
    churn = "kind=crash, target=leader, rate=50, duration=1ms"
    tiny_log = {"snapshot_every": 15, "log_capacity": 16, "delay": "20ms", "faults": churn}
    runs = [dl.run(RAFT, nodes=5, **tiny_log, seed=seed) for seed in range(1, 9)]
    is_explained = [any("fill the log" in warning.sentence for warning in run.warnings) for run in runs]
    assert is_explained == [run.violations > 0 for run in runs]
    assert 0 < sum(is_explained) < len(runs)

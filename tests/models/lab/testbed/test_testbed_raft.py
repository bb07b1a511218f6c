"""Raft on the test bed. Each docstring derives the expected figure."""

from typing import Any

import numpy as np
import pytest

import distlab as dl

pytestmark = pytest.mark.may_warn("event: took no commands")
RAFT = "consensus.raft"
FREE = {"processing": None, "node_bandwidth": None, "fsync": None}
SHORT = {"duration": 0.6, "warmup": 0.2, "check_history": False}
ROUND_TRIPS = [[1, 20, 100], [20, 1, 80], [100, 80, 1]]  # ms


def run(design: dict[str, Any] | None = None, **bed: Any) -> dl.Run:
    return dl.run("lab.testbed", model=dl.setup(RAFT, **design or {}), **bed)


def busiest(result: dl.Run) -> tuple[str, int]:
    return result.bottleneck, int(result.bottleneck_node)


@pytest.mark.parametrize("nodes", [3, 5, 9])
def test_without_batches_capacity_falls_as_the_cluster_grows(nodes: int) -> None:
    """The leader receives a request and nodes - 1 acknowledgements for each write, as in Paxi's model."""
    load = {"clients": 50, "read_fraction": 0, **FREE | SHORT | {"processing": 1e-4}}
    result = run({"batch_while_busy": False}, nodes=nodes, **load)
    assert result.throughput == pytest.approx(1 / (nodes * 1e-4), rel=0.1)
    assert busiest(result) == ("processor", 0)


@pytest.mark.parametrize("nodes", [3, 9])
def test_group_commit_shares_the_acknowledgements(nodes: int) -> None:
    """In each fsync of 2 ms, the leader spends at most 50 us on each machine, and the rest on requests."""
    result = run(nodes=nodes, clients=400, read_fraction=0, processing=5e-5, fsync=2e-3, **SHORT)
    assert (1 - (nodes + 1) * 5e-5 / 2e-3) / 5e-5 < result.throughput < 1 / 5e-5
    assert busiest(result) == ("processor", 0)


@pytest.mark.parametrize("read_mode", ["read_index", "log", "lease"])
@pytest.mark.parametrize("read_fraction, copies", [(0, 4), (0.5, 2.5), (1, 1)])
def test_the_leaders_card_limits_large_values(read_mode: str, read_fraction: float, copies: float) -> None:
    """A written value goes to four followers, and one that is read goes to its client."""
    load = {"clients": 100, "read_fraction": read_fraction, "value_size": 10_000}
    result = run({"read_mode": read_mode}, nodes=5, **load | FREE | SHORT | {"node_bandwidth": 1e8})
    assert result.throughput == pytest.approx(1e8 / (copies * 10_064), rel=0.1)
    assert busiest(result) == ("network card", 0)


@pytest.mark.parametrize("value_size", [1000, 6000, 25_000])
def test_the_disks_limit_writes(value_size: int) -> None:
    """Every disk writes 10 kB in 1 ms, and an entry has a header of 16 bytes."""
    disks = {"fsync": 1e-3, "fsync_bytes": 1e4}
    result = run(clients=60, read_fraction=0, value_size=value_size, **FREE | SHORT | disks)
    assert result.throughput == pytest.approx(1e7 / (value_size + 16), rel=0.1)
    assert result.bottleneck == "disk"


@pytest.mark.parametrize(
    "design, reads",
    [
        ({}, [21, 40, 120]),
        ({"read_mode": "log"}, [22, 41, 121]),
        ({"read_mode": "lease"}, [1, 20, 100]),
        ({"read_mode": "local"}, [1, 1, 1]),
        ({"read_mode": "lease", "reads_anywhere": True}, [1, 21, 101]),
    ],
)
def test_latency_at_each_site(design: dict[str, Any], reads: list[int]) -> None:
    """A write takes a round trip to the leader, 20 ms to its nearest follower, and an fsync of 1 ms."""
    load = {"arrival_rate": 10, "read_fraction": 0.5, "duration": 30}
    result = run(design, links=dl.topology(ROUND_TRIPS), **load | FREE | {"fsync": 1e-3}, keep="sites")
    sites = result.table("sites")
    assert 1000 * np.asarray(sites["write_latency_p50"]) == pytest.approx([22, 41, 121], rel=0.03)
    assert 1000 * np.asarray(sites["read_latency_p50"]) == pytest.approx(reads, rel=0.03)


def test_long_links_need_no_settings() -> None:
    """Two round trips of 320 ms and 1 to 2 fsyncs, although 1600 entries are uncommitted at any time."""
    result = run(delay=0.16, arrival_rate=5000, read_fraction=0, duration=3)
    assert (result.success_ratio, result.violations, result.lost) == (1, 0, 0)
    assert result.latency_p99 == pytest.approx(0.642, rel=0.02)
    assert result.failure_timeout == pytest.approx(5 * 0.32)


def test_a_chosen_window_is_a_limit() -> None:
    """Four appends of one entry in each round trip of 10 ms."""
    result = run({"pipeline": 4, "batch": 1}, delay=0.005, clients=20, read_fraction=0, **FREE | SHORT)
    assert result.throughput == pytest.approx(400, rel=0.05)


@pytest.mark.parametrize("down, success", [([2], 1), ([1, 2], 0.5), ([0, 1, 2], 0.5)])
def test_success_needs_a_majority(down: list[int], success: float) -> None:
    """The servers are down for the second half of the measured time."""
    result = run(faults="; ".join(f"kind=crash, node={node}, time=3" for node in down), duration=5)
    assert result.success_ratio == pytest.approx(success, abs=0.03)
    assert (result.lost, result.violations) == (0, 0)


@pytest.mark.parametrize("seed", range(3))
@pytest.mark.parametrize("kind", ["crash", "isolate"])
def test_node_0_leads_and_its_failure_loses_nothing(kind: str, seed: int) -> None:
    """An election takes 150 to 300 ms, and a client asks again after 300 ms."""
    result = run(faults=f"kind={kind}, node=0, time=2", read_fraction=0.5, duration=4, seed=seed)
    assert 0.15 <= result.unavailability < 0.65
    assert (result.lost, result.stale_fraction, result.is_linearizable) == (0, 0, 1)


@pytest.mark.parametrize("seed", range(3))
def test_lost_disks_lose_rate_times_window(seed: int) -> None:
    """1000 writes a second for 2 s."""
    faults = "kind=crash, node=each, time=2, duration=0.1, disk=lost"
    with pytest.warns(dl.DistlabWarning):
        result = run(faults=faults, read_fraction=0, warmup=0, duration=5, seed=seed)
    assert result.lost == pytest.approx(2000, rel=0.07)


def catch_up(**bed: Any) -> dl.Run:
    """Server 2 returns without most of the log when server 1 fails, so writes wait for a snapshot."""
    faults = "kind=crash, node=2, time=1, duration=7; kind=crash, node=1, time=8"
    design = {"log_capacity": 1024, "snapshot_every": 10}
    return run(design, faults=faults, read_fraction=0, arrival_rate=200, duration=11, **bed)


@pytest.mark.parametrize("keys, written", [(1000, 800), (100_000, 1590)])
def test_a_snapshot_weighs_the_written_keys(keys: int, written: int) -> None:
    """1600 writes reach keys (1 - e^(-1600 / keys)) keys. Each takes 0.2 ms, after at most one heartbeat."""
    result = catch_up(keys=keys, value_size=10_000, **FREE | {"node_bandwidth": 5e7})
    assert 0.95 * written * 2e-4 < result.unavailability < 1.05 * written * 2e-4 + 0.06
    assert result.violations == 0


def test_doubling_the_connections_changes_nothing() -> None:
    failover = {"faults": "kind=crash, node=0, time=2", "duration": 4}
    for pair in (
        [run(connections=count, **failover) for count in (2000, 4000)],
        [catch_up(connections=count, delay=0.01) for count in (2000, 4000)],
    ):
        for name in ("throughput", "latency_mean", "unavailability", "messages"):
            assert pair[0][name] == pytest.approx(pair[1][name], rel=0.01)


@pytest.mark.parametrize("nodes", [1, 2, 9])
@pytest.mark.parametrize("design", [RAFT, dl.preset("etcd")], ids=["Raft", "etcd"])
def test_clusters_of_any_size_serve(design: Any, nodes: int) -> None:
    result = dl.run("lab.testbed", model=design, nodes=nodes, duration=2)
    assert (result.success_ratio, result.is_linearizable, result.violations) == (1, 1, 0)
    assert result.latency_p99 < 0.01


@pytest.mark.parametrize(
    "fault",
    ["kind=slow, node=each, amount=30", "kind=disk_slow, node=each, amount=3000", "kind=crash, node=each"],
)
def test_it_recovers_from_an_overload_or_an_outage(fault: str) -> None:
    result = run(
        faults=f"{fault}, time=2, duration=3", read_fraction=0.5, duration=12, interval=1, keep="series"
    )
    success = np.asarray(result.table("series")["success_ratio"])
    assert np.nanmin(success) < 0.7
    assert success[-2] == 1


@pytest.mark.parametrize("ordering", ["fifo", "none"])
@pytest.mark.parametrize("design", [{}, {"endpoint": "any"}, {"reads_anywhere": True}, {"read_mode": "log"}])
def test_groups_and_streamed_snapshots_violate_nothing(design: dict[str, Any], ordering: str) -> None:
    small_log = {"log_capacity": 128, "snapshot_every": 30, "chunk_bytes": 64}
    crashes = "kind=crash, node=random, rate=1, duration=0.6, disk=torn"
    faults = f"{crashes}; kind=isolate, node=leader, rate=0.5, duration=0.5"
    runs = dl.sweep(
        "lab.testbed", model=dl.setup(RAFT, **design | small_log), faults=faults, ordering=ordering,
        loss=0.02, duplicate=0.05, fsync="exponential(3ms)", fsync_bytes=500, arrival_rate=400,
        read_fraction=0.3, keys=50, duration=6, reps=5, threads=1, progress=False,
    ).array  # fmt: skip
    assert runs["violations"].sum() == runs["lost"].sum() == 0
    assert runs["is_linearizable"].min() == 1
    assert runs["success_ratio"].mean() > 0.3

"""Batches, disks and dead followers of Multi-Paxos, against capacities and latencies worked out by hand."""

from typing import Any

import pytest

import distlab as dl

PAXOS = "consensus.paxos"
ALONE: dict[str, Any] = {"protocol": "multi", "read_fraction": 0, "warmup": 0.2, "heal_time": 0, "seed": 1}


def run_bed(design: str = "", **settings: Any) -> dl.Run:
    load = {"read_fraction": 0, "warmup": 0.5, "duration": 1.5, "seed": 1}
    return dl.run("lab.testbed", model=f"{PAXOS}({design})", **load | settings)


@pytest.mark.parametrize("fsync", [None, "10us", "100us", "1ms", "10ms"])
def test_five_servers_take_12000_writes_on_any_disk(fsync: str | None) -> None:
    """One message for each write and follower would limit them to 1 / (5 * 50 us) = 4000."""
    run = run_bed(nodes=5, arrival_rate=12_000, fsync=fsync)
    assert run.success_ratio == 1
    assert run.latency_p99 < 0.05


@pytest.mark.parametrize("roles", [{"nodes": 5}, {"proposers": 1, "acceptors": 4}])
@pytest.mark.parametrize(("batches", "inputs_per_write"), [(False, 5), (True, 1)])
@pytest.mark.former_defaults
def test_a_busy_leader_pays_for_one_vote_per_batch(
    roles: dict[str, int], batches: bool, inputs_per_write: int
) -> None:
    load = {"clients": 500, "client_pace": 1e6, "keys": 1000, "warmup": 0.6, "duration": 2}
    run = dl.run(PAXOS, **ALONE | load | roles, processing="100us", batch_while_busy=batches)
    assert run.throughput == pytest.approx(10_000 / inputs_per_write, rel=0.06)


@pytest.mark.parametrize("storage", ["async", "batched"])
def test_a_lone_write_waits_for_no_batch(storage: str) -> None:
    """Two round trips, an fsync, and the inputs of the leader, a follower and the leader again.

    A follower that writes in the background has one more input, for the end of its fsync.
    """
    costs = {"delay": "1ms", "fsync": "2ms", "processing": "100us", "heartbeat_interval": 50, "timeout": 100}
    lone = {"nodes": 2, "clients": 1, "client_pace": 20, "duration": 2}
    run = dl.run(PAXOS, **ALONE | costs | lone, storage=storage, batch_while_busy=True)
    inputs = 4 if storage == "async" else 3
    assert run.latency_max == pytest.approx(0.004 + 0.002 + inputs * 100e-6, rel=0.001)


@pytest.mark.may_warn("overload")  # the disk is never idle
@pytest.mark.parametrize(("storage", "wait_in_fsyncs"), [("async", 0), ("batched", 0.5)])
def test_a_server_that_takes_turns_answers_nothing_during_an_fsync(
    storage: str, wait_in_fsyncs: float
) -> None:
    """The disk is never idle, so a read under the lease finds half an fsync left on average."""
    load = {"arrival_rate": 2000, "read_fraction": 0.5, "duration": 3, "nodes": 1}
    run = run_bed(f"storage={storage}, lease=1", fsync="10ms", processing=None, delay="1ms", **load)
    assert run.read_latency_mean == pytest.approx(0.002 + wait_in_fsyncs * 0.01, rel=0.05)


@pytest.mark.parametrize(("storage", "leaders"), [("async", 1), ("batched", 2)])
def test_a_stalled_disk_deposes_only_a_leader_that_waits_for_it(storage: str, leaders: int) -> None:
    stall = "kind=disk_slow, node=0, amount=4000, at=1s, lasts=1s"
    run = dl.run(PAXOS, **ALONE, nodes=3, fsync="1ms", storage=storage, faults=stall, duration=3)
    assert run.leaders == leaders


def test_the_spread_of_fsyncs_is_that_of_a_lone_write() -> None:
    lone = {"nodes": 1, "clients": 1, "delay": "1ms", "duration": 20}
    run = dl.run(PAXOS, **ALONE | lone, fsync="10ms", fsync_spread=0.2)
    assert run.latency_mean == pytest.approx(0.012, rel=0.02)
    assert run.latency_max == pytest.approx(0.014, rel=0.01)


@pytest.mark.may_warn("warmup")
@pytest.mark.parametrize(("absence", "copies"), [("at=0.5s", 1), ("at=0.5s, lasts=0.5s", 2)])
def test_only_live_followers_use_the_leaders_card(absence: str, copies: int) -> None:
    heavy = {"clients": 30, "value_size": 100_000, "node_bandwidth": 1.25e8, "keys": 20}
    run = run_bed(faults=f"kind=crash, node=2, {absence}", warmup=2, duration=4, **heavy)
    assert run.throughput == pytest.approx(1250 / copies, rel=0.02)


@pytest.mark.parametrize("roles", [{"nodes": 3}, {"proposers": 1, "acceptors": 3}])
def test_a_follower_that_returns_can_replace_the_other(roles: dict[str, int]) -> None:
    faults = "kind=crash, node=2, at=0.2s, lasts=1s; kind=crash, node=1, at=1.5s"
    run = dl.run(PAXOS, **ALONE | roles, fsync="1ms", faults=faults, duration=2.5)
    assert run.success_ratio == 1
    assert run.latency_max < 0.02  # less than a heartbeat interval, so nothing had to be repeated

"""A disk's use is the time that it is busy, but only its bandwidth can overload it."""

from typing import Any

import numpy as np
import pytest

import distlab as dl

PRIMARY = "replication.leader_follower_store"


def run_writes(design: str = "ack=async", **settings: Any) -> dl.Run:
    usual = {"read_fraction": 0, "duration": 5, "keep": "machines", "check_history": False, "seed": 1}
    return dl.run("lab.testbed", model=f"{PRIMARY}({design})", **usual | settings)


@pytest.mark.parametrize("rate", [20, 100, 300])
def test_busy_time_of_a_disk_with_group_commit(rate: int) -> None:
    """A busy period ends with the first fsync in which nothing arrives, and a rest lasts 1 / rate."""
    busy = 0.01 * np.exp(rate * 0.01)
    run = run_writes(arrival_rate=rate, fsync="10ms", processing=None, duration=100)
    leader = run.table("machines")[0]
    assert leader["disk"] == pytest.approx(busy / (busy + 1 / rate), rel=0.05)
    assert leader["disk_bandwidth"] == pytest.approx(rate * 116 / (2**20 / 0.01), rel=0.05)


def test_a_disk_that_is_always_busy_is_named_but_not_overloaded() -> None:
    run = run_writes(arrival_rate=500, fsync="50ms")
    assert (run.bottleneck, run.success_ratio, run.warnings) == ("disk", 1, ())
    assert run.utilisation > 0.99


def test_a_disk_without_spare_bandwidth_is_overloaded() -> None:
    with pytest.warns(dl.DistlabWarning, match="the disk of machine . cannot keep up"):
        run = run_writes(arrival_rate=500, fsync="50ms", fsync_bytes=1000)
    assert run.table("machines")["disk_bandwidth"].max() > 0.9


def test_a_closed_loop_waits_for_the_disk_until_the_processor_is_full() -> None:
    few, many = (run_writes(clients=count, fsync="10ms", processing="200us") for count in (20, 400))
    assert (few.bottleneck, many.bottleneck) == ("disk", "processor")
    assert few.table("machines")["processor"].max() > 0.1


def test_a_full_network_card_is_named_beside_a_disk_that_never_rests() -> None:
    run = run_writes("ack=all", clients=100, fsync="10ms", value_size=10_000, node_bandwidth=1e7)
    assert run.bottleneck == "network card"
    assert run.table("machines")["disk"].max() > 0.99


def test_a_stalled_disk_is_named_beside_a_processor_that_serves_reads() -> None:
    stall = dl.fault("disk_slow", node=0, amount=10_000, at=3)
    run = run_writes("ack=any", faults=stall, read_fraction=0.9, arrival_rate=5000)
    assert (run.bottleneck, int(run.bottleneck_node)) == ("disk", 0)
    assert run.table("machines")["processor"].max() > 0.1


def test_a_crash_ends_the_fsync_under_way() -> None:
    faults = "kind=disk_slow, node=2, amount=10000, at=1; kind=crash, node=2, at=2"
    assert run_writes(faults=faults).table("machines")["disk"][2] == pytest.approx(0.25, abs=0.01)

"""Where clients ask and how long they wait, against the number of trips that an operation needs."""

from typing import Any

import numpy as np
import pytest

import distlab as dl

RAFT = "consensus.raft"
TRIP = 0.1  # s, there and back between two servers
FAR = {
    "nodes": 3, "election_timeout": 1, "election_spread": None, "heartbeat_interval": 0.1, "delay": TRIP / 2,
    "client_delay": 0, "fsync": 0, "clients": 1, "client_pace": 10, "retry_timeout": 2, "warmup": 10,
    "duration": 40, "heal_time": 0,
}  # fmt: skip


def run(**changes: Any) -> dl.Run:
    return dl.run(RAFT, **FAR | changes)


@pytest.mark.parametrize("read_fraction", [0, 1])
@pytest.mark.parametrize("endpoint, trips", [("leader", 1), ("follower", 2)])
def test_an_operation_takes_one_round_trip_and_one_more_at_a_follower(
    read_fraction: int, endpoint: str, trips: int
) -> None:
    """A periodic heartbeat is always under way here, and a read does not wait for it."""
    result = run(read_fraction=read_fraction, endpoint=endpoint)
    assert (result.latency_mean, result.latency_max) == pytest.approx((trips * TRIP,) * 2, rel=0.01)


@pytest.mark.parametrize("read_fraction", [0, 1])
def test_two_of_three_random_servers_are_followers(read_fraction: int) -> None:
    result = run(read_fraction=read_fraction, endpoint="any", duration=300)
    assert result.latency_mean == pytest.approx(5 / 3 * TRIP, rel=0.03)


def test_a_read_waits_for_the_round_of_earlier_reads() -> None:
    """Many clients keep rounds running back to back, so a read waits for up to one more."""
    result = run(read_fraction=1, clients=50, client_pace=50, duration=60)
    assert (result.latency_mean, result.latency_max) == pytest.approx((1.5 * TRIP, 2 * TRIP), rel=0.02)


@pytest.mark.parametrize("client_delay, both_ways", [(None, TRIP), (0.003, 0.006)])
def test_clients_have_a_delay_of_their_own(client_delay: float | None, both_ways: float) -> None:
    result = run(read_fraction=0, client_delay=client_delay)
    assert result.latency_mean == pytest.approx(TRIP + both_ways, rel=0.01)


def test_a_row_of_links_comes_before_client_delay() -> None:
    result = run(read_fraction=0, links="from=3, delay=20ms")
    assert result.latency_mean == pytest.approx(TRIP + 0.02, rel=0.01)


@pytest.mark.parametrize("read_mode", ["log", "read_index", "lease"])
@pytest.mark.parametrize("endpoint", ["follower", "any"])
def test_answers_by_followers_are_linearizable_under_faults(endpoint: str, read_mode: str) -> None:
    runs = dl.sweep(
        RAFT, nodes=3, outsiders=1, change_rate=0.5, endpoint=endpoint, read_mode=read_mode, cas_fraction=0.2,
        crash_rate=0.3, partition_rate=0.5, loss=0.02, snapshot_every=20, duration=4, reps=20, threads=1,
    ).array  # fmt: skip
    assert runs["is_linearizable"].all() and not runs["violations"].any()
    assert runs["throughput"].mean() > 5


def test_one_server_has_no_follower() -> None:
    with pytest.raises(ValueError, match="at least 2 servers"):
        dl.run(RAFT, nodes=1, endpoint="follower")


def test_the_spread_of_etcd_follows_its_timeout() -> None:
    """The first of two timeouts between t and 2 t ends after 4 t / 3. It began half a heartbeat before."""
    world = {"clients": 0, "leader_crash": 20, "stop_at_leader": True, "duration": 40, "reps": 200}
    swept = dl.sweep(dl.preset("etcd"), election_timeout=[1, 2, 4], **world, threads=1)
    assert np.asarray(swept["downtime_mean"]) == pytest.approx(np.array([1, 2, 4]) * 4 / 3 - 0.05, rel=0.04)
    same = (
        dl.preset("etcd", election_timeout=2),
        dl.preset("etcd", settings={"election-timeout": 2050}),
        dl.preset("etcd", election_timeout=2, election_spread=2),
    )
    assert len({dl.run(preset, clients=0).fingerprint for preset in same}) == 1


@pytest.mark.parametrize(
    "settings, text",
    [
        ({"election-timeout": 499}, "at least 5 times"),
        ({"election-timeout": 51_000}, "at most 50000"),
        ({"heartbeat-interval": 0}, "above 0"),
        ({"heartbeat-interval": 0.5}, "whole number"),
    ],
)
def test_the_preset_refuses_the_timers_that_etcd_refuses(settings: dict[str, object], text: str) -> None:
    with pytest.raises(ValueError, match=text):
        dl.preset("etcd", settings=settings)


def test_a_retry_timeout_that_outlasts_the_run_warns():
    with pytest.warns(dl.DistlabWarning, match="retry_timeout = 5 s is not below duration = 2 s"):
        dl.run("consensus.raft", retry_timeout="5s", duration=2, cold_start=True)


def test_a_follower_of_etcd_asks_for_one_read_index_at_a_time() -> None:
    """A read waits for the request that is under way, and then for its own."""
    busy = run(nodes=2, storage="batched", endpoint="follower", read_fraction=1, clients=20, client_pace=100)
    assert busy.latency_max == pytest.approx(4 * TRIP, rel=0.02)


def test_reads_that_share_an_index_are_linearizable_under_faults() -> None:
    runs = dl.sweep(
        RAFT, nodes=3, storage="batched", endpoint="any", keys=1, delay="exponential(10ms)", loss=0.05,
        duplicate=0.2, crash_rate=0.2, partition_rate=0.5, retry_timeout=0.05, reps=30, seed=1,
    )  # fmt: skip
    assert runs.mean("violations") == runs.mean("stale_reads") == 0 and runs.mean("is_linearizable") == 1

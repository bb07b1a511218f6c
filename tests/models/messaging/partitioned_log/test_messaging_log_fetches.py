"""Partitions share the fetches of followers and of consumers."""

import pytest

import distlab as dl

LOG = "messaging.partitioned_log"
PLAIN = {"delay": 0, "linger": 0, "partitioner": "round_robin", "seed": 1}
FAR = PLAIN | {"brokers": 2, "replication_factor": 2, "partitions": 4, "replica_delay": 0.1, "consumers": 0}
LEAVE = PLAIN | {"brokers": 1, "replication_factor": 1, "min_insync": 1, "partitions": 2, "consumers": 2}
LEAVE |= {"change_at": 0.1, "heartbeat_interval": 0.2, "changed_consumer": 0, "service": 0}


def arrivals(count, gap):
    return {"interarrival": 1, "arrival_rate": 1 / gap, "duration": (count + 0.5) * gap}


@pytest.mark.parametrize(("fetchers", "delay"), [(0, 0.24), (1, 0.32), (2, 0.32), (3, 0.24)])
def test_a_write_waits_while_its_fetcher_copies_another_partition(fetchers, delay):
    """P0 is written at 60 ms, and P2 at 180 ms. The first fetches arrive at 100 ms, and again at 300 ms."""
    result = dl.run(LOG, **FAR, **arrivals(3, 0.06), acks="leader", replica_fetchers=fetchers)
    assert result.watermark_delay_max == pytest.approx(delay)


def test_a_busy_fetcher_never_times_out():
    shared, own = (
        dl.run(LOG, **FAR | {"partitions": 12, "partitioner": "key"}, arrival_rate=40, replica_fetchers=n)
        for n in (1, 0)
    )
    assert shared.latency_p90 < 6 * 0.2 + 0.01 < own.latency_p90  # five requests are ahead of a record


def test_shared_fetches_lose_nothing_through_crashes():
    faults = {"crash_rate": 0.3, "restart": 0.5, "broker_session": 0.3, "consumer_crash_rate": 0.3}
    fetches = {"replica_fetchers": [1, 2], "fetch_wait": 0.5, "replica_delay": "exponential(20ms)"}
    rows = dl.sweep(
        LOG, **faults, **fetches, crash_kind="process", arrival_rate=50, heal_time=200, reps=20, seed=1
    ).array
    assert rows["leader_changes"].any() and rows["partitions_moved"].any()
    assert not any(
        rows[name].any() for name in ("violations", "records_lost", "records_pending", "unconsumed")
    )


@pytest.mark.parametrize("assignor", ["range", "cooperative_sticky"])
@pytest.mark.parametrize(("brokers", "limit", "wait"), [(1, 4, 1), (1, 1.25, 0.25), (1, 0, 0), (2, 4, 0)])
def test_a_new_partition_waits_for_the_pending_fetch_at_its_broker(assignor, brokers, limit, wait):
    """The new partition gets a record at 1 s, and the consumer's old one at 2 s."""
    result = dl.run(
        LOG, **LEAVE | {"brokers": brokers}, **arrivals(2, 1), fetch_wait=limit, assignor=assignor
    )
    assert result.end_to_end_max == pytest.approx(wait, abs=1e-6)


def test_the_trace_and_the_scene_show_the_wait():
    result = dl.run(LOG, **LEAVE, **arrivals(2, 1), fetch_wait=4, trace=True)
    assert result.trace.text().count("fetch pending") == 1
    assert any("earlier fetch" in moment.caption for moment in result.show().moments)

"""Transactions of messaging.partitioned_log: delays against closed forms, hangs, zombies and faults."""

import numpy as np
import pytest

import distlab as dl

LOG = "messaging.partitioned_log"
BASE = {
    "transaction_interval": 0.1,
    "isolation": "read_committed",
    "partitions": 1,
    "consumers": 1,
    "arrival_rate": 200,
}
HANG = {"producers": 2, "transactional_producers": 1, "hang_at": 1, "arrival_rate": 10, "duration": 80}


def run(**params):
    return dl.run(LOG, seed=1, **BASE | params)


def runs(reps, **params):
    return dl.sweep(LOG, reps=reps, seed=1, **BASE | params).array


@pytest.mark.parametrize("producers", [1, 2, 4])
def test_a_record_waits_for_the_last_of_the_open_transactions(producers):
    """The largest of n uniform waits has the mean n / (n + 1). A transaction opens one gap late."""
    quick = {
        "delay": 0,
        "replica_delay": 0,
        "transaction_interval": 1,
        "duration": 2,
        "arrival_rate": 1000 * producers,
    }
    delays = runs(60, producers=producers, consumers=0, **quick)["visibility_delay_mean"]
    assert abs(delays.mean() - producers / (producers + 1)) < 4 * delays.std() / np.sqrt(60)


def test_a_hang_blocks_others_for_the_timeout_and_up_to_one_scan():
    a = runs(40, **HANG)
    assert 59.9 < a["longest_block"].min() < 62
    assert 68 < a["longest_block"].max() < 70.1
    assert (a["end_to_end_max"] > 58).all()
    assert (a["transactions_expired"] == 1).all()
    assert not a["violations"].any()


def test_with_read_uncommitted_nobody_waits_and_aborted_records_are_read():
    r = run(**HANG, isolation="read_uncommitted")
    assert r["bystander_delay_max"] < 0.02
    assert r["aborted_reads"] == r["records_aborted"] > 0


def test_the_watermark_moves_while_the_stable_offset_stands():
    rows = run(**HANG, keep="stability").table("stability")
    assert rows["stable_offset"][5] == rows["stable_offset"][60] < rows["watermark"][60] - 200
    assert (rows["held_back"] == rows["watermark"] - rows["stable_offset"]).all()
    assert rows["held_back"][-1] == 0


def test_a_new_instance_ends_the_block_and_fences_the_old_one():
    zombie = {"hang_at": 1, "replace_after": 2, "hang_for": 4}
    r = run(**zombie)
    assert 2 < r["longest_block"] < 2.11
    assert (r["writes_fenced"], r["transactions_aborted"], r["aborted_reads"], r["violations"]) == (
        1,
        1,
        0,
        0,
    )
    assert r["consumed"] == r["records_sent"] - r["records_aborted"]
    assert run(**zombie, bug="zombie_producer_unfenced")["aborted_reads"] == 1


def test_consumers_get_exactly_the_committed_records():
    r = run(producers=3, partitions=4, transaction_aborts=0.3)
    assert 0 < r["records_aborted"] == r["records_sent"] - r["consumed"]


def test_a_transaction_writes_one_marker_to_each_partition_that_it_touched():
    tens = {"transaction_interval": 1e6, "transaction_records": 10, "partitions": 12, "partitioner": "random"}
    a = runs(20, **tens)
    markers = a["markers_per_record"] * a["records_sent"] / a["transactions_committed"]
    assert abs(markers.mean() - 12 * (1 - (11 / 12) ** 10)) < 4 * markers.std() / np.sqrt(20)


def test_transactions_stay_atomic_under_faults():
    faults = {
        "crash_rate": 0.1,
        "restart": 1,
        "broker_session": 0.3,
        "flush": "messages",
        "producer_crash_rate": 0.2,
    }
    network = {"disconnects": 0.02, "produce_errors": 0.02, "delay": "exponential(2ms)"}
    a = runs(
        60, producers=3, partitions=3, transaction_timeout=0.4, transaction_scan=0.1, **faults, **network
    )
    assert a["transactions_expired"].any()
    assert a["writes_fenced"].any()
    assert not a["violations"].any()
    assert not a["aborted_reads"].any()


@pytest.mark.parametrize(
    ("params", "text"),
    [
        ({"acks": "leader"}, "acks = all"),
        ({"transactional_producers": 2}, "at most producers"),
        ({"transaction_interval": None, "hang_at": 1}, "set transaction_interval"),
    ],
)
def test_bad_input(params, text):
    with pytest.raises(ValueError, match=text):
        run(**params)


def test_a_block_that_outlasts_the_arrivals_is_measured_to_its_end():
    assert 300 <= run(**HANG, transaction_timeout=300)["longest_block"] < 311
    assert run(**HANG, transaction_timeout=30, heal_time=0)["longest_block"] < 41

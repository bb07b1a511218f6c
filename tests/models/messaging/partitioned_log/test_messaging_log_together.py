"""Where the parts of messaging.partitioned_log meet: producers, groups, transactions and compaction."""

import random

import pytest

import distlab as dl

LOG = "messaging.partitioned_log"
COMPACT = {"cleanup": "compact", "segment_bytes": 5000, "cleanup_interval": 1}
EXACT = {"transaction_interval": 0.2, "isolation": "read_committed", "commit": "txn"}


def test_a_producer_that_restarts_aborts_its_transaction():
    plain = dl.run(LOG, seed=1, producer_crash_rate=3, delay=0.01)
    assert plain["reprocessed"] > 0
    run = dl.run(LOG, seed=1, producer_crash_rate=3, delay=0.01, heal_time=60, **EXACT)
    assert run["transactions_aborted"] > 0
    assert run["reprocessed"] == run["violations"] == 0
    assert run["consumed"] == run["records_sent"] - run["records_aborted"] > 0


def test_fenced_batches_do_not_hold_up_the_next_transaction():
    busy = {"partitions": 1, "arrival_rate": 10_000, "duration": 3, "consumers": 0}
    run = dl.run(LOG, seed=1, producer_crash_rate=2, **busy, **EXACT | {"commit": "auto"})
    assert run["writes_fenced"] > 5
    assert run["records_pending"] == 0


def test_records_that_wait_for_a_transaction_are_pending():
    run = dl.run(LOG, seed=1, hang_at=5, **EXACT)
    assert run["records_sent"] == dl.run(LOG, seed=1)["records_sent"]
    assert run["records_sent"] == run["records_acknowledged"] + run["records_pending"]
    assert 0.45 < run["success_ratio"] < 0.57


def test_a_key_that_moves_keeps_a_value_in_each_partition():
    grown = COMPACT | {"partitions": 1, "partitions_added": 1, "keys": 50, "dirty_ratio": 0.01}
    deletes = {"keys": 300, "tombstone_share": 0.3, "tombstone_retention": 1}
    assert dl.run(LOG, seed=1, **grown | deletes)["violations"] == 0
    run = dl.run(LOG, seed=1, **grown)
    assert run["records_per_key"] == pytest.approx(run["records_retained"] / 50)
    assert run["records_per_key"] > 1.3
    with pytest.raises(ValueError, match="replay_at needs partitions_added = 0"):
        dl.run(LOG, replay_at=8, **grown)


@pytest.mark.parametrize("blocks", ["consumer", "partition"])
def test_a_record_does_not_inherit_the_failures_of_a_compacted_one(blocks):
    """Each record is replaced within about a second, long before its fifth attempt."""
    run = dl.run(LOG, seed=1, keys=1, poison=1, max_deliveries=5, heal_time=0, retry_blocks=blocks, **COMPACT)
    assert run["failed_attempts"] > 5
    assert run["dead_letters"] == 0


def test_added_partitions_count_in_the_closed_form_of_moves():
    p = {"partitions_added": 12, "change_at": 6, "group_change": "leave", "duration": 20}
    run = dl.run(LOG, seed=1, assignor="cooperative_sticky", **p)
    assert run.theory["partitions_moved"] == run["partitions_moved"] == 6


@pytest.mark.exact_rows
def test_committed_records_take_effect_once_under_any_mix_of_faults():
    quick = {"broker_session": 1, "restart": 1, "session_timeout": 6, "arrival_rate": 40, "heal_time": 200}
    options = {
        "producers": 3,
        "partitions_added": 2,
        "crash_rate": 0.1,
        "power_loss_at": 4,
        "disconnects": 0.05,
        "produce_errors": 0.05,
        "producer_crash_rate": 1,
        "delivery_timeout": 1,
        "delay": "exponential(5ms)",
        "consumer_crash_rate": 0.1,
        "group_protocol": "server_side",
        "transaction_aborts": 0.3,
    }
    for seed in range(100):
        mix = dict(random.Random(seed).sample(list(options.items()), 5))
        run = dl.run(LOG, seed=seed, flush="messages", **EXACT, **quick, **mix)
        assert run["violations"] == run["reprocessed"] == run["aborted_reads"] == 0, mix
        assert run["consumed"] == run["records_sent"] - run["records_aborted"], mix

"""A cluster of real size, against the conservation of records, counts of partitions, and small clusters."""

import numpy as np
import pytest

import distlab as dl

# All runs share the timers of QUICK, so each ignores some of them.
pytestmark = [pytest.mark.exact_rows, pytest.mark.may_warn("unreached")]

LOG = "messaging.partitioned_log"
LARGE = {"partitions": 10_000, "producers": 1000, "brokers": 100, "consumers": 1000, "keys": 10**6}
LOAD = {"arrival_rate": 1000, "duration": 4, "heal_time": 6, "service": "1ms", "seed": 1}
QUICK = {"broker_session": 0.5, "request_timeout": 1, "session_timeout": 1, "heartbeat_interval": 0.2}
QUICK |= {"commit_interval": 0.5, "consumer_restart": 0.5, "initial_rebalance_delay": 0.2}


def run(**changes):
    return dl.run(LOG, **LARGE | LOAD | QUICK | changes)


def assert_all_arrive(r):
    assert r.records_sent == r.records_acknowledged == r.records_stored == r.consumed > 0
    assert r.violations == r.records_duplicated == r.records_reordered == r.final_lag == 0


@pytest.mark.parametrize("consumers", [4, 1000])
def test_a_lone_record_takes_its_linger_and_two_round_trips(consumers):
    r = run(consumers=consumers, keep="records")
    assert_all_arrive(r)
    records = r.tables["records"]
    assert np.median(records["settled"] - records["sent"]) == pytest.approx(0.005 + 2 * 0.001 + 2 * 0.0005)
    assert (records["producer"] == records["key"] % 1000).all()


@pytest.mark.parametrize("kind", ["crash", "pause", "isolate"])
def test_a_failed_broker_hands_over_its_share_of_the_partitions(kind):
    r = run(faults=f"kind={kind}, node=77, time=1, duration=2")
    assert (r.leader_changes, r.isr_shrinks) == (10_000 / 100, 3 * 10_000 / 100)
    assert_all_arrive(r)


def test_producers_that_crash_lose_no_record():
    r = run(producer_crash_rate=1, disconnects=0.05)
    assert r.records_sent == r.records_stored == r.consumed
    assert r.violations == 0


@pytest.mark.parametrize("protocol", ["classic", "server_side"])
@pytest.mark.parametrize("assignor", ["range", "round_robin", "sticky", "cooperative_sticky"])
def test_the_partitions_that_move_are_those_of_the_closed_form(protocol, assignor):
    change = {"change_at": 1, "group_change": "leave", "changed_consumer": 700}
    settings = LARGE | LOAD | QUICK | change | {"group_protocol": protocol, "assignor": assignor}
    r = dl.run(LOG, **settings | {"arrival_rate": 200})
    assert r.partitions_moved == r.theory["partitions_moved"] >= 10
    assert_all_arrive(r)


@pytest.mark.parametrize("protocol", ["classic", "server_side"])
def test_a_group_returns_from_an_outage_with_equal_shares(protocol):
    r = run(change_at=1, group_change="outage", group_protocol=protocol, assignor="sticky", keep="ownership")
    owners = r.tables["ownership"]
    assert np.bincount(owners["consumer"][owners["end"] == 10]).tolist() == [10] * 1000
    assert r.drain_time > 0
    assert_all_arrive(r)


def test_readers_get_exactly_the_records_of_committed_transactions():
    r = run(transaction_interval=0.5, transaction_aborts=0.3, isolation="read_committed")
    assert r.consumed == r.records_stored - r.records_aborted
    assert r.records_aborted / r.records_stored == pytest.approx(0.3, abs=0.03)
    assert r.violations == r.aborted_reads == 0


def test_a_replay_reads_every_record_once():
    r = run(consumers=0, zipf=1.2, replay_at=5, replay_rate=1e5)
    assert (r.replayed, r.replay_missing) == (r.records_stored, 0)


@pytest.mark.parametrize("kind", ["crash", "pause", "isolate", "clog"])
def test_brokers_without_partitions_change_no_outcome(kind):
    """Above 32 brokers, a fault makes only the affected partitions and connections look again."""
    small = {"partitions": 20, "producers": 5, "consumers": 3, "transaction_interval": 0.3}
    small |= {"faults": f"kind={kind}, node=3, time=1, duration=2", "replica_lag_max": 0.5}
    few, many = run(**small, brokers=32), run(**small, brokers=100)
    for name in ("leader_changes", "isr_shrinks", "writable", "isr_size", "consumed", "violations"):
        assert many[name] == pytest.approx(few[name]), name
    assert many.latency_mean == pytest.approx(few.latency_mean, rel=0.1)


@pytest.mark.parametrize("protocol", ["classic", "server_side"])
@pytest.mark.parametrize("change", ["crash", "rolling_restart", "outage"])
def test_consumers_that_never_start_change_no_outcome(protocol, change):
    """In a group that can have more than 255 consumers, a change makes only those react that it concerns."""
    small = {"partitions": 100, "producers": 1, "brokers": 3, "consumers": 5, "group_protocol": protocol}
    small |= {"change_at": 1, "group_change": change, "roll_interval": 0.3, "assignor": "cooperative_sticky"}
    few, many = (run(**small, group_plan=f"time=99, change=consumers, value={most}") for most in (5, 300))
    for name in ("rebalances", "partitions_moved", "pause_time", "consumed", "reprocessed", "violations"):
        assert many[name] == pytest.approx(few[name]), name


def test_the_study_of_settings_runs_at_this_size():
    topic = {"partitions": 10_000, "replication.factor": 3, "min.insync.replicas": 2}
    sizes = {"brokers": 100, "producers": 1000, "consumers": 1000}
    failures = ["disk_loss", "consumer_crash"]
    report = dl.whatif_kafka(topic=topic, **sizes, failures=failures, reps=2, advice=False)
    assert "100 brokers, 1000 producers" in report.head()
    assert report.value("disk_loss.lost")[0] == 0 < report.value("consumer_crash.sent")[0]


@pytest.mark.parametrize(
    ("name", "most"), [("partitions", 16_384), ("producers", 1024), ("brokers", 128), ("consumers", 1023)]
)
def test_each_limit_runs_and_one_more_is_refused(name, most):
    assert_all_arrive(run(**{name: most}, arrival_rate=100))
    with pytest.raises(ValueError, match=name):
        run(**{name: most + 1})

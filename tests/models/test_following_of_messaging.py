"""The models of messaging and transactions follow each request to its outcome after the arrivals stop."""

from __future__ import annotations

from typing import Any

import numpy as np
import pytest

import distlab as dl

pytestmark = pytest.mark.may_warn("overload")

LOG, QUEUE, OUTBOX = "messaging.partitioned_log", "messaging.queue", "messaging.outbox_relay"
SAGA, COMMIT, EVENTS = "transactions.saga", "transactions.atomic_commit", "messaging.event_store"
CRASH = "kind=crash, node=0, at=5s, lasts=3s"
ALL_DEAD = "kind=crash, node=each, at=5s"
HOT = {"consumers": 4, "partitions": 4, "arrival_rate": 30, "service": "100ms", "duration": 30}
HOT_PARTITION = "time=0, change=hot_partition, target=0, value=0.8"
BLOCKED = {"isolation": "read_committed", "transaction_interval": 0.1, "arrival_rate": 100, "duration": 5}
SLOW_CONSUMER = {"partitions": 3, "consumers": 1, "service": "65s", "poll_records": 1, "arrival_rate": 0.02}
BATCH = {"consumers": 8, "initial_messages": 8, "arrival_rate": 0, "service": "10min", "prefetch": 4}
OUTCOMES = {
    LOG: "success_ratio records_lost records_duplicated consumed reprocessed end_to_end_max longest_block",
    QUEUE: "success_ratio once lost acknowledged latency_max",
    OUTBOX: "published duplicates divergent_keys sink_latency_max",
    SAGA: "success_ratio unfinished messages latency_max",
    COMMIT: "committed aborts unresolved lock_time_max",
}


def test_a_write_waits_for_the_failover() -> None:
    """Every partition has a replica on the broker, so writes wait for its session of 9 s."""
    run = dl.run(LOG, faults=CRASH)
    assert (run.success_ratio, run.unanswered) == (1, 0)
    assert run.latency_max == pytest.approx(9, abs=0.1)
    assert run.throughput == pytest.approx(100, rel=0.1)


def test_the_failover_grows_with_the_replicas_on_the_broker() -> None:
    def time_election(**topic: Any) -> float:
        series = dl.run(LOG, **topic, faults=CRASH, duration=16, interval=0.01, keep="series").table("series")
        return series["time"][np.argmax(series["epoch"] > series["epoch"][0])]

    assert time_election(partitions=12) == pytest.approx(14.01, abs=0.011)
    assert time_election(partitions=1200) == pytest.approx(14.96, abs=0.011)
    assert time_election(partitions=1200, brokers=6) == pytest.approx(14.48, abs=0.011)


def test_losses_are_counted_after_the_failover() -> None:
    lagging = {"acks": "leader", "replica_delay": "50ms", "crash_kind": "process", "faults": CRASH}
    assert dl.run(LOG, **lagging).records_lost == dl.run(LOG, **lagging, duration=30).records_lost > 0


def test_consumers_work_off_their_backlog() -> None:
    """Two consumers take 200 of 1000 records a second, so the last of 10 000 is done 40 s after the end."""
    run = dl.run(LOG, arrival_rate=1000, consumers=2, service="10ms", keep="group_series")
    assert run.consumed == run.records_sent and 36 < run.end_to_end_p99 < 48
    assert run.consumer_throughput == pytest.approx(200, rel=0.01) and run.final_lag > 7500
    assert list(run.table("group_series")["time"]) == list(range(10))


def test_dead_brokers_stay_dead_until_they_are_repaired() -> None:
    run = dl.run(LOG, faults=ALL_DEAD, keep="records")
    late = np.sum(run.table("records")["sent"] > 5)
    assert run.records_sent == dl.run(LOG).records_sent and run.unanswered == 0
    assert late <= run.records_refused + run.records_unknown <= late + 5
    repaired = dl.run(LOG, faults=f"{ALL_DEAD}; kind=repair, node=each, at=50s")
    assert repaired.success_ratio == 1 and 45 < repaired.latency_max < 47


def test_errors_do_not_stop_with_the_arrivals() -> None:
    assert dl.run(LOG, produce_errors=1, duration=1).success_ratio == 0


def test_a_group_that_is_stuck_says_so() -> None:
    with pytest.warns(dl.DistlabWarning, match="consumer group is stuck"):
        run = dl.run(LOG, poison=0.01)
    assert run.consumed + run.unconsumed == run.records_sent and run.unconsumed > 1000


@pytest.mark.parametrize(
    ("model", "settings"),
    [
        (LOG, {"faults": CRASH}),
        (LOG, HOT | {"group_plan": HOT_PARTITION}),
        (LOG, HOT | {"keys": 1}),
        (LOG, BLOCKED | {"faults": "kind=crash, node=0, at=3.05, lasts=1"}),
        (LOG, SLOW_CONSUMER | {"duration": "2h"}),
        (LOG, {"group_change": "crash", "change_at": 9.9}),
        (LOG, {"acks": "none", "delay": "2s"}),
        (LOG, {"poison": 0.002, "max_deliveries": 5, "redelivery_delay": 20, "retry_blocks": "partition"}),
        (QUEUE, BATCH),
        (QUEUE, {"service": "100s", "duration": 1}),
        (QUEUE, {"broker_crash_at": 1, "restart": "1h", "duration": 2}),
        (OUTBOX, {"events": 20, "sink_time": "2h"}),
        (SAGA, {"step_time": "exponential(5h)", "sagas": 50}),
        (SAGA, {"faults": "kind=pause, node=0, at=2, lasts=2d"}),
        (COMMIT, {"crash_step": "log_commit", "transaction_count": 1}),
        (COMMIT, {"arrival_rate": 1e5, "transaction_count": 200}),
    ],
)
def test_a_far_longer_limit_changes_no_outcome(model: str, settings: dict[str, Any]) -> None:
    limit = {"heal_time" if model in (LOG, QUEUE) else "drain_limit": 1e6}
    followed, limited = dl.run(model, **settings), dl.run(model, **settings, **limit)
    for name in OUTCOMES[model].split():
        assert followed[name] == pytest.approx(limited[name], nan_ok=True), name


@pytest.mark.parametrize("kind", ["pause", "crash"])
@pytest.mark.parametrize(
    ("model", "settings", "metric"),
    [
        (EVENTS, {"commands": 1000}, "latency_max"),
        (OUTBOX, {"events": 200}, "publish_latency_max"),
        (QUEUE, {"consumers": 1, "arrival_rate": 10, "duration": 2}, "latency_max"),
        ("messaging.stream_processor", {"window_size": 1, "watermark_lag": 0, "duration": 4}, "latency_max"),
    ],
)
def test_a_fault_outlasts_the_arrivals(model: str, settings: dict[str, Any], metric: str, kind: str) -> None:
    node = "relay" if model == OUTBOX else 0
    run = dl.run(model, **settings, faults=f"kind={kind}, node={node}, at=1, lasts=100")
    assert 99 < run[metric] < 105


def test_the_queue_counts_sends_without_an_answer() -> None:
    run = dl.run(QUEUE, confirm_loss=0.25)
    assert run.success_ratio + run.unanswered == 1 and run.unanswered == pytest.approx(0.25, abs=0.04)


def test_consumers_that_are_dead_for_good_process_nothing_more() -> None:
    run = dl.run(QUEUE, faults=ALL_DEAD, duration=10)
    assert run.never == pytest.approx(0.5, abs=0.06) and run.waiting == round(run.never * run.sent)


def test_sagas_that_never_end_are_unanswered() -> None:
    run = dl.run(SAGA, faults="kind=pause, node=0, at=2", sagas=400)
    assert run.unanswered == run.unfinished / 400 > 0 and run.success_ratio + run.unanswered == 1


def test_transactions_that_the_limit_leaves_undecided_are_unanswered() -> None:
    run = dl.run(COMMIT, delay=1, timeout=100, drain_limit=0.001)
    assert run.committed + run.aborts + round(1000 * run.unanswered) == 1000 and run.unanswered > 0.05


def test_the_rate_of_commits_covers_only_the_arrivals() -> None:
    run = dl.run(COMMIT, crash_step="log_commit", crash_time=9, restart=300)
    assert 85 < run.throughput < 100 and run.lock_time_max > 300


def test_commands_to_a_dead_store_are_unanswered() -> None:
    run = dl.run(EVENTS, commands=2000, command_rate=500, faults="kind=crash, node=0, at=1")
    assert run.unanswered == pytest.approx(0.75, abs=0.03)
    assert run.committed + run.conflicts + round(2000 * run.unanswered) == 2000


def test_a_late_success_has_the_wait_before_its_own_attempt() -> None:
    seen = set()

    class Spy:
        def record(self, attempt: int, ok: bool, previous_wait: float) -> None:
            seen.add((attempt, ok, previous_wait))

        def retry(self, attempt: int) -> float:
            return 0.5 * attempt

    dl.run(SAGA, retry=Spy, timeout=0.1, step_time="exponential(0.2)", sagas=100)
    assert (2, True, 0.5) in seen and all(wait == 0.5 * (attempt - 1) for attempt, _, wait in seen)

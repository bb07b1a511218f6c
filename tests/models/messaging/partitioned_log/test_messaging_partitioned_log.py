"""Brokers and producers of the partitioned log: closed forms, Kafka's documented behaviour, all schedules."""

import math

import numpy as np
import pytest

import distlab as dl

MODEL = "messaging.partitioned_log"
ONE = {"partitions": 1, "arrival_rate": 50}
SINGLE = {"partitions": 1, "batch_bytes": 0}  # each record is a batch
PENDING, ACKNOWLEDGED, REFUSED, UNKNOWN = range(4)


def fault(kind, node, time, **more):
    return {"kind": kind, "node": node, "time": time, **more}


def run(*faults, seed=1, **settings):
    result = dl.run(
        MODEL, seed=seed, consumers=0, **settings, **({"faults": dl.faults(*faults)} if faults else {})
    )
    assert result.violations == 0, result.broken
    return result


def agrees(column, expected, reps=20, **settings):
    """Is the mean of the repetitions within four standard errors, and are these small?"""
    values = dl.sweep(MODEL, consumers=0, reps=reps, seed=1, **settings).array[column].ravel()
    error = values.std(ddof=1) / math.sqrt(reps)
    assert abs(values.mean() - expected) < 4 * error < 0.3 * expected


def log_of(result):
    rows = result.tables["records"]
    return rows["record"][np.argsort(rows["offset"])].tolist()


@pytest.mark.parametrize(
    ("settings", "ms"),
    [
        ({"acks": "none"}, 5),
        ({"acks": "leader"}, 7),
        ({}, 8),
        ({"flush": "messages"}, 12),
        ({"bandwidth": 1e6}, 10),
    ],
)
def test_latency_is_the_sum_of_its_legs(settings, ms):
    assert run(**ONE, interarrival=1, **settings).latency_mean == pytest.approx(ms / 1000)


@pytest.mark.parametrize("size", [4, 100])
def test_a_batch_holds_what_arrives_while_it_lingers(size):
    settings = {"partitions": 1, "arrival_rate": 600, "batch_bytes": 1000 * size}
    expected = sum(min(1 + n, size) * math.exp(-3) * 3**n / math.factorial(n) for n in range(40))
    assert run(**settings).theory["batch_records"] == pytest.approx(expected)
    agrees("batch_records", expected, **settings)


@pytest.mark.parametrize(
    ("acks", "in_flight", "cycle"), [("leader", 1, 5), ("leader", 5, 1), ("all", 1, 7), ("all", 5, 2)]
)
def test_requests_in_flight_hide_the_way_but_not_the_replication(acks, in_flight, cycle):
    full = run(
        **SINGLE, arrival_rate=2000, delay="2.5ms", replica_delay="1ms", acks=acks, max_in_flight=in_flight
    )
    assert full.throughput == pytest.approx(1000 / cycle, rel=0.002)


def test_a_broker_is_a_queue_with_constant_service():
    queue = {"arrival_rate": 500, "request_cost": 0.001, "acks": "leader", "max_in_flight": 1000}
    agrees("latency_mean", 0.002 + 0.001 + 0.0005, **SINGLE, **queue)  # Pollaczek-Khinchine at load 0.5


@pytest.mark.parametrize(("kind", "time", "stall"), [("crash", 1, 9.0008), ("clog", 1, 44), ("clog", 14, 31)])
def test_one_follower_holds_writes_up_but_refuses_none(kind, time, stall):
    result = run(fault(kind, 2, time), **ONE, duration=60)
    assert result.isr_refusals == 0 and result.success_ratio == 1
    assert result.latency_max == pytest.approx(stall, abs=0.1)
    assert result.writable == pytest.approx(1 - stall / 60)


@pytest.mark.parametrize(("kind", "stall"), [("shutdown", 0), ("process", 9), ("power", 30)])
def test_how_a_leader_goes_decides_how_long_writes_wait(kind, stall):
    result = run(fault("crash", 0, 1), **ONE, duration=40, crash_kind=kind, producer_backoff_max=0.1)
    assert result.latency_max == pytest.approx(stall, abs=0.2)
    assert result.records_stored == result.records_sent


def test_below_the_minimum_nothing_becomes_visible_even_with_one_ack():
    down = [fault("crash", node, 1, duration=19) for node in (1, 2)]
    result = run(*down, **ONE, acks="leader", duration=25, keep="series")
    rows = result.series["series"]
    assert rows["isr"][[9, 11, 21]].tolist() == [3, 1, 3] and result.latency_max < 0.01
    assert rows["watermark"][2] == rows["watermark"][19] < rows["log_end"][19] < rows["watermark"][21]


def test_a_write_that_failed_may_be_in_the_log():
    down = [fault("crash", node, 1, duration=19) for node in (1, 2)]
    result = run(*down, **ONE, producer_retries=0, request_timeout=10, duration=25, keep="records")
    rows = result.tables["records"]
    assert rows["copies"][rows["outcome"] == UNKNOWN].any()
    assert result.records_refused > 0 and not rows["copies"][rows["outcome"] == REFUSED].any()


def test_the_last_replica_in_sync_loses_its_disk():
    story = fault("isolate", 1, 1, duration=20), fault("isolate", 2, 2, duration=19)
    story += (fault("crash", 0, 20, duration=1, disk="lost"),)
    assert run(*story, **ONE, duration=40, min_insync=1).records_lost > 900
    assert run(*story, **ONE, duration=40, elr=False).records_lost > 30
    assert run(*story, **ONE, duration=40).records_lost == 0


def test_an_unclean_election_trades_records_for_a_leader():
    story = fault("isolate", 1, 1, duration=20), fault("isolate", 2, 1, duration=20)
    story += (fault("crash", 0, 20, disk="cached"),)
    waits, goes_on = (
        run(*story, **ONE, duration=40, heal_time=0, min_insync=1, unclean=u) for u in (False, True)
    )
    assert waits.records_lost == 0 and waits.records_offline == waits.records_acknowledged
    assert goes_on.unclean_elections == 1 and goes_on.records_lost == goes_on.records_retracted > 800


def test_one_ack_loses_what_is_not_copied_yet():
    """Crashes at rate c beat a copy that takes exp(m) with probability c m / (1 + c m)."""
    rare = {"arrival_rate": 1, "interarrival": 1, "duration": 1000, "replica_delay": "exponential(20ms)"}
    crashes = dl.faults({"kind": "crash", "target": "leader", "rate": 1, "duration": 0.002})
    pair = {"replication_factor": 2, "min_insync": 1, "acks": "leader", "broker_session": 0.001}
    agrees("loss_ratio", 0.02 / 1.02, **SINGLE, **rare, **pair, faults=crashes, crash_kind="process", reps=40)


@pytest.mark.parametrize("minimum", [1, 2, 3])
def test_only_a_flush_helps_when_all_lose_power(minimum):
    dark = {**ONE, "interarrival": 1, "power_loss_at": 4.515, "duration": 20, "min_insync": minimum}
    assert run(**dark).records_lost == 225
    assert run(**dark, flush="interval", flush_interval=0.99).records_lost == 25
    assert run(**dark, flush="messages", flush_messages=10).records_lost == 5
    assert run(**dark, flush="messages").records_lost == 0


def test_a_partition_is_writable_while_two_of_three_brokers_run():
    brokers = {"crash_rate": 0.001, "restart": "exponential(250s)", "crash_kind": "shutdown"}
    agrees("writable", 0.8**3 + 3 * 0.8**2 * 0.2, partitions=1, arrival_rate=1e-6, duration=2e5, **brokers)


@pytest.mark.parametrize(("idempotence", "order"), [(False, [4, 3, 2, 1, 0]), (True, [0, 1, 2, 3, 4])])
def test_a_lost_connection_reverses_the_batches_in_flight(idempotence, order):
    five = {"arrival_rate": 100, "interarrival": 1, "duration": 0.055, "heal_time": 15, "keep": "records"}
    five |= {"replication_factor": 1, "idempotence": idempotence}
    assert log_of(run(fault("crash", 0, 0.001), **SINGLE, **five)) == order


def test_errors_reorder_and_lost_packets_do_not():
    busy = {**SINGLE, "idempotence": False, "delay": "10ms", "heal_time": 100}
    lossy = run(**busy, loss=0.05)
    assert lossy.records_reordered == 0 and lossy.latency_max > 0.2
    assert run(**busy, produce_errors=0.05).records_reordered > 50
    assert run(**busy, produce_errors=0.05, max_in_flight=1).records_reordered == 0


def test_lost_replies_duplicate_unless_batches_are_numbered():
    flaky = {**SINGLE, "interarrival": 1, "arrival_rate": 1, "duration": 1000.9, "disconnects": 0.2}
    agrees("records_duplicated", 1000 * 0.1 / 0.8, **flaky, idempotence=False)
    assert run(**flaky).records_duplicated == 0


def test_idempotence_does_not_survive_the_producer():
    """Little's law: a record is stored but unacknowledged for 2 ms."""
    crashes = {"producer_crash_rate": 5, "duration": 100, "arrival_rate": 20}
    agrees("records_duplicated", 5 * 100 * 20 * 0.002, **SINGLE, **crashes)


def test_one_more_partition_moves_nearly_all_keys():
    agrees("keys_remapped", 12 / 13, partitions_added=1, keys=10**7)


STORM = {
    "brokers": 4,
    "partitions": 3,
    "producers": 2,
    "arrival_rate": 40,
    "heal_time": 20,
    "broker_session": 0.2,
    "replica_lag_max": 0.3,
    "request_timeout": 0.5,
    "delivery_timeout": 2,
    "writeback": 1,
    "delay": "exponential(5ms)",
    "replica_delay": "exponential(20ms)",
    "produce_errors": 0.02,
    "disconnects": 0.02,
    "faults": dl.faults(
        *(
            {"kind": kind, "target": "each", "rate": 0.15, "duration": "exponential(0.5)"}
            for kind in ("crash", "pause", "isolate", "clog")
        )
    ),
}


def test_no_storm_violates_an_invariant_or_leaves_a_record_waiting():
    both = [False, True]
    axes = {"acks": ["none", "leader", "all"], "min_insync": [1, 2], "unclean": both, "elr": both}
    rows = dl.sweep(MODEL, **STORM, **axes, crash_kind=["power", "process", "shutdown"], reps=8, seed=1).array
    assert rows["records_lost"].any() and rows["unclean_elections"].any()
    for name in ("violations", "records_pending", "records_offline"):
        assert not rows[name].any(), name


def test_safe_settings_keep_every_record_once_and_in_order():
    rows = dl.sweep(MODEL, **STORM, flush="messages", elr=[False, True], reps=150, seed=2).array
    assert rows["records_truncated"].any() and rows["records_unknown"].any()
    for name in (
        "violations",
        "records_lost",
        "records_retracted",
        "records_duplicated",
        "records_reordered",
    ):
        assert not rows[name].any(), name


def test_the_history_gives_the_counts_of_the_ledger():
    result = run(**STORM, acks="leader", duration=60, keep="records")
    rows = result.tables["records"]
    assert len(rows) == result.records_sent
    assert ((rows["outcome"] == ACKNOWLEDGED) & (rows["copies"] == 0)).sum() == result.records_lost > 0
    stored = np.sort(rows[rows["copies"] > 0], order="offset")
    assert (stored["copies"] - 1).sum() == result.records_duplicated > 0
    lanes = [stored["record"][2 * stored["partition"] + stored["producer"] == lane] for lane in range(6)]
    assert sum((lane < np.maximum.accumulate(lane)).sum() for lane in lanes) == result.records_reordered > 0


def test_the_trace_tells_the_way_of_a_batch():
    trace = run(**ONE, interarrival=1, duration=0.03, replication_factor=2, trace=True).trace
    lines = trace.text(
        start="20ms", stop="30ms", kinds=["produce", "records", "watermark", "ack"]
    ).splitlines()
    assert lines == [
        "[   25.000 ms] producer 4 > produce to 0 (partition 0, batch 0)",
        "[   26.000 ms] broker 0 < produce from 4 (partition 0, batch 0)",
        "[   26.000 ms] broker 0 > records to 1 (partition 0, end 1)",
        "[   26.500 ms] broker 1 < records from 0 (partition 0, end 1)",
        "[   27.000 ms] broker 0 notes watermark (partition 0, offset 1)",
        "[   27.000 ms] broker 0 > ack to 4 (partition 0, batch 0)",
        "[   28.000 ms] producer 4 < ack from 0 (partition 0, batch 0)",
    ]


@pytest.mark.parametrize(
    ("bug", "broken"),
    [
        ("ack_before_isr", "acknowledged_kept"),
        ("truncate_to_watermark_without_epoch", "watermark_prefix"),
        ("consume_above_watermark", "reads_below_watermark"),
        ("sequence_gap_accepted", "once_and_in_order"),
    ],
)
def test_the_explorer_finds_each_bug(bug, broken):
    assert dl.search_schedules(MODEL, bug=bug).broken == broken


@pytest.mark.parametrize(
    ("safe", "change"),
    [
        ({"operations": 2, "timeouts": 0}, {"acks": "leader"}),
        ({"crashes": 2, "timeouts": 0, "flush": "messages"}, {"bug": "truncate_to_watermark_without_epoch"}),
        ({"replication_factor": 2, "timeouts": 3}, {"min_insync": 1}),
        ({"replication_factor": 2, "timeouts": 3}, {"elr": False}),
        ({"replication_factor": 2, "crashes": 3, "flush": "messages"}, {"flush": "page_cache"}),
        ({"replication_factor": 2, "min_insync": 1, "flush": "messages"}, {"unclean": True}),
    ],
)
def test_every_schedule_is_safe_until_one_setting_changes(safe, change):
    assert dl.search_schedules(MODEL, strategy="breadth_first", **safe).holds
    assert dl.search_schedules(MODEL, strategy="breadth_first", **safe | change).broken


@pytest.mark.parametrize(
    ("settings", "words"),
    [
        ({"replication_factor": 4}, "brokers = 3"),
        ({"max_in_flight": 6}, "idempotence"),
        ({"partitions_added": 16380}, "16384"),
        ({"faults": dl.faults(fault("clog", 0, 1, peer=1))}, "whole brokers"),
    ],
)
def test_settings_that_do_not_fit_are_refused(settings, words):
    with pytest.raises(ValueError, match=words):
        dl.run(MODEL, **settings)

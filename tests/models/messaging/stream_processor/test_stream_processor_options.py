"""The filter of the stream job, and its join by retention against the real Kafka Streams.

RECORDED has the pairs that Kafka Streams 4.1.0 made of the same logs. To ask it again, let KAFKA_STREAMS be a
class path with org.apache.kafka:kafka-streams-test-utils and its dependencies.
"""

import os
import subprocess
import zlib
from collections import Counter
from pathlib import Path

import numpy as np
import pytest

import distlab as dl

MODEL = "messaging.stream_processor"
JOIN = {"operation": "stream_join", "join_rule": "retention", "event_rate": 4, "duration": 100}
JOIN |= {"join_window": 4, "step_gap": "exponential(2s)", "delay": "exponential(3s)"}
CASES = {
    "no grace": {},
    "grace": {"lateness": 3},
    "both directions": {"join_before": 4},
    "few right events": {"conversion": 0.1, "delay": "exponential(10s)"},
    "many partners": {"join_by_key": True, "keys": 10, "join_before": 1, "lateness": 0.5},
}
RECORDED = {  # the number of pairs, and their checksum
    "no grace": (120, 1826421570),
    "grace": (152, 2084920053),
    "both directions": (157, 4016023243),
    "few right events": (14, 3767966768),
    "many partners": (495, 2733030885),
}


def ns(seconds):
    return np.rint(np.multiply(seconds, 1e9)).astype(np.int64).tolist()


def digest(lines):
    return len(lines), zlib.crc32("\n".join(sorted(lines)).encode())


def ask_kafka(run):
    """Its milliseconds stand for the model's nanoseconds, so nothing is rounded."""
    log = run.tables["events"]
    records = zip(log["step"], log["key"], ns(log["event_time"]))
    spans = [str(ns(run.params[name])) for name in ("join_before", "join_window", "lateness")]
    program = str(Path(__file__).with_name("KafkaJoin.java"))
    command = ["java", "-cp", os.environ["KAFKA_STREAMS"], program, *spans]
    given = "\n".join(f"{side} {key} {time}" for side, key, time in records)
    return subprocess.run(
        command, input=given, capture_output=True, text=True, check=True
    ).stdout.splitlines()


@pytest.mark.parametrize("case", CASES)
def test_a_join_by_retention_makes_the_pairs_of_kafka_streams(case):
    run = dl.run(MODEL, **JOIN | CASES[case], keep=["events", "output"], seed=1)
    out = run.tables["output"]
    pairs = [
        f"{key} {left} {right}" for key, left, right in zip(out["key"], ns(out["start"]), ns(out["end"]))
    ]
    assert run.wrong_fraction > 0 and run.violations == 0 and not run.tables["events"]["refused"].any()
    assert digest(pairs) == RECORDED[case]
    if "KAFKA_STREAMS" in os.environ:
        assert digest(ask_kafka(run)) == RECORDED[case]


@pytest.mark.parametrize("case", CASES)
def test_a_join_by_retention_survives_crashes(case):
    crashing = {"crash_rate": 0.15, "restart": 0.2, "checkpoint_interval": 4, "sink": "transactional"}
    calm, rough = (
        dl.sweep(MODEL, **JOIN | CASES[case], **more, reps=5, seed=1).array for more in ({}, crashing)
    )
    assert rough["crashes"].all() and not rough["violations"].any()
    assert (calm["results"] == rough["results"]).all()


def test_a_join_by_retention_keeps_both_sides_for_the_retention():
    given = JOIN | {"event_rate": 100, "delay": 0, "join_before": 2, "lateness": 3}
    assert dl.sweep(MODEL, **given, reps=20, seed=1).mean("state_entries") == pytest.approx(150 * 9, rel=0.03)


def test_a_left_join_by_retention_is_refused():
    with pytest.raises(ValueError, match="left_join needs join_rule = watermark"):
        dl.run(MODEL, **JOIN, left_join=True, seed=1)


def test_the_filter_removes_its_share_and_the_job_counts_the_rest():
    given = {"event_rate": 100, "duration": 100, "keys": 3, "window_size": 10, "keep": ["events", "output"]}
    whole, part = (dl.run(MODEL, **given, filter_fraction=share, seed=1).tables for share in (0, 0.7))
    columns = ["event_time", "arrival_time", "key"]
    assert set(part["events"][columns].tolist()) < set(whole["events"][columns].tolist())
    assert len(part["events"]) / len(whole["events"]) == pytest.approx(0.3, abs=0.02)
    used = part["events"][~part["events"]["refused"]]
    counts = {(row["key"], round(row["start"])): row["value"] for row in part["output"]}
    assert counts == Counter(zip(used["key"], used["event_time"] // 10 * 10))


def test_the_closed_form_follows_the_rate_behind_the_filter():
    given = {"event_rate": 10, "duration": 4000, "window_size": 5, "watermark_lag": 0, "filter_fraction": 0.9}
    expected = dl.run(MODEL, **given, seed=1).theory["dropped_fraction"]
    assert dl.sweep(MODEL, **given, reps=10, seed=1).mean("dropped_fraction") == pytest.approx(
        expected, rel=0.04
    )


@pytest.mark.parametrize("more", [{}, {"window_kind": "session", "zipf": 1.2}, {"operation": "table_join"}])
@pytest.mark.may_warn("unsettled: duration")
@pytest.mark.exact_rows
def test_counting_the_keys_groups_the_events_as_sorting_them_does(more):
    """Keys are counted only with a repartition, which changes nothing else if there is one partition."""
    job = {"event_rate": 50, "duration": 40, "keys": 200, "keep": True, "seed": 3} | more
    counted, ordered = (dl.run(MODEL, repartition=repartition, **job) for repartition in (True, False))
    assert len(counted.tables["output"]) > 100
    assert repr(dict(counted.metrics)) == repr(dict(ordered.metrics))
    np.testing.assert_array_equal(counted.tables["output"], ordered.tables["output"])

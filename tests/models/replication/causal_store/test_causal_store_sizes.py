"""replication.causal_store with a million keys and 10 000 clients, and without needless timers."""

from __future__ import annotations

import math
from typing import Any

import numpy as np
import pytest

import distlab as dl

MODEL = "replication.causal_store"
LARGE: dict[str, Any] = {"keys": 1_000_000, "clients": 10_000, "arrival_rate": 5000, "seed": 1}
INVOKE, OK, READ, WRITE = 0, 1, 0, 1


def overtaken_reads(history: Any) -> tuple[int, int]:
    """Reads that miss a write of their causal past, and all reads. Pasts are sets of values, as bits.

    Each key is written once, so only a read of the initial value can miss anything.
    """
    of_process: dict[int, int] = {}
    of_value = {0: 0}
    value_of: dict[int, int] = {}
    missed = reads = 0
    for process, kind, f, key, value in history[["process", "type", "f", "key", "value"]].tolist():
        past = of_process.get(process, 0)
        if (kind, f) == (INVOKE, WRITE):
            assert value_of.setdefault(key, value) == value
            of_process[process] = of_value[value] = past | 1 << value
        elif (kind, f) == (OK, READ):
            assert value in (0, value_of.get(key))
            reads += 1
            missed += value == 0 and past >> value_of.get(key, 0) & 1
            of_process[process] = past | of_value[value]
    return missed, reads


@pytest.mark.parametrize("mode", ["eventual", "causal"])
def test_the_check_of_a_large_store_finds_what_sets_of_writes_find(mode: str) -> None:
    run = dl.run(MODEL, mode=mode, duration=2, warmup=0, keep=["history"], **LARGE)
    history = run.tables["history"]
    written = np.unique(history["key"][history["f"] == WRITE])
    assert written.max() > 2**14 and history["key"].max() > 990_000
    assert len(np.unique(history["process"])) > 9000
    missed, reads = overtaken_reads(history[history["time"] <= 2])  # reads after duration are not measured
    assert (missed > 500) if mode == "eventual" else (overtaken_reads(history)[0] == 0)
    assert run.metrics["causal"] == pytest.approx(missed / reads)
    assert run.metrics["violations"] == 0


def test_a_reply_waits_for_a_message_at_a_high_key() -> None:
    """After the warm-up all keys are above 2^14. A reply waits as often as it would overtake."""
    run = dl.run(MODEL, dependency="explicit", duration=5, warmup=2, check_history=False, **LARGE)
    expected, replies = math.exp(-0.5) / 4, 3 * 5000
    assert run.metrics["overtaken"] == 0
    # Replies that are still held back at the end are not counted: those of about one mean delay.
    unfinished = expected * 0.1 / 3
    assert abs(run.metrics["held_back"] - expected) < 4 * math.sqrt(expected / replies) + unfinished


@pytest.mark.parametrize(("name", "value"), [("keys", 1_000_001), ("clients", 10_001)])
def test_one_more_is_refused_by_name(name: str, value: int) -> None:
    with pytest.raises(ValueError, match=name):
        dl.run(MODEL, **LARGE | {name: value})


@pytest.mark.parametrize(
    "params",
    [
        {"dependency": "vector", "loss": 0.2, "think_time": 0, "keys": 6},
        {"mode": "transactions", "page": "passing", "replies": 3, "clients": 16},
        {"dependency": "explicit", "next_writer": "author", "sites": 5},
    ],
)
def test_no_operation_times_out_where_users_set_no_timers(params: dict[str, Any]) -> None:
    """A traced run has the timers."""
    setting = params | {"op_timeout": 1e-6, "duration": 3, "warmup": 0, "seed": 1}
    plain, traced = dl.run(MODEL, **setting), dl.run(MODEL, trace=True, **setting)
    assert plain.fingerprint == traced.fingerprint
    np.testing.assert_equal(dict(plain.metrics), dict(traced.metrics))
    assert traced.metrics["success_ratio"] == 1


@pytest.mark.parametrize(
    "params",
    [
        {},
        {"delay": 0, "think_time": 0, "ordering": "fifo"},
        {"delay": "10ms", "think_time": "10ms", "read_gap": "10ms", "clients": 16, "replies": 3},
        {"mode": "eventual", "keys": 5, "loss": 0.1, "heal_time": 2},
        {"mode": "transactions", "dependency": "vector", "keys": 100_000},
        {"bug": "dependency_dropped_on_read"},
    ],
)
def test_reads_without_events_give_the_same_run(params: dict[str, Any]) -> None:
    """In a traced run every read takes its three events."""
    setting = params | {"duration": 3, "warmup": 1, "seed": 2}
    traced = dl.run(MODEL, trace=True, keep="history", **setting)
    plain, kept = dl.run(MODEL, **setting), dl.run(MODEL, keep="history", **setting)
    for run in plain, kept:
        assert run.fingerprint == traced.fingerprint
        np.testing.assert_equal(dict(run.metrics), dict(traced.metrics))
    np.testing.assert_array_equal(kept.tables["history"], traced.tables["history"])

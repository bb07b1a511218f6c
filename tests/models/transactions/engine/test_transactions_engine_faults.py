"""Fault plans and the series of transactions.engine, against its attempts and times worked out by hand."""

import warnings

import numpy as np
import pytest

import distlab as dl

MODEL = "transactions.engine"
RETRYING = dl.preset("retried_transactions")
ALONE = {
    "concurrency": 1,
    "transaction_count": 100,
    "service": "1ms",
    "read_fraction": 0,
    "modify_fraction": 0,
}
STORM = "; ".join(
    f"kind={kind}, target=each, rate=10, duration=exponential(5ms)"
    for kind in ("crash", "pause", "isolate", "slow, amount=3", "disk_slow, amount=3")
)
ENDS = next(c for c in dl.models()[MODEL].outputs["attempts"].columns if c.name == "outcome").choices


def run(**params):
    return dl.run(RETRYING, seed=1, **params)


def ending(found, how):
    attempts = found.table("events")
    return attempts[attempts["outcome"] == ENDS.index(how)]


def test_the_series_counts_the_commits():
    found = run(keep=["series", "events"], interval=0.02)
    series, commits = found.table("series"), ending(found, "committed")["end"]
    assert series["throughput"][:-1] * 0.02 == pytest.approx(
        np.bincount((commits // 0.02).astype(int))[: len(series) - 1]
    )
    assert series["queue_length"].max() > 0


def test_the_series_ends_when_the_last_transaction_starts():
    """It starts after 495 ms, and then waits for the pause."""
    series = run(**ALONE, faults="kind=pause, node=0, time=497ms, duration=1s", keep="series").table("series")
    assert series["time"][-1] == pytest.approx(0.495)


def test_a_long_stretch_without_events_has_one_row():
    series = run(**ALONE | {"transaction_count": 3}, think_time="1000s", keep="series").table("series")
    assert len(series) < 20 and series["time"][-1] > 2000


def test_a_crash_aborts_what_is_running_and_nothing_commits_until_the_restart():
    found = run(faults="kind=crash, node=0, time=50ms, duration=20ms", keep="events")
    attempts, lost = found.table("events"), ending(found, "unavailable")
    running = attempts[(attempts["start"] < 0.05) & (attempts["end"] >= 0.05)]
    assert len(running) == (lost["start"] < 0.05).sum() > 16
    commits = ending(found, "committed")["end"]
    assert not ((commits >= 0.05) & (commits < 0.07)).any()


@pytest.mark.parametrize(
    ("fault", "longest"),
    [
        ("kind=pause, time=10ms, duration=2s", 2.005),
        ("kind=slow, amount=3, time=0", 3 * 0.005),
        ("kind=disk_slow, amount=3, time=0", 0.004 + 3 * 0.001),
    ],
)
def test_what_a_fault_costs_one_client(fault, longest):
    """A transaction is four statements and an fsync of 1 ms each."""
    found = run(**ALONE, faults=f"node=0, {fault}")
    assert (found.latency_max, found.aborts) == (pytest.approx(longest, rel=0.01), 0)


def test_an_isolated_shard_serves_only_its_own_clients():
    found = run(shards=2, ops=1, zipf=0, max_attempts=1, faults="kind=isolate, node=1, time=0")
    assert found.success_ratio == pytest.approx(0.5, abs=4 * 0.5 / 1000**0.5)


@pytest.mark.parametrize("isolation", dl.models()[MODEL].field("isolation").choices)
def test_each_level_keeps_its_guarantee_under_faults(isolation):
    busy = {"transaction_count": 300, "concurrency": 8, "keys": 40, "shards": 3, "scan_fraction": 0.2}
    rows = dl.sweep(RETRYING, **busy, isolation=isolation, faults=STORM, reps=5, seed=1).array
    assert not rows["violations"].any() and (rows["committed"] > 100).all()


def test_a_run_ends_although_a_shard_never_returns():
    assert run(**ALONE, faults="kind=crash, node=0, time=52ms").committed == 10


@pytest.mark.parametrize("more", ["", "; kind=slow, node=0, amount=1, rate=1, duration=0.1s"])
def test_a_pause_without_an_end_leaves_transactions_unanswered(more):
    """Ten transactions of 5 ms end before it. A fault that recurs does not keep the run going."""
    found = run(**ALONE, faults="kind=pause, node=0, time=52ms" + more, keep="events")
    assert (found.committed, found.aborts, found.success_ratio, found.unanswered) == (10, 0, 0.1, 0.9)
    assert len(ending(found, "running")) == 1


@pytest.mark.parametrize("isolation", dl.models()[MODEL].field("isolation").choices)
def test_attempts_that_never_end_break_no_guarantee(isolation):
    busy = {"transaction_count": 300, "concurrency": 8, "keys": 20, "shards": 3}
    pause = "kind=pause, node=1, time=30ms"
    rows = dl.sweep(RETRYING, **busy, isolation=isolation, faults=pause, reps=4, seed=1).array
    assert not rows["violations"].any() and (rows["unanswered"] > 0.5).all()


def test_presets_and_the_anomaly_matrix_warn_of_nothing():
    with warnings.catch_warnings(action="error"):
        for level in dl.anomaly_matrix().cells:
            run(**dl.preset(level), transaction_count=20)
        dl.anomaly_matrix(dl.models()[MODEL].field("isolation").choices)

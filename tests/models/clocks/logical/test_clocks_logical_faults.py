"""Fault plans and the series of clocks.logical."""

import numpy as np
import pytest

import distlab as dl

MODEL = "clocks.logical"
SEND, RECEIVE = 1, 2


def test_the_series_counts_events_and_waiting_messages():
    run = dl.run(MODEL, keep=["series", "events"], seed=1)
    series, events = run.table("series"), run.table("events")
    interval = (events["time"] / 0.01).astype(int)
    assert series["throughput"][:-1] == pytest.approx(np.bincount(interval)[:-1] / 0.01)
    waiting = np.bincount(interval, 1.0 * (events["kind"] == SEND) - (events["kind"] == RECEIVE)).cumsum()
    assert np.array_equal(series["queue_length"], waiting)


@pytest.mark.parametrize(("kind", "kept"), [("crash", False), ("pause", True)])
def test_a_process_that_is_down_takes_no_steps_and_only_a_crash_loses_its_messages(kind, kept):
    plan = f"kind={kind}, node=0, time=0.1s, duration=1s"
    run = dl.run(MODEL, events=600, faults=plan, keep=["series", "events"], seed=1)
    events = run.table("events")
    assert 0 not in events["process"][(events["time"] > 0.1) & (events["time"] < 1.1)]
    assert (run.table("series")["queue_length"].max() > 15) == kept


def test_isolated_processes_are_as_concurrent_as_silent_ones():
    run = dl.run(MODEL, events=1000, faults="kind=isolate, target=each, time=0s", seed=1)
    assert run.concurrent == pytest.approx(1 - 1 / 4, abs=0.005) and run.messages > 0


@pytest.mark.parametrize("receive", ["first", "on_arrival", "any_time"])
def test_the_invariants_hold_under_all_faults(receive):
    kinds = ["crash", "pause", "one_way", "degrade, amount=0.5", "slow_link, amount=50"]
    kinds.append("clock_drift, amount=1e5")
    plan = "; ".join(f"kind={kind}, target=each, rate=3, duration=50ms" for kind in kinds)
    plan += "; kind=clock_jump, target=random, rate=5, amount=-0.1"
    for seed in range(5):
        run = dl.run(MODEL, scheme="vector", receive=receive, faults=plan, keep=True, seed=seed)
        assert run.violations == 0 and run.false_order == 0 and run.clock_difference_max > 0.05
        assert run.table("series")["queue_length"].min() >= 0

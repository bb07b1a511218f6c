"""Fault plans and the series of batch.dag."""

import numpy as np
import pytest

import distlab as dl

MODEL = "batch.dag"
ONE = {"tasks": 1, "task_time": "10s", "workers": 1}
CRASH, PAUSE = (f"kind={kind}, node=0, time=4.5s" for kind in ("crash", "pause"))


def test_the_series_follows_the_attempts():
    run = dl.run(MODEL, keep=["series", "events"], seed=1)
    series, attempts = run.table("series"), run.table("events")
    assert series["throughput"] @ np.diff([*series["time"], run.makespan_mean]) == pytest.approx(1000)
    ends = series["time"][1:, None]
    assert np.array_equal(series["queue_length"][:-1], (attempts["start"] > ends).sum(axis=1))
    running = (attempts["start"] <= ends) & (attempts["end"] > ends)
    assert np.array_equal(series["running"][:-1], running.sum(axis=1))


@pytest.mark.parametrize(
    ("faults", "how", "makespan"),
    [
        (f"{PAUSE}, duration=2s", {}, 12),
        (f"{PAUSE}, duration=2s", {"jobs": 3}, 12),
        ("kind=slow, node=0, time=4s, duration=4s, amount=2", {}, 12),
        ("kind=slow, node=0, time=0s, amount=3", {}, 30),
        ("kind=crash, node=0, time=0s, duration=2s", {}, 12),
        (f"{CRASH}, duration=2s", {"lease": None}, 16.5),
        (f"{CRASH}, duration=2s", {}, 70),
        (CRASH, {"workers": 2, "lease": 3}, 17),  # last renewed at 4 s
        (PAUSE, {"workers": 2, "lease": 3}, 17),
        (f"{PAUSE}, duration=5s", {"workers": 2, "lease": 3}, 15),  # it wakes and wins against the retry
        (f"{PAUSE}, duration=5s; kind=crash, node=0, time=6s", {"workers": 2, "lease": 3}, 17),
        (  # only two pieces of 1 s are saved before the crash
            f"kind=pause, node=0, time=1s, duration=2s; {CRASH}, duration=0.5s",
            {"lease": None, "checkpoint_interval": 1, "checkpoint_time": 0},
            13,
        ),
    ],
)
def test_a_fault_costs_what_it_should(faults, how, makespan):
    assert dl.run(MODEL, **ONE | how, faults=faults).makespan_mean == pytest.approx(makespan)


@pytest.mark.parametrize("how", [{}, {"workers": 2, "assignment": "static"}])
def test_a_job_that_waits_for_a_dead_worker_has_no_makespan(how):
    run = dl.run(MODEL, **ONE | how, faults=f"{CRASH}; kind=pause, target=random, rate=1, duration=1s")
    assert run.unanswered == pytest.approx(1 - run.success_ratio) and run.unanswered > 0
    assert run.failed_jobs == 1 and np.isnan(run.makespan_mean)


@pytest.mark.parametrize(
    "how",
    [
        {},
        {"assignment": "static", "lease": None},
        {"speculate_at": 0.2, "speculate_by": "remaining", "lease": 1, "dispatch_time": 0.02},
        {"lease": 2, "renew_lease": False, "crash_rate": 0.1, "checkpoint_interval": 0.5},
    ],
)
def test_every_task_commits_once_under_all_faults(how):
    kinds = ["crash", "pause", "slow, amount=4"]
    plan = "; ".join(f"kind={kind}, target=each, rate=0.1, duration=exponential(2s)" for kind in kinds)
    for seed in range(3):
        run = dl.run(MODEL, tasks=100, workers=10, faults=plan, keep="events", seed=seed, **how)
        attempts = np.sort(run.table("events"), order=["worker", "start", "end"])
        assert sorted(attempts["item"][attempts["outcome"] == 0]) == list(range(100))
        same = attempts["worker"][1:] == attempts["worker"][:-1]
        assert (attempts["start"][1:] >= attempts["end"][:-1])[same].all()
        assert run.violations == 0 and run.crashes > 0


@pytest.mark.parametrize("lasts", [", duration=20s", ""])
def test_the_rates_of_a_stream_end_with_its_arrivals(lasts):
    """Tasks arrive for about 4 s, and the workers stop after 2 s."""
    stream = {"jobs": 1, "tasks": 400, "arrival_rate": 100, "workers": 4, "task_time": "10ms"}
    faults = "kind=pause, node=each, time=2s" + lasts
    run = dl.run(MODEL, **stream, faults=faults, keep="series", seed=1)
    assert run.throughput == pytest.approx(50, rel=4 / 200**0.5)
    assert 3 < run.table("series")["time"][-1] < 5

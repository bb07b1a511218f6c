"""Fault plans and the series of clocks.id_generator."""

import numpy as np
import pytest

import distlab as dl

MODEL = "clocks.id_generator"
BACK = "kind=clock_jump, node=0, time=0.5s, amount=-0.2"
ONE = {"generators": 1, "ids": 10000, "seed": 1}


def test_the_series_adds_up_to_the_metrics():
    run = dl.run(MODEL, ids=10000, worker_ids="same", skew=0.01, keep=["series", "events"], seed=1)
    series, counts = run.table("series"), np.bincount((run.table("events")["time"] / 0.1).astype(int))
    assert series["throughput"][:-1] == pytest.approx(counts[:-1] / 0.1)
    assert series["inversions"] @ counts == pytest.approx(10000 * run.inversions)
    assert series["duplicates"][-1] == run.duplicates > 0


def test_a_snowflake_generator_waits_out_a_jump_unless_a_crash_makes_it_forget():
    run = dl.run(MODEL, **ONE, faults=BACK)
    assert run.duplicates == 0 and run.latency_max == pytest.approx(0.2, abs=0.002) and run.exhausted > 0
    forgets = dl.run(MODEL, **ONE, faults=f"kind=crash, node=0, time=0.45s, duration=0.1s; {BACK}")
    assert forgets.duplicates > 500  # the clock repeats 100 ms, with about 1000 ids


def test_requests_go_to_the_generators_that_are_up_or_wait_for_one():
    plan = "kind=crash, node=0, time=0.2s, duration=0.3s"
    run = dl.run(MODEL, **ONE | {"generators": 2}, faults=plan, keep="events")
    ids = run.table("events")
    assert set(ids["generator"][(ids["time"] > 0.2) & (ids["time"] < 0.5)]) == {1} and run.delayed == 0
    alone = dl.run(MODEL, **ONE, faults=plan)
    assert alone.delayed == pytest.approx(0.3, abs=0.02)
    assert alone.latency_max == pytest.approx(0.3, abs=0.002)


@pytest.mark.parametrize(("kind", "gaps"), [("crash", 1), ("pause", 0)])
def test_a_crash_leaves_a_gap_in_a_cached_sequence(kind, gaps):
    plan = f"kind={kind}, node=0, time=0.25s, duration=0.1s"
    run = dl.run(MODEL, **ONE, scheme="sequence", sequence_cache=1000, faults=plan, keep="events")
    assert (np.diff(np.sort(run.table("events")["id"].astype(np.int64))) > 1).sum() == gaps


@pytest.mark.parametrize("kind", ["crash", "pause"])
@pytest.mark.parametrize("generators", [1, 3])
@pytest.mark.parametrize("waits", [{}, {"scheme": "sequence", "sequence_cache": 1, "rtt": 0.08}])
def test_a_stopped_generator_issues_nothing_and_its_waiting_requests_are_served(kind, generators, waits):
    """Requests wait at generator 0: its clock is behind until 0.7 s, or a fetch takes 80 ms."""
    plan = f"{BACK}; kind={kind}, node=0, time=0.55s, duration=0.2s"
    run = dl.run(MODEL, **ONE | {"generators": generators}, **waits, faults=plan, keep="events")
    ids = run.table("events")
    stopped = (ids["generator"] == 0) & (ids["time"] >= 0.55) & (ids["time"] < 0.75)
    assert not stopped.any() and len(ids) == 10000 and run.duplicates == 0
    if not waits:
        assert run.latency_max == pytest.approx(0.25 if generators == 1 else 0.05, abs=0.002)


def test_requests_that_wait_at_the_last_generator_get_no_id_if_it_stops_for_good():
    run = dl.run(MODEL, **ONE, faults=f"{BACK}; kind=crash, node=0, time=0.55s", keep="events")
    assert 0.49 < run.table("events")["time"].max() <= 0.5

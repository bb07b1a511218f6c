"""Faults, series and events of a simulated network."""

import pytest

import distlab as dl

MODEL = "queueing.network"
TIERS = {"method": "simulation", "stations": "name=web, service=2ms; name=db", "warmup": 0, "duration": 20}


@pytest.mark.parametrize("discipline", ["ps", "fifo"])
def test_a_crash_fails_the_requests_that_meet_it(discipline):
    crash = "kind=crash, node=db, time=5s, duration=2s"
    run = dl.run(MODEL, **TIERS, load="open", discipline=discipline, faults=crash, keep=["series", "events"])
    rows, series = run.tables["events"], run.table("series")
    assert (rows["failed"] == ((rows["end"] >= 5) & (rows["end"] < 7))).all()
    measured = rows[rows["sent"] < 20]
    assert run.success_ratio == pytest.approx(1 - measured["failed"].mean())
    assert run.latency_mean == pytest.approx((measured["end"] - measured["sent"])[~measured["failed"]].mean())
    assert series["throughput"][:20].mean() == pytest.approx(run.throughput)
    assert list(series["nodes_up"][4:8]) == [2, 1, 1, 2]
    present = [((rows["sent"] < time) & (rows["end"] >= time)).sum() for time in range(1, 19)]
    assert list(series["in_system"][:18]) == present


def test_a_pause_of_each_station_is_the_pause_of_all():
    planned = dl.run(MODEL, **TIERS, faults="kind=pause, target=each, time=5s, duration=2s")
    assert planned.latency_mean == pytest.approx(dl.run(MODEL, **TIERS, pause=2, pause_start=5).latency_mean)


def test_a_slow_bottleneck_serves_as_the_exact_method_says():
    load = {"clients": 20, "think_time": "exponential(0.1s)"}
    slow = dl.run(
        MODEL, **load, method="simulation", duration=200, faults="kind=slow, node=0, time=0, amount=2"
    )
    assert slow.throughput == pytest.approx(dl.run(MODEL, **load, service=0.02).throughput, rel=0.03)


@pytest.mark.parametrize(("kind", "outcome"), [("crash", "loss"), ("pause", "unanswered")])
def test_a_run_ends_although_a_fault_does_not(kind, outcome):
    run = dl.run(MODEL, **TIERS, think_time=0, faults=f"kind={kind}, node=web, time=1s")
    assert run.throughput < 6 and run[outcome] == pytest.approx(1 - run.success_ratio) and run[outcome] > 0


def test_the_exact_method_refuses_faults():
    with pytest.raises(ValueError, match="method=simulation"):
        dl.run(MODEL, method="exact", faults="kind=crash, node=0, time=1")

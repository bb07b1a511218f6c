"""Fault plans and the series of the stream job, against its log and its own crash_at."""

import numpy as np
import pytest

import distlab as dl

SMALL = {"event_rate": 50, "keys": 10, "window_size": 5, "duration": 60, "checkpoint_interval": 10}
STORM = "; ".join(
    f"kind={kind}, node=job, rate=0.2, duration=exponential(2s)"
    for kind in ("crash", "pause", "slow, amount=9")
)


def run(**params):
    return dl.run("messaging.stream_processor", **SMALL | params, seed=1)


def test_a_crash_of_the_plan_is_a_crash_at():
    planned = run(faults="kind=crash, node=0, time=25, duration=7s")
    assert planned.events_replayed > 0
    assert planned.array.tobytes() == run(crash_at=25, restart="7s").array.tobytes()


def test_a_pause_piles_up_what_arrives_and_replays_nothing():
    found = run(faults="kind=pause, node=0, time=20, duration=10s", keep=["series", "events"], interval=5)
    series, arrivals = found.table("series"), found.table("events")["arrival_time"]
    assert series["offered"][:-1] * 5 == pytest.approx(
        np.bincount((arrivals // 5).astype(int))[: len(series) - 1]
    )
    assert list(series["nodes_up"][3:7]) == [1, 0, 0, 1] and not series["throughput"][4:6].any()
    assert series["queue_length"][5] == ((arrivals >= 20) & (arrivals < 30)).sum()
    assert (found.crashes, found.events_replayed, found.mismatches) == (0, 0, 0)


def test_a_slow_job_reads_at_a_share_of_its_rate():
    slow = "kind=slow, node=0, amount=100, time=20, duration=20s"
    series = run(faults=slow, process_rate=1000, keep="series", interval=10).table("series")
    assert series["throughput"][2:4] == pytest.approx(10, abs=0.2)


@pytest.mark.parametrize("kind", ["crash", "pause"])
@pytest.mark.parametrize("sink", ["plain", "transactional"])
def test_a_job_that_is_down_for_good_reads_and_writes_nothing_more(kind, sink):
    found = run(faults=f"kind={kind}, node=0, time=25", sink=sink, keep=["events", "output", "series"])
    assert found.unanswered == np.mean(found.table("events")["arrival_time"] > 25)
    assert 0 < found.table("output")["time"].max() <= 25
    assert found.wrong_fraction > 0.5 and found.violations == 0
    last = found.table("series")[-1]
    assert (last["time"], last["nodes_up"]) == (pytest.approx(58), 0)


@pytest.mark.parametrize("faults", [STORM, "kind=crash, node=0, time=15, duration=100s"])
@pytest.mark.parametrize("sink", ["transactional", "idempotent"])
def test_the_sink_equals_the_batch_run_under_faults(faults, sink):
    found = run(faults=faults, sink=sink)
    assert found.crashes > 0
    assert (found.mismatches, found.duplicates, found.violations) == (0, 0, 0)

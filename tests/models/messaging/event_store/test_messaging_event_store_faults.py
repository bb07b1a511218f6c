"""Faults and the series of messaging.event_store, against its events and times worked out by hand."""

import numpy as np
import pytest

import distlab as dl


def run(**params):
    usual = {"commands": 2000, "crashes": 0, "retries": 3, "seed": 1}
    return dl.run("messaging.event_store", **usual | params)


def test_the_series_adds_up_to_the_events():
    found = run(keep=["series", "events"], interval=0.5)
    series, times = found.table("series"), found.table("events")["time"]
    counts = np.bincount((times // 0.5).astype(int), minlength=len(series))
    assert series["throughput"][:-1] * 0.5 == pytest.approx(counts[:-1])
    assert series["queue_length"][:-1] == pytest.approx(np.cumsum(series["offered"] * 0.5 - counts)[:-1])
    assert set(series["nodes_up"]) == {4}


@pytest.mark.parametrize("kind", ["crash", "pause"])
def test_commands_wait_for_the_store(kind):
    found = run(faults=f"kind={kind}, node=store, time=1, duration=2s", keep=["series", "events"], interval=1)
    times, series = found.table("events")["time"], found.table("series")
    assert not ((times > 1) & (times < 3)).any()
    assert found.latency_max == pytest.approx(2, abs=0.05)
    assert list(series["nodes_up"][:4]) == [4, 3, 3, 4]
    assert series["queue_length"][2] == pytest.approx(1000, abs=4 * 1000**0.5)
    assert found.violations == 0


@pytest.mark.parametrize(
    ("fault", "lag"),
    [
        ("kind=pause, time=0.5, duration=2s", 1 + 2),
        ("kind=slow, amount=4, time=0.5, duration=2s", 1 + 2 * 3 / 4),
        ("kind=crash, time=0.5, duration=2s", 0.5 + 2 + 1),
    ],
)
def test_a_projection_resumes_after_a_pause_and_begins_again_after_a_crash(fault, lag):
    """The longest lag is that of an event which has just begun when the run does, or when the fault does."""
    found = run(projection_lag="1s", faults=f"node=projection.1, {fault}")
    assert found.lag_max == pytest.approx(lag, rel=0.02)


def test_a_fault_outlasts_the_input_but_none_begins_after_it():
    outage = "kind=crash, target=each, time=1, lasts=10"
    found = run(faults=outage, read_source="wait_for_version", retries=1000)
    assert (found.success_ratio, found.read_your_writes, found.violations) == (1, 0, 0)
    assert found.latency_max > 9.9 and "replayed_mean" not in found.theory
    with pytest.warns(dl.DistlabWarning, match="faults end at 4 s"):
        run(faults="kind=crash, node=0, time=5")


@pytest.mark.parametrize(
    ("fault", "words"),
    [
        ("kind=isolate, node=0", "knows no isolate"),
        ("kind=crash, node=4", "nodes are 0 .. 3"),
        ("kind=crash, node=0, disk=lost", "no disks"),
    ],
)
def test_what_cannot_happen_is_refused(fault, words):
    with pytest.raises(ValueError, match=words):
        run(faults=f"{fault}, time=1")

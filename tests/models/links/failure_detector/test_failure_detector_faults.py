"""Fault plans and the series of links.failure_detector."""

import numpy as np
import pytest

import distlab as dl

MODEL = "links.failure_detector"
EXACT = {"delay": "10ms", "loss": 0, "pause_rate": 0, "duration": 100, "warmup": 10, "seed": 1}


def test_the_series_adds_up_to_the_metrics():
    run = dl.run(MODEL, loss=0.2, timeout=0.5, warmup=0, interval=7, keep=["series", "events"], seed=1)
    series, arrived = run.table("series"), run.table("events")["arrived"]
    assert series["time"][-1] == pytest.approx(994)
    assert 7 * series["throughput"][:-1].sum() == pytest.approx((arrived < 994).sum())
    assert series["suspected"][:-1].mean() == pytest.approx(1 - run.accuracy, rel=0.02)


def test_a_crash_is_detected_and_is_no_mistake():
    """Heartbeat 21 is missed at 24 s. After the restart at 30.5 s, trust returns at 31.01 s."""
    run = dl.run(MODEL, **EXACT, faults="kind=crash, node=0, time=20.5s, duration=10s")
    assert run.mistake_rate == 0 and run.false_suspicion == pytest.approx(1 / 81)
    assert run.accuracy == pytest.approx(1 - 0.51 / 80.5, abs=1e-4)
    assert run.detection_time_mean == pytest.approx((3.5 + dl.run(MODEL, **EXACT).detection_time_mean) / 2)
    for_good = dl.run(MODEL, **EXACT, faults="kind=crash, node=0, time=20.5s")
    assert for_good.detection_time_mean == pytest.approx(3.5) and for_good.accuracy == 1


@pytest.mark.parametrize(
    ("fault", "observers"), [("pause, node=process", 3), ("isolate, node=observer.1", 1)]
)
def test_a_pause_or_a_cut_link_is_a_mistake(fault, observers):
    run = dl.run(MODEL, **EXACT, faults=f"kind={fault}, time=20.5s, duration=10s", keep="suspicions")
    assert np.isclose(run.table("suspicions")["start"], 24).sum() == observers
    assert run.mistake_duration_mean == pytest.approx(7.01)


def test_a_degraded_link_is_as_bad_as_loss():
    how = EXACT | {"timeout": 0.5, "duration": 5000}
    run = dl.run(MODEL, **how, faults="kind=degrade, node=0, time=0s, amount=0.2")
    assert run.accuracy == pytest.approx(dl.run(MODEL, **how | {"loss": 0.2}).theory["accuracy"], abs=0.01)


def test_the_pauses_are_those_of_the_table():
    run = dl.run(MODEL, pause_rate=0.05, keep="troubles", seed=1)
    assert run.pauses == len(run.table("troubles")) - 1 > 10


@pytest.mark.parametrize("kind", ["crash", "pause"])
def test_an_observer_that_is_down_counts_as_cut_off(kind):
    down, cut = (
        dl.run(MODEL, **EXACT, faults=f"kind={fault}, node=2, time=20.5s, duration=10s")
        for fault in (kind, "isolate")
    )
    assert down.accuracy == cut.accuracy < 1 and down.disagreement == cut.disagreement > 0


@pytest.mark.parametrize("kind", ["crash", "pause"])
def test_an_observer_that_is_down_does_not_hear_a_heartbeat_that_was_under_way(kind):
    plan = f"kind={kind}, node=1, time=20.005s, duration=0.5s"
    beats = dl.run(MODEL, **EXACT, faults=plan, keep="beats").table("beats")
    assert beats[np.isnan(beats["arrived"])][["observer", "number"]].tolist() == [(0, 20)]

"""Faults of the servers, and the table of requests."""

import numpy as np
import pytest

import distlab as dl

MODEL = "queueing.quantile_pipeline"
STEADY = {"service": "1ms", "servers": 2, "slow_servers": 0, "jobs": 2000, "scrape_interval": 5}


def test_a_crash_delays_requests_and_loses_the_records_of_its_window():
    run = dl.run(MODEL, **STEADY, faults="kind=crash, node=0, time=7s, duration=2s", keep="events")
    rows = run.tables["events"]
    own, due = rows["server"] == 0, rows["due"].round(6)
    assert (np.isnan(rows["latency"]) == (own & (due >= 5) & (due < 7))).all()
    assert rows["true_latency"] == pytest.approx(np.where(own & (due >= 7) & (due < 9), 9 - due, 0) + 0.001)
    assert run.recorded == 0.95 and run.true_latency_mean == pytest.approx(rows["true_latency"].mean())


@pytest.mark.parametrize("load", ["open", "paced", "skipping"])
def test_the_timeline_of_a_plan_carries_out_the_same_freezes(load):
    frozen = {
        "jobs": 2000,
        "stall": 1.5,
        "stalls": 3,
        "load": load,
        "measure": "service_start",
        "keep": "events",
    }
    plain = dl.run(MODEL, **frozen).tables["events"]
    with pytest.warns(dl.DistlabWarning, match="comes too late"):
        planned = dl.run(MODEL, **frozen, faults="kind=crash, node=0, time=1000s").tables["events"]
    for column in ("true_latency", "latency"):
        assert planned[column] == pytest.approx(plain[column], nan_ok=True)


def test_work_goes_on_at_normal_speed_when_slowness_ends():
    long = STEADY | {"service": "1s", "keep": "events"}
    rows = dl.run(MODEL, **long, faults="kind=slow, node=0, time=0.5s, duration=1s, amount=4").tables[
        "events"
    ]
    assert rows["true_latency"][:2] == pytest.approx([1.75, 1])


def test_a_crash_without_an_end_outlasts_the_schedule():
    assert dl.run(MODEL, **STEADY, faults="kind=crash, target=each, time=0").unanswered == 1


def test_too_many_corrected_values_name_the_remedy():
    stalled = {"corrected": True, "faults": "kind=pause, node=0, at=0.1s, lasts=20000s", "jobs": 20_000}
    with pytest.raises(dl.BudgetError, match="memory budget.*choose another sketch"):
        dl.run(MODEL, **stalled, sketch="exact", budget={"memory": "8MiB"})
    assert dl.run(MODEL, **stalled, sketch="hdr", budget={"memory": "8MiB"}).shown_quantile > 100

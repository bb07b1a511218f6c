"""Faults of replicas, and the table of changes of the fleet."""

import numpy as np
import pytest

import distlab as dl

MODEL = "services.autoscaler"
FIXED = {"autoscaler": "none", "profile": "steady", "replicas": 8, "duration": 300}


@pytest.mark.parametrize("kind", ["crash", "pause"])
def test_the_backlog_is_what_the_missing_replicas_would_have_served(kind):
    plan = "; ".join(f"kind={kind}, node={node}, time=100.5s, duration=20s" for node in range(5))
    run = dl.run(MODEL, **FIXED, faults=plan)
    assert run.backlog_max == pytest.approx(20 * (1000 - 3 / 0.006))
    assert run.drain_time == pytest.approx(run.backlog_max / (8 / 0.006 - 1000))


@pytest.mark.parametrize("method", ["fluid", "events"])
def test_slow_replicas_have_a_longer_service(method):
    load = FIXED | {"method": method, "arrival_rate": 500, "duration": 20}
    slow = dl.run(MODEL, **load, faults="kind=slow, target=each, time=0, amount=2")
    assert slow.latency_mean == pytest.approx(dl.run(MODEL, **load, service="exponential(12ms)").latency_mean)


@pytest.mark.parametrize(("rule", "grows"), [("target", False), ("integral", True)])
def test_crashed_replicas_give_no_reading(rule, grows):
    """Kubernetes counts them as idle and adds none. `integral` sees only that the others are busier."""
    plan = "; ".join(f"kind=crash, node={node}, time=100s" for node in range(5))
    run = dl.run(MODEL, autoscaler=rule, profile="steady", target_utilisation=0.3, deadline=1, faults=plan)
    assert (run.replicas_max > 20) == grows and run.success_ratio == 1


def test_the_events_add_up_to_the_fleet():
    run = dl.run(MODEL, keep="events")
    rows = run.tables["events"]
    fleet = 10 + np.cumsum(np.choose(rows["kind"], [1, -1, 0]) * rows["count"])
    assert (fleet == rows["replicas"] + rows["starting"]).all() and (rows["kind"] < 2).sum() == run.scalings
    assert 10 * rows["time"][0] + fleet @ np.diff(rows["time"], append=2400) == pytest.approx(
        run.replica_time
    )

"""Crashes of the source and the stages, and the table of items."""

import pytest

import distlab as dl

MODEL = "queueing.flow_control_pipeline"
MODES = dl.models()[MODEL].field("mode").choices

pytestmark = pytest.mark.may_warn("overload")


@pytest.mark.parametrize("mode", MODES)
@pytest.mark.parametrize("when_blocked", ["wait", "pause", "refuse"])
@pytest.mark.exact_rows
def test_crashes_lose_items_but_no_credit(mode, when_blocked):
    tight = {
        "mode": mode,
        "when_blocked": when_blocked,
        "buffer": 2,
        "credits": 4,
        "jobs": 2000,
        "warmup_fraction": 0,
    }
    plan = "kind=crash, target=each, rate=1, duration=0.1s; kind=pause, target=each, rate=1, duration=0.1s"
    run = dl.run(MODEL, **tight, faults=plan, keep="events")
    rows = run.tables["events"]
    assert run.violations == 0 and len(rows) == 2000 and not rows["lost"][-500:].all()
    assert run.loss == pytest.approx(rows["lost"].mean())
    assert run.latency_mean == pytest.approx((rows["end"] - rows["arrival"])[~rows["lost"]].mean())


@pytest.mark.parametrize("mode", MODES)
@pytest.mark.parametrize("node", [0, 1, 3])
def test_a_run_ends_although_a_node_never_restarts(mode, node):
    rows = dl.run(
        MODEL, mode=mode, jobs=500, faults=f"kind=crash, node={node}, time=1s", keep="events"
    ).tables["events"]
    late = rows[rows["arrival"] > 1]
    assert len(rows) == 500 and late["lost"].all() and (late["stage"] == node).all()


def test_a_crash_loses_the_item_in_service_and_those_that_come_until_the_restart():
    clockwork = {
        "interarrival": "1s",
        "arrival_rate": 10,
        "service": "50ms",
        "jobs": 100,
        "warmup_fraction": 0,
    }
    assert dl.run(MODEL, **clockwork, faults="kind=crash, node=1, time=3.02s, duration=2s").loss == 0.21


def test_the_blocked_arrivals_are_those_that_the_source_refuses():
    load = {"buffer": 2, "jobs": 2000, "warmup_fraction": 0}
    run = dl.run(MODEL, **load, when_blocked="refuse")
    assert run.blocked_arrivals == round(2000 * run.loss) > 0
    assert dl.run(MODEL, **load).blocked_arrivals == dl.run(MODEL, **load, keep="by_stage").blocked_arrivals

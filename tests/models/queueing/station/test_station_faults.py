"""Faults of a station's servers, against equivalent stations and against the table of jobs."""

import numpy as np
import pytest

import distlab as dl

MODEL = "queueing.station"
DISCIPLINES = dl.models()[MODEL].field("discipline").choices
OUTCOMES = next(c for c in dl.models()[MODEL].outputs["jobs"].columns if c.name == "outcome").choices
CLOCKWORK = {"interarrival": "1s", "arrival_rate": 10, "service": "50ms", "jobs": 100, "warmup_fraction": 0}
STORM = (
    "kind=crash, target=each, rate=2, duration=exponential(0.2s); "
    "kind=pause, target=each, rate=2, duration=exponential(0.1s); "
    "kind=slow, target=random, rate=5, duration=0.2s, amount=3"
)

pytestmark = pytest.mark.may_warn("overload")


def jobs_of(**params):
    rows = dl.run(MODEL, keep="events", **params).tables["jobs"]
    return rows[np.argsort(rows["job"])]


def of(discipline, **more):
    return {"discipline": discipline, "classes": "share=1; share=2", "jobs": 2000, "method": "events"} | more


@pytest.mark.parametrize("discipline", DISCIPLINES)
@pytest.mark.parametrize("servers", [2, 16])
def test_a_server_that_never_restarts_is_a_server_less(discipline, servers):
    load = of(discipline, arrival_rate=85 * servers)
    crashed = jobs_of(**load, servers=servers + 1, faults="kind=crash, node=1, time=0")
    assert crashed["departure"] == pytest.approx(jobs_of(**load, servers=servers)["departure"], abs=1e-8)


@pytest.mark.parametrize("discipline", ["fifo", "lifo_preemptive", "ps", "priority_preemptive"])
def test_servers_that_are_always_slow_have_a_longer_service(discipline):
    load = of(discipline, servers=2)
    slow = jobs_of(**load, faults="kind=slow, target=each, time=0, amount=2")
    longer = jobs_of(**load, service="exponential(20ms)")
    assert slow["departure"] == pytest.approx(longer["departure"], abs=1e-6)


def test_a_crash_loses_the_job_in_service_and_the_arrivals_until_the_restart():
    rows = jobs_of(**CLOCKWORK, faults="kind=crash, node=0, time=3.02s, duration=2s")
    assert rows["arrival"][rows["outcome"] == OUTCOMES.index("failed")] == pytest.approx([3.0])
    assert rows["arrival"][rows["outcome"] == OUTCOMES.index("lost")] == pytest.approx(np.arange(31, 51) / 10)
    assert dl.run(MODEL, **CLOCKWORK, faults="kind=crash, node=0, time=3.02s, duration=2s").loss == 0.21


def test_a_pause_delays_the_job_in_service_by_its_length():
    rows = jobs_of(**CLOCKWORK, faults="kind=pause, node=0, time=3.02s, duration=2s")
    assert rows["departure"][28:32] == pytest.approx([2.95, 5.05, 5.1, 5.15])


@pytest.mark.parametrize("discipline", DISCIPLINES)
@pytest.mark.parametrize(
    "more", [{}, {"load": "closed", "think_time": 0.05, "pause": 0.1, "pause_interval": 0.5}]
)
@pytest.mark.exact_rows
def test_the_jobs_give_the_metrics_under_many_faults(discipline, more):
    patience = {} if discipline == "ps" else {"patience": "exponential(0.2s)"}
    load = of(discipline, servers=2, arrival_rate=100, warmup_fraction=0, faults=STORM) | more | patience
    run = dl.run(MODEL, keep=["events", "series"], **load)
    rows = run.tables["jobs"]
    served, failed, lost = (rows["outcome"] == OUTCOMES.index(name) for name in ("served", "failed", "lost"))
    stays = np.nan_to_num(rows["departure"] - rows["arrival"])
    assert sorted(rows["job"]) == list(range(2000)) and failed.any() and lost.any()
    assert run.loss == pytest.approx((failed | lost).mean())
    assert run.latency_mean == pytest.approx(stays[served].mean())
    end = rows["arrival"].max()
    assert run.in_system_mean == pytest.approx(np.minimum(stays, end - rows["arrival"]).sum() / end, rel=1e-6)
    last = run.tables["queue_length"][-1]
    assert (last["time"], last["in_system"]) == (pytest.approx(end), np.sum(rows["departure"] > end))


@pytest.mark.parametrize("load", ["open", "closed", "partly_open", "paced", "pooled"])
def test_a_run_ends_although_no_server_restarts(load):
    run = dl.run(MODEL, load=load, jobs=2000, servers=2, faults="kind=crash, target=each, time=1s")
    assert run.loss > 0.9


@pytest.mark.parametrize(
    ("params", "text"),
    [
        ({"faults": "kind=isolate, node=0, time=1", "servers": 2}, "only crash, pause, slow"),
        ({"faults": "kind=crash, node=1, time=1"}, "nodes are 0 .. 0"),
        ({"faults": "kind=crash, node=0, time=1, disk=lost"}, "no disks"),
        ({"faults": "kind=crash, node=0, time=1", "method": "recursion"}, "faults"),
    ],
)
def test_plans_that_cannot_run_are_refused(params, text):
    with pytest.raises(ValueError, match=text):
        dl.run(MODEL, **params)

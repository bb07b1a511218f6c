"""Fault plans and the series of services.container_pod."""

import numpy as np
import pytest

import distlab as dl

MODEL = "services.container_pod"


def test_a_crash_fails_exactly_the_requests_that_need_the_pod_meanwhile():
    run = dl.run(MODEL, faults="kind=crash, node=0, time=5s, duration=2s", hops=1, keep="events")
    healthy = dl.run(MODEL, hops=1, keep="events").tables["events"]
    rows = run.tables["events"]
    needed = (healthy["time"] + healthy["latency"] > 5) & (healthy["time"] < 7)
    assert sorted(rows["time"][np.isnan(rows["latency"])]) == sorted(healthy["time"][needed])
    assert run.success_ratio == pytest.approx(1 - needed.mean())


def test_a_slow_pod_is_like_more_cpu_time():
    slow = dl.run(MODEL, faults="kind=slow, node=0, amount=1.5, time=0", hops=1)
    heavy = dl.run(MODEL, app_cpu="7.5ms", proxy_cpu="0.75ms", hops=1)
    assert slow.latency_mean == pytest.approx(heavy.latency_mean)


def test_a_kind_that_pods_do_not_have_is_refused():
    with pytest.raises(ValueError, match="partition"):
        dl.run(MODEL, faults="kind=partition, time=1s")


def test_the_series_counts_the_requests_of_the_table():
    run = dl.run(MODEL, keep=["series", "events"], interval=1)
    series, rows = run.table("series")[:-1], run.tables["events"]
    edges = np.arange(len(series) + 1)
    arrived, left = (np.histogram(t, edges)[0] for t in (rows["time"], rows["time"] + rows["latency"]))
    assert (series["offered"] == arrived).all() and (series["throughput"] == left).all()
    assert (series["in_system"] == np.cumsum(arrived - left)).all()

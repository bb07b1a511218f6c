"""A run that is too short for its queues or its cache says so, and says about how wrong it is."""

import math
import re
import warnings

import pytest

import distlab as dl

GRAPH = {"workers": 1, "service": "exponential(10ms)", "timeout": None, "queue": None}
QUEUE = {"consumers": 1, "service": "exponential(10ms)", "poison": 0}
POD = {"pattern": "library", "hops": 1, "cpu_quota": None, "app_cpu": "exponential(10ms)", "app_threads": 1}


@pytest.mark.parametrize(
    ("model", "column", "setting", "reps"),
    [
        ("queueing.station", "wait", {"arrival_rate": 98, "jobs": 2000}, 400),
        ("services.graph", "latency_mean", GRAPH | {"arrival_rate": 98, "jobs": 2000}, 200),
        ("messaging.queue", "wait_mean", QUEUE | {"arrival_rate": 98, "duration": 30}, 200),
        ("services.container_pod", "latency_mean", POD | {"arrival_rate": 98, "jobs": 2000}, 200),
        (
            "queueing.network",
            "response",
            {"method": "simulation", "load": "open", "arrival_rate": 98, "duration": 30},
            400,
        ),
        (
            "queueing.fanout_latency",
            "call_latency_mean",
            {"utilisation": 0.97, "jobs": 3000, "service": "exponential(10ms)"},
            8,
        ),
    ],
)
def test_the_warning_knows_the_bias_of_an_empty_start(model, column, setting, reps):
    with pytest.warns(dl.DistlabWarning, match="starts empty") as said:
        sweep = dl.sweep(model, reps=reps, threads=1, **setting)
    told = int(re.search(r"about (\d+) %", str(said[0].message))[1]) / 100
    assert 1 - sweep.mean(column) / sweep.theory(column) == pytest.approx(told, abs=0.06)


def test_rare_long_calls_need_a_long_run_at_a_lower_load():
    with pytest.warns(dl.DistlabWarning, match="starts empty"):
        dl.run("queueing.fanout_latency", utilisation=0.9, jobs=10_000)


def test_a_run_that_is_long_enough_has_no_warning():
    with warnings.catch_warnings():
        warnings.simplefilter("error")
        dl.run("queueing.station", arrival_rate=99)
        dl.run("queueing.network", method="simulation", load="open", arrival_rate=90)
        dl.run("queueing.fanout_latency", utilisation=0.7, fanout=2)


def test_a_cache_that_is_measured_while_it_fills_has_no_closed_form():
    cold = dl.run("caching.eviction", warmup_fraction=0, capacity=10_000, request_count=20_000)
    assert "warmup_fraction" in cold.why_no_theory("hit_ratio")
    small = dl.run("caching.eviction", warmup_fraction=0, capacity=100, request_count=100_000)
    assert small.hit_ratio == pytest.approx(small.theory["hit_ratio"], abs=0.01)


def test_calls_that_wait_in_a_queue_are_hedged_although_their_service_is_constant():
    run = dl.run("queueing.fanout_latency", utilisation=0.2, service="20ms", hedge_quantile=0.5, fanout=1)
    assert run.extra_load > 0.01 and math.isnan(run.theory.get("extra_load", math.nan))


FRONT = {"calls": "db", "service": "1us", "workers": 10_000}


def cases(load):
    """Each is an M/M/1 queue with 10 ms of service."""
    rate = 100 * load
    graph = GRAPH | {"jobs": 10_000, "arrival_rate": rate}
    blocked = {"web": {"calls": "db", "service": "1us"}, "db": {"workers": 100}}
    return {
        "callee": ("services.graph", "latency_mean", graph | {"topology": {"web": FRONT, "db": {}}}),
        "blocked caller": ("services.graph", "latency_mean", graph | {"topology": blocked}),
        "shard": (
            "sharding.partitioned_store", "latency_mean",
            {"shards": 1, "node_rate": 100, "arrival_rate": rate, "scan_fraction": 0, "duration": 100},
        ),
        "follower": (
            "replication.leader_follower_store", "lag_mean",
            {"write_rate": rate, "apply_time": GRAPH["service"], "followers": 1, "reads": 0, "duration": 100},
        ),
    }  # fmt: skip


@pytest.mark.parametrize("name", cases(1))
def test_a_run_warns_where_its_mean_is_too_low(name: str) -> None:
    model, column, params = cases(0.99)[name]
    with pytest.warns(dl.DistlabWarning, match="a queue that starts empty does not settle"):
        result = dl.sweep(model, reps=12, threads=1, **params)
    assert result.mean(column) < 0.85 * 0.01 / (1 - 0.99)


@pytest.mark.parametrize("name", cases(1))
def test_a_settled_run_is_silent(name: str) -> None:
    model, column, params = cases(0.8)[name]
    with warnings.catch_warnings():
        warnings.simplefilter("error")
        result = dl.sweep(model, reps=6, threads=1, **params)
    assert result.mean(column) == pytest.approx(0.01 / (1 - 0.8), rel=0.15)


@pytest.mark.may_warn("overload")
def test_a_hot_shard_warns_although_the_mean_load_is_low() -> None:
    with pytest.warns(dl.DistlabWarning, match="does not settle"):
        dl.sweep("sharding.partitioned_store", zipf=3, arrival_rate=1195, scan_fraction=0, threads=1)

"""Clients of a closed loop start as if they had been running for long, or the user is warned."""

from __future__ import annotations

import warnings
from typing import Any

import numpy as np
import pytest

import distlab as dl
from distlab._inputs.call import resolve

THINK_TIMES = ["5s", "uniform(4.5s, 5.5s)", "exponential(1s) + 4s"]
SERVICE = "exponential(10ms)"


def mean_response(clients: int, think: float, service: float) -> float:
    """Mean value analysis of one server. The product form makes it hold for any think time of this mean."""
    present = response = 0.0
    for n in range(1, clients + 1):
        response = service * (1 + present)
        present = n * response / (think + response)
    return response


def assert_near(sweep: Any, column: str, expected: float) -> None:
    stats = sweep.stats(column)
    assert np.all(np.abs(stats["mean"] - expected) < 4 * stats["se"])
    assert np.all(stats["se"] < 0.05 * expected)


@pytest.mark.parametrize(
    ("model", "column", "settings"),
    [
        ("queueing.network", "response", {"method": "simulation"}),
        ("queueing.station", "latency_mean", {"load": "closed", "jobs": 1000}),
        ("services.graph", "latency_mean", {"load": "closed", "jobs": 1000, "workers": 1, "timeout": None}),
    ],
)
def test_regular_think_times_give_the_steady_state(model: str, column: str, settings: dict[str, Any]) -> None:
    sweep = dl.sweep(model, clients=100, think_time=THINK_TIMES, service=SERVICE, reps=20, **settings)
    assert_near(sweep, column, mean_response(100, 5, 0.01))


@pytest.mark.parametrize("think_time", [*THINK_TIMES, "gamma(5s, 2)"])
def test_the_first_second_has_the_rate_of_any_other(think_time: str) -> None:
    sweep = dl.sweep(
        "queueing.network", method="simulation", clients=1000, think_time=think_time, service="1us",
        warmup=0, duration=1, reps=20,
    )  # fmt: skip
    assert_near(sweep, "throughput", 1000 / dl.distribution(think_time).mean)


def test_transactions_that_are_far_apart_do_not_meet() -> None:
    """20 clients that are busy for a thousandth of the time: in step, nearly all would wait."""
    clients = {"concurrency": 20, "think_time": "20s", "max_attempts": 10}
    run = dl.run("transactions.engine", **clients, keys=5, transaction_count=100)
    assert run.wait_fraction < 0.2


def test_sessions_with_a_constant_think_time_do_not_act_at_once() -> None:
    """With a delay of a hundredth of the think time, few reads can be stale."""
    run = dl.run("check.session", think_time="1s", delay="10ms", clients=6, keys=1)
    assert run.stale_fraction < 0.1


@pytest.mark.parametrize(
    ("model", "short", "long"),
    [
        ("queueing.network", {"method": "simulation", "duration": 60}, {"warmup": 80, "duration": 140}),
        ("queueing.station", {"load": "closed", "jobs": 5000}, {"jobs": 50000}),
        ("services.graph", {"load": "closed", "jobs": 5000, "workers": 1, "queue": None}, {"jobs": 50000}),
    ],
)
def test_a_queue_that_is_still_filling_is_named(model: str, short: Any, long: Any) -> None:
    crowd = {"clients": 3000, "think_time": "exponential(20s)", "service": SERVICE}
    with pytest.warns(UserWarning, match="still filling"):
        dl.run(model, **crowd, **short)
    with warnings.catch_warnings(action="error"):
        dl.run(model, **crowd, **short | long)


@pytest.mark.parametrize("model", ["consensus.raft", "replication.leaderless_quorum_kv"])
def test_clients_of_a_store_that_have_hardly_begun_are_named(model: str) -> None:
    with pytest.warns(UserWarning, match="ask 34 % less often"):
        run = dl.run(model, clients=1000, client_pace=100, duration=10)
    assert run.throughput == pytest.approx(66, rel=0.12)  # four standard deviations
    assert resolve(model, {"clients": 1000, "client_pace": 100}).rows["warmup"] > 1


def test_clients_of_a_lock_do_not_all_want_it_at_once() -> None:
    """Four clients hold it for 0.4 % of the time: in step, three of them would wait."""
    sweep = dl.sweep(
        "consensus.lease_lock", clients=4, think_time="100s", hold="100ms", pause=None, duration=150
    )
    assert sweep.mean("wait_mean") < 0.05


@pytest.mark.parametrize("limit", [{"patience": "30s"}, {"capacity": 1500}])
def test_an_overloaded_station_with_a_limit_says_that_it_is_still_filling(limit: Any) -> None:
    overload = {"nodes": 10, "arrival_rate": 60, "service": "200ms", **limit}
    with pytest.warns(UserWarning, match="at 120 % load the queue is still filling .* about 1(49|50) s"):
        short = dl.run("queueing.station", **overload, duration="2min")
    with warnings.catch_warnings(action="error"):
        long = dl.run("queueing.station", **overload, duration="30min")
    assert short.success_ratio == 1
    assert long.success_ratio == pytest.approx(50 / 60, abs=0.01)


def test_a_burst_says_which_columns_describe_it() -> None:
    burst = {"nodes": 15, "jobs": 100, "arrival_rate": 10000, "service": "8s", "patience": "30s"}
    with pytest.warns(UserWarning, match="one burst, .* queue_length_mean .* with warmup=0"):
        dl.run("queueing.station", **burst)
    with pytest.warns(UserWarning, match="one burst, .* success_ratio$"):
        run = dl.run("queueing.station", **burst, warmup=0)
    assert run.success_ratio == 4 * 15 / 100  # service begins after 0, 8, 16 and 24 s

"""Requests that are open at the last arrival are followed, and the time after it counts in no rate."""

import numpy as np
import pytest

import distlab as dl

pytestmark = pytest.mark.may_warn("overload", "unsettled")

EVEN = {
    "interarrival": "constant(1)",
    "arrival_rate": 10,
    "jobs": 100,
    "warmup_fraction": 0,
    "service": "1ms",
}
TIMED = {"duration": 4, "warmup": 0, "arrival_rate": 200}
# The model, its settings, the node to pause, and its longest latency.
WAITING = [
    (
        "queueing.network",
        TIMED | {"method": "simulation", "load": "open", "service": "1ms"},
        0,
        "latency_max",
    ),
    ("queueing.quantile_pipeline", {"jobs": 400, "servers": 1}, 0, "true_latency_max"),
    ("sharding.partitioned_store", TIMED | {"keys": 1000, "shards": 1}, 0, "latency_max"),
    ("caching.tier", {"duration": 4, "warmup": 0, "read_rate": 200}, "caches", "read_latency_max"),
    ("services.autoscaler", {"duration": 4, "profile": "steady", "method": "events"}, "each", "latency_max"),
]


@pytest.mark.parametrize(("model", "settings", "node", "longest"), WAITING)
def test_a_pause_that_outlasts_the_arrivals_has_its_full_length(model, settings, node, longest):
    run = dl.run(model, **settings, faults=f"kind=pause, node={node}, at=3, lasts=100")
    assert run[longest] == pytest.approx(100, abs=1) and run.unanswered == 0


@pytest.mark.parametrize("noise", ["", "; kind=slow, node={node}, rate=1, lasts=0.1, amount=2"])
@pytest.mark.parametrize(
    ("model", "settings", "node"),
    [
        ("queueing.station", EVEN, 0),
        ("queueing.station", EVEN | {"discipline": "ps", "pause": "1ms", "pause_interval": 1}, 0),
        ("queueing.station", EVEN | {"clients": 3}, 0),
        ("queueing.flow_control_pipeline", EVEN, 2),
        ("services.graph", EVEN | {"clients": 3}, 0),
        ("queueing.quantile_pipeline", {"jobs": 100, "arrival_rate": 10, "servers": 1, "service": "1ms"}, 0),
    ],
)
def test_a_pause_without_an_end_leaves_the_later_requests_unanswered(model, settings, node, noise):
    """Requests come every 0.1 s, from 0.1 s on; in quantile_pipeline from 0 on."""
    run = dl.run(model, **settings, faults=f"kind=pause, node={node}, at=6.05{noise.format(node=node)}")
    assert run.unanswered == (0.39 if model == "queueing.quantile_pipeline" else 0.4)


def test_a_true_quantile_among_the_unanswered_requests_is_infinite():
    run = dl.run("queueing.quantile_pipeline", jobs=1000, service="1ms", faults="kind=crash, node=0, at=0")
    assert run.unanswered == 0.1 and run.true_quantile == np.inf
    assert run.shown_quantile == pytest.approx(0.001, rel=0.02)


def test_jobs_that_never_leave_count_in_the_mean_number_of_jobs():
    run = dl.run("queueing.station", **EVEN, faults="kind=pause, node=0, at=0")
    assert run.in_system_mean == pytest.approx(49.5)


def test_the_mean_number_of_jobs_leaves_out_the_time_after_the_arrivals():
    paused = dl.run("queueing.station", **EVEN, faults="kind=pause, node=0, at=0, lasts=1000")
    assert paused.in_system_mean == paused.queue_length_mean == pytest.approx(49.5)


@pytest.mark.parametrize("method", ["recursion", "events"])
def test_an_overloaded_station_is_measured_while_its_jobs_arrive(method):
    """The queue grows by 5 jobs a second for 1000 s. The first 1000 jobs meet the deadline."""
    overload = EVEN | {"service": "200ms", "jobs": 10_000, "deadline": 100}
    run = dl.run("queueing.station", **overload, method=method)
    assert (run.queue_length_mean, run.throughput, run.goodput) == pytest.approx((2500, 5, 1), rel=0.01)


def test_a_later_repair_or_crash_ends_the_wait():
    pause = "kind=pause, node=0, at=6.05"
    repaired = dl.run("queueing.station", **EVEN, faults=f"{pause}; kind=repair, node=0, at=1000")
    assert repaired.success_ratio == 1 and repaired.latency_max == pytest.approx(1000 - 6.1, rel=0.01)
    crashed = dl.run("queueing.station", **EVEN, faults=f"{pause}; kind=crash, node=0, at=1000")
    assert (crashed.loss, crashed.unanswered) == (0.4, 0)


def test_clients_that_all_wait_cannot_send_their_other_jobs():
    closed = {"clients": 1, "think_time": 0, "service": "100ms", "jobs": 100, "warmup_fraction": 0}
    run = dl.run("queueing.station", **closed, faults="kind=pause, node=0, at=2.05")
    assert (run.success_ratio, run.unanswered) == (0.2, 0.8)


@pytest.mark.parametrize("hedge_after", [None, "5ms"])
def test_a_copy_answers_for_a_replica_that_stays_paused(hedge_after):
    settings = {"fanout": 1, "replicas": 2, "utilisation": 0.1, "service": "1ms", "jobs": 4000}
    run = dl.run(
        "queueing.fanout_latency", **settings, hedge_after=hedge_after, faults="kind=pause, node=0, at=0"
    )
    assert run.unanswered == pytest.approx(0 if hedge_after else 0.5, abs=0.03)
    assert run.success_ratio + run.unanswered == pytest.approx(1)


@pytest.mark.parametrize("method", ["fluid", "events"])
def test_a_fleet_serves_its_backlog_after_the_arrivals(method):
    """One worker serves 10 of 20 requests a second, so the last of 100 s waits for another 100 s."""
    fleet = {"autoscaler": "none", "replicas": 1, "workers": 1, "service": "100ms", "profile": "steady"}
    run = dl.run("services.autoscaler", **fleet, arrival_rate=20, duration=100, method=method)
    assert run.latency_max == pytest.approx(100, rel=0.1) and run.success_ratio == 1
    assert run.throughput == pytest.approx(10, rel=0.01)


@pytest.mark.parametrize(
    ("model", "settings", "table"),
    [
        ("services.graph", EVEN | {"service": "1s", "workers": 1}, "load"),
        ("queueing.flow_control_pipeline", EVEN | {"service": "1s"}, "occupancy"),
        (
            "queueing.network",
            {"method": "simulation", "arrival_rate": 10, "service": "1s", "duration": 10},
            "series",
        ),
        ("services.container_pod", {"jobs": 100, "arrival_rate": 10, "app_cpu": "5s"}, "series"),
    ],
)
def test_a_series_ends_with_the_arrivals(model, settings, table):
    assert 6 < dl.run(model, **settings, keep=table).tables[table]["time"].max() < 13


@pytest.mark.parametrize("discipline", ["fifo", "lifo"])
@pytest.mark.parametrize(("model", "servers"), [("queueing.station", {}), ("services.graph", {"workers": 1})])
def test_starving_clients_are_followed(model, servers, discipline):
    """By Little's law, 50 clients of a server that takes 10 ms wait 0.5 s on average, in any order."""
    loop = {"clients": 50, "think_time": 0, "service": "10ms", "jobs": 5000, "warmup_fraction": 0.02}
    run = dl.run(model, **servers, **loop, discipline=discipline)
    assert run.latency_mean == pytest.approx(0.5, rel=0.03) and run.success_ratio == 1
    assert run.latency_max == pytest.approx(50 if discipline == "lifo" else 0.5, rel=0.02)


def test_a_graph_scales_from_one_replica_to_what_its_load_needs():
    fleet = {"autoscaler": "target", "workers": 1, "service": "1s", "startup_time": 1, "timeout": 5}
    quiet = dl.run("services.graph", **fleet, arrival_rate=0.1, jobs=50, keep="service_load")
    assert np.median(quiet.tables["service_load"]["replicas"]) == 1
    busy = dl.run("services.graph", **fleet, arrival_rate=120, jobs=40_000, keep="service_load")
    assert busy.tables["service_load"]["replicas"][-1] == pytest.approx(120 / 0.6, rel=0.2)


def test_a_component_works_off_a_backlog_that_takes_minutes():
    queue = "name=queue, model=messaging.queue(consumers=1, service=2s)"
    assert dl.run("services.graph", topology=queue, jobs=100).effects_pending == 0
    assert dl.run("services.graph", topology=queue, jobs=100, drain_time=60).effects_pending == pytest.approx(
        70, abs=2
    )

"""Rates and verdicts of captions against the offered load, and against the requests of the same run."""

import re
import warnings
from collections.abc import Callable

import pytest

import distlab as dl

GRAPH = "services.graph"
OUTBOX = "messaging.outbox_relay"
UNLIMITED = {"workers": 1, "queue": None, "jobs": 1200}
# The settings at which the offered load is a given multiple of the capacity.
AT_LOAD: dict[str, Callable[[float], dict[str, object]]] = {
    "queueing.station": lambda load: {"arrival_rate": 100 * load, "jobs": 2000},
    "queueing.network": lambda load: {
        "arrival_rate": 100 * load,
        "load": "open",
        "method": "simulation",
        "duration": 10,
    },
    GRAPH: lambda load: UNLIMITED | {"arrival_rate": 100 * load, "timeout": None},
    "services.load_balancer": lambda load: {"offered_load": load, "servers": 2, "duration": 5, "warmup": 0},
    "services.autoscaler": lambda load: {"arrival_rate": 1000 * load, "max_replicas": 6, "profile": "steady"},
    "messaging.queue": lambda load: {"arrival_rate": 100 * load, "duration": 8},
    "messaging.partitioned_log": lambda load: {"service": load / 200, "consumers": 1, "partitions": 2},
    "messaging.stream_processor": lambda load: {"event_rate": 100 * load, "process_rate": 100},
    "transactions.saga": lambda load: {
        "arrival_rate": 10 * load,
        "workers": 10,
        "step_failure": 0,
        "sagas": 99,
    },
}
SHOP = (
    "name=web, calls=cart|search, workers=60, timeout=3s; name=cart, calls=db, workers=20; "
    "name=search; name=db, workers=2"
)


def told(name: str, **params: object) -> str:
    with warnings.catch_warnings(action="ignore"):
        return " ".join(moment.caption for moment in dl.run(name, **params).show().moments)


@pytest.mark.parametrize("name", AT_LOAD)
def test_a_queue_is_said_to_grow_only_above_its_capacity(name: str) -> None:
    assert "without end" in told(name, **AT_LOAD[name](1.5))
    assert "without end" not in told(name, **AT_LOAD[name](0.97))


@pytest.mark.parametrize("seed", range(6))
def test_without_a_closed_form_growth_is_told_from_the_queue(seed: int) -> None:
    assert "At this rate" in told(GRAPH, seed=seed, arrival_rate=160, timeout=100, **UNLIMITED)
    assert "without end" not in told(GRAPH, seed=seed, arrival_rate=97, timeout=100, **UNLIMITED)


@pytest.mark.parametrize(("name", "limit"), [("queueing.station", "capacity"), (GRAPH, "queue")])
def test_a_bounded_queue_is_full_and_a_closed_loop_does_not_grow(name: str, limit: str) -> None:
    overloaded = AT_LOAD[name](2)
    bounded = told(name, **overloaded | {limit: 40})
    assert "is full" in bounded and "without end" not in bounded
    del overloaded["arrival_rate"]
    assert "without end" not in told(name, **overloaded, load="closed", clients=1000, think_time=3)


@pytest.mark.parametrize(("rate", "seed"), [(0.5, 1), (80, 3), (900, 4)])
def test_the_rate_of_a_calm_system_is_its_arrival_rate(rate: float, seed: int) -> None:
    scene = dl.run(GRAPH, arrival_rate=rate, jobs=500, seed=seed).show()
    for at, within in (("calm", 0.35), (0.8 * scene.window[1], 0.15)):
        (figure,) = re.findall(r'class="figure[^>]*>([\d.,]+)<', scene.still(at).svg)
        assert float(figure.replace(",", "")) == pytest.approx(rate, rel=within)


def test_each_of_two_faults_has_its_cause_its_victims_and_its_recovery() -> None:
    faults = "kind=slow, node=3, amount=12, at=2s, lasts=4s; kind=crash, node=2, at=13s, lasts=3s"
    load = {"arrival_rate": 40, "jobs": 800, "max_attempts": 1, "warmup_fraction": 0, "span_sampling": 1}
    run = dl.run(GRAPH, topology=SHOP, faults=faults, keep="spans", **load)
    moments = run.show(window=(0, 20)).moments
    story = r"db is a bottleneck.*back up from db.*fault is over.*depends on search \(crashed.*fault is over"
    assert re.search(story, " ".join(moment.caption for moment in moments))
    spans = run.tables["spans"]
    failed = spans["end"][(spans["attempt"] == 0) & (spans["status"] != 0)]
    for moment, until in zip([m for m in moments if m.name == "recovered"], (13, 20), strict=True):
        assert ("no request fails" in moment.caption) != ((failed > moment.time) & (failed < until)).any()


@pytest.mark.parametrize("bottleneck", [{"batch": 1}, {"sink_time": 0.01, "poll_interval": 0.05}])
def test_an_outbox_grows_behind_a_slow_relay_or_sink(bottleneck: dict[str, float]) -> None:
    assert "without end" in told(OUTBOX, event_rate=300, crash_rate=0, **bottleneck)
    assert "without end" not in told(OUTBOX, event_rate=50, events=300, crash_rate=0, **bottleneck)


def test_an_outbox_that_fills_between_polls_does_not_grow() -> None:
    scene = dl.run(OUTBOX, poll_interval=30, events=4000, crash_rate=0).show(window=(0, 10))
    assert "grows" not in [moment.name for moment in scene.moments]


def test_payments_pile_up_only_if_they_keep_retrying() -> None:
    contended = {"aggregates": 1, "command_rate": 600, "commands": 400}
    assert "pile up" in told("messaging.event_store", retries=1000, **contended)
    assert "pile up" not in told("messaging.event_store", retries=0, **contended)


def test_a_freeze_of_all_servers_is_told_once() -> None:
    captions = told("queueing.quantile_pipeline", stall=1, jobs=400)
    assert "All servers freeze" in captions and "at the same time" not in captions


def test_a_few_requests_support_no_verdict() -> None:
    faults = "kind=crash, node=0, at=5s, lasts=3s"
    assert "fault is over" not in told(GRAPH, arrival_rate=1, jobs=15, faults=faults)


def test_growth_in_the_window_is_not_told_if_the_whole_run_refutes_it() -> None:
    faults = "kind=crash, node=1, at=2s, lasts=1s; kind=crash, node=2, at=4s, lasts=1s"
    for workers, grows in ((10, False), (1, True)):
        with warnings.catch_warnings(action="ignore"):
            run = dl.run("caching.tier", seed=1, shards=3, workers=workers, faults=faults)
        for end in (9.5, 25):
            assert any(m.name == "grows" and m.time > 5 for m in run.show(window=(0, end)).moments) == grows


def test_the_share_of_retries_does_not_depend_on_the_fan_out() -> None:
    leaves = [f"s{k}" for k in range(6)]
    rows = [f"name={leaf}, service=2ms, hedge_after=1ms" for leaf in leaves]  # each call is sent twice
    topology = "; ".join([f"name=api, calls={'|'.join(leaves)}, service=1ms", *rows])
    captions = told(GRAPH, topology=topology, workers=99, arrival_rate=100, jobs=600)
    [share] = re.findall(r"cause ([\d.]+)\s% of all calls", captions)
    assert float(share) == pytest.approx(100 * 6 / 13, abs=3)


@pytest.mark.former_defaults
def test_a_stale_read_of_a_thinned_scene_is_in_its_row() -> None:
    load = {"write_rate": 1000, "duration": 40, "delay": "exponential(2ms)", "think_time": "40ms"}
    run = dl.run("replication.leader_follower_store", seed=1, read_routing="follower", **load)
    still = run.show(window=(2, 40)).still("stale").svg
    assert "is stale" in still and ">stale!<" in still

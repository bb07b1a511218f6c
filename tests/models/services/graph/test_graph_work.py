"""Inherent work and contention: against closed forms, a birth-death chain, and a simulation in Python."""

import heapq
import math
import random
from typing import Any

import numpy as np
import pytest

import distlab as dl
from graphs import mixed

GRAPH = "services.graph"
ROOMY = {"workers": 1000, "jobs": 4000}  # no call waits for a worker
LATE = math.exp(-1)  # the probability that the default service time exceeds its mean of 10 ms
STATUSES = np.array(
    ["ok", "error", "timeout", "rejected", "unavailable", "refused", "cancelled", "unfinished"]
)


def assert_mean(values: Any, expected: float) -> None:
    """Assert that the runs' mean is within four standard errors of a value, and that this error is small."""
    error = np.std(values, ddof=1) / math.sqrt(len(values))
    assert abs(np.mean(values) - expected) < 4 * error < 0.1 * expected


def measure(column: str, **parameters: Any) -> Any:
    sweep = dl.sweep(GRAPH, **parameters, reps=12)
    assert not sweep.mean("violations")
    return sweep.array[column]


def slowdown(calls: int, contention: float, coherency: float) -> float:
    return 1 + contention * (calls - 1) + coherency * calls * (calls - 1)


@pytest.mark.parametrize("share", [0, 0.4, 1])
@pytest.mark.parametrize(
    ("topology", "attempts"),
    [
        ("name=db, timeout=10ms", 3),
        ("name=web, calls=db, service=0; name=db, timeout=10ms, max_attempts=1", 3),
        ("name=web, calls=db, service=0, max_attempts=2; name=db, timeout=10ms, max_attempts=2", 4),
    ],
)
def test_retries_do_not_save_a_heavy_request(topology, attempts, share):
    successes = measure("success_ratio", **ROOMY, topology=topology, max_attempts=3, inherent_share=share)
    assert_mean(successes, 1 - share * LATE - (1 - share) * LATE**attempts)


@pytest.mark.parametrize("calls", ["calls=db; name=db, fanout=2", "calls=db|db; name=db"])
def test_each_call_of_a_request_has_its_own_work(calls):
    topology = f"name=web, service=0, {calls}, timeout=10ms, inherent_share=1"
    assert_mean(measure("success_ratio", **ROOMY, topology=topology, max_attempts=3), (1 - LATE) ** 2)


@pytest.mark.parametrize("read_fraction", [0, 1])
def test_work_stays_inherent_behind_a_component(read_fraction):
    """The cache keeps nothing, so each of a client's attempts reaches the database."""
    topology = {
        "cache": {"calls": "db", "model": "caching.tier(pattern=write_through, ttl=1us)"},
        "db": {"timeout": "10ms", "max_attempts": 1, "inherent_share": 1},
    }
    load = {"topology": topology, "jobs": 1000, "keys": 1000, "read_fraction": read_fraction}
    assert_mean(measure("success_ratio", **load, max_attempts=3), 1 - LATE)


@pytest.mark.parametrize("share", [0, 0.5, 1])
def test_a_hedge_does_not_overtake_a_heavy_request(share):
    """An independent copy halves the rest of an exponential time."""
    latencies = measure("latency_mean", **ROOMY, replicas=2, hedge_after="10ms", inherent_share=share)
    assert_mean(latencies, 0.01 * (1 - (1 - share) * LATE / 2))


def solve_chain(rate: float, workers: int, places: int, **law: float) -> tuple[float, float]:
    """Return the success ratio and the mean latency of the birth-death chain of the calls at a replica."""
    weights = [1.0]
    for present in range(1, workers + places + 1):
        working = min(present, workers)
        weights.append(weights[-1] * rate * 0.01 * slowdown(working, **law) / working)
    shares = np.array(weights) / sum(weights)
    admitted = 1 - shares[-1]
    return admitted, shares @ np.arange(len(shares)) / (rate * admitted)


@pytest.mark.parametrize("law", [{"contention": 1, "coherency": 0}, {"contention": 0.1, "coherency": 0.05}])
@pytest.mark.parametrize(
    ("service", "places"),
    [("exponential(10ms)", 5), ("exponential(10ms)", 0), ("10ms", 0), ("lognormal(mean=10ms, scv=3)", 0)],
)
def test_contention_follows_its_chain(service, places, law):
    """Without a queue, the chain holds for every distribution of the service time."""
    load = {"arrival_rate": 180, "jobs": 5000, "max_attempts": 1, "timeout": None}
    sweep = dl.sweep(GRAPH, **load, workers=6, queue=places, service=service, **law, reps=12)
    successes, latency = solve_chain(180, 6, places, **law)
    assert_mean(sweep.array["success_ratio"], successes)
    assert_mean(sweep.array["latency_mean"], latency)


def test_each_call_gets_exactly_its_work():
    """Replay the spans of a run with timeouts, cancelled hedges, a pause and crashes."""
    law = {"contention": 0.3, "coherency": 0.02}
    faults = "kind=pause, node=0, at=0.3, lasts=0.1; kind=crash, node=1, rate=10, lasts=0.01"
    load = {"arrival_rate": 200, "jobs": 200, "warmup_fraction": 0, "span_sampling": 1, "keep": "spans"}
    callers = {"timeout": "40ms", "hedge_after": "20ms", "faults": faults, "fault_scope": "replica"}
    run = dl.run(GRAPH, **load, **callers, **law, service="10ms", replicas=2, workers=4, max_attempts=3)
    spans = run.table("spans")
    outcomes = set()
    for replica in (0, 1):
        calls = spans[(spans["replica"] == replica) & ~np.isnan(spans["began"])]
        ends = np.nan_to_num(calls["finished"], nan=1e3)
        times = np.unique([*calls["began"], *ends, 0.3, 0.4])
        middles = (times[:-1] + times[1:]) / 2
        is_working = (calls["began"][:, None] < middles) & (middles < ends[:, None])
        is_paused = (replica == 0) & (middles > 0.3) & (middles < 0.4)
        work = is_working @ (np.diff(times) * ~is_paused / slowdown(is_working.sum(axis=0), **law))
        is_done = STATUSES[calls["outcome"]] == "ok"
        assert work[is_done] == pytest.approx(0.01, abs=1e-8)
        assert (work[~is_done & (ends < 1e3)] < 0.01).all()
        outcomes |= set(zip(STATUSES[calls["status"]], STATUSES[calls["outcome"]], strict=True))
    assert {("timeout", "ok"), ("cancelled", "cancelled"), ("error", "error")} <= outcomes


def test_a_call_that_waits_for_another_service_does_not_contend():
    topology = "name=web, calls=db, service=1ms, contention=1; name=db, service=100ms"
    run = dl.run(GRAPH, topology=topology, interarrival="10ms", jobs=100)
    assert run.latency_max == pytest.approx(0.101, rel=1e-3)


def simulate_storm(seed: int, share: float, requests: int = 400) -> float:
    """Return the attempts per request at a server with 4 workers and 4 places. Retries follow at once."""
    rng = random.Random(seed)
    sizes = [rng.expovariate(100) if rng.random() < share else None for _ in range(requests)]
    starts = np.cumsum([rng.expovariate(150) for _ in range(requests)]).tolist()
    due = [(start, request, 1) for request, start in enumerate(starts)]  # the time of each next attempt
    present: list[list[Any]] = []  # work left, request and deadline; the first four have a worker
    answered = set()
    now, attempts = 0.0, 0
    while due:
        working = present[:4]
        factor = slowdown(len(working), 0.2, 0.03)
        first = min(working, default=[math.inf])
        step = min(first[0] * factor, due[0][0] - now)
        finishes = step == first[0] * factor
        now += step
        for call in working:
            call[0] -= step / factor
        if finishes:
            present.remove(first)
            if now < first[2]:
                answered.add(first[1])
            continue
        _, request, attempt = heapq.heappop(due)
        if request in answered:
            continue
        attempts += 1
        is_admitted = len(present) < 8
        if is_admitted:
            present.append([sizes[request] or rng.expovariate(100), request, now + 0.04])
        if attempt < 3:
            heapq.heappush(due, (now + 0.04 * is_admitted, request, attempt + 1))
    return attempts / requests


@pytest.mark.may_warn("unsettled")  # both begin with an empty server
@pytest.mark.parametrize("share", [0, 1])
def test_a_retry_storm_agrees_with_a_simulation_in_python(share):
    load = {"arrival_rate": 150, "jobs": 400, "warmup_fraction": 0, "timeout": "40ms", "backoff": None}
    server = {"workers": 4, "queue": 4, "contention": 0.2, "coherency": 0.03, "inherent_share": share}
    attempts = dl.sweep(GRAPH, **load, **server, max_attempts=3, reps=200).mean("attempts_per_request")
    assert_mean([simulate_storm(seed, share) for seed in range(40)], attempts)


@pytest.mark.may_warn("unreached", "setting", "overload", "unsettled", "fault")
@pytest.mark.parametrize("seed", range(12))
@pytest.mark.exact_rows
def test_no_feature_breaks_an_invariant_and_tables_change_nothing(seed):
    parameters = mixed(seed) | {"inherent_share": 0.5, "contention": 0.2, "coherency": 0.01}
    plain, traced = dl.run(GRAPH, **parameters), dl.run(GRAPH, **parameters, keep="spans")
    assert plain.violations == 0
    assert (plain.failed_attempts, plain.replica_time) == (traced.failed_attempts, traced.replica_time)


@pytest.mark.parametrize("workers", [4, 100_000])
def test_an_overload_by_contention_is_reported(workers):
    with pytest.warns(dl.DistlabWarning, match="backlog grows"):
        dl.run(GRAPH, arrival_rate=150, workers=workers, contention=1, queue=None, timeout=None, jobs=2000)


def test_the_closed_form_declines_contention():
    queue = {"queue": None, "timeout": None, "workers": 2, "jobs": 100}
    without, contended = dl.sweep(GRAPH, **queue, contention=[0, 0.1]).theory("latency_mean")
    assert without > 0.01 and math.isnan(contended)


@pytest.mark.parametrize("name", ["inherent_share", "contention", "coherency"])
def test_rare_events_and_components_refuse_them(name):
    with pytest.raises(ValueError, match=name):
        dl.rare(GRAPH, topology=f"name=web, calls=db; name=db, {name}=0.1", reaches=10)
    with pytest.raises(ValueError, match=name):
        dl.run(GRAPH, topology=f"name=db, model=consensus.raft, {name}=0.1")

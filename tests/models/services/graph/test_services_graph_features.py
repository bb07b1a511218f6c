"""Each feature of services.graph alone against a closed form or another simulator, then all together."""

import math
import warnings
from typing import Any

import numpy as np
import pytest

import distlab as dl
from graphs import mixed

# No queues, timeouts or retries, unless a case asks for them.
IDLE = {"workers": 10_000, "queue": None, "timeout": None, "max_attempts": 1, "arrival_rate": 100}
PAIR = "name=a, calls=b, service=0; name=b"
CHAIN = "name=a, calls=b; name=b, calls=c; name=c"
ONE_BAD = {"replicas": 4, "failing_replicas": 1}
DEAD = {"error_probability": 1, "max_attempts": 3}
ORPHAN = {"topology": "calls=b, service=0, timeout=1s; name=b, timeout=0.9s, max_attempts=3", "service": 5}
OVERLOAD = {"workers": 1, "queue": 50, "arrival_rate": 200}


def run(**params: Any) -> dl.Run:
    steady = {"service": "10ms", "interarrival": "1s", "jitter": "none", "jobs": 1000, "warmup_fraction": 0}
    result = dl.run("services.graph", **IDLE | steady | params)
    assert result.violations == 0
    return result


def sweep(**params: Any) -> dl.Sweep:
    return dl.sweep("services.graph", **IDLE | {"jobs": 5000, "reps": 16, "threads": 1} | params)


def estimate(result: dl.Sweep, column: str) -> tuple[float, float]:
    stats = result.stats(column)
    return stats["mean"].item(), stats["se"].item()


def agree(one: tuple[float, float], other: tuple[float, float]) -> bool:
    """Within four standard errors, which must be small enough to mean something."""
    error = math.hypot(one[1], other[1])
    return abs(one[0] - other[0]) <= 4 * error + 1e-9 and error <= 0.03 * other[0]


def erlang_b(load: float, servers: int) -> float:
    terms = [load**k / math.factorial(k) for k in range(servers + 1)]
    return terms[-1] / sum(terms)


RANDOM = {
    "replicas are M/M/1": ({"replicas": 2, "workers": 1}, {"latency_mean": 0.02, "saturation": 0.5}),
    "slow replica": ({"replicas": 4, "slow_replicas": 1}, {"latency_mean": 0.0325}),
    "errors": ({"error_probability": 0.5, "max_attempts": 3}, {"amplification": 1.75, "error_ratio": 1 / 8}),
    "a retry may meet the same replica": (ONE_BAD | {"max_attempts": 2}, {"error_ratio": 1 / 16}),
    "loss both ways": ({"loss": 0.1, "timeout": 1}, {"timeout_ratio": 0.19}),
    "lost replies make duplicates": (
        {"loss": 0.2, "timeout": 1, "max_attempts": 2},
        {"duplicates": 4500 * 0.8 * 0.2 * 0.8},
    ),
    "slowest of three": (
        {"fanout": 3, "call_order": "parallel"},
        {"latency_mean": 0.01 * (1 + 1 / 2 + 1 / 3)},
    ),
    "two of three": (
        {"fanout": 3, "call_order": "parallel", "wait_for": 2},
        {"latency_mean": 0.01 * (1 / 3 + 1 / 2), "completeness": 2 / 3},
    ),
    "quorum": (
        {"fanout": 3, "call_order": "parallel", "wait_for": 2, "error_probability": 0.2},
        {"success_ratio": 0.8**3 + 3 * 0.8**2 * 0.2},
    ),
    "optional leaves": (
        {"topology": PAIR + ", fanout=4, optional=true, error_probability=0.1"},
        {"degraded": 1 - 0.9**4, "completeness": 0.9, "utility": (1 + 0.9**4) / 2},
    ),
    "cache misses": ({"topology": PAIR + ", call_probability=0.3"}, {"latency_mean": 0.003}),
    "endpoints": (
        {"topology": PAIR + ", called_for=low, error_probability=0.5", "low_priority_share": 0.4},
        {"high_success_ratio": 1, "low_success_ratio": 0.5, "success_ratio": 0.8},
    ),
    "Jackson network": (
        {"topology": CHAIN, "blocking": False, "workers": 1, "arrival_rate": 50},
        {"latency_mean": 0.06},
    ),
    "bulkhead is Erlang B": (
        {"bulkhead": "fixed", "bulkhead_limit": 4, "arrival_rate": 300},
        {"shed_ratio": erlang_b(3, 4)},
    ),
    "closed loop": (
        {"load": "closed", "clients": 4, "think_time": "30ms", "workers": 1},
        {"goodput": 100 * (1 - erlang_b(3, 4))},
    ),
    "sessions": ({"load": "partly_open", "session_jobs": 3, "think_time": "10ms"}, {"offered": 300}),
    "a paced client queues": ({"load": "paced", "clients": 1, "arrival_rate": 50}, {"latency_mean": 0.02}),
    "hedge": (
        {"hedge_after": "10ms"},
        {"extra_load": 1 / math.e, "latency_mean": 0.01 * (1 - 0.5 / math.e), "saturation": 1e-4},
    ),
    "hedge that runs on": (
        {"hedge_after": "10ms", "hedge_cancel": False},
        {"saturation": 1e-4 * (1 + 1 / math.e)},
    ),
    "cancelled work": (
        {"timeout": "10ms", "deadline_propagation": "cancel"},
        {"wasted_work": 1 / (math.e - 1)},
    ),
    "rejections cost": (OVERLOAD | {"reject_cost": "2ms"}, {"goodput": 75}),
    "priority": (
        OVERLOAD | {"shed": "priority", "shed_threshold": 20, "low_priority_share": 0.8},
        {"high_success_ratio": 1, "low_success_ratio": 0.375},
    ),
    "dimmer": (
        {"workers": 1, "arrival_rate": 160, "dimmer": "wait", "dimmer_wait": 0.5, "optional_share": 0.5},
        {"degraded": 0.75},
    ),
    "completeness of a tree": (
        {
            "topology": "calls=a; name=a, calls=b, fanout=2, optional=true, error_probability=0.2;"
            "name=b, fanout=3, call_probability=0.5"
        },
        {"completeness": 0.8},
    ),
    "gray fault of one replica": (
        {"replicas": 4, "fault_scope": "replica", "faults": "kind=gray, node=3, time=0, amount=0.8"},
        {"error_ratio": 0.2},
    ),
}


@pytest.mark.parametrize("name", RANDOM)
@pytest.mark.may_warn("unsettled")
@pytest.mark.exact_rows
def test_means_are_those_of_the_closed_form(name: str) -> None:
    params, expected = RANDOM[name]
    result = sweep(**params)
    for column, value in expected.items():
        assert agree(estimate(result, column), (value, 0)), (column, estimate(result, column), value)


FULL = {"limiter": "token_bucket", "rate_limit": 1, "rate_burst": 1, "jobs": 2, "max_attempts": 3}
EXACT = {
    "layers multiply": (
        {"topology": CHAIN + ", error_probability=1", "max_attempts": 4},
        {"amplification": 64},
    ),
    "chatty calls": ({"fanout": 100, "delay": "40ms", "service": 0, "jobs": 5}, {"latency_mean": 8}),
    "another replica": (ONE_BAD | {"max_attempts": 2, "retry_other_replica": True}, {"success_ratio": 1}),
    "gRPC throttle": (
        DEAD | {"retry_budget": "throttle", "max_attempts": 5, "arrival_rate": 0.1},
        {"amplification": 1.004},
    ),
    "each failed copy drains the throttle": (
        DEAD | {"retry_budget": "throttle", "hedge_after": 1, "hedge_copies": 9, "arrival_rate": 0.1},
        {"amplification": 1.004},
    ),
    "Envoy's budget is no rate": (
        DEAD | {"retry_budget": "concurrency", "arrival_rate": 1},
        {"amplification": 3},
    ),
    "Envoy's breaker ignores errors": (DEAD | {"bulkhead": "fixed"}, {"refused": 0}),
    "only listed failures": (DEAD | {"retry_on": "timeout|rejected"}, {"amplification": 1}),
    "deadline covers back-offs": (DEAD | {"deadline": "300ms"}, {"amplification": 2, "timeout_ratio": 1}),
    "pushback delay": (FULL | {"pushback": "delay", "pushback_delay": 2}, {"latency_max": 2.01}),
    "pushback stop": (FULL | {"pushback": "stop"}, {"amplification": 1, "shed_ratio": 0.5}),
    "leaky bucket": (FULL | {"limiter": "leaky_bucket", "rate_burst": 2}, {"latency_max": 1}),
    "not idempotent": (
        {"timeout": "5ms", "max_attempts": 3, "idempotent": False},
        {"amplification": 1, "duplicates": 0},
    ),
    "fallback": ({"timeout": "5ms", "fallback": "1ms"}, {"latency_mean": 0.006, "utility": 0.5}),
    "dimmer skips calls": (
        {"topology": PAIR + ", optional=true", "dimmer": "fixed", "dimmer_level": 0},
        {"latency_max": 0, "degraded": 1},
    ),
    "slow calls": ({"breaker": "calls", "breaker_slow_call": "5ms"}, {"success_ratio": 0.1}),
    "breaker per replica": (
        ONE_BAD | {"breaker": "calls", "breaker_scope": "replica"},
        {"error_ratio": 0.1, "refused": 0, "breaker_openings": 1},
    ),
    "one of four stays": (ONE_BAD | {"outlier_detection": "consecutive"}, {"ejections": 0}),
    "one of ten is ejected": (
        ONE_BAD | {"outlier_detection": "consecutive", "replicas": 10},
        {"error_ratio": 0.005},
    ),
    "an error sends the copy at once": (
        ONE_BAD | {"hedge_after": 1},
        {"success_ratio": 1, "latency_max": 0.02},
    ),
    "several copies": ({"hedge_after": "3ms", "hedge_copies": 5}, {"extra_load": 3}),
    "hedge budget": (
        {"hedge_after": "3ms", "hedge_budget": 0.125, "jobs": 1600, "warmup_fraction": 0.5},
        {"extra_load": 0.125},
    ),
    "pause": ({"faults": "kind=pause, node=0, time=15ms, duration=1", "jobs": 1}, {"latency_max": 1.01}),
    "paused caller": (
        {"topology": PAIR, "faults": "kind=pause, node=0, time=15ms, duration=1", "jobs": 1},
        {"latency_max": 1.005},
    ),
    "slow link": (
        {"topology": PAIR, "delay": "1ms", "faults": "kind=slow_link, node=1, time=0, amount=5"},
        {"latency_mean": 0.022},
    ),
    "isolation": (
        {"topology": PAIR + ", timeout=1", "faults": "kind=isolate, node=1, time=1, duration=2"},
        {"error_ratio": 0.2},
    ),
    "leak": ({"leak_probability": 1, "workers": 30, "timeout": 1}, {"success_ratio": 0.03}),
    "a late crowd is whole": (
        {"crowd": 500, "crowd_time": 9, "workers": 10, "queue": 90},
        {"success_ratio": 0.6},
    ),
    "refused copies are no load": (
        {"hedge_after": "3ms", "bulkhead": "fixed", "bulkhead_limit": 1},
        {"extra_load": 0, "amplification": 1},
    ),
    "a missing call counts with its leaves": (
        {"topology": "calls=a|b; name=a; name=b, calls=c, optional=true, timeout=1ms; name=c, fanout=9"},
        {"completeness": 0.1},
    ),
    "crowd": ({"crowd": 1000, "workers": 10, "queue": 90}, {"success_ratio": 0.1, "latency_max": 0.1}),
}


@pytest.mark.parametrize("name", EXACT)
@pytest.mark.may_warn("unreached")
def test_runs_that_can_be_worked_out_by_hand(name: str) -> None:
    params, expected = EXACT[name]
    result = run(**params)
    assert {column: result[column] for column in expected} == pytest.approx(expected)


@pytest.mark.parametrize(("mode", "work"), [("none", [5, 5, 5]), ("check", [5, 5]), ("cancel", [0.9, 0.1])])
def test_work_for_a_client_that_has_left(mode: str, work: list[float]) -> None:
    spans = run(**ORPHAN, backoff=None, deadline_propagation=mode, span_sampling=1, keep="spans").tables[
        "spans"
    ]
    first = spans[(spans["trace"] == 1) & (spans["service"] == 1)]
    assert first["finished"] - first["began"] == pytest.approx(work)


@pytest.mark.may_warn("overload")
def test_a_pool_is_used_up_as_littles_law_says() -> None:
    load = run(topology=PAIR + ", service=30s", workers=200, arrival_rate=10, keep="service_load").series[
        "service_load"
    ]
    assert load["time"][(load["service"] == 0) & (load["busy"] == 200)].min() == pytest.approx(20)


@pytest.mark.parametrize(("check", "ejections"), [("shallow", 0), ("deep", 20)])
def test_a_deep_check_ejects_all_replicas_for_one_dependency(check: str, ejections: int) -> None:
    topology = f"calls=db, replicas=20, health_check={check}; name=db"
    result = run(
        topology=topology, faults="kind=crash, node=1, time=1, duration=60", arrival_rate=5, keep="timeline"
    )
    assert result.ejections == ejections
    assert len(result.tables["timeline"]) == 2 + 2 * ejections


def test_the_autoscaler_follows_the_formula_of_kubernetes() -> None:
    fleet = {"replicas": 10, "workers": 1, "service": 0.1, "balancer": "round_robin", "autoscaler": "target"}
    result = run(**fleet, arrival_rate=87, target_utilisation=0.6, jobs=40_000, keep="service_load")
    last = result.series["service_load"][-10]
    assert last["replicas"] == math.ceil(8.7 / 0.6)
    assert last["utilisation"]["num"] / last["utilisation"]["den"] == pytest.approx(8.7 / 15, rel=0.01)


@pytest.mark.may_warn("warmup")
@pytest.mark.exact_rows  # a plain call refuses a warm-up that hides the fault
def test_a_crash_of_the_caller_does_not_leave_its_breaker_half_open() -> None:
    plan = "kind=crash, node=1, time=0, duration=0.5; kind=crash, node=0, time=1.5, duration=0.1"
    callee = ", service=1s, breaker=calls, breaker_window=5, breaker_wait=1"
    assert run(topology=PAIR + callee, faults=plan, warmup_fraction=0.5).success_ratio == 1


@pytest.mark.parametrize("cancel", ["none", "reply"])
def test_hedging_with_queues_is_that_of_fanout_latency(cancel: str) -> None:
    both = {"replicas": 5, "hedge_after": "30ms", "hedge_budget": None, "fanout": 1}
    both |= {"service": "exponential(10ms)", "jobs": 20_000, "reps": 12}
    ours = sweep(**both, arrival_rate=200, workers=1, hedge_cancel=cancel == "reply")
    theirs = dl.sweep("queueing.fanout_latency", **both, utilisation=0.4, cancel=cancel, seed=2)
    for column in ("latency_mean", "extra_load"):
        assert agree(estimate(ours, column), estimate(theirs, column)), column


@pytest.mark.parametrize("discipline", ["fifo", "lifo"])
def test_ciw_finds_the_same_network(discipline: str) -> None:
    """A limited queue, and service times for which no product form holds."""
    ciw = pytest.importorskip("ciw", reason="optional: ciw is not installed")
    found = []
    for seed in range(8):
        ciw.seed(seed)
        network = ciw.create_network(
            arrival_distributions=[ciw.dists.Exponential(100), None],
            service_distributions=[ciw.dists.Uniform(0.01, 0.05), ciw.dists.Deterministic(0.015)],
            routing=[[0.0, 0.6], [0.0, 0.0]],
            number_of_servers=[2, 1],
            queue_capacities=[3, math.inf],
            service_disciplines=[getattr(ciw.disciplines, discipline.upper())] * 2,
        )
        simulation = ciw.Simulation(network)
        simulation.simulate_until_max_time(13)
        visits = [customer.data_records for customer in simulation.nodes[-1].all_individuals]
        visits = [v for v in visits if 1 < v[0].arrival_date < 12]
        times = [v[-1].exit_date - v[0].arrival_date for v in visits if v[0].record_type == "service"]
        found.append((np.mean(times), np.median(times), len(times) / len(visits)))
    topology = "calls=b, workers=2, queue=3; name=b, workers=1, service=15ms, call_probability=0.6"
    ours = sweep(topology=topology, service="uniform(10ms, 50ms)", blocking=False, discipline=discipline)
    for column, values in zip(
        ("latency_mean", "latency_p50", "success_ratio"), np.transpose(found), strict=True
    ):
        assert agree(estimate(ours, column), (values.mean(), values.std(ddof=1) / math.sqrt(8))), column


def test_a_limit_on_spans_keeps_traces_whole() -> None:
    spans = run(topology=CHAIN, span_sampling=0.5, spans_max=50, keep="spans").tables["spans"]
    assert 50 <= len(spans) < 70
    assert set(np.unique(spans["trace"], return_counts=True)[1]) == {4}


def check_mixture(seed: int) -> None:
    params = mixed(seed)
    result = dl.run("services.graph", **params, keep=["spans", "services", "replica_load"])
    assert result.violations == 0, (seed, result.broken)
    assert result.fingerprint == dl.run("services.graph", **params).fingerprint, seed
    spans = result.tables["spans"]
    roots, attempts = spans[spans["parent"] == 0], spans[spans["parent"] > 0]
    parents = spans[attempts["parent"] - 1]
    good = roots[roots["status"] == 0]
    assert len(roots) == 250 and len(good) == round(250 * result.success_ratio), seed
    assert len(good) == 0 or np.mean(good["end"] - good["start"]) == pytest.approx(result.latency_mean), seed
    assert (parents["trace"] == attempts["trace"]).all(), seed
    assert not ((attempts["start"] < parents["began"]) | (attempts["end"] > parents["finished"])).any(), seed
    answered = attempts[attempts["status"] == 0]
    times = [answered[name] for name in ("start", "arrived", "began", "finished", "end")]
    assert (np.diff(times, axis=0) >= 0).all(), seed


@pytest.mark.exact_rows
def test_mixed_features_keep_the_invariants_and_spans_tell_the_same_run() -> None:
    for seed in range(60):
        check_mixture(seed)


def test_failed_and_queued_attempts_are_those_of_the_spans() -> None:
    load = {"workers": 2, "queue": 3, "service": "exponential(10ms)", "interarrival": "exponential(1)"}
    made = run(topology=PAIR, timeout="40ms", max_attempts=2, keep="events", span_sampling=1, **load)
    spans = made.table("events")
    attempts = spans[spans["parent"] > 0]
    names = next(c for c in made.model.outputs["spans"].columns if c.name == "status").choices
    failed = ~np.isin(np.array(names)[attempts["status"]], ["ok", "cancelled", "unfinished"])
    assert made.failed_attempts == failed.sum() > 0
    assert made.queued_attempts == (attempts["began"] != attempts["arrived"]).sum() > 0


def test_retry_settings_are_refused_only_if_nothing_can_use_them() -> None:
    with pytest.raises(ValueError, match="only if max_attempts is above 1"):
        run(error_probability=0.5, backoff="5ms")
    with warnings.catch_warnings(action="error"):
        assert run(max_attempts=5).attempts_per_request == 1  # no call fails
        failing = {"error_probability": 0.5, "max_attempts": 1, "backoff": "5ms", "jobs": 500}
        dl.run("services.graph", interventions="time=1s, setting=max_attempts, value=2", **failing)
        dl.run("services.graph", topology="name=a, calls=b; name=b, max_attempts=2", **failing)

"""Graphs of a thousand services, against sums of service times, Jackson networks and small graphs."""

import numpy as np
import pytest

import distlab as dl

GRAPH, N = "services.graph", 1000
QUIET = {"seed": 1, "warmup_fraction": 0, "service": "constant(1ms)", "timeout": None}


def graph(callees, count=N, **cells):
    """Services s0, s1 and so on. `cells` maps names to further settings."""
    calls = ("|".join(f"s{k}" for k in callees(i) if k < count) for i in range(count))
    return {f"s{i}": ({"calls": c} if c else {}) | cells.get(f"s{i}", {}) for i, c in enumerate(calls)}


def chain(i):
    return [i + 1]


def tree(i):
    return range(10 * i + 1, 10 * i + 11)


def star(i):
    return [] if i else range(1, N)


@pytest.mark.parametrize(
    ("shape", "order", "steps"),
    [(chain, "sequential", N), (tree, "sequential", N), (tree, "parallel", 4), (star, "parallel", 2)],
)
def test_latency_is_the_sum_of_the_service_times_on_the_longest_path(shape, order, steps):
    settings = QUIET | {"call_order": order, "jobs": 8, "span_sampling": 1}
    run = dl.run(GRAPH, topology=graph(shape), keep=["services", "spans"], **settings)
    assert run.latency_mean == pytest.approx(steps * 1e-3)
    assert run.tables["services"]["calls_per_request"]["num"].tolist() == [8] * N
    assert len(run.tables["spans"]) == 8 * (N + 1)
    assert run.violations == 0


def test_a_chain_that_does_not_block_is_a_jackson_network():
    stations = {"workers": 1, "queue": None, "blocking": False, "service": "exponential(1ms)"}
    settings = QUIET | stations | {"warmup_fraction": 0.5, "arrival_rate": 100, "jobs": 600}
    run = dl.run(GRAPH, topology=graph(chain), **settings)
    assert run.latency_mean == pytest.approx(N / (1000 - 100), rel=0.02)


def test_shared_back_ends_get_the_calls_of_all_their_callers():
    """The first service calls 960 others, and each of these calls all 39 back ends."""
    rows = graph(lambda i: range(1, 961) if i == 0 else range(961, N) if i < 961 else [])
    run = dl.run(GRAPH, topology=rows, jobs=2, **QUIET)
    assert run["s999.calls_per_request"] == 960
    assert run.latency_mean == pytest.approx((1 + 960 * 40) * 1e-3)


def test_the_timeouts_of_all_services_fire_at_their_times():
    timeouts = np.random.default_rng(1).permutation(N) * 1e-4 + 0.01
    slow = {
        f"s{i}": {"timeout": timeouts[i], "service": "constant(1s)", "optional": True} for i in range(1, N)
    }
    settings = QUIET | {"call_order": "parallel", "max_attempts": 1, "jobs": 10, "span_sampling": 1}
    spans = dl.run(GRAPH, topology=graph(star, **slow), keep="spans", **settings).tables["spans"]
    late = spans[spans["service"] > 0]
    assert len(late) == 10 * (N - 1)
    assert late["end"] - late["start"] == pytest.approx(timeouts[late["service"]], abs=1e-8)


def test_a_fault_finds_its_replica_among_thousands():
    settings = QUIET | {"replicas": 3, "fault_scope": "replica", "balancer": "round_robin", "max_attempts": 1}
    fault = "kind=crash, node=s998.2, time=0, duration=100"
    run = dl.run(GRAPH, topology=graph(tree), faults=fault, jobs=12, keep="timeline", **settings)
    assert run.tables["timeline"][["service", "replica"]][0].tolist() == (998, 2)
    assert run.success_ratio == pytest.approx(2 / 3)


def test_a_deep_probe_reaches_the_end_of_a_chain():
    probes = {"health_check": "deep", "health_interval": 0.1, "health_timeout": 0.1}
    rows = graph(chain, s0=probes, s999={"error_probability": 1})
    run = dl.run(GRAPH, topology=rows, max_attempts=1, jobs=2, keep="timeline", **QUIET)
    assert run.tables["timeline"]["service"].tolist() == [0]


def test_writes_pass_a_log_and_take_effect_once_at_hundreds_of_stores():
    log = {"model": "messaging.partitioned_log(consumers=12)"}
    rows = graph(lambda i: [i + 1] if i < 500 else range(501, N) if i == 500 else [], s500=log)
    run = dl.run(GRAPH, topology=rows, jobs=10, **QUIET)
    assert (run.acknowledged_writes, run["s999.calls_per_request"]) == (10, 1)
    assert run.effects_lost == run.effects_duplicated == run.effects_pending == 0


def test_a_what_if_finds_the_time_that_one_service_adds():
    parameters = {"jobs": 4, "service": "constant(1ms)", "timeout": "none"}
    base = {"parameters": parameters, "services": graph(tree)}
    found = dl.whatif(base, {"slow": {"s900.service": "constant(6ms)"}}, reps=2)
    assert found.difference("latency_mean")[0] == pytest.approx(5e-3)


def test_the_gate_examines_the_shared_services_of_a_large_graph():
    rows = graph(lambda i: range(1, 69) if i == 0 else [69] if i < 4 else [], count=70)
    system = dl.setup(GRAPH, topology=rows, service="10us", arrival_rate=1)
    gate = dl.readiness_gate(system, only=["transient_errors"], reps=2)
    *examined, others = gate.results[0].evidence
    assert [one.target for one in examined] == ["s69", *(f"s{i}" for i in range(1, 8))]
    assert (others.target, others.verdict) == ("61 services", "undecided")
    assert "only the 8 with the most callers" in others.reason


@pytest.mark.parametrize(
    ("rows", "words"),
    [
        (lambda: graph(chain, count=1025), "topology has 1025 rows; at most 1024"),
        (lambda: graph(lambda i: range(i + 1, 320), count=320), "topology has 51040 calls; at most 50000"),
    ],
)
def test_a_larger_graph_is_refused(rows, words):
    with pytest.raises(ValueError, match=words):
        dl.run(GRAPH, topology=rows())

"""Balancers written in Python: equal to the built-in ones, with true inputs and clear errors."""

import collections
import math
import runpy
from pathlib import Path

import numpy as np
import pytest

import distlab as dl
from distlab.policies.balancer import Prequal, RoundRobin, two_choices
from policies import assert_same

pytestmark = pytest.mark.may_warn("overload", "own_code: which all its callers and runs share")

FARM, GRAPH = "services.load_balancer", "services.graph"
# A slow server keeps out the metrics that are formulas, which only built-in policies have.
SMALL = {
    "servers": 5,
    "slow_servers": 1,
    "slow_factor": 2,
    "service": "exponential(50ms)",
    "duration": 6,
    "warmup": 0,
}
CRASH = {"faults": "kind=crash, node=1, time=1, duration=2", "max_attempts": 3}
PROBES = {"health_check": "shallow", "health_interval": 0.2, "health_timeout": 0.1}
FARMS = {
    "plain": {},
    "many balancers": {"balancers": 4, "keys": 20, "proxy_cost": "1ms"},
    "one is left": CRASH | PROBES | {"servers": 2, "retry_other_replica": True, "panic_threshold": 0},
    "none is left": PROBES | {"probe_loss": 0.7, "panic_threshold": 0},
    "storm": {"timeout": 0.2, "queue": 3, "max_attempts": 4, "redispatch": 2},
    "outliers": {"failing_servers": 2, "outlier_detection": "consecutive", "ejection_trial": True} | CRASH,
    "rollout": PROBES
    | {"rollout_at": 1, "startup_time": 0.3, "added_servers": 2, "added_at": 2, "balancers": 2},
    "connections": CRASH | {"layer": "l4", "connections": 12, "requests_per_connection": 5, "balancers": 3},
    "untried": CRASH | {"retry_untried": True, "failing_servers": 2, "balancers": 2},
}
BUSY = {"replicas": 4, "workers": 1, "arrival_rate": 300, "jobs": 1200}
CHAIN = {"topology": "name=web, calls=db, workers=8; name=db", "fault_scope": "replica"}
GRAPHS = {
    "plain": {},
    "storm": {"timeout": "30ms", "max_attempts": 3, "retry_other_replica": True},
    "hedges": {"hedge_after": "20ms"},
    "breakers": {"breaker": "calls", "breaker_scope": "replica", "error_probability": 0.45},
    "outliers": {"outlier_detection": "consecutive", "error_probability": 0.4},
    "callers": CHAIN | CRASH | PROBES | {"state_per": "caller", "clients": 7},
}


def shortest_of_two(replicas, reported_in_flight, random):
    return two_choices(replicas, reported_in_flight, random)


class Weighted:
    def __init__(self, max_replicas):
        self.credit = [0.0] * max_replicas

    def pick(self, replicas, weights):
        for replica in replicas:
            self.credit[replica] += weights[replica]
        best = max(replicas, key=self.credit.__getitem__)
        self.credit[best] -= sum(weights[replica] for replica in replicas)
        return best


class PeakEwma:
    def __init__(self, max_replicas):
        self.latency, self.measured = [0.0] * max_replicas, [0.0] * max_replicas

    def decay(self, replica, now):
        return math.exp((self.measured[replica] - now) / 10)

    def pick(self, now, replicas, in_flight, random):
        def cost(r):
            return self.latency[r] * self.decay(r, now) * (in_flight[r] + 1) or 1e30 * in_flight[r]

        return min(random.choice(replicas), random.choice(replicas), key=cost)

    def record(self, now, replica, latency):
        weight, sample = self.decay(replica, now), latency or 1e-9
        self.latency[replica] = max(sample, self.latency[replica] * weight + sample * (1 - weight))
        self.measured[replica] = now


COPIES = {
    "round_robin": RoundRobin,
    "least_request": two_choices,
    "power_of_d": shortest_of_two,
    "peak_ewma": PeakEwma,
    "weighted": Weighted,
}


def same(model, name, settings):
    assert_same(model, {"balancer": name}, {"balancer": COPIES[name]}, **settings)


@pytest.mark.parametrize("case", FARMS)
def test_the_examples_equal_the_built_in_balancers(case):
    same(FARM, "least_request", SMALL | FARMS[case])
    if case != "untried":  # there the built-in round robin is that of NGINX
        same(FARM, "round_robin", SMALL | FARMS[case])


@pytest.mark.parametrize("case", GRAPHS)
@pytest.mark.parametrize("name", ["round_robin", "least_request"])
def test_the_examples_equal_the_built_in_balancers_of_a_graph(name, case):
    same(GRAPH, name, BUSY | GRAPHS[case])


@pytest.mark.parametrize("name", ["power_of_d", "peak_ewma", "weighted"])
@pytest.mark.exact_rows  # the copy gets stale figures, which some built-in balancers never read
def test_the_inputs_suffice_for_the_other_built_in_balancers(name):
    same(GRAPH, name, BUSY | GRAPHS["hedges"] | GRAPHS["storm"])
    for update in ("periodic", "lagged"):
        same(FARM, name, SMALL | {"balancers": 3, "timeout": 0.3, "info_delay": 0.1, "info_update": update})


@pytest.mark.parametrize(
    ("model", "settings", "as_of"),
    [
        (GRAPH, BUSY, lambda now: now),
        (FARM, SMALL, lambda now: now),
        (FARM, SMALL | {"info_delay": 0.25, "info_update": "lagged"}, lambda now: now - 0.25),
        (FARM, SMALL | {"info_delay": 0.25}, lambda now: now // 0.25 * 0.25),
    ],
)
def test_reported_latency_is_the_median_at_the_load_of_the_report(model, settings, as_of):
    found, served = collections.deque(), collections.deque(maxlen=32)  # replica 2 has one worker
    times, medians, reports = [-math.inf], [0], {}

    def estimate(now):
        distances = [abs(load - len(found)) for load, _ in served]
        near = [one[1] for one, distance in zip(served, distances, strict=True) if distance == min(distances)]
        times.append(now)
        medians.append(np.median(near or 0))

    class Watch:
        def pick(self, now, replicas, reported_latency, random):
            reports[now] = reported_latency[2]
            if (replica := random.choice(replicas)) == 2:
                found.append(len(found))
                estimate(now)
            return replica

        def record(self, now, replica, latency):
            if replica == 2:
                served.append((found.popleft(), latency))
                estimate(now)

    dl.run(model, balancer=Watch, **settings)
    assert len(times) > 100
    expected = np.take(medians, np.searchsorted(times, as_of(np.array(list(reports)))) - 1)
    np.testing.assert_allclose(list(reports.values()), expected)


def test_attempts_and_outcomes_agree_with_the_table_of_requests():
    attempts, errors, keys = (collections.Counter() for _ in range(3))

    class Watch:
        def pick(self, replicas, usable, attempt, key, random):
            assert sorted(replicas) == [r for r in range(5) if usable[r]]
            assert len(replicas) == 5 - (attempt > 1)
            attempts[attempt] += 1
            keys[key] += 1
            return random.choice(replicas)

        def record(self, ok, error, replica):
            assert ok == (error is None) and (error == "error") == (replica == 4)
            errors[error] += 1

    failures = CRASH | {"failing_servers": 1, "timeout": 0.3, "retry_other_replica": True}
    rows = dl.run(FARM, balancer=Watch, keep="events", **SMALL, **failures).table("events")
    assert attempts == {k: np.sum(rows["attempts"] >= k) for k in (1, 2, 3)}
    assert sorted(keys.values()) == sorted(rows["attempts"])
    assert errors[None] == rows["success"].sum() and errors.total() == attempts.total()
    assert set(errors) == {None, "error", "timeout", "rejected", "unavailable"}


def test_picks_by_key_keep_each_key_on_one_server():
    run = dl.run(FARM, balancer=lambda key: key % 5, keys=200, **SMALL)
    assert run.affinity == 1 and run.imbalance < 1.5


@pytest.mark.parametrize(
    ("answer", "settings", "said"),
    [
        (5, {}, "got 5, which does not exist"),
        (-1, {}, "got -1"),
        (1.5, {}, "got 1.5"),
        (None, {}, "got None"),
        (1, CRASH | PROBES, "got 1, which is absent, unhealthy"),
        (1, CRASH | {"retry_other_replica": True}, "got 1, which this attempt must avoid"),
    ],
)
def test_a_wrong_pick_is_an_error(answer, settings, said):
    def stubborn():
        return answer

    with pytest.raises(Exception, match=f"stubborn.* at .*one of the numbers in `replicas`.*{said}"):
        dl.run(FARM, balancer=stubborn, **SMALL, **settings)


def test_layer_4_has_no_replies_to_record():
    with pytest.raises(ValueError, match="record, which this model never calls"):
        dl.run(FARM, balancer=PeakEwma, layer="l4", **SMALL)


def test_closed_forms_do_not_assume_a_built_in_policy():
    equal_servers = {name: value for name, value in SMALL.items() if not name.startswith("slow_")}
    sweep = dl.sweep(FARM, balancer=["random", two_choices], reps=1, **equal_servers)
    assert np.isnan(sweep.theory("latency_mean")).tolist() == [False, True]
    sweep = dl.sweep(FARM, retry=["backoff", three_attempts], failing_servers=1, reps=1, **SMALL)
    assert np.isnan(sweep.theory("success_ratio")).tolist() == [False, True]


def test_prequal_shows_the_published_effects():
    example = runpy.run_path(str(Path(__file__).parents[3] / "examples" / "prequal.py"))

    def p99(load, rule):
        return (
            example["simulate"]([load], **rule | {"duration": 3, "warmup": 1.5, "reps": 1})
            .mean("latency_p99")
            .item()
        )

    # Figure 7: at 70 % and at 90 % load, each of these rules has at least twice the p99 of Prequal.
    tails = {name: p99(0.9, rule) for name, rule in example["RULES"].items()}
    assert 2 * tails.pop("Prequal") < min(tails.values())
    # Figure 9: the hot-cold rule beats load alone, which beats latency alone.
    by_load, both, by_latency = (
        p99(0.75, {"balancer": Prequal, "balancer.quantile": q}) for q in (0, 0.73, 1)
    )
    assert both < by_load < by_latency


def test_prequal_copes_with_replicas_that_come_and_go():
    for case in ("one is left", "rollout", "connections", "untried"):
        assert dl.run(FARM, balancer=Prequal, **SMALL | FARMS[case]).violations == 0
    assert dl.run(GRAPH, balancer=Prequal, **BUSY | GRAPHS["callers"] | GRAPHS["hedges"]).violations == 0


def three_attempts(attempt):
    return 0 if attempt < 3 else None


@pytest.mark.parametrize("case", FARMS)
def test_a_retry_policy_equals_the_retries_of_the_load_balancer(case):
    common = SMALL | {"failing_servers": 1, "retry_on": "error|timeout|reset"} | FARMS[case]
    balancer = "least_request" if case == "connections" else "peak_ewma"
    assert_same(
        FARM, {"max_attempts": 3}, {"retry": three_attempts, "max_attempts": 1}, balancer=balancer, **common
    )


def test_a_retry_policy_can_wait_as_haproxy_does():
    def haproxy(attempt, error):
        return None if attempt == 3 else 0.2 if error == "rejected" else 0

    built_in, own = (
        {"retry_delay": 0.2, "max_attempts": 3, "balancer": "round_robin"},
        {"retry": haproxy, "balancer": RoundRobin},
    )
    assert_same(FARM, built_in, own, redispatch=None, **SMALL, faults=CRASH["faults"])


@pytest.mark.parametrize("mode", [{}, {"layer": "l4"}, {"retry_untried": True}])
def test_the_waits_of_a_retry_policy_hold_in_every_mode(mode):
    def growing(attempt, previous_wait, elapsed, latency):
        assert (previous_wait, elapsed, latency) == pytest.approx(
            [(0, 0, 0), (1, 1, 0), (2, 3, 0)][attempt - 1]
        )
        return attempt if attempt < 3 else None

    rows = dl.run(FARM, retry=growing, failing_servers=5, keep="events", **SMALL, **mode).table("events")
    np.testing.assert_allclose(rows["latency"], 3)

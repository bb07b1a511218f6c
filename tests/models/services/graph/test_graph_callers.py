"""State for each caller, against closed forms, a plain simulation, and the run's own spans and timeline."""

import math
import random
import re
from collections import Counter

import numpy as np
import pytest

import distlab as dl
from graphs import mixed
from policies import assert_same
from staging import Staged

GRAPH = "services.graph"
FLEET = {"state_per": "caller", "warmup_fraction": 0}
FIVE_RETRIES = {"retry_budget": "quota", "retry_tokens": 5, "max_attempts": 2, "backoff": None}
BREAKERS = {"breaker": "calls", "breaker_window": 2, "breaker_trials": 1, "max_attempts": 1}
TRACED = {"span_sampling": 1, "keep": "spans"}


@pytest.mark.exact_rows
def test_one_caller_equals_shared_state():
    for seed in range(20):
        params = mixed(seed) | {"clients": 1, "keep": ["services", "spans", "timeline"]}
        params["topology"] = params["topology"].replace(", calls=b|c", "")
        assert_same(GRAPH, {}, {"state_per": "caller"}, **params)


@pytest.mark.exact_rows
def test_mixed_features_keep_the_invariants():
    for seed in range(16):
        params = mixed(seed) | FLEET
        result = dl.run(GRAPH, **params, keep="service_load")
        assert result.violations == 0, (seed, result.broken)
        assert result.fingerprint == dl.run(GRAPH, **params).fingerprint, seed


@pytest.mark.parametrize("clients", [1000, 10_000])
def test_in_an_outage_each_client_spends_its_own_tokens(clients):
    """A client with n requests retries min(n, 5) times, and n is binomial."""
    jobs, p = 6000, 1 / clients
    unspent = sum((5 - n) * math.comb(jobs, n) * p**n * (1 - p) ** (jobs - n) for n in range(5))
    runs = dl.sweep(GRAPH, **FLEET, **FIVE_RETRIES, clients=clients, error_probability=1, jobs=jobs, reps=8)
    assert runs.mean("failed_attempts") - jobs == pytest.approx(clients * (5 - unspent), rel=0.01)


@pytest.mark.parametrize("load", ["open", "closed", "paced", "partly_open"])
def test_every_load_has_as_many_budgets_as_clients(load):
    result = dl.run(GRAPH, **FLEET, **FIVE_RETRIES, load=load, clients=7, error_probability=1, jobs=2000)
    assert result.failed_attempts == 2000 + 7 * 5


@pytest.mark.parametrize("clients", [10, 1000])
def test_grpc_throttles_agree_with_a_plain_simulation(clients):
    rng, tenths, attempts = random.Random(1), [100] * clients, 0
    for _ in range(40_000):
        k = rng.randrange(clients)
        for _ in range(3):
            attempts += 1
            ok = rng.random() >= 0.3
            tenths[k] = min(max(tenths[k] + (1 if ok else -10), 0), 100)
            if ok or tenths[k] <= 50:
                break
    given = {"retry_budget": "throttle", "backoff": None, "service": "1us", "error_probability": 0.3}
    result = dl.run(GRAPH, **FLEET, **given, max_attempts=3, clients=clients, jobs=40_000)
    assert result.attempts_per_request == pytest.approx(attempts / 40_000, abs=0.005)


def test_a_bulkhead_of_one_call_is_a_loss_system_for_each_client():
    """Erlang's B formula, for a load of 1/4. A client that waits for its reply never meets the limit."""
    given = FLEET | {"bulkhead": "fixed", "bulkhead_limit": 1, "max_attempts": 1, "clients": 4}
    result = dl.run(GRAPH, **given, arrival_rate=100, keep="service_load")
    assert result.refused == pytest.approx(0.25 / 1.25, abs=0.005)
    assert set(result.table("service_load")["concurrency_limit"]) == {4}
    assert dl.run(GRAPH, **given, load="closed", think_time="1ms", jobs=1000).refused == 0


@pytest.mark.parametrize("balancer", ["least_connections", "round_robin"])
def test_very_many_balancers_are_no_better_than_random(balancer):
    """Each replica is then an M/M/1 queue at half its capacity."""
    given = {"balancer": balancer, "replicas": 10, "workers": 1, "arrival_rate": 500, "jobs": 40_000}
    assert dl.run(GRAPH, **given, **FLEET, clients=10_000).latency_mean == pytest.approx(0.02, rel=0.05)
    assert dl.run(GRAPH, **given).latency_mean < 0.015


@pytest.mark.parametrize("balancer", ["round_robin", "least_request", "maglev"])
def test_all_balancers_follow_ejections_and_scaling(balancer):
    given = {"health_check": "shallow", "health_interval": 0.1, "health_timeout": 0.05, "replicas": 3}
    given |= {"faults": "kind=crash, node=1, at=1s, lasts=2s", "fault_scope": "replica", "max_attempts": 3}
    given |= {"interventions": "time=4s, setting=replicas, value=5; time=6s, setting=replicas, value=2"}
    run = dl.run(
        GRAPH, **FLEET, **TRACED, **given, balancer=balancer, clients=200, arrival_rate=100, jobs=800
    )
    calls = run.tables["spans"][run.tables["spans"]["attempt"] > 0]
    for begin, end, used in [(1.5, 3, {0, 2}), (3.5, 4, {0, 1, 2}), (4, 6, set(range(5))), (6, 9, {0, 1})]:
        assert set(calls["replica"][(begin < calls["start"]) & (calls["start"] < end)]) == used


@pytest.mark.parametrize("blocking", [True, False])
@pytest.mark.parametrize(
    ("change", "lives"),
    [
        ({}, 3),
        ({"faults": "kind=pause, node=web.1, at=2s, lasts=0.2s"}, 3),
        ({"faults": "kind=crash, node=web.1, at=2s, lasts=0.2s"}, 4),
        ({"interventions": "time=2s, setting=replicas, value=1; time=4s, setting=replicas, value=3"}, 5),
    ],
)
def test_a_replica_that_crashed_or_was_removed_begins_with_a_full_budget(change, lives, blocking):
    topology = "name=web, calls=db, replicas=3, max_attempts=1; name=db, service=0.1s, error_probability=1"
    given = {"topology": topology, "fault_scope": "replica", "blocking": blocking, "jobs": 700}
    spans = dl.run(GRAPH, **FLEET, **FIVE_RETRIES, **TRACED, **given, **change).tables["spans"]
    assert (spans["attempt"] == 2).sum() == 5 * lives


def states_at(timeline, time):
    """How many breakers have had each event last."""
    return Counter(
        {r.value: r.event for r in timeline if r.time <= time + 1e-10 and "breaker" in r.event}.values()
    )


def test_tables_gates_and_captions_count_the_breakers_of_the_timeline():
    given = {"clients": 20, "breaker_wait": 1, "faults": "kind=crash, node=0, at=1s, lasts=1.5s", "jobs": 700}
    staged = Staged(GRAPH, 1, FLEET | BREAKERS | given)
    timeline, load = staged.table("timeline"), staged.run(keep="service_load").table("service_load")
    counts = [states_at(timeline, time + 1)["breaker_opens"] for time in load["time"]]
    assert list(load["open_circuits"]) == counts and max(counts) > 10
    for link in {link.time: link for link in staged.links}.values():
        shown = int(link.say.split()[0]) if link.gate == "open" else 0
        assert shown == states_at(timeline, link.time)["breaker_opens"]
    told = {
        m.time: int(re.search(r"the service. One opens, which makes (\d+) of 20", m.caption)[1])
        for m in staged.moments("open")
    }
    assert told == {time: states_at(timeline, time)["breaker_opens"] for time in told}
    assert {1, 11} <= set(told.values())
    assert not any(item.place == "window" for item in staged.items)


def test_a_crash_closes_only_the_gate_of_its_replica():
    topology = "name=web, calls=db, replicas=2, breaker=none; name=db, error_probability=1"
    given = {"topology": topology, "fault_scope": "replica", "faults": "kind=crash, node=web.1, at=1.5s"}
    staged = Staged(GRAPH, 1, FLEET | BREAKERS | given | {"jobs": 300})
    web = [actor.actor for actor in staged.actors if getattr(actor, "name", "") == "web"]
    gates = {link.source: link.gate for link in staged.links if link.source in web}
    assert [gates[actor] for actor in web] == ["open", "closed"]
    assert states_at(staged.table("timeline"), np.inf) == {"breaker_opens": 1, "breaker_closes": 1}
    assert not any("went well" in moment.caption for moment in staged.scene.moments)


@pytest.mark.parametrize("model", [GRAPH, "observability.trace_pipeline"])
def test_the_limit_on_clients_is_stated(model):
    with pytest.raises(ValueError, match="clients = 10001 is above 10000"):
        dl.run(model, topology="name=a, state_per=caller", clients=10_001)


def test_weighted_balancers_of_many_callers_do_not_all_begin_at_one_replica():
    """Callers that send about one call each split the load at random, into M/M/1 queues at half load."""
    fleet = {
        "replicas": 20,
        "workers": 1,
        "service": "exponential(10ms)",
        "arrival_rate": 1000,
        "jobs": 10_000,
    }
    run = dl.run("services.graph", balancer="weighted", state_per="caller", clients=10_000, **fleet)
    assert run.latency_mean == pytest.approx(0.02, rel=0.1)

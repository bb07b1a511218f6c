"""Retry policies in every model: copies of the built-in rules, the inputs, and wrong answers."""

from __future__ import annotations

import math
from collections import Counter
from random import Random
from types import SimpleNamespace

import numpy as np
import pytest

import distlab as dl
from distlab.policies.retry import Backoff, Quota, Retries
from policies import assert_same

pytestmark = pytest.mark.may_warn("event: when a run ended", "overload", "setting: timeout")

GRAPH, QUEUE, LOG = "services.graph", "messaging.queue", "messaging.partitioned_log"
ENGINE, SAGA, RPC = "transactions.engine", "transactions.saga", "links.rpc_ambiguity"
STORE, OUTBOX, POD, DAG = (
    "messaging.event_store",
    "messaging.outbox_relay",
    "services.container_pod",
    "batch.dag",
)

# Settings under which many attempts fail.
FAILING = {
    GRAPH: {"jobs": 300, "error_probability": 0.4, "warmup_fraction": 0},
    QUEUE: {"duration": 5, "confirm_loss": 0.4, "producers": 3, "timeout": 0.2},
    LOG: {"duration": 2, "arrival_rate": 100, "produce_errors": 0.4, "producers": 2, "max_in_flight": 1},
    ENGINE: {"transaction_count": 150, "keys": 10, "concurrency": 6, "isolation": "snapshot"},
    SAGA: {"sagas": 100, "loss": 0.25, "timeout": 1},
    RPC: {"calls": 150, "reply_loss": 0.4},
    STORE: {"commands": 200, "aggregates": 1, "command_rate": 200},
    OUTBOX: {"events": 150, "pattern": "database_first", "broker_error": 0.4},
    POD: {"jobs": 200, "app_error_probability": 0.4, "hops": 2},
    DAG: {"jobs": 2, "tasks": 50, "error_probability": 0.4},
}


def crash(at: float, duration: float) -> dl.Table:
    return dl.table([{"kind": "crash", "node": 0, "at": at, "duration": duration}])


def kafka(attempt: int, random: Random) -> float | None:
    return min(0.1 * 2 ** (attempt - 1) * (1 + 0.2 * (2 * random.random() - 1)), 1) if attempt < 3 else None


# For each model a built-in rule, its copy, and further settings.
STEADY = Backoff(jitter="none", backoff_factor=1.0)
COPIES = {
    LOG: (
        {"producer_retries": 2},
        kafka,
        [
            {"producer_crash_rate": 2, "max_in_flight": 5},
            {"faults": crash(0.5, 0.5)},
            {"transaction_interval": 0.2},
            {"idempotence": False, "request_timeout": 0.05, "delivery_timeout": 0.2},
        ],
    ),
    ENGINE: (
        {},
        Backoff(10, 0.002, backoff_max=1.0),
        [{"isolation": "two_phase_locking"}, {"shards": 2, "faults": crash(0.02, 0.05)}],
    ),
    SAGA: (
        {"retries": 3},
        Retries,
        [
            {"crash_rate": 0.2},
            {"crash_rate": 0.2, "persistence": "full"},
            {"isolation": "semantic_lock", "keys": 5},
            {"pivot": 2, "duplicate": 0.2, "step_failure": 0.2},
        ],
    ),
    RPC: (
        {"retries": 2, "backoff": 0.1},
        Backoff(jitter="none"),
        [
            {"medium": "queue", "faults": crash(3, 1)},
            {"crash_after": 0.2, "crash_visible": True},
            {"service": "exponential(1s)"},
        ],
    ),
    STORE: ({}, Retries, [{"reply_loss": 0.2, "faults": crash(0.2, 0.1)}]),
    OUTBOX: (
        {"retries": 2},
        STEADY,
        [{"pattern": "in_transaction", "step_crash": 0.1, "client_retry": True}],
    ),
    POD: ({"max_attempts": 4}, Retries, [{"pattern": "library"}, {"faults": crash(0.2, 0.2)}]),
    DAG: (
        {},
        Retries,
        [{"crash_rate": 0.05, "speculate_at": 0.5}, {"wait_for": 20}, {"lease": 1, "renew_lease": False}],
    ),
}
BUDGETED = [
    (GRAPH, {}),
    (GRAPH, {"arrival_rate": 2000, "queue": 5, "timeout": 0.02, "pushback": "delay"}),
    (GRAPH, {"replicas": 3, "hedge_after": 0.01, "deadline": 0.15}),
    (GRAPH, {"state_per": "caller", "clients": 4, "breaker": "calls"}),
    (QUEUE, {}),
    (QUEUE, {"mode": "rpc", "crash_rate": 0.5}),
    (QUEUE, {"queue": 3, "broker_crash_at": 2}),
]
OTHERS = [(model, more) for model, (_, _, cases) in COPIES.items() for more in [{}, *cases]]


@pytest.mark.parametrize(("model", "more"), BUDGETED)
def test_the_examples_equal_the_built_in_rule(model: str, more: dict[str, object]) -> None:
    common = FAILING[model] | more
    narrow = {
        "max_attempts": 5,
        "backoff": 0.03,
        "backoff_factor": 3.0,
        "backoff_max": 0.2,
        "jitter": "narrow",
    }
    three = {"max_attempts": 3}
    assert_same(model, three, {"retry": Backoff}, **common)
    assert_same(model, narrow, {"retry": dl.policy(Backoff, **narrow)}, **common)
    quota = three | {"retry_budget": "quota", "retry_tokens": 2}
    run = assert_same(model, quota, {"retry": Quota(retry_tokens=2.0)}, **common)
    assert run["denied"] > 0


@pytest.mark.parametrize(("model", "more"), OTHERS)
def test_a_copy_equals_the_rule_of_each_other_model(model: str, more: dict[str, object]) -> None:
    built_in, copy, _ = COPIES[model]
    assert_same(model, built_in, {"retry": copy}, **FAILING[model] | more)


SEEN: list[SimpleNamespace] = []


class Spy:
    """Makes up to three attempts, after waits of 50 and 100 ms, and keeps the inputs of each."""

    counters = ("begun", "succeeded", "given_up")

    def __init__(self, caller):
        self.caller, self.begun, self.succeeded, self.given_up = caller, 0, 0, 0

    def begin(self):
        self.begun += 1

    def record(self, now, attempt, ok, error, latency, elapsed, time_left, previous_wait, retrying):
        self.succeeded += ok
        SEEN.append(SimpleNamespace(**locals()))

    def retry(self, attempt):
        self.given_up += attempt >= 3
        return 0.05 * attempt if attempt < 3 else None


def spy_on(model: str, **more: object) -> dl.Run:
    SEEN.clear()
    return dl.run(model, retry=Spy, **FAILING[model] | more)


@pytest.mark.parametrize(("model", "more"), [(GRAPH, {}), *BUDGETED[4:], *OTHERS])
def test_the_times_of_a_call_fit_together(model: str, more: dict[str, object]) -> None:
    spy_on(model, **more)
    assert max(one.attempt for one in SEEN) > 1
    for one in SEEN:
        assert one.ok == (one.error is None)
        assert one.retrying >= 0
        assert 0 <= one.latency <= one.elapsed <= one.now
        if not more:  # otherwise crashes and new leaders can cut a wait short
            assert one.previous_wait == pytest.approx(0.05 * (one.attempt - 1))
            assert one.elapsed >= one.latency + 0.025 * one.attempt * (one.attempt - 1) - 1e-9


@pytest.mark.parametrize("model", [GRAPH, QUEUE, ENGINE, RPC, STORE, POD, DAG])
def test_counters_agree_with_the_metrics(model: str) -> None:
    run = spy_on(model, **{POD: {"hops": 1}}.get(model, {}))
    assert run["begun"] == run["succeeded"] + run["given_up"]
    assert run["succeeded"] / run["begun"] == pytest.approx(run["success_ratio"])
    assert model != POD or run["begun"] == 200  # the run without proxies is not counted


def test_inputs_agree_with_the_table_of_calls() -> None:
    calls = spy_on(RPC, timeout=0.5, keep=["calls"]).table("calls")
    last = [(one.now, one.elapsed, one.attempt) for one in SEEN if one.ok or one.attempt == 3]
    np.testing.assert_allclose(last, np.c_[calls["end"], calls["end"] - calls["start"], calls["attempts"]])
    assert {(one.error, one.latency, one.time_left) for one in SEEN if not one.ok} == {
        ("timeout", 0.5, math.inf)
    }


def test_errors_agree_with_the_aborts_of_the_database() -> None:
    run = spy_on(ENGINE, isolation="two_phase_locking", deadlock_timeout=0, lock_timeout=0.005)
    errors = Counter(one.error for one in SEEN)
    assert errors["deadlock"] == run["deadlocks"] > 0
    assert errors["timeout"] == run["lock_timeouts"] > 0


def test_each_producer_has_an_instance_and_knows_the_delivery_timeout() -> None:
    spy_on(LOG, delivery_timeout=40)
    assert {one.self.caller for one in SEEN} == {0, 1}
    assert all(40 - one.now <= one.time_left <= 40 - one.elapsed + 1e-9 for one in SEEN)


class Census:
    """Counts its open calls. It retries at once, so all of them have an attempt in progress."""

    def __init__(self):
        self.calls = self.repeated = 0

    def begin(self, in_flight, retrying):
        assert (in_flight, retrying) == (self.calls, self.repeated)
        self.calls += 1

    def record(self, attempt):
        self.calls -= 1
        self.repeated -= attempt > 1

    def retry(self, attempt, retrying):
        assert retrying == self.repeated
        if attempt == 3:
            return None
        self.calls += 1
        self.repeated += 1
        return 0


@pytest.mark.parametrize("model", [GRAPH, QUEUE, SAGA, STORE])
def test_open_calls_agree_with_the_policys_own_count(model: str) -> None:
    dl.run(model, retry=Census, **FAILING[model])


@pytest.mark.parametrize(
    ("model", "written"),
    [
        (QUEUE, "confirm_loss=0.4, timeout=0.1"),
        (LOG, "produce_errors=0.4"),
        (OUTBOX, "pattern=database_first, broker_error=0.4"),
    ],
)
def test_a_component_of_a_system_has_its_own_policy(model: str, written: str) -> None:
    built_in, copy, _ = COPIES.get(model, ({"max_attempts": 3}, Backoff, []))
    topology = [{"name": "app", "calls": "bus"}, {"name": "bus", "model": f"{model}({written})"}]
    theirs = {f"bus.model.{name}": value for name, value in built_in.items()}
    assert_same(GRAPH, theirs, {"bus.model.retry": copy}, topology=dl.table(topology), jobs=200)


def answers(wait: object = 0) -> object:
    return wait


@pytest.mark.parametrize("model", FAILING)
def test_a_wrong_answer_ends_the_run(model: str) -> None:
    with pytest.raises(dl.PolicyError, match=r"expected the seconds to wait .* got -1"):
        dl.run(model, retry=dl.policy(answers, wait=-1), **FAILING[model])


@pytest.mark.parametrize(
    ("model", "settings"),
    [(RPC, {"calls": 1, "request_loss": 1}), (DAG, {"tasks": 1, "error_probability": 1})],
)
def test_a_policy_that_never_gives_up_meets_the_limit(model: str, settings: dict[str, object]) -> None:
    with pytest.raises(dl.PolicyError, match="60000 attempts"):
        dl.run(model, retry=answers, **settings)


@pytest.mark.parametrize(
    ("model", "column"), [(RPC, "success_ratio"), (POD, "proxy_share"), (OUTBOX, "lost_events")]
)
def test_closed_forms_do_not_assume_the_built_in_rule(model: str, column: str) -> None:
    settings = FAILING[model] | ({"crash_rate": 0} if model == OUTBOX else {})
    assert column in dl.run(model, **settings).theory
    assert column not in dl.run(model, retry=Retries, **settings).theory


def test_a_search_refuses_a_policy() -> None:
    with pytest.raises(ValueError, match="search"):
        dl.search_schedules(SAGA, retry=Retries)

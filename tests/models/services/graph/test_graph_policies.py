"""What the graph tells policies, against its spans; and what else a policy changes in the model."""

import math
from collections import Counter, defaultdict

import numpy as np
import pytest

import distlab as dl
from graphs import mixed
from staging import Staged

pytestmark = pytest.mark.may_warn("event: add a method current_state", "unreached")

GRAPH = "services.graph"
ERRORS = [None, "error", "timeout", "rejected", "unavailable", "refused", "cancelled", "unfinished"]
heard = defaultdict(list)


def note(kind, *values):
    heard[kind].append(tuple(round(v, 9) if isinstance(v, float) else v for v in values))


class Retry:
    counters = ("instances", "retries")

    def __init__(self):
        self.instances, self.retries = 1, 0

    def retry(self, attempt, latency, elapsed, previous_wait):
        assert (
            previous_wait == pytest.approx(0.01 * (attempt - 1)) and elapsed >= latency + previous_wait - 1e-9
        )
        self.retries += attempt < 3
        return 0.01 * attempt if attempt < 3 else None

    def record(self, now, latency, error, replica, attempt, low_priority):
        note("retry", now, latency, error, replica, attempt, low_priority)


class Breaker:
    def allow(self, random):
        return random.random() < 0.8

    def cancel(self):
        pass

    def record(self, now, latency, error, replica, attempt, low_priority):
        if replica is not None:
            note("breaker", now, latency, error, replica, attempt, low_priority)


class Limit:
    def current_limit(self):
        return 5

    def record(self, now, latency, error, replica, attempt, low_priority):
        note("bulkhead", now, latency, error, replica, attempt, low_priority)


class Balancer:
    def pick(self, replicas, random):
        return random.choice(replicas)

    def record(self, now, latency, error, replica):
        note("balancer", now, latency, error, replica)


class Admission:
    """Counts the calls at its replica by itself."""

    def __init__(self):
        self.present = 0

    def admit(self, in_flight):
        assert in_flight == self.present
        self.present += 1
        return True

    def drop(self, waited, in_flight):
        assert in_flight == self.present - 1
        return waited > 0.05

    def record(self, now, latency, waited, attempt, error, in_flight):
        self.present -= 1
        assert in_flight == (0 if error == "unavailable" else self.present)
        note("shed", now, latency, waited, attempt)


OWN = {"retry": Retry, "breaker": Breaker, "bulkhead": Limit, "balancer": Balancer, "shed": Admission}


def check_against_spans(seed):
    params = mixed(seed) | OWN | {"state_per": ["service", "caller"][seed // 4 % 2], "jobs": 100}
    left_out = {*OWN, "blocking", "leak_probability"}
    rows = [row.split(", ") for row in params["topology"].split(";")]
    params["topology"] = ";".join(",".join(c for c in row if c.split("=")[0] not in left_out) for row in rows)
    heard.clear()
    run = dl.run(GRAPH, **params, keep="spans")
    assert run.violations == 0, (seed, run.broken)
    told = {kind: Counter(heard.pop(kind, [])) for kind in OWN}
    spans = run.tables["spans"]
    for row in spans[spans["attempt"] > 0].tolist():
        s = dict(zip(spans.dtype.names, row, strict=True))
        error, replica = ERRORS[s["status"]], s["replica"] if s["replica"] >= 0 else None
        end = (s["end"], s["end"] - s["start"], error, replica)
        hears = {"retry": True, "bulkhead": error != "refused", "breaker": replica is not None}
        for kind, does in hears.items():
            if does and error not in ("cancelled", "unfinished"):
                note(kind, *end, s["attempt"], s["priority"])
        if replica is not None and error != "unfinished":
            note("balancer", *end)
        if not math.isnan(s["finished"]):
            left = s["finished"] if math.isnan(s["began"]) else s["began"]
            note("shed", s["finished"], s["finished"] - s["arrived"], left - s["arrived"], s["attempt"])
    # A call that finds its replica crashed or its deadline passed leaves at once, and is never admitted.
    stays, admitted = Counter(heard["shed"]), told.pop("shed")
    assert admitted <= stays and all(latency == 0 for _, latency, *_ in stays - admitted), seed
    for kind, records in told.items():
        assert records == Counter(heard[kind]), (seed, kind)
    assert dl.run(GRAPH, **params).fingerprint == run.fingerprint, seed


@pytest.mark.exact_rows
def test_policies_hear_of_each_attempt_what_its_span_says():
    for seed in range(12):
        check_against_spans(seed)


def test_only_callers_that_call_get_an_instance():
    assert 48 <= dl.run(GRAPH, retry=Retry, state_per="caller", clients=10_000, jobs=50).instances <= 51


def test_a_limiter_behind_the_first_service_knows_the_client():
    def not_the_last(tenant):
        return tenant < 3

    topology = dl.table([{"name": "web", "calls": ["db"]}, {"name": "db", "limiter": not_the_last}])
    result = dl.run(GRAPH, topology=topology, clients=4, max_attempts=1, jobs=5000)
    assert result.success_ratio == pytest.approx(0.75, abs=0.02)


def test_calls_to_and_from_a_component_ask_their_policies():
    topology = "name=cache, calls=db, model=caching.tier; name=db"
    given = {"error_probability": 0.3, "jobs": 300, "warmup_fraction": 0, "span_sampling": 1, "keep": "spans"}
    run = dl.run(GRAPH, topology=topology, retry=Retry, state_per="caller", **given)
    spans = run.tables["spans"]
    assert [run["cache.instances"], run["db.instances"]] == [10, 1]
    assert [run["cache.retries"], run["db.retries"]] == list(
        np.bincount(spans["service"][spans["attempt"] > 1])
    )


@pytest.mark.parametrize("setting", ["max_attempts", "retry_share"])
def test_an_intervention_cannot_change_a_retry_policy(setting):
    with pytest.raises(ValueError, match="needs retry = backoff"):
        dl.run(GRAPH, retry=Retry, interventions=f"time=1s, setting={setting}, value=1")


@pytest.mark.parametrize("name", OWN)
def test_no_closed_form_assumes_a_built_in_rule(name):
    plain = {"timeout": None, "max_attempts": 1, "replicas": 2, "queue": 5 if name == "retry" else None}
    assert dl.sweep(GRAPH, **plain, jobs=10).theory("latency_mean") > 0
    assert math.isnan(dl.sweep(GRAPH, **plain, **{name: OWN[name]}, jobs=10).theory("latency_mean"))


def test_captions_give_no_reasons_for_a_breaker_of_the_user():
    captions = " ".join(m.caption for m in Staged(GRAPH, 1, {"breaker": Breaker, "jobs": 100}).scene.moments)
    assert "opens." in captions and "closes." in captions
    assert not any(words in captions for words in ("Too many", "wait is over", "went well"))


def test_the_rehearsal_of_a_click_adds_nothing_to_the_counters_of_a_pipeline():
    topology = dl.table([{"name": "db", "retry": Retry, "error_probability": 0.3}])
    plans = [f"kind=crash, node=0, at=1s, lasts=1s, by_hand={click}" for click in ("false", "true")]
    runs = [dl.run("observability.trace_pipeline", topology=topology, faults=p, jobs=300) for p in plans]
    assert runs[0].retries == runs[1].retries > 0

"""Own circuit breakers against the built-in one, the spans and their own account of their state."""

import numpy as np
import pytest

import distlab as dl
from distlab.policies.breaker import ConsecutiveFailures, FailureRate
from guarded import BUSY, GRAPH, SETTINGS, assert_same_in, assert_same_traces, named, spans

pytestmark = pytest.mark.may_warn(
    "event: add a method current_state", "own_code: which all its callers and runs share"
)
RULE = {"window": 10, "min_calls": 6, "threshold": 0.5, "wait": 0.1, "trials": 3}
OWN = {"breaker": dl.policy(FailureRate, **RULE)}


def built_in(**changes):
    return {"breaker": "calls"} | {f"breaker_{name}": value for name, value in (RULE | changes).items()}


@pytest.mark.parametrize("setting", SETTINGS)
def test_the_example_equals_the_built_in_breaker(setting):
    assert assert_same_in(setting, built_in(), OWN).breaker_openings > 3


def test_it_does_so_for_each_replica_and_in_traces():
    assert_same_in(
        "hedges",
        built_in(trials=8),
        {"breaker": FailureRate(**RULE | {"trials": 8})},
        breaker_scope="replica",
    )
    assert_same_traces(built_in(), OWN)


def test_failures_in_a_row_are_a_window_full_of_failures():
    rule = built_in(window=3, threshold=1, trials=1)
    assert assert_same_in("storm", rule, {"breaker": ConsecutiveFailures(3, 0.1)}).breaker_openings > 3


class PlainBreaker:
    """A breaker as a learner writes it."""

    def __init__(self):
        self.state = "closed"
        self.window = []
        self.until = 0

    def allow(self, now):
        if self.state == "open" and now >= self.until:
            self.state = "half-open"
            return True
        return self.state == "closed"

    def record(self, now, ok):
        if self.state == "closed":
            self.window = [*self.window, ok][-10:]
            if len(self.window) == 10 and self.window.count(False) >= 5:
                self.state, self.until = "open", now + 5
        elif self.state == "half-open":
            self.state = "closed" if ok else "open"
            self.window, self.until = [], now + 5


def test_a_plain_class_runs_unchanged_and_its_state_is_inferred():
    common = {"jobs": 2000, "arrival_rate": 40, "error_probability": 0.4, "keep": "timeline"}
    theirs = dl.run(GRAPH, **built_in(min_calls=10, wait=5, trials=1), **common)
    mine = dl.run(GRAPH, breaker=PlainBreaker, **common)
    assert mine.fingerprint == theirs.fingerprint and mine.breaker_openings == theirs.breaker_openings > 5
    true, inferred = named(theirs, "timeline"), named(mine, "timeline")
    assert inferred["event"].tolist() == true["event"].tolist()
    late, opens = inferred["time"] - true["time"], true["event"] == "breaker_opens"
    assert not late[~opens].any() and 0 <= late[opens].min() <= late[opens].max() < 0.2


class Silent:
    """Knows nothing of cancelled calls, and keeps its state to itself."""

    counters = ("stuck", "cancelled")

    def __init__(self, trials=1, wait=0.1):
        self.rule = FailureRate(4, 4, 0.5, wait, trials)
        self.stuck = self.cancelled = 0

    def allow(self, now):
        self.stuck += self.rule.state == "half_open" and now - self.rule.since > 0.5
        return self.rule.allow(now)

    def record(self, now, ok, error):
        self.cancelled += error == "cancelled"
        self.rule.record(now, ok)


class Telling(Silent):
    def current_state(self):
        return self.rule.state


@pytest.mark.parametrize("breaker", [Silent, Telling])
@pytest.mark.parametrize(("trials", "wait"), [(1, 0.1), (1, 0), (6, 0.1)])
def test_a_cancelled_trial_does_not_leave_it_half_open(breaker, trials, wait):
    hedged = BUSY | SETTINGS["hedges"] | {"arrival_rate": 100, "breaker_scope": "replica"}
    run = dl.run(GRAPH, breaker=dl.policy(breaker, trials=trials, wait=wait), **hedged)
    assert run["cancelled"] > 0 and run["stuck"] == 0


def test_hedges_that_lose_do_not_open_it():
    run = dl.run(GRAPH, breaker=Silent, jobs=500, replicas=3, hedge_after="1ms")
    assert run.extra_load > 0.5 and run["cancelled"] == run.breaker_openings == 0


def test_inputs_agree_with_the_spans():
    asked, ended = [], []

    class Witness:
        def allow(self, now, attempt, in_flight):
            assert in_flight == len(asked) - len(ended)
            asked.append((now, attempt))
            return True

        def record(self, now, ok, error, latency, replica, trial):
            assert ok == (error is None) and not trial
            ended.append((round(now - latency, 9), round(now, 9), replica, error or "ok"))

    rows = spans(breaker=Witness, replicas=2, workers=1, queue=9)
    np.testing.assert_allclose(asked, rows[["start", "attempt"]].tolist())
    expected = rows[["start", "end", "replica", "status"]].tolist()
    assert sorted(ended) == sorted((round(start, 9), round(end, 9), *rest) for start, end, *rest in expected)
    assert set(rows["status"]) == {"ok", "error", "timeout", "rejected"}


def test_wrong_answers_are_refused():
    class Ajar(ConsecutiveFailures):
        def current_state(self):
            return "ajar"

    with pytest.raises(dl.PolicyError, match="True to send the call.*None"):
        dl.run(GRAPH, breaker=lambda: None)
    with pytest.raises(dl.PolicyError, match="'closed', 'open' or 'half_open'.*ajar"):
        dl.run(GRAPH, breaker=Ajar)


@pytest.mark.filterwarnings("error::distlab.DistlabWarning")
def test_a_state_that_cannot_be_inferred_warns():
    common = {"jobs": 800, "arrival_rate": 250, "error_probability": 0.3}
    true = dl.run(GRAPH, breaker=dl.policy(Telling, trials=2, wait=0.002), **common)
    with pytest.warns(dl.DistlabWarning, match="breaker_openings may be wrong"):
        inferred = dl.run(GRAPH, breaker=dl.policy(Silent, trials=2, wait=0.002), **common)
    assert inferred.breaker_openings != true.breaker_openings


@pytest.mark.filterwarnings("error::distlab.DistlabWarning")
def test_a_breaker_that_opens_without_refusing_a_call_warns() -> None:
    common = {"jobs": 800, "arrival_rate": 20, "error_probability": 0.3, "service": "1us"}
    true = dl.run(GRAPH, breaker=dl.policy(Telling, wait=0), **common)
    with pytest.warns(dl.DistlabWarning, match="too low, because Silent saw failures but refused no call"):
        inferred = dl.run(GRAPH, breaker=dl.policy(Silent, wait=0), **common)
    assert inferred.fingerprint == true.fingerprint and true.breaker_openings > inferred.breaker_openings == 0
    dl.run(GRAPH, breaker=Silent, **common | {"error_probability": 0})

"""The rules that the help gives for the retry budgets, as balances of tokens in the long run."""

from __future__ import annotations

from typing import Any

import pytest

import distlab as dl

FAILS = 0.3


def retries(**budget: Any) -> float:
    """Retries for each request."""
    call: Any = {"jobs": 40_000, "workers": 1000, "timeout": None, "backoff": None, "max_attempts": 4}
    return float(dl.run("services.graph", error_probability=FAILS, **call | budget).attempts_per_request) - 1


@pytest.mark.parametrize(("cost", "credit"), [(1, 0.1), (4, 0.2)])
def test_a_quota_pays_only_for_retries_that_fail(cost: float, credit: float) -> None:
    """First attempts earn (1 - p) * credit, and a retry costs p * cost on average."""
    found = retries(retry_budget="quota", retry_tokens=20, retry_cost=cost, retry_credit=credit)
    assert found == pytest.approx((1 - FAILS) * credit / (FAILS * cost), rel=0.05)


def test_a_throttle_stops_retries_at_half_a_bucket() -> None:
    """If every attempt fails, the 49 first failures leave more than 50 of 100 tokens."""
    call = {"error_probability": 1, "max_attempts": 100, "backoff": None, "jobs": 10, "warmup_fraction": 0}
    run = dl.run("services.graph", retry_budget="throttle", retry_tokens=100, arrival_rate=0.01, **call)
    assert run.attempts_per_request == pytest.approx(1 + 49 / 10)


def test_a_rate_adds_retries_per_second_to_a_share_of_the_calls() -> None:
    found = retries(retry_budget="rate", retry_share=0.1, retry_rate=5, arrival_rate=100)
    assert found == pytest.approx(0.1 + 5 / 100, rel=0.05)


def test_the_help_of_every_model_names_the_refund() -> None:
    every = [model.fields for model in dl.models() if "retry_credit" in model.fields]
    assert len(every) > 1
    for fields in every:
        assert "successful retry" in fields["retry_cost"].doc
        assert "first attempt" in fields["retry_credit"].doc


@pytest.mark.filterwarnings("error")
@pytest.mark.parametrize(
    ("budget", "steady"),
    [
        ({"retry_budget": "throttle", "retry_tokens": 1000}, 0),
        ({"retry_budget": "throttle", "state_per": "caller", "clients": 100}, 0),
        ({"retry_budget": "quota", "retry_tokens": 500, "retry_cost": 5}, (1 - FAILS) * 0.1 / (FAILS * 5)),
        ({"retry_budget": "rate", "arrival_rate": 500}, 0.2 + 10 / 500),
    ],
    ids=str,
)
def test_a_run_warns_while_it_lives_on_a_full_budget(budget: dict[str, Any], steady: float) -> None:
    with pytest.warns(dl.DistlabWarning, match="starts full.*fewer attempts: raise jobs"):
        assert retries(**budget, jobs=1000) > steady + 0.05
    assert retries(**budget, jobs=100_000) == pytest.approx(steady, abs=0.005)


@pytest.mark.filterwarnings("error")
def test_a_full_hedging_budget_warns() -> None:
    hedged: Any = {"hedge_after": "20ms", "hedge_budget": 0.05, "replicas": 2, "workers": 1000}
    with pytest.warns(dl.DistlabWarning, match="hedge_budget starts full"):
        assert dl.run("services.graph", **hedged, jobs=1000).extra_load > 0.08
    assert dl.run("services.graph", **hedged, jobs=20_000).extra_load == pytest.approx(0.05, rel=0.01)


@pytest.mark.filterwarnings("error")
def test_the_full_budget_of_a_producer_warns() -> None:
    lossy: Any = {"confirm_loss": FAILS, "retry_budget": "throttle", "retry_tokens": 1000, "arrival_rate": 20}
    lossy |= {"timeout": 5, "max_attempts": 3}
    with pytest.warns(dl.DistlabWarning, match="starts full.*raise warmup and duration"):
        dl.run("messaging.queue", **lossy, warmup=5, duration=60)
    dl.run("messaging.queue", **lossy, warmup=2000, duration=2100)
    dl.run("messaging.queue", **lossy, warmup=5, duration=60, broker_crash_at=55)


@pytest.mark.filterwarnings("error")
def test_many_callers_that_earn_more_than_they_spend_get_no_warning() -> None:
    own: Any = {"retry_budget": "throttle", "state_per": "caller", "clients": 1000, "max_attempts": 3}
    run = dl.run("services.graph", **own, error_probability=0.02, jobs=10_000)
    assert run.attempts_per_request == pytest.approx(1 / 0.98, abs=0.005)


def test_the_retries_of_a_caller_do_not_hide_the_budget_of_its_callee() -> None:
    caller = "name=a, calls=b, error_probability=0.7, max_attempts=5"
    callee = "name=b, error_probability=0.1, max_attempts=3, retry_budget=throttle, retry_tokens=1000"
    with pytest.warns(dl.DistlabWarning, match="b: retry_budget starts full"):
        dl.run("services.graph", topology=f"{caller}; {callee}", timeout="1s", jobs=30_000, workers=1000)


def test_an_intervention_replaces_a_bucket_with_all_that_it_has_earned() -> None:
    strict: Any = {
        "interventions": "time=5, setting=retry_share, value=0.01",
        "arrival_rate": 200,
        "jobs": 2000,
    }
    ample = retries(**strict, retry_budget="throttle", retry_tokens=1000, retry_credit=5)
    assert ample == retries(**strict)

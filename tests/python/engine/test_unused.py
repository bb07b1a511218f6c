"""Refusals of parameters that can apply to no run, and the controls that are hidden for the same reason."""

import json
import warnings

import pytest

import distlab as dl

GRAPH, SHORT = "services.graph", {"jobs": 200}


def said(call, *args, **params):
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always")
        call(*args, **params)
    return [str(one.message) for one in caught]


def test_the_refusal_names_the_switch_and_the_help_has_the_same_condition():
    with pytest.raises(ValueError, match="graph: breaker_window has no effect: .* breaker is calls"):
        dl.run(GRAPH, breaker="time", breaker_window=20, **SHORT)
    assert "breaker is calls" in dl.services.graph.field("breaker_window").applies
    assert "Applies if" in dl.services.graph.__doc__


def test_a_default_value_is_accepted():
    window = dl.services.graph.field("breaker_window").default
    assert not said(dl.run, GRAPH, breaker="none", breaker_window=window, **SHORT)


@pytest.mark.parametrize("errors", ["raise", "mask"])
def test_a_sweep_is_refused_only_if_the_parameter_applies_at_no_point(errors):
    failing = {"faults": "kind=gray, node=0, amount=0.9, time=0", "reps": 2, "errors": errors, **SHORT}
    assert not said(dl.sweep, GRAPH, breaker=["none", "calls"], breaker_window=20, **failing)
    with pytest.raises(ValueError, match="breaker_window has no effect"):
        dl.sweep(GRAPH, breaker=["none", "time"], breaker_window=[20, 30], **failing)


def test_what_is_turned_off_with_its_mechanism_is_accepted():
    assert not said(dl.run, GRAPH, max_attempts=1, jitter="none", backoff=None, idempotent=False, **SHORT)
    with pytest.raises(ValueError, match="jitter has no effect"):
        dl.run(GRAPH, max_attempts=1, jitter="narrow", **SHORT)


@pytest.mark.parametrize("invalidate", ["none", "update"])
def test_a_rate_of_zero_is_a_mechanism_that_never_fires(invalidate):
    assert not said(dl.run, "caching.tier", write_rate=0, invalidate=invalidate, duration=2)


def test_a_mechanism_that_no_run_needs_gets_no_warning_but_its_axis_does():
    assert not said(dl.run, GRAPH, max_attempts=2, backoff="7ms", **SHORT)
    (text,) = said(dl.sweep, GRAPH, max_attempts=[1, 3], reps=2, **SHORT)
    assert "the axis max_attempts changed nothing" in text


def test_an_explorer_begins_with_the_mechanisms_of_its_settings():
    explorer = dl.explore(GRAPH, x="arrival_rate", points=2, reps=1, rate_limit=40, **SHORT)
    try:
        assert explorer.value["limiter"] == "token_bucket"
    finally:
        explorer.close()


def test_explore_hides_a_control_until_it_applies_or_is_changed():
    explorer = dl.explore(GRAPH, x="arrival_rate", points=2, reps=1, **SHORT)

    def shown():
        assert explorer.box is not None and explorer.wait(60)
        return "breaker_window" not in json.loads(explorer.box.shown)["unused"]

    try:
        assert not shown()
        explorer.set(breaker="calls", breaker_window=20)
        assert shown()
        explorer.set(breaker="none")
        assert shown() and "breaker" not in explorer.code()
        explorer.set(breaker_window=explorer.model.field("breaker_window").default)
        assert not shown()
    finally:
        explorer.close()


def test_an_unknown_table_is_refused_by_its_name():
    with pytest.raises(dl.UnknownNameError, match="series"):
        dl.run("queueing.scalability_law", keep="series")


def test_an_empty_series_says_what_it_needs():
    (text,) = said(dl.run, "queueing.network", keep="series")
    assert "the series is empty" in text and "simulation" in text


OUTBOX, FEW_EVENTS = "messaging.outbox_relay", {"events": 200, "crash_rate": "1/h", "broker_error": 1e-4}
CRASHING = {"faults": "kind=crash, target=each, rate=50, duration=5ms", "transaction_count": 200}


@pytest.mark.parametrize(
    ("model", "base", "change"),
    [
        (OUTBOX, FEW_EVENTS | {"reply_loss": 0.113, "seed": 70}, {"crashing": "sink"}),
        (OUTBOX, FEW_EVENTS | {"seed": 58}, {"offset_interval": 1}),
        (OUTBOX, FEW_EVENTS | {"pattern": "log_tailing", "log_retention": 0.1}, {"delete_fraction": 1}),
        (
            "transactions.engine",
            CRASHING | {"isolation": "two_phase_locking", "concurrency": 8, "keys": 100},
            {"deadlock_timeout": 0.5},
        ),
    ],
)
def test_a_setting_that_prevents_what_its_condition_measures_has_an_effect(model, base, change):
    assert not said(dl.run, model, **base, **change)
    assert dl.run(model, **base, **change).array.tobytes() != dl.run(model, **base).array.tobytes()


def test_alternatives_share_their_predicate():
    applies = dl.models()["replication.leader_follower_store"].field("failover").applies
    chances = "crash_rate, partition_rate, pause_rate, loss, corrupt or reorder"
    assert f"there are faults, or {chances} is above 0, or " in applies

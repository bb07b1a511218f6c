"""The consumer as a component: against the model alone, hand counts, and the graph's effects."""

import warnings

import pytest

import distlab as dl
from message_flows import COMPONENTS_MUST_NOT_WARN, GRAPH, STORE, assert_same_mean, run, text

MODEL = "messaging.idempotent_consumer"
RETRIES = {"max_attempts": 20, "backoff": "50ms", "backoff_factor": 1, "jitter": "none"}
pytestmark = COMPONENTS_MUST_NOT_WARN


def own(result, metric):
    return result[f"inbox.model.{metric}"]


def alone(**params):
    return f"name=inbox, model={text(MODEL, params)}"


def before_store(row=STORE, **params):
    return f"name=inbox, calls=store, model={text(MODEL, params)}; {row}, max_attempts=1, hedge_after=none"


@pytest.mark.parametrize(
    ("params", "counts"),
    [
        ({"store": "none", "crash_probability": 0.1}, ["double_effects", "missed_duplicates"]),
        ({"guard": "record_first", "crash_probability": 0.1}, ["lost", "balance"]),
        ({"guard": "lease", "lease": 0.2, "crash_probability": 0.1}, ["double_effects", "deliveries"]),
        ({"store": "window", "dedup_window": 0.03, "crash_probability": 0.1}, ["double_effects"]),
        ({"store": "bloom", "filter_keys": 500}, ["false_drops", "lost"]),
        ({"guard": "record_first", "faults": "kind=crash, node=0, rate=20, lasts=1ms"}, ["lost"]),
    ],
)
def test_alone_in_a_graph_it_agrees_with_the_model(params, counts):
    """The callers repeat a failed delivery after 50 ms, as the model's broker does."""
    inside = [run(alone(**params), seed, arrival_rate=200, workers=500, **RETRIES) for seed in range(12)]
    redelivery = {} if params.get("store") == "bloom" else {"duplicate_delay": "50ms"}
    load = {"commands": 2000, "arrival_rate": 200, "duplicate": 0, **redelivery}
    with warnings.catch_warnings(action="ignore", category=dl.SettlingWarning):  # a Bloom filter fills up
        model = dl.sweep(MODEL, **params, **load, reps=12, seed=1).array.ravel()
    assert_same_mean([own(r, "added_latency_mean") for r in inside], model["added_latency_mean"])
    for count in counts:
        assert_same_mean([own(r, count) for r in inside], model[count])


@pytest.mark.parametrize("system", [alone, before_store])
@pytest.mark.parametrize(
    ("params", "lost", "repeated"),
    [
        ({}, False, False),
        ({"store": "none"}, False, True),
        ({"external_effect": True}, False, True),
        ({"guard": "check_then_act"}, False, True),
        ({"guard": "record_first"}, True, False),
        ({"guard": "lease", "lease": 0.1}, False, True),
        ({"store": "none", "operation": "upsert"}, False, False),
    ],
)
def test_its_design_decides_what_crashes_do(system, params, lost, repeated):
    faults = "kind=crash, node=inbox.random, rate=5, lasts=20ms"
    found = run(system(crash_probability=0.05, **params), faults=faults, **RETRIES)
    assert (found.effects_lost, found.effects_duplicated) == (
        own(found, "lost"),
        own(found, "double_effects"),
    )
    assert (found.effects_lost > 0, found.effects_duplicated > 0, found.violations) == (lost, repeated, 0)


@pytest.mark.parametrize(
    ("params", "repeated"),
    [
        ({}, 0),
        ({"external_effect": True}, 0),
        ({"guard": "check_then_act"}, 100),
        ({"store": "none", "operation": "upsert"}, 0),
        ({"store": "none", "operation": "add_if_newer"}, 0),
    ],
)
def test_a_hedged_copy_arrives_while_the_call_of_the_first_is_open(params, repeated):
    hedged = {"hedge_after": "5ms", "hedge_cancel": False, "interarrival": "1s", "arrival_rate": 5}
    found = run(before_store("name=store, service=20ms", **params), jobs=100, **hedged)
    assert (own(found, "deliveries"), found.effects_duplicated, found.effects_lost) == (200, repeated, 0)


@pytest.mark.parametrize(("operation", "in_order"), [("set", False), ("upsert", True)])
def test_versions_keep_a_late_command_from_overwriting_a_newer_one(operation, in_order):
    queue = "name=q, calls=inbox, model=messaging.queue; "
    found = run(queue + before_store(operation=operation, crash_probability=0.1), keys=50)
    assert (found.effects_out_of_order == 0) == in_order and found.effects_lost == 0
    assert (own(found, "ledger_error") == 0) == in_order
    assert own(found, "balance") + own(found, "ledger_error") == 2000


def test_a_failed_call_rolls_the_key_back():
    found = run(before_store(), faults="kind=crash, node=store, at=5s, lasts=0.5s", **RETRIES)
    assert own(found, "deliveries") > 2100 and own(found, "balance") == found.acknowledged_writes == 2000
    assert found.effects_lost == 0


def test_a_call_that_times_out_can_take_effect_without_its_key():
    system = before_store("name=store, service=20ms, timeout=10ms")
    found = run(system, jobs=10, **RETRIES | {"max_attempts": 3})
    assert (own(found, "balance"), found.effects_duplicated) == (0, 19)  # the run ends in call 30


def test_a_command_can_come_more_than_255_times():
    found = run(f"name=api, calls=inbox; {alone(store='none', service='1ms')}, fanout=300", jobs=2)
    assert [own(found, name) for name in ("deliveries", "double_effects", "lost")] == [600, 598, 0]


def test_a_closed_load_a_cold_start_and_a_late_crash_of_both_instances():
    """Two clients need 12 ms for a command each."""
    load = {"load": "closed", "clients": 2, "think_time": "0s", "cold_start": True}
    found = run(alone(), **load, faults="kind=crash, node=inbox, at=6.005s")
    assert found.acknowledged_writes == own(found, "balance") == 1000


def test_one_instance_takes_over_from_the_other():
    assert run(alone(), faults="kind=crash, node=inbox.0, at=0s").success_ratio == 1


@pytest.mark.parametrize(("propagation", "balance"), [("none", 20), ("check", 0), ("cancel", 0)])
def test_nothing_is_applied_after_the_deadline(propagation, balance):
    found = run(alone(service="0.2s"), jobs=20, arrival_rate=5, timeout=0.1, deadline_propagation=propagation)
    assert (own(found, "balance"), found.violations) == (balance, 0)


def test_a_planted_bug_violates_an_invariant_of_the_system():
    assert run(alone(bug="record_before_effect", crash_probability=0.1), **RETRIES).violations > 0


def test_keeping_its_tables_changes_nothing():
    system, faults = before_store(), "kind=crash, node=inbox.random, rate=5, lasts=0.1s"
    plain = run(system, faults=faults)
    tables = ["inbox.steps", "inbox.series"]
    kept = run(system, faults=faults, keep=tables)
    assert all(len(kept.table(name)) > 5 for name in tables)
    assert kept.fingerprint == plain.fingerprint
    assert own(kept, "added_latency_mean") == own(plain, "added_latency_mean")


@pytest.mark.parametrize("more", ["", "; kind=slow, node=inbox.0, amount=2, rate=1, duration=0.1s"])
def test_an_instance_that_is_paused_for_good_answers_none_of_its_share(more):
    faults = "kind=pause, node=inbox.0, at=0" + more
    system = alone() + ", workers=100"
    result = dl.run(GRAPH, topology=system, faults=faults, jobs=100, warmup_fraction=0, seed=1)
    assert result.success_ratio == 0.5


@pytest.mark.parametrize(
    ("system", "faults", "reason"),
    [
        (alone(operation="cas"), None, "versions without gaps"),
        (alone(operation="fetch"), None, "reads at the source"),
        (alone(duplicate=0.5), None, "leave out duplicate"),
        (before_store(service="1ms"), None, "leave out service"),
    ],
)
def test_refusals(system, faults, reason):
    with pytest.raises(ValueError, match=reason):
        dl.run(GRAPH, topology=system, faults=faults, jobs=10)

"""The pipeline as a component: against the model alone, hand counts, and the graph's effects."""

import pytest

import distlab as dl
from message_flows import COMPONENTS_MUST_NOT_WARN, GRAPH, STORE, assert_same_mean, run, text

MODEL = "messaging.outbox_relay"
TIMELY = {"polling": {"poll_interval": 0.1}, "log_tailing": {"offset_interval": 1}}
pytestmark = COMPONENTS_MUST_NOT_WARN


def own(result, metric):
    return result[f"db.model.{metric}"]


def alone(**params):
    return f"name=db, model={text(MODEL, params)}"


def before_store(row=STORE, **params):
    return f"name=db, calls=store, model={text(MODEL, params)}; {row}"


@pytest.mark.parametrize(
    ("params", "counts"),
    [
        ({"poll_interval": 0.2}, ["query_rate"]),
        (
            {"pattern": "log_tailing", "reply_loss": 0.2, "cdc_poll": 0.03, "retry_delay": 0.01},
            ["duplicates"],
        ),
        (
            {"pattern": "database_first", "step_crash": 0.05, "crashing": "writer"},
            ["lost_events", "committed"],
        ),
        ({"pattern": "broker_first", "step_crash": 0.05, "crashing": "writer"}, ["ghost_events"]),
        ({"faults": "kind=crash, node=relay, at=3s, lasts=4s"}, ["published"]),
        ({"faults": "kind=crash, node=writer, at=1s, rate=20, lasts=1ms"}, ["crashes"]),
    ],
)
def test_alone_in_a_graph_it_agrees_with_the_model(params, counts):
    params = params | {"crash_rate": 0} if "crashing" not in params else params
    inside = [run(alone(**params), seed, arrival_rate=100, workers=500) for seed in range(16)]
    model = dl.sweep(MODEL, **params, events=2000, keys=1000, reps=16, seed=1).array.ravel()
    if params.get("pattern") != "broker_first":
        assert_same_mean([own(r, "publish_latency_mean") for r in inside], model["publish_latency_mean"])
    for count in counts:
        assert_same_mean([own(r, count) for r in inside], model[count])


def test_the_commit_is_the_reply():
    system = before_store(
        "name=store, service=1s, workers=1000",
        pattern="database_first",
        database_delay="2ms",
        transaction_time="3ms",
    )
    assert run(system, jobs=20, arrival_rate=1).latency_max == pytest.approx(0.005)


@pytest.mark.parametrize("system", [alone, before_store])
def test_a_dual_write_loses_acknowledged_writes(system):
    found = run(system(pattern="database_first", step_crash=0.05, crashing="writer"))
    assert found.acknowledged_writes == own(found, "committed")
    assert found.effects_lost == own(found, "lost_events") == pytest.approx(2000 * 0.95**2 * 0.05, rel=0.3)


@pytest.mark.parametrize("pattern", ["polling", "log_tailing"])
def test_a_relay_repeats_but_loses_nothing(pattern):
    store = "name=store, service=exponential(5ms)"
    found = run(
        before_store(
            store, pattern=pattern, crash_rate=1, crashing="relay", restart="0.1s", **TIMELY[pattern]
        )
    )
    assert found.effects_duplicated == own(found, "duplicates") > 0
    assert (found.effects_lost, found.effects_pending, found.violations) == (0, 0, 0)


@pytest.mark.parametrize(("sink", "repeats"), [("append", True), ("inbox", False), ("upsert", False)])
def test_its_own_sink_reports_the_effects(sink, repeats):
    found = run(alone(sink=sink, reply_loss=0.3))
    assert own(found, "duplicates") > 0 and found.effects_lost == 0
    assert found.effects_duplicated == repeats * own(found, "duplicates")


def test_a_relay_repeats_only_failed_calls_and_keeps_the_order_of_a_key():
    store = "name=store, service=exponential(2ms), workers=2, queue=2"
    found = run(before_store(store, retry_delay="10ms"), keys=20, arrival_rate=40)
    assert own(found, "failed_requests") > 100 and own(found, "published") == 2000
    assert (found.effects_duplicated, found.effects_out_of_order, found.violations) == (0, 0, 0)


@pytest.mark.parametrize(("workers", "rounds"), [(1, 8), (4, 2)])
def test_a_relay_makes_as_many_calls_at_once_as_its_row_has_workers(workers, rounds):
    """The connector hands over when it has all 8 events; the calls end after 1, 2, ... seconds."""
    model = text(MODEL, {"pattern": "log_tailing", "batch": 8, "cdc_lag": 0, "database_delay": "0s"})
    system = f"name=db, calls=store, workers={workers}, model={model}; name=store, service=1s"
    found = run(system, jobs=8, arrival_rate=1e6, keys=100000)
    assert own(found, "publish_latency_mean") == pytest.approx((1 + rounds) / 2, rel=1e-3)


@pytest.mark.parametrize(("retries", "lost"), [(0, True), (3, False)])
def test_a_failed_call_is_a_failed_publish(retries, lost):
    system = before_store(pattern="database_first", retries=retries)
    found = run(system, faults="kind=crash, node=store, at=5s, lasts=0.25s")
    assert found.effects_lost == own(found, "lost_events") and (found.effects_lost > 0) == lost


def test_a_closed_load_outgrows_the_estimate_and_meets_a_late_fault():
    load = {"load": "closed", "clients": 2, "think_time": "0s", "jobs": 4000, "cold_start": True}
    found = run(alone(database_delay="10ms"), **load, faults="kind=crash, node=db.relay, at=15s")
    assert found.acknowledged_writes == 4000 and found.effects_lost == 0
    assert found.effects_pending == own(found, "unpublished") == pytest.approx(1100, abs=101)


@pytest.mark.parametrize("fault", ["crash, node=db.database", "pause, node=db.writer", "crash, node=db"])
def test_every_write_is_answered_when_a_node_stops_for_good(fault):
    faults = f"kind={fault}, at=5s; kind=slow, node=db.sink, amount=2, rate=1, lasts=0.1s"
    found = run(alone(), faults=faults, interarrival="1s", jobs=800)
    assert found.acknowledged_writes == pytest.approx(400, abs=3) and found.violations == 0


@pytest.mark.parametrize(("propagation", "committed"), [("none", 20), ("check", 0), ("cancel", 0)])
def test_nothing_is_committed_after_the_deadline(propagation, committed):
    found = run(
        alone(transaction_time="0.2s"), jobs=20, arrival_rate=5, timeout=0.1, deadline_propagation=propagation
    )
    assert own(found, "committed") == committed


def test_keeping_its_tables_changes_nothing():
    system, faults = before_store(), "kind=crash, node=db.random, rate=1, lasts=0.1s"
    plain = run(system, faults=faults)
    tables = ["db.trace", "db.progress", "db.changes"]
    kept = run(system, faults=faults, keep=tables)
    assert all(len(kept.table(name)) > 5 for name in tables)
    assert kept.fingerprint == plain.fingerprint
    assert own(kept, "publish_latency_mean") == own(plain, "publish_latency_mean")


@pytest.mark.parametrize(
    ("pattern", "inbox", "lost", "repeated"),
    [
        ("database_first", "none", True, True),
        ("polling", "none", False, True),
        ("polling", "table", False, False),
    ],
)
def test_an_order_takes_effect_once_only_with_outbox_and_idempotent_consumer(pattern, inbox, lost, repeated):
    found = run(
        "name=api, calls=db, service=1ms; "
        f"name=db, calls=q, model={MODEL}(pattern={pattern}, step_crash=0.02, crashing=writer); "
        "name=q, calls=inbox, model=messaging.queue(prefetch=10, visibility_timeout=30); "
        "name=inbox, calls=store, "
        f"model=messaging.idempotent_consumer(store={inbox}, crash_probability=0.02); {STORE}"
    )
    assert (found.effects_lost > 0, found.effects_duplicated > 0) == (lost, repeated)
    assert (found.effects_pending, found.violations) == (0, 0)


@pytest.mark.parametrize(
    ("system", "faults", "reason"),
    [
        (alone(pattern="log_tailing", snapshot_mode="initial"), None, "leave out snapshot_mode"),
        (alone(events=5), None, "leave out events"),
        (alone(client_retry=True), None, "leave out client_retry"),
        (before_store(broker_error=0.1), None, "leave out broker_error"),
        (before_store(offset_interval=1), None, "only a connector"),
        (before_store(crashing="sink"), None, "place of the sink"),
        (before_store(), "kind=crash, node=db.broker, at=1s", "'broker' is not a node"),
    ],
)
def test_refusals(system, faults, reason):
    with pytest.raises((ValueError, dl.UnknownNameError), match=reason):
        dl.run(GRAPH, topology=system, faults=faults, jobs=10)


@pytest.mark.parametrize(
    ("params", "faults"), [({"crash_rate": 5}, None), ({}, "kind=crash, node=db.1, rate=10, lasts=10ms")]
)
def test_timed_crashes_that_cannot_part_a_dual_write_are_named(params, faults):
    with pytest.warns(dl.DistlabWarning, match="no timed crash falls between the two: step_crash"):
        result = run(before_store(pattern="database_first", **params), faults=faults)
    assert own(result, "crashes") > 0 == own(result, "lost_events")
    assert own(run(before_store(pattern="database_first", step_crash=0.1, **params)), "lost_events") > 0

"""The queue as a component: against the model alone, closed forms, and the graph's effects."""

import pytest

import distlab as dl
from message_flows import COMPONENTS_MUST_NOT_WARN, GRAPH, STORE, assert_same_mean, run, text

MODEL = "messaging.queue"
pytestmark = COMPONENTS_MUST_NOT_WARN


def own(result, metric):
    return result[f"q.model.{metric}"]


def alone(**params):
    return f"name=q, model={text(MODEL, params)}"


def before_store(row=STORE, **params):
    return f"name=q, calls=store, model={text(MODEL, params)}; {row}"


@pytest.mark.parametrize(
    ("params", "shares"),
    [
        (
            {"prefetch": 1, "delay": "exponential(2ms)", "consumers": 20, "idle_wait": 0.2},
            ["utilisation", "goodput", "queue_length"],
        ),
        (
            {"ack_loss": 0.05, "visibility_timeout": 2, "poison": 0.02, "max_deliveries": 5, "prefetch": 10},
            ["duplicated", "dead_letter_share"],
        ),
        ({"crash_rate": 0.2, "restart": "0.2s", "ack": "before", "prefetch": 1}, ["lost_share"]),
        ({"mode": "rpc", "error_probability": 0.1}, ["utilisation", "wasted_work"]),
    ],
)
def test_alone_in_a_graph_it_agrees_with_the_model(params, shares):
    inside = [run(alone(**params), seed, arrival_rate=60, jobs=3600, workers=500) for seed in range(16)]
    model = dl.sweep(MODEL, **params, arrival_rate=60, duration=60, reps=16, seed=1).array.ravel()
    assert_same_mean([own(r, "latency_mean") for r in inside], model["latency_mean"])
    for share in shares:
        assert_same_mean([own(r, share) for r in inside], model[share])


def test_consumers_whose_work_is_a_call_are_an_m_m_c_queue():
    system = before_store("name=store, service=exponential(100ms)", prefetch=1, consumers=4)
    found = [own(run(system, seed, arrival_rate=25, jobs=4000), "latency_mean") for seed in range(10)]
    exact = dl.run(MODEL, prefetch=1, consumers=4, arrival_rate=25, poison=0, duration=1).theory
    assert_same_mean(found, [exact["latency_mean"]] * 2)


def test_the_warm_up_and_the_drain_are_not_measured():
    """Two consumers do 20 of 50 messages a second, so the backlog is 30 t, from 20 s to 40 s."""
    system = alone(consumers=2, service="100ms", prefetch=1, poison=0)
    with pytest.warns(dl.DistlabWarning, match="the backlog grows"):
        found = run(system, arrival_rate=50, interarrival="1s", warmup_fraction=0.5, drain_time=100)
    assert (own(found, "sent"), own(found, "once"), found.effects_pending) == (1000, 1, 0)
    assert own(found, "goodput") == pytest.approx(20, rel=0.01)
    assert own(found, "queue_length") == pytest.approx(900, rel=0.01)
    assert own(found, "utilisation") == pytest.approx(1)


def test_what_the_drain_leaves_is_pending():
    system = alone(consumers=1, service="1s", prefetch=1, poison=0, visibility_timeout=None)
    found = run(system, jobs=100, arrival_rate=1000, drain_time=10.5)
    assert (found.effects_pending, found.effects_lost) == (90, 0)


@pytest.mark.parametrize("system", [alone, before_store])
@pytest.mark.parametrize(("ack", "damage"), [("after", "duplicates"), ("before", "lost")])
def test_the_graph_counts_the_same_effects_as_the_model(system, ack, damage):
    locks = {"visibility_timeout": 30, "max_deliveries": 5} if ack == "after" else {}
    crashes = {"crash_probability": 0.01, "crashes": 1000, "restart": "20ms", "ack": ack}
    topology = system(**crashes, **locks, prefetch=10, timeout=5, max_attempts=3)
    found = run(topology, arrival_rate=40, faults="kind=crash, node=q.random, rate=2, lasts=0.1s")
    assert own(found, damage) > 10 and found.violations == 0
    assert (found.effects_duplicated, found.effects_lost) == (own(found, "duplicates"), own(found, "lost"))


def test_a_call_takes_effect_although_its_consumer_has_crashed():
    system = before_store("name=store, service=1s", consumers=1)
    found = run(system, jobs=1, arrival_rate=1e6, faults="kind=crash, node=q, at=0.5s, lasts=0.1s")
    assert (found.effects_duplicated, own(found, "duplicates")) == (1, 1)


@pytest.mark.parametrize(
    ("fault", "latency"),
    [("pause, at=0.5s, lasts=2s", 2.5), ("pause, at=0.2s, lasts=0.3s", 1), ("slow, amount=3, at=0s", 3)],
)
def test_faults_of_a_consumer_hold_up_its_call(fault, latency):
    system = before_store("name=store, service=1s", consumers=1)
    found = run(system, jobs=1, arrival_rate=1e6, faults=f"node=q, kind={fault}")
    assert own(found, "latency_mean") == pytest.approx(latency, rel=1e-3)


def test_failed_calls_make_dead_letters_and_a_redrive_returns_them():
    failing = STORE + ", error_probability=0.5"
    found = run(before_store(failing, max_deliveries=2))
    assert own(found, "dead_letter_share") == pytest.approx(0.25, abs=0.04)
    outage = {"faults": "kind=crash, node=store, at=5s, lasts=10s"}
    kept, redriven = (
        run(before_store(max_deliveries=5, **more), **outage) for more in ({}, {"redrive_at": 40})
    )
    assert kept.effects_lost == own(kept, "dead_letters") == own(redriven, "redriven") > 300
    assert (redriven.effects_lost, redriven.effects_pending) == (0, 0)


@pytest.mark.parametrize(("sessions", "in_order"), [(None, False), (5, True)])
def test_sessions_keep_the_order_of_a_key(sessions, in_order):
    found = run(before_store("name=store, service=exponential(20ms)", sessions=sessions), keys=5)
    assert (found.effects_out_of_order == 0) == in_order


def test_a_closed_load_and_a_cold_start():
    found = run(
        alone(delay="5ms", service="1ms", poison=0),
        load="closed",
        clients=2,
        think_time="0s",
        cold_start=True,
    )
    assert found.goodput == pytest.approx(200, rel=0.01) and own(found, "once") == 1


def test_a_full_queue_refuses_and_nothing_acknowledged_is_lost():
    found = run(alone(queue=5, max_attempts=1, consumers=2, poison=0))
    assert found.acknowledged_writes == own(found, "stored") < 1000 and found.effects_lost == 0


@pytest.mark.parametrize(("propagation", "copies"), [("none", 3), ("check", 1), ("cancel", 1)])
def test_a_producer_does_not_retry_after_the_deadline(propagation, copies):
    system = alone(confirm_loss=1, timeout="0.2s", max_attempts=3)
    found = run(system, jobs=50, arrival_rate=5, timeout=0.1, deadline_propagation=propagation)
    assert own(found, "stored") == 50 * copies


def test_a_server_does_not_begin_an_expired_call():
    system = alone(mode="rpc", consumers=1, service="1s", poison=0)
    found = run(system, jobs=3, arrival_rate=1000, timeout=1.5, deadline_propagation="check")
    assert own(found, "once") == pytest.approx(2 / 3)


def test_rabbitmq_redelivers_at_once_until_the_store_is_back():
    rabbit = dl.preset("rabbitmq", settings={"consumers": 2, "prefetch_count": 1})
    topology = {"q": {"calls": "store", "model": rabbit}, "store": {"service": "1ms"}}
    found = run(topology, jobs=400, faults="kind=crash, node=store, at=1s, lasts=1s")
    assert (found.effects_lost, found.effects_pending, own(found, "never")) == (0, 0, 0)
    assert own(found, "deliveries") * 400 == pytest.approx(400 + 2 * 1000, rel=0.05)


def test_keeping_its_tables_changes_nothing():
    system, faults = before_store(), "kind=crash, node=q.random, rate=1, lasts=0.1s"
    plain = run(system, faults=faults)
    tables = ["q.trace", "q.load", "q.attempts", "q.consumers"]
    kept = run(system, faults=faults, keep=tables)
    assert all(len(kept.table(name)) > 5 for name in tables)
    assert kept.fingerprint == plain.fingerprint
    assert own(kept, "latency_mean") == own(plain, "latency_mean")


@pytest.mark.parametrize(
    ("system", "reason"),
    [
        (alone(mode="pubsub"), "one queue for each subscription"),
        (alone(arrival_rate=5), "leave out arrival_rate"),
        (alone(initial_messages=5), "leave out initial_messages"),
        (before_store(service="1ms"), "leave out service"),
        (before_store(poison=0.5), "leave out poison"),
    ],
)
def test_refusals(system, reason):
    with pytest.raises(ValueError, match=reason):
        dl.run(GRAPH, topology=system)

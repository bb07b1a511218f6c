"""Connections to replicas: against figures of grpc-go 1.86.0, and the times that gRPC's back-off gives."""

import numpy as np
import pytest

import distlab as dl
from graphs import mixed
from policies import assert_same

GRAPH = "services.graph"
MINUTE = {"arrival_rate": 20, "jobs": 1200, "warmup_fraction": 0, "fault_scope": "replica"}
CONNECTED = MINUTE | {"reconnect_backoff": 1, "max_attempts": 1, "service": "1us"}
BALANCERS = dl.models()[GRAPH].fields["balancer"].choices


def crash(node, at, lasts):
    return f"kind=crash, node={node}, at={at}, lasts={lasts}"


def list_attempts(**parameters):
    """Return the start and the replica of each attempt; -1 if it had no connection."""
    run = dl.run(GRAPH, **CONNECTED | parameters, span_sampling=1, keep="spans")
    assert run.violations == 0
    spans = run.table("spans")
    attempts = spans[spans["attempt"] > 0]
    return attempts["start"], attempts["replica"]


def measure_failed_share(**parameters):
    return 1 - dl.sweep(dl.preset("grpc"), **MINUTE, **parameters, reps=30).mean("success_ratio")


def test_grpc_leaves_a_dead_server():
    """grpc-go fails 0.01 % of the calls: those that are in progress at the crash."""
    assert measure_failed_share(replicas=3, faults=crash(0, 10, 30)) < 0.001


def test_grpc_reconnects_late():
    """The only server is down for 20 s of 60, and grpc-go fails 44.6 % of the calls."""
    assert measure_failed_share(faults=crash(0, 10, 20)) == pytest.approx(0.446, rel=0.1)


@pytest.mark.parametrize("balancer", BALANCERS)
@pytest.mark.parametrize("state_per", ["service", "caller"])
def test_no_balancer_picks_a_crashed_replica(balancer, state_per):
    faults = f"{crash(0, 0.2, 20)}; {crash(1, 5, 20)}"
    start, replica = list_attempts(replicas=4, balancer=balancer, state_per=state_per, faults=faults)
    assert 0 not in replica[(start > 0.2) & (start < 20.2)]
    assert 1 not in replica[(start > 5) & (start < 25)]
    assert replica.min() >= 0
    if balancer != "pick_first":
        assert {0, 1} <= set(replica[start > 25])


@pytest.mark.parametrize(
    ("lasts", "longest", "waits"),
    [(0.5, 120, []), (1.5, 120, [1.6]), (3.5, 120, [1.6, 2.56]), (3.5, 1.6, [1.6, 1.6])],
)
def test_the_waits_grow_up_to_their_limit_and_all_but_the_first_have_jitter(lasts, longest, waits):
    """The calls are 10 ms apart, so their failures measure the outage. A uniform jitter of 20 % has a
    standard deviation of 0.2 / sqrt(3)."""
    regular = {"arrival_rate": 100, "interarrival": "constant(1)", "jobs": 800, "faults": crash(0, 1, lasts)}
    runs = dl.sweep(GRAPH, **CONNECTED | regular, reconnect_backoff_max=longest, reps=200)
    outages = runs.array["failed_attempts"] / 100
    assert outages.mean() == pytest.approx(1 + sum(waits), rel=0.02)
    assert outages.std() == pytest.approx(0.2 / 3**0.5 * np.linalg.norm(waits), rel=0.15, abs=0.01)


def test_a_connection_that_opens_forgets_its_back_off():
    start, replica = list_attempts(faults=f"{crash(0, 1, 10)}; {crash(0, 30, 0.1)}")
    refused = start[(replica < 0) & (start > 25)]
    assert 30 <= refused.min() < refused.max() < 31


def test_pick_first_stays_until_a_crash_and_then_starts_from_the_first_replica():
    faults = f"{crash(0, 10, 1)}; {crash(1, 30, 1)}"
    start, replica = list_attempts(replicas=3, balancer="pick_first", faults=faults)
    assert replica.tolist() == ((start > 10) & (start < 30)).astype(int).tolist()


def test_pick_first_takes_the_replica_that_is_back_first():
    faults = f"{crash(0, 10, 30)}; {crash(1, 10, 30)}; {crash(2, 10, 0.5)}"
    start, replica = list_attempts(replicas=3, balancer="pick_first", faults=faults)
    assert set(replica[start > 12]) == {2}


def test_pick_first_leaves_a_replica_that_is_ejected():
    probed = {
        "health_check": "shallow",
        "health_interval": 1,
        "faults": "kind=pause, node=0, at=10, lasts=20",
    }
    start, replica = list_attempts(replicas=3, balancer="pick_first", **probed)
    assert set(replica[start < 10]) == {0}
    assert set(replica[start > 15]) == {1}


def test_a_health_check_does_not_end_the_back_off_of_pick_first():
    """The replica is back at 40 s, during the third wait. The waits are 10 s, 16 s and 25.6 s."""
    outage = {"balancer": "pick_first", "jobs": 1600, "reconnect_backoff": 10, "faults": crash(0, 5, 35)}
    probed = {"health_check": "shallow", "health_interval": 1, "panic_threshold": 0}
    for check in ({}, probed):
        start, replica = list_attempts(**outage | check)
        first_success = start[(replica == 0) & (start > 6)].min()
        assert 5 + 10 + 0.8 * (16 + 25.6) < first_success < 6 + 10 + 1.2 * (16 + 25.6)


@pytest.mark.exact_rows
def test_each_caller_has_its_own_back_off():
    """Calls fail until the shared connection is back; with many connections, they recover one by one."""
    for state_per, recovers_at_once in (("service", True), ("caller", False)):
        start, replica = list_attempts(state_per=state_per, clients=20, faults=crash(0, 5, 20))
        first_success = start[(replica == 0) & (start > 5)].min()
        assert (start[replica < 0].max() < first_success) == recovers_at_once


def test_a_caller_that_restarts_connects_at_once():
    topology = "name=web, calls=db, reconnect_backoff=none; name=db, state_per=caller, reconnect_backoff=100"
    outage = crash("db", 10, 1)
    waiting, restarted = (
        dl.run(GRAPH, **CONNECTED, topology=topology, faults=faults).success_ratio
        for faults in (outage, f"{outage}; {crash('web', 12, 1)}")
    )
    assert waiting == pytest.approx(10 / 60, abs=0.03)
    assert restarted == pytest.approx(57 / 60, abs=0.02)


def test_a_new_replica_is_connected_at_once():
    resized = "time=20, setting=replicas, value=1; time=30, setting=replicas, value=2"
    start, replica = list_attempts(
        replicas=2, reconnect_backoff=100, faults=crash(1, 10, 1), interventions=resized
    )
    assert 30 < start[(replica == 1) & (start > 10)].min() < 31


def test_an_attempt_without_a_connection_fails_without_a_round_trip():
    run = dl.run(GRAPH, **CONNECTED, delay="50ms", faults=crash(0, 10, 5), span_sampling=1, keep="spans")
    spans = run.table("spans")
    unsent = spans[(spans["attempt"] > 0) & (spans["replica"] < 0)]
    assert len(unsent) > 50
    assert np.array_equal(unsent["start"], unsent["end"])


@pytest.mark.exact_rows
def test_connections_change_nothing_without_a_crash():
    for seed in range(20):
        parameters = mixed(seed) | {"faults": "kind=slow, node=0, at=1, lasts=1, amount=2"}
        if parameters.get("balancer") != "pick_first":
            parameters["state_per"] = ["service", "caller"][seed % 2]
            assert_same(GRAPH, {}, {"reconnect_backoff": 1}, **parameters)


@pytest.mark.exact_rows
def test_mixed_features_keep_the_invariants():
    crashes = {"faults": "kind=crash, target=each, rate=1, duration=0.3s", "reconnect_backoff": 0.1}
    for seed in range(40):
        parameters = mixed(seed) | crashes | {"state_per": ["service", "caller"][seed % 2]}
        run = dl.run(GRAPH, **parameters, keep="service_load")
        assert run.violations == 0, (seed, run.broken)
        assert run.fingerprint == dl.run(GRAPH, **parameters).fingerprint, seed

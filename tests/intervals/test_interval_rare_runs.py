"""Intervals allow for a kind of run that 20 repetitions often miss. The witness is a large population."""

import covering
import numpy as np
import pytest

import distlab as dl
from distlab._base import intervals

CALL = {"threads": 1, "progress": False}


@pytest.mark.parametrize(
    "model, plan, columns",
    [
        # Most runs agree. The others are off by that value, or by twice as much if the leader returns.
        ("consensus.leader_election", "kind=crash, target=random, rate=0.005", ["churn", "downtime_p99"]),
        ("consensus.leader_election", None, ["churn", "downtime_p99"]),
        ("transactions.saga", None, ["latency_p999"]),  # a few runs make the tail
        ("replication.leaderless_quorum_kv", None, ["read_latency_p999"]),  # the tail lies in one bucket
    ],
)
def test_columns_that_rare_crashes_decide_are_covered(model, plan, columns):
    population = covering.quietly(model, reps=200, seed=1, faults=plan or covering.crashes(model))
    sweeps = covering.drawn(population, np.random.default_rng(1).integers(0, 200, (100, covering.REPS)))
    for name in columns:
        assert covering.judged(model, name, "", sweeps.stats(name), population[name]).coverage >= 0.9, name


def test_runs_that_differ_by_nanoseconds_agree():
    """About one run in 80 is hit hard. Many others are shifted in their eighth digit."""
    sweep = covering.quietly("services.autoscaler", reps=400, faults=covering.crashes("services.autoscaler"))
    sweeps = covering.drawn(sweep, np.arange(400).reshape(-1, covering.REPS))
    for name in ("latency_mean", "latency_p99"):
        assert covering.judged("", name, "", sweeps.stats(name), sweep[name]).coverage >= 0.95, name


def test_pairs_that_seldom_come_apart_are_covered():
    rng, held = np.random.default_rng(1), []
    for _ in range(400):
        a = rng.normal(10, 1, 20)
        b = np.where(rng.random(20) < 0.05, rng.normal(11, 1, 20), a)
        found = intervals.contrast("difference", a, b, intervals.Range(), 0.95)
        held.append(found.low <= 0.05 <= found.high)
    assert np.mean(held) >= 0.95


def test_a_shift_of_all_pairs_stays_sharp():
    a = np.random.default_rng(1).normal(10, 1, 20)
    found = intervals.contrast("difference", a, a + 0.001, intervals.Range(), 0.95)
    assert found[:3] == pytest.approx([0.001] * 3)


def test_a_fault_that_chance_skipped_gives_a_bound_and_a_remark():
    calm, struck = (
        dl.sweep("queueing.station", arrival_rate=50, jobs=2000, **plan, **CALL)
        for plan in ({}, {"faults": "kind=crash, target=random, rate=1e-6, duration=1s"})
    )
    found = dl.compare(calm, struck).difference("latency_mean")
    assert found["low"] < found["mean"] == 0 < found["high"]
    said = "up to 14 % of further runs may be hit harder"
    assert said in struck.summary() and said not in calm.summary()


def test_a_service_shares_the_random_faults_of_its_system():
    plan = "kind=pause, node=db, rate=0.05, duration=1s"
    graph = dl.sweep("services.graph", topology="name=db", jobs=2000, faults=plan, keep="services", **CALL)
    for part in ("p90", "p99"):
        assert graph.ci(f"db.latency_{part}") == pytest.approx(graph.ci(f"latency_{part}"), rel=0.01)


@pytest.mark.parametrize("rate", ["crash_rate", "broker_crash_rate"])
def test_a_rate_of_faults_counts_as_a_random_plan(rate):
    sweep = covering.quietly("messaging.queue", reps=2, **{rate: [0, 0.01]})
    assert (sweep._variation("wait_mean") == intervals.RANDOM_FAULTS).tolist() == [False, True]


@pytest.mark.parametrize(
    "model, name, planned, drawn",
    [
        ("consensus.raft", "faults", "kind=crash, node=0, at=1s", "kind=crash, node=follower, at=1s"),
        ("consensus.raft", "faults", "kind=partition, members=1, at=1s", "kind=partition, at=1s"),
        (
            "services.graph",
            "topology",
            *(f"name=db, model=consensus.raft(crash_rate={r})" for r in (0, 1e-4)),
        ),
    ],
)
def test_a_random_choice_of_nodes_counts_and_so_does_a_component(model, name, planned, drawn):
    length = {"jobs": 50} if name == "topology" else {"duration": 2}
    for value in (planned, drawn):
        sweep = covering.quietly(model, reps=2, **length, **{name: value})
        assert ("Faults strike at random" in str(sweep)) == (value == drawn)


def test_clear_effects_of_random_faults_are_found():
    sweep = covering.quietly("consensus.raft", crash_rate=[0.01, 0.3], duration=5)
    assert all(sweep.compare("crash_rate").differs(name) for name in ("leaderless", "latency_p99"))


def test_a_point_whose_model_has_warned_keeps_a_remark():
    sweep = covering.quietly("queueing.station", arrival_rate=[50, 99], jobs=2000)
    assert "does not settle" in sweep.remarks[0] and not sweep.sel(arrival_rate=50).remarks
    assert "does not settle" in sweep.compare("arrival_rate").summary()

"""A run that ends during a failover warns of the metric that a longer run finds higher."""

import pytest

import distlab as dl

pytestmark = pytest.mark.filterwarnings("error:.*(measured time ends|too low|biases)")

STORE, RAFT, ELECTION = "replication.leader_follower_store", "consensus.raft", "consensus.leader_election"
REGIONS = "replication.multi_region"
SHARDS = "sharding.partitioned_store"
QUICK = {"failover_timeout": 1, "heartbeat_interval": 0.1, "op_timeout": 0.2, "write_rate": 30, "reads": 0}
STUCK = {"failover_success": 0, "manual_failover": 100, "outage": 1000, "clients": 30, "client_pace": 10}


def fault(kind):
    return {"faults": f"kind={kind}, target=leader, at=3"}


CASES = [
    (STORE, QUICK | fault("isolate") | {"ack": "any"}, "unavailability", "duration", 3.5, 8),
    *[(STORE, QUICK | fault(kind), "unavailability", "duration", 3.5, 8) for kind in ("pause", "crash")],
    *[(RAFT, fault(kind), "unavailability", "duration", 3.05, 5) for kind in ("pause", "crash", "isolate")],
    (RAFT, {"leader_crash": 3}, "unavailability", "duration", 3.05, 5),
    (ELECTION, {"algorithm": "lease", "ttl": 90}, "unavailability", "duration", 60, 200),
    (REGIONS, STUCK, "downtime", "duration", 130, 400),
]


@pytest.mark.parametrize(("model", "params", "metric", "length", "short", "long"), CASES)
def test_only_the_short_run_warns(model, params, metric, length, short, long):
    named = metric.removesuffix("_mean")
    with pytest.warns(dl.DistlabWarning, match=f" ends .* so .*{named}"):
        cut = dl.run(model, **params, **{length: short}, seed=1)
    assert cut[metric] < 0.8 * dl.run(model, **params, **{length: long}, seed=1)[metric]


def test_an_outage_that_no_election_can_end_is_a_result():
    plan = "; ".join(f"kind=crash, node={node}, at=3" for node in range(3))
    assert dl.run(RAFT, faults=plan, duration=5, seed=1).unavailability == pytest.approx(2, abs=0.1)


def test_failures_in_one_phase_of_the_renewals_warn():
    lease = {"algorithm": "lease", "ttl": 90, "renew": 20, "duration": 150, "reps": 200, "seed": 1}
    with pytest.warns(dl.DistlabWarning, match=r"biases .*uniform\(20s, 40s\)"):
        assert dl.sweep(ELECTION, **lease)["unavailability"].mean() > 87
    fair = dl.sweep(ELECTION, **lease, failure_time="uniform(20s, 40s)")
    assert fair["unavailability"].mean() == pytest.approx(90 - 20 / 2, abs=1.5)


def test_failures_over_one_and_a_half_renewals_warn():
    lease = {"algorithm": "lease", "nodes": 3, "ttl": 30, "renew": 20, "duration": 150, "seed": 1}
    with pytest.warns(dl.DistlabWarning, match="biases"):
        runs = dl.sweep(ELECTION, **lease, failure_time="uniform(20s, 50s)", reps=2000)
    assert runs["unavailability"].mean() == pytest.approx(30 - 20 / 2 + 20 / 12, abs=0.5)
    dl.run(ELECTION, **lease, failure_time="uniform(20s, 110s)")


@pytest.mark.parametrize(
    ("plan", "longest"),
    [
        ("kind=pause, node=0, at=1, lasts=1", 1),
        ("kind=pause, node=0, at=1, lasts=10; kind=repair, node=0, at=1.5", 0.5),
        ("kind=pause, node=0, rate=10, lasts=10", 10),
        ("kind=crash, node=0, at=1, lasts=10", 0),
    ],
)
def test_a_shard_holds_its_calls_for_as_long_as_it_is_paused(plan, longest):
    run = dl.run(SHARDS, faults=plan, duration=2, warmup=0, seed=1)
    assert run.latency_max == pytest.approx(longest, abs=0.2)

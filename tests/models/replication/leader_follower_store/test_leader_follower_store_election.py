"""Elections when links fail in one direction, and a run whose times are all stretched."""

import itertools
import random

import pytest

import distlab as dl

pytestmark = pytest.mark.may_warn("event: ends before the leader is replaced", "warmup")
MODEL = "replication.leader_follower_store"
QUICK = {"failover_timeout": 1, "heartbeat_interval": 0.1, "op_timeout": 0.2, "write_rate": 30, "reads": 0}


def plan(cuts):
    return "; ".join(f"kind=one_way, node={node}, peer={peer}, at={at}" for (node, peer), at in cuts.items())


def runs(**params):
    return dl.sweep(MODEL, **QUICK | {"reps": 10, "seed": 1, "threads": 1, "progress": False} | params).array


def test_a_candidate_that_cannot_win_does_not_keep_its_voter_from_standing():
    """Server 0 has the longest log, and reaches only server 1, which the others would elect."""
    found = runs(followers=3, faults=plan({(0, 2): 2, (0, 3): 2}), duration=16, warmup=8)
    assert (found["success_ratio"] == 1).all() and (found["failovers"] == 1).all()


def cuts_around_a_majority(copies, servers, rng):
    """Random cuts, except within one majority that lacks the first leader and has a copy of the log."""
    first = rng.randrange(1, copies)
    majority = {first, *rng.sample([k for k in range(1, servers) if k != first], servers // 2)}
    links = [link for link in itertools.permutations(range(servers), 2) if not set(link) <= majority]
    share = rng.uniform(0.2, 0.7)
    return {link: rng.choice((1, 1, 1, 2.5)) for link in links if rng.random() < share} or {links[0]: 1}


@pytest.mark.parametrize(("followers", "witnesses"), [(2, 0), (3, 0), (4, 0), (5, 0), (3, 1)])
def test_a_connected_majority_gets_a_leader_and_keeps_it(followers, witnesses):
    rng = random.Random(followers + 10 * witnesses)
    for _ in range(30):
        cuts = plan(cuts_around_a_majority(followers + 1, followers + 1 + witnesses, rng))
        found = runs(followers=followers, witnesses=witnesses, faults=cuts, duration=12, warmup=9, reps=2)
        assert (found["success_ratio"] == 1).all() and not found["violations"].any(), cuts


def test_a_minority_does_not_raise_its_epoch_while_it_waits():
    """It would depose the leader that the majority has elected, as soon as the partition ends."""
    split = "kind=partition, members=0|1, at=1, lasts={}"
    short, long = (runs(followers=4, faults=split.format(lasts), duration=lasts + 6) for lasts in (4, 30))
    assert long["failovers"].tolist() == short["failovers"].tolist() and (long["failovers"] == 1).any()


@pytest.mark.former_defaults
def test_all_times_can_be_stretched_together():
    def run(k):
        times = {"failover_timeout": 1, "heartbeat_interval": 0.1, "op_timeout": 2, "retry_delay": 0.1}
        times |= {"delay": 1e-3, "client_delay": 5e-4, "apply_time": 1e-3, "duration": 8, "warmup": 1}
        crash = f"kind=crash, node=0, at={2 * k}, lasts={k}"
        return runs(**{name: k * time for name, time in times.items()}, write_rate=50 / k, faults=crash)

    short, long = run(1), run(10)
    assert long["messages"] == pytest.approx(short["messages"], rel=1e-3)
    assert long["write_latency_mean"] == pytest.approx(10 * short["write_latency_mean"], rel=1e-3)


@pytest.mark.may_warn("event: ends before the leader is replaced")
def test_a_run_that_ends_before_the_failover_loses_the_same_writes():
    fire = QUICK | {"faults": "kind=isolate, node=0, at=3; kind=crash, node=0, at=4", "failover": "manual"}
    lost = dl.run(MODEL, **fire, duration=7, seed=1).lost
    for heal_time in (0, 5):
        assert dl.run(MODEL, **fire, duration=4.5, heal_time=heal_time, seed=1).lost == lost > 0
    assert dl.run(MODEL, **fire, ack="any", duration=4.5, seed=1).lost == 0
    assert runs(crash_rate=1, delay=0.2, duration=4.5)["failovers"].any()


@pytest.mark.filterwarnings("ignore::distlab.DistlabWarning")
def test_a_follower_with_a_rotten_log_restarts():
    """Rot once made keys and values that lay outside the tables. The healthy leader loses no write."""
    faults = "kind=disk_rot, node=1, at=1.5, amount=64; kind=crash, node=1, at=1.6, lasts=0.2"
    result = dl.sweep(MODEL, fsync="2ms", keys=2, faults=faults, duration=3, reps=20, seed=1)
    assert result["lost"] == 0

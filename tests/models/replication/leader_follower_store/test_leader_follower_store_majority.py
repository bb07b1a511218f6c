"""With ack="majority", any majority commits a write, also one without the leader's disk."""

import numpy as np
import pytest

import distlab as dl

MODEL = "replication.leader_follower_store"
SLOW_LEADER = "kind=disk_slow, node=0, amount=5, at=0.2s"
pytestmark = pytest.mark.filterwarnings("ignore::distlab.DistlabWarning")


def measure_write(faults=SLOW_LEADER, nodes=3, **design):
    """The latency of one client's writes on disks of 10 ms, of which the leader's takes 50 ms."""
    machines = {"nodes": nodes, "fsync": "10ms", "delay": "0.1ms", "faults": faults}
    load = {"clients": 1, "read_fraction": 0, "duration": 5}
    return dl.run(
        "lab.testbed", model=dl.setup(MODEL, **design), seed=1, **machines, **load
    ).write_latency_mean


def test_two_followers_commit_without_a_slow_leader():
    """MongoDB 8.3 took 14.8 ms, of which 4 ms were its own time."""
    assert measure_write(ack="majority") == pytest.approx(0.0108, rel=0.05)


@pytest.mark.parametrize(
    "changes",
    [
        {"ack": "any"},
        {"ack": "all"},
        {"ack": "majority", "nodes": 2},
        {"ack": "majority", "faults": f"{SLOW_LEADER}; kind=crash, node=2, at=0"},
        {"ack": "majority", "failover": "none"},
        {"ack": "majority", "failover": "manual"},
    ],
)
def test_otherwise_a_write_waits_for_the_leaders_disk(changes):
    assert measure_write(**changes) == pytest.approx(0.0505, rel=0.05)


@pytest.mark.parametrize("failover", ["quorum", "none"])
@pytest.mark.parametrize("down", ["10ms", "3s"])
def test_a_leader_that_restarts_with_less_than_its_followers_loses_no_write(failover, down):
    """Its disk is up to 0.5 s behind when it loses power, and later one follower is away too."""
    faults = f"kind=disk_slow, node=0, amount=100, at=1s; kind=crash, node=0, at=3s, lasts={down}"
    faults += "; kind=crash, node=1, at=3s, lasts=5s"
    store = {"ack": "majority", "failover": failover, "heartbeat_interval": 0.1}
    if failover != "none":
        store["failover_timeout"] = 1
    load = {"write_rate": 100, "duration": 12, "read_routing": "leader"}
    sweep = dl.sweep(MODEL, fsync="5ms", faults=faults, reps=10, seed=1, **store, **load)
    assert np.all(sweep.array["lost"] == 0)
    assert np.all(sweep.array["violations"] == 0)

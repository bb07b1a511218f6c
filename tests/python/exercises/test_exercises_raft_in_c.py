"""The Raft of the exercises against `consensus.raft`, and both against calculations by hand.

`MATCHED` turns the model into the exercise's protocol. Three differences have no setting:

- The exercise's leader writes an entry to its disk before it sends it. The model's does both at once.
- Each request postpones the exercise's heartbeats. The model's leader sends them under load, too.
- The exercise sends the first 32 unacknowledged entries again and again. The model has a pipeline.
"""

import numpy as np
import pytest

import distlab as dl
from distlab.exercises.raft import BATCH, ELECTION_TIMEOUT, HEARTBEAT_INTERVAL, Raft

SHORTEST, LONGEST = ELECTION_TIMEOUT
ELECTIONS = {
    "election_timeout": SHORTEST,
    "election_spread": LONGEST - SHORTEST,
    "heartbeat_interval": HEARTBEAT_INTERVAL,
    "timeout_restart": "heard",
    "pre_vote": False,
    "check_quorum": False,
}
MATCHED = {**ELECTIONS, "read_mode": "log"}

pytestmark = pytest.mark.filterwarnings("error::distlab.DistlabWarning")


class LeadsFirst(Raft):
    """Machine 0 is the first leader, as it is for the model on the test bed."""

    def on_start(self) -> None:
        super().on_start()
        if self.id == "n0":
            self.set_timer("election", 0)


def race(**settings):
    """Run the exercise and the model, in this order, with as many reads as writes."""
    designs = [LeadsFirst, dl.setup("consensus.raft", batch_while_busy=False, **MATCHED)]
    common = {"read_fraction": 0.5, "fsync": None, "warmup": 0.5, "reps": 1, "seed": 1}
    return dl.sweep("lab.testbed", model=designs, **(common | settings))


@pytest.mark.parametrize("fsync", [0, 0.002])
def test_the_latency_at_each_site_differs_by_one_fsync(fsync: float) -> None:
    links = dl.topology({"a": {"a": 1, "b": 10, "c": 40}, "b": {"c": 30}})
    free = {"processing": None, "node_bandwidth": None}
    result = race(links=links, fsync=fsync, arrival_rate=20, duration=5, keep="sites", **free)
    for site, to_leader in {"a": 0.001, "b": 0.010, "c": 0.040}.items():
        round_trips = to_leader + 0.010  # the leader at a waits for its follower at b
        by_hand = [round_trips + 2 * fsync, round_trips + fsync]
        for kind in ("read", "write"):
            assert result[f"{site}.{kind}_latency_p50"] == pytest.approx(by_hand, rel=0.01), (site, kind)


@pytest.mark.parametrize("nodes", [3, 5])
def test_the_capacity_of_the_processor_differs_by_the_heartbeats(nodes: int) -> None:
    """A request, like a heartbeat, costs the leader one input and a reply from each follower."""
    rounds = 1 / (nodes * 0.001)
    result = race(nodes=nodes, processing="1ms", clients=5, duration=4)
    assert result["throughput"] == pytest.approx([rounds, rounds - 1 / HEARTBEAT_INTERVAL], rel=0.02)


def test_only_the_exercise_is_limited_to_one_batch_for_each_round_trip() -> None:
    round_trip = 0.05
    with pytest.warns(dl.DistlabWarning, match="cannot keep up"):
        result = race(delay=round_trip / 2, arrival_rate=1000, duration=1.5)
    exercise, model = result["throughput"]
    assert exercise == pytest.approx(BATCH / round_trip, abs=BATCH)  # the measured second may cut a batch
    assert model == pytest.approx(result["offered"][1], rel=0.03)


def no_second_leader(nodes) -> bool:
    return not any(node.running and node.role == "leader" and node.term > 1 for node in nodes.values())


@pytest.mark.former_defaults
def test_both_replace_a_crashed_leader_in_the_same_time() -> None:
    delay = 0.005
    common = {"nodes": 5, "delay": delay, "fsync": 0, "duration": 3}
    crash = {"leader_crash": 0.5, "stop_at_leader": True, "warmup": 0.4, "clients": 0}
    runs = dl.sweep("consensus.raft", **common, **ELECTIONS, **crash, reps=2000, seed=1)
    model_downtimes = runs.array["downtime_mean"]

    # The model's leader crashes at a random moment between two heartbeats, and this one halfway.
    crash_time = 2 * delay + 1.5 * HEARTBEAT_INTERVAL
    nodes = [LeadsFirst] * common.pop("nodes")
    fault = dl.fault("crash", node=0, at=crash_time)
    cluster = dl.Cluster(nodes, faults=fault, invariants=[no_second_leader], **common)
    downtimes = dl.sweep(cluster, reps=300, seed=1, executor="threads").array["broken_at"] - crash_time

    # The last heartbeat arrives, the first of four timeouts ends, and the votes take a round trip.
    spread = LONGEST - SHORTEST
    first_timeout = SHORTEST + spread / 5
    without_splits = -HEARTBEAT_INTERVAL / 2 + delay + first_timeout + 2 * delay
    # The vote splits if three servers time out within one delay. That costs about one more timeout.
    splits = 6 * (delay / spread) ** 2
    by_hand = without_splits + splits * first_timeout
    for sample in (downtimes, model_downtimes):
        assert sample.mean() == pytest.approx(by_hand, abs=3 * sample.std() / np.sqrt(len(sample)))

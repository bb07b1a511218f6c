"""No hidden capacity: under a high load or a long delay, no buffer decides a result without a warning."""

from typing import Any

import numpy as np
import pytest

import distlab as dl

FOLLOWERS, QUORUM = "replication.leader_follower_store", "replication.leaderless_quorum_kv"
SITES, REGIONS = "replication.multi_leader_store", "replication.multi_region"
pytestmark = pytest.mark.may_warn("unsettled", "warmup")


@pytest.mark.former_defaults
def test_a_leader_ships_all_that_a_round_trip_holds() -> None:
    """By Little's law, 20,000 writes are unconfirmed. Each is acknowledged after one round trip."""
    load = {"write_rate": 20_000, "reads": 0, "delay": 0.5, "apply_time": 0, "followers": 1, "ack": "all"}
    run = dl.run(FOLLOWERS, **load, duration=4, warmup=1.5, seed=1)
    assert run.write_latency_p99 == pytest.approx(1.001, rel=0.01) and run.success_ratio == 1


def test_a_leader_counts_answers_to_heartbeats_however_many_are_under_way() -> None:
    far = {"delay": "100ms", "failover_timeout": 1, "write_rate": 100, "duration": 6, "loss": 0.001}
    run = dl.run(FOLLOWERS, **far, heartbeat_interval="5ms", seed=1)
    assert run.failovers == 0 and run.success_ratio > 0.99


def test_every_read_with_a_token_waits_for_its_follower() -> None:
    """Half of the reads go to the follower, where 5000 wait at once for the end of the delay."""
    load = {"write_rate": 10_000, "followers": 1, "apply_time": 0, "read_routing": "token", "think_time": 0}
    run = dl.run(FOLLOWERS, **load, apply_delay=1, duration=4, warmup=1.5, seed=1)
    assert run.leader_reads == pytest.approx(0.5, abs=0.01)
    assert run.read_latency_p90 == pytest.approx(1, rel=0.01)


@pytest.mark.former_defaults
def test_all_reads_that_waited_for_a_lock_are_answered() -> None:
    """When the lock ends, 11,000 reads are ready at once: more than one step of a server answers."""
    load = {"write_rate": 15_000, "followers": 1, "apply_time": 0, "read_routing": "token", "think_time": 0}
    run = dl.run(FOLLOWERS, **load, replay_lock=1.5, stall_start=0.5, duration=3, warmup=0, seed=1)
    assert run.leader_reads == pytest.approx(0.5, abs=0.01)
    assert run.success_ratio == 1 and run.read_your_writes == 0
    assert run.read_latency_mean == pytest.approx(0.5 * 1.5 / 3 * 1.5 / 2, rel=0.03)


def test_an_overloaded_follower_keeps_its_queue() -> None:
    """It gets twice what it can serve, so after 0.2 s every read waits longer than op_timeout."""
    load = {"write_rate": 0, "read_rate": 2000, "read_time": "1ms", "followers": 1}
    run = dl.run(FOLLOWERS, **load, read_routing="follower", op_timeout=0.1, duration=8, warmup=1, seed=1)
    assert run.success_ratio == 0


@pytest.mark.parametrize("missed", [10, 2000])
def test_hints_are_handed_over_together(missed: int) -> None:
    """One ping finds the replica, and the next attempt hands over all hints."""
    load = {"keys": 100_000, "clients": 200, "client_pace": missed, "read_fraction": 0, "write_until": 1}
    how = {"nodes": 3, "replica_timeout": 0.02, "handoff_interval": 0.5, "anti_entropy": None, "warmup": 0}
    crash = {"faults": "kind=crash, node=0, at=0s, duration=1.2s", "duration": 2.3, "heal_time": 0}
    run = dl.run(QUORUM, **load, **how, **crash, op_timeout=0.1, seed=1)
    assert run.hints > missed / 4 and run.divergent_keys == 0


@pytest.mark.parametrize("conflict", ["lww", "siblings"])
def test_staleness_goes_back_to_the_first_write_that_was_missed(conflict: str) -> None:
    """A replica that is down for 4 s misses hundreds of writes of the one key, and nothing repairs it."""
    crash = {"faults": "kind=crash, node=2, at=1s, duration=4s", "duration": 6.5, "heal_time": 0, "keys": 1}
    how = {"nodes": 3, "r": 1, "w": 1, "hint_ttl": 0, "anti_entropy": None, "read_repair": "none"}
    load = {"client_pace": 400, "op_timeout": 0.02, "write_until": 4.9, "check_history": False}
    run = dl.run(QUORUM, **crash, **how, **load, conflict=conflict, seed=1)
    assert run.staleness_max == pytest.approx(5.5, abs=0.1)


@pytest.mark.parametrize("ops", [2000, 20_000])
def test_a_replica_sends_all_operations_that_another_lacks(ops: int) -> None:
    """All operations are made within 0.1 s. They have arrived after the next interval and a delay."""
    load = {"type": "g_counter", "remove_fraction": 0, "ops": ops, "write_rate": 10 * ops, "replicas": 2}
    run = dl.run("replication.crdt_replica", **load, propagation="operation", seed=1)
    assert run.convergence_time <= 0.1 + 0.05 + 0.01


def test_a_site_repeats_its_writes_faster_than_it_takes_new_ones() -> None:
    """The timer for retransmissions fires about once in a round trip."""
    load = {"arrival_rate": 1000, "sites": 2, "dependency": "vector", "delay": "100ms", "retry_timeout": 0.25}
    cut = {"faults": "kind=isolate, node=1, at=1s, duration=1s", "duration": 8, "warmup": 6, "clients": 1000}
    run = dl.run("replication.causal_store", **load, **cut, check_history=False, seed=1)
    assert run.visibility_p99 == pytest.approx(0.1, rel=0.05)


def test_a_server_takes_more_copies_than_the_client_sent() -> None:
    """A broker delivers one message every 0.1 s until the first execution ends after 0.55 s."""
    slow = {"medium": "queue", "service": 0.55, "visibility": 0.1, "request_loss": 0, "reply_loss": 0}
    assert dl.run("links.rpc_ambiguity", calls=1, **slow, seed=1).executions_mean == 6


def test_the_autoscaler_of_a_group_goes_up_to_one_consumer_for_each_partition() -> None:
    load = {"partitions": 400, "consumers": 250, "arrival_rate": 200, "service": "4s", "duration": 20}
    scaling = {"autoscaler": "target", "target_lag": 1, "scale_period": 2, "startup_time": 1}
    run = dl.run("messaging.partitioned_log", **load, **scaling, seed=1)
    assert run.peak_consumers == 400


@pytest.mark.parametrize(
    ("model", "settings", "words"),
    [
        ("links.rpc_ambiguity", {"calls": 2000, "think_time": 0, "service": 1, "timeout": 0.01},
         "already held 1024 requests"),
        ("links.gossip_membership",
         {"simulate": "membership", "nodes": 700, "crashes": 600, "duration": 100, "warmup": 1},
         "512 updates"),
        ("replication.causal_store",
         {"arrival_rate": 20_000, "clients": 1000, "dependency": "vector", "duration": 7, "reads": 0,
          "faults": "kind=one_way, node=0, peer=2, at=0.1s, duration=8s", "check_history": False,
          "retry_timeout": 10, "delay": "1ms", "think_time": 0},
         "no space to hold back"),
    ],
)  # fmt: skip
def test_a_full_buffer_warns(model: str, settings: dict[str, Any], words: str) -> None:
    with pytest.warns(dl.DistlabWarning, match=words):
        dl.run(model, **settings, seed=1)
    assert not np.any([words in remark for remark in dl.run(model, seed=1).remarks])


def test_a_site_catches_up_in_the_same_time_however_many_keys_it_has_missed() -> None:
    """One message finds the other site again, and all the rest follows its confirmation."""
    load = {"sites": 2, "zipf": 0, "write_rate": 2000, "read_rate": 0, "delay": 0.4, "duration": 3}
    for keys in (400, 20_000):
        run = dl.run(SITES, **load, keys=keys, partition=2, partition_start=1, seed=1)
        assert run.convergence_time == pytest.approx(3 * 0.4, abs=0.01)


def test_a_region_holds_the_writes_of_all_users_and_warns_of_more() -> None:
    paused = {"faults": "kind=pause, node=0, at=5, lasts=10", "duration": 20, "outage": 0, "headroom": 100}
    paused |= {"pattern": "active_active", "client_pace": 100, "write_fraction": 1, "seed": 1}
    patient = dl.run(REGIONS, **paused, clients=900, op_timeout=30)
    assert not any("async_lag" in remark for remark in patient.remarks)
    with pytest.warns(dl.DistlabWarning, match="sent a change before async_lag had passed"):
        dl.run(REGIONS, **paused, clients=10, op_timeout=0.05)


@pytest.mark.former_defaults
def test_a_disk_that_always_lies_says_when_it_stores_a_write_after_all() -> None:
    alone = {"nodes": 1, "read_fraction": 0, "client_pace": 1e5, "delay": "10us", "fsync": "10us"}
    alone |= {"duration": 2, "warmup": 0, "heal_time": 0, "check_history": False, "seed": 1}
    with pytest.warns(dl.DistlabWarning, match="stored its oldest write although fsync had lied"):
        dl.run(
            "consensus.raft", **alone, client_delay="1us", fsync_lie=1, faults="kind=crash, node=0, at=1.9"
        )


def test_paxos_counts_a_vote_that_arrives_many_ballots_later() -> None:
    """The first ballot's request to accept takes 100 ms, in which its proposer starts 20 further ballots."""
    slow = {
        "delay": "1ms",
        "timeout": "5ms",
        "faults": "kind=slow_link, node=0, at=1.5ms, lasts=1, amount=100",
    }
    assert dl.run("consensus.paxos", **slow, proposers=16, stagger=1, duration=0.5, seed=1).rounds == 1

"""Who can lead Multi-Paxos, and how soon: against order statistics and the published partial partitions."""

from itertools import combinations
from typing import Any

import numpy as np
import pytest

import distlab as dl

PAXOS = "consensus.paxos"
HUB = 2
TIMEOUT = 0.1


def run_bed(design: str = "", **settings: Any) -> dl.Run:
    load = {"arrival_rate": 100, "read_fraction": 0.5, "duration": 5, "seed": 1}
    return dl.run("lab.testbed", model=f"{PAXOS}({design})", **load | settings)


def star(nodes: int) -> list[Any]:
    """At 2 s the leader crashes, and only the links of the hub remain."""
    pairs = [pair for pair in combinations(range(nodes), 2) if HUB not in pair]
    cuts = [dl.fault("partial", node=first, peer=second, at=2) for first, second in pairs]
    return [dl.fault("crash", node=0, at=2), *cuts]


@pytest.mark.parametrize("nodes", [5, 9])
@pytest.mark.parametrize("lags", [False, True])
def test_the_only_machine_that_reaches_a_majority_leads(nodes: int, lags: bool) -> None:
    """Its first ballot begins within two timeouts of at most 0.2 s. Raft cannot elect a hub that lags."""
    absence = [dl.fault("crash", node=HUB, at=1.5, lasts=0.5)] if lags else []
    for seed in range(1, 11):
        run = run_bed(nodes=nodes, faults=dl.faults(*absence, *star(nodes)), seed=seed)
        assert run.unavailability < 1
        assert (run.lost, run.violations, run.is_linearizable) == (0, 0, 1)


def first_ballot_after_crash(seed: int, **settings: Any) -> float:
    """The time from the last heartbeat of a leader that crashes to the next ballot."""
    idle = {"client_pace": 1e-3, "clients": 1, "delay": "1us", "duration": 1, "warmup": 0, "heal_time": 0}
    crash = "kind=crash, node=leader, at=0.51s"
    run = dl.run(PAXOS, protocol="multi", faults=crash, keep="trace", seed=seed, **idle | settings)
    sent = run.trace.frame().query("type == 'send'")
    last_heartbeat = sent.query("label == 'heartbeat' and time < 0.51")["time"].max()
    return float(sent.query("label == 'prepare' and time > 0.51")["time"].min() - last_heartbeat)


@pytest.mark.parametrize(
    ("roles", "followers"), [({"nodes": 2}, 1), ({"nodes": 5}, 4), ({"proposers": 3}, 2)]
)
def test_the_first_of_several_random_timeouts_starts_a_ballot(roles: dict[str, int], followers: int) -> None:
    """The least of k uniform numbers has the mean 1 / (k + 1)."""
    waits = np.array([first_ballot_after_crash(seed, **roles) for seed in range(60)])
    standard_error = waits.std() / len(waits) ** 0.5
    assert waits.mean() == pytest.approx(TIMEOUT * (1 + 1 / (followers + 1)), abs=4 * standard_error)


@pytest.mark.parametrize(("setting", "extra"), [({"timeout_spread": 0}, 0), ({"backoff": "7ms"}, 0.007)])
@pytest.mark.former_defaults
def test_the_random_part_can_be_replaced(setting: dict[str, Any], extra: float) -> None:
    assert first_ballot_after_crash(1, nodes=3, **setting) == pytest.approx(TIMEOUT + extra, rel=1e-3)


@pytest.mark.parametrize(("design", "is_disturbed"), [("", True), ("lease=0.1", False)])
def test_a_machine_that_cannot_hear_the_leader_deposes_it_unless_it_has_a_lease(
    design: str, is_disturbed: bool
) -> None:
    run = run_bed(design, faults="kind=partial, node=0, peer=2, at=2s")
    assert (run.latency_max > TIMEOUT) == is_disturbed
    assert (run.lost, run.is_linearizable) == (0, 1)


def test_a_long_snapshot_does_not_make_its_receiver_campaign() -> None:
    """200 values of 100 kB take the link four timeouts or more."""
    heavy = {"value_size": 1e5, "bandwidth": 5e7, "keys": 10_000, "ordering": "fifo", "read_fraction": 0}
    absence = "kind=crash, node=2, at=0s, lasts=2s"
    run = dl.run(PAXOS, protocol="multi", nodes=3, faults=absence, duration=4, warmup=0, seed=1, **heavy)
    assert run.ballots == 0


@pytest.mark.may_warn("warmup")
@pytest.mark.parametrize("seed", range(1, 6))
def test_timeouts_grow_to_fit_disks_that_are_slower(seed: int) -> None:
    run = run_bed(
        nodes=5,
        fsync="200ms",
        timeout=3,
        faults="kind=crash, node=0, at=1s",
        duration=14,
        warmup=10,
        seed=seed,
    )
    assert run.success_ratio == 1


@pytest.mark.parametrize("cold_start", [False, True])
def test_a_cold_start_needs_an_election(cold_start: bool) -> None:
    run = dl.run(PAXOS, protocol="multi", nodes=3, cold_start=cold_start, duration=1, warmup=0, seed=1)
    assert (run.ballots > 0) == cold_start
    assert run.success_ratio == 1


def test_a_promise_that_a_swarm_repeats_much_later_has_its_own_content() -> None:
    """Long promises are stored outside their messages. In this run, old ones arrive again."""
    schedule = "255:5bb371e2300,255:11,255:343a4,255:8556b7d5,255:fa0298a66,255:320084ee7"
    schedule += ",255:29,255:1a,255:4b"
    assert dl.search_schedules(PAXOS, protocol="multi", nodes=5, schedule=schedule).broken is None

"""The exercise on PBFT against calculations by hand: its messages, its delays, and its limit of f liars."""

from collections import Counter

import pytest

import distlab as dl
from distlab import exercises
from distlab.exercises import pbft
from distlab.exercises.pbft import PBFT, Liar

WRITE = {"type": "write", "key": 0, "value": 1}


def store(nodes: list[type], **settings) -> dl.Cluster:
    return dl.Cluster(nodes, **({"workload": "lin-kv", "duration": 1, "heal_time": 0} | settings))


@pytest.mark.parametrize(("n", "three_phases"), [(4, 24), (7, 84), (10, 180)])
def test_the_messages_of_one_request(n: int, three_phases: int) -> None:
    received = Counter()

    class Counts(PBFT):
        def on_message(self, message) -> None:
            received[message.type] += 1
            super().on_message(message)

    assert store([Counts] * n, workload=[WRITE]).run(seed=1).valid
    # The primary tells each backup; each backup tells all others; then every replica tells all others.
    phases = {"pre-prepare": n - 1, "prepare": (n - 1) * (n - 1), "commit": n * (n - 1)}
    assert received == {"write": 1, "request": 1, **phases, "reply": n}
    assert sum(received[phase] for phase in phases) == three_phases


@pytest.mark.parametrize("n", [4, 7])
def test_a_request_takes_five_delays_and_two_more_for_the_client_of_the_workload(n: int) -> None:
    run = store([PBFT] * n, delay="10ms", duration=0.3).run(seed=1)
    assert run.latency_mean == pytest.approx((5 + 2) * 0.01)
    assert run.latency_max == pytest.approx((5 + 2) * 0.01)


@pytest.mark.parametrize("f", [1, 2])
@pytest.mark.parametrize("liars_lead", [True, False])
def test_f_liars_do_no_harm(f: int, liars_lead: bool) -> None:
    nodes = [Liar] * f + [PBFT] * (2 * f + 1)
    cluster = store(nodes if liars_lead else nodes[::-1], duration=3, client_pace=15, op_timeout=3)
    run = cluster.run(seed=1)
    assert run.valid is True, run.verdict


@pytest.mark.parametrize("f", [1, 2])
@pytest.mark.parametrize(("liars_lead", "broken"), [(True, "nodes_agree"), (False, "linearizable")])
def test_one_liar_more_does(f: int, liars_lead: bool, broken: str) -> None:
    """With the primary among them, liars split the correct replicas. As backups, they outvote a reply."""
    nodes = [Liar] * (f + 1) + [PBFT] * (2 * f)
    cluster = store(nodes if liars_lead else nodes[::-1], delay="exponential(1ms)", duration=0.5)
    assert cluster.run(seed=1).broken == broken


@pytest.mark.parametrize("seed", [1, 2, 3])
@pytest.mark.parametrize("case", pbft.CASES[:2], ids=["as primary", "as backup"])
def test_the_swarm_finds_nothing_with_one_liar_among_four(case: exercises.Case, seed: int) -> None:
    found = dl.search_schedules(exercises.cluster(case), **pbft.SCOPE, runs_max=8, seed=seed)
    assert found.holds is None and found.undecided < found.runs, found.verdict


def test_the_next_replica_takes_over_from_a_primary_that_stays_down() -> None:
    run = store([PBFT] * 4, faults="kind=crash, node=0, time=0.3", duration=2).run(seed=1)
    before = store([PBFT] * 4, duration=0.3).run(seed=1).nodes["n1"]["executed"]
    assert run.valid
    for name in ("n1", "n2", "n3"):
        assert (run.nodes[name]["view"], run.nodes[name]["known_view"]) == (1, 1)
        assert run.nodes[name]["executed"] > 2 * before


def test_a_primary_that_cannot_execute_asks_for_the_next_view() -> None:
    """After lost messages, it may be the only correct replica of its view that still waits."""
    run = store([PBFT] * 4, faults="kind=isolate, node=0, time=0, duration=2", duration=0.8).run(seed=1)
    assert (run.nodes["n0"]["view"], run.nodes["n0"]["is_active"]) == (1, False)


@pytest.mark.parametrize("fault", ["isolate", "crash"])
def test_a_replica_that_has_missed_requests_catches_up_from_a_checkpoint(fault: str) -> None:
    faults = f"kind={fault}, node=3, time=0.1, duration=0.2"
    run = store([PBFT] * 4, faults=faults, checkpoint_interval=8, op_timeout=0.3).run(seed=1)
    assert run.valid and run.nodes["n3"]["executed"] > run.nodes["n0"]["executed"] - 16 > 30


def test_the_state_beside_the_store_does_not_grow() -> None:
    def state_is_small(nodes) -> bool:
        tables = [table for node in nodes.values() for name, table in vars(node).items() if name != "store"]
        return all(len(table) <= 2 * 8 for table in tables if isinstance(table, dict))

    run = store([PBFT] * 4, checkpoint_interval=8, invariants=[state_is_small]).run(seed=1)
    assert run.valid and run.nodes["n0"]["executed"] > 4 * 2 * 8

"""Shortening also deletes the faults that the user gave, and leaves no step that a replay does not need."""

import numpy as np
import pytest

import distlab as dl
from distlab.exercises import abd, raft

pytestmark = pytest.mark.tier(3)

CRASHES = "kind=crash, target=leader, rate=5, duration=1ms; kind=crash, node=2, rate=30, duration=1ms"
ELECTION = {"invariants": [raft.one_leader_per_term], "delay": "uniform(10ms, 100ms)", "duration": 10}
REGISTER = {"workload": "lin-kv", "cas_fraction": 0, "key_count": 1}
CLUSTERS = {
    "plan": dl.Cluster([raft.ForgetsItsVote] * 3, faults=CRASHES, **ELECTION),
    "only_plan": dl.Cluster([raft.ForgetsItsVote] * 3, faults=CRASHES, crash_rate=0, **ELECTION),
    "rates": dl.Cluster([abd.SkipsTheWriteBack] * 3, pause_rate=5, partition_rate=5, **REGISTER),
    "no_faults": dl.Cluster([raft.ReadsLocally] * 3, workload="lin-kv"),
}

# A choice has its kind in the top byte. The kinds from 253 on are no steps: an amount, and the recipe.
TICK, DELIVER = (int(dl.Choices(f"{name}:0").array[0]) >> 56 for name in ("tick", "deliver"))
AMOUNT, WHAT = 253, 2**56 - 1
SENDER_SHIFT, SENDER_MASK = 31, 2**20 - 1  # a delivery names the step that has sent its message


def split(schedule):
    """Return the recipe of a schedule, and its steps as (wait, choices)."""
    recipe, steps, wait, amount = [], [], 0, []
    for choice in map(int, schedule.array):
        if choice >> 56 > AMOUNT:
            recipe.append(choice)
        elif choice >> 56 == AMOUNT:
            amount = [choice]
        elif choice >> 56 == TICK:
            wait = choice & WHAT
        else:
            steps.append((wait, [*amount, choice]))
            amount = []
    return recipe, steps


def leave_out(recipe, steps, omitted):
    """Return the schedule without the step of this number. The other steps keep their times."""
    choices = list(recipe)
    for number, (wait, (*amount, choice)) in enumerate(steps, 1):
        sender = choice >> SENDER_SHIFT & SENDER_MASK
        if choice >> 56 == DELIVER and sender >= omitted:
            choice += ((SENDER_MASK if sender == omitted else sender - 1) - sender) << SENDER_SHIFT
        if number == omitted + 1:
            wait += steps[omitted - 1][0]
        if number != omitted:
            choices += [TICK << 56 | wait, *amount, choice]
    return np.array(choices, np.uint64)


@pytest.mark.parametrize("name", CLUSTERS)
def test_a_counterexample_is_short_and_needs_each_of_its_steps(name):
    cluster = CLUSTERS[name]
    found = dl.search_schedules(cluster, strategy="swarm", seed=1, threads=1, budget={"steps": 3_000_000})
    recipe, steps = split(found.schedule)
    assert found.broken and 0 < len(steps) <= 30
    for omitted in range(1, len(steps) + 2):
        replay = dl.search_schedules(cluster, schedule=leave_out(recipe, steps, omitted))
        if omitted > len(steps):
            assert replay.steps == found.steps  # nothing was left out, so the test writes schedules correctly
        else:
            assert replay.broken != found.broken or len(replay.steps) >= len(found.steps), omitted

"""The verdicts on a play agree with replays of every subset of its moves.

`python tests/python/drills/test_credit.py SEED PLAYS` tries that many random plays of each playbook.
"""

from __future__ import annotations

import random
import sys
from collections.abc import Iterator
from itertools import combinations, permutations

import pytest

import distlab as dl
from distlab._drills.incident import Incident
from distlab._drills.replays import Moves, Replays
from distlab._drills.runbooks import RUNBOOKS
from distlab._drills.verdicts import MoveAnalysis

USELESS, CREDITED = ("failed", "misplaced"), ("helped", "costly")
SLOW = ("consistency_bug", "checkout", "stale_reads")  # 30 to 60 ms for each replay
TAKES_BACK = {
    "restore_load": "shed_load",
    "lift_throttle": "throttle_writes",
    "fail_back": "fail_over",
    "remove_consumers": "add_consumers",
}


def contradictions(replays: Replays, moves: Moves) -> Iterator[str]:
    """What the verdicts say, and the subsets refute. An end counts if it survives small delays."""
    said = {move: MoveAnalysis(replays, moves, move).verdict().verdict for move in moves}
    subsets = [some for count in range(len(moves) + 1) for some in combinations(moves, count)]
    ending = [some for some in subsets if replays(some).mitigated and not replays(()).mitigated]

    def surely(some: Moves, gone: set[object]) -> bool:
        return all(replays.decides(some, move) for move in gone.intersection(some))

    for some in ending:
        if not any(set(other) < set(some) for other in ending) and surely(some, set(some)):
            yield from (
                f"{move} is {said[move]}, but part of a remedy" for move in some if said[move] in USELESS
            )
    if moves in ending and not set(said.values()) & set(CREDITED):
        yield "the outage ended, but no move helped"
    needed = tuple(move for move in moves if said[move] not in (*USELESS, "redundant"))
    if moves in ending and needed not in ending:
        yield "the outage does not end without the moves that are said to add nothing"
    for k, move in enumerate(moves):
        pairs = [
            (replays(some), replays(tuple(m for m in some if m != move))) for some in subsets if move in some
        ]
        gains = any(a.harmed < b.harmed or a.lost < b.lost or a.mitigated > b.mitigated for a, b in pairs)
        own = (TAKES_BACK.get(move.action), move.target) in [m[1:3] for m in moves[:k]]
        if said[move] == "helped" and (own or not gains):
            yield f"{move} is said to have helped"


def random_play(playbook: str, rng: random.Random) -> tuple[Replays, Moves]:
    """Up to five moves, with a bias towards remedies, moves that come twice, and taking a move back."""
    replays = Replays(Incident(playbook, rng.randrange(10_000), 0, rng.randint(1, 3), 0.05, 5))
    briefing, place = replays.briefing, replays.truth.place
    actions = [action for action in briefing.actions.values() if not action.probe]
    steps = [step for plan in replays.remedies() for step in plan]
    steps = rng.sample(steps, min(len(steps), rng.randint(0, 4)))
    while len(steps) < 3 or (len(steps) < 5 and rng.random() < 0.6):
        action = rng.choice(actions)
        aimed = place in action.targets and rng.random() < 0.6
        step = action.name, place if aimed else rng.choice(action.targets or [""])
        steps.insert(rng.randint(0, len(steps)), step)
        if action.name in TAKES_BACK and len(steps) < 5:
            steps.insert(rng.randint(0, steps.index(step)), (TAKES_BACK[action.name], step[1]))
    moves: Moves = ()
    for step in steps:
        time = (moves[-1].done if moves else briefing.paged) + briefing.interval * rng.choice([0, 0, 1, 4])
        moves += replays.case.in_a_row([step], time) if time < briefing.duration else ()
    return replays, moves


@pytest.mark.parametrize("playbook", [name for name in RUNBOOKS if name not in SLOW])
def test_a_random_play(playbook: str) -> None:
    assert list(contradictions(*random_play(playbook, random.Random(playbook)))) == []


def test_shedding_and_retry_limits_both_get_their_credit() -> None:
    drill = dl.Drill("retry_storm", seed=14, difficulty=2)
    drill.act("shed_load", "web")
    drill.act("limit_retries", "db")
    drill.act("limit_retries", "api")
    drill.wait("10s")
    drill.act("restore_load", "web")
    shed, db, api, restore = drill.finish().verdicts
    assert [one.verdict for one in (shed, db, api, restore)] == [
        "helped",
        "redundant",
        "redundant",
        "reversal",
    ]
    assert "would have ended the outage" in db.reason and "takes back move 1" in restore.reason


def test_half_of_a_remedy_is_not_said_to_be_enough() -> None:
    drill = dl.Drill("retry_storm", seed=14, difficulty=2)
    drill.act("limit_retries", "db")
    drill.act("limit_retries", "api")
    drill.act("shed_load", "web")
    db, api, shed = drill.finish().verdicts
    replays = Replays(Incident("retry_storm", 14, 0, 2, 0.05, 5))
    assert replays.ends((db.move, api.move)) and not replays.ends((api.move,))
    assert "move 1 (`limit_retries db`) and move 2 (`limit_retries api`) were enough" in shed.reason


def test_every_order_of_two_remedies_that_share_a_move() -> None:
    incidents = (Incident("retry_storm", 1, rep, 1, 0.05, 5) for rep in range(50))
    replays = Replays(next(one for one in incidents if one.replay(()).truth.cause == "slow_release"))
    for steps in permutations({step: None for plan in replays.remedies() for step in plan}):
        moves = replays.case.in_a_row(steps, replays.briefing.paged)
        assert replays.ends(moves) and list(contradictions(replays, moves)) == []


def test_a_harmful_move_is_not_excused_by_its_repetition() -> None:
    drill = dl.Drill("replication_lag", seed=1)
    drill.act("throttle_writes")
    drill.act("throttle_writes")
    first, _ = drill.finish().verdicts
    assert first.verdict == "harmful"


if __name__ == "__main__":
    for name in RUNBOOKS:
        for number in range(int(sys.argv[2])):
            replays, moves = random_play(name, random.Random(f"{name} {sys.argv[1]} {number}"))
            if found := list(contradictions(replays, moves)):
                print(name, number, replays.truth.cause, found)
                print(*(f"    {MoveAnalysis(replays, moves, move).verdict()}" for move in moves), sep="\n")

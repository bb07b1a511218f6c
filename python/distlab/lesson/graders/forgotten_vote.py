"""The task of L06.10: one short fault that makes a Raft server vote twice in a term."""

from __future__ import annotations

from typing import TYPE_CHECKING

from distlab._engine.run import run
from distlab._inputs.network import fault, faults
from distlab._inputs.presets import preset
from distlab.lesson._finding import Finding, Goal

if TYPE_CHECKING:
    from distlab._stage.scene import Scene

MODEL, VOTER, WINDOW = preset("blocking_raft"), 1, (0.18, 0.36)
CLUSTER = {"nodes": 3, "clients": 0, "pre_vote": False, "check_quorum": False, "bug": "vote_not_persisted"}
TIMES = {"delay": "uniform(10ms,60ms)", "warmup": 0, "heal_time": 0, "duration": 0.45, "seed": 110}


def election() -> Scene:
    """The election without a fault."""
    return run(MODEL, **CLUSTER, **TIMES).show(window=WINDOW)


def grader(at: float, node: int, kind: str) -> Finding:
    """Run the election with the fault."""
    faulty = run(MODEL, **CLUSTER, **TIMES, faults=faults(fault(kind, node=node, at=at, lasts=0.005)))
    if faulty.violations:
        note = f"S{node} forgets its first vote and gives a second."
    elif kind != "crash":
        note = "This fault leaves the server's memory intact, so it forgets no vote."
    elif node != VOTER:
        note = f"S{node} is one of the two candidates. Both need the vote of the third server."
    else:
        note = f"S{node} must have voted before the crash, and be back before the second request arrives."
    goal = Goal("Two servers lead the same term", faulty.violations > 0)
    return Finding(goal, run=faulty.show(window=WINDOW), note=note)

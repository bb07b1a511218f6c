"""The second task of L16.03: a fault on a server that acknowledges writes before they are on its disk."""

from __future__ import annotations

from typing import TYPE_CHECKING

from distlab._engine.run import run
from distlab._inputs.network import fault, faults
from distlab._inputs.presets import preset
from distlab.lesson._activities import walk
from distlab.lesson._finding import Finding, Goal

if TYPE_CHECKING:
    from distlab._stage.walk import Walk

TIMES = (0.3, 0.7, 1.1, 1.5, 1.9, 2.1, 2.5)
SERVER = {"followers": 0, "ack_level": "memory", "flush_interval": 1, "reads": 0}
LOAD = {"write_rate": 4, "client_delay": "40ms", "warmup": 0, "duration": 3.5, "seed": 2}
LOOK = {
    "charts": [],
    "intro": "One server acknowledges each write from memory, and flushes its log once a second.",
    "legend": [
        {"shape": "triangle", "say": "write"},
        {"shape": "yes", "tone": "green", "say": "acknowledgement"},
        {"shape": "ghost", "tone": "red", "say": "acknowledged, but lost"},
    ],
}


def healthy() -> Walk:
    """The run without a fault."""
    return walk(run(preset("slow_replay"), **SERVER, **LOAD), look=LOOK)


def grader(at: float, kind: str) -> Finding:
    """Run the server with the fault."""
    plan = faults(fault(kind, node=0, at=at, lasts=0.5))
    faulty = run(preset("slow_replay"), **SERVER, **LOAD, failover="none", faults=plan)
    return Finding(Goal("Acknowledged writes lost", faulty.lost, at_least=3), run=walk(faulty, look=LOOK))

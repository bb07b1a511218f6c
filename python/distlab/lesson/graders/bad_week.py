"""L01.10: three incidents, simulated again with the remedy for the failure mode that the reader names."""

from __future__ import annotations

from functools import cache
from typing import TYPE_CHECKING

from distlab._engine.run import run
from distlab._inputs.network import fault, faults
from distlab._inputs.presets import preset
from distlab._inputs.table import table
from distlab.lesson._activities import walk
from distlab.lesson._finding import Finding, Goal

if TYPE_CHECKING:
    from distlab._outputs.run import Run
from distlab._stage.walk import Walk

GRAPH = "services.graph"
CALLS = {
    "charts": [
        {
            "say": "a second",
            "series": [{"sample": "answered", "say": "answers", "tone": "green", "area": True}],
        }
    ],
    "legend": [
        {"shape": "dot", "tone": "blue", "say": "call"},
        {"shape": "diamond", "tone": "amber", "say": "retry", "with": "retry"},
        {"shape": "void", "tone": "grey", "say": "call whose caller has given up"},
        {"shape": "square", "tone": "green", "say": "answer"},
        {"shape": "cross", "tone": "red", "say": "error"},
    ],
}
LOG = {
    "name": "log",
    "form": "log",
    "of": "server",
    "heading": "The writes in each server's log",
    "first": 1,
    "head": "",
}
FOR_A_STORE = {"lag": {"read_routing": "token"}, "split": {"fencing": "lease", "ack": "majority"}}


def shop(attempts: int = 1, **reviews: object) -> dict[str, object]:
    """A shop whose reviews, which one page in five needs, are slow for 12 s."""
    services = [
        {
            "name": "Web",
            "calls": "Catalogue|Reviews",
            "workers": 12,
            "service": "5ms",
            "timeout": 2,
            "max_attempts": attempts,
        },
        {"name": "Catalogue", "workers": 10},
        {"name": "Reviews", "workers": 4, "call_probability": 0.2, "timeout": 5} | reviews,
    ]
    load = {
        "arrival_rate": 30,
        "jobs": 750,
        "service": "exponential(80ms)",
        "queue": 40,
        "max_attempts": 1,
        "warmup_fraction": 0,
    }
    return load | {
        "topology": table(services),
        "faults": faults(fault("slow", node=2, amount=40, at=5, lasts=12)),
    }


def store(cut_off: int) -> dict[str, object]:
    """Three servers, of which one is cut off for 5 s. Server 0 leads at first."""
    return {
        "write_rate": 4,
        "think_time": "300ms",
        "heartbeat_interval": 0.4,
        "failover_timeout": 1.2,
        "op_timeout": 5,
        "fencing": "off",
        "warmup": 0,
        "duration": 10,
        "heal_time": 7,
        "faults": faults(fault("isolate", node=cut_off, at=2, lasts=5)),
    }


@cache
def incident(day: str, remedy: str = "none") -> Run:
    """Simulate a day's incident with a remedy. A remedy meant for another kind of system changes nothing."""
    if day == "monday":
        limit = {"bulkhead": "fixed", "bulkhead_limit": 4} if remedy == "cascade" else {}
        return run(GRAPH, **shop(1 if remedy == "storm" else 3, **limit), seed=1)
    cut = store(0) | {"applications": 2, "beside_servers": True} if day == "tuesday" else store(2)
    return run(preset("slow_replay"), **cut | FOR_A_STORE.get(remedy, {}), seed=1)


@cache
def scene(day: str) -> Walk:
    """The incident of that day on the stage, without a remedy."""
    if day == "monday":
        return walk(
            incident(day).show(window=(4, 20)),
            (
                "caption full",
                (
                    "Monday: all workers of Web wait for Reviews. "
                    "The retries only join a queue that is already stuck."
                ),
            ),
            (
                "Reviews fault slow ends",
                "Reviews is fast again. Callers still retry, and yet the answers come back.",
            ),
            look=CALLS,
        )
    steps = {
        "tuesday": [
            (
                "takes over",
                "Tuesday: the server that is cut off is the leader. {actor} takes over, but S0 goes on.",
            ),
            ("S0 truncates", "S0 discards {entries} saved writes. No copy has them now."),
        ],
        "friday": [
            (
                "S2 misses * peer=application",
                "Friday: the server that is cut off is a follower. It answers reads from its old copy.",
            ),
            (
                "fault isolate ends",
                "S2 can now catch up. S0 was the only leader throughout, and has every write.",
            ),
        ],
    }
    return walk(incident(day), *steps[day], look={"charts": [], "places": [LOG | {"marks": []}]})


def grader(monday: str, tuesday: str, friday: str) -> Finding:
    """Judge the three remedies, and show the first incident that is not cured."""
    goals = {
        "monday": Goal(
            "Monday: requests that fail",
            100 * (1 - incident("monday", monday).success_ratio),
            "%",
            at_most=10,
        ),
        "tuesday": Goal("Tuesday: saved changes that are lost", incident("tuesday", tuesday).lost, at_most=0),
        "friday": Goal(
            "Friday: reloads that miss the change",
            100 * incident("friday", friday).read_your_writes,
            "%",
            at_most=0,
        ),
    }
    return Finding(
        *goals.values(), run=next((scene(day) for day, goal in goals.items() if not goal.ok), None)
    )

"""The task of L02.06: what a leaderless store with given N, R and W still does while servers are down."""

from __future__ import annotations

import functools

from distlab._engine.run import run
from distlab._inputs.network import fault, faults
from distlab._inputs.presets import preset
from distlab.lesson._finding import Finding, Goal

MODEL = preset("unretried_quorums")
STORE = {"coordinator": "client", "read_repair": "none", "keys": 1, "heal_time": 0, "check_history": False}


@functools.cache
def works(n: int, quorum: int, down: int, *, reading: bool) -> bool:
    """Do reads, or writes, that wait for `quorum` of `n` servers succeed if `down` have crashed?"""
    plan = faults(*(fault("crash", node=node, at=0) for node in range(down))) if down else None
    sizes = {"nodes": n, "n": n, "r": quorum if reading else n, "w": n if reading else quorum}
    load = {"read_fraction": int(reading), "replica_timeout": 0.02, "duration": 1}
    return bool(run(MODEL, **STORE, **sizes, **load, faults=plan, warmup=0, seed=1).success_ratio > 0.5)


@functools.cache
def stale_percent(n: int, r: int, w: int) -> float:
    """The share of reads that miss a completed write, on a network that loses many messages."""
    load = {
        "client_pace": 1000,
        "read_fraction": 0.9,
        "loss": 0.25,
        "replica_timeout": None,
        "op_timeout": 0.005,
    }
    return 100 * float(
        run(MODEL, **STORE, **load, nodes=n, n=n, r=r, w=w, duration=15, seed=1).stale_fraction
    )


def _sets(n: int, r: int, w: int) -> str:
    """A write set and a read set that overlap as little as possible, as a table in Markdown."""
    rows = [
        ["worst case", *(f"S{k}" for k in range(n))],
        ["---"] * (n + 1),
        ["confirm a write", *"●" * w, *"·" * (n - w)],
        ["answer a read", *"·" * (n - r), *"●" * r],
    ]
    return "\n".join(f"| {' | '.join(row)} |" for row in rows)


def grader(n: int, r: int, w: int) -> Finding:
    """Judge the sizes by a run with lost messages, and by runs with one and two servers down."""
    if max(r, w) > n:
        return Finding(Goal("R and W are at most N", False), run=f"There are only {n} replicas to wait for.")
    goals = [
        Goal("Stale reads, if messages get lost", stale_percent(n, r, w), "%", at_most=0),
        Goal("Reads work with two servers down", works(n, r, 2, reading=True)),
        Goal("Writes work with one server down", works(n, w, 1, reading=False)),
    ]
    if all(goal.ok for goal in goals):
        goals.append(Goal("No smaller N would do", n <= 4))
    return Finding(*goals, run=_sets(n, r, w))

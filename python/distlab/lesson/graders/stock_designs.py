"""The second task of L16.02: a plain counter, escrow or consensus for each of three stocks."""

from __future__ import annotations

from functools import cache
from typing import NamedTuple

from distlab._engine.run import run
from distlab._inputs.presets import preset
from distlab.lesson._finding import Finding, Goal

STOCK, RATE, DELAY = 300, 30, "50ms"  # the rate is that of one region, per second
TYPES = {"counter": "pn_counter", "escrow": "bounded_counter"}


class Sale(NamedTuple):
    """The mean wait for other regions in ms, and the items that are oversold and stranded."""

    wait: float
    oversold: float
    stranded: float


# The worst outcome that each product tolerates.
LIMITS = {"Codes": Sale(20, 0, STOCK), "Cabins": Sale(500, 0, 0), "Webinar": Sale(20, 30, 0)}


@cache
def _sale(design: str) -> Sale:
    if design in TYPES:
        local = run(
            "replication.crdt_replica",
            type=TYPES[design],
            stock=STOCK,
            ops=3 * STOCK,
            write_rate=RATE,
            remove_fraction=1,
            delay=DELAY,
            faults="kind=crash, node=0, at=1s",
            seed=1,
        ).metrics
        return Sale(0, local["oversold"], local["stranded"])
    # Each order is checked against the stock at its place in the log, so the first STOCK of them succeed.
    ordered = run(
        preset("blocking_raft"),
        nodes=3,
        clients=20,
        client_pace=2 * RATE,
        read_fraction=0,
        delay=DELAY,
        election_timeout=0.5,
        faults="kind=crash, node=0, at=1s",
        warmup=0,
        duration=30,  # enough to sell out even if the crash delays the sale
        heal_time=0,
        seed=1,
    ).metrics
    return Sale(1000 * ordered["commit_latency_mean"], 0, max(0, STOCK - ordered["commits"]))


def grader(codes: str, cabins: str, webinar: str) -> Finding:
    """Simulate the three sales."""
    goals = []
    table = "| product | design | wait for other regions | oversold | stranded |\n|---|---|---|---|---|\n"
    for (name, limits), design in zip(LIMITS.items(), (codes, cabins, webinar), strict=True):
        sale = _sale(design)
        table += f"| {name} | {design} | {sale.wait:.0f} ms | {sale.oversold:.0f} | {sale.stranded:.0f} |\n"
        goals += [
            Goal(f"{name}: wait", sale.wait, "ms", at_most=limits.wait),
            Goal(f"{name}: oversold", sale.oversold, at_most=limits.oversold),
        ]
        if limits.stranded < STOCK:
            goals.append(Goal(f"{name}: stranded", sale.stranded, at_most=limits.stranded))
    return Finding(*goals, run=table)

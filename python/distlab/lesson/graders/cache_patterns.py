"""The grader of L12.05: three kinds of data, each of which needs another cache pattern."""

from __future__ import annotations

import functools
from typing import TYPE_CHECKING, NamedTuple

from distlab._engine.run import run
from distlab.lesson._activities import walk
from distlab.lesson._finding import Finding, Goal

if TYPE_CHECKING:
    from distlab._outputs.run import Run

CHOICES = {
    "aside": "Cache-aside",
    "through": "Write-through",
    "often": "Write-behind, flush every 0.1 s",
    "seldom": "Write-behind, flush every 2 s",
}
PATTERNS = {"aside": "cache_aside", "through": "write_through"}
FLUSH_INTERVALS = {"often": 0.1, "seldom": 2.0}
WRITES_MAX, HITS_MIN, DURATION = 50, 90, 30
OUTAGE = "kind=crash, node=1, time=3.05s, duration=2s"

_ROLES = {"origin": {"name": "Database"}, "clients": {"name": "App", "lines": []}}
DIAGRAM = {"roles": _ROLES, "charts": [], "legend": []}
ARROWS = {
    "get": "get",
    "fetch": "query",
    "miss": "miss",
    "value": "a:{version}",
    "set": "set",
    "write": "write",
    "delete": "delete",
    "done": "ok",
}
SHOP = {"roles": _ROLES, "charts": []}


class Data(NamedTuple):
    """A kind of data, and the part of its run that is shown."""

    name: str
    keys: int
    read_rate: float
    write_rate: float
    window: tuple[float, float]
    faults: str | None = None


COUNTERS = Data("view counters", 20, 0, 300, (3, 3.15))
CARTS = Data("carts", 12, 40, 40, (1, 1.5))
CRASHED_CARTS = CARTS._replace(window=(2.7, 3.2), faults=OUTAGE)
ADDRESSES = Data("addresses", 6, 0, 3, (2, 5), OUTAGE)


@functools.cache
def simulated(data: Data, choice: str) -> Run:
    """One kind of data under one pattern."""
    return run(
        "caching.tier",
        keys=data.keys,
        read_rate=data.read_rate,
        write_rate=data.write_rate,
        pattern=PATTERNS.get(choice, "write_behind"),
        flush_interval=FLUSH_INTERVALS.get(choice, 1),
        faults=data.faults,
        delay="20ms",
        ttl=None,
        initial_cache="loaded",
        duration=DURATION,
        seed=1,
    )


def grader(counters: str, carts: str, addresses: str) -> Finding:
    """Check the goals of all three kinds of data, and show the run of the first that misses one."""
    writes = simulated(COUNTERS, counters)["origin_write_rate"]
    hits = 100 * simulated(CARTS, carts)["hit_ratio"]
    lost = simulated(CRASHED_CARTS, carts)["lost"]
    succeeded = 100 * simulated(ADDRESSES, addresses)["success_ratio"]
    checks = [
        (COUNTERS, counters, Goal("Counters: database writes a second", writes, at_most=WRITES_MAX)),
        (CARTS, carts, Goal("Carts: reads that hit", hits, "%", at_least=HITS_MIN)),
        (CRASHED_CARTS, carts, Goal("Carts: confirmed writes lost in a crash", lost, at_most=0)),
        (ADDRESSES, addresses, Goal("Addresses: changes that succeed", succeeded, "%", at_least=100)),
    ]
    goals = [goal for _, _, goal in checks]
    for data, choice, goal in checks:
        if not goal.ok:
            shown = walk(simulated(data, choice).show(window=data.window), look=SHOP)
            return Finding(*goals, run=shown, note=f"The run below shows the {data.name}.")
    return Finding(*goals)

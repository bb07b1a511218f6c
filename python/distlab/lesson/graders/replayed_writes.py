"""The task of L10.08: which writes from the log of a failed home region to replay in the new one."""

from __future__ import annotations

import functools
from collections.abc import Iterable
from typing import NamedTuple

from distlab._engine.run import run
from distlab.lesson._finding import Finding, Goal

LAG, OUTAGE = 4, 6  # s
USERS = {"clients": 2, "keys": 5, "locality": 0, "write_fraction": 1, "client_pace": 1, "headroom": None}
REGIONS = {"geography": "name=Virginia, users=1, rtt_1=75ms; name=Ireland, users=0", "regions": 2}
FAILOVER = {"detect": 2, "dns_ttl": 1, "ttl_ignored": 0, "failover_success": 1}
TIMES = {"async_lag": LAG, "outage_start": OUTAGE, "outage": 100, "warmup": 0, "duration": 13}


class Write(NamedTuple):
    """A confirmed write."""

    name: str
    customer: int
    time: float


class Incident(NamedTuple):
    """The logs of the old and the new home region, and the number of writes that the model counts as lost."""

    old: list[Write]
    new: list[Write]
    lost: int


@functools.cache
def incident() -> Incident:
    """Simulate a power failure of the home region, which replicates each write `LAG` seconds late."""
    result = run("replication.multi_region", **USERS, **REGIONS, **FAILOVER, **TIMES, keep="history", seed=90)
    confirmed = sorted(result.history.select(outcome="ok"), key=lambda op: op.ret)
    writes = [Write(f"W{k}", op.key + 1, op.ret / 1e9) for k, op in enumerate(confirmed, 1)]
    old = [write for write in writes if write.time < OUTAGE]
    new = [write for write in writes if not OUTAGE - LAG < write.time < OUTAGE]
    return Incident(old, new, int(result.lost))


def logs() -> str:
    """Both logs as a Markdown table."""
    old, new = (
        [f"{write.time:.1f} s: **{write.name}** for customer {write.customer}" for write in log]
        for log in incident()[:2]
    )
    new += [""] * (len(old) - len(new))
    rows = [f"| {left} | {right} |" for left, right in zip(old, new, strict=True)]
    return "\n".join(["| Virginia's log | Ireland's log |", "|---|---|", *rows])


def options() -> dict[str, str]:
    """The writes in the old log."""
    return {write.name: f"{write.name} for customer {write.customer}" for write in incident().old}


def _addresses(log: Iterable[Write]) -> dict[int, str]:
    return {write.customer: write.name for write in log}


def grader(chosen: set[str]) -> Finding:
    """Append the chosen writes to the new log, and compare the result with what was confirmed."""
    old, new, _ = incident()
    replayed = [write for write in old if write.name in chosen]
    expected = _addresses(sorted(old + new, key=lambda write: write.time))
    actual = _addresses(new + replayed)
    rows = ["| customer | last confirmed | after your replay |", "|---|---|---|"]
    for customer, name in sorted(expected.items()):
        address = actual.get(customer, "no address")
        rows.append(f"| {customer} | {name} | {address if address == name else f'**{address}**'} |")
    return Finding(
        Goal(
            "Customers with a wrong address", sum(actual.get(c) != w for c, w in expected.items()), at_most=0
        ),
        Goal("Writes that Ireland already had", sum(write in new for write in replayed), at_most=0),
        run="\n".join(rows),
    )

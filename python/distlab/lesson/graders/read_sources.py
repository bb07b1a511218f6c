"""The task of L15.05: which source answers the queries of three screens?"""

from __future__ import annotations

import functools
from typing import NamedTuple

from distlab._engine.run import run
from distlab.lesson._finding import Finding, Goal

SOURCES = {
    "stream": "Fold the streams",
    "projection": "Read the projection at once",
    "wait_for_version": "Read the projection when it has the user's event",
}


class Screen(NamedTuple):
    """What a screen reads, which events it must not miss, and its limit for 99 % of the queries."""

    name: str
    accounts: int
    column: str
    missed: str
    limit_ms: int


SCREENS = {
    "teller": Screen("Teller", 1, "stale_fraction", "anybody's earlier payment", 1000),
    "company": Screen("Company", 1000, "read_your_writes", "the user's own payment", 1000),
    "ticker": Screen("Ticker", 200, "", "", 50),
}


@functools.cache
def _measure(accounts: int, source: str) -> dict[str, float]:
    result = run(
        "messaging.event_store",
        commands=1000,
        command_rate=100,
        aggregates=1000,
        zipf=0.6,
        retries=3,
        aggregates_per_read=accounts,
        read_source=source,
        projection_order="global",
        think_time="100ms",
        seed=1,
    )
    return {
        name: getattr(result, name) for name in ("read_latency_p99", "read_your_writes", "stale_fraction")
    }


def grader(**sources: str) -> Finding:
    """Run each screen with the source that was chosen for it."""
    goals = []
    rows = ["| screen | source | misses the user's payment | misses anybody's |", "|---|---|---|---|"]
    for key, screen in SCREENS.items():
        metrics = _measure(screen.accounts, sources[key])
        p99_ms = 1000 * metrics["read_latency_p99"]
        goals.append(Goal(f"{screen.name}: 99 % are answered within", p99_ms, "ms", at_most=screen.limit_ms))
        if screen.column:
            name = f"{screen.name}: queries that miss {screen.missed}"
            goals.append(Goal(name, 100 * metrics[screen.column], "%", at_most=0))
        shares = " | ".join(f"{100 * metrics[name]:.1f} %" for name in ("read_your_writes", "stale_fraction"))
        rows.append(f"| {screen.name} | {SOURCES[sources[key]]} | {shares} |")
    return Finding(*goals, run="\n".join(rows))

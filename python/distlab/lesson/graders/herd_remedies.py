"""The grader of L09.06: three caches, each with a different kind of thundering herd."""

from __future__ import annotations

import functools
from typing import NamedTuple

from distlab._engine.run import run
from distlab._stage.walk import Walk
from distlab.lesson._activities import walk
from distlab.lesson._finding import Finding, Goal

QUERIES_MAX, WAIT_MAX, SEEDS = 10, 0.1, range(1, 6)
_QUERIES = {"place": "work", "of": "origin", "say": "queries at the database", "tone": "slate", "area": True}
SHOP = {
    "roles": {"origin": {"name": "Database"}, "clients": {"lines": []}},
    "charts": [{"series": [_QUERIES]}],
}


class Cache(NamedTuple):
    """A cache of the task, and the part of its run in which the herd can form."""

    name: str
    keys: int
    read_rate: float
    recompute: float
    ttl: float
    window: tuple[float, float]
    purge_at: float | None = None


FRONT = Cache("Front page", 1, 20, 1, 10, (6, 14))
OFFERS = Cache("Offers", 3, 30, 1, 60, (0.5, 4), purge_at=1)
CATEGORIES = Cache("Category pages", 40, 40, 0.5, 60, (59, 63))


class Outcome(NamedTuple):
    """The worst values over several runs: the peak of concurrent queries, and the longest read."""

    queries: float
    wait: float
    shown: Walk


@functools.cache
def outcome(cache: Cache, remedy: str) -> Outcome:
    """What a remedy does for a cache."""
    runs = [
        run(
            "caching.tier",
            keys=cache.keys,
            read_rate=cache.read_rate,
            write_rate=0,
            recompute=cache.recompute,
            ttl=cache.ttl,
            purge_at=cache.purge_at,
            delay="10ms",
            coalesce=remedy == "coalesce",
            stale_while_revalidate=10 if remedy == "stale" else 0,
            xfetch_beta=float(remedy == "early"),
            ttl_jitter=0.2 if remedy == "jitter" else 0,
            initial_cache="loaded",
            duration=1.3 * cache.window[1],
            seed=seed,
        )
        for seed in SEEDS
    ]
    worst = max(runs, key=lambda result: result["peak_recomputes"])
    wait = max(result["read_latency_max"] for result in runs)
    return Outcome(worst["peak_recomputes"], wait, walk(worst.show(window=cache.window), look=SHOP))


def grader(front: str, offers: str, categories: str) -> Finding:
    """Check the goals of all three caches, and show the run of the first that misses one."""
    chosen = {FRONT: front, OFFERS: offers, CATEGORIES: categories}
    outcomes = {cache: outcome(cache, remedy) for cache, remedy in chosen.items()}
    goals = [(FRONT, Goal("Front page: longest read", outcomes[FRONT].wait, "s", at_most=WAIT_MAX))]
    goals += [
        (cache, Goal(f"{cache.name}: most queries at once", result.queries, at_most=QUERIES_MAX))
        for cache, result in outcomes.items()
    ]
    failed = next((cache for cache, goal in goals if not goal.ok), None)
    if failed is None:
        return Finding(*(goal for _, goal in goals))
    note = f"The run below shows the {failed.name.lower()}."
    return Finding(*(goal for _, goal in goals), run=outcomes[failed].shown, note=note)

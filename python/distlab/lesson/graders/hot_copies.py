"""The grader of L13.05: copies of hot keys have to even out the shards without crowding out other keys."""

from __future__ import annotations

import functools
from typing import TYPE_CHECKING

import numpy as np

from distlab._base import style
from distlab._engine.run import run
from distlab.lesson import _figure
from distlab.lesson._finding import Finding, Goal

if TYPE_CHECKING:
    from distlab._base.aliases import Axes, FloatArray

SHARDS, IMBALANCE_MAX, READS_MAX, SEEDS = 16, 1.5, 100, range(1, 5)


def _paint(ax: Axes, loads: FloatArray) -> None:
    places = np.arange(1, SHARDS + 1)
    ax.bar(places, loads, color=style.COLOURS[0], zorder=2)
    ax.axhline(IMBALANCE_MAX, color=style.INK, linestyle="--", linewidth=1.2, zorder=3)
    ax.text(SHARDS, IMBALANCE_MAX, "limit", ha="right", va="bottom", color=style.INK)
    ax.set(xlabel="Shard, the busiest first (rank)", ylabel="Load (times the mean)", xticks=places)
    ax.set_ylim(0, 1.15 * max(IMBALANCE_MAX, loads[0]))


@functools.cache
def measured(hot_keys: int, replicas: int) -> tuple[FloatArray, float]:
    """Return each shard's load relative to the mean, and the database's read rate, over several seeds."""
    runs = [
        run(
            "caching.tier",
            keys=10_000,
            zipf=1,
            capacity=500,
            read_rate=2000,
            write_rate=0,
            ttl=None,
            recompute="10ms",
            shards=SHARDS,
            replicas=replicas,
            hot_keys=hot_keys,
            warmup=8,
            duration=12,
            keep="cache_totals",
            seed=seed,
        )
        for seed in SEEDS
    ]
    lookups = np.mean(
        [np.sort(result.tables["cache_totals"]["hit_ratio"]["den"])[::-1] for result in runs], axis=0
    )
    return lookups / lookups.mean(), float(np.mean([result["origin_rate"] for result in runs]))


def grader(hot_keys: int, replicas: int) -> Finding:
    """Check the load of the busiest shard and of the database, and draw the load of each shard."""
    loads, reads = measured(hot_keys, replicas)
    return Finding(
        Goal("Busiest shard, as a multiple of the mean", loads[0], at_most=IMBALANCE_MAX),
        Goal("Database reads a second", reads, at_most=READS_MAX),
        run=_figure.draw(_paint, loads, size=(7.0, 2.8), caption="The load of each shard."),
    )

"""The grader of L12.08: shards, read replicas and a cache carry six times the traffic of one server."""

from __future__ import annotations

from distlab._engine.run import run
from distlab.lesson._finding import Finding, Goal

WRITES, READS, CAPACITY = 1200, 4800, 1000  # operations per second; CAPACITY is that of one server
CACHE_SERVERS, HIT_RATIO = 3, 0.5


def grader(shards: int, replicas: int, cache: str, seed: int = 1) -> Finding:
    """Simulate one shard that has lost a replica, and show what the others spend their time on."""
    hit_ratio, cache_servers = (HIT_RATIO, CACHE_SERVERS) if cache == "cache" else (0, 0)
    writes, reads, surviving = WRITES / shards, READS * (1 - hit_ratio) / shards, replicas - 1
    result = run(
        "replication.leader_follower_store",
        followers=surviving,
        read_routing="follower",
        reads=0,
        write_rate=writes,
        read_rate=reads,
        read_time=1 / CAPACITY,
        apply_time=1 / CAPACITY,
        processing=None,
        op_timeout=2,
        retry_timeout=None,
        duration=6,
        warmup=1,
        seed=seed,
    )
    work = (
        "| With one replica down, each of the others gets | a second | Time that this needs |\n"
        "|---|---|---|\n"
        f"| all writes of its shard | {writes:,.0f} | {writes / CAPACITY:.0%} |\n"
        f"| its share of the reads | {reads / surviving:,.0f} | {reads / surviving / CAPACITY:.0%} |"
    )
    return Finding(
        Goal("Utilisation of the busiest replica", 100 * result["utilisation"], "%", at_most=85),
        Goal("Servers", shards * (1 + replicas) + cache_servers, at_most=18),
        run=work,
    )

"""nginx, a service, Redis and PostgreSQL against services.graph with caching.tier as a component.

The model has two times: the service's work, and the time of a query, which the experiment `query` measures.
Proxy, cache and network take no time in it.
"""

from __future__ import annotations

import math
import time
from collections.abc import Callable
from functools import partial
from typing import Any

import numpy as np

import distlab as dl
from real import postgres_server
from real.experiment import Experiment, Figure, System, Values, by_figure
from real.lab import Lab, side_by_side
from real.systems import nginx, redis
from real.systems.web_stack import stack
from real.systems.web_stack.stack import Load, Replies, Stack

STEADY_SECONDS, WARMUP, STEADY_ATTEMPTS, STEADY_STACKS = 20, 4, 3, 4
OUTAGE_SECONDS, FLUSH_AT, OUTAGE_STACKS, ROUNDS = 24, 1, 3, 2
HEALTHY = 0.9  # share of the requests that end in a second
REPS = 100
OVERHEAD = "The model leaves out the time that nginx, reads from Redis and the network take."
Row = dict[str, float]


def simulated(load: Load, attempts: int, ttl: float | None, **more: Any) -> Callable[[str], float]:
    """The mean of each column of services.graph. A call of the row `cache` is one attempt of the service."""
    retries = {"max_attempts": attempts, "backoff": stack.BACKOFF, "backoff_factor": 1, "jitter": "none"}
    cache = {"name": "caching.tier", "ttl": ttl, "delay": 0}
    query_time = float(np.mean(dl.measurements("web_stack", "query")[0].values))
    topology = {
        "nginx": {"calls": ["service"], "service": 0},
        "service": {
            "calls": ["cache"],
            "workers": stack.THREADS,
            "service": stack.WORK,
            "timeout": stack.PROXY_TIMEOUT,
        },
        "cache": {"calls": ["db"], "model": cache, "timeout": stack.TIMEOUT, **retries},
        "db": {"workers": stack.CONNECTIONS, "queue": stack.QUEUE, "service": query_time},
    }
    traffic = {name: getattr(load, name) for name in ("arrival_rate", "keys", "zipf", "read_fraction")}
    unlimited = {"workers": 1000, "queue": None, "timeout": None, "max_attempts": 1}
    parameters = {"topology": topology, "jobs": load.requests} | traffic | unlimited | more
    keep = ["services", "components"]
    found = dl.sweep("services.graph", **parameters, keep=keep, reps=REPS, seed=1, threads=1, progress=False)
    return lambda column: float(found.stats(column)["mean"])


def _side_by_side(
    lab: Lab, trial: Callable[[Stack, int], Row], count: int, rounds: int, **own: Any
) -> Values:
    """Each round of each of `count` stacks is one repetition."""
    database = postgres_server.Postgres(lab.part())
    stacks = [Stack(lab.part(), database, **own) for _ in range(count)]
    rows: list[Row] = []
    for _ in range(rounds):
        rows += side_by_side([partial(trial, one, len(rows) + k) for k, one in enumerate(stacks)])
    return by_figure(rows)


# The time of a query


def measure_query(lab: Lab) -> Values:
    load = Load(
        2 * stack.CONNECTIONS / stack.QUERY_TIME, 600, zipf=0, read_fraction=1, seconds=STEADY_SECONDS
    )

    def trial(one: Stack, seed: int) -> Row:
        counts: list[tuple[int, float]] = []

        def count() -> None:
            counts.append((one.queries(), time.monotonic()))

        one.run(load, seed, {2: count, load.seconds - 2: count})
        queries, seconds = np.subtract(counts[1], counts[0])
        return {"query_time": stack.CONNECTIONS * seconds / queries}

    return _side_by_side(lab, trial, OUTAGE_STACKS, ROUNDS, keys=load.keys, attempts=1, ttl=0.001)


# The steady state


def predict_steady(ttl: float, **traffic: Any) -> Values:
    load = Load(**traffic, seconds=STEADY_SECONDS)
    mean = simulated(load, STEADY_ATTEMPTS, ttl, warmup_fraction=WARMUP / STEADY_SECONDS)
    return {
        "hit_ratio": [mean("cache.hit_ratio")],
        "latency_mean": [mean("latency_mean")],
        "latency_p90": [mean("latency_p90")],
        "query_rate": [mean("db.calls") * (1 - mean("db.rejected"))],
    }


def measure_steady(lab: Lab, ttl: float, **traffic: Any) -> Values:
    load = Load(**traffic, seconds=STEADY_SECONDS)

    def trial(one: Stack, seed: int) -> Row:
        before: list[int] = []

        def start_counting() -> None:
            one.cache.config_resetstat()
            before.append(one.queries())

        replies = one.run(load, seed, {WARMUP: start_counting})
        latencies = (replies.ended - replies.began)[replies.good & (replies.began >= WARMUP)]
        return {
            "hit_ratio": one.hit_ratio(),
            "latency_mean": latencies.mean(),
            "latency_p90": np.quantile(latencies, 0.9),
            "query_rate": (one.queries() - before[0]) / (replies.began[-1] - WARMUP),
        }

    return _side_by_side(lab, trial, STEADY_STACKS, 1, keys=load.keys, attempts=STEADY_ATTEMPTS, ttl=ttl)


# Redis is emptied


def recovery_time(replies: Replies) -> float:
    """As services.graph has it: until the end of the last whole second that was not healthy."""
    seconds = math.floor(replies.began[-1])
    ended, good = (
        np.histogram(times, seconds, (0, seconds))[0]
        for times in (replies.ended, replies.ended[replies.good])
    )
    unhealthy = np.flatnonzero(good < HEALTHY * ended)
    return max(float(unhealthy.max(initial=-1)) + 1 - FLUSH_AT, 0)


def predict_outage(attempts: int, **traffic: Any) -> Values:
    load = Load(**traffic, read_fraction=1, seconds=OUTAGE_SECONDS)
    flush = f"kind=crash, node=cache, at={FLUSH_AT}s, lasts=1us"
    mean = simulated(load, attempts, None, faults=flush, warmup_fraction=0)
    return {
        "failed": [load.requests * (1 - mean("success_ratio"))],
        "queries": [load.requests * mean("db.calls_per_request") * (1 - mean("db.rejected"))],
        "latency_mean": [mean("latency_mean")],
        "recovery_time": [mean("recovery_time")],
    }


def measure_outage(lab: Lab, attempts: int, **traffic: Any) -> Values:
    load = Load(**traffic, read_fraction=1, seconds=OUTAGE_SECONDS)

    def trial(one: Stack, seed: int) -> Row:
        before = one.queries()
        replies = one.run(load, seed, {FLUSH_AT: one.cache.flushall})
        return {
            "failed": int((~replies.good).sum()),
            "queries": one.queries() - before,
            "latency_mean": (replies.ended - replies.began)[replies.good].mean(),
            "recovery_time": recovery_time(replies),
        }

    return _side_by_side(lab, trial, OUTAGE_STACKS, ROUNDS, keys=load.keys, attempts=attempts, ttl=None)


def version(lab: Lab) -> str:
    parts = {"nginx": nginx.SYSTEM.version, "Redis": redis.version, "PostgreSQL": postgres_server.version}
    return ", ".join(f"{name} {ask(lab)}" for name, ask in parts.items())


STEADY = Experiment(
    f"""nginx passes requests to a service with {stack.THREADS} threads, which works for {stack.WORK} s and
    reads through Redis. A miss or a write is a query of {stack.QUERY_TIME} s on one of {stack.CONNECTIONS}
    connections to PostgreSQL, for which {stack.QUEUE} queries can wait. A write deletes the entry. The
    service makes up to {STEADY_ATTEMPTS} attempts of {stack.TIMEOUT} s each. Requests arrive at random for
    {STEADY_SECONDS} s, of which the first {WARMUP} s do not count. Redis counts the hits, and PostgreSQL the
    queries.""",
    "services.graph",
    {
        "hit_ratio": Figure("Hit ratio"),
        "latency_mean": Figure("Mean latency", "s", "latency_mean", difference=OVERHEAD),
        "latency_p90": Figure("90th percentile of latency", "s", "latency_p90", difference=OVERHEAD),
        "query_rate": Figure("Queries per second", "1/s"),
    },
    measure_steady,
    settings=(),
    new=[
        {"arrival_rate": 60, "keys": 200, "zipf": 1.0, "read_fraction": 1, "ttl": 2},
        {"arrival_rate": 50, "keys": 100, "zipf": 0.8, "read_fraction": 0.9, "ttl": 3},
    ],
    predict=predict_steady,
)
OUTAGE = Experiment(
    f"""The same system gets only reads for {OUTAGE_SECONDS} s, and entries do not expire. Redis has all keys
    until FLUSHALL empties it after {FLUSH_AT} s. The service makes up to `attempts` attempts, with pauses of
    {stack.BACKOFF} s. A query that it has given up on still runs and fills the cache. The system has
    recovered after the last second in which fewer than {100 * HEALTHY:.0f} % of the requests succeed.""",
    "services.graph",
    {
        "failed": Figure("Failed requests"),
        "queries": Figure("Queries that reach the database"),
        "latency_mean": Figure("Mean latency of successful requests", "s", "latency_mean"),
        "recovery_time": Figure("Time to recover", "s", "recovery_time"),
    },
    measure_outage,
    settings=(),
    new=[{"arrival_rate": 100, "keys": 600, "zipf": 0.8, "attempts": attempts} for attempts in (1, 3, 4)],
    predict=predict_outage,
)
QUERY = Experiment(
    f"""Entries expire at once and nothing is retried, and the load keeps all connections busy. The rate of
    queries then gives the time for which one holds its connection: its sleep of {stack.QUERY_TIME} s, the
    round trip and the write to Redis. The predictions above use the mean of this time. The first predictions
    for the steady state and for 1 and 3 attempts used the sleep alone; those trials ran earlier, on another
    machine. In the model, the latency with retries has a sharp peak at exactly the time of the sleep, of
    which the pause and the timeout are multiples.""",
    "services.graph",
    {"query_time": Figure("Time of a query", "s", kind="readings")},
    measure_query,
    predict=lambda: {"query_time": []},
)
EXPERIMENTS = {"steady": STEADY, "outage": OUTAGE, "query": QUERY}
SYSTEM = System("Web stack", ["nginx", "redis", "postgresql"], version, EXPERIMENTS)

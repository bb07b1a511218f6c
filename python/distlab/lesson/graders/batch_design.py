"""The batches of L01.02: the latency of requests that wait for a full batch, and the grader of the task."""

from __future__ import annotations

import functools
import itertools

import numpy as np

from distlab._base import notices
from distlab._base.aliases import FloatArray, Records
from distlab._engine.run import run
from distlab.lesson._finding import Finding, Goal

FIXED, EACH = 0.008, 0.002  # seconds of work for a batch, and for each request in it
LOADS = {"Noon": 800, "Night": 100}  # requests per second
OBJECTIVE = 100  # ms, for the p99
SERVERS, BATCHES = (3, 4, 6, 10), (1, 2, 4, 8, 16)
QUEUES = {"own": "one for each server", "shared": "one for all servers"}


def capacity(batch: int) -> float:
    """Requests per second that one server can handle."""
    return batch / (FIXED + EACH * batch)


def _batches(rate: float, batch: int, servers: int, seed: int) -> Records:
    """Simulate a queue in which each job is a full batch, and return the jobs in order of arrival."""
    with notices.recording(silent=True):
        jobs = run(
            "queueing.station",
            arrival_rate=rate / batch,
            interarrival=f"erlang({batch}, 1s)",
            service=FIXED + EACH * batch,
            servers=servers,
            jobs=20_000,
            keep=["jobs"],
            seed=seed,
        ).tables["jobs"]
    return np.sort(jobs, order="job")


def latencies(rate: float, batch: int, servers: int = 1, seed: int = 1) -> tuple[FloatArray, FloatArray]:
    """Two parts of each request's latency in ms: until its batch is full, and from then on.

    The simulation has only whole batches. With Poisson arrivals, all but the last request of a batch arrive
    uniformly within the gap since the previous batch was full, so their times are drawn that way.
    """
    jobs = _batches(rate, batch, servers, seed)
    gaps = np.diff(jobs["arrival"])
    filling = gaps[:, None] * np.random.default_rng(seed).random((len(gaps), batch))
    filling[:, -1] = 0
    return 1000 * filling.ravel(), 1000 * np.repeat((jobs["departure"] - jobs["arrival"])[1:], batch)


@functools.cache
def p99(rate: float, batch: int, servers: int = 1, seed: int = 1) -> float:
    """Return the p99 latency in ms, or NaN if the servers cannot keep up."""
    if rate >= servers * capacity(batch):
        return np.nan
    filling, rest = latencies(rate, batch, servers, seed)
    return float(np.quantile(filling + rest, 0.99))


def _measured(servers: int, queue: str, batch: int) -> dict[str, float]:
    queues = servers if queue == "own" else 1
    return {name: p99(rate / queues, batch, servers // queues) for name, rate in LOADS.items()}


def grader(servers: int, queue: str, batch: int) -> Finding:
    """The objective must hold at both loads, with as few servers as any design needs."""
    measured = _measured(servers, queue, batch)
    goals = [
        Goal(f"{name}: the servers keep up", False)
        if np.isnan(value)
        else Goal(f"{name}: p99 latency", value, "ms", at_most=OBJECTIVE)
        for name, value in measured.items()
    ]
    if all(goal.ok for goal in goals):
        smaller = itertools.product([count for count in SERVERS if count < servers], QUEUES, BATCHES)
        wasteful = any(all(ms <= OBJECTIVE for ms in _measured(*design).values()) for design in smaller)
        goals.append(Goal("No design on offer meets the objective with fewer servers", not wasteful))
    queues = servers if queue == "own" else 1
    table = "| | load, of the capacity | mean wait for a full batch |\n|---|---|---|\n" + "".join(
        f"| {name} | {100 * rate / servers / capacity(batch):.0f} % "
        f"| {1000 * (batch - 1) / 2 * queues / rate:.0f} ms |\n"
        for name, rate in LOADS.items()
    )
    return Finding(*goals, run=table)

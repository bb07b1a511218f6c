"""The grader of L09.03: the reader's autoscaler runs in the engine, and is judged by delays and cost."""

from __future__ import annotations

from collections.abc import Iterator
from math import ceil
from typing import NamedTuple

import numpy as np

from distlab._base import notices
from distlab._engine.run import run as simulate
from distlab._outputs.run import Run
from distlab.lesson._finding import Finding, Goal
from distlab.lesson.graders.policy_runs import unanswered
from distlab.lesson.graders.seeds import hidden_draws

# The number of sale rounds, and in seconds: the time between rounds, the length of a rush, and the day's
# length.
ROUNDS, PERIOD, RUSH, END = 6, 720, 240, 10_800
LOW, HIGH = 1000, 4000  # requests per second
INTERVAL = 15  # seconds between two scaling decisions, and between two rows of the table `fleet`
# The most replicas allowed at the end of a day. Without this limit, a rule that never shrinks the fleet could
# pass.
FINAL = 15


class Day(NamedTuple):
    """A day's traffic as (time, rate) points, and its limits.

    `slowest` is in seconds for a request, `late` in minutes with late requests, and `budget` in mean
    replicas.
    """

    name: str
    traffic: list[tuple[int, int]]
    slowest: float
    late: float
    budget: float


def _days() -> Iterator[Day]:
    draws = hidden_draws()
    first = INTERVAL * (draws.randint(8, 56) if draws else 32)
    corners = ((0, LOW), (0, HIGH), (RUSH, HIGH), (RUSH, LOW))
    rounds = [(first + PERIOD * k + time, rate) for k in range(ROUNDS) for time, rate in corners]
    yield Day("Ticket sale", [(0, LOW), *rounds, (END, LOW)], slowest=55, late=5, budget=30)
    peak = draws.randint(3600, 7200) if draws else END // 2
    yield Day("Ordinary day", [(0, 200), (peak, 3000), (END, 200)], slowest=5, late=1, budget=20)


def _starter(
    self: object, now: float, ready: int, utilisation: float, waiting: float, arrival_rate: float
) -> int:
    wanted = ceil(ready * utilisation / self.target)  # type: ignore[attr-defined]
    return min(max(wanted, 2), 100)


def _simulated(autoscaler: object, day: Day) -> Run:
    curve = ";".join(f"time={time},rate={rate}" for time, rate in day.traffic)
    with notices.recording(silent=True):
        return simulate(
            "services.autoscaler",
            autoscaler=autoscaler,
            rate_curve=curve,
            service="6ms",
            startup_time=60,
            min_replicas=2,
            max_replicas=100,
            deadline="1s",
            duration=END,
            interval=INTERVAL,
            keep="fleet",
            seed=1,
        )


def _facts(run: Run) -> str:
    """Describe the range of ready replicas in the run, and when queues began to form."""
    fleet = run.table("fleet")
    ready, queued = fleet["replicas"], fleet["backlog"] > 0
    size = f"The ready replicas ranged from {ready.min():.0f} to {ready.max():.0f}."
    if not queued.any():
        return f"{size} No queue formed."
    begins = fleet[np.diff(queued.astype(int), prepend=0) > 0]
    shown = ", ".join(f"{row['time'] / 60:.0f} (with {row['replicas']:.0f} replicas)" for row in begins[:4])
    return f"{size} A queue began to form in minute {shown}{', and again later' if len(begins) > 4 else ''}."


def grader(autoscaler: object) -> Finding:
    """Run the autoscaler on each day, up to the first on which it misses a limit."""
    if (finding := unanswered(autoscaler, "scale", _starter)) is not None:
        return finding
    goals: list[Goal] = []
    for day in _days():
        run = _simulated(autoscaler, day)
        slowest, late, mean_replicas, final_replicas = (
            run.metrics[name] for name in ("latency_max", "slo_miss_time", "replicas_mean", "replicas_final")
        )
        goals += [
            Goal(f"{day.name}: slowest request", slowest, "s", at_most=day.slowest),
            Goal(f"{day.name}: time with late requests", late / 60, "min", at_most=day.late),
            Goal(f"{day.name}: replicas on average", mean_replicas, at_most=day.budget),
            Goal(f"{day.name}: replicas at the end", final_replicas, at_most=FINAL),
        ]
        if not (
            slowest <= day.slowest
            and late / 60 <= day.late
            and mean_replicas <= day.budget
            and final_replicas <= FINAL
        ):
            return Finding(*goals, note=_facts(run), run=run)
    return Finding(*goals)

"""The days of L06.05, on which the reader's admission rule guards one worker."""

from __future__ import annotations

import random
from collections import Counter, deque
from collections.abc import Callable
from typing import NamedTuple

from distlab.lesson._finding import Finding, Goal
from distlab.lesson.graders.seeds import varied

Rule = Callable[[bool, int, float], object]
PATIENCE = 1.0  # seconds after which an answer is late
REQUESTS = 40_000  # on each day
FATES = ("in time", "late", "refused")


class Day(NamedTuple):
    """A load, and the least share of each kind of request that must be answered in time (%)."""

    name: str
    rate: int
    checkouts: float
    service_time: float
    least_checkouts: int
    least_browsing: int


DAYS = (
    Day("Ordinary day", 90, 0.2, 0.01, 99, 98),
    Day("Sale", 400, 0.2, 0.01, 98, 4),
    Day("Slow database", 60, 0.2, 0.05, 90, 10),
    Day("Only checkouts", 200, 1, 0.01, 45, 0),
)


def simulate(admit: Rule, day: Day, seed: int = 1) -> dict[str, dict[str, float]]:
    """Return the % of checkouts and of browsing requests that are in time, late and refused.

    The gaps between requests and their service times are exponential.
    """
    rng, now = random.Random(varied(seed)), 0.0
    finish_times: deque[float] = deque()
    counts: dict[str, Counter[str]] = {"checkouts": Counter(), "browsing": Counter()}
    for _ in range(REQUESTS):
        now += rng.expovariate(day.rate)
        is_checkout, work = rng.random() < day.checkouts, rng.expovariate(1 / day.service_time)
        while finish_times and finish_times[0] <= now:
            finish_times.popleft()
        admitted = admit(is_checkout, len(finish_times), day.service_time)
        if admitted not in (True, False):
            raise TypeError(f"expected admit to return True or False, got {admitted!r}")
        fate = "refused"
        if admitted:
            finish_times.append((finish_times[-1] if finish_times else now) + work)
            fate = "in time" if finish_times[-1] - now <= PATIENCE else "late"
        counts["checkouts" if is_checkout else "browsing"][fate] += 1
    return {kind: {fate: 100 * n[fate] / n.total() for fate in FATES} for kind, n in counts.items() if n}


def verdict(fates_on: Callable[[Day], dict[str, dict[str, float]]]) -> Finding:
    """Compare each day's shares of timely, late and refused requests with that day's goals."""
    goals, notes = [], []
    table = "| day | requests | in time | late | refused |\n|---|---|---|---|---|\n"
    for day in DAYS:
        fates = fates_on(day)
        for kind, shares in fates.items():
            least = day.least_checkouts if kind == "checkouts" else day.least_browsing
            goals.append(Goal(f"{day.name}: {kind} in time", shares["in time"], "%", at_least=least))
            table += f"| {day.name} | {kind} | {' | '.join(f'{shares[fate]:.1f} %' for fate in FATES)} |\n"
            if shares["in time"] < least:
                notes.append(f"{day.name}: {_reason(day, kind, fates)}")
    return Finding(*goals, note=notes[0], run=table) if notes else Finding(*goals)


def _reason(day: Day, kind: str, fates: dict[str, dict[str, float]]) -> str:
    shares = fates[kind]
    if shares["late"] > (5 if kind == "browsing" or day.checkouts == 1 else shares["refused"]):
        return "your rule admits requests behind so much work that their answers come too late."
    if kind == "checkouts" and day.checkouts < 1 and fates["browsing"]["refused"] < 100:
        return "too many checkouts are refused. They need more places that browsing cannot take."
    return "your rule refuses requests that the shop could have answered in time."

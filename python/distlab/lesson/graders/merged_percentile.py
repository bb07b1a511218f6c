"""The grader of L09.05: a percentile from the histograms of several servers, as Prometheus estimates it."""

from __future__ import annotations

import bisect
import itertools
import math
import numbers
import random
from collections.abc import Callable, Iterator, Sequence
from typing import TYPE_CHECKING, NamedTuple

import numpy as np

from distlab._base import style
from distlab._base.checks import short
from distlab._real.measurements import measurements
from distlab.lesson import _figure
from distlab.lesson._finding import Finding, Goal
from distlab.lesson.graders.seeds import varied

if TYPE_CHECKING:
    from distlab._base.aliases import Axes

SHOP = (10, 20, 50, 100, 200, 500)  # ms
GO_CLIENT = (5, 10, 25, 50, 100, 250, 500, 1000, 2500, 5000, 10_000)
QUANTILES = (0.1, 0.5, 0.9, 0.99, 0.999)
Rule = Callable[[list[list[int]], list[int], float], object]


def _latencies() -> list[float]:
    """The latencies in ms that tests/real/systems/prometheus.py gave to Prometheus."""
    return [float(value) for value in np.random.default_rng(1).lognormal(np.log(50), 1, 2000)]


def measured() -> tuple[dict[float, float], dict[float, float]]:
    """Return two dicts from quantile to ms: a real Prometheus's estimates, and the exact values."""
    rows = measurements("prometheus", "histogram_quantile")
    row = next(row for row in rows if row.setting == {"median": 0.05, "requests": 2000})
    ranked = sorted(_latencies())
    real = {q: 1000 * float(value) for q, value in zip(QUANTILES, row.values, strict=True)}
    return real, {q: ranked[round(q * len(ranked)) - 1] for q in QUANTILES}


class Case(NamedTuple):
    """A call of the rule, with its right result."""

    story: str
    histograms: Sequence[Sequence[int]]
    bounds: Sequence[int]
    q: float
    expected: float

    def totals(self) -> list[int]:
        """The running total of requests at 0 and at each bound."""
        return [0, *itertools.accumulate(map(sum, zip(*self.histograms, strict=True)))]


def _draw_case(rng: random.Random, buckets: int, servers: int) -> Case:
    """Draw bounds and counts, with many empty buckets and at least one request."""
    bounds = sorted(rng.sample(GO_CLIENT, buckets))
    count_max = rng.choice([1, 4, 99])
    histograms = [[rng.choice([0, rng.randint(1, count_max)]) for _ in bounds] for _ in range(servers)]
    rng.choice(histograms)[rng.randrange(buckets)] += 1
    # Sixteenths are exact in binary, so rounding cannot move the rank past a run of empty buckets.
    case = Case("The counts are random.", histograms, bounds, rng.randint(1, 15) / 16, math.nan)
    totals = case.totals()
    rank = case.q * totals[-1]
    reached = bisect.bisect_left(totals, rank)
    bucket = slice(reached - 1, reached + 1)
    return case._replace(expected=float(np.interp(rank, totals[bucket], (0, *bounds)[bucket])))


def _cases() -> Iterator[Case]:
    yield Case("One server.", [[38, 13, 19, 14, 10, 6]], SHOP, 0.9, 160)
    yield Case("One server is slower.", [[60, 40, 0, 0, 0, 0], [0, 0, 20, 30, 40, 10]], SHOP, 0.9, 175)
    yield Case("One server is busier.", [[495, 500, 0, 0, 0, 0], [0] * 5 + [5]], SHOP, 0.99, 19.9)
    yield Case("The first bucket begins at 0.", [[80, 20, 0, 0, 0, 0]], SHOP, 0.5, 6.25)
    yield Case("One server has had no requests.", [[0] * 6, [0, 4, 0, 0, 4, 0]], SHOP, 0.75, 150)
    yield Case("The rank is no whole number.", [[1, 0, 2, 0, 0, 0], [0, 3, 0, 0, 0, 1]], SHOP, 0.9, 290)
    yield Case("Empty buckets follow the rank.", [[4, 0, 0, 0, 0, 4]], SHOP, 0.5, 10)
    counts = [np.histogram(_latencies()[server::3], (0, *GO_CLIENT))[0].tolist() for server in range(3)]
    for q, value in measured()[0].items():
        yield Case("A real Prometheus has answered this one.", counts, GO_CLIENT, q, value)
    rng = random.Random(varied(1))
    for buckets, servers, _ in itertools.product((1, 2, 3, 6), (1, 2, 4), range(10)):
        yield _draw_case(rng, buckets, servers)


def _paint(ax: Axes, case: Case, answer: float) -> None:
    totals = case.totals()
    ax.plot((0, *case.bounds), totals, "o-", color=style.COLOURS[0], label="running total")
    ax.axhline(case.q * totals[-1], color=style.INK, linestyle="--", linewidth=1.2, label="rank")
    if math.isfinite(answer):
        ax.axvline(answer, color=style.COLOURS[1], label="your answer")
    ax.set_xlabel("Latency (ms)")
    ax.set_ylabel("Requests (count)")
    ax.legend(loc="lower right")


def grader(rule: Rule) -> Finding:
    """The verdict on `rule(histograms, bounds, q)`: the first case that it gets wrong."""
    for case in _cases():
        histograms, bounds = [list(counts) for counts in case.histograms], list(case.bounds)
        call = f"`percentile({histograms}, {bounds}, {case.q})`"
        answer = rule(histograms, bounds, case.q)
        if isinstance(answer, bool) or not isinstance(answer, numbers.Real):
            note = f"Expected a latency in ms from {call}, got `{short(answer)}`."
            return Finding(Goal("The result is a number", False), run=note)
        if not math.isclose(answer, case.expected, rel_tol=1e-5):
            totals = case.totals()
            key = (
                "The estimate is where the running total first reaches the rank, "
                "if it rises in a straight line from each bound to the next."
            )
            return Finding(
                Goal("Your estimate", f"{float(answer):g} ms"),
                Goal(f"It is {case.expected:g} ms", False),
                run=_figure.draw(_paint, case, float(answer), size=(7.0, 3.0), caption=key),
                note=f"{case.story} In {call}, the rank is {case.q * totals[-1]:g} of {totals[-1]}, and the "
                f"running totals are {totals[1:]}. {key}",
            )
    return Finding(
        Goal("All estimates are right", True), note="Five of them equal the answers of a real Prometheus."
    )

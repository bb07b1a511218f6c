"""The grader of L08.04: the share of fast requests of a service, from the counters of its servers."""

from __future__ import annotations

import itertools
import math
import numbers
import random
from collections.abc import Callable, Iterator, Sequence

import numpy as np

from distlab._base.checks import short
from distlab._engine.run import run
from distlab._real.measurements import measurements
from distlab.lesson._finding import Finding, Goal
from distlab.lesson.graders.seeds import varied

STORE = "observability.metric_store"
INTERVAL = 15  # seconds between two scrapes
SHOWN = 80  # scrapes in the picture
Counters = list[list[int]]
Rule = Callable[[Counters, Counters], object]


def measured() -> tuple[np.ndarray, np.ndarray]:
    """Return the model's table `scraped`, and the rates that a real Prometheus computed, for one counter.

    The counter is the one in tests/real/systems/prometheus.py.
    """
    rng, values = np.random.default_rng(1), [0]
    for _ in range(SHOWN):
        values.append((0 if rng.random() < 0.04 else values[-1]) + int(rng.poisson(INTERVAL)))
        rng.random()  # the real experiment draws here whether the scrape fails; keep the two streams in step
    samples = "; ".join(f"time={INTERVAL * k}, value={value}" for k, value in enumerate(values[1:]))
    scraped = run(STORE, counter_samples=samples, jobs=1, keep="scraped", seed=1).tables["scraped"]
    rows = measurements("prometheus", "rate")
    row = next(row for row in rows if row.setting == {"increase": INTERVAL, "scrape_loss": 0})
    return scraped, np.array(row.values[:SHOWN], float)


def increase(samples: Sequence[int]) -> int:
    """Return a counter's total increase over its samples. A drop is taken as a restart from 0."""
    return sum(now - before if now >= before else now for before, now in itertools.pairwise(samples))


def _simulated(rate: float) -> np.ndarray:
    """Simulate the counter samples of four servers. They restart at the same times for every `rate`."""
    result = run(
        STORE,
        servers=4,
        scrapes=8,
        counter_rate=rate,
        reset_rate=1 / 100,
        jobs=1,
        keep="scraped",
        seed=varied(3),
    )
    return np.asarray(result.tables["scraped"]["value"].astype(np.int64).reshape(4, -1))


def _draw_server(rng: random.Random, scrapes: int) -> tuple[list[int], list[int]]:
    """Draw random samples of a server's two counters. They are small, so they are often 0 or unchanged."""
    fast = [rng.randrange(4)]
    total = [fast[0] + rng.randrange(4)]
    for _ in range(scrapes - 1):
        new_fast = rng.randrange(3)
        new_total = new_fast + rng.randrange(3)
        # Restart only if both counters then drop. Otherwise the samples would have no single right answer.
        restarts = rng.random() < 0.5 and new_fast < fast[-1] and new_total < total[-1]
        fast.append(new_fast if restarts else fast[-1] + new_fast)
        total.append(new_total if restarts else total[-1] + new_total)
    return fast, total


def _random_cases() -> Iterator[tuple[Counters, Counters]]:
    """Yield random pairs of counters `(fast, total)`, the smallest first."""
    rng = random.Random(varied(4))
    for scrapes, servers, _ in itertools.product(range(1, 6), range(1, 4), range(20)):
        drawn = [_draw_server(rng, rng.randint(1, scrapes)) for _ in range(servers)]
        yield [fast for fast, _ in drawn], [total for _, total in drawn]


def _cases() -> Iterator[tuple[str, Counters, Counters]]:
    yield "The counters do not begin at 0.", [[500, 590, 680]], [[500, 600, 700]]
    yield "One server is much busier.", [[0, 990], [0, 5]], [[0, 1000], [0, 10]]
    yield "A server restarts.", [[900, 990, 20, 110]], [[1000, 1100, 50, 150]]
    yield (
        "One of two servers restarts.",
        [[5000, 5100, 5200], [800, 30, 80]],
        [[5000, 5100, 5200], [900, 60, 160]],
    )
    yield "A server restarts twice.", [[70, 10, 90, 5, 95]], [[80, 40, 140, 30, 130]]
    yield "A counter stands still.", [[40, 40, 90], [7, 7, 7]], [[50, 60, 120], [9, 9, 9]]
    yield "A server is new.", [[0, 100, 200, 300], [10, 40], [3]], [[0, 100, 200, 300], [20, 120], [8]]
    yield "No request has come.", [[40, 40], [7, 7]], [[50, 50], [9, 9]]
    fast = _simulated(9)
    yield "Four simulated servers restart at random.", fast.tolist(), (fast + _simulated(1)).tolist()
    for counters in _random_cases():
        yield "The service has few requests, or none.", *counters


def _table(fast: Counters, total: Counters) -> str:
    rows = [
        f"| {server} | {fast_samples} | {increase(fast_samples)} "
        f"| {total_samples} | {increase(total_samples)} |"
        for server, (fast_samples, total_samples) in enumerate(zip(fast, total, strict=True))
    ]
    return "\n".join(["| server | fast | increase | total | increase |", "|---|---|---|---|---|", *rows])


def grader(rule: Rule) -> Finding:
    """The verdict on `rule(fast, total)`: the first case that it gets wrong."""
    for story, fast, total in _cases():
        good, all_requests = sum(map(increase, fast)), sum(map(increase, total))
        returned = rule([list(samples) for samples in fast], [list(samples) for samples in total])
        if isinstance(returned, numbers.Real) and not isinstance(returned, bool):
            is_right = all_requests > 0 and math.isclose(returned, good / all_requests, abs_tol=1e-6)
        else:
            is_right = returned is None and all_requests == 0
        if not is_right:
            expected = f"{good} / {all_requests} = {good / all_requests:.4g}" if all_requests else "None"
            goals = Goal("Your share", short(returned)), Goal(f"It is {expected}", False)
            return Finding(*goals, run=_table(fast, total), note=story)
    return Finding(Goal("All shares are right", True))

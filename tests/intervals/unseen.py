"""How often the interval of a time holds the truth where most sweeps miss the values that decide it.

The truth is the formula of Pollaczek and Khinchine, or else the value in far more runs with another seed.
"""

from collections.abc import Mapping
from typing import NamedTuple

import covering
import numpy as np

STATION, COMMIT = "queueing.station", "transactions.atomic_commit"
RARE_LOSS = {"loss": 0.0001, "transaction_count": 20, "vote_no": 0, "arrival_rate": 0.1, "delay": "1ms"}


class Case(NamedTuple):
    """A column of a call. Without a `truth`, it comes from `many_reps` runs."""

    model: str
    column: str
    settings: Mapping[str, object]
    truth: float | None = None
    many_reps: int = 20_000


class Outcome(NamedTuple):
    coverage: float
    upper_limit: float  # the median, as a multiple of the truth


def queue(service: str, mean: float, scv: float, load: float, **settings: object) -> Case:
    """The mean latency of M/G/1."""
    settings |= {"arrival_rate": load / mean, "service": service}
    return Case(STATION, "latency_mean", settings, mean * (1 + load / (1 - load) * (1 + scv) / 2))


def lognormal(scv: float, load: float, **settings: object) -> Case:
    return queue(f"lognormal(mean=10ms, scv={scv})", 0.01, scv, load, **settings)


def pareto(alpha: float, load: float, **settings: object) -> Case:
    mean, scv = 0.005 * alpha / (alpha - 1), 1 / (alpha * (alpha - 2))
    return queue(f"pareto(alpha={alpha}, low=5ms)", mean, scv, load, **settings)


def bimodal(slow: float, share: float, load: float, **settings: object) -> Case:
    mean = 0.01 + share * (slow - 0.01)
    scv = share * (1 - share) * (slow - 0.01) ** 2 / mean**2
    return queue(f"bimodal(fast=10ms, slow={slow}, p={share})", mean, scv, load, **settings)


def quantile(case: Case, column: str) -> Case:
    return case._replace(column=column, truth=None)


def commit(**changes: object) -> Case:
    return Case(COMMIT, "completion_time_mean", RARE_LOSS | changes)


CASES = {
    "one message in 10 000 is lost": commit(),
    "one in 1000": commit(loss=0.001),
    "one in 10 000, with random delays": commit(delay="exponential(1ms)"),
    "one in 10 000, with a timeout of 30 s": commit(timeout=30),
    "lognormal, scv 50, 30 % load": lognormal(50, 0.3, jobs=10_000),
    "the same with 5 repetitions": lognormal(50, 0.3, jobs=10_000, reps=5),
    "the p99 with 5000 jobs": quantile(lognormal(50, 0.3, jobs=5000), "latency_p99"),
    "lognormal, scv 8, 30 % load, 1000 jobs": lognormal(8, 0.3, jobs=1000),
    "Pareto, alpha 2.5, 50 % load": pareto(2.5, 0.5, jobs=10_000),
    "one job in 100 000 takes 5 s": bimodal(5, 1e-5, 0.5, jobs=5000),
}


def measure(case: Case, seeds: range) -> Outcome:
    """Make a sweep with each of the seeds."""
    truth = case.truth
    if truth is None:
        settings = {**case.settings, "reps": case.many_reps}
        truth = float(covering.quietly(case.model, seed=seeds.stop, **settings)[case.column])
    sweeps = (covering.quietly(case.model, seed=seed, threads=1, **case.settings) for seed in seeds)
    low, high = np.transpose([sweep.ci(case.column) for sweep in sweeps])
    return Outcome(float(np.mean((low <= truth) & (truth <= high))), float(np.median(high)) / truth)


def print_table(cases: Mapping[str, Case], seeds: range) -> list[float]:
    """Print a line for each case, and return the coverages."""
    coverages = []
    for name, case in cases.items():
        coverage, upper_limit = measure(case, seeds)
        print(f"{name}: covers {coverage:.1%}; median upper limit {upper_limit:.2f} times the truth")
        coverages.append(coverage)
    return coverages

"""Does `dl.optimise` find the optimum of the full grid with a tenth of its runs?

The grid uses dl.sweep's 20 repetitions and a separate seed. Its optimum is the cheapest point whose estimates
meet the goals; several points can share that cost. Two margins show how reliable that optimum is: how far it
is inside the limits, and how far the best cheaper point is outside them. Both are in multiples of the 95 %
interval on that side. With a margin below 1, another seed could give another optimum.

As a program: `python benchmarks/cheapest.py [PROBLEM...]`. All problems take about ten minutes of one core.
"""

import sys

import numpy as np

import distlab as dl
from distlab._outputs import unanswered
from distlab._studies.optimise.confirm import intervals_of
from distlab._studies.optimise.cost import Cost
from distlab._studies.optimise.search import all_points
from distlab._studies.space import goals
from distlab._studies.space.runner import Runner
from distlab._studies.space.space import Space

REPS, GRID_SEED, SEEDS = 20, 999, range(301, 321)
PROBLEMS = {
    "graph": {
        "model": "services.graph",
        "vary": {
            "api.replicas": (1, 6), "api.workers": [4, 8, 12, 16], "db.workers": (7, 14),
            "db.timeout": ["10ms", "20ms", "50ms", "100ms", "200ms"],
        },
        "cost": "api.replicas * (4 + api.workers) + 3 * db.workers",
        "goals": ["latency_p99 < 100ms", "success_ratio > 99%"],
        "topology": "name=api, calls=db, service=exponential(10ms); "
        "name=db, service=lognormal(median=5ms, sigma=1)",
        "arrival_rate": 1000, "jobs": 2000, "timeout": "1s", "max_attempts": 3, "queue": 128,
    },
    "cache": {
        "model": "caching.tier",
        "vary": {
            "capacity": [25, 50, 100, 200, 400, 800], "ttl": ["50ms", "100ms", "200ms", "500ms", "1s", "2s"],
            "policy": ["fifo", "lru", "sieve"], "workers": (3, 10),
        },
        "cost": "capacity / 100 + 2 * workers",
        "goals": ["read_latency_p99 < 50ms", "stale_fraction < 20%"],
        "read_rate": 1000, "write_rate": 100, "keys": 1000, "zipf": 1.0, "invalidate": "none",
        "recompute": "exponential(10ms)", "duration": 3, "warmup": 1,
    },
    "kafka": {
        "model": dl.preset("kafka"),
        "vary": {
            "brokers": (2, 6), "partitions": [4, 6, 8, 12, 16, 24], "consumers": (3, 10),
            "linger": ["5ms", "10ms", "20ms", "50ms", "100ms"],
        },
        "cost": "10 * brokers + 4 * consumers + 0.5 * partitions",
        "goals": ["end_to_end_p99 < 150ms", "latency_p99 < 70ms"],
        "replication_factor": 2, "arrival_rate": 1000, "producers": 10, "request_cost": "5ms",
        "service": "exponential(4ms)", "initial_rebalance_delay": 0, "duration": 2,
    },
    "quorums": {
        "model": "replication.leaderless_quorum_kv",
        "vary": {"n": (3, 6), "r": (1, 3), "w": (1, 3), "read_repair": ["none", "async", "blocking"],
                 "read_from_all": [False, True], "write_to_all": [False, True]},
        "cost": "10 * n + r + 2 * w + 3 * read_from_all + 2 * write_to_all",
        "goals": ["stale_fraction < 1%", "latency_p99 < 50ms"],
        "delay": "lognormal(median=2ms, sigma=1)", "duration": 2,
        "nodes": 6, "read_fraction": 0.5, "ordering": "none", "processing": None, "fsync": 0,
    },
}  # fmt: skip


def margin(sweep, goal, bounds):
    """How far each point is inside a limit, as a multiple of its interval on the side of the limit."""
    value, low, high = intervals_of(sweep, goal.column, 0.95, bounds)
    with np.errstate(divide="ignore", invalid="ignore"):
        inside = (goal.limit - value) * (1 if "<" in goal.sign else -1)
        return inside / np.where(value < goal.limit, high - value, value - low)


class Grid:
    """All points of a problem. `margins` is negative where an estimate misses a goal."""

    def __init__(self, problem, reps=REPS):
        fixed = dict(problem)
        model, vary, cost, texts = (fixed.pop(name) for name in ("model", "vary", "cost", "goals"))
        space = Space(model, vary, fixed)
        self.points, parsed_goals = all_points(space), goals.parse(space, texts)
        with Runner(space, seed=GRID_SEED) as runner:
            sweep = runner.run(self.points, reps=reps)
        self.runs, self.costs = runner.runs, Cost(space, cost)(self.points)
        bounds = unanswered.find_bounds(parsed_goals)
        self.meets = np.all(
            [goals.met(goal, unanswered.values(sweep, goal.column, bounds)) for goal in parsed_goals], axis=0
        )
        self.optimum = self.costs[self.meets].min()
        self.optimal = self.meets & (self.costs == self.optimum)
        self.answers = [space.values(point) for point in self.points[self.optimal]]
        margins = [margin(sweep, goal, bounds) for goal in parsed_goals]
        self.margins = np.nan_to_num(np.min(margins, axis=0), nan=-np.inf, neginf=-np.inf, posinf=np.inf)

    def has(self, best):
        """Whether an answer is an optimum of the grid."""
        return best.found and best.values in self.answers

    def is_named(self, best):
        """Whether a result names an optimum of the grid as cheaper than its answer, but not confirmed."""
        return best.unconfirmed is not None and best.unconfirmed.values in self.answers


def search(problem, **options):
    """`dl.optimise` for a problem."""
    keywords = dict(problem)
    return dl.optimise(keywords.pop("model"), **keywords, **options)


def measure(names=PROBLEMS):
    """Print for how many seeds the search finds the optimum, and for how many random sampling would."""
    from harness import judged
    from scipy.stats import hypergeom

    for name in names:
        grid = Grid(PROBLEMS[name])
        size, optima, cheaper = len(grid.points), grid.optimal.sum(), grid.costs < grid.optimum
        print(
            f"{name}: {size} points, {grid.runs} runs; {optima} optimal at a cost of {grid.optimum:g}, "
            f"{cheaper.sum()} cheaper; margins {grid.margins[grid.optimal].max():+.1f} and "
            f"{grid.margins[cheaper].max(initial=-np.inf):+.1f}",
            flush=True,
        )
        results = [search(PROBLEMS[name], seed=seed, runs_max=grid.runs // 10) for seed in SEEDS]
        hits, runs = sum(map(grid.has, results)), [best.runs for best in results]
        other_costs = [f"{best.cost:g}" if best.found else "none" for best in results if not grid.has(best)]
        print(
            f"  dl.optimise finds one with {hits} of {len(results)} seeds "
            f"in {min(runs)} to {max(runs)} runs, "
            f"{judged(name, hits, '>= 19')}" + f"; other costs: {', '.join(other_costs)}" * bool(other_costs)
        )
        named_count = sum(grid.is_named(best) for best in results if not grid.has(best))
        print(f"  {named_count} of the others name one as cheaper but not confirmed")
        chance = hypergeom.sf(0, size, optima, size // 10)
        print(
            f"  a random tenth of the grid has one with {len(results) * chance:.1f} of {len(results)}",
            flush=True,
        )


if __name__ == "__main__":
    measure(sys.argv[1:] or PROBLEMS)

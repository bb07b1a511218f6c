"""The Pareto fronts of dl.optimise beside those of full grids: `python benchmarks/pareto.py [CASE...]`.

The search gets a tenth of the runs of the grid, which has 10 repetitions if the model is random. Its front is
scored with the grid's values for the same settings, which come from other seeds. The score is the area that
it dominates (the hypervolume, on logarithmic axes), as a share of the area for the grid's front. A setting
that misses a goal in the grid adds nothing.
"""

import itertools
import sys
import warnings
from typing import Any, NamedTuple

import harness
import numpy as np

import distlab as dl

REPS, SEEDS, SHARE = 10, 20, 0.1
MARGIN = 1.1  # the area ends at this factor beyond the worst values of the grid's front


class Case(NamedTuple):
    """A problem. `cost` must be a valid Python expression after replacing its dots by underscores."""

    model: str
    vary: dict[str, list[Any]]
    cost: str
    against: str
    goal: tuple[str, str, float]
    fixed: dict[str, Any]


CASES = {
    "exact": Case(
        "queueing.analytic",
        {"servers": [*range(4, 25)], "capacity": [*range(24, 65)], "service_rate": [*range(50, 251, 25)]},
        "servers * (1 + (service_rate / 100) ** 2) + capacity / 50", "latency_p99", ("loss", "<", 0.001),
        {"system": "mmck", "arrival_rate": 1000},
    ),
    "graph": Case(
        "services.graph",
        {"api.replicas": [*range(1, 7)], "api.workers": [4, 8, 12, 16], "db.workers": [*range(7, 15)],
         "db.timeout": [0.01, 0.02, 0.05, 0.1, 0.2]},
        "api.replicas * (4 + api.workers) + 3 * db.workers", "latency_p99", ("success_ratio", ">", 0.99),
        {"topology": "name=api, calls=db, service=exponential(10ms); "
                     "name=db, service=lognormal(median=5ms, sigma=1)", "arrival_rate": 1000, "jobs": 1000,
         "timeout": "1s", "max_attempts": 3, "queue": 128},
    ),
}  # fmt: skip


def grid(case: Case) -> dict[tuple[float, ...], tuple[float, float]]:
    """Both costs of each setting that meets the goal."""
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")  # about the settings that are overloaded
        sweep = dl.sweep(case.model, **case.vary, **case.fixed, reps=REPS, seed=10**6, progress=False)
    column, sign, limit = case.goal
    order = [sweep.dims.index(name) for name in case.vary]
    against, limited = (sweep[name].transpose(order).ravel() for name in (case.against, column))
    names = [name.replace(".", "_") for name in case.vary]
    formula = compile(case.cost.replace(".", "_"), "cost", "eval")
    return {
        point: (eval(formula, dict(zip(names, point, strict=True))), y)
        for point, y, z in zip(itertools.product(*case.vary.values()), against, limited, strict=True)
        if (z < limit if sign == "<" else z > limit) and np.isfinite(y)
    }


def front_of(values: dict[Any, tuple[float, float]]) -> list[Any]:
    """Return the keys of the Pareto front, the cheapest first."""
    front: list[Any] = []
    for key in sorted(values, key=values.__getitem__):
        if not front or values[key][1] < values[front[-1]][1]:
            front.append(key)
    return front


def area_share(points: list[Any], values: dict[Any, tuple[float, float]]) -> float:
    """The hypervolume of some settings, divided by that of the grid's front."""
    best = front_of(values)
    corner = np.log(MARGIN * np.max([values[key] for key in best], axis=0))

    def area(keys: list[Any]) -> float:
        x, y = np.minimum(np.log([values[key] for key in keys]).reshape(-1, 2), corner).T
        return float(np.diff(np.r_[x, corner[0]]) @ (corner[1] - y))

    return area(front_of({key: values[key] for key in points if key in values})) / area(best)


def searched(case: Case, seed: int) -> list[tuple[float, ...]]:
    """The settings of the front that dl.optimise finds."""
    runs = np.prod([len(values) for values in case.vary.values()])
    runs *= 1 if case.model == "queueing.analytic" else REPS
    front = dl.optimise(
        case.model, vary=case.vary, cost=case.cost, against=case.against, goals="{} {} {}".format(*case.goal),
        runs_max=int(SHARE * runs), seed=seed, threads=1, progress=False, **case.fixed,
    )  # fmt: skip
    return [tuple(point.values.values()) for point in front]


def measure(names: list[str] | None = None) -> None:
    """Print how much of each grid's front the search finds."""
    for name in names or CASES:
        values = grid(CASES[name])
        best, fronts = front_of(values), [searched(CASES[name], seed) for seed in range(1, SEEDS + 1)]
        shares = [area_share(front, values) for front in fronts]
        verdict = harness.judged(f"Pareto front, {name}", float(np.median(shares)), ">= 0.95")
        print(
            f"{name}: the grid's {len(best)} points in {sum(front == best for front in fronts)} of {SEEDS} "
            f"seeds; hypervolume: median {np.median(shares):.4f}, least {min(shares):.4f} {verdict}",
            flush=True,
        )


if __name__ == "__main__":
    measure(sys.argv[1:])

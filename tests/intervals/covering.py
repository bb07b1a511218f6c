"""How often the intervals of 20 runs hold the value of a large population of runs.

Runs are drawn from the population with replacement, so that value is the truth exactly. The bias of an
unsettled start is in both; `against_closed_form` tests that.
"""

import math
import warnings
from typing import NamedTuple

import numpy as np

import distlab as dl
from distlab._base import intervals

REPS = 20
KINDS = ("mean", "ratio", "count", "p50", "p90", "p95", "p99", "p999", "rare event", "difference")
QUANTILES = {0.5: "p50", 0.9: "p90", 0.95: "p95", 0.99: "p99", 0.999: "p999"}


class Covered(NamedTuple):
    """Of one column. `width` is the median width of its intervals, relative to the truth."""

    case: str
    column: str
    kind: str
    coverage: float
    open_share: float
    width: float


def quietly(model: dl.Model | str, **arguments) -> dl.Sweep:
    with warnings.catch_warnings():
        warnings.simplefilter("ignore", dl.DistlabWarning)
        return dl.sweep(model, progress=False, **arguments)


def simulated() -> list[str]:
    return [model.name for model in dl.models() if not model.exact and model.name != "lab.probe"]


def crashes(name: str) -> str | None:
    """A plan with about one crash in a run, for a tenth of its time; None if the model takes none."""
    model = dl.models()[name]
    if "faults" not in model.fields:
        return None
    calm = quietly(model, reps=10)
    duration = calm.params.get("duration")
    for rate in [1 / duration] if duration else 10.0 ** np.arange(-4, 3, 0.5):
        plan = f"kind=crash, target=random, rate={rate}, duration={0.1 / rate}"
        try:
            struck = quietly(model, reps=10, faults=plan)
        except ValueError:
            return None
        mains = (np.nan_to_num(one.array[one.model.columns.names[0]]) for one in (calm, struck))
        if duration or np.mean(np.not_equal(*mains)) >= 0.5:
            return plan
    return None


def drawn(population: dl.Sweep, index: np.ndarray) -> dl.Sweep:
    """A sweep with a point for each row of `index`, which has these runs of the population."""
    draws = len(index)
    return population._like(
        rows=np.repeat(population.data.rows, draws), dims=["draw"], coords={"draw": np.arange(draws)},
        keys=population.data.keys[0][index], metrics=population.data.metrics[0][index],
        fingerprints=population.data.fingerprints[0][index],
    )  # fmt: skip


def kind_of(population: dl.Sweep, name: str) -> str | None:
    """None if the column does not vary, or has no interval by its nature."""
    column = population.column(name)
    if column.choices or column.part in ("se", "max") or column.get("kind") in intervals.EXTREMES:
        return None
    values = population.array[name].ravel()
    values = values[~np.isnan(values)]
    if not np.isfinite(population.stats(name)["mean"]) or population.endless(name).any():
        return None
    if values.size < 2 or np.ptp(values) <= 1e-9 * np.abs(values).max():
        return None
    if column.q is not None:
        return QUANTILES[column.q]
    if np.unique(values, return_counts=True)[1].max() > 0.8 * values.size:
        return "rare event"
    metric = population.model.metrics[column.metric]
    return {"int": "count", "bool": "count", "ratio": "ratio"}.get(metric.type, "mean")


def judged(case: str, name: str, kind: str, found: dict, truth: float) -> Covered:
    """Draws without an interval do not count."""
    low, high = (np.ravel(found[end]) for end in ("low", "high"))
    given, slack = ~np.isnan(low) & ~np.isnan(high), 1e-9 * abs(truth)
    low, high = low[given], high[given]
    if not given.any():
        return Covered(case, name, kind, 1.0, 1.0, np.inf)
    held = (low <= truth + slack) & (truth - slack <= high)
    width = np.median(high - low) / abs(truth) if truth else np.nan
    return Covered(case, name, kind, held.mean(), np.isinf(high - low).mean(), width)


def of_columns(case: str, population: dl.Sweep, draws: int, seed: int) -> list[Covered]:
    index = np.random.default_rng(seed).integers(0, population.reps, (draws, REPS))
    sweeps = drawn(population, index)
    sweeps.mean()  # merges the columns together
    kinds = {name: kind_of(population, name) for name in population.model.columns.names}
    return [
        judged(case, name, kind, sweeps.stats(name), float(population.mean(name)))
        for name, kind in kinds.items()
        if kind
    ]


def of_differences(case: str, base: dl.Sweep, other: dl.Sweep, draws: int, seed: int) -> list[Covered]:
    """Both populations have the same seed, so their runs are pairs."""
    every = np.arange(min(base.reps, other.reps))
    index = np.random.default_rng(seed).choice(every, (draws, REPS))
    whole = dl.compare(drawn(base, every[None]), drawn(other, every[None]))
    parts = dl.compare(drawn(base, index), drawn(other, index))
    found = []
    for name in base.model.columns.names:
        if kind_of(base, name) or kind_of(other, name):
            truth = float(whole.difference(name)["mean"].item())  # failed requests count as infinitely slow
            if np.isfinite(truth) and not np.array_equal(whole._a[name], whole._b[name][0], equal_nan=True):
                found.append(judged(case, name, "difference", parts.difference(name), truth))
    return found


def of_model(name: str, runs: int, draws: int, seed: int) -> dict[str, list[Covered]]:
    """At the model's defaults and, if it takes one, with a fault; that includes the differences."""
    calm, plan = quietly(name, reps=runs, seed=seed), crashes(name)
    found = {"defaults": of_columns(name, calm, draws, seed), "a fault": []}
    if plan:
        struck = quietly(name, reps=runs, seed=seed, faults=plan)
        found["a fault"] = of_columns(name, struck, draws, seed)
        found["a fault"] += of_differences(name, calm, struck, draws // 2, seed)
    return found


# Queues that are M/M/1: the model, its settings at a load, and its service rate.
QUEUES = {
    "station": ("queueing.station", lambda load: {"arrival_rate": 100 * load}, 100),
    "shard": (
        "sharding.partitioned_store",
        lambda load: {"shards": 1, "arrival_rate": 1000 * load, "scan_fraction": 0},
        1000,
    ),
    "balancer": ("services.load_balancer", lambda load: {"offered_load": load, "balancer": "random"}, 100),
    "graph": (
        "services.graph",
        lambda load: {"arrival_rate": 100 * load, "topology": "name=db, workers=1, queue=none, timeout=none"},
        100,
    ),
}
LOADS = (0.5, 0.8, 0.9, 0.93, 0.95, 0.98, 0.99)
TAILS = {"mean": 1, "p50": math.log(2), "p99": math.log(100), "p999": math.log(1000)}


def against_closed_form(queue: str, load: float, seeds: range) -> tuple[dict[str, float], float]:
    """Of default sweeps: for each column the share that cover or warn, and the share that warn."""
    model, settings, rate = QUEUES[queue]
    held, warned = [], []
    for seed in seeds:
        with warnings.catch_warnings(record=True) as caught:
            warnings.simplefilter("always")
            sweep = dl.sweep(model, seed=seed, progress=False, **settings(load))
        ends = np.array([sweep.ci(f"latency_{part}") for part in TAILS])
        truth = np.array(list(TAILS.values())) / (rate * (1 - load))
        held.append(((ends[:, 0] <= truth) & (truth <= ends[:, 1])) | bool(caught))
        warned.append(bool(caught))
    return dict(zip(TAILS, np.mean(held, axis=0).tolist(), strict=True)), float(np.mean(warned))


def table(found: list[Covered]) -> str:
    lines = [f"{'kind':12}{'columns':>8}{'coverage':>10}{'below 85 %':>12}{'open':>7}{'width':>9}"]
    for kind in (*KINDS, "all"):
        some = [one for one in found if kind in (one.kind, "all")]
        if some:
            coverage, widths = np.array([one.coverage for one in some]), [one.width for one in some]
            lines.append(
                f"{kind:12}{len(some):8}{100 * coverage.mean():8.1f} %{(coverage < 0.85).sum():12}"
                f"{np.mean([one.open_share for one in some]):7.0%}{np.nanmedian(widths):9.1%}"
            )
    return "\n".join(lines)

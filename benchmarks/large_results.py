"""The time to print, export, save and checkpoint a large result, compared with the sweep itself.

These are wall-clock times with all cores, as a user experiences them.
"""

import functools
import tempfile
import time
import warnings
from collections.abc import Callable
from pathlib import Path

import numpy as np
from harness import compared, folder, paired, show, timed

import distlab as dl

ROUNDS = 3
ROW_SECONDS = 0.0005
CHECKPOINT_ROWS = 4000


def sweep_station(points: int, reps: int, jobs: int, checkpoint: Path | None = None) -> dl.Sweep:
    """Sweep the load of a station, which has the cheapest runs of all simulated models."""
    rates = np.linspace(10, 80, points)
    return dl.sweep(
        "queueing.station", arrival_rate=rates, jobs=jobs, reps=reps, checkpoint=checkpoint, progress=False
    )


def sweep_graph(points: int, reps: int, jobs: int, checkpoint: Path | None = None) -> dl.Sweep:
    """Sweep two services, so that each point has a topology of its own."""
    axes = {"db.workers": range(1, 21), "web.workers": range(1, points // 20 + 1)}
    topology = "name=web, calls=db; name=db"
    return dl.sweep(
        "services.graph",
        topology=topology,
        **axes,
        jobs=jobs,
        reps=reps,
        checkpoint=checkpoint,
        progress=False,
    )


SWEEPS: dict[str, Callable[[], dl.Sweep]] = {
    "100 000 stations x 2, 100 jobs": lambda: sweep_station(100_000, 2, 100),
    "20 000 stations x 2, 3000 jobs": lambda: sweep_station(20_000, 2, 3000),
    "10 stations x 10 000, 100 jobs": lambda: sweep_station(10, 10_000, 100),
    "10 000 graphs x 2, 200 jobs": lambda: sweep_graph(10_000, 2, 200),
}
USES: dict[str, Callable[[dl.Sweep], object]] = {
    "print": str,
    "HTML": lambda sweep: sweep._repr_html_(),
    "frame": lambda sweep: sweep.frame("point"),
    "save": lambda sweep: sweep.save(Path(folder().name, "sweep.npz")),
}


def measure_uses() -> None:
    """Time each use as the first one of a result."""
    for use in USES.values():
        use(sweep_station(2, 2, 100))  # this imports what it needs
    for title, run_sweep in SWEEPS.items():
        seconds: dict[str, list[float]] = {name: [] for name in ("sweep", *USES)}
        for _ in range(ROUNDS):
            start = time.perf_counter()
            sweep = run_sweep()
            seconds["sweep"].append(time.perf_counter() - start)
            for name, use in USES.items():
                sweep._cache.clear()
                seconds[name].append(timed(functools.partial(use, sweep)))
            del sweep
        for name in USES:
            show(f"{name} / sweep, {title}", compared(seconds[name], seconds["sweep"]), "<= 1", "s", 1)


def measure_checkpoint(title: str, run_sweep: Callable[..., dl.Sweep], reps: int) -> None:
    """Time a sweep with a new checkpoint and without one. Its runs take ROW_SECONDS on this machine."""
    jobs = 1000
    for _ in range(3):
        row_seconds = timed(functools.partial(run_sweep, 20, 20, jobs), time.process_time) / (20 * 20)
        jobs = round(jobs * ROW_SECONDS / row_seconds)
    run_rows = functools.partial(run_sweep, CHECKPOINT_ROWS // reps, reps, jobs)

    def time_with_checkpoint() -> float:
        with tempfile.TemporaryDirectory() as directory:
            return timed(lambda: run_rows(Path(directory, "sweep.sqlite")))

    figures = paired(time_with_checkpoint, lambda: timed(run_rows), ROUNDS)
    show(f"checkpoint / none, rows of 0.5 ms, {title}", figures, "<= 1.25", "s", 1)


def measure() -> None:
    """Print all ratios."""
    with warnings.catch_warnings():
        warnings.simplefilter("ignore", dl.DistlabWarning)  # runs this short do not settle
        measure_uses()
        measure_checkpoint("stations x 20", sweep_station, reps=20)
        measure_checkpoint("graphs x 1", sweep_graph, reps=1)

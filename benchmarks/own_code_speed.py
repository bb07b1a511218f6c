"""The user's own code under default settings, against other ways to run it: SimPy, nodes, and Numba.

The goals of the sweeps assume two idle cores. All pools are warm after the first round, which does not count.
"""

from __future__ import annotations

import random
import re
import subprocess
import sys
from collections.abc import Callable
from functools import partial
from typing import Any

import numpy as np
from harness import HERE, compared, interleaved, paired, show, timed
from own_models import Relay, number, time_per_row

import distlab as dl

ROUNDS = 5
RUNS, RUN_SECONDS = 200, 0.02
ROW_GOAL = "<= 1.3"
CALLS = f"import sys; sys.path.insert(0, {str(HERE)!r}); from node_calls import time_in_distlab"


def read_guide() -> dict[str, Any]:
    """Return the functions of the guide on your own model, as a notebook would have them."""
    text = (HERE.parent / "docs/your_model.md").read_text(encoding="utf-8")
    names: dict[str, Any] = {"__name__": "__main__", "rates": [100]}
    for block in re.findall(r"^```python\n(.*?)^```", text, re.MULTILINE | re.DOTALL):
        if "def " in block:
            exec(block, names)  # noqa: S102 - the page is ours
    return names


def simpy_sweep() -> None:
    """A default sweep of the guide's SimPy model, at a load that makes a run take about RUN_SECONDS."""
    import joblib

    api = read_guide()["api"]
    servers = 2 * RUN_SECONDS / min(timed(partial(api, 100.0, 2, 0.01)) for _ in range(ROUNDS))
    point = {"arrival_rate": 50 * servers, "servers": max(1, round(servers)), "service_time": 0.01}

    def run(seed: int) -> object:
        random.seed(seed)
        return api(**point)

    ways: list[Callable[[], object]] = [
        lambda: dl.sweep(api, reps=RUNS, progress=False, **point),
        lambda: [run(seed) for seed in range(RUNS)],
        lambda: joblib.Parallel(n_jobs=-1)(joblib.delayed(run)(seed) for seed in range(RUNS)),
    ]
    ours, loop, of_joblib = interleaved([partial(timed, way) for way in ways], ROUNDS)
    show(f"{RUNS} SimPy runs: a plain loop / a default sweep", compared(loop, ours), ">= 1.8", "s", 1)
    show(f"{RUNS} SimPy runs: a default sweep / joblib", compared(ours, of_joblib), "<= 1", "s", 1)


def small_cluster_sweep() -> None:
    """Ten short runs of a cluster. Their work is the time of the same sweep in one block, in this process."""
    cluster = dl.Cluster([Relay] * 2, hops=2000, delay="1ms", duration=3, heal_time=0)
    default, here = (partial(cluster.sweep, reps=10, executor=executor) for executor in (None, "threads"))
    figures = paired(partial(timed, default), partial(timed, here))
    show("a further small sweep of a cluster / its work", figures, "<= 2", "ms", 1e3)


def nodes_in_a_kernel() -> None:
    """The processor time of `await self.call`, in a Jupyter kernel and in a new script."""
    from jupyter_client.manager import run_kernel

    program = f"{CALLS}; print(min(time_in_distlab() for _ in range(2)))"

    def in_a_script() -> float:
        return float(subprocess.run([sys.executable, "-c", program], capture_output=True, check=True).stdout)

    with run_kernel() as kernel:

        def in_the_kernel() -> float:
            messages: list[dict[str, Any]] = []
            kernel.execute_interactive(program, output_hook=messages.append)
            return float("".join(message["content"].get("text", "") for message in messages))

        figures = paired(in_the_kernel, in_a_script, ROUNDS)
    show("nodes in a kernel / in a script", figures, "<= 1.1", "µs a call", 1e6)


def row_cost() -> None:
    """A row of a function that does almost nothing, against a loop that seeds the same three generators."""

    def swept(rows: int) -> None:
        dl.sweep(number, reps=rows, threads=1, progress=False)  # so that this process does the work

    def looped(rows: int) -> None:
        for seed in range(rows):
            random.seed(seed)
            np.random.seed(seed)
            number(random.Random(seed))

    figures = paired(partial(time_per_row, swept), partial(time_per_row, looped))
    show("a row of a sweep / of a loop that seeds", figures, ROW_GOAL, "µs", 1e6)


def numba_gain() -> None:
    """Sweeps of the guide's two versions of one queue, in this process and after compilation."""
    guide = read_guide()
    settings = {"arrival_rate": 150, "reps": 40, "executor": "threads"}
    sweeps = [partial(timed, partial(dl.sweep, guide[name], **settings)) for name in ("api", "fast_api")]
    show("the guide's queue: in SimPy / in Numba", paired(*sweeps, ROUNDS), "none", "ms", 1e3)


def measure() -> None:
    simpy_sweep()
    small_cluster_sweep()
    nodes_in_a_kernel()
    row_cost()
    numba_gain()

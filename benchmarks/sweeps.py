"""Sweeps of many short rows: their time against the model's own run in a bare loop, and their memory.

Each row has a fixed overhead of about a microsecond: see csrc/app/sweep.c. So the goal of 10 % overhead
applies only to rows of about 20 us or more, and closed forms, which take under a microsecond, have no goal. A
virtual machine may also take microseconds for each KB of memory that it has not touched lately.
"""

import ctypes
import math
import statistics
import subprocess
import sys
import time
from collections.abc import Callable
from typing import Any, NamedTuple

import numpy as np
from harness import HERE, WIDTH, built, compared, not_measured, peak_bytes, report, show

import distlab as dl

MILLION = 1_000_000


class Case(NamedTuple):
    """A sweep along one parameter. With `square`, it has as many repetitions as points, otherwise one."""

    model: str
    axis: tuple[str, float, float]
    params: dict[str, Any]
    square: bool
    rows: int  # rows in one timed round
    goal: str

    def sweep(self, rows: int, threads: int | None = None) -> dl.Sweep:
        """Run a sweep of about `rows` rows, with default options."""
        reps = math.isqrt(rows) if self.square else 1
        name, low, high = self.axis
        axis = {name: np.linspace(low, high, rows // reps)}
        return dl.sweep(self.model, **axis, **self.params, reps=reps, threads=threads)


STATION, LOADS, STORE = "queueing.station", ("arrival_rate", 50, 95), "replication.leaderless_quorum_kv"
CASES = {
    "100 jobs, points x repetitions": Case(STATION, LOADS, {"jobs": 100}, True, 90_000, "<= 1.1"),
    "100 jobs, different points": Case(STATION, LOADS, {"jobs": 100}, False, 90_000, "<= 1.1"),
    "1000 jobs, points x repetitions": Case(STATION, LOADS, {"jobs": 1000}, True, 40_000, "<= 1.1"),
    "1000 jobs, different points": Case(STATION, LOADS, {"jobs": 1000}, False, 40_000, "<= 1.1"),
    "3000 jobs, different points": Case(STATION, LOADS, {"jobs": 3000}, False, 20_000, "<= 1.1"),
    "closed forms, different points": Case("queueing.analytic", LOADS, {}, False, 200_000, "none"),
    "20 ms of a quorum store": Case(
        STORE, ("client_pace", 50, 100), {"duration": 0.02, "warmup": 0}, True, 1600, "<= 1.1"
    ),
}
IN_2_GB = [name for name, case in CASES.items() if case.rows >= 40_000]


def bare_loop() -> Callable[[dl.Sweep], float]:
    """Return a function that reruns a sweep's rows in bare_rows.c, and returns the processor seconds."""
    loop = ctypes.CDLL(str(built("bare_rows", "-shared", "-fPIC"))).bare_rows
    pointer, size = ctypes.c_void_p, ctypes.c_size_t
    loop.restype, loop.argtypes = ctypes.c_double, [ctypes.c_char_p, pointer, pointer, size, size, pointer]

    def seconds(sweep: dl.Sweep) -> float:
        model, keys, last = sweep.model, sweep.data.keys, np.zeros((), sweep.model.metrics_dtype)
        rows, name = sweep.data.rows.ctypes.data, model.name.encode()
        spent = loop(name, rows, keys.ctypes.data, keys.size, sweep.reps, last.ctypes.data)
        for metric in model.metrics:
            ours, theirs = (row[metric["name"]] for row in (sweep.data.metrics[-1, -1], last))
            if metric["type"] == "histogram":
                ours, theirs = ours["sum"], theirs["sum"]
            if ours.tobytes() != theirs.tobytes():
                raise SystemExit(f"{model.name}: the bare loop has another {metric['name']}")
        return float(spent)

    return seconds


def short_rows() -> None:
    """Processor time of the whole call on one thread, the system's included, against the bare loop's."""
    bare = bare_loop()
    for name, case in CASES.items():
        ours, theirs = [], []
        for _ in range(6):
            start = time.process_time()
            sweep = case.sweep(case.rows, threads=1)
            ours.append((time.process_time() - start) / case.rows)
            theirs.append(bare(sweep) / case.rows)
            del sweep
        show(f"sweep, {name} / bare loop", compared(ours[1:], theirs[1:]), case.goal, "ns a row", 1e9)
        more = statistics.median(a - b for a, b in zip(ours[1:], theirs[1:], strict=True))
        print(f"{'  more for each row':<{WIDTH}} {more * 1e9:7.0f} ns")


def use_a_million(name: str) -> None:
    """Print this process's peak memory in GB after a sweep of a million rows, and after analysing it."""
    sweep = CASES[name].sweep(MILLION)
    swept = peak_bytes()
    sweep.summary()
    sweep.ci(sweep.main_column)
    if "latency" in sweep.model.metrics and sweep.model.metrics["latency"]["type"] == "histogram":
        sweep.quantile("latency", 0.99)
    print(swept / 1e9, peak_bytes() / 1e9)


def million_rows() -> None:
    """Peak resident memory of a process that sweeps 1e6 rows with default options, and looks at them."""
    for name in IN_2_GB:
        title = f"memory of 1e6 rows, {name}"
        if sys.platform == "win32":
            not_measured(title, "needs the module resource")
            continue
        code = f"import sys; sys.path.insert(0, {str(HERE)!r}); import sweeps; sweeps.use_a_million({name!r})"
        process = subprocess.run([sys.executable, "-c", code], stdout=subprocess.PIPE, text=True, check=True)
        swept, used = map(float, process.stdout.split())
        report(title, [used], "<= 2", f"GB; {swept:.2f} for the sweep alone")

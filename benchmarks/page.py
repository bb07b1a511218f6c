"""The core as WebAssembly against the native one, on one thread: the same sweeps, the same numbers.

A JavaScript engine first compiles WebAssembly quickly, and later optimises the hot functions. So the first
sweep of a page is reported separately, and includes starting the core. The remaining overhead of later sweeps
is spread over all functions: the engine checks the stack at each call and loop iteration, keeps no register
across a call, and adds the memory's base to each address. -O3 does not help with that. Also, the native
recursion uses up to eight SIMD lanes, while WebAssembly has two.
"""

import contextlib
import functools
import shutil
import subprocess
from collections.abc import Iterator
from pathlib import Path

from harness import Timing, compared, not_measured, paired, show, timed

import distlab as dl
from distlab._live import parts

SCRIPT = Path(__file__).with_name("page_core.mjs")
REPS = 4
STARTS = 3
SWEEPS = {
    "station by recursion": ("queueing.station", {"arrival_rate": [50, 70, 90], "jobs": 100_000}),
    "station by events": (
        "queueing.station",
        {"arrival_rate": [50, 90], "jobs": 50_000, "discipline": "lifo"},
    ),
    "Raft": ("consensus.raft", {"loss": [0, 0.1], "duration": 10}),
    "service graph": ("services.graph", {}),
    "cache eviction": ("caching.eviction", {}),
    "transaction engine": ("transactions.engine", {"max_attempts": 10}),
}


@contextlib.contextmanager
def page(model: str, given: dict[str, object]) -> Iterator[Timing]:
    """Start the WebAssembly core in Node. Yield a function that runs the sweep and returns its seconds."""
    lines = [f"model {model}", f"reps {REPS}", "seed 1", f"get {dl.models()[model].main_column}"]
    for key, values in given.items():
        lines += [f"add {key} {value}" for value in (values if isinstance(values, list) else [values])]
    command = ["node", str(SCRIPT), str(parts.CORE), "\n".join(lines)]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as node:

        def seconds() -> float:
            print(file=node.stdin, flush=True)
            return float(node.stdout.readline())

        yield seconds


def native(model: str, given: dict[str, object]) -> float:
    """Return the seconds that the sweep takes with the native core."""
    return timed(lambda: dl.sweep(model, reps=REPS, seed=1, threads=1, progress=False, **given))


def measure():
    """Print two ratios for each sweep."""
    for title, (model, settings) in SWEEPS.items():
        name = f"{title} in a web page / native, one thread"
        if not parts.available() or shutil.which("node") is None:
            not_measured(name, "needs node and `make page-core`")
            continue
        time_native = functools.partial(native, model, settings)
        with page(model, settings) as time_page:
            show(name, paired(time_page, time_native, 11), "<= 1.5", "ms", 1e3)
        first_times, native_times = [], []
        for _ in range(STARTS):
            with page(model, settings) as time_page:
                first_times.append(time_page())
            native_times.append(time_native())
        show("  the first sweep of a page", compared(first_times, native_times), "none", "ms", 1e3)

"""The core as WebAssembly against the native one, on one thread: the same sweeps, the same numbers.

A JavaScript engine first translates WebAssembly quickly and badly, and does it again for the functions that
turn out to be hot. So the first sweep of a page has a figure of its own, which includes starting the core.

What is left in later sweeps is spread over all functions: the engine checks the stack at each call and each
turn of a loop, keeps no register across a call, and adds the base of memory to each address. -O3 changes
nothing of that. The native recursion works on eight lanes where the processor has them; a page has two.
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
    "transaction engine": ("transactions.engine", {}),
}


@contextlib.contextmanager
def page(model: str, given: dict[str, object]) -> Iterator[Timing]:
    """A fresh core in node, as a function that runs the sweep once more and gives its seconds."""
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
    """Seconds of the same sweep here."""
    return timed(lambda: dl.sweep(model, reps=REPS, seed=1, threads=1, progress=False, **given))


def measure():
    """Print two ratios for each sweep."""
    for title, (model, given) in SWEEPS.items():
        name = f"{title} in a web page / native, one thread"
        if not parts.available() or shutil.which("node") is None:
            not_measured(name, "needs node and `make page-core`")
            continue
        here = functools.partial(native, model, given)
        with page(model, given) as there:
            show(name, paired(there, here, 11), "<= 1.5", "ms", 1e3)
        first, beside = [], []
        for _ in range(STARTS):
            with page(model, given) as there:
                first.append(there())
            beside.append(here())
        show("  the first sweep of a page", compared(first, beside), "none", "ms", 1e3)

"""Eviction policies of the package libcachesim, on the requests of a run of `caching.eviction`.

The library may abort or loop when a policy does not support a size, so it runs in a process of its own, with
a limit on the processor time of each case.
"""

from __future__ import annotations

import importlib.util
import json
import math
import os
import subprocess
import sys
import tempfile
from collections.abc import Sequence

import numpy as np

from distlab._base import browser
from distlab._base.checks import need, warn
from distlab._base.files import write_bytes
from distlab._base.notices import Notice

POLICIES = {
    "slru": "SLRU",
    "arc": "ARC",
    "2q": "TwoQ",
    "w_tinylfu": "WTinyLFU",
    "lirs": "LIRS",
    "gdsf": "GDSF",
    "lhd": "LHD",
    "lecar": "LeCaR",
    "hyperbolic": "Hyperbolic",
}
RECORD = np.dtype([("time", "<u4"), ("key", "<u8"), ("size", "<u4"), ("next", "<i8")])  # "oracleGeneral"
WORKER = """
import json, signal, sys
import libcachesim as lib
paths, seconds, jobs = json.load(sys.stdin)
for name, capacity in jobs:
    if hasattr(signal, "setitimer"):
        signal.setitimer(signal.ITIMER_PROF, seconds)
    cache = getattr(lib, name)(capacity, hashpower=16)
    for path in paths:
        ratios = cache.process_trace(lib.TraceReader(path, lib.TraceType.ORACLE_GENERAL_TRACE))
    print("\\nratios", *ratios, flush=True)
"""


def require() -> None:
    """Raise an error that names the extra to install if libcachesim is missing."""
    browser.refuse("a policy of libcachesim")
    if importlib.util.find_spec("libcachesim") is None:
        need("libcachesim", "caches")


def records(keys: np.ndarray, sizes: np.ndarray | int) -> np.ndarray:
    """The requests in the library's binary format. Its clock counts requests, in thousands."""
    if np.max(sizes) >= 2**32:
        raise ValueError("the policies of libcachesim take objects below 4 GiB only")
    rows = np.zeros(len(keys), RECORD)
    rows["time"], rows["key"], rows["size"] = np.arange(len(keys)) // 1000, keys + 1, sizes
    order = np.argsort(keys, kind="stable")
    is_repeat = keys[order[1:]] == keys[order[:-1]]
    rows["next"] = -1
    rows["next"][order[:-1][is_repeat]] = order[1:][is_repeat] + 1
    return rows


def miss_ratios(requests: np.ndarray, warmup: int, jobs: Sequence[tuple[str, int]]) -> np.ndarray:
    """Simulate `requests` (from `records`) for each job, a pair of a libcachesim class and a capacity.

    Return a row (miss ratio, byte miss ratio) for each job. A job that fails gives NaN and a warning.
    """
    ratios: list[list[float]] = []
    failed = []
    with tempfile.TemporaryDirectory() as folder:
        paths = []
        for k, part in enumerate((requests[:warmup], requests[warmup:])):
            if len(part):
                paths.append(write_bytes(os.path.join(folder, f"{k}.oracleGeneral"), [part.tobytes()]))
        while len(ratios) < len(jobs):
            task = json.dumps([paths, 5 + 1e-4 * len(requests), jobs[len(ratios) :]])
            process = subprocess.run(
                [sys.executable, "-c", WORKER],
                input=task,
                capture_output=True,
                text=True,
                errors="replace",
                cwd=folder,
                check=False,
            )
            lines = (line.split() for line in process.stdout.splitlines() if line.startswith("ratios "))
            ratios += [[float(words[1]), float(words[2])] for words in lines]
            if len(ratios) < len(jobs):
                reason = process.stderr.strip().rpartition("\n")[2] or f"exit code {process.returncode}"
                failed.append("{} with capacity {} ({})".format(*jobs[len(ratios)], reason[-100:]))
                ratios.append([math.nan, math.nan])
    if failed:
        sentence = (
            f"libcachesim failed in {len(failed)} of {len(jobs)} cases, which are NaN; first: {failed[0]}"
        )
        warn(Notice("other", sentence, ("policies",)))
    return np.array(ratios)

"""The task of L09.04: one rack of a search is slow. Its evidence and each remedy are simulated."""

from __future__ import annotations

from typing import TYPE_CHECKING

import numpy as np

from distlab._engine.run import run
from distlab.lesson._finding import Finding, Goal

if TYPE_CHECKING:
    from distlab._outputs.run import Run

SHARDS, RACKS = 20, 4
MEDIAN_MAX = 50  # ms
OPTIONS = {
    "add": "Add a fifth rack, to shorten the queues",
    "remove": "Stop using rack a, and leave all calls to the other three",
    "hedge": "Hedge the slowest 5 % of the calls",
    "partial": "Show the result when 19 of the 20 shards have replied",
    "faster": "Make the code 20 % faster on all servers",
}


def _search(change: str = "") -> Run:
    """Simulate the search with a change from OPTIONS. The rate of searches stays the same."""
    racks = RACKS + (change == "add") - (change == "remove")
    time = 0.8 if change == "faster" else 1.0
    return run(
        "queueing.fanout_latency",
        fanout=SHARDS,
        wait_for=SHARDS - (change == "partial"),
        replicas=racks,
        utilisation=time / racks,
        service=f"lognormal(median={10 * time}ms, sigma=0.5)",
        slow_replicas=int(change != "remove"),
        slow_factor=10 if change == "remove" else 3,  # 10 is the default, for runs without a slow rack
        hedge_quantile=0.95 if change == "hedge" else None,
        hedge_budget=0.05 if change == "hedge" else None,
        jobs=2000,
        keep="calls",
        seed=1,
    )


def _table(search: Run) -> str:
    calls = search.tables["calls"]
    calls = calls[np.isfinite(calls["start"])]
    lines = ["| rack | calls | mean wait in the queue | mean time at work | busy |", "|---|---|---|---|---|"]
    racks = np.unique(calls["server"])
    usual = 1000 * (calls["end"] - calls["start"]).sum() / len(racks)  # ms of work of an average rack
    for rack in racks:
        rack_calls = calls[calls["server"] == rack]
        wait = 1000 * (rack_calls["start"] - rack_calls["sent"]).mean()
        work = 1000 * (rack_calls["end"] - rack_calls["start"]).mean()
        name = "abcde"[rack + (calls["server"].max() < RACKS - 1)]
        share = 100 * len(rack_calls) / len(calls)
        busy = 100 * search["busy"] * len(rack_calls) * work / usual
        lines.append(f"| {name} | {share:.0f} % | {wait:.0f} ms | {work:.0f} ms | {busy:.0f} % |")
    return "\n".join(lines)


def evidence() -> str:
    """The calls of each rack before any change, as Markdown."""
    search = _search()
    call, whole = 1000 * search["call_latency_p50"], 1000 * search["latency_p50"]
    return f"The median call takes {call:.0f} ms, and the median search {whole:.0f} ms.\n\n{_table(search)}"


def grader(change: str) -> Finding:
    """The verdict on a key of `OPTIONS`."""
    search = _search(change)
    return Finding(
        Goal("Median search", 1000 * search["latency_p50"], "ms", at_most=MEDIAN_MAX),
        Goal("p99 of a search", 1000 * search["latency_p99"], "ms"),
        run=f"The calls after your change:\n\n{_table(search)}",
    )

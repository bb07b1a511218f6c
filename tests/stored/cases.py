"""The calls behind the files in this folder: what release 401b58d ran and saved.

Each function runs its call again with the distlab that is imported, so a test can also ask whether the same
call still gives the same numbers. Calls are small on purpose; together they use every way a result is stored.
"""

from __future__ import annotations

import os
import warnings
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any

import distlab as dl

PACE = "client_pace" if "client_pace" in dl.models()["consensus.raft"].fields else "client_rate"  # to 0.5.0
Call = Callable[[], Any]
STATION = "queueing.station"


@contextmanager
def planted(bug: str) -> Iterator[None]:
    """DISTLAB_MUTANT for the time of one call."""
    os.environ["DISTLAB_MUTANT"] = bug
    try:
        yield
    finally:
        del os.environ["DISTLAB_MUTANT"]


def samples() -> Any:
    """A measured law of a few samples."""
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")  # it says that four samples are few
        return dl.empirical([0.004, 0.001, 0.002, 0.016])


def plan() -> Any:
    """A fault plan with blank cells and a choice of every kind."""
    return dl.faults(
        dl.fault("crash", node=1, at="100ms", lasts="50ms", disk="kept"),
        dl.fault("pause", node="random", at=0.2, lasts="exponential(20ms)"),
        dl.fault("degrade", node=0, peer=1, every="1s", lasts=0.05, amount=0.5),
        label="rough",
    )


def raft(**more: Any) -> Any:
    """A short run of a small cluster."""
    how = {"nodes": 3, "clients": 2, PACE: 40, "duration": 0.5, "warmup": 0.1, "heal_time": 0.2}
    return dl.run("consensus.raft", faults=plan(), seed=11, **{**how, **more})


def run_station() -> Any:
    """A mixture that holds samples, classes with laws of their own, and every output."""
    service = dl.mixture((0.75, "exponential(5ms)"), (0.25, samples()))
    classes = dl.table([{"share": 0.5}, {"share": 0.5, "service": "lognormal(median=5ms, p99=80ms)"}])
    how = {"classes": classes, "discipline": "priority", "capacity": 9, "patience": "200ms"}
    return dl.run(STATION, service=service, jobs=25, warmup_jobs=5, keep=True, seed=7, **how)


# Defaults of the release that made these results.
RPC_CRASHES = {"crash_before": 0.001, "crash_after": 0.001}
RPC_LOSSES = {"request_loss": 0.01, "reply_loss": 0.01}
DETECTOR_FAULTS = {"loss": 0.01, "pause_rate": 3e-05}


def run_rpc() -> Any:
    """A run that was told what to decide, with its trace."""
    how = {"calls": 4, "retries": 1, "request_loss": 0.3, "reply_loss": 0.3, "seed": 5} | RPC_CRASHES
    drawn = dl.run("links.rpc_ambiguity", record=True, **how)
    return dl.run("links.rpc_ambiguity", choices=drawn.choices.without(0), trace=True, **how)


RUNS: dict[str, Call] = {
    "check.linearizability": lambda: dl.run(
        "check.linearizability", ops=12, clients=3, values=None, switched_off={"window", "reads"}, keep=True
    ),
    "consensus.leader_election": lambda: dl.run(
        "consensus.leader_election", nodes=3, algorithm="ring", faults=plan(), duration=30, trace=True
    ),
    "consensus.raft": lambda: raft(keep=["history", "cluster", "servers"], record=True),
    "links.failure_detector": lambda: dl.run(
        "links.failure_detector", detector="phi", duration=20, observers=2, keep=True, seed=2**64 - 1,
        **DETECTOR_FAULTS,
    ),
    "links.partition_probe": lambda: dl.run(
        "links.partition_probe", nodes=4, zones=None, cut_links=None, trials=3, probe_loss=0.01, keep=True
    ),
    "links.rpc_ambiguity": run_rpc,
    "queueing.analytic": lambda: dl.run(
        "queueing.analytic", system="priority_preemptive", keep=True,
        classes=dl.table([{"share": 0.3, "scv_service": 2}, {"share": 0.7, "service_rate": 200}]),
    ),
    "queueing.station": run_station,
}  # fmt: skip


def sweep_station() -> Any:
    """Labelled laws, a mapped axis, series on a grid, a kept table."""
    laws = {"short": "5ms", "mixed": dl.mixture((0.5, "2ms"), (0.5, samples())), "measured": samples()}
    load = dl.axis("load_factor", [0.4, 0.8], lambda x: {"arrival_rate": 100 * x}, doc="Offered load.")
    how = {"jobs": 12, "warmup_fraction": 0, "capacity": None, "reps": 2, "seed": 3, "method": "events"}
    return dl.sweep(STATION, load, service=laws, keep={"queue_length": 4, "jobs": None}, **how)


def sweep_masked() -> Any:
    """Rows that fail are masked."""
    return dl.sweep(STATION, servers=[0, 1, 2], jobs=[10, 40], reps=2, errors="mask", budget={"steps": 60},
                    method="events", seed=4, crn=False)  # fmt: skip


def sweep_planted() -> Any:
    """A bug planted from outside of the call."""
    with planted("links.partition_probe:one_loss_is_a_cut"):
        return dl.sweep(
            "links.partition_probe", cut_links=[1, None], trials=2, nodes=4, probe_loss=0.01, reps=2
        )


def sweep_designed() -> Any:
    """Points of a design, and one part of the result."""
    points = [{"nodes": 3, "timeout": 0.05}, {"nodes": 4, "timeout": 0.1}, {"nodes": 5, "timeout": 0.2}]
    whole = dl.sweep("consensus.leader_election", design=points, failure=["crash", "cut_off"], reps=2)
    return whole.sel(failure="cut_off")


SWEEPS: dict[str, Call] = {
    "check.linearizability": lambda: dl.sweep(
        "check.linearizability", bug=["none", "real_time_ignored"], ops=12, reps=2, keep="history"
    ),
    "consensus.leader_election": sweep_designed,
    "consensus.raft": lambda: dl.sweep(
        "consensus.raft", faults={"none": None, "rough": plan()}, read_mode=["log", "lease"], reps=2,
        nodes=3, clients=2, **{PACE: 40}, duration=0.4, warmup=0.1, heal_time=0.1, keep="servers", seed=9,
    ),
    "links.failure_detector": lambda: dl.sweep(
        "links.failure_detector", detector=["fixed", "chen"], pause=["1s", "exponential(2s)"], duration=15,
        reps=2, confidence=0.9, **DETECTOR_FAULTS,
    ),
    "links.partition_probe": sweep_planted,
    "links.rpc_ambiguity": lambda: dl.sweep(
        "links.rpc_ambiguity", backoff=[None, "100ms"], crash_visible=[False, True], calls=6, retries=2,
        faults=plan(), reps=2, **RPC_CRASHES, **RPC_LOSSES,
    ),
    "queueing.analytic": lambda: dl.sweep(
        "queueing.analytic", system=["mmc", "mdc"], servers=[1, 3], keep="states"
    ),
    "queueing.station": sweep_station,
    "masked": sweep_masked,
}  # fmt: skip


# Checkpoints: the call of each, without its path; `half`: stopped after so many tasks.

GRID = {"arrival_rate": [50, 90], "jobs": 40, "method": "events", "reps": 3, "seed": 3}
CHECKPOINTS: dict[str, dict[str, Any]] = {
    "finished": {"model": STATION, "call": GRID | {"keep": {"queue_length": 4, "jobs": None}}},
    "half": {"model": STATION, "half": 2, "call": GRID | {"reps": 6, "service": "lognormal(5ms, 1)"}},
    "masked": {
        "model": STATION,
        "call": {"servers": [0, 1], "jobs": [10, 40], "reps": 2, "errors": "mask", "budget": {"steps": 60},
                 "method": "events", "crn": False},
    },
    "raft": {
        "model": "consensus.raft", "half": 1,
        "call": {"nodes": [3, 5], "clients": 2, PACE: 40, "duration": 0.4, "warmup": 0.1,
                 "heal_time": 0.1, "reps": 2, "faults": plan()},
    },
    "exact": {"model": "queueing.analytic", "call": {"servers": [1, 2, 3], "system": "mmc"}},
}  # fmt: skip


# What pickles


def pickled() -> dict[str, Any]:
    """Everything that can be pickled, by name."""
    sweep, run = sweep_station(), run_station()
    rpc = run_rpc()
    two = dl.sweep(STATION, servers=[1, 2], jobs=50, reps=4)
    return {
        "sweep": sweep, "masked": sweep_masked(), "run": run, "run_with_choices": rpc, "trace": rpc.trace,
        "choices": rpc.choices, "metrics": run.metrics, "params": run.params, "tables": run.tables,
        "distribution": dl.lognormal("5ms", p99="80ms"), "shifted": dl.exponential("5ms", shift="1ms"),
        "samples": samples(), "mixture": dl.mixture((0.9, "exponential(5ms)"), (0.1, samples())),
        "table": plan(), "axis": dl.axis("load", [1, 2], unit="1/s"),
        "comparison": dl.compare(two, over="servers"),
        "solution": dl.solve(
            "queueing.analytic", vary="arrival_rate", between=(1, 99), column="latency_mean", target=0.05
        ),
        "whatif": dl.whatif({"model": STATION, "parameters": {"jobs": 50}}, {"two": {"servers": 2}}, reps=4),
        "enumeration": dl.enumerate("links.rpc_ambiguity", calls=1),
        "estimate": dl.estimate(STATION, jobs=50, reps=2), "catalogue": dl.models(),
        "model": dl.queueing.station,
        "family": dl.queueing, "fields": dl.queueing.station.fields, "empirical": dl.empirical,
        "operation": dl.generate_history("register", ops=3)[1],
    }  # fmt: skip

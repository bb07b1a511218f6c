"""The task of L02.01: three kinds of data, and four ways to read each of them from a replicated store."""

from __future__ import annotations

import functools
from typing import NamedTuple

from distlab._engine.run import run
from distlab._engine.sweep import sweep
from distlab._inputs.network import fault, faults
from distlab._inputs.presets import preset
from distlab.lesson._finding import Finding, Goal

MODEL = preset("blocking_raft")
MODES = {
    "local": "Local read",
    "confirmed": "Confirmed by a majority",
    "lease_5": "Lease with a margin of 5 %",
    "lease_12": "Lease with a margin of 12 %",
}
SETTINGS: dict[str, dict[str, object]] = {
    "local": {"read_mode": "local"},
    "confirmed": {"read_mode": "read_index"},
    "lease_5": {"read_mode": "lease", "lease_margin": 0.05},
    "lease_12": {"read_mode": "lease", "lease_margin": 0.12},
}
STORE = {"nodes": 3, "election_timeout": 1, "heartbeat_interval": 0.1, "fsync": 0, "heal_time": 0}
# Quick elections and impatient clients leave the most time for a stale read.
HOSTILE = {
    "election_spread": 0.02,
    "delay": 0.001,
    "retry_timeout": 0.03,
    "keys": 1,
    "read_fraction": 0.8,
    "duration": 60,
    "stop_on_violation": False,
    "check_history": False,
}
SEEDS = range(1, 11)


class Data(NamedTuple):
    """A kind of data: where it is read, its latency limit, and the clock drift that reads must tolerate."""

    endpoint: str
    limit_ms: float
    drift_ppm: float | None = None  # None: reads may be stale


DATA = {
    "cart": Data("follower", 5),
    "balance": Data("leader", 250, drift_ppm=100_000),
    "permissions": Data("leader", 5, drift_ppm=50_000),
}


@functools.cache
def latency_ms(name: str, mode: str) -> float:
    """The mean time of a read in a healthy store, with 50 ms between the servers."""
    healthy = {"delay": 0.05, "client_delay": 0.0005, "clients": 1, "client_pace": 10, "read_fraction": 1}
    settings = (
        STORE | healthy | SETTINGS[mode] | {"endpoint": DATA[name].endpoint, "warmup": 10, "duration": 30}
    )
    return 1000 * float(sweep(MODEL, **settings, reps=2, seed=1, progress=False).mean("read_latency_mean"))


@functools.cache
def stale_read(name: str, mode: str) -> str:
    """The first stale read while one leader after another is cut off, in Markdown; empty if there is none."""
    data = DATA[name]
    plan = faults(fault("isolate", node="leader", every=3, lasts=1.5))
    clocks = {"drift": data.drift_ppm, "clock_spread": "worst"}
    settings = STORE | HOSTILE | SETTINGS[mode] | clocks | {"faults": plan}
    seed = next((seed for seed in SEEDS if run(MODEL, **settings, seed=seed).stale_reads), None)
    if seed is None:
        return ""
    history = run(MODEL, **settings, seed=seed, keep="history").history
    done = [op for op in history if op.outcome == "ok" and op.ret is not None]
    writes = [(op.argument, op.call, op.ret or 0) for op in done if op.f == "write"]
    acknowledged = {value: ret for value, _, ret in writes}
    for read in (op for op in done if op.f == "read" and op.result in acknowledged):
        old = acknowledged[read.result]
        if newer := [ret for _, call, ret in writes if old < call and ret < read.call]:
            return (
                f"| time | {name}, while leaders are cut off |\n"
                f"|---|---|\n| {old / 1e9:.3f} s | A write is acknowledged. |\n"
                f"| {min(newer) / 1e9:.3f} s | A later write is acknowledged. |\n"
                f"| {read.call / 1e9:.3f} s | A read begins. It returns the value of the **first** write. |"
            )
    return f"A read of the {name} missed an acknowledged write."


def grader(**modes: str) -> Finding:
    """Judge a read mode for each kind of data."""
    goals, explanations = [], []
    for name, data in DATA.items():
        mode, title = modes[name], name.capitalize()
        goals.append(Goal(f"{title}: time of a read", latency_ms(name, mode), "ms", at_most=data.limit_ms))
        if not goals[-1].ok:
            explanations.append(
                f"A read of the {name} waits for messages between the data centres, 50 ms each."
            )
        if data.drift_ppm is not None:
            goals.append(Goal(f"{title}: no read is stale", not stale_read(name, mode)))
            explanations.append(stale_read(name, mode))
    return Finding(*goals, run="\n\n".join(filter(None, explanations)))

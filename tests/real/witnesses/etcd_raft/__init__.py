"""etcd's Raft library against the preset etcd: a fault strikes three times, while clients read and write."""

from __future__ import annotations

import random
from typing import Any

import distlab as dl
from real.witnesses.witness import Faults, Figure, Settings, Witness, log_uniform

KINDS = (
    "crash",
    "pause",
    "isolate",
    "partition",
    "partial",
    "one_way",
    "flapping",
    "degrade",
    "slow_link",
    "disk_slow",
)
REPEATS = 3  # of the fault in one run
WARMUP, FIRST_FAULT = 5, 6  # in election timeouts
SAME_IN_THE_MODEL = ("fsync", "clients", "client_pace", "read_fraction", "warmup", "duration")


def draw_fault(rng: random.Random, kind: str, settings: Settings, election_timeout: float) -> dict[str, Any]:
    def draw_time(low: float, high: float) -> float:
        return log_uniform(rng, low * election_timeout, high * election_timeout)

    fault: dict[str, Any] = {"kind": kind, "lasts": draw_time(0.7, 10)}
    if kind == "partition":
        return fault | {"members": rng.choice([["leader", "follower"], [0, 1]])}

    fault["node"] = rng.choice(["leader", "leader", "follower"])
    if kind == "partial" or (kind == "one_way" and rng.random() < 0.5):
        fault["peer"] = "follower" if fault["node"] == "leader" else "leader"
    elif kind == "flapping":
        fault["amount"] = draw_time(0.3, 3)
    elif kind == "degrade":
        fault["amount"] = log_uniform(rng, 0.2, 0.9)
    elif kind == "slow_link":
        fault["amount"] = round(draw_time(0.1, 2) / settings["delay"], 1)
    elif kind == "disk_slow":
        fault["amount"] = round(draw_time(0.1, 3) / settings["fsync"], 1)
    return fault


def draw(rng: random.Random, kind: str) -> tuple[Settings, Faults]:
    election_ticks = rng.choice([5, 10, 10, 20])
    heartbeat = rng.choice([0.05, 0.1, 0.1, 0.25])
    election_timeout = election_ticks * heartbeat
    settings = {
        "members": rng.choice([5, 5, 7] if kind == "partition" else [3, 3, 3, 5, 5, 7]),
        "election_ticks": election_ticks,
        "heartbeat": heartbeat,
        "pre_vote": rng.choice([True, True, False]),
        "timeout": rng.choice([1, 2, 5]),
        "delay": log_uniform(rng, 0.0003, heartbeat / 3),
        "fsync": log_uniform(rng, 0.0005, 0.02),
        "clients": rng.randint(4, 20),
        "client_pace": log_uniform(rng, 5 / election_timeout, 20 / election_timeout),
        "read_fraction": rng.choice([0, 0.5, 0.9, 1]),
        "warmup": WARMUP * election_timeout,
    }
    fault = draw_fault(rng, kind, settings, election_timeout)
    period = fault["lasts"] + log_uniform(rng, 2 * election_timeout, 6 * election_timeout)
    times = [round(FIRST_FAULT * election_timeout + repeat * period, 3) for repeat in range(REPEATS + 1)]
    settings["duration"] = times.pop()
    return settings, [fault | {"at": time} for time in times]


def setup(settings: Settings) -> tuple[dl.Preset, dict[str, Any]]:
    heartbeat_ms = round(1000 * settings["heartbeat"])
    flags = {
        "members": settings["members"],
        "heartbeat-interval": heartbeat_ms,
        "election-timeout": heartbeat_ms * settings["election_ticks"],
        "pre-vote": settings["pre_vote"],
        "command-timeout": f"{settings['timeout']}s",
    }
    parameters = {name: settings[name] for name in SAME_IN_THE_MODEL}
    parameters["driver"] = "ideal"  # the witness's clients know of any crash at once, also of a power cut
    parameters["cold_start"] = True
    parameters["processing"] = None  # the library runs in virtual time
    network = {"delay": f"lognormal(mean={settings['delay']}, scv=0.1)", "client_delay": 0}
    return dl.preset("etcd", settings=flags), parameters | network | {"heal_time": 0, "check_history": False}


WITNESS = Witness(
    title="etcd's Raft library",
    libraries={"go.etcd.io/raft/v3": "3.6.0"},
    model="consensus.raft",
    preset="etcd",
    kinds=KINDS,
    figures={
        "failed": Figure("Share of requests that fail", 0.005, lambda runs: 1 - runs["success_ratio"]),
        "throughput": Figure("Requests that succeed per second"),
        "latency_mean": Figure("Mean latency"),
        "read_latency_mean": Figure("Mean latency of reads"),
        "leaderless": Figure("Share of the time without a leader that reaches a majority", 0.005),
        "elections": Figure("Leaders elected after the first", 0.3, lambda runs: runs["leaders"] - 1),
    },
    scenarios=120,
    reps=20,
    draw=draw,
    setup=setup,
    harness="""The library elects, replicates, commits and confirms reads (ReadIndex), in clusters of 3 to 7
    members. The network, the disks, the server's loops and the clients are the witness's own, and follow
    the source of etcd 3.6: clients leave a member that is down, send a write once, and repeat a read after an
    error. Not tried: snapshots, changes of membership, TCP's retransmissions, and gRPC's back-off between
    connections.""",
    quirks=(
        """The library sends a round of heartbeats for each request for a read index, and the model one round
        at a time. So a leader that loses most of its messages under a load of reads does a little better in
        the library.""",
        """A member of etcd refuses the oldest waiting reads when it learns of a leader, and their clients
        turn to the next member. The model keeps those that it has not yet sent to a former leader.""",
    ),
)

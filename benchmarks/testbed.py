"""The cost of a request on the test bed: against the store alone, under faults, at ten times the rate, and
in shards."""

import subprocess
import sys
import time
import warnings
from collections.abc import Mapping
from functools import partial
from pathlib import Path

from harness import compared, paired, peak_bytes, report, show, timed

import distlab as dl

BED = "lab.testbed"
ROUNDS = 5
RATE = 2000
DURATION = 10
# Settings that are the same for a store alone and on the test bed.
SHARED: dict[str, object] = {
    "processing": "50us",
    "node_bandwidth": 1.25e8,
    "fsync": "1ms",
    "fsync_bytes": 2**20,
    "delay": "lognormal(mean=0.5ms, scv=0.1)",
    "ordering": "fifo",
    "keys": 1000,
    "duration": DURATION,
    "warmup": 0,
    "check_history": True,
}
LOAD = SHARED | {"arrival_rate": RATE, "read_fraction": 0.5}
CLOSED = {"clients": 100, "client_pace": RATE, "read_fraction": 0.5}
DESIGNS = {
    "Raft": "consensus.raft",
    "Multi-Paxos": "consensus.paxos(protocol=multi)",
    "primary": "replication.leader_follower_store(ack=async)",
    "quorum store": "replication.leaderless_quorum_kv",
}
# The settings that give each store the same size and about the same load alone.
ALONE: dict[str, Mapping[str, object]] = {
    "Raft": {**CLOSED, "nodes": 3, "storage": "async", "cas_fraction": 0},
    "Multi-Paxos": {**CLOSED, "protocol": "multi", "nodes": 3, "cas_fraction": 0},
    "primary": {"followers": 2, "ack": "async", "reads": 0, "read_rate": RATE / 2, "write_rate": RATE / 2},
    "quorum store": {**CLOSED, "nodes": 3},
}
TROUBLES: dict[str, dict[str, object]] = {
    "overload": {"processing": "2ms"},
    "an outage": {"faults": "kind=crash, node=each, at=2s, lasts=5s"},
}
GROUP_SECONDS = {1: 1, 10: 1, 100: 1, 1000: 10}
# Machines that are fast enough for ten times the rate.
FAST = LOAD | {"processing": "5us", "duration": 5}


def time_request(model: str, parameters: Mapping[str, object]) -> float:
    """Processor time of a run for each of its requests."""
    start = time.process_time()
    run = dl.run(model, **parameters)
    seconds = time.process_time() - start
    return seconds / (DURATION * float(run["offered" if model == BED else "throughput"]))


def time_run(design: str, rate: float) -> float:
    """Processor time of a run on fast machines."""
    return timed(lambda: dl.run(BED, model=design, **FAST | {"arrival_rate": rate}), time.process_time)


def print_memory(design: str, rate: float) -> None:
    """Print by how many bytes a run raises the peak of this process, which must be a new one."""
    time_run(design, 1)
    before = peak_bytes()
    time_run(design, rate)
    print(peak_bytes() - before)


def measure_in_new_process(call: str) -> float:
    """The number that a function of this module prints."""
    code = f"import testbed; testbed.{call}"
    return float(subprocess.check_output([sys.executable, "-c", code], cwd=Path(__file__).parent))


def measure_memory(design: str, rate: float) -> float:
    """Bytes of a run on fast machines."""
    return measure_in_new_process(f"print_memory({design!r}, {rate})")


def run_example() -> None:
    """Four designs at four rates on a map, with a fault, five repetitions and every history checked."""
    result = dl.sweep(
        BED,
        model=DESIGNS,
        node_bandwidth=1e8,
        arrival_rate=[500, 1000, 2000, 4000],
        value_size=1000,
        links="from=virginia, to=oregon, delay=35ms; from=virginia, to=tokyo, delay=75ms; "
        "from=oregon, to=tokyo, delay=50ms; clients=virginia|tokyo",
        faults=dl.fault("isolate", node=0, at="10s"),
        duration=30,
        reps=5,
        threads=2,
    )
    if not result.data.metrics["is_linearizable"]["den"].all():
        raise RuntimeError("a history of the example was not checked")


def run_groups(shards: int) -> None:
    """Raft in this many groups, under the default load."""
    dl.run(BED, nodes=24, keys=10_000, shards=shards)


def print_group_memory(shards: int) -> None:
    """Print by how many bytes a run of groups raises the peak of this process, which must be a new one."""
    dl.run(BED, duration=0.01, warmup=0)
    before = peak_bytes()
    run_groups(shards)
    print(peak_bytes() - before)


def measure_groups() -> None:
    """Time and memory for each number of groups."""
    for shards, goal in GROUP_SECONDS.items():
        seconds = [timed(partial(run_groups, shards)) for _ in range(3)]
        report(f"Raft with shards={shards}: time", seconds, f"<= {goal}", "s")
        size = measure_in_new_process(f"print_group_memory({shards})")
        report(f"Raft with shards={shards}: memory", [size * 1e-6], "<= 1074", "MB")


def measure_design(name: str) -> None:
    """The ratios of one design."""
    design = DESIGNS[name]
    healthy = partial(time_request, BED, LOAD | {"model": design})
    alone = partial(time_request, design.partition("(")[0], {**SHARED, **ALONE[name], "heal_time": 0})
    show(f"{name}: a request on the test bed / alone", paired(healthy, alone, ROUNDS), "<= 1.3", "ns", 1e9)
    for trouble, changes in TROUBLES.items():
        troubled = partial(time_request, BED, LOAD | {"model": design} | changes)
        show(
            f"{name}: a request in {trouble} / healthy", paired(troubled, healthy, ROUNDS), "<= 3", "ns", 1e9
        )
    times = paired(partial(time_run, design, 10 * RATE), partial(time_run, design, RATE), ROUNDS)
    show(f"{name}: time at ten times the rate", times, "<= 12", "ms", 1e3)
    memory = compared([measure_memory(design, 10 * RATE)], [measure_memory(design, RATE)])
    show(f"{name}: memory at ten times the rate", memory, "<= 12", "MB", 1e-6)


def measure() -> None:
    """Five lines for each design, two for each number of groups, and the time of the example."""
    with warnings.catch_warnings(action="ignore", category=dl.DistlabWarning):
        for name in DESIGNS:
            measure_design(name)
        measure_groups()
        report("four designs at four rates, five times, on two cores", [timed(run_example)], "<= 15", "s")

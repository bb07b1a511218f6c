"""The calls behind the archives in the folder `releases`. Each release wrote its own, with Python 3.11:

    PYTHONPATH=FOLDER_OF_THE_RELEASE python release_calls.py

The member expected.json has what the release read back from each file. Calls that it refused are left out.
"""

from __future__ import annotations

import contextlib
import io
import json
import linecache
import os
import pickle
import tarfile
import tempfile
import warnings
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import cases

import distlab as dl
import make

HERE = Path(__file__).resolve().parent
STATION = "queueing.station"
GRAPH = "services.graph"
SOURCE = """
import distlab as dl

class Bucket:
    counters = ("denied",)

    def __init__(self, size=5):
        self.tokens, self.denied = size, 0

    def retry(self, attempt):
        self.tokens -= 1
        self.denied += self.tokens < 0
        return None if self.tokens < 0 or attempt > 3 else 0.01

def throw(sides=6, style="plain", *, rng):
    return {"eyes": float(rng.integers(sides)), "is_plain": style == "plain"}

class Echo(dl.Node):
    def on_echo(self, message):
        self.reply(message, "echo_ok", echo=message["echo"])

class Store(dl.Node):
    value = None

    def on_write(self, message):
        self.value = message["value"]
        self.reply(message, "write_ok")

    def on_read(self, message):
        self.reply(message, "read_ok", value=self.value)
"""
SYSTEM = {
    "api": {"calls": "cache", "service": "2ms", "workers": 8},
    "cache": {"calls": "db", "model": "caching.tier(ttl=5s)"},
    "db": {"model": "consensus.raft"},
}
SHOP = {"topology": "name=api, calls=db; name=db, workers=2, timeout=50ms", "jobs": 200}
BED = {"arrival_rate": 50, "duration": 1, "warmup": 0.5}
RANGES = {"arrival_rate": (20, 90), "service.mean": ("2ms", "9ms")}
Call = Callable[..., Any]


def define(name: str) -> Any:
    """Return a class or function of SOURCE, as if a notebook had defined it."""
    names = {"__name__": "__main__"}
    linecache.cache["<own code>"] = (len(SOURCE), None, SOURCE.splitlines(True), "<own code>")
    exec(compile(SOURCE, "<own code>", "exec"), names)  # noqa: S102
    return names[name]


def make_cluster() -> Any:
    """Return two nodes that echo."""
    return dl.Cluster([define("Echo")] * 2, workload="echo", duration=0.1, heal_time=0.1, style="plain")


def sweep_station(**more: Any) -> Any:
    """Sweep with a kept table and a series, and with an overloaded point that gives a warning."""
    how = {"arrival_rate": [50, 150], "jobs": 20, "reps": 3, "keep": {"queue_length": 4, "jobs": None}}
    return dl.sweep(STATION, **how | more)


def sweep_masked(**more: Any) -> Any:
    """Sweep with rows that fail."""
    how = {"errors": "mask", "budget": {"steps": 60}, "method": "events", "crn": False, "reps": 2}
    return dl.sweep(STATION, servers=[0, 1], jobs=[10, 40], **how | more)


def sweep_components(**more: Any) -> Any:
    """Sweep a parameter of a component."""
    how = {"topology.cache.model.ttl": [1, 5], "duration": 2, "arrival_rate": 20, "reps": 2}
    return dl.sweep(GRAPH, topology=SYSTEM, **how | more)


def sweep_designs(**more: Any) -> Any:
    """Sweep two designs on the test bed."""
    designs = {"raft": "consensus.raft(read_mode=lease)", "quorums": "replication.leaderless_quorum_kv"}
    return dl.sweep("lab.testbed", model=designs, **BED | {"reps": 2} | more)


def sweep_policy(**more: Any) -> Any:
    """Sweep an argument of a policy that has a counter."""
    how = {"retry.size": [1, 20], "error_probability": 0.3, "jobs": 100, "reps": 2, "executor": "threads"}
    return dl.sweep(GRAPH, retry=define("Bucket"), **how | more)


def sweep_function(**more: Any) -> Any:
    """Sweep a number and a text of a function."""
    how = {"sides": [6, 20], "style": ["plain", "loaded"], "reps": 2, "executor": "threads"}
    return dl.sweep(define("throw"), **how | more)


def sweep_cluster(**more: Any) -> Any:
    """Sweep a built-in parameter of a cluster."""
    return make_cluster().sweep(**{cases.PACE: [50, 80], "reps": 2, "executor": "threads"} | more)


def run_campaign() -> Any:
    """Run an experiment whose subject is a setup."""
    subject = dl.setup(GRAPH, **SHOP)
    return dl.run("lab.fault_campaign", subject=subject, fault="topology.db.error_probability=0.05")


def load_old_cluster() -> Any:
    """Load the file of an earlier release, by a path that says nothing about this machine."""
    with contextlib.chdir(HERE):
        return dl.load("clusters_0_4_0/infinity.npz")


# Each is saved, pickled, and written to a checkpoint.
SWEEPS: dict[str, Call] = {
    "station": sweep_station,
    "masked": sweep_masked,
    "components": sweep_components,
    "designs": sweep_designs,
    "policy": sweep_policy,
    "function": sweep_function,
    "cluster": sweep_cluster,
}
# Each is saved and pickled.
RESULTS: dict[str, Call] = {
    "kept": cases.run_station,
    "choices": cases.run_rpc,
    "faults": cases.raft,
    "preset": lambda: dl.run(dl.preset("etcd"), duration=2, warmup=0.5),
    "blank_cells": lambda: dl.run(GRAPH, **SHOP),
    "component": lambda: dl.run(GRAPH, topology=SYSTEM, duration=2, arrival_rate=20),
    "design": lambda: dl.run("lab.testbed", model="consensus.raft", **BED),
    "node_design": lambda: dl.run("lab.testbed", model=define("Store"), nodes=1, keys=1, **BED),
    "campaign": run_campaign,
    "counters": lambda: dl.run(GRAPH, retry=define("Bucket"), error_probability=0.3, jobs=100),
    "labelled": cases.sweep_station,
    "part": cases.sweep_designed,
    "cluster_of_0_4_0": load_old_cluster,
}


def solve(**more: Any) -> Any:
    """Find a number of servers."""
    goal = {"column": "utilisation", "target": "<= 50%"}
    return dl.solve(STATION, vary="servers", between=(1, 2), jobs=50, reps=3, **goal, **more)


def rank(**more: Any) -> Any:
    """Rank two parameters."""
    return dl.sensitivity(STATION, vary=RANGES, column="latency_mean", points=16, jobs=50, **more)


# Each is pickled, and written to a folder of checkpoints.
STUDIES: dict[str, Call] = {"solve": solve, "sensitivity": rank}


def fit() -> Any:
    """Fit a service time to three measured loads."""
    measured = {"arrival_rate": [20, 50, 80], "latency_mean": [0.0125, 0.02, 0.05]}
    return dl.fit("queueing.analytic", measured, vary={"service_rate": (85, 200)})


def optimise(**more: Any) -> Any:
    """Find the fewest servers."""
    return dl.optimise(STATION, vary={"servers": (1, 4)}, cost="servers", jobs=200, **more)


# Each is only pickled.
OTHERS: dict[str, Call] = {
    "comparison": lambda: dl.compare(dl.sweep(STATION, servers=[1, 2], jobs=50, reps=4), over="servers"),
    "compared_designs": lambda: dl.compare(sweep_designs(), over="model"),
    "inner_run": lambda: RESULTS["component"]().component("db"),
    "trace": lambda: cases.run_rpc().trace,
    "distribution": lambda: dl.lognormal("5ms", p99="80ms"),
    "mixture": lambda: dl.mixture((0.9, "exponential(5ms)"), (0.1, cases.samples())),
    "table": cases.plan,
    "setup": lambda: dl.setup(GRAPH, **SHOP),
    "whatif": lambda: dl.whatif({"model": GRAPH, "parameters": SHOP}, {"more": {"workers": 9}}, reps=4),
    "enumeration": lambda: dl.enumerate("links.rpc_ambiguity", calls=1),
    "optimum": lambda: optimise(goals="latency_mean < 20ms"),
    "front": lambda: optimise(against="latency_mean"),
    "region": lambda: dl.failure_region(dl.sample(STATION, vary=RANGES, points=64, jobs=50), "wait < 5ms"),
    "fit": fit,
    "scalability": lambda: dl.fit_scalability([1, 2, 4, 8, 16, 32], [10, 19, 34, 52, 61, 55]),
    "rare": lambda: dl.rare(STATION, arrival_rate=50, level="queue_length", reaches=8, precision=0.5),
    "search": lambda: dl.search_schedules("consensus.raft", bug="vote_not_persisted", scope={"crashes": 1}),
    "quorums": lambda: dl.quorums("a*b + c*d"),
    "miss_ratios": lambda: dl.miss_ratios([1, 2, 1, 3, 1, 2, 4, 1], capacities=[1, 2]),
    "strategy": lambda: dl.quorums("a*b + c*d").strategy(),
    "anomalies": lambda: dl.anomaly_matrix(["postgresql_repeatable_read"]),
    "schemas": lambda: dl.check_schemas([{"type": "record", "name": "A", "fields": []}] * 2),
    "kafka": lambda: dl.whatif_kafka({"acks": "1"}, variants={"safer": {"acks": "all"}}, reps=2),
    "explanation": lambda: dl.run(STATION, jobs=50).explain(),
    "product": lambda: dl.preset("etcd"),
    "estimate": lambda: dl.estimate(STATION, jobs=50, reps=2),
    "operation": lambda: dl.generate_history("register", ops=3)[1],
}


def describe(thing: Any) -> Any:
    """Return what a stored thing says, as JSON data. A recipe is left out: it lists no defaults."""
    if not isinstance(thing, dl.Run | dl.Sweep):
        return str(thing).splitlines()
    facts = make.told(thing)
    facts.pop("recipe", None)
    if hasattr(thing, "warnings"):
        facts["warnings"] = make.plain([tuple(notice) for notice in thing.data.warnings])
    return facts


def read(path: Path) -> Any:
    """Return the content of a file, as `describe` gives it."""
    if path.suffix == ".pickle":
        return describe(pickle.loads(path.read_bytes()))
    if path.suffix in (".jsonl", ".edn"):
        return make.plain([list(operation) for operation in dl.read_history(path)])
    return describe(dl.load(path))


@contextlib.contextmanager
def skipping_refused(name: str) -> Iterator[None]:
    """Go on if the release does not offer a call, and say so."""
    try:
        yield
    except (AttributeError, KeyError, TypeError, ValueError, pickle.PicklingError) as error:
        print(f"left out {name}: {error}")


def write_files() -> None:
    """Write all files below the current folder."""
    for name in ("models", "results", "checkpoints", "studies", "pickles", "histories"):
        os.mkdir(name)
    for model in dl.models():
        dl.run(model).save(f"models/{model.name}.npz")
    checkpoints = {name: f"checkpoints/{name}.sqlite" for name in SWEEPS}
    checkpoints |= {name: f"studies/{name}" for name in STUDIES}
    for name, call in (SWEEPS | RESULTS | STUDIES | OTHERS).items():
        with skipping_refused(name):
            thing = call(checkpoint=checkpoints[name]) if name in checkpoints else call()
            if name in SWEEPS | RESULTS:
                thing.save(f"results/{name}.npz")
            Path(f"pickles/{name}.pickle").write_bytes(pickle.dumps(thing))
    with contextlib.suppress(KeyboardInterrupt):
        sweep_station(checkpoint="checkpoints/half.sqlite", executor=make.Stopping(1))
    make.histories(Path("histories"))


def main() -> None:
    """Write the archive."""
    warnings.simplefilter("ignore")
    with tempfile.TemporaryDirectory() as folder, contextlib.chdir(folder):
        write_files()
        files = sorted(path for path in Path().rglob("*") if path.is_file())
        members = {path.as_posix(): path.read_bytes() for path in files}
        expected = {path.as_posix(): read(path) for path in files}
        members["expected.json"] = json.dumps(expected, default=str).encode()
    with tarfile.open(HERE / "releases" / f"{dl.__version__}.tar.xz", "w:xz") as archive:
        for name, content in members.items():
            member = tarfile.TarInfo(name)
            member.size = len(content)
            archive.addfile(member, io.BytesIO(content))


if __name__ == "__main__":
    main()

"""etcd's reads and writes against consensus.raft: how long they take, and whether they are linearizable."""

from __future__ import annotations

import itertools
import random
import time
from collections.abc import Mapping
from contextlib import suppress
from functools import partial
from typing import Any

import distlab as dl
from real.experiment import Experiment, Figure, Values, simulate
from real.lab import Lab, side_by_side
from real.systems.etcd.cluster import Cluster, b64

THINK = 0.1  # s; the mean of a uniform distribution, as in the model
PATIENCE = 0.5  # s after which a client gives up during the partition
CLIENTS, KEYS = 6, "abc"


def think() -> None:
    time.sleep(random.uniform(0, 2 * THINK))


def latency_preset(operation: str, delay: float, clients: int, **settings: Any) -> dl.Preset:
    load = {"clients": clients, "client_pace": clients / THINK, "read_fraction": int(operation == "read")}
    rig = {"delay": delay, "client_delay": 0, "fsync": 0, "processing": None}
    run = {"cold_start": True, "warmup": 10, "duration": 30, "heal_time": 0}
    return dl.preset("etcd", settings=settings, **load, **rig, **run)


def measure_latency(
    lab: Lab, operation: str, delay: float, clients: int, endpoints: str, members: int
) -> Values:
    cluster, path = Cluster(lab, members, delay=delay), "kv/range" if operation == "read" else "kv/put"
    node = (cluster.leader() + (endpoints == "follower")) % members
    end = time.monotonic() + 7

    def client() -> list[float]:
        times = []
        while time.monotonic() < end:
            think()
            began = time.monotonic()
            cluster.call(node, path, 10, key=b64("k"))
            times.append(time.monotonic() - began)
        return times[1:]  # the first request to a gateway opens a connection behind it

    return {"latency": list(itertools.chain(*side_by_side([client] * clients)))}


def latency(delay: float, clients: int, endpoints: str, members: int = 3) -> list[Mapping[str, Any]]:
    setting = {"delay": delay, "clients": clients, "endpoints": endpoints, "members": members}
    return [{"operation": operation} | setting for operation in ("read", "write")]


def reads_preset(**settings: Any) -> dl.Preset:
    return dl.preset(
        "etcd",
        settings=settings | {"command-timeout": PATIENCE},
        clients=CLIENTS,
        client_pace=CLIENTS / THINK,
        keys=len(KEYS),
        read_fraction=0.5,
        processing=None,
        faults=dl.faults(dl.fault("isolate", node="leader", at=6, lasts=4)),
        cold_start=True,
        warmup=5,
        duration=11,
        heal_time=0,
    )


def predict_reads(**settings: Any) -> Values:
    return {
        "linearizable": [
            "yes" if ok else "no" for ok in simulate(reads_preset(**settings), 30)["is_linearizable"]
        ]
    }


def one_history(lab: Lab, serializable: bool) -> str:
    cluster, path = Cluster(lab), lab.part().folder / "history.jsonl"
    end = time.monotonic() + 6

    def client(process: int) -> None:
        for value in itertools.count(process * 10_000):
            think()
            if time.monotonic() > end:
                return
            node, key = random.choice(cluster.nodes), random.choice(KEYS)
            with suppress(OSError):
                if random.random() < 0.5:
                    with recorder.operation(process, "read", key=key) as op:
                        op.ok(cluster.get(node, key, serializable, PATIENCE))
                else:
                    with recorder.operation(process, "write", key=key, value=value):
                        cluster.call(node, "kv/put", PATIENCE, key=b64(key), value=b64(value))

    def partition() -> None:
        time.sleep(1)
        cluster.isolate(cluster.leader())
        time.sleep(4)
        cluster.isolate(None)

    with dl.Recorder(path) as recorder:
        side_by_side([partition, *(partial(client, process) for process in range(CLIENTS))])
    return {True: "yes", False: "no"}[dl.check_linearizable(path, spec="register").valid]


def measure_reads(lab: Lab, consistency: str) -> Values:
    return {"linearizable": side_by_side([partial(one_history, lab, consistency == "s")] * 2)}


EXPERIMENTS = {
    "latency": Experiment(
        """Messages between members take `delay` seconds each way, those of clients none. Each client waits
        for 0.1 s on average between its writes or linearizable reads, and sends all of them to the leader or
        to one follower.""",
        "consensus.raft",
        {
            "latency": Figure(
                "Mean latency",
                "s",
                "latency_mean",
                difference="The model has no time for the relay, the JSON gateway and etcd's own work.",
            )
        },
        measure_latency,
        settings=[*latency(0.05, 1, "leader"), *latency(0.05, 8, "leader"), *latency(0.05, 1, "follower")],
        new=[*latency(0.15, 16, "leader", 5)],
        preset=latency_preset,
        reps=5,
    ),
    "reads": Experiment(
        """Six clients read and write three keys at random members, while the leader is cut off from its
        peers, but not from them, for 4 s of 6. `dl.check_linearizable` judges their history.""",
        "consensus.raft",
        {"linearizable": Figure("The history is linearizable", kind="verdict")},
        measure_reads,
        settings=[{"consistency": "s"}, {"consistency": "l"}],
        preset=reads_preset,
        predict=predict_reads,
        together=True,
    ),
}

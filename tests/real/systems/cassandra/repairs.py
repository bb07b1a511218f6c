"""Experiments on replicas that are behind: repairs by reads, hints, and what a killed process keeps."""

from __future__ import annotations

import time
from collections.abc import Sequence

import numpy as np

import distlab as dl
from real.experiment import TESTBED, Experiment, Figure, Values
from real.lab import Lab
from real.systems.cassandra import operations as ops
from real.systems.cassandra.cluster import Cluster
from real.systems.cassandra.faults import CHANCE, FAULTS
from real.systems.cassandra.load import Load, prepare, settle, shared_cluster
from real.systems.cassandra.model import (
    LEAD,
    SITES,
    fault_plan,
    on_testbed,
    simulate_operations,
    site_map,
    store,
)
from real.systems.cassandra.scenario import NODES, TIMEOUT, Network, Stream
from real.systems.cassandra.steady import PROCESSING

STORE = "replication.leaderless_quorum_kv"
MACHINES = {"delay": "20ms", "fsync": 0, "processing": None}
OLD = "The first prediction is that of distlab 0.4.0."
KEYS = 20
LOPSIDED = Network((40, 100, 20), 15)  # no other node reads from node 0
EVEN = Network((20, 20, 20), 20)
FAILING, LASTS, AFTER = 2, 40, 30  # the node; s of its fault; s for which it is watched afterwards
WRITE_RATE = 2


def measure_read_repair(lab: Lab, read_repair: str) -> Values:
    cluster = shared_cluster(lab)
    load = Load(
        cluster, prepare(lab, LOPSIDED, [Stream("QUORUM", write_level="ONE", read_repair=read_repair)])
    )
    healed = 1.5 + TIMEOUT  # by then, the other replicas drop the writes as too old
    for key in range(KEYS):
        load.send(0, "write", key, "ONE", key / KEYS, node=0)
    for key in range(KEYS):
        first = load.send(0, "read", key, "QUORUM", healed + 0.3 + key / 10, node=0)
        load.send(0, "read", key, "QUORUM", 0, node=2, after=first)
    cluster.fail("cut", 0)
    cluster.recover("cut", 0, load.begin + healed)
    (run,) = load.finish(healed + KEYS / 10 + 1)
    return {"goes_back": [ops.inverted(run).any()], "read": [ops.latency(run[KEYS::2], 0.5)]}


def read_repair_testbed(read_repair: str) -> dict[str, object]:
    """The clients of node 0 go on while it is cut off for 4 s."""
    stream = Stream("QUORUM", 30, KEYS, 0.8, write_level="ONE", coordinator=0, read_repair=read_repair)
    return on_testbed(LOPSIDED, stream, 7, faults=fault_plan("cut", 0, LEAD, 4))


def predict_read_repair(read_repair: str) -> Values:
    """After the cut, the slowest reads find a difference. A read can go back only through another node."""

    def after_the_cut(**changes: object) -> list[np.ndarray]:
        runs = simulate_operations(read_repair_testbed(read_repair) | changes, 10)
        return [run[ops.between(run, 4.3, 7) & ~run["writes"]] for run in runs]

    through_all = after_the_cut(links=site_map(LOPSIDED, SITES[:NODES]))
    return {
        "goes_back": [any(ops.inverted(reads).any() for reads in through_all)],
        "read": [np.nanmedian([ops.latency(reads, 1) for reads in after_the_cut()])],
    }


READ_REPAIR = Experiment(
    f"""Node 0 is cut off and takes {KEYS} writes at ONE. Before its hints arrive, each key is read at QUORUM
    through node 0, and then through node 2. The links of node 0 take 40 and 100 ms one way, the third 20 ms,
    and those of clients 15 ms. {OLD}""",
    TESTBED,
    {
        "goes_back": Figure("Whether a read returns an older value than an earlier one", worse="higher"),
        "read": Figure("A read that finds a difference", "s", worse="higher", difference=PROCESSING),
    },
    measure_read_repair,
    settings=({"read_repair": "BLOCKING"}, {"read_repair": "NONE"}),
    testbed=read_repair_testbed,
    predict=predict_read_repair,
)


def _write_new_keys(cluster: Cluster, tables: Sequence[str], level: str, seconds: float) -> tuple[Load, int]:
    """Plan writes through node 0, and return their load and their number."""
    load, count = Load(cluster, tables), round(seconds * WRITE_RATE)
    for key in range(count):
        load.send(0, "write", key, level, key / WRITE_RATE, node=0)
    return load, count


def measure_hints(lab: Lab, fault: str) -> Values:
    cluster, tables = shared_cluster(lab), prepare(lab, EVEN, [Stream("QUORUM")])
    load, count = _write_new_keys(cluster, tables, "QUORUM", LASTS - 4)
    cluster.fail(fault, FAILING)
    cluster.recover(fault, FAILING, load.begin + LASTS)
    returned = time.time()
    load.finish(0)
    probe = Load(cluster, tables)
    for read in range(10 * AFTER):
        probe.send(0, "read", read % count, "ONE", read / 10, node=FAILING)
    (run,) = probe.finish(AFTER)
    behind = run["start"][ops.succeeded(run) & (run["version"] == 0)]
    return {"fresh": [probe.begin + behind.max(initial=0) - returned]}


def hints_preset(fault: str) -> dl.Preset:
    load = {"keys": 200, "client_pace": 10, "read_fraction": 0, "write_until": LEAD + LASTS - 4}
    faults = fault_plan(fault, FAILING, LEAD, LASTS)
    return store(Stream("QUORUM"), **load, **MACHINES, faults=faults, duration=LEAD + LASTS + AFTER)


def predict_hints(fault: str) -> Values:
    preset, times = hints_preset(fault), []
    for seed in range(1, 11):
        table = dl.run(preset, keep="replicas", check_history=False, seed=seed).tables["replicas"]
        times.append(max(table["time"][table["divergent"] > 0].max() - LEAD - LASTS, 0))
    return {"fresh": times}


HINTS = Experiment(
    f"""One node is killed, stopped or cut off for {LASTS} s, while another coordinates writes of new keys at
    QUORUM. Then the first is asked for its own copies. All links take 20 ms one way. {OLD}""",
    STORE,
    {
        "fresh": Figure(
            "Time from its return until it has all writes",
            "s",
            difference=f"{CHANCE} In the model, several nodes have hints.",
        )
    },
    measure_hints,
    settings=[{"fault": fault} for fault in FAULTS],
    preset=hints_preset,
    predict=predict_hints,
)


def measure_kill(lab: Lab) -> Values:
    cluster, tables = shared_cluster(lab), prepare(lab, EVEN, [Stream("ALL")])
    load, count = _write_new_keys(cluster, tables, "ALL", KEYS / WRITE_RATE)
    load.finish(KEYS / WRITE_RATE - 0.2)
    cluster.fail("kill", FAILING)
    cluster.recover("kill", FAILING, 0)
    settle(lab, EVEN, [], [])  # until then, it may prefer another replica to its own copy
    probe = Load(cluster, tables)
    cluster.fail("cut", FAILING)  # so that only its own copy can answer
    for key in range(count):
        probe.send(0, "read", key, "ONE", key / count, node=FAILING)
    (run,) = probe.finish(1.1)
    cluster.recover("cut", FAILING, 0)
    if not ops.succeeded(run).all():
        raise RuntimeError("the node did not answer from its own copy")
    return {"lacking": [np.sum(run["version"] == 0)]}


def kill_preset() -> dl.Preset:
    load = {"keys": 5000, "client_pace": WRITE_RATE, "read_fraction": 0, "write_until": LEAD - 0.2}
    faults = fault_plan("kill", FAILING, LEAD, 5)
    return store(Stream("ALL"), **load, **MACHINES, faults=faults, duration=2 * LEAD, check_history=False)


KILL = Experiment(
    f"{KEYS} keys are written at ALL in ten seconds. Then one node is killed and started again. {OLD}",
    STORE,
    {"lacking": Figure("Acknowledged writes that it lacks", metric="divergent_keys")},
    measure_kill,
    preset=kill_preset,
    reps=20,
)

EXPERIMENTS = {"read_repair": READ_REPAIR, "hints": HINTS, "kill": KILL}

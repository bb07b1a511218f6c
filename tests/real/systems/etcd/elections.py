"""etcd's elections against consensus.raft: after a fault of the leader, and when a follower comes back."""

from __future__ import annotations

import itertools
import math
import random
import signal
import time
from collections.abc import Callable, Mapping
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from functools import partial
from typing import Any

import distlab as dl
from real.experiment import Experiment, Figure, Values, by_figure, simulate
from real.lab import Lab, side_by_side, wait_for
from real.systems.etcd.cluster import Cluster, b64

FAULT_AT = 20  # s; in the model, the first election is over by then
FAILOVER_SECONDS, REJOIN_SECONDS = 45, 20  # after which no further repetition begins


def repeated(
    trial: Callable[[Cluster], dict], make: Callable[[], Cluster], count: int, seconds: int
) -> Values:
    """The figures of a trial that each of `count` clusters repeats for some time."""

    def rows() -> list[dict]:
        cluster, end, found = make(), time.monotonic() + seconds, []
        while time.monotonic() < end:
            found.append(trial(cluster))
        return found

    return by_figure(list(itertools.chain(*side_by_side([rows] * count))))


def failover_preset(fault: str, **settings: Any) -> dl.Preset:
    load = {"clients": 1, "client_pace": 1, "read_fraction": 0.5}
    etcd = dl.preset("etcd", settings=settings, **load, processing=None, duration=40, cold_start=True)
    if fault == "kill":
        return etcd | {"leader_crash": FAULT_AT, "stop_at_leader": True}
    return etcd | {"faults": dl.faults(dl.fault(fault, node="leader", at=FAULT_AT)), "heal_time": 0}


def first_write(cluster: Cluster, node: int, every: float) -> float:
    """When a write first succeeds. One that goes to the old leader is lost, so they do not wait in line."""
    done: list[float] = []

    def write() -> None:
        with suppress(OSError):
            cluster.call(node, "kv/put", 0.5, key=b64("k"))
            done.append(time.time())

    pool = ThreadPoolExecutor(32)
    wait_for(lambda: bool(done) or not pool.submit(write), "write", every=every)
    pool.shutdown(wait=False)
    return min(done)


def one_failover(fault: str, timeout: float, cluster: Cluster) -> dict[str, float]:
    cluster.leader()
    time.sleep(0.3 + random.random() * timeout / 5)
    leader = cluster.leader()
    old, at = cluster.members[leader], time.time()
    if fault == "isolate":
        cluster.isolate(leader)
    else:
        old.signal(signal.SIGKILL if fault == "kill" else signal.SIGSTOP)
    time.sleep(timeout / 2)
    written = first_write(cluster, (leader + 1) % len(cluster.nodes), timeout / 15)
    elected = wait_for(lambda: cluster.logged("became leader at", at), "election")[0]
    if fault == "kill":
        old.close()
        old.start()
    old.signal(signal.SIGCONT)
    cluster.isolate(None)
    return {"downtime": elected - at, "unavailability": written - at}


def measure_failover(lab: Lab, fault: str, members: int, **flags: Any) -> Values:
    timeout = flags["election-timeout"] / 1000
    make = partial(Cluster, lab, members, flags, relays=fault == "isolate")
    return repeated(partial(one_failover, fault, timeout), make, math.ceil(timeout / 1.7), FAILOVER_SECONDS)


def failover(timeout: int, members: int = 3, fault: str = "kill", heartbeat: int = 100) -> Mapping[str, Any]:
    return {"election-timeout": timeout, "heartbeat-interval": heartbeat, "members": members, "fault": fault}


def rejoin_preset(away: float, **settings: Any) -> dl.Preset:
    cut = dl.faults(dl.fault("isolate", node="follower", at=6, lasts=away))
    run = {"cold_start": True, "warmup": 5, "duration": 14, "heal_time": 0}
    return dl.preset("etcd", settings=settings, clients=0, processing=None, faults=cut, **run)


def predict_rejoin(**setting: Any) -> Values:
    """What a run with the fault has more than the same run without it."""
    preset = rejoin_preset(**setting)
    cut, calm = simulate(preset, 150), simulate(preset, 150, faults=None)
    return {
        "elections": cut["leaders"] - calm["leaders"],
        "terms": cut["terms"] - calm["terms"],
        "leaderless": cut["leaderless"] * (preset["duration"] - preset["warmup"]),
    }


def settled_term(cluster: Cluster) -> int:
    """Members report the term of the last entry that they have applied."""
    wait_for(lambda: cluster.call(cluster.leader(), "kv/put", key=b64("k")), "write")
    cluster.leader()
    return cluster.term


def one_rejoin(away: float, cluster: Cluster) -> dict[str, float]:
    term = settled_term(cluster)
    time.sleep(0.1 + random.random() / 10)
    follower, at = (cluster.leader() + 1) % len(cluster.nodes), time.time()
    cluster.isolate(follower)
    time.sleep(away)
    healed = time.time()
    cluster.isolate(None)
    time.sleep(0.3)
    terms = settled_term(cluster) - term
    won = cluster.logged("became leader at", at)
    gap = won[-1] - cluster.logged("became follower at", healed - 0.001)[0] if won else 0
    return {"elections": len(won), "terms": terms, "leaderless": gap}


def measure_rejoin(lab: Lab, away: float, **flags: Any) -> Values:
    make = partial(Cluster, lab, 3, flags)
    return repeated(partial(one_rejoin, away), make, 2 if flags["pre-vote"] else 4, REJOIN_SECONDS)


EXPERIMENTS = {
    "failover": Experiment(
        """The leader of an idle cluster is killed, paused with SIGSTOP, or cut off from its peers. The logs
        of the others tell when one of them became leader. A client tries to write through one of them, 15
        times in each election timeout.""",
        "consensus.raft",
        {
            "downtime": Figure("Time without a leader", "s", "downtime_mean"),
            "unavailability": Figure("Time until a write succeeds", "s", "unavailability"),
        },
        measure_failover,
        settings=[failover(1000), failover(1000, 5), failover(500, 3, "pause", 50), failover(500)],
        new=[failover(2500), failover(5000), failover(3000, 5, "isolate", 250)],
        preset=failover_preset,
        reps=150,
        together=True,
    ),
    "rejoin": Experiment(
        """A follower of an idle cluster of three is cut off from its peers for `away` seconds. Without
        pre-vote it raises its term meanwhile, and deposes the leader when it is back.""",
        "consensus.raft",
        {
            "elections": Figure("Leaders elected"),
            "terms": Figure("Increase of the term"),
            "leaderless": Figure("Time without a leader", "s"),
        },
        measure_rejoin,
        settings=[
            {"pre-vote": on, "election-timeout": 500, "heartbeat-interval": 50, "away": 3}
            for on in (False, True)
        ],
        preset=rejoin_preset,
        predict=predict_rejoin,
        together=True,
    ),
}

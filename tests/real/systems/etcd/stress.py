"""What etcd's clients get while a member flaps, is slow or is lost, against consensus.raft."""

from __future__ import annotations

import itertools
import random
import time
from collections.abc import Callable, Sequence
from functools import partial
from typing import Any

import numpy as np

import distlab as dl
from real.experiment import Experiment, Figure, Values, by_figure, simulate
from real.lab import Lab, side_by_side
from real.systems.etcd.cluster import Cluster, b64

CLIENTS, THINK = 6, 0.3  # THINK is in s, the mean of a uniform distribution
WARMUP, FAULT_AT = 14, 1  # s; of the model, and from then until the first fault
FLAPS, DELAY, SLOW_SECONDS, LOST_SECONDS = 8, 0.03, 20, 14
PATHS = {"read": "kv/range", "write": "kv/put"}


def loaded(operation: str, seconds: float, plan: Sequence[dict], settings: dict[str, Any]) -> dl.Preset:
    load = {"clients": CLIENTS, "client_pace": CLIENTS / THINK, "read_fraction": int(operation == "read")}
    run = {"warmup": WARMUP, "duration": WARMUP + seconds, "heal_time": 0, "check_history": False}
    run |= {"cold_start": True, "processing": None}
    return dl.preset("etcd", settings=settings, faults=dl.faults(*plan), fsync=0, **load, **run)


def served(preset: dl.Preset, reps: int) -> Values:
    rows = simulate(preset, reps)
    return {"throughput": rows["throughput"], "failed": 1 - rows["success_ratio"]}


def requests(
    cluster: Cluster,
    nodes: Sequence[int],
    operation: str,
    seconds: float,
    timeout: float,
    harm: Callable[[], object] = lambda: None,
) -> np.ndarray:
    """The latency of each request that ended within `seconds`, or NaN if it failed."""
    end = time.monotonic() + seconds

    def client() -> list[float]:
        times: list[float] = []
        while True:
            time.sleep(random.uniform(0, 2 * THINK))
            began = time.monotonic()
            try:
                cluster.call(random.choice(nodes), PATHS[operation], timeout, key=b64("k"))
            except OSError:
                began = np.nan
            if time.monotonic() > end:
                return times
            times.append(time.monotonic() - began)

    def fault() -> None:
        time.sleep(FAULT_AT)
        harm()

    return np.array(list(itertools.chain(*side_by_side([fault, *[client] * CLIENTS])[1:])))


def outcome(times: np.ndarray, seconds: float) -> dict[str, float]:
    return {"throughput": np.isfinite(times).sum() / seconds, "failed": np.isnan(times).mean()}


def flapping_preset(down: float, up: float, **settings: Any) -> dl.Preset:
    times = WARMUP + FAULT_AT + (down + up) * np.arange(FLAPS)
    plan = [dl.fault("isolate", node=0, at=at, lasts=down) for at in times]
    return loaded("write", FAULT_AT + FLAPS * (down + up), plan, settings | {"command-timeout": "1s"})


def measure_flapping(lab: Lab, down: float, up: float, **flags: Any) -> Values:
    seconds = FAULT_AT + FLAPS * (down + up)

    def run(offset: int) -> dict[str, float]:
        cluster = Cluster(lab, 3, flags)
        member = (cluster.leader() + offset) % 3

        def flap() -> None:
            for node, lasts in [(member, down), (None, up)] * FLAPS:
                cluster.isolate(node)
                time.sleep(lasts)

        return outcome(requests(cluster, cluster.nodes, "write", seconds, 1, flap), seconds)

    return by_figure(side_by_side(partial(run, offset) for offset in range(3)))


def slow_preset(operation: str, factor: float) -> dl.Preset:
    slow = dl.fault("slow_link", node="follower", at=WARMUP - 1, amount=factor)
    return loaded(operation, SLOW_SECONDS, [slow], {}) | {"delay": DELAY, "client_delay": 0}


def measure_slow(lab: Lab, operation: str, factor: float) -> Values:
    """A member sends on the streams that its peers have opened to it, and so through its own relay."""

    def run() -> dict[str, float]:
        cluster = Cluster(lab, delay=DELAY)
        cluster.relays[(cluster.leader() + 1) % 3].delay = factor * DELAY
        times = requests(cluster, cluster.nodes, operation, SLOW_SECONDS, 5)
        return {"latency": np.nanmean(times), "p95": np.nanquantile(times, 0.95)}

    return by_figure(side_by_side([run] * 2))


def lost_preset(operation: str) -> dl.Preset:
    crash = dl.fault("crash", node="leader", at=WARMUP + FAULT_AT, disk="cached")
    return loaded(operation, LOST_SECONDS, [crash], {"endpoints": "follower", "command-timeout": "10s"})


def measure_lost(lab: Lab, operation: str) -> Values:
    def run() -> dict[str, float]:
        with lab.part() as own:
            cluster = Cluster(own, relays=False)
            leader = cluster.leader()
            others, kill = [i for i in cluster.nodes if i != leader], cluster.members[leader].close
            return outcome(requests(cluster, others, operation, LOST_SECONDS, 10, kill), LOST_SECONDS)

    return by_figure([row for _ in range(3) for row in side_by_side([run] * 3)])


LOAD = f"{CLIENTS} clients wait for {THINK} s on average between their requests, and send each once."
STALLS = {
    "difference": "A bug that etcd fixed in 3.4.20 loses a request for a read index in an election, and "
    "reads then stall for 7 s. The model asks again, as later versions do. Its clients also repeat a "
    "read after a change of leader, as etcd's library does; those of this experiment do not.",
    "warning": "can lose a request for a read index",
}
SERVED = {
    "throughput": Figure("Requests that succeed", "1/s", worse="lower", **STALLS),
    "failed": Figure("Share of requests that fail", worse="higher", **STALLS),
}
EXPERIMENTS = {
    "flapping": Experiment(
        f"""One member of three is cut off from its peers {FLAPS} times, for `down` seconds with `up` seconds
        between. {LOAD} They write at random members and give up after 1 s.""",
        "consensus.raft",
        SERVED,
        measure_flapping,
        settings=(),
        new=[{"pre-vote": on, "down": 2.5, "up": 3} for on in (False, True)],
        preset=flapping_preset,
        predict=lambda **setting: served(flapping_preset(**setting), 20),
        together=True,
        stress="repeated faults",
        asked="https://github.com/etcd-io/etcd/issues/13665",
    ),
    "slow_follower": Experiment(
        f"""Messages between three members take {DELAY} s, and those from one follower `factor` times as long.
        {LOAD} They ask random members.""",
        "consensus.raft",
        {
            "latency": Figure("Mean latency", "s", "latency_mean", worse="higher"),
            "p95": Figure("95th percentile of latency", "s", "latency_p95", worse="higher"),
        },
        measure_slow,
        settings=(),
        new=[{"operation": operation, "factor": 12} for operation in PATHS],
        preset=slow_preset,
        reps=20,
        together=True,
        stress="partial failure",
        asked="https://github.com/etcd-io/etcd/issues/14501",
    ),
    "lost_requests": Experiment(
        f"""{LOAD} They ask the two followers and wait for up to 10 s. The leader is killed after
        {FAULT_AT} s of {LOST_SECONDS}, so the requests that are forwarded to it are lost.""",
        "consensus.raft",
        SERVED,
        measure_lost,
        settings=(),
        new=[{"operation": operation} for operation in PATHS],
        preset=lost_preset,
        predict=lambda **setting: served(lost_preset(**setting), 30),
        together=True,
        stress="recovery",
        asked="https://github.com/milvus-io/milvus/issues/36393",
    ),
}

"""Locks on ZooKeeper while the network of their clients fails again and again, and after an outage."""

from __future__ import annotations

import random
import time
from collections.abc import Callable
from typing import Any

import numpy as np

import distlab as dl
from real.experiment import Experiment, Figure, Values, simulate
from real.lab import HOST, Lab, listens, wait_for
from real.relay import Relay
from real.systems.zookeeper.ensemble import LOOPBACK, MODEL, Ensemble, clients, reported

CONTENDERS, HOLD, TIMEOUT = 3, 1, 6000  # of each lock; s; ms
SERVERS = {"tickTime": 1000, "maxSessionTimeout": TIMEOUT}
WARMUP = 8  # s; of the model
GLITCH_SECONDS, GLITCH_LOCKS = 50, 30
BEFORE, AFTER, OUTAGE_LOCKS = 2, 13, 10  # s before and after the outage


def turns(seconds: float, **changes: Any) -> dl.Preset:
    lock = {"recipe": "lock", "clients": CONTENDERS, "hold": HOLD, "rounds": None}
    run = {"warmup": WARMUP, "duration": WARMUP + seconds}
    settings = SERVERS | {"sessionTimeout": TIMEOUT}
    return dl.preset("zookeeper", settings=settings, **lock, **run, **LOOPBACK, **changes)


def take_turns(lab: Lab, servers: str, locks: int) -> Callable[[str], list[list[float]]]:
    """Start the clients. The result gives for each lock what they have reported under a name so far."""
    driver = lab.start("clients", *clients(lab), "turns", servers, TIMEOUT, CONTENDERS, HOLD * 1000, locks)

    def so_far(name: str) -> list[list[float]]:
        if driver.child.poll() is not None:
            raise RuntimeError(driver.log.read_text())
        return list(reported([driver.log.read_text()], *(f"{name}{k}" for k in range(locks))).values())

    wait_for(lambda: all(so_far("handoff")), "turn at each lock", every=0.2)
    return so_far


def glitch_preset(lasts: float, every: float) -> dl.Preset:
    return turns(GLITCH_SECONDS, client_partition=lasts, client_partition_rate=1 / every)


def predict_glitches(**setting: Any) -> Values:
    rows = simulate(glitch_preset(**setting), 100)
    return {
        "expired": [rows["false_expiries"].sum() / rows["client_partitions"].sum()],
        "turns": rows["acquired"] / GLITCH_SECONDS,
    }


def measure_glitches(lab: Lab, lasts: float, every: float) -> Values:
    relays = [Relay(lab, port) for port in Ensemble(lab, 3, SERVERS).ports]
    so_far = take_turns(lab, ",".join(f"{HOST}:{relay.port}" for relay in relays), GLITCH_LOCKS)
    gaps = np.random.default_rng().exponential(every, (GLITCH_LOCKS * CONTENDERS, 30))
    ends = time.monotonic() + np.cumsum(gaps + lasts, axis=1)

    def is_cut_off(greeting: bytes) -> bool:
        """The timeout in a request to connect tells the client; see `turns` in Clients.java."""
        client, now = int.from_bytes(greeting[16:20]) - TIMEOUT, time.monotonic()
        return 0 <= client < len(ends) and any(0 < end - now < lasts for end in ends[client].tolist())

    def count(name: str) -> np.ndarray:
        return np.array([len(values) for values in so_far(name)])

    for relay in relays:
        relay.blocked = is_cut_off
    time.sleep(lasts)  # as in the model, the glitches have begun before the turns are counted
    before = count("handoff")
    time.sleep(GLITCH_SECONDS)
    taken, glitches = count("handoff") - before, (ends < time.monotonic()).sum()
    time.sleep(0.5)  # a client learns of an expiry only when it has connected again
    return {"expired": count("expired") * GLITCH_LOCKS / glitches, "turns": taken / GLITCH_SECONDS}


def outage_preset(killed: int, down: float, phase: float = 0) -> dl.Preset:
    plan = [dl.fault("crash", node=i, at=WARMUP + BEFORE + phase, lasts=down) for i in range(killed)]
    return turns(BEFORE + phase + down + AFTER, faults=dl.faults(*plan))


def predict_outage(killed: int, down: float) -> Values:
    rows = np.concatenate([simulate(outage_preset(killed, down, HOLD * k / 6), 8) for k in range(6)])
    return {"idle": rows["handoff_max"] - down, "expired": rows["false_expiries"] / CONTENDERS}


def measure_outage(lab: Lab, killed: int, down: float) -> Values:
    """The outage lasts until the ports of a majority are open. The rest of their start counts as idle."""
    ensemble = Ensemble(lab, 3, SERVERS)
    so_far, victims = take_turns(lab, ensemble.addresses(), OUTAGE_LOCKS), random.sample(range(3), killed)
    time.sleep(BEFORE)
    began = time.monotonic()
    for i in victims:
        ensemble.servers[i].close()
    time.sleep(down)
    for i in victims:
        ensemble.servers[i].start()
    wait_for(lambda: sum(map(listens, ensemble.ports)) >= 2, "majority", every=0.05)
    outage = time.monotonic() - began
    time.sleep(AFTER)
    wait_for(lambda: min(map(max, so_far("handoff"))) > down / 2, "turn at each lock", every=0.2)
    return {
        "idle": [max(gaps) - outage for gaps in so_far("handoff")],
        "expired": [len(sessions) / CONTENDERS for sessions in so_far("expired")],
    }


TURNS = f"""{CONTENDERS} Java clients take turns at each lock, and hold it for {HOLD} s. Their sessions last
{TIMEOUT // 1000} s at a tick of 1 s, and they replace one that has expired."""
EXPERIMENTS = {
    "glitches": Experiment(
        f"""{TURNS} Each client is cut off from all three servers for `lasts` seconds, again and again, with
        `every` seconds between on average.""",
        MODEL,
        {
            "expired": Figure("Sessions lost for each glitch", worse="higher"),
            "turns": Figure("Turns at a lock", "1/s", worse="lower"),
        },
        measure_glitches,
        settings=(),
        new=({"lasts": 5.5, "every": 12},),
        preset=glitch_preset,
        predict=predict_glitches,
        stress="repeated faults",
        asked="https://mail-archive.com/dev@zookeeper.apache.org/msg76533.html",
    ),
    "outage": Experiment(
        f"{TURNS} Of three servers, `killed` are killed, and started again after `down` seconds.",
        MODEL,
        {
            "idle": Figure(
                "Time without a holder, beyond the length of the outage",
                "s",
                difference="A server opens its port before it has started, and synchronizes after the "
                "election. Both times depend on the machine, and the model was given neither.",
                worse="higher",
                warning="unless you set sync_time",
            ),
            "expired": Figure("Sessions lost for each client", worse="higher"),
        },
        measure_outage,
        settings=(),
        new=[{"killed": killed, "down": 12} for killed in (2, 3)],
        preset=outage_preset,
        predict=predict_outage,
        stress="recovery",
        asked="https://github.com/apache/zookeeper/pull/2058",
    ),
}

"""A deployment of consumers, their return to a backlog, and a broker with slow links."""

from __future__ import annotations

import time
import uuid
from collections.abc import Callable, Sequence
from functools import partial
from statistics import fmean
from typing import Any

import numpy as np

import distlab as dl
from real.experiment import Experiment, Figure, Setting, Values, by_figure, simulate
from real.lab import Lab, side_by_side
from real.systems.kafka.cluster import MODEL, Driver, cluster_of, words
from real.systems.kafka.groups import client_settings, handover, prepare, settle

GROUPS, PARTITIONS, HEARTBEAT = 8, 6, 3
TOPIC = {"partitions": PARTITIONS, "replication.factor": 1}
# Parameters of the model, which the real groups follow too.
ROLL = {"consumers": 3, "arrival_rate": 8, "service": 0.01, "duration": 32}
ROLL |= {"group_change": "rolling_restart", "change_at": 2, "consumer_restart": 4, "roll_interval": 8}
OUTAGE = {"consumers": 2, "arrival_rate": 10, "service": 0.1, "duration": 45}
OUTAGE |= {"group_change": "outage", "change_at": 2, "consumer_restart": 12}
RATE, SECONDS, WINDOWS = 40, 20, 4  # of the slow broker
USUAL_DELAY = 0.0005  # s


def group_preset(run: Setting, **setting: Any) -> dl.Preset:
    return dl.preset("kafka", settings=TOPIC | client_settings(setting), heal_time=0, **run)


def restart_all(driver: Driver, run: Setting, settings: Setting, k: int) -> dict[str, float]:
    """One group with its own topic. The groups begin at evenly spread phases of their heartbeats."""
    topic = f"t{uuid.uuid4().hex[:8]}"
    old, new = ([f"{topic}-{age}{m}" for m in range(run["consumers"])] for age in ("old", "new"))
    own = {"group.id": topic, "client.id": "member", "work.ms": round(1000 * run["service"])}
    common = f"{topic} {words(own | settings)}"
    driver.do(f"topic {topic} {PARTITIONS} 1 1")
    time.sleep(2)  # the brokers create the logs
    driver.do(f"connect {topic}")
    driver.send(*(f"consume {member} {common}" for member in old))
    settle(driver, old, PARTITIONS)
    time.sleep(1 + HEARTBEAT * k / GROUPS)
    began = time.time()
    end = began + run["duration"]
    driver.send(f"produce {topic} {run['duration']} {run['arrival_rate']}")

    def restart(m: int) -> None:
        time.sleep(run["change_at"] + m * run.get("roll_interval", 0))
        driver.send(f"close {old[m]}")
        driver.finish(f"consume {old[m]}")
        time.sleep(run["consumer_restart"])
        driver.send(f"consume {new[m]} {common}")

    side_by_side(partial(restart, m) for m in range(len(old)))
    time.sleep(max(0, end - time.time()))
    found = handover(driver, old + new, began, PARTITIONS) if "roll_interval" in run else {}
    driver.send(*(f"close {member}" for member in new))
    return found | processed(driver, old + new, end)


def processed(driver: Driver, members: Sequence[str], end: float) -> dict[str, float]:
    effects = sorted(event for member in members for event in driver.events["got", member] if event[0] < end)
    first = {number: at - float(created) for at, (number, created) in reversed(effects)}
    return {
        "end_to_end_mean": fmean(first.values()),
        "end_to_end_max": max(first.values()),
        "consumed": len(first),
        "reprocessed": len(effects) - len(first),
    }


def group_experiment(
    text: str, run: Setting, chosen: Callable[[Setting], Sequence[str]], new: Sequence[Setting], **more: Any
) -> Experiment:
    def predict(**setting: Any) -> Values:
        rows = simulate(group_preset(run, **setting), 100)
        return {name: rows[name] for name in chosen(setting)}

    def measure(lab: Lab, **setting: Any) -> Values:
        one = partial(restart_all, cluster_of(lab).driver, run, client_settings(setting))
        lab.shared("groups", prepare)
        rows = by_figure(side_by_side(partial(one, k) for k in range(GROUPS)))
        return {name: rows[name] for name in chosen(setting)}

    figures = {name: FIGURES[name] for setting in new for name in chosen(setting)}
    return Experiment(
        text, MODEL, figures, measure, (), new, partial(group_preset, run), predict, together=True, **more
    )


def after_outage(setting: Setting) -> Sequence[str]:
    in_time = setting["max.poll.records"] * OUTAGE["service"] < setting["max.poll.interval.ms"] / 1000
    return ("end_to_end_mean", "end_to_end_max") if in_time else ("consumed", "reprocessed")


def slow_preset(partitions: int, delay: float) -> dl.Preset:
    settings = {"partitions": partitions, "replication.factor": 3, "min.insync.replicas": 2}
    slow = f"kind=slow, node=0, time=0, duration={SECONDS}, amount={delay / USUAL_DELAY:g}"
    run = {"arrival_rate": RATE, "duration": SECONDS, "consumers": 0, "faults": slow}
    return dl.preset("kafka", settings=settings, delay=0, replica_delay=USUAL_DELAY, **run)


def slow_broker(lab: Lab, partitions: int, delay: float) -> Values:
    """Only one topic is written, because topics share the fetches of followers."""
    cluster, topic = cluster_of(lab), f"t{uuid.uuid4().hex[:8]}"
    driver = cluster.driver
    driver.do(f"topic {topic} {partitions} 2")
    time.sleep(3)  # the brokers create the logs and begin to fetch
    driver.do(f"connect {topic}")
    with cluster.lock:
        lab.callback(cluster.heal)
        cluster.delay = lambda sender, receiver: delay if 0 in (sender, receiver) else 0
        driver.do(f"produce {topic} {SECONDS} {RATE}")
    windows = np.array_split([float(wait) for _, (_, wait) in driver.events["acked", topic]], WINDOWS)
    return by_figure([{"latency_mean": w.mean(), "latency_p99": np.quantile(w, 0.99)} for w in windows])


figure = partial(Figure, worse="higher")
FIGURES = {
    one.metric: one
    for one in (
        figure("Mean time that a partition has no consumer", "s", "pause_time"),
        figure("Mean time until a record is processed", "s", "end_to_end_mean"),
        figure("Longest time until a record is processed", "s", "end_to_end_max"),
        figure("Different records that are processed", None, "consumed", worse="lower"),
        figure("Records that are processed again", None, "reprocessed"),
        figure("Mean wait for an acknowledgement", "s", "latency_mean"),
        figure("p99 of the wait for an acknowledgement", "s", "latency_p99"),
    )
}
EXPERIMENTS = {  # the shortest times come last, when the JVMs are warm
    "backlog": group_experiment(
        """Six partitions get 10 records a second for 45 s. Two consumers need 0.1 s for a record. Both
        close, and return after 12 s to a backlog that takes longer than max.poll.interval.ms.""",
        OUTAGE,
        after_outage,
        [{"max.poll.interval.ms": 4000, "max.poll.records": records} for records in (500, 10)],
        stress="recovery",
        asked="https://dev.to/fathma/dealing-with-long-running-kafka-consumers-and-message-backlogs-522h",
    ),
    "slow_broker": Experiment(
        f"""A producer writes {RATE} records a second with acks=all. One of three brokers stays in sync, but
        its messages to and from the other nodes take `delay` seconds. The repetitions are {WINDOWS} parts of
        {SECONDS} s.""",
        MODEL,
        {name: FIGURES[name] for name in ("latency_mean", "latency_p99")},
        slow_broker,
        settings=(),
        new=[{"partitions": 3, "delay": 0.05}, {"partitions": 12, "delay": 0.1}],
        preset=slow_preset,
        reps=10,
        stress="partial failure",
        asked="https://github.com/linkedin/kafka/pull/475",
    ),
    "rolling_restart": group_experiment(
        """Three consumers read 8 records a second from six partitions for 32 s. Every 8 s one of them
        closes, and its replacement starts 4 s later.""",
        ROLL,
        lambda _: ("pause_time", "end_to_end_mean", "end_to_end_max"),
        [{"assignor": "RangeAssignor"}, {"assignor": "CooperativeStickyAssignor"}],
        stress="repeated faults",
        asked="https://github.com/Altinity/clickhouse-operator/issues/1642",
    ),
}

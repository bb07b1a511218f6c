"""Does the failover after a broker's crash take longer with more partitions?"""

from __future__ import annotations

import time
import uuid
from statistics import fmean

import distlab as dl
from real.experiment import Experiment, Figure, Values, by_figure
from real.lab import Lab
from real.systems.kafka.cluster import MODEL, Cluster, start, words

KILLS, RATE = 3, 200
KILL_AT, DURATION = 2, 9  # s
# Frequent heartbeats and retries, so that their phases do not hide the time of the failover.
SESSION = {"broker.session.timeout.ms": 3000}
HEARTBEAT = {"broker.heartbeat.interval.ms": 200}
PRODUCER = {"retry.backoff.ms": 100, "retry.backoff.max.ms": 100}
OFFSET = (
    "The model's time per partition was fitted to the rise from 12 to 1200 partitions. With this short "
    "session, Kafka takes another 1.3 s at every size, for which the cause is not known."
)


def preset(partitions: int) -> dl.Preset:
    topic = {"partitions": partitions, "replication.factor": 3, "min.insync.replicas": 2}
    crash = f"kind=crash, node=0, time={KILL_AT}, duration=60, disk=cached"
    run = {"arrival_rate": RATE, "duration": DURATION, "consumers": 0, "faults": crash}
    return dl.preset("kafka", settings=topic | SESSION | PRODUCER, **run)


def revive(cluster: Cluster) -> None:
    if cluster.nodes[0].child.poll() is not None:
        cluster.nodes[0].start()
        cluster.driver.do("ready cluster")


def kill_once(cluster: Cluster, topic: str) -> dict[str, float]:
    """Broker 0 leads a third of the partitions when it is killed. It stays down until the next kill."""
    driver = cluster.driver
    revive(cluster)
    driver.do(f"synced {topic}")
    driver.do(f"prefer {topic}")
    driver.do(f"connect {topic} {words(PRODUCER)}")
    driver.do(f"touch {topic}")
    produce = f"produce {topic} {DURATION} {RATE}"
    driver.send(produce)
    time.sleep(KILL_AT)
    cluster.nodes[0].close()
    driver.finish(produce)
    if failed := driver.events["failed", topic]:
        raise RuntimeError(f"{len(failed)} writes failed")
    waits = [float(wait) for _, (_, wait) in driver.events.pop(("acked", topic))]
    return {"latency_max": max(waits), "latency_mean": fmean(waits)}


def measure(lab: Lab, partitions: int) -> Values:
    cluster = lab.shared("failover", lambda own: start(own, SESSION | HEARTBEAT, relayed=False))
    topic = f"t{uuid.uuid4().hex[:8]}"
    revive(cluster)
    cluster.driver.do(f"topic {topic} {partitions} 2")
    rows = [kill_once(cluster, topic) for _ in range(KILLS)]
    cluster.driver.do(f"delete {topic}")
    return by_figure(rows)


EXPERIMENT = Experiment(
    f"""A producer writes {RATE} records a second for {DURATION} s to a topic on three brokers. After
    {KILL_AT} s one broker is killed, which leads a third of the `partitions`. Its session lasts 3 s, and the
    producer retries every 0.1 s. The repetitions are {KILLS} kills.""",
    MODEL,
    {
        "latency_max": Figure("Longest wait for an acknowledgement", "s", "latency_max", difference=OFFSET),
        "latency_mean": Figure("Mean wait for an acknowledgement", "s", "latency_mean", difference=OFFSET),
    },
    measure,
    settings=(),
    new=[{"partitions": count} for count in (12, 400, 1200)],
    preset=preset,
    reps=5,
)

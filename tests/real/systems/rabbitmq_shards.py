"""Quorum queues on three nodes of RabbitMQ with delayed disks, against shards of Raft on the test bed."""

from __future__ import annotations

import itertools
import math
import random
import time
import uuid
from functools import partial
from typing import TYPE_CHECKING, Any

import numpy as np

import distlab as dl
from real.experiment import System
from real.lab import HOST, Lab, Process
from real.slow_disks import shards
from real.slow_disks.devices import SlowDisk
from real.slow_disks.scenario import KEYS, TIMEOUT, WARMUP
from real.slow_disks.shards import MACHINES, SHARDED_REQUEST, Sharded
from real.systems.rabbitmq import Brokers

if TYPE_CHECKING:
    import pika

TEXT = """Each shard is a quorum queue on three nodes, each of which has a delayed disk. A write is a message
of 100 bytes, which succeeds with its publisher confirm; nothing is consumed. The publisher uses the last
node. Another `machine` may have a slower disk, or be killed. The design is Raft with `storage="async"`, and
with parameters from the source of Ra, RabbitMQ's library for Raft."""
SETTINGS = (
    {"fsync": 0.02, "disk": "in turn", "shards": 1, "clients": 12},
    {"fsync": 0.02, "disk": "in turn", "shards": 3, "clients": 12},
    {"fsync": 0.02, "disk": "in turn", "shards": 8, "clients": 12},
    {"fsync": 0.04, "disk": "in turn", "shards": 8, "rate": 300, "leaders": "packed"},
    {"fsync": 0.03, "disk": "in turn", "shards": 6, "clients": 24, "zipf": 1.5},
    {"fsync": 0.02, "disk": "in turn", "shards": 6, "rate": 200, "slow_fsync": 0.08},
    {"fsync": 0.02, "disk": "in turn", "shards": 6, "rate": 300, "killed": True, "leaders": "packed"},
    {"fsync": 0.04, "disk": "side by side", "shards": 8, "clients": 4},
    {"fsync": 0.04, "disk": "side by side", "shards": 8, "rate": 100},
    {"fsync": 0.03, "disk": "side by side", "shards": 6, "rate": 200, "zipf": 1.5},
    {
        "fsync": 0.02,
        "disk": "side by side",
        "shards": 6,
        "clients": 8,
        "slow_fsync": 0.08,
        "leaders": "packed",
    },
    {"fsync": 0.02, "disk": "side by side", "shards": 6, "rate": 300, "killed": True},
)
FSYNCS = {"side by side": (0.02, 0.06), "in turn": (0.02, 0.06)}  # the ranges of a draw, in s
DIFFERENCE = (
    "The model leaves out Ra's file of terms and votes, which a node syncs about ten times every 5 s, and "
    "more often in elections. That lengthens an election, and delays the log where fsyncs run in turn."
)
QUEUE = {"x-queue-type": "quorum", "x-queue-leader-locator": "client-local"}
BODY = b"v" * 100

# Each value comes from the source of Ra 2.17.2, and was chosen before any measurement.
DESIGN = {
    # ra_log_wal is a process of its own, which syncs all that has queued up. Any majority commits an entry.
    "storage": "async",
    "batch_while_busy": True,
    # A channel sends to the leader, which confirms to it directly.
    "endpoint": "leader",
    # AER_CHUNK_SIZE and DEFAULT_MAX_PIPELINE_COUNT.
    "batch": 128,
    "pipeline": 4096,
    # A follower monitors its leader, and waits for 100 to 600 ms after the connection has closed.
    "election_timeout": 0.1,
    "election_spread": 0.5,
    # Ra needs no heartbeats for that. Frequent ones make the model's timer start at about the same time.
    "heartbeat_interval": 0.02,
    "pre_vote": True,
    "check_quorum": False,
}


def on_testbed(**setting: Any) -> dict[str, Any]:
    """All queues of a node write to one log, whether or not its disk lets fsyncs overlap."""
    return Sharded(**setting).on_testbed(dl.setup("consensus.raft", **DESIGN)) | {"fsync_sharing": "one log"}


class Publisher:
    """The load of one run. `requests` gets a SHARDED_REQUEST for each message."""

    def __init__(self, port: int, queues: list[str], scenario: Sharded, began: float) -> None:
        import pika

        self.queues, self.scenario, self.until = queues, scenario, began + WARMUP + scenario.seconds
        self.weights = list(itertools.accumulate((key + 1) ** -scenario.zipf for key in range(KEYS)))
        self.tags = itertools.count(1)
        self.pending: dict[int, tuple[float, int]] = {}  # the start and the shard, by delivery tag
        self.requests: list[tuple[float, float, bool, bool, int]] = []
        self.connection = pika.SelectConnection(
            pika.ConnectionParameters(HOST, port, heartbeat=0),
            on_open_callback=lambda connection: connection.channel(on_open_callback=self._begin),
            on_close_callback=lambda connection, _reason: connection.ioloop.stop(),
        )
        self.connection.ioloop.call_later(WARMUP + scenario.seconds + TIMEOUT, self.connection.close)
        self.connection.ioloop.start()
        self.requests += [(start, math.inf, False, False, shard) for start, shard in self.pending.values()]

    def _begin(self, channel: pika.channel.Channel) -> None:
        self.channel = channel
        channel.confirm_delivery(self._confirm)
        for _ in range(self.scenario.clients):
            self._publish()
        if self.scenario.rate:
            self._arrive(time.monotonic())

    def _publish(self) -> None:
        (key,) = random.choices(range(KEYS), cum_weights=self.weights)
        shard = key % len(self.queues)
        self.pending[next(self.tags)] = (time.monotonic(), shard)
        self.channel.basic_publish("", self.queues[shard], BODY)

    def _arrive(self, due: float) -> None:
        if self.connection.is_open and due < self.until:
            self._publish()
            due += random.expovariate(self.scenario.rate)
            self.connection.ioloop.call_later(max(0, due - time.monotonic()), partial(self._arrive, due))

    def _confirm(self, frame: pika.frame.Method) -> None:
        now, last = time.monotonic(), frame.method.delivery_tag
        for tag in [tag for tag in self.pending if tag <= last] if frame.method.multiple else [last]:
            start, shard = self.pending.pop(tag)
            succeeded = frame.method.NAME == "Basic.Ack" and now - start < TIMEOUT
            self.requests.append((start, now, False, succeeded, shard))
            if self.scenario.clients and now < self.until:
                self._publish()
        if now >= self.until and not self.pending:
            self.connection.close()


class Queues:
    """A `shards.Store` of three nodes. Each run has new queues."""

    def __init__(self, lab: Lab) -> None:
        lab = lab.part_in_memory()
        self.disks = [SlowDisk(lab) for _ in range(MACHINES)]
        self.brokers = Brokers(lab, [disk.prefix for disk in self.disks])
        self.queues: list[str] = []

    def connect(self, machine: int) -> pika.BlockingConnection:
        import pika

        return pika.BlockingConnection(pika.ConnectionParameters(HOST, self.brokers.ports[machine]))

    def list_processes(self, machine: int) -> list[Process]:
        return [self.brokers.nodes[machine]]

    def prepare(self, scenario: Sharded) -> None:
        self.brokers.wait()
        with self.connect(MACHINES - 1) as connection:
            while self.queues:
                connection.channel().queue_delete(self.queues.pop())
        for machine in scenario.first_leaders:
            self.queues.append(uuid.uuid4().hex)
            with self.connect(machine) as connection:
                connection.channel().queue_declare(self.queues[-1], durable=True, arguments=QUEUE)

    def run_load(self, scenario: Sharded, began: float) -> np.ndarray:
        publisher = Publisher(self.brokers.ports[-1], self.queues, scenario, began)
        return np.array(publisher.requests, SHARDED_REQUEST)


def version(lab: Lab) -> str:
    with lab.shared(Queues, Queues).connect(0) as connection:
        return connection._impl.server_properties["version"]


DRAW = partial(shards.draw_settings, fsyncs=FSYNCS)
EXPERIMENTS = shards.define_experiments(TEXT, Queues, on_testbed, SETTINGS, DRAW, DIFFERENCE)
SYSTEM = System("Sharded RabbitMQ", ("rabbitmq",), version, EXPERIMENTS)

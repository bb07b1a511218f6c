"""Slack, about the end of 2016: a slow database fills the job queue, and a full queue cannot be emptied.

The source is "Scaling Slack's Job Queue" (December 2017). Redis needs free memory to deliver a job, but the
model `messaging.queue` does not, so the policy `NeedsMemory` at the workers adds that rule. For the policy to
see the backlog, the queue delivers every job at once, and keeps its copy while the job waits at the workers.
"""

from __future__ import annotations

import random
from collections.abc import Mapping, Sequence
from functools import partial
from typing import TYPE_CHECKING

from distlab.lesson._finding import Goal
from distlab.lesson.labs import Change, Course, Input, Laboratory, Settings, Threshold, Trial

if TYPE_CHECKING:
    from distlab._outputs.run import Run

MEMORY, LIMIT = "workers.shed.memory", "redis.model.queue"
DURATION, LONG_RUN = 200, 280  # seconds
DATABASE_PRICE, WORKER_PRICE, KAFKA_PRICE = 10, 1, 70
KAFKA = (
    "messaging.partitioned_log(brokers=1, replication_factor=1, partitions=1, consumers=1, max_deliveries=5)"
)
REDIS = "messaging.queue(redelivery_delay=30s)"


class NeedsMemory:
    """Dequeuing needs free memory. Once the backlog has filled it, no worker can take a job any more."""

    counters = ("locked",)

    def __init__(self, memory: int = 100) -> None:
        self.memory, self.locked = memory, 0

    def admit(self, in_flight: int) -> bool:
        """Return whether a job may join the workers' backlog. A refused job stays in Redis."""
        if in_flight + 1 >= self.memory:
            self.locked = 1
        return not self.locked

    def drop(self) -> bool:
        """Return whether to drop the job that a worker asks for. A dropped job stays in Redis."""
        return bool(self.locked)


def _recovery_goals(run: Run) -> list[Goal]:
    return [
        Goal("Redis does not lock up", bool(run["workers.locked"] == 0)),
        Goal("Accepted jobs that never ran", run["effects_lost"] + run["effects_pending"], at_most=0),
    ]


def _service_goals(run: Run, others: float) -> list[Goal]:
    return [
        Goal("Essential requests that succeed", 100 * run["high_success_ratio"], "%", at_least=99),
        Goal("Other requests that succeed", 100 * run["low_success_ratio"], "%", at_least=others),
        Goal("Latency, p99", run["latency_p99"], "s", at_most=1),
        *_recovery_goals(run),
    ]


class Slack2016(Laboratory):
    """Web requests enqueue jobs in Redis, and workers run them against a database."""

    model = "services.graph"
    columns: Mapping[str, str] = {
        "Essential requests that succeed": "high_success_ratio",
        "Other requests that succeed": "low_success_ratio",
        "Latency, p99": "latency_p99",
    }
    courses: Mapping[str, Course] = {
        "Essential requests that succeed": Course("success_ratio", "All requests that succeed (%)"),
        "Other requests that succeed": Course("success_ratio", "All requests that succeed (%)"),
        "Redis does not lock up": Course("success_ratio", "All requests that succeed (%)"),
        "Latency, p99": Course("latency_p99", "Latency, p99 (s)"),
    }
    corrections: Mapping[int, str] = {
        2: "In a fifth trial of 280 s, queries take up to 7 times as long for up to 150 s, so more memory "
        "no longer passes. There, 99 % of the essential requests must succeed, and 40 % of the others."
    }
    sought = Threshold("Shortest contention that locks the queue", "s", safe=5, unsafe=60)

    @property
    def rate(self) -> float:
        """Requests a second, each with one job."""
        return self.own("rate", 10, 15, 0.5)

    @property
    def system(self) -> Settings:
        """The keywords of `dl.run` for the day of the outage."""
        memory = round(self.rate * self.own("seconds of memory", 8, 26, 0.1))
        return {
            "topology": {
                "web": {"calls": "redis", "service": 0.005, "workers": 64},
                "redis": {"calls": "workers", "model": REDIS},
                "workers": {"calls": "db", "service": 0, "workers": 6, "shed": NeedsMemory},
                "db": {"service": round(2 / self.rate, 3), "workers": 4},
            },
            MEMORY: memory,
            LIMIT: memory,
            "redis.consumers": memory,
            "redis.row.max_attempts": 1,
            "arrival_rate": self.rate,
            "interarrival": "uniform(0.8, 1.2)",
            "low_priority_share": 0.5,
            "queue": None,
            "timeout": None,
            "max_attempts": 1,
            "jobs": round(DURATION * self.rate),
            "warmup_fraction": 0,
            "drain_time": 30,
            "interval": 5,
            **self.at(60),
        }

    @staticmethod
    def contention(factor: float, at: float, lasts: float) -> Settings:
        """The settings for queries that take `factor` times as long. Times are in seconds."""
        return {"faults": f"kind=slow, node=db, at={at:g}, lasts={lasts:g}, amount={factor:g}"}

    def inputs(self) -> Sequence[Input]:
        """Return the numbers of the system, and the source of each."""
        system = self.system
        return [
            Input("A Redis without free memory", "can neither enqueue nor dequeue", "the report"),
            Input("Requests, each with one job", f"{self.rate:g} a second", "your name"),
            Input("Memory of Redis", f"{system[MEMORY]} jobs", "your name"),
            Input("Query of a job", f"{1000 * self.value_in(system, 'db.service'):g} ms", "your name"),
            Input("Workers", str(self.value_in(system, "workers.workers")), "ours"),
            Input("Database", f"{self.value_in(system, 'db.workers')} queries at a time", "ours"),
            Input("Essential requests", "half of all", "ours"),
            Input("Contention", "a query takes 6 times as long, from 20 s to 80 s", "ours"),
        ]

    def at(self, value: float) -> Settings:
        """The settings for a contention of this many seconds."""
        return self.contention(6, at=20, lasts=value)

    def tips(self, run: Run) -> bool:
        """Has the queue locked up?"""
        return bool(run["workers.locked"] > 0)

    @property
    def _memory_price(self) -> float:
        """The price of memory for one job. Memory for a second of traffic costs the same for every name."""
        return round(2 / self.rate, 3)

    def changeable(self) -> Mapping[str, Change]:
        """What a design may change."""
        return {
            MEMORY: Change("Memory of Redis, in jobs", 10, 1000, price=f"{self._memory_price:g} each"),
            LIMIT: Change("Backlog at which Redis refuses jobs; at most its memory", 1, 1000),
            "workers.workers": Change("Workers", 1, 100, price=f"{WORKER_PRICE} each"),
            "db.workers": Change("Queries that run at a time", 1, 100, price=f"{DATABASE_PRICE} each"),
            "redis.row.max_attempts": Change("Attempts to enqueue a job in Redis", 1, 20),
            "redis.row.backoff": Change("Backoff before the second attempt", 0.01, 10, "s"),
            "redis.breaker": Change("Which jobs are sent to Redis at all", choices=("none",), policy=True),
            "web.calls": Change(
                "Where jobs go first", choices=("redis", "kafka"), price=f"Kafka: {KAFKA_PRICE}"
            ),
            "kafka.max_deliveries": Change(
                "Tries of the relay for a job; None: no limit", 1, 1000, choices=(None,)
            ),
            "kafka.redelivery_delay": Change("Wait between those tries", 0.05, 60, "s"),
        }

    def built(self, system: Settings) -> Settings:
        """Check the backlog limit, and add Kafka to the topology if the web servers call it."""
        if system[LIMIT] > system[MEMORY]:
            raise ValueError(
                f"a backlog of {system[LIMIT]:g} jobs does not fit into a memory of {system[MEMORY]:g}; "
                f"lower {LIMIT}, or raise {MEMORY}"
            )
        system = system | {"redis.consumers": system[LIMIT]}
        if self.value_in(system, "web.calls") == "kafka":
            return system | {"topology": system["topology"] | {"kafka": {"calls": "redis", "model": KAFKA}}}
        if unused := [name for name in system if name.startswith("kafka.")]:
            raise ValueError(f'{unused[0]} needs web.calls = "kafka"')
        return system

    def cost(self, system: Settings) -> float:
        """Return the cost of the memory, the workers, the database and Kafka."""
        return float(
            self._memory_price * system[MEMORY]
            + WORKER_PRICE * self.value_in(system, "workers.workers")
            + DATABASE_PRICE * self.value_in(system, "db.workers")
            + (KAFKA_PRICE if "kafka" in system["topology"] else 0)
        )

    def budget(self) -> float:
        """What a design may cost."""
        return 152

    def _trials(self, system: Settings, draws: random.Random) -> Sequence[Trial]:
        def slow(factor: float, lasts: float) -> Settings:
            return self.contention(
                factor * draws.uniform(0.98, 1), draws.uniform(10, 30), lasts * draws.uniform(0.97, 1)
            )

        stall = f"kind=pause, node=db, at={draws.uniform(10, 30):g}, lasts={draws.uniform(70, 80):g}"
        return [
            Trial("Long contention", slow(6, 90), partial(_service_goals, others=60)),
            Trial("Severe contention", slow(12, 30), partial(_service_goals, others=60)),
            Trial("A stalled database", {"faults": stall}, _recovery_goals),
            Trial("A normal day", {"faults": None}, partial(_service_goals, others=99)),
            Trial(
                "Lasting contention",
                slow(7, 150) | {"jobs": round(LONG_RUN * self.rate)},
                partial(_service_goals, others=40),
            ),
        ]

"""Two queueing models, as nodes on the test bed and in SimPy.

The first is the pool of servers of docs/your_model.md. In the second, a front end with a pool of connections
calls one of two databases, which locks the row. The SimPy models have no network, and keep only latencies.
"""

from __future__ import annotations

import random
import time
from collections.abc import Callable, Generator
from functools import partial
from types import ModuleType
from typing import TYPE_CHECKING, Any, ClassVar

from harness import not_measured, paired, show

import distlab as dl

if TYPE_CHECKING:
    from simpy import Event

RATE, DURATION, ROUNDS = 120, 500, 7
KEYS = 20
LOAD: dict[str, Any] = {
    "arrival_rate": RATE,
    "read_fraction": 1,
    "delay": 0,
    "processing": None,
    "duration": DURATION,
}


class Api(dl.Node):
    """A pool of servers with a slow start."""

    RESULTS: ClassVar = {"in_time": (0, 0)}

    async def on_start(self) -> None:
        self.is_warm = False
        await self.sleep("200ms")
        self.is_warm = True

    async def on_read(self, message: dl.Message) -> None:
        arrived = self.now
        await self.until(lambda: self.is_warm)
        async with self.pool("servers", self.params.servers):
            await self.sleep("exponential(10ms)")
        self.record("in_time", self.now - arrived < 0.05)
        self.reply(message, "read_ok", value=None)


class Shop(dl.Node):
    """Node n0 is the front end, and the others are databases."""

    RESULTS: ClassVar = {"in_time": (0, 0)}

    def on_start(self) -> None:
        self.show("leader" if self.id == "n0" else "database")

    async def on_read(self, message: dl.Message) -> None:
        arrived, key = self.now, message["key"]
        database = self.peers[key % 2]
        async with self.pool("connections", 4, key=database):
            await self.sleep("exponential(1ms)")
            await self.call(database, "query", key=key)
        self.record("in_time", self.now - arrived < 0.05)
        self.reply(message, "read_ok", value=None)

    async def on_query(self, message: dl.Message) -> None:
        async with self.pool("rows", key=message["key"]):
            await self.sleep("exponential(10ms)")
        self.reply(message, "query_ok")


def api_in_simpy(simpy: ModuleType) -> float:
    """The mean latency of the first model."""
    env, latencies = simpy.Environment(), []
    servers = simpy.Resource(env, capacity=2)

    def request() -> Generator[Event, object, None]:
        arrived = env.now
        with servers.request() as turn:
            yield turn
            yield env.timeout(random.expovariate(1 / 0.01))
        latencies.append(env.now - arrived)

    def clients() -> Generator[Event, object, None]:
        while True:
            yield env.timeout(random.expovariate(RATE))
            env.process(request())

    env.process(clients())
    env.run(until=DURATION)
    return sum(latencies) / len(latencies)


def shop_in_simpy(simpy: ModuleType) -> float:
    """The mean latency of the second model."""
    env, latencies = simpy.Environment(), []
    connections = [simpy.Resource(env, capacity=4) for _ in range(2)]
    rows = [simpy.Resource(env) for _ in range(KEYS)]

    def query(key: int) -> Generator[Event, object, None]:
        with rows[key].request() as lock:
            yield lock
            yield env.timeout(random.expovariate(1 / 0.01))

    def request(key: int) -> Generator[Event, object, None]:
        arrived = env.now
        with connections[key % 2].request() as turn:
            yield turn
            yield env.timeout(random.expovariate(1 / 0.001))
            yield env.process(query(key))
        latencies.append(env.now - arrived)

    def clients() -> Generator[Event, object, None]:
        while True:
            yield env.timeout(random.expovariate(RATE))
            env.process(request(random.randrange(KEYS)))

    env.process(clients())
    env.run(until=DURATION)
    return sum(latencies) / len(latencies)


def api_in_distlab() -> float:
    """The mean latency of the first model."""
    return dl.run("lab.testbed", model=dl.setup(Api, servers=2), nodes=1, **LOAD).latency_mean


def shop_in_distlab() -> float:
    """The mean latency of the second model."""
    return dl.run("lab.testbed", model=Shop, nodes=3, keys=KEYS, **LOAD).latency_mean


def time_request(simulate: Callable[[], float], latencies: list[float]) -> float:
    """Processor seconds of a request, with the start and the end of the run."""
    start = time.process_time()
    latencies.append(simulate())
    return (time.process_time() - start) / (RATE * DURATION)


def measure() -> None:
    """Print how many times as long SimPy takes, and the latencies, which show that the models agree."""
    try:
        import simpy
    except ImportError:
        not_measured("queues in SimPy / as dl.Nodes", "SimPy is not installed (pip install simpy)")
        return
    for name, theirs, ours in (
        ("a pool of servers", api_in_simpy, api_in_distlab),
        ("calls to databases", shop_in_simpy, shop_in_distlab),
    ):
        latencies: list[float] = []
        timings = [partial(time_request, simulate, latencies) for simulate in (partial(theirs, simpy), ours)]
        show(
            f"{name} in SimPy / as dl.Nodes",
            paired(timings[0], timings[1], ROUNDS),
            ">= 5",
            "µs a request",
            1e6,
        )
        print(f"  mean latency {latencies[-2] * 1e3:.1f} against {latencies[-1] * 1e3:.1f} ms")

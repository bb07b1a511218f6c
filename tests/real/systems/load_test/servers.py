"""Two servers that queue, and an open load on each.

Requests are due at Poisson times, whatever the server does. A latency begins when its request was due, not
when it was sent, so a late client hides nothing (no coordinated omission).
"""

from __future__ import annotations

import heapq
import math
import select
import selectors
import socket
import struct
import time
from collections.abc import Iterator, Sequence
from contextlib import closing
from itertools import count
from typing import NamedTuple

import numpy as np

from real import proxy
from real.lab import HOST, Lab, free_port
from real.postgres_server import Postgres
from real.systems import haproxy

PATIENCE = 30  # seconds without any event
Reading = dict[str, float]


class Step(NamedTuple):
    """One step of a load test: requests per second, and the number of requests that count."""

    rate: float
    jobs: int


def reading(step: Step, due: np.ndarray, ended: np.ndarray) -> Reading:
    """What a load tester reports. The arrays have the requests that count, in a row for each queue."""
    replies = np.sum(ended <= due[:, -1:])
    percentiles = {f"latency_p{p}": np.percentile(ended - due, p) for p in (50, 90, 99)}
    throughput = replies / np.sum(due[:, -1] - due[:, 0])
    return {"arrival_rate": step.rate, "jobs": due.size, "goodput": throughput} | percentiles


class Database:
    """One connection to PostgreSQL, whose process adds up ranges of a table. Queries wait in its socket."""

    servers, rows, rows_mean, warmup = 1, 100_000, 3500, 100  # warmup: requests

    def __init__(self, lab: Lab, rng: np.random.Generator) -> None:
        server, self.rng = Postgres(lab, {"max_parallel_workers_per_gather": 0, "jit": "off"}), rng
        server.execute(
            "create table orders (id int primary key, price int)",
            f"insert into orders select id, id % 97 from generate_series(1, {self.rows}) id",
            "vacuum analyze orders",
        )
        connection = lab.enter_context(closing(server.connect()))
        self.link = lab.enter_context(socket.socket(fileno=socket.dup(connection.fileno())))
        self.link.settimeout(PATIENCE)

    def queries(self, number: int) -> list[bytes]:
        """Query messages of PostgreSQL's protocol: psycopg would wait for each reply."""
        lengths = np.minimum(self.rng.gamma(2, self.rows_mean / 2, number), self.rows - 1).astype(int)
        texts = [
            f"select sum(price) from orders where id between {first} and {first + length}\0".encode()
            for first, length in zip(self.rng.integers(self.rows - lengths), lengths, strict=True)
        ]
        return [b"Q" + struct.pack("!i", 4 + len(text)) + text for text in texts]

    def run(self, step: Step) -> Reading:
        queries = self.queries(self.warmup + step.jobs)
        due = time.monotonic() + 0.01 + self.rng.exponential(1 / step.rate, len(queries)).cumsum()
        sent, unread, ended = 0, b"", []
        while len(ended) < len(due):
            wait = due[sent] - time.monotonic() if sent < len(due) else PATIENCE
            if wait <= 0:
                self.link.sendall(queries[sent])
                sent += 1
            elif select.select([self.link], [], [], wait)[0]:  # epoll would round up to a millisecond
                now, received = time.monotonic(), self.link.recv(65536)
                *replies, unread = (unread + received).split(b"Z\0\0\0\5I")  # ReadyForQuery
                if not received or not all(reply.endswith(b"SELECT 1\0") for reply in replies):
                    raise RuntimeError(f"a query failed: {received!r}")
                ended += [now] * len(replies)
            elif sent == len(due):
                raise TimeoutError(f"no reply after {PATIENCE} s")
        return reading(step, due[None, self.warmup :], np.array(ended)[None, self.warmup :])

    def rounds(self, steps: Sequence[Step], number: int) -> list[Iterator[Reading]]:
        """The steps of each round. A step runs when its reading is asked for."""
        return [map(self.run, steps) for _ in range(number)]


class Proxy:
    """HAProxy, which queues what exceeds a server's `maxconn`. The server sleeps instead of working.

    That leaves the processors idle, so all steps run at the same time, each on queues of its own.
    """

    servers, sleep_least, sleep_mean, warmup, seconds = 4, 0.02, 0.1, 10, 150  # all but the first in seconds

    def __init__(self, lab: Lab, rng: np.random.Generator) -> None:
        self.lab, self.rng = lab, rng
        self.backend = lab.enter_context(socket.create_server((HOST, free_port()), backlog=1024))

    def start(self) -> int:
        port, address = free_port(), f"{HOST}:{self.backend.getsockname()[1]}"
        haproxy.start(self.lab.part(), port, [address], {"option httpclose": True}, f"maxconn {self.servers}")
        return port

    def arrivals(self, step: Step) -> tuple[np.ndarray, int]:
        """When requests are due, in a row for each queue; and how many of a row are the warm-up."""
        queues, warmup = math.ceil(step.jobs / (step.rate * self.seconds)), round(step.rate * self.warmup)
        gaps = self.rng.exponential(1 / step.rate, (queues, warmup + step.jobs // queues))
        return gaps.cumsum(axis=1), warmup

    def serve(self, due: np.ndarray, ports: np.ndarray) -> np.ndarray:
        """Be the clients and the server behind HAProxy. Return when each request ended."""
        ended, order, start = np.full(len(due), np.nan), count(), time.monotonic()
        sleeps = iter(self.sleep_least + self.rng.exponential(self.sleep_mean - self.sleep_least, len(due)))
        timers: list[tuple[float, int, int | socket.socket]] = [
            (at, next(order), k) for k, at in enumerate(due.tolist())
        ]
        heapq.heapify(timers)
        with selectors.DefaultSelector() as waiting:
            waiting.register(self.backend, selectors.EVENT_READ)
            while timers or len(waiting.get_map()) > 1:
                wait = start + timers[0][0] - time.monotonic() if timers else PATIENCE
                events = waiting.select(wait)
                if not events and not timers:
                    raise TimeoutError(f"no reply after {PATIENCE} s")
                for ready, _ in events:
                    now, link = time.monotonic() - start, ready.fileobj
                    if link is self.backend:
                        heapq.heappush(timers, (now + next(sleeps), next(order), link.accept()[0]))
                        continue
                    waiting.unregister(link)
                    with link:
                        if b" 200 " not in (reply := link.recv(999)):
                            raise RuntimeError(f"a request failed: {reply!r}")
                    ended[ready.data] = now
                while timers and start + timers[0][0] <= time.monotonic():
                    what = heapq.heappop(timers)[2]
                    if isinstance(what, int):
                        waiting.register(proxy.request(int(ports[what])), selectors.EVENT_READ, what)
                        continue
                    with what:
                        what.recv(999)
                        what.sendall(proxy.REPLY)
        return ended

    def rounds(self, steps: Sequence[Step], number: int) -> list[Iterator[Reading]]:
        """The steps of each round."""
        every = list(steps) * number
        dues, warmups = zip(*map(self.arrivals, every), strict=True)
        ports = [np.full(len(row), self.start()) for due in dues for row in due]
        ended = self.serve(np.concatenate([due.ravel() for due in dues]), np.concatenate(ports))
        parts = np.split(ended, np.cumsum([due.size for due in dues])[:-1])
        readings = [
            reading(step, due[:, warmup:], part.reshape(due.shape)[:, warmup:])
            for step, due, warmup, part in zip(every, dues, warmups, parts, strict=True)
        ]
        return [iter(readings[k : k + len(steps)]) for k in range(0, len(every), len(steps))]

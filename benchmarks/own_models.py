"""What a row of a sweep costs beyond the user's own code, for a function and for a cluster.

Each figure is a difference between a long and a short sweep, so the fixed cost of a call is left out.
"""

import time
from collections.abc import Callable
from functools import partial
from random import Random

from harness import interleaved, report, timed

import distlab as dl

ROUNDS = 9
FEW_ROWS, MANY_ROWS = 100, 2100
FEW_HOPS, MANY_HOPS = 8, 208

Results = dict[str, object]


def number(random: Random) -> Results:
    return {"value": random.random()}


def each_kind(random: Random) -> Results:
    waits = [random.random() for _ in range(100)]
    return {"wait [s]": waits, "short": (sum(wait < 0.5 for wait in waits), 100), "first [s]": waits[0]}


class Relay(dl.Node):
    """The first node starts a token, which passes between two nodes until it has made `hops` hops."""

    def on_start(self) -> None:
        if self.id == "n0":
            self.send("n1", "token", left=self.params["hops"] - 1)

    def on_token(self, message: dl.Message) -> None:
        if message["left"] > 0:
            self.send(self.peers[0], "token", left=message["left"] - 1)


def time_per_row(run_rows: Callable[[int], object]) -> float:
    """The processor seconds of one further row."""
    few, many = (timed(partial(run_rows, rows), time.process_time) for rows in (FEW_ROWS, MANY_ROWS))
    return (many - few) / (MANY_ROWS - FEW_ROWS)


def function_overhead(function: Callable[[Random], Results]) -> list[float]:
    """For each round, the microseconds by which a row exceeds a plain call with a generator that exists."""
    random = Random(1)

    def swept(rows: int) -> None:
        dl.sweep(function, reps=rows, threads=1, progress=False)

    def called(rows: int) -> None:
        for _ in range(rows):
            function(random)

    ours, plain = interleaved([partial(time_per_row, swept), partial(time_per_row, called)], ROUNDS)
    return [1e6 * (row - call) for row, call in zip(ours, plain, strict=True)]


def cluster_overhead() -> list[float]:
    """For each round, the microseconds of a row without its messages, from rows with few and with many."""

    def swept(hops: int, rows: int) -> None:
        cluster = dl.Cluster([Relay] * 2, hops=hops, delay="1ms", duration=1, heal_time=0)
        cluster.sweep(reps=rows, executor="threads", progress=False)  # so that this process does the work

    timings = [partial(time_per_row, partial(swept, hops)) for hops in (FEW_HOPS, MANY_HOPS)]
    overheads = []
    for few, many in zip(*interleaved(timings, ROUNDS), strict=True):
        message = (many - few) / (MANY_HOPS - FEW_HOPS)
        overheads.append(1e6 * (few - FEW_HOPS * message))
    return overheads


def measure() -> None:
    for name, function in {"a number": number, "100 samples, share, number": each_kind}.items():
        report(f"a row beyond its function: {name}", function_overhead(function), "<= 25", "µs")
    report("a row of two nodes beyond its messages", cluster_overhead(), "<= 80", "µs")

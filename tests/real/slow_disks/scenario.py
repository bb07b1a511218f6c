"""The machines, load and faults of a trial: on the test bed, on real servers, and which figures count."""

from __future__ import annotations

import itertools
import signal
import time
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

import numpy as np

import distlab as dl
from real.experiment import Figure
from real.lab import Process
from real.slow_disks.devices import SlowDisk

WARMUP = 1.5  # s of load before the measurement
STALL_AT = 3.0  # s after the load begins
SLOW_FROM = 0.5  # s; on the test bed, one disk becomes slow during the warm-up
STALL_WINDOW = 0.1  # s; on the test bed, an fsync that begins within this time lasts for the whole stall
TIMEOUT = 5  # s after which a request has failed
KEYS = 1000
LOOPBACK = 0.0001  # s, one way; a guess that was made before any measurement
# A load generator prints a line with these numbers for each request. Times are on CLOCK_MONOTONIC.
REQUEST = np.dtype([("start", "f8"), ("end", "f8"), ("is_read", "?"), ("succeeded", "?")])
LEADER, FOLLOWER = 0, 1  # positions in lists of servers, and nodes of the test bed

STEADY_DIFFERENCE = (
    "The cause is not known. The real programs shared two cores, and the model's `processing` is a guess."
)
TAIL_DIFFERENCE = "The cause is not known. The real tail comes from one short run on two shared cores."
STALL_DIFFERENCE = "The cause is not known. Both sides have few runs, and elections take a random time."
FIGURES = {
    "throughput": Figure(
        "Writes per second", "1/s", "throughput", difference=STEADY_DIFFERENCE, worse="lower"
    ),
    "write_mean": Figure(
        "Mean latency of a write", "s", "write_latency_mean", difference=STEADY_DIFFERENCE, worse="higher"
    ),
    "write_p99": Figure(
        "p99 of writes", "s", "write_latency_p99", difference=TAIL_DIFFERENCE, worse="higher"
    ),
    "read_mean": Figure(
        "Mean latency of a read", "s", "read_latency_mean", difference=STEADY_DIFFERENCE, worse="higher"
    ),
    "read_p99": Figure("p99 of reads", "s", "read_latency_p99", difference=TAIL_DIFFERENCE, worse="higher"),
    "outage": Figure(
        "Time without an acknowledged write",
        "s",
        "unavailability",
        difference=STALL_DIFFERENCE,
        worse="higher",
    ),
    "success": Figure(
        "Share of the requests that succeed",
        None,
        "success_ratio",
        difference=STALL_DIFFERENCE,
        worse="lower",
    ),
}


def select_figures(*names: str) -> dict[str, Figure]:
    return {name: FIGURES[name] for name in names}


@dataclass(frozen=True)
class Scenario:
    """A setting, without what only one product has. Times are in seconds.

    fsync: of every disk, unless `leader_fsync` or `follower_fsync` gives another for one server.
    link: the one-way delay between servers. Clients are next to all of them.
    clients, rate: a closed loop, or requests per second that arrive at random.
    stalled: what stands still for `stall` seconds: "leader's disk", "follower's disk" or "leader's process".
    """

    fsync: float
    nodes: int = 3
    leader_fsync: float = 0
    follower_fsync: float = 0
    link: float = 0
    clients: int = 0
    rate: float = 0
    read_fraction: float = 0
    stalled: str = ""
    stall: float = 0

    @property
    def fsyncs(self) -> list[float]:
        """The time of an fsync at each server, the leader first."""
        special = [self.leader_fsync or self.fsync, self.follower_fsync or self.fsync]
        return special + [self.fsync] * (self.nodes - len(special))

    @property
    def seconds(self) -> float:
        """The length of the measurement. Slower disks need longer for enough fsyncs."""
        if self.stalled:
            return 12
        slowest = max(self.fsyncs)
        if slowest <= 0.02:
            return 6
        return 10 if slowest <= 0.05 else 16

    @property
    def steady_figures(self) -> list[str]:
        """The figures that count without a stall. In a closed loop, the mean only repeats the throughput."""
        if self.read_fraction == 1:
            return ["read_mean", "read_p99"]
        if self.read_fraction:
            return ["read_mean", "read_p99", "write_mean"]
        return ["throughput" if self.clients else "write_mean", "write_p99"]

    @property
    def _stalled_server(self) -> int:
        return FOLLOWER if self.stalled == "follower's disk" else LEADER

    def on_testbed(self, store: object) -> dict[str, Any]:
        """Return the parameters of lab.testbed for a store's design."""
        parameters = {
            "model": store,
            "nodes": self.nodes,
            "fsync": self.fsync,
            "delay": LOOPBACK,
            "read_fraction": self.read_fraction,
            "keys": KEYS,
            "timeout": TIMEOUT,
            "warmup": WARMUP,
            "duration": WARMUP + self.seconds,
            "check_history": False,
        }
        parameters |= {"clients": self.clients} if self.clients else {"arrival_rate": self.rate}
        if self.link:
            pairs = itertools.permutations(range(self.nodes), 2)
            parameters["links"] = "; ".join(
                f"from={a}, to={b}, delay={self.link + LOOPBACK:g}s" for a, b in pairs
            )
        if faults := self._list_faults():
            parameters["faults"] = dl.faults(*faults)
        return parameters

    def _list_faults(self) -> list[Any]:
        faults = [
            dl.fault("disk_slow", node=node, amount=fsync / self.fsync, at=SLOW_FROM)
            for node, fsync in enumerate(self.fsyncs)
            if fsync != self.fsync
        ]
        node = self._stalled_server
        if self.stalled == "leader's process":
            faults.append(dl.fault("pause", node=node, at=STALL_AT, lasts=self.stall))
        elif self.stalled:
            factor = self.stall / self.fsync
            faults.append(dl.fault("disk_slow", node=node, amount=factor, at=STALL_AT, lasts=STALL_WINDOW))
        return faults

    def set_disks(self, disks: Sequence[SlowDisk]) -> None:
        """Give real disks their speed. The leader's comes first."""
        for disk, fsync in zip(disks, self.fsyncs, strict=True):
            disk.set_fsync(fsync)

    def inject_stall(self, began: float, disks: Sequence[SlowDisk], leader: Process) -> None:
        """Stall a real server at its time, if the scenario has a stall. The load began at `began`."""
        if not self.stalled:
            return
        time.sleep(max(0, began + STALL_AT - time.monotonic()))
        if self.stalled == "leader's process":
            leader.signal(signal.SIGSTOP)
            time.sleep(self.stall)
            leader.signal(signal.SIGCONT)
        else:
            disks[self._stalled_server].stall(self.stall)


def parse_requests(lines: Sequence[str]) -> np.ndarray:
    """Return the output of a load generator as an array of REQUEST."""
    return np.loadtxt(lines, REQUEST, usecols=range(len(REQUEST)), ndmin=1)


def compute_figures(requests: np.ndarray, begin: float, seconds: float) -> Mapping[str, float]:
    """Return the figures of a window of time. A latency that no request has is left out.

    As on the test bed, the throughput counts the replies in the window, and other figures the requests that
    began in it. The outage is the longest time without an acknowledged write.
    """
    end = begin + seconds
    answered = requests[requests["succeeded"] & (requests["end"] >= begin) & (requests["end"] < end)]
    started = requests[(requests["start"] >= begin) & (requests["start"] < end)]
    acknowledgements = np.sort(answered["end"][~answered["is_read"]])
    figures = {
        "throughput": len(answered) / seconds,
        "success": started["succeeded"].mean(),
        "outage": np.diff(acknowledgements, prepend=begin, append=end).max(),
    }
    for kind, is_read in (("write", False), ("read", True)):
        of_kind = started[started["succeeded"] & (started["is_read"] == is_read)]
        if len(of_kind):
            latencies = of_kind["end"] - of_kind["start"]
            figures[f"{kind}_mean"] = latencies.mean()
            figures[f"{kind}_p99"] = np.quantile(latencies, 0.99)
    return figures

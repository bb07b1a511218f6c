"""Several replicated groups on three machines, each of which has one delayed disk for all its replicas."""

from __future__ import annotations

import random
import signal
import threading
import time
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import partial
from typing import Any, Protocol

import numpy as np

import distlab as dl
from distlab._real.testbed_scores import TESTBED
from real.experiment import Experiment, Setting, Values, by_figure
from real.lab import Lab, Process
from real.slow_disks.devices import SlowDisk
from real.slow_disks.scenario import FIGURES, REQUEST, WARMUP, Scenario, compute_figures, select_figures

MACHINES = 3
SHARDS_MAX = 8
SECONDS = 5  # of one measurement
KILL_AT = 2.0  # s after the load begins
KILL_RUNS = 2
REPS = 10  # of a prediction
SHARDED_REQUEST = np.dtype([*REQUEST.descr, ("shard", "i4")])
SHARD_FIGURES = select_figures("throughput", "write_mean", "write_p99", "success") | {
    "first_mean": replace(FIGURES["write_mean"], text="Mean latency at shard 0", metric=None),
    "outage": replace(FIGURES["outage"], text="Mean outage of a request's shard"),
}


@dataclass(frozen=True)
class Sharded(Scenario):
    """A setting with shards, whose requests are all writes. Key k belongs to shard k mod `shards`.

    leaders: "spread" over the machines in turn, or "packed" on machine 0.
    disk: whether a machine's fsyncs run "in turn" or "side by side".
    slow_fsync, killed: the time of an fsync at `machine`, and whether all its processes are killed.
    """

    shards: int = 1
    leaders: str = "spread"
    zipf: float = 0
    disk: str = "in turn"
    machine: int = 0
    slow_fsync: float = 0
    killed: bool = False

    @property
    def fsyncs(self) -> list[float]:
        """The time of an fsync at each machine."""
        slow = self.slow_fsync or self.fsync
        return [slow if machine == self.machine else self.fsync for machine in range(MACHINES)]

    @property
    def seconds(self) -> float:
        return SECONDS

    @property
    def first_leaders(self) -> list[int]:
        """The machine that leads each shard at the start."""
        return [shard % MACHINES if self.leaders == "spread" else 0 for shard in range(self.shards)]

    @property
    def figures(self) -> list[str]:
        """The figures that count. Shard 0 counts where its load or its leader's disk differs from others."""
        if self.killed:
            return ["outage", "success", "write_mean"]
        is_uneven = self.zipf or (self.slow_fsync and self.leaders == "spread")
        return [*self.steady_figures, "first_mean"] if is_uneven else self.steady_figures

    def on_testbed(self, store: object) -> dict[str, Any]:
        return super().on_testbed(store) | {"shards": self.shards, "leaders": self.leaders, "zipf": self.zipf}

    def _list_faults(self) -> list[Any]:
        kills = [dl.fault("crash", node=self.machine, at=KILL_AT, disk="cached")] if self.killed else []
        return super()._list_faults() + kills

    def set_disks(self, disks: Sequence[SlowDisk]) -> None:
        for disk, fsync in zip(disks, self.fsyncs, strict=True):
            disk.set_fsync(fsync, in_turn=self.disk == "in turn")

    def compute_figures(self, requests: np.ndarray, began: float) -> Mapping[str, float]:
        """Return the figures of an array of SHARDED_REQUEST, whose load began at `began`.

        Only shards that lose their leader have an outage. The mean weights all shards by their requests.
        """
        compute = partial(compute_figures, begin=began + WARMUP, seconds=self.seconds)
        outage = 0.0
        for shard, leader in enumerate(self.first_leaders):
            if self.killed and leader == self.machine:
                is_its = requests["shard"] == shard
                outage += is_its.mean() * compute(requests[is_its])["outage"]
        first_mean = compute(requests[requests["shard"] == 0])["write_mean"]
        figures = {**compute(requests), "outage": outage, "first_mean": first_mean}
        return {name: figures[name] for name in self.figures}


class Store(Protocol):
    """Real servers that serve all trials. Their disks add no delay between trials."""

    disks: Sequence[SlowDisk]

    def list_processes(self, machine: int) -> Sequence[Process]:
        """Return the servers that use a machine's disk."""

    def prepare(self, scenario: Sharded) -> None:
        """Wait for all servers, and put the leaders in their places."""

    def run_load(self, scenario: Sharded, began: float) -> np.ndarray:
        """Put the load on the servers, and return an array of SHARDED_REQUEST."""


def run_once(store: Store, scenario: Sharded) -> Mapping[str, float]:
    """Return the figures of one run, and start again the servers that it has killed."""
    store.prepare(scenario)
    victims = store.list_processes(scenario.machine) if scenario.killed else []

    def kill() -> None:
        for process in victims:
            process.signal(signal.SIGKILL)

    killer = threading.Timer(KILL_AT, kill)
    scenario.set_disks(store.disks)
    began = time.monotonic()
    killer.start()
    try:
        return scenario.compute_figures(store.run_load(scenario, began), began)
    finally:
        killer.cancel()
        for disk in store.disks:
            disk.set_fsync(0)
        for process in victims:
            process.close()
            process.start()


def predict(parameters: Mapping[str, Any]) -> Values:
    """Return the mean of each figure on the test bed."""
    sweep = dl.sweep(TESTBED, **parameters, reps=REPS, seed=1, threads=1, progress=False, keep="shards")
    return {name: [sweep[figure.metric or "shards.0.latency_mean"]] for name, figure in SHARD_FIGURES.items()}


def define_experiments(
    text: str,
    start: Callable[[Lab], Store],
    testbed: Callable[..., Mapping[str, Any]],
    settings: Sequence[Setting],
    draw: Callable[[random.Random], Sequence[Setting]],
    difference: str = "",
) -> dict[str, Experiment]:
    """Return a store's experiments: one with the given settings, and one whose settings are drawn.

    `difference` says why the model may miss any figure of this store, if that is known.
    """
    figures = {
        name: replace(figure, difference=difference or figure.difference)
        for name, figure in SHARD_FIGURES.items()
    }

    def measure(lab: Lab, **setting: Any) -> Values:
        store, scenario = lab.shared(start, start), Sharded(**setting)
        return by_figure([run_once(store, scenario) for _ in range(KILL_RUNS if scenario.killed else 1)])

    chosen = Experiment(
        text,
        TESTBED,
        figures,
        measure,
        settings=(),
        new=settings,
        testbed=testbed,
        predict=lambda **setting: predict(testbed(**setting)),
    )
    drawn_text = "The same as `chosen`, at settings of the same kinds that were drawn at random."
    return {"chosen": chosen, "drawn": replace(chosen, text=drawn_text, new=(), draw=draw)}


def draw_settings(rng: random.Random, fsyncs: Mapping[str, tuple[float, float]]) -> list[Setting]:
    """Draw five steady settings and a kill for each kind of disk, with times from its range in `fsyncs`.

    The loads stay so low that the disks decide, and not the two cores of a small machine.
    """

    def draw(low: float, high: float) -> float:
        return float(f"{low * (high / low) ** rng.random():.2g}")

    settings: list[Setting] = []
    for disk, limits in fsyncs.items():
        for kind in ("even", "even", "skewed", "skewed", "slow", "killed"):
            setting = {"fsync": draw(*limits), "disk": disk, "shards": rng.randint(2, SHARDS_MAX)}
            setting["leaders"] = rng.choice(("spread", "packed"))
            if kind == "killed":
                setting |= {
                    "killed": True,
                    "shards": rng.randint(4, SHARDS_MAX),
                    "rate": round(draw(200, 400)),
                }
            else:
                setting |= rng.choice(({"clients": round(draw(4, 32))}, {"rate": round(draw(100, 400))}))
            if kind == "skewed":
                setting["zipf"] = draw(0.8, 2)
            if kind == "slow":
                setting |= {
                    "slow_fsync": round(setting["fsync"] * draw(2, 5), 3),
                    "machine": rng.randrange(2),
                }
            settings.append(setting)
    return settings

"""Clusters of etcd whose members share three delayed disks, against shards of its preset on the test bed."""

from __future__ import annotations

from functools import partial
from typing import Any

import numpy as np

import distlab as dl
from real.experiment import System
from real.lab import Lab, Process, side_by_side
from real.slow_disks import shards
from real.slow_disks.devices import SlowDisk, build
from real.slow_disks.shards import MACHINES, SHARDED_REQUEST, SHARDS_MAX, Sharded
from real.systems.etcd import version
from real.systems.etcd.cluster import Cluster
from real.systems.etcd_disks import GENERATOR, finish_load, start_load

TEXT = """Each shard is a cluster of etcd, with one member on each of three machines. The members of a machine
share a delayed disk, whose fsyncs run in turn or side by side. Clients send each write of 100 bytes to a
random member of its key's cluster. One `machine` may have a slower disk, or be killed."""
SETTINGS = (
    {"fsync": 0.02, "disk": "side by side", "shards": 3, "clients": 12},
    {"fsync": 0.03, "disk": "side by side", "shards": 8, "rate": 300},
    {"fsync": 0.03, "disk": "side by side", "shards": 6, "clients": 24, "zipf": 1.5},
    {"fsync": 0.02, "disk": "side by side", "shards": 6, "rate": 200, "slow_fsync": 0.08},
    {
        "fsync": 0.02,
        "disk": "side by side",
        "shards": 6,
        "rate": 200,
        "slow_fsync": 0.08,
        "leaders": "packed",
    },
    {"fsync": 0.02, "disk": "side by side", "shards": 6, "rate": 300, "killed": True},
    {"fsync": 0.01, "disk": "in turn", "shards": 1, "clients": 12},
    {"fsync": 0.01, "disk": "in turn", "shards": 3, "clients": 12},
    {"fsync": 0.01, "disk": "in turn", "shards": 8, "clients": 32},
    {"fsync": 0.005, "disk": "in turn", "shards": 6, "rate": 200, "leaders": "packed"},
    {"fsync": 0.01, "disk": "in turn", "shards": 6, "clients": 24, "zipf": 1.5},
    {"fsync": 0.005, "disk": "in turn", "shards": 4, "rate": 200, "slow_fsync": 0.02},
    {"fsync": 0.005, "disk": "in turn", "shards": 6, "rate": 300, "killed": True, "leaders": "packed"},
)
# The ranges of a draw, in s. With faster fsyncs side by side, 24 members keep two cores busy.
FSYNCS = {"side by side": (0.04, 0.08), "in turn": (0.005, 0.015)}


def on_testbed(**setting: Any) -> dict[str, Any]:
    """Each member has files of its own, so the disk decides how their fsyncs share it."""
    scenario = Sharded(**setting)
    return scenario.on_testbed(dl.preset("etcd")) | {"fsync_sharing": scenario.disk}


class Clusters:
    """A `shards.Store` of SHARDS_MAX clusters. Those that a trial does not use are idle, and sync nothing."""

    def __init__(self, lab: Lab) -> None:
        build(lab, GENERATOR)
        self.lab = lab.part_in_memory()
        self.disks = [SlowDisk(self.lab) for _ in range(MACHINES)]
        start = partial(Cluster, self.lab, MACHINES, {"log-level": "error"}, relays=False, disks=self.disks)
        self.clusters = side_by_side([start] * SHARDS_MAX)

    def list_processes(self, machine: int) -> list[Process]:
        return [cluster.members[machine] for cluster in self.clusters]

    def prepare(self, scenario: Sharded) -> None:
        for cluster in self.clusters:
            cluster.leader()
        for cluster, machine in zip(self.clusters, scenario.first_leaders, strict=False):
            cluster.move_leader(machine)

    def run_load(self, scenario: Sharded, began: float) -> np.ndarray:
        ports = [cluster.ports for cluster in self.clusters[: scenario.shards]]
        with self.lab.part() as own:
            load = start_load(own, scenario, began, ports, zipf=scenario.zipf)
            return np.loadtxt(finish_load(load), SHARDED_REQUEST)


DRAW = partial(shards.draw_settings, fsyncs=FSYNCS)
EXPERIMENTS = shards.define_experiments(TEXT, Clusters, on_testbed, SETTINGS, DRAW)
SYSTEM = System("Sharded etcd", ("etcd",), version, EXPERIMENTS)

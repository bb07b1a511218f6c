"""etcd on disks of known speed, against its preset on the test bed."""

from __future__ import annotations

import time
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

import distlab as dl
from distlab._real.testbed_scores import TESTBED
from real.experiment import Experiment, System, Values, by_figure
from real.lab import Lab, Process
from real.slow_disks.devices import SlowDisk, build
from real.slow_disks.scenario import (
    KEYS,
    TIMEOUT,
    WARMUP,
    Scenario,
    compute_figures,
    parse_requests,
    select_figures,
)
from real.systems.etcd import version
from real.systems.etcd.cluster import Cluster
from real.systems.etcd_disks import settings
from real.systems.etcd_disks.draw import draw_settings

GENERATOR = Path(__file__).with_name("load.go")
STALL_RUNS = 5
STEADY_FIGURES = select_figures("throughput", "write_mean", "write_p99", "read_mean", "read_p99")


def on_testbed(consistency: str = "l", endpoints: str = "all", **scenario: Any) -> dict[str, Any]:
    etcd = dl.preset("etcd", settings={"consistency": consistency, "endpoints": endpoints})
    return Scenario(**scenario).on_testbed(etcd)


def start_load(
    lab: Lab, scenario: Scenario, began: float, clusters: Sequence[Sequence[int]], **further_flags: object
) -> Process:
    """Start a scenario's load on clusters, each of which is given by the ports that clients use."""
    flags = {
        "clients": scenario.clients,
        "rate": scenario.rate,
        "reads": scenario.read_fraction,
        "keys": KEYS,
        "timeout": f"{TIMEOUT}s",
        "until": began + WARMUP + scenario.seconds,
    }
    arguments = [f"-{name}={value}" for name, value in (flags | further_flags).items()]
    arguments += [",".join(map(str, ports)) for ports in clusters]
    return lab.start("load", build(lab, GENERATOR), *arguments)


def finish_load(load: Process) -> list[str]:
    """Wait for the end of a load, and return a line for each request."""
    if load.child.wait():
        raise RuntimeError(load.log.read_text())
    return load.log.read_text().splitlines()


def run_once(lab: Lab, scenario: Scenario, consistency: str, endpoints: str) -> Mapping[str, float]:
    """Start a cluster, put the load on it, and return all figures."""
    build(lab, GENERATOR)
    with lab.part_in_memory() as own:
        disks = [SlowDisk(own) for _ in range(scenario.nodes)]
        cluster = Cluster(
            own, scenario.nodes, {"log-level": "error"}, scenario.link, relays=False, disks=disks
        )
        leader = cluster.leader()
        members = sorted(cluster.nodes, key=lambda member: member != leader)
        disks = [disks[member] for member in members]
        ports = [cluster.ports[member] for member in members]
        scenario.set_disks(disks)
        began = time.monotonic()
        asked = ports[:1] if endpoints == "leader" else ports
        load = start_load(own, scenario, began, [asked], serializable=consistency == "s")
        scenario.inject_stall(began, disks, cluster.members[leader])
        requests = parse_requests(finish_load(load))
    return compute_figures(requests, began + WARMUP, scenario.seconds)


def measure_steady(lab: Lab, consistency: str = "l", endpoints: str = "all", **setting: Any) -> Values:
    scenario = Scenario(**setting)
    figures = run_once(lab, scenario, consistency, endpoints)
    return {name: [figures[name]] for name in scenario.steady_figures}


def measure_stall(lab: Lab, **setting: Any) -> Values:
    """A stalled follower interrupts no other member's writes, so there is no outage to compare."""
    scenario = Scenario(**setting)
    figures = by_figure([run_once(lab, scenario, "l", "all") for _ in range(STALL_RUNS)])
    outage = ["outage"] if scenario.stalled == "leader's disk" else []
    return {name: figures[name] for name in (*outage, "success", "write_p99")}


STEADY = Experiment(
    """Each fsync of each member is delayed to a set time, and links between members by `link`. Clients send
    each request to a random member, or to the leader, and write values of 100 bytes. The first predictions
    are those of distlab 0.4.0. The machine had other work, which added 1 to 3 ms to a request.""",
    TESTBED,
    STEADY_FIGURES,
    measure_steady,
    settings=(),
    new=settings.STEADY,
    testbed=on_testbed,
    reps=3,
)
STALL = Experiment(
    """The disk of one member completes no fsync for `stall` seconds, while writes arrive at random. The first
    predictions are those of distlab 0.4.0.""",
    TESTBED,
    select_figures("outage", "success", "write_p99"),
    measure_stall,
    settings=(),
    new=settings.STALLS,
    testbed=on_testbed,
    reps=10,
)
DRAWN = Experiment(
    "The same as `steady`, at settings of the same kinds that were drawn at random.",
    TESTBED,
    STEADY_FIGURES,
    measure_steady,
    settings=(),
    draw=draw_settings,
    testbed=on_testbed,
    reps=3,
)

SYSTEM = System("etcd", ("etcd",), version, {"steady": STEADY, "stall": STALL, "drawn": DRAWN})

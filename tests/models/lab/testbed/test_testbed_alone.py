"""Each design does on the test bed what it does alone, with the same machines and the defaults it was shown.

Alone, a store has its own clients and measures itself, so the two sides share only the protocol.
"""

import re
from typing import Any

import numpy as np
import pytest

import distlab as dl
from distlab._outputs.design_parameters import fit_design
from distlab._real.products import PRODUCTS

BED = "lab.testbed"
PRIMARY = "replication.leader_follower_store"
LEADERLESS = "replication.leaderless_quorum_kv"
STANDBYS = {"synchronous_standby_names": "ANY 1 (*)"}
# A design is the name of a model or a preset, and the parameters that it chooses.
DESIGNS: dict[str, tuple[str, dict[str, Any]]] = {
    "raft": ("consensus.raft", {}),
    "raft_in_turns": ("consensus.raft", {"storage": "batched", "batch_while_busy": False}),
    "paxos": ("consensus.paxos", {"protocol": "multi"}),
    "leaderless": (LEADERLESS, {}),
    "primary": (PRIMARY, {}),
    "primary_majority": (PRIMARY, {"ack": "majority", "read_routing": "leader"}),
    "etcd": ("etcd", {}),
    "cassandra": ("cassandra", {}),
    "postgresql_standby": ("postgresql_standby", {"settings": STANDBYS}),
}
MACHINES = {
    "processing": "200us",
    "node_bandwidth": 1e8,
    "fsync_bytes": 1 << 20,
    "fsync_spread": 0.01,
    "delay": "lognormal(mean=0.5ms, scv=0.1)",
    "ordering": "fifo",
}
RUN = {"duration": 4, "warmup": 2, "check_history": False}
SITUATIONS = {
    "fast_disks": {"fsync": "20us"},
    "slow_disks": {"fsync": "10ms"},
    "slow_leader": {"fsync": "2ms", "faults": "kind=disk_slow, node=leader, amount=10, at=2.5s"},
    "dead_follower": {"fsync": "2ms", "faults": "kind=crash, node=follower, at=2.5s"},
}
CLIENTS = 16
RATE = 1000  # of each kind of request, for the store whose own load is an open loop
REPS = 6
# What the machines, the map and the clients' timeout are called in some design.
TRANSLATED = {
    "nodes", "followers", "outsiders", "slow_follower", "group_commit", "value_size", "write_size",
    "command_bytes", "op_timeout", "client_delay", "applications", "beside_servers",
}  # fmt: skip


def make_design(name: str, chosen: dict[str, Any]) -> str:
    return dl.setup(name, **chosen) if "." in name else dl.setup(dl.preset(name, **chosen))


def run_both_sides(
    name: str, chosen: dict[str, Any], situation: dict[str, str], **only_alone: Any
) -> tuple[dl.Sweep, dl.Sweep]:
    """Return repeated runs on the test bed and alone. Only the latter have the settings `only_alone`."""
    design = make_design(name, chosen)
    is_primary = design.startswith(PRIMARY)
    if design.startswith(LEADERLESS):  # any server stands for a leader or follower
        situation = {key: re.sub("leader|follower", "0", value) for key, value in situation.items()}
    load = {"arrival_rate": 2 * RATE} if is_primary else {"clients": CLIENTS}
    shared = MACHINES | RUN | situation | {"keys": 1000, "reps": REPS}
    on_bed = dl.sweep(BED, model=design, read_fraction=0.5, **load, **shared)

    fitted = fit_design(on_bed, 0)
    own = {key: value for key, value in fitted.imposed.items() if key in TRANSLATED} | {"heal_time": 0}
    if is_primary:
        own |= {"write_rate": RATE, "read_rate": RATE, "reads": 0}
    else:
        own |= {"clients": CLIENTS, "client_pace": 1e7, "read_fraction": 0.5}
    if "cas_fraction" in fitted.model.fields:
        own["cas_fraction"] = 0
    given = chosen if "." in name else dict(dl.preset(name, **chosen))
    given = {key: value for key, value in given.items() if key not in TRANSLATED}
    defaults = on_bed.design_defaults() | only_alone
    return on_bed, dl.sweep(fitted.model, **given | defaults | own | shared)


def list_differences(on_bed: dl.Sweep, alone: dl.Sweep) -> list[str]:
    """The means may differ by four standard errors, and by the requests under way at the ends of a run."""
    edge = np.mean(on_bed["latency_mean"]) / (RUN["duration"] - RUN["warmup"])
    differences = []
    for column in ("throughput", "latency_mean", "write_latency_mean"):
        if column not in alone.model.columns:
            continue
        first, second = (side.array[column].ravel() for side in (on_bed, alone))
        error = np.sqrt((first.var(ddof=1) + second.var(ddof=1)) / REPS)
        if not abs(first.mean() - second.mean()) <= 4 * error + edge * first.mean():
            differences.append(f"{column}: {first.mean():.4g} on the test bed, {second.mean():.4g} alone")
    return differences


@pytest.mark.parametrize("situation", SITUATIONS)
@pytest.mark.parametrize("design", DESIGNS)
@pytest.mark.exact_rows
def test_a_design_does_the_same_alone(design: str, situation: str) -> None:
    assert list_differences(*run_both_sides(*DESIGNS[design], SITUATIONS[situation])) == []


@pytest.mark.parametrize("design", ["raft", "paxos", "primary_majority"])
@pytest.mark.exact_rows
def test_the_comparison_notices_a_default_that_differs(design: str) -> None:
    sides = run_both_sides(*DESIGNS[design], SITUATIONS["fast_disks"], batch_while_busy=False)
    assert list_differences(*sides)


@pytest.mark.parametrize("design", DESIGNS)
def test_the_bed_imposes_only_machines_network_load_and_faults(design: str) -> None:
    run = dl.run(BED, model=make_design(*DESIGNS[design]), delay="40ms", nodes=5, duration=0.1, warmup=0)
    fitted = fit_design(run, 0)
    assert fitted.model.adapter is not None
    assert set(fitted.imposed) <= {*TRANSLATED, *fitted.model.adapter.replaced, *run.model.fields.names}


def test_every_store_and_preset_that_the_bed_takes_is_compared() -> None:
    def is_taken(design: str) -> bool:
        try:
            dl.run(BED, model=design, duration=0.01, warmup=0)
        except (KeyError, TypeError, ValueError):
            return False
        return True

    names = [*(model.name for model in dl.models() if model.built_in), *PRODUCTS]
    assert set(filter(is_taken, names)) == {name for name, _ in DESIGNS.values()}

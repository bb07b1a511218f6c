"""A size may choose a data structure, never a behaviour: every threshold of the core, at n and n + 1.

A row's n comes from the constant in the C source. Any other comparison with a constant is explained in
`thresholds.toml`, so a new one fails here until it has a row or a reason.
"""

import tomllib
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import numpy as np
import pytest

import distlab as dl
import threshold_scan

REPS = 6
HOW = {"reps": REPS, "seed": 1, "threads": 1, "budget": {"steps": 10**7}}


@dataclass
class Row:
    """At `at(constant)` and one more, the metrics agree within noise, or exactly if the size is `idle`."""

    constant: str | int  # a number: a size above which version 0.2.0 behaved differently
    model: str
    size: str
    metrics: str
    settings: dict[str, Any]
    at: Callable[[int], int] = lambda constant: constant
    step: int = 1  # more where the size at the threshold depends on the layout of structs
    idle: Callable[[int], Any] | None = None  # the value of `size` that adds n things which never act


RAFT, PAXOS, SERVICE = "consensus.raft", "consensus.paxos", "consensus.coordination_service"
QUORUM, SITES = "replication.leaderless_quorum_kv", "replication.multi_leader_store"
REGIONS, LOG = "replication.multi_region", "messaging.partitioned_log"
LOSSY = {"loss": 0.02, "duplicate": 0.05}
SHORT = {"duration": 2, "warmup": 0.5, "heal_time": 0, "check_history": False}
CRASH = {"faults": "kind=crash, node=1, at=0.5s, duration=0.5s"}
STORE = SHORT | LOSSY | CRASH | {"client_pace": 1000, "delay": "2ms", "op_timeout": 0.2}
ALONE = SHORT | {"clients": 1, "cas_fraction": 1, "read_fraction": 0, "client_pace": 1e4, "delay": "20us"}
REPAIR = STORE | {"nodes": 3, "clients": 100, "anti_entropy": 1, "replica_timeout": 0.02, "hint_ttl": 0}
REPAIR |= {"read_repair": "none", "delay": "0.2ms", "read_fraction": 0, "duplicate": 0.01, "write_until": 1}
REPAIR |= {"anti_entropy": 0.25, "replica_timeout": 0.002, "duration": 1.8, "warmup": 0, "loss": 0.01}
SIBLINGS = SHORT | {"conflict": "siblings", "nodes": 3, "sibling_limit": 30, "client_pace": 3000}
SNAPSHOTS = STORE | {"nodes": 3, "snapshot_every": 100, "log_capacity": 2048, "storage": "async"}
SNAPSHOTS |= {"retry_timeout": 0.05, "faults": "kind=crash, node=follower, at=0.6s, duration=0.5s"}
MULTI = STORE | {"protocol": "multi", "acceptors": 3, "retry_timeout": 0.05, "client_pace": 500}
MULTI |= {"faults": "kind=crash, node=follower, at=0.6s, duration=0.5s"}
WATCHES = {"recipe": "config", "duration": 4, "warmup": 2, "interval": 0.02, "sample_interval": None}
WATCHES |= {"faults": "kind=crash, node=follower, at=2.2s, duration=1s"}
LEADERS = SHORT | LOSSY | CRASH | {"write_rate": 1000, "read_rate": 1000, "delay": "20ms", "op_timeout": 0.2}
FAILOVER = {"duration": 12, "warmup": 1, "outage_start": 2, "outage": 4, "detect": 1, "dns_ttl": 1}
FAILOVER |= {"failback_delay": 1, "failover_success": 1, "write_fraction": 0.5, "clients": 60}
FAILOVER |= {"duplicate": 0.05}
TOPIC = {"duration": 4, "arrival_rate": 500, "brokers": 3, "consumers": 3, "producers": 2, "loss": 0.01}
TOPIC |= {"faults": "kind=crash, node=1, time=1, duration=1", "replica_lag_max": 0.5}
GROUP = TOPIC | {"partitions": 100, "change_at": 1, "group_change": "crash"}
GROUP |= {"session_timeout": 1, "heartbeat_interval": 0.2}
TRAFFIC = "throughput messages bytes"

ROWS = [
    Row("protocol:SEEN_KEYS_MAX", QUORUM, "keys", f"{TRAFFIC} latency_mean", STORE | {"clients": 50}),
    Row(512, PAXOS, "keys", TRAFFIC, MULTI | {"clients": 1001, "cas_fraction": 0.4}),
    Row(10_000, RAFT, "keys", "cas_failures throughput", ALONE | {"nodes": 1, "fsync": 0, "duration": 1}),
    Row(10_000, PAXOS, "keys", TRAFFIC, ALONE | {"protocol": "multi", "acceptors": 3, "duration": 1}),
    Row(10_000, RAFT, "keys", TRAFFIC, SNAPSHOTS | {"clients": 50}),
    Row(1000, RAFT, "clients", f"{TRAFFIC} cas_failures", SNAPSHOTS | {"keys": 600, "cas_fraction": 0.4}),
    Row("raft:SLOTS_MIN", RAFT, "clients", f"{TRAFFIC} read_latency_mean",
        SHORT | LOSSY | {"client_pace": 5000, "delay": "10ms", "read_fraction": 1}, lambda n: n // 2),
    Row(1001, RAFT, "clients", f"{TRAFFIC} read_latency_mean",
        SHORT | {"client_pace": 5000, "delay": "10ms", "read_fraction": 1, "nodes": 3}),
    Row(10_000, QUORUM, "keys", f"{TRAFFIC} divergent_keys", REPAIR),
    Row(10_000, QUORUM, "keys", "siblings_mean bytes", SIBLINGS | {"clients": 3, "delay": "0.1ms"}),
    Row(1000, QUORUM, "clients", "siblings_mean bytes", SIBLINGS | {"keys": 300}),
    Row("leaderless_quorum_kv:KEYS_RECOUNTED_MAX", QUORUM, "keys", f"{TRAFFIC} divergent_keys", REPAIR),
    Row("sim:SPARSE_ABOVE", QUORUM, "clients", f"{TRAFFIC} latency_mean", STORE | {"nodes": 3},
        lambda n: n - 3),
    Row("sim:SHARED_SPARSE_ABOVE", "lab.testbed", "connections", "throughput latency_mean",
        {"model": QUORUM, "shards": 2, "arrival_rate": 200, "duration": 3, "warmup": 0.5}, lambda n: n - 3),
    Row("distlab:DLAB_LINK_TABLE_NODES_MAX", SITES, "clients", TRAFFIC, LEADERS, lambda n: n - 3),
    Row("distlab:DLAB_LATE_WRITER", QUORUM, "clients", f"{TRAFFIC} latency_mean",
        STORE | {"client_pace": 2000, "check_history": True}, lambda n: n - 1),
    Row("sim:TABLE_KEYS", SITES, "keys", "conflicts stale_fraction", LEADERS),
    Row("distlab:DLAB_SIDE_NODES", "links.gossip_membership", "nodes", "wrong_views message_rate",
        {"simulate": "membership", "duration": 2, "warmup": 0, "crashes": 0, "suspicion_mult": 1,
         "faults": "kind=partition, members=15, at=0s, duration=2s"}),
    Row("checkers:DLAB_FEW_WRITERS", "check.session", "clients", "causal monotonic_reads missed false_alarms",
        {"routing": "any", "ops": 2000}),
    Row(12_480, RAFT, "keys", f"{TRAFFIC} stuck", SNAPSHOTS | {"clients": 10, "heal_time": 0.5}),
    Row("distlab:DLAB_BODY_MAX", PAXOS, "keys", TRAFFIC, MULTI | {"clients": 10, "log_capacity": 64},
        lambda n: (n - 4096) // 8, step=512),  # the rest of a server's disk takes less than 4096 bytes
    Row("coordination_service:UNINDEXED_CLIENTS_MAX", SERVICE, "clients", "notifications update_lag_mean",
        WATCHES),
    Row("coordination_service:DLAB_COORDINATION_SERVICE_FEW_CLIENTS", SERVICE, "clients",
        "notifications update_lag_mean messages bytes", WATCHES | {"interval": 0.2}),
    Row("coordination_service:SNAPSHOT_EVERY", SERVICE, "clients", "notifications messages bytes", WATCHES),
    Row("coordination_service:ETCD_PIPELINE", SERVICE, "clients", "acquired messages handoff_mean",
        {"hold": "1ms", "delay": "5ms"}, lambda n: n // 4 - 1),
    Row("multi_leader_store:DENSE_KEYS_MAX", SITES, "keys", f"{TRAFFIC} conflicts lag_mean", LEADERS),
    Row("multi_leader_store:MULTI_LEADER_BATCH_MAX", SITES, "keys", f"{TRAFFIC} conflicts lag_mean", LEADERS),
    Row("multi_leader_store:MULTI_LEADER_HEAD_MAX", SITES, "clients", f"{TRAFFIC} conflicts", LEADERS,
        lambda n: (n - 16) // 4),
    Row("multi_region:MULTI_REGION_CHUNK_MAX", REGIONS, "keys", f"{TRAFFIC} availability", FAILOVER),
    Row("multi_region:MULTI_REGION_CHUNKS", REGIONS, "keys", f"{TRAFFIC} availability", FAILOVER,
        lambda n: 256 * n),
    Row("partitioned_log:FEW_BROKERS", LOG, "brokers", "leader_changes isr_shrinks writable consumed",
        TOPIC | {"partitions": 20}),
    Row("partitioned_log:FEW_CONSUMERS", LOG, "group_plan", "rebalances partitions_moved pause_time consumed",
        GROUP, idle=lambda n: f"time=99, change=consumers, value={n}"),
    Row("partitioned_log:FEW_PARTITIONS", LOG, "partitions", "rebalances partitions_moved consumed", GROUP),
    Row("partitioned_log:CACHED_PARTITIONS", LOG, "partitions", "leader_changes consumed latency_mean",
        TOPIC),
    Row("partitioned_log:DLAB_GROUP_FEW_CURSORS", LOG, "partitions", "consumed writable",
        TOPIC | {"consumers": 1}),
    Row("flow_control_pipeline:PLAIN_SCANNED_MAX", "queueing.flow_control_pipeline", "stages",
        "throughput latency_mean", {"jobs": 3000, "arrival_rate": 50}),
    Row("station:DLAB_SERVERS_FEW", "queueing.station", "servers", "latency_mean throughput",
        {"jobs": 5000, "arrival_rate": 800, "service": "exponential(10ms)", "discipline": "ps"}),
    Row("station:DLAB_SERVERS_RATES", "queueing.station", "servers", "latency_mean throughput",
        {"jobs": 5000, "arrival_rate": 5000, "service": "exponential(10ms)", "discipline": "ps"}),
    Row("placement:FEW_NODES", "sharding.hash_placement", "nodes", "moved load_cv",
        {"algorithm": "rendezvous", "keys": 20_000}),
    Row("metric_store:NORMAL_FROM", "observability.metric_store", "counter_rate", "shown_rate peak_rate",
        {"scrape_interval": 1, "jobs": 100}),
]  # fmt: skip


def sizes_of(row: Row) -> list[int]:
    n = row.at(row.constant if isinstance(row.constant, int) else threshold_scan.value_of(row.constant))
    return [n, n + row.step]


@pytest.mark.former_defaults
@pytest.mark.parametrize("row", ROWS, ids=lambda row: f"{row.constant}-{row.model.split('.')[1]}-{row.size}")
def test_one_more_changes_little(row: Row) -> None:
    sizes = sizes_of(row)
    values = [row.idle(n) if row.idle else n for n in sizes]
    below, above = (
        dl.sweep(row.model, **row.settings | {row.size: value}, **HOW).array.ravel() for value in values
    )
    if "broken" in below.dtype.names:
        assert not below["violations"].any() and not above["violations"].any()
    assert any(below[name].any() for name in row.metrics.split())
    for name in row.metrics.split():
        a, b = below[name].astype(float), above[name].astype(float)
        if row.idle:
            assert np.array_equal(a, b), name
            continue
        # Five standard errors of the pairs, and what a metric gains that grows with the square of the size.
        noise = 5 * (a - b).std(ddof=1) / np.sqrt(REPS)
        assert abs(a.mean() - b.mean()) <= noise + 2 * a.mean() * row.step / sizes[0], (name, a, b)
        assert noise <= 0.3 * a.mean(), f"{name} is too noisy to show a jump: {a}, {b}"


def test_every_comparison_with_a_constant_has_a_row_or_a_reason() -> None:
    reasons = tomllib.loads(Path(__file__).with_name("thresholds.toml").read_text(encoding="utf-8"))
    explained = [
        f"{folder}:{constant}"
        for folders in reasons.values()
        for folder, constants in folders.items()
        for constant in constants.split()
    ]
    tested = {row.constant for row in ROWS if isinstance(row.constant, str)}
    found = threshold_scan.comparisons()
    unknown = {name: code for name, code in found.items() if name not in tested and name not in explained}
    assert not unknown, "if a size switches something here, add a row; if not, a reason to thresholds.toml"
    assert sorted(set(explained) - found.keys()) == [], "these are gone: remove them from thresholds.toml"
    assert len(set(explained) - tested) == len(explained)


@pytest.mark.parametrize(
    "code",
    [
        "enum { BIG = 5000 }; bool f(void) { return keys > BIG; }",
        "enum { BIG = 5000 }; bool f(void) { return BIG <= keys; }",
        "enum { FEW_KEYS = 50 }; int f(void) { return least(keys, FEW_KEYS); }",
        "bool f(void) { return c->keys >= 10000; }",
        "void f(void) { if (clients < 1 << 12) quick(); }",
    ],
)
def test_the_scan_finds_a_new_threshold(code: str) -> None:
    assert len(threshold_scan.comparisons({"models/family/new/run.c": code})) == 1

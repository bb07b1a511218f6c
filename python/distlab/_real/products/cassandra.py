"""The settings of Apache Cassandra 5.0. Defaults are those of its `Config.java` and `cassandra.yaml`.

The rules follow `FailureDetector`, `HintsDispatchTrigger`, `DynamicEndpointSnitch`, `AbstractReadExecutor`
and `StorageProxy`. The model's clients follow the Java driver 4.19 with its default settings.
"""

from __future__ import annotations

import math
import re
from typing import Any

from distlab._base.checks import short
from distlab._real import durations
from distlab._real.omissions import CRASHES, SILENT, Omission, fault, given, result
from distlab._real.product import (
    Product,
    Setting,
    Values,
    count,
    number,
    switch,
    word,
)

GOSSIP_INTERVAL = 1  # seconds between two heartbeats of a node
HINT_ROUND = 10  # seconds between two looks for hints to send (HintsService.startDispatch)
LONGEST_TIME = 1e6  # seconds; the model's limit, which no run exceeds
FIXED_LEVELS = {"ONE": 1, "LOCAL_ONE": 1, "TWO": 2, "THREE": 3}
LEVEL = word(*FIXED_LEVELS, "QUORUM", "LOCAL_QUORUM", "ALL")
BUSY_RATE = 10_000  # requests per second above which a node's processing time affects results


def _read_speculation(value: object) -> float | None:
    """Parse speculative_retry, and return its quantile, or None if reads never speculate."""
    text = str(value).strip(" '\"").upper()
    if text in ("NONE", "NEVER"):
        return None
    percentile = re.fullmatch(r"(\d+(?:\.\d+)?)P(?:ERCENTILE)?", text)
    if percentile is None or not 1 <= float(percentile[1]) < 100:
        raise ValueError(
            f"expected NONE or a percentile from 1 to below 100, such as 99p, not {short(value)}"
        )
    return float(percentile[1]) / 100


def _count_replies(level: str, replicas: int) -> int:
    """Return how many replicas must reply at a consistency level, in a cluster of one data centre."""
    replies = replicas if level == "ALL" else FIXED_LEVELS.get(level, replicas // 2 + 1)
    if replies > replicas:
        raise ValueError(f"the consistency level {level} needs more than replication_factor = {replicas}")
    return replies


def _derive_cluster(values: Values) -> dict[str, Any]:
    replicas = values["replication_factor"]
    is_periodic = values["commitlog_sync"] == "periodic"
    if is_periodic and values["commitlog_sync_period"] == 0:
        raise ValueError("commitlog_sync_period must be above 0 if commitlog_sync is periodic")
    return {
        "nodes": values["nodes"],
        "n": replicas,
        "r": _count_replies(values["consistency"], replicas),
        "w": _count_replies(values["write_consistency"] or values["consistency"], replicas),
        "read_repair": values["read_repair"].lower(),
        "digest_reads": True,
        "hedge_quantile": values["speculative_retry"],
        "gc_grace": min(values["gc_grace_seconds"], LONGEST_TIME),
        # The detector's phi is the silence, in mean intervals between heartbeats, divided by ln 10.
        "failure_timeout": values["phi_convict_threshold"] * math.log(10) * GOSSIP_INTERVAL,
        "heartbeat_interval": GOSSIP_INTERVAL,
        "replica_timeout": values["write_request_timeout"],
        "read_timeout": values["read_request_timeout"],
        "drop_late_writes": True,
        "drop_late_replies": True,
        "hint_ttl": min(values["max_hint_window"], LONGEST_TIME) if values["hinted_handoff_enabled"] else 0,
        "handoff": "rounds",
        "handoff_interval": HINT_ROUND,
        "anti_entropy": None,
        "latency_tolerance": values["dynamic_snitch_badness_threshold"] if values["dynamic_snitch"] else None,
        "storage": "async",
        "flush_interval": values["commitlog_sync_period"] if is_periodic else 0,
        "fsync_spread": 0.01,
        "ordering": "fifo",
        "driver": "cassandra",
        "coordinator": "replica",
        "timestamps": "client",
        "op_timeout": values["basic.request.timeout"],
        "retry_timeout": None,
    }


def _time_setting(name: str, default: str, milliseconds_max: int, parameter: str, note: str = "") -> Setting:
    """Make a time of cassandra.yaml. Under its name from before 4.1, it is a number of milliseconds."""
    read = durations.cassandra(milliseconds_max)
    return Setting(name, default, read, (parameter,), note, (f"{name}_in_ms",), alias_unit="ms")


SETTINGS = (
    Setting(
        "nodes", 3, count(1, 64), ("nodes",), "In one data centre.", in_product="(the size of the cluster)"
    ),
    Setting("replication_factor", 3, count(1, 16), ("n",), "Of the keyspace, where 3 is the usual choice."),
    Setting(
        "consistency",
        "LOCAL_ONE",
        LEVEL,
        ("r", "w"),
        "The level of reads and writes: ONE, TWO, THREE, QUORUM, ALL, LOCAL_ONE or LOCAL_QUORUM.",
        ("basic.request.consistency",),
    ),
    Setting(
        "write_consistency",
        None,
        LEVEL,
        ("w",),
        "The level of writes, if it differs.",
        in_product="(the level of a statement)",
    ),
    Setting(
        "basic.request.timeout",
        "2s",
        durations.hocon,
        ("op_timeout",),
        "Of the Java driver. A write that timed out may still take effect.",
    ),
    Setting("read_repair", "BLOCKING", word("BLOCKING", "NONE"), ("read_repair",), "Of the table."),
    Setting(
        "speculative_retry",
        "99p",
        _read_speculation,
        ("hedge_quantile",),
        "Of the table: NONE, or the percentile of latencies after which a read asks one more replica.",
    ),
    Setting("gc_grace_seconds", 864_000, durations.whole("seconds"), ("gc_grace",), "Of the table."),
    Setting(
        "phi_convict_threshold",
        8,
        number(5, 16),
        ("failure_timeout",),
        "A node counts as down after 2.3 s of silence for each unit, even if its process was killed.",
    ),
    _time_setting(
        "write_request_timeout",
        "2000ms",
        durations.LONG_MAX,
        "replica_timeout",
        "After this time, a coordinator keeps a hint, and a replica ignores the write.",
    ),
    _time_setting(
        "read_request_timeout",
        "5000ms",
        durations.LONG_MAX,
        "read_timeout",
        "Only after this time does a silent replica count as slow.",
    ),
    Setting("hinted_handoff_enabled", "true", switch, ("hint_ttl",), "Hints are sent in rounds, every 10 s."),
    _time_setting("max_hint_window", "3h", durations.INT_MAX, "hint_ttl"),
    Setting(
        "dynamic_snitch",
        "true",
        switch,
        ("latency_tolerance",),
        "A coordinator leaves a slow replica. Without it, the model reads the nearest replicas.",
    ),
    Setting("dynamic_snitch_badness_threshold", 1.0, number(0, 1000), ("latency_tolerance",)),
    Setting(
        "commitlog_sync",
        "periodic",
        word("periodic", "batch"),
        ("flush_interval",),
        "With periodic, a power cut loses a node's writes since its last fsync; a killed process does not.",
    ),
    _time_setting("commitlog_sync_period", "10000ms", durations.INT_MAX, "flush_interval"),
)

OMISSIONS = (
    Omission(
        "Drivers other than Java's. The Python driver keeps a key at one replica, so it sees fewer stale "
        "reads, and more of its requests fail while that node is stopped or cut off.",
        settings=("load_balancing_policy", "basic.load-balancing-policy.class"),
    ),
    Omission(
        "A coordinator that times out sends an error. The model's goes on, and its client waits.",
        (given("op_timeout") > given("replica_timeout")) & (SILENT | CRASHES),
    ),
    Omission(
        "Hints wait in memory for up to 10 s before a round can send them, and their delivery is throttled.",
        settings=("hints_flush_period", "hinted_handoff_throttle"),
    ),
    Omission(
        "Gossip also carries heartbeats through third nodes; the model's go directly.",
        fault("one_way", "partial", "bridge", "majority_ring"),
    ),
    Omission(
        "A lost write needs a hint or a repair in the model, whereas TCP sends it again.",
        given("loss") | fault("degrade", "gray"),
    ),
    Omission(
        "Data centres, racks and virtual nodes: the model has one ring, and SimpleSnitch.",
        settings=("endpoint_snitch", "num_tokens"),
    ),
    Omission(
        "Compaction, garbage collection, lightweight transactions, and nodetool repair unless you set "
        "anti_entropy.",
        result("throughput") > BUSY_RATE,
    ),
)

PRODUCTS: tuple[Product, ...] = (
    Product(
        "cassandra",
        "Cassandra",
        "replication.leaderless_quorum_kv",
        "cassandra",
        "A Cassandra cluster with clients that use its Java driver.",
        _derive_cluster,
        SETTINGS,
        OMISSIONS,
    ),
)

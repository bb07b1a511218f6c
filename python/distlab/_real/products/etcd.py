"""The settings of etcd. Defaults and limits are those of its `embed/config.go` and `etcdserver/raft.go`.

The model's clients follow etcd's Go library clientv3 (`retry.go`, `options.go`).
"""

from __future__ import annotations

import re
from typing import Any

from distlab._base.checks import warn
from distlab._real import durations
from distlab._real.omissions import (
    CRASHES,
    CUT_OFF,
    MOST_DOWN,
    NOTABLE,
    SILENT,
    Omission,
    chosen,
    fault,
    given,
    result,
    result_of_service,
)
from distlab._real.product import Product, Setting, Values, count, switch, word

ELECTION_TIMEOUT = Setting(
    "election-timeout",
    1000,
    durations.go_milliseconds,
    ("election_timeout",),
    "In ms, rounded down to whole heartbeats. Each member waits for 1 to 2 times as long, drawn anew "
    "in each term.",
)
HEARTBEAT_INTERVAL = Setting(
    "heartbeat-interval",
    100,
    durations.go_milliseconds,
    ("heartbeat_interval",),
    "In ms; about one round trip.",
)
MEMBERS = Setting(
    "members",
    3,
    count(1, 16),
    ("nodes",),
    "The number of voting members that --initial-cluster lists.",
    in_product="--initial-cluster",
)
CONSISTENCY = word("l", "s", "linearizable", "serializable")
DEFAULT_QUOTA = 2 << 30  # bytes
NO_QUOTA = 10**12  # the model's largest quota in bytes, used for "unlimited"
CATCH_UP_ENTRIES = 5000  # log entries that etcd keeps after a snapshot
REQUEST_TIME = 5  # seconds; a member times a request out after this plus two election timeouts (ReqTimeout)
BACKEND_INTERVAL = 0.1  # seconds between commits of the backend database, unless a setting gives them
REVOCATIONS_MAX = 1000  # leases that etcd revokes per second
BUSY_RATE = 10_000  # requests per second above which the backend database affects results
# Without a processing time or a bandwidth limit, the number of messages hardly affects results.
MESSAGES_ARE_COSTLY = given("processing") | given("bandwidth") | given("node_bandwidth")
ALL_CRASH = (MOST_DOWN + 1 > given("nodes")) | (CRASHES & (given("nodes") < 2))
LOSES_MESSAGES = (
    given("loss") | fault("degrade", "gray") | given("links", lambda links: (links["loss"] > 0).any())
)


def _as_flag(name: str) -> str:
    """Strip the prefix of an environment variable: ETCD_ELECTION_TIMEOUT stands for --election-timeout."""
    return re.sub(r"^ETCD(CTL)?_", "", name)


def timers(values: Values) -> dict[str, float]:
    """Return the heartbeat interval and the election timeout, which etcd rounds down to whole heartbeats."""
    timeout, tick = (round(values[timer.name] * 1000, 6) for timer in (ELECTION_TIMEOUT, HEARTBEAT_INTERVAL))
    if tick == 0:
        raise ValueError("heartbeat-interval must be above 0")
    if not 5 * tick <= timeout <= 50_000:
        raise ValueError(
            f"election-timeout must be at least 5 times heartbeat-interval ({tick:g} ms) and at most "
            f"50000 ms, not {timeout:g} ms"
        )
    return {"election_timeout": timeout // tick * tick / 1000, "heartbeat_interval": tick / 1000}


def _derive_cluster(values: Values) -> dict[str, Any]:
    limit = REQUEST_TIME + 2 * timers(values)["election_timeout"]
    if values["command-timeout"] > limit:
        warn(
            f"preset etcd: a member fails a request after {limit:g} s, before command-timeout",
            code="setting",
        )
    return timers(values) | {
        "nodes": values["members"],
        "pre_vote": values["pre-vote"],
        "read_mode": "local" if values["consistency"].startswith("s") else "read_index",
        "endpoint": "any" if values["endpoints"] == "all" else values["endpoints"],
        "op_timeout": min(values["command-timeout"], limit),
        "retry_timeout": None,
        "driver": "passive",
        "snapshot_every": values["snapshot-count"],
        "log_capacity": values["snapshot-count"] + CATCH_UP_ENTRIES,
        "election_spread": None,
        "check_quorum": True,
        "ignore_stale_votes": True,
        "timeout_restart": "ticks",
        "storage": "turns",
        "backend_interval": values["backend-batch-interval"] or BACKEND_INTERVAL,
        "fsync_spread": 0.01,
        "commit_notice": "at_once",
        "append_resend": "eager",
        "stream_snapshots": True,
        "batch_bytes": 1 << 20,
        "pipeline": 512,
        "chunk_bytes": 4096,
        "ordering": "fifo",
    }


CLUSTER = Product(
    "etcd",
    "etcd",
    "consensus.raft",
    "etcd",
    "An etcd cluster: its elections, writes and reads.",
    _derive_cluster,
    (
        MEMBERS,
        ELECTION_TIMEOUT,
        HEARTBEAT_INTERVAL,
        Setting("pre-vote", "true", switch, ("pre_vote",), "On by default since 3.5, and off in 3.4."),
        Setting(
            "consistency",
            "l",
            CONSISTENCY,
            ("read_mode",),
            "Of etcdctl get: l (linearizable), or s (serializable), with which a read can return old data.",
        ),
        Setting(
            "endpoints",
            "all",
            word("all", "leader", "follower"),
            ("endpoint",),
            "The members that a client is given: all, leader or follower. It avoids those that were killed "
            "(a crash with disk=cached) or removed, but not one that has lost power, is paused or is cut "
            "off. It sends a write once, and repeats a read after an error.",
        ),
        Setting(
            "command-timeout",
            "5s",
            durations.go,
            ("op_timeout",),
            "Of etcdctl. A member itself gives up after 5 s and two election timeouts. "
            "A write that timed out may still be committed.",
        ),
        Setting(
            "snapshot-count",
            10_000,
            count(1, 125_000),
            ("snapshot_every",),
            "The default is 100000 before 3.6.",
        ),
        Setting(
            "backend-batch-interval",
            "100ms",
            durations.go,
            ("backend_interval",),
            "Time between commits of the backend database; 0 means the default.",
        ),
    ),
    (
        Omission(
            "etcd shortens its first election and the model does not: set warmup above twice "
            "election-timeout.",
            (given("election_timeout") * 2 > given("warmup") + given("duration") * NOTABLE)
            & given("cold_start")
            & ~given("stop_at_leader"),
        ),
        Omission(
            "After an election, etcd before 3.4.20 can lose a request for a read index, and reads at that "
            "member then time out. The model asks again, as later versions do.",
            chosen("read_mode", "read_index")
            & ~chosen("endpoint", "leader")
            & result("leader_losses")
            & ~given("stop_at_leader")
            & result("read_latency_mean"),
        ),
        Omission(
            "An append of etcd holds any number of entries, and one of the model at most `batch`.",
            MESSAGES_ARE_COSTLY & (result("max_backlog") > given("batch")),
        ),
        Omission(
            "TCP delivers forwarded requests after a short partition; in the model they are lost.",
            CUT_OFF & ~chosen("endpoint", "leader") & result("throughput"),
        ),
        Omission(
            "TCP sends a lost message again. In the model, `loss` spares the clients' own messages, but a "
            "request that is lost in any other way, as between members, times out.",
            LOSES_MESSAGES & result("throughput"),
        ),
        Omission(
            "clientv3 sends any number of requests over one connection. In a graph, each request holds one "
            "of the row's `workers`: raise them, unless your code has such a limit.",
            result_of_service("wait_mean") > result_of_service("latency") * NOTABLE,
        ),
        Omission(
            "A client reconnects with gRPC's back-off, and the model's at once. So an outage of all members "
            "lasts longer in etcd.",
            ALL_CRASH & result("throughput"),
        ),
        Omission(
            "Keepalives, with which a client leaves a silent member. clientv3 has none by default; "
            "driver=keepalive comes close.",
            settings=("keepalive-time", "keepalive-timeout"),
        ),
        Omission(
            "The backend database takes time to write its pages, and commits early after 10,000 changes.",
            result("throughput") > BUSY_RATE,
        ),
    ),
    _as_flag,
)


def _derive_coordination(values: Values) -> dict[str, Any]:
    quota = values["quota-backend-bytes"]
    return timers(values) | {
        "system": "etcd",
        "nodes": values["members"],
        "session_timeout": values["ttl"],
        "compaction": values["etcd-compaction-interval"] or None,
        "space_quota": NO_QUOTA if quota < 0 else quota or DEFAULT_QUOTA,
    }


COORDINATION = Product(
    "etcd_coordination",
    "etcd",
    "consensus.coordination_service",
    "etcd",
    "An etcd cluster with clients that use its leases, locks and watches.",
    _derive_coordination,
    (
        MEMBERS,
        ELECTION_TIMEOUT,
        HEARTBEAT_INTERVAL,
        Setting(
            "ttl",
            60,
            durations.whole("seconds", 1),
            ("session_timeout",),
            "Of a lease, in seconds; 60 for concurrency.NewSession. etcd grants at least 1.5 election "
            "timeouts, rounded up.",
            ("WithTTL",),
        ),
        Setting(
            "etcd-compaction-interval",
            "5m",
            durations.go,
            ("compaction",),
            "Of Kubernetes' API server; 0 means never. etcd by itself does not compact unless told to.",
            ("compaction-interval",),
        ),
        Setting("quota-backend-bytes", 0, count(-(2**63)), ("space_quota",), "0: 2 GiB; below 0: none."),
    ),
    (
        Omission(
            "etcd's own auto-compaction, and the limit on the leases that it revokes per second.",
            result("expired_sessions") > REVOCATIONS_MAX,
            settings=("auto-compaction-mode", "auto-compaction-retention"),
        ),
        Omission(
            "The Go client renews leases only at half seconds, and gives one up by itself after its TTL.",
            result("client_partitions")
            | ((given("session_timeout") * NOTABLE < 0.5 / 2) & result("expired_sessions")),
        ),
        Omission(
            "gRPC's keepalive: the model's client leaves a silent member after two thirds of the TTL.",
            SILENT,
            settings=(
                "grpc-keepalive-interval",
                "grpc-keepalive-timeout",
                "keepalive-time",
                "keepalive-timeout",
            ),
        ),
        Omission("Pre-vote is always on, as it is by default since 3.5.", settings=("pre-vote",)),
        Omission(
            "The backend database and its commits. Set delay, fsync and notify_time for your machines.",
            result("throughput") > BUSY_RATE,
        ),
    ),
    _as_flag,
)

PRODUCTS: tuple[Product, ...] = (CLUSTER, COORDINATION)

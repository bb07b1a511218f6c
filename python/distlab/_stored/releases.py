"""The table of the defaults that have changed, and the stamps by which stored texts refer to it."""

from __future__ import annotations

import re
from typing import NamedTuple

from distlab._base.checks import short
from distlab._base.release import RELEASE

UNSTAMPED = "0.5.0"  # the last release that stamped nothing; no default changed before it
ANY_MODEL = "*"  # for a column of a table that many models share, such as "faults.disk"

# Where a model runs: by itself, as a service of a graph, or on the test bed.
ALONE, COMPONENT, DESIGN = PLACES = ("alone", "component", "design")
OFF_THE_BED = (ALONE, COMPONENT)


class Change(NamedTuple):
    """A default that has changed, or a parameter or column that is new."""

    release: str  # the first with the new default
    model: str
    name: str  # of a parameter, or "table.column"
    before: str | None  # the text that gives the old behaviour; None: it is new, and its default gives that
    places: tuple[str, ...] = PLACES  # leave out those in which a host chose another value


# In the order of the releases. tests/python/stored/test_defaults.py says which row is missing.
CHANGES: list[Change] = [
    Change("0.6.0", "services.graph", "queue", "128"),
    Change("0.6.0", "services.graph", "timeout", "1"),
    Change("0.6.0", "services.graph", "max_attempts", "3"),
    Change("0.6.0", "services.graph", "min_replicas", "2"),
    Change("0.6.0", "services.graph", "max_replicas", "100"),
    Change("0.6.0", "services.graph", "drain_time", "60"),
    Change("0.6.0", "consensus.lease_lock", "pause", "lognormal(median=100ms, sigma=1.5)"),
    Change("0.6.0", "links.failure_detector", "loss", "0.01"),
    Change("0.6.0", "links.failure_detector", "pause_rate", "3e-05"),
    Change("0.6.0", "links.failure_detector", "margin", "0.5"),
    Change("0.6.0", "links.failure_detector", "window", "100"),
    Change("0.6.0", "links.gossip_membership", "crashes", "1"),
    Change("0.6.0", "links.partition_probe", "probe_loss", "0.01"),
    Change("0.6.0", "links.rpc_ambiguity", "request_loss", "0.01"),
    Change("0.6.0", "links.rpc_ambiguity", "reply_loss", "0.01"),
    Change("0.6.0", "links.rpc_ambiguity", "crash_before", "0.001"),
    Change("0.6.0", "links.rpc_ambiguity", "crash_after", "0.001"),
    Change("0.6.0", "observability.log_pipeline", "incident_start", "10"),
    Change("0.6.0", "observability.metric_store", "rollout_rate", "5.787037037037037e-05"),
    Change("0.6.0", "observability.metric_store", "slow_servers", "1"),
    Change("0.6.0", "observability.trace_pipeline", "propagate", "0.98"),
    Change("0.6.0", "observability.trace_pipeline", "buffer_traces", "50000"),
    Change("0.6.0", "observability.trace_pipeline", "export_queue", "2048"),
    Change("0.6.0", "observability.trace_pipeline", "clock_skew", "0.005"),
    Change("0.6.0", "observability.trace_pipeline", "topology.queue", "128"),
    Change("0.6.0", "observability.trace_pipeline", "topology.timeout", "1"),
    Change("0.6.0", "observability.trace_pipeline", "topology.max_attempts", "3"),
    Change("0.6.0", "observability.trace_pipeline", "topology.min_replicas", "2"),
    Change("0.6.0", "observability.trace_pipeline", "topology.max_replicas", "100"),
    Change("0.6.0", "queueing.fanout_latency", "hedge_budget", "0.05"),
    Change("0.6.0", "queueing.quantile_pipeline", "slow_servers", "1"),
    Change("0.6.0", "replication.multi_leader_store", "partition", "30s"),
    Change("0.6.0", "replication.multi_leader_store", "heal_time", "10"),
    Change("0.6.0", "replication.causal_store", "heal_time", "0"),
    Change("0.6.0", "replication.crdt_replica", "heal_time", "30"),
    Change("0.6.0", "replication.multi_region", "outage", "300s"),
    Change("0.6.0", "replication.multi_region", "regions", "3"),
    Change("0.6.0", "services.autoscaler", "min_replicas", "2"),
    Change("0.6.0", "services.autoscaler", "max_replicas", "100"),
    Change("0.6.0", "services.autoscaler", "deadline", "1"),
    Change("0.6.0", "services.container_pod", "cpu_quota", "1"),
    Change("0.6.0", "services.container_pod", "memory_limit", "536870912"),
    Change("0.6.0", "services.container_pod", "container_mttf", "86400"),
    Change("0.6.0", "messaging.queue", "prefetch", "10"),
    Change("0.6.0", "messaging.queue", "visibility_timeout", "30"),
    Change("0.6.0", "messaging.queue", "max_deliveries", "5"),
    Change("0.6.0", "messaging.queue", "timeout", "5"),
    Change("0.6.0", "messaging.queue", "max_attempts", "3"),
    Change("0.6.0", "messaging.queue", "poison", "0.001"),
    Change("0.6.0", "messaging.queue", "heal_time", "600", (ALONE,)),
    Change("0.6.0", "messaging.partitioned_log", "heal_time", "2", (ALONE,)),
    Change("0.6.0", "messaging.partitioned_log", "failover_cost", "0"),
    Change("0.6.0", "messaging.partitioned_log", "assignor", "cooperative_sticky"),
    Change("0.6.0", "messaging.partitioned_log", "max_deliveries", "5"),
    Change("0.6.0", "messaging.outbox_relay", "crash_rate", "0.0002777777777777778"),
    Change("0.6.0", "messaging.outbox_relay", "broker_error", "0.0001"),
    Change("0.6.0", "messaging.outbox_relay", "drain_limit", "86400", (ALONE,)),
    Change("0.6.0", "messaging.event_store", "retries", "3"),
    Change("0.6.0", "transactions.engine", "isolation", "snapshot"),  # now that of `system`
    Change("0.6.0", "transactions.engine", "write_conflict", "first_updater"),
    Change("0.6.0", "transactions.engine", "deadlock_timeout", "0"),
    Change("0.6.0", "transactions.engine", "lock_timeout", "1"),
    Change("0.6.0", "transactions.engine", "max_attempts", "10"),
    Change("0.6.0", "transactions.saga", "step_failure", "0.02"),
    Change("0.6.0", "transactions.saga", "compensation_failure", "0.05"),
    Change("0.6.0", "transactions.saga", "compensation_retries", "3"),
    Change("0.6.0", "transactions.saga", "retries", "3"),
    Change("0.6.0", "transactions.saga", "timeout", "30"),
    Change("0.6.0", "transactions.saga", "caller_timeout", "3600"),
    Change("0.6.0", "transactions.saga", "drain_limit", "86400"),
    Change("0.6.0", "transactions.atomic_commit", "drain_limit", "7200"),
    Change("0.6.0", "transactions.atomic_commit", "vote_no", "0.01"),
    Change("0.6.0", "batch.dag", "max_attempts", "4"),
    Change("0.6.0", "consensus.coordination_service", "failover", "raft"),
    Change("0.6.0", "consensus.coordination_service", "election_timeout", "1"),
    Change("0.6.0", "consensus.coordination_service", "heartbeat_interval", "0.1"),
    Change("0.6.0", "replication.leaderless_quorum_kv", "digest_reads", None),
    Change(
        "0.6.0",
        "lab.fault_campaign",
        "subject",
        "services.graph(timeout=1, jobs=100, workers=1, queue=2, max_attempts=1)",
    ),
    Change("0.6.0", "consensus.paxos", "clients", "10"),
    Change("0.6.0", "consensus.paxos", "client_rate", None),
    Change("0.6.0", "consensus.raft", "clients", "10"),
    Change("0.6.0", "consensus.raft", "client_rate", None),
    Change("0.6.0", "consensus.raft", "cold_start", "true", (ALONE,)),
    Change("0.6.0", "consensus.raft", "resend", "on_timeout", OFF_THE_BED),
    Change("0.6.0", "consensus.raft", "storage", "sync", OFF_THE_BED),
    Change("0.6.0", "consensus.raft", "batch", "64", OFF_THE_BED),
    Change("0.6.0", "consensus.raft", "batch_while_busy", "false", OFF_THE_BED),
    Change("0.6.0", "consensus.raft", "pipeline", "8", OFF_THE_BED),
    Change("0.6.0", "consensus.raft", "pipeline_bytes", "16777216", OFF_THE_BED),
    Change("0.6.0", "consensus.raft", "uncommitted_bytes", "16777216", OFF_THE_BED),
    Change("0.6.0", "consensus.raft", "commit_notice", "at_once", OFF_THE_BED),
    Change("0.6.0", "consensus.raft", "append_resend", "eager", OFF_THE_BED),
    Change("0.6.0", "consensus.raft", "log_capacity", "4096", OFF_THE_BED),
    Change("0.6.0", "consensus.raft", "snapshot_every", "1000", OFF_THE_BED),
    Change("0.6.0", "consensus.raft", "chunk_bytes", "1024", OFF_THE_BED),
    Change("0.6.0", "consensus.raft", "stream_snapshots", "false", OFF_THE_BED),
    Change("0.6.0", "consensus.paxos", "resend", "on_timeout", OFF_THE_BED),
    Change("0.6.0", "consensus.paxos", "batch_while_busy", "false", OFF_THE_BED),
    Change("0.6.0", "replication.leader_follower_store", "resend", "on_timeout", OFF_THE_BED),
    Change("0.6.0", "replication.leader_follower_store", "batch_while_busy", "false", OFF_THE_BED),
    Change("0.6.0", "replication.leaderless_quorum_kv", "resend", "on_timeout", OFF_THE_BED),
    Change("0.6.0", "replication.leaderless_quorum_kv", "storage", "sync", OFF_THE_BED),
    Change("0.6.0", "replication.leaderless_quorum_kv", "retry_timeout", "none", OFF_THE_BED),
    Change("0.6.0", "replication.leaderless_quorum_kv", "drop_late_replies", "false", OFF_THE_BED),
    Change("0.6.0", "replication.leader_follower_store", "apply_time", "exponential(0.9ms)", OFF_THE_BED),
    Change("0.6.0", "consensus.raft", "nodes", "5", OFF_THE_BED),
    Change("0.6.0", "consensus.raft", "processing", "none", OFF_THE_BED),
    Change("0.6.0", "consensus.raft", "ordering", "none", OFF_THE_BED),
    Change("0.6.0", "consensus.raft", "read_fraction", "0.5", OFF_THE_BED),
    Change("0.6.0", "consensus.raft", "op_timeout", "2", OFF_THE_BED),
    Change("0.6.0", "consensus.raft", "election_timeout", "0.15", OFF_THE_BED),
    Change("0.6.0", "consensus.raft", "election_spread", "0.15", OFF_THE_BED),
    Change("0.6.0", "consensus.raft", "heartbeat_interval", "0.05", OFF_THE_BED),
    Change("0.6.0", "consensus.raft", "retry_timeout", "0.3", OFF_THE_BED),
    Change("0.6.0", "consensus.raft", "reads_anywhere", "false", OFF_THE_BED),
    Change("0.6.0", "consensus.paxos", "protocol", "single", (ALONE,)),
    Change("0.6.0", "consensus.paxos", "nodes", "none", (ALONE,)),
    Change("0.6.0", "consensus.paxos", "nodes", "5", (COMPONENT,)),
    Change("0.6.0", "consensus.paxos", "processing", "none", OFF_THE_BED),
    Change("0.6.0", "consensus.paxos", "fsync", "none", OFF_THE_BED),
    Change("0.6.0", "consensus.paxos", "ordering", "none", OFF_THE_BED),
    Change("0.6.0", "consensus.paxos", "read_fraction", "0.5", OFF_THE_BED),
    Change("0.6.0", "consensus.paxos", "op_timeout", "2", OFF_THE_BED),
    Change("0.6.0", "consensus.paxos", "timeout", "0.1", OFF_THE_BED),
    Change("0.6.0", "consensus.paxos", "retry_timeout", "0.3", OFF_THE_BED),
    Change("0.6.0", "replication.leaderless_quorum_kv", "nodes", "6", OFF_THE_BED),
    Change("0.6.0", "replication.leaderless_quorum_kv", "n", "3", OFF_THE_BED),
    Change("0.6.0", "replication.leaderless_quorum_kv", "r", "2", OFF_THE_BED),
    Change("0.6.0", "replication.leaderless_quorum_kv", "w", "2", OFF_THE_BED),
    Change("0.6.0", "replication.leaderless_quorum_kv", "processing", "none", OFF_THE_BED),
    Change("0.6.0", "replication.leaderless_quorum_kv", "fsync", "0s", OFF_THE_BED),
    Change("0.6.0", "replication.leaderless_quorum_kv", "ordering", "none", OFF_THE_BED),
    Change("0.6.0", "replication.leaderless_quorum_kv", "read_fraction", "0.5", OFF_THE_BED),
    Change("0.6.0", "replication.leaderless_quorum_kv", "op_timeout", "2", OFF_THE_BED),
    Change("0.6.0", "replication.leaderless_quorum_kv", "replica_timeout", "0.5", OFF_THE_BED),
    Change("0.6.0", "replication.leaderless_quorum_kv", "failure_timeout", "none", OFF_THE_BED),
    Change("0.6.0", "replication.leaderless_quorum_kv", "heartbeat_interval", "1", OFF_THE_BED),
    Change("0.6.0", "replication.leader_follower_store", "processing", "none", OFF_THE_BED),
    Change("0.6.0", "replication.leader_follower_store", "fsync", "0", OFF_THE_BED),
    Change("0.6.0", "replication.leader_follower_store", "op_timeout", "2", OFF_THE_BED),
    Change("0.6.0", "replication.leader_follower_store", "own_connections", "false", OFF_THE_BED),
    Change("0.6.0", "replication.leader_follower_store", "retry_timeout", "none", OFF_THE_BED),
    Change("0.6.0", "replication.leader_follower_store", "retry_delay", "0.1", OFF_THE_BED),
    Change("0.6.0", "replication.leader_follower_store", "failover_timeout", "10", OFF_THE_BED),
    Change("0.6.0", "replication.leader_follower_store", "heartbeat_interval", "1", OFF_THE_BED),
    Change("0.6.0", "replication.leaderless_quorum_kv", "clients", "10"),
    Change("0.6.0", "replication.leaderless_quorum_kv", "client_rate", None),
    Change("0.6.0", "replication.multi_leader_store", "clients", "60"),
    Change("0.6.0", "replication.multi_leader_store", "load", "closed"),
    Change("0.6.0", "replication.multi_region", "clients", "300"),
    Change("0.6.0", "replication.multi_region", "client_rate", None),
    Change("0.6.0", "lab.testbed", "store", None),
    Change("0.6.0", "lab.testbed", "shards", None),
    Change("0.6.0", "lab.testbed", "group_size", None),
    Change("0.6.0", "lab.testbed", "leaders", None),
    Change("0.6.0", "lab.testbed", "fsync_sharing", None),
    Change("0.6.0", "lab.testbed", "read_work", None),
    Change("0.6.0", "lab.testbed", "write_work", None),
    Change("0.6.0", "lab.testbed", "service", None),
    Change("0.6.0", "lab.testbed", "workers", None),
]


class NewerReleaseError(ValueError):
    """A stored text leaves out the defaults of a release that this one does not know."""


def split_release(version: str) -> tuple[int, ...]:
    """Return the three numbers of a version, without an ending such as ".dev0"; () if it is no version."""
    match = re.match(r"(\d{1,9})\.(\d{1,9})\.(\d{1,9})", version, re.ASCII)
    return tuple(map(int, match.groups())) if match else ()


def knows_defaults(version: str) -> bool:
    """Return whether the table gives a result of this version all its defaults, also those of a host."""
    return split_release(UNSTAMPED) <= split_release(version) <= split_release(RELEASE)


def settings_switch_on(release: str) -> bool:
    """Return whether a setting switched its mechanism on in this release. Before, it had no effect."""
    return split_release(release) > split_release(UNSTAMPED)


def derives_lengths(release: str) -> bool:
    """Return whether the default lengths of a run followed from its settings in this release."""
    return split_release(release) > split_release(UNSTAMPED)


def read_stamp(stamp: str | None, what: str) -> str:
    """Return the release whose defaults a text has. `what` is the text's name in errors."""
    if not stamp:
        return UNSTAMPED
    if not split_release(stamp):
        raise ValueError(f"expected a release such as {RELEASE} in the stamp of {what}, got {short(stamp)}")
    if split_release(stamp) > split_release(RELEASE):
        raise NewerReleaseError(
            f"{what} was made by distlab {stamp}, whose defaults this version ({RELEASE}) does not know: "
            "upgrade distlab"
        )
    return stamp


def list_changes(release: str) -> list[Change]:
    """Return the changes since a release that a text of it must undo."""
    return [
        change
        for change in CHANGES
        if change.before is not None and split_release(change.release) > split_release(release)
    ]

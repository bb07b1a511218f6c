"""The table of releases: which parameters each one added to the models that it already had.

A column of a table is called "parameter.column".
"""

from __future__ import annotations

ANY_MODEL = "*"  # for the columns of a table that many models share

# Release -> model -> the names that it gained, with spaces between them.
ADDED: dict[str, dict[str, str]] = {
    "0.3.0": {
        "*": "topology.retry topology.state_per",
        "batch.dag": "retry",
        "caching.eviction": "expiry_interval",
        "consensus.coordination_service": "sync_time",
        "links.rpc_ambiguity": "retry",
        "messaging.event_store": "retry",
        "messaging.outbox_relay": "retry",
        "messaging.partitioned_log": "replica_fetchers retry initial_delay_repeats fetch_wait fetch_bytes",
        "messaging.queue": "retry disconnect_after",
        "queueing.station": "shed",
        "replication.leader_follower_store": "reconnect_interval cuts_disconnect",
        "services.container_pod": "retry",
        "services.graph": "retry state_per",
        "services.load_balancer": "retry",
        "transactions.engine": "retry",
        "transactions.saga": "retry",
    },
    "0.4.0": {
        "*": (
            "links.from_site links.to_site links.node_sites links.client_sites topology.ejection_rounds_up "
            "topology.reconnect_backoff topology.reconnect_backoff_max"
        ),
        "caching.eviction": "duration warmup",
        "caching.tier": "arrival_rate read_fraction",
        "clocks.id_generator": "duration",
        "consensus.leader_election": "renew_deadline",
        "consensus.paxos": (
            "nodes quorum_system thrifty processing node_bandwidth fsync_bytes fsync value_size"
        ),
        "consensus.raft": "ignore_stale_votes node_bandwidth fsync_bytes",
        "links.gossip_membership": "variant tcp_probe gossip_to_dead sync_timeout",
        "messaging.event_store": "duration",
        "messaging.idempotent_consumer": "duration",
        "messaging.outbox_relay": "duration",
        "observability.trace_pipeline": "duration",
        "queueing.flow_control_pipeline": "duration warmup",
        "queueing.network": (
            "classes.load stations.lifo_threshold stations.capacity stations.queue stations.when_full "
            "stations.patience lifo_threshold capacity queue when_full patience routes.job_class "
            "routes.becomes demands.priority demands.patience"
        ),
        "queueing.quantile_pipeline": "duration",
        "queueing.station": "duration warmup",
        "replication.leader_follower_store": (
            "retry_timeout processing node_bandwidth fsync_bytes links ordering duplicate reorder corrupt "
            "link_queue"
        ),
        "replication.leaderless_quorum_kv": "processing node_bandwidth fsync_bytes value_size quorum_system",
        "replication.multi_leader_store": "arrival_rate read_fraction",
        "services.container_pod": "duration",
        "services.graph": "ejection_rounds_up reconnect_backoff reconnect_backoff_max duration warmup",
        "services.load_balancer": "ejection_rounds_up arrival_rate",
        "transactions.atomic_commit": "duration",
        "transactions.saga": "duration",
    },
    "0.5.0": {
        "*": "topology.inherent_share topology.contention topology.coherency",
        "consensus.paxos": "driver resend fsync_spread timeout_spread storage batch_while_busy cold_start",
        "consensus.raft": (
            "cold_start driver resend batch_while_busy commit_notice append_resend backend_interval "
            "stream_snapshots fsync_spread"
        ),
        "lab.testbed": "fsync_spread component_tables read_path",
        "queueing.network": "interarrival classes.interarrival",
        "quorum.system": "members.lie_probability lie_probability",
        "replication.leader_follower_store": "driver resend fsync_spread batch_while_busy own_connections",
        "replication.leaderless_quorum_kv": (
            "fsync_spread storage failure_timeout read_timeout heartbeat_interval handoff drop_late_writes "
            "drop_late_replies latency_tolerance hedge_quantile retry_timeout driver resend"
        ),
        "services.graph": "inherent_share contention coherency",
    },
}


def list_added(model: str) -> dict[str, str]:
    """Return the parameters and columns that a model has gained, each with the release that added it."""
    return {
        name: release
        for release, models in ADDED.items()
        for owner in (ANY_MODEL, model)
        for name in models.get(owner, "").split()
    }

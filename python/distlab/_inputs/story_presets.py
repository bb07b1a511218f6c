"""Presets that tell one model's story: they name the faults and safeguards that a plain call leaves out."""

from __future__ import annotations

from typing import NamedTuple


class Story(NamedTuple):
    """The settings under which a model shows a well-known problem."""

    model: str
    text: str  # one sentence that says what happens
    parameters: dict[str, object]

    @property
    def arguments(self) -> str:
        """The parameters as they are written in a call."""
        return ", ".join(f"{name}={_literal(value)}" for name, value in self.parameters.items())


def _literal(value: object) -> str:
    return f'"{value}"' if isinstance(value, str) else repr(value)


def stories_of(model: str) -> dict[str, Story]:
    """Return the stories of one model by name."""
    return {name: story for name, story in STORIES.items() if story.model == model}


STORIES: dict[str, Story] = {
    "paused_lock_holder": Story(
        "consensus.lease_lock",
        "Clients pause before they write, and a rare pause outlasts the lease, so that an update is lost.",
        {"pause": "lognormal(median=100ms, sigma=1.5)"},
    ),
    "blocking_raft": Story(
        "consensus.raft",
        "Servers begin without a leader, and wait for their disks after each command, so that one fsync "
        "limits the throughput.",
        {
            "cold_start": True,
            "storage": "sync",
            "batch_while_busy": False,
            "commit_notice": "at_once",
            "append_resend": "eager",
            "resend": "on_timeout",
            "batch": 64,
            "pipeline": 8,
            "log_capacity": 4096,
            "snapshot_every": 1000,
            "chunk_bytes": 1024,
            "stream_snapshots": False,
            "election_timeout": 0.15,
            "heartbeat_interval": 0.05,
            "retry_timeout": 0.3,
            "reads_anywhere": False,
            "nodes": 5,
            "processing": None,
            "ordering": "none",
            "read_fraction": 0.5,
            "op_timeout": 2,
        },
    ),
    "unretried_quorums": Story(
        "replication.leaderless_quorum_kv",
        "Clients send each operation once, and servers wait for their disks, so that every failure of a "
        "coordinator reaches a client.",
        {
            "retry_timeout": None,
            "storage": "sync",
            "drop_late_replies": False,
            "failure_timeout": None,
            "nodes": 6,
            "processing": None,
            "fsync": 0,
            "ordering": "none",
            "read_fraction": 0.5,
            "op_timeout": 2,
        },
    ),
    "slow_replay": Story(
        "replication.leader_follower_store",
        "Followers take 0.9 ms to replay a write, so that they fall behind and answer with old data.",
        {
            "apply_time": "exponential(0.9ms)",
            "processing": None,
            "fsync": 0,
            "own_connections": False,
            "retry_timeout": None,
            "op_timeout": 2,
        },
    ),
    "false_suspicions": Story(
        "links.failure_detector",
        "In two days, lost heartbeats and rare long pauses make observers suspect a live process.",
        {"loss": 0.01, "pause_rate": 3e-5, "duration": "2d"},
    ),
    "crashed_member": Story(
        "links.gossip_membership",
        "One of 128 members crashes, and the others need seconds to declare it dead.",
        {"crashes": 1},
    ),
    "ambiguous_timeouts": Story(
        "links.rpc_ambiguity",
        "Messages are lost and the server crashes, so a call that timed out may have been carried out.",
        {"request_loss": 0.01, "reply_loss": 0.01, "crash_before": 0.001, "crash_after": 0.001},
    ),
    "log_flood": Story(
        "observability.log_pipeline",
        "Failing requests write so many lines that the agents lose those of the incident.",
        {"incident_start": "10s"},
    ),
    "series_churn": Story(
        "observability.metric_store",
        "Five roll-outs a day leave dead series in memory, and one slow server distorts averaged quantiles.",
        {"rollout_rate": "5/d", "slow_servers": 1},
    ),
    "broken_traces": Story(
        "observability.trace_pipeline",
        "One hop in 50 drops the trace headers, and the clocks of the hosts disagree.",
        {"propagate": 0.98, "clock_skew": "5ms", "export_queue": 2048},
    ),
    "slow_server": Story(
        "queueing.quantile_pipeline",
        "One of ten servers is ten times as slow, and decides the 99th percentile of all requests.",
        {"slow_servers": 1},
    ),
    "conflicting_sites": Story(
        "replication.multi_leader_store",
        "A site is cut off for 30 s and goes on taking writes, which conflict with those of the others.",
        {"partition": "30s"},
    ),
    "region_loss": Story(
        "replication.multi_region",
        "The home region is down for 5 minutes, and users fail until the failover and DNS have followed.",
        {"outage": "300s"},
    ),
    "late_scale_up": Story(
        "services.autoscaler",
        "The load doubles, and requests miss their deadline of 1 s while the new replicas start.",
        {"deadline": "1s", "min_replicas": 2, "max_replicas": 100},
    ),
    "crashing_containers": Story(
        "services.container_pod",
        "Each container crashes once a day, and a chain of pods is down whenever one of them restarts.",
        {"cpu_quota": 1, "memory_limit": "512MiB", "container_mttf": "1d"},
    ),
    "poison_messages": Story(
        "messaging.queue",
        "One message in a thousand fails at every attempt, and becomes a dead letter after five deliveries.",
        {
            "poison": 0.001,
            "max_deliveries": 5,
            "visibility_timeout": 30,
            "prefetch": 10,
            "timeout": 5,
            "max_attempts": 3,
        },
    ),
    "unreliable_pipeline": Story(
        "messaging.outbox_relay",
        "Each process crashes once an hour, and the broker refuses one request in ten thousand.",
        {"crash_rate": 1 / 3600, "broker_error": 0.0001, "duration": "1h"},
    ),
    "conflicting_commands": Story(
        "messaging.event_store",
        "Commands for the same aggregate conflict, and each is repeated up to three times.",
        {"retries": 3},
    ),
    "retried_transactions": Story(
        "transactions.engine",
        "Transactions abort after a conflict or a second of waiting for a lock, and get ten attempts.",
        {"lock_timeout": 1, "max_attempts": 10},
    ),
    "failing_sagas": Story(
        "transactions.saga",
        "Services refuse 2 % of the steps, and 5 % of the attempts to compensate a step fail.",
        {
            "step_failure": 0.02,
            "compensation_failure": 0.05,
            "compensation_retries": 3,
            "timeout": 30,
            "retries": 3,
        },
    ),
    "vetoed_commits": Story(
        "transactions.atomic_commit",
        "Each participant votes no in 1 % of the transactions, which then abort everywhere.",
        {"vote_no": 0.01},
    ),
}

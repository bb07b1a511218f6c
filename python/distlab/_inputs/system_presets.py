"""Presets of whole systems: graphs with components, each with a failure that no single model shows."""

from __future__ import annotations

BLOCKING_RAFT = (
    "storage=sync, batch_while_busy=false, commit_notice=at_once, append_resend=eager, resend=on_timeout,"
    " batch=64, pipeline=8, log_capacity=4096, snapshot_every=1000, chunk_bytes=1024, stream_snapshots=false,"
    " processing=none, ordering=none, op_timeout=2"
)

SYSTEMS: dict[str, dict[str, object]] = {
    "leader_failover": {
        "topology": "name=api, calls=db, service=exponential(40ms), timeout=500ms;"
        "name=db, timeout=none, max_attempts=1,"
        " model=consensus.raft(nodes=3, election_timeout=1s, election_spread=none, retry_timeout=100ms,"
        f" {BLOCKING_RAFT})",
        "workers": 16,
        "max_attempts": 3,
        "arrival_rate": 250,
        "keys": 100,
        "faults": "kind=crash, node=db.leader, at=5s",
        "jobs": 6000,
    },
    "cold_cache": {
        "topology": "name=api, calls=cache, workers=400, service=1ms, max_attempts=1;"
        "name=cache, calls=db, workers=1000, model=caching.tier(capacity=2000, ttl=none, timeout=300ms);"
        "name=db, workers=4, queue=70, service=exponential(20ms), max_attempts=1",
        "max_attempts": 3,
        "queue": 128,
        "arrival_rate": 400,
        "keys": 3000,
        "zipf": 1,
        "read_fraction": 1,
        "faults": "kind=crash, node=cache, at=10s, lasts=1s",
        "jobs": 24_000,
    },
    "scaling_consumers": {
        "topology": "name=log, calls=store, workers=64, model=messaging.partitioned_log(partitions=32,"
        " consumers=1, service=1ms, poll_records=10, commit=after, max_deliveries=none,"
        " assignor=cooperative_sticky,"
        " redelivery_delay=10ms, heartbeat_interval=500ms, autoscaler=target, target_lag=10,"
        " scale_period=2s, startup_time=2s, scale_growth=none, max_replicas=32);"
        "name=store, workers=2, service=exponential(10ms), timeout=100ms, max_attempts=1",
        "timeout": "1s",
        "max_attempts": 3,
        "queue": 128,
        "arrival_rate": 150,
        "drain_time": 10,
        "jobs": 10_000,
    },
    "lagging_replicas": {
        "topology": "name=api, calls=cache, service=1ms; name=cache, calls=db, model=caching.tier(ttl=5s);"
        "name=db, model=replication.leader_follower_store(delay=50ms, read_routing=follower,"
        " apply_time=exponential(0.9ms), processing=none, fsync=0, own_connections=false,"
        " retry_timeout=none, op_timeout=2)",
        "workers": 64,
        "timeout": "1s",
        "max_attempts": 3,
        "queue": 128,
        "arrival_rate": 50,
        "keys": 20,
        "users": 10,
        "check_history": True,
        "jobs": 3000,
    },
    "double_write": {
        "topology": "name=api, calls=db, service=1ms, max_attempts=1;"
        "name=db, timeout=10ms, model=consensus.raft(nodes=3, fsync=exponential(2ms),"
        f" {BLOCKING_RAFT})",
        "timeout": "1s",
        "max_attempts": 3,
        "queue": 128,
        "arrival_rate": 100,
        "keys": 2,
        "read_fraction": 0.5,
        "check_history": True,
        "jobs": 4000,
    },
    "order_pipeline": {
        "topology": "name=api, calls=db, service=1ms;"
        "name=db, calls=log,"
        " model=messaging.outbox_relay(pattern=database_first, step_crash=0.01, crashing=writer,"
        " crash_rate=1/h);"
        "name=log, calls=consumer,"
        " model=messaging.partitioned_log(consumers=3, service=1ms, commit=after,"
        " assignor=cooperative_sticky);"
        "name=consumer, calls=store, model=messaging.idempotent_consumer(store=none, crash_probability=0.01);"
        "name=store, service=2ms",
        "workers": 32,
        "timeout": "1s",
        "queue": 128,
        "arrival_rate": 20,
        "jobs": 2000,
    },
}

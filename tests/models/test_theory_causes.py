"""The reason for a missing closed form names the setting that is the cause."""

import pytest

import distlab as dl

BURST = "time=0; time=0.01; time=0.02; time=1"
CASES = [
    ("replication.crdt_replica", "entries", {"bandwidth": 1e7}, "bandwidth"),
    ("replication.multi_region", "write_latency_mean", {"bandwidth": 1e7, "duration": 5}, "bandwidth"),
    ("replication.multi_region", "read_latency_mean", {"retry_timeout": 0.1, "duration": 5}, "retry_timeout"),
    ("replication.leaderless_quorum_kv", "stale_fraction", {"timestamps": "quorum"}, "timestamps"),
    ("services.rate_limiter", "admitted", {"limiter": "sliding_log", "warmup": 0}, "warmup of one"),
    ("services.rate_limiter", "admitted", {"rate_burst": 63.1}, "rate_burst"),
    ("services.load_balancer", "picks_to_cover", {"profile": "ramp"}, "steady"),
    ("observability.trace_pipeline", "complete_ratio", {"profile": "ramp", "export_queue": 2048}, "steady"),
    ("sharding.partitioned_store", "top_key_share", {"layout": "document"}, "layout"),
    ("sharding.partitioned_store", "scan_width", {"assignment": "jump"}, "assignment"),
    ("clocks.id_generator", "throughput", {"drift": 600}, "perfect clocks"),
    ("queueing.flow_control_pipeline", "loss", {"mode": "push", "arrival_times": BURST}, "arrival_times"),
]


@pytest.mark.parametrize(("model", "column", "setting", "word"), CASES)
@pytest.mark.may_warn("input: repeats about", "setting: fanout", "setting: outage_start")
def test_the_reason_names_the_cause(model, column, setting, word):
    assert word in dl.run(model, **setting).why_no_theory(column)

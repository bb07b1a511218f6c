"""Graphs of services with random features and faults."""

import random
from typing import Any

CELLS = """
workers=1,3 queue=1,none service=0,10ms timeout=10ms,40ms max_attempts=1,2 deadline=20ms,90ms
backoff=none,10ms deadline_propagation=check,cancel retry_budget=throttle,concurrency
retry_on=error,timeout|rejected retry_other_replica=true pushback=delay,stop idempotent=false
hedge_after=0,10ms hedge_copies=3 hedge_cancel=false breaker=calls,time breaker_scope=replica
breaker_slow_call=10ms call_order=parallel wait_for=1,2 blocking=false fanout=2 call_probability=0.5
called_for=low optional=true fallback=0,5ms delay=5ms,exponential(5ms) loss=0.1 replicas=2,5
error_probability=0.2 slow_replicas=1 failing_replicas=1 leak_probability=0.01 fault_scope=replica
balancer=round_robin,power_of_d,peak_ewma,ring health_check=shallow,deep outlier_detection=both
panic_threshold=0 bulkhead=fixed,aimd,gradient throttle=google limiter=leaky_bucket shed=codel,priority
discipline=lifo reject_cost=1ms dimmer=wait,utilisation autoscaler=target,step min_replicas=0
"""
FAULTS = ["crash", "pause", "isolate", "slow, amount=5", "gray, amount=0.5", "degrade, amount=0.3"]
HASTY = {
    "breaker_min_calls": 4, "breaker_wait": 0.1, "health_interval": 0.1, "health_timeout": 0.05,
    "ejection_share": 1, "rate_limit": 80, "rate_burst": 5, "scale_period": 1, "metric_window": 1,
    "startup_time": 0.5, "scale_down_window": 0, "max_replicas": 6, "think_time": "50ms", "timeout": 0.2,
    "low_priority_share": 0.5, "jobs": 250, "warmup_fraction": 0, "span_sampling": 1, "spans_max": 10**7,
    "max_attempts": 3, "queue": 128,
}  # fmt: skip


def mixed(seed: int) -> dict[str, Any]:
    """Four services with random features and faults."""
    rng = random.Random(seed)
    cells = [cell.split("=") for cell in CELLS.split()]
    rows = [
        row
        + "".join(f", {k}={rng.choice(v.split(','))}" for k, v in rng.sample(cells, rng.choice([1, 8, 25])))
        for row in ("name=a, calls=b|c", "name=b, calls=d|c", "name=c", "name=d")
    ]
    plan = [f"kind={kind}, target=random, rate=3, duration=0.1" for kind in rng.sample(FAULTS, seed % 4)]
    load = rng.choice(["open", "closed", "partly_open", "paced"])
    return HASTY | {"topology": ";".join(rows), "faults": ";".join(plan) or None, "load": load, "seed": seed}

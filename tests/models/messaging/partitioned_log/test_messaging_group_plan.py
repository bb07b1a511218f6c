"""Planned changes of a consumer group, against the closed forms of a backlog."""

import numpy as np
import pytest

import distlab as dl

LOG = "messaging.partitioned_log"
BASE = {
    "brokers": 1,
    "replication_factor": 1,
    "min_insync": 1,
    "partitions": 4,
    "partitioner": "round_robin",
    "seed": 1,
}
BASE |= {
    "arrival_rate": 40,
    "interarrival": "constant(1)",
    "consumers": 2,
    "assignor": "cooperative_sticky",
    "service": 0.025,
    "poll_records": 10,
}
BASE |= {"delay": 1e-6, "commit": "after", "duration": 100, "heal_time": 0, "interval": 1}


def run(plan, **changes):
    return dl.run(LOG, **BASE | changes, group_plan=plan, keep="group_series")


@pytest.mark.parametrize("consumers", [1, 2, 4, 5, 8])
def test_consumers_beyond_the_partitions_add_nothing(consumers):
    r = run(f"time=0, change=arrival_rate, value=5; time=10, change=consumers, value={consumers}")
    rate = r.tables["group_series"]["consumer_throughput"]["num"][30:90].mean()
    assert rate == pytest.approx(min(consumers, 4) / 0.025, rel=0.02)
    assert r.metrics["violations"] == 0


@pytest.mark.parametrize(
    ("step", "growth"),
    [
        ("change=arrival_rate, value=3", 120 - 80),
        ("change=service, target=1, value=4", 20 - 10),
        ("change=service, value=4", 40 - 20),
        ("change=poison, target=3", 10),
        ("change=hot_partition, target=0, value=1", 40 - 20),
    ],
)
def test_lag_grows_by_the_difference_of_the_rates_and_not_before_the_step(step, growth):
    case = {"service": 0.05 if "hot" in step else 0.025}
    stuck = {"retry_blocks": "partition"} if "poison" in step else {}
    calm = run(None, **case).tables["group_series"]
    r = run(f"time=20, {step}", **case, **stuck).tables["group_series"]
    assert np.array_equal(calm[:20], r[:20])
    assert (r["unprocessed"][90] - r["unprocessed"][30]) / 60 == pytest.approx(growth, abs=0.5)


def test_a_limit_on_deliveries_costs_one_record_and_a_skip_the_whole_backlog():
    stuck = {"max_deliveries": None, "retry_blocks": "partition"}
    aside = run("time=20, change=poison, target=3; time=50, change=max_deliveries, value=3", **stuck).metrics
    skip = run("time=20, change=poison, target=3; time=50, change=skip, target=3", **stuck).metrics
    assert (aside["dead_letters"], aside["reset_skipped"]) == (1, 0)
    assert skip["reset_skipped"] == pytest.approx(30 * 10, abs=1)
    assert max(aside["final_lag"], skip["final_lag"]) < 5


def test_smaller_polls_end_a_loop_of_rebalances():
    stall = "time=5, change=service, value=20; time=15, change=service, value=1"
    case = {"poll_records": 150, "poll_interval": 3, "duration": 200}
    assert run(stall, **case).metrics["final_lag"] > 4000
    assert run(stall + "; time=40, change=poll_records, value=20", **case).metrics["final_lag"] < 10


@pytest.mark.parametrize(
    "step",
    ["consumers, value=1.5", "consumers, value=1e5", "poison, target=4", "restart, target=2", "skip, value=3",
     "hot_partition, value=0.5", "poll_records, value=0", "arrival_rate, target=1"],
)  # fmt: skip
def test_a_step_that_does_not_fit_is_refused(step):
    with pytest.raises(ValueError, match="group_plan, row 0"):
        run(f"time=1, change={step}")

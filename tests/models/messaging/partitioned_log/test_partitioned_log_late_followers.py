"""A follower that falls silent delays acknowledgements only until the leader's next check of its lag."""

import random

import pytest

import distlab as dl

pytestmark = pytest.mark.tier("quick")

LAG_MAX = 0.1
REPLICA_DELAY = 0.01
RETURNS_AT = 0.5
CLUSTER = {
    "brokers": 2,
    "replication_factor": 2,  # a lone leader moves the watermark at once, so rejoining takes time
    "partitions": 1,
    "acks": "all",
    "min_insync": 1,
    "arrival_rate": 300,
    "duration": 1.2,
    "interval": 0.005,
    "replica_lag_max": LAG_MAX,
    "replica_delay": REPLICA_DELAY,
}


def longest_stall(series):
    """The longest time for which the watermark stood still below the end of the leader's log."""
    behind = series[series["watermark"] < series["log_end"]]
    stalls = (behind["time"][behind["watermark"] == mark] for mark in set(behind["watermark"]))
    return max(times[-1] - times[0] for times in stalls)


@pytest.mark.filterwarnings("ignore::distlab.DistlabWarning")
def test_no_follower_holds_the_watermark_for_longer_than_the_lag_allows():
    """The follower drops out, returns, and stops again: before, while or after it rejoins the ISR."""
    rng = random.Random(1)
    for seed in range(30):
        stops_at = RETURNS_AT + rng.uniform(0, 8 * REPLICA_DELAY)
        faults = dl.faults(
            {"kind": "pause", "node": 1, "time": 0.1, "duration": RETURNS_AT - 0.1},
            {"kind": "pause", "node": 1, "time": stops_at, "duration": 0.6},
        )
        run = dl.run("messaging.partitioned_log", **CLUSTER, faults=faults, seed=seed, keep="series")
        # The leader checks twice in each LAG_MAX, and the last fetch may still be on its way.
        assert LAG_MAX / 2 < longest_stall(run.tables["series"]) <= 1.5 * LAG_MAX + 2 * REPLICA_DELAY, seed

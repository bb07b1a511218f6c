"""Slack, 2022: designs that pass and fail, and what the notebook says about the outage."""

import numpy as np

import distlab as dl
from distlab.lesson.labs import slack_2022

REPLICAS = {"by_user.workers": 2}
NEW_TABLE = {"topology": {"router": {"calls": "by_channel"}, "by_channel": {"replicas": 2}}}
SECOND_CACHE = {"topology": {"cache": {"calls": "second_cache"}}}
RETRIES = {"web.max_attempts": 10, "web.backoff": 0.1, "router.timeout": 0.3}
SHORT_QUEUE = {"router.workers": 12, "router.queue": 5}


class OnlyInTime:
    """Admits a query if those ahead of it leave enough time before its timeout."""

    def __init__(self, rate=100.0):
        self.rate = rate  # queries a second that the database completes

    def admit(self, in_flight, time_left):
        return (in_flight + 1) / self.rate < 0.7 * time_left


def remedies(lab):
    newest_first = {"router.workers": 4, "router.discipline": "lifo", "deadline_propagation": "check"}
    policy = {"router.shed": OnlyInTime, "router.shed.rate": 2 / lab.query_time}
    return {
        "a table by channel behind a short queue": NEW_TABLE | RETRIES | SHORT_QUEUE,
        "a second cache, and the newest query first": SECOND_CACHE | RETRIES | newest_first,
        "read replicas and an admission policy": REPLICAS | RETRIES | policy,
    }


def failures(lab):
    return {
        "ten times the servers": {"by_user.workers": 10},
        "refuse everything": {"web.limiter": "token_bucket", "web.rate_limit": 1},
        "outwait the fault": REPLICAS | {"router.timeout": 3, "router.workers": 12, "router.queue": 10_000},
        "only a second cache": SECOND_CACHE,
        "a second cache and the longest timeout": SECOND_CACHE | {"router.timeout": slack_2022.PATIENCE},
        "a short queue without a purchase": RETRIES | SHORT_QUEUE,
        "a new table with retries, but no limit": NEW_TABLE | RETRIES,
        "replicas and a long timeout": REPLICAS | {"router.timeout": 4, "cache.coalesce": True},
    }


def claim_the_outage_outlasts_its_trigger():
    """The rollout ends at # s, but the outage keeps getting worse.

    The database works at full speed, and nearly all its answers come too late to be stored.
    """
    for seed in range(3):
        run = dl.run(lab.model, **lab.system | {"warmup_fraction": 0.4}, keep="load", seed=seed)
        goodput = run.table("load")["goodput"]
        assert goodput[34:39].mean() < goodput[14:19].mean() < 0.6 * lab.load
        assert run["by_user.utilisation"] > 0.99 and run["router.timeout_ratio"] > 0.99


def claim_the_load_alone_is_harmless():
    """Without the rollout, the same load is harmless."""
    assert calm["success_ratio"] == 1


def claim_reported_remedy():
    """The new table survives the larger rollout, but not an empty pool, even with a throttle."""
    throttle = {"web.limiter": "token_bucket", "web.rate_limit": 1.2 * lab.load}
    failed = design_task.grader(lab.design(NEW_TABLE | throttle)).failed_trials
    assert "One pool is emptied" in failed and "A larger rollout" not in failed


def claim_scatter():
    """each miss asks all four shards"""
    run = dl.run(lab.model, **lab.system | {"faults": None, "jobs": 2000}, keep="replica_load", seed=1)
    rows = run.table("replica_load")
    calls = [rows["calls"][rows["instance"] == k].sum() for k in np.unique(rows["instance"])[-5:]]
    assert np.allclose(calls, calls[0])  # the router and the shards


def longest_wait(load, step=0.01):
    """A fluid model without retries: each missing key is asked for until its first answer is stored."""
    rate, capacity, ttl = load / lab.keys, 1 / lab.query_time, slack_2022.TTL
    cached = np.full(slack_2022.CACHE_NODES, rate * ttl / (1 + rate * ttl))
    asked, expiring = cached.copy(), cached / ttl  # asked: cached, or with a query under way
    fills, backlog, longest = np.zeros((round(60 / step), len(cached))), 0.0, 0.0
    emptied = {round(k * slack_2022.ROLLOUT_GAP / step): k for k in range(slack_2022.REPLACED)}
    for tick in range(round(12 / step)):
        if (node := emptied.get(tick)) is not None:
            asked[node] -= cached[node]
            cached[node] = expiring[node] = 0
        backlog = max(0, backlog + step * (load * (1 - cached.mean()) - capacity))
        longest = max(longest, backlog / capacity)
        first = step * rate * (1 - asked)
        fills[tick + round(backlog / capacity / step)] += first
        asked += first - step * expiring
        cached += fills[tick] - step * expiring
    return longest


def check_the_threshold_is_where_the_wait_reaches_the_timeout():
    found = lab._tipping_point
    assert longest_wait(0.94 * found) < slack_2022.TIMEOUT < longest_wait(1.06 * found)


def numbers():
    says("The rollout ends at # s", day["last_change_time"])


def edit_more_loads():
    """Then add loads to this sweep."""
    recovered = edited(("[100, 600]", "[100, 150, 500, 600]"), cell="loads = dl.sweep(").loads.mean(
        "recovered"
    )
    assert list(recovered) == [1, 1, 0, 0]


def edit_try_a_design():
    """Try a design before you hand it in."""
    design = "lab.design({})", 'lab.design({"web.backoff": "500ms"})'
    mild, hard = (
        edited(design, *change, cell="troubles = {").mine.sel(faults="one empty node").mean("success_ratio")
        for change in ([], [("node=cache.1", "node=cache")])
    )
    assert hard < 0.7 < mild

"""The conclusions of L12.08. The tests run them with the notebook's variables."""

import warnings

from distlab.lesson.graders import replicas_or_shards

STORE = "replication.leader_follower_store"
capacity = 0.5 / half_load.mean("utilisation")
within, above, three = busy.values()


def claim_shares():
    """Replicas share the reads, but each of them replays every write."""
    rates = dict(followers=[1, 4], duration=20, reps=2, seed=1)
    one, four = dl.sweep(STORE, **forum, **rates, read_rate=400, write_rate=0).mean("utilisation")
    assert 3.7 < one / four < 4.1
    one, four = dl.sweep(STORE, **forum, **rates, read_rate=1, write_rate=400).mean("utilisation")
    assert abs(one - 0.4) < 0.02 and abs(four - 0.4) < 0.02


def claim_limit():
    """times the traffic of one server, and ten more add little

    no number of replicas takes more than 1 / w times the traffic of one server
    """
    assert 3.4 < capacity[4] < 3.7 and capacity[-1] - capacity[4] < 0.7
    varied = forum | dict(read_time="exponential(1ms)", apply_time="exponential(1ms)", seed=2)
    many = dl.run(STORE, **varied, followers=30, read_rate=400, write_rate=100, duration=60)
    assert 4 < 0.5 / many.utilisation < 5


def claim_lag():
    """Overloaded replicas can answer quickly while their data grows older and older.

    the lag grows for as long as the load lasts
    """
    assert within.lag_max < 0.3 and above.lag_max > 1 and above.success_ratio == 1
    longer = dl.run(STORE, **forum | dict(seed=2), followers=10, read_rate=3000, write_rate=750, duration=200)
    assert longer.lag_max > 7 * above.lag_max and longer.success_ratio == 1
    assert longer.read_latency_p99 < 0.015


def claim_few_replicas():
    """With only three replicas, the reads need more than half"""
    longer = dl.run(STORE, **forum | dict(seed=2), followers=3, read_rate=1800, write_rate=450, duration=200)
    for made in three, longer:
        assert made.lag_max < 0.2 and made.read_latency_p99 > 1
    assert longer.success_ratio < 0.5


def claim_shards():
    """more replicas or a cache for reads cannot help, but shards can"""
    with warnings.catch_warnings():
        warnings.simplefilter("ignore", dl.DistlabWarning)  # of the lag that grows without a limit
        assert not replicas_or_shards.grader(1, 30, "cache").goals[0].ok
    for seed in range(1, 4):
        for design in (3, 5, "none"), (3, 3, "cache"):
            assert all(goal.ok for goal in replicas_or_shards.grader(*design, seed=seed).goals)
        assert not replicas_or_shards.grader(2, 5, "cache", seed=seed).goals[0].ok


def claim_share_of_the_work():
    """What counts is the writes' share of the work, and not of the requests."""
    searches = forum | dict(read_time="4.75ms", followers=10, duration=40, reps=2, seed=2)
    used = dl.sweep(STORE, **searches, read_rate=400, write_rate=100).mean("utilisation")
    assert abs(2 / used / laws.sel(nodes=10, serial=0.05).mean("speedup") - 1) < 0.06


def check_capacity_of_ten_replicas():
    check(
        "capacity, by Amdahl's law",
        laws.sel(nodes=10, serial=0.2).mean("speedup"),
        capacity[4],
        tolerance=0.03,
    )


def numbers():
    says("Ten replicas take only # times the", capacity[4])
    says("the reads take at most # ms. The", 1000 * above.read_latency_p99)


def edit_1():
    mine = edited("duration=100, followers=[4, 5]").mine
    lag, p99 = 1000 * mine.mean("lag_max"), 1000 * mine.mean("read_latency_p99")
    assert min(lag[0], p99[0]) > 500
    says("against about # ms and # ms", lag[1], p99[1], to=10)


def edit_2():
    ten = edited("followers=10, slow_follower=[1, 1.25, 1.5, 2]").mine.mean("lag_max")
    assert list(ten > 0.5) == [False, False, False, True]
    assert edited("followers=20, slow_follower=[1.5, 2]").mine.mean("lag_max")[-1] > 0.5


def edit_3():
    overload = "followers=10, read_rate=3000, write_rate=750"
    plain, bounded = (
        edited(overload).mine,
        edited(overload, 'read_routing="bounded", max_staleness="100ms"').mine,
    )
    assert bounded.mean("lag_max") < 0.1 < plain.mean("lag_max") and bounded.mean("success_ratio") == 1
    says("from about # ms to # ms", *(1000 * one.mean("read_latency_p99") for one in (plain, bounded)), to=10)

"""The conclusions of L02.08. The tests run them with the notebook's variables."""

import numpy as np

STORE = "replication.leader_follower_store"
story = {name: value for name, value in shop.items() if name not in ("write_rate", "heartbeat_interval")}
at_leader = bounded.mean("leader_reads")
unnoticed = 1 - probes.mean("alerted")[2]


def claim_both_ends():
    """The bound loads the leader at both ends

    Heartbeats must be closer together than the bound minus their delay, or fresh followers refuse reads
    """
    longer = story | dict(duration=1000, read_rate=5, reps=1, delay="exponential(10ms)", seed=2)
    longer |= dict(read_routing="bounded", max_staleness=0.1)
    idle, usual, busy = dl.sweep(STORE, **longer, write_rate=[1, 60, 190]).mean("leader_reads")
    assert idle > 0.8 and usual < 0.37 and busy > 0.55
    assert dl.sweep(STORE, **longer, write_rate=1, heartbeat_interval=0.05).mean("leader_reads") < 0.37
    assert free.mean("staleness_p99")[0] < 0.02
    distant = longer | dict(delay="60ms", apply_time=0, write_rate=1, duration=200)
    often, seldom = dl.sweep(STORE, **distant, heartbeat_interval=[0.035, 0.08]).mean("leader_reads")
    assert often < 0.38 and seldom > 0.6


def claim_needed():
    """Our followers refuse somewhat more than they must"""
    edges, counts = free.histogram("staleness", len(at_leader) - 1)
    really_old = counts[edges[:-1] >= 0.1].sum() / counts.sum()
    assert 0.5 < 1 / 3 + really_old < at_leader[-1]


def claim_tail():
    """Staleness has a long tail that grows with the write load"""
    tail = free.mean("staleness_p99")
    assert (np.diff(tail) > 0).all() and tail[-1] > 5 * free.mean("staleness_p50")[-1]


def claim_bound():
    """A bound limits the age of answers as far as the clocks agree

    A bound is only as good as the clocks.
    """
    reply = 0.0005  # the way back to the reader
    assert bounded.array["staleness_max"].max() <= 0.1 + reply < free.mean("staleness_max")[-1]
    assert 0.5 + 0.03 < skewed.staleness_max < 1.5


def claim_probes():
    """A thousand clean probes say little about a rate of one in 10,000"""
    assert 0.3 < unnoticed < 0.45 and shards.mean("metric_mean") > 1e-3


def check_refusals_at_night():
    rates = np.array([1, 3, 10])
    instant = story | dict(apply_time=0, read_routing="bounded", max_staleness=0.1)
    night = dl.sweep(STORE, **instant, write_rate=rates)
    expected = 1 / 3 + 2 / 3 * np.exp(-rates * 0.09) * (1 - 0.09)
    check("reads at the leader, if applying takes no time", expected, night, column="leader_reads")


def check_tests_that_find_an_old_read():
    check("tests that find an old read", "theory", probes, column="alerted")


def check_shards_are_weighted_by_their_reads():
    check("old reads over all shards", "theory", shards, column="metric_mean")


def numbers():
    says("it answers # % during a sale, and # % at night", *100 * at_leader[[-1, 0]])
    says("during a sale it is # ms, but", 1000 * free.mean("staleness_p50")[-1])
    says("in a hundred is over # ms old.", 1000 * free.mean("staleness_p99")[-1])
    says("With 1,000 probes, # % of", 100 * unnoticed)
    says("That one shard makes # in 10,000", 10_000 * shards.mean("metric_mean"))


def edit_1():
    night = edited('delay="70ms"').mine.sel(write_rate="night").mean("leader_reads")
    assert night[0] < 0.36 and night[1] > 0.5
    assert (edited('delay="100ms"').mine.mean("leader_reads") == 1).all()


def edit_2():
    shares = [
        100 * edited(*change).mine.sel(write_rate="sale", heartbeat_interval=1).mean("leader_reads")
        for change in ([], ['max_staleness="200ms"'], ["apply_workers=2"])
    ]
    says("from # % to # %, and a second thread to # %", *shares)


def edit_3():
    day = edited('profile="bursts"', "peak_factor=3").mine.sel(write_rate="day", heartbeat_interval=1)
    says("the leader answers # %, because bursts", 100 * day.mean("leader_reads"))

"""The conclusions of L16.03. The tests run them with the notebook's variables."""

RAFT = "consensus.raft"
TORN = dict(crash_disk="torn", sector=64, fsync="exponential(10ms)", restart="exponential(100ms)")
TORN |= dict(crash_rate=2, loss=0.05, duration=5, warmup=0)
three, five = 100 * lies.sel(fsync_lie=0.3).mean("violations")


def claim_replay():
    """With a checkpoint every 10 minutes, recovery takes # minutes on average. It grows by half a minute for
    each minute of the interval.

    A crash has to replay half a checkpoint interval on average.

    The sum is least near Young's interval
    """
    for interval, seconds in zip([2, 5, 10, 20, 40, 60], recoveries.mean("recovery_time"), strict=True):
        assert abs(seconds / (30 + 30 * interval) - 1) < 0.08
    young = recoveries.mean("young_interval")[0]
    near = [young / 2, young, 2 * young]
    around = dl.sweep("messaging.event_store", **exchange, checkpoint_interval=near, reps=10, seed=1)
    assert around.mean("wasted_fraction").argmin() == 1


def claim_frequent_crashes():
    """This holds while the interval is much shorter than the time between crashes."""
    often = exchange | dict(crash_mttf="30min", crashes=200)
    runs = dl.sweep("messaging.event_store", **often, checkpoint_interval="60min", reps=5, seed=1)
    assert runs.mean("recovery_time") > 1.5 * (30 + 3600 / 2)


def claim_synced():
    """Recovery loads a snapshot and replays the log after it. With an fsync before each acknowledgement, no
    acknowledged write is lost."""
    runs = dl.sweep(
        dl.preset("blocking_raft"), **TORN, nodes=[1, 3], heal_time=2, snapshot_every=10, reps=10, seed=2
    )
    assert not runs.array["violations"].any() and not runs.array["lost"].any()
    assert runs.mean("snapshots").all()


def claim_unsynced():
    """Acknowledging before the fsync loses the writes since the last flush.

    You might expect half an interval of writes, which is 15. It is more because a flush may leave out the
    last, incomplete page of the log.
    """
    lost = unsynced.mean("lost")
    assert 0 < lost[0] < lost[2] < lost[4]
    assert abs(lost[2] - sum(real[0].values) / len(real[0].values)) < 5
    whole = dl.preset("postgresql_standby", settings=dict(synchronous_commit="off")) | dict(flush_page=None)
    load = dict(flush_interval=1, write_rate=30, write_size=168, delay="10ms", duration=60, reps=60, seed=1)
    dies = dl.fault("crash", node=0, every="10s")
    takeover = dict(failover_timeout="1s", heartbeat_interval="0.2s", faults=dl.faults(dies))
    without_pages = dl.sweep(
        "replication.leader_follower_store", apply_time="exponential(0.9ms)", **whole | load, **takeover
    )
    assert abs(without_pages.mean("lost") - 15) < 4


def claim_lies():
    """Five servers make it rarer (# %), but not safe.

    Raft tolerates servers that are silent, not servers that forget.
    """
    small, large = (lies.sel(nodes=n).mean("violations") for n in (3, 5))
    assert small[0] == large[0] == 0 and 0 < large.sum() < small.sum()


def check_mean_recovery():
    check("recovery in seconds, by the formula", 30 + 600 / 2, 60 * guess.measured, tolerance=0.03)


def check_time_wasted():
    check("share of time wasted", "theory", recoveries, column="wasted_fraction")


def check_torn_writes_are_harmless():
    honest = dl.sweep(dl.preset("blocking_raft"), **TORN, heal_time=0, reps=40, seed=1)
    check("violations with honest disks whose last write may be torn", 0, honest, column="violations")


def numbers():
    says("every 10 minutes, recovery takes # minutes on", guess.measured)
    says("time between crashes), which is # minutes here.", recoveries.mean("young_interval")[0] / 60)
    says(
        "with a flush every second, # acknowledged writes", float(unsynced.sel(flush_interval=1).mean("lost"))
    )
    says("of the fsyncs return early, # % of", three)
    says("Five servers make it rarer (# %), but", five)


def least_waste(*changes):
    """The best interval in minutes, and its waste in per cent."""
    minutes = [2, 4, 5, 7, 10, 15, 30]
    waste = 100 * edited(f"checkpoint_interval={[60 * one for one in minutes]}", *changes).mine.mean(
        "wasted_fraction"
    )
    return minutes[waste.argmin()], waste.min()


def edit_1():
    mine = edited().mine
    assert list(mine.mean("recovery_time")[1:3] < 120) == [True, False]
    waste = 100 * mine.mean("wasted_fraction")
    says("It wastes # % of the time, against # % at best", waste[1], waste.min())


def edit_2():
    interval, waste = least_waste('crash_mttf="30min", checkpoint_cost="1min"')
    assert interval == 7 and 23 < waste < 27


def edit_3():
    faster = least_waste('crash_mttf="30min", checkpoint_cost="15s"')
    rarer = least_waste('crash_mttf="2h", checkpoint_cost="1min"')
    assert (faster[0], rarer[0]) == (4, 15)
    says("the waste, to # % and # %", faster[1], rarer[1])

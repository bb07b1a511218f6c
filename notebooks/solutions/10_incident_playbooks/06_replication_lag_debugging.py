"""The conclusions of L10.06. The tests run them with the notebook's variables."""

import numpy as np

from distlab.lesson.graders import lag_diagnosis


def last_rows(runs, point):
    return np.array([runs.replay(point, rep, keep="lag").table("lag")[-1] for rep in range(runs.reps)])


def catching_up(**settings):
    """The time from the end of a stall of 60 s until the lag is gone."""
    rows = dl.run(STORE, **usual, **settings, duration=200, keep="lag", seed=1).table("lag")
    return rows["time"][(rows["time"] > 63) & (rows["lag"] < 0.1)][0] - 63


def claim_workers():
    """Four workers prevent this case of slow replay, and none of the other four incidents.

    More workers prevent lag only if replay itself is too slow.
    """
    for name, runs in incidents.items():
        one, _, four = runs.mean("backlog_mean")
        assert one > 500 and runs.mean("success_ratio").min() > 0.99  # the leader goes on taking writes
        assert four < 10 if name == "slow replay" else abs(four / one - 1) < 0.05


def claim_capacity():
    """workers that commit in order also wait for each other

    After a stall, more workers shorten the time to catch up.
    """
    heavy = usual | dict(apply_time="exponential(32ms)")  # work for 3.2 workers
    assert (
        last_rows(dl.sweep(STORE, **heavy, apply_workers=4, duration=60, reps=3, seed=2), 0)["lag"].min() > 10
    )
    for cause in ("replay_lock", "long_txn"):
        assert catching_up(**{cause: 60}, apply_workers=4) < catching_up(**{cause: 60}) / 2


def claim_signs():
    """The largest gap names the stage. The replay rate and the busy share tell the causes within replay apart"""
    for name, runs in incidents.items():
        rows = last_rows(runs, 0)
        positions = np.array([rows[column] for column in ("written", "received", "flushed", "applied")])
        stages = np.diff(positions, axis=0).argmin(axis=0)
        assert (stages == {"narrow link": 0, "slow disk": 1}.get(name, 2)).all()
    scope = {}
    exec(task.key["answer"], scope)  # noqa: S102
    assert lag_diagnosis.grader(scope["diagnose"], range(100, 130)).ok


def claim_failover():
    """At a failover, lag in the network costs writes, and lag in replay costs time.

    a lag of about 4 s in replay
    """
    far = dl.sweep(standby, delay="uniform(3.9s, 4.1s)", apply_time="exponential(1ms)", reps=10, seed=2)
    slow = dl.sweep(standby, delay="uniform(40ms, 60ms)", apply_time="exponential(42ms)", reps=10, seed=2)
    assert abs(far.mean("lost") / (40 * 4) - 1) < 0.1 and far.mean("unavailability") < 2.2
    assert slow.mean("lost") < 4 and slow.mean("unavailability") > 5
    lags = [replay.replay(0, rep, keep="lag").table("lag")["lag"][98] for rep in range(replay.reps)]
    assert 3.5 < np.mean(lags) < 4.5


def claim_cache():
    """A cache keeps old values after the lag has ended, so flush it once the followers have caught up."""

    def stale_after(*moves):
        played = dl.Drill("stale_reads", seed=13)
        for move in moves:
            played.act(*move)
            played.wait("8s")
        played.wait("12s")
        assert max(played.recent("seconds_behind", over="8s").values()) < 1
        return played.recent("stale_fraction", over="12s")["api"]

    repair, flush = ("reconnect", incident.truth.place), ("flush_cache",)
    assert stale_after(repair, flush) < 0.03 and stale_after(flush, repair) > 0.1


def claim_positions():
    """Now 5 entries are written, 4 received, 2 flushed and 1 replayed."""
    events = lesson.walks[0].listing().partition("S0 puts entry write=5")[0]
    latest = [events.rpartition(f"S1 has {name}=")[2][0] for name in ("last", "flushed", "applied")]
    assert latest == ["4", "2", "1"]


def check_time_to_catch_up():
    check(
        "after a lock of 60 s: 6,000 / (200 − 100)", 60, catching_up(replay_lock=60), tolerance=0.1, unit="s"
    )


def check_waiting_loses_nothing():
    both = dict(followers=2, write_rate=40, reads=0, ack="majority", slow_follower=100, delay="10ms")
    crash = "kind=crash, node=0, at=4; kind=isolate, node=0, at=4"
    timers = dict(failover_timeout=0.5, heartbeat_interval=0.1, duration=12)
    waits = dl.sweep(STORE, apply_time="exponential(0.9ms)", **both, **timers, faults=crash, reps=10, seed=1)
    check("no write is lost if each waits for a follower", 0, waits, column="lost")


def numbers():
    says("lag in the network lose # writes. The", network.mean("lost")[-1])
    says("in replay loses only the # that were", replay.mean("lost"))
    says("the outage lasts # s instead of # s.", outage, network.mean("unavailability")[-1])


def edit_1():
    six, seven = edited("apply_workers=[6, 7]", warns=["unsettled"]).mine.mean("lag_mean")
    assert six > 1 > seven
    assert edited('apply_time="32ms"').mine.mean("lag_mean")[0] < 1


def edit_2():
    lag = (
        edited("apply_conflicts=[0, 0.1, 0.3]", warns=["unsettled"])
        .mine.sel(apply_conflicts=0.3)
        .mean("lag_mean")
    )
    says("the lag is # s with 16 workers, and # s with four", lag[-1], lag[0])


def edit_3():
    plots = 'for y in "read_your_writes", "success_ratio", "leader_reads": mine.plot(y=y)'
    mine = edited(
        'apply_workers=4, reads=1, read_routing=["follower", "token", "bounded"]',
        then=plots,
        warns=["unsettled"],
    ).mine
    assert mine.mean("read_your_writes")[0] > 0.99 and mine.mean("leader_reads")[2] > 0.99
    assert 0.7 < mine.mean("success_ratio")[1] < 0.8

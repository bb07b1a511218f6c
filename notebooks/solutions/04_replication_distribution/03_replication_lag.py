"""The conclusions of L04.03. The tests run them with the notebook's variables."""

import numpy as np

longest = growth.mean("lag_max")


def claim_cliff():
    """The alert gives no warning before the follower is overloaded.

    Under a steady load below the follower's capacity, the lag stays short

    Above it, the lag grows for as long as the overload lasts.

    (writes per second / capacity − 1) · seconds of overload
    """
    worst = growth.array["lag_max"]
    assert (worst[:-2] < 1).all() and (worst[-2:] > 1).all()
    runs = dl.sweep(STORE, **shop, write_rate=[900, 1100], duration=[30, 300], seed=2, reps=2)
    below, above = runs.mean("lag_max")
    assert (below < 0.3).all() and np.allclose(above, [3, 30], rtol=0.15)


def claim_workers():
    """More workers help if replay is too slow and the writes are independent

    A second worker is enough, unless nearly all writes change the same row
    """
    assert [tried(f"workers {moment}")[0] for moment in "ABC"] == [False, False, True]
    rush = dict(**shop, write_rate=1090, duration=10, reps=4, seed=2)
    assert (dl.sweep(STORE, **rush, apply_workers=2, apply_conflicts=[0, 0.5]).mean("lag_mean") < 0.05).all()
    assert dl.sweep(STORE, **rush, apply_workers=8, apply_conflicts=1).mean("lag_mean") > 0.25


def claim_users():
    """A read that comes sooner than the lag misses the user's own write."""
    on, off = (users.sel(synchronous_commit=level).mean("read_your_writes") for level in ("on", "off"))
    assert (on[:2] == 1).all() and not on[2:].any() and off[3] > 0.6 and off[-1] == 0


def claim_failover():
    """A failover loses what the follower has not received, and waits for what it has not replayed."""
    assert late.lost == 1 and [tried(f"loses {moment}")[0] for moment in "ABC"] == [True, False, False]
    fire = dl.faults(*(dl.fault(kind, node=0, at=10) for kind in ("crash", "isolate")))
    busy = dict(followers=1, write_rate=100, reads=0, warmup=0, faults=fire, duration=30, reps=10, seed=2)
    quick, slow = (dl.sweep(STORE, **busy, **OPERATOR, apply_time=time) for time in ("1ms", "20ms"))
    assert (slow.array["lost"] == quick.array["lost"]).all()
    assert (slow.array["unavailability"] > quick.array["unavailability"] + 5).all()


def claim_bursts():
    """A burst overloads the follower while it lasts"""
    assert (
        dl.sweep(STORE, **shop, write_rate=900, profile="bursts", duration=60, reps=3, seed=1).mean("lag_max")
        > 1
    )


def check_lag_is_a_queue():
    loads = [500, 700, 900]
    queue = dl.sweep("queueing.analytic", arrival_rate=loads, service_rate=1000)
    steady = dl.sweep(STORE, **shop, write_rate=loads, duration=20, reps=10, seed=2)
    expected = queue.mean("latency_mean") + 0.001
    check("mean lag below capacity: a queue plus the trip", expected, steady, column="lag_mean")


def numbers():
    says("the longest lag is still # s. Two", longest[-3])
    says("Two months later it is # s. The", guess.measured)
    says("The lag does grow, from # ms on", 1000 * growth.mean("lag_mean")[0])
    says("ms on average to # ms after", 1000 * growth.mean("lag_mean")[3])
    says("replay is, which went from # % to", 100 * growth.mean("utilisation")[0])
    says("% to # % in", 100 * growth.mean("utilisation")[3])


def edit_1():
    peak, seconds = recovery("write_rate=910", "duration=60")
    assert round(seconds / peak) == 10


def edit_2():
    transaction = ('replay_lock="3s"', 'long_txn="3s"'), "write_rate=800"
    one, eight = recovery(*transaction), recovery(*transaction, "apply_workers=8")
    for peak, _ in one, eight:
        says("The peak stays at # s", peak)
    says("shrinks from # s to # s", one[1], eight[1])


def edit_3():
    bursts = ('replay_lock="3s",', ""), 'profile="bursts"', "peak_factor=3", "write_rate=[400, 500]"
    assert list(edited(*bursts).mine.mean("lag_max") > 1) == [False, True]


def recovery(*changes):
    """The peak of the plotted lag, and the time from there until it is below 50 ms, in seconds."""
    picture = edited(*changes, ("mine.plot(", "picture = mine.plot(")).picture
    times, lag = picture.axes.lines[0].get_xydata().T
    peak = lag.argmax()
    return lag[peak] / 1000, times[peak + (lag[peak:] < 50).argmax()] - times[peak]

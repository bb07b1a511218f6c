"""The conclusions of L04.02. The tests run them with the notebook's variables."""

import numpy as np

PAIR = dict(followers=1, ack="any", delay="300ms", client_delay="50ms", reads=0, warmup=0)
IMPATIENT = dict(PAIR, op_timeout=1, retry_timeout=None, write_rate=0.5, seed=26)
OUTAGE = "kind=isolate, node=1, at=0.5s, lasts=1.4s"


def claim_quiet_day():
    """a failover loses the writes that no follower has received

    which is the write rate times the delay

    A synchronous leader adds a round trip to each write
    """
    delays = quiet.coords["delay"]
    waiting, at_once = (quiet.sel(ack=ack).mean("write_latency_mean") for ack in standby["ack"])
    assert np.allclose(waiting - at_once, 2 * delays, atol=0.001)
    short = dict(followers=1, failover="manual", failover_timeout=1.1, reads=0, warmup=0, duration=4)
    near = dict(client_delay="0.5ms")
    runs = dl.sweep(STORE, **short, **fire(1), **near, write_rate=40, delay=[0.05, 0.1], reps=400, seed=3)
    assert np.allclose(runs.mean("lost"), [2, 4], rtol=0.1)


def claim_sale():
    """The semi-synchronous leader loses nothing at first.

    orders, as many as the asynchronous one. The synchronous leader loses none.

    loses no acknowledged write as long as a follower that confirmed it takes over

    turns asynchronous when the follower is too slow, and can then lose just as much
    """
    semi, never, always = (runs.array["lost"] for runs in lost.values())
    assert not semi[0].any() and never[0].all() and not always.any()
    assert np.allclose(semi[3:], never[3:], rtol=0.02) and abs(semi[-1].mean() / 2000 - 1) < 0.15
    longer = sale | fire(200) | dict(duration=204, delay="exponential(5ms)", op_timeout=60, seed=3)
    semi, never, always = (dl.run(STORE, **longer, **mode).lost for mode in modes.values())
    assert always == 0 and abs(semi / never - 1) < 0.02
    assert (600 - 500_000 / 936) * 200 < semi < (600 - 500) * 200  # entries sent together share a header
    assert alone.lost == 2


def claim_timed_out():
    """A write that timed out may still take effect.

    the client has given up and shown an error
    """
    events = dl.run(STORE, **IMPATIENT, faults=OUTAGE, duration=4, trace=True).trace.frame()
    gave_up, replayed = events[events.label == "gives up"], events[events.label == "replay"]
    assert len(gave_up) == 1 and gave_up.time.max() < 1.9 < replayed.time.max()


def claim_slow_follower():
    """A slow follower costs little, unless the leader has to wait for all of them."""
    four = dict(ack="any", followers=4, delay="exponential(5ms)", write_rate=50, reads=0, reps=5, seed=2)
    four |= dict(client_delay="0.5ms")
    usual, slow = (
        dl.sweep(STORE, **four, ack_count=[1, 2, 3, 4], slow_follower=factor).mean("write_latency_mean")
        for factor in (1, 10)
    )
    assert (slow[:3] < 2 * usual[:3]).all() and slow[3] > 5 * usual[3]


def claim_unknown_outcome():
    """it would have vanished if the leader had died before the link came back"""
    dies = f"{OUTAGE}; kind=crash, node=0, at=1.8s"
    setting = dict(IMPATIENT, duration=6, failover="manual", failover_timeout=1.1)
    gone = dl.run(STORE, **setting, faults=dies)
    assert gone.divergent == 1 and gone.lost == 0 and doubt.divergent == 0


def claim_long_sale():
    """After about a minute of this sale, they would all give up before the reply came."""
    long = sale | modes["synchronous"]
    early, late = (
        dl.run(STORE, **long | dict(warmup=start, duration=start + 20), seed=3).success_ratio
        for start in (20, 70)
    )
    assert early == 1 and late == 0


def check_synchronous_loses_nothing():
    check("orders lost by the synchronous leader", 0, lost["synchronous"], column="lost")


def numbers():
    says("After 20 s it loses # orders, as", guess.measured)
    says("its customers wait up to # s. After", lost["synchronous"].mean("write_latency_max")[-1])


def edit_1():
    longest = edited(then='mine.plot(y="write_latency_p99")').mine.sel(ack_timeout=5)
    assert longest.mean("lost") == 0
    says("orders wait about # s", longest.mean("write_latency_p99"))
    for lost in edited("write_rate=700").mine.mean("lost"):
        says("and about # are lost", lost, to=100)


def edit_2():
    assert not edited("write_rate=400").mine.mean("lost").any()
    bursts = edited("write_rate=400", 'profile="bursts"', "peak_factor=3", "reps=20").mine
    says("bursts lose about # on average", bursts.sel(ack_timeout=1).mean("lost"), to=10)


def edit_3():
    tight, enough = edited("write_rate=400", 'delay="100ms"', "ack_timeout=[0.21, 0.25]").mine.mean("lost")
    says("about # orders are lost; at", tight, to=10)
    assert enough == 0

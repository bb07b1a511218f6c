"""The conclusions of L03.07. The tests run them with the notebook's variables."""

from distlab.lesson import walk

RANDOM = dict(delay="exponential(5ms)", resource_delay="exponential(5ms)", duration=2000, reps=5, seed=2)
story = {name: value for name, value in payments.items() if name != "lease"}
counted = dl.sweep(LOCK, **story, lease="5s", duration=25_000, reps=10, seed=5)


def stalled(**changes):
    """The answer of the task: the network holds back the write of C0."""
    fault = dl.fault("clog", node=1, peer=3, at=2.25, lasts=2)
    return dl.run(LOCK, **pair | dict(faults=dl.faults(fault), duration=8, seed=12) | changes)


def claim_tail():
    """A longer lease makes late writes rarer, but does not end them.

    0.23 % exceed 7 s and 0.11 % exceed 10 s
    """
    for sweep in late, dl.sweep(LOCK, **story, **RANDOM, lease=[5, 10, 60]):
        risk = sweep.mean("overrun_risk")
        assert (risk[:-1] > risk[1:]).all() and risk[-1] > 0
        assert 0.0011 < risk[1] < 0.0023
    pauses = dl.lognormal(median=0.1, sigma=1.5)
    assert [round(pauses.quantile(1 - share)) for share in (0.0023, 0.0011)] == [7, 10]


def claim_sliders():
    """with a lease of 10 s, most late writes remain

    the risk changes more than a thousandfold
    """
    often, seldom = dl.sweep(LOCK, **story | dict(renew=[0.5, 3]), **RANDOM, lease=10).mean("overrun_risk")
    assert seldom / 2 < often < seldom
    others = {name: value for name, value in story.items() if name != "pause"}
    risk = dl.sweep(LOCK, tails, **others, **RANDOM, lease=10).mean("overrun_risk")
    assert risk[-1] > 1000 * risk[0] > 0


def claim_crash():
    """A lease frees the lock of a crashed holder.

    and the wait after a crash longer
    """
    crash = dl.faults(dl.fault("crash", node="leader", at=0.5))
    for seed in range(10):
        for lease in 3, 30:
            eager = pair | dict(lease=lease, think_time="10ms", faults=crash, seed=seed)
            assert dl.run(LOCK, **eager, duration=lease).holds == 1
            assert dl.run(LOCK, **eager, duration=lease + 3).holds > 1


def claim_pause():
    """A holder that pauses after its last check can erase its successor's update."""
    freeze = dl.faults(dl.fault("pause", node=1, at="2.31s", lasts="6s"))
    assert dl.run(LOCK, **pair, faults=freeze, duration=9, seed=12).corrupted > 0
    assert counted.mean("corrupted") > 0
    assert dl.sweep(LOCK, **story | dict(pause=None), **RANDOM).mean("corrupted") == 0


def claim_services():
    """More lock servers do not stop a late write.

    late writes are just as frequent with Redlock, or with ZooKeeper's kind of lease
    """
    services = dl.sweep(LOCK, **story, **RANDOM, algorithm=["store", "redlock", "session"])
    risk = services.mean("overrun_risk")
    assert 0 < risk.max() < 1.1 * risk.min()


def claim_clock():
    """one wrong clock can be enough"""
    jump = dl.faults(
        dl.fault("partial", node=3, peer=2, at=0),
        dl.fault("partial", node=4, peer=0, at=0),
        dl.fault("clock_jump", node=1, at=0.95, amount=5),
    )
    redlock = pair | dict(algorithm="redlock", stores=3, renew=None, faults=jump, duration=3.2, seed=12)
    assert dl.run(LOCK, **redlock, bug="expiry_on_wall_clock").corrupted > 0
    assert dl.run(LOCK, **redlock).corrupted == 0


def claim_delayed_write():
    """The file itself has to reject it"""
    assert stalled(lease=60).corrupted > 0
    assert stalled(fencing="resource").corrupted == 0
    cues = ["C0 sends release", "File receives read * C1", "apply write * token=1", "loses * token=2"]
    assert "end of the lease" not in walk(stalled(), *((cue, "") for cue in cues)).listing()


def check_late_writes_by_formula():
    check("share of late writes with a lease of 5 s, by the formula", "theory", counted, column="overruns")


def check_leases_do_not_overlap():
    # With fencing, the only invariant left to violate is that of the lock itself.
    guarded = dl.sweep(LOCK, **story, lease="5s", fencing="resource", duration=2000, reps=10, seed=5)
    check("grants while another client's lease was running", 0, guarded, column="violations")


def numbers():
    a_day = 10_000 * late.mean("overrun_risk")
    says("does not end them. Expect # a day", a_day[1])
    says("10 s, and one every # days with", 1 / a_day[-1])
    year = dl.lognormal(median=0.1, sigma=1.5).quantile(1 - 1 / (365 * 10_000))
    says("would have to last about # minutes. After", year / 60)
    redis = dl.measurements("redis", "lock", "corrupted", px=400, fencing=False)[0]
    says("of 0.25 s on average, # % of", 100 * redis.real)


def edit_1():
    usual = edited().mine
    wait = usual.mean("wait_mean")
    assert wait[2] < 1.2 * wait[0] and wait[-1] > 3 * wait[0]
    risk = edited('pause="exponential(308ms)"').mine.mean("overrun_risk")
    assert (risk[1:] < 1e-6 * usual.mean("overrun_risk")[1:]).all()


def edit_2():
    network = 'pause=None, resource_delay="lognormal(median=20ms, sigma=2)"'
    for share in edited(network, then='mine.plot(y="corrupted")').mine.mean("corrupted"):
        says("About # % of the writes erase", 100 * share)


def edit_3():
    abandoned = 100 * edited("renew=None", then='mine.plot(y="given_up")', warns=["event"]).mine.mean(
        "given_up"
    )
    says("# % is abandoned at 5 s, # % at 10 s, # % at 20 s", *abandoned[:3])
    assert abandoned[3] == 0


def edit_own_pauses():
    """To try the pauses from your own garbage collector's log"""
    with open("gc.csv", "w") as file:
        file.write("pause_ms\n" + "20\n" * 98 + "900\n12000\n")
    pauses = 'pause=dl.empirical.from_csv("gc.csv", "pause_ms", unit="ms")'
    risk = edited(pauses, warns=["input"]).mine.mean("overrun_risk")
    assert 0.005 < risk[0] < 0.015 and not risk[2:].any()

"""The conclusions of L03.03. The tests run them with the notebook's variables."""

usual = 1000 * crashes.sel(delay="5ms").mean("downtime_mean")
ratios = 1000 * real.frame()["real"] / real.frame()["election-timeout"]
basic, polite = (hasty.sel(pre_vote=name).mean("leaders") for name in ("basic Raft", "with pre-vote"))


def failovers(reps=100, **changes):
    return dl.sweep(dl.preset("blocking_raft"), **failover | dict(delay="5ms") | changes, reps=reps, seed=2)


def claim_spread():
    """With this timeout, the best spread is about ten times the delay of a message.

    Beyond that, more spread only delays the first candidate.
    """
    for delay, mean in (("5ms", 0.005), ("uniform(2ms, 8ms)", 0.005), ("20ms", 0.02)):
        runs = failovers(delay=delay, election_spread=[3 * mean, 10 * mean, 40 * mean])
        narrow, best, broad = runs.mean("downtime_mean")
        assert narrow > best < broad


def claim_longer_timeout():
    """each split vote costs more, so the best spread grows"""
    short, long = (
        failovers(200, election_timeout=timeout, election_spread=["30ms", "150ms"]).mean("downtime_mean")
        for timeout in ("150ms", "500ms")
    )
    assert short[0] - short[1] < long[0] - long[1] and long[0] > long[1]


def claim_split_votes():
    """Split votes are rare if the spread is many times the delay of a message.

    Three servers split the vote more often than five.
    """
    three, five = failovers(200, nodes=[3, 5], election_spread="100ms").mean("terms") - 2
    assert five < 0.05 < three


def claim_etcd():
    """so it grows with the election timeout

    So we expect a failover to take about 1.3 timeouts.
    """
    assert abs(etcd.mean("downtime_mean") / [0.5, 1, 2.5, 5] - 1.3).max() < 0.2
    assert abs(ratios - 1.3).max() < 0.2


def claim_short_timeout():
    """A timeout close to the heartbeat interval replaces healthy leaders when messages are lost."""
    assert basic[0] > 10 * polite[0] and basic[-1] < 1.5


def claim_pre_vote():
    """Pre-vote keeps a returning server from deposing the leader."""
    away = dict(nodes=3, faults="kind=isolate, node=follower, at=1s, lasts=1s", duration=3)
    runs = dl.sweep(
        dl.preset("blocking_raft"), **PLAIN | away | dict(pre_vote=[False, True]), reps=50, seed=1
    )
    without, with_it = runs.mean("leaders")
    assert without >= 2 and with_it == 1


def claim_patterns():
    """a leader that is cut off goes on beside the new one. A lease stops it."""
    bully, lock, lease = cut.mean("overlap")
    assert min(bully, lock) > 45 and lease == 0


def claim_evidence():
    """has been moved to new machines, and S2 is down"""
    assert [diagnose(cause).goals[0].value for cause in ("majority", "timeout")] == [1, 3]


def check_the_formula():
    expected, wide = 0.15 + 0.4 / 5 - 0.05 / 2 + 3 * 0.005, failovers(500, election_spread="400ms")
    check("mean failover with a spread of 400 ms", expected, wide, column="downtime_mean")


def check_leases_with_drift():
    drift = dict(drift=50_000, clock_spread="worst", lease_margin=0.1)
    story = dict(algorithm="lease", failure="cut_off", outage="60s", duration=150)
    leases = dl.sweep("consensus.leader_election", **story, **drift, reps=40, seed=7)
    check("time with two leaders, with clocks 5 % off and a margin of 10 %", 0, leases, column="overlap")


def numbers():
    says("a failover takes # ms with a spread of 5 ms, # ms with 50 ms, and # ms", *usual[[0, 3, -1]], to=10)
    says("drawn as diamonds, are # to # timeouts", ratios.min(), ratios.max())
    says("timeout of 60 ms gives # leaders in", basic[0], to=10)


def failover_ms(*changes):
    """For the spreads of 20, 50, 100, 200 and 400 ms."""
    return 1000 * edited(*changes).mine.mean("downtime_mean")


def edit_1():
    three, nine = failover_ms("nodes=3"), failover_ms("nodes=9")
    assert three.argmin() == 2 and nine.argmin() == 1
    says("faster: # ms at a spread", nine.min())
    says("take # ms at their best", three.min())


def edit_2():
    slow = failover_ms('fsync="10ms"')
    assert failover_ms().argmin() == 1 and slow.argmin() in {2, 3}
    says("at 20 ms a failover takes # ms", slow[0], to=10)


def edit_3():
    extra = failover_ms("pre_vote=True") - failover_ms()
    assert (extra > 0).all()
    says("rises by up to # ms", extra.max())

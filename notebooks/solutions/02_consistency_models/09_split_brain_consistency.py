"""The conclusions of L02.09. The tests run them with the notebook's variables."""

from distlab.lesson import walk

STORE = "replication.leader_follower_store"
usual = split.sel(failover_timeout=10)


def claim_two_tails():
    """both leaders acknowledge writes, and one side's writes are discarded

    they share a beginning, but each has a tail that the other lacks
    """
    for shown, broken in zip(lesson.walks, (parted, alone), strict=True):
        begins, ends = shown.find("takes over").time, shown.find("fault isolate ends").time
        saved = [e for e in shown.events if " acknowledges " in e.text and begins < e.time < ends]
        assert len({event.fields["actor"] for event in saved}) == 2
        assert shown.find("S0 truncates").fields["entries"] == broken.lost > 0


def claim_timeout():
    """Each of these timeouts discards the same # orders

    The loss begins with the partition, so a faster failover alone does not reduce it.
    """
    for delay in "1ms", "exponential(20ms)":
        settings = shop | dict(delay=delay, failover_timeout=[2, 10, 25, 35], reps=2, seed=2)
        *lost, without_failover = dl.sweep(STORE, **settings, fencing="off").mean("lost")
        assert max(abs(count / 1500 - 1) for count in lost) < 0.06 and without_failover == 0


def claim_conflicts():
    """The later you reconcile, the more there are."""
    later = dl.sweep(STORE, **shop | dict(duration=100, failover_timeout=10, reps=2), fencing="off")
    assert later.mean("conflicting") > 2 * usual.mean("conflicting") > 200


def claim_no_majority():
    """If no majority is needed, a single follower that is cut off can start a split brain."""
    stray = dl.faults(dl.fault("isolate", node=1, at=5, lasts=30))
    settings = shop | dict(faults=stray, failover_timeout=10, reps=4)
    voted, scripted = dl.sweep(STORE, **settings, fencing="off", failover=["quorum", "alone"]).array["lost"]
    assert voted.max() == 0 < scripted.min()


def claim_times_of_the_task():
    """The partition begins at 1.5 s, and the lease ends at 2.2 s."""
    shown = walk(with_lease())
    assert abs(shown.find("S0 has state=following").time - 2.2) < 1e-6
    assert abs(shown.find("S0 receives write * value=3").time - 1.7) < 0.01


def claim_lease():
    """With a lease, these runs never have two leaders at work

    A lease limits the loss to about one timeout of writes, if the clocks behave.

    A slow clock defeats a lease too
    """
    assert not leased.mean("two_leaders").any()
    assert abs(leased.mean("lost") / 50 - shop["failover_timeout"]).max() < 2
    plan = dl.faults(dl.fault("isolate", node=0, at=5, lasts=30), FAULTS["slow"][1] | dict(at=0))
    runs = dl.sweep(STORE, **shop | dict(faults=plan, failover_timeout=10), fencing="lease")
    assert runs.mean("two_leaders") > 0


def claim_majority():
    """Majority votes together with majority acknowledgement lose no acknowledged write

    Both defences turn lost orders into failed ones
    """
    assert not copied.mean("lost").any()
    for fault in "pause", "slow":
        plan = dl.faults(CUT, FAULTS[fault][1] | dict(at=1.8))
        settings = SMALL | dict(write_rate=50, fsync="200ms", faults=plan, duration=10, reps=10)
        runs = dl.sweep(STORE, **settings, fencing="off", ack="majority", seed=2)
        assert runs.mean("lost") == 0 < runs.mean("failovers")
    none, lease, majority = (runs.mean("success_ratio") for runs in defences.values())
    assert (none > lease).all() and (lease > majority).all()


def check_discarded_orders():
    check("orders discarded, by the formula", shop["write_rate"] / 2 * 30, usual, column="lost")


def check_lease_stops_the_old_leader():
    check("acknowledgements by a replaced leader, with a lease", 0, leased, column="violations")


def numbers():
    says("these timeouts discards the same # orders: all", guess.measured)
    says("the timeout of 10 s, # are in conflict", usual.mean("conflicting"))
    says("the lease are still lost: # orders at", leased.sel(failover_timeout=10).mean("lost"))


def edit_1():
    lengths = "[3, 6, 12, 20, 30]", "[8, 8.5, 9, 10.5, 11]"
    undefended, with_lease = edited(lengths).mine.mean("lost").T
    assert list(with_lease > undefended) == [False, False, True, True, False] and undefended[2] == 0
    says("the lease loses # orders", with_lease[2])


def edit_2():
    for more in [], ['ack="majority"']:
        mine = edited(("node=0", "node=1"), 'failover="alone"', *more).mine
        says("Neither does: # orders", mine.sel(outage=30, fencing="lease").mean("lost"), to=10)


def edit_3():
    assert not edited("nodes=2").mine.sel(fencing="no defence").mean("lost").any()
    crash = ('"isolate"', '"crash"'), ('y="lost"', 'y="success_ratio"'), "nodes=2"
    alone, witnessed = (
        100 * edited(*crash, *more).mine.sel(outage=30, fencing="no defence").mean("success_ratio")
        for more in ([], ["witnesses=1"])
    )
    says("only # % of the orders succeed. With a witness, # % do", alone, witnessed)

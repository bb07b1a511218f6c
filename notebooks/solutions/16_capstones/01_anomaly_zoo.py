"""The conclusions of L16.01. The tests run them with the notebook's variables."""

stale = 100 * after.mean("stale_fraction")
failed = [100 * (1 - runs.mean("success_ratio")[3]) for runs in designs.values()]
allowed = {level: {name for name in zoo if occurs[name][level] == ["occurs"]} for level in levels}
exact, *_, skewed = 100 * clocks.mean("is_linearizable")


def claim_replaced_leader():
    """Only the partition still causes stale reads: # % of the reads in these runs.

    Majority acknowledgement protects writes but not reads: a replaced leader answers from old data until
    something stops it.
    """
    assert not stale[:3].any() and stale[3] > 0 and not after["lost"].any()
    each = dl.axis("fault", list(faults), faults.get)
    other = store | dict(delay="exponential(20ms)", duration=60, reps=2, seed=2)
    design = dict(ack="majority", read_routing="leader", fencing="off")
    runs = dl.sweep(
        "replication.leader_follower_store", each, apply_time="exponential(0.9ms)", **other, **design
    )
    assert list(runs.mean("stale_fraction") > 0) == [False, False, False, True]
    assert all(found == ["holds"] for found in seen["+ lease"].values())


def claim_map():
    """Delay alone causes stale reads from followers. A partition adds a second leader, and the failover loses
    writes that only the old one had."""
    first = seen["as in the first scene"]
    assert first["no fault"] == ["stale read"]
    assert first["leader's site fails"] == ["stale read", "lost write"]
    assert first["leader is cut off"] == ["stale read", "lost write", "two leaders"]


def claim_price():
    """In a partition, the defences turn anomalies into failed operations."""
    assert failed[3] > failed[2] > 2 * failed[1]


def claim_standby():
    """It gets each write about 120 ms after the commit, and until then these reads miss it."""
    missed = standbys.mean("read_your_writes")
    assert abs(missed[:4] - 0.5).max() < 0.05 and missed[4] < 0.15 and not missed[5:].any()


def claim_without_faults():
    """Clock skew causes anomalies even when the network is perfect.

    Repeatable read and snapshot each allow an anomaly that the other stops, and only *serializable* stops all seven.
    """
    assert exact == 100 and skewed < 50
    assert [level for level in levels if not allowed[level]] == ["serializable"]
    locks, snapshot = allowed["repeatable read"], allowed["snapshot"]
    assert locks - snapshot and snapshot - locks


def check_majority_loses_nothing():
    check("lost writes with majority acknowledgement", 0, after, column="lost")


def check_read_committed():
    assert allowed["read committed"] == set(zoo) - {"dirty read"}


def numbers():
    says("partition still causes stale reads: # % of", stale[3])
    says("the operations that fail: # % with", failed[1])
    says("% with reads from the leader, # % once", failed[2])
    says("leader cannot acknowledge writes, and # % once", failed[3])
    says("With exact clocks, # % of", exact)
    says("by up to 50 ms, # % are:", skewed)
    says("committed data, and still lets # of the", len(allowed["read committed"]))


def edit_1():
    mine = edited("failover_timeout=[0.5, 1, 2, 4, 7]").mine
    assert (
        list(mine.mean("stale_fraction").argsort()) == [4, 3, 2, 1, 0]
        and mine.mean("stale_fraction")[-1] == 0
    )
    says("but # % of the operations fail", 100 - 100 * mine.mean("success_ratio")[-1])


def edit_2():
    fenced = edited('fencing="lease"').mine
    assert not fenced.mean("stale_fraction").any()
    says(
        "at most about # % more",
        100 * (edited().mine.mean("success_ratio") - fenced.mean("success_ratio")).max(),
    )


def edit_3():
    long, short = (
        edited('fencing="off", ack="async"', *change, then='mine.plot(y="lost")').mine.mean("lost")
        for change in ([], ['lasts="3s"'])
    )
    assert long.max() < 1.05 * long.min()
    says("loses about # writes after a cut of 6 s", long.mean(), to=5)
    says("and # after one of 3 s", short[0])


def edit_own_history():
    """replace the history in this cell, or give the path of a recorded one"""
    skew = edited('history="r1(x=0) r2(y=0) w1(y=1) w2(x=2) c1 c2"', cell="dl.check_isolation(").output
    with open("history.jsonl", "w") as file:
        for process, steps in enumerate(
            ['["r", "x", null], ["w", "y", 1]', '["r", "y", null], ["w", "x", 2]']
        ):
            for kind in "invoke", "ok":
                print(
                    f'{{"process": {process}, "type": "{kind}", "f": "txn", "value": [{steps}]}}', file=file
                )
    recorded = edited('history="history.jsonl"', cell="dl.check_isolation(").output
    assert "G2-item" in skew and "G2-item" in recorded

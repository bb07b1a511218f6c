"""The conclusions of L07.02. The tests run them with the notebook's variables."""

COMMIT = "transactions.atomic_commit"
three, two = (cuts.sel(protocol=name) for name in ("three phases", "two phases"))


def inconsistent(seconds, reps, **changes):
    return dl.sweep(COMMIT, **shop | changes, **cut_off(seconds), reps=reps, seed=2).mean("inconsistent")


def claim_level():
    """leaves about one inconsistent order on average, and a longer one no more.

    If delays vary, it takes longer
    """
    found = three.mean("inconsistent")
    assert not found[:2].any() and 0.8 < found[3] == found[-1] < 1.3
    for seconds in 1, 10:
        busy = dict(protocol="three_phase", transaction_count=100 * seconds + 20)
        steady = inconsistent(seconds, 30, **busy)
        varying = inconsistent(seconds, 30, **busy, delay="lognormal(mean=10ms, scv=0.5)")
        assert 0.7 < steady < 1.5 and steady < varying < 3 * steady


def claim_long_timeout():
    """A longer timeout would outlast more of these partitions, but it is no cure"""
    assert inconsistent(1, 30, protocol="three_phase", timeout=60) == 0
    blink = dl.faults(dl.fault("isolate", node=0, at="26ms", lasts="5ms"))
    assert dl.run(COMMIT, **order | dict(timeout=60), faults=blink).inconsistent == 1


def claim_load():
    """at one order a second only about one partition in a hundred does damage"""
    quiet = shop | dict(protocol="three_phase", arrival_rate=1, transaction_count=6)
    cut = dl.faults(dl.fault("isolate", node=1, at="0.5s", lasts=2))
    assert 0.007 < dl.sweep(COMMIT, **quiet, faults=cut, reps=4000, seed=2).mean("inconsistent") < 0.015


def claim_two_phases():
    """Two-phase commit blocks in the same partition, but stays consistent."""
    assert not two.mean("inconsistent").any() and two.mean("blocked_transactions")[-1] > 1
    assert worst["two phases"] == {"one crash": ["blocked"], "one partition": ["blocked"]}


def claim_crash():
    """so they can finish without a crashed coordinator

    A real crash would have done no harm
    """
    assert orphaned.committed == 1 and orphaned.unresolved == 0
    assert worst["three phases"]["one crash"] == ["resolved"]
    gone = dict(crash_role="coordinator", step_crash=0.1, restart=None, fault_limit=1)
    runs = dl.enumerate(COMMIT, transaction_count=1, vote_no=0, **gone, protocol="three_phase").metrics
    assert not runs["unresolved"].any() and not runs["inconsistent"].any()


def claim_silence():
    """A partition can make one node commit while another aborts."""
    assert split.inconsistent == 1 and worst["three phases"]["one partition"] == ["inconsistent"]


def claim_paxos():
    """Paxos Commit survives a crash without blocking, and stays consistent in a partition

    it is cheaper than the third phase
    """
    assert worst["Paxos Commit"] == {"one crash": ["resolved"], "one partition": ["blocked"]}
    for name in "messages", "forced_writes", "lock_time_mean":
        assert costs.mean(name)[2] < costs.mean(name)[1]
    rough = dict(protocol="paxos_commit", delay="lognormal(mean=10ms, scv=4)", partition_rate=1, partition=1)
    assert inconsistent(2, 10, **rough) == 0


def check_orders_between_vote_and_precommit():
    check("inconsistent orders with three phases", 100 * 0.011, three.sel(length=1), column="inconsistent")


def check_two_phases_stay_consistent():
    check("inconsistent orders with two phases", 0, two, column="inconsistent")


def numbers():
    held = 1000 * costs.mean("lock_time_mean")
    says("held for # ms instead of # ms. Paxos Commit holds them for # ms", *held[[1, 0, 2]])


def edit_1():
    for count in edited("node=0").mine.mean("inconsistent"):
        assert abs(count - 0.9) < 0.1


def edit_2():
    shortest, *longer = edited("node=3").mine.mean("inconsistent")
    assert shortest > 0 and not any(longer)


def edit_3():
    sizes = "participants=[2, 10], timeout=0.2"
    says(
        "grows from # to # orders",
        *edited(sizes, 'delay="lognormal(mean=10ms, scv=0.5)"').mine.mean("inconsistent"),
    )
    few, many = edited(sizes).mine.mean("inconsistent")
    says("it stays at #", few)
    assert few == many

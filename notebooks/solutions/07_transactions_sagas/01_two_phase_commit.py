"""The conclusions of L07.01. The tests run them with the notebook's variables."""

import numpy as np

COMMIT = "transactions.atomic_commit"
RANDOM = "lognormal(mean=1ms, scv=2)"
tried = dl.enumerate(COMMIT, transaction_count=1, vote_no=0, step_crash=0.1, restart=20, fault_limit=2)
steady, varying = 1000 * calm.mean("lock_time_mean").T


def claim_blocking():
    """One order in doubt stops all sales of the bestseller for the whole repair

    a participant in doubt keeps its locks until the coordinator is back

    One such transaction stops all others that need its rows

    A faster network makes a hit rarer, but it does not make the outage shorter.
    """
    for rep in range(3):
        rows = sales.replay(0, rep, keep="timeline").table("timeline")
        down = rows[(rows["time"] > 12) & (rows["time"] < 39)]
        assert not down["hot_throughput"].any() and 85 < down["throughput"].mean() < 95
        assert rows["hot_throughput"][rows["time"] > 43].mean() > 7
    for delay, repair in ("0.1ms", 30), (RANDOM, 30), (RANDOM, 300):
        longer = crash | dict(restart=repair, transaction_count=105 * repair + 1500)
        assert repair <= dl.run(COMMIT, **shop | dict(delay=delay), **longer, seed=2).hot_outage < repair + 3


def claim_spike():
    """Those that are still waiting at 40 s make the spike."""
    early, peaks = crash | dict(crash_time=0, restart=6, transaction_count=1000), []
    for timeout in 0.05, 1, 3:  # the longer it is, the more orders are waiting
        runs = dl.sweep(COMMIT, **shop | dict(timeout=timeout), **early, keep="timeline", reps=5, seed=2)
        peaks.append(runs.tables["timeline"]["hot_throughput"].reshape(5, -1).max(axis=1).mean())
    assert peaks[0] < peaks[1] < peaks[2]


def claim_rare():
    """So most crashes miss the bestseller."""
    runs = dl.sweep(COMMIT, **shop, transaction_count=2000, reps=3, seed=2)
    assert np.isclose(runs.mean("in_doubt"), 100 * runs.mean("doubt_time_mean"), rtol=0.05)
    assert runs.mean("in_doubt") * shop["hot_fraction"] < 0.1


def claim_safety():
    """the coordinator commits only if all say yes

    crashes never make the outcome inconsistent
    """
    assert declined.aborts == 1 and len(tried) > 100 and not tried.metrics["inconsistent"].any()
    rough = dict(transaction_count=100, step_crash=0.02, restart="2s", delay=RANDOM, loss=0.02, vote_no=0.1)
    runs = dl.sweep(COMMIT, **rough, arrival_rate=1, reps=30, seed=2)
    assert runs.mean("violations") == 0 < runs.mean("committed")


def claim_timeout():
    """a participant that aborts on its own can contradict a commit

    If all have voted yes and none has heard more, all stay blocked.
    """
    assert orphaned.committed == 1 == orphaned.blocked_transactions
    for step, row in outcomes.items():
        assert row["give up and abort"] == ["inconsistent" if "send commit" in step else "resolved"]
    blocked = [step for step, row in outcomes.items() if row["ask everybody"] == ["blocked"]]
    assert blocked == ["log commit", "send commit to database 1"]


def claim_cost():
    """locks are held for at least a round trip and two forced writes

    so one row can take at most # orders a second

    If delays vary, each further participant adds to the wait
    """
    assert (steady >= 62).all() and (steady < 63).all() and (np.diff(varying) > 0).all()
    hot = dict(delay="30ms", hot_fraction=1, vote_no=0, timeout=100, transaction_count=300)
    assert 15 < dl.sweep(COMMIT, **hot, reps=3, seed=2).mean("throughput") <= 1000 / 62


def check_no_two_crashes_split_an_order():
    check(
        "inconsistent outcomes after up to two crashes", 0, tried.metrics["inconsistent"].sum(), tolerance=0
    )


def numbers():
    says("for the whole repair: # s", sales.mean("hot_outage", per_run=True))
    says("they are held for # ms, so one row can take at most # orders", steady[0], 1000 / steady[0])
    says("with 16, it is # ms", varying[-1])


NO_CRASH = ('crash_role="coordinator", crash_step="log_commit", restart=[1, 2, 4, 8],', "")


def edit_1():
    assert edited('termination="none"', warns=["event"]).mine.mean("unresolved").all()
    mine = edited('termination="none"', 'crash_step="send_commit"').mine
    assert np.allclose(mine.mean("hot_outage"), mine.coords["restart"], atol=0.3)


def edit_2():
    served = edited(NO_CRASH, "delay=[0.001, 0.03, 0.05, 0.1]").mine.mean("success_ratio")
    assert served[1] > 0.999 and served[2] > 0.98 and served[3] < 0.96


def edit_3():
    both = 'protocol=["presumed_abort", "presumed_commit"], vote_no=[0, 0.05, 0.15, 0.3]'
    aborting, committing = edited(NO_CRASH, both).mine.mean("forced_writes")
    assert list(committing < aborting) == [True, True, False, False]

"""The conclusions of L07.04. The tests run them with the notebook's variables."""

SAGA = "transactions.saga"
FAILING = dl.preset("failing_sagas")
ONE = dict(sagas=1, step_failure=0, step_crash=0.1, fault_limit=1)
log_alone, with_queue = (crashes.sel(persistence=log) for log in ("saga log", "log and reply queue"))
every_crash = {log: dl.enumerate(FAILING, **ONE, persistence=log).metrics for log in ("step", "full")}


def claim_repeats():
    """a crash repeats one step of nearly every running saga"""
    for delay in ("1ms", "exponential(50ms)"):
        runs = dl.sweep(FAILING, **shop, **load(20), delay=delay, reps=30, seed=2)
        assert 0.95 < runs.mean("repeats") / runs.mean("interrupted") <= 1
    assert with_queue.mean("repeats").max() < 0.1


def claim_survival():
    """so a saga survives a crash

    Without a log, a saga is forgotten, perhaps half done. With one, it always ends
    """
    assert crashed.success_ratio == 1 == crashed.repeats and crashed.torn == 0
    assert set(map(tuple, worst["no log"].values())) == {("saga forgotten",)}
    for log, runs in every_crash.items():
        assert not runs["stuck_sagas"].any() and not runs["torn"].any()
        assert dl.search_schedules(SAGA, persistence=log).holds


def claim_idempotence():
    """steps must be idempotent with any log

    the queue cannot help with a reply that is lost, as in the scene, or that comes after the timeout

    A better log makes repeats rare, but not impossible.
    """
    for log in ("step", "full"):
        assert dl.enumerate(FAILING, **ONE, persistence=log, idempotent=False).metrics["torn"].any()
        assert dl.run(FAILING, persistence=log, timeout="0.5s", seed=2).repeats > 0
        assert dl.run(FAILING, persistence=log, loss=0.01, seed=2).repeats > 0


def claim_timers():
    """A timer recovers from a lost message.

    A step that stays unanswered is compensated too, because it may have run.
    """
    assert lost.success_ratio == 1 == lost.repeats and lost.torn == 0
    assert frozen.compensated_fraction == 1 and frozen.torn == 0
    lossy = dict(loss=0.05, delay="exponential(200ms)", compensation_failure=0, reps=5, seed=2)
    timed = dl.sweep(FAILING, **lossy, timeout=1, retries=0)
    assert timed.mean("stuck_sagas") == timed.mean("torn") == 0
    assert dl.sweep(FAILING, **lossy, timeout=None).mean("unnoticed") > 0


def check_repeats_by_littles_law():
    check("repeated steps, by formula", [2, 10, 20, 30, 40], log_alone, column="repeats")


def check_no_crash_leaves_a_saga_stuck():
    stuck = sum(runs["stuck_sagas"].sum() for runs in every_crash.values())
    check("stuck sagas with a log, over all crash points", 0, stuck, tolerance=0)


def numbers():
    says("of nearly every running saga: # steps at", log_alone.sel(load=20).mean("repeats"))


def edit_1():
    served = edited("timeout=[0.1, 0.2]").mine.mean("success_ratio")
    says("at 0.1 s, # % fail", 100 - 100 * served[0])
    assert served[1] > 0.99
    failed = 100 - 100 * edited(("0 if attempt <= 3 else None", "None")).mine.mean("success_ratio")
    says("Without retries, # % fail at 0.5 s, and lost messages cost # %", failed[0], failed[-1])


def edit_2():
    backlog = 'workers=25, crash_at="3s", restart="10s"'
    served = edited(backlog).mine.mean("success_ratio")
    says("only # % complete", 100 * served[:2].max())
    assert served[2:].min() > 0.99
    assert (
        edited(backlog, ("return 0 if", "return 4 * 2**attempt if")).mine.mean("success_ratio").min() > 0.99
    )


def edit_3():
    torn = edited("idempotent=False", then='mine.plot(y="torn")').mine.mean("torn")
    says("so # or more of 300 orders", torn.min())

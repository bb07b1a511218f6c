"""The conclusions of L07.03. The tests run them with the notebook's variables."""

SAGA = "transactions.saga"
FAILING = dl.preset("failing_sagas")
STYLES = ["orchestration", "choreography"]
central, events = (styles.sel(style=style) for style in STYLES)


def claim_reverse_order():
    """If a step is refused, it compensates the earlier ones in reverse order.

    The services have run the same transactions, in the same order.
    """
    told = [[e.text for e in shown.events if "puts change" in e.text] for shown in lesson.walks[:2]]
    assert told[0] == told[1] and len(told[0]) == 5
    rough = dict(step_failure=0.2, delay="exponential(300ms)", duplicate=0.1, sagas=500, reps=5, seed=2)
    runs = dl.sweep(FAILING, style=STYLES, **rough)
    assert not runs.array["misordered"].any() and not runs.array["torn"].any()


def claim_time():
    """Choreography saves one message delay in each step."""
    saved = central.mean("completion_time_mean") - events.mean("completion_time_mean")
    assert abs(saved / [1, 3, 5, 10, 15, 20] - 0.05).max() < 0.01
    assert abs(saved / central.mean("completion_time_mean") - 0.25)[1:].max() < 0.03


def claim_same_share():
    """Choreography needs about half as many messages, and undoes as many orders as orchestration.

    Compensation is an everyday path in either style
    """
    runs = dl.sweep(FAILING, style=STYLES, delay="exponential(50ms)", sagas=10_000, reps=5, seed=2)
    assert abs(runs.mean("compensated_fraction") - (1 - 0.98**5)).max() < 0.005
    commands, published = runs.mean("messages_per_saga")
    assert abs(published / commands - 0.5) < 0.01


def claim_last_event():
    """that takes one more event, which is not counted here"""
    one = dict(sagas=1, steps=1, step_failure=0, step_time=1, delay=1, seed=2)
    assert dl.run(FAILING, **one, fsync=0, style="orchestration").completion_time_mean == 3
    assert dl.run(FAILING, **one, style="choreography").completion_time_mean == 2


def claim_noticing():
    """An orchestrator with a timeout notices a lost message, and a plain choreography does not."""
    assert lossy.mean("unnoticed")[0] == 0 < lossy.sel(style="choreography").array["unnoticed"].min()
    assert dl.run(FAILING, loss=0.01, timeout=None, seed=2).unnoticed > 0


def claim_isolation():
    """Sagas see each other half done, unless you add something such as a semantic lock.

    With the lock there is no dirty read
    """
    assert overlap.aborted_reads > 0 and locks.mean("dirty_reads")[1] == 0
    free, locked = (locks.replay(k, 0, keep="history").history for k in (0, 1))
    assert not dl.check_isolation(free, "read_committed").valid
    assert dl.check_isolation(locked, "serializable").valid
    guards = ["none", "semantic_lock"]
    runs = dl.sweep(FAILING, style="choreography", keys=30, isolation=guards, reps=5, seed=2)
    without, with_lock = runs.mean("dirty_reads")
    assert with_lock == 0 < without


def check_time_to_complete():
    check("time to complete, by formula", "theory", styles, column="completion_time_mean")


def check_share_refused():
    check("share refused, by formula", "theory", styles, column="compensated_fraction")


def check_compensations_run_in_reverse():
    piled = dl.sweep(FAILING, step_failure=0.2, sagas=200, reps=5, seed=1)
    check("compensations out of reverse order", 0, piled, column="misordered")


def numbers():
    says(
        "five steps takes # ms instead of # ms",
        *1000 * styles.sel(steps=5).mean("completion_time_mean")[::-1],
    )
    for one in central, events:
        refused = 100 * one.mean("compensated_fraction")[[2, -1]]
        says("refuse # % of the orders with five steps, and # % with twenty", *refused)
    says("so # of 10,000 orders stop halfway", lossy.mean("unnoticed")[1])
    says("Without the lock, # steps make a dirty read", locks.mean("dirty_reads")[0])
    says("In # of these cases", locks.mean("aborted_reads")[0])
    says("but # attempts have to wait", locks.mean("lock_waits")[1])
    says("and # orders give up", locks.mean("conflicts")[1])


def edit_1():
    slow_check = ('fraud = dict(step_time="100ms"', 'fraud = dict(step_time="2s"')
    before, after = (edited(*change).mine.mean("exposure_mean") for change in ([], [slow_check]))
    says("it stays near # s", after[0])
    says("grows from # s to # s", before[1], after[1])


def edit_2():
    served = 100 * edited('isolation="semantic_lock"', "retries=3, keys=[3, 30, 100]").mine.mean(
        "success_ratio"
    )
    says("only # to # % of the orders complete, instead of # %", *sorted(served[:, 0]), served[:, 2].mean())
    assert (served[:, 1] > served[:, 2] - 2).all()


def edit_3():
    lossy_locks = 'isolation="semantic_lock", retries=3, loss=0.001, timeout="30s", duration=[100, 1000]'
    mine = edited(lossy_locks, 'style=["orchestration", "choreography"]').mine
    with_timeouts, without = (mine.sel(style=name).mean("success_ratio") for name in mine.coords["style"])
    assert (abs(with_timeouts[:, 0] - with_timeouts[:, 1]) < 0.05).all()
    assert (without[:, 1] < 0.5).all() and (without[:, 0] > 0.6).all()

"""The conclusions of L07.05. The tests run them with the notebook's variables."""

SAGA = "transactions.saga"
FAILING = dl.preset("failing_sagas")
plain, guarded = (losses.sel(watchdog=name) for name in ("no watchdog", "watchdog"))
stuck = plain.sel(loss=0.001).mean("stuck_fraction")
broken_traces = 1 - traces.sel(propagate=0.98).mean("intact_ratio")


def claim_reactions():
    """steps and compensations are both reactions to events, and no service waits for a result"""
    assert undone.compensated_fraction == 1 and undone.messages == 4 + 3
    assert undone.misordered == undone.torn == 0


def claim_silence():
    """get stuck, and no service reports any of them

    A lost event stops its order without an error. The risk grows with the number of events.
    """
    assert not plain.array["parked"].any()
    lossy = dict(style="choreography", loss=0.005, step_failure=0, delay="exponential(1s)")
    chains = dl.sweep(FAILING, **lossy, steps=[2, 4, 8], sagas=10_000, reps=5, seed=2)
    assert abs(chains.mean("unnoticed") / [100, 200, 400] - 1).max() < 0.15


def claim_watchdog():
    """A watchdog finds stuck orders and can restart them, if the services are idempotent.

    The order ships late, and is charged once.

    A watchdog is only safe with idempotent services.
    """
    assert watched.success_ratio == 1 and watched.torn == 0
    assert not guarded.array["stuck_sagas"].any()
    assert memory.mean("torn")[0] == 0 < memory.mean("torn")[1]
    assert dl.search_schedules(SAGA, style="choreography", watchdog=30).holds


def claim_decisions_stand():
    """A refusal stands, and so does a compensation."""
    hasty = dict(style="choreography", watchdog=1, delay="exponential(300ms)", step_failure=0.3, loss=0.02)
    runs = dl.sweep(FAILING, **hasty, compensation_failure=0, sagas=500, reps=4, seed=2)
    assert runs.mean("repeats") > 0 and not runs.array["torn"].any()


def claim_traces():
    """it finds stuck orders only if it is nearly perfect"""
    assert broken_traces > 5 * stuck


def claim_storm():
    """A cycle of subscriptions can cause an event storm while every order completes.

    the watchdog never fires
    """
    assert looped.mean("messages_per_saga")[-1] == 1000 and (looped.mean("success_ratio") == 1).all()
    assert not looped.array["false_alarms"].any() and not looped.array["torn"].any()


def check_stuck_share():
    check("stuck share, by formula", "theory", plain, column="stuck_fraction")


def check_repairs_leave_orders_whole():
    check("orders with a missing or doubled step", 0, guarded, column="torn")


def numbers():
    says("in a thousand is lost, # % of the orders get stuck", 100 * stuck)
    says("damages # of 3,000 orders", memory.mean("torn")[1])
    says("98 % of the time, # % of the", 100 * broken_traces)
    says("far more than the # % that you", 100 * stuck)
    says("you must check # pairs among", looped.mean("possible_couplings")[0])


def edit_1():
    says("an order takes # events instead of #", *edited().mine.mean("messages_per_saga")[[0, -1]])
    slowed = edited('delay="exponential(2s)"').mine.sel(watchdog=2)
    says("and an order takes # events", slowed.mean("messages_per_saga"))
    assert round(slowed.mean("false_alarms") / 1000) == 3


def edit_2():
    long_chain = "steps=12, loss=0.05"
    says("so # of 1,000 are parked", edited(long_chain).mine.mean("parked")[-1])
    assert edited(long_chain, "max_attempts=11").mine.mean("parked")[-1] == 0


def edit_3():
    mine = edited("idempotent=False, loss=0", then='mine.plot(y="torn")').mine
    says("tears about # of 1,000", mine.sel(watchdog=1).mean("torn"), to=10)
    assert mine.sel(watchdog=5).mean("torn") == 0

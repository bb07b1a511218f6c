"""The conclusions of L11.05. The tests run them with the notebook's variables."""

CLOCKS = "clocks.logical"
ROUGH = bank | dict(scheme="hlc", skew="100ms", delay="exponential(1ms)", seed=2)
by_wall, by_hybrid = (snapshots.sel(scheme=f"{kind} clocks") for kind in ("wall", "hybrid"))


def claim_bound():
    """The largest lead stops at # ms in these runs. More messages add nothing.

    the hybrid clock leads its wall clock by at most the skew between the fastest and the slowest clock,
    and its counter stays small.
    """
    lead, distance = (hybrid.mean(column)[-1] for column in ("hlc_lead_max", "clock_difference_max"))
    assert 0.1 < lead <= distance < lead + 0.005
    longer = dl.sweep(CLOCKS, **ROUGH | dict(events=20_000, reps=1))
    assert longer.mean("hlc_lead_max") <= longer.mean("clock_difference_max") + 0.001  # one tick
    assert max(longer.mean("hlc_counter_max"), hybrid.mean("hlc_counter_max")[-1]) < 100


def claim_snapshots():
    """Hybrid clocks break none, whatever the error

    Causes come before effects, so a snapshot at any timestamp is unbroken.

    A hybrid timestamp is the latest time that a process knows of, with a counter for ties.

    This holds even if a wall clock is set back.
    """
    assert not by_hybrid.mean("broken_snapshots").any() and by_wall.mean("broken_snapshots")[-1] > 0.8
    jumps = dl.sweep(CLOCKS, **ROUGH, events=500, jump=[-2, 2])
    assert not any(jumps.mean(name).any() for name in ("broken_snapshots", "reversed", "false_concurrency"))


def claim_uncertainty():
    """Stale reads end once the interval covers the skew."""
    stale = database.mean("stale_fraction")
    assert (stale[:4] > 0).all() and not stale[4:].any()
    assert database.mean("uncertainty_restarts")[4] > 0
    longer = transactions | dict(uncertainty="100ms", transaction_count=10_000, reps=2, seed=2)
    assert dl.sweep("transactions.engine", **longer).mean("stale_fraction") == 0


def claim_jump():
    """One clock that jumps ahead drags the others along, unless they refuse its messages.

    The server with the fast clock has no lead at all.
    """
    for seed in range(5):
        settings = dict(processes=8, events=1000, clients=0, jump=2, keep="processes", seed=seed)
        trusting, limited = (
            dl.run(CLOCKS, **settings, max_offset=limit).tables["processes"]["hlc_lead"]
            for limit in (None, 0.5)
        )
        assert trusting[0] < 0.025 and trusting[1:].min() > 1.9 and limited.max() < 0.025


def claim_repaired_jump():
    """The hybrid clocks keep the wrong time until a wall clock reaches it. Meanwhile only the counters"""
    plan = "kind=clock_jump, node=0, time=0.1s, amount=2; kind=clock_jump, node=0, time=0.2s, amount=-2"
    for seed in range(3):
        rows = dl.run(CLOCKS, events=1200, clients=0, faults=plan, keep="events", seed=seed).tables["events"]
        stuck, later = rows[(rows["time"] > 0.6) & (rows["time"] < 2)], rows[rows["time"] > 2.4]
        assert len(set(stuck["hlc"])) == 1 and stuck["hlc_counter"].max() > 100
        assert later["hlc_counter"].max() < 20


def claim_first_run():
    """The clock of P0 is about 16 ms ahead of that of P2.

    A new event gets the largest of up to three pairs.
    """
    tables = dl.run(CLOCKS, **three, events=9, seed=29791, keep=["processes", "events"]).tables
    offsets = tables["processes"]["clock_offset"]
    assert abs(offsets[0] - offsets[2] - 0.016) < 0.001
    rows = tables["events"][tables["events"]["process"] == 2]
    pairs = [(round(1000 * row["hlc"]), row["hlc_counter"]) for row in rows]
    receipt = pairs.index((14, 1))
    assert round(1000 * rows["wall"][receipt]) == 6 and receipt == 0


def check_order_and_bounds():
    check("runs with a timestamp out of order or out of bounds", 0, hybrid, column="violations")


def numbers():
    says("The largest lead stops at # ms in", guess.measured)
    says("message. Here it reaches about #. With 48", hybrid.mean("hlc_counter_max")[-1])
    says("100 ms, wall clocks break # % of", 100 * by_wall.mean("broken_snapshots")[-1])
    says("The price is restarts: # in 1000", database.mean("uncertainty_restarts")[4])


def edit_1():
    lead = edited().mine.sel(max_offset="with a limit").mean("hlc_lead_max")
    assert lead[3] > 2 * lead[-1]
    back = edited("jump=-2", then='mine.plot(y="refused")').mine.sel(max_offset="with a limit")
    says(
        "messages, # % of all, and its own lead is still # s",
        100 * back.mean("refused"),
        back.mean("hlc_lead_max"),
    )


def edit_2():
    mine = edited("jump=0, max_offset=[0.05, 0.1, 0.15, 0.2, 0.25]", then='mine.plot(y="refused")').mine
    assert list(mine.mean("refused") > 0) == [True, True, True, False, False]
    says("At 100 ms, # % of the messages", 100 * mine.mean("refused")[1])


def edit_3():
    busy = "jump=0, max_offset=None, event_rate=[100, 1000, 10_000, 100_000], events=20_000"
    mine = edited(busy, then='mine.plot(y="hlc_counter_max")', warns=["unsettled"]).mine
    says("the traffic: #, #, # and #.", *mine.mean("hlc_counter_max"))

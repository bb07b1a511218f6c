"""The conclusions of L11.02. The tests run them with the notebook's variables."""

from distlab.lesson.graders import logical_clocks

CLOCKS = "clocks.logical"


def stamped(**settings):
    """Each event with its pair (timestamp, process)."""
    made = dl.run(CLOCKS, **settings, trace=True, keep="events")
    rows = made.tables["events"]
    return logical_clocks.events_of(made), list(zip(rows["lamport"], rows["process"], strict=True))


def claim_nearby():
    """happened before the other in only # % of the pairs

    The share grows with the difference, and is higher among fewer services.

    most events with nearby timestamps are concurrent
    """
    many, few = (logs.sel(processes=f"{how} services").mean("causal_at_gap") for how in ("many", "few"))
    assert many[2] < 0.1 and many[-1] > 0.8 and (few > many).all()
    assert list(many) == sorted(many) and list(few) == sorted(few)


def claim_length():
    """depends on how quickly news spreads, and not on the length of the log

    More messages lift the curve, but even if every step sends one, most events with nearby timestamps stay
    concurrent.
    """
    story = dict(processes=32, events=2000, clients=0, stamp_gap=5, reps=1, seed=2)
    for change in dict(events=20_000), dict(delay="exponential(1ms)", reps=5):
        assert abs(100 * dl.sweep(CLOCKS, **story | change).mean("causal_at_gap") - guess.measured) < 0.5
    quiet, talkative = dl.sweep(CLOCKS, **story | dict(send_fraction=[0.1, 1])).mean("causal_at_gap")
    assert quiet < talkative < 0.2


def claim_order():
    """every cause has a smaller timestamp than its effect

    gives a total order that respects happens-before
    """
    for seed in range(10):
        events, pairs = stamped(processes=6, events=150, delay="exponential(20ms)", seed=seed)
        assert len(set(pairs)) == len(pairs)
        assert all(pairs[a][0] < pairs[b][0] for b, event in enumerate(events) for a in event.past)


def claim_first_run():
    """The first event of P0 and the last one of P2 are concurrent

    all three processes have an event with timestamp 3

    The true times on the right are not in order
    """
    events, pairs = stamped(**three)
    assert pairs.index((1, 0)) not in events[pairs.index((5, 2))].past
    assert {(3, 0), (3, 1), (3, 2)} <= set(pairs) and pairs != sorted(pairs)
    assert list(run.table("events")["lamport"]) == [stamp for stamp, _ in pairs]


def claim_without_the_increment():
    """an effect can be sorted before its cause"""
    events, pairs = stamped(**three, bug="no_increment_on_receive")
    assert pairs.index((2, 2)) in events[pairs.index((2, 1))].past
    assert pairs.count((3, 1)) == 2


def check_clock_condition():
    check("runs in which a cause lacks a smaller timestamp", 0, logs, column="violations")


def numbers():
    says("before the other in only # % of", guess.measured)


def edit_1():
    mine = edited('delay="100ms", skew=[0.04, 0.05, 0.06, 0.07]').mine
    assert list(mine.sel(scheme="wall").mean("reversed") > 0) == [False, False, True, True]


def edit_2():
    mine = edited("nodes=[8, 64]", then='mine.plot(y="false_order")', warns=["unsettled"]).mine.sel(skew=0)
    few, many = (100 * mine.sel(nodes=nodes).mean("false_order") for nodes in (8, 64))
    says("either clock, # % or # % of", *sorted(few))
    for share in many:
        says("and # % among 64", share)


def edit_3():
    ring, everybody = (
        edited(*change, cell="logs = dl.sweep(").logs.sel(processes="many services", stamp_gap=50)
        for change in (["peers=1"], [])
    )
    says(
        "# % are cause and effect, instead of # %",
        *(100 * one.mean("causal_at_gap") for one in (ring, everybody)),
    )

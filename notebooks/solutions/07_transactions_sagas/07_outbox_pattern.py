"""The conclusions of L07.07. The tests run them with the notebook's variables."""

OUTBOX = "messaging.outbox_relay"
DELAY = "publish_latency_mean"
planned = dict(crash_rate=0, broker_error=0)
direct, relayed = (crashes.sel(pattern=name) for name in ("dual write", "outbox"))


def claim_nothing_lost():
    """The outbox loses none

    no crash of the shop or the relay loses an event or invents one
    """
    assert direct.mean("lost_events") > 10 and relayed.mean("lost_events") == 0
    rough = dict(step_crash=0.2, step_stall=0.05, reply_loss=0.1, transaction_time="exponential(50ms)")
    runs = dl.sweep(OUTBOX, **rough, events=10_000, keys=50, relay_workers=2, reps=4, seed=2)
    for column in "lost_events", "ghost_events", "unpublished", "order_inversions":
        assert runs.mean(column) == 0
    assert dual.lost_events == 1 and survived.committed == survived.published == 2


def claim_duplicates():
    """A relay that crashes between forwarding and marking sends its batch again"""
    assert direct.mean("duplicates") == 0 < relayed.mean("duplicates")
    every = dl.enumerate(OUTBOX, **planned, events=1, step_crash=0.1, fault_limit=1)
    steps = every.model.column("crash_point")["choices"]
    assert [steps[int(one["crash_point"])] for one in every.metrics if one["duplicates"]] == ["mark"]


def claim_whole_path():
    """The outbox ends the losses, but adds its duplicates to the consumer's own."""
    lost, again = paths.mean("effects_lost"), paths.mean("effects_duplicated")
    assert lost[0] > 0 and not lost[1:].any() and not paths.mean("effects_pending").any()
    assert again[2] == 0 < again[0] < again[1]


def claim_delay():
    """an event waits half of the relay's interval on average

    a shorter interval costs no more queries
    """
    for runs, rest in (polled, 0.005), (tailed, 0.025):
        assert abs(runs.mean(DELAY) - rest - [interval / 2 for interval in intervals]).max() < 0.01
    assert not tailed.mean("query_rate").any()
    assert polled.mean("query_rate")[0] > 4 * polled.mean("query_rate")[-1]


def claim_shortcuts():
    """Polling for ids above the last one loses events that commit late

    Log tailing has no such gap

    Two relays that take any rows lose nothing
    """
    assert "lost" in found["stalls"]["id > last"]
    assert "out of order" in found["stalls"]["two relays, any rows"]
    assert not any("lost" in found[fault]["two relays, any rows"] for fault in faults)
    assert [found[fault]["the three rules"] for fault in faults] == [["sent twice"], ["right"]]
    for pattern in "polling", "log_tailing":
        stalls = dl.enumerate(OUTBOX, **planned, pattern=pattern, step_stall=0.1, events=2, fault_limit=2)
        assert stalls.expect("lost_events") == 0


def claim_tailing_repeats_more():
    """A crash usually costs more duplicates than with polling"""
    once = dl.faults(dl.fault("crash", node="relay", at=70, lasts=1))
    given = dict(**planned, faults=once, events=500, event_rate=5, reps=20, seed=2)
    polling, tailing = dl.sweep(OUTBOX, **given, pattern=["polling", "log_tailing"]).mean("duplicates")
    assert polling < 5 and tailing > 100


def check_duplicates():
    expected = 1000 * 0.98**2 * 0.02 / 0.98
    check("duplicates, if a crash prevents 2 % of the marks", expected, relayed, column="duplicates")


def check_delay():
    check("delay: half an interval, plus reading and sending", "theory", polled, tailed, column=DELAY)


def check_nothing_lost():
    check("events lost, also with overlapping transactions", 0, relayed, polled, tailed, column="lost_events")


def numbers():
    says("The dual write loses # events", direct.mean("lost_events"))
    says("but it puts # duplicates", relayed.mean("duplicates"))
    says("which gives a delay of # ms", 1000 * tailed.mean(DELAY)[intervals.index(0.5)])


def edit_1():
    def keeps_up(*changes):
        return (
            edited("arrival_rate=500", *changes, warns=["overload"]).mine.mean("publish_latency_mean") < 0.1
        )

    assert not keeps_up()
    assert list(keeps_up("batch=[5, 6]")) == list(keeps_up("relay_workers=[5, 6]")) == [False, True]
    assert keeps_up("keys=1, batch=[1, 6]")[1] and not keeps_up("keys=1, relay_workers=[1, 6]").any()


def edit_2():
    def lost(*changes):
        mine = edited('batch=100, bug="poll_by_id_gap"', *changes, then='mine.plot(y="lost_events")').mine
        return mine.sel(arrival_rate=70).mean("lost_events") / 100

    assert lost('transaction_time="20ms"') == 0
    shares = lost('transaction_time="exponential(20ms)"', 'poll_interval=["20ms", "100ms", "1s"]')
    says("# % with 20 ms, # % with 100 ms and # % with 1 s", *shares)


def edit_3():
    mine = edited(
        ('poll_interval="100ms"', "offset_interval=[1, 5, 20, 60]"),
        'pattern="log_tailing", batch=100, arrival_rate=50',
        'faults=dl.faults(dl.fault("crash", node="relay", at="70s", lasts="1s"))',
    ).mine
    counts = mine.mean("duplicates")
    says("(3) About #, #,", *counts[:2], to=10)
    says(", # and #: on average", *counts[2:], to=100)

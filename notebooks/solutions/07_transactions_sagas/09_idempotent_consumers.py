"""The conclusions of L07.09. The tests run them with the notebook's variables."""

from distlab.lesson.graders import shipping_handler

CONSUMER = "messaging.idempotent_consumer"
look, record, both = (guards.sel(guard=name) for name in ("look first", "record first", "one transaction"))


def claim_separate_writes():
    """Recording first ships no order twice, but loses orders when workers crash

    writing the effect first repeats effects, and writing the key first loses them
    """
    assert look.mean("double_effects") > 100 and look.mean("lost") == 0
    assert record.mean("lost") > 50 and record.mean("double_effects") == 0
    calm = dl.sweep(CONSUMER, guard=["check_then_act", "record_first"], duplicate=0.1, reps=3, seed=2)
    assert calm.mean("double_effects")[0] > 50 and not calm.mean("lost").any()
    assert (raced.double_effects, crashed.lost) == (1, 1)


def claim_transaction():
    """One transaction makes neither mistake.

    gives one effect, despite simultaneous duplicates and crashes
    """
    times = dict(service="exponential(50ms)", store_delay="exponential(20ms)")
    hard = dl.sweep(CONSUMER, **times, duplicate=0.5, concurrent_share=0.5, crash_probability=0.2, reps=4)
    for runs in both, hard:
        assert not runs.mean("double_effects").any() and not runs.mean("lost").any()
    assert dl.search_schedules(CONSUMER, guard="transaction", duplicates=1, crashes=1).holds


def claim_key():
    """because the same order can be in the log twice"""
    assert twice["consumer.deliveries"] == 4 and twice["db.crashes"] > 0
    assert twice.effects_duplicated == twice.effects_lost == 0


def claim_limits():
    """The guarantee ends at the edge of the database.

    A duplicate that outlasts its key is shipped again.
    """
    none, inbox, outside = ends.mean("effects_duplicated")
    assert none > outside > inbox == 0
    assert not ends.mean("effects_lost").any() and not ends.mean("effects_pending").any()
    assert (kept.mean("missed_duplicates") > 0).all()


def claim_filter():
    """sometimes takes a new key for a known one"""
    _, planned, _, overfull = bloom.mean("lost")
    assert 0 < 20 * planned < overfull


def claim_other_handlers():
    """Each parcel must be shipped once."""

    def rolls_back(record, db, acknowledge):
        try:
            with db.transaction():
                db.ship(record)
                if not db.insert_key(f"ship {record.order}/{record.parcel}"):
                    raise KeyError(record)
        except KeyError:
            pass
        acknowledge()

    def keyed(key):
        def handler(record, db, acknowledge):
            with db.transaction():
                if db.insert_key(key(record)):
                    db.ship(record)
            acknowledge()

        return shipping_handler.grader(handler).ok

    assert shipping_handler.grader(rolls_back).ok and keyed(lambda r: f"{r.order}-{r.parcel}")
    assert not keyed(lambda r: r.order * r.parcel) and not keyed(lambda r: 10 * r.order + r.parcel)
    assert not keyed(lambda r: 100 * r.order + r.parcel) and not keyed(lambda r: r.order << 12 | r.parcel)
    assert not keyed(lambda r: r.order + 10**6 * r.parcel) and keyed(lambda r: 10_000 * r.order + r.parcel)
    assert not keyed(lambda r: frozenset(r[:2])) and not keyed(lambda r: (*r[:2], r.published_at // 3600))


def check_lost_orders():
    check("orders lost with the key first: orders × probability of a crash", 100, record, column="lost")


def check_late_duplicates():
    check("share of duplicates that outlast their key", "theory", kept, column="missed_duplicates")


def numbers():
    says("when workers crash: # of 10,000", record.mean("lost"))
    says("Looking first ships # again", look.mean("double_effects"))
    says("Even an hour lets # % of", 100 * kept.mean("missed_duplicates")[-1])
    says("drops # of the first 10,000 orders, and # of 20,000", *bloom.mean("lost")[[1, 3]])


NO_LEASE = ("lease=[0.1, 0.3, 1, 3, 10, 30],", "")


def edit_1():
    longest = edited().mine.sel(lease=30)
    says("About #, from crashes", longest.mean("double_effects"), to=10)
    says("the p99 of the wait is # s", longest.mean("added_latency_p99"))
    assert edited("crash_probability=0").mine.sel(lease=30).mean("double_effects") == 0


def edit_2():
    mine = edited(
        NO_LEASE, 'guard=["transaction", "check_then_act", "record_first"], external_effect=True'
    ).mine
    counts = *mine.mean("double_effects")[:2], mine.mean("lost")[2]
    says("repeats about #, looking first about #, and recording first loses about #", *counts, to=10)


def edit_3():
    reuse = 'guard="transaction", key_reuse=[0, 0.01, 0.05]'
    dropped = edited(NO_LEASE, reuse).mine.mean("lost")
    says("about # at 1 %", dropped[1], to=10)
    compared = edited(NO_LEASE, reuse, "compare_payload=True").mine
    assert (compared.mean("mismatches") >= dropped).all()

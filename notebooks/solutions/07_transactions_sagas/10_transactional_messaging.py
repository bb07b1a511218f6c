"""The conclusions of L07.10. The tests run them with the notebook's variables."""

import numpy as np

LOG = "messaging.partitioned_log"
first, last, topic = (sinks.sel(sink=name) for name in ("database first", "broker first", "topic"))
chaos = dict(scenario="processor", commit="txn", input_records=5000, poll_records=10, service="3ms")
chaos |= dict(delay="1ms", consumer_restart="10ms", consumer_crash_rate=4, duration=100, seed=1)
ROUGH = chaos | dict(delay="exponential(1ms)", service="exponential(3ms)", reps=4)


def wrong(**design):
    runs = dl.sweep(LOG, **ROUGH | design)
    assert (runs.array["effects"] + runs.array["effects_lost"] == chaos["input_records"]).all()
    return bool(runs.mean("effects_lost")), bool(runs.mean("effects_repeated"))


def claim_two_commits():
    """If the database commits first, crashes repeat shipments.

    If the broker commits first, they lose shipments.

    a crash between the two commits repeats or loses work
    """
    assert not first.mean("effects_lost").any() and not last.mean("effects_repeated").any()
    assert wrong(sink="database_first") == (False, True) and wrong(sink="database_last") == (True, False)


def claim_gap():
    """whatever the size of its batch"""
    for batch in 2, 20:
        given = chaos | dict(poll_records=batch, reps=20)
        lost = dl.sweep(LOG, **given, sink="database_last").array["effects_lost"].ravel()
        expected = -chaos["input_records"] * np.expm1(-4 * 0.002)
        assert abs(lost.mean() - expected) < 3 * lost.std(ddof=1) / len(lost) ** 0.5


def claim_topic():
    """every order counts exactly once.

    makes records and offsets count together, and epochs keep a replaced instance out
    """
    assert not topic.mean("effects_lost").any() and not topic.mean("effects_repeated").any()
    assert wrong(sink="topic", isolation="read_committed") == (False, False)
    search = dict(scenario="processor", commit="txn", isolation="read_committed", zombie=True, operations=1)
    search |= dict(crashes=0, timeouts=0, strategy="breadth_first")
    assert dl.search_schedules(LOG, **search).holds
    assert dl.search_schedules(LOG, **search, bug="zombie_producer_unfenced").broken


def claim_readers():
    """skip aborted records, and wait for the oldest open transaction

    It gets the aborted records too, and so sees the repeats.

    A new instance that takes over ends the wait sooner.
    """
    assert wrong(sink="topic") == (False, True)
    hanging = dict(partitions=1, brokers=1, replication_factor=1, producers=2, transactional_producers=1)
    hanging |= dict(isolation="read_committed", transaction_interval="100ms", hang_at=1, consumers=0)
    assert not hangs.mean("aborted_reads").any() and hangs.mean("records_aborted").all()
    for timeout in 5, 10, 30, 60:
        waits = hangs.sel(transaction_timeout=timeout).array["longest_block"]
        assert (waits > timeout - 1).all() and (waits < timeout + 11).all()
    assert dl.run(LOG, **hanging, arrival_rate=10, duration=80, replace_after=20, seed=1).longest_block < 21


def claim_stored_offset():
    """A database that stores the offset with its rows needs no transaction of the broker."""
    assert wrong(sink="database_with_offset", commit="after") == (False, False)
    assert (stored.effects, stored.effects_repeated) == (4, 0)


def check_repeats_follow_the_gap():
    expected = 5000 * np.expm1(np.array([0, 1, 2, 4]) * 0.004)
    check("repeated shipments, against the formula", expected, first, column="effects_repeated")


def check_frozen_instance_is_fenced():
    points = [f"after_{request}" for request in ("read", "begin", "write", "offsets", "commit")]
    freeze = dict(zombie=True, crash_point=points, crash_record=2, hang_for=[0.6, 0.9, 1.2, 2])
    given = shipping | dict(commit="txn", isolation="read_committed", duration=12, reps=1)
    zombies = dl.sweep(LOG, **given, **freeze, sink="topic")
    check("lost or repeated shipments in the topic, wherever App0 freezes", 0, zombies, column="violations")


def numbers():
    says("the readers wait for # s in the worst", hangs.mean("longest_block")[-1])


def edit_1():
    rates = edited("consumer_crash_rate=0.2").mine.mean("effect_rate")[3:]
    says("all give about # a second", rates.mean(), to=10)
    assert np.ptp(rates) < 0.1 * rates.mean()
    mine = edited('delay="10ms"').mine
    rates = mine.mean("effect_rate")
    says("the best is #, at # a second", mine.coords["poll_records"][rates.argmax()], rates.max())


def edit_2():
    mine = edited('isolation="read_uncommitted"', then='mine.plot(y="effects_repeated")').mine
    says("about # and # repeats", *mine.mean("effects_repeated")[-2:], to=100)


def edit_3():
    mails, rows = (
        edited(sink).mine.mean("effects_repeated") for sink in ('sink="email"', 'sink="database_first"')
    )
    assert mails[-1] / mails[0] > 10 * rows[-1] / rows[0]

"""The conclusions of L05.04. The tests run them with the notebook's variables."""

from pathlib import Path

LOG = "messaging.partitioned_log"
APP = dict(scenario="processor", isolation="read_committed", consumer_restart="4ms")
ZOMBIE = dict(**APP, commit="txn", zombie=True)
ROUGH = dict(
    **APP, input_records=300, poll_records=10, delay="exponential(2ms)", consumer_crash_rate=3, duration=100,
    reps=10, seed=2,
)  # fmt: skip
mails = repeats.sel(sink="e-mails").mean("effects_repeated")
invoices = repeats.sel(sink="invoices in the topic").mean("effects_repeated")


def claim_transaction():
    """With transactions, no invoice is repeated

    results in the same cluster take effect once, for readers that skip aborted ones
    """
    assert not invoices.any() and to_topic.effects == 2 and to_topic.effects_repeated == 0
    runs = dl.sweep(LOG, **ROUGH, commit="txn")
    assert runs.mean("effects") == 300 and runs.mean("effects_repeated") == 0 < runs.mean("interruptions")
    careless = ROUGH | dict(isolation="read_uncommitted")
    assert dl.sweep(LOG, **careless, commit="txn").mean("effects_repeated") > 0


def claim_delivery():
    """records are delivered again, even with transactions

    An effect outside the transaction, such as an e-mail, can still happen twice.

    Smaller batches repeat fewer e-mails.
    """
    assert mails.tolist() == list(range(1, 41)) and to_mail.effects_repeated == 2
    assert dl.sweep(LOG, **ROUGH, commit="txn", sink="email").mean("effects_repeated") > 0
    counts = mine.mean("effects_repeated")
    assert (counts[1:] > counts[:-1]).all()


def claim_crash_points():
    """is lost or repeated at some crash point

    Only two columns are clean
    """
    clean = [name for name in designs if all(row[name] in ([], ["once"]) for row in table.values())]
    assert clean == ["topic, transaction", "idempotent, write first"]


def claim_idempotent():
    """write first to a sink that recognises repeats"""
    plain = ROUGH | dict(isolation="read_uncommitted", sink="idempotent")
    runs = dl.sweep(LOG, **plain, commit=["after", "before"])
    assert not runs.mean("effects_repeated").any()
    assert runs.mean("effects_lost")[0] == 0 < runs.mean("effects_lost")[1]


def claim_zombie():
    """Rule 2 shuts it out

    a zombie can still send e-mails
    """
    assert takeover.effects == 1 and takeover.effects_repeated == 0
    standby = dict(scenario="processor", isolation="read_committed", commit="txn", zombie=True)
    scope = dict(strategy="breadth_first", scope=dict(operations=1, crashes=1, timeouts=0))
    assert dl.search_schedules(LOG, **standby, **scope).holds
    assert not dl.search_schedules(LOG, **standby, **scope, bug="zombie_producer_unfenced").holds
    woken = dl.run(LOG, **ZOMBIE, sink="email", crash_point="after_begin", hang_for="100ms", seed=1)
    assert woken.effects_repeated == 1


def check_half_a_batch():
    check("mean of the repeated e-mails", (40 + 1) / 2, mails.mean(), tolerance=1e-9)


def check_zombies_are_fenced():
    points = [point.replace(" ", "_") for point in table]
    pauses = dl.sweep(LOG, **ZOMBIE, crash_point=points, hang_for=["5ms", "10ms", "100ms"], reps=1, seed=1)
    check("invoices lost or repeated, wherever the zombie pauses", 0, pauses, column="violations")


def numbers():
    says("is sent again: # e-mails after 25 orders", mails[24])


def edit_1():
    often, rarely = edited().mine, edited("consumer_crash_rate=0.02").mine
    sizes, rates, calmer = often.coords["poll_records"], often.mean("effect_rate"), rarely.mean("effect_rate")
    says("About # orders, with # a second", sizes[rates.argmax()], rates.max())
    says("With rarer crashes it is about #", sizes[calmer.argmax()])
    assert calmer[-1] > 0.9 * calmer.max()


def edit_2():
    careless = 'sink="topic", isolation="read_uncommitted"'
    with_it, without = (
        edited(careless, *more).mine.mean("effects_repeated") for more in ([], ['commit="after"'])
    )
    assert (abs(with_it[2:] / without[2:] - 1) < 0.3).all()


def edit_3():
    def harm(sink):
        mine = edited(sink, "poll_records=[1, 3, 10]").mine
        return mine.mean("effects_repeated").any(), mine.mean("effects_lost").any()

    assert harm('sink="database_first"') == (True, False)
    assert harm('sink="database_last"') == (False, True)
    assert harm('sink="database_with_offset"') == (False, False)


def edit_4():
    Path("handler.csv").write_text("ms\n" + "5\n15\n" * 500)
    mine = edited('service=dl.empirical.from_csv("handler.csv", "ms", unit="ms")').mine
    rates, repeated = mine.mean("effect_rate"), mine.mean("effects_repeated")
    assert rates[0] < 0.6 * rates.max() and repeated[0] < repeated[rates.argmax()] / 5

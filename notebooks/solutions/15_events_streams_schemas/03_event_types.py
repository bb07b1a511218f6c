"""The conclusions of L15.03. The tests run them with the notebook's variables."""

from distlab.lesson.graders import deposits

waits = 1000 * reads.mean("source.latency_mean")


def claim_troubles():
    """Only notifications survive both without help.

    State transfer fails even without duplicates.

    Deposits as domain events tolerate lateness, but not duplicates.
    """
    ways = {"notification": "fetch", "state transfer": "set", "domain event": "add"}
    longer = feed | dict(commands=50_000, delay="exponential(20ms)", operation=ways, reps=2, seed=2)
    for runs in types, dl.sweep(CONSUMER, **longer, duplicate=[0, 0.05]):
        fetch, put, add = (runs.sel(operation=how).mean("wrong_accounts") for how in ways)
        assert not fetch.any() and (put > 0.1).all()
        assert add[0] == 0 and (add[1:] > 0.1).all()


def claim_notification():
    """A notification survives duplicates and late events, if the reads are fresh"""
    scope = dict(operation="fetch", store="none", crashes=0, duplicates=0)
    assert dl.search_schedules(CONSUMER, **scope, commands=3).holds
    assert dl.search_schedules(CONSUMER, **scope, reorder=1).broken
    assert raced.balance == 1 and notified.balance == 2


def claim_price():
    """Its price is a read at the source for each event and consumer, often in bursts

    the reads arrive in bursts and wait for each other

    A random pause of a second on average brings that down to # ms
    """
    assert waits[3] > 4 * waits[0] and abs(reads.mean("source.utilisation") - 0.5).max() < 0.03
    assert spread.mean("source.latency_mean")[3] < 0.03
    assert notified.newer_reads == 0.5 and deposits.measured("notice")["missed"] > 0


def claim_cures():
    """with a version it survives duplicates and late events

    needs an id so that it counts once
    """
    for cure in dict(operation="upsert"), dict(operation="add", store="table"):
        rough = (
            dict(store="none")
            | cure
            | dict(duplicate=0.1, reorder=0.2, service="exponential(100ms)", reps=10)
        )
        assert dl.sweep(CONSUMER, **rough).mean("wrong_accounts") == 0
    assert deposits.measured("keys")["missed"] == 0 < deposits.measured("state")["missed"]


def check_share_of_wrong_sums():
    added = types.sel(operation="domain event", duplicate=0.05)
    expected = 1 - (1 - 0.05 / 500) ** 5000
    check("accounts with a repeated deposit", expected, added, column="wrong_accounts")


def check_table_of_ids():
    rough = dict(service="exponential(10ms)", duplicate=0.1, reorder=0.2, reps=5, seed=1)
    cured = dl.sweep(CONSUMER, store="table", operation="add", **rough)
    check("wrong copies with domain events and a table of ids", 0, cured, column="wrong_accounts")


def check_reads_in_bursts():
    expected = [0.01 * (k + 1) for k in (1, 4, 7, 10, 13)]
    check("time of a read, 10 ms × (consumers + 1)", expected, reads, column="source.latency_mean")


def numbers():
    says("a read takes # ms with one consumer and # ms with ten", waits[0], waits[3])
    says("brings that down to # ms", 1000 * spread.mean("source.latency_mean")[3])


def wrong_copies(*changes):
    """In per cent, after 5000 deposits."""
    return 100 * edited(*changes).mine.sel(commands=5000).mean("wrong_accounts")


def edit_1():
    versions = 'operation=["upsert", "add_if_newer"]'
    states, sums = wrong_copies(versions)
    says("deposits # % of the sums", sums)
    assert states == 0 and wrong_copies('operation="add_if_newer", reorder=0') == 0


def edit_2():
    *short, long = wrong_copies('operation="add", store="window", dedup_window=[30, 100, 300]')
    says("# % of the copies are wrong with 30 s, # % with 100 s", *short)
    assert long == 0


def edit_3():
    quick = wrong_copies('operation="fetch", service="exponential(100ms)"')
    slow = wrong_copies('operation="fetch", service="exponential(1s)"')
    says("About # % of the copies end up wrong, and then about # %", quick, slow)

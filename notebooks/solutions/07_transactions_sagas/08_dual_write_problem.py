"""The conclusions of L07.08. The tests run them with the notebook's variables."""

from pathlib import Path

OUTBOX = "messaging.outbox_relay"
WRONG = "divergent_fraction"
planned = dict(crash_rate=0, broker_error=0)
dual, relayed = (races.sel(pattern=name) for name in ("dual write", "outbox"))


def claim_race():
    """of the products stay wrong if their writers start 5 ms apart. With an outbox, none does

    the stores can differ for good although nothing fails
    """
    assert 15 < guess.measured < 22 and not relayed.mean(WRONG).any()
    assert (dual.mean("settled") == 1).all() and not dual.mean("lost_events").any()
    assert race.divergent_keys == 1 and calm.divergent_keys == race.crashes == 0


def claim_remedies():
    """Locks and versions repair the order, but every dual write has a bad crash point."""
    for remedy in "the same, with versions", "lock, publish, commit":
        runs = dl.sweep(OUTBOX, **planned, **designs[remedy], writers=3, events=3000, reps=5, seed=2)
        assert runs.mean(WRONG) == 0
    for name in set(designs) - {"outbox"}:
        assert {"lost event", "ghost event"} & set(found["a crash"][name])
    assert found["an error and a retry"]["commit, then publish"] == ["wrong order"]
    assert ghost.ghost_events == 1


def claim_outbox():
    """An outbox meets both conditions"""
    every = dict(step_crash=0.1, step_stall=0.1, broker_error=0.1, reply_loss=0.1)
    runs = dl.enumerate(OUTBOX, **two | {"fault_limit": 3}, **every, pattern="polling").metrics
    assert len(runs) > 100 and not any(map(damage, runs))


def claim_comparison():
    """A comparison finds the real damage only if it looks again after the lag has passed

    One comparison cannot tell lag from damage
    """
    for seed in range(5):
        for pattern in "database_first", "polling":
            shop = dl.run(OUTBOX, **day | {"seed": seed}, pattern=pattern)
            assert len(missing(shop, 1000)) == shop.divergent_keys
            assert any(missing(shop, time) - missing(shop, time + 2) for time in (15, 15.3, 15.6, 17))
            kept = missing(shop, 15) & missing(shop, 17)
            assert bool(kept) == (pattern == "database_first")
    assert len(missing(shops["outbox"], 15)) > len(missing(shops["dual write"], 15))


def claim_delays():
    """With constant delays nobody is overtaken, and with a longer tail the race outlasts a larger gap

    Closer together, the first and the third design race without any fault
    """
    given = dict(**planned, writers=2, events=4000, seed=2)

    def wrong(delay, gap, pattern="database_first"):
        delays = dict(database_delay=delay, broker_delay=delay)
        return dl.run(OUTBOX, **given, **delays, writer_gap=gap, pattern=pattern).divergent_fraction

    assert wrong("5ms", "1ms") == 0 < wrong("exponential(5ms)", "1ms", "broker_first")
    assert wrong("lognormal(5ms, 1)", "25ms") > 2 * wrong("exponential(5ms)", "25ms")


def claim_caller_repeats():
    """A caller that repeats its request until it succeeds does make up for a crash"""
    given = dict(**planned, step_crash=0.05, crashing="writer", client_retry=True, writers=2, reps=5, seed=2)
    runs = dl.sweep(OUTBOX, **given, pattern="database_first", sink=["versioned", "upsert"])
    assert not runs.mean("lost_events").any() and runs.mean(WRONG)[0] == 0 < runs.mean(WRONG)[1]


def check_closed_form():
    check("share of wrong products", "theory", dual, column=WRONG)


def check_outbox_keeps_its_invariants():
    for fault in faults.values():
        assert not dl.enumerate(OUTBOX, **two, **fault, pattern="polling").metrics["violations"].any()


def numbers():
    says("Without any failure, # % of", guess.measured)
    first = [missing(shop, 15) for shop in shops.values()]
    second = [missing(shop, 15) & missing(shop, 17) for shop in shops.values()]
    says("reports # products for the dual write, and # for the outbox", *map(len, first))
    says("look at 17 s leaves # and #.", *map(len, second))


def wrong_percent(*changes):
    return 100 * edited(*changes).mine.mean("divergent_fraction")


def edit_1():
    usual = wrong_percent()[0]
    says("# % falls to # %", usual, wrong_percent('broker_delay="exponential(1ms)"')[0])
    assert abs(wrong_percent('database_delay="exponential(1ms)"')[0] - usual) < 2


def edit_2():
    long_tail = 'broker_delay="lognormal(mean=5ms, scv=10)"'
    says(
        "# % becomes # %",
        wrong_percent('writer_gap="25ms"')[0],
        wrong_percent('writer_gap="25ms"', long_tail)[0],
    )


def edit_3():
    crashes = 'step_crash=0.02, crashing="writer"'
    says("Versions alone leave # %", wrong_percent(crashes, 'sink="versioned"')[0])
    says("Retries alone leave # %", wrong_percent(crashes, "client_retry=True")[0])
    assert not wrong_percent(crashes, 'sink="versioned"', "client_retry=True").any()


def edit_4():
    Path("writes.csv").write_text("db_ms,broker_ms\n" + "2,1\n8,30\n" * 500)
    files = (
        'database_delay=dl.empirical.from_csv("writes.csv", "db_ms", unit="ms")',
        'broker_delay=dl.empirical.from_csv("writes.csv", "broker_ms", unit="ms")',
    )
    assert wrong_percent(*files).min() > 1 > wrong_percent(*files, 'writer_gap="50ms"').max()

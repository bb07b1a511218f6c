"""The conclusions of L05.05. The tests run them with the notebook's variables."""

import math

CONSUMER = "messaging.idempotent_consumer"
setting, adding = (repeated.sel(operation=name, duplicate=0.01) for name in ("set", "add"))


def claim_immediate():
    """An idempotent update makes an immediate duplicate harmless."""
    assert harmless.deliveries == 4 and harmless.balance == 3
    at_once = dl.sweep(CONSUMER, store="none", operation="set", duplicate=0.5, concurrent_share=1, reps=5)
    assert at_once.mean("wrong_accounts") == 0


def claim_late():
    """setting leaves # % of the accounts wrong

    Adding harms nearly all accounts

    The error of setting stops growing, whereas that of adding piles up.

    a plain set can put an old value back

    the harm depends on how late duplicates are
    """
    assert 0.18 < setting.mean("wrong_accounts") < 0.34 and adding.mean("wrong_accounts") > 0.9
    assert setting.mean("ledger_error") > 2 * adding.mean("ledger_error") and late.balance == 2
    one = job | dict(operation="set", duplicate=0.01, reps=4, seed=2)
    longer = dl.sweep(CONSUMER, **one | dict(commands=300_000, operation=["set", "add"]))
    assert 0.18 < longer.sel(operation="set").mean("wrong_accounts") < 0.34
    assert longer.sel(operation="set").mean("ledger_error") < 1.5 * setting.mean("ledger_error")
    assert longer.sel(operation="add").mean("ledger_error") > 9 * adding.mean("ledger_error")
    assert dl.sweep(CONSUMER, **one | dict(duplicate_delay="exponential(1s)")).mean("wrong_accounts") < 0.03


def claim_designs():
    """With versions, no account is wrong.

    A result with a version survives duplicates, however late they are.

    Only two designs always end with the right balance

    The parts cannot be swapped.
    """
    assert versioned.balance == 3 and not repeated.sel(operation="set if newer").mean("wrong_accounts").any()
    safe = {name for name, row in verdicts.items() if all(cell == ["right"] for cell in row.values())}
    assert safe == {"set if newer", "add if the id is new"}
    assert not any(["undecided"] in row.values() for row in verdicts.values())
    for swapped in "add if newer", "set if the id is new":
        assert verdicts[swapped]["any order"] == ["can end wrong"]
    assert dl.sweep(CONSUMER, **designs["add if newer"], reorder=0.5, reps=3).mean("lost") > 0
    rough = dict(duplicate=0.3, reorder=0.5, service="exponential(50ms)", crash_probability=0.05, reps=5)
    assert not any(dl.sweep(CONSUMER, **designs[name], **rough).mean("ledger_error") for name in safe)


def claim_other_rules():
    """is the next of packed, shipped and delivered"""
    after = {"placed": "packed", "packed": "shipped", "shipped": "delivered"}

    def in_turn(order, event):
        order.setdefault("events", {})[event.version] = event
        while due := order["events"].get(order.get("version", 0) + 1):
            order["version"] = due.version
            if due.kind == "payment":
                order["paid"] += due.value
            else:
                order[due.kind] = due.value if due.kind == "address" else after[order["status"]]

    assert order_copy.grader(in_turn).ok


def check_duplicates_under_way():
    check("wrong accounts at 1 %", 1 - math.exp(-0.3), setting, column="wrong_accounts")


def check_table_of_ids():
    rough = dict(duplicate=0.1, reorder=0.5, service="exponential(10ms)", reps=5, seed=1)
    runs = dl.sweep(CONSUMER, **designs["add if the id is new"], **rough)
    check("dollars of error when adding with a table of ids", 0, runs, column="ledger_error")


def numbers():
    says("setting leaves # % of", 100 * setting.mean("wrong_accounts"))
    says("of the accounts wrong, by # dollars in", setting.mean("ledger_error"))
    says("but by only # dollars", adding.mean("ledger_error"))


def edit_shuffle():
    """Shuffle or repeat the events as you like."""
    late = ('("A", 2, 2), ("A", 3, 3)', '("A", 3, 3), ("A", 1, 1)')
    assert edited(late, cell="import sqlite3").output.strip().endswith("ignored. The row is ('A', 3, 3)")


def edit_1():
    sooner, later = (
        edited(*change).mine.mean("ledger_error") for change in (['duplicate_delay="exponential(10s)"'], [])
    )
    # Adding errs by a dollar in 100 deposits, and the error of setting stays level.
    says(
        "At about # deposits instead of about #, because",
        100 * sooner[0, -1],
        100 * later[0, -1],
        to=10_000,
    )
    says("falls to about # dollars", sooner[0, -1], to=50)


def edit_2():
    mine = edited("reorder=0.01", 'operation=["set", "cas", "add_if_newer", "upsert"]').mine
    plain, swapped, *others = mine.sel(commands=30_000).mean("ledger_error")
    says("# dollars of error in 30,000", swapped, to=1000)
    says("against about # for a plain set", plain, to=100)
    assert max(others) < plain


def edit_3():
    expiring = 'operation="add", store="window", commands=30_000'
    errors = edited(expiring, "dedup_window=[100, 300]").mine.mean("ledger_error")
    assert errors[0] > 5 and errors[1] < 0.5
    long_tail = 'duplicate_delay="lognormal(median=30s, sigma=2)"'
    hour, day = edited(expiring, long_tail, "dedup_window=[3600, 86_400]").mine.mean("ledger_error")
    assert 1 < hour < 10 and day == 0

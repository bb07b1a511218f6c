"""The conclusions of L06.04. The tests run them with the notebook's variables."""

import numpy as np

GRAPH = "services.graph"


def claim_cliff():
    """Without a bulkhead, 1 % of the requests stop the whole shop. Twice the threads only move the cliff.

    a rare call that becomes slow can take them all
    """
    for sweep, edge in ((shared, 2), (doubled, 4)):
        share = sweep.mean("high_success_ratio")
        assert share[:edge].min() > 0.95 and share[edge:].max() < 0.05
    long = shop | dict(jobs=1_600_000, reps=1, delay="exponential(1ms)")
    before, after = dl.sweep(GRAPH, **long, workers=200, service=["15s", "25s"]).mean("high_success_ratio")
    assert before > 0.99 and after < 0.01


def claim_short_queue():
    """A very short queue would reject many of them, but answer the rest in time"""
    short = shop | dict(topology=dl.table([front | dict(queue=5), back]), reps=1)
    assert 0.3 < dl.sweep(GRAPH, **short, workers=200, service="35s").mean("high_success_ratio") < 0.7


def claim_bulkhead():
    """With the bulkhead, all other requests are served.

    keeps the other requests working however slow the dependency becomes
    """
    assert limited.mean("high_success_ratio").min() == 1
    hung = dl.sweep(GRAPH, **shop, workers=200, service="10000s", bulkhead="fixed", bulkhead_limit=20)
    assert hung.mean("high_success_ratio") == 1


def erlang_loss(places, mean):
    lost = 1
    for k in range(1, places + 1):
        lost = mean * lost / (k + mean * lost)
    return lost


def claim_reserve():
    """28 % find all five places taken

    separate pools need more places than a shared one
    """
    assert round(100 * erlang_loss(5, 5)) == 28
    for mean, places in ((5, 11), (50, 64)):
        assert erlang_loss(places, mean) < 0.01 < erlang_loss(places - 1, mean)
    for mean, places in ((5, 5), (5, 11), (50, 64)):
        day = dl.sweep(GRAPH, **normal, arrival_rate=2 * mean, bulkhead_limit=places, reps=4, seed=1)
        assert abs(day.mean("refused") / erlang_loss(places, mean) - 1) < 0.1


def claim_timed_wait():
    """at ten calls a second, 30 s of waiting needs 300 threads"""
    layout = dl.table([app, orders, dict(reports, timeout="30s")])
    timed = dl.sweep(GRAPH, topology=layout, **database, jobs=60_000, reps=2)
    assert timed.mean("high_success_ratio") < 0.15


def claim_pools():
    """is a bulkhead only if few threads can wait for it

    reports hold all connections after about two seconds
    """
    runs = [[pools.replay(k, rep, keep="load") for rep in range(pools.reps)] for k in range(3)]
    one, two, bounded = np.mean([[r.table("load")["goodput"][3:32] for r in row] for row in runs], axis=1)
    assert one[4:].max() < 2 and two[5:12].min() > 180 and two[26:].max() < 5 and bounded.min() > 180
    for topology, least, most in zip(layouts.values(), (0, 0, 1), (0.1, 0.1, 1), strict=True):
        long = dl.sweep(GRAPH, topology=topology, **database, jobs=90_000, reps=2, seed=1)
        assert least <= long.mean("high_success_ratio") <= most


def check_littles_law():
    usual = {name: shop[name] for name in ("topology", "arrival_rate", "low_priority_share")}
    healthy = dl.run(GRAPH, **usual, workers=200, service="500ms", jobs=300_000, seed=1)
    busy = 1000 * 0.01 + 10 * 0.5
    check("share of busy threads on a normal day", busy / 200, healthy.saturation, tolerance=0.02)


def numbers():
    says("# % find all five places taken", 100 * erlang_loss(5, 5))
    says("you need # places", dl.formulas.erlang_b_servers(load=5, loss=0.01))
    says("one shared pool needs #", dl.formulas.erlang_b_servers(load=50, loss=0.01))
    says("like this one need # places", 10 * dl.formulas.erlang_b_servers(load=5, loss=0.01))


def edit_shared_pool():
    """Each bulkhead needs such a reserve"""
    says("one shared pool needs #", dl.formulas.erlang_b_servers(load=50, loss=0.01))


def good_limits(*changes):
    """The limits that serve nearly all other requests, and nearly all invoices outside the fault."""
    mine = edited(*changes).mine
    others, invoices = mine.mean("high_success_ratio"), mine.mean("low_success_ratio")
    return list(mine.coords["bulkhead_limit"][(others > 0.99) & (invoices > invoices.max() - 0.02)])


def edit_1():
    limits = good_limits()
    says("From about # to #", limits[0], limits[-1])
    says("only about # is left", *good_limits("arrival_rate=400"))


def edit_2():
    def others(*more):
        waits = ("timeout=None", "timeout=[1, 2, 3, 5]")
        return edited(waits, "bulkhead_limit=40", *more).mine.mean("high_success_ratio")

    assert list(others() > 0.99) == [True, True, False, False]
    assert others("low_priority_share=0.2").max() < 0.95


def edit_3():
    divided = ("workers=40", "replicas=4, workers=10")
    assert good_limits(divided, 'state_per="caller", bulkhead_limit=range(1, 11)')[0] in (4, 5)

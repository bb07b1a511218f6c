"""The conclusions of L09.06. The tests run them with the notebook's variables."""

TIER = "caching.tier"
plain, early, locked = herds.values()
queries = [one.table("load")["origin_rate"] for one in (same, spread)]
HOT = dict(keys=1, read_rate=200, write_rate=0, ttl=10, initial_cache="loaded", duration=120, reps=8, seed=2)
HOT |= dict(recompute=1, delay="exponential(1ms)")


def claim_herd():
    """With coalescing it runs once, and with early refresh about # times, over this whole range

    every read between an expiry and the first new result runs the query again

    A longer TTL makes herds rarer, but no smaller

    Coalescing leaves one query for each key, and early refresh a few, if the query is much shorter than the TTL.
    """
    assert (locked.mean("herd_size") == 1).all()
    sizes = dl.sweep(TIER, **HOT | dict(ttl=[5, 50])).mean("herd_size")
    assert abs(sizes / 201 - 1).max() < 0.06
    few = dl.sweep(TIER, **HOT | dict(recompute=[0.1, 1]), xfetch_beta=1).mean("herd_size")
    assert ((2 < few) & (few < 3.5)).all()


def claim_varying_times():
    """with times between 1 and 3 s, the herd is about half as large"""
    herd = dl.sweep(TIER, **best_sellers | dict(recompute="uniform(1s, 3s)")).mean("herd_size")
    assert 0.45 < herd / 2001 < 0.6


def claim_waiting():
    """Coalescing makes its readers wait

    spare all or nearly all readers the wait, but only while there is an old entry
    """
    one = dl.sweep(TIER, **HOT, coalesce=True)
    assert one.mean("peak_recomputes") == 1 and one.mean("read_latency_p99") > 0.8
    assert dl.sweep(TIER, **HOT, stale_while_revalidate=10).mean("read_latency_max") < 0.05
    assert dl.sweep(TIER, **HOT, xfetch_beta=1).mean("hit_ratio") > 0.99
    cold = HOT | dict(initial_cache="cold", duration=3)
    for remedy in dict(stale_while_revalidate=10), dict(xfetch_beta=1):
        assert dl.sweep(TIER, **cold, **remedy).mean("peak_recomputes") > 150


def claim_jitter():
    """Against many keys that expire together, coalescing does little, and jitter spreads the load

    The work is the same, but it is spread out

    Eight different queries run at once
    """
    assert together.peak_recomputes == 8
    assert abs(queries[1].sum() / queries[0].sum() - 1) < 0.01
    wave = pages | dict(duration=68, keep=None, coalesce=[False, True], reps=3, seed=2)
    bare, coalesced = dl.sweep(TIER, **wave).mean("peak_origin_rate")
    assert coalesced > 0.8 * bare
    assert dl.sweep(TIER, **wave, ttl_jitter=0.1).mean("peak_origin_rate").max() < 0.15 * coalesced


def claim_beta():
    """A small β leaves the herd, and a large one throws good entries away."""
    how = dict(keys=1, read_rate=100, write_rate=0, recompute=0.2, ttl=5, duration=60, reps=8, seed=2)
    none, some, large = dl.sweep(TIER, **how, xfetch_beta=[0, 1, 8]).mean("origin_rate")
    assert some < min(none, large) / 2


def claim_lock_timeout():
    """If the timeout is shorter than the query, the waiting reads go to the database after all"""
    short, long = dl.sweep(TIER, **HOT, coalesce=True, lock_timeout=[0.2, 2]).mean("herd_size")
    assert short > 100 and long == 1


def check_herd_formula():
    times = best_sellers["recompute"]
    check("queries, by the formula", [1 + 1000 * seconds for seconds in times], plain, column="herd_size")


def check_one_query_under_the_lock():
    check("second queries under the lock", 0, locked, column="violations")


def numbers():
    says("query of 2 seconds runs # times for", guess.measured)
    says("and with early refresh about # times, over", early.mean("herd_size").mean())
    says("The busiest second has # queries without", queries[0].max())
    says("queries without jitter, and # with it.", queries[1].max())


def last_hits(*changes):
    """The hit ratio in the last five seconds, without and with coalescing."""
    lines = edited(*changes).mine.plot(x="time", y="hit_ratio").axes.lines
    return [100 * line.get_ydata()[line.get_xdata() > 35].mean() for line in lines[:2]]


def edit_1():
    assert last_hits()[0] < 95 and last_hits("queue=20")[0] > 99.9


def edit_2():
    failed = 100 - 100 * edited("queue=None, keys=200").mine.mean("success_ratio")
    says("and # % of the run's reads fail (# % without", *failed[::-1])
    assert 20 < last_hits("keys=200")[1] < 30 and last_hits("keys=200", 'pattern="read_through"')[1] > 99.9


def edit_3():
    failed = 1 - edited("keys=50, coalesce=True, lock_timeout=[0.1, 0.3, 1]").mine.mean("success_ratio")
    says("Not quite: # % of the reads", 100 * failed[1])
    assert failed[2] == 0

"""The conclusions of L12.07. The tests run them with the notebook's variables."""

from distlab.lesson.graders import cache_headers

TIER = "caching.tier"
product = book | dict(ttl=60, reps=10, seed=1)
direct, shielded = cdn.sel(levels="edges only"), cdn.sel(levels="with a shield")
LONG = product | dict(duration=300_000, reps=3, seed=2, delay="exponential(30ms)")


def claim_edges():
    """One cache passes on # % of the requests for this page, and 50 edges pass on # %

    Each edge needs its own copy, so more edges mean more misses

    Five equally popular languages act like five times as many edges

    It takes 50 times the TTL
    """
    one, ten, fifty = dl.sweep(TIER, **LONG, edges=[1, 10, 50]).mean("hit_ratio")
    assert one > 0.84 and fifty < 0.12 and fifty < ten < one
    assert abs(dl.sweep(TIER, **LONG, edges=10, variants=5).mean("hit_ratio") - fifty) < 0.01
    assert abs(dl.sweep(TIER, **LONG | dict(ttl=3000), edges=50).mean("hit_ratio") - one) < 0.01


def claim_shield():
    """With a shield, the origin's load does not depend on the number of edges

    A shield restores the origin's protection, but not the hits near the user

    With a shield, the origin gets as few requests as behind a single cache

    because copies from the shield arrive already aged
    """
    runs = dl.sweep(TIER, **LONG, edges=[1, 50, 200], levels=2)
    assert abs(runs.mean("hit_ratio") - 6 / 7).max() < 0.01
    unaged = dl.sweep(TIER, **LONG, edges=50, levels=2, age_counts=False).mean("edge_hit_ratio")
    bare = direct.mean("edge_hit_ratio")[3]
    assert runs.mean("edge_hit_ratio")[1] < 0.7 * bare and abs(unaged - bare) < 0.01


def claim_popular():
    """At 100 requests a second, 50 edges pass on about 1 %"""
    busy = product | dict(read_rate=100, duration=660, warmup=60, reps=2)
    passed = 1 - dl.sweep(TIER, **busy, edges=50, recompute=[0.05, 0.2]).mean("hit_ratio")
    assert (abs(passed - 0.01) < 0.003).all()


def claim_rare():
    """If a page is requested much less often than once per TTL, the shield misses too"""
    rare = LONG | dict(read_rate=0.001, ttl=[60, 60_000])
    short, long = dl.sweep(TIER, **rare, edges=50, levels=2).mean("hit_ratio")
    assert short < 0.1 and long > 0.9


def claim_validation():
    """A cache reuses a response while it is fresh, even if the origin has changed it

    For an unchanged page these requests are validations
    """
    changing = dl.sweep(TIER, **product | dict(write_rate=0.01, invalidate="none"), revalidation="1ms")
    assert changing.mean("stale_fraction") > 0.1 and changing.mean("staleness_max") < 61
    assert 0.3 < changing.mean("not_modified") < 0.7
    assert dl.sweep(TIER, **product, edges=50, revalidation="1ms").mean("not_modified") > 0.97


def claim_headers():
    """A purge reaches edges, but not browsers

    A personal page needs private or no-store, or an edge may give it to somebody else
    """
    replay, price, account = cache_headers.replay, cache_headers.PRICE_VISITS, cache_headers.ACCOUNT_VISITS
    assert replay(price, "max-age=3600", "")[-1].body == "Lamp, €40"
    assert replay(price, "max-age=0, s-maxage=3600", "")[-1].body == "Lamp, €45"
    for control, leaks in {"max-age=60": True, "private, max-age=60": False, "no-store": False}.items():
        assert replay(account, control, "")[2].body.startswith("Ann") == leaks
    for control in "public,max-age=60", 'Max-Age="60"', "max-age=0,s-maxage=60, must-revalidate":
        assert replay(account, control, "")[2].body.startswith("Ann")


def check_hit_ratio_of_the_edges():
    expected = [1 - 1 / (1 + 0.1 * 60 / edges) for edges in (1, 3, 10, 50, 200)]
    check("hit ratio, by the formula", expected, direct, column="hit_ratio")


def numbers():
    passed = 100 * (1 - direct.mean("hit_ratio"))
    says("One cache passes on # % of the requests for this page, and 50 edges pass on # %", *passed[[0, 3]])
    without, behind = 100 * cdn.sel(edges=50).mean("edge_hit_ratio")
    says("only # % of the requests are answered by the nearest edge, against # % without", behind, without)


def edit_1():
    mine = edited("ttl=[700, 1000]").mine
    assert list(mine.mean("stale_fraction") <= 0.05) == [True, False]
    says("About # %, with a TTL", 100 * mine.mean("edge_hit_ratio")[0])
    purged = edited('invalidate="delete", ttl=[6000, 100_000]').mine
    says("With purges, # % at 6000 s, and at most # %", *100 * purged.mean("edge_hit_ratio"))


def edit_2():
    before, after = (edited(*change).mine.sel(ttl=60) for change in ([], ["stale_while_revalidate=3600"]))
    says("edge hits rise from # % to # %", *(100 * one.mean("edge_hit_ratio") for one in (before, after)))
    assert abs(after.mean("origin_rate") / before.mean("origin_rate") - 1) < 0.02
    assert 0.08 < after.mean("stale_fraction") < 0.13


def edit_3():
    less, enough = edited("ttl=60, read_rate=[7, 8], duration=3000").mine.mean("edge_hit_ratio")
    assert less < 0.9 < enough

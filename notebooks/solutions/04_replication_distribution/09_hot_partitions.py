"""The conclusions of L04.09. The tests run them with the notebook's variables."""

import numpy as np

from distlab.lesson.graders import hot_tables

TOP_SHARE = 1 / (1 / np.arange(1, 1_000_001)).sum()
skewed, even = growth.sel(zipf="Zipf"), growth.sel(zipf="equally popular")
shares = skewed.mean("load_max") / [10, 30, 100, 300, 1000]
read, written = ({name: sweep.mean("offered_max")[k] for name, sweep in tried.items()} for k in (0, 1))


def claim_floor():
    """With 1000 shards, the busiest still gets # % of all requests

    More shards cannot bring the busiest shard's load below that of the most popular key

    A hash spreads the keys evenly, but not the requests.

    One shard gets about a sixth of all requests
    """
    assert (shares >= skewed.mean("top_key_share")).all() and abs(shares[-1] - TOP_SHARE) < 0.004
    assert even.mean("load_max")[0] < 1.1 and 0.15 < shares[0] < 0.18


def claim_tail():
    """A hot shard shows in the tail latency of single reads, but it can slow down most of the pages"""
    median, tail, page = singles.mean("latency_p50"), singles.mean("latency_p99"), pages.mean("latency_p50")
    assert median[-1] < 2 * median[0] and tail[-1] > 100 * tail[0] and page[-1] > 10 * page[0]
    assert rush.offered_max > 1 > salted.offered_max and quiet.offered_max < 1


def claim_remedies():
    """Caches and copies relieve a key that is mostly read, and pieces relieve one that is mostly written

    The wrong kind of salt makes things worse
    """
    assert max(read["cache"], read["copies"]) < read["none"] / 2 < read["none"] < read["pieces"]
    assert written["pieces"] < written["none"] / 2 < written["none"] < written["copies"]


def claim_split():
    """A split spreads a load that comes from many keys, but cannot divide one key"""
    for seed in (1, 2, 3):
        for table, helps in ("a", False), ("b", True):
            before, after = (hot_tables.run_of(table, how, seed).offered_max for how in ("none", "split"))
            assert after < 0.7 * before if helps else after > 0.95 * before


def claim_detector():
    """A lower threshold finds more hot shards, but also raises more false alarms

    A larger sample finds more for the same number of false alarms
    """
    samples = [alarms.sel(sample_fraction=share) for share in (0.25, 0.05, 0.01)]
    curves = [(one.mean("false_alarms"), one.mean("detected")) for one in samples]
    assert all(found[-1] > found[0] and false[-1] > false[0] for false, found in curves)
    for tolerated in (0.05, 0.1, 0.2):
        large, middle, small = (np.interp(tolerated, *curve) for curve in curves)
        assert large > middle > small


def check_top_key():
    check("share of the top key", TOP_SHARE, skewed.sel(shards=100), column="top_key_share")


def check_splits_keep_one_owner():
    check("keys that a split loses or leaves with two owners", 0, tried["split"], column="violations")


def numbers():
    says("shards, the busiest still gets # % of", 100 * shares[-1])
    says("of all requests, which is # times the", skewed.mean("load_max")[-1])
    says("1/1,000,000) = # %", 100 * TOP_SHARE)
    says("is therefore full at about # requests a", 1000 / TOP_SHARE, to=100)
    says("when the store is about # % busy", 4 / singles.mean("offered_max")[0])
    says("key alone keeps a shard # % busy.", 500 * TOP_SHARE)
    says("full at about # reads a second", 4000 / singles.mean("offered_max")[0], to=1000)


def edit_1():
    mine = edited("hot_keys=[1, 20, 500]", then='mine.plot(y="calls_per_request")').mine
    some, many = mine.sel(hot_keys=20), mine.sel(hot_keys=500)
    assert many.mean("offered_max").min() > 0.95 * some.mean("offered_max").min()
    assert (many.mean("calls_per_request") > some.mean("calls_per_request")).all()
    assert set(some.mean("offered_max").argsort()[:2]) == {2, 3}
    load = edited("write_fraction=0.8", warns=["unsettled"]).mine.sel(hot_keys=20).mean("offered_max")
    assert load.argmin() == 2 and load[3] > 1.2 * load[2]


def edit_2():
    mixes = "write_fraction=[0.05, 0.25, 0.5, 0.75, 0.95]"
    mine = edited("salt=8, hot_keys=20", mixes, 'salt_mode=["pieces", "copies"]').mine
    salted = mine.mean("offered_max").min(axis=0)
    assert salted.argmax() == 2
    says("the load from # % to # %", 100 * unsalted(mixes)[2], 100 * salted[2])


def edit_3():
    mixes = "write_fraction=[0.25, 0.35]"
    assert list(unsalted(mixes, "cache_size=20") < unsalted(mixes) / 2) == [True, False]


def unsalted(*changes):
    salt = "salt=[2, 4, 8, 16, 32, 64],", "hot_keys=[1, 20],", 'salt_mode="pieces",'
    return edited(*((old, "") for old in salt), *changes).mine.mean("offered_max")

"""The conclusions of L04.06. The tests run them with the notebook's variables."""

import numpy as np

from distlab.lesson.graders import shard_keys

hash_scans, range_scans = reports.sel(scheme="hash"), reports.sel(scheme="range")
WRITES = dict(**orders, write_fraction=1, scan_fraction=0)


def claim_rising_key():
    """With ranges, one shard gets # % of the new orders

    With a rising key, ranges send all new rows to one shard.

    A directory of blocks of order numbers is no better
    """
    assert np.allclose(inserts.sel(scheme="range").mean("load_max"), [2, 5, 10, 20, 40])
    assert dl.sweep(STORE, **WRITES, scheme="directory", shards=20, reps=3).mean("load_max") == 20


def claim_splits():
    """With a rising key, splitting only changes which shard is hot."""
    for seed in range(4):
        run = dl.run(STORE, **growing, scheme="range", chunks=1, split_keys=2500, seed=seed)
        shares = run.tables["load"]["write_share"].reshape(-1, 8)
        further = (shares > 0).sum(axis=1) - 1  # a second shard only in the second of a move
        assert further.sum() <= run.moves and shares.any(axis=0).all()


def claim_hash():
    """A hash spreads new rows evenly, but a scan must call every shard.

    A scatter/gather is as slow as the slowest shard.
    """
    assert inserts.sel(scheme="hash").mean("load_max").max() < 1.5
    assert list(hash_scans.mean("scan_width")) == [2, 10, 25, 50, 100]
    assert hash_scans.mean("stalled_scans")[-1] > 0.6


def claim_ranges():
    """so a scan that is shorter than a range calls one or two shards"""
    assert range_scans.mean("scan_width").max() < 2 and range_scans.mean("stalled_scans").max() < 0.03


def claim_directory():
    """A finer directory gives more freedom, and puts more requests through the directory."""
    coarse, middle, fine = (lookups.sel(chunks=k).mean("directory_misses") for k in (1, 10, 100))
    assert (coarse < middle).all() and (middle < fine).all()


def claim_compound():
    """You can have some of both ranges and hashes with a compound key"""
    assert shard_keys.grader(lambda order: [hashed(order.customer), order.number % 64])
    assert not shard_keys.grader(lambda order: (hashed(order.customer), order.number))


def check_splits_keep_one_owner():
    wrong = splitting.lost + splitting.served_twice
    check("orders that a split loses or leaves with two owners", 0, wrong, tolerance=0)


def check_stalled_scans():
    check("share of the hashed scans that stall", "theory", hash_scans, column="stalled_scans")


def check_directory_misses():
    uses = 500 / 10 / (20 * 10) * 3  # reads of one entry at one router during a TTL
    misses = lookups.sel(chunks=10, routing_ttl=3).mean("directory_misses")
    check("share of the reads that ask the directory", 1 / (1 + uses), misses, tolerance=0.03)


def numbers():
    twenty = inserts.sel(shards=20)
    says("With ranges, one shard gets # % of", 5 * twenty.sel(scheme="range").mean("load_max"))
    says("20 shards, the busiest gets # %.", 5 * twenty.sel(scheme="hash").mean("load_max"))
    says("hashed shards, # % of the scans stall", 100 * hash_scans.mean("stalled_scans")[-1])
    misses = 100 * lookups.sel(routing_ttl=30).mean("directory_misses")
    says("# % of the reads ask the directory. With a hundred, # % do", misses[0], misses[-1])


def edit_1():
    ranges, hashes = edited("scan_fraction=0.2", "nodes=[2, 10, 100]").mine.mean("offered_max")
    says("Only # times as much with ranges, and # times", ranges[1] / ranges[2], hashes[1] / hashes[2])


def edit_2():
    ranges, hashes = edited("sequential=False").mine.mean("offered_max").T
    assert np.isclose(hashes[0], ranges[0], rtol=0.02) and (hashes > ranges)[1:].all()
    ranges, hashes = edited("sequential=False", "zipf=0.8, clustered=True").mine.mean("offered_max").T
    assert (hashes < ranges)[:3].all() and np.isclose(hashes[3], ranges[3], rtol=0.02)
    assert (hashes > ranges)[4:].all()


def edit_3():
    lookups = 'scheme="hash", scan_fraction=0, lookup_fraction=[0.03, 0.05, 0.2], index=["local", "global"]'
    local, shared = edited(lookups).mine.mean("offered_max").T
    assert list(shared < local) == [False, True, True]

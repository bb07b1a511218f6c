"""A cache that crashes misses until it restarts, and is empty then."""

import pytest

import distlab as dl

MODEL = "caching.eviction"
SMALL = {"keys": 500, "capacity": 50, "request_count": 4000, "warmup_fraction": 0}


@pytest.mark.parametrize("policy", ["lru", "fifo", "clock", "sieve", "lfu", "min"])
def test_after_a_crash_the_cache_is_as_good_as_a_new_one(policy):
    crash = "kind=crash, node=0, time=1s, duration=1s"
    rows = dl.run(MODEL, **SMALL, policy=policy, faults=crash, keep="events").tables["stream"]
    assert rows["hit"][:1000].any() and not rows["hit"][1000:2000].any()
    later = dl.table([{"key": int(key)} for key in rows["key"][2000:]])
    fresh = dl.run(MODEL, capacity=50, policy=policy, requests=later, keep="events").tables["stream"]
    assert (rows["hit"][2000:] == fresh["hit"]).all()


def test_only_crashes_are_known():
    with pytest.raises(ValueError, match="knows no pause, only crash"):
        dl.run(MODEL, **SMALL, faults="kind=pause, node=0, time=1s")

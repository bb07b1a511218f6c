"""Redis's policies against the simpler ones that they become at their limits, and its presets."""

import functools

import numpy as np
import pytest

import distlab as dl

MODEL = "caching.eviction"
SMALL = {"keys": 1000, "request_count": 10_000, "capacity": 100}
run = functools.partial(dl.run, MODEL)


def hit_ratio(**params):
    return dl.sweep(MODEL, **params, reps=10, seed=1, progress=False).mean("hit_ratio")


def test_within_one_tick_of_its_clock_sampled_lru_evicts_at_random():
    fast = SMALL | {"arrival_rate": 1e7}
    random, exact = hit_ratio(**fast, policy="random"), hit_ratio(**fast, policy="lru")
    assert hit_ratio(**fast, policy="sampled_lru") == pytest.approx(random, abs=0.005)
    assert hit_ratio(**SMALL, policy="sampled_lru", arrival_rate=10) == pytest.approx(exact, abs=0.01)
    assert exact > random + 0.03


def test_sampled_lfu_with_linear_counters_and_many_samples_is_lfu():
    linear = hit_ratio(**SMALL, policy="sampled_lfu", lfu_log_factor=0, lfu_decay_time=None, lru_samples=64)
    assert linear == pytest.approx(hit_ratio(**SMALL, policy="lfu"), abs=0.015)


def test_decay_lets_sampled_lfu_forget_keys_that_were_popular():
    keys = np.r_[np.tile(np.arange(20), 20), np.tile(np.arange(20, 38), 20)]
    requests = dl.table({"key": keys, "time": np.arange(len(keys)) / 100 + 3600 * (keys >= 20)})
    cache = {"requests": requests, "capacity": 20, "policy": "sampled_lfu", "lru_samples": 64}
    cache |= {"lfu_log_factor": 0}
    assert run(**cache).misses < 50 and run(**cache, lfu_decay_time=None).misses > 300


def test_noeviction_keeps_the_first_keys_until_they_expire():
    requests = dl.table({"key": [1, 2, 3, 3, 1, 3, 3, 2], "time": [0, 5, 6, 7, 8, 11, 12, 13]})
    cache = {"requests": requests, "capacity": 2, "policy": "noeviction", "keep": "stream"}
    assert run(**cache).tables["stream"]["hit"].tolist() == [0, 0, 0, 0, 1, 0, 0, 1]
    assert run(**cache, ttl=10).tables["stream"]["hit"].tolist() == [0, 0, 0, 0, 1, 0, 1, 1]


@pytest.mark.parametrize("policy", ["random", "sampled_lru", "sampled_lfu"])
def test_a_cache_that_frees_expired_keys_evicts_none_while_the_others_fit(policy):
    load = {"keys": 10_000, "request_count": 10_000, "ttl": 0.5, "policy": policy, "seed": 1}
    freed = run(**load, capacity=1000, expiry_interval=0.1)
    assert freed.evictions == 0 < run(**load, capacity=1000).evictions
    assert freed.misses == run(**load, capacity=10_000).misses


def test_miss_ratios_gives_each_policy_its_own_parameters():
    load = {"keys": 1000, "request_count": 10_000, "lru_samples": 3}
    found = dl.miss_ratios(policies=["lru", "sampled_lfu"], capacities=[100], lfu_log_factor=1, **load)
    alone = run(**load, capacity=100, policy="sampled_lfu", lfu_log_factor=1, seed=1)
    assert found.miss_ratio["sampled_lfu"][0] == alone.miss_ratio
    with pytest.raises(ValueError, match="lfu_decay_time has no effect without the policy sampled_lfu"):
        dl.miss_ratios(policies="sampled_lru", lfu_decay_time=60)
    with pytest.raises(ValueError, match="no times, which sampled_lru needs"):
        dl.miss_ratios([1, 2, 1], policies="sampled_lru")


def test_the_presets_read_the_units_of_redis():
    def cache(**settings):
        return dl.preset("redis", settings=settings)

    assert [cache(maxmemory=size)["memory"] for size in ("1k", "1KB", "2gb", 1e6, 0)] == [
        1000,
        1024,
        2**31,
        10**6,
        None,
    ]
    assert [cache(lfu_decay_time=minutes)["lfu_decay_time"] for minutes in (0, "2")] == [None, 120]
    assert cache(maxmemory_policy="volatile-lru", EX=60)["policy"] == "sampled_lru"
    with pytest.warns(dl.DistlabWarning, match="without EX it acts as noeviction"):
        assert cache(maxmemory_policy="volatile-lru")["policy"] == "noeviction"
    with pytest.raises(ValueError, match="appendfsync has no effect"):
        dl.preset("redis_lock", settings={"appendfsync": "always"})
    with pytest.warns(dl.DistlabWarning, match="appendonly has no effect"):
        unflushed = dl.preset("redis_lock", settings={"appendonly": "yes", "appendfsync": "no"})
    assert unflushed == dl.preset("redis_lock")
    with pytest.warns(dl.DistlabWarning, match="a loss of power can forget it"):
        assert dl.preset("redis_lock", settings={"appendonly": "yes"})["recovery"] == "deadline"
    assert dl.run(dl.preset("redis_cluster", settings={"masters": 2})).data_loss == 1
    assert dl.preset("redis_lock", settings={"px": 400})["lease"] == 0.4
    for wrong in ({"maxmemory": "1.5gb"}, {"maxmemory": -1}, {"maxmemory_policy": "volatile-ttl"}, {"EX": 0}):
        with pytest.raises(ValueError, match="preset redis"):
            cache(**wrong)


@pytest.mark.parametrize(("interval", "times"), [(0.01, 1), (None, 0)])
def test_the_scene_says_why_expired_keys_vanish(interval, times):
    cache = {"keys": 20, "capacity": 8, "ttl": 0.005, "policy": "sampled_lru", "expiry_interval": interval}
    scene = dl.run("caching.eviction", **cache, request_count=60, seed=1).show(window=(0, 0.05))
    assert sum("periodic search" in moment.caption for moment in scene.moments) == times


@pytest.mark.parametrize(("time", "found"), [(1.9, 1), (2.1, 0)])
def test_a_search_frees_only_what_has_expired_by_its_own_time(time, found):
    cache = {"ttl": 1.5, "policy": "random", "expiry_interval": 1, "warmup_fraction": 0}
    assert run(**cache, requests=f"time=0, key=1; time={time}, key=1").expired == found

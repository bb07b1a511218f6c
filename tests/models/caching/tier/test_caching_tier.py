"""Caches against renewal and queueing theory, the session checker, and a search of all interleavings."""

import math
import random
import warnings

import numpy as np
import pytest

import distlab as dl

MODEL = "caching.tier"
INSTANT = {"recompute": 0, "delay": 0, "write_time": 0}
HOT = {"keys": 1, "write_rate": 0, "delay": 0}
RACY = {
    "keys": 2,
    "read_rate": 300,
    "write_rate": 100,
    "duration": 3,
    "delay": "exponential(5ms)",
    "ttl": 0.2,
}
PATTERNS = ["cache_aside", "read_through", "write_through", "write_behind", "refresh_ahead"]
STALE = "freshness"


def run(seed=1, **params):
    return dl.run(MODEL, seed=seed, **params)


def near(column, expected=None, reps=12, **params):
    """The mean is within four standard errors of `expected`, by default of the model's closed form."""
    theory = run(**params).theory[column] if expected is None else expected
    found = dl.sweep(MODEL, reps=reps, seed=2, **params).stats(column, per_run=column.startswith("peak_"))
    assert abs(found["mean"] - theory) <= 4 * found["se"], (found, theory)
    return theory


def broken(**settings):
    found = dl.search_schedules(MODEL, threads=1, **settings)
    assert found.holds is not None
    return found.broken


def test_edges_divide_the_reads_and_a_shield_joins_them():
    rare = HOT | INSTANT | {"read_rate": 0.1, "duration": 50_000}
    assert near("hit_ratio", **rare) == pytest.approx(6 / 7)
    assert near("hit_ratio", **rare, edges=50) == pytest.approx(0.107, abs=5e-4)
    assert near("hit_ratio", 0.6 / 1.6, **rare, edges=2, variants=5)
    assert near("origin_rate", **rare, edges=50, levels=2) == pytest.approx(0.1 / 7)
    assert near("edge_hit_ratio", **rare, edges=50, levels=2) == pytest.approx(0.066, abs=5e-4)
    near("edge_hit_ratio", 0.12 / 1.12, **rare, edges=50, levels=2, age_counts=False)
    near("origin_rate", 0.1 / 7, **rare, edges=12, shields=3, levels=4)


@pytest.mark.parametrize("ttl", [2, 60])
def test_a_warm_start_is_the_steady_state(ttl):
    near("hit_ratio", **INSTANT, ttl=ttl, zipf=0.8, write_rate=300, duration=2, reps=30)


@pytest.mark.parametrize("design", [{}, {"pattern": "read_through"}, {"coalesce": True}, {"lease": 10}])
def test_hits_with_a_fetch_that_takes_time(design):
    near("hit_ratio", keys=1, write_rate=0, read_rate=40, ttl=0.3, delay="5ms", duration=150, **design)


def test_the_herd_and_its_remedies():
    cold = HOT | {"initial_cache": "cold", "recompute": 2, "read_rate": 200, "duration": 3}
    near("peak_recomputes", 401, **cold)
    for remedy in ({"coalesce": True}, {"lease": 10}):
        assert run(**cold, **remedy).metrics["peak_recomputes"] == 1
    expiring = HOT | {"initial_cache": "loaded", "ttl": 1, "duration": 5}
    for remedy in ({"stale_while_revalidate": 1}, {"pattern": "refresh_ahead"}):
        found = run(**expiring, **remedy).metrics
        assert (found["hit_ratio"], found["peak_recomputes"]) == (1, 1)


def test_early_expiry_has_a_herd_of_e():
    assert near(
        "herd_size", **HOT, xfetch_beta=1, ttl=0.6, read_rate=1100, duration=131, reps=4
    ) == pytest.approx(math.e)


def test_waiters_go_on_after_the_lock_timeout():
    slow = HOT | {"initial_cache": "cold", "recompute": 8, "coalesce": True, "read_rate": 100, "duration": 12}
    load = run(**slow, lock_timeout=5, keep="load").tables["load"]["origin_rate"]
    assert load[:5].tolist() == [1, 0, 0, 0, 0]
    assert load[5:8].min() > 60
    assert load[9:].sum() == 0


def test_jitter_spreads_the_expiries():
    deploy = {
        "initial_cache": "loaded",
        "keys": 100,
        "write_rate": 0,
        "ttl": 5,
        "read_rate": 3000,
        "duration": 7,
    }
    assert run(**deploy, coalesce=True, keep="load").tables["load"]["origin_rate"][5] == 100
    load = run(**deploy, coalesce=True, ttl_jitter=0.4, keep="load").tables["load"]["origin_rate"]
    assert load[:3].sum() == 0
    assert np.all(np.abs(load[3:] - 25) < 4 * math.sqrt(100 * 0.25 * 0.75))


def test_negative_caching_and_revalidation():
    absent = INSTANT | {"absent_share": 1, "write_rate": 0, "duration": 5}
    assert run(**absent).metrics["hit_ratio"] == 0
    near("hit_ratio", 3 / 4, **absent, negative_ttl=3)
    found = run(**HOT, ttl=1, coalesce=True, revalidation="1ms", initial_cache="loaded", duration=5).metrics
    assert found["not_modified"] == 1
    assert found["read_latency_max"] == pytest.approx(1e-3, rel=0.02)


def test_the_origin_is_a_queue():
    uncached = {
        "absent_share": 1,
        "write_rate": 0,
        "delay": 0,
        "read_rate": 50,
        "duration": 100,
        "workers": 1,
    }
    uncached |= {"recompute": "exponential(10ms)"}
    near("read_latency_mean", 1 / (100 - 50), **uncached)
    near("utilisation", 0.5, **uncached)
    near("success_ratio", 1 - 0.125 / 0.9375 * 0.5, **uncached, queue=2)
    near("success_ratio", 1 - math.exp(-1), **uncached, timeout=0.02)


def test_a_shard_is_a_queue():
    near(
        "read_latency_mean",
        2e-3,
        **HOT,
        ttl=None,
        read_rate=500,
        duration=10,
        cache_service="exponential(1ms)",
    )


def test_a_bounded_cache_has_the_exact_hit_ratio():
    small = INSTANT | {"keys": 6, "zipf": 0.8, "capacity": 3, "ttl": None, "write_rate": 0, "duration": 10}
    near("hit_ratio", 0.5916388, **small)  # King (1971)
    near("hit_ratio", 0.5732894, **small, policy="fifo")  # Gelenbe (1973)


@pytest.mark.parametrize(("algorithm", "moved"), [("modulo", 10 / 11), ("ring", 1 / 11), ("jump", 1 / 11)])
def test_keys_that_change_their_shard_miss(algorithm, moved):
    shards = INSTANT | {"shards": 10, "change": 1, "change_at": 1, "algorithm": algorithm, "ttl": None}
    shards |= {"keys": 500, "read_rate": 5000, "write_rate": 0, "warmup": 1, "duration": 2}
    near("origin_rate", 500 * moved, **shards)


def test_replicas_share_a_hot_key_and_survive_a_crash():
    hot = HOT | {"shards": 4, "replicas": 2, "hot_keys": 1, "ttl": None, "duration": 2}
    totals = run(**hot, keep="cache_totals").tables["cache_totals"]
    assert np.sort(totals["offered"]) == pytest.approx([0, 0, 500, 500], abs=70)
    crash = f"kind=crash, node={totals['node'][totals['offered'].argmax()]}, time=1s"
    assert run(**hot, faults=crash).metrics["hit_ratio"] == 1


def test_write_behind_loses_what_it_has_not_flushed():
    behind = {
        "pattern": "write_behind",
        "read_rate": 0,
        "write_rate": 100,
        "duration": 200,
        "crash_rate": 0.2,
    }
    assert near("lost_per_crash", **behind) == pytest.approx(50, rel=0.06)
    assert run(**behind | {"pattern": "write_through"}).metrics["lost"] == 0
    slow = {"keys": 100_000, "workers": 1, "write_time": "20ms", "crash_rate": 0, "initial_cache": "cold"}
    near("unsaved", (100 - 50) * 20 + 50 * 0.05, **behind | slow | {"duration": 20, "flush_interval": 0.1})


def test_a_flush_that_writes_put_off_waits_for_a_gap():
    behind = {"pattern": "write_behind", "bug": "flush_reset_on_write", "read_rate": 0, "keys": 100_000}
    behind |= {"initial_cache": "cold", "warmup": 1}
    assert run(**behind, write_rate=100).metrics["origin_write_rate"] == 0
    # With one key, each gap between writes that is longer than the interval ends in one write at the origin.
    near("origin_write_rate", 2 * math.exp(-2), **behind | {"keys": 1}, write_rate=2, duration=500)


def test_lost_invalidations_leave_stale_keys():
    lossy = INSTANT | {"ttl": None, "keys": 2000, "read_rate": 10_000, "write_rate": 500, "duration": 1}
    found = run(**lossy, invalidate_loss=1).metrics
    assert found["stale_keys"] == pytest.approx(2000 * (1 - math.exp(-0.25)), abs=80)
    assert run(**lossy).metrics["stale_keys"] == 0
    one = {"keys": 1, "read_rate": 0, "write_rate": 3, "duration": 1, "ttl": None, "initial_cache": "loaded"}
    ways = dl.enumerate(MODEL, **one, invalidate_loss=0.1)
    writes = ways.metrics["origin_write_rate"][0]
    assert writes > 0
    assert ways.weights @ ways.metrics["stale_keys"] == pytest.approx(0.1**writes)


def test_faults():
    short = {"duration": 4, "write_rate": 0}
    down = "kind=crash, node=1, time=1s, duration=2s"
    assert run(**short, faults=down).metrics["success_ratio"] == 1
    near("success_ratio", 0.5, **short, faults=down, bypass=False)
    near(
        "success_ratio",
        0.75,
        **short,
        faults="kind=gray, node=1, time=1s, duration=2s, amount=0.5",
        bypass=False,
    )
    paused = run(**short, faults="kind=pause, node=1, time=1s, duration=2s").metrics
    assert paused["read_latency_max"] == pytest.approx(2, abs=0.06)
    purged = run(**short, purge_at=2, keep="load", coalesce=True).tables["load"]["origin_rate"]
    assert purged[2] == pytest.approx(1000 * (1 - math.exp(-1)), abs=60)
    subject = dl.setup(MODEL, **short, bypass=False)
    assert (
        dl.run("lab.fault_campaign", subject=subject, fault=f"faults+=({down})", tolerance=0.01).metrics[
            "refuted"
        ]
        == 1
    )


@pytest.mark.parametrize(
    ("design", "races"),
    [({}, True), ({"coalesce": True}, True), ({"lease": 10}, False), ({"version_check": True}, False)]
    + [
        ({"invalidate": "update", "lease": 10}, True),
        ({"invalidate": "update", "version_check": True}, False),
    ]
    + [({"pattern": pattern}, False) for pattern in PATTERNS[1:]],
)
def test_simulation_search_and_checker_agree(design, races):
    found = run(**RACY, **design, keep="history")
    assert broken(operations=4, **design) == (STALE if races else None)
    assert (found.metrics["stale_sets"] > 0) == races
    assert (found.metrics["stale_fraction"] > 0) == races
    # A history does not tell the order of two writes that overlap, so it hides the race of updates.
    visible = races and design.get("invalidate") != "update"
    assert dl.check_session(found, "bounded_staleness", staleness_bound=1e-9).valid != visible


def test_what_else_the_search_finds():
    assert broken(write_rate=0) is None
    assert broken(invalidate="update", read_rate=0, operations=2) == STALE
    assert broken(lease=10, invalidate_loss=0.001) == STALE
    assert broken(lease=10, crashes=1, xfetch_beta=1, stale_while_revalidate=1) is None
    assert broken(version_check=True, crashes=1) == STALE
    assert broken(pattern="write_behind", crashes=1) == "nothing lost"
    assert broken(pattern="write_through", crashes=1) is None


@pytest.mark.exact_rows
def test_random_designs_keep_their_invariants():
    plans = [f"kind={kind}, target=random, rate=5, duration=0.1s" for kind in ("pause", "isolate", "crash")]
    choices = {
        "pattern": PATTERNS, "invalidate": ["delete", "update", "none"], "invalidate_loss": [0, 0, 0.2],
        "lease": [None, 0.03, 10], "version_check": [False, True], "coalesce": [False, True],
        "lock_timeout": [None, 0.02], "levels": [1, 2, 3], "edges": [1, 3], "shards": [2, 3],
        "replicas": [1, 1, 2],
        "change": [0, 0, 1], "capacity": [None, 1], "xfetch_beta": [0, 1], "stale_while_revalidate": [0, 0.1],
        "age_counts": [False, True], "ttl_jitter": [0, 0.5], "crash_rate": [0, 0, 2], "workers": [None, 8],
        "queue": [None, 3], "timeout": [None, 0.1], "variants": [1, 2], "purge_at": [None, 0.3],
        "faults": [None, None, *plans],
    }  # fmt: skip
    rng = random.Random(1)
    for seed in range(150):
        design = {name: rng.choice(values) for name, values in choices.items()}
        if design["pattern"] == "write_behind":
            design |= {"edges": 1, "replicas": 1, "change": 0, "flush_interval": 0.1}
        with warnings.catch_warnings():
            warnings.simplefilter("ignore")
            found = run(
                seed, **RACY | {"duration": 1, "change_at": 0.5, "restart": 0.05} | design, keep="history"
            )
        assert found.metrics["violations"] == 0, (seed, design)
        types = found.tables["history"]["type"]
        assert 2 * np.sum(types == types[0]) == types.size, "every request ends"


def test_the_trace_shows_who_fetches():
    few = HOT | {"clients": 1, "read_rate": 50, "duration": 1, "initial_cache": "cold", "trace": True}
    assert "client 2 > fetch to 0" in run(**few).trace.text()
    assert "cache 1 > fetch to 0" in run(**few, pattern="read_through").trace.text()


@pytest.mark.parametrize(
    ("params", "words"),
    [
        ({"warmup": 20, "duration": 20}, "shorter than duration"),
        ({"edges": 100, "shards": 100}, "at most 1023"),
        ({"change": -1}, "leaves none"),
        ({"replicas": 2}, "needs as many shards"),
        ({"pattern": "write_behind", "edges": 2}, "one lasting place"),
        ({"faults": "kind=disk_full, node=0, time=1s"}, "crash, pause"),
    ],
)
def test_refusals(params, words):
    with pytest.raises(ValueError, match=words):
        run(**params)


@pytest.mark.parametrize(
    ("params", "setting"),
    [
        ({"queue": 5}, "queue"),
        ({"pattern": "write_through", "invalidate_loss": 0.5}, "invalidate_loss"),
    ],
)
def test_settings_without_effect(params, setting):
    with pytest.raises(ValueError, match=f"{setting} has no effect"):
        run(**params, duration=1)


def test_refreshing_ahead_needs_entries_that_expire():
    with pytest.raises(ValueError, match="refreshing ahead has no effect"):
        run(pattern="refresh_ahead", ttl=None, duration=1)


def test_a_search_has_one_cache():
    with pytest.raises(ValueError, match="one cache"):
        broken(edges=2)


def test_timeouts_behind_a_growing_queue_show_when_they_happen():
    """The origin ends 50 fetches a second. Each miss of the last ten seconds waits far beyond its timeout."""
    slow = {"recompute": "200ms", "workers": 10, "queue": None, "timeout": "1s"}
    demand = {"keys": 100, "read_rate": 1000, "write_rate": 0, "ttl": "5min", "initial_cache": "loaded"}
    with warnings.catch_warnings(action="ignore"):
        load = dl.run(MODEL, **slow, **demand, purge_at="10s", duration="40s", keep="load").table("load")
    success, hits = (load[name][-10:].mean() for name in ("success_ratio", "hit_ratio"))
    assert success == pytest.approx(hits, abs=0.02) and success < 0.6


@pytest.mark.parametrize(
    "tier", [{}, {"shards": 2, "replicas": 2}, {"levels": 2, "edges": 2, "capacity": 800}]
)
def test_a_warm_cache_that_evicts_begins_as_it_goes_on(tier):
    full = {"keys": 2000, "zipf": 1, "capacity": 1500, "read_rate": 1000, "write_rate": 0, "ttl": None} | tier
    with warnings.catch_warnings(action="ignore"):
        early = dl.sweep(MODEL, **full, warmup=0, duration=4, reps=30, seed=1).mean("origin_rate")
        late = dl.sweep(MODEL, **full, initial_cache="cold", warmup=60, duration=80, reps=6, seed=1)
    assert early == pytest.approx(late.mean("origin_rate"), rel=0.04)


def test_levels_that_hold_all_keys_only_together_warn():
    with pytest.warns(dl.DistlabWarning, match="all keys only together"):
        dl.run(MODEL, keys=400, capacity=300, levels=2, ttl=None, read_rate=100)

"""Caches as a component of a graph, against the same model alone and against counts by hand."""

import math

import numpy as np
import pytest

import distlab as dl
from staging import Staged

pytestmark = [pytest.mark.filterwarnings("error:.*cache"), pytest.mark.may_warn("unreached")]
PATTERNS = ["cache_aside", "read_through", "write_through", "write_behind", "refresh_ahead"]
PATIENT = {"timeout": None, "max_attempts": 1, "workers": 1000, "queue": None}
DATABASE = "name=db, service=10ms"
RATE = 500


def graph(cache, callee="", **changes):
    settings = ", ".join(f"{name}={value}" for name, value in cache.items())
    topology = f"name=cache, model=caching.tier({settings})" + (f", calls=db; {callee}" if callee else "")
    load = {"jobs": 2000, "keys": 100, "warmup_fraction": 0} | (
        {} if "load" in changes else {"arrival_rate": RATE}
    )
    return {"topology": topology, "keep": ["components", "services"], "seed": 1} | PATIENT | load | changes


def system(cache, callee="", **changes):
    run = dl.run("services.graph", **graph(cache, callee, **changes))
    assert run["violations"] == 0
    return run


def systems(cache, callee="", **changes):
    found = dl.sweep("services.graph", **graph(cache, callee, **changes), threads=1)
    assert found.stats("violations")["mean"] == 0
    return found


def alone(cache, keys=100, reps=12, **more):
    rates = {"read_rate": 0.9 * RATE, "write_rate": 0.1 * RATE}
    return dl.sweep("caching.tier", **cache, **rates, keys=keys, reps=reps, seed=2, threads=1, **more)


def assert_agree(component, model, *columns):
    for name in columns:
        ours, theirs = component.stats(f"cache.model.{name}"), model.stats(name)
        assert abs(ours["mean"] - theirs["mean"]) <= 4 * math.hypot(ours["se"], theirs["se"]) + 1e-9, name


DESIGNS = [
    *({"pattern": pattern} for pattern in PATTERNS),
    {"coalesce": True, "capacity": 30},
    {"lease": 1, "invalidate": "update", "version_check": True},
    {"stale_while_revalidate": 1, "invalidate": "none"},
    {"levels": 3, "edges": 4, "shields": 2, "invalidate_loss": 0.2},
    {"shards": 3, "replicas": 2, "variants": 2, "cache_service": "100us"},
]


@pytest.mark.parametrize("callee", ["", DATABASE], ids=["own origin", "callee"])
@pytest.mark.parametrize("design", DESIGNS, ids=str)
def test_it_agrees_with_the_model_alone(design, callee):
    cache, origin = design | {"ttl": 0.5}, {"recompute": "10ms", "write_time": "10ms"}
    theirs = alone(cache | origin, zipf=1, duration=6, warmup=2)
    own = cache if callee else cache | origin
    ours = systems(own, callee, zipf=1, jobs=6 * RATE, warmup_fraction=1 / 3, reps=12)
    assert_agree(ours, theirs, "hit_ratio", "origin_rate", "origin_write_rate")
    assert_agree(ours, theirs, "stale_fraction", "read_latency_mean")


def test_it_agrees_under_a_crash():
    cache = {"pattern": "write_behind", "flush_interval": 0.5, "workers": 8, "recompute": "20ms"}
    theirs = alone(cache, duration=4, faults="kind=crash, node=1, at=2s, lasts=200ms", reps=30)
    crash = "kind=crash, node=cache, at=2s, lasts=200ms"
    ours = systems(cache, faults=crash, reps=30)
    assert_agree(
        ours, theirs, "hit_ratio", "success_ratio", "lost", "unsaved", "utilisation", "peak_origin_rate"
    )


STEADY = [
    {"ttl": 0.5},
    {"ttl": 0.5, "ttl_jitter": 0.8, "pattern": "write_through"},
    {"ttl": 0.5, "pattern": "refresh_ahead", "stale_while_revalidate": 0.3},
    {"ttl": 1, "levels": 2, "edges": 4},
    *(
        {"ttl": 1, "capacity": 60, "policy": policy}
        for policy in ("lru", "fifo", "clock", "random", "s3_fifo")
    ),
    {"ttl": 1, "capacity": 30, "levels": 2, "edges": 3, "shards": 3},
]


@pytest.mark.parametrize("cache", STEADY, ids=str)
def test_the_first_requests_find_the_steady_state(cache):
    cache = cache | {"recompute": 0, "write_time": 0, "delay": 0}
    theirs = alone(cache, keys=400, zipf=0.9, initial_cache="cold", duration=30, warmup=10, reps=6)
    assert_agree(systems(cache, keys=400, zipf=0.9, jobs=60, reps=100), theirs, "hit_ratio", "edge_hit_ratio")


@pytest.mark.parametrize("bound", [{}, {"capacity": 400}])
def test_entries_do_not_expire_together(bound):
    """Each of 400 keys is read 20 times per lifetime, so a tenth of them expires in each tenth of it."""
    load = {"keys": 401, "arrival_rate": 4000, "jobs": 12000, "read_fraction": 1}
    run = system({"ttl": 2} | bound, DATABASE, keep=["service_load"], interval=0.2, **load)
    rows = run.tables["service_load"]
    fetches = rows["calls"]["num"][rows["service"] == 1][:14]
    assert np.all(np.abs(fetches - fetches.mean()) < 4 * math.sqrt(fetches.mean())) and fetches.min() > 15


def test_a_cold_start_fetches_each_key_once():
    cache, load = {"ttl": "none", "coalesce": True}, {"read_fraction": 1, "keys": 20}
    for cold, fetches in ((True, 20), (False, 0)):
        run = system(cache, DATABASE, cold_start=cold, **load)
        assert 2000 * run["db.calls_per_request"] == pytest.approx(fetches)


@pytest.mark.parametrize(
    ("node", "crashes"), [("cache", 3), ("cache.each", 3), ("cache.random", 1), ("cache.2", 1)]
)
def test_faults_strike_caches_and_never_the_callees(node, crashes):
    for seed in range(8):
        fault = f"kind=crash, node={node}, at=1s, lasts=1s"
        run = system({"shards": 3}, DATABASE, seed=seed, faults=fault)
        assert (run["cache.crashes"], run["success_ratio"]) == (crashes, 1)


def test_node_0_is_its_own_origin():
    for node, succeeds in (("cache", True), ("cache.0", False), ("cache.origin", False)):
        run = system({}, faults=f"kind=crash, node={node}, at=1s, lasts=1s")
        assert (run["success_ratio"] == 1, run["cache.crashes"]) == (succeeds, succeeds)


@pytest.mark.parametrize("callee", ["", DATABASE], ids=["own origin", "callee"])
@pytest.mark.parametrize("pattern", PATTERNS)
def test_each_write_takes_effect_once(pattern, callee):
    run = system({"pattern": pattern, "lease": 1}, callee, keys=10, read_fraction=0.5, check_history=True)
    assert run["acknowledged_writes"] > 900
    assert [run[f"effects_{name}"] for name in ("lost", "duplicated", "pending")] == [0, 0, 0]
    assert run["read_your_writes"] == 0  # the share of reads that violate it


@pytest.mark.parametrize("callee", ["", "name=db, service=0"], ids=["own origin", "callee"])
def test_a_crash_loses_the_buffered_writes(callee):
    """With so many keys no write replaces another one."""
    cache = {"pattern": "write_behind", "delay": 0} | ({} if callee else {"write_time": 0})
    load = {"keys": 10**6, "jobs": 200, "arrival_rate": 50, "read_fraction": 0, "cold_start": True}
    run = system(cache, callee, faults="kind=crash, node=cache, at=2s, lasts=1ms", **load)
    assert run["effects_lost"] == run["cache.lost"] > 0


def test_buffered_writes_are_pending_while_the_callee_is_down():
    down = {"faults": "kind=crash, node=db, at=0s", "read_fraction": 0, "drain_time": 3}
    run = system({"pattern": "write_behind"}, DATABASE, **down)
    assert (run["effects_pending"], run["effects_lost"]) == (2000, 0)


def test_values_come_from_a_callee_that_keeps_data():
    """The second cache hides writes for its ttl, which is no fault of the first one."""
    inner = "name=db, model=caching.tier(invalidate={}, lease=1s, ttl=1s, write_time=exponential(20ms))"
    load = {"keys": 3, "check_history": True, "jobs": 1000, "arrival_rate": 200}
    run = system({"lease": 1, "ttl": 0.2}, inner.format("delete"), **load)
    assert (run["cache.stale_fraction"], run["read_your_writes"]) == (0, 0)
    run = system({"lease": 1, "ttl": 0.2}, inner.format("none"), **load)
    assert run["cache.stale_fraction"] > 0.5 and run["is_linearizable"] == 0


def test_a_cache_keeps_what_a_lagging_replica_returns():
    def missed_own_writes(routing, **cache):
        own = f"delay=50ms, client_delay=0.5ms, read_routing={routing}"
        store = f"name=db, model=replication.leader_follower_store({own})"
        load = {"keys": 20, "users": 10, "arrival_rate": 50, "check_history": True, "reps": 4}
        return systems({"ttl": 5} | cache, store, **load).stats("read_your_writes")["mean"]

    assert missed_own_writes("follower", lease=1) > 3 * missed_own_writes("follower", version_check=True) > 0
    assert missed_own_writes("leader", lease=1) == 0


def test_its_scene_starts_with_the_warm_entries_and_shows_each_hit():
    topology = f"name=cache, calls=db, model=caching.tier(capacity=5); {DATABASE}"
    load = {"jobs": 50, "keys": 20, "read_fraction": 1, "warmup_fraction": 0}
    staged = Staged("services.graph", 1, {"topology": topology, "component_tables": "cache.scene"} | load)
    run = dl.run("services.graph", topology=topology, **load, keep="components", seed=1)
    assert len(staged.held("entries", 1, 0)) == 5
    assert sum(event.kind == "hit" for event in staged.events) == round(50 * run["cache.hit_ratio"]) > 0


def test_a_closed_load_obeys_the_response_time_law():
    closed = {"load": "closed", "clients": 5, "think_time": 0}
    run = system({"capacity": 20}, DATABASE, read_fraction=1, **closed)
    assert run["goodput"] * run["latency_mean"] == pytest.approx(5, rel=0.02)
    assert run["cache.origin_rate"] == pytest.approx(run["db.calls"], rel=0.01)
    assert run["cache.hit_ratio"] == pytest.approx(0.2, abs=0.04)


@pytest.mark.parametrize("propagation", ["check", "cancel"])
def test_the_origin_begins_no_work_after_the_deadline(propagation):
    """It can do 100 of 500 fetches per second. Unless it drops old ones, none is in time."""
    cache = {"workers": 1, "recompute": "10ms", "ttl": "1us"}
    load = {"read_fraction": 1, "timeout": 0.1, "workers": 10000}
    without = system(cache, **load)
    within = system(cache, deadline_propagation=propagation, **load)
    assert without["cache.read_latency_max"] > 3
    assert within["cache.read_latency_max"] <= 0.1 + 0.01 + 0.002


def test_its_timeout_ends_the_wait_for_a_paused_cache():
    run = system({"timeout": 0.1}, DATABASE, read_fraction=1, faults="kind=pause, node=cache, at=0s")
    assert run["success_ratio"] == 0
    assert run["cache.latency_max"] == pytest.approx(0.1, rel=0.01)


@pytest.mark.parametrize(
    ("cache", "graph", "text"),
    [
        ({"read_rate": 5}, {}, "leave out read_rate"),
        ({"duration": 5}, {}, "leave out duration"),
        ({"recompute": "1ms"}, {}, "leave out recompute"),
        ({"initial_cache": "loaded"}, {"cold_start": True}, "contradicts cold_start"),
        ({}, {"faults": "kind=crash, node=cache.0, at=1s"}, "first cache is node 1"),
    ],
)
def test_refusals(cache, graph, text):
    with pytest.raises(ValueError, match=text):
        system(cache, DATABASE, **graph)


def test_its_tables_change_no_result():
    cache = {"capacity": 30, "levels": 2, "edges": 2, "pattern": "write_behind"}
    kept = system(cache, DATABASE, keep=["cache.load", "cache.cache_totals", "cache.history", "cache.trace"])
    assert kept.fingerprint == system(cache, DATABASE).fingerprint
    assert kept.tables["cache.load"]["offered"][:3] == pytest.approx(0.9 * RATE, rel=0.2)
    assert len(kept.tables["cache.history"]) == 2 * 2000

"""replication.multi_leader_store: conflicts against the closed form and a replay of our own, what is lost,
who hears whom, keys with a home, and the schedules in which a planted bug shows."""

from __future__ import annotations

import heapq
from typing import Any

import numpy as np
import pytest

import distlab as dl

pytestmark = pytest.mark.may_warn("unreached", "unsettled")
MODEL = "replication.multi_leader_store"
YES, NO = 0, 1  # verdicts
APART: dict[str, Any] = {
    "sites": 2,
    "partition": 1000,
    "partition_start": 0,
    "warmup": 0,
    "sample_interval": None,
}


def test_keys_that_both_sides_write_in_a_partition_conflict() -> None:
    runs = dl.sweep(MODEL, **APART, duration=[10, 30], reps=20, seed=1)
    share = 1 / np.arange(1, 1001) ** 0.99
    share /= share.sum()
    exact = [np.sum((1 - np.exp(-100 * time * share)) ** 2) for time in (10, 30)]
    stats = runs.stats("conflict_keys")
    assert np.round(exact).tolist() == [171, 431]
    assert runs.theory("conflict_keys") == pytest.approx(exact)
    assert np.all(np.abs(stats["mean"] - exact) <= 4 * stats["se"])


@pytest.mark.parametrize(
    "where",
    [{"sites": 3, "delay": 0.3}, {"sites": 5, "cut_sites": 2, "partition": 1000, "partition_start": 5}],
)
def test_sites_that_hear_each_other_late_conflict_too(where: dict[str, Any]) -> None:
    runs = dl.sweep(MODEL, **where, duration=20, sample_interval=None, reps=20, seed=2)
    stats = runs.stats("conflict_keys")
    assert abs(stats["mean"] - runs.theory("conflict_keys")) <= 4 * stats["se"]


@pytest.mark.parametrize("short", [{"heal_time": 0.1}, {"heal_time": 2.5, "delay": 1}])
def test_conflicts_that_no_site_has_time_to_find_have_no_closed_form(short: dict[str, Any]) -> None:
    runs = dl.sweep(MODEL, duration=20, partition=1000, partition_start=5, **short, reps=3, seed=2)
    assert np.isnan(runs.theory("conflict_keys"))


def replay(history: Any, sites: int, clients: int, delay: int) -> tuple[int, int]:
    """Keys with a conflict and lost writes of a last-writer-wins store without a partition: every write
    reaches the other sites after the delay."""
    writes = history.array[history.array["f"] == 1]
    work: list[tuple[int, int, int, int, tuple[int, int, int], int]] = []
    for n, write in enumerate(writes):
        site, key = int(write["process"]) % clients % sites, int(write["key"]["number"])
        heapq.heappush(work, (int(write["call"]), n, site, key, (0, 0, 0), 0))
    held: dict[tuple[int, int], tuple[int, int, int]] = {}  # (time, site, updates)
    last: dict[int, tuple[int, int]] = {}
    disputed = set()
    while work:
        at, n, site, key, value, arrives = heapq.heappop(work)
        if arrives:
            held[site, key] = max(held.get((site, key), (0, 0, 0)), value)
            continue
        before = last.get(key)
        if before and before[1] != site and at - before[0] < delay:
            disputed.add(key)
        last[key] = (at, site)
        held[site, key] = (at, site, held.get((site, key), (0, 0, 0))[2] + 1)
        for other in range(sites):
            if other != site:
                heapq.heappush(work, (at + delay, n, other, key, held[site, key], 1))
    kept = {key: value[2] for (_, key), value in held.items()}
    return len(disputed), len(writes) - sum(kept.values())


def test_conflicts_and_lost_writes_are_those_of_a_replay() -> None:
    run = dl.run(MODEL, partition=0, duration=20, keys=100, delay=0.1, keep="history", seed=3)
    keys, lost = replay(run.history, 3, 60, 100_000_000)
    assert run.writes > 5000 and keys > 50 and lost > 500
    assert (run.conflict_keys, run.lost) == (keys, lost)


def test_only_the_last_writer_loses_writes() -> None:
    ways = ["lww", "siblings", "merge", "counter"]
    runs = dl.sweep(MODEL, resolution=ways, duration=20, partition=10, partition_start=5, reps=5, seed=4)
    lost, conflicts = runs.mean("lost"), runs.mean("conflict_keys")
    assert lost[0] > 1000 and lost[1:].tolist() == [0, 0, 0]
    assert conflicts[0] == conflicts[1] > 100 and conflicts[3] == 0
    assert np.isfinite(runs.array["convergence_time"]).all() and not runs.array["violations"].any()


@pytest.mark.parametrize("topology", ["all", "ring", "star"])
def test_a_write_crosses_as_many_links_as_there_are_other_sites(topology: str) -> None:
    run = dl.run(
        MODEL, site_topology=topology, sites=5, partition=0, write_rate=20, read_rate=0, keys=1000, zipf=0,
        duration=60, seed=13,
    )  # fmt: skip
    links = (run.messages - 2 * run.writes) / (2 * run.writes)  # each change is confirmed
    assert links == pytest.approx(4, rel=0.01)


def test_one_broken_link_stops_a_ring_but_not_a_mesh() -> None:
    runs = dl.sweep(
        MODEL, site_topology=["all", "ring", "star"], cut="link", sites=5, partition=10, partition_start=5,
        duration=20, reps=5, seed=5,
    )  # fmt: skip
    everywhere, around, hub = runs.mean("lag_mean")
    assert everywhere < hub < around  # 2 of 20 pairs of sites, 8 of them, 10 of them
    assert np.isfinite(runs.array["convergence_time"]).all()


def test_keys_with_a_home_fail_or_wait_but_never_conflict() -> None:
    home = {"home_fraction": 1, "read_from": "home", "check_history": True}
    cut = dl.sweep(MODEL, **home, clients=600, partition=1000, partition_start=0, duration=30, reps=5, seed=6)
    assert set(cut.array["verdict_code"]) == {YES} and not cut.array["conflict_keys"].any()
    assert cut.mean("success_ratio") == pytest.approx(5 / 9, abs=0.03)  # one site of three is alone
    calm = dl.sweep(MODEL, home_fraction=[0, 0.5, 1], partition=0, duration=20, reps=5, seed=7)
    assert calm.mean("write_latency_mean") == pytest.approx(calm.theory("write_latency_mean"), rel=0.05)
    free = dl.run(MODEL, check_history=True, duration=20, partition=10, partition_start=5, seed=8)
    assert free.verdict_code == NO and free.success_ratio == 1 and free.violations == 0


def test_the_smaller_side_of_a_partition_gets_more_errors() -> None:
    """Each of five sites is the home of as many keys: who is with three of them reaches 60 %."""
    run = dl.run(
        MODEL, sites=5, cut_sites=2, partition=1000, partition_start=0, home_fraction=1, read_from="home",
        zipf=0, clients=500, duration=30, warmup=0, keep="availability", seed=14,
    )  # fmt: skip
    table = run.tables["availability"]
    share = table["completed"] / (table["completed"] + table["failed"])
    assert table["site"].tolist() == [0, 1, 2, 3, 4]
    assert share[:3] == pytest.approx(0.6, abs=0.04) and share[3:] == pytest.approx(0.4, abs=0.04)


def test_popular_keys_are_worth_a_home() -> None:
    runs = dl.sweep(
        MODEL,
        home_fraction=0.1,
        home_keys=["any_key", "popular_keys"],
        partition=0,
        duration=20,
        reps=5,
        seed=9,
    )
    lost = runs.mean("lost")
    assert lost[1] < 0.1 * lost[0]


def test_an_answer_can_overtake_its_question_where_sites_talk_directly() -> None:
    slow = dl.table([{"from": 0, "to": 2, "delay": 1.0}])
    runs = dl.sweep(
        MODEL, site_topology=["all", "ring"], links=slow, delay=0.02, partition=0, keys=100, zipf=0,
        write_rate=50, read_rate=1000, clients=120, duration=10, check_history=True, reps=3, seed=10,
    )  # fmt: skip
    direct, around = runs.array["causal"]
    assert direct.min() > 0 and not around.any()


def test_clocks_that_are_behind_lose_writes_at_once() -> None:
    runs = dl.sweep(
        MODEL, skew=[0, 1], timestamps=["clock", "hybrid"], keys=10, zipf=0, delay=0.001, partition=0,
        duration=20, reps=10, seed=11,
    )  # fmt: skip
    (right, _), (wrong, hybrid) = runs.mean("lost")
    assert right < 200 and wrong > 3 * right and hybrid < 0.5 * wrong


def everything_fails() -> dict[str, Any]:
    """Crashes, pauses, clocks that jump, partitions, and messages that are lost, doubled and overtaken."""
    faults = [
        {"rate": 0.3, "kind": "crash", "target": "each", "duration": "exponential(300ms)"},
        {"rate": 0.3, "kind": "pause", "target": "each", "duration": "exponential(300ms)"},
        {"rate": 0.2, "kind": "clock_jump", "target": "each", "amount": -0.5, "duration": "1s"},
    ]
    return {
        "faults": dl.table(faults), "partition": "exponential(1s)", "partition_start": 2,
        "partition_rate": 0.3, "loss": 0.02, "duplicate": 0.02, "reorder": 0.05, "ordering": "none",
        "delay": "exponential(20ms)", "skew": 0.1, "drift": 200, "keys": 5, "clients": 30, "write_rate": 20,
        "read_rate": 40, "duration": 20, "heal_time": 30, "warmup": 0,
        "site_topology": ["all", "ring", "star"],
    }  # fmt: skip


@pytest.mark.parametrize("resolution", ["lww", "siblings", "merge", "counter"])
def test_sites_end_up_equal_whatever_fails(resolution: str) -> None:
    runs = dl.sweep(MODEL, **everything_fails(), resolution=resolution, home_fraction=0.2, reps=40, seed=12)
    assert not runs.array["violations"].any()
    assert np.isfinite(runs.array["convergence_time"]).all()


def test_homes_are_linearizable_whatever_fails() -> None:
    """Duplicates count here: a site must not refuse a copy of a write that it has passed on."""
    home = {"home_fraction": 1, "read_from": "home", "timestamps": "hybrid", "check_history": True}
    runs = dl.sweep(MODEL, **everything_fails(), **home, reps=60, seed=3)
    assert (runs.array["verdict_code"] == YES).all() and not runs.array["violations"].any()
    assert 0.6 < runs.mean("success_ratio").min() < 0.95


@pytest.mark.parametrize(
    "scope",
    [
        {"home_fraction": 1, "read_from": "home", "operations": 3},
        {"home_fraction": 1, "read_from": "home", "operations": 2, "partitions": 1, "duplicates": 1},
        {"operations": 2, "crashes": 1, "timeouts": 1},
        {"operations": 2, "sites": 3, "site_topology": "star", "resolution": "siblings"},
        {"operations": 2, "resolution": "merge", "duplicates": 1},
    ],
)
def test_invariants_hold_in_every_schedule(scope: dict[str, Any]) -> None:
    assert dl.search_schedules(MODEL, strategy="breadth_first", **scope).holds


@pytest.mark.parametrize(
    ("bug", "broken", "scope"),
    [
        ("ties_by_arrival", "same_writes_same_value", {"operations": 2}),
        ("origin_not_filtered", "passed_on_once", {"operations": 1}),
    ],
)
def test_a_search_finds_each_bug_and_nothing_else(bug: str, broken: str, scope: dict[str, Any]) -> None:
    wrong = dl.search_schedules(MODEL, bug=bug, strategy="breadth_first", **scope)
    right = dl.search_schedules(MODEL, strategy="breadth_first", **scope)
    assert wrong.broken == broken and right.holds


@pytest.mark.parametrize(
    ("params", "reason"),
    [
        ({"clients": 1, "write_rate": 1e5}, "need clients >"),
        ({"sites": 2, "cut_sites": 2, "partition": 30}, "cut_sites = 2 must be below sites = 2"),
        ({"faults": dl.table([{"time": 1, "kind": "crash", "node": 0, "disk": "lost"}])}, "lose disks"),
    ],
)
def test_what_cannot_be_is_refused(params: dict[str, Any], reason: str) -> None:
    with pytest.raises(ValueError, match=reason):
        dl.run(MODEL, **params)


def test_memory_does_not_grow_with_the_length_of_a_run() -> None:
    few = {"keys": 10, "partition": 0, "read_rate": 0, "sample_interval": None, "budget": {"memory": "2MB"}}
    assert dl.run(MODEL, duration=10, **few).writes < 4000
    assert dl.run(MODEL, duration=300, **few).writes > 80_000


@pytest.mark.parametrize("resolution", ["lww", "siblings", "merge", "counter"])
def test_a_look_at_the_changed_keys_sees_what_a_look_at_all_sees(resolution: str) -> None:
    """A crash makes sites write to disk, and a planted bug makes the model look at all keys. This crash comes
    after the end, and this bug needs equal timestamps."""
    too_late = dl.table([{"time": 1000, "kind": "crash", "node": 0, "duration": "1s"}])
    trouble = everything_fails() | {"resolution": resolution, "duration": 5, "sample_interval": 0.05}
    trouble |= {"partition": 1, "partition_rate": 0, "timestamp_step": 1e-9}
    del trouble["faults"]
    for seed in range(12):
        trouble |= {
            "site_topology": ["all", "ring", "star"][seed % 3],
            "sites": 2 + seed % 4,
            "keys": 1 + 12 * seed,
        }
        some = dl.run(MODEL, **trouble, seed=seed, keep=["sites"])
        every = dl.run(MODEL, **trouble, faults=too_late, bug="ties_by_arrival", seed=seed, keep=["sites"])
        assert some.fingerprint == every.fingerprint and every.violations == 0
        assert some.tables["sites"]["waiting"].any()
        for column in ("divergent", "waiting", "siblings"):
            assert np.array_equal(some.tables["sites"][column], every.tables["sites"][column])


REAL_SIZE: dict[str, Any] = {"keys": 1_000_000, "clients": 10_000, "write_rate": 1000, "read_rate": 1000}


def test_a_million_keys_and_ten_thousand_clients_match_the_replay() -> None:
    run = dl.run(MODEL, **REAL_SIZE, partition=0, duration=4, delay=0.1, check_history=True, keep="history")
    keys, lost = replay(run.history, 3, 10_000, 100_000_000)
    assert run.history.array["key"]["number"].max() > 900_000 and keys > 20
    assert (run.conflict_keys, run.lost) == (keys, lost)
    assert run.violations == 0 and run.is_linearizable == 0


def test_homes_of_a_million_keys_are_linearizable_through_crashes_and_duplicates() -> None:
    crashes = dl.table([{"time": 1 + i, "kind": "crash", "node": i, "duration": 0.2} for i in (0, 2)])
    homes: dict[str, Any] = {"home_fraction": 1, "read_from": "home", "faults": crashes, "duplicate": 0.2}
    run = dl.run(MODEL, **REAL_SIZE, **homes, partition=0, duration=4, check_history=True)
    assert run.is_linearizable == 1 and run.violations == 0
    assert run.writes > 5000 and run.lost == 0 and np.isfinite(run.convergence_time)


@pytest.mark.parametrize("topology", ["all", "ring"])
def test_sites_with_cells_for_written_keys_act_like_those_with_all(topology: str) -> None:
    """A run that could write most keys has a cell for each; a shorter one with the same seed does not."""
    crash = dl.table([{"time": 2, "kind": "crash", "node": 1, "duration": 0.5}])
    scope: dict[str, Any] = {"keys": 20_000, "zipf": 0.5, "site_topology": topology, "faults": crash}
    scope |= {"partition_start": 1, "partition": 3, "read_rate": 0, "keep": "sites", "seed": 1}
    few, many = (dl.run(MODEL, **scope, duration=duration).tables["sites"] for duration in (10, 50))
    for column in ("divergent", "waiting"):
        assert few[column][:20].max() > 300 and np.array_equal(few[column][:20], many[column][:20])


def test_memory_follows_the_keys_that_are_written() -> None:
    assert dl.run(MODEL, keys=1_000_000, duration=5, partition=0, budget={"memory": "40MB"}).writes > 1000


@pytest.mark.parametrize(
    ("params", "name"),
    [({"keys": 1_000_001}, "keys"), ({"clients": 10_001}, "clients"),
     ({**REAL_SIZE, "sites": 16}, "lower keys or sites")],
)  # fmt: skip
def test_what_is_too_large_is_refused_by_name(params: dict[str, Any], name: str) -> None:
    with pytest.raises(ValueError, match=name):
        dl.run(MODEL, **params, budget={"steps": 1000})


@pytest.mark.parametrize(
    "params",
    [{}, {"delay": "0.5ms", "cut": "link"}, {"delay": 0, "client_delay": 0, "site_topology": "ring"},
     {"sites": 5, "resolution": "merge"}, {"clients": 2000}, {"client_delay": "40ms"}],
)  # fmt: skip
def test_events_outside_the_world_make_the_same_run(params: dict[str, Any]) -> None:
    """A trace keeps all events in the world."""
    scope = params | {"duration": 5, "partition_start": 1, "partition": 2, "seed": 1}
    calm, traced = dl.run(MODEL, **scope), dl.run(MODEL, **scope, trace=True)
    assert calm.fingerprint == traced.fingerprint
    for column in ("messages", "bytes", "conflicts", "lost", "lag_mean", "stale_fraction", "throughput"):
        assert calm.column(column) == traced.column(column)

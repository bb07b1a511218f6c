"""replication.merkle_sync: closed forms, published thresholds, trees of SHA-256, and planted bugs."""

from __future__ import annotations

import hashlib
import itertools
import math
import random
from typing import Any

import numpy as np
import pytest

import distlab as dl

MODEL = "replication.merkle_sync"
ERRORS = 4.5  # standard errors between a simulation and the truth
COLUMNS = ["bytes", "keys_sent", "hashes_sent", "differing_nodes", "still_different", "round_trips"]


def gaps(sweep: Any, column: str) -> Any:
    """Distance from theory at each point, in standard errors; 0 where both are undefined."""
    stats, theory = sweep.stats(column), sweep.theory(column)
    return np.nan_to_num(np.abs(stats["mean"] - theory) / (stats["se"] + 1e-9 * np.abs(theory) + 1e-300))


@pytest.mark.parametrize(
    "scope",
    [
        {"leaves": [7, 100, 1024], "fanout": [2, 3, 16], "differences": [1, 5], "keys": 1000},
        {"leaves": [300, 5000], "fanout": 5, "differences": 40, "keys": 1000, "new_keys": 0.5},
        {"leaves": 64, "differences": [0, 9], "whole_tree": [False, True], "compare_leaves": [False, True]},
        {
            "method": "bloom",
            "keys": [5, 300],
            "differences": 5,
            "bits_per_key": [1, 6.4],
            "bloom_hashes": [1, 3],
        },
        {"method": "bloom", "keys": 2000, "differences": 1000, "bits_per_key": 4, "new_keys": [0.5, 1]},
        {"method": "log", "log_length": [0, 50], "differences": [0, 50, 51]},
        {"method": "full_copy", "differences": [0, 5]},
    ],
)
@pytest.mark.exact_rows
def test_simulation_meets_theory(scope: dict[str, Any]) -> None:
    for leaves_by in ["hash", "order"] if "leaves" in scope else ["hash"]:
        sweep = dl.sweep(MODEL, reps=400, seed=1, leaves_by=leaves_by, **({"keys": 1000} | scope))
        for column in COLUMNS:
            assert gaps(sweep, column).max() <= ERRORS, (leaves_by, column)


def root_to_leaves(entries: dict[int, int], leaves: int, place: dict[int, int]) -> list[list[bytes]]:
    """The levels of a binary Merkle tree over {key: version}, the root first."""
    held: list[list[tuple[int, int]]] = [[] for _ in range(leaves)]
    for key in sorted(entries):
        held[place[key]].append((key, entries[key]))
    levels = [[hashlib.sha256(repr(leaf).encode()).digest() for leaf in held]]
    while len(levels[0]) > 1:
        below = levels[0]
        levels.insert(
            0, [hashlib.sha256(a + b).digest() for a, b in zip(below[::2], below[1::2], strict=True)]
        )
    return levels


def test_as_many_hashes_and_keys_as_with_trees_of_sha256() -> None:
    keys, leaves, differences, runs = 200, 32, 4, 400
    rng, counted = random.Random(1), []
    for _ in range(runs):
        place = {key: rng.randrange(leaves) for key in range(keys)}
        fresh = dict.fromkeys(range(keys), 1)
        stale = fresh | dict.fromkeys(rng.sample(range(keys), differences), 0)
        pairs = zip(root_to_leaves(fresh, leaves, place), root_to_leaves(stale, leaves, place), strict=True)
        differing = [[i for i, (a, b) in enumerate(zip(x, y, strict=True)) if a != b] for x, y in pairs]
        sent = sum(place[key] in differing[-1] for key in range(keys))
        counted.append((1 + 2 * sum(map(len, differing[:-1])), sum(map(len, differing)), sent))
    sweep = dl.sweep(MODEL, keys=keys, leaves=leaves, differences=differences, reps=runs, seed=2)
    for i, column in enumerate(["hashes_sent", "differing_nodes", "keys_sent"]):
        known, stats = np.array(counted)[:, i], sweep.stats(column)
        error = math.hypot(known.std() / math.sqrt(runs), stats["se"])
        assert abs(known.mean() - stats["mean"]) <= ERRORS * error, column


@pytest.mark.parametrize(("keys", "leaves"), [(9, 3), (3000, 1000), (70, 7), (99_999_900, 100)])
def test_leaves_in_order_hold_the_same_number_of_keys(keys: int, leaves: int) -> None:
    runs = dl.sweep(MODEL, keys=keys, leaves=leaves, leaves_by="order", differences=1, reps=8, seed=1)
    assert set(runs.array["keys_sent"].ravel()) == {keys // leaves}
    assert runs.theory("keys_sent") == pytest.approx(keys // leaves, rel=1e-9)


@pytest.mark.parametrize(("keys", "leaves", "fanout"), [(15, 5, 2), (17, 7, 3), (20, 11, 4), (6, 13, 2)])
def test_leaves_in_order_by_listing_all_differences(keys: int, leaves: int, fanout: int) -> None:
    place = [key * leaves // keys for key in range(keys)]
    spans = [1] + [fanout ** (level + 1) for level in range(leaves) if fanout**level < leaves]
    counted = [
        (
            sum(len({leaf // span for leaf in differing}) for span in spans),
            sum(leaf in differing for leaf in place),
        )
        for differing in itertools.combinations(place, 3)
    ]
    theory = dl.run(MODEL, keys=keys, leaves=leaves, fanout=fanout, leaves_by="order", differences=3).theory
    assert [theory["differing_nodes"], theory["keys_sent"]] == pytest.approx(np.mean(counted, axis=0))


def test_ten_keys_of_a_million_differ() -> None:
    """About 305 keys that are equal anyway are sent along, and a few hundred hashes find them."""
    sweep = dl.sweep(MODEL, reps=20, seed=1)
    assert sweep.mean("keys_sent") == pytest.approx(315, rel=0.05)
    assert sweep.mean("hashes_sent") < 300
    assert sweep.theory("bytes") < 1.024e9 / 3000


def test_a_full_copy_wins_when_nearly_every_leaf_differs() -> None:
    """Equal keys that a tree saves, (keys - d) exp(-d / leaves), are then worth less than its hashes."""
    crossover = 2e5
    for _ in range(20):
        crossover = 32768 * math.log((1e6 - crossover) * 1024 / (2 * 32768 * 32))
    assert crossover == pytest.approx(1.96e5, rel=0.01)
    for differences, wins in [(0.99 * crossover, True), (1.01 * crossover, False)]:
        assert (dl.run(MODEL, differences=int(differences)).theory["bytes"] < 1.024e9) == wins


@pytest.mark.parametrize(("hashes", "threshold"), [(3, 1.222), (4, 1.295), (5, 1.425)])
def test_a_lookup_table_needs_the_published_cells_for_each_entry(hashes: int, threshold: float) -> None:
    """Goodrich and Mitzenmacher, table 1."""
    entries = 20_000
    cells = [int(entries * threshold * (1 + off)) for off in (-0.03, 0.03)]
    scope = {"method": "iblt", "differences": entries, "new_keys": 1, "iblt_hashes": hashes}
    tables = dl.sweep(MODEL, cells=cells, reps=10, seed=1, **scope).mean("round_trips")
    assert tables.tolist() == [2, 1]


@pytest.mark.parametrize(("entries", "decodes"), [(1, 1), (2, 15 / 16), (3, 15 / 16 * 14 / 16)])
def test_small_lookup_tables_fail_as_often_as_two_entries_share_all_cells(
    entries: int, decodes: float
) -> None:
    scope = {"method": "iblt", "differences": entries, "new_keys": 1, "iblt_hashes": 2, "cells": 8}
    first = np.array([dl.run(MODEL, seed=seed, **scope).round_trips == 1 for seed in range(2000)])
    assert abs(first.mean() - decodes) <= ERRORS * math.sqrt(decodes * (1 - decodes) / 2000)


def test_an_old_version_counts_as_an_entry_too() -> None:
    cells = {"method": "iblt", "differences": 10_000, "cells": 16_000}
    assert dl.run(MODEL, **cells, new_keys=1).round_trips == 1
    assert dl.run(MODEL, **cells, new_keys=0).round_trips == 2


def test_everything_is_sent_when_the_next_table_would_be_larger() -> None:
    run = dl.run(MODEL, method="iblt", keys=1000, differences=500, value_bytes=10)
    assert (run.keys_sent, run.decoded, run.still_different) == (1000, 0, 0)
    assert run.theory.get("keys_sent") is None


def test_the_levels_of_the_tree() -> None:
    run = dl.run(MODEL, keys=10_000, leaves=100, fanout=10, differences=1, keep="levels")
    levels = run.tables["levels"]
    assert levels["nodes"].tolist() == [1, 10, 100]
    assert levels["differing"].tolist() == [1, 1, 1]
    assert (run.hashes_sent, run.round_trips) == (21, 4)


def test_time_is_hashing_round_trips_and_sending() -> None:
    run = dl.run(MODEL, rtt=1, bandwidth=1e6, hash_rate=1e8)
    assert run.hash_time == pytest.approx(10.24)
    assert run.sync_time == pytest.approx(10.24 + 17 + run.bytes / 1e6)
    assert dl.run(MODEL, hashes_kept=True).hash_time == 0
    assert dl.run(MODEL, method="log").hash_time == 0


def test_planted_bugs_show() -> None:
    scope = {"keys": 5000, "leaves": 256, "differences": 10}
    assert dl.run(MODEL, **scope).violations == 0
    assert dl.run(MODEL, **scope, bug="leaf_hash_order_dependent").keys_sent == 5000
    run = dl.run(MODEL, **scope, bug="stops_at_first_difference")
    assert run.still_different > 0.5
    assert run.violations == 1


def test_more_differences_than_keys_are_refused() -> None:
    with pytest.raises(ValueError, match="differences = 11 is above keys = 10"):
        dl.run(MODEL, keys=10, differences=11)


@pytest.mark.parametrize(
    ("scope", "steps"),
    [
        ({"method": "full_copy"}, "request values"),
        ({"leaves": 4}, "hashing hashes hashes hashes request values"),
        ({"whole_tree": True, "compare_leaves": True}, "hashing hashes versions request values"),
        ({"differences": 0, "hashes_kept": True}, "hashes"),
        ({"method": "bloom", "bits_per_key": 2}, "hashing filter values"),
        ({"method": "iblt", "cells": 48}, "hashing table table table values"),
        ({"method": "iblt", "value_bytes": 1}, "hashing table request values"),
        ({"method": "log"}, "versions values"),
        ({"method": "log", "log_length": 5}, "versions values"),
    ],
)
@pytest.mark.exact_rows
def test_the_steps_add_up_to_the_metrics(scope: dict[str, Any], steps: str) -> None:
    scope = {"keys": 1000, "differences": 50} | scope
    one = dl.run(MODEL, **scope, keep=["series", "events"], seed=1)
    events, series = one.table("events"), one.tables["series"]
    names = next(c for c in dl.models()[MODEL].outputs["events"].columns if c.name == "step").choices
    assert [names[code] for code in events["step"]] == steps.split()
    for column, metric in (("bytes", "bytes"), ("round_trips", "round_trips"), ("duration", "sync_time")):
        assert sum(events[column]) == pytest.approx(one[metric])
    assert (series["time"][-1], series["bytes"][-1]) == pytest.approx((one.sync_time, one.bytes))
    assert series["divergent_keys"][0] == scope["differences"]
    left = np.nan_to_num(one.still_different) * scope["differences"]
    assert series["divergent_keys"][-1] == pytest.approx(left)

"""sharding.hash_placement: closed forms, published numbers, and rings and tables built again in NumPy."""

from __future__ import annotations

import math
import random
import warnings
from collections.abc import Iterator
from typing import Any

import numpy as np
import pytest

import distlab as dl

MODEL = "sharding.hash_placement"
ERRORS = 4  # standard errors between a simulation and the truth
PLAIN: dict[str, Any] = {"replicas": 1, "failures": 0}


def gap(measured: Any, expected: Any, *errors: Any) -> Any:
    """How far apart two numbers are, in standard errors."""
    return np.max(np.abs(measured - expected) / (np.hypot(*errors) if len(errors) > 1 else errors[0]))


@pytest.mark.parametrize("algorithm", ["modulo", "ring", "jump", "rendezvous", "maglev"])
def test_simulation_meets_theory(algorithm: str) -> None:
    sweep = dl.sweep(MODEL, algorithm=algorithm, nodes=[5, 12], change=[1, -2], keys=12_000, reps=40, seed=1)
    seen = set()
    for column in ("load_max", "load_scv", "moved", "lookup_steps", "data_loss", "keys_lost"):
        stats, theory = sweep.stats(column), sweep.theory(column)
        known = ~np.isnan(theory) & (stats["se"] > 0)
        if known.any():
            assert gap(stats["mean"][known], theory[known], stats["se"][known]) <= ERRORS, column
            seen.add(column)
    assert "load_scv" in seen


def test_the_busiest_of_100_nodes_has_five_times_the_mean() -> None:
    """One point a node: the harmonic number; many points: 1 + a few times 1/sqrt(v)."""
    theory = dl.sweep(MODEL, nodes=100, vnodes=[1, 100, 1000], reps=1, **PLAIN).theory("load_max")
    run = dl.sweep(MODEL, nodes=100, vnodes=[1, 100], keys=100_000, reps=60, seed=2, **PLAIN)
    assert theory[0] == pytest.approx(sum(1 / k for k in range(1, 101)), rel=1e-3)
    assert theory[1:] == pytest.approx([1.27, 1.08], abs=0.01)
    assert gap(run.mean("load_max"), run.theory("load_max"), run.stats("load_max")["se"]) <= ERRORS
    assert run.mean("load_cv")[1] == pytest.approx(math.hypot(0.1, 1000**-0.5), rel=0.03)  # arcs, and keys


def test_a_join_moves_a_share_of_the_keys_or_nearly_all() -> None:
    moved = {a: dl.run(MODEL, algorithm=a, **PLAIN).theory.get("moved") for a in ("modulo", "ring", "jump")}
    assert moved == pytest.approx({"modulo": 10 / 11, "ring": 1 / 11, "jump": 1 / 11})
    assert dl.run(MODEL, algorithm="modulo", change=10).theory["moved"] == pytest.approx(0.5)
    assert dl.run(MODEL, algorithm="maglev", change=0).moved == 0


@pytest.mark.parametrize("algorithm", ["ring", "jump", "rendezvous"])
def test_keys_move_to_new_nodes_only(algorithm: str) -> None:
    """So no old node gains a key by a join, and what the new ones have is what moved."""
    run = dl.run(MODEL, algorithm=algorithm, nodes=20, change=3, keys=100_000, keep="nodes", **PLAIN)
    rows = run.tables["nodes"]
    before, after = (np.rint(rows[c] * 100_000 / n) for c, n in (("load", 20), ("load_after", 23)))
    assert before.sum() == after.sum() == 100_000
    assert (after[:20] <= before[:20]).all()
    assert after[20:].sum() == pytest.approx(run.moved * 100_000)


def ring(rng: np.random.Generator, nodes: int, vnodes: int) -> tuple[Any, Any]:
    """Sorted points and their owners."""
    points = rng.random(nodes * vnodes)
    order = np.argsort(points)
    return points[order], order // vnodes


def place(points: Any, owners: Any, keys: Any, most: int) -> tuple[Any, Any]:
    """Each key in turn on the next node that has room."""
    held, home = np.zeros(owners.max() + 1, int), np.empty(len(keys), int)
    for k, slot in enumerate(np.searchsorted(points, keys)):
        slot %= len(points)
        while held[owners[slot]] >= most:
            slot = (slot + 1) % len(points)
        home[k] = owners[slot]
        held[home[k]] += 1
    return home, held


@pytest.mark.parametrize("load_factor", [1, 1.25, 100])
def test_bounded_loads_by_a_ring_in_numpy(load_factor: float) -> None:
    nodes, vnodes, keys = 8, 5, 400
    common: dict[str, Any] = {
        "nodes": nodes,
        "vnodes": vnodes,
        "keys": keys,
        "load_factor": load_factor,
        **PLAIN,
    }
    ours = dl.sweep(MODEL, algorithm="bounded", reps=400, seed=3, **common)
    most, found = math.ceil(load_factor * keys / nodes), []
    for seed in range(300):
        rng = np.random.default_rng(seed)
        points, owners = ring(rng, nodes + 1, vnodes)
        old = owners < nodes
        hashes = rng.random(keys)
        home, held = place(points[old], owners[old], hashes, most)
        later, _ = place(points, owners, hashes, math.ceil(load_factor * keys / (nodes + 1)))
        found.append((held.max() * nodes / keys, (home != later).mean()))
    assert ours.array["load_max"].max() <= most * nodes / keys
    for column, values in zip(("load_max", "moved"), np.transpose(found), strict=True):
        stats = ours.stats(column)
        if values.std() > 0:
            assert gap(stats["mean"], values.mean(), stats["se"], values.std() / math.sqrt(300)) <= ERRORS


def maglev(rng: np.random.Generator, nodes: int, size: int) -> Iterator[Any]:
    """Pseudocode 1 of the paper for two numbers of nodes with the same permutations."""
    offset, skip = rng.integers(0, size, nodes + 1), rng.integers(1, size, nodes + 1)
    for count in (nodes, nodes + 1):
        table, turn = np.full(size, -1), np.zeros(count, int)
        for filled in range(size):
            node = filled % count
            while table[entry := (offset[node] + turn[node] * skip[node]) % size] >= 0:
                turn[node] += 1
            table[entry] = node
        yield table


def test_maglev_by_a_table_in_numpy() -> None:
    """11 nodes with 9 entries each: the next prime is 101."""
    ours = dl.sweep(MODEL, algorithm="maglev", vnodes=9, keys=10_000, reps=300, seed=4, **PLAIN)
    found = [np.not_equal(*maglev(np.random.default_rng(seed), 10, 101)).mean() for seed in range(300)]
    stats = ours.stats("moved")
    assert 1 / 11 < np.mean(found) < 0.3
    assert gap(stats["mean"], np.mean(found), stats["se"], np.std(found) / math.sqrt(300)) <= ERRORS


def test_few_copysets_lose_data_rarely_but_much() -> None:
    """Three of 20 nodes fail: 20 sets of three hold everything, or all 1140 do (Cidon et al.)."""
    common: dict[str, Any] = {"nodes": 20, "reps": 60, "keys": 25_000, "seed": 5}
    few, all_sets = (dl.sweep(MODEL, algorithm=a, **common) for a in ("modulo", "rendezvous"))
    assert few.theory("data_loss") == pytest.approx(20 / math.comb(20, 3))
    assert few.mean("data_loss") == pytest.approx(20 / 1140)
    assert all_sets.mean("data_loss") == 1
    assert all_sets.mean("keys_lost") == pytest.approx(1 / 1140, rel=0.01)


def test_a_popular_key_cannot_be_spread() -> None:
    """Its share of the load bounds the busiest node from below, however many virtual nodes there are."""
    sweep = dl.sweep(MODEL, zipf=1, vnodes=[100, 2000], keys=20_000, reps=60, seed=6, **PLAIN)
    hottest = 10 / sum(1 / k for k in range(1, 20_001))
    assert (sweep.array["load_max"] >= hottest).all()
    assert gap(sweep.mean("load_scv"), sweep.theory("load_scv"), sweep.stats("load_scv")["se"]) <= ERRORS


@pytest.mark.parametrize(
    "algorithm", ["modulo", "ring", "jump", "rendezvous", "maglev", "bounded", "slots", "chosen"]
)
@pytest.mark.exact_rows
def test_a_node_has_its_share_by_weight(algorithm: str) -> None:
    """Weights 1, 2 and 5, repeated for nodes 3 to 5: no node is far from its share, whatever it is."""
    weights = dl.table({"weight": [1, 2, 5]})
    common: dict[str, Any] = {"nodes": 6, "weights": weights, "vnodes": 2000, "keys": 200_000, **PLAIN}
    run = dl.run(MODEL, algorithm=algorithm, keep="nodes", **common)
    assert run.load_max < 1.1
    assert run.tables["nodes"]["load"][:6] == pytest.approx(np.ones(6), abs=0.1)
    if algorithm in ("ring", "rendezvous"):  # node 6 joins, with weight 1
        assert run.theory["moved"] == pytest.approx(1 / 17)
        sweep = dl.sweep(MODEL, algorithm=algorithm, reps=50, seed=7, **{**common, "keys": 5000})
        assert gap(sweep.mean("moved"), 1 / 17, sweep.stats("moved")["se"]) <= ERRORS


@pytest.mark.parametrize("algorithm", ["modulo", "ring", "jump", "rendezvous", "maglev", "bounded"])
def test_zones_keep_copies_apart(algorithm: str) -> None:
    """Two of four zones fail. Three copies survive; of two copies both are lost in one case of six."""
    common: dict[str, Any] = {
        "nodes": 12,
        "zones": 4,
        "failures": 2,
        "failure_domain": "zone",
        "keys": 4000,
    }
    assert dl.run(MODEL, algorithm=algorithm, replicas=3, **common).data_loss == 0
    sweep = dl.sweep(MODEL, algorithm=algorithm, replicas=2, reps=60, seed=8, **common)
    assert sweep.theory("keys_lost") == pytest.approx(1 / 6)
    assert sweep.mean("keys_lost") == pytest.approx(1 / 6)


def test_planted_bugs_show() -> None:
    assert dl.run(MODEL, bug="replicas_on_one_node").colocated > 0.1
    assert dl.run(MODEL, bug="ring_rehashed_on_join").moved > 0.8


@pytest.mark.parametrize(
    ("wrong", "text"),
    [
        ({"change": -10}, "nodes = 10 and change = -10 leave 0 nodes"),
        ({"nodes": 2}, "replicas = 3 is above nodes = 2"),
        ({"failures": 11}, "failures = 11 is above nodes = 10"),
        ({"nodes": 5000, "vnodes": 5000}, "25005000 points; at most 10000000"),
        ({"load_factor": 0.9}, "load_factor"),
        ({"zones": 2}, "zones = 2 must be at least replicas = 3 and at most nodes = 10"),
        ({"zones": 4, "failures": 5, "failure_domain": "zone"}, "failures = 5 is above zones = 4"),
        ({"algorithm": "jump", "weights": dl.table({"weight": [1, 2.5]})}, "jump needs whole numbers"),
        (
            {"vnodes": 10_000, "weights": dl.table({"weight": [1000.0]})},
            "110000011 points; at most 10000000",
        ),
    ],
)
def test_what_cannot_be_is_refused(wrong: dict[str, Any], text: str) -> None:
    with pytest.raises(ValueError, match=text):
        dl.run(MODEL, **wrong)


def test_nothing_is_warned_of_at_the_defaults() -> None:
    with warnings.catch_warnings():
        warnings.simplefilter("error")
        dl.run(MODEL)


@pytest.mark.parametrize("algorithm", ["modulo", "ring", "maglev", "slots", "chosen"])
@pytest.mark.exact_rows
def test_keys_by_the_class_give_what_single_lookups_do(algorithm: str) -> None:
    """The first 1000 keys are looked up one by one if the table of lookups is kept."""
    rng = random.Random(algorithm)
    columns = [column["name"] for column in dl.models()[MODEL].columns]
    for seed in range(25):
        how: dict[str, Any] = {
            "algorithm": algorithm,
            "keys": 1000,
            "nodes": rng.randint(4, 7),
            "change": rng.randint(-3, 2),
            "vnodes": rng.randint(1, 6),
            "zones": rng.choice([1, 3]),
            "zone_aware": rng.random() < 0.5,
            "replicas": rng.randint(1, 3),
            "zipf": rng.choice([0, 1.1]),
            "bug": rng.choice(["none", "replicas_on_one_node", "ring_rehashed_on_join"]),
        } | ({"slots": rng.randint(9, 200)} if algorithm == "slots" else {})
        tallied, single = (
            dl.run(MODEL, seed=seed, keep=["nodes", *more], **how) for more in ([], ["lookups"])
        )
        np.testing.assert_equal([tallied[c] for c in columns], [single[c] for c in columns], str(how))
        for column in ("load", "load_after", "stored", "stored_after", "received", "dropped"):
            np.testing.assert_equal(tallied.tables["nodes"][column], single.tables["nodes"][column], str(how))

"""sharding.hash_placement key by key against the algorithms written again in Python, and named clusters."""

from __future__ import annotations

import bisect
import collections
import itertools
import json
import math
import random
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import numpy as np
import pytest

import distlab as dl
from distlab import cli

MODEL = "sharding.hash_placement"
ALGORITHMS = ["modulo", "ring", "jump", "rendezvous", "maglev", "bounded", "slots", "chosen"]
ALL = ["nodes", "points", "lookups"]
WORD = 2**64
Hosts = dict[str, tuple[float, str]]
BEFORE: Hosts = {"a": (1, "x"), "b": (2, "y"), "c": (1, "z"), "d": (3, "x"), "e": (1, "y"), "f": (2, "w")}
AFTER: Hosts = {"g": (2, "z"), "a": (1, "x"), "c": (2, "z"), "d": (1, "x"), "e": (1, "y"), "f": (2, "w")}


def cluster(hosts: Hosts) -> Any:
    return dl.table([{"name": name, "weight": w, "zone": zone} for name, (w, zone) in hosts.items()])


def without(*names: str) -> Hosts:
    return {name: host for name, host in BEFORE.items() if name not in names}


def mix(x: int) -> int:
    x = (x ^ x >> 30) * 0xBF58476D1CE4E5B9 % WORD
    x = (x ^ x >> 27) * 0x94D049BB133111EB % WORD
    return x ^ x >> 31


def jump(key: int, buckets: int) -> int:
    at = 0
    while True:
        key = (key * 2862933555777941757 + 1) % WORD
        after = (at + 1) * 2**31 // ((key >> 33) + 1)
        if after >= buckets:
            return at
        at = after


def candidates(algorithm: str, key: int, hosts: Hosts, owners: list[str], hashes: list[int]) -> Iterator[str]:
    """The nodes in the order in which a key asks them."""
    names, buckets = list(hosts), [name for name, (weight, _) in hosts.items() for _ in range(int(weight))]
    if algorithm == "jump":
        while True:
            yield buckets[jump(key, len(buckets))]
            key = mix((key + 1) % WORD)
    if algorithm == "rendezvous":
        units = {n: (mix(key ^ salt) + 0.5) / WORD for n, salt in zip(owners, hashes, strict=True)}
        yield from sorted(names, key=lambda name: -math.log(units[name]) / hosts[name][0])
    elif algorithm in ("modulo", "slots"):
        table = buckets if algorithm == "modulo" else owners
        at = names.index(table[key % len(table)])
        yield from names[at:] + names[:at]
    else:
        at = key % len(owners) if algorithm == "maglev" else bisect.bisect_left(hashes, key)
        yield from owners[at:] + owners[:at]


def place(run: Any, hosts: Hosts, after: bool, zone_aware: bool) -> list[list[str]]:
    """The nodes of all copies of each key, from the hashes alone."""
    algorithm, names = run.params["algorithm"], [name.decode() for name in run.tables["nodes"]["name"]]
    points = run.tables["points"][run.tables["points"]["after"] == after]
    owners, hashes = [names[k] for k in points["node"]], [int(h or b"0", 16) for h in points["hash"]]
    keys = [int(text, 16) for text in run.tables["lookups"]["hash"][::3]]
    total, found = sum(weight for weight, _ in hosts.values()), []
    capacity = {name: math.ceil(1.25 * len(keys) * weight / total) for name, (weight, _) in hosts.items()}
    for key in keys:
        asked = candidates(algorithm, key, hosts, owners, hashes)
        if algorithm == "bounded":
            asked = itertools.dropwhile(lambda name: capacity[name] == 0, itertools.cycle(asked))
        homes: dict[str, str] = {}
        while len(homes) < 3:
            name = next(asked)
            homes.setdefault(hosts[name][1] if zone_aware else name, name)
        found.append(list(homes.values()))
        capacity[found[-1][0]] -= 1
    return found


@pytest.mark.parametrize("zone_aware", [True, False])
@pytest.mark.parametrize("algorithm", ALGORITHMS)
@pytest.mark.exact_rows
def test_every_copy_and_every_count_again_in_python(algorithm: str, zone_aware: bool) -> None:
    keys, both = 400, {"cluster": cluster(BEFORE), "cluster_after": cluster(AFTER)}
    run = dl.run(MODEL, algorithm=algorithm, vnodes=4, keys=keys, zone_aware=zone_aware, keep=ALL, **both)
    old, new = place(run, BEFORE, False, zone_aware), place(run, AFTER, True, zone_aware)
    nodes, lookups = run.tables["nodes"], run.tables["lookups"]
    names = nodes["name"].astype(str)
    assert names[lookups["node"]].reshape(-1, 3).tolist() == old
    assert names[lookups["node_after"]].reshape(-1, 3).tolist() == new
    pairs = list(zip(old, new, strict=True))
    received = collections.Counter(name for a, b in pairs for name in set(b) - set(a))
    assert nodes["received"] * keys == pytest.approx([received[name] for name in names])
    assert run.moved == pytest.approx(sum(a[0] != b[0] for a, b in pairs) / keys)
    assert run.copies_moved == pytest.approx(received.total() / (3 * keys))
    assert run.moved_min == pytest.approx(2 / 9 + (2 / 9 - 0.1) + 2 * (1 / 9 - 0.1) + (2 / 9 - 0.2))
    assert run.zone_colocated == sum(len({BEFORE[n][1] for n in homes}) < 3 for homes in old) / keys
    sets = {frozenset(homes) for homes in old}
    assert run.copysets == len(sets)
    assert run.copyset_loss == pytest.approx(len(sets) / math.comb(6, 3))
    for found, hosts, total, end in ((old, BEFORE, 10, ""), (new, AFTER, 9, "_after")):
        for copies, metric in ((1, "load_max"), (3, "stored_max")):
            held = collections.Counter(name for homes in found for name in homes[:copies])
            most = max(count / hosts[name][0] for name, count in held.items()) * total / (keys * copies)
            assert run.metrics[metric + end] == pytest.approx(most)


@pytest.mark.parametrize("algorithm", ["ring", "rendezvous", "slots", "chosen"])
def test_only_the_keys_of_a_node_that_leaves_move(algorithm: str) -> None:
    """Wherever it stands in the list, and in whatever order the others do."""
    rest = dict(reversed(without("b").items()))
    run = dl.run(
        MODEL, algorithm=algorithm, cluster=cluster(BEFORE), cluster_after=cluster(rest), keys=1000, keep=ALL
    )
    first = run.tables["lookups"][::3]
    assert ((first["node"] != first["node_after"]) == (first["node"] == 1)).all()


@pytest.mark.parametrize("algorithm", ["ring", "rendezvous"])
def test_joins_and_leaves_meet_the_closed_form(algorithm: str) -> None:
    after = cluster(without("b") | {"g": (2, "y")})
    made = dl.sweep(
        MODEL, algorithm=algorithm, cluster=cluster(BEFORE), cluster_after=after, keys=2000, reps=40
    )
    assert made.theory("moved") == pytest.approx(4 / 12)
    assert abs(made.mean("moved") - 4 / 12) <= 4 * made.stats("moved")["se"]


def test_slots_are_even_and_move_as_little_as_possible() -> None:
    both = {"cluster": cluster(BEFORE), "cluster_after": cluster(AFTER)}
    run = dl.run(MODEL, algorithm="slots", keys=1, keep=ALL, **both)
    old, new = run.tables["points"]["node"].reshape(2, 16384)
    assert np.bincount(old) == pytest.approx(16384 * np.array([1, 2, 1, 3, 1, 2]) / 10, abs=1)
    assert np.bincount(new) == pytest.approx(16384 * np.array([1, 0, 2, 1, 1, 2, 2]) / 9, abs=1)
    assert (old != new).sum() == np.maximum(np.bincount(new) - np.bincount(old, minlength=7), 0).sum()


def test_sixteen_chosen_points_beat_256_random_ones() -> None:
    def arcs(algorithm: str, vnodes: int, after: bool) -> float:
        points = dl.run(MODEL, algorithm=algorithm, nodes=50, vnodes=vnodes, keys=1, keep=ALL).tables[
            "points"
        ]
        points = points[points["after"] == after]
        shares = np.bincount(points["node"], np.diff(points["position"], prepend=points["position"][-1] - 1))
        return float(shares.max() * len(shares))

    for after in (False, True):  # a node is at most one arc, a 16th of its share, above the others
        assert arcs("chosen", 16, after) <= 1 + 1 / 16 < arcs("ring", 256, after)


@pytest.mark.parametrize("failures", [3, 5])
def test_the_copyset_formula_predicts_the_losses(failures: int) -> None:
    made = dl.sweep(MODEL, nodes=60, vnodes=[1, 8], keys=5000, failures=failures, reps=100)
    gap = made.mean("data_loss") - made.mean("copyset_loss")
    assert (np.abs(gap) <= 4 * np.sqrt(made.mean("copyset_loss") / (100 * 64))).all()


@pytest.mark.parametrize("algorithm", ["modulo", "ring", "jump", "rendezvous"])
@pytest.mark.exact_rows
def test_copysets_meet_the_occupancy_formula(algorithm: str) -> None:
    made = dl.sweep(MODEL, algorithm=algorithm, nodes=20, vnodes=1, keys=60, reps=200)
    assert abs(made.mean("copysets") - made.theory("copysets")) <= 4 * made.stats("copysets")["se"]


def test_a_zone_with_one_node_holds_every_key() -> None:
    hosts: Hosts = {f"n{k}": (1000, "xy"[k % 2]) for k in range(6)} | {"small": (1, "z")}
    for algorithm in ("modulo", "jump", "rendezvous", "maglev", "slots"):
        run = dl.run(MODEL, algorithm=algorithm, cluster=cluster(hosts), keys=50, change=0)
        assert run.stored_max == pytest.approx(6001 / 3)
    failing: dict[str, Any] = {
        "failure_domain": "zone",
        "failures": 2,
        "cluster": cluster(BEFORE),
        "keys": 1000,
    }
    assert dl.run(MODEL, **failing).data_loss == 0 < dl.run(MODEL, zone_aware=False, **failing).data_loss


@pytest.mark.parametrize(
    ("wrong", "text"),
    [
        ({"cluster": None, "cluster_after": cluster(AFTER)}, "cluster_after needs cluster"),
        ({"cluster": dl.table({"name": list("aba")})}, "rows 0 and 2 of table 'cluster' are both called 'a'"),
        ({"cluster": dl.table({"zone": ["x", "", "y"]})}, "only one of rows 0 and 1 has a zone"),
        ({"cluster": dl.table({"zone": list("xyzX")})}, "zones 'x' and 'X' differ only in case"),
        ({"cluster": "nodes.csv"}, "cluster=@path"),
        ({"cluster_after": cluster(without("c", "f"))}, "above the 2 zones of cluster_after"),
        ({"cluster": dl.table({"name": ["a", "b"]})}, "replicas = 3 is above the 2 nodes of cluster"),
        ({"weights": dl.table({"weight": [1]})}, "weights and cluster are both given"),
        ({"algorithm": "modulo", "cluster": dl.table({"weight": [1, 1, 1.5]})}, "whole numbers"),
        ({"cluster": dl.table({"weight": [1000] * 101})}, "at most 10000000"),
        ({"failure_domain": "zone", "failures": 5}, "failures = 5 is above zones = 4"),
    ],
)
def test_impossible_clusters_are_refused(wrong: dict[str, Any], text: str) -> None:
    with pytest.raises(ValueError, match=text):
        dl.run(MODEL, **{"cluster": cluster(BEFORE), "keys": 10} | wrong)


@pytest.mark.parametrize(
    "idle",
    [{"nodes": 5}, {"algorithm": "ring", "slots": 100}, {"change": 2, "cluster_after": cluster(AFTER)}],
)
def test_settings_without_effect_are_refused(idle: dict[str, Any]) -> None:
    with pytest.raises(ValueError, match="no effect"):
        dl.run(MODEL, cluster=cluster(BEFORE), keys=10, **idle)


def test_a_cluster_from_a_file_on_the_command_line(tmp_path: Path, capsys: Any) -> None:
    path = tmp_path / "nodes.csv"
    path.write_text(f"Name;Weight;Zone\r\n1;1,5;7\r\n{'ü' * 30};1;8\r\n\r\nc;;9\r\n", encoding="utf-16")
    command = ["run", MODEL, f"cluster=@{path}", "keys=1000", "--table", "nodes", "--format", "json"]
    assert cli.main(command) == 0
    rows = json.loads(capsys.readouterr().out)["rows"]
    assert [(row["name"], row["zone"]) for row in rows] == [
        ("1", "7"),
        ("ü" * 30, "8"),
        ("c", "9"),
        ("", "7"),
    ]
    assert [row["stored"] for row in rows] == pytest.approx([3.5 / 4.5, 3.5 / 3, 3.5 / 3, 0])
    assert cli.main([*command, "--columns", "lod"]) == 2
    assert "has no column lod" in capsys.readouterr().err


@pytest.mark.parametrize(
    "text",
    [
        "Our cluster\n\nname,weight\na,1000\nb,2.5\n",
        "Cluster, in May\nName;Weight\na;1.000\nb;2,5\n",
        'Our cluster,,\n,name,weight\n,a,"1,000.0"\n,b,2.5\n',
        ',name,weight\n0,a,1000\n1,b,"2,5"\n',
        "sep=;\nname;weight\na;1000\nb;2,5\nTotal:;1002,5\n",
    ],
)
def test_a_cluster_as_spreadsheets_save_it(text: str) -> None:
    assert dl.table(text).columns == {"name": ["a", "b"], "weight": ["1000", "2.5"]}


def test_a_file_is_not_guessed_at() -> None:
    kept = dl.table("name;zone;weight\n1,2;01;1\ntotal;2;1\nb;1.10;1\n").columns
    assert (kept["name"], kept["zone"]) == (["1,2", "total", "b"], ["01", "2", "1.10"])
    with pytest.raises(ValueError, match=r"line 3: '1,250' can be 1\.25 or 1250: write it"):
        dl.table("Title\nname;weight\na;1,250\n")


def test_further_columns_are_ignored_unless_they_may_be_misspelt() -> None:
    small: dict[str, Any] = {"keys": 10, "replicas": 1, "failures": 0}
    with pytest.warns(dl.DistlabWarning, match="ignored: notes"):
        run = dl.run(MODEL, cluster=dl.table("name,weight,zone,notes\nu\u0308,2,x,old\n"), **small)
    assert run.params["cluster"].tolist() == [("ü", 2, "x")]
    with pytest.raises(dl.UnknownNameError, match="'rack' is not known"):
        dl.run(MODEL, cluster=dl.table("name,weight,rack\na,2,x\n"), **small)


def test_numbers_are_names_as_in_a_file() -> None:
    numbered = dl.table({"name": [1, 2, 3], "zone": [7.0, 8.0, 9.0]})
    run = dl.run(MODEL, cluster=numbered, cluster_after=dl.table("name,zone\n1,7\n2,8\n3,9\n"), keys=50)
    assert run.copies_moved == 0 and run.params["cluster"]["zone"].tolist() == ["7", "8", "9"]


@pytest.mark.parametrize("nodes", [3, 40])
def test_rendezvous_without_weights_again_in_python(nodes: int) -> None:
    run = dl.run(MODEL, algorithm="rendezvous", nodes=nodes, keys=100, keep=ALL)
    salts, lookups = [int(text, 16) for text in run.tables["points"]["hash"][:nodes]], run.tables["lookups"]
    for text, homes in zip(lookups["hash"][::3], lookups["node"].reshape(-1, 3), strict=True):
        scores = np.array([mix(int(text, 16) ^ salt) for salt in salts], np.uint64)
        assert homes.tolist() == scores.argsort()[::-1][:3].tolist()


def test_any_text_is_a_table_or_one_clear_error() -> None:
    rng, read = random.Random(1), 0
    for _ in range(1500):
        text = "name,zone\n" + "".join(
            rng.choices(["a", "1", ",", ",", ";", '"', "\n", " ", "\r", "\0"], k=8)
        )
        try:
            read += list(dl.table(text).columns) == ["name", "zone"]
        except ValueError as error:
            assert str(error).startswith("table: ")
    assert read > 50


def test_the_picture_marks_the_arcs_that_move() -> None:
    from distlab._plots import ring

    run = dl.run(
        MODEL, cluster=cluster(BEFORE), cluster_after=cluster(AFTER), vnodes=3, keys=50_000, keep=ALL
    )
    ends, moved = ring.moved_of(run)
    assert np.diff(ends, prepend=ends[-1] - 1)[moved].sum() == pytest.approx(
        run.moved, abs=4 * 0.5 / 50_000**0.5
    )
    assert dl.plots.ring(run).checked_png()[1] == []
    with pytest.raises(ValueError, match="jump has no ring"):
        dl.plots.ring(dl.run(MODEL, algorithm="jump", keys=10, keep=ALL))

"""sharding.hash_placement: data loss against brute force over the copies of all keys, and by hand."""

import itertools
import math

import pytest

import distlab as dl

MODEL = "sharding.hash_placement"


def read_copysets(run, unit_of):
    """The units that hold the copies of each key."""
    units = {}
    for row in run.table("lookups"):
        units.setdefault(int(row["key"]), set()).add(unit_of(int(row["node"])))
    return list(units.values())


@pytest.mark.parametrize("algorithm", ["modulo", "ring", "jump", "rendezvous", "maglev"])
@pytest.mark.parametrize(
    "failing",
    [
        {"failures": 2},
        {"failures": 3},
        {"failures": 5},
        {"failures": 3, "zones": 6, "failure_domain": "zone"},
        {"failures": 2, "zones": 6, "failure_domain": "zone", "zone_aware": False},
    ],
)
def test_the_loss_is_that_of_trying_every_failure(algorithm, failing):
    run = dl.run(MODEL, algorithm=algorithm, nodes=12, replicas=3, keys=15, keep="lookups", seed=3, **failing)
    units = failing.get("zones", 12)
    copysets = read_copysets(run, lambda node: node % units)
    failures = map(set, itertools.combinations(range(units), failing["failures"]))
    lost = [sum(copyset <= failed for copyset in copysets) for failed in failures]
    assert run.data_loss == pytest.approx(sum(keys > 0 for keys in lost) / len(lost))
    assert run.keys_lost == pytest.approx(sum(lost) / len(lost) / 15)


def test_a_rare_loss_is_not_zero():
    run = dl.run(MODEL, nodes=1000, vnodes=16, replicas=3, failures=3, keys=100_000, seed=1)
    assert run.data_loss == pytest.approx(run.copysets / math.comb(1000, 3))
    assert run.data_loss == pytest.approx(8.2e-5, rel=0.05)
    assert run.keys_lost == pytest.approx(1 / math.comb(1000, 3))


def test_a_rare_loss_among_too_many_failures_to_try():
    """With modulo, two copies are on neighbours. Kaplansky counts failures without neighbours on a ring."""
    nodes, failures = 1000, 12
    harmless = nodes * math.comb(nodes - failures, failures) // (nodes - failures)
    failing = {"nodes": nodes, "replicas": 2, "failures": failures}
    sweep = dl.sweep(MODEL, algorithm="modulo", keys=30_000, reps=20, seed=1, **failing)
    assert sweep.mean("data_loss") == pytest.approx(1 - harmless / math.comb(nodes, failures), rel=0.02)

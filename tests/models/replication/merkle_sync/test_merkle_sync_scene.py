"""The scene of a synchronisation against the run's levels and costs."""

import pytest

import distlab as dl
from staging import Staged, example, variations

NAME = "replication.merkle_sync"


@pytest.mark.parametrize("bug", ["none", "stops_at_first_difference", "leaf_hash_order_dependent"])
def test_the_trees_open_below_the_nodes_that_differ(bug):
    compared = 0
    fixed = {"method": "merkle", "leaves": 27, "fanout": 3, "keys": 500, "differences": 5, "bug": bug}
    for staged in variations(NAME, 3, fixed=fixed):
        run = staged.run(keep=["levels"])
        for side in (0, 1):
            tree = staged.held("tree", side, staged.end)
            differing = {key for key, node in tree.items() if node.kind == "differs"}
            assert set(tree) == {0} | {3 * key + k for key in differing if key < 13 for k in (1, 2, 3)}, (
                staged
            )
            counts = [sum(a <= key < b for key in differing) for a, b in ((0, 1), (1, 4), (4, 13), (13, 40))]
            assert counts == run.tables["levels"]["differing"].tolist(), staged
            compared += len(tree)
        stale = sum(item.kind != "current" for item in staged.held("keys", 0, staged.end).values())
        assert stale == round(5 * run.still_different), staged
    assert compared > 50


@pytest.mark.parametrize("method", ["full_copy", "merkle", "bloom", "iblt", "log"])
def test_the_messages_carry_the_bytes_of_the_run_in_its_time(method):
    for staged in variations(NAME, 2, fixed={"method": method, "keys": 1000, "differences": 4}):
        run = staged.run()
        assert sum(m.bytes for m in staged.messages) == pytest.approx(run.bytes, abs=len(staged.messages))
        assert max(m.end for m in staged.messages) == pytest.approx(run.sync_time, abs=1e-8), staged


def test_false_positives_stay_outdated_and_the_caption_says_so():
    params = example(NAME) | {"method": "bloom", "differences": 6, "bits_per_key": 2, "bloom_hashes": 2}
    staged = Staged(NAME, 1, params)
    missed = {key for key, item in staged.held("keys", 0, staged.end).items() if item.kind != "current"}
    assert missed == {
        key for key, item in staged.held("lookups", -1, staged.end).items() if "0" not in item.name
    }
    assert 0 < len(missed) == round(6 * staged.run().still_different)
    assert f"but {len(missed)} key" in staged.moments("done")[0].caption


def test_the_example_is_long_enough_for_its_slowest_option():
    assert [moment.name for moment in dl.show(NAME, differences=40).moments].count("done") == 1


def test_a_replica_without_differences_is_not_said_to_have_missed_writes():
    assert "has missed no write" in Staged(NAME, 1, {"keys": 1000, "differences": 0}).scene.moments[0].caption

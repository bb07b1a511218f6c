"""The scene of the store against the run's ledger and its table of moves."""

import itertools

import pytest

from staging import variations

NAME = "sharding.partitioned_store"
FIXED = {"bug": "none", "sequential": False, "keys": 100, "split_hot": True}


def chunks_at(staged, time):
    held = staged.held("map", -1, time)
    return [held[key] for key in sorted(held) if held[key].kind == "chunk"]


def test_the_arcs_cover_the_ring_and_have_the_owners_of_the_ledger():
    keys = moves = 0
    for staged in variations(NAME, 5, fixed=FIXED):
        tables = staged.run(keep=["ledger", "moves"]).tables
        cut_overs = [(e.time, e.actor, e.peer) for e in staged.events if e.kind == "cut over"]
        done = tables["moves"][tables["moves"]["end"] <= staged.end]
        assert cut_overs == [(pytest.approx(m["end"]), m["source"], m["target"]) for m in done], staged
        moves += len(done)
        for time in (0, *(time for time, _, _ in cut_overs)):
            chunks = chunks_at(staged, time)
            assert chunks[0].at == 0 and chunks[-1].upto == 1, staged
            assert all(a.upto == b.at for a, b in itertools.pairwise(chunks)), staged
        chunks = chunks_at(staged, staged.end)
        for row in tables["ledger"] if staged.whole else []:
            assert [c.shard for c in chunks if c.key <= row["position"]][-1] == row["shard"], staged
            keys += 1
    assert keys >= 300 and moves >= 3

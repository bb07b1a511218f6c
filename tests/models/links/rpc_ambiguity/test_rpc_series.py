"""The series of links.rpc_ambiguity against its table of calls, and the names of its nodes."""

import numpy as np
import pytest

import distlab as dl


def test_the_series_counts_the_calls_that_end_in_each_interval():
    run = dl.run("links.rpc_ambiguity", calls=200, request_loss=0.2, keep=["series", "events"], seed=1)
    series, calls = run.table("series"), run.table("events")
    ok, interval = calls["outcome"] == 0, (calls["end"] // 10).astype(int)
    assert series["success_ratio"] == pytest.approx(np.bincount(interval, ok) / np.bincount(interval))
    assert series["throughput"][:-1] == pytest.approx(np.bincount(interval, ok)[:-1] / 10)
    assert series["lost"] @ np.bincount(interval) == pytest.approx(200 * run.lost)
    assert run.throughput == pytest.approx(ok.sum() / calls["end"][-1])


@pytest.mark.parametrize(("medium", "name", "node"), [("call", "server", 1), ("queue", "worker", 2)])
def test_a_fault_finds_a_node_by_its_role(medium, name, node):
    how = {"calls": 10, "medium": medium, "seed": 1}
    named, numbered = (
        dl.run("links.rpc_ambiguity", **how, faults=f"kind=crash, node={who}, at=2s, lasts=3s").fingerprint
        for who in (name, node)
    )
    assert named == numbered != dl.run("links.rpc_ambiguity", **how).fingerprint

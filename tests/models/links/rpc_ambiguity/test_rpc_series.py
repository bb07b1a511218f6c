"""The series of links.rpc_ambiguity against its table of calls."""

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

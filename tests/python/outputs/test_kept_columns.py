"""Ratios and histograms in the kept tables and series of a sweep, against those of single runs."""

import numpy as np
import pytest
from numpy.testing import assert_array_equal

import distlab as dl

pytest.importorskip("xarray")
RATIOS = ("goodput", "success_ratio")


def swept(keep, rates=(40, 80)):
    topology = "name=api, calls=db; name=db, model=consensus.raft"
    return dl.sweep("services.graph", topology=topology, arrival_rate=[*rates], jobs=300, reps=2, keep=keep)


@pytest.mark.parametrize("output", ["services", "service_load", "replica_load"])
def test_a_frame_has_the_columns_of_a_run_s_table(output, tmp_path):
    sweep = swept(output)
    table = sweep.replay(1, 1).table(output)
    for one in (sweep, sweep.sel(arrival_rate=[80, 40]), dl.load(sweep.save(tmp_path / "a.npz"))):
        frame = one.frame(output).query("arrival_rate == 80 and rep == 1")
        assert "arrival_rate" in str(frame)
        for name in table.dtype.names:
            assert_array_equal(frame[name], table[name])


def test_a_series_keeps_its_ratios():
    sweep = swept({"load": [0.5, 1.5], "db.series": [0.5, 1.5]})
    run = sweep.replay(1, 1)
    for name in RATIOS:
        expected = run.table("load")[name][:2]
        assert_array_equal(sweep.series["load"][name][1, 1], expected)
        assert_array_equal(sweep.frame("load")[name][-2:], expected)
        assert_array_equal(sweep.dataset[f"load_{name}_series"][1, 1], expected)
        assert_array_equal(run.dataset[f"load_{name}"][:2], expected)
    assert np.all(sweep.series["db.series"]["has_leader"] == 1)


def test_a_ratio_does_not_replace_a_dimension_of_the_same_name():
    sweep = dl.sweep("transactions.atomic_commit", arrival_rate=[20, 40], reps=1, keep="series")
    for export in (sweep.frame("series"), sweep.dataset):
        assert set(np.asarray(export["arrival_rate"])) == {20, 40} and "series_arrival_rate_series" in export


def test_a_sweep_that_was_saved_without_ratios_is_exported(tmp_path):
    old = swept("load")
    for name in RATIOS:
        del old.data.series["load"][name]
    old = dl.load(old.save(tmp_path / "old.npz"))
    assert "in_system" in old.dataset and "goodput" not in old.frame("load")

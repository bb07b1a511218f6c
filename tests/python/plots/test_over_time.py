"""A kept series with a key as a heat map."""

import numpy as np
import pytest

import distlab as dl
from distlab._plots import over_time


@pytest.fixture(scope="module")
def run() -> dl.Run:
    how = {"arrival_rate": 80, "jobs": 500, "interval": 0.5, "warmup_fraction": 0}
    return dl.run("queueing.flow_control_pipeline", keep="occupancy", **how)


def test_each_cell_is_a_row_of_the_table(run: dl.Run) -> None:
    grid = over_time.grid_of(run, "memory")
    rows = run.tables["occupancy"]
    assert (grid.keys, grid.values.shape) == ([0, 1, 2, 3], (4, len(rows) // 4))
    assert grid.edges[:3].tolist() == [0, 0.5, 1]
    third = rows[rows["stage"] == 2]["memory"]
    assert np.array_equal(grid.values[2], third["num"] / third["den"])
    assert over_time.grid_of(run, "occupancy_memory").field["name"] == "memory"
    assert over_time.grid_of(run).field["name"] == "queue_length"


def test_runs_and_plots_draw_it(run: dl.Run) -> None:
    names = ["source", "one", "two", "three"]
    for picture in (run.plot("occupancy"), dl.plots.heat(run, "busy", names=names)):
        assert picture.clashes() == []
        assert picture.figure.axes[0].get_xlabel() == "Time (s)"
    assert [text.get_text() for text in picture.figure.axes[0].get_yticklabels()] == names
    with pytest.raises(ValueError, match="3 entries for 4 rows"):
        dl.plots.heat(run, "busy", names=names[1:])
    with pytest.raises(ValueError, match="no column 'nothing' to show over time: expected one of queue_len"):
        dl.plots.heat(run, "nothing")
    with pytest.raises(ValueError, match="kept no series with a key"):
        dl.plots.heat(dl.run("queueing.station", jobs=100))


def test_a_sweep_keeps_the_rows_of_each_key() -> None:
    how = {"arrival_rate": [60, 80], "jobs": 200, "interval": 0.5, "warmup_fraction": 0, "reps": 2}
    sweep = dl.sweep("queueing.flow_control_pipeline", keep="occupancy", progress=False, **how)
    rows = sweep.tables["occupancy"]
    for row in range(4):
        alone = sweep.replay(row // 2, row % 2).series["occupancy"]
        kept = rows[rows["row"] == row]
        assert len(kept) == len(alone) > 4
        assert all(np.array_equal(kept[name], alone[name]) for name in alone.dtype.names)
    assert not sweep.series
    with pytest.raises(ValueError, match="occupancy has rows for each key"):
        dl.sweep("queueing.flow_control_pipeline", keep={"occupancy": [1, 2]}, progress=False, **how)

"""Fault plans and the series of links.partition_probe."""

import pytest

import distlab as dl

MODEL = "links.partition_probe"


@pytest.mark.parametrize("kind", ["partial", "flapping"])
def test_the_series_ends_with_the_metrics(kind):
    run = dl.run(MODEL, kind=kind, probe_loss=0.3, duration=10.2, trials=20, keep="series", seed=1)
    last = run.table("series")[-1]
    assert last["time"] == 10.2
    for column in ("verdict_accuracy", "false_cut", "missed_cut"):
        assert last[column] == pytest.approx(run[column])


def test_the_area_under_the_missed_cuts_is_the_time_to_a_verdict():
    run = dl.run(MODEL, probe_loss=0, interval=0.01, duration=5, trials=20, keep="series", seed=1)
    area = 0.01 * run.table("series")["missed_cut"].sum()
    assert area + 0.5 == pytest.approx(run.time_to_verdict_mean, abs=0.01)


def test_a_crashed_node_looks_like_a_partition():
    how = {"cut_links": 0, "probe_loss": 0, "trials": 3}
    run = dl.run(MODEL, **how, faults="kind=crash, node=2, time=10s", keep=["matrix", "series"])
    matrix, series = run.table("matrix"), run.table("series")
    assert (matrix["reachable"] == ((matrix["from"] != 2) & (matrix["to"] != 2))).all()
    assert run.recovered == 1 and run.connected == 0 and run.majority == 1
    assert series["missed_cut"][series["time"] == 11] == 1 and series["missed_cut"][series["time"] == 13] == 0

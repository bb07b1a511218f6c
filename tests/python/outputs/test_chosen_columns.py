"""A list of names as the key of a result gives a table with the means of these columns."""

import numpy as np
import pandas
import pytest

import distlab as dl

STATION = "queueing.station"
LIGHT = {"arrival_rate": 20, "jobs": 100}
SHOP = {"topology": "name=web, calls=db; name=db", "jobs": 100}


@pytest.fixture(scope="module")
def grid():
    return dl.sweep(STATION, arrival_rate=[10, 20, 30], servers=[1, 2], jobs=100, reps=3)


def test_it_has_the_axes_and_the_means_in_the_order_given(grid):
    names = ["utilisation", "latency_p99"]
    expected = grid.frame("point")[["arrival_rate", "servers", *names]]
    pandas.testing.assert_frame_equal(grid[names], expected)


def test_a_column_keeps_the_name_that_was_typed(grid):
    assert grid[["latency"]]["latency"].tolist() == grid["latency_mean"].ravel().tolist()


def test_axes_and_repeated_names_appear_once(grid):
    assert list(grid[["wait", "servers", "wait"]]) == ["arrival_rate", "servers", "wait"]
    assert list(grid[[]]) == ["arrival_rate", "servers"]


@pytest.mark.may_warn("flat_axis")
def test_an_axis_with_the_name_of_a_column_is_kept():
    sweep = dl.sweep("consensus.binary", rounds_max=[50, 60], reps=2)
    table = sweep[["rounds_max"]]
    assert table["rounds_max_given"].tolist() == [50, 60]
    assert table["rounds_max"].tolist() == sweep["rounds_max"].tolist()


def test_editing_the_table_leaves_the_sweep_alone(grid):
    before = grid[["wait"]].to_numpy().tolist()
    table = grid[["wait"]]
    table.iloc[:, :] = 0
    assert grid[["wait"]].to_numpy().tolist() == before


def test_a_sweep_without_axes_has_one_row(grid):
    point = grid.sel(arrival_rate=20, servers=1)
    assert point[["wait"]].to_dict("list") == {"wait": [float(point["wait"])]}


def test_none_on_an_axis_has_a_name():
    table = dl.sweep(STATION, capacity=[None, 1], **LIGHT, reps=2)[["wait"]]
    assert list(table) == ["capacity", "capacity_name", "wait", "failed_share"]
    assert table["capacity_name"].tolist() == ["off", "1"]
    np.testing.assert_array_equal(table["capacity"], [np.nan, 1])


def test_a_design_has_its_parameters():
    design = [{"servers": 1, "arrival_rate": 10}, {"servers": 2, "arrival_rate": 30}]
    table = dl.sweep(STATION, design=design, jobs=100, reps=2)[["wait"]]
    assert table[["servers", "arrival_rate"]].to_dict("records") == design


def test_columns_with_dots():
    sweep = dl.sweep("services.graph", **SHOP, **{"db.workers": [2, 4]}, arrival_rate=20, reps=2)
    expected = {"db.workers": [2, 4], "db.utilisation": sweep["db.utilisation"].tolist()}
    assert sweep[["db.workers", "db.utilisation"]].to_dict("list") == expected


@pytest.mark.filterwarnings("error::distlab.DistlabWarning")
def test_codes_have_their_names():
    sweep = dl.sweep("consensus.raft", clients=[1, 2], duration=2, reps=2)
    table = sweep[["linearizable", "is_linearizable"]]
    assert table["linearizable"].tolist() == ["yes", "yes"]
    assert table["is_linearizable"].tolist() == [1, 1]
    assert sweep.replay()[["linearizable"]]["linearizable"].tolist() == ["yes"]


def test_the_designs_of_a_test_bed_have_their_labels():
    designs = {"Raft": "consensus.raft", "Paxos": "consensus.paxos(protocol=multi)"}
    sweep = dl.sweep("lab.testbed", model=designs, arrival_rate=20, duration=2, reps=2)
    table = sweep[["latency_p99", "bottleneck"]]
    assert table["model"].tolist() == ["Raft", "Paxos"]
    assert table["latency_p99"].tolist() == sweep["latency_p99"].tolist()
    assert table["bottleneck"].tolist() == sweep.frame("point", "bottleneck")["bottleneck_name"].tolist()


def test_good_runs_appear_if_runs_failed_or_if_they_are_named(grid):
    sweep = dl.sweep(STATION, jobs=[50, 100_000], reps=2, budget={"steps": 5000}, errors="mask")
    table = sweep[["wait"]]
    assert table["good_runs"].tolist() == [2, 0]
    assert table["wait"].isna().tolist() == [False, True]
    assert grid[["good_runs"]]["good_runs"].tolist() == [3] * 6


def test_a_run_has_one_row():
    run = dl.run("services.graph", **SHOP, arrival_rate=20)
    names = ["latency", "db.utilisation"]
    assert run[names].to_dict("records") == [{name: run[name] for name in names}]


def test_a_cluster_has_the_figures_of_its_workload():
    class Echo(dl.Node):
        def on_echo(self, message):
            self.reply(message, "echo_ok", echo=message["echo"])

    run = dl.Cluster([Echo], workload="echo", duration=0.3).run()
    figure = min(run.results.keys() - run.metrics.keys())
    assert run[[figure, "valid"]].to_dict("records") == [{figure: run.results[figure], "valid": "yes"}]


@pytest.mark.parametrize("make_result", [dl.run, dl.sweep])
def test_one_error_has_all_unknown_names(make_result):
    result = make_result("services.graph", **SHOP, arrival_rate=20)
    with pytest.raises(dl.UnknownNameError) as caught:
        result[["godput", "latency_p99", "db.utilisaton", "wbe.utilisation"]]
    metric, part, service = str(caught.value).splitlines()
    assert "'godput' is not known; did you mean 'goodput'?" in metric
    assert "'utilisaton' is not known; did you mean 'utilisation'?" in part
    assert "'wbe' is not known" in service


def test_a_mask_is_refused(grid):
    with pytest.raises(TypeError, match="expected a list of column names, but it contains True"):
        grid[[True, False]]

"""Warnings, failed rows and None in exports, comparisons, the kinds of plots, and lessons."""

import json
import shlex
import warnings

import numpy as np
import pandas
import pytest

import distlab as dl
from distlab import cli
from distlab._plots.warning_marks import GID
from distlab.lesson import _guarantees

pytestmark = pytest.mark.may_warn("guarantee", "overload")
STATION = "queueing.station"
SHORT = {"jobs": 100, "reps": 2}


@pytest.fixture(scope="module")
def grid():
    """Only point 2 is overloaded: one server at the higher rate."""
    return dl.sweep(STATION, arrival_rate=[10, 110], servers=[1, 8], **SHORT)


def require(*libraries):
    return [pytest.importorskip(name, reason=f"optional: {name} is not installed") for name in libraries]


def find_marks(picture):
    marks = [marks for marks in picture.figure.axes[0].collections if marks.get_gid() == GID]
    return [place for drawn in marks for place in drawn.get_offsets().tolist()]


@pytest.mark.parametrize("per", ["rep", "point"])
@pytest.mark.parametrize(
    "axis",
    [{"capacity": [None, 2]}, {"design": [{"capacity": None}, {"capacity": 2}]}],
    ids=["axis", "design"],
)
def test_none_can_be_grouped_and_the_frame_stays_numeric(axis, per):
    sweep = dl.sweep(STATION, **axis, arrival_rate=[20, 150], **SHORT)
    frame = sweep.frame(per)
    assert frame.groupby("capacity_group").mean().index.tolist() == [-1, 2]
    assert frame["capacity"].isna().equals(frame["capacity_group"] == -1)
    assert frame.to_numpy().dtype == float
    assert list(frame)[-3:] == ["capacity_group", "good_runs", "warned_overload"]
    names = sweep.frame(per, ["loss", "capacity_name"])["capacity_name"]
    assert names.tolist() == np.where(frame["capacity"].isna(), "off", "2").tolist()


def test_none_can_be_grouped_in_a_comparison():
    comparison = dl.sweep(STATION, capacity=[2, None, 3], **SHORT).compare("capacity")
    assert comparison.frame()["capacity_group"].tolist() == [-1, 3]


def test_an_axis_keeps_its_name():
    frame = dl.sweep(STATION, dl.axis("good_runs", [7, 8], lambda count: {"servers": count}), **SHORT).frame(
        "point"
    )
    assert frame[["good_runs", "good_runs_"]].to_numpy().tolist() == [[7, 2], [8, 2]]


def test_chosen_columns_do_not_hide_failed_runs(grid):
    sweep = dl.sweep(STATION, servers=[1, 3], capacity=2, errors="mask", **SHORT)
    assert sweep.frame("point", "loss")["good_runs"].tolist() == [2, 0]
    assert "good_runs" not in grid.frame("point", "loss")
    assert grid.frame("point", ["loss", "good_runs"])["good_runs"].tolist() == [2] * 4


def test_binary_files_have_the_marks_and_the_sentences(grid, tmp_path, monkeypatch):
    xarray, *_ = require("xarray", "h5netcdf", "h5py", "openpyxl", "pyarrow")
    monkeypatch.chdir(tmp_path)
    grid.save("grid.npz")
    for ending in ("xlsx", "parquet", "nc"):
        assert cli.main(["export", "grid.npz", f"grid.{ending}"]) == 0
    sheets, dataset = pandas.read_excel("grid.xlsx", sheet_name=None), xarray.load_dataset("grid.nc")
    for frame in (sheets["Sheet1"], pandas.read_parquet("grid.parquet")):
        assert np.flatnonzero(frame["warned_overload"]).tolist() == [4, 5]
    assert np.flatnonzero(dataset["warned"]).tolist() == [4, 5]
    assert sheets["remarks"]["remarks"].tolist() == grid.remarks
    assert json.loads(dataset.attrs["warnings"])[0]["points"] == [2]


def test_the_command_line_masks_failed_rows(capsys):
    command = ["sweep", STATION, "servers=1,3", "capacity=2", "jobs=20", "--reps=2", "--format=json"]
    assert cli.main(command) == 2
    assert cli.main([*command, "--errors=mask"]) == 0
    printed = capsys.readouterr()
    document = json.loads(printed.out)
    assert [point["good_runs"] for point in document["points"]] == [2, 0]
    assert [failure["point"] for failure in document["failures"]] == [1, 1]
    assert "2 failed rows left out" in printed.err


@pytest.mark.parametrize("form", ["csv", "json"])
@pytest.mark.parametrize(
    "words", [["run", "arrival_rate=150"], ["sweep", "--vary=arrival_rate=10:190", "--points=4"]]
)
def test_a_command_prints_the_sentence_once_and_exports_the_code(words, form, capsys):
    with warnings.catch_warnings(action="always"):
        assert cli.main([words[0], STATION, *words[1:], "jobs=50", "--format", form]) == 0
    printed = capsys.readouterr()
    assert "overload" in printed.out
    assert printed.err.count("no steady state") == 1


@pytest.mark.parametrize("budget", [{"steps": 1000}, {"memory": 100_000}])
def test_a_row_that_failed_its_budget_is_reproduced(budget, tmp_path, capsys):
    load = {"arrival_rate": 1000, "jobs": 20_000, "method": "events"}
    sweep = dl.sweep(STATION, **load, reps=1, budget=budget, errors="mask")
    path = str(sweep.save(tmp_path / "sweep.npz"))
    assert cli.main(["replay", path]) == 0
    assert "it fails as it did" in capsys.readouterr().out
    assert cli.main(shlex.split(dl.load(path).recipe())[1:]) != 0
    assert sweep.failures[0]["text"] in capsys.readouterr().err


def test_more_repetitions_are_not_advised_under_overload(grid):
    reasons = grid.why_no_limit("latency_p999").ravel()
    assert ["raise reps" in reason for reason in reasons] == [True, True, False, True]
    assert "raise reps" not in str(grid.sel(arrival_rate=110, servers=1))


@pytest.mark.parametrize(
    ("over", "baseline", "marks", "is_of_baseline"),
    [("servers", 1, [0, 1], True), ("servers", 8, [0, 1], False), ("arrival_rate", 10, [1, 0], False)],
)
def test_a_difference_is_marked_if_either_side_is(grid, over, baseline, marks, is_of_baseline):
    comparison = grid.compare(over, baseline)
    assert comparison.frame()["warned_overload"].tolist() == marks
    assert ("in the baseline" in comparison.remarks[0]) == is_of_baseline
    assert ">overload" in comparison._repr_html_()


@pytest.mark.parametrize(
    ("options", "place"),
    [({"kind": "bars"}, [0.8]), ({"kind": "heat"}, [0.64, 0.25]), ({"y": "2 * wait"}, [110])],
)
def test_each_kind_of_plot_marks_the_point(grid, options, place):
    (mark,) = find_marks(grid.plot(**{"x": "arrival_rate", "y": "latency"} | options))
    assert mark[: len(place)] == pytest.approx(place)


def test_a_plot_over_time_marks_the_end_of_the_line(grid):
    picture = grid.sel(servers=1).plot(x="time", y="queue_length")
    _, overloaded = (line.get_xydata() for line in picture.axes.lines if line.get_gid() == "series")
    assert find_marks(picture) == [overloaded[np.isfinite(overloaded[:, 1])][-1].tolist()]


def test_the_plots_of_a_sample_and_a_comparison_mark_their_points(grid):
    require("scipy")
    sample = dl.sample(STATION, vary={"arrival_rate": (10, 190)}, points=8, **SHORT)
    frame = sample.frame("point")
    throughputs = frame["throughput"][frame.filter(like="warned_").any(axis=1)].tolist()
    assert 0 < len(throughputs) < 8
    assert [y for _, y in find_marks(sample.plot(y="throughput"))] == pytest.approx(throughputs)
    assert [row for _, row in find_marks(grid.compare("servers").plot("latency"))] == [0]


def test_what_a_lesson_expects_is_stored_but_not_shown(grid):
    _guarantees.expect({"model": [STATION]})
    picture = grid.plot(y="latency")
    shown = f"{grid.summary()} {list(grid.frame())} {picture.figure.get_supxlabel()}"
    assert not find_marks(picture)
    assert "overload" not in shown
    assert grid.warnings[0].sentence not in shown


@pytest.mark.parametrize(
    "command",
    [
        "run",
        "run --table jobs",
        "sweep --reps 2",
        "solve --vary servers=1:30 --target 'wait<=3ms' --reps 2",
        "sensitivity --vary servers=1:2 --points 16",
        "optimise --vary servers=1:2 --cost servers --runs-max 30",
    ],
)
def test_json_has_the_warnings_about_its_arguments(command, capsys):
    name, *options = shlex.split(command)
    single_pulse = ["profile=pulse", "period=10ms"]
    cli.main([name, STATION, *single_pulse, "jobs=20", *options, "--format", "json"])
    records = json.loads(capsys.readouterr().out)["warnings"]
    assert [record["subject"] for record in records if record["code"] == "input"] == ["period"]


@pytest.mark.parametrize("name", ["model", "seed", "mutant", "origin", "tables"])
def test_the_attributes_of_a_result_can_be_assigned(name):
    run = dl.run(STATION, jobs=10)
    value = object()
    setattr(run, name, value)
    assert getattr(run, name) is getattr(run.data, name) is value

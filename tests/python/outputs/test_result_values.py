"""What people see of results: names of choices, None on an axis, laws that look alike, infinite means."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path
from typing import Any

import numpy as np
import pytest

import distlab as dl
from distlab import cli
from distlab._outputs import cells

STATION = "queueing.station"
RAFT: Any = {"nodes": 3, "duration": 1, "clients": 2, "client_pace": 50}


def test_a_choice_is_shown_by_its_name(capsys: pytest.CaptureFixture[str], tmp_path: Path) -> None:
    run = dl.run("consensus.raft", **RAFT)
    assert run["linearizable"] == 1  # programs compare the number
    assert "linearizable  yes" in " ".join(repr(run.metrics).split("\n")).replace(
        "    ", "  "
    ) or "yes" in repr(run.metrics)
    assert run.frame().loc["linearizable", "name"] == "yes"
    assert cli.main(["run", "consensus.raft", *(f"{k}={v}" for k, v in RAFT.items())]) == 0
    (line,) = [row for row in capsys.readouterr().out.splitlines() if row.startswith("linearizable")]
    assert line.split()[:2] == ["linearizable", "yes"]
    sweep = dl.sweep("consensus.raft", loss=[0, 0.1], reps=2, **RAFT)
    assert list(sweep.frame()["broken_name"]) == ["none"] * 4
    assert list(sweep.frame(per="point")["linearizable_name"]) == ["yes", "yes"]
    assert "yes" in sweep._repr_html_() or "linearizable" not in sweep._repr_html_()
    assert sweep.dataset["verdict_code"].attrs["flag_meanings"] == "yes no unknown"


def test_runs_that_differ_in_a_choice_are_counted() -> None:
    assert cells.choice_text([0, 0, 1, np.nan], ["yes", "no", "unknown"]) == "2 yes, 1 no"
    assert cells.choice_text([np.nan], ["yes"]) == "–"


def test_none_on_an_axis_of_numbers(capsys: pytest.CaptureFixture[str]) -> None:
    sweep = dl.sweep(STATION, capacity=[None, 5, 50], jobs=100, reps=2)
    assert np.array_equal(sweep.coords["capacity"], [np.nan, 5, 50], equal_nan=True)
    assert len(sweep.frame().query("capacity == 5")) == 2
    for value, old in ((None, "off"), (5, "5"), (50, "50")):  # such an axis used to be text
        assert sweep.sel(capacity=value)["wait"] == sweep.sel(capacity=old)["wait"]
    assert sweep.point(0) == {"capacity": None}
    assert sweep.replay({"capacity": None}).params["capacity"] is None
    assert "capacity=off" in sweep.summary()
    assert len(dl.compare(sweep, over="capacity", baseline=5).table("wait")) == 2
    with pytest.raises(ValueError, match="None twice"):
        dl.sweep(STATION, capacity=[None, 5, None], jobs=100, reps=2)
    assert cli.main(["sweep", STATION, "capacity=none,5", "jobs=100", "--reps=2", "--format=csv"]) == 0
    assert [row.split(",")[0] for row in capsys.readouterr().out.splitlines()] == ["capacity", "off", "5.0"]


def test_different_values_may_look_alike() -> None:
    dists = [dl.empirical(np.tile(pair, 500)) for pair in ([4e-3, 6e-3], [1e-3, 9e-3])]
    sweep = dl.sweep(STATION, service=dists, jobs=100, reps=2)
    first, second = sweep.coords["service"]
    assert second == f"{first} #2" and sweep["wait"].shape == (2,)
    with pytest.raises(ValueError, match="twice"):
        dl.sweep(STATION, service=[dists[0], dists[0]], jobs=100, reps=2)


def test_an_infinite_mean_has_no_interval() -> None:
    heavy = dl.pareto(1.8, 0.01 * 0.8 / 1.8)
    sweep = dl.sweep(STATION, arrival_rate=[50], service=heavy, jobs=1000, reps=5)
    assert np.isinf(sweep.theory("wait")).all()  # type: ignore[arg-type]
    assert sweep.theory("utilisation") == pytest.approx([0.5])
    assert np.isnan(sweep.ci("wait")).all() and np.isfinite(sweep["wait"]).all()
    assert np.isfinite(sweep.ci("utilisation")).all()
    assert "∞ (sample mean" in sweep.summary()


def test_columns_by_name() -> None:
    sweep = dl.sweep(STATION, arrival_rate=[50, 90], jobs=100, reps=2)
    assert sweep["latency"].tolist() == sweep.mean("latency_mean").tolist()
    assert np.ndim(sweep) == 0 and np.array([sweep, sweep]).shape == (2,)  # type: ignore[arg-type]
    with pytest.raises(KeyError, match="did you mean 'latency_p90'"):
        sweep["latency_p98"]
    with pytest.raises(TypeError, match="not iterable"):
        list(sweep)


def test_kept_outputs_as_frames() -> None:
    sweep = dl.sweep(STATION, arrival_rate=[50, 90], jobs=30, reps=2, keep={"jobs": None, "queue_length": 5})
    jobs, series = sweep.frame("jobs"), sweep.frame("queue_length")
    assert len(jobs) == len(sweep.tables["jobs"]) and set(jobs["arrival_rate"]) == {50, 90}
    assert len(series) == 2 * 2 * 5
    last = series.query("arrival_rate == 90 and rep == 1")
    column = series.columns[-1]
    assert np.array_equal(last[column], sweep.series["queue_length"][column][1, 1], equal_nan=True)
    with pytest.raises(ValueError, match="per"):
        sweep.frame("jbos")


def test_results_are_saved_before_they_are_printed(tmp_path: Path) -> None:
    words = [
        sys.executable,
        "-m",
        "distlab",
        "sweep",
        STATION,
        "arrival_rate=50:95:400",
        "jobs=20",
        "--reps=3",
    ]
    with subprocess.Popen(
        [*words, "--format=csv", "--save=a.npz"], cwd=tmp_path, stdout=subprocess.PIPE
    ) as done:
        assert done.stdout is not None
        done.stdout.readline()
        done.stdout.close()  # as `head` does
    assert done.returncode == 0 and dl.load(tmp_path / "a.npz").points == 400
    plain = os.environ | {"PYTHONIOENCODING": "ascii"}
    told = subprocess.run(
        [*words[:5], "arrival_rate=50,60", "jobs=2000"], env=plain, capture_output=True, check=False
    )
    assert told.returncode == 0 and b"+-" in told.stdout


def test_a_program_from_standard_input_uses_processes() -> None:
    program = (
        "import distlab as dl\n"
        f"print(dl.sweep('{STATION}', arrival_rate=[50, 80], reps=4, jobs=2000, executor='processes')"
        ".mean('wait').tolist())\n"
    )
    done = subprocess.run([sys.executable, "-"], input=program, text=True, capture_output=True, check=False)
    assert done.returncode == 0, done.stderr
    assert done.stdout == f"{dl.sweep(STATION, arrival_rate=[50, 80], reps=4, jobs=2000)['wait'].tolist()}\n"


def test_text_stays_text_in_a_workbook(tmp_path: Path) -> None:
    pytest.importorskip("openpyxl", reason="optional: openpyxl is not installed")
    import pandas

    sweep = dl.sweep(STATION, service={"=1+1": "5ms", "@b": "6ms"}, jobs=10, reps=1)
    assert cli.main(["export", sweep.save(tmp_path / "f.npz"), str(tmp_path / "f.xlsx")]) == 0
    assert pandas.read_excel(tmp_path / "f.xlsx")["service"].tolist() == ["=1+1", "@b"]


@pytest.mark.parametrize(
    ("words", "said"),
    [
        (["run", STATION, "arrival_rate=50,60"], "use `distlab sweep queueing.station arrival_rate=50,60`"),
        (["run", STATION, "jobs=10", "--seed=1", "--seed=2"], "--seed is given more than once"),
        (["sweep", STATION, "n_jobs=2"], "threads=...) sets the number of threads"),
    ],
)
def test_slips_are_named(words: list[str], said: str, capsys: pytest.CaptureFixture[str]) -> None:
    cli.main(words)
    assert said in capsys.readouterr().err

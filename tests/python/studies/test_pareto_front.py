"""The Pareto front of dl.optimise against full grids and closed forms, and the command for both answers."""

from __future__ import annotations

import dataclasses
import itertools
import json
import pickle
import shlex
from pathlib import Path
from typing import Any

import numpy as np
import pytest

import distlab as dl
from distlab import cli
from distlab._base import intervals
from distlab._studies.optimise.confirm import Check, Confirmation, Value
from distlab._studies.optimise.front import _group_ties

pytest.importorskip("scipy")

ANALYTIC, STATION = "queueing.analytic", "queueing.station"
GRID = {"servers": range(4, 25), "capacity": range(24, 64, 4), "service_rate": range(50, 251, 25)}
POOL = {"vary": {"servers": (3, 24)}, "cost": "servers", "against": "latency_mean", "arrival_rate": 400}


def test_an_exact_front_is_that_of_the_full_grid() -> None:
    fixed = {"system": "mmck", "arrival_rate": 1000, "threads": 1}
    every = dl.sweep(ANALYTIC, **GRID, **fixed)
    points = np.array(list(itertools.product(*GRID.values())))
    x, y = points[:, 0] * (1 + (points[:, 2] / 100) ** 2) + points[:, 1] / 50, every["latency_p99"].ravel()
    points, x, y = (values[every["loss"].ravel() < 0.001] for values in (points, x, y))
    beaten = ((x[:, None] >= x) & (y[:, None] >= y) & ((x[:, None] > x) | (y[:, None] > y))).any(axis=1)
    front = dl.optimise(
        ANALYTIC, vary={name: list(values) for name, values in GRID.items()}, goals="loss < 0.1%",
        cost="servers * (1 + (service_rate / 100) ** 2) + capacity / 50", against="latency_p99",
        runs_max=every.points // 3, **fixed,
    )  # fmt: skip
    assert {tuple(point.values.values()) for point in front} == set(map(tuple, points[~beaten].tolist()))
    assert front.runs <= every.points // 3 and front.confirmed and front.plot().clashes() == []


@pytest.mark.filterwarnings("ignore:.*(overloaded|no steady state|utilisation)")
def test_a_random_front_ends_where_noise_hides_the_gain() -> None:
    """By Erlang C the mean latency falls with every server, but beyond 14 by less than 0.1 microseconds."""
    front = dl.optimise(STATION, **POOL, goals="utilisation < 0.9", jobs=1000, runs_max=400, threads=1)
    servers = [point.values["servers"] for point in front]
    assert servers[:4] == [5, 6, 7, 8] and servers[-1] <= 14 and front.runs <= 400
    exact = dl.sweep(ANALYTIC, system="mmc", servers=servers, arrival_rate=400)["latency_mean"]
    for point, truth in zip(front, exact, strict=True):
        value, low, high = point.costs[1]
        assert abs(value - truth) < high - low
    again = pickle.loads(pickle.dumps(front))
    assert again._repr_html_() == front._repr_html_() and again.plot().clashes() == []


def test_a_gain_that_the_paired_interval_does_not_show_is_a_tie() -> None:
    """Runs differ far more than settings do, so only their pairing can tell the settings apart."""
    front = dl.optimise(ANALYTIC, **POOL | {"vary": {"servers": (5, 9)}}, system="mmc")
    shared, own = np.arange(8.0) * 10, np.array([1, -1] * 4)
    latencies = [shared + 5, shared + 4 + own / 10, shared + 3.9 + own, shared + 6 + own / 5, shared + 1]
    singles = np.stack([np.arange(5.0)[:, None].repeat(8, axis=1), latencies], axis=1)
    checks = [
        dataclasses.replace(
            point, costs=tuple(Value(mean, mean, mean) for mean in runs.mean(axis=1).tolist())
        )
        for point, runs in zip(front, singles, strict=True)
    ]
    within = intervals.Range(varies=False)
    found = [[intervals.side(runs, within, 0.95) for runs in point] for point in singles]
    sides = np.array([[np.r_[one.value, one.interval, one.influence] for one in point] for point in found])
    groups = _group_ties(checks, sides, 0.95)
    assert [[check.values["servers"] for check in group] for group in groups] == [[5], [6, 7], [9]]
    points, ties = zip(*((group[0], group[1:]) for group in groups), strict=True)
    tied = dataclasses.replace(front, points=points, ties=ties)
    assert "\n~1 " in str(tied) and tied.frame()["tie"].tolist() == [False, False, True, False]


def test_a_point_that_misses_a_goal_on_new_seeds_is_replaced(monkeypatch: pytest.MonkeyPatch) -> None:
    """The smallest capacity has the lowest latency; it is made to miss the goal after the search."""
    check, seeds = Confirmation.check, []

    def unlucky(self: Confirmation, *given: Any, **options: Any) -> list[Check]:
        found = check(self, *given, **options)
        seeds.append(self.sweep.seed)
        return [dataclasses.replace(c, missed=("loss",) * (c.values["capacity"] == 20)) for c in found]

    monkeypatch.setattr(Confirmation, "check", unlucky)
    asked = POOL | {"vary": {"servers": (5, 7), "capacity": [20, 30, 40]}, "system": "mmck"}
    front = dl.optimise(ANALYTIC, **asked, goals="loss < 5%")
    assert [tuple(point.values.values()) for point in front] == [(5, 30), (6, 30), (7, 30)]
    assert len(seeds) == 2 and seeds[0] == seeds[1]


def test_a_minus_maximises_and_real_numbers_reach_their_ends() -> None:
    """M/M/1 with mu = 100: every rate is on the front, where the latency is 1 / (100 - rate)."""
    asked = {"vary": {"arrival_rate": (10, 120)}, "cost": "latency_mean", "against": "-throughput"}
    front = dl.optimise(ANALYTIC, **asked, goals="latency_mean < 100ms", runs_max=200, threads=1)
    rates = np.array([point.values["arrival_rate"] for point in front])
    assert rates[0] == pytest.approx(10) and 89.5 < rates[-1] <= 90 and np.diff(rates).max() < 15
    assert [point.cost for point in front] == pytest.approx(1 / (100 - rates))
    assert "more throughput" in str(front) and front.plot().axes[0].get_ylabel() == "Throughput (1/s)"


def test_a_front_has_lost_jobs_only_if_a_goal_accepts_them() -> None:
    asked = POOL | {"vary": {"servers": (1, 8), "capacity": (8, 12)}, "system": "mmck"}
    strict = dl.optimise(ANALYTIC, **asked)
    assert not strict and "success_ratio >= 99%" in " ".join(str(strict).split())
    assert "Up to 75 % of the jobs are lost" in str(dl.optimise(ANALYTIC, **asked, goals="loss < 80%"))
    none = dl.optimise(ANALYTIC, **asked, goals="loss < 1e-9")
    assert not none and none.nearest.values == {"servers": 8, "capacity": 12}
    assert "It misses loss < 1e-9" in str(none) and none.plot().clashes() == []


@pytest.mark.filterwarnings("ignore:.*(overloaded|no steady state|utilisation)")
def test_threads_and_a_checkpoint_change_nothing(tmp_path: Path) -> None:
    asked: dict[str, Any] = POOL | {"jobs": 200, "runs_max": 40}
    first = dl.optimise(STATION, **asked, threads=2, checkpoint=tmp_path)
    assert str(first) == str(dl.optimise(STATION, **asked, threads=1, checkpoint=tmp_path))
    assert str(first) == str(dl.optimise(STATION, **asked, threads=1))


def test_the_command_gives_a_front(capsys: pytest.CaptureFixture[str], tmp_path: Path) -> None:
    words = ["optimise", ANALYTIC, "system=mmc", "arrival_rate=400", "--vary=servers=1:8", "--cost=servers"]
    words += ["--against", "latency_p99"]
    assert cli.main([*words, f"--plot={tmp_path / 'a.png'}"]) == 0 and (tmp_path / "a.png").exists()
    assert capsys.readouterr().out.endswith(f"run {ANALYTIC} system=mmc arrival_rate=400 servers=5\n")
    assert cli.main([*words, "--format=csv"]) == 0
    assert len(capsys.readouterr().out.splitlines()) == 1 + 4
    assert cli.main([*words, "--goal=latency_p99 < 1ms", "--format=json"]) == 1
    assert json.loads(capsys.readouterr().out)["nearest"]["servers"] == 8
    assert cli.main(words[:5]) == cli.EXIT_MISTAKE and "needs --cost" in capsys.readouterr().err


def test_the_command_gives_an_optimum_that_can_be_run(capsys: pytest.CaptureFixture[str]) -> None:
    words = ["optimise", STATION, "service=lognormal(median=5ms, sigma=1)", "jobs=300", "--runs-max=60"]
    words += ["--vary=servers=1:3", "--vary=service.sigma=0.5,1", "--cost=servers - service.sigma / 10"]
    assert cli.main([*words, "--goal=utilisation < 0.7", "arrival_rate=100", "--format=json"]) == 0
    line = shlex.split(json.loads(capsys.readouterr().out)["run"])
    assert line[:3] == ["distlab", "run", STATION] and cli.main([*line[1:], "--format=json"]) == 0
    ran = json.loads(capsys.readouterr().out)["params"]
    assert ran["servers"] == 1 and "sigma=0.5" in ran["service"]
    assert cli.main([*words, "--goal=utilisation < 0.01", "arrival_rate=100"]) == 1
    assert "To run" not in capsys.readouterr().out

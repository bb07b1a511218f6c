"""What all studies of many settings share: executors, checkpoints, interruptions, presets and warnings."""

from __future__ import annotations

import pickle
import re
import warnings
from collections.abc import Callable
from concurrent.futures import Future, ThreadPoolExecutor
from functools import partial
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

import distlab as dl
from distlab._base import browser
from distlab.cli import main

pytest.importorskip("scipy")

STATION = "queueing.station"
VARY = {"servers": (1, 6), "service": ("2ms", "20ms")}
MEASURED = {"arrival_rate": [20, 50, 80], "latency_p50": [0.0087, 0.0139, 0.0347]}
SEARCH = partial(dl.optimise, STATION, vary=VARY, cost="servers", runs_max=40)
STUDIES: dict[str, Callable[..., Any]] = {
    "sample": partial(dl.sample, STATION, vary=VARY, points=32),
    "sensitivity": partial(dl.sensitivity, STATION, vary=VARY, points=16),
    "optimise": partial(SEARCH, goals="latency_p99 < 60s"),
    "front": partial(SEARCH, against="latency_p99"),
    "fit": partial(dl.fit, STATION, MEASURED, vary={"service": ("5ms", "12ms")}, reps=8, hold_out=False),
    "solve": partial(
        dl.solve, STATION, vary="servers", between=(1, 9), column="utilisation", target="<= 22%",
    ),
}  # fmt: skip


class Counting(ThreadPoolExecutor):
    """Counts the runs that it is given."""

    runs = 0

    def submit(self, function: Any, task: Any) -> Any:  # type: ignore[override]
        first, end, first_rep, end_rep = task["where"]
        self.runs += (end - first) * (end_rep - first_rep)
        return super().submit(function, task)


@pytest.mark.filterwarnings("ignore::distlab.DistlabWarning")
@pytest.mark.parametrize("name", STUDIES)
def test_an_interrupted_study_goes_on_with_an_executor_and_gives_the_same_answer(
    name: str, tmp_path: Path
) -> None:
    study, steps = partial(STUDIES[name], jobs=200), []
    whole = study(threads=1, progress=lambda *step: steps.append(step))
    done = [step[0] for step in steps]
    assert done == sorted(done) and steps[-1] == (done[-1], done[-1])
    assert str(pickle.loads(pickle.dumps(whole))) == str(whole)

    def interrupt(runs: int, _total: int) -> None:
        if runs > done[-1] / 2:
            raise KeyboardInterrupt

    with pytest.raises(KeyboardInterrupt):
        study(threads=2, checkpoint=tmp_path / "runs", progress=interrupt)
    with Counting(2) as rest, Counting(2) as nothing:
        for pool in (rest, nothing):
            text = str(study(executor=pool, checkpoint=tmp_path / "runs"))
            assert re.sub(r", \d+ rows reused", "", text) == str(whole)
    assert nothing.runs == 0 and rest.runs < done[-1]


@pytest.mark.parametrize("name", ["sample", "sensitivity", "optimise", "front"])
def test_overload_of_the_answer_or_of_every_point_is_named(name: str) -> None:
    with pytest.warns(dl.DistlabWarning, match="no steady state"):
        STUDIES[name](jobs=100, arrival_rate=5000, threads=1)


def test_a_prediction_names_overload() -> None:
    fit = STUDIES["fit"](jobs=200, threads=1)
    assert "1 of the 2 rows" in str(fit.predict(arrival_rate=[50, 500]))
    assert "no steady state" in str(fit.predict(arrival_rate=500))
    assert "warns" not in str(fit.predict(arrival_rate=50))


def test_overload_on_the_way_to_the_answer_is_not_named() -> None:
    with warnings.catch_warnings():
        warnings.simplefilter("error")
        assert SEARCH(goals="utilisation < 0.5", arrival_rate=400, jobs=200, threads=1)


@pytest.mark.parametrize("study", [dl.sample, dl.sensitivity])
def test_a_setting_of_a_component_without_effect_is_refused(study: Callable[..., Any]) -> None:
    topology = "name=api, calls=db; name=db, model=consensus.raft(nodes=3, retry_timeout=0.1)"
    with pytest.raises(ValueError, match=r"db\.lease_margin has no effect"):
        study("services.graph", topology=topology, vary={"db.lease_margin": None}, points=16, jobs=20)


def test_only_the_settings_that_the_user_changes_in_a_preset_are_refused() -> None:
    call = {"points": 2, "reps": 1, "duration": 1, "threads": 1}
    with warnings.catch_warnings():
        warnings.simplefilter("error")
        dl.sample(dl.preset("kafka"), vary={"partitions": (1, 4)}, **call)
    with pytest.raises(ValueError, match="replica_fetchers has no effect"):
        dl.sample(dl.preset("kafka"), vary={"replica_fetchers": [1, 2]}, **call)


def test_solve_varies_what_a_preset_sets(capsys: pytest.CaptureFixture[str]) -> None:
    asked = {"column": "latency_mean", "target": "20ms", "duration": 1, "reps": 2}
    found = dl.solve(dl.preset("kafka"), vary="linger", between=("1ms", "90ms"), **asked)
    words = "--preset kafka duration=1 --vary linger=1ms:90ms --target latency_mean=20ms --reps 2"
    assert main(["solve", "messaging.partitioned_log", *words.split()]) == 0
    answer = [line for line in capsys.readouterr().out.splitlines() if not line.startswith("Warning: ")]
    assert answer == str(found).splitlines() and not found.warnings


def test_solve_keeps_the_shape_of_a_presets_distribution() -> None:
    preset = dl.preset("retry_storm", service="constant(1ms)", topology="name=api", faults=None, jobs=50)
    asked = {"between": ("1ms", "9ms"), "column": "latency_p99", "target": "5ms", "arrival_rate": 1}
    with pytest.warns(dl.DistlabWarning, match="do not limit service.mean from below"):  # a request may wait
        found = dl.solve(preset, vary="service", **asked)
    assert found.value == pytest.approx(0.005, rel=0.01)


class Echo(dl.Node):
    def on_echo(self, message: Any) -> None:
        self.reply(message, "echo_ok", echo=message["echo"])


class Twice(Echo):
    def on_start(self) -> None:
        self.started = True


def test_the_sweeps_of_a_cluster_share_their_workers_and_no_checkpoint_outlives_its_code(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    pools = []

    def started(*_: object, **__: object) -> SimpleNamespace:
        pools.append(SimpleNamespace(submit=run_task, shutdown=lambda kill_workers: None, _call_queue=None))
        return pools[-1]

    def run_task(_function: object, *call_and_task: Any) -> Future[Any]:
        return browser.AtOnce().submit(*call_and_task[1:] or [bool])

    def search(node: type[dl.Node]) -> Any:
        cluster = dl.Cluster([node], workload="echo", duration=0.1, heal_time=0.1)
        asked = {"cost": "latency_mean", "runs_max": 20, "checkpoint": tmp_path, "executor": "processes"}
        return dl.optimise(cluster, vary={"client_pace": (100, 200)}, **asked)

    monkeypatch.setattr("loky.ProcessPoolExecutor", started)
    assert search(Echo) and len(pools) == 1 < len(list(tmp_path.iterdir()))
    files = set(tmp_path.iterdir())
    search(Twice)
    assert set(tmp_path.iterdir()) > files  # another class is another experiment
    monkeypatch.setattr(Echo, "on_start", Twice.on_start, raising=False)
    with pytest.warns(dl.DistlabWarning, match="outdated row") as caught:
        search(Echo)
    assert sum("outdated row" in str(warning.message) for warning in caught) == 1


def test_nan_is_no_choice() -> None:
    with pytest.raises(ValueError, match=r"arrival_rate must be .*, not nan"):
        dl.sample(STATION, vary={"arrival_rate": [1, float("nan")]})

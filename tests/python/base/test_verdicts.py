"""Verdicts are 1 for yes in a column of their own. Codes compare as numbers and names, and are never averaged
or tested for truth without a warning."""

from __future__ import annotations

import json
import math
import pickle
import warnings
from collections.abc import Callable
from typing import Any

import numpy as np
import pytest

import distlab as dl
from distlab._base import codes
from distlab._base.structs import packed
from distlab._inputs.model import hosted
from distlab._live import catalogue
from distlab._studies.explore import views
from distlab.cli import main

pytestmark = pytest.mark.filterwarnings("error:.* is a code")
STORE = "replication.leaderless_quorum_kv"
RACY = {
    "w": 2, "coordinator": "client", "read_repair": "none", "keys": 1, "clients": 20, "client_pace": 500,
    "read_fraction": 0.9, "delay": "lognormal(median=1ms, p99=100ms)", "duration": 0.4, "warmup": 0,
    "heal_time": 0,
}  # fmt: skip
CALL = {"reps": 12, "threads": 1, "progress": False}


@pytest.fixture(scope="module")
def mixed() -> dl.Sweep:
    """Reads of one copy are linearizable in some runs only."""
    sweep = dl.sweep(STORE, r=[1, 2, 3], **RACY, **CALL)
    assert set(sweep.array["linearizable"][0]) == {0, 1}
    return sweep


def test_every_verdict_has_a_column_that_is_1_for_yes() -> None:
    for model in (*(model for model in dl.models() if model.built_in), hosted()):
        for column in model.columns:
            if column["choices"] and column["choices"][0] in codes.YES:
                assert model.metrics[column["instead"]]["type"] == "ratio", (model.name, column["name"])
        assert not model.column(model.main_column)["choices"]
        assert "linearizable" not in model.metrics or "is_linearizable" in model.metrics


def test_the_column_says_what_the_checker_says(mixed: dl.Sweep) -> None:
    histories = [mixed.replay(0, rep, keep="history").history for rep in range(mixed.reps)]
    passed = [dl.check_linearizable(history).valid for history in histories]
    assert mixed.array["is_linearizable"][0].tolist() == passed
    assert mixed["is_linearizable"][0] == pytest.approx(np.mean(passed))
    unchecked = dl.run(STORE, **RACY, check_history=False)
    assert math.isnan(unchecked.is_linearizable) and unchecked.linearizable == "unknown"
    with pytest.warns(dl.DistlabWarning, match="not checked or not decided"):
        assert unchecked.is_linearizable


def test_searches_and_campaigns() -> None:
    explorer, campaign = "lab.schedule_explorer", "lab.fault_campaign"
    assert dl.run(explorer).is_safe == 1 and math.isnan(dl.run(explorer, states_max=10).is_safe)
    runs = [dl.run(campaign, **given) for given in ({}, {"fault": "loss=0.5", "tolerance": 0})]
    assert [(run.verdict, run.is_confirmed) for run in runs] == [("holds", 1), ("refuted", 0)]


def test_clusters() -> None:
    from distlab.exercises import echo

    for node, valid in ((echo.Echo, 1), (echo.ReturnsTheRequest, 0)):
        cluster = dl.Cluster(nodes=[node] * 2, workload="echo", duration=0.5, heal_time=0.2)
        assert cluster.run().is_valid == valid
        sweep = cluster.sweep(reps=4, progress=False)
        assert sweep["is_valid"] == valid == 1 - sweep["violated"]
        assert np.ptp(sweep.ci("is_valid")) > 0.4 and np.ptp(sweep.ci("violated")) > 0.4


def test_a_code_compares_and_its_truth_test_warns() -> None:
    run = dl.run(STORE, r=3, **RACY)
    assert run.linearizable == 0 and run["linearizable"] == "yes" and run.metrics.broken == "none"
    assert run.linearizable != "no" and run.linearizable != 1 and {0: "found"}[run.linearizable]
    assert json.dumps(run.linearizable) == str(run.linearizable) == "0.0"
    for again in (run, pickle.loads(pickle.dumps(run))):
        with pytest.warns(dl.DistlabWarning, match="use is_linearizable, which is 1 for yes") as said:
            assert not again.linearizable
        assert said[0].filename == __file__
    with pytest.warns(dl.DistlabWarning, match="use violations"):
        assert not run.broken
    with pytest.warns(dl.DistlabWarning, match="linearizable is never 'No'; its names are 'yes', 'no'"):
        assert run.linearizable != "No"


def test_the_metrics_of_a_run_are_plain_floats_for_other_libraries() -> None:
    """YAML's safe_dump and marshal refuse a subclass of float."""
    metrics = dl.run(STORE, **RACY, check_history=False).metrics
    assert {type(value) for value in (*dict(metrics).values(), *metrics.values())} == {float}
    assert metrics.get("linearizable") == "unknown" and metrics.get("absent", 7) == 7


MEANS: dict[str, Callable[[Any, str], Any]] = {
    "item": lambda s, name: s[name],
    "ci": lambda s, name: s.ci(name),
    "stats": lambda s, name: s.stats(name),
    "plot": lambda s, name: s.plot(y=name),
    "convergence": lambda s, name: s.plot_convergence(name, point=0),
    "difference": lambda s, name: s.compare("r").difference(name),
    "ratio": lambda s, name: s.compare("r").ratio(name),
    "assert": lambda s, name: dl.whatif({"model": STORE, "parameters": RACY}, asserts=f"{name} < 1", reps=2),
}


@pytest.mark.parametrize("way", MEANS)
def test_a_mean_of_a_code_warns(way: str, mixed: dl.Sweep) -> None:
    with pytest.warns(dl.DistlabWarning, match="not a measurement; use is_linearizable"):
        MEANS[way](mixed, "linearizable")
    MEANS[way](mixed, "is_linearizable")


def test_solve_warns() -> None:
    with pytest.raises(dl.DistlabWarning, match="use is_linearizable"):
        dl.solve(STORE, vary="r", column="linearizable", target=0.1, between=(1, 3), **RACY)


def test_the_mean_of_a_code_keeps_its_value(mixed: dl.Sweep) -> None:
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")
        np.testing.assert_allclose(mixed["linearizable"], mixed.array["linearizable"].mean(axis=1))


def test_people_get_names_and_programs_the_means(mixed: dl.Sweep, capsys: pytest.CaptureFixture[str]) -> None:
    frame, means = mixed.frame(per="point"), pytest.approx(mixed.array["linearizable"].mean(axis=1))
    assert frame["linearizable"].tolist() == mixed.mean()["linearizable"].tolist() == means
    assert frame["is_linearizable"].tolist() == mixed["is_linearizable"].tolist()
    run, compared = mixed.replay(0), mixed.compare("r")
    assert all(result.summary() and result._repr_html_() for result in (mixed, run, compared))
    table = views.numbers_html(mixed.sel(r=1))
    assert "is_linearizable" in table and ">linearizable<" not in table and ">none<" in table
    words = [f"{name}={value}" for name, value in RACY.items()]
    with warnings.catch_warnings(action="always"):
        main(["sweep", STORE, "r=1,2,3", *words, "--reps=12", "--format=json", "--columns=linearizable"])
    out, err = capsys.readouterr()
    assert [point["linearizable"] for point in json.loads(out)["points"]] == means
    assert "use is_linearizable" in err
    shown = {column["name"]: column for column in catalogue.entry(mixed.model)["columns"]}
    assert shown["linearizable"]["repeated"] and shown["broken"]["names"][0] == "none"


def test_tables_have_the_verdict_and_programs_the_code_too(capsys: pytest.CaptureFixture[str]) -> None:
    main(["sweep", "lab.schedule_explorer", "--reps=2"])
    assert {"is_safe", "verdict"} & set(capsys.readouterr().out.split()) == {"is_safe"}
    main(["sweep", "lab.schedule_explorer", "--reps=2", "--format=json"])
    (point,) = json.loads(capsys.readouterr().out)["points"]
    assert (point["is_safe"], point["verdict"], point["verdict_name"]) == (1, 0, "yes")


def test_results_from_before_the_column_get_it(mixed: dl.Sweep) -> None:
    sweep, compared = object.__new__(dl.Sweep), object.__new__(dl.Comparison)
    sweep.__setstate__(mixed.__getstate__() | {"_metrics": packed(mixed.data.metrics, ["is_linearizable"])})
    assert sweep.remarks == []
    np.testing.assert_array_equal(sweep.array["is_linearizable"], mixed.array["is_linearizable"])
    state = mixed.compare("r").__getstate__()
    a, b, *points = (packed(x, ["is_linearizable"]) for x in (state["_a"], state["_b"], *state["_points"]))
    compared.__setstate__(state | {"_a": a, "_b": b, "_points": tuple(points)})
    for key, values in mixed.compare("r").difference("is_linearizable").items():
        np.testing.assert_allclose(compared.difference("is_linearizable")[key], values)

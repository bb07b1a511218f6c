"""A verdict is true only for yes. Codes compare as numbers and names, and are never averaged."""

from __future__ import annotations

import json
import math
import pickle
from collections.abc import Callable
from pathlib import Path
from typing import Any

import numpy as np
import pytest

import distlab as dl
from distlab._base import codes
from distlab._inputs.model import hosted
from distlab._live import catalogue
from distlab._outputs import failures
from distlab._studies.explore import views
from distlab.cli import main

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


def test_every_model_marks_its_verdicts() -> None:
    for model in (*(model for model in dl.models() if model.built_in), hosted()):
        for field in (*model.metrics, *(column for output in model.outputs for column in output.columns)):
            assert not (field.choices and field.choices[0] in codes.YES) or field.name == codes.CODE
        for name in {*codes.VERDICTS, *codes.VERDICTS.values()} & set(model.metrics.names):
            assert model.metrics[name].is_verdict, (model.name, name)
        assert not model.column(model.main_column)["choices"]
        assert "linearizable" not in model.metrics or "is_linearizable" in model.metrics


@pytest.mark.parametrize(
    ("settings", "word"),
    [
        ({"r": 3, "write_back": True}, "yes"),
        ({"r": 1, "w": 1, "delay": "exponential(10ms)", "read_fraction": 0.5}, "no"),
        ({"check_history": False}, "unknown"),
    ],
)
def test_only_yes_is_true(settings: dict[str, Any], word: str, tmp_path: Path) -> None:
    sweep = dl.sweep(STORE, **RACY | settings, **CALL | {"reps": 2})
    run = sweep.replay()
    run.save(tmp_path / "run.npz")
    runs = (run, pickle.loads(pickle.dumps(run)), dl.load(tmp_path / "run.npz"))
    for name in ("linearizable", "is_linearizable"):
        values = [one[name] for one in runs]
        assert all(value == word for value in values)
        values += [sweep[name], sweep.array[name].all(), sweep.dataset[name].all(), run.stats(name)["mean"]]
        frames = (sweep.frame(), sweep.frame("point"), sweep[[name]], run[[name]])
        values += [frame[name].all() for frame in frames]
        assert [bool(value) for value in values] == [word == "yes"] * len(values), name
    assert set(sweep.frame()["linearizable_name"]) == set(sweep[["linearizable"]]["linearizable"]) == {word}
    refuted = failures.Failure(sweep.column("is_linearizable"), good=True).amount(sweep)
    assert (refuted > 0) == (word == "no")


def test_a_failed_run_passes_nothing() -> None:
    sweep = dl.sweep("consensus.raft", duration=[2, 500], reps=2, errors="mask", budget={"steps": 100_000})
    assert sweep.data.good_runs.tolist() == [2, 0] and np.isnan(sweep.array["violations"][1]).all()
    for name in ("linearizable", "is_linearizable"):
        assert sweep.array[name].tolist() == [[1, 1], [0, 0]] and sweep[name].tolist() == [1, 0]


def test_an_unchecked_system_is_not_refuted() -> None:
    system = dl.table([{"name": "db", "model": "consensus.raft"}])
    run = dl.run("services.graph", topology=system, jobs=50, arrival_rate=20)
    assert not run.is_linearizable and run.is_linearizable == "unknown"
    assert "is_linearizable unknown" in " ".join(run.summary().split())
    assert "is_linearizable" not in str(run) and not failures.of_result(run)
    assert run["db.linearizable"] and run["db.linearizable"] == run.component("db").linearizable == "yes"
    assert dl.run("transactions.engine", check_history=False).serializable == 0


def test_the_verdicts_in_a_table() -> None:
    """Snapshot isolation allows write skew."""
    call = {"store": "snapshot_isolation", "keys": 2, "keep": "levels"}
    levels = dl.run("check.isolation", **call).tables["levels"]
    assert levels["verdict"].tolist() == (levels["verdict_code"] == 0).tolist()
    frame = dl.sweep("check.isolation", **call, reps=1).frame("levels").set_index("level")["verdict"]
    assert frame["read_committed"] and frame["serializable"] == "no" and not frame["serializable"]
    assert frame.any() and not frame.all()


@pytest.mark.parametrize(
    ("asserts", "word"), [("latency_p50 < 10s", "holds"), ("latency_p50 < 1ms", "fails"), ((), "holds")]
)
def test_a_whatif_is_true_if_its_asserts_hold(asserts: Any, word: str) -> None:
    base = {"model": "queueing.station", "parameters": {"arrival_rate": 50, "jobs": 2000}}
    study = dl.whatif(base, asserts=asserts, reps=4)
    for one in (study, pickle.loads(pickle.dumps(study))):
        truths = map(bool, (one, one.verdict, *one.verdicts, *(answer.verdict for answer in one.verdicts)))
        assert set(truths) == {bool(asserts) and word == "holds"} and one.verdict == word
    assert json.dumps(study.verdict) == f'"{word}"'


def test_a_search_is_true_if_it_has_proved_its_scope() -> None:
    searches = [
        dl.search_schedules("two_phase_commit"),
        dl.search_schedules("two_phase_commit", states_max=10),
        dl.search_schedules("raft", bug="vote_not_persisted", crashes=1, timeouts=2),
    ]
    assert [search.holds for search in searches] == [True, None, False]
    assert [(bool(search), bool(search.verdict)) for search in searches] == [(1, 1), (0, 0), (0, 0)]


def test_the_column_says_what_the_checker_says(mixed: dl.Sweep) -> None:
    histories = [mixed.replay(0, rep, keep="history").history for rep in range(mixed.reps)]
    passed = [dl.check_linearizable(history).valid for history in histories]
    assert mixed.array["is_linearizable"][0].tolist() == passed
    assert mixed["is_linearizable"][0] == pytest.approx(np.mean(passed))
    assert mixed.array["linearizable"][0].tolist() == passed and not mixed["linearizable"][0]


def test_searches_and_campaigns() -> None:
    explorer, campaign = "lab.schedule_explorer", "lab.fault_campaign"
    assert dl.run(explorer).is_safe == 1 and dl.run(explorer, states_max=10).is_safe == 0
    runs = [dl.run(campaign, **given) for given in ({}, {"fault": "loss=0.5", "tolerance": 0})]
    assert [(run.verdict, run.is_confirmed) for run in runs] == [("holds", 1), ("refuted", 0)]
    assert [bool(run.verdict) for run in runs] == [True, False]


def test_clusters() -> None:
    from distlab.exercises import echo

    for node, valid in ((echo.Echo, 1), (echo.ReturnsTheRequest, 0)):
        cluster = dl.Cluster(nodes=[node] * 2, workload="echo", duration=0.5, heal_time=0.2)
        run = cluster.run()
        assert run.is_valid == bool(run) == bool(run.verdict) == bool(run["valid"]) == valid
        sweep = cluster.sweep(reps=4, progress=False)
        assert sweep["is_valid"] == valid == 1 - sweep["violated"]
        assert np.ptp(sweep.ci("is_valid")) > 0.4 and np.ptp(sweep.ci("violated")) > 0.4


def test_a_code_compares_with_its_number_and_its_name() -> None:
    run = dl.run(STORE, r=3, **RACY)
    assert run.linearizable == 1 and run["linearizable"] == "yes" and run.metrics.broken == "none"
    assert run.linearizable != "no" and run.linearizable != 0 and {1: "found"}[run.linearizable]
    assert json.dumps(run.linearizable) == str(run.linearizable) == "1.0"
    assert not run.broken
    with pytest.raises(ValueError, match="expected one of 'yes', 'no', 'unknown', got 'No'"):
        assert run.linearizable != "No"


def test_the_metrics_of_a_run_are_plain_floats_for_other_libraries() -> None:
    """YAML's safe_dump and marshal refuse a subclass of float."""
    metrics = dl.run(STORE, **RACY, check_history=False).metrics
    assert {type(value) for value in (*dict(metrics).values(), *metrics.values())} == {float}
    assert metrics.get("linearizable") == "unknown" and metrics.get("absent", 7) == 7


MEANS: dict[str, Callable[[Any, str], Any]] = {
    "convergence": lambda s, name: s.plot_convergence(name, point=0),
    "difference": lambda s, name: s.compare("r").difference(name),
    "ratio": lambda s, name: s.compare("r").ratio(name),
    "assert": lambda s, name: dl.whatif({"model": STORE, "parameters": RACY}, asserts=f"{name} < 1", reps=2),
}


@pytest.mark.parametrize("way", MEANS)
def test_the_mean_of_a_code_is_refused(way: str, mixed: dl.Sweep) -> None:
    with pytest.raises(ValueError, match="no mean or difference; use is_linearizable"):
        MEANS[way](mixed, "linearizable")
    MEANS[way](mixed, "is_linearizable")


def test_solve_refuses_a_code() -> None:
    with pytest.raises(ValueError, match="use violations"):
        dl.solve(STORE, vary="r", column="broken", target=0.1, between=(1, 3), **RACY)


def test_runs_that_differ_have_no_common_code(mixed: dl.Sweep) -> None:
    common = [runs[0] if len(set(runs)) == 1 else math.nan for runs in mixed.array["verdict_code"].tolist()]
    assert math.isnan(common[0])
    np.testing.assert_array_equal(mixed["verdict_code"], common)
    np.testing.assert_array_equal(mixed.stats("verdict_code")["mean"], common)
    assert mixed.plot(y="linearizable") and mixed.plot(y="broken")


def test_people_get_names_and_programs_numbers(mixed: dl.Sweep, capsys: pytest.CaptureFixture[str]) -> None:
    frame, means = mixed.frame(per="point"), mixed.array["linearizable"].all(axis=1).tolist()
    assert frame["linearizable"].tolist() == mixed.mean()["linearizable"].tolist() == means
    assert frame["is_linearizable"].tolist() == mixed["is_linearizable"].tolist()
    run, compared = mixed.replay(0), mixed.compare("r")
    assert all(result.summary() and result._repr_html_() for result in (mixed, run, compared))
    table = views.numbers_html(mixed.sel(r=1))
    assert "is_linearizable" in table and ">linearizable<" not in table and ">none<" in table
    words = [f"{name}={value}" for name, value in RACY.items()]
    main(["sweep", STORE, "r=1,2,3", *words, "--reps=12", "--format=json", "--columns=linearizable"])
    out, err = capsys.readouterr()
    assert [point["linearizable"] for point in json.loads(out)["points"]] == means
    assert "linearizable" not in err
    shown = {column["name"]: column for column in catalogue.entry(mixed.model)["columns"]}
    assert shown["linearizable"]["repeated"] and shown["broken"]["names"][0] == "none"


def test_tables_have_the_verdict_and_programs_the_code_too(capsys: pytest.CaptureFixture[str]) -> None:
    main(["sweep", "lab.schedule_explorer", "--reps=2"])
    assert {"is_safe", "verdict"} & set(capsys.readouterr().out.split()) == {"is_safe"}
    main(["sweep", "lab.schedule_explorer", "--reps=2", "--format=json"])
    (point,) = json.loads(capsys.readouterr().out)["points"]
    assert (point["is_safe"], point["verdict"], point["verdict_name"]) == (1, 1, "yes")


def test_a_cluster_with_nothing_to_check_is_not_valid() -> None:
    class Idle(dl.Node):
        pass

    cluster = dl.Cluster([Idle], duration=0.1)
    run = cluster.run()
    assert run.valid is None and not run and run.verdict == "nothing was checked"
    sweep = cluster.sweep(reps=2)
    assert sweep["is_valid"] == 0 and sweep["violated"] == 0
    assert cluster.replace(invariants=[lambda nodes: True]).run().valid is True

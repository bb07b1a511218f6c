"""A closed form outside its assumptions is NaN, and the user can read why."""

from __future__ import annotations

import json
import math
import pickle
import random
import re
from collections.abc import Iterator
from typing import Any

import numpy as np
import pytest

import distlab as dl
from distlab import _core, cli
from distlab._inputs.call import resolve

MODELS = [model for model in dl.models() if model.name != "lab.probe" and model.theory_columns]
STEPS = 60  # changes of one parameter, for each model
CHANGES_MAX = 5
POISSON = "The closed form assumes steady Poisson arrivals and exponential service."


def usual_value(field: dict[str, Any], rng: random.Random) -> Any:
    if field["type"] == "choice":
        return rng.choice(field["choices"])
    if field["type"] == "bool":
        return not field["default"]
    if field["type"] == "table":
        return "kind=crash, target=random, rate=0.2, duration=1s"
    low, high = field["low"], field["high"]
    share = rng.choice([0, rng.random() ** 2])
    value = low * (high / low) ** share if low > 0 else low + (high - low) * share
    if field["type"] == "distribution":
        return rng.choice([value, f"exponential({value})", f"uniform(0, {2 * value})"])
    return round(value) if field["type"] == "int" else value


def reasons_along_a_walk(model: dl.Model, seed: int, steps: int) -> Iterator[tuple[Any, dict[str, str]]]:
    """Settings that the model accepts, each with the reasons of its missing closed forms."""
    rng, setting = random.Random(f"{seed} {model.name}"), {}
    fields = [
        f for f in model.fields
        if f["type"] in ("choice", "bool") or f["name"] == "faults"
        or (f["type"] in ("int", "double", "distribution") and math.isfinite(f["high"] - f["low"]))
    ]  # fmt: skip
    weights = [3 if f["type"] in ("choice", "bool", "distribution") else 1 for f in fields]
    for step in range(steps):
        (field,) = rng.choices(fields, weights)
        setting = setting if len(setting) < CHANGES_MAX else {}
        tried = setting | {field["name"]: usual_value(field, rng)} if step else {}
        try:
            plan = resolve(model, tried)
            (found,) = _core.theory_reasons(model.name, plan.rows.reshape(1), plan.pool)
        except ValueError:
            continue
        setting = tried
        yield setting, found


@pytest.mark.parametrize("model", MODELS, ids=lambda model: model.name)
def test_every_missing_closed_form_has_a_reason_in_the_words_of_the_model(model: dl.Model) -> None:
    choices = {f["name"]: f["choices"] for f in model.fields if f["type"] == "choice"}
    known = {*model.fields.names, *(row["name"] for row in [*model.metrics, *model.columns])}
    known.update(*(f["choices"] or () for f in model.fields))
    walked = list(reasons_along_a_walk(model, 1, STEPS))
    assert len(walked) > STEPS // 4
    for setting, found in walked:
        for column, reason in found.items():
            assert reason, f"{column} is NaN without a reason: {setting}"
            assert set(re.findall(r"\b[a-z0-9]+_\w+", reason)) <= known, reason
            for name, value in re.findall(r"(\w+) = (\w+)", reason):
                assert name in model.fields and value in choices.get(name, [value]), reason


def test_a_run_says_why() -> None:
    run = dl.run("services.graph", service="5ms", timeout=None, jobs=100)
    assert run.theory == {} and run.why_no_theory("latency") == POISSON
    said = "of latency_mean, latency_p50, latency_p99 and success_ratio assumes steady Poisson arrivals"
    assert said in repr(run.theory) and said in run.summary() and said in run._repr_html_()
    with pytest.raises(KeyError, match="Poisson"):
        run.theory["latency_mean"]
    assert run.why_no_theory("latency_p90") == "The model has no closed form for this column."
    assert type(pickle.loads(pickle.dumps(run.theory))) is dict


def test_each_column_has_its_own_reason() -> None:
    run = dl.run("queueing.station", service="lognormal(5ms, 1)", arrival_rate=50, jobs=100)
    assert "latency_mean" in run.theory and run.why_no_theory("latency_mean") == ""
    assert "exponential service" in run.why_no_theory("latency_p99")


def test_a_sweep_says_why_at_each_point() -> None:
    plain = {"timeout": None, "max_attempts": 1, "jobs": 100}
    sweep = dl.sweep("services.graph", service=["exponential(5ms)", "5ms"], reps=2, **plain)
    assert np.isnan(sweep.theory("latency_mean")).tolist() == [False, True]
    assert sweep.why_no_theory("latency_mean").tolist() == ["", POISSON]
    assert POISSON in sweep.summary()


def test_a_plot_explains_the_gap_in_its_dashed_line() -> None:
    sweep = dl.sweep("queueing.station", patience=[None, "exponential(1s)"], jobs=100, reps=2)
    note = sweep.plot(y="latency_mean").figure.get_supxlabel()
    assert "the closed form assumes that no job gives up" in " ".join(note.split())


def test_the_command_line_says_why(capsys: pytest.CaptureFixture[str]) -> None:
    command = ["run", "services.graph", "service=5ms", "timeout=None", "jobs=100"]
    assert cli.main(command) == 0 and "assumes steady Poisson arrivals" in capsys.readouterr().out
    assert cli.main([*command, "--format", "json"]) == 0
    assert json.loads(capsys.readouterr().out)["why_no_theory"]["latency_mean"] == POISSON


@pytest.mark.parametrize(
    ("model", "column", "setting"),
    [
        ("check.session", "bounded_staleness", {"read_fraction": 0}),
        ("clocks.physical", "sync_error_mean", {"sync": "ptp", "samples": 2}),
        ("consensus.coordination_service", "attempts", {"system": "etcd", "recipe": "cas"}),
        ("consensus.coordination_service", "update_lag_mean", {"recipe": "config", "read": "sync"}),
        ("links.reliable_channel", "transmissions", {"protocol": "stop_and_wait", "duplicate": 0.2}),
    ],
)
def test_settings_that_leave_the_assumptions(model: str, column: str, setting: dict[str, Any]) -> None:
    run = dl.run(model, **setting)
    assert column not in run.theory and "assumes" in run.why_no_theory(column)


def test_partial_replication_has_no_closed_form_for_the_order_of_copies():
    run = dl.run("replication.causal_store", partial_factor=0.5, dependency="explicit", duration=5)
    assert "partial_factor = 1" in run.why_no_theory("held_back")

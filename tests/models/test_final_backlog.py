"""A run that ends with much of its work unfinished says so, and names the parameter that lets it finish."""

from __future__ import annotations

import warnings
from typing import Any, NamedTuple

import pytest

import distlab as dl


class Case(NamedTuple):
    """Settings whose work outlasts the run, the parameter to raise, and a value that is high enough."""

    settings: dict[str, Any]
    parameter: str
    enough: str
    time: str  # a histogram that lacks the unfinished work


CASES = {
    "replication.multi_leader_store": Case({"delay": "40s", "write_rate": 5}, "heal_time", "300s", "lag"),
    "replication.causal_store": Case(
        {"delay": "exponential(20s)", "arrival_rate": 5}, "heal_time", "600s", "visibility"
    ),
    "consensus.lease_lock": Case({"hold": "100s", "duration": "300s"}, "duration", "3h", "wait"),
}

# These models finish their work after the last arrival, however long that takes.
DRAINING = {
    "queueing.station": {"service": "100s", "servers": 200, "arrival_rate": 1},
    "services.load_balancer": {"service": "100s", "arrival_rate": 1},
    "queueing.flow_control_pipeline": {"service": "100s", "arrival_rate": 1},
}


def run_quietly(model: str, **settings: Any) -> dl.Run:
    with warnings.catch_warnings():
        warnings.simplefilter("ignore", dl.DistlabWarning)
        return dl.run(model, **settings)


def list_backlog_warnings(run: dl.Run) -> list[Any]:
    return [warning for warning in run.warnings if "to wait for them" in warning.sentence]


@pytest.mark.parametrize("model", CASES)
def test_unfinished_work_gets_a_warning_whose_advice_helps(model: str) -> None:
    case = CASES[model]
    short = run_quietly(model, **case.settings)
    (warning,) = list_backlog_warnings(short)
    assert warning.subject == case.parameter and warning.sentence.endswith(f"raise {case.parameter}")
    assert case.time in warning.sentence
    long = run_quietly(model, **case.settings | {case.parameter: case.enough})
    assert not list_backlog_warnings(long)
    assert long[f"{case.time}_mean"] > short[f"{case.time}_mean"]


@pytest.mark.parametrize("model", CASES)
def test_the_defaults_get_no_warning(model: str) -> None:
    assert not dl.run(model).data.warnings


@pytest.mark.parametrize("model", DRAINING)
def test_a_model_without_a_limit_finishes_work_that_outlasts_the_run(model: str) -> None:
    run = run_quietly(model, duration="20s", **DRAINING[model])
    assert run["latency_mean"] >= 100

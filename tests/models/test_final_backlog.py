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


BATCH = {"consumers": 8, "initial_messages": 8, "arrival_rate": 0, "service": "10min", "prefetch": 4}
SLOW_CONSUMER = {"partitions": 3, "consumers": 1, "service": "65s", "poll_records": 1, "arrival_rate": 0.02}
SLOW_STEPS = {"step_time": "exponential(5h)", "timeout": None, "duration": 1.5}
CASES = {
    "messaging.queue": Case(BATCH | {"visibility_timeout": None}, "heal_time", "1h", "latency"),
    "messaging.partitioned_log": Case(SLOW_CONSUMER | {"duration": "2h"}, "heal_time", "2h", "end_to_end"),
    "messaging.outbox_relay": Case(
        {"events": 20, "sink_time": "60s", "drain_limit": "100s"}, "drain_limit", "1h", "sink_latency"
    ),
    "transactions.saga": Case(SLOW_STEPS, "drain_limit", "100d", "latency"),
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


@pytest.mark.parametrize("model", [name for name in CASES if name.startswith(("messaging", "transactions"))])
def test_the_count_is_what_the_histogram_lacks(model: str) -> None:
    case = CASES[model]
    run = run_quietly(model, **case.settings)
    unfinished, _, total = list_backlog_warnings(run)[0].sentence.split()[:3]
    assert int(total) - int(unfinished) == run.histogram(case.time)[1].sum()


@pytest.mark.parametrize("model", CASES)
def test_the_defaults_get_no_warning(model: str) -> None:
    assert not dl.run(model).data.warnings


@pytest.mark.parametrize("model", DRAINING)
def test_a_model_without_a_limit_finishes_work_that_outlasts_the_run(model: str) -> None:
    run = run_quietly(model, duration="20s", **DRAINING[model])
    assert run["latency_mean"] >= 100


def test_a_sweep_marks_only_the_points_with_a_backlog() -> None:
    with pytest.warns(dl.DistlabWarning, match="6 of 8 messages were unfinished"):
        sweep = dl.sweep("messaging.queue", **BATCH | {"prefetch": [1, 4]}, visibility_timeout=None, reps=2)
    assert [warning.points for warning in sweep.data.warnings] == [(1,)]
    assert "75 % of the messages have not taken effect" in str(sweep)


def test_a_warning_of_overload_is_enough() -> None:
    run = run_quietly("messaging.queue", service="100s", duration="10s")
    assert run["never"] > 0.5 and [warning.code for warning in run.data.warnings] == ["overload"]


def test_a_warning_about_the_same_parameter_is_enough() -> None:
    run = run_quietly("messaging.queue", **BATCH | {"consumers": 1, "visibility_timeout": None})
    assert run["never"] > 0.5 and [warning.subject for warning in run.data.warnings] == ["heal_time"]

"""A run finishes the work that outlasts its arrivals."""

import warnings
from typing import Any

import pytest

import distlab as dl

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


@pytest.mark.parametrize("model", DRAINING)
def test_a_model_without_a_limit_finishes_work_that_outlasts_the_run(model: str) -> None:
    run = run_quietly(model, duration="20s", **DRAINING[model])
    assert run["latency_mean"] >= 100

"""`dl.rare` where the cause is rare too. tests/intervals/rare_causes.py compares it with known answers."""

from __future__ import annotations

import math
import shlex
from typing import Any

import numpy as np
import pytest

import distlab as dl
from distlab._engine.replay import run_recipe

QUICK: dict[str, Any] = {"precision": 0.9, "reaches": 12}
SLOW_CLASS = "share=1, service=exponential(10ms); share=1e-7, service=exponential(1s)"
STALL = "mixture(0.9999999: exponential(10ms), 1e-7: exponential(1s))"
CAUSES: dict[str, tuple[str, dict[str, Any]]] = {
    "a job of class 1": ("queueing.station", {"arrival_rate": 10, "classes": SLOW_CLASS}),
    "the loss of a message of db": (
        "services.graph",
        {
            "topology": "name=api, workers=1, calls=db, timeout=none; name=db, loss=1e-7, timeout=2s",
            "max_attempts": 3,
            "service": "exponential(5ms)",
            "queue": None,
            "arrival_rate": 10,
            "level": "api.queue_length",
        },
    ),
    "a request of class report": (
    "queueing.network",
    {
        "classes": "name=web, load=open, arrival_rate=10; name=report, load=open, arrival_rate=1e-6",
        "stations": "name=db, service=exponential(10ms)",
        "demands": "job_class=report, station=db, service_time=exponential(1s)",
        "discipline": "fifo",
    },
),
}


@pytest.mark.parametrize("cause", CAUSES)
def test_the_cause_is_named_and_the_example_replays_it(cause: str) -> None:
    model, settings = CAUSES[cause]
    result = dl.rare(model, **QUICK, **settings)
    assert f"begins with {cause}." in " ".join(str(result).split())
    assert result.stages["level"][0] > 0 and result.stages["level"][-1] == 12
    example = result.example
    assert example.skipped == 0
    assert run_recipe(shlex.split(example.recipe)[2:]).fingerprint == example.fingerprint
    if model == "services.graph":
        assert example["latency_max"] >= 2  # the timeout of the lost message
        return
    jobs = example.table("jobs")
    now = result.example_time + 1e-9
    assert np.sum((jobs["arrival"] <= now) & (jobs["departure"] > now)) == 12
    assert jobs["size"].max() > 0.2  # twenty times the mean of the ordinary jobs


def test_threads_do_not_change_the_strata() -> None:
    model, settings = CAUSES["a job of class 1"]
    alone, shared = (dl.rare(model, **QUICK, **settings, threads=threads) for threads in (1, 3))
    assert alone.array == shared.array and alone.runs == shared.runs


def test_a_cause_that_cannot_be_forced_leaves_no_number() -> None:
    with pytest.warns(dl.DistlabWarning, match="no estimate .* rarest part of a mixture"):
        result = dl.rare("queueing.station", **QUICK, arrival_rate=10, service=STALL, runs_max=20_000)
    for estimate in (result.mean_time, result.probability, result.within("1h")):
        assert all(math.isnan(number) for number in estimate)
    assert math.isnan(result.array["mean_time"]) and len(result.stages) == 0
    assert "unknown" in str(result) and "unknown" in repr(result)


def test_a_chance_far_below_the_estimate_changes_nothing() -> None:
    result = dl.rare("queueing.station", precision=0.9, reaches=4, arrival_rate=10, service=STALL)
    value, low, _ = result.probability
    assert abs(math.log(value * 1111)) < 2 * math.log(value / low)  # the gambler's ruin: 9 / (10**4 - 1)

"""A metric that its descriptor calls exact is the same in all runs, with random settings and fault plans.

A false claim would turn a few runs without a failure into a proof. The environment variable VARYING_SETTINGS
sets the number of settings of each model, for a deeper walk.
"""

import os
import sys
import warnings
from pathlib import Path

import numpy as np
import pytest

import distlab as dl
from distlab._outputs import merged

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "properties"))

import walk

SETTINGS = int(os.environ.get("VARYING_SETTINGS", "8"))
STEPS_MAX = 10**6  # of a run; a setting that needs more is left out
CANNOT_VARY = 2  # of dlab_variation in <distlab/estimator.h>
SHORT = {"jobs": 2000, "request_count": 5000, "futures": 20}  # for models whose default is more
PERFECT_CLOCKS = {"scheme": "wall", "skew": 0, "drift": 0}
SYNCHRONOUS = {"followers": 1, "ack": "any", "failover": "manual", "faults": "kind=crash, node=0, at=5"}


def runs_of(model, setting):
    """Three runs; None if the model refuses the setting, or if it takes long."""
    short = {name: n for name, n in SHORT.items() if name in model.fields and model.field(name).default > n}
    how = {"reps": 3, "seed": 1, "threads": 1, "progress": False, "budget": {"steps": STEPS_MAX}}
    try:
        with warnings.catch_warnings(action="ignore", category=dl.DistlabWarning):
            return dl.sweep(model, **setting | short, **how)
    except (ValueError, dl.BudgetError, dl.UnknownNameError):
        return None


def exact_columns(sweep):
    names = sweep.model.columns.names
    found = merged._variations(sweep, 0, len(names))[0]
    return [name for name, variation in zip(names, found, strict=True) if variation == CANNOT_VARY]


def differing(sweep, names):
    """The columns that differ between runs. A run in which a column is not defined says nothing about it."""
    values = {name: sweep.array[name].astype(float).ravel() for name in names}
    known = {name: each[~np.isnan(each)] for name, each in values.items()}
    return [name for name, each in known.items() if not np.allclose(each, each[:1], rtol=1e-9, atol=1e-12)]


@pytest.mark.parametrize("name", [m.name for m in dl.models() if not m.exact and m.name != "lab.probe"])
@pytest.mark.exact_rows  # a random setting can hold values that have no effect
def test_what_cannot_vary_is_the_same_in_all_runs(name):
    model = dl.models()[name]
    drawn = [setting for how, setting in walk.cases(model, 1, SETTINGS, always=False) if how is walk.examine]
    planted = [{"bug": bug} for bug in model.field("bug").choices[1:]] if "bug" in model.fields else []
    wrong = {}
    for setting in ({}, *drawn[: 2 * SETTINGS], *planted):
        if (sweep := runs_of(model, setting)) is not None:
            for column in differing(sweep, exact_columns(sweep)):
                wrong.setdefault(column, setting)
    assert not wrong, "\n".join(f"{column} varies with {setting}" for column, setting in wrong.items())


def test_a_column_that_varies_is_found():
    sweep = runs_of(dl.models()["queueing.station"], {"capacity": 3})
    assert differing(sweep, ["loss", "abandonment", "latency_p99"]) == ["loss", "latency_p99"]


@pytest.mark.parametrize(
    ("name", "column", "safe", "risky"),
    [
        ("queueing.station", "loss", {}, {"capacity": 1000}),
        ("services.graph", "success_ratio", {}, {"timeout": "1s"}),
        ("services.graph", "attempts_per_request", {"timeout": "1s"}, {"timeout": "1s", "max_attempts": 3}),
        ("batch.dag", "success_ratio", {}, {"error_probability": 1e-3, "max_attempts": 4}),
        ("clocks.logical", "reversed", PERFECT_CLOCKS, PERFECT_CLOCKS | {"drift": 1}),
        ("replication.leader_follower_store", "lost", SYNCHRONOUS, SYNCHRONOUS | {"ack_timeout": 100}),
    ],
)
def test_a_failure_that_no_run_has_had_is_excluded_only_if_it_cannot_happen(name, column, safe, risky):
    exact, bound = (runs_of(dl.models()[name], setting).stats(column) for setting in (safe, risky))
    assert exact["low"] == exact["mean"] == exact["high"] == bound["mean"]
    assert bound["se"] == 0 and bound["low"] < bound["high"]


def test_a_fluid_model_is_exact_unless_its_faults_are_drawn():
    scaler = dl.models()["services.autoscaler"]
    fixed = runs_of(scaler, {"faults": "kind=crash, node=0, at=100, lasts=30"})
    drawn = runs_of(scaler, {"faults": "kind=crash, node=0, rate=1e-9, lasts=30"})
    assert "goodput" in exact_columns(fixed) and not differing(fixed, exact_columns(fixed))
    assert not differing(drawn, ["goodput"]) and drawn.stats("goodput")["low"] < drawn.mean("goodput")


def test_the_components_of_a_graph_need_not_settle_under_a_changing_load():
    topology = "name=cache, model=(caching.tier(workers=1, recompute=2ms, ttl=1ms))"
    load = {"arrival_rate": 100, "profile": "ramp", "peak_factor": 3, "period": 10, "jobs": 2000}
    with warnings.catch_warnings(action="error"):
        assert not dl.sweep(
            "services.graph", topology=topology, **load, seed=1, progress=False
        ).data.unsettled


def test_the_help_says_which_metrics_are_not_averaged():
    text = " ".join(dl.models()["services.load_balancer"].__doc__.split())
    assert "draining ones. A sweep gives the largest value" in text
    assert "may be picked. A sweep gives the smallest value" in text


def test_a_stream_of_tasks_warns_of_overload_but_not_of_short_tasks_that_end_first():
    with warnings.catch_warnings(action="ignore"):
        light, heavy = (dl.sweep("batch.dag", arrival_rate=rate, seed=1).data.unsettled for rate in (30, 90))
    assert not light and [(found.name, found.direction) for found in heavy] == [("wait", 1)]

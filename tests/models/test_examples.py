"""The example of every model shows an effect with finite intervals. Neither it nor the defaults warn."""

import warnings
from types import SimpleNamespace

import numpy as np
import pytest

import distlab as dl
from distlab import _core
from distlab._inputs.call import resolve

NAMES = [name for name in dl.models().names if name != "lab.probe"]


@pytest.mark.parametrize("name", NAMES)
def test_the_example_is_no_flat_line(name):
    model = dl.models()[name]
    x, y, _ = model.headline
    call, _, picture = model.example.rpartition(".plot(")
    assert x is not None and picture == f'y="{y}")'
    with warnings.catch_warnings(action="error"):
        sweep = eval(call, {"dl": dl})
    lines = np.moveaxis(sweep.mean(y), sweep.dims.index(x), -1).reshape(-1, len(sweep.coords[x]))
    moving = [line[np.isfinite(line)] for line in lines]
    assert any(len(line) > 2 and np.ptp(line) > 0.09 * np.abs(line).max() for line in moving), lines
    assert not sweep.data.unsettled
    if sweep.reps > 1:  # a single run is the default only where the result is computed
        found = sweep.stats(y)
        drawn = np.isfinite(found["mean"])
        assert np.isfinite(found["low"][drawn]).all() and np.isfinite(found["high"][drawn]).all(), found


@pytest.mark.parametrize("name", NAMES)
def test_the_defaults_have_settled(name):
    with warnings.catch_warnings(action="error"):
        assert not dl.sweep(name, seed=1, progress=False).data.unsettled


def test_the_database_says_that_its_default_run_is_too_short_for_retries():
    """Its 1000 transactions take less time than the retries of one can."""
    how = {"max_attempts": 10, "check_history": False, "seed": 1, "progress": False}
    with pytest.warns(dl.DistlabWarning, match="latency has not settled.*raise transaction_count"):
        short = dl.sweep("transactions.engine", **how)
    with warnings.catch_warnings(action="error"):
        long = dl.sweep("transactions.engine", transaction_count=30000, reps=4, **how)
    assert short.stats("latency_mean")["low"] > 1.3 * long.stats("latency_mean")["high"]


def plan_of_sweep(name, /, **arguments):
    return resolve(name, {key: value for key, value in arguments.items() if key not in ("reps", "seed")})


@pytest.mark.parametrize("name", NAMES)
def test_the_example_and_the_scopes_of_bugs_name_all_their_mechanisms(name):
    """They run as they are written: none of their settings is refused or switches anything on."""
    model = dl.models()[name]
    plans = [eval(model.example.rpartition(".plot(")[0], {"dl": SimpleNamespace(sweep=plan_of_sweep)})]
    for bug in _core.describe(name)["bugs"][1:]:
        scope = dict(word.split("=", 1) for word in bug["scope"].split())
        plans.append(plan_of_sweep(name, bug=bug["name"], **scope))
    assert [(plan.switched, plan.idle) for plan in plans if plan.switched or plan.idle] == []

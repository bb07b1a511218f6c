"""No model has a time of its own: if all times are longer by a factor, so are the times that it reports."""

from __future__ import annotations

import math
import re
from typing import Any

import numpy as np
import pytest

import distlab as dl

FACTOR = 4
TIME = re.compile(r"([\d.]+)(ns|us|ms|s|min|h|d)\b")
POWERS = {"s": 1, "1/s": -1, "byte/s": -1}
REPS = 8
LIMIT = 6  # standard errors; there are hundreds of columns, and few repetitions

# Columns that refer to a day or a year, to a price per hour, or to the date.
ABSOLUTE = re.compile(r"_per_(day|year|million)$|^downtime_|^time_left$")
OWN_TIMES = {
    "replication.multi_region": "a table of round trips between real regions",
    "queueing.capacity_plan": "growth per month",
    "lab.incident_drill": "the times of its playbooks",
    "lab.testbed": "the timers of its design",
}
# The buckets of a classic histogram do not scale, and suit the latencies of a fleet with a slow server.
SETTINGS = {"observability.metric_store": {"slow_servers": 1}}


def slowed(model: dl.Model) -> dict[str, Any]:
    """The defaults with every time multiplied, and every rate divided."""
    setting = {}
    for field in model.fields:
        default, power = field["default"], POWERS.get(field["unit"])
        if power is not None and default is not None and field["type"] == "distribution":
            setting[field["name"]] = TIME.sub(
                lambda time: f"{float(time[1]) * FACTOR}{time[2]}", str(default)
            )
        elif power is not None and default is not None:
            setting[field["name"]] = min(default * FACTOR**power, field["max"])
    return setting


def differing(model: dl.Model, reps: int) -> dict[str, str]:
    usual, slow = (
        dl.sweep(
            model, reps=reps, seed=1, threads=1, progress=False, **SETTINGS.get(model.name, {}) | setting
        )
        for setting in ({}, slowed(model))
    )
    found = {}
    for column in (c for c in model.columns if not c["choices"]):
        name, scale = column["name"], FACTOR ** POWERS.get(column.get("unit"), 0)
        own = column["kind"] in ("maximum", "minimum")  # `se` is that of the mean of the runs' extremes
        a, b = usual.stats(name, per_run=own), slow.stats(name, per_run=own)
        expected, value = float(a["mean"]) * scale, float(b["mean"])
        se = np.nan_to_num(math.hypot(a["se"] * scale, b["se"])) if reps > 1 else 0
        rounding = 0.01 if column["part"] in ("quantile", "max") else 1e-3  # buckets; whole nanoseconds
        if value != pytest.approx(
            expected, abs=LIMIT * se + rounding * abs(np.nan_to_num(expected)) + 1e-9, nan_ok=True
        ):
            found[name] = f"{value:.4g}, not {expected:.4g}"
    return {name: text for name, text in found.items() if not ABSOLUTE.search(name)}


@pytest.mark.exact_rows  # the times of mechanisms that are off are scaled too
@pytest.mark.parametrize(
    "model", [m for m in dl.models() if m.name not in {*OWN_TIMES, "lab.probe"}], ids=lambda m: m.name
)
@pytest.mark.may_warn("setting: heal_time")
def test_times_scale(model: dl.Model) -> None:
    """The same random numbers mostly give the same run. Where rounding reorders events, means must agree."""
    if differing(model, 1):
        assert differing(model, 1 if model.exact else REPS) == {}

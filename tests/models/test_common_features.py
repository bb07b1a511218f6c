"""Every simulated model takes a fault plan, has a series and has a table of what happened.

If one of them makes no sense for a model, the table [without] of its conditions.toml says why.
"""

import sys
import warnings
from pathlib import Path

import numpy as np
import pytest

import distlab as dl

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "properties"))

from conditions import hints_of

ALL = [name for name in dl.models().names if name != "lab.probe"]
SIMULATED = [name for name in ALL if not dl.models()[name].exact and not name.startswith(("check.", "lab."))]

# The quick settings also shorten mechanisms that are off by default.
pytestmark = pytest.mark.exact_rows


def run(name, **more):
    """A short run. The table [simulated] has what a model needs to simulate anything at all."""
    hints = hints_of(name)
    with warnings.catch_warnings(action="ignore"):
        return dl.run(name, **hints.get("quick", {}) | hints.get("simulated", {}) | more)


def has(name, feature, present):
    reason = hints_of(name).get("without", {}).get(feature)
    assert bool(reason) != present, f"{name} needs {feature}, or else a reason in [without]"
    return present


@pytest.mark.parametrize("name", SIMULATED)
def test_the_series_and_the_events_show_the_run_and_do_not_change_it(name):
    kept = [role for role in ("series", "events") if has(name, role, role in dl.models()[name]._roles)]
    watched = run(name, keep=kept)
    assert watched.array.tobytes() == run(name).array.tobytes()
    for role in kept:
        assert len(watched.table(role)) > 1, role
    if "series" in kept:
        assert (np.diff(watched.series["series"]["time"]) >= 0).all()


@pytest.mark.parametrize("name", SIMULATED)
def test_a_fault_plan_changes_the_run(name):
    if has(name, "faults", "faults" in dl.models()[name].fields):
        usual = ["kind=crash, target=each, rate=2, duration=0.5s"]
        plans = hints_of(name).get("values", {}).get("faults", usual)
        assert run(name, faults=plans[0]).array.tobytes() != run(name).array.tobytes()


@pytest.mark.parametrize("name", ALL)
def test_six_parameters_matter_most(name):
    model = dl.models()[name]
    assert len(set(model.essentials)) == 6 and set(model.essentials) <= set(model.fields.names)

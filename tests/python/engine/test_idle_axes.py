"""The warning about an axis that changed nothing."""

import warnings

import numpy as np
import pytest

import distlab as dl
from distlab._diagnostics import flat_axes

STATION = "queueing.station"
COPY = dl.axis("copy", [1, 2, 3], lambda _: {"jobs": 200})
pytestmark = pytest.mark.filterwarnings("error")


def idle(*axes, model=STATION, **call):
    with warnings.catch_warnings(record=True, action="always") as said:
        dl.sweep(model, *axes, **{"reps": 2} | call)
    return [str(w.message).split()[3] for w in said if "changed nothing" in str(w.message)]


@pytest.mark.parametrize("keep", [None, "series", "jobs", True])
@pytest.mark.parametrize("chunk", [1, 3000, flat_axes.BYTES_AT_ONCE])
def test_only_the_idle_axis_is_named(keep, chunk, monkeypatch):
    monkeypatch.setattr(flat_axes, "BYTES_AT_ONCE", chunk * (10 if keep else 1))
    before = dl.axis("before", [30, 50], lambda rate: {"arrival_rate": rate})
    assert idle(before, COPY, servers=[1, 2], keep=keep) == ["copy"]


def test_an_axis_that_changes_only_a_kept_table_is_not_idle():
    call = {"model": "services.graph", "interval": [0.5, 1], "jobs": 300}
    with warnings.catch_warnings(action="ignore"):
        s = dl.sweep("services.graph", interval=[0.5, 1], jobs=300, reps=2, keep="series")
    assert s.array[0].tobytes() == s.array[1].tobytes() and idle(**call, keep="series") == []


def test_a_difference_in_one_row_of_a_table_is_seen():
    with warnings.catch_warnings(action="ignore"):
        s = dl.sweep(STATION, COPY, servers=[1, 2], reps=2, keep="jobs")
    table = s.tables["jobs"].copy()
    assert flat_axes._is_table_constant(table, s, 0) and not flat_axes._is_table_constant(table[:-1], s, 0)
    table[table.dtype.names[-1]][-1] += 1
    assert not flat_axes._is_table_constant(table, s, 0)


def test_a_difference_outside_the_sample_is_seen():
    rates = dl.axis("rate", range(100), lambda k: {"arrival_rate": 60 if k == 1 else 50})
    assert idle(rates, model="queueing.analytic", reps=1) == []


def test_independent_points_are_not_compared():
    assert idle(COPY, crn=False) == []


def test_an_axis_that_matters_costs_a_few_rows(monkeypatch):
    monkeypatch.setattr(flat_axes, "_is_constant_along_axis", lambda *_: pytest.fail("compared all rows"))
    assert idle(model="queueing.analytic", arrival_rate=np.linspace(1, 90, 5000), reps=1) == []


def test_solve_does_not_warn_of_its_own_sweeps():
    """In the last rounds the values are so close that a count is the same at all of them."""
    call = {"arrival_rate": 50, "jobs": 200, "reps": 2}
    found = dl.solve(STATION, vary="deadline", between=(0.001, 1), column="goodput", target=40, **call)
    assert 0.01 < found.value < 0.1


def test_a_series_with_a_single_time():
    s = dl.sweep("services.graph", jobs=100, reps=2, keep="series")
    times = s.series["series"]["time"] if "series" in s.series else s.tables["series"]["time"]
    assert set(times) == {0}

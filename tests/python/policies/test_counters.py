"""The counters of a policy are columns. Their second witness is the model's own count of failed attempts."""

from __future__ import annotations

import pickle
from concurrent.futures import ThreadPoolExecutor
from typing import ClassVar

import numpy as np
import pytest
from numpy.testing import assert_array_equal

import distlab as dl

GRAPH = "services.graph"
SMALL = {"jobs": 200, "warmup_fraction": 0, "error_probability": 0.3}
TWO = "name=web, calls=db, workers=8; name=db"


class Tally:
    counters = ("asked", "waited", "debt")
    units: ClassVar = {"waited": "s"}

    def __init__(self, wait="1ms"):
        self.wait, self.asked, self.waited, self.debt = wait, 0, 0.0, 0

    def retry(self, attempt):
        self.asked += 1
        self.debt -= 1
        self.waited += self.wait
        return self.wait if attempt < 2 else None


class Moody:
    counters = ("luck",)

    def __init__(self, random):
        self.luck = random.random()

    def retry(self):
        return None if self.luck < 0.5 else "never"


class Oldest:
    counters = ("thrown_out",)

    def __init__(self):
        self.order, self.thrown_out = [], 0

    def insert(self, key):
        self.order.append(key)

    def remove(self, key):
        self.order.remove(key)

    def evict(self):
        self.thrown_out += 1
        return self.order.pop(0)


@pytest.fixture(scope="module")
def mixed():
    return dl.sweep(GRAPH, retry=["backoff", Tally], arrival_rate=[20, 40], reps=6, **SMALL)


def test_a_run_has_its_counters_everywhere():
    run = dl.run(GRAPH, retry=Tally, **SMALL)
    assert run.asked == run["asked"] == run.array["asked"] == run.failed_attempts > 50
    assert run.stats("debt")["mean"] == -run.asked
    assert run.frame().loc["waited", ["value", "unit"]].tolist() == [pytest.approx(run.asked / 1000), "s"]
    assert run.dataset["waited"].attrs["units"] == "s"
    assert f'distlab_asked{{model="{GRAPH}"}} {run.asked:.0f}' in run.to_prometheus()
    for text in (run.summary(), run._repr_html_().partition("<details>")[0]):
        assert "asked" in text and "Tally" in text and "Tally@" not in text
    assert not run.tables
    with pytest.raises(AttributeError, match="did you mean 'asked'"):
        _ = run.askd


def test_intervals_and_differences_are_those_of_an_equal_column(mixed):
    own = mixed.sel(retry=Tally)
    np.testing.assert_equal(own.stats("asked", 0.9), own.stats("failed_attempts", 0.9))
    assert_array_equal(own._growing("asked", 1, [3, 6]), own._growing("failed_attempts", 1, [3, 6]))
    assert (own.ci("debt")[:, 0] < own["debt"]).all() and (own.ci("debt")[:, 1] < 0).all()
    rates = dl.sweep(GRAPH, retry=Tally, reps=6, **SMALL | {"error_probability": [0.1, 0.3]})
    comparison = rates.compare("error_probability")
    for one in (comparison, pickle.loads(pickle.dumps(comparison))):
        np.testing.assert_equal(one.difference("asked"), one.difference("failed_attempts"))


def test_a_point_without_the_counter_has_no_value(mixed):
    assert_array_equal(np.isnan(mixed.mean("asked")), [[True, True], [False, False]])
    assert_array_equal(mixed.stats("asked")["n"], [[0, 0], [6, 6]])
    assert_array_equal(mixed.frame()["asked"], mixed.dataset["asked"].values.reshape(-1))
    assert_array_equal(mixed.frame("point")["asked_high"], mixed.ci()["asked"][..., 1].reshape(-1))
    assert all("asked" in text for text in (str(mixed), mixed.summary(), mixed._repr_html_()))
    assert mixed.summary().count("retry=backoff") == 4  # once for the main column and each counter
    plain = dl.sweep(GRAPH, arrival_rate=[20, 40], reps=6, **SMALL)
    for sides in ((plain, mixed.sel(retry=Tally)), (mixed.sel(retry=Tally), plain)):
        comparison = dl.compare(*sides)
        assert np.isnan(comparison.difference("asked")["mean"]).all()
        assert "Asked" not in comparison.summary()
    assert "asked" not in plain.model.columns


def test_failed_rows_are_left_out():
    sweep = dl.sweep(GRAPH, retry=Moody, reps=12, errors="mask", **SMALL)
    luck = sweep.array["luck"]
    assert np.flatnonzero(np.isnan(luck)).tolist() == [one["rep"] for one in sweep.failures] != []
    assert sweep.mean("luck") == pytest.approx(np.nanmean(luck))
    assert sweep.stats("luck")["n"] == 12 - len(sweep.failures)


def test_each_service_has_its_part():
    sweep = dl.sweep(GRAPH, topology=TWO, retry=Tally, reps=3, **SMALL, **{"db.retry": ["backoff", Tally]})
    frame = sweep.frame(columns=["asked", "web.asked", "db.asked", "services.1.asked"])
    assert frame["db.asked"].isna().tolist() == [True] * 3 + [False] * 3
    assert_array_equal(frame["asked"], frame["web.asked"] + frame["db.asked"].fillna(0))
    assert_array_equal(frame["db.asked"], frame["services.1.asked"])
    assert sweep.replay({"db.retry": Tally}, 2)["db.asked"] == frame["db.asked"].iloc[-1] > 0
    with pytest.raises(KeyError, match="dbb"):
        sweep.mean("dbb.asked")


def test_a_component_has_its_counters():
    system = {
        "cache": {"model": dl.setup("caching.tier", policy=Oldest, capacity=5), "calls": "db"},
        "db": {},
    }
    run = dl.run(GRAPH, topology=system, jobs=300)
    assert run.thrown_out == run["cache.thrown_out"] == run.component("cache").thrown_out > 0
    assert np.isnan(run["db.thrown_out"])


def test_a_counter_is_a_stopping_rule_on_any_executor():
    call = {"retry": ["backoff", Tally], "reps": 2, **SMALL}
    witness = dl.sweep(GRAPH, precision={"failed_attempts": 0.1}, **call | {"retry": Tally})
    with ThreadPoolExecutor(2) as pool:
        sweep = dl.sweep(GRAPH, precision={"asked": 0.1}, executor=pool, **call)
    assert sweep.reps > 2
    assert_array_equal(sweep.array["asked"][1], witness.array["failed_attempts"])


@pytest.mark.parametrize(
    ("name", "other"),
    [
        ("goodput", "a column of services.graph"),
        ("latency", "a column of services.graph"),
        ("utilisation", "a column in the table services"),
        ("goodput_low", "a column of frame"),
        ("skipped", "an attribute"),
        ("load_level", "an axis"),
    ],
)
def test_a_counter_needs_a_name_of_its_own(name, other):
    policy = type("Namesake", (), {"counters": (name,), name: 0, "retry": lambda self: None})
    with pytest.raises(ValueError, match=f"Namesake: the counter {name} has the name of {other}"):
        dl.sweep(GRAPH, dl.axis("load_level", [9], lambda x: {"arrival_rate": x}), retry=policy)


def test_no_attribute_of_a_run_can_hide_a_counter():
    from distlab._inputs.parts.counters import _find_name_clash

    run = dl.run(GRAPH, jobs=50)
    allowed = [name for name in dir(run) if name[0] != "_" and not _find_name_clash(run.model, name, ())]
    assert allowed == ["data", "warnings"]  # policies written for 0.3.0 may have such counters


def test_nothing_shows_without_a_policy(mixed, tmp_path):
    run = dl.run(mixed.model, jobs=50, keep=True)
    assert run.model is dl.services.graph
    with np.load(run.save(tmp_path / "run.npz")) as file:
        assert "counts" not in file and b"counters" not in bytes(file["header"])

"""Whatever a function returns becomes a column, or is refused in one sentence."""

import collections
import dataclasses
import itertools
import math
from datetime import timedelta
from decimal import Decimal
from fractions import Fraction
from typing import NamedTuple

import numpy as np
import pytest

import distlab as dl
from distlab._inputs.user_code import own_results
from distlab._inputs.user_code.own_results import BadResult


def swept(make_results, reps=2, **options):
    return dl.sweep(lambda random: make_results(), reps=reps, progress=False, **options)


def stored(first, later):
    """What the core gets for the results `later`, if the first run has returned `first`."""
    columns = own_results.describe(own_results.as_dict(first))
    keys = frozenset(column["key"] for column in columns)
    return own_results.convert(columns, keys, own_results.as_dict(later))


@pytest.mark.parametrize(
    "value",
    [0.25, np.float32(0.25), np.array(0.25), Decimal("0.25"), Fraction(1, 4), timedelta(milliseconds=250),
     np.timedelta64(250, "ms"), (np.int8(1), Decimal(4)), (timedelta(days=1), timedelta(days=4))],
    ids=repr,
)  # fmt: skip
def test_numbers_and_shares(value):
    assert swept(lambda: {"x": value})["x"] == 0.25


SAMPLES = {
    "list": lambda: [1, 2.0, 6],
    "tuple": lambda: (1, 2, 6),
    "array": lambda: np.array([1, 2, 6], np.uint8),
    "masked": lambda: np.ma.masked_greater([1, 2, 99, 6], 10),
    "deque": lambda: collections.deque([1, 2, 6]),
    "generator": lambda: (x for x in (1, 2, 6)),
    "view": lambda: {"a": 1, "b": 2, "c": 6}.values(),
    "exact": lambda: [Decimal(1), Fraction(2), 6],
    "durations": lambda: [timedelta(seconds=x) for x in (1, 2, 6)],
    "array of durations": lambda: np.array([1000, 2000, 6000], "m8[ms]"),
}


@pytest.mark.parametrize("name", SAMPLES)
def test_samples(name):
    sweep = swept(lambda: {"x": SAMPLES[name]()})
    assert (sweep["x_mean"], sweep["x_max"]) == pytest.approx((3, 6))


def test_values_of_pandas():
    import pandas

    frame = pandas.DataFrame({"Size [count]": [1, 2, 6], "wait": pandas.to_timedelta([1, 2, 3], "s")})
    assert [column.tolist() for column in stored(frame, frame)] == [[1, 2, 6], [10**9, 2 * 10**9, 3 * 10**9]]
    summary = pandas.Series({"mean": 2.0, "most": 6.0})
    assert stored(summary, summary) == [2, 6]
    with pytest.raises(BadResult, match="give each value a key of its own"):
        stored({"x": summary}, {"x": summary})


def test_dataclasses_and_named_tuples_name_their_results():
    @dataclasses.dataclass
    class Report:
        wait: float
        jobs: int

    class Pair(NamedTuple):
        wait: float
        jobs: int

    for results in (Report(0.5, 3), Pair(0.5, 3)):
        assert own_results.as_dict(results) == {"wait": 0.5, "jobs": 3}


@pytest.mark.parametrize(
    ("key", "name", "unit", "value"),
    [
        ("Mean wait", "mean_wait", None, 50),
        ("meanWait [ms]", "mean_wait", "s", 0.05),
        ("Wait (min)", "wait", "s", 3000),
        ("Wait (peak)", "wait_peak", None, 50),
        ("Durée p99.9", "duree_p99_9", None, 50),
        ("busy [%]", "busy", None, 0.5),
        ("rate [1/s]", "rate", "1/s", 50),
        ("rate [/min]", "rate", "1/s", 50 / 60),
        ("cost [USD]", "cost", "USD", 50),
        ("length [m]", "length", "m", 50),
        ("price [k]", "price", "k", 50),
    ],
)
def test_a_key_gives_the_name_and_the_unit(key, name, unit, value):
    (column,) = own_results.describe({key: 50})
    assert (column["name"], column.get("unit")) == (name, unit)
    assert stored({key: 50}, {key: 50}) == [pytest.approx(value)]


def test_a_duration_is_not_scaled_by_the_unit_of_its_key():
    assert stored({"wait [ms]": 0}, {"wait [ms]": timedelta(seconds=2)}) == [2]


def test_later_runs_follow_the_kinds_of_the_first():
    first = {"number": None, "samples": [], "share": (0, 0), "level": ([], [])}
    number, samples, share, level = stored(first, {"number": 3, "samples": (1, 2), "level": [(0, 1), (2, 5)]})
    assert (number, samples.tolist(), share) == (3, [10**9, 2 * 10**9], (0, 0))
    assert level.tolist() == [[0, 1], [2, 5]]


def test_a_function_with_only_a_series_has_its_last_value_as_a_column():
    sweep = swept(lambda: {"level [ms]": [(0, 1), (2, 5)]}, keep=True)
    assert sweep["last_level"] == 0.005
    assert sweep.series["level"]["level"][..., 0].ravel().tolist() == [0.001, 0.001]


def test_the_rounding_noise_of_a_difference_is_zero():
    noise = {"wait": [0.0, -1e-16, *[1e-16] * 20]}
    assert not stored(noise, noise)[0].any()
    assert stored(noise, {"wait": [1000]})[0].tolist() == [10**12]


@pytest.mark.parametrize("size", [1e-200, 1e-12, 1e12, 1e200])
@pytest.mark.parametrize("unit", ["", " [s]"])
def test_estimates_and_intervals_scale_with_the_values(size, unit):
    def scaled(random, factor=1.0, shift=0.0):
        samples = [factor * (shift + random.expovariate(1)) for _ in range(20)]
        return {f"one{unit}": samples[0], f"all{unit}": samples}

    usual, extreme = (dl.sweep(scaled, factor=factor, progress=False) for factor in (1.0, size))
    for name in ("one", "all_mean"):
        assert np.array(extreme.ci(name)) / size == pytest.approx(usual.ci(name), rel=1e-3)
    assert np.array(extreme.ci("all_p50")) / size == pytest.approx(usual.ci("all_p50"), rel=0.02)
    differences = [
        dl.compare(base, dl.sweep(scaled, factor=factor, shift=1.0, seed=7, progress=False)).difference("one")
        for base, factor in ((usual, 1.0), (extreme, size))
    ]
    for end in ("low", "high"):
        assert differences[1][end] / size == pytest.approx(differences[0][end])


@pytest.mark.parametrize(
    ("first", "later", "words"),
    [
        (None, None, "it returns None"),
        ({}, None, "it returns no results"),
        ((0.5, 2.0), None, "return a dict that names each result"),
        ({3: 1}, None, "is no text"),
        ({"95th": 1}, None, "must begin with a letter"),
        ({"x" * 48: 1}, None, "longer than 47"),
        ({"rep": 1}, None, "another name"),
        ({"Wait": 1, "wait [s]": 1}, None, "are both called wait"),
        ({"x": "1.5"}, None, "expected a number"),
        ({"x": 1j}, None, "expected a number"),
        ({"x": {1, 2}}, None, "expected a number"),
        ({"x": {"a": 1}}, None, "is a dict"),
        ({"x": ["1.5"]}, None, "not a real number"),
        ({"x": [1, None]}, None, "not a real number"),
        ({"x": [[1, 2], [3]]}, None, "not a real number"),
        ({"x": np.ones((3, 2))}, None, r"shape \(3, 2\)"),
        ({"x": [timedelta(1), 1]}, None, "mixes durations"),
        ({"x": math.inf}, None, "no finite value"),
        ({"x": 10**400}, None, "no finite value"),
        ({"x": (3, 2)}, None, "any other ratio a unit"),
        ({"x": (1, 0)}, None, "a part of nothing"),
        ({"x [count]": (1, -2)}, None, "a total of 0 or more"),
        ({"x [count]": -1}, None, "cannot be negative"),
        ({"x [count]": [0.5, 1]}, None, "are fractions"),
        ({"x [share]": [0.5, 2]}, None, "between none and all"),
        ({"x": [1, -1]}, None, "samples cannot be negative"),
        ({"x": [1, math.nan]}, None, "is nan"),
        ({"x": ([0, 1], [1])}, None, "2 times, but 1 values"),
        ({"x": ([1, 0], [1, 1])}, None, "in order"),
        ({"x": ([0], [math.inf])}, None, "no finite value"),
        ({"time": ([0], [1])}, None, "another name"),
        ({"x": [1]}, {"x": [1e10]}, "steps of 1e-09 up to 4.6e\\+09"),
        ({"x": [1]}, {"x": [1e-12] * 10}, "steps of 1e-09"),
        ({"x": None}, {"x": [1]}, r"a number or None in the first run.* \[\] for a list"),
        ({"x": []}, {"x": [(0, 1)]}, r"\(\[\], \[\]\) for a series"),
        ({"x": (0, 1)}, {"x": (0, 1, 2)}, "is a list of samples, but was a pair"),
        ({"x": 0}, {"x": timedelta(1)}, r'call it "x \[s\]"'),
        ({"x": True}, {"x": 2}, "between none and all"),
        ({"x": 0}, {"y": 0}, "not among those of the first run"),
    ],
)
def test_what_no_column_holds_is_refused(first, later, words):
    with pytest.raises(BadResult, match=words):
        stored(first, later or first)


def test_an_endless_generator_is_refused(monkeypatch):
    monkeypatch.setattr(own_results, "ITERATOR_ITEMS_MAX", 100)
    with pytest.raises(BadResult, match="more than 100 items"):
        own_results.as_dict({"x": itertools.count()})


def test_samples_cannot_share_a_column_with_a_number():
    with pytest.raises(ValueError, match="already has a column 'a_mean'; give the result 'a_mean' another"):
        swept(lambda: {"a": [1, 2, 3], "a_mean": 2})

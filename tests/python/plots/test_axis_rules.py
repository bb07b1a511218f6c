"""The rules that choose the unit, the scale and the ticks of an axis, on both sides of their limits."""

from math import inf, nan

import numpy as np
import pytest

from distlab._base.descriptors import Column, Field
from distlab._plots import cumulative, plan, scales
from distlab._plots.formula import Formula
from distlab._plots.scales import Scale

COLUMNS = {
    name: Column(name=name, metric=name, part="whole", type="double", **about)
    for name, about in {
        "wait": {"unit": "s", "display": "ms"},
        "rate": {"unit": "1/s"},
        "size": {"unit": "byte"},
        "loss": {"share": True},
        "jobs": {},
        "drift": {"unit": "ppm"},
        "bytes_per_key": {},
        "stored_bytes": {},
        "users-db.busy": {"share": True},
    }.items()
}


def formula(text):
    return Formula(text, COLUMNS.__getitem__)


def test_the_value_and_the_unit_of_a_formula():
    values = {"wait": 2, "rate": 5, "size": 8, "loss": 0.25, "jobs": 3, "users-db.busy": 0.5}
    for text, *expected in [
        ("-wait", -2, "s", "ms", False),
        ("(1 + 2) * 2 + wait", 8, "s", "ms", False),
        ("wait - 1", 1, "s", "ms", False),
        ("1 - loss", 0.75, None, None, True),
        ("loss + loss", 0.5, None, None, True),
        ("loss + jobs", 3.25, None, None, False),
        ("jobs - loss", 2.75, None, None, False),
        ("loss * loss", 0.0625, None, None, True),
        ("loss / loss", 1, None, None, False),
        ("loss * jobs", 0.75, None, None, False),
        ("jobs * loss", 0.75, None, None, False),
        ("loss ** jobs", 1 / 64, None, None, True),
        ("wait ** 2", 4, "s^2", None, False),
        ("wait ** -1", 0.5, "1/s", None, False),
        ("wait * rate", 10, None, None, False),
        ("size / wait", 4, "byte/s", None, False),
        ("size / rate", 1.6, "byte·s", None, False),
        ("users-db.busy", 0.5, None, None, True),
    ]:
        parsed = formula(text)
        column = parsed.column
        assert [parsed(values), column.unit, column.display, column.share] == expected, text


def test_the_factors_of_a_whole_formula():
    for text, factors in {"8 * size / 4": [8, 0.25], "size / (jobs / 2)": [2], "2 * size + 1": []}.items():
        assert formula(text).column["factors"] == factors


def test_formulas_that_are_refused():
    assert formula("jobs+" + "0" * 295)({"jobs": 1}) == 1
    assert len(Formula(" + ".join("abcdefgh"), lambda _: COLUMNS["jobs"]).terms) == 8
    for text, message in {
        "jobs+" + "0" * 296: "at most 300",
        " + ".join("abcdefghi"): "8 names",
        "1 + 2": "expected a column",
        "jobs // 2": "expected a column",
        "jobs + ...": "expected a column",
        "jobs + '1'": "expected a column",
        "wait ** jobs": "must be a number",
        "wait + jobs": "s and no unit",
    }.items():
        with pytest.raises(ValueError, match=message):
            formula(text)


def test_the_units_that_a_label_can_mean():
    for said, meant in {
        "minutes": {"s": 60},
        "10 min": {"s": 600},
        "ms per request": {"s": 1e-3},
        "GB/day": {"byte": 1e9, "byte/s": 1e9 / 86400},
        "minutes a day": {"s": 60, "": 1 / 1440},
        "per 1,000": {"": 1e-3},
        "per 10 s": {"1/s": 0.1},
        "thousand requests per hour": {"1/s": 1 / 3.6},
        "per request": {},
        "keys per GB": {},
    }.items():
        assert scales.readings(said) == pytest.approx(meant), said


def test_a_label_converts_the_numbers():
    for text, label, shown, factor in [
        ("wait", "Wait", "Wait (ms)", 1000),
        ("wait", "", "", 1000),
        ("wait", "Wait (min)", "Wait (min)", 1 / 60),
        ("wait ** 2", "Variance (s^2)", "Variance (s^2)", 1),
        ("rate", "Rate (thousands)", "Rate (thousands, 1/s)", 1e-3),
        ("rate", "Rate (count)", "Rate (count) (1/s)", 1),
        ("rate * 60", "Jobs (count)", "Jobs (count)", 1),
        ("jobs", "Jobs (millions)", "Jobs (millions)", 1e-6),
        ("jobs", "Jobs (per 1000)", "Jobs (per 1000)", 1),
        ("jobs", "Jobs (% per node)", "Jobs (% per node)", 100),
        ("jobs / jobs", "Jobs (per 1000)", "Jobs (per 1000)", 1000),
        ("jobs * 2", "Size (GB)", "Size (GB)", 1),
        ("loss", "Lost (per 1000)", "Lost (per 1000)", 1000),
        ("loss", "Lost (fraction)", "Lost (fraction)", 1),
        ("drift", "Drift (%)", "Drift (%)", 1e-4),
        ("bytes_per_key", "Size (byte)", "Size (byte)", 1),
        ("stored_bytes", "Size (bytes)", "Size (bytes)", 1),
    ]:
        scale = scales.scale_of(formula(text).column, "Title", label)
        assert (scale.label, scale.factor) == (shown, pytest.approx(factor)), text
    assert scales.scale_of(formula("1000 * wait").column, "", "Wait (ms)").factor == 1
    assert scales.scale_of(COLUMNS["jobs"], "Jobs", "Size (GB)").label == "Jobs"


def test_numbers_in_another_unit_are_placed_on_an_axis():
    time = Scale("Wait (ms)", factor=1000)
    share = Scale("Lost (%)", percent=True)
    assert [time.from_unit(unit) for unit in ("s", "ms", "", "GB")] == [1000, 1, None, None]
    assert [share.from_unit(unit) for unit in ("%", "", "s")] == [0.01, 1, None]
    assert Scale("Jobs").from_unit("") == 1


def test_only_all_is_written_as_100_per_cent():
    share = Scale("", percent=True)
    for value, text in {0.98765: "98.8", 0.99996: "99.996", 1: "100"}.items():
        assert share.text(value).split() == [text, "%"]
    assert "%" not in share.text(nan)


def test_the_size_that_decides_the_unit():
    for values, size in [([0, nan], 0), ([1, 1e4], 1e4), ([1, 4e4], 200), ([0, 1, 4e4], 4e4), ([-3, inf], 3)]:
        assert scales._typical_size(np.array(values)) == size
    for size, unit in {2: "s", 1.9: "ms", 2e-3: "ms", 1e-3: "us", 2e-6: "us", 1e-6: "ns", 0: "s"}.items():
        assert cumulative._best_unit("s", size) == unit
    assert cumulative._best_unit("byte", 1) == "byte"


def test_when_values_get_a_logarithmic_axis():
    for asked, values, expected in [
        (None, [1, 100, inf], False),
        (None, [1, 101], True),
        (None, [0, 101], False),
        (None, [nan], False),
        (False, [1, 101], False),
        (True, [0, 1], True),
        (True, [0, inf], False),
    ]:
        assert scales.is_log(Scale("", asked), np.array(values)) is expected, values
    assert not scales.is_log(Scale("", True), np.array([1, 2]), ["a", "b", "c"])


def test_when_settings_get_a_logarithmic_axis():
    for at, usually, if_preferred in [
        ([], False, False),
        ([0, 1, 10], False, False),
        ([1, 100], False, False),
        ([4, 1, 2], True, True),
        ([1, 2, 3.9], False, False),
        ([1, 3, 5], False, False),
        ([1, 9, 10], False, True),
    ]:
        assert plan.suits_log(Field(name="x"), np.array(at)) == usually, at
        assert plan.suits_log(Field(name="x", log_scale=True), np.array(at)) == if_preferred, at
    assert plan.is_numeric([1, 2.5, np.int32(3)])
    assert not any(plan.is_numeric([1, other]) for other in (True, inf, None, "2"))


def test_few_round_points_that_are_far_apart_become_ticks():
    for at in ([5], range(9), [0, 1e-4], [1, 1.234]):
        assert scales._are_good_ticks(np.array(at, float), False, 80), at
    for at in ([], range(10), [0, 9e-5], [1, 1.2345], [1, 2, 100], [1, 1e15]):
        assert not scales._are_good_ticks(np.array(at, float), False, 80), at
    assert scales._are_good_ticks(np.array([1.0, 2, 100]), True, 80)


def test_names_are_folded_between_words():
    for name, width, folded in [
        ("one two\nthree", 3, "one two\nthree"),
        ("mean wait (ms)", 10, "mean\nwait (ms)"),
        ("mean wait (min)", 10, "mean wait\n(min)"),
        ("latency (ms)", 8, "latency\n(ms)"),
        ("constant(10ms)", 9, "constant\n(10ms)"),
        ("abcdef", 2, "abcdef"),
        ("abcdefg", 2, "ab\ncd\nef\ng"),
    ]:
        assert scales.folded(name, width) == folded
    assert scales.side_by_side(["aaa bbb ccc", "d"], 6) == ["aaa\nbbb\nccc", "d"]
    assert scales.side_by_side(["aaa bbb ccc ddd", "e"], 6) is None
    assert scales.side_by_side(["a", "bbbb"], 6) is None

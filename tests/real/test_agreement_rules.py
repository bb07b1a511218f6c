"""When a prediction agrees with a measurement, and how both are shown."""

import dataclasses

import pytest

import distlab as dl
from distlab._real.measurements import Measurements
from distlab._real.records import Measurement


def measurement(kind, values, simulated):
    blank = {field.name: "" for field in dataclasses.fields(Measurement)}
    return Measurement(**blank | {"kind": kind, "values": values, "simulated": simulated, "unit": "s"})


def test_a_number_agrees_within_15_percent():
    for simulated, agrees in ((84, False), (85, True), (115, True), (116, False), (None, False)):
        row = measurement("number", (100, 100), simulated)
        assert (row.agrees, row.differs) == (agrees, not agrees), simulated


def test_a_number_within_a_wide_interval_differs_beyond_a_factor_of_one_and_a_half():
    for simulated, differs in ((19, True), (20, False), (45, False), (46, True)):
        row = measurement("number", (10, 50), simulated)
        assert (row.agrees, row.differs) == (True, differs), simulated


def test_each_kind_of_figure_has_its_own_rule_and_texts():
    cases = [
        (measurement("steps", "a" * 100, "a" * 99 + "b"), True, "100 outcomes", "99 equal"),
        (measurement("steps", "a" * 100, "a" * 98 + "bb"), False, "100 outcomes", "98 equal"),
        (measurement("verdict", "bab", "ab"), True, "a or b", "a or b"),
        (measurement("verdict", "bab", "a"), False, "a or b", "a"),
        (measurement("readings", (1, 2), None), True, "2 readings", "not compared"),
        (measurement("number", (0.5,), 0.25), False, "500 ms", "250 ms"),
        (measurement("number", (1,), None), False, "1 s", "none"),
    ]
    for row, *expected in cases:
        assert [row.agrees, row.real_text(), row.predicted_text(row.simulated)] == expected

    rows = Measurements(row for row, *_ in cases)
    assert repr(rows) == "<distlab measurements: 6 figures, of which 2 agree>"
    assert repr(rows[:0]) == "<distlab measurements: 0 figures, of which 0 agree>"


def test_unknown_names_select_no_measurements():
    for keyword, noun in (("experiment", "experiment"), ("figure", "figure"), ("absent", "setting")):
        with pytest.raises(dl.UnknownNameError, match=f"{noun} 'absent' is not known"):
            dl.measurements("etcd", **{keyword: "absent"})

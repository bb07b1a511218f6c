"""When the check of a lesson holds."""

import numpy as np
import pytest

from distlab.lesson import Check


@pytest.mark.parametrize(("measured", "ok"), [(10.0, True), (10.29, True), (10.31, False), (np.nan, False)])
def test_check_is_a_z_test(measured, ok):
    check = Check("mean", 10.0, measured, se=0.1, unit="ms")
    assert check.ok is ok
    assert ("✓ holds" if ok else "✗ fails") in check.body()


def test_check_of_many_points_allows_each_a_little_more():
    assert not Check("x", np.zeros(10), [0] * 9 + [3.7], se=1).ok
    assert Check("x", np.zeros(10), [0] * 9 + [3.3], se=1).ok
    assert not Check("x", 0, 3.3, se=1).ok
    assert "the worst of 10" in Check("x", np.zeros(10), [0] * 9 + [3.3], se=1).body()


def test_check_by_tolerance():
    assert Check("x", 200, 201.9, tolerance=0.01).ok and not Check("x", 200, 202.1, tolerance=0.01).ok
    assert Check("exact", 3, 3, se=0).ok and not Check("exact", 3, 3.001, se=0).ok
    for wrong in ({}, {"se": 1, "tolerance": 1}):
        with pytest.raises(ValueError, match="either se= "):
            Check("x", 1, 1, **wrong)

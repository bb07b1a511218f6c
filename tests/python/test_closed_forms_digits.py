"""Closed forms keep their digits over the whole valid range; the witness is exact arithmetic."""

from __future__ import annotations

import itertools
from fractions import Fraction

import pytest

import distlab as dl


@pytest.mark.parametrize(("units", "required"), [(1, 1), (3, 2), (8, 1), (10, 2), (24, 1), (24, 20)])
def test_time_to_data_loss(units: int, required: int) -> None:
    for mttf, mttr, crews in itertools.product([1, 3_600_000, 10**9], [1, 3600], [1, 3]):
        step = exact = Fraction(0)
        for down in range(units - required + 1):  # mean time from `down` failed units to one more
            step = (1 + min(down, crews) * step / mttr) * mttf / (units - down)
            exact += step
        weights = [Fraction(1)]
        for down in range(units):
            weights.append(weights[-1] * Fraction((units - down) * mttr, mttf * min(down + 1, crews)))
        available = sum(weights[: units - required + 1]) / sum(weights)
        block = {"units": units, "required": required, "mttf": mttf, "mttr": mttr, "repair_crews": crews}
        theory = dl.run("queueing.availability_markov", duration=1, **block).theory
        assert theory["mttdl"] == pytest.approx(float(exact), rel=1e-12)
        assert theory["availability"] == pytest.approx(float(available), rel=1e-12, abs=0)

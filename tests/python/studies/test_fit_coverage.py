"""The intervals of a fit allow for errors of measurement that a few values cannot prove."""

from __future__ import annotations

import numpy as np
import pytest

import distlab as dl

STATION, RATES = "queueing.station", [20, 50, 80]


def interval_of_the_median(seed: int) -> tuple[float, float]:
    """From six values with errors of 10 %. The true median is 7 ms."""
    given = {"service": "lognormal(median=7ms, sigma=0.8)", "jobs": 2000, "seed": seed, "threads": 1}
    runs, rng = dl.sweep(STATION, arrival_rate=RATES, reps=1, crn=False, **given), np.random.default_rng(seed)
    data = {name: runs[name] * rng.lognormal(0, 0.1, 3) for name in ("latency_p50", "latency_p99")}
    vary = {"service.median": ("1ms", "50ms"), "service.sigma": (0.1, 2)}
    fit = dl.fit(STATION, data | {"arrival_rate": RATES}, vary=vary, hold_out=False, **given)
    return fit.intervals["service.median"]


@pytest.mark.parametrize("seed", [5, 6, 15])
def test_errors_beside_the_noise_of_the_model_are_covered(seed: int) -> None:
    """With these seeds, intervals from a multiple of the model's noise alone miss the truth."""
    low, high = interval_of_the_median(seed)
    assert 0.004 < low < 0.007 < high < 0.012

"""Checks read a maximum as the mean of the runs' maxima, which does not grow with the runs."""

import numpy as np

import distlab as dl
from column_checks import check_column

STATION = "queueing.station"
IDLE = {"servers": 100, "jobs": 20, "warmup_jobs": 0, "threads": 1}
LARGEST = 0.01 * (1 / np.arange(1, 21)).sum()  # the mean of the largest of 20 exponential times


def test_a_check_compares_a_closed_form_with_the_mean_of_the_maxima() -> None:
    sweep = dl.sweep(STATION, **IDLE, reps=200, seed=1)
    assert check_column("largest", LARGEST, [sweep], "latency_max").ok
    assert not check_column("largest", float(sweep["latency_max"]), [sweep], "latency_max").ok

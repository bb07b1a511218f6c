"""Predictions at loads that the fitted model cannot carry."""

import math

import pytest

import distlab as dl


def test_an_infinite_latency_is_predicted_as_infinite():
    data = {"rate": [10, 30, 60], "latency_mean": [0.0112, 0.0143, 0.0248]}
    fit = dl.fit("queueing.analytic", data, vary={"service_rate": (70, 200)}, hold_out=False, threads=1)
    rate = fit.values["service_rate"]
    slowest, fastest = fit.intervals["service_rate"]
    loads = [50, (slowest + rate) / 2, (rate + fastest) / 2, 200]
    predicted = fit.predict(["latency_mean", "latency_of_size"], arrival_rate=loads)
    for latencies, capacity in zip(predicted["latency_mean"], (rate, fastest, slowest), strict=True):
        expected = [1 / (capacity - load) if load < capacity else math.inf for load in loads]
        assert latencies == pytest.approx(expected, rel=1e-3)
    assert math.isnan(predicted["latency_of_size"].value[0])  # it needs job_size


@pytest.mark.filterwarnings("error::RuntimeWarning")
def test_infinite_predictions_are_drawn_without_a_warning_of_numpy(tmp_path):
    data = {"rate": [10, 30, 60, 90], "latency_mean": [0.0112, 0.0143, 0.0248, 0.1]}
    fit = dl.fit("queueing.analytic", data, vary={"service_rate": (91, 200)}, hold_out=False, threads=1)
    fit.plot().save(tmp_path / "fit.svg")
    assert "infinite points" in (tmp_path / "fit.svg").read_text(encoding="utf-8")

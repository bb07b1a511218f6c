"""`dl.fit` on the stored load tests of real servers, against the load at which their p99 doubled."""

import numpy as np
import pytest

import distlab as dl
from real import trials
from real.systems import load_test

SERVERS = list(load_test.PLANS)


def readings(server):
    return {row.figure: row.values for row in dl.measurements("load_test", server)}


def refitted(server):
    """The prediction of today's fit, with few repetitions to save time, and the measurement."""
    (real,) = dl.measurements("load_test", f"{server}_doubling")
    fit = load_test.fitted(readings(server), real.setting["workers"], reps=8)
    return fit, fit.load_at("latency_p99", times=2), real


def test_a_fit_at_low_loads_predicts_where_the_p99_of_haproxy_doubles():
    fit, predicted, real = refitted("haproxy")
    assert predicted.value == pytest.approx(real.real, rel=0.15)
    assert fit.values["service.mean"] == pytest.approx(load_test.Proxy.sleep_mean, rel=0.15)
    assert predicted.low <= real.simulated <= predicted.high, "run `make real-predictions generate`"


def test_the_fit_of_postgresql_has_a_wide_interval_that_meets_the_real_one():
    """These data do not determine the load to 15 %: they hardly tell service time from delay."""
    _, predicted, real = refitted("postgresql")
    assert predicted.low < real.interval[1] and real.interval[0] < predicted.high < 2.5 * predicted.low
    assert predicted.low <= real.simulated <= predicted.high, "run `make real-predictions generate`"


@pytest.mark.parametrize("server", SERVERS)
def test_the_fit_sees_only_loads_far_below_the_doubling(server):
    rates, p99 = (np.array(readings(server)[name]) for name in ("arrival_rate", "latency_p99"))
    typical = [np.median(p99[rates == rate]) for rate in np.unique(rates)]
    assert max(typical) < 1.4 * typical[0]
    assert rates.max() < 0.6 * dl.measurements("load_test", f"{server}_doubling")[0].real


def test_the_ladder_finds_the_doubling_of_mm1_and_stops_there():
    ladder = iter(
        [{"arrival_rate": rate, "latency_p99": np.log(100) / (100 - rate)} for rate in (10, 40, 70, 90)]
    )
    assert load_test.doubling_load(ladder) == pytest.approx(55)
    with pytest.raises(ValueError, match="has not doubled at 90 "):
        load_test.doubling_load(ladder)


def test_nothing_is_predicted_before_the_load_test_is_measured():
    experiment = load_test.SYSTEM.experiments["haproxy_doubling"]
    assert trials.prediction(experiment, experiment.new[0], {"trials": []})["simulated"] == {}


def test_readings_do_not_count_as_figures_that_agree():
    rows = dl.measurements("load_test", "haproxy")
    assert repr(rows) == "<distlab measurements: 6 columns of readings>"
    assert "not compared" in str(rows) and "yes" not in str(rows)

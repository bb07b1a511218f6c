"""queueing.scalability_law: three laws, their costs and the precision of a load test."""

import numpy as np
import pytest

import distlab as dl

MODEL = "queueing.scalability_law"


def metric(name, **params):
    return dl.run(MODEL, **params).metrics[name]


def test_known_points_of_the_laws():
    assert metric("peak_nodes") == 31
    assert metric("speedup_max") == pytest.approx(9.04, abs=0.005)
    assert metric("speedup", nodes=100) == pytest.approx(6.309, abs=5e-4)
    assert metric("speedup", law="amdahl", nodes=20) == pytest.approx(10.256, abs=5e-4)
    assert metric("speedup_max", law="amdahl") == 20
    assert metric("speedup", law="gustafson", nodes=20) == pytest.approx(19.05)
    assert metric("peak_nodes", law="gustafson") == np.inf


@pytest.mark.parametrize("law", ["usl", "amdahl", "gustafson"])
@pytest.mark.exact_rows
@pytest.mark.may_warn("flat_axis")  # each law reads only its own coefficients
def test_every_law_agrees_with_the_account_of_time(law):
    sweep = dl.sweep(
        MODEL,
        law=law,
        nodes=[1, 2, 31, 500],
        contention=[0, 0.05, 1],
        coherency=[0, 0.001, 0.3],
        serial=[0, 0.4, 1],
    )
    for column in ("speedup", "throughput", "peak_nodes"):
        assert np.allclose(sweep.stats(column)["mean"], sweep.theory(column), rtol=1e-12), column


def test_the_planted_bug_hides_the_peak():
    assert metric("peak_nodes", bug="coherency_linear") == np.inf


def test_a_shared_serial_part_hides_the_limit():
    amdahl = {"law": "amdahl", "serial": 0.2, "nodes": 50}
    assert metric("speedup", **amdahl) < 5 < metric("speedup", **amdahl, bug="serial_part_shared")


def test_fewest_nodes_for_a_target_by_trying_all():
    speedups = dl.sweep(MODEL, nodes=range(1, 32)).array["speedup"].ravel()
    for target in (500, 1000, 1001, 6400, 9000):
        assert metric("nodes_at_target", target_throughput=target) == 1 + np.argmax(speedups * 1000 >= target)
    assert np.isnan(metric("nodes_at_target", target_throughput=9100))
    # Read replicas that each replay 20 % writes: six of them serve three times as much.
    assert metric("nodes_at_target", law="amdahl", serial=0.2, target_throughput=3000) == 6


def test_one_large_machine_or_many_small_ones():
    large, small = (
        dl.run(MODEL, nodes=n, node_speed=s, contention=0, coherency=0) for n, s in ((1, 10), (10, 1))
    )
    assert large.throughput == small.throughput == 10_000
    assert (large.metrics["cost"], small.metrics["cost"]) == (pytest.approx(10**1.5), 10)
    assert (large.metrics["capacity_lost"], small.metrics["capacity_lost"]) == (1, pytest.approx(0.1))


def test_spares_cost_money_and_replace_failed_machines():
    run = dl.run(MODEL, nodes=10, spare_nodes=2, failing_nodes=2)
    assert (run.metrics["cost"], run.metrics["capacity_lost"]) == (12, 0)
    assert metric("capacity_lost", nodes=10, spare_nodes=2, failing_nodes=20) == 1
    assert metric("capacity_lost", nodes=60) < 0  # beyond the peak, fewer machines serve more


@pytest.mark.parametrize("ratio", [1.0, 1.4, 2.5])
def test_elastic_machines_follow_the_demand(ratio):
    """Demand drawn from its duration curve, and machines counted by hand."""
    run = dl.run(MODEL, nodes=40, peak_to_mean=ratio, coherency=0, contention=0.02)
    speedups = dl.sweep(MODEL, nodes=range(1, 41), coherency=0, contention=0.02).array["speedup"].ravel()
    demand = ((np.arange(200_000) + 0.5) / 200_000) ** (ratio - 1) * speedups[-1]
    assert demand.mean() == pytest.approx(speedups[-1] / ratio, rel=1e-4)
    assert run.metrics["elastic_nodes"] == pytest.approx(
        (1 + np.searchsorted(speedups, demand)).mean(), rel=1e-3
    )
    assert run.metrics["idle"] == pytest.approx(1 - 1 / ratio)


def test_elastic_machines_pay_when_the_peak_exceeds_their_price():
    """Many machines without losses: an elastic fleet at 1.4 times the price is cheaper from 1.4 on."""
    for ratio, cheaper in ((1.35, False), (1.45, True)):
        run = dl.run(MODEL, nodes=5000, contention=0, coherency=0, peak_to_mean=ratio, elastic_price=1.4)
        assert (run.metrics["elastic_cost_per_million"] < run.metrics["cost_per_million"]) == cheaper


def test_the_precision_of_a_planned_load_test_by_doing_it():
    """The scatter of 600 fits to simulated load tests is the promised one."""
    plan = {"contention": 0.05, "coherency": 0.002, "measured_nodes": 24, "measurement_error": 0.01}
    run, rng, at = dl.run(MODEL, **plan, nodes=40), np.random.default_rng(3), np.arange(1, 25)
    exact = dl.sweep(MODEL, **plan, nodes=at).array["throughput"].ravel()
    fits = [
        dl.fit_scalability(at, exact * np.exp(rng.normal(0, 0.01, 24)), scatter="proportional")
        for _ in range(600)
    ]
    peaks = np.log([f.peak.value for f in fits])
    forecasts = np.log([f.forecast(40).value for f in fits])
    assert run.metrics["peak_error"] == pytest.approx(peaks.std(), rel=0.12)
    assert run.metrics["forecast_error"] == pytest.approx(forecasts.std(), rel=0.12)


def test_what_is_out_of_range_is_refused():
    with pytest.raises(ValueError, match="contention"):
        dl.run(MODEL, contention=1.5)

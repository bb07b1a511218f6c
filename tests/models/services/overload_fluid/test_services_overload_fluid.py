"""The mean-field model against formulas, plain iteration and the simulation of services.graph."""

import math
from typing import Any

import numpy as np
import pytest

import distlab as dl

MODEL = "services.overload_fluid"
LOADS = np.array([150, 225, 290, 400, 560, 700, 880])
SERVICE = {"workers": 10, "queue": 500, "timeout": 0.2}
POOL = {"overload_law": "queue", "nodes": 1, "pool_capacity": 1000}

pytestmark = pytest.mark.may_warn("input: gives a single pulse", "warmup")


def after_overload(load: float, **how: Any) -> Any:
    """Goodput per request from 25 s to 31 s, after a second at twice the capacity has filled the queue."""
    pulse = {"profile": "pulse", "period": 2, "burst_share": 0.5, "peak_factor": 2000 / load}
    jobs = int(2000 + 30 * load)
    size = {"jobs": jobs, "warmup_fraction": 1 - 6 * load / jobs, "reps": 1, "seed": 1}
    callers = {"retry_rate": 0, "retry_floor": 0, "backoff": "50ms"}
    made = dl.sweep("services.graph", arrival_rate=load, **pulse | size | callers | how)
    return made.mean("goodput") / made.mean("offered")


@pytest.mark.parametrize(
    ("how", "collapses"),
    [
        ({}, 18),
        ({"retry_budget": "rate", "retry_share": 0.25}, 4),
        ({"retry_budget": "rate", "retry_share": 0.6}, 8),
        ({"retry_budget": "concurrency", "retry_share": 0.4, "backoff": None}, 8),
        ({"retry_budget": "throttle"}, 0),
        ({"retry_budget": "quota"}, 0),
        ({"queue": 50}, 0),
    ],
)
def test_it_predicts_where_the_simulation_stays_collapsed(how: dict[str, Any], collapses: int) -> None:
    """The overload comes before a rate budget has saved much credit; the next test has the other case."""
    both = SERVICE | {"max_attempts": [1, 2, 3, 4, 5]} | how
    simulated = np.array([after_overload(load, **both) for load in LOADS])
    both.pop("backoff", None)
    predicted = dl.sweep(MODEL, offered=LOADS, **POOL, **both).mean("success_after")
    np.testing.assert_array_equal(simulated < 0.5, predicted < 0.5)
    assert ((simulated < 0.01) | (simulated > 0.98)).all()
    assert (simulated < 0.5).sum() == collapses


def test_with_saved_credit_a_rate_budget_does_better_than_predicted() -> None:
    """Ten seconds of credit are spent at once, and the queue drains in the pause that follows."""
    both = SERVICE | {"max_attempts": 4, "retry_budget": "rate", "retry_share": 0.6}
    assert dl.run(MODEL, offered=700, **POOL, **both).success_after < 0.01
    assert after_overload(700, **both, period=11, burst_share=1 / 11) > 0.98


@pytest.mark.parametrize("queue", [180, 190, 210])
def test_it_predicts_how_deep_a_partial_collapse_is(queue: int) -> None:
    """A long back-off evens out the retries, as the mean field assumes."""
    both = SERVICE | {"queue": queue, "max_attempts": 3}
    predicted = dl.run(MODEL, offered=950, **POOL, **both).success_after
    assert 0.1 < predicted < 0.9
    assert after_overload(950, **both, backoff="2s", reps=16) == pytest.approx(predicted, abs=0.04)


@pytest.mark.parametrize("how", [{"queue": 185}, {"retry_budget": "quota"}])
def test_fluctuations_end_a_partial_collapse_that_the_mean_field_keeps(how: dict[str, Any]) -> None:
    both = SERVICE | {"max_attempts": 3} | how
    assert dl.run(MODEL, offered=880, **POOL, **both).success_after < 0.8
    assert after_overload(880, **both, reps=4) > 0.98


@pytest.mark.parametrize(("useful", "recovery"), [(0, 1 / 4), (0.5, 8 / 15), (1, 1)])
def test_the_bounds_of_the_hysteresis(useful: float, recovery: float) -> None:
    run = dl.run(MODEL, overload_goodput=useful)
    assert (run.recovery_load, run.collapse_load) == pytest.approx((recovery, 1), rel=1e-9)
    capped = dl.run(MODEL, overload_goodput=useful, retry_budget="rate", retry_share=0.1)
    assert capped.recovery_load == pytest.approx(max(recovery, 1 / 1.1), rel=1e-9)


@pytest.mark.parametrize(
    ("offered", "vulnerable", "success", "after"),
    [
        (0, False, 1, 1),
        (0.25, False, 1, 1),
        (0.250001, True, 1, 0),
        (1, True, 1, 0),
        (1.000001, False, 0, 0),
    ],
)
def test_regimes_up_to_their_edges(offered: float, vulnerable: bool, success: float, after: float) -> None:
    run = dl.run(MODEL, offered=offered, overload_goodput=0)
    assert run.vulnerable == vulnerable
    assert (run.success_ratio, run.success_after) == pytest.approx((success, after))


@pytest.mark.parametrize("layers", [1, 2, 3])
@pytest.mark.parametrize("offered", [0.1, 0.3, 0.6, 1.5])
def test_fixed_points_agree_with_iteration_from_both_ends(layers: int, offered: float) -> None:
    x = np.array([0.0, 100.0])
    for _ in range(300):
        failure = 1 - 0.9 * (1 - np.exp(-20 * np.maximum(0, 1 - x)))  # M/M/1 with a timeout of 20
        x = offered * sum(failure**i for i in range(2**layers))
    queue = {"overload_law": "queue", "nodes": 1, "queue": None, "timeout": 20, "error_probability": 0.1}
    run = dl.run(MODEL, offered=offered, layers=layers, max_attempts=2, **queue, keep=True)
    assert [run.amplification, run.amplification_after] == pytest.approx(x / offered)
    assert run.tables["fixed_points"]["stable"].tolist() == [True] + [False, True] * int(x[1] > 1.01 * x[0])


def test_a_smooth_turning_point_agrees_with_a_dense_search() -> None:
    run = dl.run(MODEL, overload_law="queue", nodes=1, queue=None, timeout=20, max_attempts=2, keep=True)
    x = np.linspace(0, 1, 200_001)
    loads = x / (1 + np.exp(-20 * (1 - x)))
    assert (run.collapse_load, run.recovery_load) == pytest.approx((loads.max(), 0.5), rel=1e-8)
    curve = run.tables["hysteresis"]
    unstable = curve["attempts"][~curve["stable"]]
    assert (np.diff(curve["attempts"]) > 0).all() and x[loads.argmax()] < unstable.min() < unstable.max() < 1


def test_layers_multiply_attempts_and_budgets() -> None:
    dead = {"error_probability": 1, "layers": 3, "retry_share": 0.1}
    found = dl.sweep(MODEL, **dead, retry_budget=["none", "rate", "throttle", "quota"]).mean("amplification")
    assert found == pytest.approx([64, 1.1**3, 1, 1])
    repeated = dl.run(MODEL, offered=0.01, error_probability=0.1, layers=3, repeated_failure=True)
    assert (repeated.amplification, repeated.success_ratio) == pytest.approx((0.9 + 0.1 * 64, 0.9))


@pytest.mark.parametrize("budget", ["none", "rate", "throttle", "quota"])
def test_two_layers_amplify_random_errors_as_in_the_simulation(budget: str) -> None:
    both = {"max_attempts": 3, "retry_budget": budget}
    chain = {"topology": "name=web, calls=db; name=db, error_probability=0.5", "timeout": None}
    simulated = dl.run("services.graph", **both, **chain, retry_rate=0, backoff=None, jobs=50_000)
    fluid = dl.run(MODEL, **both, offered=0.1, layers=2, error_probability=0.5)
    assert simulated.amplification == pytest.approx(fluid.amplification, rel=0.02)
    assert simulated.success_ratio == pytest.approx(fluid.success_ratio, abs=0.01)


@pytest.mark.parametrize("factor", [0.98, 1.02])
def test_a_peak_tips_the_pool_if_it_lasts_long_enough(factor: float) -> None:
    """Retries approach 3 * 1.2 during the peak, and sustain themselves once they exceed the spare 0.4."""
    peak_time = -factor * math.log(1 - 0.4 / 3.6)
    rows = dl.run(MODEL, overload_goodput=0, peak_time=peak_time, keep="response").series["response"]
    assert rows["attempts"][1] == pytest.approx(1.2 + 3.6 * (1 - math.exp(-0.1)))
    assert rows["attempts"][-1] == pytest.approx(2.4 if factor > 1 else 0.6)


def test_equal_nodes_fall_together_once_their_share_exceeds_the_limit() -> None:
    found = dl.sweep(MODEL, offered=[0.8, 0.85], failed_nodes=[0, 1, 2, 3])
    assert found.mean("cascade_size").tolist() == [[0, 0, 0, 7], [0, 0, 8, 7]]
    assert found.mean("spare_nodes")[:, 0].tolist() == [2, 1]


@pytest.mark.parametrize("spread", [0.2, 0.5, 1])
@pytest.mark.parametrize("offered", [0.2, 0.44, 0.5, 0.7, 0.75])
def test_a_cascade_agrees_with_failing_nodes_round_by_round(spread: float, offered: float) -> None:
    limits = np.linspace(1 - spread, 1 + spread, 9000)
    carried = (limits * np.arange(9000, 0, -1)).max() / 10_000
    while len(limits) and limits[0] < offered * 10_000 / len(limits):
        limits = limits[limits >= offered * 10_000 / len(limits)]
    run = dl.run(MODEL, offered=offered, nodes=10_000, failed_nodes=1000, limit_spread=spread)
    assert run.cascade_size == pytest.approx(9000 - len(limits), abs=5)
    assert run.cascade_load == pytest.approx(carried, rel=1e-3)


@pytest.mark.parametrize(
    ("how", "text"),
    [
        ({"failed_nodes": 10}, "must be less than nodes = 10"),
        ({"overload_law": "queue", "queue": None, "timeout": None}, "needs a timeout or a limited queue"),
        ({"retry_delay": 1e-6}, "at most 100000 times retry_delay"),
    ],
)
def test_what_is_refused(how: dict[str, Any], text: str) -> None:
    with pytest.raises(ValueError, match=text):
        dl.run(MODEL, **how)


@pytest.mark.parametrize("name", SERVICE)
def test_a_queue_that_the_cliff_ignores_is_refused(name: str) -> None:
    with pytest.raises(ValueError, match="only if overload_law is queue"):
        dl.run(MODEL, overload_law="cliff", **{name: SERVICE[name]})

"""What each kind of column gets: maxima, quantiles of few values, events that no run has met."""

import math
import pickle

import numpy as np
import pytest
from scipy import stats

import distlab as dl
from distlab._base import intervals

CALL = {"threads": 1, "progress": False}
RARE_CRASH = "kind=crash, target=random, rate=0.1, duration=1s"


@pytest.fixture(scope="module")
def jobs():
    """One job in each run."""
    return dl.sweep("batch.dag", **CALL)


def test_every_column_has_a_kind():
    kinds = {column.kind for model in dl.models() for column in model.columns}
    assert kinds == {"mean", "ratio", "count", "quantile", "maximum", "minimum", "code"}


def test_a_maximum_is_the_largest_value_seen(jobs):
    runs = jobs.array["makespan_max"]
    assert jobs.mean("makespan_max") == jobs.mean()["makespan_max"] == runs.max() >= jobs["makespan_p99"]
    assert jobs.ci("makespan_max").tolist() == [runs.max(), math.inf]
    assert jobs.mean("makespan_max", per_run=True) == pytest.approx(runs.mean())
    assert jobs.mean(per_run=True)["makespan_max"] == pytest.approx(runs.mean())
    assert jobs.stats("makespan_max", per_run=True)["se"] == pytest.approx(stats.sem(runs))


def test_so_is_that_of_a_number_and_that_of_a_service():
    queue = dl.sweep("messaging.queue", reps=5, **CALL)
    assert queue["backlog_max"] == queue.array["backlog_max"].max() > queue.mean("backlog_max", per_run=True)
    graph = dl.sweep("services.graph", topology="name=db", jobs=200, reps=5, keep="services", **CALL)
    assert graph["db.latency_max"] == pytest.approx(graph.array["latency_max"].max())


def test_a_quantile_of_single_values_gets_their_order_statistics(jobs):
    values = np.sort(jobs.array["makespan_max"])
    low, high = jobs.ci("makespan_p50")
    exact = stats.quantile_test(values, p=0.5).confidence_interval()
    assert values[3] * 0.99 <= low <= exact.low * 1.01 and exact.high * 0.99 <= high <= values[16] * 1.01
    assert jobs.ci("makespan_p99")[1] == math.inf and jobs.ci("makespan_p99")[0] < jobs["makespan_p99"]


def test_no_hit_is_a_bound_and_a_few_hits_are_skewed():
    population = dl.sweep("messaging.partitioned_log", faults=RARE_CRASH, reps=10, **CALL)
    assert not population.array["loss_ratio"].any()
    assert population.ci("loss_ratio").tolist() == [0, pytest.approx(1 - 0.05 ** (1 / 10))]
    assert 0 < population.ci("records_lost")[1] < math.inf
    few = dl.sweep("queueing.station", capacity=32, jobs=2000, **CALL)
    hits = np.count_nonzero(few.array["loss"])
    (low, high), mean = few.ci("loss"), few["loss"]
    assert 0 < hits <= 4 and 0 < low < mean and high - mean > 3 * (mean - low)


@pytest.mark.parametrize("confidence, most", [(0.95, 0.035), (0.999, 0.003)])
def test_the_lower_limit_of_two_runs_holds_near_the_end_of_the_range(confidence, most):
    pairs = np.random.default_rng(1).gamma(16, 1 / 16, (2000, 2))
    lows = np.array([intervals.mean(pair, intervals.Range(), confidence).low for pair in pairs])
    assert np.mean(lows > 1) < most


@pytest.mark.may_warn("unsettled")
def test_what_cannot_vary_is_exact():
    assert dl.sweep("queueing.station", jobs=500, **CALL).ci("loss").tolist() == [0, 0]
    assert dl.sweep("queueing.station", jobs=500, capacity=1000, **CALL).ci("loss")[1] > 0


def test_runs_that_have_all_missed_an_upset_allow_for_it():
    regions = {"duration": 200, "outage": 100, "client_pace": 10, "reps": 10, **CALL}
    never, seldom = (dl.sweep("replication.multi_region", failover_success=p, **regions) for p in (1, 0.999))
    assert not seldom.array["failed_failovers"].any()
    assert np.ptp(seldom.ci("downtime")) > 0.4 * seldom["downtime"] > 2 * np.ptp(never.ci("downtime"))


def test_a_comparison_keeps_its_intervals_in_a_pickle_and_skips_failed_runs():
    sweep = dl.sweep("queueing.station", arrival_rate=[50, 60], jobs=2000, **CALL)
    compared = sweep.compare("arrival_rate")
    again = pickle.loads(pickle.dumps(compared))
    for name in ("latency_mean", "latency_p99", "latency_max"):
        found = compared.difference(name)
        assert 0 < found["low"] <= found["mean"] == np.diff(sweep[name]) <= found["high"]
        np.testing.assert_equal(again.difference(name), found)
    lacking = sweep._like(failures=[(1, 3, "EBUDGET", "too long")]).compare("arrival_rate")
    assert lacking.difference("latency_mean")["n"] == 19 and lacking.differs("latency_mean")


def test_a_bound_of_one_side_does_not_hide_a_clear_difference():
    """With pauses, the bound counts whole runs."""
    sweep = dl.sweep("queueing.station", capacity=[1000, 5], jobs=2000, pause="1ms", **CALL)
    found = sweep.compare("capacity").difference("loss")
    assert sweep.ci("loss")[0, 1] > sweep["loss"][1] and found["low"] > 0.7 * found["mean"] > 0


def test_precision_does_not_wait_for_a_maximum_or_a_zero():
    goals = {"latency_max": 0.2, "loss": 0.1}
    assert dl.sweep("queueing.station", jobs=2000, capacity=1000, precision=goals, **CALL).reps == 20


def test_the_bound_of_a_count_without_a_hit_is_not_a_time_in_nanoseconds():
    safe = dl.sweep(dl.preset("order_pipeline"), **{"db.pattern": "polling"}, jobs=100, reps=2, seed=1)
    low, high = safe.ci("effects_lost")
    assert low == 0 and 50 < high < 1000

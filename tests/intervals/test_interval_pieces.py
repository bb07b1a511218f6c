"""The bound of a rare share counts the independent pieces of runs, or whole runs if these are in doubt.

The witnesses are the closed forms and long runs of `rare_events.py`; `make intervals` measures more sweeps.
"""

import ctypes

import covering
import numpy as np
import pytest
import rare_events
from scipy import stats

import distlab as dl
from probe import compile_model

STATION, GRAPH, BALANCER = "queueing.station", "services.graph", "services.load_balancer"
FANOUT, STALENESS = "queueing.fanout_latency", "quorum.probabilistic_staleness"
REPS = 5
OF_WHOLE_RUNS = 1 - 0.05 ** (1 / REPS)
SWEEPS = 40

# Settings with which no job is late or lost.
CALM = {
    STATION: {"servers": 4, "arrival_rate": 50, "deadline": "1000s", "jobs": 2000},
    GRAPH: {"timeout": "1s", "queue": 128, "jobs": 2000},
    BALANCER: {"offered_load": 0.2, "servers": 2, "timeout": "100s", "duration": 40},
    FANOUT: {"fanout": 4, "service": "exponential(10ms)", "deadline": "100s", "jobs": 2000},
}
TWO_TIERS = "name=web, calls=db, delay=1ms; name=db, fanout=2"


def admit_all(in_flight):
    return True


def bound_on_failures(model: str, **changes: object) -> float:
    """The upper limit of the share of failures in runs that have none."""
    sweep = covering.quietly(model, reps=REPS, seed=1, threads=1, **CALM[model] | changes)
    assert sweep["success_ratio"] == 1
    return 1 - sweep.ci("success_ratio")[0]


def test_a_large_pool_in_which_nobody_gives_up_has_a_narrow_bound():
    pool = {"servers": 30, "arrival_rate": 53, "service": "exponential(150ms)", "patience": "100ms"}
    sweep = covering.quietly(STATION, reps=10, seed=1, jobs=30_000, **pool)
    spare = 30 - 53 * 0.15
    memory = 0.15 * np.log(1e9) * (1 + 1 / spare) + 2 * (1 / 53 + 0.15 / 30) * (30 / spare) ** 2
    pieces = 10 * (27_000 / 53 // memory)
    assert sweep.ci("abandonment").tolist() == pytest.approx([0, 1 - 0.05 ** (1 / pieces)])
    assert sweep.ci("abandonment")[1] < 0.01
    assert sweep.ci("success_ratio").tolist() == pytest.approx([0.05 ** (1 / pieces), 1])


def test_independent_trials_have_the_exact_binomial_bound():
    sweep = covering.quietly(STALENESS, reps=REPS, seed=1, t="1s", trials=1000)
    exact = stats.binomtest(0, REPS * 1000, alternative="less").proportion_ci()
    assert sweep.ci("stale_fraction").tolist() == pytest.approx(list(exact))


@pytest.mark.parametrize(
    "model, changes",
    [
        *((model, {}) for model in CALM),
        (STATION, {"discipline": "ps"}),
        (GRAPH, {"topology": TWO_TIERS}),
        (BALANCER, {"balancer": "power_of_d"}),
        (FANOUT, {"utilisation": 0.3}),
    ],
)
def test_a_steady_system_without_feedback_counts_pieces(model, changes):
    assert 0 < bound_on_failures(model, **changes) < OF_WHOLE_RUNS / 10


@pytest.mark.parametrize(
    "model, changes",
    [
        (STATION, {"faults": "kind=slow, node=0, at=10s, lasts=1s, amount=2"}),
        (STATION, {"faults": "kind=pause, target=random, rate=0.0001, lasts=1s"}),
        (STATION, {"pause": "1s", "pause_interval": 10_000}),
        (STATION, {"profile": "ramp"}),
        (STATION, {"profile": "bursts"}),
        (STATION, {"load": "closed"}),
        (STATION, {"arrival_rate": 390}),  # it does not settle
        (STATION, {"arrival_rate": 500}),  # it is overloaded
        (STATION, {"service": "pareto(alpha=1.5, low=1ms)"}),
        (STATION, {"service": "mixture(0.999999: 10ms, 0.000001: 1h)"}),
        (STATION, {"shed": admit_all}),
        (GRAPH, {"max_attempts": 3}),
        (GRAPH, {"topology": f"{TWO_TIERS}, max_attempts=2"}),
        (GRAPH, {"topology": f"{TWO_TIERS}, breaker=calls"}),
        (GRAPH, {"topology": "name=web, calls=db; name=db, model=consensus.raft"}),
        (GRAPH, {"hedge_after": "50ms", "replicas": 2}),
        (GRAPH, {"leak_probability": 1e-9}),
        (GRAPH, {"crowd": 10}),
        (GRAPH, {"autoscaler": "target"}),
        (BALANCER, {"max_attempts": 2}),
        (BALANCER, {"balancer": "ring", "keys": 1000}),
        (BALANCER, {"layer": "l4"}),
        (BALANCER, {"outlier_detection": "consecutive"}),
        (BALANCER, {"added_servers": 1, "added_at": 20}),
        (FANOUT, {"utilisation": 0.3, "hedge_after": "50ms"}),
    ],
)
@pytest.mark.exact_rows  # the closed load has no use for the arrival_rate in CALM
def test_a_run_counts_as_a_whole_where_one_event_can_decide_it(model, changes):
    assert bound_on_failures(model, **changes) == pytest.approx(OF_WHOLE_RUNS)


def test_a_callers_workers_count_as_busy_while_it_waits():
    """The web server works for 1 ms, but holds its only worker for 21 ms of the 20 ms between requests."""
    chain = {"topology": "name=web, calls=db, service=1ms, workers=1; name=db, service=20ms"}
    settings = chain | {"arrival_rate": 50, "queue": None, "timeout": "1000s"}
    assert bound_on_failures(GRAPH, **settings) == pytest.approx(OF_WHOLE_RUNS)
    assert bound_on_failures(GRAPH, **settings, blocking=False) < OF_WHOLE_RUNS / 10


def test_a_point_that_is_measured_not_to_settle_counts_whole_runs():
    """Without a warm-up, the first quarter of many short runs is measurably too quick."""
    settings = {"arrival_rate": 80, "deadline": "1000s", "warmup_fraction": 0, "jobs": 1000, "seed": 1}
    many, few = (covering.quietly(STATION, reps=reps, **settings) for reps in (2000, 4))
    assert many.data.unsettled and not few.data.unsettled
    assert many.ci("success_ratio")[0] == pytest.approx(0.05 ** (1 / 2000))
    assert few.ci("success_ratio")[0] > 0.05 ** (1 / 4) + 0.1


@pytest.mark.parametrize("name", rare_events.CLOSED_FORMS)
def test_rare_shares_with_a_closed_form_are_covered(name):
    case = rare_events.CLOSED_FORMS[name]
    outcomes = list(rare_events.measure(case._replace(values=case.values[1:4]), SWEEPS, seed=1))
    assert any(outcome.without_hit > 0.1 and outcome.bound < 0.05 for outcome in outcomes)
    assert min(outcome.coverage for outcome in outcomes) >= stats.binom.ppf(0.001, SWEEPS, 0.95) / SWEEPS


def test_the_first_hits_lower_the_limit_step_by_step():
    """Sweeps in which 0, 1, 2 and 3 of ten runs lose a single job."""
    runs = covering.quietly(STATION, reps=200, seed=1, arrival_rate=50, capacity=13, jobs=5000)
    lost = np.round(runs.array["loss"].ravel() * 4500)
    without_hit, with_one = np.flatnonzero(lost == 0), np.flatnonzero(lost == 1)
    index = np.array([[*with_one[:hits], *without_hit[: 10 - hits]] for hits in range(4)])
    limits = covering.drawn(runs, index).ci("loss")[:, 1]
    assert (limits[:-1] / limits[1:] < 10).all()
    assert (limits >= stats.gamma.ppf(0.95, np.arange(4) + 1) / 45_000).all()  # as for independent jobs

    same = covering.drawn(runs, with_one[None, :2]).ci("loss")[0]
    assert same[0] < 1 / 4500 < same[1] < 0.02


def test_a_difference_of_two_calm_variants_is_narrow():
    sweep = covering.quietly(STATION, reps=REPS, seed=1, **CALM[STATION] | {"servers": [4, 5]})
    difference = sweep.compare("servers").difference("success_ratio")
    assert -OF_WHOLE_RUNS / 10 < difference["low"].item() < 0 < difference["high"].item() < OF_WHOLE_RUNS / 10


def test_a_stored_sweep_and_a_point_of_it_have_the_same_bounds(tmp_path):
    sweep = covering.quietly(STATION, reps=REPS, seed=1, **CALM[STATION] | {"arrival_rate": [50, 500, 100]})
    limits = sweep.ci("success_ratio")
    assert len(set(limits[:, 0])) == 3
    sweep.save(tmp_path / "calm.npz")
    np.testing.assert_array_equal(dl.load(tmp_path / "calm.npz").ci("success_ratio"), limits)
    np.testing.assert_array_equal(sweep.sel(arrival_rate=100).ci("success_ratio"), limits[2])


@pytest.mark.desktop
def test_a_study_in_c_has_the_same_limits(tmp_path):
    compile_model(tmp_path / "driver.so", ["study_driver.c"])
    capacities = [8, 12, 13, 30]
    words = ["set", "arrival_rate", "50", "set", "jobs", "5000", "axis", "capacity", "8, 12, 13, 30"]
    calls = (ctypes.c_char_p * (len(words) + 1))(*map(str.encode, words))
    numbers, error = np.zeros((len(capacities), 6)), ctypes.create_string_buffer(1000)
    ctypes.CDLL(str(tmp_path / "driver.so")).run_study(
        STATION.encode(), calls, b"loss", numbers.ctypes, error
    )
    assert not error.value
    sweep = covering.quietly(STATION, reps=3, seed=1, arrival_rate=50, jobs=5000, capacity=capacities)
    np.testing.assert_array_equal(numbers[:, 4:], sweep.ci("loss"))
    assert numbers[-1, 3] == 0 and numbers[-1, 5] < 0.01

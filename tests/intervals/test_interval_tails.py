"""Intervals allow for what no run has met: the far tail of a distribution, and a rare loss."""

import math

import numpy as np
import pytest
import unseen
from scipy import integrate, optimize, stats

import distlab as dl
from distlab._base import intervals
from distlab._outputs import merged

CALL = {"threads": 1, "progress": False}
STATION = "queueing.station"
HEAVY = {"arrival_rate": 30, "jobs": 1000, "service": "lognormal(mean=10ms, scv=8)"}
MEAN = 0.01 + 0.3 * 0.01 * (1 + 8) / (2 * 0.7)  # Pollaczek and Khinchine
UNBOUNDED = {"arrival_rate": 30, "jobs": 500, "service": "pareto(alpha=1.8, low=1ms)"}
RULE_OF_THREE = 1 - 0.05 ** (1 / 20)

pytestmark = pytest.mark.may_warn("unsettled")


def asked(limit, seed, **changes):
    spec = {"model": STATION, "parameters": HEAVY | changes}
    return dl.whatif(spec, asserts=[f"latency_mean < {limit!r}"], seed=seed, **CALL)


def allowance(sweep, column):
    """The margin above the mean, as a multiple of that from the runs' values alone."""
    plain = intervals.mean(merged.singles(sweep, column).ravel(), intervals.Range(), 0.95)
    return (sweep.ci(column)[1] - sweep[column]) / (plain.high - plain.mean)


@pytest.mark.parametrize("name", ["one message in 10 000 is lost", "lognormal, scv 50, 30 % load"])
def test_the_truth_is_held_although_most_sweeps_miss_what_decides_it(name):
    coverage, upper_limit = unseen.measure(unseen.CASES[name]._replace(many_reps=5000), range(1, 101))
    assert coverage >= 0.93 and upper_limit < 3


def test_a_limit_at_the_true_mean_holds_at_most_5_times_in_100():
    assert sum(asked(MEAN, seed).verdict == "holds" for seed in range(200)) <= 10


def test_a_clear_case_is_still_decided():
    assert [asked(factor * MEAN, 1).verdict for factor in (3, 0.3)] == ["holds", "fails"]


def test_a_what_if_has_the_interval_of_a_sweep():
    answer = asked(MEAN, 1).verdicts[0]
    assert [answer.low, answer.high] == dl.sweep(STATION, seed=1, **HEAVY, **CALL).ci("latency_mean").tolist()


def test_the_factor_on_the_mean_is_that_of_chernoffs_bound():
    squares = stats.lognorm(2 * math.sqrt(math.log(1 + 8)))

    def bound(log_theta):
        """By Markov's inequality, at most 5 in 100 means of 20 * 900 measured draws are below this."""
        theta = math.exp(log_theta)
        lost = integrate.quad(
            lambda z: math.expm1(-theta * math.exp(squares.args[0] * z)) * math.exp(-z * z / 2), -8, 12
        )[0]
        return (math.log(0.05) / 18_000 - math.log1p(lost / math.sqrt(2 * math.pi))) / theta

    least_mean = -optimize.minimize_scalar(lambda x: -bound(x), bounds=(-16, -6), method="bounded").fun
    sweep = dl.sweep(STATION, **HEAVY, **CALL)
    assert merged.tails(sweep, 0.95)[0, 0] == pytest.approx(squares.mean() / least_mean, rel=0.01)


def test_the_factor_for_a_quantile_is_that_of_the_tilted_draws():
    """The unlucky sample lacks more of its own standard deviations than one of exponential draws does."""

    def shortfall(distribution):
        values = np.geomspace(1e-4, 1e5, 4000)
        chances = distribution.pdf(values) * values
        chances /= chances.sum()

        def tilt(log_theta):
            weights = chances * np.exp(-math.exp(log_theta) * values)
            return weights / weights.sum()

        def excess(log_theta):
            return stats.entropy(tilt(log_theta), chances + 1e-300) + math.log(0.05) / 18_000

        unlucky = tilt(optimize.brentq(excess, -12, 0))
        mean = unlucky @ values
        return (chances @ values - mean) / math.sqrt(unlucky @ (values - mean) ** 2)

    factor = shortfall(stats.lognorm(math.sqrt(math.log(1 + 8)))) / shortfall(stats.expon())
    sweep = dl.sweep(STATION, **HEAVY, **CALL)
    assert factor > 1.05 and merged.tails(sweep, 0.95)[0, 2] == pytest.approx(factor, rel=0.01)


@pytest.mark.parametrize(
    "settings",
    [
        {"service": "exponential(10ms)"},
        {"service": "gamma(mean=10ms, scv=2)"},
        {"service": "hyperexponential(mean=10ms, scv=2)"},
        {"service": "lognormal(mean=10ms, scv=0.5)"},
        {"service": "bimodal(fast=5ms, slow=20ms, p=0.1)"},
        {"interarrival": "lognormal(mean=1, scv=20)"},
    ],
    ids=str,
)
def test_a_light_tail_or_a_long_gap_needs_no_allowance(settings):
    sweep = dl.sweep(STATION, arrival_rate=30, jobs=2000, **settings, **CALL)
    assert 0.999 < allowance(sweep, "latency_mean") < 1.1


def test_only_times_and_backlogs_get_it():
    """A sweep that has met a large value needs none, because its own margin is wide."""
    sweeps = [dl.sweep(STATION, seed=seed, **HEAVY, **CALL) for seed in range(5)]
    for column in ("wait", "queue_length_mean"):
        assert max(allowance(sweep, column) for sweep in sweeps) > 1.3
    assert max(allowance(sweep, "throughput") for sweep in sweeps) < 1.1


def test_a_tail_in_a_table_counts_also_for_the_service():
    topology = "name=a, calls=b; name=b, service=lognormal(mean=1ms, scv=9)"
    sweep = dl.sweep("services.graph", topology=topology, jobs=200, keep="services", **CALL)
    assert allowance(sweep, "latency_mean") > 1.3 and allowance(sweep, "b.latency_mean") > 1.3


def test_paired_runs_share_their_tail():
    sweep = dl.sweep(STATION, **HEAVY | {"arrival_rate": [30, 33], "jobs": 10_000}, **CALL)
    found = sweep.compare("arrival_rate").difference("latency_mean")
    assert 0 < found["low"] < 0.01 * 4.5 * (0.33 / 0.67 - 0.3 / 0.7) < found["high"]


def test_an_infinite_variance_leaves_the_limit_open_and_says_why():
    services = ["10ms", UNBOUNDED["service"], "pareto(alpha=1.8, low=1ms, high=10s)"]
    sweep = dl.sweep(STATION, **UNBOUNDED | {"service": services}, discipline="ps", reps=3, **CALL)
    assert np.isinf(sweep.ci("latency_mean")[:, 1]).tolist() == [False, True, False]
    assert "infinite variance" in sweep.why_no_limit("latency_mean")[1] and "infinite variance" in str(sweep)
    undecided = asked(10, 1, **UNBOUNDED, discipline="ps")
    assert undecided.verdict == "undecided" and undecided.reasons[0].reps is None


def test_a_plot_says_it_too():
    sweep = dl.sweep(STATION, **UNBOUNDED | {"arrival_rate": [10, 30]}, discipline="ps", reps=3, **CALL)
    notes = [sweep.plot(y=y).figure.get_supxlabel() for y in ("latency_mean", "throughput")]
    assert ["infinite variance" in " ".join(note.split()) for note in notes] == [True, False]


def test_precision_does_not_wait_for_a_limit_that_cannot_come():
    with pytest.warns(dl.DistlabWarning, match="no number of repetitions reaches the precision"):
        assert dl.sweep(STATION, **UNBOUNDED, discipline="ps", precision=0.1, **CALL).reps == 20


def test_runs_that_agree_get_the_rule_of_three():
    sweep = dl.sweep(unseen.COMMIT, **unseen.RARE_LOSS | {"loss": 1e-9}, **CALL)
    assert sweep.ci("messages") == pytest.approx([240 * (1 - RULE_OF_THREE), 240 * (1 + RULE_OF_THREE)])
    waits_for_timeout = 1 - 0.05 ** (1 / 400)  # of the transactions, for 1 s each
    high = sweep.ci("completion_time_mean")[1]
    assert high == pytest.approx(0.007 * (1 + RULE_OF_THREE) + waits_for_timeout)


def test_a_call_without_chance_is_exact_and_a_rare_draw_is_chance():
    steady = {"arrival_rate": 50, "interarrival": "constant(1)", "jobs": 100, **CALL}
    exact = dl.sweep(STATION, service="10ms", **steady)
    for column in ("latency_mean", "latency_p99", "throughput", "utilisation"):
        assert np.ptp(exact.ci(column)) == 0
    rare = dl.sweep(STATION, service="bimodal(fast=10ms, slow=1s, p=1e-9)", **steady)
    assert rare["throughput"] == exact["throughput"] and np.ptp(rare.ci("throughput")) > 0


@pytest.mark.may_warn("flat_axis")
def test_a_variant_that_has_changed_no_run_may_still_change_one():
    settings = unseen.RARE_LOSS | {"loss": [0, 1e-9], "delay": "exponential(1ms)"}
    found = dl.sweep(unseen.COMMIT, **settings, **CALL).compare("loss").difference("latency_mean")
    assert found["low"] < found["mean"] == 0 < found["high"]


@pytest.mark.parametrize("exact_reps", [1, 5])
def test_a_difference_from_an_exact_value_has_the_error_of_the_runs(exact_reps):
    exact = dl.sweep("queueing.network", reps=exact_reps, **CALL)
    runs = dl.sweep("queueing.network", method="simulation", reps=5, **CALL)
    expected = runs.ci("throughput") - exact["throughput"]
    found = dl.compare(exact, runs).difference("throughput")
    assert [found["low"].item(), found["high"].item()] == pytest.approx(expected)
    assert dl.compare(runs, exact).difference("throughput")["low"] == pytest.approx(-expected[1])

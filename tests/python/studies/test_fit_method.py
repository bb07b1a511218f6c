"""dl.fit: known settings are recovered, doubts are named, and predictions agree with closed forms.

The coverage of the intervals over hundreds of load tests is in benchmarks/fitting.py.
"""

import math
import pickle

import numpy as np
import pytest

import distlab as dl

pytest.importorskip("scipy")

STATION, ANALYTIC, GRAPH = "queueing.station", "queueing.analytic", "services.graph"
LATENCIES = ["latency_p50", "latency_p99"]
MEAN = {"service.mean": ("1ms", "100ms")}
POOL = MEAN | {"servers": (1, 16)}
RATE = {"service_rate": (70, 1000)}
LOADS = np.array([10.0, 25, 40, 50, 60])
SMALL = {"jobs": 1000, "reps": 16, "threads": 1}


def load_test(loads, columns, model=STATION, jobs=1000, seed=5, **system):
    rows = np.array([(load,) for load in loads], [("arrival_rate", float)])
    runs = dl.sweep(model, design=rows, reps=1, crn=False, seed=seed, jobs=jobs, **system)
    return {"arrival_rate": loads} | {name: runs[name] for name in columns}


def mm1(seed=None, error=0.03):
    """The mean latency of M/M/1 with a service rate of 100, with relative errors if there is a seed."""
    errors = 0 if seed is None else error * np.random.default_rng(seed).normal(size=len(LOADS))
    return {"arrival_rate": LOADS, "latency_mean": np.exp(errors) / (100 - LOADS)}


def covers(fit, name, value):
    return fit.intervals[name][0] <= value <= fit.intervals[name][1]


@pytest.fixture(scope="module")
def pool():
    data = load_test([50, 120, 200, 280, 330], [*LATENCIES, "goodput", "success_ratio"], jobs=4000, servers=4)
    return dl.fit(STATION, data, vary=POOL | {"discipline": ["fifo", "lifo"]}, **SMALL | {"jobs": 4000})


def test_median_and_sigma_come_back_from_two_percentiles():
    data = load_test([20, 40, 60, 80], LATENCIES, jobs=10_000, service="lognormal(median=7ms, sigma=0.8)")
    vary = {"service.median": ("1ms", "50ms"), "service.sigma": (0.1, 2)}
    fit = dl.fit(STATION, data, vary=vary, service="lognormal(median=2ms, sigma=1.5)", jobs=10_000, threads=1)
    assert fit.values == pytest.approx({"service.median": 0.007, "service.sigma": 0.8}, rel=0.05)
    assert covers(fit, "service.median", 0.007) and covers(fit, "service.sigma", 0.8)
    assert fit.fits and not (fit.confounded or fit.undetermined or fit.at_edge)


def test_an_integer_and_a_choice_are_found(pool):
    assert (pool.intervals["servers"], pool.intervals["discipline"]) == ((4, 4), ["fifo"])
    assert covers(pool, "service.mean", 0.01) and pool.fits and not pool.confounded


def test_intervals_are_those_of_ordinary_least_squares_where_that_applies():
    from scipy import optimize, stats

    data = mm1(seed=1)
    (rate,), variance = optimize.curve_fit(
        lambda x, mu: -np.log(mu - x), LOADS, np.log(data["latency_mean"]), 99
    )
    half = stats.t.ppf(0.975, len(LOADS) - 1) * math.sqrt(variance[0, 0])
    fit = dl.fit(ANALYTIC, data, vary=RATE)
    assert fit.values["service_rate"] == pytest.approx(rate, rel=1e-4)
    assert np.ptp(fit.intervals["service_rate"]) == pytest.approx(2 * half, rel=0.01)
    stated = dl.fit(ANALYTIC, data | {"latency_mean_se": 0.05 * data["latency_mean"]}, vary=RATE)
    half = 1.96 * 0.05 / math.sqrt(np.sum((rate - LOADS) ** -2))
    assert np.ptp(stated.intervals["service_rate"]) == pytest.approx(2 * half, rel=0.01)


def test_intervals_of_a_noisy_model_are_as_wide_as_its_estimates_scatter():
    loads, found = [20, 45, 70], []
    tests = dl.sweep(STATION, arrival_rate=loads, jobs=300, reps=20, crn=False).array
    for k in range(20):
        data = {"arrival_rate": loads} | {name: tests[name][:, k] for name in LATENCIES}
        fit = dl.fit(
            STATION, data, vary=MEAN, jobs=300, seed=k, hold_out=False, confidence=0.7, reps=16, threads=1
        )
        found.append(covers(fit, "service.mean", 0.01))
    assert 10 <= sum(found) <= 18  # 97.5 % of a binomial distribution with 20 trials and 0.7


def test_a_ratio_is_named_and_still_predicts():
    data = load_test([50, 100, 150, 200, 250], ["utilisation"], servers=4)
    fit = dl.fit(STATION, data, vary=POOL, **SMALL)
    assert [one[:2] for one in fit.confounded] == [(("service.mean", "servers"), "service.mean / servers")]
    assert fit.intervals["servers"] == (1, 16) and "unknown" in str(fit)
    busy, latency = fit.predict(["utilisation", "latency_mean"], arrival_rate=300).values()
    assert busy.low < 0.75 < busy.high < 1.3 * busy.low and latency.high > 3 * latency.low


TIERS = {"api.service.mean": ("0.5ms", "30ms"), "db.service.mean": ("0.5ms", "30ms")}
SLOW_DB = {"api.service.mean": 0.002, "db.service.mean": 0.008}


def test_a_sum_is_named():
    graph = {"topology": "name=api, calls=db; name=db", "jobs": 300}
    data = load_test([20, 40, 60, 80], ["latency_mean"], GRAPH, **graph, **SLOW_DB)
    fit = dl.fit(GRAPH, data, vary=TIERS, reps=16, hold_out=False, **graph)
    assert sorted(fit.confounded[0].combination.split(" + ")) == list(TIERS)
    assert fit.settings["api.service"].mean + fit.settings["db.service"].mean == pytest.approx(0.01, rel=0.05)


def test_two_tiers_that_can_be_exchanged_give_two_solutions():
    graph = {"topology": "name=api, calls=db, blocking=false; name=db", "workers": 1, "jobs": 1000}
    data = load_test([20, 50, 80, 95], LATENCIES, GRAPH, **graph, **SLOW_DB)
    fit = dl.fit(GRAPH, data, vary=TIERS, reps=16, hold_out=False, **graph)
    assert fit.confounded[0].names == tuple(TIERS)
    assert all(covers(fit, name, value) for name in TIERS for value in SLOW_DB.values())


def test_no_influence_a_lower_limit_and_an_edge_are_told():
    data = load_test([20, 40, 60], [*LATENCIES, "success_ratio"])
    fit = dl.fit(STATION, data, vary=MEAN | {"deadline": ("2s", "10s")}, **SMALL)
    assert fit.undetermined == ["deadline"] and "do not determine deadline" in str(fit)
    fit = dl.fit(STATION, data, vary=MEAN | {"deadline": ("1ms", "10s")}, **SMALL)
    assert not fit.undetermined and "only tell that deadline is at least" in str(fit)
    assert fit.intervals["deadline"][0] > data["latency_p50"][-1] and fit.intervals["deadline"][1] == 10
    fit = dl.fit(ANALYTIC, mm1(), vary={"service_rate": (70, 98)})
    assert fit.at_edge == ["service_rate"] and fit.intervals["service_rate"][1] == 98


@pytest.mark.parametrize(("rounds", "against"), [(1, "runs of this length"), (3, "repeated rows")])
def test_a_wrong_model_is_rejected(rounds, against):
    data = load_test([20.0, 40, 60] * rounds, LATENCIES, service="lognormal(median=7ms, sigma=0.2)")
    fit = dl.fit(STATION, data, vary=MEAN, hold_out=False, **SMALL)
    assert not fit.fits and "does not fit" in fit.notes[0] and against in fit.notes[0]


def test_held_out_values_are_those_of_a_fit_without_them():
    data = mm1()
    data["latency_mean"][-1] *= 1.5
    in_turn, named = (dl.fit(ANALYTIC, data, vary=RATE, hold_out=rows) for rows in (True, [-1]))
    assert named.values["service_rate"] == pytest.approx(100) and in_turn.values["service_rate"] < 97
    assert np.isnan(named.held_out[:-1]).all()
    for fit in (in_turn, named):
        assert fit.held_out[-1] == pytest.approx(1 / 40, rel=0.005)
        assert fit.errors["latency_mean"].highest == pytest.approx(-1 / 3, abs=0.005)
    assert np.isnan(dl.fit(ANALYTIC, data, vary=RATE, hold_out=False).held_out).all()


def test_an_integer_that_only_the_highest_load_tells_is_forgotten_without_it():
    data = load_test([20, 40, 60, 360], LATENCIES, jobs=500, servers=4)
    small = {"vary": POOL, "jobs": 500, "reps": 8, "threads": 1}
    in_turn, named = (dl.fit(STATION, data, hold_out=rows, **small) for rows in (True, [-1]))
    assert in_turn.values["servers"] == 4 != named.values["servers"]
    assert in_turn.held_out[-2:] == pytest.approx(named.held_out[-2:], rel=0.3)


def test_a_disturbed_row_is_named():
    data = load_test([10, 20, 30, 40, 50], LATENCIES)
    data["latency_p99"] = data["latency_p99"] * [1, 8, 1, 1, 1]
    fit = dl.fit(STATION, data, vary=MEAN, hold_out=False, **SMALL)
    assert "Row 1 (arrival_rate 20/s) is further from the model" in " ".join(fit.notes)
    assert not fit.fits and "does not fit" in str(fit.load_at("latency_p99", times=2))
    fit = dl.fit(STATION, data, vary=MEAN, hold_out=[1], **SMALL)
    assert fit.fits and "further from" not in " ".join(fit.notes)


def test_a_timeout_is_found_amid_a_retry_storm():
    graph = {"workers": 2, "service": "exponential(10ms)", "jobs": 600, "max_attempts": 3, "queue": 128}
    data = load_test(
        [50, 120, 180, 260], [*LATENCIES, "success_ratio"], GRAPH, seed=77, timeout=0.08, **graph
    )
    fit = dl.fit(GRAPH, data, vary=MEAN | {"timeout": ("10ms", "2s")}, hold_out=False, threads=1, **graph)
    assert 0.04 < fit.intervals["timeout"][0] < 0.08 < fit.intervals["timeout"][1] < 0.16
    assert "% of the requests fail" in str(fit.load_at("latency_p50", times=3))


def test_the_picture_reaches_the_knee():
    data = {"arrival_rate": LOADS / 2, "latency_mean": 1 / (100 - LOADS / 2)}
    end = dl.fit(ANALYTIC, data, vary=RATE).plot().axes.get_xlim()[1]
    assert end == pytest.approx(100 - 95 / 4, rel=0.01)  # where the latency is four times that at 5/s


def test_predictions_carry_the_interval_of_the_setting():
    fit = dl.fit(ANALYTIC, mm1(seed=2), vary=RATE)
    rates = np.array([fit.values["service_rate"], *fit.intervals["service_rate"]])
    assert fit.predict(arrival_rate=85)["latency"] == pytest.approx(1 / (rates[[0, 2, 1]] - 85), rel=1e-3)
    assert fit.load_at("latency_mean", "100ms") == pytest.approx(rates - 10, rel=2e-3)
    assert fit.load_at("latency_mean", times=2) == pytest.approx((rates + 10) / 2, rel=2e-3)
    assert fit.load_at("utilisation", 2).value > 90
    told = str(pickle.loads(pickle.dumps(fit.load_at("latency_mean", "100ms"))))
    assert told.startswith(
        f"latency_mean reaches 100 ms at arrival_rate {rates[0] - 10:.3g}/s (95 % interval"
    )
    assert "does not cross 1 ms" in str(fit.load_at("latency_mean", "1ms"))
    assert fit.predict(arrival_rate=[10, 20], service_rate=30)["latency_mean"].high == pytest.approx(
        [0.05, 0.1]
    )


def test_a_prediction_names_the_requests_that_fail(pool):
    predicted = pool.predict("latency_p99", arrival_rate=[100, 800], capacity=8)
    assert "% of the jobs are lost" in str(predicted) and "<table" in predicted._repr_html_()
    assert list(predicted.frame())[-3:] == ["latency_p99", "latency_p99_low", "latency_p99_high"]
    assert math.isinf(pool.load_at("goodput", 1000).value)


def test_settings_go_into_other_calls(pool):
    assert dl.run(STATION, **pool.settings).params["service"].mean == pytest.approx(
        pool.values["service.mean"]
    )
    later = dl.sample(STATION, vary=POOL, points=4, reps=1, **pool.settings.without("servers"))
    assert later.points == 4


def test_a_result_pickles_prints_and_draws(pool):
    copy = pickle.loads(pickle.dumps(pool))
    assert str(copy) == str(pool) and "only 4" in str(copy) and "only 4" in copy._repr_html_()
    assert copy.frame()["setting"].tolist() == list(pool.values) and len(copy.frame("value")) == 20
    picture = copy.plot()
    assert len(picture.axes) == 3 and picture.axes[0].get_xlim()[1] > 400 and not picture.clashes()


def test_shares_at_their_ends_missing_cells_and_columns_without_a_value():
    data = load_test([20, 60, 150, 300], ["loss", "utilisation", "goodput"], capacity=20)
    data["goodput"][1] = np.nan
    assert data["loss"][0] == 0 and data["utilisation"][-1] == 1
    fit = dl.fit(STATION, data, vary=MEAN, capacity=20, **SMALL)
    assert covers(fit, "service.mean", 0.01) and len(fit.measured) == 11
    beyond = {"arrival_rate": [20, 50, 500], "latency_mean": [1 / 80, 1 / 50, 0.05]}
    fit = dl.fit(ANALYTIC, beyond, vary={"service_rate": (60, 200)})
    assert not fit.fits and "no value for 1 of the measurements" in str(fit)
    assert fit.values["service_rate"] == pytest.approx(100, rel=1e-3)


def test_a_fit_depends_on_its_seed_alone_and_resumes(tmp_path):
    data, small = load_test([20, 60], LATENCIES), {"vary": MEAN, "jobs": 200, "reps": 8, "hold_out": False}
    first = dl.fit(STATION, data, threads=1, checkpoint=tmp_path, **small)
    files = sorted(tmp_path.iterdir())
    assert dl.fit(STATION, data, threads=2, checkpoint=tmp_path, **small).intervals == first.intervals
    assert sorted(tmp_path.iterdir()) == files
    assert dl.fit(STATION, data, threads=2, **small).intervals == first.intervals


@pytest.mark.parametrize(
    ("model", "vary", "column", "fixed"),
    [
        ("queueing.scalability_law", {"contention": (0, 0.5)}, "throughput", {}),
        ("queueing.fanout_latency", {"fanout": (1, 1000)}, "latency_p50", {"jobs": 100}),
    ],
)
def test_other_models(model, vary, column, fixed):
    runs, name = dl.sweep(model, reps=3, **fixed), next(iter(vary))
    fit = dl.fit(
        model,
        {column: runs.array[column].reshape(-1)},
        vary=vary,
        reps=8,
        unit="s" if fixed else None,
        **fixed,
    )
    assert covers(fit, name, runs.params[name]) and not fit.plot().clashes()


@pytest.mark.parametrize(
    ("arguments", "error"),
    [
        ({"hold_out": [5]}, "the rows have the numbers 0 to 4"),
        ({"hold_out": range(5)}, "leaves no measurement"),
        ({"hold_out": [True]}, "needs 5 entries"),
        ({"hold_out": 0.2}, "hold_out must be True, False or a list"),
        ({"crn": False}, "no argument crn"),
        ({"reps": 2}, "reps"),
        ({"arrival_rate": 5}, "arrival_rate"),
    ],
)
def test_bad_arguments(arguments, error):
    with pytest.raises((TypeError, ValueError), match=error):
        dl.fit(ANALYTIC, mm1(), **{"vary": RATE} | arguments)


def test_bad_questions(pool):
    for ask, error in [
        (lambda: pool.predict(), "arrival_rate varies in the measurements"),
        (lambda: pool.predict(arrival_rate=[1, 2], servers=[1, 2, 3]), "the same length"),
        (lambda: pool.load_at("latency_p99"), "either a value"),
        (lambda: pool.load_at("latency_p99", times=2, arrival_rate=1), "looks for arrival_rate"),
        (lambda: pool.settings.without("server"), "did you mean"),
    ]:
        with pytest.raises((TypeError, ValueError, KeyError), match=error):
            ask()

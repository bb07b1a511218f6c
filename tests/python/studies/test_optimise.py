"""``dl.optimise`` against brute force and closed forms, its costs, and what its result says."""

import itertools
import pickle
import sys
from pathlib import Path

import numpy as np
import pytest

import distlab as dl
from distlab._outputs import unanswered
from distlab._studies.optimise.confirm import Confirmation, intervals_of
from distlab._studies.optimise.cost import Cost
from distlab._studies.optimise.surrogate import Surrogate
from distlab._studies.space.runner import Runner
from distlab._studies.space.space import Space

scipy_optimize = pytest.importorskip("scipy.optimize", reason="optional: the studies extra")
ANALYTIC, STATION = "queueing.analytic", "queueing.station"
MMC = {"system": "mmc", "arrival_rate": 400}
NOISY = {"vary": {"servers": (1, 12), "discipline": ["fifo", "lifo"]}, "arrival_rate": 400, "jobs": 500}


def test_an_exact_model_gives_the_optimum_of_brute_force():
    servers, rates = range(1, 41), range(10, 310, 10)
    with pytest.warns(dl.DistlabWarning, match="no steady state"):
        latency = dl.sweep(ANALYTIC, servers=list(servers), service_rate=list(rates), **MMC)["latency_mean"]
    costs = np.array([c * (50 + rate**1.2) for c, rate in itertools.product(servers, rates)])
    best = dl.optimise(
        ANALYTIC, vary={"servers": (1, 40), "service_rate": list(rates)}, runs_max=len(costs) // 10,
        cost="servers * (50 + service_rate ** 1.2)", goals="latency_mean < 12ms", **MMC,
    )  # fmt: skip
    assert best.confirmed and best.runs <= len(costs) // 10
    assert best.cost == pytest.approx(costs[latency.reshape(-1) < 0.012].min())
    assert dl.run(ANALYTIC, **best.settings)["latency_mean"] == best.answer.results["latency_mean"].value
    assert not any(check.meets for check in best.neighbours.values())


def test_a_real_range_and_a_cost_with_results_match_the_closed_form():
    """In M/M/1 the cost mu + k / (mu - lambda) is lowest at mu = lambda + sqrt(k)."""
    best = dl.optimise(
        ANALYTIC, vary={"service_rate": (20, 900)}, arrival_rate=400, runs_max=100,
        cost=lambda v: v["service_rate"] + 1e4 * v["latency_mean"],
    )  # fmt: skip
    assert best.values["service_rate"] == pytest.approx(500, rel=0.01) and not best.edges


def test_a_service_graph_gives_the_optimum_of_its_grid():
    sys.path.insert(0, str(Path(__file__).parents[3] / "benchmarks"))
    cheapest = pytest.importorskip("cheapest", reason="optional: benchmarks are not here")
    problem = cheapest.PROBLEMS["graph"]
    vary = {
        "api.replicas": (1, 3),
        "api.workers": [8, 12],
        "db.workers": (8, 11),
        "db.timeout": ["20ms", "0.1s"],
    }
    grid = cheapest.Grid(problem | {"vary": vary})
    assert grid.has(cheapest.search(problem, runs_max=500))


def test_the_answer_comes_from_unseen_seeds_and_not_from_the_threads(monkeypatch):
    calls, run = [], Runner.run

    def watched(self, points, **options):
        calls.append((options["stream"], run(self, points, **options)))
        return calls[-1][1]

    question = {"cost": "servers", "goals": "latency_p99 < 70ms", "runs_max": 150, **NOISY}
    other = dl.optimise(STATION, threads=2, **question)
    monkeypatch.setattr(Runner, "run", watched)
    best = dl.optimise(STATION, threads=1, **question)
    assert str(best) == str(other) == str(pickle.loads(pickle.dumps(best)))
    assert sum(sweep.points * sweep.reps for _, sweep in calls) == best.runs <= 150
    value = best.answer.results["latency_p99"].value
    (source,) = [sweep for _, sweep in calls if value in sweep["latency_p99"]]
    assert [sweep.seed for _, sweep in calls].count(source.seed) == 1
    assert best.confirmed and best.neighbours["servers"].cost == best.cost - 1
    assert best.frame()["check"][0] == "answer" and "holds" in best._repr_html_()
    assert best.plot().clashes() == []


def test_a_checkpoint_repeats_no_run(tmp_path, monkeypatch):
    question = {"cost": "servers", "goals": "latency_p99 < 70ms", "runs_max": 40, "checkpoint": tmp_path}
    first = dl.optimise(STATION, **question, **NOISY)
    monkeypatch.setattr("distlab._engine.executor.run_task", None)
    assert str(dl.optimise(STATION, **question, **NOISY)) == str(first)


def test_the_nearest_point_is_not_an_answer():
    best = dl.optimise(ANALYTIC, vary={"servers": (2, 6)}, cost="servers", goals="wait < 1us", **MMC)
    assert not best and best.nearest.values == {"servers": 6} and best.edges == {"servers": "high"}
    assert "no setting meets the goals" in str(best) and "misses wait < 1us" in str(best)
    with pytest.raises(ValueError, match="came nearest"):
        dl.run(ANALYTIC, **best.settings)


def test_the_nearest_point_is_not_the_one_with_the_fewest_runs():
    asked = {"cost": "servers", "goals": "utilisation < 0.1", "arrival_rate": 50, "jobs": 200, "runs_max": 20}
    assert dl.optimise(STATION, vary={"servers": [1, 2]}, **asked).nearest.values == {"servers": 2}


def test_the_interval_of_a_quantile_allows_for_bursts():
    """In M/M/1 the latency is exponential, so its p99 is log(100) / (mu - lambda)."""
    space, truth = Space(STATION, {"servers": [1]}, {"arrival_rate": 70, "jobs": 400}), np.log(100) / 30
    with Runner(space, threads=1) as runner:
        sweep = runner.run(np.zeros((60, 1)), reps=60, crn=False)
    _, low, high = intervals_of(sweep, "latency_p99", 0.95, unanswered.NO_BOUNDS)
    assert ((low < truth) & (truth < high)).sum() >= 52  # of 60; fewer have a probability of 0.3 %


def test_the_risks_of_all_attempts_add_up_to_less_than_that_of_the_study():
    space = Space(ANALYTIC, {"servers": (5, 6)}, MMC)
    with Runner(space) as runner:
        confirmation = Confirmation(runner, [], [Cost(space, "servers")])
        levels = [confirmation.attempt(np.array([5.0]), 20, left).confidence for left in range(200, 0, -20)]
    assert min(levels) >= 0.95 and 0.04 < sum((1 - level) / 2 for level in levels) < 0.05 + 1e-9


def test_a_free_setting_is_round_and_short_runs_are_named():
    best = dl.optimise(
        "services.graph", vary={"workers": (1, 4), "timeout": ("1s", "9s")}, cost="workers", arrival_rate=50,
        goals=["latency_p99 < 900ms", "violations <= 0"], jobs=200, runs_max=60,
    )  # fmt: skip
    assert best.free == ("timeout",) and best.values["timeout"] == round(best.values["timeout"], 1)
    for words in ("timeout is not in the cost", "Runs of 200 jobs", "No run broke violations <= 0"):
        assert any(note.startswith(words) for note in best.notes)


def test_a_narrow_range_keeps_the_digits_that_decide():
    """The latency of M/M/1 is 1 / (mu - lambda), which is below 7 s from mu = lambda + 0.1429 on."""
    asked = {"cost": "service_rate", "goals": "latency_mean < 7s", "arrival_rate": 400, "runs_max": 60}
    best = dl.optimise(ANALYTIC, vary={"service_rate": (400.001, 400.9)}, **asked)
    assert best.values == {"service_rate": 400.143} and "400.143/s" in str(best)


def test_dropped_load_buys_no_latency():
    """A worker serves 100 of the 400 requests a second, so fewer than four lose over 1 % or fall behind."""
    best = dl.optimise(
        "services.graph", vary={"queue": [1, 100], "workers": (1, 8)}, cost="workers", arrival_rate=400,
        goals="latency_p99 < 150ms", jobs=500, max_attempts=1, runs_max=100,
    )  # fmt: skip
    assert best.answer.failed < 0.01 and best.values["workers"] > 4


@pytest.mark.exact_rows
def test_a_refused_point_is_not_the_answer():
    with pytest.warns(dl.DistlabWarning, match="ended with an error"):
        best = dl.optimise(ANALYTIC, vary={"servers": (1, 4)}, cost="-servers", system="mm1")
    assert best.values == {"servers": 1}


@pytest.mark.parametrize(
    ("formula", "value"),
    [
        ("2 * servers ** 2 - arrival_rate / 100", 14),
        ('{"fifo": 1, lifo: 5 * servers}[discipline] + (discipline == "lifo")', 16),
        ("latency_p99 / 1ms + max(1, servers, 2) + ceil(1KiB / 1e3)", 25),
        ("1 if servers > 2 else 7", 1),
        (lambda v: v["servers"] * v["arrival_rate"] * v["latency_p99"], 24),
    ],
)
def test_a_cost_has_settings_parameters_and_results(formula, value):
    cost = Cost(Space(STATION, NOISY["vary"], {"arrival_rate": "400/s"}), formula)
    assert cost(np.array([[3.0, 1]]), {"latency_p99": np.array([0.02])}) == pytest.approx([value])


@pytest.mark.parametrize(
    ("wrong", "message"),
    [
        ({"cost": "severs"}, "did you mean 'servers'"),
        ({"cost": "print(1)"}, "function 'print'"),
        ({"cost": "[servers][0]"}, "cannot be read"),
        ({"cost": "servers +"}, "cannot be read"),
        ({"cost": "3servers"}, "is not a number"),
        ({"cost": "discipline"}, "price its choices"),
        ({"cost": "{fifo: 1}[discipline]"}, "lifo has no price"),
        ({"cost": "servers / 0"}, "no finite value"),
        ({"cost": 3}, "must be text"),
        ({"cost": lambda v: "3"}, "must return a number"),
        ({"reps": 5}, "no argument reps"),
        ({"runs_max": 3}, "runs_max"),
    ],
)
def test_a_wrong_question_is_one_error(wrong, message):
    with pytest.raises((TypeError, ValueError, KeyError), match=message):
        dl.optimise(STATION, **{"cost": "servers", **NOISY, **wrong})


def test_the_gradient_of_the_surrogate_is_that_of_its_misfit():
    rng = np.random.default_rng(1)
    positions, misfit = rng.random((20, 3)), Surrogate(np.ones(3, bool))._misfit
    data, logs = ((positions[:, None] - positions) ** 2, np.sin(5 * positions[:, 0])), rng.normal(-1, 0.3, 4)
    slopes = scipy_optimize.approx_fprime(logs, lambda x: misfit(x, *data)[0])
    assert misfit(logs, *data)[1] == pytest.approx(slopes, abs=1e-4)


@pytest.mark.parametrize("name", ["consensus.raft", "quorum.system", "caching.tier"])
def test_other_models_stay_within_a_small_budget(name):
    setting = "shards" if name == "caching.tier" else "nodes"
    short = {} if name == "quorum.system" else {"duration": 1}
    best = dl.optimise(name, vary={setting: (3, 5)}, cost=setting, runs_max=20, **short)
    assert best.values == {setting: 3} and best.runs <= 20

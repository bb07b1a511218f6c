"""`dl.rare` as its users meet it. tests/intervals/splitting.py compares its numbers with known answers."""

from __future__ import annotations

import math
import pickle
import shlex
from functools import cache
from pathlib import Path
from typing import Any

import numpy as np
import pytest

import distlab as dl
from distlab._engine.replay import run_recipe

STATION, NETWORK, GRAPH = "queueing.station", "queueing.network", "services.graph"
QUEUE: dict[str, Any] = {"arrival_rate": 50, "service": "exponential(10ms)", "precision": 0.5}
STORM: dict[str, Any] = QUEUE | {"workers": 1, "queue": None, "timeout": "100ms", "max_attempts": 3}
TANDEM: dict[str, Any] = QUEUE | {"load": "open", "stations": "name=web, service=5ms; name=db"}


@cache
def grid() -> dl.RareEvent:
    return dl.rare(STATION, **QUEUE | {"arrival_rate": [40, 60]}, reaches=[4, 6])


def most_at_once(begins: np.ndarray, ends: np.ndarray, time: float) -> int:
    """The number of jobs that are there just after this time."""
    return int(np.sum((begins <= time + 1e-9) & ~(ends <= time + 1e-9)))


@pytest.mark.parametrize(
    "settings",
    [
        {},
        {"discipline": "ps", "service": "lognormal(mean=10ms, scv=0.5)"},
        {"discipline": "random", "servers": 2, "arrival_rate": 100},
        {"discipline": "priority_preemptive", "classes": "share=1, service=8ms; share=1, service=10ms"},
        {"servers": 20, "arrival_rate": 200},
    ],
)
def test_the_example_of_a_station_has_the_event(settings: dict[str, Any]) -> None:
    given = QUEUE | settings
    if "classes" in given:
        del given["service"]
    result = dl.rare(STATION, **given, reaches=8)
    jobs = result.example.table("jobs")
    assert len(result.example.choices) > 0 and result.example.skipped == 0
    assert most_at_once(jobs["arrival"], jobs["departure"], result.example_time) == 8


def test_the_queue_of_shared_servers_is_the_jobs_beyond_one_for_each() -> None:
    shared = QUEUE | {"discipline": "ps", "servers": 2}
    result = dl.rare(STATION, **shared, level="queue_length", reaches=4)
    jobs = result.example.table("jobs")
    assert most_at_once(jobs["arrival"], jobs["departure"], result.example_time) == 6


def test_the_loads_of_the_classes_decide_whether_a_network_is_open() -> None:
    by_row = dl.rare(NETWORK, classes="name=api, load=open", **QUEUE, reaches=6)
    assert by_row.mean_time == dl.rare(NETWORK, load="open", **QUEUE, reaches=6).mean_time
    for classes in (None, "name=api", "name=api, load=open; name=batch"):
        with pytest.raises(ValueError, match="use load = open"):
            dl.rare(NETWORK, classes=classes, reaches=6)


@pytest.mark.parametrize("discipline", ["ps", "fifo", "lifo_preemptive"])
def test_the_example_of_a_network_has_the_event(discipline: str) -> None:
    result = dl.rare(NETWORK, **TANDEM, discipline=discipline, level="db.in_system", reaches=7)
    jobs = result.example.table("jobs")
    jobs = jobs[jobs["station"] == 1]
    assert most_at_once(jobs["arrival"], jobs["departure"], result.example_time) == 7
    assert np.all(jobs["size"] <= jobs["departure"] - jobs["start"] + 1e-8)
    assert result.example.show().window[1] > result.example_time


@pytest.mark.parametrize(
    "settings", [{}, {"delay": "exponential(2ms)", "replicas": 2, "slow_replicas": 1, "slow_factor": 1.5}]
)
def test_the_example_of_a_collapse_is_an_ordinary_run(settings: dict[str, Any], tmp_path: Path) -> None:
    result = dl.rare(GRAPH, **STORM | settings, span_sampling=1, reaches=20)
    example = result.example
    spans = example.table("spans")
    spans = spans[spans["service"] == 0]
    assert most_at_once(spans["arrived"], spans["began"], result.example_time) == 20
    assert example["violations"] == 0 and example["success_ratio"] < 0.9
    assert example.show().window[1] > result.example_time
    example.save(tmp_path / "example.npz")
    assert dl.load(tmp_path / "example.npz").replay(keep="spans").fingerprint == example.fingerprint
    assert run_recipe(shlex.split(example.recipe)[2:]).fingerprint == example.fingerprint


def test_the_order_of_service_does_not_change_how_seldom_a_memoryless_queue_overflows() -> None:
    orders = ["lifo", "lifo_preemptive", "random", "ps"]
    value, low, _ = dl.rare(STATION, **QUEUE, discipline=orders, reaches=8).probability
    assert np.all(np.abs(np.log(value * 255)) < 2 * np.log(value / low))


def test_threads_do_not_change_the_result() -> None:
    alone, shared = (dl.rare(GRAPH, **STORM, reaches=15, threads=threads) for threads in (1, 3))
    assert alone.array == shared.array and alone.example.fingerprint == shared.example.fingerprint
    assert dl.rare(GRAPH, **STORM, reaches=15, seed=2).array != alone.array


def test_a_point_of_a_grid_equals_the_point_alone() -> None:
    alone = dl.rare(STATION, **QUEUE | {"arrival_rate": 60}, reaches=4)
    assert grid().shape == grid().array.shape == (2, 2) and grid().dims == ("arrival_rate", "reaches")
    assert grid().sel(arrival_rate=60).sel(reaches=4).mean_time == alone.mean_time
    assert grid().mean_time.value[1, 0] == alone.mean_time.value
    with pytest.raises(ValueError, match=r"\.sel\(arrival_rate=40.*, reaches=4\)\.example"):
        _ = grid().example
    with pytest.raises(ValueError, match="arrival_rate has no value 50"):
        grid().sel(arrival_rate=50)


def test_the_report_says_what_is_measured_and_survives_a_pickle() -> None:
    text = " ".join(str(grid()).split())
    assert "probability per busy period" in text and "from the empty system" in text
    again = pickle.loads(pickle.dumps(grid()))
    assert str(again) == str(grid()) and "<table" in again._repr_html_()
    assert again.sel(arrival_rate=40, reaches=6).example.fingerprint


def test_the_plots_draw_the_estimates() -> None:
    lines = [line for line in grid().plot().axes.lines if len(line.get_xdata()) == 2 and line.get_gid()]
    assert np.allclose([line.get_ydata() for line in lines[:2]], grid().mean_time.value.T)
    assert "Probability" in grid().plot("probability", x="reaches").axes.get_ylabel()
    assert grid().sel(arrival_rate=40, reaches=6).plot().axes.get_yscale() == "log"


def test_within_needs_a_time_that_is_nearly_exponential() -> None:
    result = dl.rare(STATION, **QUEUE, reaches=12)
    value, low, high = result.within("1min")
    assert low < value < high and value == pytest.approx(1 - math.exp(-60 / result.mean_time.value))
    with pytest.raises(ValueError, match="use a sweep for shorter times"):
        result.within("10ms")


def test_an_event_that_is_certain_has_its_mean_time() -> None:
    result = dl.rare(STATION, arrival_rate=100, service="1h", reaches=5, precision=0.1)
    assert result.probability.value == 1 > result.probability.low > 0.99
    assert result.mean_time.value == pytest.approx(5 / 100, rel=0.1)


def test_too_few_ancestors_get_a_warning_unless_the_study_may_go_on() -> None:
    with pytest.warns(dl.DistlabWarning, match=r"descend from only about \d+ independent runs") as caught:
        cheap = dl.rare(STATION, **QUEUE, reaches=[2, 12], runs_max=3000)
    assert [(notice.code, notice.points) for notice in cheap.warnings] == [("precision", (1,))]
    assert len(caught) == 1 and not cheap.sel(reaches=2).warnings and cheap.sel(reaches=12).warnings
    assert dl.rare(STATION, **QUEUE | {"precision": 0.99}, reaches=12).ancestors >= 50


def test_a_precision_that_is_not_reached_gets_a_warning() -> None:
    with pytest.warns(dl.DistlabWarning, match="do not reach precision = 0.01"):
        dl.rare(STATION, **QUEUE | {"precision": 0.01}, reaches=3, runs_max=5000)


@pytest.mark.parametrize(
    ("runs_max", "warning"),
    [(400, "too few runs"), (1500, "too few runs"), (6000, "too few runs"), (30_000, "raise")],
)
def test_runs_max_also_limits_the_pilot_and_the_first_batches(runs_max: int, warning: str) -> None:
    """At a load of 1 %, each further job is a hundred times rarer, so every level needs many runs."""
    with pytest.warns(dl.DistlabWarning, match=warning):
        result = dl.rare(STATION, arrival_rate=1, service="exponential(10ms)", reaches=10, runs_max=runs_max)
    assert result.runs < 1.5 * runs_max  # the last batch is finished, and takes at most half of the runs


@pytest.mark.parametrize(
    ("model", "settings", "limit"),
    [
        (STATION, QUEUE | {"capacity": 3}, 3),
        (STATION, QUEUE | {"capacity": 5, "servers": 2, "level": "queue_length"}, 3),
        (NETWORK, TANDEM | {"queue": 1}, 4),
        (NETWORK, TANDEM | {"stations": "name=web; name=db, queue=2", "level": "db.queue_length"}, 2),
        (GRAPH, STORM | {"arrival_rate": 80, "queue": 60}, 60),
        (GRAPH, STORM | {"arrival_rate": 160, "queue": 2, "replicas": 2}, 4),
    ],
)
def test_a_level_beyond_full_queues_is_given_up_at_once(model: str, settings: Any, limit: int) -> None:
    assert dl.rare(model, **settings, reaches=limit).probability.value > 0
    with pytest.warns(dl.DistlabWarning, match=f"places for at most {limit};"):
        result = dl.rare(model, **settings, reaches=limit + 1)
    assert result.runs < 100 and math.isnan(result.mean_time.value) and "unknown" in str(result)
    with pytest.raises(ValueError, match=f"has not reached {limit + 1}"):
        _ = result.example
    with pytest.raises(ValueError, match=r"nothing to plot: .* places for at most"):
        result.plot()


def test_a_level_that_nothing_leads_to_has_no_estimate() -> None:
    with pytest.warns(dl.DistlabWarning, match="no run has got beyond 1,"):
        result = dl.rare(STATION, arrival_rate=1e-5, service="constant(1ms)", reaches=2)
    assert math.isnan(result.probability.value)


def test_a_collapse_that_stays_below_the_level_is_an_error() -> None:
    with pytest.raises(dl.BudgetError, match="neither reaches 100 nor calms down"):
        dl.rare(GRAPH, **STORM | {"arrival_rate": 80}, level="in_system", reaches=100, threads=1)


def test_a_deadlock_on_the_way_to_the_level_is_an_error() -> None:
    stations = "name=web, queue=1, when_full=block; name=db"
    routes = "origin=web, target=web, probability=0.3; origin=web, target=db, probability=0.7"
    network = TANDEM | {"stations": stations, "routes": routes}
    with pytest.raises(dl.BudgetError, match="neither reaches 2 nor calms down"):
        dl.rare(NETWORK, **network, level="db.in_system", reaches=2, threads=1)


@pytest.mark.parametrize(
    ("name", "words"), [("clients", "cannot be estimated with clients"), ("jobs", "jobs has no effect")]
)
def test_settings_that_cannot_apply_are_refused(name: str, words: str) -> None:
    with pytest.raises(ValueError, match=words):
        dl.rare(STATION, **QUEUE, **{name: 3}, reaches=3)


@pytest.mark.parametrize(
    ("model", "settings", "words"),
    [
        ("consensus.raft", {}, "works with queueing.network, queueing.station, services.graph"),
        (STATION, {"load": "closed"}, "use load = open"),
        (STATION, {"profile": ["steady", "ramp"]}, "a load that changes"),
        (STATION, {"faults": "kind=crash, node=0, at=1s"}, "a plan of faults"),
        (STATION, {"discipline": "srpt"}, "srpt"),
        (NETWORK, {}, "use load = open"),
        (NETWORK, {"load": "open", "method": "exact"}, "use method = simulation"),
        (NETWORK, {"load": "open", "stations": "name=a, discipline=fifo, patience=1s"}, "patience"),
        (GRAPH, {"topology": "name=api, calls=db; name=db, breaker=calls"}, "a breaker"),
        (GRAPH, {"topology": "name=api, calls=db; name=db, model=consensus.raft(nodes=3)"}, "another model"),
        (GRAPH, {"retry_budget": "rate"}, "retry_budget = rate"),
        (GRAPH, {"replicas": 2, "balancer": "peak_ewma"}, "this balancer"),
        (STATION, {"reaches": 0}, "reaches"),
        (STATION, {"reaches": []}, "at least one value"),
        (STATION, {"precision": 0}, "precision"),
    ],
)
def test_what_the_method_cannot_answer_is_refused(model: str, settings: dict[str, Any], words: str) -> None:
    with pytest.raises(ValueError, match=words):
        dl.rare(model, **{"reaches": 5} | settings)


def test_a_policy_of_the_user_is_refused() -> None:
    class Never:
        def retry(self, attempt: int) -> None:
            return None

    with pytest.raises(ValueError, match="a policy of your own"):
        dl.rare(GRAPH, retry=Never, reaches=5)


def test_an_unknown_level_lists_the_known_ones() -> None:
    with pytest.raises(dl.UnknownNameError, match=r"queue_length, api\.queue_length, db\.queue_length, in_"):
        dl.rare(GRAPH, topology="name=api, calls=db; name=db", level="cache.queue_length", reaches=5)


def test_reseedings_are_refused_where_a_study_would_be() -> None:
    with pytest.raises(ValueError, match="cannot be estimated with"):
        dl.run(STATION, load="closed", choices="reseed:500000001")


def test_progress_counts_runs_and_can_interrupt() -> None:
    steps: list[tuple[int, int]] = []
    result = dl.rare(STATION, **QUEUE, reaches=[3, 4], progress=lambda *step: steps.append(step))
    done = [step[0] for step in steps]
    assert done == sorted(done) and steps[-1] == (result.runs, result.runs)

    def interrupt(_done: int, _total: int) -> None:
        raise KeyboardInterrupt

    with pytest.raises(KeyboardInterrupt):
        dl.rare(STATION, **QUEUE | {"precision": 0.001}, reaches=30, runs_max=10**10, progress=interrupt)
    token = dl.Token()
    token.cancel()
    with pytest.raises(dl.Cancelled):
        dl.rare(STATION, **QUEUE, reaches=30, token=token)


def test_verdicts_that_lack_events_point_to_it() -> None:
    short = {"arrival_rate": 50, "jobs": 200}
    with pytest.warns(dl.DistlabWarning, match=r"dl\.rare estimates how seldom"):
        dl.solve(
            STATION, vary="capacity", between=(1, 40), column="loss", target="<= 1e-9", reps=320, **short
        )
    report = dl.whatif({"model": STATION, "parameters": short | {"capacity": 40}}, asserts="loss <= 1e-9")
    assert "dl.rare" in str(report)

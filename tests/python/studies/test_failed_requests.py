"""A latency leaves out a known share of the requests, which count as infinitely slow where it is judged."""

from __future__ import annotations

import math
import pickle
from typing import Any

import numpy as np
import pytest

import distlab as dl
from distlab import cli
from distlab._base import units
from distlab._outputs import omitted

MODELS = {model.name: model for model in dl.models()}
SHOP = "name=web, calls=db, workers=100; name=db, service=20ms, workers=1, queue=3"


def test_every_rule_names_times_and_shares_that_exist() -> None:
    rules = [(model, rule) for model in MODELS.values() for rule in model._omissions or ()]
    assert len(rules) > 30
    for model, rule in rules:
        columns = model.outputs[rule.table].expanded if rule.table else list(model.columns)
        times = {units.base_and_part(column)[0] for column in columns if column.unit == "s"}
        assert rule.times and times >= set(rule.times), model.name
        assert set(rule.share) <= {column.name for column in columns if column.unit is None}, model.name


def test_no_built_in_model_relies_on_the_usual_names() -> None:
    for name, model in MODELS.items():
        if "success_ratio" in model.columns and "latency_mean" in model.columns:
            assert model._omissions, name


@pytest.mark.parametrize(
    ("model", "settings"),
    [
        ("queueing.station", {"capacity": 8, "patience": "exponential(50ms)", "deadline": "20ms"}),
        ("services.graph", {"workers": 1, "queue": 4}),
    ],
)
def test_the_share_is_what_the_histogram_lacks(model: str, settings: dict[str, Any]) -> None:
    """A station's success_ratio is no such witness: it counts late jobs as failed, too."""
    run = dl.run(model, arrival_rate=300, jobs=2000, warmup_fraction=0, **settings)
    share = omitted.failed_share(run, "latency_p99")
    assert share > 0.5 and share == pytest.approx(1 - run.histogram("latency")[1].sum() / 2000)


def test_services_and_components_have_their_own_share() -> None:
    retried = {"topology": SHOP, "timeout": "1s", "max_attempts": 3, "queue": 128}
    shop = dl.sweep("services.graph", **retried, arrival_rate=[10, 200], jobs=300, reps=2)
    assert omitted.failed_share(shop, "db.latency_p99").tolist() == shop["db.errors"].tolist()
    said = omitted.sentence(shop.model, "db.latency_p99", omitted.failed_share(shop, "db.latency_p99"))
    assert said.startswith("Up to 9") and "calls to this service fail" in said
    store = dl.run("services.graph", topology="name=db, model=replication.leader_follower_store", jobs=50)
    assert omitted.column_beside(store.model, "db.write_latency_p99") == "db.model.success_ratio"
    assert omitted.column_beside(store.model, "db.lag_p99") is None


@pytest.mark.parametrize(
    ("model", "column"),
    [
        ("services.graph", "recovery_time"),
        ("services.graph", "goodput"),
        ("consensus.raft", "unavailability"),
        ("services.load_balancer", "pooled_latency"),
        ("clocks.physical", "latency_p99"),
    ],
)
def test_other_columns_get_no_sentence(model: str, column: str) -> None:
    assert omitted.sentence(MODELS[model], column, 0.5) == ""


def test_a_share_is_not_rounded_to_all_or_none() -> None:
    shares = (0.0003, 0.74, 0.9996, 1)
    assert [omitted.percent(share) for share in shares] == ["0.03 %", "74 %", "99.96 %", "100 %"]
    assert omitted.sentence(MODELS["services.graph"], "latency_p99", 0.0) == ""


OVERLOAD = {"arrival_rate": 400, "workers": 1, "max_attempts": 1, "jobs": 300}


def test_a_what_if_accepts_failures_only_if_it_bounds_them() -> None:
    base = {"model": "services.graph", "parameters": OVERLOAD | {"arrival_rate": 20, "queue": 4}}
    asked = {"variants": {"sale": {"arrival_rate": 400}}, "reps": 20}
    found = dl.whatif(base, **asked, asserts="latency_p99 < 1s")
    (note,) = (note for note in found.warnings if note.startswith("sale: 7"))
    assert found.verdict == "fails" and found.verdicts[0].value == math.inf and "requests fail" in repr(found)
    assert all(note in text for text in (found.summary(notes=False), found._repr_html_()))
    both = dl.whatif(
        base, **asked, asserts=["latency_p99 < 1s", "success_ratio > 99%"], metrics="success_ratio"
    )
    assert [answer.verdict for answer in both.verdicts] == ["holds", "fails"]
    assert both.verdicts[0].value == both.value("latency_p99", "sale")[0]
    for no_bound in ("success_ratio < 50%", "base: success_ratio > 99%"):
        assert dl.whatif(base, **asked, asserts=["latency_p99 < 1s", no_bound]).verdicts[0].verdict == "fails"


@pytest.mark.parametrize("bound", ["latency_p99 < 1s", "latency_max < 5s", "latency_p99 < 100 * base"])
def test_a_line_of_a_gate_accepts_failures_only_if_it_bounds_them(bound: str) -> None:
    system = dl.setup("services.graph", **OVERLOAD | {"arrival_rate": 20, "queue": 4})
    lines = {
        "strict": {"fault": "arrival_rate*=20", "bound": bound},
        "lenient": {"fault": "arrival_rate*=20", "bound": [bound, "success_ratio > 10%"]},
    }
    strict, lenient = dl.readiness_gate(system, lines=lines, standard=False, reps=20).results
    assert strict.verdict == "fail" and "% of the requests fail" in strict.evidence[0].measured()
    assert lenient.verdict == "pass"


STATION = "queueing.station"


def test_six_servers_are_the_fewest_that_have_a_p99() -> None:
    """By the formula of M/M/c/K, five servers lose more than 1 % of the jobs, and six lose less."""
    station = {"arrival_rate": 490, "service": "exponential(10ms)", "capacity": 20, "jobs": 10_000}
    losses = dl.sweep(STATION, servers=[5, 6], **station | {"jobs": 100}, reps=1).theory("loss")
    assert losses[0] > 0.01 > losses[1]
    question = {"vary": "servers", "between": (1, 20), "column": "latency_p99", "target": "<= 200ms"}
    assert dl.solve(STATION, **question, **station).value == 6
    assert dl.solve(STATION, **question, goals="success_ratio >= 30%", **station).value == 2
    station["jobs"] = 3000
    goal = "latency_p99 <= 200ms"
    best = dl.optimise(STATION, vary={"servers": (1, 20)}, cost="servers", goals=goal, **station)
    assert best.values == {"servers": 6}
    region = dl.failure_region(dl.sweep(STATION, servers=range(1, 21), reps=4, **station), goal)
    assert "fails at 5 of 20 points" in str(region)


def test_a_goal_on_a_mean_asks_for_a_bound_on_the_loss() -> None:
    """M/M/c/12 always loses some jobs. Those that it serves take 40 ms with one server, and 12 with two."""
    system = {"system": "mmck", "capacity": 12, "service_rate": 100}
    target = {"column": "latency_mean", "target": "<= 30ms"}
    needs_bound = 'needs a bound on the failures: to accept losses, also require something like "success'
    servers = {"vary": "servers", "between": (1, 12), "arrival_rate": 80, **target, **system}
    assert needs_bound in str(dl.solve("queueing.analytic", **servers))
    bounded = dl.solve("queueing.analytic", goals="success_ratio >= 99%", **servers)
    assert bounded.value == 2 and not bounded.notes
    cheapest = {"vary": {"servers": (1, 12)}, "cost": "servers", "arrival_rate": 80, **system}
    best = dl.optimise("queueing.analytic", goals="latency_mean <= 30ms", **cheapest)
    assert needs_bound in " ".join(str(best).split())

    load = {"vary": "arrival_rate", "between": (1, 200), **target}
    with pytest.raises(ValueError, match=needs_bound):
        dl.solve("queueing.analytic", **load, **system)
    with pytest.raises(ValueError, match=needs_bound):
        dl.solve(STATION, **load, capacity=12, jobs=300, reps=4)
    # At 11 ms, M/M/1 has a load of 1/11 and loses under one job in a billion: the latency decides.
    found = dl.solve("queueing.analytic", **load | {"target": "<= 11ms"}, **system)
    assert found.value == pytest.approx(100 / 11)


def test_failures_make_runs_slower_than_an_exact_value() -> None:
    exact = dl.sweep("queueing.network")
    crash = "kind=crash, node=0, at=20s, lasts=0.1s"
    runs = dl.sweep("queueing.network", method="simulation", faults=crash, reps=5)
    slower, faster = (dl.compare(*sides).difference("response") for sides in ((exact, runs), (runs, exact)))
    assert slower["mean"] == slower["high"] == math.inf and not np.isnan(slower["low"])
    assert faster["mean"] == faster["low"] == -math.inf and faster["high"] == pytest.approx(-slower["low"])


def test_a_quantile_is_that_of_all_jobs() -> None:
    """M/M/1/1 at a load of 0.25 loses a fifth of the jobs, and serves the others without a wait."""
    base = {"model": STATION, "parameters": {"arrival_rate": 25, "capacity": 1, "jobs": 5000}}
    median, p90 = dl.whatif(base, asserts=["latency_p50 < 1s", "latency_p90 < 1s"]).verdicts
    assert median.low < -0.01 * math.log(1 - 0.5 / 0.8) < median.high < 1.1 * median.low
    assert (p90.value, p90.verdict) == (math.inf, "fails")


def test_a_bound_on_one_kind_of_failure_accepts_no_other() -> None:
    base = {"model": STATION, "parameters": {"arrival_rate": 90, "patience": "20ms", "jobs": 2000}}
    for bound, verdict in (("loss <= 1%", "fails"), ("abandonment <= 90%", "holds")):
        assert dl.whatif(base, asserts=["latency_p99 < 1s", bound]).verdicts[0].verdict == verdict


def test_dropping_jobs_wins_no_comparison() -> None:
    station = {"arrival_rate": 95, "jobs": 20_000}
    base = {"model": STATION, "parameters": station}
    assert dl.whatif(base, {"capacity": 1}, asserts="latency_p99 < base").verdict == "fails"
    swept = dl.sweep(STATION, capacity=[None, 1, 5], reps=5, **station)
    compared = swept.compare("capacity")
    for comparison in (compared, pickle.loads(pickle.dumps(compared))):
        assert comparison.difference("latency_p99")["low"].tolist() == [math.inf] * 2
    assert compared.means("latency_p99")[1].tolist() == swept["latency_p99"][1:].tolist()
    # With 1 and with 5 places, the p99 is infinite. Then success decides, although the answers are slower.
    lossy = swept.sel(capacity=[1, 5]).compare("capacity")
    assert lossy.difference("latency_p99")["high"] == -math.inf and lossy.ratio("latency_p99")["high"] == 0
    assert "better, as fewer fail" in lossy.plot("latency_p99").figure.get_suptitle()


def test_a_baseline_that_is_off_is_named_so() -> None:
    sweep = dl.sweep("queueing.station", capacity=[None, 5], jobs=200, reps=2, threads=1)
    comparison = sweep.compare("capacity")
    assert "difference from capacity=off" in comparison.summary() and "baseline off" in repr(comparison)


def test_equal_failures_leave_a_comparison_to_the_answers() -> None:
    settings = {"arrival_rate": 10, "workers": 50, "error_probability": 0.2, "jobs": 500, "reps": 5}
    compared = dl.sweep("services.graph", service=["10ms", "15ms"], **settings).compare("service")
    assert compared.difference("latency_p99")["mean"] == pytest.approx([0.005], rel=0.05)
    assert "latency_p99 counts only those that succeed" in compared.summary("latency_p99")


def test_the_latency_of_a_service_counts_its_own_failures() -> None:
    base = {"model": "services.graph", "parameters": {"topology": SHOP, "arrival_rate": 5, "jobs": 300}}
    found = dl.whatif(base, {"arrival_rate": 200}, asserts=["db.latency_p99 < 10s", "db.latency_p50 < base"])
    assert [answer.value for answer in found.verdicts] == [math.inf] * 2


def test_a_campaign_refutes_a_latency_that_failures_have_bought() -> None:
    subject = dl.setup(STATION, arrival_rate=80, jobs=2000)
    latency = {"fault": "capacity=1", "metric": "latency_p99", "worse": "higher"}
    for limit in ({"tolerance": 0.1}, {"bound": 1}):
        run = dl.run("lab.fault_campaign", subject=subject, runs=8, **latency, **limit)
        assert run.verdict == "refuted" and run.effect == math.inf and run.treated < run.baseline
    success = {"name": "success", "metric": "success_ratio", "worse": "lower", "bound": 0.3}
    experiments = dl.table([latency | {"name": "latency", "bound": 1}, latency | success])
    assert dl.run("lab.fault_campaign", subject=subject, runs=8, experiments=experiments).verdict == "holds"


def test_a_refused_write_is_the_longest() -> None:
    asked = {
        "topic": {"replication.factor": 3, "min.insync.replicas": 2},
        "failures": ["two_down"],
        "reps": 2,
    }
    asked |= {"producer": {"acks": "all", "retries": 0, "enable.idempotence": "false"}, "advice": False}
    longest = "longest_write < 1h"
    assert dl.whatif_kafka(**asked, asserts=[longest]).verdict == "fails"
    accepting = dl.whatif_kafka(**asked, asserts=[longest, "refused < 1e6", "unknown < 1e6"])
    assert accepting.verdicts[0].verdict == "holds"


def test_a_comparison_of_latencies_names_the_failures() -> None:
    shorter = dl.sweep("services.graph", queue=[64, 4], reps=3, **OVERLOAD).compare("queue")
    assert "% of the requests fail" in shorter.summary("latency_p99")
    assert "fail" not in shorter.summary("goodput")
    assert (
        "% of the requests fail" in shorter._repr_html_() + shorter.plot("latency_p99").figure.get_supxlabel()
    )


def test_tables_name_the_failures_and_plots_unless_they_show_them(capsys: pytest.CaptureFixture[str]) -> None:
    said = "% of the jobs are lost"
    full = dl.sweep("queueing.station", capacity=[2, 8], arrival_rate=400, jobs=300, reps=3)
    for text in (str(full), full.summary(), full.plot().figure.get_supxlabel()):
        assert said in text
    page = full._repr_html_()  # it has room for the column of the lost jobs
    assert "Lost jobs (%)" in page and said in page
    assert said not in full.plot(y="loss").figure.get_supxlabel()
    assert said not in str(dl.sweep("queueing.station", capacity=30, arrival_rate=[40, 50], jobs=300, reps=3))
    words = ["queueing.station", "capacity=2", "arrival_rate=400", "jobs=300", "--columns"]
    for command in ("run", "sweep"):
        for columns, expected in (("latency_p99", True), ("latency_p99,loss", True), ("loss", False)):
            assert cli.main([command, *words, columns]) == 0
            assert (said in "".join(capsys.readouterr())) == expected


def test_a_large_sweep_examines_every_point() -> None:
    rates = np.linspace(50, 400, 5000)
    swept = dl.sweep("queueing.analytic", system="mmck", capacity=3, servers=1, arrival_rate=rates)
    (sentence,) = omitted.remarks(swept, ["latency_mean"])
    assert sentence.startswith(f"Up to {omitted.percent(swept['loss'].max())} of the jobs")
    assert swept[["latency_mean"]]["failed_share"].tolist() == swept["loss"].tolist()


@pytest.mark.parametrize(
    ("model", "axis", "column"),
    [
        ("transactions.saga", {"step_failure": [0, 0.5], "sagas": 200}, "latency_mean"),
        ("batch.dag", {"error_probability": [0, 0.5]}, "makespan_mean"),
        ("messaging.queue", {"queue": [None, 1], "arrival_rate": 50, "duration": 10}, "wait_p99"),
    ],
)
def test_work_that_ends_early_because_it_fails_is_not_faster(model, axis, column):
    sweep = dl.sweep(model, **axis, reps=5)
    answered = sweep.mean(column)
    assert answered[1] < answered[0]
    assert sweep.compare(next(iter(axis))).difference(column)["mean"].item() == float("inf")

"""The share that a study names beside a latency is the share that the latency leaves out."""

from __future__ import annotations

from typing import Any

import numpy as np
import pytest

import distlab as dl
from distlab import cli
from distlab._base import units
from distlab._outputs import omitted
from distlab._studies.space import failures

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
    share = failures.failed_share(run, "latency_p99")
    assert share > 0.5 and share == pytest.approx(1 - run.histogram("latency")[1].sum() / 2000)


def test_services_and_components_have_their_own_share() -> None:
    retried = {"topology": SHOP, "timeout": "1s", "max_attempts": 3, "queue": 128}
    shop = dl.sweep("services.graph", **retried, arrival_rate=[10, 200], jobs=300, reps=2)
    assert failures.failed_share(shop, "db.latency_p99").tolist() == shop["db.errors"].tolist()
    said = failures.sentence(shop.model, "db.latency_p99", failures.failed_share(shop, "db.latency_p99"))
    assert said.startswith("Up to 9") and "calls to this service fail" in said
    store = dl.run("services.graph", topology="name=db, model=replication.leader_follower_store", jobs=50)
    assert failures.column_beside(store.model, "db.write_latency_p99") == "db.model.success_ratio"
    assert failures.column_beside(store.model, "db.lag_p99") is None


@pytest.mark.parametrize(
    ("model", "column"),
    [
        ("services.graph", "recovery_time"),
        ("services.graph", "goodput"),
        ("consensus.raft", "unavailability"),
        ("services.load_balancer", "pooled_latency"),
        ("clocks.id_generator", "latency_p99"),
    ],
)
def test_other_columns_get_no_sentence(model: str, column: str) -> None:
    assert failures.sentence(MODELS[model], column, 0.5) == ""


def test_a_share_is_not_rounded_to_all_or_none() -> None:
    shares = (0.0003, 0.74, 0.9996, 1)
    assert [failures.percent(share) for share in shares] == ["0.03 %", "74 %", "99.96 %", "100 %"]
    assert failures.sentence(MODELS["services.graph"], "latency_p99", 0.0) == ""


OVERLOAD = {"arrival_rate": 400, "workers": 1, "max_attempts": 1, "jobs": 300}


def test_a_what_if_names_the_failures_behind_a_latency_that_holds() -> None:
    base = {"model": "services.graph", "parameters": OVERLOAD | {"arrival_rate": 20, "queue": 4}}
    asked = {"variants": {"sale": {"arrival_rate": 400}}, "reps": 20}
    found = dl.whatif(base, **asked, asserts="latency_p99 < 1s")
    (note,) = found.warnings
    assert found.verdict == "holds" and note.startswith("sale: 7") and "requests fail" in repr(found)
    assert all(note in text for text in (found.summary(notes=False), found._repr_html_()))
    both = dl.whatif(
        base, **asked, asserts=["latency_p99 < 1s", "success_ratio > 99%"], metrics="success_ratio"
    )
    assert both.verdict == "fails" and not both.warnings


def test_a_gate_names_the_failures_behind_a_latency_that_passes() -> None:
    system = dl.setup("services.graph", **OVERLOAD | {"arrival_rate": 20, "queue": 4})
    sale = {"sale": {"fault": "arrival_rate*=20", "bound": "latency_p99 < 1s"}}
    (line,) = dl.readiness_gate(system, lines=sale, standard=False, reps=20).results
    assert line.verdict == "pass" and "% of the requests fail" in line.evidence[0].measured()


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
    (notice,) = omitted.select(swept, ["latency_mean"])
    assert notice.sentence.startswith(f"Up to {omitted.percent(swept['loss'].max())} of the jobs")
    assert notice.points == tuple(np.flatnonzero(swept["loss"] >= 0.05))

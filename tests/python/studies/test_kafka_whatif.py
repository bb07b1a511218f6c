"""The report on Kafka settings counts what arithmetic predicts, and its advice works."""

import json
import pickle
import re
import shlex
from dataclasses import replace
from pathlib import Path

import pytest

import distlab as dl
from distlab import cli

ROOT = Path(__file__).parents[3]
FILES = sorted((ROOT / "examples/kafka").iterdir())
SAFE = {"replication.factor": 3, "min.insync.replicas": 2}
SMALL = {"reps": 3, "arrival_rate": 20}


def report(failure, changes, **more):
    return dl.whatif_kafka(overrides=SAFE | changes, failures=failure, **SMALL | more)


def test_safe_settings_lose_only_when_all_brokers_lose_power():
    rows = report(None, {}, advice=False).table()
    harm = {
        (r["failure"], r["metric"])
        for r in rows
        if r["mean"] and r["metric"] in ("lost", "duplicated", "reordered")
    }
    assert harm == {("power_loss", "lost")}


@pytest.mark.parametrize(
    ("failure", "seconds"), [("isolation", 20), (["isolation = 1min"], 60), ({"isolation": 2.5 * 20}, 50)]
)
def test_an_isolated_leader_with_acks_1_loses_all_that_it_takes(failure, seconds):
    result = report(failure, {"acks": 1}, reps=20, advice=False)
    _, low, high = result.value("isolation.lost")
    assert low < 20 * seconds < high
    assert result.failures["isolation"].endswith(f"for {seconds} s")


def test_younger_metadata_ends_the_loss_sooner():
    variant = {"metadata.max.age.ms": 5000}
    result = report("isolation=60", {"acks": 1, "partitions": 3}, variants=variant, reps=10, advice=False)
    assert result.ratio("lost")[2] < 0.4


def test_every_failure_takes_a_length():
    usual = report(None, {"auto.offset.reset": "earliest"}, advice=False, arrival_rate=1)
    longer = report(dict.fromkeys(usual.failures, 4000), {}, advice=False, arrival_rate=1)
    for name, text in longer.failures.items():
        assert longer.parameters(name)["duration"] >= 4000 > usual.parameters(name)["duration"]
        assert "4000 s" in text or name == "none"


@pytest.mark.parametrize(("failures", "message"), [
    ("isolation=soon", "the length of isolation"),
    ("isolation=", "the length of isolation"),
    ("isolation=0", "the length of isolation"),
    ("isolaton=5", "isolation"),
    (["isolation", "isolation=5"], "two lengths"),
])  # fmt: skip
def test_a_bad_length_is_refused(failures, message):
    with pytest.raises((TypeError, ValueError), match=message):
        report(failures, {})


def test_the_report_prints_the_differences_that_bear_on_its_failures(monkeypatch, capsys):
    row = replace(dl.measurements("kafka")[1], values=(50, 50), simulated=5, difference="A <reason>.")
    rows = [replace(row, experiment="isolation"), replace(row, experiment="isolation", simulated=50)]
    rows += [
        replace(row, experiment="bad_connection"),
        replace(row, experiment="group", setting={"change": "join"}),
    ]
    monkeypatch.setattr("distlab._studies.kafka.report.of_system", lambda _: rows)
    result = report(["isolation", "power_loss", "consumer_crash"], {}, advice=False)
    assert result.differences == [f"isolation: {rows[0]}"]
    assert result.measured() == (
        "1 of 2 figures of similar experiments agree with Kafka 4.1.0. "
        "Not tried on a real cluster: power_loss, consumer_crash."
    )
    assert "A <reason>." in " ".join(result.summary().split()) and "A &lt;reason&gt;." in result.html()
    assert (
        cli.main(["whatif", "--kafka", "--failures", "isolation=2s", "--no-advice", "--format", "json"]) == 0
    )
    assert json.loads(capsys.readouterr().out)["differences"] == result.differences


@pytest.mark.parametrize(("failure", "symptom", "weakness", "remedy"), [
    ("isolation", "lost", {"acks": 1}, {"acks": "all"}),
    ("disk_loss", "lost", {"replication.factor": 1}, {"replication.factor": "3"}),
    ("lag_then_disk_loss", "lost", {"min.insync.replicas": 1}, {"min.insync.replicas": "2"}),
    ("power_loss", "lost", {}, {"flush.messages": "1"}),
    ("bad_connection", "duplicated", {"enable.idempotence": False}, {"enable.idempotence": "true"}),
    ("long_outage", "refused", {"min.insync.replicas": 3}, {"min.insync.replicas": "2"}),
    ("consumer_outage", "lost", {"retention.ms": 60_000, "segment.ms": 60_000, "auto.offset.reset": "latest"},
     {"retention.ms": "604800000"}),
])  # fmt: skip
def test_the_advice_finds_a_planted_weakness(failure, symptom, weakness, remedy):
    (advice,) = (one for one in report(failure, weakness).advice if one.symptom == symptom)
    assert advice.changes == remedy
    assert report(failure, weakness | remedy, seed=2, advice=False).value(symptom)[0] == 0


def test_no_output_holds_a_password():
    result = dl.whatif_kafka(*FILES, failures="none", **SMALL)
    for text in (result.summary(), result.html(), result._repr_html_(), str(pickle.dumps(result))):
        assert "sasl.jaas.config" in text and "example-secret" not in text and "kafka.example" not in text


def test_exit_codes(capsys):
    command = [
        "whatif",
        "--kafka",
        *map(str, FILES),
        "--failures=isolation",
        "--reps=2",
        "--assert=lost <= 0",
    ]
    assert cli.main([*command, "--format=json"]) == 1
    assert json.loads(capsys.readouterr().out)["advice"][0]["changes"] == {"acks": "all"}
    assert cli.main([*command, "--override", "acks=all"]) == 0
    assert cli.main([*command, "--set", "ack=all"]) == 2
    assert "did you mean 'acks'" in capsys.readouterr().err


@pytest.mark.parametrize("name", ["kafka.md", "reference/configurations.md"])
def test_the_page_runs(name, monkeypatch, capsys):
    page = (ROOT / "docs" / name).read_text()
    monkeypatch.chdir(FILES[0].parent)
    for kind, block in re.findall(r"^```(\w+)\n(.*?)^```", page, re.MULTILINE | re.DOTALL):
        if kind == "sh":
            assert cli.main(shlex.split(block)[3:]) == 0
        elif kind == "text":
            assert capsys.readouterr().out.startswith(block)
        else:
            exec(block, {})  # noqa: S102 - the page is ours


def test_a_backlog_beyond_the_default_buffer_gets_a_note():
    assert not report("broker_crash", {}, advice=False).warnings
    (note,) = report(["none", "broker_crash"], {}, advice=False, record_size=2**19).warnings
    assert "buffer.memory in 3.2 s, and writes wait longer under broker_crash;" in note


def test_a_failure_of_consumers_can_be_named_without_their_file():
    assert report("consumer_crash", {}, advice=False).value("duplicated")[0] > 0


def test_a_figure_that_agrees_only_by_a_wide_interval_is_listed_as_a_difference(monkeypatch):
    row = replace(dl.measurements("kafka")[1], experiment="isolation", values=(10, 50, 90), simulated=20)
    assert row.agrees
    monkeypatch.setattr("distlab._studies.kafka.report.of_system", lambda _: [row])
    assert report("isolation", {}, advice=False).differences == [f"isolation: {row}"]

"""The report on Kafka settings counts what arithmetic predicts, and its advice works."""

import json
import pickle
import re
import shlex
from pathlib import Path

import pytest

import distlab as dl
from distlab import cli
from distlab._studies.kafka.settings import SETTINGS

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


def test_an_isolated_leader_with_acks_1_loses_what_it_takes_until_its_session_ends():
    _, low, high = report("isolation", {"acks": 1}, reps=20, advice=False).value("lost")
    assert low < 20 * 9 < high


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


def test_the_page_runs_and_lists_every_setting(monkeypatch, capsys):
    page = (ROOT / "docs/kafka.md").read_text()
    monkeypatch.chdir(FILES[0].parent)
    for kind, block in re.findall(r"^```(\w+)\n(.*?)^```", page, re.MULTILINE | re.DOTALL):
        if kind == "sh":
            assert cli.main(shlex.split(block)[3:]) == 0
        elif kind == "text":
            assert capsys.readouterr().out.startswith(block)
        else:
            exec(block, {})  # noqa: S102 - the page is ours
    assert [name for name in SETTINGS if f"`{name.partition('.')[2]}`" not in page] == []


def test_a_backlog_beyond_the_default_buffer_gets_a_note():
    assert not report("broker_crash", {}, advice=False).warnings
    (note,) = report(["none", "broker_crash"], {}, advice=False, record_size=2**19).warnings
    assert "buffer.memory in 3.2 s, and writes wait longer under broker_crash;" in note


def test_a_failure_of_consumers_can_be_named_without_their_file():
    assert report("consumer_crash", {}, advice=False).value("duplicated")[0] > 0

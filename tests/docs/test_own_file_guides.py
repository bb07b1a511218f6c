"""The guides to which readers bring a file: their code and commands run, and what their text says is true.

The digits of a fit or a search can differ between versions of SciPy, so the printed tables are not compared.
"""

import math
import shutil
from pathlib import Path

import numpy as np
import pytest

import distlab as dl
from distlab import cli
from manual_pages import DOCS, commands, run_page

ROOT = DOCS.parent

pytest.importorskip("scipy", reason="optional: scipy is not installed")
pytestmark = pytest.mark.filterwarnings("error::distlab.DistlabWarning")


def text(page):
    return (DOCS / page).read_text(encoding="utf-8")


@pytest.fixture(autouse=True)
def beside_the_examples(tmp_path, monkeypatch):
    shutil.copytree(ROOT / "examples", tmp_path / "examples")
    monkeypatch.chdir(tmp_path)


def test_a_third_worker_beats_faster_code():
    scope = run_page("whatif.md")
    worker, code = (scope["result"].ratio("latency_p99", name)[0] for name in scope["variants"])
    assert worker < 0.5 and round(code, 1) == 0.7
    assert round(scope["shop"].difference("latency_p99")[0], 3) == -0.085


def test_the_way_from_a_load_test_to_a_design():
    scope = run_page("load_tests.md") | run_page("many_settings.md")
    (real,) = dl.measurements("load_test", "haproxy_doubling")
    measured = "{:.1f} requests a second ({:.1f} to {:.1f})".format(real.real, *real.interval)
    assert measured in text("load_tests.md")
    assert scope["fit"].fits and scope["doubling"].value == pytest.approx(real.real, rel=0.15)
    assert round(scope["law"].peak.value) == 25
    sizes = [len(one) if isinstance(one, list) else one[1] - one[0] + 1 for one in scope["settings"].values()]
    assert f"{math.prod(sizes):,} combinations" in text("many_settings.md")
    ranking = scope["ranking"]
    assert ranking.ranking[0] == "workers" and {"backoff.mean", "balancer"} <= set(ranking.ranking[-3:])
    assert "3072 runs" in str(ranking) and "max_attempts = 1" in str(ranking.region)
    best, work = scope["best"], 200 * scope["fit"].values["service.mean"]
    assert best.confirmed and work < best.values["replicas"] * best.values["workers"] < 1.5 * work
    assert scope["long"].params["duration"] == 500
    assert scope["long"]["goodput"] == pytest.approx(200, rel=0.02)


def test_the_command_for_a_file_of_k6(capsys):
    shutil.copy(ROOT / "tests/real/systems/load_test/files/k6_overload.csv.gz", "test.csv.gz")
    (words,) = commands("load_tests.md")
    assert cli.main([*words, "--reps", "8"]) == 0 and Path("steps.png").is_file()
    said = " ".join(capsys.readouterr().out.split())
    assert "3 steps" in said and "with a backlog" in said


def test_redispatch_saves_the_requests_to_a_dead_server():
    scope = run_page("configuration.md")
    today, changed = scope["results"]["today"], scope["results"]["option redispatch"]
    seconds = today.array["time_to_eject"]
    assert 6 <= seconds.min() and seconds.max() <= 9
    assert 1 - today["success_ratio"] == pytest.approx(seconds.mean() / 2 / 20, rel=0.1)  # 20 s are measured
    assert changed["success_ratio"] > 0.999
    assert np.diff(scope["sweep"]["time_to_eject"]) == pytest.approx([3, 3], abs=0.05)
    with pytest.warns(dl.DistlabWarning, match="maxconn"):
        summary = dl.preset("haproxy", settings=scope["config"] + "    maxconn 20\n").summary()
    assert all(f"{line}:" in summary for line in ("Used", "Not modelled", "Left out", "Differs"))


def test_two_settings_of_kafka_prevent_all_losses_but_that_of_power(monkeypatch):
    monkeypatch.chdir("examples/kafka")
    lost = run_page("kafka.md")["report"].frame().query("metric == 'lost' and mean > 0")
    assert lost.groupby("variant")["failure"].agg(list).to_dict() == {
        "base": ["isolation", "lag_then_disk_loss", "power_loss"],
        "safer": ["power_loss"],
    }


def test_a_plain_crash_can_lose_records_with_one_acknowledgement():
    files = ["examples/kafka/server.properties", "examples/kafka/producer.properties"]
    report = dl.whatif_kafka(*files, failures=["broker_crash"], advice=False, reps=150)
    assert 0 < report.value("broker_crash.lost")[0] < 1


def test_only_the_strict_check_rejects_the_last_schema():
    pytest.importorskip("fastavro", reason="optional: fastavro is not installed")
    report = run_page("schemas.md")["report"]
    assert report.rejected("backward_transitive") == [3] and not report.rejected("backward")
    assert report.versions[-1].first_to_decode == "consumers"
    assert [cli.main(words) for words in commands("schemas.md")] == [0, 1]


def test_the_sizes_of_the_cache():
    scope = run_page("cache_size.md")
    found = scope["found"]
    assert [found.capacity_for(share) for share in (0.75, 0.8)] == [1668, 3583]
    lru, s3_fifo, best = (found.miss_ratio[name] for name in ("lru", "s3_fifo", "min"))
    assert all(lru > s3_fifo) and all(s3_fifo > best) and s3_fifo[list(found.capacities).index(1000)] < 0.25
    assert round(len(set(scope["requests"])) / len(scope["requests"]), 2) == 0.13
    assert all(np.diff(scope["expiry"]["hit_ratio"]) > 0)


def test_the_commands_for_logs_of_requests(capsys):
    keys = [index % 7 for index in range(200)]
    line = '127.0.0.1 - - [02/Mar/2026:09:00:00 +0000] "GET /{} HTTP/1.1" 200 512\n'
    Path("access.log").write_text("".join(map(line.format, keys)))
    Path("trace.csv").write_text("id,length\n" + "".join(f"{key},512\n" for key in keys))
    assert [cli.main(words) for words in commands("cache_size.md")] == [0, 0]
    assert capsys.readouterr().out.count("200 requests for 7 keys") == 2

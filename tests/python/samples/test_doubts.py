"""A guess about a log is confirmed by its data, and no assert passes on data that was not read whole."""

from __future__ import annotations

import datetime as dt
import json
import random

import pytest

import distlab as dl
from distlab.cli import main

FIRST = dt.datetime(2026, 3, 5, 11, 59, 0, 250_000)
MOMENTS = [FIRST + dt.timedelta(seconds=200 * k + k % 2) for k in range(40)]
SECONDS = [200 * k + k % 2 for k in range(40)]
LOG = "".join(f"{t:%F %T.%f} GET /a\n" for t in MOMENTS)
BASE = 'model = "queueing.station"\nreps = 2\nasserts = ["utilisation < 0.9"]\n[parameters]\njobs = 200\n'
ARRIVALS = '[arrivals]\npath = "data"\n'


def rows(head, write):
    return head + "".join(write(k, t) + "\n" for k, t in enumerate(MOMENTS))


def times(source, **how):
    return dl.arrivals(source, **how)["arrival_times"].columns["time"].tolist()


@pytest.fixture
def whatif(tmp_path, capsys):
    def run(more, data):
        (tmp_path / "data").write_text(data)
        (tmp_path / "base.toml").write_text(BASE + more)
        code = main(["whatif", str(tmp_path / "base.toml"), "--threads", "1"])
        return code, capsys.readouterr().err

    return run


def test_a_whatif_says_what_it_read(whatif, tmp_path):
    code, said = whatif(ARRIVALS, LOG)
    assert code == 0 and "arrivals: read data: log;" in said and "40 arrivals" in said
    assert "40 arrivals" in dl.whatif(tmp_path / "base.toml").summary()
    samples = 'service = { kind = "csv", path = "data", column = "ms", unit = "ms" }\n'
    code, said = whatif(samples, "ms\n" + "1\n2\n" * 500)
    assert code == 0 and "read data, column ms, 1000 values" in said


def test_no_assert_passes_on_a_part_of_a_log(whatif):
    code, said = whatif(ARRIVALS, LOG + "yesterday GET /a\n")
    assert code == 3 and "undecided because of this: data: left out 1 line without a time: line 41" in said
    assert whatif(ARRIVALS, "requests of the shop\n" + LOG)[0] == 0


def test_no_line_of_a_gate_passes_on_a_part_of_a_log(tmp_path):
    path = tmp_path / "data"
    base = {"services": {"web": {}}, "parameters": {"jobs": 200}, "arrivals": str(path), "reps": 2}
    log = "".join(f"{k / 50}\n" for k in range(99))
    path.write_text(log)
    assert "pass" in dl.readiness_gate(base).verdicts().values()
    path.write_text(log + "later\n")
    with pytest.warns(dl.DistlabWarning, match="left out 1 line"):
        assert "pass" not in dl.readiness_gate(base).verdicts().values()


@pytest.mark.parametrize(
    "more",
    [
        ARRIVALS,
        'service = { kind = "csv", path = "data", column = "ms", unit = "ms" }',
        'service = { kind = "hdr", path = "data" }',
        'service = { kind = "prometheus", path = "data", metric = "a_seconds" }',
    ],
)
def test_an_empty_file_is_undecided(whatif, more):
    assert whatif(more, "")[0] == 3


@pytest.mark.parametrize(
    "text",
    [
        rows("count,time,key\n", lambda k, t: f"{k + 1},{t:%F %T},a"),
        rows("time,key,count\n", lambda k, t: f"{t:%F %T.%f},a,{k % 3 + 1}"),
        rows("time,key,requests\n", lambda k, t: f"{t:%F %T},a,{k % 3 / 4}"),
        rows("time,key,RequestCount\n", lambda k, t: f"{t:%F %T},a,{k % 3}"),
    ],
)
def test_numbers_that_may_not_be_totals_repeat_no_row(text):
    for read in (times, dl.read_requests):
        with pytest.raises(ValueError, match="may say how many requests a row stands for"):
            read(text)
        assert len(read(text, count=False)) == 40


def test_rows_of_several_metrics():
    text = rows("metric_name,timestamp\n", lambda k, t: f"http_reqs,{k}\nhttp_req_duration,{k}.5")
    with pytest.raises(ValueError, match="'metric_name' has 2 values"):
        times(text)
    assert times(text, where={"metric_name": "http_reqs"}) == list(range(40))


def test_a_request_that_is_logged_when_it_begins_and_when_it_ends():
    def write(k, t):
        start = {"time": f"{t:%F %T}", "req": {"url": "/a", "headers": {"host": f"h{k % 2}.example.org"}}}
        return json.dumps(start) + "\n" + json.dumps({"time": f"{t:%F %T}", "res": {"statusCode": 200}})

    assert times(rows("", write)) == SECONDS
    with pytest.warns(dl.DistlabWarning, match="40 lines without req.url"):
        assert dl.read_requests(rows("", write)).columns["key"].tolist() == [0, 1] * 20


@pytest.mark.parametrize(
    "text",
    [
        rows("time,url\n", lambda k, t: f"{t:%F} {'오전' if t.hour < 12 else '오후'} {t:%I:%M:%S},/a"),
        rows("", lambda k, t: f"{t:%Y/%m/%d} {'上午' if t.hour < 12 else '下午'} {t:%I:%M:%S} GET /a"),
        rows("time,disk\n", lambda k, t: f"{128_166_372_003_061_629 + SECONDS[k] * 10**7},1"),
        rows("time,message\n", lambda k, t: f"{t:%F %T},done" + ", at last" * (k % 7 == 3)),
    ],
)
def test_times_of_windows_and_messages_with_commas(text):
    assert times(text) == SECONDS


def test_a_date_in_another_language_is_named():
    with pytest.raises(ValueError, match="line 2: the date in .* cannot be read"):
        times(rows("time,url\n", lambda k, t: f"5. Okt 2026 {t:%T},/a"))


def test_a_column_of_durations_that_is_called_time():
    pick = random.Random(1)
    text = rows("key,time\n", lambda k, t: f"{k % 4},{pick.random():.4f}")
    with pytest.raises(ValueError, match="go up and down"):
        dl.read_requests(text)
    assert dl.read_requests(text, time=False).columns["key"].tolist() == [0, 1, 2, 3] * 10


def test_a_run_time_is_not_taken_for_a_throughput_in_silence(tmp_path, capsys):
    (tmp_path / "load.csv").write_text("threads,seconds\n1,100\n2,55\n4,30\n8,20\n16,18\n")
    main(["fit-scalability", str(tmp_path / "load.csv")])
    assert "leave a doubt" in capsys.readouterr().err


def test_two_systems_in_one_load_test(tmp_path):
    path = tmp_path / "load.csv"
    measured = [(1, 100), (2, 190), (4, 350), (8, 500), (16, 560)]
    path.write_text("db,threads,tps\n" + "".join(f"{db},{n},{x}\n" for db in "ab" for n, x in measured))
    with pytest.raises(ValueError, match="'db' is 'a' and 'b' may be different systems"):
        dl.fit_scalability(path)
    assert dl.fit_scalability(path, where={"db": ["a", "b"]}).throughput.size == 10

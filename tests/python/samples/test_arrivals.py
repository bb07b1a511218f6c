"""Times of logs become arrivals whose bursts stay together."""

from __future__ import annotations

import datetime as dt
import gzip
from collections.abc import Callable
from pathlib import Path

import numpy as np
import pytest

import distlab as dl
from distlab import cli

STATION = "queueing.station"
START = dt.datetime(2026, 12, 22, 5, tzinfo=dt.UTC)
TIMES = np.cumsum(np.random.default_rng(3).exponential(0.05, 4000))

FORMS: dict[str, Callable[[dt.datetime], str]] = {
    "ISO": lambda t: t.isoformat(),
    "ISO with a zone": lambda t: (
        t.astimezone(dt.timezone(dt.timedelta(hours=5, minutes=30))).isoformat() + " GET"
    ),
    "web server": lambda t: f'1.2.3.4 - - [{t:%d/%b/%Y:%H:%M:%S} +0000] "GET / HTTP/1.1" 200 512',
    "system log": lambda t: f"{t:%b} {t.day:2} {t:%H:%M:%S} host app[17]: started",
    "comma": lambda t: f"{t:%Y-%m-%d %H:%M:%S},{t.microsecond // 1000:03} INFO ready",
    "epoch": lambda t: f"{t.timestamp():.6f}",
    "epoch in ms": lambda t: str(int(t.timestamp() * 1e3)),
    "time of day": lambda t: f"[{t:%H:%M:%S.%f}] ok",
}


@pytest.mark.parametrize("form", FORMS)
@pytest.mark.filterwarnings("ignore:.*shorter bursts are lost")
def test_times_are_read_as_logs_write_them(form: str, tmp_path: Path) -> None:
    lines = [FORMS[form](START + dt.timedelta(seconds=float(t))) for t in TIMES]
    path = tmp_path / "log.gz"
    path.write_bytes(gzip.compress("\r\n".join(["", *lines, ""]).encode("utf-16")))
    found = dl.arrivals(path)
    read = found["arrival_times"].columns["time"]
    tick = 1 if form in ("web server", "system log") else 0.001
    assert len(read) == 4000 and found["arrival_rate"] == pytest.approx(20, rel=0.05)
    assert np.abs(read - (TIMES - TIMES[0])).max() < 2 * tick


def test_arrays_and_tables() -> None:
    expected = dl.arrivals(TIMES)["arrival_rate"]
    dates = np.datetime64("2026-01-01", "ns") + (TIMES * 1e9).astype("timedelta64[ns]")
    assert dl.arrivals(dates)["arrival_rate"] == pytest.approx(expected)
    assert dl.arrivals(list(TIMES * 1e3), unit="ms")["arrival_rate"] == pytest.approx(expected)
    text = "time;status\n1.5;200\n2.5;500\n4.5;200\n5.5;200\n"
    assert dl.arrivals(text, "time", where={"status": 200})["arrival_rate"] == 0.5
    moments = [START, START + dt.timedelta(seconds=4)]
    assert dl.arrivals(moments)["arrival_rate"] == 0.25


def test_bursts_cost_what_they_cost() -> None:
    """Batches of b jobs every second, each served in 0.5/b s: the mean wait is (b - 1)/(4 b) s."""
    batch = 10
    times = np.repeat(np.arange(2000.0), batch) + np.tile(np.arange(batch) * 1e-6, 2000)
    mine = dl.arrivals(times)
    assert mine["arrival_rate"] == pytest.approx(batch, rel=1e-3)
    run = dl.run(STATION, service=0.5 / batch, jobs=19_990, warmup_jobs=0, **mine)
    assert run["wait"] == pytest.approx(0.5 * (batch - 1) / 2 / batch, rel=1e-2)
    assert "wait" not in run.theory
    smooth = dl.run(STATION, service=0.5 / batch, jobs=19_990, arrival_rate=mine["arrival_rate"])
    assert smooth["wait"] < run["wait"] / 4
    faster = dl.run(STATION, service=0.5 / batch, jobs=19_990, warmup_jobs=0, **mine | {"arrival_rate": 15})
    assert faster["offered"] == pytest.approx(15, rel=0.01) and faster["wait"] == pytest.approx(
        run["wait"], rel=0.02
    )


def test_repetitions_begin_at_different_places() -> None:
    sweep = dl.sweep(STATION, jobs=200, reps=8, **dl.arrivals(TIMES))
    assert len(set(sweep.array["wait"].tolist())) == 8
    assert sweep.replay(0, 3)["wait"] == sweep.array["wait"][3]


@pytest.mark.parametrize(
    ("source", "words"),
    [
        ("no times here\nnone at all\n", "line 1: there is no time in 'no times here'"),
        ("2026-01-01T00:00:00\n", "2 to .* times are needed, not 1"),
        ([3.0, 3.0], "all times are equal"),
        ([1.0, float("nan")], "finite"),
        ("2026-13-01T00:00:00\n2026-13-01T00:00:01\n", "[Mm]onth"),
    ],
)
def test_what_has_no_times_is_refused(source: object, words: str) -> None:
    with pytest.raises(ValueError, match=words):
        dl.arrivals(source)


def test_arrivals_fit_an_open_load() -> None:
    with pytest.raises(ValueError, match="arrival_times needs load = open or partly_open, not closed"):
        dl.run(STATION, load="closed", **dl.arrivals(TIMES))
    with pytest.raises(ValueError, match="ascending order: row 1 has 1 s after 2 s"):
        dl.run(STATION, arrival_times=dl.table({"time": [2, 1]}))


def test_files_on_the_command_line(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    (tmp_path / "log").write_text("".join(f"{t:.6f}\n" for t in TIMES))
    (tmp_path / "law.csv").write_text("size,took_us\n" + "3,5000\n" * 2000)
    words = [f"arrival_times=@{tmp_path}/log", f"service=@{tmp_path}/law.csv:took_us", "jobs=2000"]
    assert cli.main(["run", STATION, *words, "--format=json"]) == 0
    assert '"latency_p50": 0.005' in capsys.readouterr().out
    for word, said in (
        (f"service=@{tmp_path}/law.csv:size", "say the unit of the column"),
        (f"service=@{tmp_path}/lost.csv:size", "there is no file"),
        (f"servers=@{tmp_path}/law.csv:size", "only distributions and arrival_times"),
    ):
        assert cli.main(["run", STATION, word]) == cli.EXIT_MISTAKE
        assert said in capsys.readouterr().err

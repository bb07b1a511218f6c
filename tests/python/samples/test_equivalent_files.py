"""The same measurements are read the same from every format, dialect, encoding and order of a file."""

import csv
import datetime
import gzip
import io
import json
import random

import numpy as np
import pytest

import distlab as dl

pytestmark = pytest.mark.filterwarnings("ignore::distlab.DistlabWarning")
START = datetime.datetime(2025, 12, 31, 23, 59, tzinfo=datetime.UTC)
ZONES = [datetime.timezone(datetime.timedelta(hours=hours)) for hours in (0, 2, -3.5)]
CLOCKS = {
    "ISO 8601": lambda time: time.isoformat(),
    "UTC": lambda time: f"{time.astimezone(datetime.UTC):%Y-%m-%dT%H:%M:%S.%fZ}",
    "no zone": lambda time: f"{time.astimezone(datetime.UTC):%Y-%m-%d %H:%M:%S}",
    "web server": lambda time: f"{time:%d/%b/%Y:%H:%M:%S %z}",
    "seconds": lambda time: int(time.timestamp()),
    "milliseconds": lambda time: int(time.timestamp()) * 10**3,
    "microseconds": lambda time: int(time.timestamp()) * 10**6,
    "nanoseconds": lambda time: int(time.timestamp()) * 10**9,
}


def save_text(text, path, rng):
    """Write a file with random line ends, encoding and compression."""
    text = text.rstrip("\n") + rng.choice(["", "\n", "\n\n"])
    data = text.replace("\n", rng.choice(["\n", "\r\n"])).encode(rng.choice(["utf-8", "utf-8-sig", "utf-16"]))
    if rng.random() < 0.3:
        path = path.with_name(path.name + ".gz")
        data = gzip.compress(data)
    path.write_bytes(data)
    return path


def save_table(rows, folder, rng):
    """Write rows in a random order of rows and columns, and in a random dialect of CSV."""
    text = io.StringIO()
    writer = csv.DictWriter(
        text,
        rng.sample(list(rows[0]), len(rows[0])),
        delimiter=rng.choice(",;\t"),
        quoting=rng.choice([csv.QUOTE_MINIMAL, csv.QUOTE_ALL, csv.QUOTE_NONNUMERIC]),
        lineterminator="\n",
    )
    writer.writeheader()
    writer.writerows(rng.sample(rows, len(rows)))
    return save_text(text.getvalue(), folder / "table.csv", rng)


def save_json_lines(rows, folder, rng):
    lines = [json.dumps(dict(rng.sample(list(row.items()), len(row)))) for row in rng.sample(rows, len(rows))]
    return save_text("\n".join(lines), folder / "log.jsonl", rng)


@pytest.mark.parametrize("seed", range(24))
def test_latencies(seed, tmp_path):
    rng = random.Random(seed)
    milliseconds = np.array([rng.randint(1, 4000) / 4 for _ in range(30)])
    unit, factor = rng.choice([("s", 0.001), ("ms", 1), ("us", 1000)])
    rows = [{"took": float(value * factor), "op": "get", "note": 'café, "to go"'} for value in milliseconds]
    rows.append({"took": 7, "op": "put", "note": ""})
    read = dl.empirical.from_csv(save_table(rows, tmp_path, rng), "took", unit=unit, where={"op": "get"})
    assert read.mean == pytest.approx(milliseconds.mean() / 1e3)
    assert read.variance == pytest.approx(milliseconds.var() / 1e6)


@pytest.mark.parametrize("save", [save_table, save_json_lines])
@pytest.mark.parametrize("clock", CLOCKS)
def test_requests_and_their_times(clock, save, tmp_path):
    rng = random.Random(clock + save.__name__)
    seconds = [0, *sorted(rng.sample(range(1, 200), 29))]
    plain = [{"time": time, "key": f"/page/{rng.randint(1, 5)}", "size": 100 + time} for time in seconds]
    moments = [(START + datetime.timedelta(seconds=time)).astimezone(rng.choice(ZONES)) for time in seconds]
    rows = [row | {"time": CLOCKS[clock](moment)} for row, moment in zip(plain, moments, strict=True)]
    file = save(rows, tmp_path, rng)
    assert dl.arrivals(file)["arrival_rate"] == pytest.approx(dl.arrivals(seconds)["arrival_rate"], rel=0.01)
    columns = {name: [row[name] for row in plain] for name in plain[0]}
    read, expected = (
        dl.run("caching.eviction", requests=dl.read_requests(source), capacity=3, ttl=30.5)
        for source in (file, columns)
    )
    assert 0 < read["byte_hit_ratio"] == expected["byte_hit_ratio"] < 1


@pytest.mark.parametrize("seed", range(8))
def test_histograms_of_prometheus(seed, tmp_path):
    rng = random.Random(seed)
    edges = [0.01, 0.05, 0.25, 1]
    counts = [rng.randint(1, 900) for _ in edges]
    lines = []
    for edge, total in zip([*edges, None], np.cumsum([*counts, 0]), strict=True):
        limit = "+Inf" if edge is None else rng.choice(["{}", "{:e}", "{:.3f}"]).format(edge)
        for job, count in (("api", total), ("other", 5)):
            labels = ",".join(rng.sample([f'le="{limit}"', f'job="{job}"'], 2))
            lines.append(f"wait_seconds_bucket{{{labels}}} {count}{rng.choice(['', '.0'])}")
    file = save_text("\n".join(rng.sample(lines, len(lines))), tmp_path / "metrics.prom", rng)
    read = dl.empirical.from_prometheus(file, "wait_seconds", {"job": "api"})
    assert read.mean == pytest.approx(dl.empirical.from_buckets([0, *edges], counts).mean)
    assert read.mean == pytest.approx(np.average([0.005, 0.03, 0.15, 0.625], weights=counts), rel=1e-3)


def test_percentiles():
    expected = dl.empirical.from_percentiles({50: "8ms", 99: "40ms", 100: "90ms"})
    for percentiles in ({100: 90, 50: 8, 99: 40}, {99.0: 40, "max": 90, 50: 8, "min": 0}):
        assert dl.empirical.from_percentiles(percentiles, unit="ms").mean == pytest.approx(expected.mean)


@pytest.mark.parametrize("seed", range(4))
def test_load_tests(seed, tmp_path):
    nodes = [1, 2, 4, 8, 16, 32]
    rows = [{"clients": n, "rps": 100 * n / (1 + 0.04 * (n - 1) + 0.0024 * n * (n - 1))} for n in nodes]
    fit = dl.fit_scalability(save_table(rows, tmp_path, random.Random(seed)))
    assert fit.peak.value == pytest.approx(((1 - 0.04) / 0.0024) ** 0.5, rel=1e-4)


@pytest.mark.parametrize("kind", ["register", "cas_register", "set", "queue", "counter", "txn_list_append"])
def test_histories(kind, tmp_path):
    rng = random.Random(kind)
    history = dl.generate_history(kind, ops=20, crash_rate=0.1)
    for text in (history.to_edn(), history.to_jsonl(), f"[{history.to_edn()}]"):
        assert dl.read_history(save_text(text, tmp_path / "history.txt", rng)).to_edn() == history.to_edn()

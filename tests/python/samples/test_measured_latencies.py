"""Latencies as monitoring and load generators publish them, each file written here from its format."""

import base64
import json
import struct
import warnings
import zlib
from pathlib import Path

import numpy as np
import pytest

import distlab as dl
from test_empirical_sources import cell_of, exactly, hdr_log

quiet = pytest.mark.filterwarnings("ignore::distlab.DistlabWarning")
CLASSIC = 'x_seconds_bucket{le="0.1"} 5\nx_seconds_bucket{le="1"} 9\nx_seconds_bucket{le="+Inf"} 10\n'


# Prometheus


@quiet
@pytest.mark.parametrize(
    "text",
    [
        CLASSIC.replace(" 9\n", ' 9 # {trace_id="4bf92f35"} 0.31 1790000000.123\n'),
        CLASSIC.replace(" 9\n", ' 9 1790000000.5 # {id="a # b"} 0.31\n'),
        CLASSIC.replace("x_seconds_bucket{", '{"x_seconds_bucket",'),
        CLASSIC.replace("{le", '{"http.route"="/a}",le'),
        CLASSIC
        + '{"app.jobs",queue="mail"} 3\n<html>\nx_seconds_created 1.79e9\nother{q="x_seconds"} ?\n# EOF\n',
        CLASSIC.replace("\n", "\r\n"),
        CLASSIC.replace("} ", "} => ").replace("\n", " @[1790000000.5]\n"),
        CLASSIC.replace("x_seconds_bucket{", '{__name__="x_seconds_bucket",path="/a/{id}",'),
    ],
)
def test_the_grammar_of_scrapes(text: str) -> None:
    dist = dl.empirical.from_prometheus(text, "x_seconds")
    assert dist.source is not None and dist.source.count == 10 and dist.unit == "s"
    assert dist.quantile(0.5) == pytest.approx(0.1, rel=1e-3)


@quiet
def test_names_that_need_quotes() -> None:
    text = '{"http.duration_bucket",le="1"} 9\n{"http.duration_bucket",le="+Inf"} 9\n'
    dist = dl.empirical.from_prometheus(text, "http.duration", unit="ms")
    assert dist.source is not None and dist.source.count == 9
    with pytest.raises(
        ValueError, match="no histogram http; did you mean 'http.duration'|histograms: http.duration"
    ):
        dl.empirical.from_prometheus(text, "http")


@quiet
def test_sums_of_rates_decrease_by_their_last_bits() -> None:
    text = CLASSIC.replace(" 9\n", " 10.000000000000002\n")
    assert dl.empirical.from_prometheus(text, "x_seconds").cdf(1) == pytest.approx(1)


@quiet
def test_an_answer_of_the_query_api() -> None:
    edges = (("0.1", "5"), ("1", "9"), ("+Inf", "10"))
    result = [{"metric": {"__name__": "x_seconds_bucket", "le": le}, "value": [1.5, n]} for le, n in edges]
    answer = {"status": "success", "data": {"resultType": "vector", "result": result}}
    dist = dl.empirical.from_prometheus(CLASSIC, "x_seconds")
    for indent in (None, 2):
        assert dl.empirical.from_prometheus(json.dumps(answer, indent=indent), "x_seconds") == dist
    rates = [{"metric": {"le": le}, "values": [[1.0, "0"], [2.0, n]]} for le, n in edges]
    assert dl.empirical.from_prometheus(json.dumps({"data": {"result": rates}}), "x_seconds") == dist
    with pytest.raises(ValueError, match="the query failed: too long"):
        dl.empirical.from_prometheus('{"status": "error", "error": "too long"}', "x_seconds")


@pytest.mark.parametrize(
    ("name", "unit", "factor"),
    [
        ("took_ms", None, 1e-3),
        ("took.us", None, 1e-6),
        ("took_ms_histogram", None, 1e-3),
        ("took_ms", "s", 1),
        ("took", "ms", 1e-3),
    ],
)
def test_the_name_tells_the_unit(name: str, unit: str | None, factor: float) -> None:
    text = f'{{"{name}_bucket",le="2"}} 2000\n{{"{name}_bucket",le="+Inf"}} 2000\n'
    with warnings.catch_warnings():
        warnings.simplefilter("error")
        dist = dl.empirical.from_prometheus(text, name, unit=unit)
    assert dist.unit == "s" and dist.mean == pytest.approx(factor)


def test_a_unit_that_nothing_tells_is_refused() -> None:
    text = 'rq_time_bucket{le="5"} 2000\nrq_time_bucket{le="+Inf"} 2000\n'
    with pytest.raises(ValueError, match="nothing tells the unit of rq_time"):
        dl.empirical.from_prometheus(text, "rq_time")
    with warnings.catch_warnings():
        warnings.simplefilter("error")
        assert dl.empirical.from_prometheus(text, "rq_time", unit="1").mean == pytest.approx(2.5)
        told = dl.empirical.from_prometheus("# UNIT rq_time milliseconds\n" + text, "rq_time")
    assert told.mean == pytest.approx(2.5e-3)


@quiet
def test_quantiles_of_a_summary() -> None:
    text = 'x_seconds{quantile="0.5"} 0.1\nx_seconds{quantile="0.99"} 0.4\n'
    text += "x_seconds_sum 130\nx_seconds_count 1000\n"
    dist = dl.empirical.from_prometheus(text, "x_seconds")
    assert dist.quantile([0.5, 0.99]) == pytest.approx([0.1, 0.4], rel=1e-3)
    assert dist.source is not None and dist.source.count == 1000
    with pytest.raises(ValueError, match="x_seconds is a summary, and its quantiles cannot be subtracted"):
        dl.empirical.from_prometheus(text, "x_seconds", since=text)


# HdrHistogram


def old_word(
    values: np.ndarray, version: int, size: int = 8, ratio: float = 1.0, double: bool = False
) -> str:
    """A histogram of three digits as versions 0 and 1 write it: every cell with a fixed size."""
    cells = np.bincount([cell_of(int(v), 3) for v in values]).astype(f">i{size}").tobytes()
    if version == 0:
        head = struct.pack(">iiqqq", 0x1C849308 + 16 * size, 3, 1, 2**40, len(values))
    else:
        head = struct.pack(">iiiiqqd", 0x1C849301 + 16 * size, len(cells), 7, 3, 1, 2**40, ratio)
    packed = zlib.compress(head + cells)
    cookie = (0x1C849309 if version == 0 else 0x1C849302) + 16 * size
    word = struct.pack(">ii", cookie, len(packed)) + packed
    return base64.b64encode((struct.pack(">iiq", 0x0C72124F, 3, 2**20) if double else b"") + word).decode()


@quiet
@pytest.mark.parametrize(("version", "size"), [(0, 8), (0, 2), (1, 8), (1, 4)])
def test_logs_of_earlier_versions(tmp_path: Path, version: int, size: int) -> None:
    values = np.random.default_rng(1).integers(1, 900_000, 3000)
    log = hdr_log(tmp_path / "a.hlog", *(old_word(part, version, size) for part in np.split(values, 3)))
    dist = dl.empirical.from_hdr(log, unit="us")
    assert dist.source is not None and dist.source.count == 3000
    levels = [0.1, 0.5, 0.99]
    assert dist.quantile(levels) == pytest.approx(exactly(values, levels) * 1e-6, rel=2e-3)


def test_histograms_of_doubles(tmp_path: Path) -> None:
    """Each interval has its own range, so its own ratio from whole numbers to doubles."""
    one, two = np.full(1000, 1000), np.full(3000, 1000)
    words = old_word(one, 1, ratio=0.001, double=True), old_word(two, 1, ratio=0.002, double=True)
    log = hdr_log(tmp_path / "a.hlog", *words)
    dist = dl.empirical.from_hdr(log, unit="ms")
    assert dist.quantile([0.2, 0.3, 1]) == pytest.approx([1e-3, 2e-3, 2e-3], rel=2e-3)
    with pytest.raises(ValueError, match="nothing tells the unit of this histogram of doubles"):
        dl.empirical.from_hdr(log)


# Reports of load generators

WRK2 = """Running 30s test @ http://127.0.0.1:8080/
  Thread Stats   Avg      Stdev     Max   +/- Stdev
    Latency     6.00ms    1.92ms  12.50ms   68.46%
    Req/Sec     1.04k     1.08k    2.50k    72.79%
  Latency Distribution (HdrHistogram - Recorded Latency)
 50.000%    6.00ms
 90.000%    9.00ms
 99.000%   11.00ms
100.000%   12.50ms
"""
SPECTRUM = """
  Detailed Percentile spectrum:
       Value   Percentile   TotalCount 1/(1-Percentile)

       1.000     0.000000            1         1.00
       6.000     0.500000         1000         2.00
       9.000     0.900000         1800        10.00
      12.500     1.000000         2000          inf
#[Mean    =        6.000, StdDeviation   =        1.920]
----------------------------------------------------------
"""
VEGETA = """Requests      [total, rate, throughput]         2000, 200.07, 200.05
Latencies     [min, mean, 50, 90, 95, 99, max]  428.25µs, 6.1ms, 6ms, 9ms, 10ms, 11ms, 1m0.5s
Success       [ratio]                           100.00%
"""
PLOT = """Value(ms)  Percentile  TotalCount  1/(1-Percentile)
0.076715   0.000000    0           1.000000
6.000000   0.500000    1000        2.000000
9.000000   0.900000    1800        10.000000
12.500000  1.000000    2000        10000000.000000
"""
HIST = """Bucket         #     %       Histogram
[0,     6ms]   1000  50.00%  ########
[6ms,   9ms]   800   40.00%  ######
[9ms,   +Inf]  200   10.00%  #
"""
TOLD = {"total": 12e9, "mean": 6.1e6, "50th": 6e6, "90th": 9e6, "max": 12.5e6, "min": 428250}


@quiet
@pytest.mark.parametrize(
    "text",
    [WRK2 + "  2000 requests in 30.00s, 1.19MB read\n", WRK2 + SPECTRUM + "  2000 requests in 30.00s\n",
     VEGETA, PLOT, HIST, json.dumps({"latencies": TOLD, "requests": 2000}), PLOT.replace("\n", "\r\n")],
    ids=["wrk", "wrk2", "vegeta", "vegeta hdrplot", "vegeta hist", "vegeta json", "Windows"],
)  # fmt: skip
def test_reports_of_load_generators(tmp_path: Path, text: str) -> None:
    path = tmp_path / "report.txt"
    path.write_text(text, newline="")
    dist = dl.empirical.from_hdr(path)
    assert dist.source is not None and dist.source.count == 2000 and dist.unit == "s"
    assert dist.quantile([0.5, 0.9]) == pytest.approx([6e-3, 9e-3], rel=1e-3)


def test_two_reports_are_not_one(tmp_path: Path) -> None:
    (tmp_path / "a.txt").write_text(WRK2 + WRK2)
    with pytest.raises(ValueError, match="a.txt: line 15: a second report begins here"):
        dl.empirical.from_hdr(tmp_path / "a.txt")
    (tmp_path / "a.txt").write_text(PLOT)
    with pytest.raises(ValueError, match="a.txt: the table is in ms, but unit is 'us'"):
        dl.empirical.from_hdr(tmp_path / "a.txt", unit="us")


# Published percentiles


def test_a_distribution_from_published_percentiles() -> None:
    with pytest.warns(dl.DistlabWarning, match="1 % of all values are in the open bucket above 80 ms"):
        dist = dl.empirical.from_percentiles({50: "12ms", "p90": "30ms", 99: "80ms"})
    assert dist.quantile([0.25, 0.5, 0.9, 0.98]) == pytest.approx(
        [6e-3, 12e-3, 30e-3, 0.08 - 0.05 / 9], rel=1e-3
    )
    assert "an unknown number of values" in dist.summary() and "unknown" in dist._repr_html_()
    with pytest.warns(dl.DistlabWarning, match="the recorded mean is 20 ms, but"):
        dl.empirical.from_percentiles({"min": 1, 50: 12, "max": 80}, unit="ms", mean=20, count=5000)


@pytest.mark.parametrize(
    ("given", "options", "message"),
    [
        ({}, {}, "must be a dict such as"),
        ({101: 1}, {"unit": "s"}, "must be from 0 to 100"),
        ({50: 2, 99: 1}, {"unit": "s"}, "must be finite and increase, but p99 = 1, after p50 = 2"),
        ({50: float("nan")}, {"unit": "s"}, "must be finite and increase, but p50 = nan"),
        ({50: "1ms", 99: 2}, {}, "write all values with their unit"),
        ({"half": 1}, {}, "a percentile is a number from 0 to 100, 'min' or 'max', not 'half'"),
        ({50: 1, "p50": 2}, {}, "the percentile 50 appears twice"),
        ({50: "1 apple"}, {}, "p50: .*apple"),
    ],
)
def test_percentiles_that_are_none(given: dict, options: dict, message: str) -> None:
    with pytest.raises((ValueError, TypeError), match=message):
        dl.empirical.from_percentiles(given, **options)

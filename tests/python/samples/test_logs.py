"""Every form of a log gives the times and keys that were written into it, or says what it left out."""

from __future__ import annotations

import datetime as dt
import json
import pickle
import random
import struct
import warnings

import numpy as np
import pytest

import distlab as dl
from distlab.cli import main

pytestmark = pytest.mark.may_warn("input: each row is read as one request", "input: times are whole seconds")
GAP = 1201  # seconds, so that the 60 requests pass midnight, a new year and noon
FIRST = dt.datetime(2025, 12, 31, 20, 5, 7, tzinfo=dt.UTC)
MOMENTS = [FIRST + dt.timedelta(seconds=GAP * k) for k in range(60)]
SECONDS = [GAP * k for k in range(60)]
ROWS = [(t, f"h{k % 2}.example.org", f"/p/{k % 3}", f"v={k % 5}") for k, t in enumerate(MOMENTS)]
KEYS = [k % 30 for k in range(60)]


def lines(head, write):
    return head + "".join(write(*row) + "\n" for row in ROWS)


def times(source, *column, **how):
    return dl.arrivals(source, *column, **how)["arrival_times"].columns["time"].tolist()


def keys(source, **how):
    return dl.read_requests(source, **how).columns["key"].tolist()


def zoned(t, winter, summer):
    hours, name = (1, winter) if t.hour % 2 else (2, summer)
    return f"{t + dt.timedelta(hours=hours):%F %T}{name}"


@pytest.mark.parametrize(
    "form",
    [
        "{:%F\t%T}\tFRA56",
        "{:%F,%T},200,GET",
        '"{:%F";"%T}";x',
        "{:%Y/%m/%d %T} [error]",
        "{:%m/%d/%Y %I:%M:%S %p}",
        "{:%d/%m/%Y %T}",
        "{:%d.%m.%Y, %T}",
        "{:%m/%d/%y %T}",
        "{:%y/%m/%d %T} INFO",
        "{:%b %d, %Y %I:%M:%S %p} x",
        "{:%B %d, %Y at %I:%M:%S\u202f%p}",
        "{:%a, %d %b %Y %T} GMT",
        "[{:%a %b %d %T.%f %Y}]",
        "{:%d-%b-%y %T}",
        "{:%a %b %d %T UTC %Y}",
        "{:%b %d %T} host app:",
        "I{:%m%d %T.%f} 1 a.go:7]",
        "{:%Y%m%dT%H%M%S}Z",
        "{:%Y%m%d%H%M%S}",
        "{0:%F} GET /a {0:%T}",
        "{0:%T} {0:%F}",
        "{:%F %T},000 INFO",
        '::1 - - [{:%d/%b/%Y:%T} +0000] "GET /?since=2020-01-01T00:00:00Z HTTP/1.1" 200 5',
        "{:%b %d %T} host app: expires 2030-01-01T00:59:00Z",
    ],
)
def test_whole_timestamps(form):
    assert times(lines("# a comment of 2020-01-01 00:00:00\n", lambda t, *_: form.format(t))) == SECONDS


@pytest.mark.parametrize(
    "zones", [("+01:00", "+02:00"), (" +0100", " +0200"), ("+01", "+02"), (" CET", " CEST")]
)
def test_zones(zones):
    assert times(lines("", lambda t, *_: zoned(t, *zones))) == SECONDS


def test_the_order_of_day_and_month_is_confirmed_or_refused():
    for text in ("01/02/2026 23:59:59\n02/02/2026 00:00:01\n", "02/01/2026 23:59:59\n02/02/2026 00:00:01\n"):
        assert times(text) == [0, 2]
    assert times("01/02/2026 10:00:00\n13/02/2026 10:00:00\n") == [0, 12 * 86_400]
    with pytest.raises(ValueError, match=r"line 2: .* begins with the day or with the month"):
        times("01/02/2026 10:00:00\n05/02/2026 10:00:00\n")


def test_times_without_a_date():
    for order in (1, -1):
        assert times([f"{t:%I:%M:%S %p}" for t in MOMENTS[::order]]) == SECONDS
    assert times("Feb 28 23:59:59 a\nMar  1 00:00:01 a\n") == [0, 2]


def caddy(t, host, path, query):
    headers = {"If-Modified-Since": ["Mon, 03 Mar 2025 01:09:48 GMT"]}
    request = {"method": "GET", "host": host, "uri": f"{path}?{query}", "headers": headers}
    return json.dumps({"level": "info", "ts": t.timestamp(), "request": request, "size": 9})


def nginx(t, host, path, query):
    request = {"request": f"GET {path}?{query} HTTP/1.1", "request_time": "0.01", "body_bytes_sent": "9"}
    return json.dumps({"time_local": f"{t:%d/%b/%Y:%T} +0000", "host": host, **request})


def traefik(t, host, path, query):
    request = {
        "RequestHost": host,
        "RequestMethod": "GET",
        "RequestPath": f"{path}?{query}",
        "RequestCount": 7,
    }
    return json.dumps({"DownstreamContentSize": 9, **request, "StartUTC": t.isoformat(), "time": str(FIRST)})


def cloudfront(t, host, path, query):
    return f"{t:%F\t%T}\tFRA56-P1\t9\t192.0.2.1\tGET\t{host}\t{path}\t200\t-\tcurl\t{query}"


FIELDS = (
    "#Version: 1.0\n#Fields: date time x-edge-location sc-bytes c-ip cs-method cs(Host) cs-uri-stem "
    "sc-status cs(Referer) cs(User-Agent) cs-uri-query\n"
)
LOGS = {
    "Caddy": lines("", caddy),
    "NGINX": lines("", nginx),
    "Traefik": lines("", traefik),
    "CloudFront": lines(FIELDS, cloudfront),
    "CloudFront without its header": lines("", lambda *row: cloudfront(*row) + "\t-\tHit"),
    "IIS": lines(
        "#Date: 2020-01-01 00:00:00\n"
        "#Fields: date time cs-host cs-method cs-uri-stem cs-uri-query sc-bytes\n",
        lambda t, host, path, query: f"{t:%F %T} {host} GET {path} {query} 9",
    ),
    "virtual hosts": lines(
        "", lambda t, h, p, q: f'{h}:443 ::1 - - [{t:%d/%b/%Y:%T} +0000] "GET {p}?{q} HTTP/1.1" 200 9 "-" "c"'
    ),
    "spreadsheet": lines(
        "Report;;;;\n\nDay;vhost;URL;Time;Bytes\n",
        lambda t, h, p, q: f"{t:%d.%m.%Y};{h};{p}?{q};{t:%I:%M:%S %p};9",
    ),
    "header in a comment": lines(
        "# made by hand\n# time (ms),key,size\n",
        lambda t, *key: f"{(t - FIRST).total_seconds() * 1000:.0f},{''.join(key)},9",
    ),
}


@pytest.mark.parametrize("kind", LOGS)
def test_formats(kind):
    table = dl.read_requests(LOGS[kind])
    assert {role: cells.tolist() for role, cells in table.columns.items()} == {
        "key": KEYS, "time": SECONDS, "size": [9] * 60
    }  # fmt: skip
    assert times(LOGS[kind]) == SECONDS
    assert "60 requests over 19.68 h" in repr(pickle.loads(pickle.dumps(table)))


def test_what_was_read_and_left_out_is_said():
    text = '{"ts": 1, "msg": "serving"}\n' + LOGS["Caddy"].replace("GET", "POST", 1) + '{"ts": 17'
    with pytest.warns(dl.DistlabWarning) as seen:
        said = dl.read_requests(text).source
    assert {str(warning.message) for warning in seen} == {
        "requests: left out 1 line without a GET or HEAD request: line 2",
        "requests: left out 1 line without a JSON object: line 62",
    }
    assert said == (
        "requests: JSON lines; key = request.host + request.uri, size = size, time = ts; "
        "59 requests over 19.35 h from 2025-12-31 20:25:08 UTC; 3 lines left out"
    )
    with pytest.warns(dl.DistlabWarning, match="without a JSON object: line 62"):
        assert times(text) == SECONDS
    with pytest.warns(dl.DistlabWarning, match="left out 1 line without a time: line 3"):
        assert times("time,status\n1,200\n,200\n4,200\n") == [0, 3]


def test_fields_that_change_in_a_file():
    text = "#Fields: time cs-uri-stem\n10:00:00 /a\n#Fields: cs-uri-stem c-ip time\n/a ::1 10:00:01\n"
    assert keys(text) == [0, 0] and times(text) == [0, 1]


def test_a_column_called_host_may_be_the_client():
    text = "host,url\na.org,/\nb.org,/\n"
    with pytest.warns(dl.DistlabWarning, match=r"line 3: 'host' has 2 values .* host\+url"):
        assert keys(text) == [0, 0]
    assert keys(text, key="host+url") == [0, 1]


def test_rows_with_counts():
    text = "key,op,size,op_count\na,GET,5,3\nb,GET,5,1\na,GET,5,2\n"
    assert keys(text) == keys(text.partition("\n")[2], key=0, count=3) == [0, 0, 0, 1, 0, 0]
    assert keys(text, count=False) == [0, 1, 0]
    minutes = "time,requests\n" + "".join(f"2026-01-01 10:0{k},{600 * (k % 2 + 1)}\n" for k in range(4))
    with pytest.warns(dl.DistlabWarning, match="intervals of 60 s"):
        found = dl.arrivals(minutes)
    assert found["arrival_rate"] == pytest.approx(15, rel=0.01)
    each = np.histogram(found["arrival_times"].columns["time"], np.arange(5) * 60)[0]
    assert each == pytest.approx([600, 1200, 600, 1200], abs=10)


def test_selection_without_a_header():
    text = "# a trace\n0,a,get\n1,b,set\n2,a,get\n"
    assert keys(text, key=1, where={2: "get"}) == keys(text, key=1, where={"2": "get"}) == [0, 0]
    assert times(text, 0, where={2: "get"}) == [0, 2]
    with pytest.warns(dl.DistlabWarning, match="line 3: 'set' and other writes .* in column 2"):
        assert keys(text, key=1) == [0, 1, 0]


def test_decimal_commas_and_tables_in_memory():
    for text in ("time;key\n0,5;a\n1,5;b\n2,25;a\n", "time\n0,5\n1,5\n2,25\n"):
        assert times(text) == [0, 1, 1.75]
    assert times({"at": MOMENTS, "n": range(60)}, "at") == SECONDS
    assert keys("#fff\n#000\n#fff\n") == [0, 1, 0]


@pytest.mark.parametrize(
    ("source", "words"),
    [
        (b"".join(struct.pack("<IQIq", first + k, k % 9, 100, -1) for k in range(99)), "binary file")
        for first in (0, 1, 5_633_898)
    ]
    + [
        (random.Random(1).randbytes(4000), "binary file"),
        ("Jan  1 10:00:00 app: asked for a\nJan  1 10:00:01 app: asked for a thing\n", "give a pattern"),
        ("get a\nget b\n", "which column"),
        ('{"a": 1}\n{"a": 2}\n', "which column has the keys.*JSON lines with a"),
        (json.dumps([{"key": "a"}] * 3, indent=1), "not one object a line"),
        (json.dumps([{"key": "a"}] * 3) + "\n", "not one object a line"),
    ],
    ids=range(9),
)
def test_lines_and_binary_files_are_not_keys(source, words):
    with pytest.raises(ValueError, match=words):
        dl.read_requests(source)


def test_other_places_of_the_time():
    assert times('ts=1767261600.5 h="03 Mar 2025 01:09:48"\nts=1767261601.5 h="03 Mar 2025 05:09:48"\n') == [
        0,
        1,
    ]
    assert times("id,created\n1,2026-01-01 10:00:00\n2,2026-01-01 10:00:09\n") == [0, 9]
    assert times('{"t": {"$date": "2026-01-01T10:00:00Z"}}\n{"t": {"$date": "2026-01-01T10:00:05Z"}}\n') == [
        0,
        5,
    ]
    assert times("id,created\n1,1767261600\n2,1767261609\n") == [0, 9]
    with pytest.raises(ValueError, match="may be the time: created, changed"):
        times("created,changed\n1767261600,1767261700\n1767261609,1767261701\n")


def test_parts_of_a_time_that_are_not_used_are_named():
    with pytest.raises(ValueError, match="'date' cannot be part of the time"):
        times("date,time\n03-17,10:00:00\n03-19,10:00:01\n")
    with pytest.raises(ValueError, match="second timestamp"):
        times(lines("", lambda t, *_: f"log.2026-01-0{t.day % 9}_00:00:00 {t:%F %T}"))


def test_totals_of_intervals_are_not_single_requests():
    with pytest.raises(ValueError, match="how many requests a row stands for"):
        times("minute,hits\n2026-01-01 10:00,500\n2026-01-01 10:01,700\n2026-01-01 10:02,100\n")
    with pytest.warns(dl.DistlabWarning, match="intervals of 60 s"):
        assert len(times("      5 2026-01-01 10:00\n     12 2026-01-01 10:01\n")) == 17


def test_durations_are_not_times():
    with pytest.raises(ValueError, match="go up and down"):
        times("time,url\n" + "".join(f"0.{k * 7 % 10 + 1},/a\n" for k in range(50)))


def test_the_command_says_what_it_read(tmp_path, capsys):
    path = tmp_path / "a.log"
    path.write_text(LOGS["CloudFront"])
    said = "read a.log: CloudFront log; key = cs(Host) + cs-uri-stem + cs-uri-query, size = sc-bytes"
    assert main(["miss-ratios", str(path), "--policies", "lru"]) == 0
    assert capsys.readouterr().out.startswith(said)
    assert main(["miss-ratios", str(path), "--policies", "lru", "--format", "csv"]) == 0
    assert capsys.readouterr().err.startswith(said)
    for empty in ("", FIELDS, "time,key\n"):
        path.write_text(empty)
        assert main(["miss-ratios", str(path)]) == 3
        assert "there are no requests" in capsys.readouterr().err


def test_damaged_logs_are_read_or_refused():
    rng, read = random.Random(1), 0
    for _ in range(400):
        data = bytearray("".join(rng.choice(list(LOGS.values())).splitlines(True)[:5]).encode())
        for _ in range(rng.randrange(1, 6)):
            at = rng.randrange(len(data))
            data[at : at + rng.choice([0, 1, 1, 9])] = bytes([rng.choice(b',;"\n\t\0\xff-:.#{[e90 ')])
        for reader in (dl.read_requests, dl.arrivals):
            with warnings.catch_warnings():
                warnings.simplefilter("ignore", dl.DistlabWarning)
                try:
                    read += bool(reader(bytes(data)))
                except ValueError as error:
                    assert str(error).startswith(("requests: ", "arrivals: ", "this is not text")), data
    assert read > 300


def test_a_second_percentile_table_is_named():
    table = "Value Percentile TotalCount\n1.0 0.5 1000\n2.0 1.0 2000\n"
    with pytest.raises(ValueError, match="line 5: this is a second percentile table"):
        dl.empirical.from_hdr(f"{table}second host:\n{table}")

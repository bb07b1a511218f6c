"""Small load tests without noise: how each tool's file is read, and which steps are a steady state."""

import json

import numpy as np

import transcripts
from distlab._readers import sheet
from distlab._samples import load_test
from distlab._samples.load_tools import recognise
from distlab._samples.load_tools.result import LoadTest
from distlab._samples.load_tools.timeline import MEAN, Timeline


def text(*lines):
    return "".join(f"{line}\n" for line in lines)


def staged(rates, latencies=0.01, seconds=10, load_is_closed=None, **columns):
    """A test with a row a second. Lists have a value for each stage, which lasts for some seconds."""

    def each_second(values):
        return np.repeat(np.broadcast_to(values, len(rates)), seconds).astype(float)

    counts = each_second(rates)
    starts = np.arange(len(counts), dtype=float)
    columns = {name: each_second(values) for name, values in columns.items()}
    values = {} if latencies is None else {MEAN: each_second(latencies)}
    timeline = Timeline("test", "rows", starts, np.ones(len(counts)), counts, values, **columns)
    timeline.closed = "users" in columns
    timeline.why = "the tool says so"
    return LoadTest(timeline, load_is_closed)


def steps(*arguments, **options):
    test = staged(*arguments, **options)
    return " ".join([*test.notes[1:], f"even={test.even} think_time={test.think_time:.3g}"])


def intervals(*lines):
    found = recognise.read(text(*lines))
    facts = {name: getattr(found, name) for name in ("start", "count", "failed", "users", "dropped", "even")}
    known = {name: value for name, value in facts.items() if value is not None}
    return known | found.values | {"closed": found.closed, "notes": found.notes[1:]}


def k6(*rows):
    """Two requests, and further rows."""
    requests = "http_req_duration,0.5,500,true,a", "http_req_duration,4.25,250,true,a"
    return intervals("metric_name,timestamp,metric_value,expected_response,scenario", *requests, *rows)


def k6_point(second, tags, separators):
    data = {"time": f"2026-12-22T10:00:0{second}Z", "value": 500, "tags": tags}
    return json.dumps({"type": "Point", "data": data, "metric": "http_req_duration"}, separators=separators)


def summary(*rows):
    found = recognise.read(text("Label,# Samples,Average,Throughput", *rows))
    return found.sheet.left_out, found.notes[0].partition("course of the test.")[2]


def chosen(*lines, columns=(None, None), where=None):
    return load_test.read(text(*lines), columns, where)


def table(source):
    found = sheet.read(source, bool)
    return dict(zip(found.titles, found.columns, strict=True))


@transcripts.each_case(__file__)
def test_session(case):
    transcripts.check(case, globals())

"""OTLP files, read with OpenTelemetry's own message classes and compared with the tables of the run."""

import base64
import re
import sys
import time
from collections import Counter

import numpy as np
import pytest
from google.protobuf import json_format
from opentelemetry.proto.collector.logs.v1.logs_service_pb2 import ExportLogsServiceRequest
from opentelemetry.proto.collector.metrics.v1.metrics_service_pb2 import ExportMetricsServiceRequest
from opentelemetry.proto.collector.trace.v1.trace_service_pb2 import ExportTraceServiceRequest
from opentelemetry.proto.logs.v1.logs_pb2 import SEVERITY_NUMBER_WARN
from opentelemetry.proto.metrics.v1.metrics_pb2 import AGGREGATION_TEMPORALITY_CUMULATIVE
from opentelemetry.proto.trace.v1.trace_pb2 import Span, Status

import distlab as dl
from distlab import cli

ZERO = 1_767_225_600 * 10**9  # 2026-01-01
SIGNALS = {
    "traces": (ExportTraceServiceRequest, "spans", "spans"),
    "metrics": (ExportMetricsServiceRequest, "metrics", "metrics"),
    "logs": (ExportLogsServiceRequest, "logs", "log_records"),
}
SHOP = {
    "topology": "name=web, calls=db, max_attempts=1; name=db, replicas=2, timeout=30ms, delay=1ms, "
    "hedge_after=15ms, breaker=calls, breaker_window=10, breaker_min_calls=10, breaker_wait=1",
    "faults": "kind=crash, node=1, time=3, duration=1",
    "jobs": 150, "arrival_rate": 15, "warmup_fraction": 0, "span_sampling": 1,
    "timeout": "1s", "max_attempts": 3, "queue": 128,
}  # fmt: skip
HEX = re.compile(r'(?<="traceId":")[0-9a-f]{32}(?=")|(?<=panId":")[0-9a-f]{16}(?=")')


@pytest.fixture(scope="module")
def run():
    return dl.run("services.graph", **SHOP, keep=True)


def read(path, signal):
    """The request that a collector would get. Unknown fields are an error."""
    kind = SIGNALS[signal][0]
    if path.suffix == ".pb":
        return kind.FromString(path.read_bytes())
    text = HEX.sub(lambda found: base64.b64encode(bytes.fromhex(found[0])).decode(), path.read_text())
    whole = kind()
    for line in text.splitlines() if path.suffix == ".jsonl" else [text]:
        whole.MergeFrom(json_format.Parse(line, kind()))
    return whole


def plain(item):
    return {pair.key: getattr(pair.value, pair.value.WhichOneof("value")) for pair in item.attributes}


def exported(run, folder, signal, **how):
    """(name of the replica or service, item) for everything in the file."""
    run.to_otlp(folder / "out.json", signal, **how)
    _, noun, member = SIGNALS[signal]
    return [
        (about.get("service.instance.id", about["service.name"]), item)
        for group in getattr(read(folder / "out.json", signal), f"resource_{noun}")
        for about in [plain(group.resource)]
        for item in getattr(getattr(group, f"scope_{noun}")[0], member)
    ]


@pytest.mark.parametrize("signal", SIGNALS)
def test_all_encodings_hold_the_same(run, signal, tmp_path):
    paths = [tmp_path / f"out{ending}" for ending in (".json", ".jsonl", ".pb")]
    for path in paths:
        assert run.to_otlp(path, signal) == str(path)
    one, lines, binary = (read(path, signal) for path in paths)
    assert one == lines == binary and one.ByteSize() > 0
    assert max(map(len, paths[1].read_text().splitlines())) < 2**20
    text = paths[0].read_text()  # OTLP/JSON is stricter than protobuf's parser
    assert not re.search(r'"\w+_\w+":|UnixNano":\d|"(kind|code|severityNumber|\w+Temporality)":"', text)


def test_spans_form_the_trees_of_the_run(run, tmp_path):
    found, rows = exported(run, tmp_path, "traces"), run.tables["spans"]
    by_id, attempts = {span.span_id: (place, span) for place, span in found}, rows[rows["parent"] > 0]
    assert Counter(span.kind for _, span in by_id.values()) == {
        Span.SPAN_KIND_INTERNAL: 150,
        Span.SPAN_KIND_CLIENT: len(attempts),
        Span.SPAN_KIND_SERVER: np.isfinite(attempts["arrived"]).sum(),
    }
    for place, span in found:
        assert (len(span.trace_id), len(span.span_id)) == (16, 8)
        assert ZERO <= span.start_time_unix_nano <= span.end_time_unix_nano
        if span.parent_span_id:
            above, parent = by_id[span.parent_span_id]
            assert parent.trace_id == span.trace_id and parent.kind != span.kind
            assert (above == place) == (span.kind == Span.SPAN_KIND_CLIENT)
        if span.name == "db":
            assert span.start_time_unix_nano - parent.start_time_unix_nano == 10**6
    roots = [span for _, span in found if not span.parent_span_id]
    good = [span for span in roots if span.status.code != Status.STATUS_CODE_ERROR]
    assert len({span.trace_id for span in roots}) == 150 > len(good) == round(150 * run.success_ratio)
    times = [span.end_time_unix_nano - span.start_time_unix_nano for span in good]
    assert np.mean(times) == pytest.approx(1e9 * run.latency_mean, rel=1e-12)
    assert sum("distlab.hedge" in plain(span) for _, span in found) == (rows["hedge"] > 0).sum() > 0


def test_metrics_agree_with_the_spans(run, tmp_path):
    last = {(place, metric.name): metric for place, metric in exported(run, tmp_path, "metrics")}
    offered, rows = last["client", "distlab.client.offered"].sum, run.tables["spans"]
    assert offered.is_monotonic and offered.aggregation_temporality == AGGREGATION_TEMPORALITY_CUMULATIVE
    roots = rows[rows["parent"] == 0]
    for point in offered.data_points:
        assert point.as_int == (roots["start"] < (point.time_unix_nano - ZERO) / 1e9).sum()
    end = len(run.tables["load"])
    reached = (rows["service"] == 1) & (rows["replica"] == 1) & (rows["arrived"] < end)
    assert last["db-1", "distlab.replica.calls"].sum.data_points[-1].as_int == reached.sum()
    assert max(p.as_double for p in last["db", "distlab.service.open_circuits"].gauge.data_points) == 1
    point = last["client", "distlab.client.latency"].exponential_histogram.data_points[-1]
    times = (roots["end"] - roots["start"])[(roots["status"] == 0) & (roots["end"] < end)]
    assert (point.count, point.sum) == (len(times), pytest.approx(times.sum()))
    for k, count in enumerate(np.cumsum(point.positive.bucket_counts), point.positive.offset):
        limit = 2 ** ((k + 1) / 2**point.scale)
        assert (times <= 0.996 * limit).sum() <= count <= (times <= 1.004 * limit).sum()


def test_a_latency_of_zero_has_its_own_bucket(tmp_path):
    found = exported(dl.run("services.graph", service=0, jobs=200), tmp_path, "metrics")
    (metric,) = (metric for _, metric in found if metric.name == "distlab.client.latency")
    point = metric.exponential_histogram.data_points[-1]
    assert point.zero_count == point.count > 100 and not point.positive.bucket_counts


def test_the_timeline_has_a_date(run, tmp_path):
    found = exported(run, tmp_path, "logs", start="2026-01-01T02:00:10+02:00")
    assert len(found) == len(run.tables["timeline"])
    events = {(place, record.event_name): record for place, record in found}
    fault = events["db", "distlab.fault_begins"]
    assert (fault.time_unix_nano, fault.severity_number) == (ZERO + 13 * 10**9, SEVERITY_NUMBER_WARN)
    assert plain(events["db", "distlab.breaker_opens"])["distlab.caller"] == "web"


def test_runs_and_dates_have_their_own_ids(tmp_path, monkeypatch):
    now = ZERO + 10**15
    monkeypatch.setattr(time, "time_ns", lambda: now)
    ids = set()
    for how, start in (({}, None), ({}, None), ({"seed": 2}, None), ({"workers": 3}, None), ({}, "now")):
        one = dl.run("services.graph", jobs=1, span_sampling=1, **how)
        (_, span), *_ = exported(one, tmp_path, "traces", start=start)
        ids.add(span.trace_id)
    assert len(ids) == 4 and now - 10**9 <= span.end_time_unix_nano <= now


def test_saved_results_and_the_command_give_the_same_file(run, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    run.to_otlp("kept.json", "metrics")
    loaded = dl.load(run.save("run.npz"))
    loaded.to_otlp("loaded.json", "metrics")
    dl.sweep("services.graph", **SHOP, workers=[1, 16], reps=2).save("sweep.npz")
    line = ["services.graph", *(f"{name}={value}" for name, value in SHOP.items())]
    for k, words in enumerate((["run.npz"], ["sweep.npz", "--point=1"], line)):
        assert cli.main(["export", *words, f"{k}.json", "--otlp", "metrics"]) == 0
    assert list(Counter(path.read_bytes() for path in tmp_path.glob("*.json")).values()) == [5]


def test_a_table_has_the_quantiles_of_its_histograms():
    one = dl.run("services.graph", jobs=500, warmup_fraction=0, service="uniform(1us, 9us)")
    (row,) = one.table("services")
    assert (row["latency_p99"], row["latency_mean"]) == pytest.approx(
        (one.latency_p99, one.latency_mean), rel=1 / 128
    )  # the table ends with the last arrival, so it lacks one call
    with pytest.raises(KeyError, match="did you mean 'load'"):
        one.table("lod")


def test_an_empty_file_is_refused(tmp_path):
    with pytest.raises(ValueError, match="increase span_sampling"):
        dl.run("services.graph", jobs=10, span_sampling=0).to_otlp(tmp_path / "none.json")
    assert not list(tmp_path.iterdir())
    with pytest.raises(ValueError, match="decrease interval"):
        dl.run("services.graph", jobs=10).to_otlp(tmp_path / "none.json", "metrics")


def test_a_call_that_hangs_ends_with_the_run(tmp_path):
    hangs = {"faults": "kind=pause, node=0, time=0", "timeout": 5, "max_attempts": 1}
    found = exported(dl.run("services.graph", jobs=1, span_sampling=1, **hangs), tmp_path, "traces")
    _, caller, server = (span for _, span in found)
    assert (plain(caller)["error.type"], plain(server)["distlab.status"]) == ("timeout", "unfinished")
    assert server.end_time_unix_nano >= caller.end_time_unix_nano


def test_only_protobuf_needs_the_extra(run, tmp_path, monkeypatch):
    for name in [name for name in sys.modules if name.startswith(("opentelemetry", "google.protobuf"))]:
        monkeypatch.setitem(sys.modules, name, None)
    run.to_otlp(tmp_path / "out.json", "logs")
    with pytest.raises(ImportError, match=r"distlab\[otlp\]"):
        run.to_otlp(tmp_path / "out.pb", "logs")
    assert [path.name for path in tmp_path.iterdir()] == ["out.json"]


@pytest.mark.parametrize(
    ("line", "text"),
    [
        ("services.graph a.csv --otlp traces", "must end in .json, .jsonl, .pb"),
        ("services.graph a.json --otlp spans", "traces"),
        ("services.graph a.json --otlp logs --table load", "excludes"),
        ("services.graph a.json --otlp logs --start yesterday", "a time such as"),
        ("services.graph a.json --otlp logs --start 1900-01-01", "1971 to 2200"),
        ("services.graph a.json --start now", "needs --otlp"),
        ("queueing.station a.json --otlp traces", "services.graph has them"),
    ],
)
def test_mistakes(line, text, tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    assert cli.main(["export", *line.split()]) == 2
    assert text in capsys.readouterr().err and not list(tmp_path.iterdir())


@pytest.mark.filterwarnings("error")
def test_the_settings_of_an_export_need_no_keep(tmp_path):
    settings = {"jobs": 20, "span_sampling": 1, "spans_max": 1000, "interval": 0.1}
    for name, keep in (("later", None), ("kept", True)):
        dl.run("services.graph", **settings, keep=keep).to_otlp(tmp_path / f"{name}.json")
    assert (tmp_path / "later.json").read_bytes() == (tmp_path / "kept.json").read_bytes()
    with pytest.warns(dl.DistlabWarning, match="the axis span_sampling changed nothing"):
        dl.sweep("services.graph", jobs=20, span_sampling=[0.5, 1], reps=1)

"""The tracing pipeline against closed forms, services.graph, a longest path and OpenTelemetry's packages."""

import ctypes
import functools
import logging
import random
import subprocess
from pathlib import Path

import numpy as np
import pytest
from opentelemetry import trace
from opentelemetry.proto.trace.v1.trace_pb2 import TracesData
from opentelemetry.trace.propagation.tracecontext import TraceContextTextMapPropagator

import distlab as dl
from distlab._plots import waterfall

MODEL = "observability.trace_pipeline"
CSRC = Path(__file__).resolve().parents[4] / "csrc"
HEADER = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"
ALL = {"propagate": 1, "sample_rate": 1}
GUARDS = "max_attempts=3, queue=128"
SHOP = (
    f"name=web, calls=cart|stock, call_order=parallel, timeout=1s, {GUARDS};"
    f"name=cart, calls=db, replicas=2, delay=1ms, timeout=1s, {GUARDS};"
    f"name=stock, error_probability=0.1, timeout=1s, {GUARDS}; name=db, workers=2, timeout=30ms, {GUARDS}"
)
run = functools.partial(dl.run, MODEL, jobs=2000, seed=1)


def near(share, expected, n):
    return abs(share - expected) <= 4 * (expected * (1 - expected) / n) ** 0.5


@pytest.mark.parametrize(
    ("given", "expected"),
    [
        ({"propagate": 0.98, "depth": 10, "sample_rate": 1}, 0.98**10),
        ({"propagate": 0.98, "depth": 4, "fanout": 2, "sample_rate": 0.5}, 0.5 * 0.98**30),
        (dict(ALL, async_share=0.5, async_propagate=0.8), 0.9**6),
        (dict(ALL, flag_loss=0.1), 0.9**6),
        pytest.param(
            {
                "propagate": 1,
                "sampling": "consistent",
                "sample_rate": 0.6,
                "inner_sample_rate": 0.3,
                "flag_loss": 1,
            },
            0.3,
            marks=pytest.mark.exact_rows,  # consistent sampling needs no flag
        ),
        ({"propagate": 1, "sampling": "independent", "sample_rate": 0.7}, 0.7**7),
    ],
)
def test_complete_traces(given, expected):
    result = run(**given)
    assert near(result.complete_ratio, expected, 2000)
    assert result.theory["complete_ratio"] == pytest.approx(expected)


@pytest.mark.parametrize(
    ("library", "fragments", "spans"),
    [("restart", 2, 13), ("silent", 2, 11), ("zero_id", 2, 11), ("clear_flag", 1, 8)],
)
def test_an_old_library_in_a_chain(library, fragments, spans):
    result = run(**ALL, jobs=10, old_services=1, old_first=2, old_library=library, span_size=1)
    assert (result.fragments, result.stored_bytes, result.violations) == (fragments, spans, 0)


@pytest.mark.parametrize(("policy", "share"), [("sample", 0.3), ("always", 1), ("never", 0)])
@pytest.mark.exact_rows
def test_the_restart_policy_decides_on_new_traces(policy, share):
    """The client records nothing, and the only service gets no header."""
    result = run(depth=1, propagate=0, sample_rate=0, inner_sample_rate=0.3, restart_policy=policy)
    assert near(result.kept_ratio, share, 2000)
    assert run(**ALL, jobs=10, restart_policy=policy).complete_ratio == 1


def test_baggage_is_paid_on_every_hop_up_to_its_limit():
    tree = dict(ALL, depth=4, fanout=2, jobs=5)
    assert run(**tree, baggage=1024).header_bytes == 30 * (1024 + 55)
    assert run(**tree, baggage=8193).baggage_reach == 0
    assert near(run(depth=2, propagate=0.5, baggage=1).baggage_reach, (0.5 + 0.25) / 2, 2000)


def test_a_slow_exporter_passes_its_batches_and_its_queue():
    result = run(
        **ALL, depth=1, arrival_rate=100, export_queue=20, export_batch=10, export_time=1, span_size=1
    )
    assert result.exported_bytes * 2000 == pytest.approx(2 * (20 * 10 + 20), rel=0.08)
    assert result.orphan_ratio > 0


def test_tail_sampling_and_its_limits():
    tail = {
        "propagate": 1,
        "sampling": "tail",
        "sample_rate": 0,
        "error_share": 0.2,
        "depth": 2,
        "export_interval": 0.01,
    }
    assert run(**tail).errors_kept == 1
    assert run(**tail).whole_ratio == 1
    assert run(**tail, collectors=3).whole_ratio == 1
    assert run(**tail, collectors=3, collector_routing="host").whole_ratio < 0.7
    # Little's law: 100 traces a second wait for 5 s, with five spans each.
    waiting = dict(tail, arrival_rate=100, interarrival="10ms", decision_wait=5, span_size=1)
    assert run(**waiting).buffer_peak == pytest.approx(2500, rel=0.02)
    assert run(**waiting, buffer_traces=520).evicted_traces == 0
    assert run(**waiting, buffer_traces=480).evicted_traces == (2000 - 480) / 2000
    # A message waits longer than the sampler with probability 1/e.
    late = run(**tail | {"depth": 1, "error_share": 1}, async_share=1, async_delay="exponential(30s)")
    assert near(late.errors_kept, 1 - np.exp(-1), 2000)
    slow = run(**tail | {"depth": 1, "error_share": 0}, slow_trace="20ms", clock_skew=0)
    assert near(slow.kept_ratio, np.exp(-2), 2000)


def test_adaptive_sampling_meets_its_target_and_stays_unbiased():
    for rate in (50, 400):
        result = run(
            sampling="adaptive",
            propagate=1,
            depth=1,
            jobs=20_000,
            arrival_rate=rate,
            target_traces=20,
            adapt_interval=1,
            sample_rate=0.1,
        )
        assert result.kept_ratio * rate == pytest.approx(20, rel=0.13)
        assert result.estimated_requests == pytest.approx(1, rel=0.13)


def test_ids_collide_as_birthdays_do():
    ids = 2**12 - 1
    expected = 2000 - ids * (1 - (1 - 1 / ids) ** 2000)
    assert abs(run(id_bits=12, propagate=1).id_collisions - expected) < 4 * expected**0.5


def test_the_trees_of_a_topology_are_those_of_the_graph():
    ours = run(**ALL, topology=SHOP, jobs=300, clock_skew=0, keep="spans")
    graph = dl.run(
        "services.graph", topology=SHOP, jobs=300, span_sampling=1, warmup_fraction=0, keep="spans", seed=1
    )
    a, b = (np.sort(r.tables["spans"], order="span") for r in (ours, graph))
    assert (b["attempt"] > 1).any()
    for column in ("trace", "span", "parent", "service", "start", "end", "status"):
        np.testing.assert_array_equal(a[column], b[column])
    assert ours.latency_mean == graph.latency_mean
    assert ours.path_error == 0


@pytest.mark.parametrize("order", ["parallel", "sequential"])
def test_the_critical_path_is_the_longest_path(order):
    rows = run(
        **ALL, depth=3, fanout=3, call_order=order, async_share=0.2, clock_skew=0, jobs=20, keep="spans"
    ).tables["spans"]

    def longest(call):
        """Own times along the longest path; only durations enter, never the order of ends."""
        below = rows[rows["parent"] == call["span"]]
        own = (below["start"].min() if len(below) else call["finished"]) - call["arrived"]
        paths = [longest(c) for c in below if not c["asynchronous"]] or [{}]
        if order == "parallel":
            paths = [max(paths, key=lambda path: sum(path.values()))]
        return {call["span"]: np.nan_to_num(own)} | {k: v for path in paths for k, v in path.items()}

    for root in rows[rows["parent"] == 0]:
        path, mine = longest(root), rows[rows["request"] == root["request"]]
        np.testing.assert_allclose(mine["critical_time"], [path.get(s, 0) for s in mine["span"]], atol=1e-12)


@pytest.mark.parametrize("order", ["parallel", "sequential"])
def test_the_critical_path_of_services_that_queue_and_retry(order):
    """A call that ends while its sibling waits for a retry is not on the path."""
    shop = (
        f"name=web, calls=cart|stock, call_order={order}; name=cart, calls=db, delay=1ms;"
        "name=stock, error_probability=0.4; name=db, workers=1"
    )
    shop = ";".join(f"{row}, timeout=1s, {GUARDS}" for row in shop.split(";"))
    rows = run(**ALL, topology=shop, jobs=100, arrival_rate=20, clock_skew=0, keep="spans").tables["spans"]

    def longest(call):
        """All attempts at one service are one branch, and the waits between them are the caller's."""
        below = rows[rows["parent"] == call["span"]]
        branches = [below[below["service"] == service] for service in set(below["service"])]
        if order == "parallel" and branches:
            below = max(branches, key=lambda b: b["end"].max() - b["start"].min())
        own = call["finished"] - call["arrived"] - (below["end"] - below["start"]).sum()
        return {call["span"]: own} | {k: v for c in below for k, v in longest(c).items()}

    calls = rows[rows["parent"] != 0]
    path = {k: v for c in calls[calls["caller"] == -1] for k, v in longest(c).items()}
    assert (calls["attempt"] > 1).any()
    assert (calls["began"] > calls["arrived"]).any()
    np.testing.assert_allclose(calls["critical_time"], [path.get(s, 0) for s in calls["span"]], atol=1e-12)


def test_skew_distorts_the_path_and_adjustment_repairs_it():
    skewed = dict(ALL, jobs=200, delay="100us", clock_skew="20ms")
    assert run(**skewed).path_error > 0.05
    assert run(**skewed).inverted_calls > 0
    assert run(**skewed, skew_adjustment=True).path_error < 0.01


def test_broken_traces_are_exported_and_drawn(tmp_path):
    result = run(
        topology=SHOP,
        jobs=100,
        sampling="independent",
        sample_rate=0.7,
        propagate=0.8,
        span_size=1,
        keep="spans",
    )
    data = TracesData.FromString(Path(result.to_otlp(tmp_path / "kept.pb")).read_bytes())
    spans = [span for resource in data.resource_spans for span in resource.scope_spans[0].spans]
    known = {(span.trace_id, span.span_id) for span in spans}
    orphans = [s for s in spans if s.parent_span_id and (s.trace_id, s.parent_span_id) not in known]
    assert len(known) == len(spans) == round(100 * result.stored_bytes)
    assert len(orphans) == round(result.orphan_ratio * len(spans)) > 0
    assert len({span.trace_id for span in spans}) == round(100 * result.kept_ratio * result.fragments)
    rows = result.tables["spans"]
    for request in rows["request"][rows["attempt"] == 0][:10].tolist():
        assert len(waterfall.rows_of(result, request)) == (rows["request"] == request).sum()
    with pytest.raises(ValueError, match="traces"):
        result.to_otlp(tmp_path / "kept.json", "metrics")


def test_an_incoming_header():
    given = run(jobs=1, sample_rate=0, propagate=1, traceparent=HEADER, tracestate="a=1, b@c=2")
    assert (given.header_accepted, given.tracestate_entries, given.complete_ratio) == (1, 2, 1)
    for bad in (HEADER.upper(), "ff" + HEADER[2:], HEADER + "-0", f"00-{'0' * 32}{HEADER[35:]}"):
        given = run(jobs=1, sample_rate=0, traceparent=bad, tracestate="a=1")
        assert (given.header_accepted, given.tracestate_entries, given.kept_ratio) == (0, 0, 0)


def mutated(rng, text):
    for _ in range(rng.randrange(3)):
        at = rng.randrange(len(text) + 1)
        text = text[:at] + rng.choice(["", *"0f9aAgz-_*/@=, \t~\x7f\xe9"]) + text[at + rng.randrange(2) :]
    return text


def test_the_codec_agrees_with_opentelemetry(tmp_path, caplog):
    caplog.set_level(logging.ERROR, "opentelemetry")
    source = CSRC / "models/observability/trace_pipeline/trace_context.c"
    subprocess.run(["cc", "-shared", "-fPIC", f"-I{CSRC}", source, "-o", tmp_path / "codec.so"], check=True)
    codec, rng, theirs = (
        ctypes.CDLL(str(tmp_path / "codec.so")),
        random.Random(1),
        TraceContextTextMapPropagator(),
    )
    codec.dlab_traceparent_parse.restype = ctypes.c_bool
    fields, valid, states = (ctypes.c_uint64 * 4)(), 0, 0
    parents = [HEADER, HEADER, f"cc{HEADER[2:]}-more", f"fe{HEADER[2:]}", f"00-{1:032x}-{1:016x}-00"]
    lists = ["a=1,b@c=x y", "a=1, aa=2", "k" * 256 + "=" + "v" * 256, "1" * 241 + "@" + "s" * 14 + "=1"]
    lists += [",".join(f"k{k}=1" for k in range(n)) for n in (32, 33)]
    for _ in range(10_000):
        headers = mutated(rng, rng.choice(parents)), mutated(rng, rng.choice(lists))
        context = theirs.extract(dict(zip(("traceparent", "tracestate"), headers, strict=True)))
        parent, state = (header.encode("latin-1") for header in headers)
        accepted = codec.dlab_traceparent_parse(parent, ctypes.c_size_t(len(parent)), fields)
        assert accepted == trace.get_current_span(context).get_span_context().is_valid, headers
        if accepted:
            sent, ours = {}, [ctypes.create_string_buffer(size) for size in (56, 8193)]
            theirs.inject(sent, context)
            codec.dlab_traceparent_format(fields, ours[0])
            states += codec.dlab_tracestate_forward(state, ctypes.c_size_t(len(state)), ours[1]) > 0
            assert [o.value.decode() for o in ours] == [sent["traceparent"], sent.get("tracestate", "")], (
                headers
            )
            valid += 1
    assert 1000 < states < valid < 9000


def test_settings_that_do_not_fit():
    with pytest.raises(ValueError, match="calls per request"):
        run(depth=20, fanout=3)
    with pytest.raises(ValueError, match="above the 6 services"):
        run(old_services=6)
    with pytest.raises(ValueError, match="decision_wait has no effect"):
        run(sampling="head", decision_wait=1)
    with pytest.raises(ValueError, match="async_delay has no effect"):
        run(jobs=1, topology=SHOP, async_share=1, async_delay="5s")


@pytest.mark.parametrize("system", [{"jobs": 25_000}, {"topology": SHOP}])  # the first has several batches
def test_the_series_adds_up_to_the_metrics(system):
    made = run(keep="series", interval=2, propagate=0.98, sample_rate=0.9, **system)
    rows, jobs = made.table("series"), made.params["jobs"]
    requests = np.round(2 * rows["offered"])
    requests[-1] = jobs - requests[:-1].sum()  # the last interval is shorter
    assert 0 <= requests[-1] <= 2 * np.nan_to_num(rows["offered"][-1])
    for name in ("intact_ratio", "kept_ratio", "complete_ratio"):
        assert np.nansum(requests * rows[name]) / jobs == pytest.approx(made[name])
    good = requests * rows["success_ratio"]
    assert np.nansum(good * rows["latency_mean"]) / np.nansum(good) == pytest.approx(made.latency_mean)
    spans = np.nansum(requests * rows["throughput"] / rows["offered"])
    assert 500 * spans / jobs == pytest.approx(made.stored_bytes)


@pytest.mark.may_warn("input: gives a single pulse")
def test_the_series_shows_when_spans_are_dropped():
    pulse = {"profile": "pulse", "period": 20, "burst_share": 0.25, "peak_factor": 10, "jobs": 8000}
    rows = run(keep="series", export_time=1, export_queue=2048, **ALL | pulse).table("series")
    assert list(rows["time"][rows["dropped_spans"] > 0]) == [15, 20]  # the queues are still full at 20 s


def test_spans_wait_for_the_timer_or_for_a_full_batch():
    by_timer = run(depth=1, jobs=20_000, export_interval=1, export_time=0.1, **ALL)
    assert by_timer.full_batches == 0 and by_timer.export_delay == pytest.approx(1.1 / 2 + 0.1, rel=0.02)
    alone = run(depth=1, delay="1ms", export_batch=1, export_time="1us", **ALL)
    # The two spans of the client end together, so that one of the three spans waits for another export.
    assert alone.full_batches == 1 and alone.export_delay == pytest.approx(4e-6 / 3, rel=0.01)


@pytest.mark.parametrize(
    "given",
    [
        {},
        {"fanout": 3, "depth": 2, "call_order": "sequential", "baggage": 33.3, "error_share": 0.1},
        {"fanout": 2, "depth": 3, "call_order": "parallel", "flag_loss": 0.2, "sample_rate": 0.3},
        {"delay": "uniform(1ms, 2ms)", "async_share": 0.3, "service": "lognormal(10ms, 1)", "id_bits": 12},
        {"sampling": "adaptive", "baggage": 9000, "traceparent": HEADER[:-1] + "0", "tracestate": "a=1"},
    ],
)
def test_requests_that_are_only_counted_give_the_results_of_whole_trees(given):
    """With this bug every request takes the long way, and without old services it changes nothing."""
    given = {"propagate": 0.98, "clock_skew": "5ms"} | given
    counted, whole = (run(keep=["spans", "series"], bug=bug, **given) for bug in ("none", "zero_id_accepted"))
    np.testing.assert_equal(dict(counted.metrics), dict(whole.metrics))
    for name in ("spans", "series"):
        for column in counted.table(name).dtype.names:
            np.testing.assert_array_equal(counted.table(name)[column], whole.table(name)[column])

"""observability.log_pipeline against closed forms, sums by hand and a simulation of every line."""

from __future__ import annotations

from collections import deque
from typing import Any

import numpy as np
import pytest

import distlab as dl

MODEL = "observability.log_pipeline"
SMALL = {
    "traffic": 40,
    "hosts": 1,
    "request_lines": 3,
    "error_lines": 20,
    "line_size": 100,
    "agent_bandwidth": 20_000,
}
BURST = SMALL | {"agent_buffer": 30_000, "incident_start": 5, "incident_length": 10, "duration": 40}
CALM = {"incident_start": None}


def agrees(columns: str, reps: int = 40, **params: Any) -> None:
    runs = dl.sweep(MODEL, **params, reps=reps, seed=1)
    for column in columns.split():
        values = runs.array[column]
        limit = 4 * np.std(values, ddof=1) / reps**0.5 + 1e-12
        assert abs(runs.mean(column) - runs.theory(column)) <= limit, column


def test_a_day_of_logs() -> None:
    run = dl.run(MODEL, **CALM, duration=1)
    assert (run.bytes_per_day, run.query_time) == pytest.approx((8.64e12, 2.4 * 3600))
    assert run.leaks_per_day == pytest.approx(172_800)
    assert run.daily_cost == pytest.approx(8640 * 14 * 0.02 / 30 + 10 * 8640 * 0.005)


@pytest.mark.parametrize(("layout", "stored", "read"), [("index", 1.3, 0.001), ("columns", 0.2, 0.02)])
def test_layouts_cost_the_same_as_a_scan_where_they_break_even(
    layout: str, stored: float, read: float
) -> None:
    run = dl.run(MODEL, **CALM, duration=1, store_layout=layout)
    assert (run.stored_bytes, run.query_time) == pytest.approx((14 * 8.64e12 * stored, 8640 * read))
    even = dict(CALM, duration=1, queries_per_day=run.break_even_queries)
    assert dl.run(MODEL, **even, store_layout=layout).daily_cost == pytest.approx(
        dl.run(MODEL, **even).daily_cost
    )


@pytest.mark.parametrize("sample_by", ["request", "line", "key", "outcome"])
def test_samplers_keep_what_the_binomial_says(sample_by: str) -> None:
    agrees(
        "kept_line_share errors_whole errors_partial",
        **BURST | {"error_lines": 1},
        sample_by=sample_by,
        keep_share=0.4,
    )


def test_a_rare_error_is_captured_by_chance() -> None:
    rare = SMALL | CALM | {"error_ratio": 0.05, "duration": 5, "keep_share": 0.1}
    agrees("error_captured", reps=1000, **rare)
    assert dl.sweep(MODEL, **rare, reps=2).theory("error_captured") == pytest.approx(1 - np.exp(-1))


def test_capture_of_a_given_number_of_errors_is_binomial() -> None:
    rare = SMALL | CALM | {"error_ratio": 0.05, "duration": 1, "keep_share": 0.3}
    runs = dl.sweep(MODEL, **rare, reps=4000, seed=1).array
    for count in (1, 2, 3):
        captured = runs["error_captured"][runs["failed_requests"] == count]
        assert captured.mean() == pytest.approx(1 - 0.7**count, abs=2 / len(captured) ** 0.5)


def test_a_quota_protects_the_rare_key() -> None:
    runs = dl.sweep(MODEL, **BURST, keep_share=0.01, sample_by=["request", "key"], reps=40, seed=1)
    uniform, by_key = runs.mean("rare_key_kept")
    mean = 40 / 50 / np.sum(1 / np.arange(1, 51))
    assert uniform < 0.05
    assert by_key == pytest.approx((1 - np.exp(-mean)) / mean, abs=0.06)


@pytest.mark.parametrize(("load", "places"), [(0.8, 1), (0.9, 4), (1.5, 6)])
def test_single_lines_are_lost_as_in_md1k(load: float, places: int) -> None:
    agent = {
        "log_source": "socket",
        "line_size": 100,
        "agent_bandwidth": 10_000,
        "agent_buffer": 100 * places,
    }
    agrees(
        "lost_line_share",
        reps=20,
        **CALM,
        **agent,
        hosts=1,
        traffic=100 * load,
        request_lines=1,
        duration=100,
    )


def line_by_line(requests: Any, rotate_lines: float | None) -> list[int]:
    """Lines lost of each request of BURST, with an event for every line. No rotation: a socket."""
    lost = [0] * len(requests)
    buffer: deque[float] = deque()  # times of departure
    unread: deque[list[Any]] = deque()  # request, end of its file
    size = 0

    def fill(now: float) -> None:
        while unread and (unread[0][1] <= now or len(buffer) < 300):
            request, expires = unread.popleft()
            if expires <= now:
                lost[request] += 1
            else:
                buffer.append((buffer[-1] if buffer else now) + 0.005)

    def advance(now: float) -> None:
        while buffer and buffer[0] <= now:
            fill(buffer.popleft())

    for i, (now, lines) in enumerate(zip(requests["time"], requests["kept"], strict=True)):
        advance(now)
        unread.extend([i, np.inf if rotate_lines or k < 300 - len(buffer) else now] for k in range(lines))
        fill(now)
        size += lines
        if rotate_lines and size >= rotate_lines:
            size = 0
            for line in unread:
                line[1] = min(line[1], now + 2)
    advance(40)
    return lost


@pytest.mark.parametrize("source", ["socket", "file"])
@pytest.mark.exact_rows
def test_the_agent_loses_the_same_lines_as_an_event_simulation(source: str) -> None:
    run = dl.run(MODEL, **BURST, log_source=source, rotate_size=50_000, rotate_wait=2, keep=True, seed=2)
    requests, seconds = run.tables["request_log"], run.tables["timeline"]
    assert requests["lost"].tolist() == line_by_line(requests, 500 if source == "file" else None)
    assert (run.lines_rotated if source == "file" else run.lines_dropped) == requests["lost"].sum() > 1000
    assert np.array_equal(seconds["lost"], np.bincount(requests["time"].astype(int), requests["lost"]))


def test_a_file_that_is_never_rotated_loses_nothing() -> None:
    run = dl.run(MODEL, **BURST, rotate_size=None, seed=1)
    assert run.lost_line_share == run.lines_pending == 0 and run.lines_sent == run.lines_written


@pytest.mark.exact_rows
def test_chunks_are_abandoned_after_their_last_retry() -> None:
    outage = (
        SMALL
        | CALM
        | {"backend_down_at": 10, "backend_down_for": 30, "duration": 90, "keep": True, "seed": 1}
    )
    seconds = dl.run(MODEL, **outage).tables["timeline"]
    # The chunk of second 28 is tried at 29 s and 39 s; the next one finds the store up at 40 s.
    assert np.array_equal(seconds["lost"][10:29], seconds["written"][10:29])
    assert seconds["lost"][:9].sum() == seconds["lost"][29:].sum() == 0
    assert dl.run(MODEL, **outage, flush_retries=None).lost_line_share == 0


@pytest.mark.exact_rows
def test_with_endless_retries_rotation_takes_one_block_of_lines() -> None:
    # The agent catches up at once; a slow one would also lose the ends of later files.
    agent = {"agent_buffer": 30_000, "rotate_size": 50_000, "flush_retries": None, "agent_bandwidth": 1e8}
    run = dl.run(MODEL, **SMALL | CALM | agent, backend_down_at=10, keep=True, seed=1)
    hit = np.flatnonzero(run.tables["request_log"]["lost"])
    assert len(hit) > 500
    assert (np.diff(hit) == 1).all()
    assert run.lines_abandoned == run.lines_dropped == 0


def test_every_line_is_accounted_for() -> None:
    axes = {
        "log_source": ["file", "socket"],
        "flush_retries": [0, 2],
        "agent_buffer": [100, 30_000],
        "keep_share": [0.5, 1],
    }
    runs = dl.sweep(
        MODEL, **BURST | axes, backend_down_at=8, backend_down_for=25, rotate_size=20_000, reps=3, seed=1
    )
    fates = sum(
        runs.mean(f"lines_{name}")
        for name in ["sampled_out", "sent", "dropped", "rotated", "abandoned", "pending"]
    )
    assert fates == pytest.approx(runs.mean("lines_written"))
    assert not runs.mean("violations").any()


@pytest.mark.parametrize("enforced", [True, False])
def test_drift_and_personal_data_are_counted(enforced: bool) -> None:
    content = BURST | {
        "schema_drift": 0.05,
        "schema_enforced": enforced,
        "pii_share": 0.05,
        "detector_recall": 0.9,
    }
    agrees("parse_failures silent_misses leak_share detector_precision", **content)
    run = dl.run(MODEL, **content, keep=True, seed=1)
    assert run.pii_planted > run.pii_leaked == run.tables["request_log"]["leaked"].sum() > 0


@pytest.mark.exact_rows
def test_the_load_of_a_service_graph_is_a_feed() -> None:
    crash = dl.faults(dl.fault("crash", node=0, at="20s", lasts="10s"))
    load = dl.run("services.graph", arrival_rate=50, jobs=2500, faults=crash, keep="load", seed=1).table(
        "load"
    )
    feed = dl.table({name: load[name] for name in ("time", "offered", "failures")})
    run = dl.run(MODEL, **SMALL, feed=feed, log_source="socket", agent_buffer=30_000, keep=True, seed=1)
    failures = load["failures"].sum()
    assert run.failed_requests == pytest.approx(failures, abs=4 * failures**0.5)
    seconds = run.tables["timeline"]
    assert seconds["lost"][:20].sum() == 0
    assert run.incident_loss > 0.5


def test_the_planted_bugs_show() -> None:
    lying = dl.run(MODEL, **BURST, log_source="socket", bug="dropped_counted_as_sent", seed=1)
    assert (lying.lost_line_share, lying.violations) == (0, 1)
    torn = dl.run(MODEL, **BURST, keep_share=0.5, bug="sampled_per_line_not_per_request", seed=1)
    assert torn.errors_whole == 0


def test_bad_input() -> None:
    with pytest.raises(ValueError, match="at least one line"):
        dl.run(MODEL, agent_buffer=100)
    with pytest.raises(ValueError, match="sort the rows"):
        dl.run(MODEL, feed=dl.table({"time": [1, 0], "offered": [1, 1]}))
    with pytest.raises(ValueError, match="offered"):
        dl.run(MODEL, feed=dl.table({"time": [0, 1]}))
    with pytest.raises(ValueError, match="keep_share"):
        dl.run(MODEL, **BURST, sample_by="line")
    with pytest.raises(ValueError, match="only if backend_down_at is set"):
        dl.run(MODEL, **BURST, backend_down_at=None, backend_down_for=60)
    with pytest.raises(ValueError, match="only if log_source"):
        dl.run(MODEL, log_source="socket", rotate_wait=60, duration=11)
    with pytest.raises(ValueError, match="only if feed is empty"):
        dl.run(MODEL, feed=dl.table({"time": [0, 1], "offered": [1, 1]}), duration=600)


def test_an_incident_that_outlasts_the_run_is_named() -> None:
    with pytest.warns(dl.DistlabWarning, match="the run ends 35 s into the incident"):
        dl.run(MODEL, **BURST | {"incident_length": 600})

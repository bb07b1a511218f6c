"""Windows and joins of Kafka Streams, on the logs of `messaging.stream_processor`."""

from __future__ import annotations

import random
import warnings
from collections import Counter
from typing import Any

import numpy as np

import distlab as dl
from real.witnesses.witness import Faults, Figure, Replay, Settings, Witness, checksum, log_uniform

MODEL = "messaging.stream_processor"
DURATION = 60
ADVANCES_BEFORE_START = 10  # Kafka Streams has no windows that start before time 0, so all times are shifted


def draw(rng: random.Random, kind: str) -> tuple[Settings, Faults]:
    advance = round(log_uniform(rng, 0.5, 8), 1)
    return {
        "job": kind,
        "advance": advance,
        "size": round(advance * rng.choice([2, 3, 4]), 1) if kind == "hopping" else advance,
        "grace": rng.choice([0, log_uniform(rng, 0.2, 5), log_uniform(rng, 0.2, 5)]),
        "delay": log_uniform(rng, 0.2, 4),
        "event_rate": log_uniform(rng, 2, 6),
        "keys": rng.choice([1, 2, 5, 10]),
    }, []


def setup(settings: Settings) -> tuple[str, dict[str, Any]]:
    job, size = settings["job"], settings["size"]
    common = {"duration": DURATION, "event_rate": settings["event_rate"], "keys": settings["keys"]}
    common |= {"delay": f"exponential({settings['delay']}s)", "lateness": settings["grace"]}
    if job == "stream_join":
        join = {"join_rule": "retention", "join_by_key": True, "step_gap": "exponential(2s)"}
        return MODEL, common | join | {"operation": job, "join_window": size}
    common |= {"watermark_rule": "newest_event", "watermark_lag": 0}
    if job.endswith("table"):
        table = {"table_rate": 2, "versioned_table": job == "versioned_table"}
        return MODEL, common | table | {"operation": "table_join"}
    windows = {"session_gap" if job == "session" else "window_size": size, "window_kind": job}
    if job == "hopping":
        windows["window_advance"] = settings["advance"]
    return MODEL, common | windows


def _to_ns(seconds: np.ndarray, shift: int) -> list[int]:
    return (np.rint(seconds * 1e9).astype(np.int64) + shift).tolist()


def _read_sink(run: dl.Run, shift: int) -> set[tuple[int, ...]]:
    """Return the rows that are left after all retractions."""
    output = run.tables["output"]
    values = output["value"]
    if run.params["operation"] == "table_join":  # the value is a time, or 0
        values = np.where(values > 0, values + shift, 0)
    starts, ends = _to_ns(output["start"], shift), _to_ns(output["end"], shift)
    rows: Counter[tuple[int, ...]] = Counter()
    for *row, sign in zip(output["key"].tolist(), starts, ends, values.tolist(), output["sign"], strict=True):
        rows[tuple(row)] += sign
    return set(+rows)


def replay(settings: Settings, run: dl.Run) -> Replay:
    job, log = settings["job"], run.tables["events"]
    shift = ADVANCES_BEFORE_START * round(settings["advance"] * 1e9)
    events = list(
        zip(log["step"].tolist(), log["key"].tolist(), _to_ns(log["event_time"], shift), strict=True)
    )
    patient = setup(settings | {"grace": 100 * DURATION})[1]
    if job == "table":
        patient["versioned_table"] = True
    with warnings.catch_warnings(action="ignore", category=dl.DistlabWarning):  # that no window expires
        truth = _read_sink(dl.run(MODEL, **patient, keep="output", seed=run.seed), shift)
    event_ends = {(key, time + 1) for _, key, time in events}

    def assess(answer: list[list[int]]) -> dict[str, float]:
        rows = {tuple(row) for row in answer if job != "sliding" or (row[0], row[2]) in event_ends}
        figures = {"rows": checksum(rows), "results": len(rows), "wrong": len(truth - rows) / len(truth)}
        if not job.endswith(("table", "join")):
            figures["count"] = sum(row[3] for row in rows) / len(rows)
        return figures

    return Replay(events, _read_sink(run, shift), assess)


WITNESS = Witness(
    title="Kafka Streams",
    libraries={
        "org.apache.kafka:kafka-streams": "4.1.0",
        "org.apache.kafka:kafka-streams-test-utils": "4.1.0",
        "com.google.code.gson:gson": "2.15.0",
    },
    model=MODEL,
    kinds=("tumbling", "hopping", "sliding", "session", "stream_join", "table", "versioned_table"),
    figures={
        "rows": Figure("All results, row by row", is_exact=True),
        "results": Figure("Number of results"),
        "count": Figure("Mean count of a window"),
        "wrong": Figure("Share of the results of a batch run that are wrong or missing", 0.005),
    },
    scenarios=56,
    reps=3,
    draw=draw,
    setup=setup,
    replay=replay,
    tables=("events", "output"),
    harness="""The library's test driver runs one task, without a cache; only the versioned store is on disk.
        The grace period is the model's lateness, and also the history retention of a versioned table. In that
        join, heartbeats keep the library's two clocks at the model's one watermark. Of the sliding windows,
        those that end at an event are compared. Not tried: several tasks, crashes, left joins of streams, and
        funnels, which the library does not have.""",
    quirks=(
        """Sliding windows are not equal row by row if the grace period is short against the delays. The
        library derives a new window's count from an older window, which may have closed before a late event
        came. With several keys and no grace period, up to a third of its counts were too low, and a few too
        high. The model counts the accepted events in each window.""",
        """Versioned table joins agree only with the heartbeats, which an ordinary job does not send. Without
        them, 10 of 24 figures agree. A lookup waits by the stream's
        clock, while the history expires by the table's, so the library often finds no row. Do not choose the
        history retention with the model: it must exceed the grace period by the table's lead.""",
        "With the library's record cache, some sessions differ from the model's.",
    ),
)

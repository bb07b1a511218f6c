"""The stream job against SQL on its own log, against closed forms, and under crashes."""

import math
import sqlite3
import warnings
from collections import Counter

import numpy as np
import pytest

import distlab as dl
from exact_rows import exact_rows

MODEL = "messaging.stream_processor"
SECOND = 10**9
# All operators share the settings of SMALL, so each ignores some of them.
SMALL = {"event_rate": 8, "duration": 60, "keys": 4, "partitions": 2, "watermark_lag": 0.5, "lateness": 1}
SMALL |= {
    "window_size": 6,
    "window_advance": 2,
    "session_gap": 0.7,
    "join_window": 4,
    "step_gap": "exponential(2s)",
}
CRASHING = {"crash_rate": 0.15, "restart": 0.2, "checkpoint_interval": 4}
JOIN = {"operation": "stream_join"}
SUM = "SELECT key, start, start + :size, count(*) FROM e JOIN starts ON t >= start AND t < start + :size"
GRID = SUM + " WHERE mark < start + :size + :lateness GROUP BY key, start"
PAIRS = """SELECT l.key, l.t, coalesce(r.t, l.t + :window + 1), r.t IS NOT NULL FROM kept l {} JOIN kept r
    ON r.key = l.key AND r.step = 1 AND r.t BETWEEN l.t - {} AND l.t + :window WHERE l.step = 0"""
LATEST = """SELECT key, t, t + 1, coalesce((SELECT t FROM e u WHERE u.key = l.key AND u.step = 1 AND u.n < l.n
    ORDER BY u.n DESC LIMIT 1), 0) FROM e l WHERE step = 0"""
# A lookup that is too late sees only the newest version that has arrived.
VERSIONED = """SELECT key, t, t + 1, (SELECT CASE WHEN max(u.t) < l.t THEN max(u.t) ELSE 0 END FROM kept u
    WHERE u.key = l.key AND u.step = 1
    AND CASE WHEN l.t + :lateness < l.mark THEN u.n < l.n ELSE u.t < l.t END) FROM e l WHERE step = 0"""
JOBS = {
    "tumbling": ({}, GRID),
    "hopping": ({"window_kind": "hopping"}, GRID),
    "uneven hopping": ({"window_kind": "hopping", "window_advance": 2.5}, GRID),
    "sliding": (
        {"window_kind": "sliding"},
        """SELECT w.key, w.t + 1 - :size, w.t + 1, count(*) FROM e w JOIN e ON e.key = w.key
        AND e.t BETWEEN w.t + 1 - :size AND w.t WHERE max(w.mark, e.mark) <= w.t + :lateness GROUP BY w.n""",
    ),
    "session": ({"window_kind": "session"}, None),  # they depend on the order of arrival: see merge_sessions
    "inner join": (JOIN, PAIRS.format("", 0)),
    "left join": (JOIN | {"left_join": True}, PAIRS.format("LEFT", 0)),
    "many partners": (
        JOIN | {"left_join": True, "join_by_key": True, "join_before": 1, "retain_both": True, "keys": 20},
        PAIRS.format("LEFT", SECOND),
    ),
    "versioned table": ({"operation": "table_join", "table_rate": 3}, VERSIONED),
    "latest table": (
        {"operation": "table_join", "table_rate": 3, "versioned_table": False},
        LATEST,
    ),
    "funnel": (
        {"operation": "funnel", "conversion": 0.8},
        """SELECT a.key, a.t, a.t + :window + 1, 1 + (b.t IS NOT NULL) + (c.t IS NOT NULL) FROM e a
        LEFT JOIN e b ON b.key = a.key AND b.step = 1 AND max(b.t, b.mark - :lateness) <= a.t + :window
        LEFT JOIN e c ON c.key = b.key AND c.step = 2 AND max(c.t, c.mark - :lateness) <= a.t + :window
        WHERE a.step = 0 AND a.mark - :lateness <= a.t + :window""",
    ),
}


def ns(seconds):
    return np.rint(np.nan_to_num(seconds, nan=-1e6) * SECOND).astype(np.int64).tolist()


def run(**params):
    return dl.run(MODEL, **params, keep=["events", "output", "timeline", "funnel"], seed=3)


def sink(result):
    """The rows that are left after all retractions."""
    out, rows = result.tables["output"], Counter()
    changes = zip(out["key"].tolist(), ns(out["start"]), ns(out["end"]), out["value"].tolist())
    for row, sign in zip(changes, out["sign"].tolist()):
        rows[row] += sign
        assert rows[row] >= 0, "a retraction of something that is not there"
    return +rows


def sql(result, query):
    log, p = result.tables["events"], result.params
    names = {"size": "window_size", "lateness": "lateness", "gap": "session_gap", "window": "join_window"}
    values = {short: ns(p[name]) for short, name in names.items()}
    advance = ns(p["window_advance"]) if p["window_kind"] == "hopping" else values["size"]
    columns = log["key"].tolist(), log["step"].tolist(), ns(log["event_time"]), ns(log["watermark"])
    db = sqlite3.connect(":memory:")
    db.execute("CREATE TABLE e (n INTEGER PRIMARY KEY, key, step, t, mark)")
    db.executemany("INSERT INTO e VALUES (NULL, ?, ?, ?, ?)", zip(*columns))
    db.execute("CREATE TABLE starts (start)")
    db.executemany("INSERT INTO starts VALUES (?)", [(k * advance,) for k in range(-5, 40)])
    db.execute("CREATE TABLE kept AS SELECT * FROM e WHERE t + :lateness >= mark", values)
    rows = Counter(db.execute(query, values))
    db.close()
    return rows


def merge_sessions(result):
    """The sessions, if each event is merged with those of its key that are open when it arrives."""
    log, rows = result.tables["events"], set()
    gap, lateness = ns(result.params["session_gap"]), ns(result.params["lateness"])
    for key, time, mark, refused in zip(
        log["key"].tolist(), ns(log["event_time"]), ns(log["watermark"]), log["refused"]
    ):
        near = {row for row in rows if row[0] == key and row[1] - gap < time < row[2] > mark - lateness}
        _, starts, ends, counts = zip((key, time, time + gap, 1), *near)
        assert refused == (max(ends) + lateness <= mark)
        if not refused:
            rows = rows - near | {(key, min(starts), max(ends), sum(counts))}
    return Counter(rows)


@pytest.mark.parametrize("trigger", ["on_watermark", "every_update", "final"])
@pytest.mark.parametrize("job", JOBS)
@pytest.mark.exact_rows
def test_the_sink_equals_sql_on_the_kept_events(job, trigger):
    params, query = JOBS[job]
    result = run(**SMALL | params, **CRASHING, trigger=trigger, sink="transactional")
    assert result.crashes > 2 and result.events_replayed > 0 and result.wrong_fraction > 0
    assert sink(result) == (sql(result, query) if query else merge_sessions(result))
    assert result.violations == result.mismatches == result.duplicates == 0
    if trigger == "final" or job in ("inner join", "latest table"):
        assert result.retractions == 0
    else:
        assert result.retractions > 0


@pytest.mark.parametrize("job", JOBS)
@pytest.mark.may_warn("flat_axis")
@pytest.mark.exact_rows
def test_the_sink_equals_the_batch_run_in_every_combination(job):
    options = {
        "final_flush": [False, True],
        "repartition": [False, True],
        "sink": ["transactional", "idempotent"],
    }
    options |= {
        "trigger": ["on_watermark", "every_update", "final"],
        "watermark_rule": ["slowest_partition", "wall_clock"],
    }
    rows = dl.sweep(
        MODEL, **SMALL | JOBS[job][0] | {"duration": 30}, **CRASHING, **options, reps=2, seed=1
    ).array
    assert rows["crashes"].sum() > 100
    assert not rows["violations"].any() and not rows["mismatches"].any()


@pytest.mark.parametrize("timeout", [math.inf, 0.2, 3])
@pytest.mark.exact_rows
def test_the_watermark_is_the_minimum_over_the_partitions_that_are_not_idle(timeout):
    quiet = {
        "partitions": 3,
        "idle_partition": True,
        "idle_from": 10,
        "idle_for": 25,
        "idle_timeout": timeout if timeout < math.inf else None,
    }
    log = run(**SMALL | quiet).tables["events"]
    newest, heard, mark = [-math.inf] * 3, [0.0] * 3, -math.inf

    def slowest(now):
        return min((t for t, h in zip(newest, heard) if now - h <= timeout), default=-math.inf) - 0.5

    for time, now, k, met in log[["event_time", "arrival_time", "partition", "watermark"]].tolist():
        mark = max(mark, slowest(now))
        assert met == pytest.approx(mark, abs=1e-8) if mark > -math.inf else math.isnan(met)
        newest[k], heard[k] = max(newest[k], time), now
        mark = max(mark, slowest(now))


def test_an_idle_partition_stops_the_output_until_it_times_out():
    quiet = {
        "event_rate": 50,
        "keys": 5,
        "duration": 300,
        "partitions": 4,
        "idle_partition": True,
        "final_flush": False,
    }
    stuck = run(**quiet)
    assert stuck.results == 0 and stuck.results_withheld == stuck.state_entries == 25
    for cure in ({"idle_timeout": 10}, {"watermark_rule": "newest_event"}):
        cured = run(**quiet, **cure)
        assert cured.results == 20 and cured.results_withheld == 5  # The last window never closes by itself.


def test_only_the_minimum_waits_for_a_slow_partition():
    slow = {"event_rate": 50, "partitions": 2, "partition_delay": 20, "delay": 0, "window_kind": "session"}
    slow |= {"session_gap": 1}
    assert run(**slow).dropped_fraction == 0
    assert run(**slow, watermark_rule="newest_event").dropped_fraction > 0.4


def test_closed_forms_of_the_default_case():
    def theory(**params):
        return dl.run(MODEL, **params).theory

    clock = theory(watermark_rule="wall_clock", event_rate=1)
    assert clock["behind_fraction"] == pytest.approx(math.exp(-2.5))
    assert clock["dropped_fraction"] == pytest.approx(math.exp(-2.5) * 2 / 60 * (1 - math.exp(-30)))
    assert round(theory()["behind_fraction"], 3) == 0.080
    assert theory(watermark_lag=11.56)["dropped_fraction"] == pytest.approx(1e-4, rel=0.005)


@pytest.mark.parametrize(
    ("column", "params"),
    [
        ("dropped_fraction", {}),
        ("dropped_fraction", {"partitions": 6, "lateness": 1, "window_kind": "hopping", "window_advance": 2}),
        ("dropped_fraction", {"delay": "lognormal(median=1s, sigma=1.5)", "window_kind": "sliding"}),
        ("behind_fraction", {"partitions": 6}),
        ("behind_fraction", {"partitions": 6, "watermark_rule": "newest_event", "delay": "uniform(0s, 4s)"}),
        ("join_completeness", JOIN | {"delay": 0.1, "join_window": 300}),
        ("join_completeness", JOIN | {"delay": 0.1, "partitions": 3, "repartition": False}),
        ("join_completeness", {"operation": "funnel", "delay": 0.1, "join_window": 600}),
    ],
)
@pytest.mark.exact_rows
def test_the_simulation_agrees_with_the_closed_form(column, params):
    params = {"event_rate": 30, "duration": 300, "watermark_lag": 1, "window_size": 6, "keys": 20} | params
    values = np.array([dl.run(MODEL, **params, seed=seed).metrics[column] for seed in range(12)], float)
    expected, error = dl.run(MODEL, **params).theory[column], values.std(ddof=1) / math.sqrt(12)
    assert error < 0.03 * expected and abs(values.mean() - expected) < 4 * error


@pytest.mark.exact_rows
def test_hopping_multiplies_the_counts_by_size_over_advance():
    result = run(**SMALL | {"lateness": 100, "window_kind": "hopping", "final_flush": True, "duration": 120})
    assert result.windows_per_event == 3
    assert sum(row[3] for row in sink(result)) == 3 * result.events_read


def test_the_state_of_a_join_is_rate_times_window():
    join = JOIN | {
        "event_rate": 20,
        "duration": 1500,
        "join_window": 300,
        "conversion": 1,
        "step_gap": 1,
        "delay": 0,
        "watermark_lag": 0,
    }
    for params, windows in (
        ({}, 1),
        ({"join_before": 300}, 2),
        ({"join_before": 300, "retain_both": True}, 4),
    ):
        expected = 20 * 300 * windows
        assert abs(dl.run(MODEL, **join, **params).state_entries - expected) < 4 * math.sqrt(2 * expected)


def test_a_state_limit_acts_as_a_shorter_window():
    result = run(
        **JOIN,
        event_rate=10,
        duration=6000,
        state_limit=3000,
        delay=0,
        watermark_lag=0,
        step_gap="exponential(100s)",
        conversion=1,
    )
    assert result.state_peak == 3000 and result.entries_evicted > 0 and result.violations == 0
    assert result.join_completeness == pytest.approx(1 - math.exp(-3), abs=0.01)


@pytest.mark.exact_rows
def test_the_funnel_table_counts_the_log():
    result = run(**SMALL, operation="funnel")
    steps = result.tables["funnel"]
    assert steps["actual"].tolist() == np.bincount(result.tables["events"]["step"]).tolist()
    assert steps["seen"].tolist() == [sum(row[3] > k for row in sink(result)) for k in range(3)]
    assert steps["seen"][2] < steps["in_window"][2] < steps["actual"][2]


@pytest.mark.exact_rows
def test_a_funnel_drops_only_the_steps_whose_window_has_closed():
    result = run(**SMALL, operation="funnel")
    log = result.tables["events"]
    first = log[log["step"] == 0]
    starts = dict(zip(first["key"], first["event_time"]))
    ends = np.array([starts[key] for key in log["key"]]) + SMALL["join_window"]
    inside = log["event_time"] < ends
    closed = log["watermark"] > ends + SMALL["lateness"]
    assert closed[inside].any() and (log["behind"] & ~closed)[inside].any()
    assert (log["refused"] == closed)[inside].all()


def test_recovery_restores_the_state_and_replays_from_the_checkpoint():
    result = run(event_rate=100, keys=50, crash_at=50, restart=2, restore_rate=1000)
    arrival = result.tables["events"]["arrival_time"]
    assert result.restored_bytes == 50 * 100 and result.recovery_time == pytest.approx(2 + 5)
    assert result.events_replayed == np.count_nonzero((arrival > 30) & (arrival < 50))


def test_a_plain_sink_repeats_and_a_transactional_one_waits():
    job = {"event_rate": 100, "keys": 50, "crash_at": 80}
    plain, transactional = run(**job), run(**job, sink="transactional")
    assert plain.duplicates == plain.mismatches == 50 and plain.count_error > 0.4 and plain.violations == 0
    assert transactional.duplicates == 0 and np.all(
        np.round(transactional.tables["output"]["time"], 6) % 30 == 0
    )
    assert plain.latency_mean == pytest.approx(5, abs=0.5) and transactional.latency_mean > 25


@pytest.mark.parametrize(("crash_at", "sign"), [(40, 1), (55, -1)])
def test_a_separate_offset_counts_events_twice_or_never(crash_at, sign):
    result = run(
        event_rate=50, keys=5, crash_at=crash_at, sink="transactional", bug="offset_and_state_separate"
    )
    assert result.violations > 0 and sign * result.count_error > 0.05


@pytest.mark.parametrize(
    ("params", "words"),
    [
        ({"event_rate": 1e6}, "at most 20000000 events"),
        ({"idle_partition": True}, "at least 2 partitions"),
        ({"state_limit": 5}, "stream_join or funnel"),
        ({"window_kind": "hopping", "window_advance": 61}, "between 1 and"),
        ({"crash_at": 500}, "at most duration"),
    ],
)
def test_what_does_not_fit_is_refused(params, words):
    with pytest.raises(ValueError, match=words):
        dl.run(MODEL, **params)


@pytest.mark.parametrize(
    ("setting", "ignored_by", "used_by"),
    [
        ({"window_size": 10}, {"window_kind": "session"}, {}),
        ({"window_advance": 20}, {}, {"window_kind": "hopping"}),
        ({"session_gap": 100}, {}, {"window_kind": "session"}),
        ({"join_window": 10}, {}, JOIN),
        ({"step_gap": "exponential(1s)"}, {}, JOIN),
        ({"funnel_steps": 2}, JOIN, {"operation": "funnel"}),
        ({"table_rate": 1}, {}, {"operation": "table_join"}),
        ({"keys": 3}, JOIN, JOIN | {"join_by_key": True}),
        ({"idle_from": 1}, {}, {"idle_partition": True, "partitions": 2}),
        ({"restart": 1}, {}, {"crash_at": 50}),
    ],
)
def test_a_setting_without_effect_is_refused(setting, ignored_by, used_by):
    plain = run(event_rate=2, **ignored_by)
    switches = {name: plain.params[name] for name in used_by.keys() - setting.keys() - ignored_by.keys()}
    with pytest.raises(ValueError, match=f"{next(iter(setting))} has no effect"):
        run(event_rate=2, **setting, **ignored_by, **switches)
    with exact_rows():
        ignored = run(event_rate=2, **setting, **ignored_by)
    assert sink(ignored) == sink(plain)
    with warnings.catch_warnings():
        warnings.simplefilter("error")
        run(event_rate=2, **setting, **used_by)

"""Dual writes, outboxes and connectors: every crash point, closed forms, and a recount from the trace."""

import itertools
import math
import re

import numpy as np
import pytest

import distlab as dl

MODEL = "messaging.outbox_relay"
DUAL = ["database_first", "broker_first", "in_transaction"]
RELAYED = ["polling", "log_tailing"]
COPY = {"pattern": "log_tailing", "snapshot_mode": "initial"}
SMALL_TABLE = COPY | {"snapshot_rows": 3, "chunk_rows": 1, "snapshot_rate": 1, "events": 3, "event_rate": 0.2}
ALL_FAULTS = {"step_crash": 0.1, "step_stall": 0.1, "broker_error": 0.1, "reply_loss": 0.1}


def runs(reps=20, **params):
    return dl.sweep(MODEL, **params, reps=reps, seed=1).array.ravel()


def every(**params):
    return dl.enumerate(MODEL, **params)


def theory(column, **params):
    return dl.run(MODEL, **params).theory[column]


def agrees(values, expected):
    error = values.std(ddof=1) / math.sqrt(len(values))
    assert error < 0.05 * expected
    assert abs(values.mean() - expected) < 4 * error


@pytest.mark.parametrize(
    ("pattern", "lost", "ghost"),
    [("database_first", [2], []), ("broker_first", [], [1, 2]), ("in_transaction", [], [2])],
)
def test_every_dual_write_has_a_bad_crash_point(pattern, lost, ghost):
    """The lists say how many steps the writer has survived."""
    found = every(pattern=pattern, events=1, step_crash=0.1, crashing="writer")
    assert len(found.weights) == 5
    assert found.expect("lost_events") == pytest.approx(sum(0.1 * 0.9**k for k in lost))
    assert found.expect("ghost_events") == pytest.approx(sum(0.1 * 0.9**k for k in ghost))


@pytest.mark.parametrize(
    ("pattern", "sink"), [*itertools.product(RELAYED, ["append", "upsert", "inbox", "versioned"])]
)
def test_an_outbox_survives_any_two_faults(pattern, sink):
    found = every(
        pattern=pattern, sink=sink, events=2, writers=2, batch=1, **ALL_FAULTS, fault_limit=2
    ).metrics
    assert len(found) > 300 and found["settled"].all() and found["duplicates"].any()
    assert len(set(found["crash_point"])) == 9
    for column in ("lost_events", "ghost_events", "order_inversions", "divergent_keys", "violations"):
        assert not found[column].any()
    assert found["sink_duplicates"].any() == (sink == "append")
    assert found["regressions"].any() == (sink in ("append", "upsert"))


@pytest.mark.parametrize(
    ("bug", "column", "scope"),
    [
        ("publish_then_commit", "ghost_events", {"events": 1}),
        ("poll_by_id_gap", "lost_events", {"events": 2}),
        ("two_relays_unordered", "order_inversions", {"events": 2, "writers": 2, "relay_workers": 2}),
        ("snapshot_without_position", "divergent_keys", SMALL_TABLE),
    ],
)
def test_one_fault_shows_each_bug(bug, column, scope):
    right, wrong = (every(**scope, **ALL_FAULTS, fault_limit=1, bug=name) for name in ("none", bug))
    assert right.expect(column) == right.expect("violations") == 0
    assert wrong.expect(column) > 0 and wrong.expect("violations") > 0


def test_simulation_enumeration_and_replay_agree():
    scope = {"events": 1, "step_crash": 0.3, "reply_loss": 0.3, "fault_limit": 3}
    found = every(**scope)
    agrees(runs(3000, **scope)["duplicates"], found.expect("duplicates"))
    worst = int(found.metrics["duplicates"].argmax())
    assert found.replay(worst, trace=True).trace.text().count("< forward") == 4


@pytest.mark.parametrize(("pattern", "gap", "slow"), [*itertools.product(DUAL[:2], [0, 0.005], [5, 15])])
def test_writers_cross_without_any_failure(pattern, gap, slow):
    race = {
        "pattern": pattern,
        "writers": 2,
        "writer_gap": gap,
        "broker_delay": f"exponential({slow}ms)",
        "events": 2000,
    }
    expected = theory("divergent_fraction", **race)
    agrees(runs(**race)["divergent_fraction"], expected)
    if slow == 5:
        assert expected == pytest.approx(0.5 / math.e if gap else 0.25)


def test_only_the_order_of_the_database_ends_the_race():
    assert not runs(3, writers=3, pattern="in_transaction")["divergent_keys"].any()
    assert not runs(3, writers=3, pattern="database_first", sink="versioned")["divergent_keys"].any()
    assert runs(3, writers=3, pattern="broker_first", sink="versioned")["divergent_keys"].all()


@pytest.mark.parametrize("pattern", DUAL)
def test_retries_against_their_formula(pattern):
    scope = {"pattern": pattern, "events": 1, "retries": 2, "broker_error": 0.3, "reply_loss": 0.2}
    found = every(**scope)
    for column in ("lost_events", "ghost_events"):
        assert found.expect(column) == pytest.approx(theory(column, **scope))
    assert found.expect("duplicates") > 0


def test_a_client_that_retries_turns_losses_into_duplicates():
    found = every(
        pattern="database_first", events=2, writers=2, client_retry=True, step_crash=0.1, fault_limit=2
    )
    assert found.expect("lost_events") == 0 and (found.metrics["committed"] == 2).all()
    assert found.expect("duplicates") > 0 and found.expect("divergent_keys") > 0


def test_random_crashes_hit_the_window_between_the_writes():
    found = runs(pattern="database_first", crash_rate=20, crashing="writer")
    agrees(found["lost_events"] / found["committed"], 20 / (20 + 200))


@pytest.mark.parametrize(("pattern", "mean"), [("polling", 0.505), ("log_tailing", 0.275)])
def test_an_event_waits_half_an_interval(pattern, mean):
    assert theory("publish_latency_mean", pattern=pattern) == pytest.approx(mean)
    agrees(runs(pattern=pattern)["publish_latency_mean"], mean)


def test_a_connector_hands_over_a_full_batch_at_once():
    agrees(runs(pattern="log_tailing", batch=1, event_rate=0.1)["publish_latency_mean"], 0.025)


def test_each_poll_and_each_mark_is_a_query():
    found = runs(poll_interval=0.1, event_rate=10, relay_workers=2, keys=1000)
    agrees(found["query_rate"], 20 * (2 - math.exp(-0.5)))


@pytest.mark.parametrize(("process", "column"), [("relay", "duplicates"), ("sink", "sink_duplicates")])
def test_a_crash_repeats_half_an_offset_interval(process, column):
    crashes = {"crashing": process, "crash_rate": 1 / 300, "restart": "1ms", "cdc_poll": 0.001}
    found = runs(pattern="log_tailing", sink="append", events=5000, event_rate=0.2, **crashes)
    agrees(found[column] / found["crashes"], 0.2 * 60 / 2)


def test_a_task_does_not_restart_by_itself():
    once = {"pattern": "log_tailing", "crashing": "relay", "step_crash": 1, "fault_limit": 1}
    assert (runs(2, **once, restart="300s")["publish_latency_max"] > 300).all()
    failed = runs(2, **once, restart=None)
    assert (failed["unpublished"] == 1000).all() and not failed["settled"].any()


def test_an_initial_snapshot_starts_from_zero_and_an_incremental_one_resumes():
    table = COPY | {
        "snapshot_rows": 10**8,
        "chunk_rows": 10**6,
        "events": 1,
        "crash_rate": 1 / 7200,
        "restart": "1us",
    }
    expected = theory("snapshot_time", **table)
    assert expected / 60 == pytest.approx(120.3, abs=0.05)
    agrees(runs(1000, **table)["snapshot_time"], expected)
    resumed = runs(100, **table | {"snapshot_mode": "incremental"})
    assert (resumed["snapshot_time"] <= 5001 + (60 + 50) * resumed["crashes"]).all()


@pytest.mark.parametrize("mode", ["initial", "incremental"])
def test_two_crashes_anywhere_in_a_snapshot(mode):
    scope = SMALL_TABLE | {"snapshot_mode": mode, "step_crash": 0.1, "fault_limit": 2, "offset_interval": 2}
    assert every(**scope).expect("divergent_keys") == 0
    assert every(**scope, sink="append").expect("sink_duplicates") > 0
    assert (every(**scope, delete_fraction=1).expect("divergent_keys") > 0) == (mode == "initial")
    assert every(**scope, delete_fraction=1, tombstones=False).metrics["divergent_keys"][0] > 0


def test_a_purged_position():
    table = COPY | {"reps": 1, "events": 100, "event_rate": 1}
    needed = runs(**table)["retention_needed"][0]
    assert 40 < needed < 50 and runs(**table, log_retention=needed + 0.001)["purges"] == 0
    stop, again, skip = (
        runs(**table, log_retention=20, on_purge=how)[0] for how in ("stop", "snapshot", "skip")
    )
    assert (stop["settled"], stop["lost_events"], stop["unpublished"]) == (0, 0, 100)
    assert again["snapshots"] > 1 and again["divergent_keys"] == 0
    assert skip["lost_events"] == skip["divergent_keys"] > 0


def test_deletes_need_tombstones_and_old_entries_their_schema():
    assert runs(1, **COPY, delete_fraction=1)["divergent_keys"] == 0
    assert runs(1, **COPY, delete_fraction=1, tombstones=False)["divergent_keys"] == 1000
    down = {
        "pattern": "log_tailing",
        "crashing": "relay",
        "step_crash": 1,
        "fault_limit": 1,
        "restart": 60,
        "schema_every": 300,
    }
    assert runs(1, **down)["misread"] == 0
    assert runs(1, **down, schema_history=False)["divergent_keys"] == 900


def test_tasks_share_the_work_of_a_slow_sink():
    for tasks in (1, 4):
        found = runs(1, **COPY, events=1, sink_time="1ms", tasks=tasks)
        assert found["sink_latency_max"][0] == pytest.approx(1000 / tasks, abs=0.5)


@pytest.mark.parametrize("mode", ["never", "initial", "incremental"])
@pytest.mark.exact_rows
def test_long_runs_with_every_fault_end_equal(mode):
    table = COPY | {
        "snapshot_mode": mode,
        "snapshot_rows": 100,
        "chunk_rows": 9,
        "snapshot_rate": 50,
        "keys": 30,
        "tasks": 3,
    }
    faults = ALL_FAULTS | {
        "step_crash": 0.01,
        "crash_rate": 0.2,
        "restart": "0.3s",
        "offset_interval": 0.1,
        "sink_time": 0.01,
    }
    found = runs(20, **table, **faults, events=200, event_rate=20, sink=["upsert", "inbox", "versioned"])
    assert found["settled"].all() and not found["divergent_keys"].any() and not found["violations"].any()
    assert (found["committed"] == found["published"] + found["absorbed"]).all()


@pytest.mark.parametrize("pattern", DUAL + RELAYED)
@pytest.mark.exact_rows
def test_the_trace_gives_the_same_counts(pattern):
    work = {
        "pattern": pattern,
        "events": 120,
        "writers": 3,
        "retries": 1,
        "crashing": "writer|relay",
        "offset_interval": 0.01,
    }
    run = dl.run(MODEL, **work, **ALL_FAULTS, trace=True, keep=["changes", "progress"])
    text = run.trace.text()
    commits, applies = (
        re.findall(rf"< {step} from \d+ \(key (\d+), change (\d+)", text) for step in ("commit", "apply")
    )
    assert run.array["committed"] == len(commits) > 0
    assert run.array["lost_events"] == len(set(commits) - set(applies))
    assert run.array["ghost_events"] == len(set(applies) - set(commits))
    assert run.array["duplicates"] == len(applies) - len(set(applies))
    different = {key for key, _ in dict(commits).items() ^ dict(applies).items()}
    assert run.array["divergent_keys"] == len(different) == run.tables["progress"]["divergent_keys"][-1]
    assert np.sum(run.tables["changes"]["copies"]) == len(applies)


@pytest.mark.parametrize(
    ("params", "words"),
    [
        ({"pattern": "polling", "snapshot_mode": "initial"}, "pattern = log_tailing"),
        ({"on_purge": "snapshot"}, "snapshot_mode = initial"),
        (COPY | {"snapshot_rows": 5}, "fewer keys"),
        (COPY | {"snapshot_rows": 10**10, "chunk_rows": 1}, "raise chunk_rows"),
        ({"events": 10**6, "event_rate": 0.001}, "events / event_rate"),
    ],
)
def test_what_does_not_fit_is_refused(params, words):
    with pytest.raises(ValueError, match=words):
        dl.run(MODEL, **params)


@pytest.mark.may_warn("overload")
def test_a_run_that_ends_early_has_no_closed_form_and_loses_nothing_that_is_still_retried():
    short = {"pattern": "database_first", "drain_limit": 60}
    assert "divergent_fraction" not in dl.run(MODEL, **short, writers=2, sink_time=1).theory
    run = dl.run(MODEL, **short | {"broker_error": 0.5}, retries=20, retry_delay=40, seed=1)
    assert "lost_events" not in run.theory
    assert run["lost_events"] == 0
    assert run["unpublished"] == pytest.approx(1000 / 4, abs=55)  # two attempts fit; four standard errors


@pytest.mark.parametrize(
    "params", [{"reply_loss": 1}, {"pattern": "database_first", "broker_error": 1, "client_retry": True}]
)
def test_a_day_of_futile_retries_is_refused(params):
    with pytest.raises(ValueError, match="no request succeeds"):
        dl.run(MODEL, **params)
    assert dl.run(MODEL, **params, fault_limit=5, seed=1)["published"] == 1000


@pytest.mark.parametrize(
    ("params", "words"),
    [
        (COPY | {"snapshot_rate": 1, "drain_limit": "1d"}, "takes at least"),
        (COPY | {"snapshot_rate": 70, "crash_rate": "1/h"}, "each crash restarts"),
    ],
)
def test_warnings(params, words):
    with pytest.warns(dl.DistlabWarning, match=words):
        dl.run(MODEL, **params, events=1)


def test_a_setting_of_another_pattern_is_refused():
    with pytest.raises(ValueError, match="relay_workers has no effect"):
        dl.run(MODEL, pattern="log_tailing", relay_workers=2)
    assert dl.run(MODEL, log_retention=60, events=1).params["pattern"] == "log_tailing"

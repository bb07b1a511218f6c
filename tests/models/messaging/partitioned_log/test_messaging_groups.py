"""The consumers of the partitioned log: rebalances, commits, retries and lag against independent answers."""

from __future__ import annotations

import itertools
from typing import Any

import numpy as np
import pytest

import distlab as dl

LOG = "messaging.partitioned_log"
PLAIN = {
    "brokers": 1,
    "replication_factor": 1,
    "min_insync": 1,
    "linger": 0,
    "delay": "1ms",
    "partitioner": "random",
    "seed": 1,
}
ALONE = {"consumers": 1, "partitions": 1}
QUIET = {"arrival_rate": 1, "change_at": 10, "duration": 70}
HANDOVERS = [{"assignor": "range"}, {"assignor": "cooperative_sticky"}, {"group_protocol": "server_side"}]
COMMITS = ["auto", "before", "after", "txn"]
FATES = ["consumed", "records_skipped", "reset_skipped", "dead_letters", "discarded", "unconsumed"]


def run(*cases: dict[str, Any], **params: Any) -> Any:
    return dl.run(LOG, **{k: v for case in (PLAIN, *cases, params) for k, v in case.items()})


def rows(*cases: dict[str, Any], **params: Any) -> Any:
    return dl.sweep(LOG, **{k: v for case in (PLAIN, *cases, params) for k, v in case.items()}).array


def assert_mean(values: Any, expected: float) -> None:
    error = values.std(ddof=1) / np.sqrt(values.size)
    assert error < 0.05 * expected
    assert abs(values.mean() - expected) < 4 * error


@pytest.mark.parametrize(
    ("assignor", "first", "mean", "revoked"),
    [
        ("range", 46, 37.6, 100),
        ("round_robin", 91, 86.5, 100),
        ("sticky", 10, 10, 100),
        ("cooperative_sticky", 10, 10, 10),
    ],
)
def test_one_of_ten_leaves(assignor, first, mean, revoked):
    group = {"partitions": 100, "consumers": 10, "assignor": assignor}
    runs = [run(QUIET, group, changed_consumer=c) for c in range(10)]
    moved = [r.partitions_moved for r in runs]
    assert (moved[0], np.mean(moved)) == (first, mean)
    assert moved == [r.theory["partitions_moved"] for r in runs]
    assert run(QUIET, group).theory["partitions_moved"] == pytest.approx(mean)
    assert {r.partitions_revoked for r in runs} == {revoked}


def test_moves_follow_the_closed_form_in_uneven_groups():
    axes = {
        "partitions": [2, 13],
        "consumers": [1, 3, 5],
        "assignor": ["range", "round_robin", "sticky"],
        "group_change": ["leave", "join"],
        "group_protocol": ["classic", "server_side"],
    }
    for values in itertools.product(*axes.values()):
        case = dict(zip(axes, values, strict=True))
        r = run(QUIET, case, changed_consumer=0, static_members=case["group_change"] == "join")
        assert r.partitions_moved == r.theory["partitions_moved"], values


@pytest.mark.parametrize(("partitions", "n"), [(12, 4), (3, 4), (7, 2)])
@pytest.mark.parametrize("assignor", ["range", "round_robin"])
def test_a_new_member_has_any_place_in_the_order(assignor, partitions, n):
    def owners(members: list[int]) -> Any:
        if assignor == "round_robin":
            return np.resize(members, partitions)
        return np.repeat(members, [len(block) for block in np.array_split(range(partitions), len(members))])

    old = list(range(n))
    moves = [(owners(old) != owners([*old[:k], n, *old[k:]])).sum() for k in range(n + 1)]
    case = {"assignor": assignor, "partitions": partitions, "consumers": n, "group_change": "join"}
    moved = rows(QUIET, case, duration=20, reps=400)["partitions_moved"]
    assert set(moved.ravel()) == set(moves)
    assert_mean(moved, np.mean(moves))
    assert run(QUIET, case).theory["partitions_moved"] == pytest.approx(np.mean(moves))


def test_a_cooperative_join_takes_two_rounds_and_revokes_only_what_moves():
    runs = [run(QUIET, how, consumers=3, group_change="join") for how in HANDOVERS]
    assert [(r.rebalances, r.partitions_revoked) for r in runs] == [(1, 12), (2, 3), (1, 3)]


def test_the_pause_is_the_wait_for_the_next_heartbeat():
    """A quarter of the partitions waits for half an interval. Eager members all stop and rejoin together."""
    for how, pause in zip(HANDOVERS, [3 / 2 / 4, 3 / 2 / 4, 5 / 2 / 4], strict=True):
        assert_mean(rows(QUIET, how, duration=20, reps=200)["pause_time"], pause)


def test_heartbeats_restart_with_each_assignment():
    """So an eager join takes one round trip, and a cooperative second round begins a whole interval later."""
    eager, cooperative = (rows(QUIET, how, group_change="join", reps=10) for how in HANDOVERS[:2])
    assert eager["longest_pause"] == pytest.approx(0.002)
    assert cooperative["longest_pause"] == pytest.approx(3.002)
    twice = "time=10, change=consumers, value=5; time=20, change=consumers, value=6"
    assert rows(duration=30, assignor="range", group_plan=twice, reps=10)["longest_pause"].max() < 0.01


def test_a_crash_blocks_for_the_session_and_a_shutdown_does_not():
    assert rows(QUIET, reps=20)["longest_pause"].max() < 3.01
    killed = rows(QUIET, group_change="crash", consumer_restart=None, reps=20)["longest_pause"]
    assert 42 < killed.min() < killed.max() < 48.01


def test_an_eager_group_waits_for_the_old_session_of_a_restarted_member():
    eager, cooperative, _ = (run(QUIET, how, group_change="crash").pause_time for how in HANDOVERS)
    assert eager > 34
    assert cooperative < 48 / 4


@pytest.mark.parametrize("how", HANDOVERS)
def test_static_members_keep_their_partitions_only_within_the_session(how):
    roll = {"static_members": True, "group_change": "rolling_restart", "duration": 200}
    quick = run(QUIET, how, roll, consumer_restart=20, keep="ownership")
    assert (quick.rebalances, quick.partitions_moved) == (0, 0)
    assert quick.pause_time == pytest.approx(20.002)
    owned = quick.table("ownership")
    assert (owned["end"] - owned["start"]).sum() == pytest.approx(12 * (200 - 20.002))
    assert run(QUIET, how, roll, consumer_restart=60).partitions_moved > 0


@pytest.mark.parametrize("how", HANDOVERS)
def test_every_record_has_one_fate_and_each_commit_mode_keeps_its_invariant(how):
    busy = {
        "arrival_rate": 20,
        "service": "exponential(0.1)",
        "duration": 40,
        "heal_time": 100,
        "poll_records": 8,
        "session_timeout": 2,
        "consumer_restart": 1,
        "redelivery_delay": 0.01,
        "poison": 0.01,
        "max_deliveries": 5,
        "reps": 4,
        "retry_blocks": ["consumer", "partition"],
        "static_members": [False, True],
    }
    for commit in COMMITS:
        a = rows(busy, how, commit=commit, consumer_crash_rate=0.05, poll_interval=1.5)
        assert (sum(a[fate] for fate in FATES) == a["records_sent"]).all()
        assert a["violations"].sum() == a["unconsumed"].sum() == a["final_lag"].sum() == 0
        assert a["records_skipped"].any() == (commit == "before")
        assert a["reprocessed"].any() == (commit in ("auto", "after"))
        a = rows(busy, how, commit=commit, group_change="rolling_restart", change_at=3, roll_interval=4)
        assert a["violations"].sum() == a["records_skipped"].sum() == a["reprocessed"].sum() == 0


def test_consumers_continue_after_an_unclean_election():
    a = rows(
        brokers=3,
        replication_factor=2,
        unclean=True,
        crash_rate=0.3,
        broker_session=0.3,
        restart=1,
        reps=10,
        arrival_rate=50,
        service="50ms",
        heal_time=200,
        commit=COMMITS,
    )
    assert a["records_retracted"].sum() > 0
    assert a["records_skipped"].sum() == a["unconsumed"].sum() == a["final_lag"].sum() == 0


def test_a_crash_repeats_half_a_commit_interval():
    case = {"arrival_rate": 40, "group_change": "crash", "change_at": 6, "duration": 6, "heal_time": 100}
    assert run(ALONE, case, arrival_rate=1000).theory["duplicates_per_crash"] == 2500
    assert_mean(rows(ALONE, case, reps=300)["duplicates_per_crash"], 100)


def test_a_crash_splits_a_batch_into_repeated_and_skipped():
    case = {
        "arrival_rate": 200,
        "duration": 1,
        "heal_time": 400,
        "service": 1,
        "poll_records": 20,
        "group_change": "crash",
        "change_at": 30.5 + np.arange(20),
        "reps": 1,
    }
    assert sorted(rows(ALONE, case, commit="before")["records_skipped"].ravel()) == list(range(1, 21))
    assert sorted(rows(ALONE, case, commit="after")["reprocessed"].ravel()) == list(range(20))


def test_auto_commit_waits_for_the_poll():
    r = run(
        ALONE, arrival_rate=200, duration=1, heal_time=110, service=1, poll_records=20, keep="group_series"
    )
    lag = r.table("group_series")["consumer_lag"][5:]
    assert np.diff(np.flatnonzero(np.diff(lag))).tolist() == [20] * 4


def test_a_backlog_drains_at_the_difference_of_the_rates():
    case = {
        "arrival_rate": 10,
        "service": "50ms",
        "group_change": "outage",
        "change_at": 1,
        "consumer_restart": 57,
        "duration": 180,
    }
    assert run(ALONE, case).theory["drain_time"] == pytest.approx(60.002)
    assert_mean(rows(ALONE, case, reps=30)["drain_time"], 60)


def test_each_partition_is_a_queue_with_one_server():
    a = rows(partitions=2, consumers=3, arrival_rate=1, service="exponential(1)", duration=4000, reps=20)
    assert_mean(a["consumer_wait_mean"], 1)


def test_batches_beyond_the_poll_interval_never_commit():
    case = {"arrival_rate": 1000, "duration": 2, "heal_time": 3600, "commit": "after", "service": 0.7}
    stuck = run(ALONE, case)
    assert (stuck.offset_commits, stuck.commits_refused, stuck.consumed) == (1, 10, 501)
    assert run(ALONE, case, poll_records=428).final_lag == 0
    assert run(ALONE, case, poll_records=429).offset_commits == 1
    # A static member only stops its heartbeats, which gives it one more session.
    assert run(ALONE, case, poll_records=480, static_members=True).final_lag == 0
    assert run(ALONE, case, static_members=True).offset_commits == 1


def test_late_polls_are_the_tail_of_a_sum():
    median = 0.5 * np.exp(-(1.5**2) / 2)
    sums = np.random.default_rng(1).lognormal(np.log(median), 1.5, (50_000, 50)).sum(axis=1)
    backlog = {"arrival_rate": 10_000, "duration": 1, "linger": 1, "batch_bytes": 1e6, "heal_time": 3600}
    service = f"lognormal(median={median}, sigma=1.5)"
    a = rows(ALONE, backlog, service=service, poll_records=50, poll_interval=30, reps=30)
    assert_mean(a["late_polls"], (sums > 30).mean())


def test_poison_costs_its_waits():
    case = {"arrival_rate": 50, "duration": 100, "poison": 0.02, "max_deliveries": 5, "service": 0}
    assert_mean(rows(ALONE, case, duration=400, arrival_rate=25, reps=10)["consumer_throughput"], 0.98 / 0.08)
    kept, dropped = (run(ALONE, case, heal_time=2000, dead_letter=on) for on in (True, False))
    assert kept.failed_attempts == 5 * kept.dead_letters == 5 * dropped.discarded > 0
    assert kept.good_dead_letters == dropped.dead_letters == 0


def test_endless_retries_stop_the_consumer_or_one_partition():
    case = {
        "consumers": 1,
        "partitions": 4,
        "arrival_rate": 20,
        "poison": 0.1,
        "max_deliveries": None,
        "duration": 20,
        "heal_time": 300,
        "reps": 500,
    }
    assert_mean(rows(case, retry_blocks="consumer", duration=5)["consumed"], 9)
    paused = rows(case, retry_blocks="partition", reps=150)
    assert_mean(paused["consumed"], 4 * 9)
    assert paused["rebalances"].sum() == 0


def test_seven_doubling_attempts_outlast_a_minute_and_a_redrive_recovers_the_rest():
    case = {"arrival_rate": 10, "duration": 100, "dependency_outage": 60, "redelivery_growth": 2}
    assert [run(ALONE, case, max_deliveries=n).good_dead_letters for n in (5, 6, 7)] == [3, 1, 0]
    redriven = run(ALONE, case, max_deliveries=1, redrive_at=80)
    assert redriven.failed_attempts > 500
    assert (redriven.dead_letters, redriven.consumed) == (0, redriven.records_sent)


@pytest.mark.parametrize(
    ("bug", "invariant"),
    [("commit_before_process", "nothing_skipped"), ("no_revoke_before_assign", "one_owner")],
)
def test_the_explorer_finds_the_bugs(bug, invariant):
    group = {"explored": "group", "consumers": 2, "scope": {"crashes": 1, "timeouts": 0}}
    assert "No invariant is violated" in dl.search_schedules(LOG, **group).verdict
    assert f"BROKEN: {invariant}" in dl.search_schedules(LOG, **group, bug=bug).script


@pytest.mark.parametrize(
    ("params", "message"),
    [
        ({"heartbeat_interval": 45}, "shorter than session_timeout"),
        ({"changed_consumer": 4}, "below consumers"),
        ({"max_deliveries": None, "service": 0, "redelivery_delay": 0}, "must take time"),
    ],
)
def test_contradictions_are_refused(params, message):
    with pytest.raises(ValueError, match=message):
        run(params)


@pytest.mark.parametrize("more", [{"group_partitions": 1}, {"group_records": 1}, {"explored": "replication"}])
def test_what_only_a_search_reads_changes_the_search_and_is_refused_in_a_run(more):
    small = {"explored": "group", "scope": {"crashes": 0, "timeouts": 0}}
    states = [dl.search_schedules(LOG, **small | change).states for change in ({}, more)]
    assert states[0] != states[1]
    with pytest.raises(ValueError, match="only if schedules are searched"):
        dl.run(LOG, duration=0.1, **{"explored": "group"} if "explored" in more else more)


@pytest.mark.filterwarnings("error:.*process at most")
def test_a_single_run_warns_of_consumers_that_cannot_keep_up():
    load = {"arrival_rate": 30, "service": "100ms", "duration": 30}
    for consumers, partitions in [(2, 4), (4, 2)]:
        with pytest.warns(dl.DistlabWarning, match="at most 20 records/s"):
            assert run(load, consumers=consumers, partitions=partitions).consumer_wait_mean > 3
    assert run(load, consumers=4, partitions=4).consumer_wait_mean < 1


def test_a_rise_of_load_that_leaves_a_lag_is_an_overload():
    """Three consumers take 16.7 records a second. The mean load is 2 * (20 + 50 * 40) / 60 = 67.3."""
    group = {"partitions": 3, "consumers": 3, "service": "180ms", "arrival_rate": 2, "duration": 60}
    with pytest.warns(dl.DistlabWarning, match="67.33/s arrive on average"):
        run = dl.run("messaging.partitioned_log", **group, faults=dl.fault("load", amount=50, at=5, lasts=40))
    assert run.final_lag > 2500 and run.end_to_end_max > 150
    run = dl.run("messaging.partitioned_log", **group, faults=dl.fault("load", amount=50, at=5, lasts=4))
    assert run.unconsumed == 0 and not run.warnings

"""Graders on both sides of their limits. Made-up measurements stand in for long simulations."""

import functools
import math
from types import SimpleNamespace

import numpy as np
import pytest

from distlab.lesson import _figure
from distlab.lesson.graders import (
    ambassador_route,
    batch_design,
    chaos_plan,
    cluster_share,
    engine_settings,
    fallacies,
    four_signals,
    hot_tables,
    log_replication,
    lost_id,
    merged_percentile,
    own_eviction,
    own_limiter,
    own_retry,
    read_modes,
    real_time,
)
from distlab.lesson.graders.policy_runs import Attempt


@pytest.fixture(autouse=True)
def captions_for_pictures(monkeypatch):
    monkeypatch.setattr(_figure, "draw", lambda *_, caption="", **__: caption)


def verdicts(finding):
    return [goal.ok for goal in finding.goals]


def test_a_chaos_plan_is_told_why_it_is_too_weak_or_too_costly(monkeypatch):
    shares = {}
    monkeypatch.setattr(chaos_plan, "verdicts", lambda *_: shares)
    remarks = ["chance failure", "so few", "until the rule fires", "Without an abort rule"]
    for holds, aborted, requests, abort, lost, expected in [
        (80, 20, 500, 1, 500, []),
        (79, 20, 501, 1, 501, ["so few", "Without an abort rule"]),
        (79, 21, 800, 0.1, 500, ["chance failure"]),
        (80, 0, 802, 0.1, 501, ["until the rule fires"]),
        (80, 0, 60, 0.1, 60, []),
    ]:
        shares.update(holds=holds, aborted=aborted)
        finding = chaos_plan.grader(requests / 12_000, 1, abort)
        assert finding.goals[1].value == lost
        assert [remark for remark in remarks if remark in finding.note] == expected
        assert finding.ok == (not expected)


def test_only_the_cart_may_be_read_stale(monkeypatch):
    monkeypatch.setattr(read_modes, "latency_ms", lambda _, mode: 250 if mode == "confirmed" else 5)
    monkeypatch.setattr(read_modes, "stale_read", lambda name, mode: name if mode == "local" else "")
    right = read_modes.grader(cart="local", balance="confirmed", permissions="lease_12")
    assert (verdicts(right), right.run) == ([True] * 5, "")
    wrong = read_modes.grader(cart="local", balance="local", permissions="confirmed")
    assert verdicts(wrong) == [True, True, False, False, True]
    assert wrong.run.startswith("balance\n\nA read of the permissions waits")


def test_a_stale_read_is_shown_with_a_write_that_lies_wholly_before_it(monkeypatch):
    def operation(kind, value, call, reply, outcome="ok"):
        return SimpleNamespace(
            f=kind, argument=value, result=value, call=call * 1e9, ret=reply * 1e9, outcome=outcome
        )

    run = SimpleNamespace(stale_reads=0)
    monkeypatch.setattr(read_modes, "run", lambda *_, **__: run)
    describe = read_modes.stale_read.__wrapped__
    assert describe("balance", "local") == ""
    run.stale_reads = 1
    run.history = [operation("write", 1, 0, 1), operation("read", None, 0, 1), operation("read", 1, 6, 7)]
    run.history += [
        operation("write", 2, 1, 2),
        operation("write", 3, 2, 6),
        operation("write", 4, 2, 3, "fail"),
    ]
    assert describe("balance", "local") == "A read of the balance missed an acknowledged write."
    run.history += [operation("write", 5, 2, 5), operation("write", 6, 2, 4)]
    assert [row.split()[1] for row in describe("balance", "local").splitlines()[2:]] == [
        "1.000",
        "4.000",
        "6.000",
    ]


def test_a_written_schedule_must_be_serializable_but_not_strict():
    right = "r3(cancelled=0) w1(cancelled=1) c1 r2(invoice=0) c2 w3(invoice=1) c3"
    for schedule, note, is_drawn in [
        (right, "The values put T2 before T3", True),
        (
            right.replace("invoice=0", "invoice=1").replace("cancelled=0", "cancelled=1"),
            "A serial order",
            False,
        ),
        ("w1(cancelled=1) c1 r2(invoice=0) c2 r3(cancelled=0) w3(invoice=1) c3", "A read misses", True),
        ("w1(cancelled=1) c1", "Use the three", False),
        (right.replace("c2", "a2"), "T2 must commit", False),
        (right.replace("r2(invoice", "r2(other"), "T2 must consist of `r2(invoice=…)`", False),
        (right.replace("invoice=1", "invoice=2"), "T3 must write the value 1", False),
        (right.replace("c1 r2(invoice=0)", "r2(invoice=0) c1"), "T1 must commit before", False),
    ]:
        finding = real_time.written_grader(schedule.strip)
        assert finding.note.startswith(note)
        assert finding.ok == (schedule == right)
        assert finding.run.startswith("No order") == is_drawn
    with pytest.raises(TypeError, match="as text"):
        real_time.written_grader(list)


def test_commits_wait_for_standbys_only_at_the_remote_levels(monkeypatch):
    monkeypatch.setattr(
        engine_settings, "preset", lambda _, settings, **__: settings["synchronous_standby_names"]
    )
    commits = ("off", "local", "remote_write", "on", "remote_apply")
    assert [engine_settings.postgresql(commit, "s1") for commit in commits] == ["", "", "s1", "s1", "s1"]
    words = engine_settings.worded({"a": ("on", ""), "b": ("on", "s1")})
    assert words == {"a": "`on` with an empty list", "b": "`on` with `s1`"}


def test_engine_settings_show_the_first_run_of_the_first_missed_goal(monkeypatch):
    flawless = {"lost": 0, "success_ratio": 1, "read_your_writes": 0, "stale_fraction": 0}
    means = {}
    for name in ("lost", "payments_tested", "reviews_tested", "cards_tested"):
        monkeypatch.setattr(engine_settings, name, getattr(engine_settings, name).__wrapped__)
    monkeypatch.setattr(engine_settings, "postgresql", lambda *_: None)
    monkeypatch.setattr(engine_settings, "sweep", lambda *_, **__: SimpleNamespace(mean=means.get))
    monkeypatch.setattr(
        engine_settings, "run", lambda *_, seed, **__: (means if seed > 2 else flawless) | {"seed": seed}
    )
    monkeypatch.setattr(engine_settings, "walk", lambda run: run["seed"])
    for flaw, values, seed in [
        ({}, [0, 0, 0, 0, True], None),
        ({"lost": 2}, [2, 0, 0, 0, True], 3),
        ({"success_ratio": 0.75}, [0, 25, 0, 25, True], 1),
        ({"read_your_writes": 0.5}, [0, 0, 50, 0, True], 3),
        ({"stale_fraction": 0.5}, [0, 0, 0, 0, False], 3),
    ]:
        means.update(flawless | flaw)
        finding = engine_settings.grader("either", "both", "quorum")
        assert ([goal.value for goal in finding.goals], finding.run) == (values, seed)


def test_an_eviction_policy_must_beat_lru_only_with_scans(monkeypatch):
    monkeypatch.setattr(own_eviction, "with_scans", lambda: 0)
    monkeypatch.setattr(own_eviction, "with_shifts", lambda: 1)
    monkeypatch.setattr(
        own_eviction, "hits_of", lambda policy, case: np.array([50 if policy == "lru" else policy[case]])
    )
    for hit_ratios, case in [((54, 50), ""), ((53, 49), "With scans"), ((54, 49), "When popularity changes")]:
        assert own_eviction.grader(hit_ratios).note.partition(",")[0] == case


def test_the_rule_that_a_task_begins_with_gets_no_verdict():
    assert own_eviction.grader(SimpleNamespace(evict=own_eviction._starter)).ok is None
    assert own_retry.grader(lambda attempt: 0 if attempt < 4 else None).ok is None
    assert own_limiter.grader(lambda: True).ok is None


def test_a_limiter_is_told_on_which_side_it_misses(monkeypatch):
    run = SimpleNamespace()
    monkeypatch.setattr(own_limiter, "simulate", lambda *_, **__: run)
    monkeypatch.setattr(own_limiter, "plot", lambda *_, **__: None)
    pinned, flood, burst = own_limiter.CASES
    for change, note in [
        ({}, ""),
        ({"rejected": 0.02}, pinned.too_high),
        ({"admitted": 949}, flood.too_low),
        ({"admitted": 1051}, flood.too_high),
        ({"peak_admitted": 999}, burst.too_low),
        ({"peak_admitted": 2001}, burst.too_high),
    ]:
        run.metrics = {"rejected": 0.01, "admitted": 950, "peak_admitted": 2000} | change
        assert own_limiter.grader(object()).note == note


@pytest.mark.parametrize(("proposal", "saving"), [("timeout", 250), ("items", 200), ("reviews", 10)])
def test_a_proposal_for_the_page_must_be_chosen_if_it_saves_enough(proposal, saving, monkeypatch):
    monkeypatch.setattr(fallacies, "PROPOSALS", {proposal: fallacies.PROPOSALS[proposal]})
    for least, is_enough in [(saving, True), (saving + 1, False)]:
        monkeypatch.setattr(fallacies, "SAVING_MIN", least)
        assert verdicts(fallacies.grader([proposal])) == [is_enough, True]
        assert verdicts(fallacies.grader([])) == [not is_enough]


def test_a_search_for_the_id_ends_before_the_service_that_replaces_it(monkeypatch):
    monkeypatch.setattr(lost_id, "log", functools.cache(lost_id.log))
    right = lost_id.grader("Payment")
    assert right.ok
    assert right.note.endswith("would find Gateway, Web, Cart, Orders.")
    assert "| failed |" in right.run
    assert "finished" not in lost_id.evidence()
    assert lost_id.grader("Bank").ok is False


def test_the_first_overloaded_table_is_drawn(monkeypatch):
    monkeypatch.setattr(hot_tables, "run_of", lambda _, load: {"offered_max": load})
    monkeypatch.setattr(hot_tables, "_picture", lambda table, _: table)
    assert hot_tables.grader(a=0.9, b=0.91, c=2).run == "b"
    assert hot_tables.grader(a=0.9).run is None


def test_a_signal_has_risen_above_half_as_much_again_and_two_per_cent(monkeypatch):
    calm = {"calls": (2, 3), "latency_mean": (2, 1), "errors": (0, 0.019), "utilisation": (1, 1)}
    rises = {"crowd": {"calls": (2, 3.1)}, "release": {"errors": (0, 0.021)}}

    def signals_of(fault, _seed):
        return {name: np.repeat(ends, 3) for name, ends in (calm | rises.get(fault, {})).items()}

    monkeypatch.setattr(four_signals, "signals_of", signals_of)
    finding = four_signals.grader(crowd="D", release="D")
    assert verdicts(finding) == [True, False]
    assert finding.run.endswith("| a bad release | errors | D: traffic |")


def test_a_batch_design_may_not_waste_servers(monkeypatch):
    assert math.isnan(batch_design.p99(2 * batch_design.capacity(4), 4, 2))
    monkeypatch.setattr(
        batch_design, "p99", lambda rate, _, servers: 100 if rate / servers <= 200 else math.nan
    )
    for queue, wait in [("own", 20), ("shared", 5)]:
        assert verdicts(batch_design.grader(3, queue, 2)) == [False, True]
        assert verdicts(batch_design.grader(4, queue, 2)) == [True, True, True]
        assert verdicts(batch_design.grader(6, queue, 2)) == [True, True, False]
        assert batch_design.grader(4, queue, 2).run.endswith(f"| Night | 15 % | {wait} ms |\n")


def route_by_number(user, percent, table):
    shards = table["new" if int(user) % 100 < percent else "old"]
    return shards[int(user) % len(shards)]


def test_each_mistake_of_an_ambassador_is_named(monkeypatch):
    monkeypatch.setattr(ambassador_route, "USERS", 100)
    monkeypatch.setattr(ambassador_route, "_users", lambda: tuple(map(str, range(100))))
    seen = {}
    for rule, words in [
        (route_by_number, "These are the routes"),
        (lambda *_: 1 / 0, "raises `ZeroDivisionError"),
        (lambda *_: [], "no address"),
        (lambda *_: "elsewhere", "no address"),
        (lambda _, __, table: table["old"][0], "old version are not used evenly"),
        (lambda _, __, table: min(table["old"]), "changed their addresses"),
        (lambda user, *rest: route_by_number(seen.setdefault(user, len(seen)), *rest), "another pod"),
        (lambda user, _, table: route_by_number(user, 0, table), "At 50 %, the new version gets 0.0%"),
        (
            lambda user, share, table: route_by_number(int(user) + share, share, table),
            "2 %, 0 goes to another",
        ),
        (lambda user, share, table: route_by_number(int(user) + 20 * share, share, table), "back to the old"),
    ]:
        finding = ambassador_route.grader(rule)
        assert words in finding.note + finding.run
        assert finding.ok == (rule is route_by_number)


def test_retries_are_counted_by_the_status_that_they_follow(monkeypatch):
    histories = {1: ["rejected"], 100: ["timeout"], 101: ["error", "ok"]}
    calls = [[Attempt(at, at, status, False) for status in statuses] for at, statuses in histories.items()]
    monkeypatch.setattr(own_retry, "calls", lambda **_: calls)
    monkeypatch.setattr(own_retry, "with_arguments", lambda *_, **__: None)
    assert [goal.value for goal, _ in own_retry._safety(None)] == [0, 1, False, True]
    assert [goal.value for goal, _ in own_retry._load(None)] == [99.98, 2, 2, 2]


def test_a_truth_value_is_no_percentile_and_a_flat_counter_has_not_restarted():
    assert merged_percentile.grader(lambda *_: True).goals[0].name == "The result is a number"
    assert cluster_share.increase([5, 5, 7, 3]) == 2 + 3
    assert cluster_share.grader(lambda *_: None).goals[1].name == "It is 180 / 200 = 0.9"


def test_figure_8_cuts_off_the_servers_that_get_no_copy():
    for with_no_op, end in [(False, 0.465), (True, 0.485)]:
        plan = log_replication.figure_8(3, with_no_op)["faults"]
        assert plan.count("kind=partial") == 2
        assert f"kind=isolate, node=4, at={end}," in plan
        assert "node=3, at=0.001, lasts=0.2; kind=crash, node=4, at=0.001, lasts=0.099" in plan
    assert log_replication.log_table("", {"S0": [1, 2], "S1": [1]}).endswith("| S0 | 1 | 2 |\n| S1 | 1 | · |")

"""Graders name the rarer mistakes too, and accept a right answer. Their searches are made smaller here."""

import contextlib
import itertools
import random
from types import SimpleNamespace
from unittest.mock import Mock

import numpy as np
import pytest

import distlab as dl
from distlab.lesson import _figure
from distlab.lesson.graders import (
    account_commands,
    admission_rule,
    bad_week,
    deposits,
    escrow_region,
    gate_settings,
    heartbeat_rule,
    hold_back,
    log_cleaner,
    merkle_descent,
    metrics_adapter,
    own_admission,
    paxos_value,
    project,
    raft_incidents,
    ring_lookup,
    shard_keys,
    shipping_handler,
    shop_playbook,
    snowflake,
    stock_designs,
    stock_undo,
    table_keys,
)
from distlab.lesson.graders.policy_runs import Attempt
from distlab.lesson.labs import _changes, dynamodb_2015


@pytest.fixture(autouse=True)
def captions_for_pictures(monkeypatch):
    monkeypatch.setattr(_figure, "draw", lambda *_, caption="", **__: caption)


def test_a_misuse_of_what_a_grader_hands_over_is_refused():
    comparison = merkle_descent.Comparison(2, 1, [])
    for misuse, reason in [
        (lambda: comparison.ask(0), "a list of nodes"),
        (lambda: comparison.ask([-1]), "a node of the tree"),
        (lambda: comparison.ask([3]), "a node of the tree"),
        (lambda: comparison.ask([1.0]), "a node of the tree"),
        (lambda: comparison.goals(lambda *_: None), "return a list of nodes"),
        (lambda: shipping_handler.grader(lambda _, db, __: db.ship(1)), "the record to ship"),
        (lambda: shipping_handler.grader(lambda _, db, __: db.has_key([])), "expected a key"),
        (lambda: account_commands.Store((), {}).append("Paid", 1, 0), "expected the type"),
        (lambda: hold_back.grader(lambda post, shown, _: shown.append(post)), "expected names"),
        (lambda: heartbeat_rule._suspects(lambda *_: 1, [0], 1), "True or False"),
        (lambda: admission_rule.simulate(lambda *_: None, admission_rule.DAYS[0]), "True or False"),
        (lambda: metrics_adapter.grader(min), "expected a class"),
        (lambda: metrics_adapter.grader(SimpleNamespace(scrape=min)), "expected a class"),
        (lambda: raft_incidents._choice(len, []), "one of the survivors"),
        (lambda: table_keys._key((1, [2])), "expected a key"),
        (lambda: table_keys._pairs(SimpleNamespace(keys=list), [(1, 2), (1, 2, 3)]), "a list of"),
        (lambda: table_keys._pairs(SimpleNamespace(keys=list), ["ab"]), "a list of"),
    ]:
        with pytest.raises((TypeError, ValueError), match=reason):
            misuse()


def test_a_rolled_back_shipment_does_not_count_and_transactions_do_not_nest():
    def rolls_back(record, db, acknowledge):
        with contextlib.suppress(KeyError), db.transaction():
            db.ship(record)
            raise KeyError
        acknowledge()

    def nests(_record, db, _acknowledge):
        with db.transaction(), db.transaction():
            pass

    assert shipping_handler.grader(rolls_back).note.endswith("but never shipped.")
    with pytest.raises(ValueError, match="nested"):
        shipping_handler.grader(nests)
    for calls, reason in [(12, "may remember nothing"), (13, "at most 12 calls")]:
        with pytest.raises(ValueError, match=reason):
            shipping_handler._next_call(nests, None, shipping_handler.Worker((("ship", True),) * calls))


def test_the_first_misjudged_incident_is_shown(monkeypatch):
    monkeypatch.setattr(
        raft_incidents, "_alert", lambda name: SimpleNamespace(violations=name in "BD", show=lambda **_: name)
    )
    for chosen, counts, shown in [("BD", [0, 0], None), ("B", [1, 0], "D"), ("ACD", [1, 2], "A")]:
        finding = raft_incidents.split_brains(chosen)
        assert ([goal.value for goal in finding.goals], finding.run) == (counts, shown)


def test_the_best_survivor_has_the_latest_term_and_then_the_longest_log(monkeypatch):
    monkeypatch.setattr(raft_incidents, "DISASTERS", ())
    assert raft_incidents.survivor(lambda group: max(group, key=lambda server: server[2:4])).ok
    assert not raft_incidents.survivor(lambda group: max(group, key=lambda server: server.last_index)).ok


def test_each_day_of_the_bad_week_takes_only_its_own_remedies(monkeypatch):
    monkeypatch.setattr(bad_week, "run", lambda _, **settings: settings)
    monkeypatch.setattr(bad_week, "table", list)
    incident = bad_week.incident.__wrapped__
    for remedy, attempts, limit in [("storm", 1, None), ("cascade", 3, 4), ("lag", 3, None)]:
        web, _, reviews = incident("monday", remedy)["topology"]
        assert (web["max_attempts"], reviews.get("bulkhead_limit")) == (attempts, limit)
    assert [incident(day).get("applications") for day in ("tuesday", "friday")] == [2, None]
    monkeypatch.setattr(bad_week, "scene", str)
    monkeypatch.setattr(
        bad_week,
        "incident",
        lambda _, harm: SimpleNamespace(success_ratio=1 - harm, lost=harm, read_your_writes=harm),
    )
    assert [bad_week.grader(0, harm, harm).run for harm in (0, 1)] == [None, "tuesday"]


def test_a_project_may_use_only_the_register_of_its_stage():
    class Sender:
        def send_body(self, dest, body):
            self.sent_to = dest

    for has_register, dest in [(False, "n1"), (True, "n1"), (True, "lin-kv")]:
        node = project._confined(Sender, has_register)()
        node.send_body(dest, {"key": "root"})
        assert node.sent_to == dest
    for has_register, dest, key, reason in [
        (False, "lin-kv", "root", "no services"),
        (True, "lin-kv", "a", "expected the key"),
        (True, "seq-kv", "root", "expected the key"),
    ]:
        with pytest.raises(ValueError, match=reason):
            project._confined(Sender, has_register)().send_body(dest, {"key": key})
    assert [project.raft(answer).ok for answer in (Sender, min)] == [False, False]


def test_only_running_leaders_of_one_term_clash():
    leader = {"running": True, "role": "leader", "term": 1}
    changes = [{}, {"running": False}, {"role": "follower"}, {"term": 2}]
    nodes = {index: SimpleNamespace(**leader | change) for index, change in enumerate(changes)}
    project.one_leader_per_term(nodes)
    with pytest.raises(AssertionError, match="same term"):
        project.one_leader_per_term(nodes | {4: nodes[0]})


def test_a_region_that_never_gives_rights_away_or_persists_them_is_refused(monkeypatch):
    class Hoarder(dl.Node):
        def on_start(self):
            self.left = 0
            self.set_timer("open", 0.2)

        def on_timer(self, name):
            self.left = self.params.share

        def sell(self):
            self.left -= 1
            return self.left >= 0

    monkeypatch.setattr(escrow_region, "walk", lambda *_, **__: None)
    assert escrow_region.grader(Hoarder).note.startswith("Customers were refused")
    monkeypatch.setattr(escrow_region, "TRIALS", ())
    assert "but the regions have sold" in escrow_region.grader(Hoarder).note  # a restart renews its share
    answers = (dl.Node, type("Plain", (), {"sell": min}), min)
    assert [escrow_region.grader(answer).ok for answer in answers] == [False, False, False]


def test_a_wrong_count_of_stock_is_explained(monkeypatch):
    def remembers_one_order(db, action, order, amount):
        if action == "reserve" and db["notes"] != order:
            db["reserved"] += amount
        db["notes"] = order

    monkeypatch.setattr(stock_undo, "REQUESTS_MAX", 1)
    counter = itertools.count()
    assert "must stay a number" in stock_undo.grader(lambda db, *_: db.clear()).note
    assert "different counts" in stock_undo.grader(lambda db, *_: db.update(reserved=next(counter))).note
    assert "very late" in stock_undo.grader(remembers_one_order).note
    for earlier, last, words in [
        ("release", "release", "a copy"),
        ("reserve", "reserve", "a copy"),
        ("reserve", "release", "should change"),
    ]:
        assert words in stock_undo._reason([(earlier, "A"), (last, "A")])


def test_only_codes_may_be_stranded(monkeypatch):
    monkeypatch.setattr(stock_designs, "_sale", lambda _: stock_designs.Sale(20, 0, 1))
    goals = stock_designs.grader("", "", "").goals
    assert {goal.name: goal.ok for goal in goals if "stranded" in goal.name} == {
        "Cabins: stranded": False,
        "Webinar: stranded": False,
    }


def test_features_that_are_off_cost_sales_and_free_workers(monkeypatch):
    monkeypatch.setattr(shop_playbook, "outage", lambda age: (95, age))
    monkeypatch.setattr(shop_playbook, "sale", lambda _: 99)
    finding = shop_playbook.grader(40, "reviews+delivery")
    assert (finding.ok, finding.goals[3].value) == (True, 5 + 1)
    assert "a worker for 130 ms" in finding.run


def test_a_gate_runs_again_only_if_more_runs_can_make_it_pass(monkeypatch):
    monkeypatch.setattr(gate_settings, "setup", lambda *parts, **_: parts)
    assert "breaker=none" in gate_settings.services(1, 1, "none", 0)
    for verdicts, calls, measured in [
        (["pass"], 1, ["yes"]),
        (["pass", "undecided"], 2, ["yes", "undecided"]),
        (["fail", "undecided"], 1, ["no", "undecided"]),
    ]:
        gate = Mock()
        gate.return_value.of.return_value = {verdict: Mock(verdict=verdict) for verdict in verdicts}
        monkeypatch.setattr(gate_settings, "readiness_gate", gate)
        finding = gate_settings.grader(1, 1, "none", 5)
        assert (gate.call_count, [goal.measured for goal in finding.goals]) == (calls, measured)
        assert [verdict for verdict in verdicts if f"`{verdict}`" in (finding.run or "")] == [
            verdict for verdict in verdicts if verdict != "pass"
        ]


def test_the_scene_of_deposits_explains_only_what_occurs():
    for operation, copies, keys, columns, rows in [
        ("add", True, 2, 1, 4),
        ("upsert", False, 1, 2, 2),
        ("fetch", True, 4, 1, 4),
    ]:
        look = deposits.look(operation, copies=copies, workers=copies)
        accounts, _, handled = look["places"]
        assert (len(look["legend"]), len(accounts["columns"]), handled["rows"]) == (keys, columns, rows)
        assert ("merge" not in look["roles"]["consumer"]) == copies
        assert look["messages"]["apply"]["name"].startswith("write") == (operation == "fetch")


def test_a_suspicion_during_a_long_pause_is_no_mistake(monkeypatch):
    monkeypatch.setattr(heartbeat_rule, "INTERVALS", (1,))
    monkeypatch.setattr(heartbeat_rule, "_picture", lambda *_, crashes: crashes)
    monkeypatch.setattr(
        heartbeat_rule, "arrivals_of", lambda _: np.cumsum([1] * 21 + [20, 3, 4, 4, 1]).tolist()
    )
    for timeout, mistakes, shows_crash in [(2, 3, False), (3, 2, None), (6, 0, None), (7, 0, True)]:
        finding = heartbeat_rule.grader(lambda heard, now, limit=timeout: now - heard[-1] >= limit)
        assert (finding.goals[0].value, finding.run) == (mistakes, shows_crash)


def test_paxos_rule_survives_two_ballots_and_a_selfish_one_does_not():
    def paxos(own, promises):
        if len({promise.acceptor for promise in promises}) < 3:
            return None
        return max(promises, key=lambda promise: promise.voted_in).value or own

    assert paxos_value.search(paxos, "XY") is None
    for rule, goal in [
        (lambda own, _: own, "changed"),
        (lambda *_: "Y", "invented"),
        (lambda *_: None, "waits"),
    ]:
        assert paxos_value.search(rule, "XY")[0] == goal


def test_a_snowflake_id_must_be_the_next_unused_one():
    last = snowflake.Fields(5, 6, 7)
    for now, made, words in [
        (5, last, "not higher"),
        (5, (6, 6, 0), "should be 5"),
        (4, (5, 6, 9), "unused one is 8"),
        (6, (6, 6, 8), "unused one is 0"),
    ]:
        assert words in snowflake._mistake(now, last, snowflake.Fields(*made))
    for answer, words in [
        (True, "one integer"),
        (-1, "is negative"),
        (0, "worker field"),
        (2**63 - 1, "worker field"),
        (2**63, "has 64 bits"),
    ]:
        assert words in " ".join(snowflake._failure(lambda *_, made=answer: made, 6, [1]))


def test_a_wrong_lookup_on_the_ring_is_explained():
    for position, given, words in [
        (20, "AB", "next point clockwise"),
        (80, "AB", "exactly at a point"),
        (81, "CA", "last point"),
        (20, "B", "as many"),
        (20, "BCA", "as many"),
        (20, "BA", "Further copies"),
    ]:
        assert words in ring_lookup._mistake(ring_lookup.Case(position, ring_lookup.RINGS[0], 2), list(given))
    assert "not a list of names" in ring_lookup.grader(lambda *_: ["B", 1]).note


def test_a_cleaner_keeps_the_last_record_of_a_key_until_its_tombstone_expires():
    for age, kept, goal in [
        (24, [1], None),
        (25, [], None),
        (24, [0, 1], log_cleaner.SMALL),
        (25, [1], log_cleaner.SMALL),
        (24, [], log_cleaner.UNDER_WAY),
        (25, [0], log_cleaner.NEW),
    ]:
        log = [log_cleaner.Record(0, "a", 0, 30), log_cleaner.Record(1, "a", None, age)]
        flaw = log_cleaner._flaw(log, [log[offset] for offset in kept])
        assert (flaw and flaw[0]) == goal
    assert log_cleaner.grader(len).note.startswith("Expected a list")


def test_a_handler_may_make_a_hundred_calls_and_long_tables_are_cut():
    for calls, mistake in [(100, ""), (101, account_commands.ENDLESS)]:
        account = account_commands.Store((), {})
        assert (
            account.check(lambda store, count: not [store.snapshot() for _ in range(count)], calls)[0]
            == mistake
        )
    assert [account_commands._table(["row"] * count).count("row") for count in (16, 17)] == [16, 10]


def test_a_site_may_not_move_invent_or_repeat_posts():
    arrived = [hold_back.Post(name, frozenset()) for name in "ab"]
    for shown, words in [("ba", "removed or moved"), ("ac", "has not arrived"), ("aba", "a twice")]:
        assert words in hold_back._mistake(arrived, ["a"], list(shown))[1]


def test_an_adapter_must_read_once_and_keep_its_own_totals(monkeypatch):
    monkeypatch.setattr(metrics_adapter, "REPORTS", [("ok=1", 1, 0, "Reason.")])
    shared = itertools.count(1)
    for scrape, ending in [
        (lambda *_: {}, "does not call `read()`."),
        (lambda *_: {}[0], "`KeyError: 0`. "),
        (lambda _, read: read() + read(), "the application's counts."),
        (lambda _, read: {"requests": read()}, "and `cpu_seconds`."),
        (lambda _, read: {"requests": read(), "cpu_seconds": 0}, "Reason."),
        (lambda _, read: read() and {"requests": next(shared), "cpu_seconds": 0}, "its own totals."),
    ]:
        assert metrics_adapter.grader(type("Adapter", (), {"scrape": scrape})).note.endswith(ending)


def test_a_shard_key_must_be_stable_sortable_and_varied(monkeypatch):
    monkeypatch.setattr(shard_keys, "STORED", 20)
    monkeypatch.setattr(shard_keys, "NEW", 4)
    monkeypatch.setattr(shard_keys, "orders", shard_keys.orders.__wrapped__)
    counter = itertools.count()
    for rule, words in [
        (lambda _: (), "Expected a number"),
        (lambda _: [1, None], "Expected a number"),
        (lambda _: next(counter), "two different keys"),
        (lambda order: order.number or "first", "Each part"),
        (lambda order: order.number, "pile up on S9"),
        (lambda order: order.number // 2, "2 new orders have the same key"),
    ]:
        finding = shard_keys.grader(rule)
        assert words in finding.note + finding.run


def test_admission_is_blamed_for_late_answers_or_for_refusals(monkeypatch):
    mixed, *_, only_checkouts = admission_rule.DAYS
    for day, kind, late, refused, words in [
        (mixed, "browsing", 6, 50, "too late"),
        (mixed, "browsing", 5, 50, "could have answered"),
        (mixed, "checkouts", 51, 50, "too late"),
        (mixed, "checkouts", 50, 50, "more places"),
        (mixed, "checkouts", 0, 100, "could have answered"),
        (only_checkouts, "checkouts", 6, 50, "too late"),
        (only_checkouts, "checkouts", 5, 50, "could have answered"),
    ]:
        shares = {"late": late, "refused": refused}
        assert words in admission_rule._reason(day, kind, {"browsing": shares, "checkouts": shares})
    calls = [[Attempt(0, 0, status, False)] for status in ("ok", "ok", "ok", "rejected")]
    monkeypatch.setattr(own_admission, "calls", lambda **_: calls)
    assert own_admission.fates(None, mixed) == {"checkouts": {"in time": 75, "late": 0, "refused": 25}}
    calls.append([Attempt(0, 0, "ok", True)])
    assert own_admission.grader(lambda in_flight: in_flight <= 30).ok is None
    assert own_admission.grader(lambda in_flight: in_flight <= 31).ok is False


def test_a_storage_server_is_charged_the_seconds_that_it_was_out():
    rng = random.Random(1)
    for _ in range(20):
        membership = dynamodb_2015.Membership(servers=2, until=10)
        outcomes = [rng.random() < 0.5 for _ in range(12)]
        for second, ok in enumerate(outcomes):
            membership.record(ok, second)
            assert (membership.current_state() == "closed") == ok
        assert membership.unavailability == pytest.approx(outcomes[:10].count(False) / 20)
        assert membership.still_out == (not outcomes[9]) / 2


def test_a_retry_policy_replaces_the_backoff_and_takes_plain_arguments():
    lab = dynamodb_2015.DynamoDB2015("Ann")
    design = lab.design({"retry": min, "retry.limit": 3, "queue": np.array([5])})
    assert [design.system.get(name) for name in ("backoff", "retry.limit", "queue")] == [None, 3, 5]
    assert not _changes.is_data(design.changes)
    for changes, reason in [
        ({"retry": min, "jitter": "full"}, "replaces jitter"),
        ({"retry.limit": [3]}, "cannot be changed"),
        ({"queue.limit": 3}, "cannot be changed"),
        ({"queue": np.array([5, 6])}, "takes 1 to"),
        ({"queue": True}, "takes 1 to"),
        ({"queue": min}, "takes 1 to"),
        ({"topology": []}, "must be a dict"),
        ({"topology": {"Metadata": 1}}, "must be a dict"),
    ]:
        with pytest.raises((TypeError, ValueError), match=reason):
            lab.design(changes)

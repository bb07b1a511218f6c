"""The review of a payment system: what it refuses, what it charges, and which faults it tries."""

import pytest

from distlab.lesson.graders import payment_design
from distlab.lesson.graders.payment_design import MODELS, Outcome, Refused, Trial, checked


def design(**models):
    """Return a chain of the API, the ledger and the named parts, with these settings of their models."""
    names = [name for name in MODELS if name in ("api", "ledger", *models)]
    rows = {name: {"calls": callee} for name, callee in zip(names, [*names[1:], None], strict=True)}
    for name in names[1:]:
        rows[name]["model"] = {"name": MODELS[name], **models.get(name, {})}
    return rows


def with_cells(name, **cells):
    rows = design(raft={})
    rows[name] |= cells
    return rows


def test_a_refusal_names_what_breaks_the_rules():
    for given, reason in [
        ([], "must return a dict"),
        (design() | {"cache": {}}, "`cache` is not one of the parts"),
        ({"ledger": {}}, "needs the part `api`"),
        ({"api": {}}, "needs the part `ledger`"),
        (design(log={}), "needs the part `consumer`"),
        (design() | {"api": 3}, "`api` must be a dict"),
        (with_cells("api", calls="raft"), "must call the next part, `'ledger'`"),
        (with_cells("raft", calls="api"), "must call nobody"),
        (with_cells("api", model="consensus.raft"), "must have no `model`"),
        (with_cells("raft", model=None), "must have `model=dict.name='consensus.raft'"),
        (with_cells("api", timeout=0.31), "customers wait no longer"),
        (with_cells("api", max_attempts=2), "you can set nothing else"),
        (with_cells("raft", timeout=1), "you can set nothing else"),
        (with_cells("ledger", workers=2), "you can set `timeout`, `max_attempts`"),
        (with_cells("ledger", timeout=[1]), "a single value"),
        (with_cells("ledger", timeout="9ms"), "from 0.01 to 60.s"),
        (with_cells("ledger", timeout=61), "from 0.01 to 60.s"),
        (with_cells("ledger", timeout="1 apple"), "from 0.01 to 60.s"),
        (with_cells("ledger", max_attempts=None), "from 1 to 100"),
        (design(ledger={"store": "cache"}), "one of none, table"),
        (design(ledger={"guard": "check_then_act"}), "must be `'transaction'`"),
    ]:
        with pytest.raises(Refused, match=reason):
            checked(given)


def test_limits_and_repeated_fixed_settings_are_accepted():
    for timeout in ("10ms", 60, None):
        assert checked(with_cells("ledger", timeout=timeout))["ledger"]["timeout"] == timeout
    for same in (
        with_cells("api", timeout="300 ms"),
        with_cells("raft", model="consensus.raft"),
        design(raft={}, ledger={"guard": "transaction"}),
    ):
        assert checked(same) == checked(design(raft={}))
    assert checked(design(db={})) == {
        "api": {"calls": "db", "timeout": "300ms"},
        "db": {"calls": "ledger", "model": {"name": MODELS["db"]}},
        "ledger": {"model": {"name": MODELS["ledger"], "guard": "transaction"}},
    }


def test_each_part_has_its_price():
    for models, dollars in [
        ({}, 100 + 800),
        ({"ledger": {"store": "none"}}, 800),
        ({"db": {}}, 100 + 900),
        ({"db": {"pattern": "database_first"}}, 900),
        ({"raft": {}}, 100 + 5 * 200),
        ({"log": {}, "consumer": {}}, 3 * 200 + 4 * 50 + 100 + 900),
    ]:
        assert sum(payment_design.bill(checked(design(**models))).values()) == dollars


def test_faults_hit_only_the_parts_that_a_design_has():
    for models, faults, disasters in [
        ({}, 5, 1),
        ({"db": {"pattern": "database_first"}}, 6, 1),
        ({"db": {}}, 7, 1),
        ({"log": {"brokers": 1}, "consumer": {}}, 7, 3),
        ({"log": {"brokers": 2}, "consumer": {}}, 10, 5),
    ]:
        system = checked(design(**models))
        assert len(list(payment_design._faults(system, 1))) == faults
        assert len(list(payment_design._disasters(system, 1))) == disasters
    for models, server, servers in [
        ({}, "crash, node=ledger.0", "ledger"),
        ({"raft": {}}, "pause, node=raft.leader", "raft"),
    ]:
        system = checked(design(**models))
        plans = [settings.get("faults") for _, settings in payment_design._faults(system, 1)]
        assert plans[1:3] == [
            f"kind={server}, at=1.00s, lasts=6s",
            f"kind=crash, node={servers}, at=1.00s, lasts=1.5s",
        ]
        [(_, outage)] = payment_design._disasters(system, 1)
        assert outage == {"faults": f"kind=crash, node={servers}, at=1.00s, lasts=30s"}


def test_disasters_leave_only_brokers_that_have_missed_records():
    disasters = list(payment_design._disasters(checked(design(log={"brokers": 2}, consumer={})), 1))
    assert [settings["faults"].split("; ")[1:] for _, settings in disasters[2:4]] == [
        ["kind=crash, node=log.1, at=1.00s, lasts=4.5s", "kind=crash, node=log.0, at=5.50s, lasts=6s"],
        ["kind=isolate, node=log.1, at=1.00s, lasts=4.5s", "kind=crash, node=log.0, at=5.50s"],
    ]


def test_a_review_reports_the_worst_values_outside_the_disasters(monkeypatch):
    outcomes = [(False, 90, 1), (True, 10, 30), (False, 99, 4)]
    trials = [Trial("", {}, is_disaster, None, Outcome(0, 0, 0, *rest)) for is_disaster, *rest in outcomes]
    monkeypatch.setattr(payment_design, "trials", lambda *_: trials)
    finding = payment_design.review(design(log={}, consumer={}), 1)
    assert finding.ok
    assert [goal.value for goal in finding.goals] == [0, 0, 0, 90, 4, 1800]
    assert finding.note.startswith("All 3 runs pass")
    assert "over the budget" in payment_design.review(design(log={"consumers": 5}, consumer={}), 1).note
    offer = payment_design.review(None, 1).run
    assert "`db`" in offer
    assert "`api`" not in offer


def test_the_log_is_blamed_only_for_lost_payments():
    for system, lost, dead_letters, elections, blamed in [
        (["log"], 1, 1, 0, (True, False)),
        (["log"], 1, 0, 1, (False, True)),
        (["log"], 0, 1, 1, (False, False)),
        ([], 1, 1, 1, (False, False)),
    ]:
        run = {"log.dead_letters": dead_letters, "log.unclean_elections": elections}
        note = payment_design._note(system, Trial("", {}, False, run, Outcome(lost, 0, 0, 0, 0)))
        assert ("gave up" in note, "not in sync" in note) == blamed

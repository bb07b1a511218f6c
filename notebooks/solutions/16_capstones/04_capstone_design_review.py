"""The conclusions of L16.04. The tests run them with the notebook's variables."""

import numpy as np

from distlab.lesson.graders import payment_design

WAIT = "log.end_to_end_max"
stalls = [fault for fault in faults if found[fault]["strongest"] != ["holds"]]
none_spare, one_spare, majority = followers.values()
hasty, patient, in_ledger = (runs.mean("effects_duplicated") for runs in places.values())
SOLUTION = {
    "api": {},
    "db": dict(poll_interval=0.1),
    "log": dict(brokers=3, acks="all", min_insync=2, flush="messages", broker_session=1, request_timeout=1)
    | dict(partitions=1, consumers=1, max_deliveries=None, redelivery_delay=0.02),
    "consumer": dict(store="none"),
    "ledger": dict(store="table"),
    "raft": dict(nodes=3, election_timeout=0.3),
}


def variant(without=(), timeout=0.1, **changes):
    """The worked solution, without some parts and with other settings of their models."""
    path = [name for name in SOLUTION if name not in without]
    parts = {name: dict(calls=callee) for name, callee in zip(path, [*path[1:], None], strict=True)}
    for name in path[1:]:
        parts[name]["model"] = dict(name=payment_design.MODELS[name]) | SOLUTION[name] | changes.get(name, {})
    parts["ledger"]["timeout"] = timeout
    return parts


def missed(parts):
    verdict = payment_design.review(parts, seed=5)
    return [goal.name for goal in verdict.goals if not goal.ok], verdict.note


def claim_strongest():
    """The strongest design gets all the money right, but payments are late under # of the 7 faults.

    The strongest settings are not the most available: a log that needs all of its brokers stops when one
    fails.

    The API goes on confirming payments
    """
    assert stalls == ["log follower down", "two brokers in turn", "rack with both leaders"]
    for fault in stalls:
        assert found[fault]["strongest"] == ["late"]
        run = dl.run("services.graph", **payments, **strongest, **faults[fault], delay="exponential(2ms)")
        assert run[WAIT] > 5 and run.success_ratio == 1 and run.effects_pending == 0
    assert not gate.open_lines()


def claim_cheap():
    """The cheap one, without an outbox or checks of ids, loses payments, repeats them and is late.

    An outbox and repeated deliveries prevent losses if the log keeps what it acknowledges. A check of the
    id removes the duplicates.
    """
    assert "lost" in found["writer crashes"]["cheap"] and "lost" in found["log leader cut off"]["cheap"]
    assert "booked twice" in found["consumer crashes"]["cheap"]
    assert "late" in found["Raft leader freezes"]["cheap"]
    assert all(row["strongest"] in (["holds"], ["late"]) for row in found.values())


def claim_place_of_the_check():
    """A timeout that outlasts the election cures only the first fault.

    With the ids in the ledger, there are none under any of the three, even without an inbox.
    """
    assert hasty.all() and list(patient > 0) == [False, True, True] and not in_ledger.any()


def claim_no_majority():
    """With `acks=all`, the log waits for every in-sync replica, while Raft waits for any majority."""
    freezes = np.array([0.25, 0.5, 1, 2, 4])
    assert majority[WAIT].max() < 0.1
    assert np.all(one_spare.mean(WAIT) > np.minimum(freezes, 1) / 2) and one_spare[WAIT].max() < 1.2
    assert np.all(none_spare.mean(WAIT) > freezes - 0.2)


def claim_several_designs_pass():
    """Four consumers can afford a longer timeout, and a managed database can replace Raft.

    The cheapest has no log: the relay calls the ledger itself
    """
    for parts in (
        variant(log=dict(partitions=4, consumers=4), timeout=0.5),
        variant(without=["log", "consumer", "raft"], db=dict(pattern="log_tailing")),
        variant(without=["log", "consumer"]),
    ):
        assert payment_design.review(parts, seed=5).ok


def claim_shortcuts_fail():
    """The load, the faults and the speed of the machines are not yours to set.

    An API that calls the ledger itself turns customers away whenever the ledger is down.
    """
    inbox_alone = variant(consumer=dict(store="table"), ledger=dict(store="none"), timeout=10)
    assert missed(inbox_alone)[0] == ["Extra bookings"]
    assert missed(variant(log=dict(brokers=30, consumers=10)))[0] == ["Cost"]
    assert missed(variant(without=["db", "log", "consumer"]))[0] == ["Payments confirmed"]
    refuses_all = variant(without=["db", "log", "consumer"], timeout=0.01, raft=dict(nodes=1))
    assert missed(refuses_all)[0] == ["Payments confirmed"]
    easier = {
        "arrival_rate": variant() | dict(arrival_rate=1),
        "faults": variant() | dict(faults=None),
        "api.error_probability": variant() | dict(api=dict(calls="db", error_probability=1)),
        "api.timeout": variant() | dict(api=dict(calls="db", timeout=60)),
        "db.step_crash": variant(db=dict(step_crash=0)),
        "log.writeback": variant(log=dict(writeback=0.001)),
        "raft.fsync": variant(raft=dict(fsync=0)),
        "consumer.guard": variant(consumer=dict(store="table", guard="transaction")),
    }
    for name, parts in easier.items():
        goals, note = missed(parts)
        assert goals == ["The design keeps to the rules"] and note.startswith(f"`{name}`")


def claim_disasters():
    """the system may stop, but the money must be right."""
    lost, stuck = "Confirmed payments lost", "Confirmed payments still waiting at the end"
    for risky, goal, words in (
        (dict(min_insync=1), stuck, "the leader is destroyed"),
        (dict(unclean=True), lost, "not in sync became the leader"),
        (dict(max_deliveries=100), lost, "`max_deliveries`"),
    ):
        goals, note = missed(variant(log=risky))
        assert goals == [goal] and words in note


def claim_unseen_fault():
    """This design passes all seven, and still loses payments under a fault of the task."""
    power = down("consumer", lasts=0.8, kind="pause") + down("log", at=1.6, lasts=0.3)
    spare = strongest | {"log.min_insync": 3, "log.flush": ["page_cache", "messages"]}
    cached, flushed = dl.sweep("services.graph", **payments, **spare, faults=power, reps=3)["effects_lost"]
    assert cached.all() and not flushed.any()


def check_strongest_design_keeps_the_money():
    runs = dl.sweep("services.graph", **payments, **strongest, faults=doubts, reps=2, seed=2)
    for column in ("effects_lost", "effects_duplicated"):
        check(f"{column} of the strongest design", 0, runs, column=column)


def check_wait_for_a_frozen_broker():
    expected = np.minimum([0.25, 0.5, 1, 2, 4], 1) - 1 / 20  # less the time until the next payment
    error = np.full(5, 1 / 20 / one_spare.reps**0.5)
    waits = one_spare.mean("log.consumer_wait_max", per_run=True)
    check("longest wait with a broker to spare", expected, waits, se=error, unit="s")


def numbers():
    says("payments are late under # of the", len(stalls))
    says("crashes still cause # extra bookings", patient[2])
    for words, parts in {
        "This design costs # dollars": variant(),
        "the ledger itself, for # dollars": variant(without=["log", "consumer"]),
    }.items():
        says(words, sum(payment_design.bill(payment_design.checked(parts)).values()))
    says("The budget is # dollars", payment_design.BUDGET)
    says("At least # % of the payments", payment_design.CONFIRMED_MIN)
    says("booked within # s of", payment_design.WAIT_MAX)


def edit_1():
    assert list(edited().mine.mean("effects_duplicated")[2:4] > 0) == [True, False]
    slower = edited(('election_timeout": 0.5', 'election_timeout": 1.5')).mine
    says("it causes # extra bookings", slower.mean("effects_duplicated")[3])


def edit_2():
    lossy = 'faults=dl.faults(dl.fault("degrade", node="ledger", at="1s", lasts="6s", amount=0.2))'
    extra = edited(lossy).mine.mean("effects_duplicated")
    says("No: # to # extra bookings", extra.min(), extra.max())


def edit_3():
    lossy = 'faults=dl.faults(dl.fault("degrade", node="ledger", at="1s", lasts="6s", amount=0.2))'
    mine = edited(lossy, ('": "none"', '": "table"'), then='mine.plot(y="db.publish_latency_max")').mine
    waits = mine.mean("db.publish_latency_max")
    assert waits.argmin() == 0 and not mine.mean("effects_duplicated").any()
    says("wait is # s with a timeout of 0.1 s, against # s with", waits[0], waits[3])


def edit_replay_and_save():
    """plays the worst run of a fault"""
    calls = 'view = gate.replay("log follower down").show(); gate.save("review.html")'
    assert edited(cell="gate = dl.readiness_gate(", then=calls).view is not None
    with open("review.html", encoding="utf-8") as file:
        assert "log follower down" in file.read()

"""The conclusions of L10.09. The tests run them with the notebook's variables."""

from functools import partial

RAFT, STORE, ENGINE = dl.preset("blocking_raft"), "replication.leader_follower_store", "transactions.engine"
CRASH, CUT = (dl.faults(dl.fault(kind, node="leader", at="500ms")) for kind in ("crash", "isolate"))
PROFILES = dict(
    ack="majority",
    read_routing="token",
    keys=40,
    write_rate=100,
    think_time=0.3,
    apply_time="1ms",
    slow_follower=40,
    failover_timeout=0.1,
    heartbeat_interval=0.02,
    duration=0.9,
    warmup=0,
)
LOCKS = {name: value for name, value in store.items() if name not in ("bug", "keep")} | dict(client_pace=300)
LEDGER = dict(isolation="ssi", transaction_count=50, concurrency=6, ops=3, keys=6, zipf=0)
session = partial(dl.check_session, guarantees="read_your_writes")
CASES = {
    "unchecked": (STORE, PROFILES, dict(read_routing="any"), session),
    "forgotten": (STORE, dict(PROFILES, faults=CRASH), dict(bug="token_ignored_after_failover"), session),
    "deposed": (RAFT, dict(LOCKS, faults=CUT), dict(bug=store["bug"]), dl.check_linearizable),
    "twice": (RAFT, dict(LOCKS, loss=0.15), dict(bug="retry_without_session"), dl.check_linearizable),
    "lost": (ENGINE, LEDGER, dict(isolation="snapshot", bug="no_first_committer_check"), dl.check_isolation),
    "skew": (ENGINE, LEDGER, dict(isolation="snapshot"), dl.check_isolation),
}


def recorded(model, params):
    return [dl.run(model, **params, keep="history", seed=seed).history for seed in range(20)]


def failing(checker, runs=20, **changes):
    params = store | dict(faults=CUT) | changes
    return sum(not checker(dl.run(RAFT, **params, seed=k).history) for k in range(runs))


def claim_unknown():
    """treat a timeout as unknown: the write may have taken effect"""
    first, unsure, seen = (op for op in run.history if 5.9e9 < op.call < 6.88e9)
    assert (first.outcome, unsure.outcome, seen.result) == ("ok", "info", unsure.argument)
    assert dl.check_linearizable(run.history)


def claim_test():
    """With the leader cut off, # % of the histories are not linearizable.

    In the same histories, no client misses its own write. Neither load nor a crash shows the bug.

    A test needs the condition that provokes the bug, and a checker that can see its symptom.
    """
    assert failed[:3] == [0, 0, 0] and failed[3] > 80
    for changes in (dict(client_pace=50), dict(client_pace=200), dict(duration=10)):
        assert failing(dl.check_linearizable, 5, **changes) >= 4 and failing(own_writes, 5, **changes) == 0


def claim_conditions():
    """Lost or slow messages can send a writer back to the old leader"""
    assert failing(own_writes, loss=0.1) > 0 and failing(own_writes, delay="exponential(8ms)") > 0


def claim_witness():
    """Three operations on one key can prove a stale read.

    Write 1 had ended before write 2 began, and write 2 had ended before the read began.
    """
    old, new, stale = sorted(witness, key=lambda op: op.call)
    assert old.key == new.key == stale.key and stale.result == old.argument
    assert old.ret < new.call and new.ret < stale.call and new.process % 12 != stale.process % 12
    assert not dl.check_linearizable(log)


def comes_back(history):
    """Whether reads, one after the other, return a value, another one, and the first again."""
    for key in history.keys:
        reads = list(history.select(key=key, f="read", outcome="ok"))
        for between in reads:
            before = {op.result for op in reads if op.ret < between.call} - {between.result}
            if any(op.call > between.ret and op.result in before for op in reads):
                return True
    return False


def claim_symptoms():
    """the test in the last column finds it in most runs

    An overwritten value comes back

    The same, but only after a failover

    Both updates stay, and together break a rule
    """
    buggy = {name: recorded(model, params | bug) for name, (model, params, bug, _) in CASES.items()}
    for name, histories in buggy.items():
        assert sum(not CASES[name][-1](history) for history in histories) > len(histories) / 2
    assert all(session(history) for history in recorded(STORE, PROFILES | CASES["forgotten"][2]))
    assert all(own_writes(history) for history in buggy["deposed"])
    assert any(comes_back(history) for history in buggy["twice"])
    assert all(dl.check_isolation(history, "snapshot_isolation") for history in buggy["skew"])
    lost, skew = (dl.sweep(ENGINE, **LEDGER | CASES[name][2], reps=10, seed=1) for name in ("lost", "skew"))
    assert lost.array["lost_update"].min() > 0 and skew.array["lost_update"].max() == 0


def claim_promise():
    """A checker that demands more than the store promises fails without any bug."""
    assert sum(not dl.check_linearizable(history) for history in recorded(STORE, PROFILES)) > 10


def check_no_alarm_without_the_bugs():
    alarms = sum(
        not checker(history)
        for model, params, _, checker in CASES.values()
        for history in recorded(model, params)
    )
    check("failing runs of the six tests, without their bugs", 0, alarms, tolerance=0)


def numbers():
    says("With the leader cut off, # % of", failed[-1])


def finding(*changes):
    """The percentage of the runs of "Your turn" that find the bug."""
    return 100 - 100 * edited("clients=12", *changes).mine.mean("is_linearizable")


def edit_1():
    few, hundred, thousand = finding("keys=[2, 100, 1000]")
    assert few > hundred
    says("100 keys find it in # % of the runs, and 1,000 in # %", hundred, thousand)
    assert finding("keys=100, read_fraction=[0.2, 0.6, 0.9]").argmax() == 1


def edit_2():
    says("It hides it: # % of the runs", finding("check_quorum=True"))


def edit_3():
    no_fault = 'faults=dl.faults(dl.fault("isolate", node="leader", at="500ms")),', ""
    assert finding(no_fault, 'bug="retry_without_session", loss=0.15, client_pace=300, keys=1') >= 90


def edit_own_log():
    """For a log of your own"""
    with open("history.jsonl", "w") as file:
        for process, f, value in (0, "write", 1), (0, "write", 2), (1, "read", 1):
            for kind in "invoke", "ok":
                print(f'{{"process": {process}, "type": "{kind}", "f": "{f}", "value": {value}}}', file=file)
    assert not dl.check_linearizable("history.jsonl")

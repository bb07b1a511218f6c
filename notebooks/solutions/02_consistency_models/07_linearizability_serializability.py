"""The conclusions of L02.07. The tests run them with the notebook's variables."""

import itertools

from distlab.lesson.graders import real_time

ENGINE = "transactions.engine"
plain, careful = clocks.mean("stale_fraction").T
ladder = {name: real_time.guarantees(history) for name, history in histories.items()}
doctors, buyers = orders.mean("anomalous")


def claim_stale():
    """Reads miss committed writes even if the clocks differ only a little

    so a read may miss a write that has already committed
    """
    assert plain[0] == 0 < plain[1:].min() and ladder["Ben's stale read"]["serializable"]
    assert (plain[1:] > plain[:-1]).all()
    longer = shop | dict(transaction_count=20_000, delay="exponential(0.5ms)", skew=0.01, reps=2, seed=2)
    assert dl.sweep(ENGINE, **longer).array["stale_fraction"].min() > 0


def claim_real_time():
    """Strict serializability is a serial order that follows real time, which rules out such reads."""
    stale, strict = clocks.array["stale_fraction"] > 0, clocks.array["strict_serializable"] == 1
    assert stale.any() and strict.any() and not (stale & strict).any()


def claim_window():
    """The interval must cover the largest difference between two clocks"""
    assert not careful.any()
    assert list(mine.mean("stale_fraction") > 0) == [True] * 4 + [False] * 2


def claim_linearizable():
    """it prevents the first two histories. But it allows lost updates and write skew"""
    allowed = {name for name, kept in ladder.items() if kept["each key linearizable"]}
    assert allowed == {"lost update", "write skew"}


def claim_snapshots():
    """Snapshot isolation prevents lost updates, but allows write skew

    read committed fails the doctors a little less often
    """
    assert doctors[1] > doctors[0] > 0 == doctors[2] and buyers[0] > 0 == buyers[1] == buyers[2]


def claim_strict():
    """Strict serializability is therefore stronger than serializability and linearizable keys together"""
    assert not any(kept["strict serializable"] for kept in ladder.values())
    proofs = []
    for answer in itertools.product(real_time.SPANS, (0, 1), (0, 1)):
        begins, ends = divmod(answer[0], 3)
        in_time = any(
            serial.index(1) < serial.index(2) and begins <= serial.index(3) <= ends
            for serial in real_time.serial_orders(*answer[1:])
        )
        assert real_time.guarantees(real_time.schedule_of(*answer))["strict serializable"] == in_time
        proofs += [answer] * bool(real_time.grader(*answer))
    assert proofs == [(2, 0, 1)]


def claim_harm():
    """write a harmful history yourself"""
    for cancelled, invoice in itertools.product((0, 1), repeat=2):
        for places in itertools.combinations(range(7), 3):
            yours = iter(["w1(cancelled=1)", "c1", f"r2(invoice={invoice})", "c2"])
            job = iter([f"r3(cancelled={cancelled})", "w3(invoice=1)", "c3"])
            steps = [next(job if place in places else yours) for place in range(7)]
            overlaps = places[0] < steps.index("c1") and steps.index(f"r2(invoice={invoice})") < places[2]
            assert bool(real_time.grade(" ".join(steps))) == (overlaps and cancelled == invoice == 0)


def claim_not_causal():
    """Serializability is not even causal"""
    events = [
        dict(process=0, type=kind, f="txn", value=[step])
        for step in (["w", "x", 1], ["r", "x", None])
        for kind in ("invoke", "ok")
    ]
    levels = dl.check_isolation(dl.History.from_events(events)).levels
    assert levels["serializable"] and levels["snapshot_isolation"] and not levels["causal"]


def check_every_run_is_serializable():
    check("runs that are not serializable", 0, float((clocks.array["serializable"] != 1).sum()), tolerance=0)


def check_orders_under_snapshot_isolation():
    """All but the two serial orders go wrong for the doctors, and none for the buyers."""
    check("orders that go wrong", [20 - 2, 0], [doctors[1], buyers[1]], tolerance=0)


def numbers():
    says("as the error grows: # % of them", 100 * plain[3])
    says("write skew happens in # of the # orders", doctors[1], orders.mean("interleavings")[0, 1])


def edit_1():
    mine = edited('skew="50ms"').mine
    assert list(mine.mean("stale_fraction") > 0) == [True, True, False, False, False, False]
    for share in mine.mean("abort_fraction")[[2, -1]]:
        says("here: # % in both cases", 100 * share)


def edit_2():
    stale = edited("keys=400").mine.array["stale_fraction"][0]
    says("Hardly: # reads in 10,000", 10_000 * stale.mean())
    assert (stale == 0).sum() == 4


def edit_3():
    mine = edited("reps=40", then='mine.plot(y="strict_serializable")').mine.sel(uncertainty=0.2)
    assert mine.mean("stale_fraction") == 0
    says("but # of 40 runs are not strict", 40 - 40 * mine.mean("strict_serializable"))


def edit_own_history():
    """Add one of your own."""
    own = "histories = {", 'histories = {"serial": "w1(x=1) c1 r2(x=1) c2",'
    assert list(edited(own, cell="histories = {").verdicts["serial"].values()) == [["allowed"]] * 4


def edit_own_database():
    """To test your own database"""
    with dl.Recorder("history.jsonl") as recorder:
        for client, steps in enumerate([[["r", "a", None], ["w", "b", 7]], [["r", "b", None]]]):
            with recorder.operation(client, "txn", value=steps) as op:
                op.ok(steps)  # the second transaction misses the first
    kept = dl.check_isolation(dl.read_history("history.jsonl")).levels
    assert kept["serializable"] and not kept["strict_serializable"]

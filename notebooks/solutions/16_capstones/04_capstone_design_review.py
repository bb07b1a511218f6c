"""The conclusions of L16.04. The tests run them with the notebook's variables."""

import itertools

BEST = chosen("both", "3-all-2", "3-10")


def harms_of(reps=2, **changes):
    return {fault: review.harms(runs) for fault, runs in judged(BEST | changes, reps, seed=5).items()}


def claim_strongest():
    """The strongest design gets all the money right, but holds payments up under # of the 7 faults.

    The cheapest loses payments, repeats them and is late.

    The strongest settings are not the most available: a log that needs all of its brokers stops when one
    fails.

    The API goes on confirming payments
    """
    strong = judged(DESIGNS["strongest"], reps=5, seed=5)
    late = {fault for fault, runs in strong.items() if review.harms(runs) != ["holds"]}
    assert late == {"log follower down", "two brokers in turn", "rack with both leaders"}
    assert stalls == len(late)
    for fault in late:
        assert review.harms(strong[fault]) == ["late"] and strong[fault]["success_ratio"].min() == 1
    cheap = {harm for fault in FAULTS for harm in review.harms(tested.sel(build="cheapest", fault=fault))}
    assert cheap >= set(review.HARMS)
    crashes = tested.sel(build="cheapest", fault="writer crashes")
    assert review.worst(crashes)[0] == crashes.array["effects_lost"].max() > crashes.mean("effects_lost")


def claim_solution():
    """An outbox and repeated deliveries keep payments from being lost, and an inbox removes the duplicates
    whose ids it has recorded.
    """
    assert cost(**BEST) == BUDGET
    assert all(harms == ["holds"] for harms in harms_of(reps=10).values())
    assert "lost" in harms_of(outbox=False)["writer crashes"]
    assert "booked twice" in harms_of(inbox=False)["consumer crashes"]
    assert "lost" in harms_of(acks="leader")["log leader cut off"]
    assert harms_of(min_insync=3)["log follower down"] == ["late"]
    assert all(harms == ["holds"] for harms in harms_of(min_insync=1).values())
    for acks, least in itertools.product(("leader", "all"), (1, 2)):
        assert "late" in harms_of(brokers=2, acks=acks, min_insync=least)["two brokers in turn"]
    for servers in (1, 2):
        assert "late" in harms_of(servers=servers)["ledger leader freezes"]


def claim_no_majority():
    """the log waits for every in-sync replica, while Raft waits for any majority.

    The log waits for the frozen broker too, although two of three have the record.
    """
    assert majority[WAIT].max() < 0.1
    assert np.all(in_sync.mean(WAIT) > np.minimum(freezes, 1) / 2) and in_sync[WAIT].max() < 1.2
    assert np.all(all_three.mean(WAIT) > freezes - 0.2)
    rough = LOAD | ON_FAILURE | {"log.broker_session": 9, "log.replica_delay": "exponential(2ms)"}
    pause = "kind=pause, node=log.1, at=1s, lasts=3s"
    patient = dl.sweep(GRAPH, topology=payments(**BEST), **rough, faults=pause, reps=5, seed=5)
    assert patient[WAIT].min() > 2.7


def claim_timeout():
    """After a timeout or a crash, an inbox outside the ledger cannot know whether the booking took effect

    The timeout has to outlast the ledger's election.
    """
    assert twice.effects_duplicated == 1 and twice.effects_lost == 0
    quick, slow = (
        timeouts.sel(**{"ledger.election_timeout": wait}).mean("effects_duplicated") for wait in (0.5, 1.5)
    )
    assert quick[0] > 0 and quick[4] == 0 and slow[3] > 0 and slow.sum() > quick.sum()
    assert harms_of(timeout=0.25)["ledger leader freezes"] == ["booked twice"]


def claim_unseen():
    """A design that gets the money right under the gate's faults can still lose payments under others.

    The brokers had acknowledged them from memory
    """
    assert unseen.mean("effects_duplicated")[0] > 0 and unseen.mean("effects_lost")[1] > 10
    system = dict(topology=payments(**DESIGNS["strongest"]), faults=[*UNSEEN.values()][1])
    flushed = dl.sweep(GRAPH, **system, **LOAD, **ON_FAILURE, **{"log.flush": "messages"}, reps=5, seed=5)
    assert flushed["effects_lost"].max() == 0


def claim_two_steps():
    """payments a run are booked twice, in spite of the inbox."""
    assert two_steps.mean("effects_duplicated") > 0 and two_steps["effects_lost"].max() == 0
    assert strongest.sel(fault="consumer crashes")["effects_duplicated"].max() == 0


def claim_gate():
    """the readiness gate tests it on fresh seeds"""
    system = dl.setup(GRAPH, topology=payments(**BEST), **LOAD, **ON_FAILURE)
    best = dl.readiness_gate(system, lines=review.lines(FAULTS, BOUNDS), standard=False, reps=5, seed=3)
    assert not best.open_lines() and len(gate.open_lines()) == stalls
    assert gate.replay("log follower down")[WAIT] > review.WAIT_MAX


def claim_tuned():
    """The search spends the margin that its goals do not ask for.

    If nearly every run must keep the bound, give the search a tighter one.
    """
    assert tuned.confirmed and all(tuned.values[timer] > TIMERS[timer] for timer in TIMERS)
    assert overdue[0] == 0 and single.mean(WAIT)[0] < single.mean(WAIT)[1]
    waits = dl.axis("timers", {"edge": 2.8, "margin": 2.2}, lambda wait: dict.fromkeys(TIMERS, wait))
    runs = dl.sweep(GRAPH, waits, **rack, reps=40, seed=5)
    edge, margin = review.waits(runs)
    assert edge.max() > review.WAIT_MAX > margin.max()

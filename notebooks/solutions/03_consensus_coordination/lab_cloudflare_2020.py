"""Cloudflare, 2020: designs that pass and fail, and what the notebook claims."""

import distlab as dl


def timers(lab, **factors):
    """Settings as multiples of the original election timeout."""
    return {name: round(factor * lab.timeout, 6) for name, factor in factors.items()}


def remedies(lab):
    return {
        "pre-vote, and wait for one election": {"pre_vote": True}
        | timers(lab, election_timeout=0.7, heartbeat_interval=0.14, retry_timeout=0.25, op_timeout=2.2),
        "make elections short": timers(
            lab, election_timeout=0.16, heartbeat_interval=0.032, retry_timeout=0.15, op_timeout=1.8
        ),
        "pre-vote, and patient databases": {"pre_vote": True}
        | timers(lab, retry_timeout=0.4, op_timeout=3.7),
    }


def failures(lab):
    return {
        "ten times the servers": {"nodes": 9},  # the largest cluster on offer
        "refuse everything": {"op_timeout": 600},  # never promote a replica
        "outwait the fault": timers(
            lab, election_timeout=3.3, heartbeat_interval=0.15, retry_timeout=0.5, op_timeout=7.55
        ),
        "almost unchanged": timers(lab, retry_timeout=0.7),
        "only pre-vote": {"pre_vote": True},
        "only patient databases": timers(lab, op_timeout=6),
        "only a long election timeout": timers(lab, election_timeout=4),
        "only half the election timeout": timers(lab, election_timeout=0.5),
        "an election timeout below a slow fsync": timers(
            lab, election_timeout=0.125, heartbeat_interval=0.025, retry_timeout=0.32, op_timeout=0.74
        ),
    }


def claim_mechanism():
    """The cluster spends more than a fifth of the six minutes without a leader"""
    days = dl.sweep(lab.model, **lab.system, reps=5, seed=2).array
    assert (days["leaderless"] > 0.2).all() and (days["success_ratio"] < 0.95).all()
    assert not days["violations"].any()


def claim_closed_loop():
    """Clients that wait understate an outage.

    the time without a leader, which does not depend on them
    """
    assert 1 - users.mean("success_ratio") > 1.3 * (1 - databases.mean("success_ratio"))
    crowd = dl.sweep(lab.model, **lab.system | {"clients": 100}, reps=3, seed=1)
    assert abs(crowd.mean("leaderless") - databases.mean("leaderless")) < 0.03


def claim_clean_cut():
    """A link that is simply cut does not depose the leader"""
    cut = lab.system | {"faults": "kind=partial, node=0, peer=2, at=20s"}
    days = dl.sweep(lab.model, **cut, reps=5, seed=2).array
    assert not days["leaderless"].any() and (days["terms"] > 100).all()


def claim_one_link():
    """If only the link between S0 and S2 fails, the elections end as soon as S1 wins one"""
    faults = lab.system["faults"].replace("peer=leader", "peer=2")
    for seed in range(5):
        run = dl.run(lab.model, **lab.system | {"faults": faults}, keep="cluster", seed=seed)
        leaders = list(run.table("cluster")["leader"][run.table("cluster")["time"] > 20])
        assert set(leaders[leaders.index(1) :]) == {1}


def claim_reported_remedies():
    """Patient databases alone miss hardly any reports, but the elections go on

    Pre-vote alone stops them, but not the election after a crash

    Together, the two measures pass.
    """
    patient = design_task.grader(lab.design(failures(lab)["only patient databases"]))
    assert patient.failed_trials == ["The switch fails", "The cuts are longer"]
    assert all(goal.ok for goal in patient.goals if "Missed reports" in goal.name)
    assert design_task.grader(lab.design(pre_vote=True)).failed_trials == ["Leaders crash"]
    assert design_task.grader(lab.design(remedies(lab)["pre-vote, and patient databases"])).ok


def check_threshold():
    """A member draws a timeout of 10 to 19 ticks, and keeps it while its term lasts.

    The elections stop once it draws one that outlasts a cut. They go on only if a cut is as long as the
    longest timeout, less the tick that may have passed before the cut.
    """
    check("the threshold", 1.8 * lab.timeout, lab._tipping_point, tolerance=0.1)


def edit_cuts():
    """Then extend this sweep."""
    lengths = "[0.2, 4 * lab.timeout]", "[1.5 * lab.timeout, 2.2 * lab.timeout]"
    short, long = edited(lengths, cell="cuts = dl.axis").search.mean("leaderless")
    assert short < 0.2 < long


def edit_troubles():
    """Add the other kinds of trouble yourself"""
    crashes = 'dl.fault("crash", node="leader", rate=0.1, lasts=10 * lab.timeout)'
    disks = 'dl.fault("disk_slow", node="leader", rate=0.1, lasts=10, amount=50)'
    more = '"no fault": None', f'"no fault": None, "crashes": {crashes}, "slow disks": {disks}'
    mine = edited(more, ("design({})", 'design({"retry_timeout": "200ms"})'), cell="troubles = {").mine
    assert list(mine.mean("leaderless") > 0) == [False, True, False, True]

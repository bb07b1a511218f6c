"""Answers to L16.04. The tests run them in the notebook's own namespace; no page shows them.

ANSWERS maps each exercise to a right answer and to one that a plausible mistake leads to.
"""


def passes(design, case):
    return all(result.outcome == "holds" for result in review(design, case).values())


def trimmed(case):
    """Give up one upgrade of the reference after another, as long as all gates stay green."""
    design = REFERENCE
    assert passes(design, case), "the reference must pass"
    for choice in ("servers", "balance", "web"):
        cheaper = (design._replace(**{choice: option}) for option in PRICES[choice])
        design = next(other for other in cheaper if passes(other, case))
    return design


def for_this_client():
    return trimmed(decide.task.case)


def as_in_the_lesson():
    """The cheapest pass of the story, whose gates asked for something else."""
    return CHEAPEST


ANSWERS = {"decide": (for_this_client, as_in_the_lesson)}

# With acks=2, one paused follower of three brokers holds writes up for as long as it counts as in sync.
pause = dl.faults(dl.fault("pause", node=2, at=1.5, lasts=3))
patient = dict(replica_lag_max=30, broker_session=9, request_timeout=30)
held = [simulate(log(Case(), 2), faults=pause, **timers).mean("latency_max") for timers in ({}, patient)]
assert 0.5 < held[0] < 1.6 and held[1] > 2.9, held

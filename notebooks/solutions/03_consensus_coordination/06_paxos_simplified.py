"""Answers to L03.06. The tests run them in the notebook's own namespace; no page shows them.

ANSWERS maps each exercise to a right answer and to one that a plausible mistake leads to.
"""


def one_round_trip_for_each():
    """Every other server can get in the way, so the waits need room for all of them."""
    return (decide.task.proposers - 1) * decide.task.rtt


def formula_alone():
    """Two round trips: three of four ballots succeed, if there is only one other server."""
    return 2 * decide.task.rtt


ANSWERS = {"decide": (one_round_trip_for_each, formula_alone)}

# The duel is endless only with eager proposers and equal delays.
endless = dl.sweep("consensus.paxos", **TWO, **up_to(0.5), duration="2s", reps=5, seed=1)
assert endless.mean("livelock") == 1
assert 1 > uneven[0] > uneven[1] > uneven[2] > uneven[4] and patient.max() == 0

# Any reported value is not enough: it must be the one with the highest ballot.
for bug, safe in (("none", True), ("adopt_first_not_highest", False)):
    lossy = dl.sweep("consensus.paxos", proposers=3, acceptors=3, loss=0.3, bug=bug, reps=1000, seed=1)
    assert (lossy.array["violations"].sum() == 0) == safe, bug

"""Answers to L03.07. The tests run them in the notebook's own namespace; no page shows them.

ANSWERS maps each exercise to a right answer and to one that a plausible mistake leads to.
"""


def work_and_pause():
    """The lease must outlast the work and then the pause, with a little to spare."""
    return 1.08 * (decide.task.work + formula_alone())


def formula_alone():
    """1 - Phi(ln(lease / median) / sigma): it forgets that the work has used up most of the lease."""
    from math import exp
    from statistics import NormalDist

    return 0.1 * exp(1.5 * NormalDist().inv_cdf(1 - decide.task.late / 10_000))


ANSWERS = {"decide": (work_and_pause, formula_alone)}

# Each late write costs one booking or two, and no other write costs any.
assert 1 < counted.mean("corrupted") / counted.mean("overruns") < 2
longer = WORKERS | dict(pause="lognormal(median=500ms, sigma=1.5)", duration=2000, seed=2, trace=True)
events = dl.run("consensus.lease_lock", **longer).trace.frame()
writes = events[(events.type == "deliver") & (events.label == "write")]
blind = writes.a.to_numpy() != range(len(writes))  # based on another version than the one that it replaces
overtaken = (writes.b < writes.b.cummax()).to_numpy()  # a later holder has already written
assert overtaken.any() and blind[overtaken].all() and blind[1:][overtaken[:-1]].any()

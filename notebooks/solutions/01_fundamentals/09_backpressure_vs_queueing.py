"""Answers to L01.09. The tests run them in the notebook's own namespace; no page shows them.

ANSWERS maps each exercise to a right answer and to one that a plausible mistake leads to.
"""


def four_fifths_of_the_wait():
    """Room for what is done in four fifths of the wait: service times vary, and so does the wait in a full queue."""
    return round(0.8 * 1000 * decide.task.wait / decide.task.ms)


def formula_alone():
    """As many places as the server works off while a visitor waits: half of those who find it full are late."""
    return round(1000 * decide.task.wait / decide.task.ms)


ANSWERS = {"decide": (four_fifths_of_the_wait, formula_alone)}

# The answers in time come at the start: a run that is ten times as long has hardly more of them.
counts = [2_000, 20_000]
rushes = dl.sweep(FLOW, **crowd | dict(jobs=counts, reps=10), mode="push", arrival_rate=120)
in_time = rushes.mean("goodput") * counts / 100
assert in_time[1] < 1.5 * in_time[0], in_time

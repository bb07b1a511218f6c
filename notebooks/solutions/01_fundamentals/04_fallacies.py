"""Answers to L01.04. The tests run them in the notebook's own namespace; no page shows them.

ANSWERS maps each exercise to a right answer and to one that a plausible mistake leads to.
"""


def with_the_queue():
    """As many batches as fit if each takes a round trip and the longest wait that is allowed."""
    task = decide.task
    return int(np.ceil(1000 / ((task.within - 500) // (task.rtt + task.wait))))


def formula_alone():
    """As many round trips as fit. This forgets that each batch also waits in the queue."""
    task = decide.task
    return int(np.ceil(1000 / ((task.within - 500) // task.rtt)))


ANSWERS = {"decide": (with_the_queue, formula_alone)}

# Bandwidth itself costs size / rate, plus the headers.
assert 1.6 <= fast_link < 1.7 and 1600 <= thin_link < 1700

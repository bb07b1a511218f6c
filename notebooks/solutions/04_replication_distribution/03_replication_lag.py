"""Answers to L04.03. The tests run them in the notebook's own namespace; no page shows them.

ANSWERS maps each exercise to a right answer and to one that a plausible mistake leads to.
"""


def lag_within_the_limit():
    """After the import, (usual + rate - 1000) * rows / rate writes wait; replay needs 1 ms for each.

    The fastest import within the limit, and 3 % less because writes come at random.
    """
    task = decide.task
    return 0.97 * (1000 - task.usual) / (1 - 1000 * task.late / task.rows)


def without_any_lag():
    """Only what is left of the capacity: the formula alone."""
    return 1000 - decide.task.usual


ANSWERS = {"decide": (lag_within_the_limit, without_any_lag)}

assert 0.008 < steady.mean("lag_mean")[LOADS.index(900)] < 0.013

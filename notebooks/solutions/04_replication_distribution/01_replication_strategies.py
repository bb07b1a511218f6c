"""Answers to L04.01. The tests run them in the notebook's own namespace; no page shows them.

ANSWERS maps each exercise to a right answer and to one that a plausible mistake leads to.
"""


def where_both_cost_the_same():
    """Lengths are tried until confirming everywhere costs more."""
    length = 5.0
    while extra(length, decide.task.cost, seed=7) < 0:
        length *= 1.2
    return length / 1.1


def without_the_cost():
    """Where as many changes are lost as refused."""
    length = 5.0
    while length < 50 and extra(length, 1, seed=7) < 0:
        length *= 1.3
    return length


ANSWERS = {"decide": (where_both_cost_the_same, without_the_cost)}

# Waiting for a majority prevents the losses, with a leader or without one.
assert waiting.array["lost"].sum() == none.array["lost"].sum() == 0 < one.mean("lost")[-1]
assert waiting.mean("success_ratio")[-1] < one.mean("success_ratio")[-1]

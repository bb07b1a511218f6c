"""Answers to L15.02. The tests run them in the notebook's own namespace; no page shows them.

ANSWERS maps each exercise to a right answer and to one that a plausible mistake leads to.
"""


def room_for_the_tail():
    """The largest batch that fits with 2.1 standard deviations to spare."""
    task = decide.task
    return max(n for n in range(1, 200) if task.setup + task.mean * (n + 2.1 * 1.31 * n**0.5) <= 60)


def formula_alone():
    """The mean batch fits, so almost half of all batches do not."""
    return int((60 - decide.task.setup) / decide.task.mean)


ANSWERS = {"decide": (room_for_the_tail, formula_alone)}

# A transaction hides the repeated work from readers of the log. It does not end the loop.
assert modes["txn"].consumed == modes["txn"].reprocessed == 0 < modes["after"].reprocessed
assert modes["txn"].rebalances == modes["after"].rebalances > 1

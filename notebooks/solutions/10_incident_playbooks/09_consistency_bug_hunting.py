"""Answers to L10.09. The tests run them in the notebook's own namespace; no page shows them.

ANSWERS maps each exercise to a right answer and to one that a plausible mistake leads to.
"""


def enough_for_retries():
    """Enough loss that clients often retry, and little enough that the cluster still works."""
    return {20: 9, 10: 20}[decide.task.retry]


def as_hard_as_possible():
    """As if more faults always found more bugs."""
    return 40


ANSWERS = {"decide": (enough_for_retries, as_hard_as_possible)}

# As in the story, the old value goes to another client than the one that replaced it.
*_, wrote, stale = sorted(witness, key=lambda op: op.call)
assert (wrote.f, stale.f) == ("write", "read") and wrote.process != stale.process
assert len(one_key.keys) == 1 and not dl.check_linearizable(one_key)

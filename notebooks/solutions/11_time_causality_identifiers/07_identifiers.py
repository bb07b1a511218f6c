"""Answers to L11.07. The tests run them in the notebook's own namespace; no page shows them.

ANSWERS maps each exercise to a right answer and to one that a plausible mistake leads to.
"""


def best_of_both():
    """The block whose worse goal, as a share of what is allowed, is smallest."""
    task = decide.task

    def worse(block):
        wait, late = fetch(block, 1, task.servers, task.rate, task.trip)
        return max(wait / task.soon, late / task.late)

    return min(range(50, 160, 10), key=worse)


def one_wait_for_a_block():
    """Share the fetch among its block: it forgets the orders that arrive while the server waits."""
    return round(decide.task.trip / decide.task.soon)


ANSWERS = {"decide": (best_of_both, one_wait_for_a_block)}

# Most ids sort before an earlier one, but only before one of the same millisecond.
assert ordered.mean("inversions").min() > 0.5 and ordered.mean("lookback_max").max() < 0.001

"""Answers to L02.01. The tests run them in the notebook's own namespace; no page shows them.

ANSWERS maps each exercise to a right answer and to one that a plausible mistake leads to.
"""


def slow_and_fast():
    """The leader's clock may be slow while the others are fast, so the two errors add up; and a little more."""
    drift = decide.task.drift
    return 2 * 100 * drift / (100 + drift) + 2


def as_much_as_one_clock():
    """What was enough when only the leader's clock was wrong."""
    return decide.task.drift


ANSWERS = {"decide": (slow_and_fast, as_much_as_one_clock)}

# The margin must cover the leader's slow clock and the others' fast ones together.
for fast, shorter, safe in ((0, 10, True), (10, 10, False), (10, 20, True)):
    cuts = unlucky([shorter], slow=10, fast=fast, reps=6, seed=1, progress=False)
    assert (cuts.array["violations"].sum() == 0) == safe, (fast, shorter)

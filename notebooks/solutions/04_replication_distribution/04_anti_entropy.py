"""Answers to L04.04. The tests run them in the notebook's own namespace; no page shows them.

ANSWERS maps each exercise to a right answer and to one that a plausible mistake leads to.
"""


def between_both_limits():
    """n groups cost 32 n bytes of hashes, and n differing records take records / n others along each.

    The fewest groups that keep the limit after a failure, and the most that keep the one of a quiet hour.
    """
    task = decide.task
    half = task.busy * 1e6 / 64
    fewest = half - (half**2 - task.differ * task.records * 1000 / 32) ** 0.5
    return round((fewest * task.quiet * 1e6 / 32) ** 0.5)


def hashes_forgotten():
    """Only the groups that differ: the formula of the lesson."""
    task = decide.task
    return round(task.differ * task.records * 1000 / (task.busy * 1e6))


ANSWERS = {"decide": (between_both_limits, hashes_forgotten)}

# With a day's outage, the interval must be a day shorter than the tombstones last.
a_day = dl.faults(dl.fault("isolate", node=0, at=2.5 * DAY, lasts=DAY))
long_away = DELETES | dict(faults=a_day, write_until=3.5 * DAY, client_rate=0.005, keys=100)
long_away |= dict(anti_entropy=[1.95 * DAY, 3 * DAY], handoff_interval=HOUR)
revived = dl.sweep(STORE, **long_away, reps=30, seed=1).mean("resurrected")
assert revived[0] == 0 < revived[1], revived

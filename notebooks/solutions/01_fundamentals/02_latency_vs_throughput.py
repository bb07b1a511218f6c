"""Answers to L01.02. The tests run them in the notebook's own namespace; no page shows them.

ANSWERS maps each exercise to a right answer and to one that a plausible mistake leads to.
"""


def best_of_both():
    """The batch whose worse latency, as a share of what is allowed, is smallest."""
    task = decide.task

    def worse(batch):
        return max(record_latency(batch, task.rush) / task.soon, record_latency(batch, task.night) / task.late)

    return min(range(55, 120, 3), key=worse)


def formula_alone():
    """Mean latency = 1 / (capacity − arrival rate): it forgets that a record waits until its batch is full."""
    task = decide.task
    return next(b for b in range(1, 1000) if b / (0.005 + 0.0001 * b) >= task.rush + 1000 / task.soon)


ANSWERS = {"decide": (best_of_both, formula_alone)}

# Regular arrivals shorten the queue. It vanishes only if the work is constant too.
assert 100 < regular[-1] < random[-1] < bursts[-1]
belt = dict(interarrival="10ms", service="10ms", arrival_rate=90, jobs=1000)
assert dl.run("queueing.station", **belt).wait == 0

"""Answers to L02.05. The tests run them in the notebook's own namespace; no page shows them.

ANSWERS maps each exercise to a right answer and to one that a plausible mistake leads to.
"""


def less_than_the_average():
    """Old enough that followers answer most readers, and less than they are behind on average."""
    return 110


def the_average():
    """As old as followers are on average: then two of them are often far apart."""
    return 150


ANSWERS = {"decide": (less_than_the_average, the_average)}

# The lag exceeds the delay of a message, because a change also waits for the ones before it.
assert all(1.5 < lag < 2 for lag in looks.mean("lag_mean"))
prices = dict(write_rate=[10, 30], delay="exponential(100ms)", read_rate=1, duration=40)
assert all(0.14 < lag < 0.21 for lag in dl.sweep(STORE, **AUCTION | prices, seed=1).mean("lag_mean"))

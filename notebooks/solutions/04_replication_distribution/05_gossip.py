"""Answers to L04.05. The tests run them in the notebook's own namespace; no page shows them.

ANSWERS maps each exercise to a right answer and to one that a plausible mistake leads to.
"""

import math


def missed_by_all_messages():
    """m messages per sensor miss one with probability exp(-m).

    One of them is useful to somebody, and the others are the useless contacts, so m is a little more than one
    plus their number.
    """
    return math.ceil(-math.log(decide.task.missed) - 1)


def as_long_as_the_rumour_spreads():
    """One message in each of the log2 n + ln n rounds: the formula alone."""
    return round(math.log2(1000) + math.log(1000))


ANSWERS = {"decide": (missed_by_all_messages, as_long_as_the_rumour_spreads)}

# The runs ask three others before they suspect a server.
assert plain.replay(0, 0).params["indirect_probes"] == 3

"""Answers to L16.02. The tests run them in the notebook's own namespace; no page shows them.

ANSWERS maps each exercise to a right answer and to one that a plausible mistake leads to.
"""


def reports_alone():
    """The message budget spread over 20 links, without the confirmations."""
    return 1000 * 20 * 800 / (5 * decide.task.rate) / decide.task.messages


def with_confirmations():
    """Each report costs up to two messages."""
    return 1.9 * reports_alone()


ANSWERS = {"decide": (with_confirmations, reports_alone)}

# Escrow sells every ticket, also with a cut. Only the share of a region that is down stays unsold.
assert unsold(None) == unsold(CUT) == 0 and stranded == 167
for point, stock in enumerate(STOCKS):
    assert escrow.replay(point, 0, keep="content").tables["content"]["count"].sum() == stock

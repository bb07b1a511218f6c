"""Answers to L11.02. The tests run them in the notebook's own namespace; no page shows them.

ANSWERS maps each exercise to a right answer and to one that a plausible mistake leads to.
"""


def receipts_are_events():
    """Each message takes two of the 400 events: s / (1 + s) of them are sendings. A little less is safe."""
    messages = decide.task.most
    return 0.95 * messages / (400 - messages)


def share_of_all_events():
    """Divides by all events, receipts too: fewer messages than allowed, and too many concurrent pairs."""
    return decide.task.most / 400


ANSWERS = {"decide": (receipts_are_events, share_of_all_events)}

# The share depends on the length of the log, and the numbers of the story occur in the short one.
assert possible(log.mean("false_order"))[-1] < 10 and possible(longer.mean("false_order")) > 70
assert {4, 9} <= set(log.replay(-1, 0, keep="events").tables["events"]["lamport"].tolist())

"""Answers to L10.02. The tests run them in the notebook's own namespace; no page shows them.

ANSWERS maps each exercise to a right answer and to one that a plausible mistake leads to.
"""


def timeout_and_a_heartbeat():
    """The old leader notices within two timeouts; the others elect after one, less a heartbeat."""
    return 1.15 * decide.task.timeout


def writes_alone():
    """As if the database lost only the writes of the time with two leaders."""
    return decide.task.most / decide.task.rate


ANSWERS = {"decide": (timeout_and_a_heartbeat, writes_alone)}

# The moment of the script, as the text tells it.
events = runs["forced"].trace.frame()
moment = events[events.time.between(1.396, 1.4025)]
own = moment[moment.node == "server 0"]
assert [says for says in own.says[own.label == "steps down"]] == ["term 1"]
assert list(own.a[(own.type == "state") & (own.label == "leader")]) == [3]
assert not (own.type == "deliver").any() and "leader completeness" in set(moment.label)
assert verdicts == [True, False]

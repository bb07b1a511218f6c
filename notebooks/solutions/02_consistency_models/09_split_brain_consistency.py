"""Answers to L02.09. The tests run them in the notebook's own namespace; no page shows them.

ANSWERS maps each exercise to a right answer and to one that a plausible mistake leads to.
"""


def blink_and_a_heartbeat():
    """The last answer may be a heartbeat older than the outage, so the lease must be as much longer."""
    return decide.task.blink + 1.3


def formula_alone():
    """writes a second times seconds: as if the lease began when the switch fails."""
    return decide.task.most / decide.task.rate


ANSWERS = {"decide": (blink_and_a_heartbeat, formula_alone)}

# While there are two leaders, only the old one confirms payments, unless some shops are on the other side.
both_sides = dl.run(STORE, **slow, fencing="off", applications=2, beside_servers=True)
for run, leaders in ((unfenced, 1), (both_sides, 2)):
    events = run.trace.frame().query("15 <= time <= 35 and type == 'send' and label == 'written'")
    assert len(set(events.node)) == leaders and "server 0" in set(events.node) and run.lost > 0

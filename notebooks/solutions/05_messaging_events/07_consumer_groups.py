"""Answers to L05.07. The tests run them in the notebook's own namespace; no page shows them.

ANSWERS maps each exercise to a right answer and to one that a plausible mistake leads to.
"""


def from_the_last_heartbeat():
    """The session began to run out up to one heartbeat interval before the process stopped."""
    return decide.task.restart + decide.task.heartbeat + 1


def just_above_the_restart():
    """As if the session counted from the shutdown."""
    return decide.task.restart + 1


ANSWERS = {"decide": (from_the_last_heartbeat, just_above_the_restart)}

# The heartbeat interval, not the protocol, puts the server-side bar above the cooperative one.
pauses = [runs.mean("pause_time") for runs in (same_heartbeat, rolls["cooperative"], rolls["server-side"])]
assert pauses == sorted(pauses), pauses

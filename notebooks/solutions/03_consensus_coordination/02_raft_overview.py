"""Answers to L03.02. The tests run them in the notebook's own namespace; no page shows them.

ANSWERS maps each exercise to a right answer and to one that a plausible mistake leads to.
"""


def until_the_old_one_knows():
    """The old leader steps down within two timeouts, and nobody is elected before one has passed."""
    return 1.1 * decide.task.timeout


def at_once():
    """A term has one leader, so a new leader may start."""
    return 0


ANSWERS = {"decide": (until_the_old_one_knows, at_once)}

# Majorities alone lose confirmed writes: a server that was cut off must not win with its old log.
behind = dl.faults(
    dl.fault("isolate", node=0, at="0s", lasts="2s"), dl.fault("crash", node="leader", at="2s")
)
for bug, safe in (("none", True), ("skip_log_up_to_date_check", False)):
    rule = STORE | PAPER | dict(bug=bug)
    elections = dl.sweep("consensus.raft", **rule, faults=behind, duration=3, reps=20, seed=1)
    assert (elections.array["violations"].sum() == 0) == safe, bug

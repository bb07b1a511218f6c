"""Answers to L04.02. The tests run them in the notebook's own namespace; no page shows them.

ANSWERS maps each exercise to a right answer and to one that a plausible mistake leads to.
"""


def wait_of_the_next_order():
    """When the rush ends, the line has carried 1000 a second; the next order came at that share of the rush."""
    task = decide.task
    return 1.12 * task.lasts * (1 - 1000 / task.rush)


def time_to_catch_up():
    """How long the line needs for all orders that are left: the formula of the lesson, divided by the capacity."""
    task = decide.task
    return (task.rush - 1000) * task.lasts / 1000


ANSWERS = {"decide": (wait_of_the_next_order, time_to_catch_up)}

# The same sale at a hundredth of the rate: orders without a reply reach the second site too.
small = SHOP | dict(write_rate=12, bandwidth="10kB/s", op_timeout=2, duration=30, ack="any", seed=5)
events = dl.run(STORE, **small, trace=True).trace.frame()
answered, given_up = ((events.label == label).sum() for label in ("answered", "gives up"))
stored = ((events.type == "apply") & (events.label == "write")).sum()
copied = ((events.type == "apply") & (events.label == "replay") & (events.node == "server 1")).sum()
assert stored >= answered + given_up and copied > answered + given_up / 2

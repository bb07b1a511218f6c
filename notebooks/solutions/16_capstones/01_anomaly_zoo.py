"""Answers to L16.01. The tests run them in the notebook's own namespace; no page shows them.

ANSWERS maps each exercise to a right answer and to one that a plausible mistake leads to.
"""

import re


def by_reading(schedule):
    """What a reader looks for, without the checker."""
    writes = re.findall(r"w(\d)\((\w)", schedule)
    if re.search(r"\ba\d", schedule):
        return "dirty read"
    if len({txn for txn, _ in writes}) == 2:
        return "lost update" if len({key for _, key in writes}) == 1 else "write skew"
    if len(writes) == 1:
        return "stale read"
    return "read skew" if re.search(r"r\d\(\w=[1-9]", schedule) else "none"


def each_history():
    return [by_reading(schedule) for schedule in decide.values.values()]


def every_old_value_is_stale():
    """One transaction reads old values throughout, but it began before the writer had finished."""
    return [name.replace("none", "stale read") for name in each_history()]


ANSWERS = {"decide": (each_history, every_old_value_is_stale)}

# The stale read is serializable, and an anomaly only because it goes against real time.
stale = CASES["stale read"][0].format(a=1, b=2, x="x", y="y")
assert dl.check_isolation(stale, "serializable").valid
assert not dl.check_isolation(stale, "strict_serializable").valid

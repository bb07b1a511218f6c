"""Answers to L01.07. The tests run them in the notebook's own namespace; no page shows them.

ANSWERS maps each exercise to a right answer and to one that a plausible mistake leads to.
"""


def as_many_as_may_be_refused():
    """Half of the changes to an event with a home come from the other site: add events until the limit is near."""
    import numpy as np

    popularity = 1 / np.arange(1, 1001) ** 0.99
    refused = 50 * np.cumsum(popularity / popularity.sum())
    return int(np.searchsorted(refused, decide.task.errors - 0.5))


def all_likely_conflicts():
    """A home for each event that is in conflict more often than not, as the formula of the lesson says."""
    import numpy as np

    popularity = 1 / np.arange(1, 1001) ** 0.99
    changes = 100 * decide.task.lasts * popularity / popularity.sum()
    return int(np.sum((1 - np.exp(-changes)) ** 2 > 0.5))


ANSWERS = {"decide": (as_many_as_may_be_refused, all_likely_conflicts)}

# Only a home for reads as well makes the store linearizable.
assert share.mean("stale_fraction")[-1] == 0 and share.mean("success_ratio")[0] == 1
assert changes_only.mean("stale_fraction") > 0.4 and changes_only.mean("success_ratio") < 0.8
assert changes_only.mean("conflict_keys") == 0
for read_from, consistent in (("home", True), ("site", False)):
    homes = QUIET | CUT_1_TO_3 | dict(home_fraction=1, read_from=read_from, keep="history")
    histories = [dl.run(STORE, **homes, seed=seed).history for seed in range(20)]
    assert all(dl.check_linearizable(history).valid for history in histories) == consistent, read_from

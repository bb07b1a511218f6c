"""check.linearizability: what a reading of the replies in their order gets wrong, and what it costs."""

import pytest

import distlab as dl


def test_the_order_of_replies_misleads():
    """The same reading as in the model, written again for a register."""
    found = dl.sweep(
        "check.linearizability", clients=[1, 2, 5], ops=12, keys=1, values=None, crash_fraction=0.05,
        reps=200, seed=1, keep="history", progress=False,
    )  # fmt: skip
    rows = found.tables["history"]
    for point, measured in enumerate(found.array["misread"]):
        for rep, wrong in enumerate(measured):
            here = rows[(rows["point"] == point) & (rows["rep"] == rep) & (rows["outcome"] == 0)]
            last, good = "nan", True
            for op in sorted(here, key=lambda op: op["answer"]):
                value = str(op["result"] if op["function"] == 0 else op["argument"])
                good, last = good and (op["function"] == 1 or value == last), value
            assert wrong == (not good)


def test_the_reading_by_eye_is_charged_like_the_check():
    """The check gives up at once here; the search behind `misread` may take two more states for each
    operation, and Ctrl-C has to reach it."""
    hard = {"ops": 20_000, "criterion": "sequential", "states_max": 1, "explain": False}
    assert dl.run("check.linearizability", **hard).states < 1000
    with pytest.raises(dl.BudgetError):
        dl.run("check.linearizability", **hard, budget={"steps": 20_000 + 10_000})

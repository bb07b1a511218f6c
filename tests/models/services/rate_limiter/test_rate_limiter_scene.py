"""The scene of the rate limiter against the run's table of decisions."""

import numpy as np
import pytest

from staging import Staged, example, variations

NAME, FIRST_NODE = "services.rate_limiter", 2
LIMITERS = ["token_bucket", "leaky_bucket", "gcra", "fixed_window", "sliding_window", "sliding_log"]


def test_each_decision_is_shown_at_its_node():
    compared = 0
    for staged in variations(NAME, 4):
        rows = staged.run(keep=["decisions"]).tables["decisions"]
        shown = {m.time: m for m in staged.messages if m.kind in ("admitted", "rejected")}
        for message in list(shown.values())[::7]:
            row = rows[np.argmin(abs(rows["time"] - message.time))]
            assert message.source == FIRST_NODE + row["node"], staged
            assert (message.kind == "rejected") == np.isnan(row["wait"]), staged
            compared += 1
    assert compared > 200


@pytest.mark.parametrize("limiter", LIMITERS)
def test_a_bar_is_empty_at_each_rejection_and_never_longer_than_its_bucket(limiter):
    staged = Staged(NAME, 1, example(NAME) | {"limiter": limiter, "duration": 8, "faults": None})
    rejections = [message for message in staged.messages if message.kind == "rejected"]
    assert len(rejections) > 3
    for message in rejections:
        bars = [staged.state(FIRST_NODE + node, "left", message.time) for node in range(4)]
        assert bars[message.source - FIRST_NODE] == 0 and sum(bars) == message.spare
    size = 10 if "bucket" not in limiter and limiter != "gcra" else 30
    assert max(row.value for row in staged.states if row.name == "left") == size

"""The scene of a pipeline against the run's table of items, and against the rule of credits."""

import numpy as np
import pytest

from staging import Staged, example, variations

NAME = "queueing.flow_control_pipeline"
MODES = ["block", "push", "drop_newest", "drop_oldest", "pull", "credits", "request_n"]


@pytest.mark.parametrize("mode", MODES)
def test_every_item_that_has_not_left_is_in_a_place_or_on_its_way(mode):
    compared = 0
    fixed = {"mode": mode, "jobs": 56, "buffer": 2, "memory_limit": None}
    for staged in variations(NAME, 3, seed=1 + MODES.index(mode), fixed=fixed):
        items = staged.run(keep=["events"]).tables["events"]
        rows = [*staged.items, *(message for message in staged.messages if message.kind == "item")]
        for time in np.random.default_rng(1).uniform(0, staged.end, 30):
            inside = np.sum((items["arrival"] <= time) & (time < items["end"]))
            assert sum(row.time <= time < row.end for row in rows) == inside, staged
            compared += inside
            holds = any(item.kind == "held" for item in staged.held("servers", 1, time).values())
            assert bool(staged.state(1, "holding", time)) == holds, staged
        assert sum(event.kind == "loses" for event in staged.events) == items["lost"].sum(), staged
    assert compared > 30


def test_credit_is_conserved_and_a_blocked_sender_has_none():
    staged = Staged(NAME, 1, example(NAME))
    for time in np.random.default_rng(1).uniform(0, staged.end, 40):
        for stage in (1, 2):
            ends = {stage - 1, stage}
            flying = [m for m in staged.messages if m.time <= time < m.end and {m.source, m.target} == ends]
            left = staged.state(stage - 1, "credit", time)
            assert left + len(flying) + len(staged.held("buffer", stage, time)) == 4
    for name, sender in (("blocked", 1), ("source", 0)):
        assert [staged.state(sender, "credit", moment.time) for moment in staged.moments(name)] == [0]


@pytest.mark.parametrize("when_blocked", ["wait", "pause"])
def test_new_items_are_said_to_wait_at_the_source_only_if_it_goes_on_producing(when_blocked):
    staged = Staged(NAME, 1, example(NAME) | {"when_blocked": when_blocked})
    (moment,) = staged.moments("source")
    assert ("new items wait" in moment.caption) == (len(staged.held("buffer", 0, moment.time + 1)) > 1)


@pytest.mark.parametrize(("mode", "where"), [("push", "Stage 1"), ("block", "Source"), ("drop_newest", None)])
def test_a_backlog_is_said_to_grow_without_end_only_where_nothing_limits_it(mode, where):
    staged = Staged(NAME, 1, {"stages": 1, "mode": mode, "arrival_rate": 200, "jobs": 800}, (0, 3.5))
    said = [moment.caption for moment in staged.moments("grows") if "without end" in moment.caption]
    assert [where in caption for caption in said] == ([True] if where else [])

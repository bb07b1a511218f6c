"""The scene of gossip against the run's tables of informed nodes and of events, and against its metrics."""

import pytest

from staging import Staged, variations

DEAD_TO_ALL = 7  # among the kinds of events
NAME = "links.gossip_membership"


@pytest.mark.parametrize("mode", ["push", "pull", "push_pull", "lpbcast"])
def test_the_rumour_colours_as_many_nodes_as_know_it(mode):
    staged = Staged(NAME, 1, {"simulate": "rumour", "nodes": 70, "mode": mode, "loss": 0.1})
    run = staged.run(keep=["informed"])
    for row in run.tables["informed"][::2]:
        coloured = [a for a in staged.drawn(float(row["time"]) + 1e-6)["actors"] if a["look"] == "solid"]
        assert len(coloured) == round(70 * row["informed"])
    assert sum(message.kind == "rumour" for message in staged.messages) == round(70 * run.copies) > 69


def test_the_views_agree_with_the_counts_and_with_the_events():
    agreed = 0
    fixed = {"simulate": "membership", "nodes": 8, "joins": 1, "duration": 14, "warmup": 0, "crashes": 1}
    for staged in variations(NAME, 5, fixed=fixed | {"faults": "kind=crash, node=2, at=0.5s, lasts=7s"}):
        events = staged.run(keep=["events"]).tables["events"]
        for event in events[events["time"] <= staged.end]:
            time, member = float(event["time"]) + 1e-10, int(event["member"])
            running = [k for k in range(9) if k != member and staged.state(k, "status", time) == "up"]
            opinions = [staged.held("view", k, time)[member].opinion for k in running]
            assert opinions.count("suspect") == staged.state(member, "suspected_by", time), staged
            assert opinions.count("dead") == staged.state(member, "dead_to", time), staged
            if event["kind"] == DEAD_TO_ALL:
                assert set(opinions) <= {"dead", "unknown"}, staged
                agreed += 1
    assert agreed >= 3

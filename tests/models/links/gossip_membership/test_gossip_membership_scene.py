"""The scene of gossip against the run's tables of informed nodes and of events, and against its metrics."""

import pytest

from staging import Staged, example, variations, with_rows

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
            row = staged.held("members", -1, time).get(member)
            counts = (row.suspect, row.dead) if row else (0, 0)
            assert (opinions.count("suspect"), opinions.count("dead")) == counts, staged
            if event["kind"] == DEAD_TO_ALL:
                assert set(opinions) <= {"dead", "unknown"}, staged
                agreed += 1
    assert agreed >= 3


def test_a_large_cluster_counts_the_nodes_in_the_picture_also_for_a_member_outside_it():
    staged = Staged(NAME, 1, example(NAME) | {"nodes": 300, "faults": "kind=crash, node=290, at=0.5s"})
    for name, place, tone in (("spreads", "suspect", "amber"), ("dead spreads", "dead", "violet")):
        (moment,) = staged.moments(name)
        coloured = sum(actor["tone"] == tone for actor in staged.drawn(moment.time)["actors"])
        assert f"Of 256 running nodes in the picture, {coloured} now" in moment.caption
        assert len(staged.held(place, -1, moment.time)) == coloured > 100


def test_a_message_under_way_to_a_node_that_crashes_is_discarded():
    first = next(m for m in Staged(NAME, 1, example(NAME)).messages if m.time > 1 and m.fate == "arrived")
    crash = f"kind=crash, node={first.target}, at={(first.time + first.end) / 2}, by_hand=true"
    staged = Staged(NAME, 1, with_rows(example(NAME), crash))
    fates = {m.fate for m in staged.messages if (m.time, m.target) == (first.time, first.target)}
    assert fates == {"discarded"}

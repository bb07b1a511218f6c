"""The scene of the coordination service against the run's metrics and the rule of the lock."""

from collections import Counter

import pytest

from distlab._stage import design
from staging import Staged, example, variations

MODEL = "consensus.coordination_service"


def test_a_client_holds_the_lock_only_after_all_lower_nodes_have_left_the_tree():
    compared = 0
    for staged in variations(MODEL, 5, fixed={"recipe": "lock", "bug": "none", "clients": 4}):
        run, events = staged.run(), Counter(row.kind for row in staged.events)
        assert (events["holds it"], events["expires"]) == (run.acquired, run.expired_sessions), staged
        for row in (row for row in staged.events if row.kind == "holds it"):
            tree = staged.held("tree", -1, row.time).values()
            assert all(int(node.path.removeprefix("/lock-")) >= row.node for node in tree), staged
            queue = sorted(tree, key=lambda node: node.key)
            assert [node.behind for node in queue] == [-1, *(node.client for node in queue)][:-1], staged
            compared += 1
    assert compared > 10


def test_two_holders_are_drawn_for_as_long_as_measured():
    staged = Staged(MODEL, design.load(MODEL)["example"]["seed"], example(MODEL))
    holds = [row for row in staged.items if row.kind == "hold"]
    both = sum(max(0, min(a.end, b.end) - b.time) for a in holds for b in holds if a.time < b.time)
    assert both == pytest.approx(staged.run().two_holders) and both > 0
    assert staged.moments("expires")[0].time < staged.moments("two")[0].time


@pytest.mark.parametrize("system", ["zookeeper", "etcd"])
def test_watchers_learn_only_revisions_that_the_tree_has_shown(system):
    params = {"recipe": "config", "system": system, "clients": 3, "warmup": 3, "duration": 4}
    staged = Staged(MODEL, 1, params)
    shown = {row.modified: row.time for row in staged.items if row.place == "tree"}
    learned = [row for row in staged.events if row.kind == "apply learns a value" and row.revision]
    assert len(learned) > 10 and all(shown[row.revision] < row.time for row in learned)


@pytest.mark.parametrize("drift", [0, 20_000])
def test_a_session_ends_at_the_first_check_after_its_countdown(drift):
    staged = Staged(MODEL, design.load(MODEL)["example"]["seed"], example(MODEL) | {"drift": drift})
    (end,) = [row for row in staged.events if row.kind == "expires"]
    due = staged.state(end.actor, "session_due", end.time)
    assert 0 < end.time - due < staged.params["tick_time"] + 0.1
    (client,) = [actor for actor in staged.drawn(due - 0.5)["actors"] if actor["number"] == end.actor]
    assert client["timer"] == pytest.approx(0.5 / staged.params["session_timeout"], rel=0.03)


def test_servers_that_synchronize_serve_nobody_and_end_no_session():
    """They take longer than a session lasts."""
    servers = {"failover": "zab", "sync_time": 6, "faults": "kind=crash, target=leader, at=10, lasts=20"}
    clients = {"clients": 3, "rounds": None, "hold": 0.5, "session_timeout": 4, "warmup": 8, "duration": 21}
    staged = Staged(MODEL, 1, servers | clients)
    turns = [row.time for row in staged.events if row.kind == "holds it" and row.time > 10.1]
    assert 16.2 < min(turns) < 19 and staged.run().expired_sessions == 0
    assert [int(moment.time) for moment in staged.moments("synchronizes")] == [0, 10]

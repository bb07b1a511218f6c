"""The scene of the lock against the run's metrics."""

from collections import Counter

import pytest

from distlab._stage import design
from staging import Staged, example, variations

MODEL = "consensus.lease_lock"


def test_holds_overlaps_and_writes_are_those_that_were_counted():
    holds = 0
    for staged in variations(MODEL, 8, fixed={"duration": 40}):
        run, events = staged.run(), Counter(row.kind for row in staged.events)
        begun = sum(row.name == "holds" and row.value == 1 for row in staged.states)
        lost = events["apply write that loses an update"]
        assert (begun, events["overlaps"]) == (run.holds, run.overlaps), staged
        assert events["apply write"] + lost == pytest.approx(run.throughput * 40), staged
        for row in (row for row in staged.events if row.kind == "overlaps"):
            assert staged.held("holds", row.peer, row.time), staged
        holds += begun
    assert holds > 30


@pytest.mark.parametrize("fencing", ["off", "client", "resource"])
def test_only_the_resource_stops_the_late_write(fencing):
    staged = Staged(MODEL, design.load(MODEL)["example"]["seed"], example(MODEL) | {"fencing": fencing})
    run = staged.run()
    assert staged.moments("late") and run.overruns > 0
    assert bool(staged.moments("bounces")) == (run.rejected > 0) == (fencing == "resource")
    assert bool(staged.moments("lost")) == (run.corrupted > 0) == (fencing != "resource")


def test_one_store_of_redlock_is_not_said_to_give_the_lock():
    staged = Staged(MODEL, 1, example(MODEL) | {"algorithm": "redlock"})
    assert "majority" in staged.moments("granted")[0].caption


def test_a_pause_of_no_length_is_not_told():
    staged = Staged(MODEL, 1, example(MODEL) | {"pause": 0})
    assert staged.moments("written") and not staged.moments("pause")


@pytest.mark.parametrize("recovery", ["durable", "empty", "delayed", "deadline"])
def test_a_store_that_is_said_to_forget_repeats_a_token(recovery):
    crash = {"recovery": recovery, "faults": "kind=crash, node=0, at=1, lasts=0.3"}
    staged = Staged(MODEL, design.load(MODEL)["example"]["seed"], example(MODEL) | crash)
    tokens = [row.token for row in staged.messages if row.kind == "granted"]
    assert bool(staged.moments("forgets")) == (tokens.count(1) > 1) == (recovery in ("empty", "delayed"))
    assert bool(staged.moments("remembers")) == (recovery == "deadline")


@pytest.mark.parametrize(
    ("recovery", "renew", "down", "end"),
    [("durable", None, 1, 7.5), ("deadline", None, 1, 4), ("deadline", 1, 1, 6), ("deadline", None, 3, 5.5)],
)
def test_when_the_lease_of_a_dead_holder_ends_after_a_restart_of_the_store(recovery, renew, down, end):
    crashes = f"kind=crash, node=0, at=2.5, lasts={down}; kind=crash, node=1, at=2.5, lasts=20"
    lock = {"clients": 1, "think_time": 0, "hold": 3, "lease": 4, "duration": 9, "faults": crashes}
    staged = Staged(MODEL, 1, lock | {"recovery": recovery, "renew": renew})
    ends = [row.time for row in staged.events if row.kind == "apply end of the lease"]
    assert ends == pytest.approx([end], abs=0.02)
    if recovery == "deadline":
        (restart,) = staged.moments("remembers")
        assert ("has run out" in restart.caption) == (end == 2.5 + down)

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

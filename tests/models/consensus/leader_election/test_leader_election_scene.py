"""The scene of an election against the run's metrics."""

from itertools import pairwise

import pytest

from staging import Staged, example, variations

MODEL = "consensus.leader_election"


def drawn_overlap(staged):
    """The time for which two or more rows say "I lead"."""
    rows = [row for row in staged.items if row.kind == "itself"]
    end = staged.params["duration"]
    times = sorted({min(time, end) for row in rows for time in (row.time, row.end)})
    return sum(b - a for a, b in pairwise(times) if sum(row.time <= a < row.end for row in rows) > 1)


def test_the_drawn_leaders_overlap_as_long_as_measured():
    overlapped = 0
    for algorithm in ("bully", "ring", "hirschberg_sinclair", "lease", "lock", "static_priority"):
        for staged in variations(MODEL, 2, fixed={"algorithm": algorithm, "nodes": 5, "duration": 3.2}):
            overlap = staged.run().overlap
            assert drawn_overlap(staged) == pytest.approx(overlap, abs=1e-8), staged
            overlapped += overlap > 0
    assert overlapped >= 3


@pytest.mark.parametrize("algorithm", ["lease", "lock"])
def test_the_holder_of_a_lease_steps_down_and_that_of_a_lock_does_not(algorithm):
    staged = Staged(MODEL, 2, example(MODEL) | {"algorithm": algorithm})
    assert bool(staged.moments("stops")) == (algorithm == "lease")
    assert bool(staged.moments("two")) == (staged.run().overlap > 0) == (algorithm == "lock")
    assert [(f.kind, f.node, f.time, f.end) for f in staged.faults] == [("isolate", 3, 0.8, 2.5)]

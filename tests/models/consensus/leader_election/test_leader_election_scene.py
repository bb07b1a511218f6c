"""The scene of an election against the run's metrics."""

from itertools import pairwise

import pytest

import distlab as dl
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
    for algorithm in (
        "bully",
        "ring",
        "hirschberg_sinclair",
        "lease",
        "lock",
        "static_priority",
        "polled_lease",
    ):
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


CALM = {"nodes": 5, "id_order": "ascending", "failure": "none", "duration": 40}


@pytest.mark.filterwarnings("error")
@pytest.mark.parametrize("algorithm", ["bully", "ring", "hirschberg_sinclair", "static_priority"])
@pytest.mark.parametrize(("kind", "failure"), [("crash", "crash"), ("isolate", "cut_off")])
@pytest.mark.parametrize("by_hand", ["true", "false"])
def test_a_fault_is_detected_like_the_failure_of_the_model(algorithm, kind, failure, by_hand):
    given = CALM | {"algorithm": algorithm, "detection": 0.5}
    own = Staged(MODEL, 1, given | {"failure": failure, "failure_time": 5, "outage": 10}).run()
    run = dl.run(MODEL, **given, faults=f"kind={kind}, node=4, at=5, lasts=10, by_hand={by_hand}")
    assert 0.5 <= run.unavailability < 1 and run.agreed == 1
    assert (run.unavailability, run.churn) == pytest.approx((own.unavailability, own.churn))
    assert run.overlap == pytest.approx(own.overlap, abs=0.1)


def test_the_crash_of_a_follower_starts_no_election_but_a_ring_skips_it():
    follower = "kind=crash, node=1, at=2, by_hand=true"
    assert dl.run(MODEL, **CALM, algorithm="ring", faults=follower).messages == 0
    run = dl.run(
        MODEL, **CALM, algorithm="ring", faults=f"{follower}; kind=crash, node=4, at=5, by_hand=true"
    )
    assert run.churn == 1 and run.agreed == 1


@pytest.mark.parametrize("by_hand", [True, False])
def test_a_holder_that_is_isolated_loses_the_store(by_hand):
    row = f"kind=isolate, node=4, at=5, lasts=20, by_hand={str(by_hand).lower()}"
    staged = Staged(MODEL, 1, CALM | {"algorithm": "lease", "faults": row})
    assert staged.moments("stops") and staged.run().churn == 1
    assert any(link.kind == "severed" for link in staged.links)


@pytest.mark.parametrize("failure", ["crash", "cut_off"])
def test_a_repair_ends_the_failure_of_the_model(failure):
    given = CALM | {"algorithm": "bully", "failure": failure, "failure_time": 5}
    repaired = dl.run(MODEL, **given, outage=20, faults="kind=repair, node=4, at=8, by_hand=true")
    short = Staged(MODEL, 1, given | {"outage": 3}).run()
    assert repaired.messages == short.messages and repaired.churn == short.churn > 0
    assert (repaired.unavailability, repaired.overlap) == pytest.approx((short.unavailability, short.overlap))

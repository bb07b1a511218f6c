"""The scene of atomic commit against the run's metrics."""

import pytest

from distlab._stage import design
from staging import Staged, example, variations

MODEL = "transactions.atomic_commit"


def test_the_locks_last_as_long_as_the_doubt_that_was_measured():
    compared = 0
    for staged in variations(MODEL, 8, fixed={"transaction_count": 6}):
        run, locks = staged.run(), [row for row in staged.items if row.kind == "lock"]
        if staged.whole and locks and run.unresolved == 0:
            times = [row.end - row.time for row in locks]
            assert max(times) == pytest.approx(run.doubt_time_max, rel=1e-6), staged
            doubts = {(e.actor, e.transaction) for e in staged.events if e.kind == "apply in doubt"}
            assert sum(times) / len(doubts) == pytest.approx(run.doubt_time_mean, rel=1e-6), staged
            compared += 1
        for row in locks:
            held = staged.held("locks", row.owner, row.time)
            assert staged.state(row.owner, "locks", row.time) == len(held), staged
    assert compared >= 4


@pytest.mark.parametrize("protocol", ["two_phase", "three_phase"])
@pytest.mark.parametrize("fault", ["the coordinator crashes", "DB3 is cut off"])
def test_two_phases_block_and_three_phases_disagree_across_a_cut(protocol, fault):
    given = design.load(MODEL)["example"]
    params = example(MODEL) | given["controls"][0]["options"][fault] | {"protocol": protocol}
    staged = Staged(MODEL, given["seed"], params)
    run = staged.run()
    outcomes = {staged.held("log", node, staged.end)[1].phase for node in (1, 2, 3)}
    assert bool(staged.moments("blocked")) == bool(run.blocked_transactions) == (protocol == "two_phase")
    assert (len(outcomes) > 1) == bool(run.inconsistent) == bool(staged.moments("split"))
    assert bool(run.inconsistent) == (protocol == "three_phase" and "cut" in fault)


def test_a_partition_at_a_step_is_drawn_where_the_metrics_have_it():
    params = {"transaction_count": 3, "step_partition": 0.3, "fault_limit": 1, "partition": 2}
    staged = Staged(MODEL, 1, params)
    (fault,) = staged.faults
    assert fault.end - fault.time == pytest.approx(2)
    assert sum(1 << row.target for row in staged.cuts if row.source == 0) == staged.run().cut_off


def test_the_end_tells_of_a_doubt_that_never_ends():
    staged = Staged(MODEL, design.load(MODEL)["example"]["seed"], example(MODEL) | {"termination": "none"})
    assert staged.run().unresolved == 1 and "1 transaction was" in staged.moments("unresolved")[0].caption

"""The scene of partial quorums against the run's table of trials."""

import pytest

from staging import Staged, variations

NAME = "quorum.probabilistic_staleness"
BUG = "replicas_drawn_with_replacement"


@pytest.mark.parametrize(
    "fixed",
    [
        {},
        {"read_from_all": True, "read_delay": "1ms", "response_delay": "1ms"},
        {"bug": BUG, "region_delay": 0.002},
    ],
)
def test_each_shown_trial_has_the_latencies_and_the_outcome_of_its_row(fixed):
    stale = 0
    for staged in variations(NAME, 4, fixed=fixed | {"trials": 40, "n": 5, "r": 2, "w": 1}):
        rows = staged.run(keep=["events"]).tables["events"][:32]
        assert [e.kind == "fresh" for e in staged.events if hasattr(e, "written")] == rows[
            "consistent"
        ].tolist()
        for kind, column in (("writing", "write_latency"), ("reading", "read_latency")):
            took = [item.end - item.time for item in staged.items if item.kind == kind]
            assert took == pytest.approx(rows[column].tolist(), abs=1e-9), staged
        stale += (~rows["consistent"]).sum()
    assert stale > 5


@pytest.mark.parametrize(("size", "misses"), [(1, True), (2, False)])
def test_a_read_is_called_stale_only_if_quorums_need_not_overlap(size, misses):
    assert bool(Staged(NAME, 1, {"r": size, "w": size, "trials": 32}).moments("stale")) == misses

"""The scene of a batch job against its tables of attempts and stages."""

import pytest

from staging import Staged, example, variations


def test_the_bars_are_the_attempts_of_the_gantt_table():
    compared = 0
    for staged in variations("batch.dag", 8, fixed={"dispatch_time": 0}):
        rows = [r for r in staged.table("gantt") if r.end > r.start]
        wanted = sorted((r.worker, r.start, r.end, r.item, int(r.outcome != "committed")) for r in rows)
        bars = [r for r in staged.items if r.place == "attempts" and r.end > r.time]
        found = sorted((r.owner, r.time, r.end, r.item, int(r.fate == "lost")) for r in bars)
        if staged.whole:
            assert sum(found, ()) == pytest.approx(sum(wanted, ())), staged
            compared += len(found)
    assert compared > 100


def test_a_winning_copy_kills_its_rival_and_opens_the_barrier():
    staged = Staged("batch.dag", 1, example("batch.dag"))
    wins = staged.moments("wins")[0]
    ended = [r for r in staged.table("gantt") if abs(r.end - wins.time) < 1e-9]
    assert sorted((r.reason, r.outcome) for r in ended) == [("copy", "committed"), ("first", "killed")]
    assert f"copy of task {ended[0].item} " in wins.caption and "barrier opens" in wins.caption
    assert staged.table("stage_totals")[1].start == pytest.approx(wins.time)

"""The scene of the event store against its table of events and its metrics."""

import pytest

from distlab._stage import design as designs
from staging import Staged, example, variations

NAME = "messaging.event_store"
FIXED = {"commands": 20, "aggregates": 3, "skip_probability": 0, "bug": "none", "command_rate": 0.5}


def test_streams_balances_and_projections_are_folds_of_the_stored_events():
    compared = conflicts = misses = 0
    for staged in variations(NAME, 8, fixed=FIXED):
        run = staged.run(keep=["events"])
        rows = run.tables["events"]
        accounts = [actor.actor for actor in staged.actors if actor.kind == "account"]
        for row in rows:
            account, time = accounts[row["aggregate"]], row["time"] + 1e-9
            stream = staged.held("stream", account, time).values()
            fold = sum(event.amount if event.deposit else -event.amount for event in stream)
            assert fold == staged.state(account, "balance", time) == row["balance"], staged
        for view in (r for r in staged.items if r.place == "view"):
            (row,) = rows[(rows["aggregate"] == view.key) & (rows["version"] == view.version)]
            assert view.balance == row["balance"] and view.time >= row["time"] - 1e-9, staged
            compared += 1
        kinds = [event.kind for event in staged.events]
        reads = kinds.count("misses") + kinds.count("answers")
        assert kinds.count("conflict") == run.conflicts, staged
        assert kinds.count("misses") == pytest.approx(reads * run.read_your_writes), staged
        conflicts += run.conflicts
        misses += kinds.count("misses")
    assert compared > 100 and conflicts > 3 and misses > 3


def test_events_stand_under_their_versions_and_each_stream_shows_its_end():
    staged = Staged(NAME, 178, example(NAME) | {"initial_events": "uniform(100, 900)"})
    rows, svg = staged.table("events"), staged.scene.still(staged.end).svg
    assert sorted(r.key for r in staged.items if r.place == "stream") == sorted(r.version for r in rows)
    for row in rows:
        assert f">{row.amount:+d}<".replace("-", "−$").replace("+", "+$") in svg


def test_a_projection_that_skips_events_is_marked():
    for share in (0, 0.4):
        staged = Staged(NAME, 178, example(NAME) | {"skip_probability": share})
        balances = {(row.aggregate, row.version): row.balance for row in staged.table("events")}
        for view in (r for r in staged.items if r.place == "view"):
            assert view.differs == (view.balance != balances[view.key, view.version])
        assert bool(staged.moments("differs")) == (share > 0)


def test_a_fault_acts_until_the_end_of_the_example():
    time = designs.load(NAME)["example"]["window"][1] - 0.1
    staged = Staged(NAME, 178, example(NAME) | {"faults": f"kind=crash, node=0, at={time}, lasts=1"})
    assert [fault.time for fault in staged.faults] == [pytest.approx(time)]


def test_a_total_is_the_sum_of_the_log_up_to_its_position():
    staged = Staged(NAME, 178, example(NAME) | {"aggregates_per_read": 2, "projection_order": "global"})
    sums = staged.run(keep=["events"]).tables["events"]["amount"].cumsum()
    totals = [r for r in staged.items if r.place == "totals"]
    assert len(totals) > 5 and all(r.total == sums[int(r.position) - 1] for r in totals)

"""The scene of the event store against its table of events and its metrics."""

import pytest

from staging import variations

FIXED = {"commands": 20, "aggregates": 3, "skip_probability": 0, "bug": "none", "command_rate": 0.5}


def test_streams_balances_and_projections_are_folds_of_the_stored_events():
    compared = conflicts = misses = 0
    for staged in variations("messaging.event_store", 8, fixed=FIXED):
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

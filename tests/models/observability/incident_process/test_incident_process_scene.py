"""The scene of incidents against the run's log and its timeline."""

import numpy as np
import pytest

from staging import Staged, example, variations

NAME = "observability.incident_process"
PHASES = ["start", "detected", "acknowledged", "diagnosed"]
SERVICE, BACKLOG = 0, 1


def test_phases_and_action_items_agree_with_the_tables():
    compared = prevented = 0
    for staged in variations(NAME, 6, fixed={"duration": 2e5}):
        run = staged.run(keep=["incident_log", "timeline"])
        log, timeline = run.tables["incident_log"], run.tables["timeline"]
        for phase, column in enumerate(PHASES):
            bars = sorted(
                (r.key, r.time, r.cause) for r in staged.items if r.kind == "incident" and r.phase == phase
            )
            rows = log[np.isfinite(log[column])]
            assert [time for _, time, _ in bars] == pytest.approx(rows[column].tolist()), staged
            assert [cause for *_, cause in bars] == rows["cause"].tolist(), staged
            compared += len(bars)
        for row in timeline:
            assert len(staged.held("actions", BACKLOG, row["time"] + 1e-6)) == row["actions_open"], staged
            assert len(staged.held("phases", SERVICE, row["time"] + 1e-6)) == row["open_incidents"], staged
            assert staged.state(-1, "outages", row["time"] + 1e-6) == row["open_incidents"], staged
        closed = [e for e in staged.events if e.kind == "closed"]
        assert len(closed) == run.actions_closed, staged
        for event in (e for e in staged.events if e.kind == "prevented" and e.fixed):
            assert any(c.cause == event.cause and c.time < event.time for c in closed), staged
            prevented += 1
    assert compared > 40 and prevented > 3


def test_an_incident_that_is_detected_at_once_has_a_beginning():
    staged = Staged(NAME, 1, example(NAME) | {"time_to_detect": 0})
    (begins,) = staged.moments("begins")
    assert begins.time == pytest.approx(staged.table("incident_log")[0].start)
    assert "Nobody knows" not in begins.caption


def test_each_cause_has_a_name_of_its_own():
    staged = Staged(NAME, 1, example(NAME) | {"root_causes": 15, "zipf": 0, "duration": 3e6})
    names = {row.name for row in staged.items if row.kind == "outage"}
    assert len(names) == len({row.cause for row in staged.table("incident_log")}) == 15

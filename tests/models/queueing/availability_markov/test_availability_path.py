"""The series and the events of the simulated path give its metrics."""

import numpy as np
import pytest

import distlab as dl

MODEL = "queueing.availability_markov"
DAY = 86400


@pytest.mark.parametrize("more", [{}, {"sites": 2, "common_cause": 0.2}])
def test_the_tables_give_the_downtime(more):
    run = dl.run(MODEL, mttf="20h", mttr="5h", duration=70 * DAY, keep=["series", "events"], **more)
    events, series = run.tables["events"], run.table("series")
    assert len(series["time"]) == 10 and series["availability"].mean() == pytest.approx(
        run.simulated_availability
    )
    spans = np.diff(events["time"], append=70 * DAY)
    assert 0 <= round(run.simulated_downtime - spans[~events["up"]].sum(), 3) <= events["time"][0] + 1e-3
    assert run.simulated_downtime > DAY


def test_the_events_give_the_working_units():
    run = dl.run(MODEL, mttf="20h", mttr="5h", duration=70 * DAY, keep=["series", "events"])
    events = run.tables["events"]
    assert (np.diff(events["failed_units"]) == np.where(events["kind"][1:] == 0, 1, -1)).all()
    edges = np.clip([*events["time"], 70 * DAY], 7 * DAY, None)
    mean = 3 - np.average(events["failed_units"], weights=np.diff(edges))
    assert run.table("series")["nodes_up"][1:].mean() == pytest.approx(mean)

"""The scene of a path of failures against the run's downtime and its table of events."""

import pytest

from staging import variations

NAME = "queueing.availability_markov"
SERVICE = 0
FIXED = {"duration": 5e6, "mttf": 1e6, "mttr": 3e5}


@pytest.mark.parametrize("system", [{}, {"sites": 2, "blocks": "units=2, required=2; units=4, required=2"}])
def test_the_outages_add_up_to_the_downtime_and_follow_from_the_units(system):
    outages = 0
    for staged in variations(NAME, 4, fixed=FIXED | system):
        run = staged.run(keep=["events"])
        spans = [row for row in staged.items if row.owner == SERVICE]
        down = sum(min(row.end, staged.end) - row.time for row in spans)
        assert down == pytest.approx(run.simulated_downtime, abs=1e-3), staged
        for event in run.tables["events"][:20]:
            time, sites = event["time"] + 1e-3, {}
            for block in staged.actors[1:]:
                working = sum(u.kind == "working" for u in staged.held("units", block.actor, time).values())
                sites[block.site] = sites.get(block.site, True) and working >= block.required
            assert any(sites.values()) == event["up"], staged
        for moment in staged.moments("outage"):
            assert moment.time in [row.time for row in spans], staged
            outages += 1
    assert outages >= 3

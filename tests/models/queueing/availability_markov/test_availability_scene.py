"""The scene of a path of failures against the run's downtime and its table of events."""

import pytest

from staging import Staged, example, variations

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


def test_a_large_block_has_all_its_units():
    staged = Staged(NAME, 1, example(NAME) | {"units": 100, "required": 90, "mttr": "1h"})
    units = [item for item in staged.drawn(1e6)["items"] if item["place"] == "units"]
    assert len(units) == 100
    assert sum(unit["tone"] == "green" for unit in units) == staged.state(1, "working", 1e6)


def test_the_first_caption_tells_of_an_outage_that_has_begun_and_of_the_time_to_find_a_cause():
    up, down = (Staged(NAME, 632, example(NAME) | given) for given in ({}, {"detect": "300d"}))
    for staged, serves in ((up, 1), (down, 0)):
        caption = staged.scene.moments[0].caption
        assert staged.state(SERVICE, "serves", 0) == serves
        assert ("during an outage" in caption) == ("once the cause is found" in caption) == (not serves)

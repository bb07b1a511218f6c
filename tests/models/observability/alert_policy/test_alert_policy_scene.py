"""The scene of alerts against the run's timeline and its logs."""

import numpy as np
import pytest

from staging import Staged, example, variations

NAME, FIRST_ALERT = "observability.alert_policy", 10000


@pytest.mark.parametrize("policy", ["threshold", "burn_rate", "classifier"])
def test_lanes_and_pages_agree_with_the_tables(policy):
    compared = 0
    fixed = {"policy": policy, "duration": "6h", "interval": 60, "services": 2, "alert_scope": "service"}
    for staged in variations(NAME, 2, fixed=fixed):
        tables = staged.run(keep=["timeline", "page_log", "incident_log"]).tables
        for row in tables["timeline"][::7]:
            alert = staged.held("alerts", FIRST_ALERT + row["service"], row["time"])
            assert [a.kind for a in alert.values()].count("firing") == row["firing"], staged
            assert (0 in staged.held("truth", row["service"], row["time"] - 1e-6)) == row["incident"], staged
            compared += row["firing"]
        pages = [(e.time, e.justified) for e in staged.events if e.kind == "page"]
        assert pages == [(pytest.approx(r["time"]), r["justified"]) for r in tables["page_log"]], staged
        delays = tables["incident_log"]["page_time"]
        told = sorted(e.delay for e in staged.events if e.kind in ("reported", "masked"))
        assert told == pytest.approx(sorted(delays[np.isfinite(delays)])), staged
    assert compared > 3


def test_a_false_page_before_an_incident_is_not_told_as_its_report():
    staged = Staged(NAME, 1, example(NAME) | {"keep_firing": 4000, "blip_rate": 1e-3})
    run = staged.run()
    assert (run.pages, run.page_precision, run.incident_count) == (1, 0, 1)
    assert staged.moments("masked") and not staged.moments("reported")
    assert staged.scene.moments[-1].caption == "The whole run had one page, and it was false."

"""Default pictures that a reader without the manual could take for something else."""

import numpy as np
import pytest
from matplotlib.figure import Figure
from matplotlib.lines import Line2D

import distlab as dl
from distlab._base import labels
from distlab._plots import bands
from distlab._plots.captions import value_name


def title(picture):
    return " ".join(picture.figure.get_suptitle().split())


def footnote(picture):
    return " ".join(picture.figure.get_supxlabel().split())


def test_a_standstill_leads_the_title():
    """A deadlock lasts until the product's timeout: 3 s in one, and no time at all in the other."""
    assert title(dl.run(dl.preset("oracle_read_committed")).plot()).startswith("Nothing completes for 2.8 s")
    flowing = dl.run(dl.preset("mysql_read_committed")).plot()
    assert "completes" not in title(flowing)
    assert "grey" not in footnote(flowing), "the series ends before the clients run out of work"


def test_a_few_events_are_told_and_not_drawn_as_a_curve():
    sweep = dl.sweep("caching.tier", ttl=[1, 10, 100], coalesce=[False, True], reps=3)
    total, picture = sweep.array["stale_keys"].sum(), sweep.plot()
    assert 0 < total <= 10 and len(picture.figure.axes) == 1
    assert title(picture).endswith(f"Stale keys at the end: a total of {total:.0f} in 18 runs")


def test_a_bound_does_not_swell_the_band_of_its_line():
    at, agree = np.arange(3.0), np.array([False, False, True])
    wide = bands.Intervals(at, np.full(3, 1000.0), np.full(3, 900.0), np.full(3, 1100.0), "C0", True)
    value = np.array([50.0, 10.0, 0.0])
    narrow = bands.Intervals(at, value, 0.9 * value, np.array([55.0, 11.0, 220.0]), "C1", True, agree)
    assert bands.fitted([wide, narrow])[1].hollow.tolist() == agree.tolist()


def test_a_label_is_tied_to_its_point_if_matplotlib_saves_the_figure(monkeypatch, tmp_path):
    drawn, draw = [], Line2D.draw
    monkeypatch.setattr(Line2D, "draw", lambda line, renderer: (drawn.append(line), draw(line, renderer)))
    figure = Figure()
    ax = figure.add_subplot(xlim=(0, 1), ylim=(0, 1))
    for k in range(12):
        labels.note(ax, 0.5, 0.5, f"a crowded note {k}")
    figure.savefig(tmp_path / "notes.png")
    assert {tuple(line.get_xydata()[0]) for line in drawn if line.get_gid() == "tie"} == {(0.5, 0.5)}


@pytest.mark.former_defaults
def test_a_comparison_names_its_scenario_and_a_fault_that_missed():
    crash = {"faults": "kind=crash, node=leader, at=1s, lasts=2s", "duration": 5, "reps": 6}
    sweep = dl.sweep("consensus.raft", election_timeout=[0.02, 0.15, 1], **crash)
    picture = sweep.compare("election_timeout").plot()
    assert "faults: crash leader at 1 s" in footnote(picture) and picture.clashes() == []
    assert all("there is no leader at 1 s" in footnote(one) for one in (picture, sweep.plot()))


def test_a_course_says_that_its_failures_are_those_of_whole_runs():
    sweep = dl.sweep(dl.preset("gray_replica"), outlier_detection=["none", "consecutive"], reps=2)
    assert f"{100 * sweep['success_ratio'].min():.3g}" in (said := title(sweep.plot(x="time")))
    assert said.endswith("in the whole run")


def test_a_distribution_says_that_nothing_failed():
    assert "none of the operations fail" in footnote(dl.run("consensus.raft", duration=3).plot())


def test_the_bars_of_a_run_have_handy_units():
    run = dl.run(dl.preset("prometheus_storage"))
    picture = run.plot()
    assert title(picture) == f"Peak memory: {run['memory'] / 1e6:.0f} MB"
    assert picture.axes.get_xlabel() == "Size (MB)"


def test_a_caution_says_if_it_holds_only_at_some_points():
    with pytest.warns(dl.DistlabWarning, match="one zone"):
        zones = dl.sweep("quorum.system", nodes=5, zones=[1, 2, 3], zone_availability=0.999)
    assert "at some points, all nodes are in one zone" in footnote(zones.plot(y="downtime_per_year"))
    assert "some points" not in footnote(zones.sel(zones=[1]).plot(y="downtime_per_year"))


def test_a_fault_of_all_nodes_has_no_count_where_lines_differ_in_theirs():
    outage = "kind=crash, target=each, at=3, lasts=2"
    runs = dl.sweep("messaging.queue", consumers=[3, 6], faults=outage, duration=10, keep="load", reps=2)
    said = [text.get_text() for text in runs.plot(x="time", y="backlog").figure.axes[0].texts]
    assert "crash" in said and not any("nodes)" in text for text in said)


def test_hours_are_not_a_fraction_of_a_day():
    field = dl.observability.alert_policy.field("duration")
    assert [value_name(hours * 3600.0, field) for hours in (11, 48)] == ["11 h", "2 d"]

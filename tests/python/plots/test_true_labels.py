"""Footnotes, names of lines and colour bars say what was simulated and drawn."""

import numpy as np
import pytest

import distlab as dl
from distlab._plots import captions
from distlab._plots.content import Content
from distlab._plots.request import Request


@pytest.mark.parametrize(
    ("given", "said"),
    [
        ("constant(1)", "constant"),
        (1, "constant"),
        ("exponential(5)", "exponential"),
        ("uniform(0, 2)", "shape of uniform(low=0, high=2)"),
    ],
)
def test_a_distribution_that_is_rescaled_has_no_size_in_the_footnote(given, said):
    sweep = dl.sweep("queueing.station", arrival_rate=[10, 20], interarrival=given, jobs=200, reps=2)
    assert f"time between arrivals: {said}" in captions.shared_settings([(sweep, ["arrival_rate"])])


@pytest.mark.parametrize(
    ("model", "name", "in_footnote", "at_tick"),
    [
        ("consensus.raft", "election_spread", "equal to election timeout", "equal to election timeout"),
        ("services.autoscaler", "replicas", "automatic", "automatic"),
        ("consensus.raft", "chunk_bytes", "off", "off"),
        ("queueing.station", "capacity", "no limit", "off"),
        ("queueing.station", "deadline", "off", "off"),
    ],
)
def test_none_is_named_by_what_it_stands_for(model, name, in_footnote, at_tick):
    field = dl.Model(model).fields[name]
    for value in (None, "off"):
        assert captions.setting(name, value, field).endswith(f": {in_footnote}")
        assert captions.value_name(value, field) == at_tick


def test_names_stand_at_the_right_ends_of_lines_that_run_leftwards():
    sweep = dl.sweep("queueing.station", servers=[1, 2, 4], arrival_rate=[30, 60], jobs=500, reps=2, seed=1)
    ax = sweep.plot(x="utilisation", y="latency_mean", hue="arrival_rate").axes
    lines = [line.get_xydata() for line in ax.lines if line.get_gid() == "series"]
    assert all(line[0, 0] > line[-1, 0] for line in lines)
    heights = [text._distlab_at for text in ax.texts if text.get_gid() == "end"]
    assert heights[:2] == pytest.approx([line[0, 1] for line in lines])
    assert min(heights) > max(line[-1, 1] for line in lines)


def test_a_point_without_x_does_not_place_a_name():
    ax = dl.plot({"a": ([1, 2, np.nan], [1, 2, 9]), "b": ([1, 2], [3, 4])}).axes
    assert [text._distlab_at for text in ax.texts if text.get_gid() == "end"] == pytest.approx([2, 4])


@pytest.mark.parametrize(
    ("model", "kept", "column", "is_share"),
    [
        ("replication.multi_region", "timeline", "success_ratio", True),
        ("queueing.flow_control_pipeline", "occupancy", "busy", False),
    ],
)
def test_the_colour_bar_of_a_share_over_time_is_in_per_cent(model, kept, column, is_share):
    run = dl.run(model, keep=kept)
    picture = dl.plots.heat(run, column, most=1)
    picture.png()
    bar = picture.figure.axes[-1]
    assert bar.get_ylim() == (0, 1)
    assert (bar.get_yticklabels()[-1].get_text() == "100\u202f%") == is_share


def test_a_title_names_columns_that_have_no_quantity_in_common():
    sweep = dl.sweep("sharding.hash_placement", keys=500, algorithm=["modulo", "ring"], reps=2)
    title = Content(sweep, Request(y=["moved", "load_max_after"])).title()
    assert title == "Keys moved when nodes change and busiest node afterwards, by algorithm"

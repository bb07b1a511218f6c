"""Live figures in notebooks: widgets that simulate, and pictures where nobody sits."""

import json
import re
from html import unescape

import numpy as np
import pytest

import distlab as dl
from distlab._live.spec import Figure, settings
from distlab._studies.explore.live import Live

SMALL = {"jobs": 1000, "reps": 3, "y": "latency_mean"}


def cut(seconds):
    return {"faults": dl.faults(dl.fault("isolate", node="leader", at="1s", lasts=f"{seconds}s"))}


def test_a_slider_simulates():
    given = {"arrival_rate": (20, 80), "points": 3, "servers": [1, 2], "start": {"servers": 2}}
    figure = dl.explore("queueing.station", only_named=True, **given, **SMALL)
    assert figure.value == {"jobs": 1000, "servers": 2} and [*figure.controls] == ["servers"]
    want = dl.sweep("queueing.station", arrival_rate=[20, 50, 80], jobs=1000, reps=3).mean("latency_mean")
    for found in (figure.set(servers=1).result, figure.sweep, eval(figure.code())):
        np.testing.assert_array_equal(found.mean("latency_mean"), want)
    figure.close()


def test_a_reader_can_copy_the_call_of_a_figure():
    load = dl.axis("load", [0.2, 0.8], lambda share: {"arrival_rate": 100 * share})
    given = {"service": {"steady": "10ms", "noisy": "exponential(10ms)"}, "servers": [1, 2]}
    looks = {"start": {"service": "noisy"}, "wording": {"load": ("Load (%)", 100)}}
    figure = Live("queueing.station", load, **given, **looks, **SMALL)
    assert eval(figure.spec["call"]).spec == figure.spec


def test_the_vertical_axis_has_one_label_in_the_picture_and_on_the_page():
    figure = Live("queueing.station", arrival_rate=[20, 80], y_label="Time to a reply", **SMALL)
    assert figure.picture().axes.get_ylabel() == figure.spec["y"]["label"] == "Time to a reply (ms)"


def test_an_axis_may_set_a_table():
    """What the page sends to the core is what Python simulates."""
    lengths = dl.axis("cut", [0.1, 1], cut, unit="s", doc="Length of the cut.")
    how = {"duration": 3, "heal_time": 0, "nodes": 3}
    figure = Live("consensus.raft", lengths, y="leaders", check_quorum=[False, True], **how, reps=2)
    spec = json.loads(unescape(re.search(r'data-spec="([^"]+)"', figure.page())[1]))
    assert spec["x"]["label"] == "Cut (s)" and [p["at"] for p in spec["x"]["points"]] == [0.1, 1]
    assert [p["shown"] for p in spec["sliders"][0]["positions"]] == ["off", "on"]
    texts = [p["text"] for p in spec["x"]["points"]]
    plain = dl.sweep("consensus.raft", faults=texts, check_quorum=False, **how, reps=2, seed=1)
    np.testing.assert_array_equal(plain.mean("leaders"), figure.sweep.mean("leaders"))


def test_settings_read_back():
    given = {
        "service": dl.lognormal(median="5ms", p99="80ms"),
        "servers": 3,
        "capacity": None,
        "deadline": 0.1,
    }
    texts = settings(dl.queueing.station, given)
    assert set(texts) == {"service", "servers", "deadline"}
    ours, plain = (dl.run("queueing.station", jobs=500, **one) for one in (given, texts))
    assert ours.latency_mean == plain.latency_mean


@pytest.mark.parametrize(
    ("given", "message"),
    [
        ({}, "several values"),
        ({"service": ["5ms", "exponential(5ms)"]}, "needs numbers"),
        ({"arrival_rate": [1, 2], "x": "servers"}, "x"),
        ({"arrival_rate": [1, 2], "start": {"server": 3}}, "start"),
        ({"arrival_rate": np.linspace(1, 99, 500)}, "at most 400"),
    ],
)
def test_mistakes_are_named(given, message):
    with pytest.raises((ValueError, KeyError), match=message):
        Live("queueing.station", **given, **SMALL)


def test_a_slider_starts_at_a_value_with_a_unit():
    axes = {"drift": [10, 100], "rtt": ["1ms", "2ms", "9ms"]}
    figure = Figure("clocks.physical", [], axes, "drift", None, {"rtt": "9ms"})
    assert figure.at == {"rtt": 2}
    with pytest.raises(ValueError, match="start: rtt = .* is not among its values"):
        Figure("clocks.physical", [], axes, "drift", None, {"rtt": "3ms"})

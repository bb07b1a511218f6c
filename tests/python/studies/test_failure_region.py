"""dl.failure_region against planted boxes, whose density and coverage are known, and against M/M/c."""

import math
import pickle

import numpy as np
import pytest

import distlab as dl
from distlab._base.descriptors import Field
from distlab._outputs.varied import Setting
from distlab._studies.region import prim

EXACT = "queueing.analytic"
VARY = {
    "arrival_rate": (0.5, 100.5, "linear"), "service_rate": (200, 300, "linear"),
    "servers": (1, 20, "linear"), "deadline": ("1ms", "1s", "log"), "scv_arrival": (0.1, 0.9, "linear"),
    "scv_service": {"low": 0.5, "even": 1, "high": 2, "wild": 4},
}  # fmt: skip


def planted(rule, points=1024, seed=1):
    """A sample in which the goal "loss < 0.5" fails where the rule says so."""
    sweep = dl.sample(EXACT, vary=VARY, points=points, seed=seed, system="ggc")
    fails = rule({name: values for name, (_, values) in sweep.aux.items()})
    sweep.mean = lambda column: fails.astype(float)
    return sweep


def three_bounds(x):
    return (x["arrival_rate"] >= 40) & (x["deadline"] <= 0.1) & np.isin(x["scv_service"], ["low", "wild"])


def test_a_planted_box_is_recovered_with_round_bounds_and_no_others():
    (box,) = dl.failure_region(planted(three_bounds), "loss < 0.5").boxes
    assert box.text == "arrival_rate >= 40/s; deadline <= 100 ms; scv_service is low or wild"
    assert box.bounds["deadline"] == (-math.inf, 0.1) and box.bounds["scv_service"] == ["low", "wild"]
    assert box.density.value == box.coverage.value == 1 and 0.9 < box.density.low < 1


def test_points_that_only_seem_to_be_in_a_box_are_faint():
    region = dl.failure_region(planted(three_bounds, 256), "loss < 0.5")
    outside, faint, failing = region.plot("arrival_rate", "deadline").axes.collections
    assert faint.get_alpha() < 1 and outside.get_alpha() is failing.get_alpha() is None
    for dots, seem_inside in ((outside, False), (faint, True)):
        x, y = dots.get_offsets().T
        assert (((x >= 40) & (y <= 100)) == seem_inside).all()


def two_boxes(x):
    return (x["servers"] <= 4) | ((abs(x["scv_arrival"] - 0.5) <= 0.2) & (x["service_rate"] > 260))


def test_two_boxes():
    region = dl.failure_region(planted(two_boxes), "loss < 0.5")
    texts = {"servers <= 4", "service_rate >= 260/s; 0.3 <= scv_arrival <= 0.7"}
    assert {box.text for box in region.boxes} == texts
    assert region.frame()["box"].tolist() == ["1", "2", "all"] and region.coverage.value == 1
    assert str(pickle.loads(pickle.dumps(region))) == str(region)
    assert "0.3 &lt;= scv_arrival" in region._repr_html_()
    together, apart = region.plot("servers", "service_rate"), region.plot()
    assert len(together.axes.patches) == 2 and not together.clashes()
    assert [len(panel.patches) for panel in apart.figure.axes] == [1, 1] and not apart.clashes()


def test_settings_without_effect_are_rarely_bounded_however_many_there_are():
    """Of 20 settings, two decide with noise. Five others have twelve labels, and so thousands of subsets."""
    rng, bounded = np.random.default_rng(1), []
    for _ in range(8):
        x = rng.random((20, 170))
        settings = [Setting(Field(name=f"x{k}"), x[k]) for k in range(15)]
        settings += [Setting(Field(name="c"), np.floor(12 * row), tuple("abcdefghijkl")) for row in x[15:]]
        fails = rng.random(170) < np.where((x[0] > 0.5) & (x[1] > 0.4), 0.85, 0.12)
        bounded.append({k for box in prim.boxes(settings, fails, False) for k, _ in box})
    assert sum(found == {0, 1} for found in bounded) >= 6


def test_the_search_does_not_see_the_points_that_measure(monkeypatch):
    seen, boxes = [], prim.boxes
    monkeypatch.setattr(prim, "boxes", lambda *given: seen.append(given[0][0].values) or boxes(*given))
    draws = np.random.default_rng(1).random(1024)
    sweep = planted(lambda x: draws < np.where(x["servers"] <= 8, 0.8, 0.05))
    region = dl.failure_region(sweep, "loss < 0.5")
    held = ~np.isin(sweep.aux["arrival_rate"][1], seen[0])
    inside, fails = sweep.aux["servers"][1] <= 8, sweep["loss"]
    assert [box.text for box in region.boxes] == ["servers <= 8"] and region.held_out == held.sum() == 341
    assert region.density.value == fails[held & inside].mean()
    assert region.density.low < 0.8 < region.density.high
    assert region.coverage.low < 0.4 * 0.8 / (0.4 * 0.8 + 0.6 * 0.05) < region.coverage.high


@pytest.mark.parametrize(
    ("share", "words"),
    [(0, "holds at all 256"), (1, "fails at all 256"), (0.3, "No region"), (0.01, "Too few points fail")],
)
def test_no_box(share, words):
    sweep = planted(lambda x: np.random.default_rng(1).random(256) < share, 256)
    region = dl.failure_region(sweep, "loss < 0.5")
    assert words in str(region) and not region.boxes and region.frame().empty and region.density is None
    assert not region.plot().axes.patches


def erlang_wait(arrival_rate, servers, service_rate=100.0):
    load, blocking = arrival_rate / service_rate, 1.0
    for n in range(1, servers + 1):
        blocking = load * blocking / (n + load * blocking)
    waiting = blocking / (1 - load / servers * (1 - blocking))
    return np.where(load < servers, waiting / (servers * service_rate - arrival_rate), np.inf)


def test_the_boundary_of_mmc():
    """Two servers wait rho^2 / (1 - rho^2) service times, so 10 ms at rho = sqrt(1/2)."""
    vary = {"arrival_rate": (1, 199, "linear"), "deadline": ("1ms", "1s")}
    sweep = dl.sample(EXACT, vary=vary, system="mmc", servers=2, points=2048)
    (box,) = dl.failure_region(sweep, "wait < 10ms").boxes
    assert box.bounds == {"arrival_rate": (pytest.approx(200 * math.sqrt(0.5), abs=0.5), math.inf)}
    vary = {"arrival_rate": (1, 600, "linear"), "servers": (1, 6, "linear")}
    region = dl.failure_region(dl.sample(EXACT, vary=vary, system="mmc", points=2048), "wait < 10ms")
    rates = np.arange(1.05, 600, 0.1)
    fails = np.array([erlang_wait(rates, servers) >= 0.01 for servers in range(1, 7)])
    inside = np.zeros_like(fails)
    for bounds in (box.bounds for box in region.boxes):
        inside[: int(min(6, bounds.get("servers", (1, 6))[1]))] |= rates >= bounds["arrival_rate"][0]
    assert 0.85 < region.density.low < fails[inside].mean() < region.density.high
    assert 0.85 < region.coverage.low < inside[fails].mean() < region.coverage.high


def test_a_grid_has_its_own_values_as_bounds():
    axes = {"arrival_rate": np.arange(7, 98, 7), "servers": [1, 2, 3], "deadline": [0.1, 0.2, 0.4]}
    sweep = dl.sweep(EXACT, system="mmc", **axes)
    assert [box.text for box in dl.failure_region(sweep, "wait < 10ms").boxes] == [
        "arrival_rate >= 56/s; servers = 1"
    ]


def test_no_success_fails_and_refused_points_are_set_apart():
    vary = {"load": ["open", "closed"], "timeout": ("1ms", "100ms", "log")}
    call = {"topology": "name=api, service=10ms, workers=64", "profile": "bursts", "jobs": 50, "reps": 1}
    with pytest.warns(dl.DistlabWarning, match="ended with an error"):
        sweep = dl.sample("services.graph", vary=vary, points=128, **call)
    region = dl.failure_region(sweep, "latency_p99 < 1s")
    assert (region.points, region.refused, region.failing) == (64, 64, 32)
    assert [box.text for box in region.boxes] == ["timeout <= 10 ms"]
    assert "at 32 points, which count as failing" in " ".join(str(region).split())
    assert "Set apart" in str(region)


def test_requests_that_fail_miss_a_goal_unless_another_accepts_them():
    sweep = dl.sample(EXACT, vary={"arrival_rate": (50, 400), "capacity": (2, 40)}, system="mmck", points=64)
    strict = dl.failure_region(sweep, "latency_mean < 50ms")
    assert strict.failing == 64 and "counts as infinitely slow" in str(strict)
    lenient = dl.failure_region(sweep, ["latency_mean < 50ms", "loss < 50%"])
    assert lenient.failing == np.sum((sweep["latency_mean"] >= 0.05) | (sweep["loss"] >= 0.5)) < 64
    assert "infinitely slow" not in str(lenient)


def test_further_axes_do_not_narrow_the_intervals():
    call = {"vary": {"arrival_rate": (1, 99)}, "points": 128}
    once, often = (dl.sample(EXACT, **call, deadline=values) for values in (0.1, [0.1, 0.2, 0.3]))
    assert dl.failure_region(often, "wait < 10ms").boxes == dl.failure_region(once, "wait < 10ms").boxes


def test_several_sweeps_and_mistakes():
    halves = [planted(three_bounds, 512, seed) for seed in (1, 2)]
    assert dl.failure_region(halves, "loss < 0.5").points == 1024
    for sweep, goals, message in (
        (halves[0], [], "at least one goal"),
        (halves[0], "loss", "cannot be read"),
        (EXACT, "loss < 1", "needs a Sweep"),
        (dl.sweep(EXACT), "loss < 1", "several values"),
        ([halves[0], dl.sweep(EXACT, deadline=[1, 2])], "loss < 1", "the same settings"),
    ):
        with pytest.raises((TypeError, ValueError), match=message):
            dl.failure_region(sweep, goals)

"""A guess on the public plots: what it reads from them, when they wait, and how they notice edits."""

import json
import re
from functools import cache

import numpy as np
import pytest

import distlab as dl
from distlab._base import fast
from distlab.lesson import OpenLesson, _panel

RATES = (20, 50, 80)
CURVES = {
    "curves": {"flat": ("It stays", [12, 12, 12]), "steep": ("It soars", [12.5, 20, 50])},
    "x": ("Load (1/s)", RATES),
    "y": "Wait (ms)",
    "right": "steep",
    "replies": {"flat": "No {braces} are filled in.", "steep": "Yes."},
}
NUMBER = {"number": "The wait", "unit": "ms", "at": 50}
OUTCOMES = {"outcomes": {"a": "Up", "b": "Down"}, "right": "a"}
Y = "latency_mean"


@cache
def sweep(rates=RATES, **changes):
    settings = {"service": dl.exponential(0.01), "jobs": 4000, "reps": 6, "seed": 1} | changes
    settings = {name: list(one) if isinstance(one, tuple) else one for name, one in settings.items()}
    return dl.sweep("queueing.station", arrival_rate=list(rates), **settings)


def run(rate=50, **more):
    return dl.run("queueing.station", arrival_rate=rate, service=dl.exponential(0.01), jobs=20_000, **more)


def ask(**how):
    return OpenLesson("queues-1", 2).guess("What happens?", **how)


@pytest.fixture(autouse=True)
def panels(monkeypatch):
    monkeypatch.setenv("DISTLAB_PREDICTIONS", "off")
    monkeypatch.setattr(fast, "limits", {})
    shown = []
    monkeypatch.setattr(
        _panel, "show", lambda html, facts: shown.append((html, json.loads(json.dumps(facts))))
    )
    return shown


PLOTS = {
    "lines": lambda **g: sweep().plot(y=Y, **g),
    "seconds": lambda **g: sweep().plot(y=Y, ylabel="Wait (s)", **g),
    "bars": lambda **g: sweep().plot(y=Y, kind="bars", **g),
    "heat": lambda **g: sweep(servers=(1, 2)).plot("arrival_rate", Y, kind="heat", **g),
    "panels": lambda **g: sweep(servers=(1, 2), capacity=(500, 5)).plot("arrival_rate", Y, **g),
    "arrays": lambda **g: dl.plot({"mine": (RATES, [12, 20, 50])}, **g),
    "special lines": lambda **g: dl.plots.lines((sweep(), Y), **g),
    "special bars": lambda **g: dl.plots.bars((sweep(), Y), **g),
    "runs": lambda **g: dl.plots.runs((sweep(), Y), **g),
}


@pytest.mark.parametrize("kind", PLOTS)
def test_every_plot_gives_the_number_and_the_nearest_curve(kind):
    guess = ask(**CURVES, **NUMBER)
    PLOTS[kind](guess=guess)
    assert guess.flaws() == [] and guess.measured == pytest.approx(20, rel=0.1)
    assert guess._nearest() == (None if kind == "heat" else "steep")


@pytest.mark.parametrize("kind", ["seconds", "bars"])
def test_the_curve_and_the_range_lie_on_the_result(kind, panels):
    picture = PLOTS[kind](guess=ask(**CURVES, **NUMBER))
    picture._ipython_display_()
    (html, facts), ax = panels[-1], picture.axes
    assert html.startswith('<details class="result">') and "No {braces} are" in html
    x, y = ax.transData.transform((1, 20) if kind == "bars" else (50, 0.02))
    point = re.search(r'data-option="steep" points="\S+ (\S+),(\S+) ', html).groups()
    assert list(map(float, point)) == pytest.approx([x - ax.bbox.x0, ax.bbox.y1 - y], abs=0.1)
    scale, (width, height) = facts["result"]["scale"], picture.figure.bbox.size
    down = np.interp(20, [scale["low"], scale["high"]], [scale["bottom"], scale["top"]])
    assert (scale["x"], down) == pytest.approx((x / width, 1 - y / height))


def test_the_guessed_line_is_not_hidden_where_lines_coincide():
    ax = dl.plot({"a": (RATES, [12, 20, 50]), "b": (RATES, [12, 20, 25])}, guess=ask(**CURVES)).axes
    assert ax.lines[0].get_zorder() > ax.lines[1].get_zorder()


def test_places_by_name():
    def read(plot, **where):
        plot(guess=(guess := ask(**NUMBER | where)))
        return guess.measured

    runs = {"calm": run(20), "busy": run(50)}
    assert read(lambda **g: dl.plot(runs, y=Y, **g), at="busy") == pytest.approx(1e3 * runs["busy"][Y])
    assert read(PLOTS["arrays"], at="highest") == 50
    assert read(PLOTS["arrays"], at=None, measured=7) == 7
    assert read(PLOTS["heat"], line="2") == pytest.approx(10.7, rel=0.05)
    assert read(PLOTS["runs"], line="highest") == pytest.approx(1e3 * sweep()._singles(Y)[1].max())
    p99 = pytest.approx(1e3 * runs["busy"]["latency_p99"], rel=0.02)
    assert read(lambda **g: runs["busy"].plot("latency", **g), at=99) == p99
    assert read(lambda **g: dl.plots.distribution(runs, **g), at=99, line="busy") == p99


@pytest.fixture
def told():
    """A guess that knows its story."""
    sweep().plot(y=Y, guess=(first := ask(**CURVES, **NUMBER)))
    return ask(**CURVES, **NUMBER, story=first.seen)


def test_other_seeds_and_units_are_no_edit(told):
    sweep().plot(y=Y, kind="bars", guess=told)
    assert not told.edited
    for seed in range(2, 8):
        sweep(seed=seed).plot(y=Y, ylabel="Wait (s)", guess=told)
        assert not told.edited


def test_fast_mode_is_no_edit(told):
    fast.limits.update(jobs=300, reps=2)
    sweep(seed=99).plot(y=Y, guess=told)
    assert not told.edited


@pytest.mark.parametrize(
    ("changes", "y"),
    [({"servers": 2}, Y), ({"rates": (20, 51, 80)}, Y), ({"rates": (20, 50, 60, 80)}, Y), ({}, "latency_p99"),
     ({}, "throughput")],
)  # fmt: skip
def test_an_edited_plot_judges_nothing_and_has_its_own_labels(told, changes, y):
    picture = sweep(**changes).plot(y=y, guess=told)
    assert told.edited and told._entry()["truth"] is None and "Wait" not in picture.axes.get_ylabel()


@pytest.mark.parametrize(("rates", "scale"), [((10, 20, 40, 80), "linear"), ((0.08, 0.8, 8, 80), "log")])
def test_an_edit_keeps_the_linear_x_axis_of_the_question_unless_it_spans_decades(told, rates, scale):
    assert sweep(rates).plot(y=Y).axes.get_xscale() == "log"
    assert sweep(rates).plot(y=Y, guess=told).axes.get_xscale() == scale and told.edited


def test_edited_arrays_keep_the_labels_of_the_question(told):
    assert dl.plot((RATES, [1, 2, 3]), guess=told).axes.get_ylabel() == "Wait (ms)" and told.edited


def test_levels_that_do_not_fit_another_column_are_left_out(told):
    picture = sweep().plot(y="throughput", levels={"promise": "30ms"}, guess=told)
    assert told.edited and not any("promise" in text.get_text() for text in picture.axes.texts)
    with pytest.raises((KeyError, ValueError), match="latency_maen"):
        sweep().plot(y="latency_maen", guess=told)


@pytest.mark.parametrize(
    "plot",
    [
        lambda k, **g: dl.plots.outcomes({"crash": {1: "lost", 2: "kept" if k > 1 else "lost"}}, **g),
        lambda k, **g: dl.plots.timeline(dl.run("consensus.leader_election", nodes=3 * k, trace=True), **g),
        lambda k, **g: dl.plot(dl.run("services.graph", arrival_rate=20 * k), x="time", y="goodput", **g),
        lambda k, **g: dl.plot(run(40 * k), **g),
    ],
)
def test_other_pictures_notice_edits(plot):
    plot(1, guess=(first := ask(**OUTCOMES)))
    guess = ask(**OUTCOMES, story=first.seen)
    for size in (1, 2):
        plot(size, guess=guess)
        assert guess.edited == (size == 2)


def test_outcomes_that_change_places_are_an_edit_and_counts_alone_still_judge():
    def after(story, *cells):
        dl.plots.outcomes({"crash": dict(enumerate(cells))}, guess=(guess := ask(**OUTCOMES, story=story)))
        return guess

    assert after(after([], "kept", "lost").seen, "lost", "kept").edited
    assert not after([1, 1], "kept", "lost").edited and after([1, 1], "lost", "lost").edited


@pytest.mark.parametrize(
    ("how", "words"),
    [
        (CURVES | {"right": "step"}, "right= has 'step'.*did you mean 'steep'"),
        (CURVES | {"right": None}, "needs right="),
        (CURVES | {"replies": {"flt": "No."}}, "replies= has 'flt'"),
        ({"order": {"a": "A", "b": "B"}, "right": ["a"]}, "must list all"),
        (NUMBER | {"at": None}, "needs at="),
        (NUMBER | {"right": 3}, "need options"),
        (OUTCOMES | {"story": ["high"]}, "story"),
    ],
)
def test_wrong_keys(how, words):
    with pytest.raises((TypeError, ValueError), match=words):
        ask(**how)

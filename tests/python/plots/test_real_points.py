"""Measurements of real systems find their places on axes with labels, and stay readable."""

import dataclasses

import pytest

import distlab as dl
from distlab._base import style

RECIPES = {"simple": "herd_lock", "queue": "lock"}


def locks(**setting):
    return dl.sweep(dl.preset("zookeeper"), **{"nodes": 1, "delay": "50ms", "reps": 2} | setting)


def diamonds(sweep):
    axes = sweep.plot(y="notifications", real=dl.measurements("zookeeper", "lock")).axes
    return sorted(xy for line in axes.lines if line.get_marker() == "D" for xy in line.get_xydata().tolist())


@pytest.mark.parametrize("clients", [8, [8, 24]])
def test_a_label_stands_for_its_value(clients):
    plain, labelled = (locks(clients=clients, recipe=one) for one in (list(RECIPES.values()), RECIPES))
    assert diamonds(labelled) == diamonds(plain) != []
    assert diamonds(labelled.sel(recipe="queue")) == diamonds(plain.sel(recipe="lock")) != []


def test_a_label_stands_for_a_constant_time():
    found = diamonds(locks(clients=8, recipe="herd_lock", delay={"near": "1ms", "far": "50ms"}))
    assert [x for x, _ in found] == [1]


@pytest.mark.parametrize(
    ("delay", "differs"), [("50ms", False), (0.05, False), ("20ms", True), ("exponential(50ms)", True)]
)
def test_the_note_names_a_distribution_that_differs(delay, differs):
    sweep = locks(clients=8, recipe=RECIPES, delay=delay)
    note = sweep.plot(y="notifications", real=dl.measurements("zookeeper", "lock")).figure.get_supxlabel()
    assert "diamonds" in note and ("delay" in note.replace(",", " ").split()) == differs


def test_the_number_of_a_bar_stands_above_its_diamond():
    row = dl.measurements("zookeeper", "lock", "notifications", recipe="herd_lock")[0]
    sweep = locks(clients=8, recipe=RECIPES)
    higher = dataclasses.replace(row, values=(1.1 * float(sweep.mean("notifications")[0]),))
    axes = sweep.plot(y="notifications", kind="bars", real=[higher]).axes
    assert (0, pytest.approx(higher.real)) in [getattr(text, "xy", None) for text in axes.texts]


def test_no_line_has_the_marker_of_measurements():
    assert "D" not in style.MARKERS

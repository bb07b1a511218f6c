"""How reports name a cost that is a function."""

from functools import partial

import distlab as dl

optimise = partial(dl.optimise, "queueing.analytic", vary={"servers": (1, 2)}, system="mmc", threads=1)


def rent(point):
    return point["servers"]


def test_an_optimum_names_only_a_function_that_has_a_name():
    assert "\ncost = rent\n" in str(optimise(cost=rent))
    assert "cost =" not in str(optimise(cost=lambda point: point["servers"]))


def test_the_nearest_point_has_a_cost_without_a_name():
    assert " and costs 2\n" in str(optimise(cost=lambda point: point["servers"], goals="wait < 1ms"))


def test_a_front_names_only_a_function_that_has_a_name():
    text = str(optimise(cost=rent, against=lambda point: point["wait"]))
    assert "\ncost = rent\n" in text
    assert "against =" not in text

"""A number that has become a list gives a result one more axis: plots draw it, and single runs refuse it."""

import numpy as np
import pytest

import distlab as dl
from distlab._plots import panel_values


def lines_of(picture):
    drawn = [one.series for one in panel_values.LINES[picture.figure.axes[0]]]
    return {one.name: one.mean.tolist() for one in drawn}


@pytest.mark.parametrize("plot", [dl.plot, dl.plots.lines])
@pytest.mark.parametrize("y", [[[1, 2, 3], [4, 5, 6]], [[1, 4], [2, 5], [3, 6]]])
def test_own_numbers_have_a_line_for_each_position_on_another_axis(plot, y):
    picture = plot({"cost": ([10, 20, 30], y)})
    assert lines_of(picture) == {"cost (1 of 2)": [1, 2, 3], "cost (2 of 2)": [4, 5, 6]}


def test_x_runs_along_the_first_axis_if_two_fit():
    picture = dl.plot(([10, 20], [[1, 2], [3, 4]]))
    assert lines_of(picture) == {"1 of 2": [1, 3], "2 of 2": [2, 4]}


def test_own_numbers_are_refused_if_no_axis_fits():
    with pytest.raises(ValueError, match=r"cost has 3 values of x, but y has the shape \(2, 4\)"):
        dl.plot({"cost": ([10, 20, 30], np.ones((2, 4)))})


def speedups(node_speed):
    return dl.sweep(
        "queueing.scalability_law", nodes=[1, 2, 4], serial=[0.1, 0.5], node_speed=node_speed, law="amdahl"
    )


def test_lines_and_bars_name_a_third_dimension():
    data = (speedups([1, 2]), "throughput")
    lines = lines_of(dl.plots.lines(data))
    slow = [means for name, means in lines.items() if name.startswith("Machine speed: 1")]
    fast = [means for name, means in lines.items() if name.startswith("Machine speed: 2")]
    amdahl = [[1 / (serial + (1 - serial) / nodes) for nodes in (1, 2, 4)] for serial in (0.1, 0.5)]
    assert np.allclose(np.divide(slow, slow[0][0]), amdahl), lines
    assert np.allclose(fast, np.multiply(slow, 2)), lines
    bars = dl.plots.bars(data).figure.axes[0]
    assert len({label.get_text() for label in bars.get_xticklabels()}) == 12


def test_a_sweep_along_another_parameter_gives_flat_lines():
    law = {"law": "amdahl", "serial": 0.5}
    more = dl.sweep("queueing.scalability_law", nodes=[1, 2, 4], **law)
    faster = dl.sweep("queueing.scalability_law", nodes=1, node_speed=[2, 3], **law)
    lines = lines_of(dl.plot({"more": more, "faster": faster}, x="nodes", y="throughput"))
    alone = lines["more"][0]
    assert lines["faster, Machine speed: 2"] == [2 * alone] * 2
    assert lines["faster, Machine speed: 3"] == [3 * alone] * 2


def test_lines_refuse_a_long_third_dimension():
    many = dl.sweep(
        "queueing.scalability_law",
        nodes=[1, 2],
        serial=np.arange(8) / 10,
        node_speed=range(1, 8),
        law="amdahl",
    )
    with pytest.raises(ValueError, match=r"sweep.sel\(node_speed=1"):
        dl.plots.lines(many)


@pytest.mark.parametrize(
    ("call", "message"),
    [
        (
            lambda: dl.run("queueing.station", servers=[1, 2]),
            "servers must be a single value in dl.run, not [1, 2]; use dl.sweep for several values",
        ),
        (
            lambda: dl.run("queueing.station", service=[1, 2]),
            "use dl.sweep for several values, or dl.empirical(...) for samples",
        ),
        (
            lambda: dl.miss_ratios(zipf=[1, 2]),
            "zipf must be a single value in dl.miss_ratios, not [1, 2]; use dl.sweep for several values",
        ),
    ],
)
def test_a_single_run_names_the_call_that_takes_a_list(call, message):
    with pytest.raises(TypeError) as caught:
        call()
    assert str(caught.value).endswith(message)

"""The example of every model runs without a warning and shows an effect."""

import warnings

import numpy as np
import pytest

import distlab as dl


@pytest.mark.parametrize("name", [name for name in dl.models().names if name != "lab.probe"])
def test_the_example_is_no_flat_line(name):
    model = dl.models()[name]
    x, y, _ = model.headline
    call, _, picture = model.example.rpartition(".plot(")
    assert x is not None and picture == f'y="{y}")'
    with warnings.catch_warnings(action="error"):
        sweep = eval(call, {"dl": dl})
    lines = np.moveaxis(sweep.mean(y), sweep.dims.index(x), -1).reshape(-1, len(sweep.coords[x]))
    moving = [line[np.isfinite(line)] for line in lines]
    assert any(len(line) > 2 and np.ptp(line) > 0.09 * np.abs(line).max() for line in moving), lines

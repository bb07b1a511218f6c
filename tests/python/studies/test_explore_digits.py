"""No value is rounded on its way through a slider of ``dl.explore``."""

import pytest

import distlab as dl
from distlab._studies.explore import parameter_controls


@pytest.mark.parametrize("model", [m for m in dl.models() if m.built_in], ids=lambda model: model.name)
def test_a_slider_keeps_every_digit(model):
    for field in model.fields:
        span, start = parameter_controls.base_range(field), field["default"]
        if span is not None and start is not None:
            control = parameter_controls.Control(model, field, start)
            assert control.value == start, field["name"]
            other = span.high - 1 if field["type"] == "int" else span.low + (span.high - span.low) / 7
            control.set(other)
            control.take(control.text)
            assert control.value == other, field["name"]

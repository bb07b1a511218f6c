"""The manual's settings for Pekko and Caffeine are the ones that their witnesses check."""

from pathlib import Path

import pytest

import distlab as dl
from real.witnesses import caffeine, pekko

MANUAL = Path(__file__).parents[2] / "docs/reference/services.md"


def write_parameters(parameters, unit_of_ttl=""):
    words = [f"{name}={value}" + (unit_of_ttl if name == "ttl" else "") for name, value in parameters.items()]
    return " ".join(words).lower()


@pytest.mark.parametrize("defaults", [*pekko.DEFAULTS.values(), caffeine.DEFAULTS])
def test_the_manual_gives_the_checked_defaults(defaults):
    assert f"`{write_parameters(defaults)}`" in MANUAL.read_text()


@pytest.mark.parametrize(
    "builder",
    [{"expireAfterWrite": 60}, {"expireAfterWrite": 60, "refreshAfterWrite": 45}, {"refreshAfterWrite": 45}],
)
def test_the_manual_translates_caffeines_builder_as_the_witness_does(builder):
    parameters = caffeine.translate_builder(builder)
    assert f"`{write_parameters(parameters, unit_of_ttl='s')}`" in MANUAL.read_text()


def test_the_detector_pekko_brings_the_values_that_were_checked():
    network = {"loss": 0.3, "delay": "exponential(200ms)", "duration": 5000, "seed": 1}
    plain = dl.run("links.failure_detector", detector="pekko", **network)
    checked = dl.run("links.failure_detector", **pekko.DEFAULTS[pekko.PHI_SECTION], **network)
    assert plain.array.tobytes() == checked.array.tobytes()

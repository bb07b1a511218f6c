"""A setting that is not read as it was probably meant gets a message that shows the way."""

import numpy as np
import pytest

import distlab as dl


@pytest.mark.parametrize("zero", [0, 0.0, "0", [0, 2], np.arange(3), [None, 0]], ids=str)
@pytest.mark.parametrize(
    ("model", "name"),
    [("services.autoscaler", "replicas"), ("queueing.station", "capacity"), ("caching.tier", "ttl")],
)
def test_a_limit_of_zero_is_not_read_as_none(model, name, zero):
    with pytest.raises(ValueError, match=f"{name}.*None"):
        dl.sweep(model, **{name: zero}, reps=1)


def test_a_limit_of_zero_is_refused_in_a_cell_and_in_a_setup():
    with pytest.raises(ValueError, match="capacity"):
        dl.run("queueing.network", stations=dl.table([{"name": "a", "capacity": 0}]))
    with pytest.raises(ValueError, match="capacity = 0 is outside"):
        dl.run("lab.fault_campaign", subject="queueing.station(capacity=0)")


def test_zero_stays_valid_where_it_means_zero():
    assert dl.run("services.graph", workers=1, queue=0, jobs=500).success_ratio < 1
    assert dl.sweep("queueing.station", capacity=[None, 1], jobs=500, reps=1)["loss"][0] == 0


def test_a_shift_before_its_distribution():
    with pytest.raises((TypeError, ValueError), match=r"write it first, as in 'exponential\(5ms\) \+ 200ms'"):
        dl.run("queueing.station", service="200ms + lognormal(5ms, 1)")
    dl.run("queueing.station", service="exponential(5ms) + 200ms", arrival_rate=1, jobs=10_000)


def test_regions_are_given_as_links():
    with pytest.raises((KeyError, ValueError), match=r"did you mean 'links'.*dl\.topology"):
        dl.run("consensus.raft", regions=2)

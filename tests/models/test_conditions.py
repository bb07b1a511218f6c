"""The walk in tests/properties/conditions.py: a fixed share, and all of it as `make conditions` runs it."""

import sys
from pathlib import Path

import pytest

import distlab as dl

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "properties"))

import conditions

every_model = pytest.mark.parametrize("name", [model.name for model in dl.models() if model.built_in])


@every_model
def test_a_parameter_changes_results_only_where_it_applies(name):
    assert conditions.faults(dl.models()[name], seed=1, randoms=2, partly=True) == []


@pytest.mark.desktop
@pytest.mark.tier("whole")
@pytest.mark.timeout(3600)
@every_model
def test_every_parameter_changes_results_only_where_it_applies(name):
    assert conditions.faults(dl.models()[name], seed=1, randoms=20) == []

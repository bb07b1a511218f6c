"""The order of events when a leader decides for all."""

import re

import pytest

import distlab as dl


@pytest.mark.parametrize("seed", range(1, 6))
def test_a_proposal_arrives_after_the_leader_has_heard_the_reports(seed):
    text = dl.run("consensus.binary", protocol="leader", seed=seed, trace=True).trace.text()
    steps = re.findall(r"0 < report|0 > proposal|< proposal", text)
    assert steps[0] == "0 < report" and steps.index("0 > proposal") < steps.index("< proposal")

"""Balancers that hash get the key of the request."""

import pytest

import distlab as dl


@pytest.mark.filterwarnings("ignore::distlab.DistlabWarning")
@pytest.mark.parametrize("balancer", ["ring", "maglev"])
def test_one_key_goes_to_one_replica(balancer):
    """M/D/1 at 80 % takes 30 ms, and the store about 1 ms. Many keys use all four replicas."""
    api = {
        "calls": "db",
        "replicas": 4,
        "workers": 1,
        "service": "10ms",
        "balancer": balancer,
        "blocking": False,
    }
    rows = {"api": api, "db": {"model": "replication.leader_follower_store"}}
    sweep = dl.sweep(
        "services.graph", topology=rows, keys=[1, 1000], arrival_rate=80, jobs=30_000, reps=1, seed=1
    )
    assert sweep["latency_mean"] == pytest.approx([0.031, 0.0125], rel=0.15)

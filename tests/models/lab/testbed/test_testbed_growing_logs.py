"""A store's logs begin with the size that the estimated load needs. No figure may depend on that."""

import pytest

import distlab as dl

LOAD = {
    "clients": 2,
    "read_fraction": 0.2,
    "duration": 2,
    "faults": "kind=crash, node=1, at=1.5, duration=0.1",
}


@pytest.mark.filterwarnings("ignore::distlab.DistlabWarning")
@pytest.mark.parametrize(
    "model",
    [
        "consensus.raft(election_timeout=1, retry_timeout=0.5, snapshot_every=700)",
        "consensus.paxos(timeout=1, retry_timeout=0.5)",
    ],
)
def test_logs_that_grow_behave_like_those_that_begin_large(model):
    large = dl.run("lab.testbed", model=model, **LOAD)
    # Followers send each other nothing, but the load is estimated from the longest round trip.
    grown = dl.run("lab.testbed", model=model, links="from=1, to=2, delay=200ms", **LOAD)
    assert grown.throughput > 400
    assert (grown.violations, grown.lost, grown.is_linearizable) == (0, 0, 1)
    assert (grown.latency_mean, grown.messages) == (large.latency_mean, large.messages)

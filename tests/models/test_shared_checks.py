"""A parameter that several models share is checked in the same way by all of them."""

import numpy as np
import pytest

import distlab as dl
from distlab import _core

WITH_PROFILE = [
    model for model in dl.models()
    if "profile" in model.fields.names and "pulse" in model.fields["profile"]["choices"]
]  # fmt: skip


@pytest.mark.parametrize("model", WITH_PROFILE, ids=lambda model: model.name)
def test_a_profile_that_cannot_keep_its_mean_is_refused(model):
    with pytest.raises(ValueError, match="peak_factor = 6 is above 2"):
        dl.run(model, profile="diurnal", peak_factor=6)
    with pytest.raises(ValueError, match=r"peak_factor \* burst_share = 3 is above 1"):
        dl.run(model, profile="bursts", peak_factor=6, burst_share=0.5)


def test_a_burst_may_last_for_a_whole_run():
    load = {"profile": "bursts", "peak_factor": 10, "write_rate": 100, "reads": 0, "duration": 3, "warmup": 0}
    found = dl.sweep("replication.leader_follower_store", **load, reps=30, seed=1).array
    assert found["throughput"].max() > 800


@pytest.mark.parametrize(
    "model", ["consensus.raft", "replication.causal_store", "replication.leader_follower_store"]
)
def test_a_run_that_ends_within_its_warmup_says_so(model):
    with pytest.warns(dl.DistlabWarning, match="warmup = 20 s is above duration = 2 s"):
        dl.run(model, duration=2, warmup=20)


@pytest.mark.parametrize("model", ["consensus.raft", "consensus.coordination_service"])
def test_one_server_cannot_be_partitioned(model):
    with pytest.raises(ValueError, match="partition_rate = 1 needs at least 2 servers"):
        dl.run(model, nodes=1, partition_rate=1)


@pytest.mark.parametrize("model", WITH_PROFILE, ids=lambda model: model.name)
def test_a_check_reads_no_byte_that_belongs_to_no_parameter(model):
    """A model whose load is always open has no parameter `load`, and NumPy does not copy such gaps."""
    rows = np.zeros(1, model.params_dtype)
    rows.view(np.uint32)[:] = 1  # the code of a closed load
    defaults = model.defaults()
    for name in rows.dtype.names:
        rows[name] = defaults[name]
    rows["profile"] = model.fields["profile"]["choices"].index("ramp")
    _core.check(model.name, rows, [])

"""Structs whose members are described in another order than they lie in memory come back as they were saved.

The files in stored/sweeps_2 are the sweeps below as a version of format 2 saved them.
"""

from pathlib import Path

import numpy as np
import pytest

import distlab as dl
from distlab._base.structs import packed

STORED = Path(__file__).resolve().parents[2] / "stored"
SWEEPS = {
    "check.linearizability": {},
    "consensus.leader_election": {},
    "queueing.availability_markov": {"blocks": "mttr=2h, detect=60s, diagnose=300s, common_cause=0.1"},
}


@pytest.mark.parametrize("model", list(dl.models()), ids=lambda model: model.name)
def test_every_member_of_every_struct_keeps_its_name(model):
    tables = [*model.outputs, *(field["table"] for field in model.fields if field["type"] == "table")]
    for dtype in (model.params_dtype, model.metrics_dtype, *(table["dtype"] for table in tables)):
        rows = np.random.default_rng(1).integers(0, 2, 4 * dtype.itemsize, np.uint8).view(dtype)
        stored = packed(rows)
        assert [name for name in dtype.names if (stored[name] != rows[name]).any()] == []


@pytest.mark.parametrize("name", SWEEPS)
def test_files_of_format_2_and_of_today_open_whole(name, tmp_path):
    if name == "check.linearizability" and np.intp().itemsize < 8:
        pytest.skip("the stored peak_memory counts pointers of 64 bits")
    made, old = dl.sweep(name, reps=2, seed=3, **SWEEPS[name]), dl.load(STORED / f"sweeps_2/{name}.npz")
    for opened in (old, dl.load(old.save(tmp_path / "again.npz")), dl.load(made.save(tmp_path / "new.npz"))):
        for column in set(made.array.dtype.names) - set(opened.unrecorded):
            np.testing.assert_allclose(opened.array[column], made.array[column], rtol=1e-13, err_msg=column)
        assert opened.replay((), 0).array.tobytes() == made.replay((), 0).array.tobytes()


def test_a_file_of_format_1_that_was_saved_again_in_format_2():
    """It lacks a metric, so its rows were copied by name and are right as they are."""
    first = dl.load(STORED / "sweeps/check.linearizability.npz")
    assert dl.load(STORED / "sweeps_2/saved_again.npz").array.tobytes() == first.array.tobytes()

"""A pickle finds its classes by the names that they had in the release that wrote it."""

import dataclasses
import pickle
import re
import subprocess
import sys
from importlib import import_module
from pathlib import Path

import pytest

import distlab as dl
from distlab._stored import pickled_names


def test_a_pickle_by_the_old_path():
    """The first thing that a fresh process does with distlab is to read such a pickle."""
    new = pickle.dumps(dl.exponential(2), 0)
    old = new.replace(b"distlab._inputs.distribution", b"distlab._distribution")
    assert b"distlab._distribution" in old and b"_inputs" not in old
    code = "import pickle, sys; print(pickle.loads(sys.stdin.buffer.read()))"
    out = subprocess.run([sys.executable, "-c", code], input=old, capture_output=True, check=True).stdout
    assert out.decode().strip() == str(dl.exponential(2))


def test_every_module_in_the_table_exists():
    for old, homes in pickled_names.HOMES.items():
        assert import_module(f"distlab.{old}")
        assert all(import_module(f"distlab.{home}").__file__ for home in homes.split()), old


def test_names_that_never_were():
    with pytest.raises(ModuleNotFoundError, match="distlab._nothing"):
        import_module("distlab._nothing")
    with pytest.raises(ImportError, match="nothing"):
        from distlab._run import nothing  # noqa: F401


def test_a_package_that_replaced_a_module():
    """It has the names of that module, its own modules, and nothing else."""
    from distlab._studies.whatif import WhatIf, study

    assert WhatIf is study.WhatIf is dl.WhatIf
    assert not hasattr(import_module("distlab._studies.whatif"), "nothing")


def test_a_fit_that_0_2_0_has_pickled_predicts_as_it_did():
    """It has varied `service.sigma` of queueing.station."""
    fit = pickle.loads((Path(__file__).parents[1] / "stored/fit_0_2_0.pickle").read_bytes())
    assert re.search(r"12\.4 ms \(.*\) +80 ms \(", str(fit.predict(arrival_rate=40)))


def test_a_scene_that_was_pickled_before_its_model_gained_a_parameter():
    source = dl.run("queueing.station", jobs=50).show()._source
    older = source.row[[name for name in source.row.dtype.names if name != "shed"]]
    assert pickle.loads(pickle.dumps(dataclasses.replace(source, row=older))).about() == source.about()

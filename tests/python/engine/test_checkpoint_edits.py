"""A checkpoint notices edits that affect only some points: in modules, libraries and the environment."""

import ctypes
import os
import sys
import types

import numpy as np
import pytest

import distlab as dl
import probe
from distlab._base.reachable_code import Reach
from distlab._engine import evidence

pytestmark = pytest.mark.may_warn("overload", "unsettled")
STATION = {"servers": [1, 2, 3, 16], "arrival_rate": 180, "jobs": 100, "reps": 4, "executor": "threads"}


@pytest.fixture
def settings(monkeypatch):
    """A module of the user, with a submodule."""
    module = types.ModuleType("own_settings")
    module.inner = types.ModuleType("own_settings.inner")
    module.LIMIT = module.OTHER = module.inner.LIMIT = 2
    module.inner.outer = module
    monkeypatch.setitem(sys.modules, module.__name__, module)
    return module


def limit_of(config):
    return config.LIMIT


@pytest.mark.parametrize("is_policy", [True, False])
def test_a_module_counts_whole_if_it_is_used_as_a_value(settings, is_policy):
    uses = [
        lambda: limit_of(settings),
        lambda: limit_of(settings.inner),
        lambda name: getattr(settings, name),
        lambda name: settings.__dict__[name],
        lambda config=settings: limit_of(config),
        type("Holder", (), {"config": settings}),
        [settings],
    ]
    before = [Reach(use, is_policy=is_policy).digest for use in uses]
    settings.LIMIT = settings.inner.LIMIT = 9
    for use, digest in zip(uses, before, strict=True):
        assert Reach(use, is_policy=is_policy).digest != digest


def test_only_the_named_members_of_another_module_count(settings):
    def read():
        return settings.LIMIT + settings.inner.LIMIT

    before = Reach(read).digest
    settings.OTHER = 9
    assert Reach(read).digest == before


def test_rows_run_again_after_an_edit_of_a_module_that_is_passed_on(settings, tmp_path):
    def admit(waiting):
        return waiting < limit_of(settings)

    dl.sweep("queueing.station", shed=admit, checkpoint=tmp_path / "runs", **STATION)
    settings.LIMIT = 9
    with pytest.warns(dl.DistlabWarning, match="16 outdated rows, because the code of"):
        assert dl.sweep("queueing.station", shed=admit, checkpoint=tmp_path / "runs", **STATION).reused == 0


def test_an_unseen_edit_that_leaves_the_last_point_alone_is_noticed(tmp_path, monkeypatch):
    class Shedding:
        def __init__(self):
            self.most = int(os.getenv("LIMIT"))

        def admit(self, waiting):
            return waiting < self.most

    monkeypatch.setenv("LIMIT", "2")
    dl.sweep("queueing.station", shed=Shedding, checkpoint=tmp_path / "runs", **STATION)
    monkeypatch.setenv("LIMIT", "9")
    with pytest.warns(dl.DistlabWarning, match="a repeated row has another result"):
        again = dl.sweep("queueing.station", shed=Shedding, checkpoint=tmp_path / "runs", **STATION)
    assert again.reused == 0


def test_a_row_of_each_point_is_repeated_up_to_a_limit():
    points = np.repeat(np.arange(5), 3)
    assert points[evidence.cover_points(points, [0])].tolist() == [0, 1, 2, 3, 4]
    assert len(evidence.cover_points(np.arange(1000), [])) == evidence.POINTS_MAX


def test_rows_of_a_registered_model_run_again_with_another_library(tmp_path):
    def sweep(library):
        model = dl.register(ctypes.addressof(ctypes.c_char.in_dll(ctypes.CDLL(library), "probe_ishigami")))
        return dl.sweep(model, x1=[0, 1], reps=2, checkpoint=tmp_path / "runs")

    probe.compile_model(tmp_path / "first.so", ["probe_ishigami.c"])
    content = (tmp_path / "first.so").read_bytes()
    (tmp_path / "same.so").write_bytes(content)
    (tmp_path / "other.so").write_bytes(content + b"\0")
    sweep(tmp_path / "first.so")
    assert sweep(tmp_path / "same.so").reused == 4
    with pytest.warns(dl.DistlabWarning, match="4 outdated rows, because the library of lab.ishigami"):
        assert sweep(tmp_path / "other.so").reused == 0

"""Functions that wrap an existing module: they assign its globals, and return whatever it returns."""

from __future__ import annotations

import importlib
import os
import sys

import numpy as np
import pytest

import distlab as dl
from distlab._base import code_transfer
from distlab._inputs.user_code.own_code import list_code

SIMULATION = """
N = 1
OFFSET = 0
class Settings:
    factor = 1
class Machine:
    def run(self):
        return N
def sim():
    return N * Settings.factor + OFFSET
def count():
    global N
    N += 1
"""
IMPORTS = "import plant.core\nfrom plant import core\nfrom plant.core import Settings, sim\n"


@pytest.fixture
def wrap(tmp_path, monkeypatch):
    """Make a function of `n` from its statements, in a module beside the simulation."""

    def make(*statements):
        body = "".join(f"    {statement}\n" for statement in statements)
        (tmp_path / "plant_wrapper.py").write_text(f"{IMPORTS}def model(n=1):\n{body}")
        importlib.invalidate_caches()
        return importlib.import_module("plant_wrapper").model

    (tmp_path / "plant").mkdir()
    (tmp_path / "plant" / "__init__.py").write_text("")
    (tmp_path / "plant" / "core.py").write_text(SIMULATION)
    monkeypatch.syspath_prepend(tmp_path)
    yield make
    for name in ("plant", "plant.core", "plant_wrapper"):
        sys.modules.pop(name, None)


@pytest.mark.parametrize(
    "statements",
    [
        ("core.N = n", "return core.sim()"),
        ("core.N = n", "return sim()"),
        ("plant.core.N = n", "return sim()"),
        ("setattr(core, 'N', n)", "return core.Machine().run()"),
        ("Settings.factor = n", "return core.sim()"),
        ("core.N = n - 1", "core.count()", "return core.N"),
    ],
    ids="; ".join,
)
def test_a_module_that_is_sent_is_one_namespace(wrap, statements):
    received = code_transfer.unpack(*code_transfer.pack(wrap(*statements)))
    assert [received(10), received(20)] == [10, 20]
    assert sys.modules["plant.core"].N == 1


def test_processes_see_an_assignment_to_a_module(wrap):
    model = wrap("core.N = n", "return core.sim()")
    assert dl.sweep(model, n=[10, 20], executor="processes").array["value"].ravel().tolist() == [10, 20]


def send(function):
    """Return what a worker receives of a function that it cannot import."""
    return code_transfer.unpack(*code_transfer.pack(lambda n: function(n), may_omit_globals=True))


@pytest.mark.parametrize(
    "statements",
    [
        ("core.steps = (n for _ in 'a')", "return next(core.steps)"),
        ("global steps", "if n: steps = [(n for _ in 'a')]", "return next(steps[0])"),
    ],
    ids="; ".join,
)
def test_what_a_run_leaves_in_a_global_need_not_be_sent(wrap, statements):
    model = wrap(*statements)
    model(1)
    namespaces = [vars(sys.modules[name]) for name in ("plant.core", "plant_wrapper")]
    before = [namespace.get("steps") for namespace in namespaces]
    assert send(model)(7) == 7
    assert [namespace.get("steps") for namespace in namespaces] == before


def test_a_global_that_cannot_be_sent_is_named(wrap):
    model = wrap("return next(core.steps)")
    sys.modules["plant.core"].steps = (step for step in range(9))
    with pytest.raises(code_transfer.CannotSend, match=r"global plant\.core\.steps .* create it inside"):
        send(model)


def test_a_global_that_was_not_sent_cannot_be_used(wrap):
    model = wrap("if n == 1: core.steps = (n for _ in 'a')", "return bool(core.steps)")
    model(1)
    with pytest.raises(RuntimeError, match=r"global plant\.core\.steps cannot be sent"):
        send(model)(2)


def test_processes_run_a_function_whose_first_run_leaves_a_generator(wrap):
    model = wrap("core.steps = (n for _ in 'a')", "return next(core.steps)")
    sweep = dl.sweep(lambda n=1: model(n), n=[10, 20], executor="processes")
    assert sweep.array["value"].ravel().tolist() == [10, 20]


@pytest.mark.parametrize(
    "statements",
    [
        ("core.N = n", "return core.sim()"),
        ("plant.core.N, core.NEW = n, n", "return sim() + core.NEW"),
        ("core.N = n + core.OFFSET", "return getattr(core, 'sim')()"),
        ("global size", "size = n", "return size + sim()"),
    ],
    ids="; ".join,
)
def test_a_global_that_is_overwritten_is_no_input(wrap, statements):
    model = wrap(*statements)
    before = list_code(model)
    model(10)
    assert list_code(model) == before
    sys.modules["plant.core"].OFFSET = 5
    assert list_code(model) != before


@pytest.mark.parametrize(
    "statements",
    [
        ("if n > 1: core.N = n", "return sim()"),
        ("core.N = core.N * n", "return sim()"),
        ("core.N += n", "core.OFFSET = 0", "return sim()"),
        ("old = sim()", "core.N = n", "return sim() - old"),
        ("old = core.Machine().run()", "core.N = n", "return sim() - old"),
        ("old = getattr(core, 'N')", "core.N = n", "return sim() - old"),
        ("old = n()", "core.N = 2", "return sim() - old"),
        ("global N", "N = n", "return sim() + N"),
    ],
    ids="; ".join,
)
def test_a_global_that_may_be_read_first_is_an_input(wrap, statements):
    model = wrap(*statements)
    before = list_code(model)
    sys.modules["plant.core"].N = 5
    assert list_code(model) != before


def test_an_assignment_does_not_outdate_a_checkpoint(wrap, tmp_path):
    model = wrap("core.N = n", "return core.sim()")
    for _ in range(2):  # a warning would fail the test
        dl.sweep(model, n=[10, 20], checkpoint=tmp_path / "rows")
    sys.modules["plant.core"].OFFSET = 5
    with pytest.warns(dl.DistlabWarning, match="OFFSET has changed"):
        edited = dl.sweep(model, n=[10, 20], checkpoint=tmp_path / "rows")
    assert edited.array["value"].ravel().tolist() == [15, 25]


def test_a_worker_that_gives_another_row_is_reported():
    sweep = dl.sweep(lambda random, n=1: {"pid": os.getpid() + n}, n=[1, 2], reps=2, executor="processes")
    with pytest.warns(dl.DistlabWarning, match="two results for one seed, in pid"):
        sweep.replay(1, 1)


def report(random, size=1):
    unusable = {"name": "day", "grid": np.ones((2, 2)), "parts": {"a": 1}, "log": ["x"], "95th": 1}
    return unusable | {"size": size, "wait": size + random.random()}


def test_entries_that_no_column_holds_are_left_out_with_one_warning():
    with pytest.warns(dl.DistlabWarning) as caught:
        sweep = dl.sweep(report, size=[1, 2], reps=2)
    (warning,) = caught
    assert str(warning.message).endswith(
        "'name' is text; 'grid' has the shape (2, 2); 'parts' is of type dict; 'log' is no flat list of "
        "numbers; '95th' cannot be the name of a column; 'size' is also a parameter"
    )
    assert np.floor(sweep.array["wait"]).tolist() == [[1, 1], [2, 2]]


@pytest.mark.parametrize(
    ("results", "words"),
    [
        ({"name": "day"}, "expected a number"),
        ({"name": "day", "wait": [1, -1]}, "cannot be negative"),
        ({"cost": 1, "wait": np.inf}, "no finite value"),
        ({"cost": 1, "wait": [1, None]}, "not a real number"),
    ],
)
def test_wrong_values_and_no_usable_result_are_errors(results, words):
    with pytest.raises(dl.FunctionError, match=words):
        dl.run(lambda: results)

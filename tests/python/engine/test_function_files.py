"""The results of a function in files, checkpoints and other processes, joined and grown."""

from __future__ import annotations

import functools
import json
import pickle
import subprocess
import sys

import numpy as np
import pytest

import distlab as dl
from distlab._base import function_source
from distlab._inputs.user_code.own_function import with_function

FACTOR = 1
SQUARES: dict[int, int] = {}


def scaled(random, size, wait=None, items=(1, 2)):
    length = len(repr(wait)) + len(repr(size)) + len(items)
    return {"x": FACTOR * size + length + random.random(), "level": ([0, 1], [FACTOR, size])}


def edit(monkeypatch):
    monkeypatch.setitem(globals(), "FACTOR", 2)


def assert_same(result, expected):
    assert result.array["x"].tolist() == expected.array["x"].tolist()


@pytest.mark.parametrize(
    ("name", "old", "new"),
    [
        ("size", [1, 2], [3]),
        ("size", [1, 2], [2.5]),
        ("size", [0.5], [1, 2]),
        ("wait", [1], [np.inf]),
        ("wait", ["a"], ["bb", "ccc"]),
        ("items", [(1,)], [(1, 2, 3)]),
    ],
    ids=repr,
)
def test_joining_and_growing_equal_one_sweep(name, old, new):
    def sweep(values):
        return dl.sweep(scaled, reps=2, **{"size": 1, name: values})

    whole = sweep(old + new)
    for result in (dl.join(sweep(old), sweep(new)), dl.grow(sweep(old), **{name: new})):
        assert_same(result, whole)
        replayed = [result.replay(point, 1).array["x"].item() for point in range(result.points)]
        assert replayed == whole.array["x"][:, 1].tolist()


def test_an_edit_is_noticed(monkeypatch):
    before = dl.sweep(scaled, size=[1, 2], reps=2)
    edit(monkeypatch)
    with pytest.raises(ValueError, match=r"differ in their code.*FACTOR"):
        dl.join(before, dl.sweep(scaled, size=[3], reps=2))
    with pytest.raises(ValueError, match="FACTOR changed since the sweep"):
        dl.grow(before, size=[3])
    with pytest.warns(dl.DistlabWarning, match="FACTOR changed since the sweep"):
        before.replay(0, 0)


@functools.cache
def cached_cost(size):
    return size


def test_an_edit_inside_a_cached_helper_is_noticed(monkeypatch):
    def priced(size=1):
        return cached_cost(size)

    before = dl.sweep(priced, size=[1, 2])
    monkeypatch.setattr(cached_cost.__wrapped__, "__code__", (lambda size: 2 * size).__code__)
    with pytest.raises(ValueError, match=r"differ in their code: cached_cost"):
        dl.join(before, dl.sweep(priced, size=[3]))


def test_a_plot_does_not_repeat_runs_with_edited_code(monkeypatch):
    kept, not_kept = (dl.sweep(scaled, size=[1, 2], reps=2, keep=keep) for keep in (True, None))
    edit(monkeypatch)
    axes = kept.plot(x="time", y="level").figure.axes[0]
    assert [line.get_ydata()[0] for line in axes.lines[:2]] == [1, 1]
    with pytest.raises(ValueError, match="FACTOR changed since"):
        not_kept.plot(x="time", y="level")


def test_a_cache_that_the_function_fills_is_no_edit():
    def cached(random, size=1):
        return {"x": SQUARES.setdefault(size, size * size) + random.random()}

    assert dl.grow(dl.sweep(cached, size=[1, 2], reps=2), size=[3]).points == 3


def test_a_checkpoint_knows_a_point_whatever_its_neighbours(tmp_path):
    path = tmp_path / "rows.db"
    dl.sweep(scaled, size=1, wait=[1], reps=2, checkpoint=path)
    for neighbour in (None, 2.5, "text"):
        result = dl.sweep(scaled, size=1, wait=[neighbour, 1], reps=2, checkpoint=path)
        assert result.reused == 2
        assert_same(result, dl.sweep(scaled, size=1, wait=[neighbour, 1], reps=2))
    with pytest.warns(dl.DistlabWarning, match="no row that this sweep can reuse"):
        assert not dl.sweep(scaled, size=1, wait=[1.0], reps=2, checkpoint=path).reused


def test_a_checkpoint_runs_edited_code_again(tmp_path, monkeypatch):
    dl.sweep(scaled, size=[1, 2], reps=2, checkpoint=tmp_path / "rows.db")
    edit(monkeypatch)
    with pytest.warns(dl.DistlabWarning, match="FACTOR"):
        result = dl.sweep(scaled, size=[1, 2], reps=2, checkpoint=tmp_path / "rows.db")
    assert_same(result, dl.sweep(scaled, size=[1, 2], reps=2))


KILLED = """
import os, sys, time
import distlab as dl

def slow(random, size=1):
    if size == 40 and os.path.exists("kill"):
        os._exit(9)
    time.sleep(0.03)
    return {"x": size + random.random()}

sweep = dl.sweep(slow, size=range(1, 41), reps=2, checkpoint="rows.db")
sweep.save("sweep.npz")
print(sweep.reused)
"""


def test_a_killed_sweep_resumes_and_its_file_loads_without_the_code(tmp_path):
    command = [sys.executable, "-c", KILLED]
    (tmp_path / "kill").touch()
    assert subprocess.run(command, cwd=tmp_path, check=False).returncode == 9
    (tmp_path / "kill").unlink()
    assert int(subprocess.check_output(command, cwd=tmp_path)) > 0
    expected = dl.sweep(lambda random, size=1: {"x": size + random.random()}, size=range(1, 41), reps=2)
    assert_same(dl.load(tmp_path / "sweep.npz"), expected)


def test_a_file_replays_only_with_its_function(tmp_path):
    sweep = dl.sweep(scaled, size=[1, 2.5], wait="a", reps=2)
    loaded = dl.load(sweep.save(tmp_path / "sweep.npz"))
    assert_same(loaded, sweep)
    with pytest.raises(ValueError, match="does not contain your code"):
        loaded.replay(0, 1)
    with_code = loaded._like(model=with_function(loaded.model, scaled))
    assert with_code.replay(0, 1).array["x"] == sweep.array["x"][0, 1]


@pytest.mark.parametrize(
    "damage",
    [
        lambda own: own.update(definition=[]),
        lambda own: own["definition"]["params"][0].update(type="table"),
        lambda own: own["definition"]["results"][0].update(name="x" * 200),
        lambda own: own["digests"].update(labels={}),
        lambda own: own["digests"].update(code=3),
    ],
)
def test_a_damaged_definition_is_refused(tmp_path, damage):
    path = dl.sweep(scaled, size=[1, 2], reps=2).save(tmp_path / "sweep.npz")
    with np.load(path) as archive:
        arrays = dict(archive)
    header = json.loads(arrays["header"].tobytes())
    damage(header["own"])
    np.savez(path, **arrays | {"header": np.frombuffer(json.dumps(header).encode(), np.uint8)})
    with pytest.raises(ValueError, match="is damaged"):
        dl.load(path)


def test_a_pickle_keeps_the_code():
    sweep = dl.sweep(scaled, size=[1, 2.5], reps=2)
    assert pickle.loads(pickle.dumps(sweep)).replay(0, 1).array["x"] == sweep.array["x"][0, 1]


def test_a_pickle_knows_its_edits_without_its_source_file(tmp_path):
    source = tmp_path / "script.py"
    source.write_text("STEP = 1\ndef model(rng, size=1):\n    return {'x': STEP * size + rng.random()}\n")
    script = {"__name__": "__main__"}
    exec(compile(source.read_text(), str(source), "exec"), script)  # noqa: S102 - the code is ours
    sweep, edited = (dl.sweep(script["model"], size=[1, 2], reps=2) for _ in range(2))
    stored = pickle.dumps(sweep)
    script["STEP"] = 2
    stored_after_edit = pickle.dumps(edited)
    source.unlink()
    function_source._source.cache_clear()  # as in a new session

    grown = dl.grow(pickle.loads(stored), size=[3])
    assert grown.replay(0, 1).array["x"] == sweep.array["x"][0, 1]
    with pytest.raises(ValueError, match="grow: STEP changed since the sweep"):
        dl.grow(pickle.loads(stored_after_edit), size=[3])


def test_processes_give_the_same_numbers():
    call = {"size": [1, 2.5], "wait": [None, "a"], "reps": 2}
    assert_same(dl.sweep(scaled, executor="processes", threads=2, **call), dl.sweep(scaled, **call))
    with pytest.raises(dl.FunctionError, match="raised TypeError") as caught:
        dl.sweep(scaled, size=[1, "a"], reps=2, executor="processes", threads=1)
    assert isinstance(caught.value.__cause__, TypeError)


def test_dask_gives_the_same_numbers():
    distributed = pytest.importorskip("distributed")
    options = {
        "processes": False,
        "protocol": "tcp://",
        "host": "127.0.0.1",
        "dashboard_address": "127.0.0.1:0",
    }
    with distributed.Client(n_workers=1, threads_per_worker=2, **options) as client:
        result = dl.sweep(scaled, size=[1, 2.5], reps=4, executor=client.get_executor())
    assert_same(result, dl.sweep(scaled, size=[1, 2.5], reps=4))

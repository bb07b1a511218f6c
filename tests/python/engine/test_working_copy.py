"""Checkpoints as JupyterLite writes them. tests/docs/test_lite.py stops a sweep in the real one."""

import contextlib
import sqlite3

import pytest

import distlab as dl
from distlab._base import browser
from distlab._engine import checkpoint, working_copy
from sweep_driver import digest


def sweep(path, **more):
    return dl.sweep(
        "queueing.station", **{"arrival_rate": 10, "reps": 40, "seed": 1, "checkpoint": path} | more
    )


@pytest.fixture
def path(tmp_path, monkeypatch):
    monkeypatch.setattr(browser, "in_jupyterlite", lambda: True)
    return tmp_path / "rows"


@pytest.mark.filterwarnings("error")
@pytest.mark.parametrize("resumes_in_browser", [True, False])
def test_a_killed_sweep_resumes(path, monkeypatch, resumes_in_browser):
    add, stored = checkpoint.Checkpoint.add, []
    monkeypatch.setattr(
        checkpoint.Checkpoint, "add", lambda *args: (add(*args), stored.append(path.read_bytes()))
    )
    whole = digest(sweep(path, threads=1))
    assert digest(dl.load(path)) == whole
    path.write_bytes(stored[0])
    assert 0 < dl.load(path).reps < 40
    monkeypatch.setattr(browser, "in_jupyterlite", lambda: resumes_in_browser)
    assert digest(sweep(path)) == digest(dl.load(path)) == whole


def test_a_finished_foreign_or_damaged_file_stays_as_it_is(path):
    sweep(path)
    before = path.read_bytes()
    sweep(path)
    with pytest.raises(ValueError, match="belongs to another sweep"):
        dl.sweep("queueing.analytic", checkpoint=path)
    assert path.read_bytes() == before
    path.write_bytes(before[:5000])
    with pytest.raises(ValueError, match="is damaged"):
        sweep(path)
    assert path.read_bytes() == before[:5000]


def test_a_store_that_fails_is_an_error(path):
    with pytest.raises(OSError, match="cannot be written"):
        sweep(path, progress=lambda *_: path.unlink(missing_ok=True))


@pytest.mark.parametrize("tasks", [1000, 10_000])
def test_the_time_for_storing_grows_only_linearly(path, monkeypatch, tasks):
    done, costs = 0, []  # a task takes a second, and adds 10 ms to each later store
    monkeypatch.setattr(working_copy, "monotonic", lambda: done + sum(costs))
    with contextlib.closing(sqlite3.connect(path)) as original:
        copy = working_copy.WorkingCopy(path, original)
    copy.db.close()
    copy.store = lambda: costs.append(done / 100)
    while done < tasks:
        done += 1
        copy.store_if_due()
    assert sum(costs) < tasks / 8 and 100 * costs[-1] > 0.9 * tasks


def test_the_rows_of_another_tab_are_not_overwritten(path, monkeypatch):
    add = checkpoint.Checkpoint.add

    def overtaken(*args):
        monkeypatch.setattr(checkpoint.Checkpoint, "add", add)
        sweep(path, reps=50)
        add(*args)

    monkeypatch.setattr(checkpoint.Checkpoint, "add", overtaken)
    with pytest.raises(ValueError, match="changed by another sweep"):
        sweep(path)
    assert dl.load(path).reps == 50

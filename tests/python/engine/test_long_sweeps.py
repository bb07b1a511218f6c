"""Progress and checkpoints of sweeps that only seem long: their clock is a stand-in."""

import io
import sys
import threading
from types import SimpleNamespace
from unittest import mock

import numpy as np
import pytest
import tqdm

import distlab as dl
from distlab._base import browser

pytestmark = pytest.mark.desktop
STATION = "queueing.station"


def sweep_slowly(seconds, **options):
    """Run a sweep whose first row takes these seconds and the others none."""
    readings = iter([0.0])
    clock = SimpleNamespace(monotonic=lambda: next(readings, seconds))
    with mock.patch("distlab._engine.progress.time", clock):
        dl.sweep(STATION, jobs=2, **{"reps": 4} | options)


@pytest.mark.parametrize(
    ("progress", "seconds", "reps", "is_shown"),
    [
        (None, 2.5, 4, True),
        (None, 2.4, 4, False),
        (None, 1, 20, True),
        (None, 0.9, 20, False),
        (None, 99, 1, False),
        (True, 0, 4, True),
        (False, 99, 4, False),
    ],
)
def test_a_notebook_shows_a_bar_after_one_second_of_ten(monkeypatch, progress, seconds, reps, is_shown):
    texts = []

    def display(bundle, **_):
        texts.append(bundle["text/plain"])
        return SimpleNamespace(update=display)

    monkeypatch.setattr(browser, "in_jupyterlite", lambda: True)
    monkeypatch.setitem(sys.modules, "IPython.display", SimpleNamespace(display=display))
    sweep_slowly(seconds, progress=progress, reps=reps, executor=browser.AtOnce())
    assert any(f" 1/{reps} [" in text for text in texts) == bool(texts) == is_shown
    assert not any(texts[-1:]), "a saved notebook would keep the bar"


def test_a_notebook_shows_a_bar_within_a_bar_of_the_user(monkeypatch):
    display = mock.Mock()
    monkeypatch.setattr(browser, "in_jupyterlite", lambda: True)
    monkeypatch.setitem(sys.modules, "IPython.display", SimpleNamespace(display=display))
    monkeypatch.setattr(tqdm.tqdm, "monitor_interval", 0)
    with tqdm.tqdm(file=io.StringIO()):
        sweep_slowly(0, progress=True, executor=browser.AtOnce())
    first, *_, last = (call.args[0]["text/plain"] for call in display.return_value.update.call_args_list)
    assert "/4 [" in first and not last


def test_a_terminal_shows_a_bar_and_clears_it(capsys):
    threads = threading.active_count()
    sweep_slowly(0, progress=True, executor=browser.AtOnce())
    *_, last_bar, blanks, end = capsys.readouterr().err.split("\r")
    assert "/4 [" in last_bar and blanks == " " * len(last_bar) and not end
    assert threading.active_count() <= threads


def test_a_checkpoint_gives_fewer_repetitions_than_it_holds(tmp_path):
    settings = {"jobs": 3, "servers": [1, 2], "keep": {"jobs": None, "queue_length": [0.01, 0.03]}}
    stored = {"checkpoint": tmp_path / "rows.db", "executor": browser.AtOnce()}
    dl.sweep(STATION, reps=8, **settings, **stored)
    calls = []
    fewer = dl.sweep(STATION, reps=5, progress=lambda *counts: calls.append(counts), **settings, **stored)
    direct = dl.sweep(STATION, reps=5, **settings)
    assert set(calls) == {(10, 10)}
    assert fewer.array.tobytes() == direct.array.tobytes()
    assert fewer.tables["jobs"].tolist() == direct.tables["jobs"].tolist()
    np.testing.assert_equal(fewer.series["queue_length"], direct.series["queue_length"])


def test_kept_tables_may_fill_their_limit_exactly():
    size = 2 * dl.run(STATION, jobs=4, keep="jobs").tables["jobs"].nbytes
    settings = {"jobs": 4, "reps": 2, "keep": "jobs", "executor": browser.AtOnce()}
    assert len(dl.sweep(STATION, keep_max=size, **settings).tables["jobs"]) == 8
    with pytest.raises(dl.BudgetError, match=f"need about {size} bytes"):
        dl.sweep(STATION, keep_max=size - 1, **settings)

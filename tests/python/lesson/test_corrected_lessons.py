"""A copy of an open lesson says so if a correction of the simulator has outdated its text."""

import re

import pytest

import distlab as dl
from distlab._base import editions
from distlab._grading import cells, trusted_notebook
from distlab.lesson import start, walk
from distlab.lesson._corrections import CORRECTIONS
from notebook_stand_in import Notebook


@pytest.mark.parametrize("name", CORRECTIONS)
def test_only_earlier_editions_show_a_correction(name, monkeypatch):
    notebook = Notebook(monkeypatch)
    current = editions.number_in(editions.installed(name)[0].code)
    start(name, edition=current)
    assert notebook.read() == ""
    for first in CORRECTIONS[name]:
        start(name, edition=first - 1)
        assert "has been corrected since this copy was made" in notebook.read()


@pytest.mark.parametrize("name", CORRECTIONS)
def test_a_higher_edition_alone_stops_no_grading(name):
    installed = editions.installed(name)
    earlier = [re.sub(r"\bedition=\d+", "edition=1", source) for source in installed[0].code]
    assert earlier != list(installed[0].code)
    match = trusted_notebook._best_match(installed, earlier)
    has_tasks = any(f"lesson.{method}(" in source for method in cells.TASKS for source in earlier)
    assert bool(match.refusals) == has_tasks
    assert not any(match.refusals.values()) and not match.notes


def test_a_changed_default_is_named_with_its_model(monkeypatch):
    notebook = Notebook(monkeypatch)
    start("L06.10", edition=2)
    shown = notebook.read()
    assert "services.graph" in shown and 'timeout="1s", max_attempts=3' in shown


def test_a_correction_says_how_to_mend_the_copy(monkeypatch):
    notebook = Notebook(monkeypatch)
    start("L17.05", edition=1)
    assert "batch_while_busy=False" in notebook.read()


def test_only_a_copy_that_lacks_a_correction_may_lose_its_cues_without_a_reader(monkeypatch):
    notebook = Notebook(monkeypatch)
    run = dl.run("consensus.raft", cold_start=True, duration=1)
    steps = ("state=leader", "Elected."), ("fault crash", "Crashed.")
    notebook.user_ns["lesson"] = start("L03.02", edition=2)
    tour = walk(run, *steps)
    assert not tour.steps and "corrected simulator" in tour.note
    notebook.user_ns["lesson"] = start("L03.02", edition=max(CORRECTIONS["L03.02"]))
    with pytest.raises(ValueError, match="fault crash"):
        walk(run, *steps)

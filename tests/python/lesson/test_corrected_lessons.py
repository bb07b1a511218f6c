"""A copy of an open lesson says so if a correction of the simulator has outdated its text."""

import pytest

from distlab._base import editions
from distlab.lesson import start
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


def test_a_correction_says_how_to_mend_the_copy(monkeypatch):
    notebook = Notebook(monkeypatch)
    start("L17.05", edition=1)
    assert "batch_while_busy=False" in notebook.read()

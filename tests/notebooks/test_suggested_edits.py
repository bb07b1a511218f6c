"""Every edit that a notebook suggests works as it is written, and has the outcome that the notes promise."""

from __future__ import annotations

from pathlib import Path

import nbformat
import pytest

import suggested_edits
from distlab._base import syllabus
from kernels import Nursery
from lesson_text import solution_of
from test_notebooks import FOLDER
from test_open_lessons import faults_of

PATHS = {name: FOLDER / entry["path"] for name, entry in syllabus.notebooks(FOLDER).items()}
CASES = {name: pytest.param(name, id=path.stem) for name, path in PATHS.items()}
WITH_EDITS = [case for name, case in CASES.items() if suggested_edits.edit_functions(PATHS[name])]


def carry_out(nursery: Nursery, folder: Path, path: Path, name: str) -> str:
    call = f"suggested_edits.faults({str(path)!r}, {name!r})"
    return faults_of(nursery, folder, call, DISTLAB_PROCESSES="never")


@pytest.mark.tier("ci")
@pytest.mark.parametrize("name", CASES.values())
def test_each_suggestion_has_a_function(name: str) -> None:
    assert not (found := list(suggested_edits.untested(PATHS[name]))), "\n".join(found)


@pytest.mark.parametrize("name", WITH_EDITS)
def test_suggested_edits(nursery: Nursery, name: str, tmp_path: Path) -> None:
    if found := carry_out(nursery, tmp_path, PATHS[name], name):
        pytest.fail(found, pytrace=False)


CELL = """
import distlab as dl
mine = dl.sweep("queueing.station", arrival_rate=[10, 50], service="10ms", reps=2)
mine.plot(y="utilisation")
"""
QUESTIONS = """
1. Set `service="5ms"`.
2. Set `service="30ms"`.
3. Set `servres=2`.
4. Set `servers=2`.
5. Plot the latency.

**Try it.** Double the load.
"""
SOLUTION = """
def edit_1():
    says("busy # % of", 100 * edited('service="5ms"').mine.mean("utilisation")[1], to=5)

def edit_2():
    edited('service="30ms"')

def edit_3():
    edited("servres=2")

def edit_4():
    assert edited("servers=3").mine.mean("utilisation")[1] < 0.2
"""


@pytest.mark.tier(1)
def test_broken_instructions_are_found(nursery: Nursery, tmp_path: Path) -> None:
    path = tmp_path / "chapter/a.ipynb"
    for file, text in (
        (path.with_name("teach.md"), "## A a\nIt is busy 50 % of it."),
        (solution_of(path), SOLUTION),
    ):
        file.parent.mkdir(parents=True)
        file.write_text(text)
    text, code = nbformat.v4.new_markdown_cell, nbformat.v4.new_code_cell
    nbformat.write(nbformat.v4.new_notebook(cells=[text("## Your turn"), code(CELL), text(QUESTIONS)]), path)
    assert list(suggested_edits.untested(path)) == [
        "edit_4 does not try `servers=2`",
        "the solution has no function edit_5 for: Plot the latency.",
        "no function edit_... quotes: **Try it.** Double the load.\n",
    ]
    found = carry_out(nursery, tmp_path, path, "A")
    assert "50 → 25" in found and "it warns ['overload'" in found and "servres" in found, found
    assert "edit_4" not in found

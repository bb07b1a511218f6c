"""Learners' copies of the lessons of 0.5.0 still run.

While a lesson's code is unchanged, its own tests run it. It becomes a case here once it changes.
A copy that lacks a correction must say so in its first cell. Its walks and its key may then no longer fit.
"""

import json

import nbformat
import pytest
from nbclient import NotebookClient

import stored_lessons
from distlab._base import editions
from distlab._grading import edition_tasks
from distlab.lesson._corrections import CORRECTIONS
from kernels import environment

RELEASED = json.loads(stored_lessons.read("hand_ins")["0.5.0/code.json"])
ALWAYS_TESTED = "L01.06"
NOTICE = "has been corrected since this copy was made"
WITHOUT_LESSONS = "from distlab._base import curriculum as _curriculum\n_curriculum.places = list"
CHECK_WALKS_AND_KEYS = """
import ast as _ast
for _walk in lesson.walks:
    assert not _walk.note, _walk.note
for _task in lesson.tasks.values():
    if "answer" not in _task.key:  # a laboratory has no key
        continue
    _answer = _task.key["answer"]
    if not _task.fields():  # the answer is code, whose last definition or import counts
        _scope = dict(globals())
        exec(_answer, _scope)
        _last = _ast.parse(_answer).body[-1]
        if isinstance(_last, _ast.ImportFrom):
            _last = _last.names[-1]
        _answer = _scope[getattr(_last, "asname", None) or _last.name]
    assert _task.answer(_answer).ok, f"the key of {_task.name} fails"
"""
LIST_TASKS = "print(sorted(lesson.tasks))"


def is_installed(name):
    return [list(edition.code) for edition in editions.installed(name)[:1]] == [RELEASED[name]]


def lacks_a_correction(name):
    copied_edition = editions.number_in(RELEASED[name])
    return any(copied_edition < edition for edition in CORRECTIONS.get(name, {}))


def shown_by(cell):
    return "".join(output.get("data", {}).get("text/html", "") for output in cell.outputs)


@pytest.mark.long_walk(every=10)
@pytest.mark.parametrize(
    "name", [name for name in RELEASED if name == ALWAYS_TESTED or not is_installed(name)]
)
def test_a_released_copy_runs_and_can_grade_its_tasks(nursery, name, tmp_path):
    code = RELEASED[name]
    checks = [] if lacks_a_correction(name) else [CHECK_WALKS_AND_KEYS]
    cells = [nbformat.v4.new_code_cell(source) for source in (WITHOUT_LESSONS, *code, *checks, LIST_TASKS)]
    notebook = nbformat.v4.new_notebook(cells=cells)
    client = NotebookClient(
        notebook,
        startup_timeout=600,
        km=nursery.manager(),
        shutdown_kernel="immediate",
        resources={"metadata": {"path": str(tmp_path)}},
    )
    client.execute(env=environment(DISTLAB_FAST="0"), cleanup_kc=True)
    first_cell = notebook.cells[1]
    assert (NOTICE in shown_by(first_cell)) == lacks_a_correction(name)
    printed = "".join(output.text for output in notebook.cells[-1].outputs if output.get("name") == "stdout")

    handed_out = editions.Edition({"id": name}, tuple(code))
    assert str(sorted(edition_tasks.TrustedLesson(handed_out).tasks)) == printed.splitlines()[-1]

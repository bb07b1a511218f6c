"""In a lesson, the learner's own cells warn of broken guarantees and unsettled runs; the lesson's do not."""

from __future__ import annotations

import json
import warnings
from pathlib import Path

import nbformat
import pytest

import sealed_lessons
from distlab._base.checks import warn
from distlab._base.notices import Notice
from distlab.lesson import _guarantees
from kernels import Nursery
from test_notebooks import FOLDER, NOTEBOOKS, lesson_of, run_cells
from test_old_copies import NAME, PATH, Releases

VOID = 'dl.run("consensus.raft", misdirect=0.01, crash_rate=1, duration=2, seed={});'
COLD = 'dl.sweep("queueing.station", arrival_rate=90, jobs=400, warmup_fraction=0, reps=300, seed={});'


@pytest.mark.parametrize(
    ("category", "call"), [("GuaranteeWarning", VOID), ("SettlingWarning", COLD)], ids=["void", "cold"]
)
def test_only_the_learners_cells_warn(
    nursery: Nursery, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, category: str, call: str
) -> None:
    package = Releases(tmp_path, monkeypatch)
    package.release()
    package.written.cells.append(nbformat.v4.new_code_cell(call.format(1)))
    nbformat.write(package.written, package.home / PATH)
    warns = {
        package.in_a_kernel: False,
        f'import distlab as dl\nfrom distlab.lesson import start\nlesson = start("{NAME}")': False,
        call.format(2): True,
        call.format(1): False,  # the lesson's own
        f"lesson.step('task'); {call.format(3)}": False,  # as a grader would
        call.format(4): True,
        f"import warnings\nwarnings.simplefilter('ignore', dl.{category})": False,
        call.format(5): False,
    }
    notebook = nbformat.v4.new_notebook(cells=list(map(nbformat.v4.new_code_cell, warns)))
    run_cells(nursery, notebook, tmp_path)
    assert {cell.source: category in str(cell.outputs) for cell in notebook.cells} == warns


def test_a_lesson_hides_only_the_notices_that_it_expects(monkeypatch: pytest.MonkeyPatch) -> None:
    shown: list[str] = []
    overload, idle = (
        Notice("overload", "full", source="queue"),
        Notice("unused", "idle", ("retries",), source="a"),
    )
    monkeypatch.setattr(warnings, "showwarning", lambda message, *_: shown.append(str(message)))
    with warnings.catch_warnings(action="always"):
        _guarantees.expect({"unused": ["timeout"]})
        _guarantees.expect({"model": ["queue"], "unused": ["retries"]})
        warn(overload)  # as in a learner's cell
        _guarantees.silence()
        warn(overload, idle)
        warn(overload._replace(source="cache"))
        warn(overload._replace(code="left_out", sentence="pause"))
        warn(idle, idle._replace(names=("timeout",), sentence="long"))
        warnings.warn("foreign", stacklevel=1)
    assert shown == ["queue: full", "cache: full", "queue: pause", "a: idle; long", "foreign"]


def test_no_lesson_filters_a_warning_by_its_text() -> None:
    assert [path.name for path in FOLDER.glob("*/*.ipynb") if b"filterwarnings" in path.read_bytes()] == []


@pytest.mark.parametrize("is_fast", [True, False])
@pytest.mark.parametrize("is_open", [True, False])
def test_fast_mode_says_once_what_it_caps(
    nursery: Nursery, tmp_path: Path, is_open: bool, is_fast: bool
) -> None:
    path = next(path for path in NOTEBOOKS if "fast" in sealed_lessons.edition(lesson_of(path)["id"]).entry)
    entry, notebook = lesson_of(path), nbformat.read(path, 4)
    if not is_open:
        notebook = nbformat.reads(json.dumps(sealed_lessons.student_copy(entry["id"])), 4)
        entry = sealed_lessons.edition(entry["id"]).entry
    cells = [cell for cell in notebook.cells if cell.cell_type == "code"][:3]
    cells = run_cells(
        nursery, nbformat.v4.new_notebook(cells=cells), tmp_path, DISTLAB_FAST=str(int(is_fast))
    )
    shown = [output.get("data", {}).get("text/plain", "") for cell in cells for output in cell.outputs]
    notes = [" ".join(text.replace("`", "").split()) for text in shown if "Fast mode" in text]
    assert len(notes) == is_fast
    assert all(f"{name} at {limit}" in note for note in notes for name, limit in entry["fast"].items())

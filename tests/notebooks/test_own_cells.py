"""What a lesson tells its reader: the warnings that it does not expect, and the caps of fast mode."""

from __future__ import annotations

import warnings
from pathlib import Path

import nbformat
import pytest

from distlab._base.checks import warn
from distlab._base.notices import Notice
from distlab.lesson import _guarantees
from kernels import Nursery
from test_notebooks import FOLDER, NOTEBOOKS, lesson_of, run_cells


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
        warn(overload, idle)
        warn(overload._replace(source="cache"))
        warn(overload._replace(code="left_out", sentence="pause"))
        warn(idle, idle._replace(names=("timeout",), sentence="long"))
        warnings.warn("foreign", stacklevel=1)
    assert shown == ["cache: full", "queue: pause", "a: idle; long", "foreign"]


def test_no_lesson_filters_a_warning_by_its_text() -> None:
    assert [path.name for path in FOLDER.glob("*/*.ipynb") if b"filterwarnings" in path.read_bytes()] == []


@pytest.mark.parametrize("is_fast", [True, False])
def test_fast_mode_says_once_what_it_caps(nursery: Nursery, tmp_path: Path, is_fast: bool) -> None:
    path = next(path for path in NOTEBOOKS if "fast" in lesson_of(path))
    entry, notebook = lesson_of(path), nbformat.read(path, 4)
    cells = [cell for cell in notebook.cells if cell.cell_type == "code"][:3]
    cells = run_cells(
        nursery, nbformat.v4.new_notebook(cells=cells), tmp_path, DISTLAB_FAST=str(int(is_fast))
    )
    shown = [output.get("data", {}).get("text/plain", "") for cell in cells for output in cell.outputs]
    notes = [" ".join(text.replace("`", "").split()) for text in shown if "Fast mode" in text]
    assert len(notes) == is_fast
    assert all(f"{name} at {limit}" in note for note in notes for name, limit in entry["fast"].items())

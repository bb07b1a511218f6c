"""Runs notebooks in Pyodide, by default all: `make check-pyodide PYODIDE=FOLDER [LESSONS=PATHS]`.

At full size, a lesson or lab must also pass its checks on the desktop: tasks, claims, and the numbers in its
text. With DISTLAB_FAST=1 its cells only have to run. A notebook that lacks a library counts as failed.
"""

import contextlib
import json
import os
import shutil
import sys
import tempfile
import time
import traceback
from pathlib import Path
from types import SimpleNamespace
from typing import Any

from browser_limits import lacking
from IPython.core.interactiveshell import InteractiveShell
from IPython.utils.capture import capture_output
from traitlets.config import Config

from distlab._base import fast, front_end

ROOT = Path(__file__).resolve().parents[2]


class Node(dict):
    """A part of a notebook, as nbformat gives it. That library needs compiled ones for its validation."""

    def __getattr__(self, name: str) -> Any:
        if name not in self:
            raise AttributeError(name)
        return self[name]

    __setattr__ = dict.__setitem__


def read(path: str | Path, _version: int = 4) -> Node:
    notebook = json.loads(Path(path).read_bytes(), object_hook=Node)
    for cell in notebook.cells:
        cell.source = "".join(cell.source)
    return notebook


class Shell(InteractiveShell):
    """Raises errors in the display of a result too, which IPython only prints."""

    error: BaseException | None = None

    def showtraceback(self, *_: object, **__: object) -> None:
        self.error = self.error or sys.exception()

    def run(self, source: str) -> None:
        self.error = None
        self.run_cell(source, store_history=True).raise_error()
        if self.error:
            raise self.error


def check(shell: Shell, path: Path) -> None:
    """Run a notebook in the current folder, and raise what is wrong with it."""
    import open_lesson
    from lesson_text import solution_of

    shell.reset(new_session=False)
    fast.limits.clear()
    open_lesson.faults.clear()
    for cell in read(shutil.copy(path, ".")).cells:
        if cell.cell_type == "code":
            shell.run(cell.source)
    if front_end.flag("DISTLAB_FAST") or path.name.startswith("project_"):
        return
    if path.name.startswith("extra_"):
        shell.run(solution_of(path).read_text(encoding="utf-8"))
        return
    faults_of = open_lesson.check_lab if path.name.startswith("lab_") else open_lesson.check_lesson
    faults = faults_of(str(path), shell.user_ns)
    assert not faults, "\n".join(faults)


def main(names: list[str]) -> int:
    sys.path += [str(ROOT / folder) for folder in ("tests/notebooks", "tests/support", "tools/lessons")]
    sys.modules["nbformat"] = SimpleNamespace(read=read, NotebookNode=Node)
    os.environ["DISTLAB_NOTEBOOKS"] = str(ROOT / "notebooks")
    paths = [Path(name).resolve() for name in names] or sorted(ROOT.glob("notebooks/*/*.ipynb"))
    shell, passed = Shell.instance(config=Config({"HistoryManager": {"enabled": False}})), 0
    for path in paths:
        began, outcome = time.monotonic(), "ok"
        try:
            with tempfile.TemporaryDirectory() as folder, contextlib.chdir(folder), capture_output():
                check(shell, path)
            passed += 1
        except Exception as error:  # noqa: BLE001 - one run reports them all
            outcome = f"needs {what}" if (what := lacking(error)) else f"FAILED\n{traceback.format_exc(-4)}"
        print(f"{time.monotonic() - began:6.1f} s  {path.parent.name}/{path.stem}: {outcome}", flush=True)
    print(f"{passed} of {len(paths)} notebooks passed")
    return int(passed < len(paths))


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))

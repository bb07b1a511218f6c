"""The notebooks as files, and the extras, whose files in the solutions tree assert what their texts say."""

import re
import shutil
from pathlib import Path

import nbformat
import pytest
from nbclient import NotebookClient

import open_form
from distlab._base.stored_outputs import STORED
from distlab.lesson import _sources
from kernels import environment
from lesson_steps import COMMAND
from lesson_text import solution_of

ROOT = Path(__file__).resolve().parents[2]
FOLDER = ROOT / "notebooks"
EXTRAS = {FOLDER / entry["path"]: entry for entry in _sources.extras(FOLDER).values()}
OTHERS = {*EXTRAS, *FOLDER.glob("*/lab_*.ipynb"), *FOLDER.glob("*/project_*.ipynb")}
NOTEBOOKS = sorted({p for p in FOLDER.rglob("*.ipynb") if ".ipynb_checkpoints" not in p.parts} - OTHERS)
LESSONS = {entry["path"]: entry for entry in _sources.lessons(FOLDER).values()}


def lesson_of(path):
    return LESSONS[path.relative_to(FOLDER).as_posix()]


def run_cells(nursery, notebook, folder, **more):
    where = {"metadata": {"path": str(folder)}}
    client = NotebookClient(
        notebook,
        timeout=300,
        startup_timeout=600,
        km=nursery.manager(),
        shutdown_kernel="immediate",
        resources=where,
    )
    client.execute(env=environment(**more), cleanup_kc=True)
    return notebook.cells


def test_there_are_lessons():
    assert NOTEBOOKS
    for path in NOTEBOOKS:
        assert _sources.written(lesson_of(path), FOLDER), path


def checked_source(path, entry):
    """The notebook of a lesson or an extra, as it must be committed."""
    notebook = nbformat.read(path, 4)
    nbformat.validate(notebook)
    assert (notebook.nbformat, notebook.nbformat_minor >= 5) == (4, True)
    ids = [cell.id for cell in notebook.cells]
    assert len(set(ids)) == len(ids)
    code = [cell for cell in notebook.cells if cell.cell_type == "code"]
    for cell in code:
        has_run = cell.execution_count is not None or any(
            STORED not in output.get("metadata", ()) for output in cell.outputs
        )
        assert not has_run, f"{path.name}: {cell.id} has the outputs of a run. Run: {COMMAND} {path}"
        hidden = cell.metadata.get("jupyter", {}).get("source_hidden", False)
        assert hidden == ("hide-input" in cell.metadata.get("tags", [])), cell.id
    title = notebook.cells[0].source.partition("\n")[0]
    topic = f"{entry['title']}: " if "teaches" in entry else ""
    assert title.lower() == f"# {topic}{entry['question']}".lower(), "the curriculum has another title"
    text = "\n".join(cell.source for cell in notebook.cells)
    assert "pyplot" not in text and "%matplotlib" not in text
    assert not re.search(r"/(home|tmp|root|work)/", text)
    return notebook


@pytest.mark.parametrize("path", EXTRAS, ids=[p.stem for p in EXTRAS])
def test_extra(nursery, path, tmp_path):
    notebook = checked_source(path, EXTRAS[path])
    code = [cell.source for cell in notebook.cells if cell.cell_type == "code"]
    assert max(len(line) for source in code for line in source.split("\n")) <= open_form.WIDE
    notebook.cells.append(nbformat.v4.new_code_cell(solution_of(path).read_text(encoding="utf-8")))
    shutil.copy(path, tmp_path)
    cells = run_cells(nursery, notebook, tmp_path)
    outputs = [output for cell in cells for output in cell.get("outputs", ())]
    assert not [output.text for output in outputs if output.get("name") == "stderr"]

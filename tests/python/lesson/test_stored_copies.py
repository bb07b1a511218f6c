"""What becomes of the copies, guesses and answers that learners have from earlier releases."""

import json
import shutil
from pathlib import Path

import nbformat
import pytest
from nbclient import NotebookClient
from nbclient.exceptions import CellExecutionError

import stored_lessons
from distlab._base import editions
from distlab._grading import handed_in
from distlab._stored import copies
from distlab.cli import main
from distlab.lesson import OpenLesson, _record, _store
from distlab.lesson._open import OutdatedCopyError
from jupyter_driving import environment

CUTS = "01_fundamentals/06_network_partitions.ipynb"
FOLDERS = ["0.2.0/ede/", "0.3.0/dora/", "0.4.0/cy/", "0.5.0/ada/"]


def test_every_sealed_copy_stops_at_its_first_cell():
    stopped = 0
    for data in stored_lessons.read("copies").values():
        code = editions.of({}, json.loads(data)).code
        for name in copies.find_lessons(code):
            with pytest.raises(OutdatedCopyError, match=f"distlab notebooks NEW_FOLDER {name}`"):
                exec(code[0], {})  # noqa: S102
            stopped += 1
    assert stopped == 154


def test_a_sealed_copy_shows_one_sentence_and_keeps_its_answers_when_it_is_saved(tmp_path):
    folder = stored_lessons.unpack("copies", "0.2.0/answered/15_events_streams_schemas/", tmp_path / "ada")
    (path,) = folder.iterdir()
    (before,) = handed_in.collect(tmp_path).submissions
    notebook = nbformat.read(path, 4)
    code_cells = [cell for cell in notebook.cells if cell.cell_type == "code"]
    for cell in code_cells:  # as "Run all" does
        cell.outputs = []
    with pytest.raises(CellExecutionError):
        NotebookClient(notebook).execute(
            env=environment(folder) | {"JPY_SESSION_NAME": str(path)}, cwd=folder
        )
    *records, error = code_cells[0].outputs
    assert error.traceback == [error.evalue] and ". " not in error.evalue
    assert [output.data for output in records] == [{"text/plain": ""}] * 2
    nbformat.write(notebook, path)
    (after,) = handed_in.collect(tmp_path).submissions
    assert after.records == before.records


def contents(folder):
    return {path: path.read_bytes() for path in folder.rglob("*") if path.is_file()}


@pytest.mark.parametrize("stored", FOLDERS)
@pytest.mark.parametrize("options", [[], ["--student"]])
def test_an_update_overwrites_no_work(stored, options, tmp_path, capsys):
    before = contents(stored_lessons.unpack("hand_ins", stored, tmp_path))
    assert main(["notebooks", str(tmp_path), "L01.06", *options]) == 0
    changed = {path.name for path, data in before.items() if path.read_bytes() != data}
    assert changed <= {"start.ipynb", ".distlab-copies"}
    assert CUTS in capsys.readouterr().out.partition(" kept (--force")[2]


def test_a_sealed_copy_is_kept_and_the_way_to_the_new_one_is_named(tmp_path, capsys):
    ((path, data),) = contents(stored_lessons.unpack("copies", "0.2.0/learner/", tmp_path)).items()
    assert main(["notebooks", str(tmp_path), "L04.05"]) == 0
    assert path.read_bytes() == data and "to get it, rename yours" in capsys.readouterr().out


def test_an_unused_copy_is_brought_up_to_date(tmp_path):
    folders = [stored_lessons.unpack("hand_ins", "0.5.0/unused/", tmp_path / "old"), tmp_path / "new"]
    for folder in folders:
        assert main(["notebooks", str(folder), "1", "L08.03"]) == 0
    assert (folders[0] / CUTS).read_bytes() == (folders[1] / CUTS).read_bytes()


@pytest.mark.parametrize("stored", FOLDERS)
def test_new_answers_leave_the_stored_ones_in_place(stored, tmp_path, monkeypatch):
    notebook = stored_lessons.unpack("hand_ins", stored, tmp_path) / CUTS
    monkeypatch.chdir(notebook.parent)
    monkeypatch.delenv("DISTLAB_PREDICTIONS", raising=False)
    monkeypatch.setattr(_record, "is_on", lambda: True)
    monkeypatch.setattr(_record, "_kept", {})
    answer_files = {path: path.read_bytes() for path in Path(".distlab").glob("*.answers")}
    guesses = _store.load()
    (guess,) = (guess for guess in guesses if guess["lesson"] == "L01.06")

    _store.save(guess | {"choice": "other"})
    _store.save(guess | {"question": "Another one?"})
    _record.Record(OpenLesson("L01.06", 3), "who").add("0", "S0")
    assert _store.load()[:-1] == guesses
    assert answer_files and all(path.read_bytes() == data for path, data in answer_files.items())


@pytest.mark.parametrize("stored", FOLDERS[1:])
@pytest.mark.parametrize("source", ["notebook", "folder"])
def test_answers_return_to_their_copy(stored, source, tmp_path, monkeypatch):
    notebook = stored_lessons.unpack("hand_ins", stored, tmp_path) / CUTS
    monkeypatch.chdir(notebook.parent)
    for name in ("DISTLAB_PREDICTIONS", "DISTLAB_LEARNER", "JPY_SESSION_NAME"):
        monkeypatch.delenv(name, raising=False)
    if source == "notebook":
        shutil.rmtree(".distlab")
        monkeypatch.setenv("JPY_SESSION_NAME", str(notebook))
    monkeypatch.setattr(_record, "is_on", lambda: True)
    for state in ("_kept", "_sides"):
        monkeypatch.setattr(_record, state, {})
    _record.resume(lesson := OpenLesson("L01.06", 2))
    assert _record.Record(lesson, "who").line.startswith("Recorded: S2")
    assert _record.Record(lesson, _record.GUESS).entry["version"] == stored.partition("/")[0]

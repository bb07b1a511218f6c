"""What readers and teachers do: run cells again, change parameters, copy lessons and collect guesses."""

import json
import os
from pathlib import Path

import nbformat
import pytest
from nbclient import NotebookClient

import distlab as dl
from distlab.cli import main
from distlab.lesson import _figure, _sources, classroom
from wrong_answers import read_wrong_answers

START = "import distlab as dl\nfrom distlab.lesson import start\nlesson = start('mine', edition=1)"
GUESS = "guess = lesson.guess('How long?', outcomes={'cut': 'Long', 'never': 'Never'}, right='cut')"
PLOT = "dl.plot(([1, 2], [1, 2]), guess=guess)"
COMMIT = "guess.commit('never')"
RAFT, WRONG = _sources.lessons()["L03.02"]["path"], "task.answer(lambda me, request: True)"
NEW = {"lesson": "L03.02", "question": "How long?", "options": ["cut", "never"], "choice": "cut"}
NEW |= {"low": 1, "high": 2, "right": "", "truth": None}


def shown(folder, *sources, **settings):
    """What each cell shows to a reader."""
    notebook = nbformat.v4.new_notebook(cells=[nbformat.v4.new_code_cell(source) for source in sources])
    env = {name: value for name, value in os.environ.items() if not name.startswith("DISTLAB_")}
    env |= {"DISTLAB_LIVE": "1", "DISTLAB_FAST": "1", "PYTHONPATH": str(Path(dl.__file__).parents[1])}
    NotebookClient(notebook).execute(env=env | settings, cwd=str(folder))
    return [str(cell.outputs) for cell in notebook.cells]


def code_of(path):
    return [cell.source for cell in nbformat.read(path, 4).cells if cell.cell_type == "code"]


def test_cells_can_run_again_before_and_after_the_guess(tmp_path):
    cells = shown(tmp_path, START, GUESS, PLOT, START, GUESS, PLOT, COMMIT, GUESS, START, GUESS, PLOT)
    assert "Committed" not in cells[1] and all("Committed" in cells[k] for k in (4, 7, 9))
    assert all('<details class="result" open' in cells[k] for k in (2, 5, 10))


def test_a_reader_whose_run_lacks_a_step_gets_a_note_and_the_scene(tmp_path):
    run = "dl.run('consensus.raft', cold_start=True, duration=2)"
    walk = f"lesson.walk({run}, ('state=leader', 'A.'), ('fault crash', 'B.'))"
    cells = shown(tmp_path, START, walk, "assert not lesson.walks[0].steps")
    assert "Step 2 of this walk" in cells[1] and "distlab-scene" in cells[1]


def test_a_lesson_runs_and_judges_without_anywidget(tmp_path):
    lacking = "import sys\nsys.modules['anywidget'] = None"
    cells = shown(tmp_path, lacking, *code_of(_sources.folder() / RAFT), COMMIT, WRONG)
    assert "Committed" in "".join(cells) and "Not yet" in cells[-1]


def test_a_copy_with_answers_answers_each_task(tmp_path):
    assert main(["notebooks", str(tmp_path / "copies"), "--answers"]) == 0
    for entry in (entry for entry in _sources.lessons().values() if "teaches" in entry):
        code = "\n".join(code_of(tmp_path / "copies" / entry["path"]))
        for name in read_wrong_answers(entry["path"]):
            assert code.count(f'lesson.tasks["{name}"].answer(') == 1
    cells = shown(tmp_path, *code_of(tmp_path / "copies" / RAFT))
    assert "That is right" in "".join(cells)


@pytest.mark.parametrize(
    "kind",
    [{}, {"low": None, "high": None}, {"options": [], "choice": "cut, never"}, {"options": [], "choice": ""}],
)
def test_guesses_for_two_versions_of_a_lesson_are_not_mixed(tmp_path, capsys, kind):
    old = {"lesson": "L03.02", "choice": "A", "right": "C", "low": 1, "high": 900, "truth": 500}
    for name, entry in zip("abc", (old, NEW | kind, NEW | kind), strict=True):
        (tmp_path / f"{name}.json").write_text(json.dumps({"predictions": [entry]}))
    assert main(["guesses", str(tmp_path), "--output", str(tmp_path / "class.png")]) == 0
    assert "2 guesses\nleft out 1 of 3" in capsys.readouterr().out


def test_guesses_are_green_only_if_some_file_has_the_answer():
    for entries, known in (([NEW], False), ([NEW, NEW | {"right": "cut", "truth": 1.5}], True)):
        votes, ranges = classroom(entries).figure.axes
        assert ("green" in votes.get_xlabel()) == (ranges.lines[0].get_color() == _figure.GOOD) == known

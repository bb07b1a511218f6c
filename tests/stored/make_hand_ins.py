"""Write hand_ins.tar.xz: what learners stored with distlab 0.5.0, and the grades that it gave them.

Run this with release 0.5.0 (commit 2d7fdc8a), in a clone with its history. The archive has:

    VERSION/LEARNER/...          the learner's folder: their notebooks, and .distlab/ with guesses and answers
    0.5.0/unused/...             a folder as `distlab notebooks` writes it
    0.5.0/code.json              the code cells of every lesson and laboratory, by its id
    grades.csv                   what `distlab grade --seed 7` wrote for all learners together

The notebooks of 0.2.0, 0.3.0 and 0.4.0 are those releases' own, but 0.5.0 ran them: it was the last release
that could. It records answers in the format of 0.3.0 and 0.4.0, so only the version in them is replaced.
Answers that 0.2.0 recorded itself are in copies.tar.xz. Of all outputs, only the recorded answers are kept.
"""

import io
import json
import os
import shutil
import subprocess
import tarfile
import tempfile
from pathlib import Path

import nbformat
from nbclient import NotebookClient

import distlab
from distlab import cli
from distlab._base import curriculum, editions
from distlab.cli import copies

HERE = Path(__file__).resolve().parent
COMMITS = {"0.3.0": "daeec5463", "0.4.0": "ffda6f8cc"}
LAB = "lab-slack-2022"

RIGHT_GUESS = """
right = guess.key["right"]
ends = dict(low=1, high=50) if guess.number else {}
guess.commit(*([right] if isinstance(right, str) else right), **ends)
"""
WRONG_GUESS = 'guess.commit(min(set(guess.options) - {guess.key["right"]}))'
RIGHT_FORM = '(task,) = lesson.tasks.values()\ntask.answer(task.key["answer"])'
WRONG_FORM = 'lesson.tasks["who"].answer("0")'
WRONG_RULE = "def outgoing(incoming, span_id, new_trace_id):\n    return incoming\n\n\ntask.answer(outgoing)"
RIGHT_RULE = "the code of the key"
DRILL = """
played = lesson.drills[0]
played.drill.diagnose(played.truth.cause, played.truth.place)
played.drill.finish();
"""
RIGHT_THRESHOLD = 'lesson.tasks["threshold"].answer(lab.threshold(round(lab._tipping_point, 3)))'
COSTLY_DESIGN = 'lesson.tasks["design"].answer(lab.design({"by_user.workers": 10}))'

# For each release and learner: the cells that they add at the end of each lesson.
WORK = {
    ("0.2.0", "ede"): {"L01.06": [RIGHT_GUESS, RIGHT_FORM]},
    ("0.3.0", "dora"): {
        "L01.03": [RIGHT_GUESS, RIGHT_RULE],
        "L01.06": [RIGHT_GUESS, RIGHT_FORM],
        "L04.01": [RIGHT_GUESS, RIGHT_FORM],
    },
    ("0.4.0", "cy"): {"L01.06": [WRONG_GUESS, WRONG_FORM, RIGHT_FORM], LAB: [COSTLY_DESIGN]},
    ("0.5.0", "ada"): {
        "L01.06": [RIGHT_GUESS, RIGHT_FORM],
        "L02.09": [RIGHT_GUESS, RIGHT_FORM],
        "L03.04": [RIGHT_GUESS, RIGHT_FORM],
        "L05.04": [RIGHT_GUESS, RIGHT_FORM],
        "L08.03": [RIGHT_GUESS, RIGHT_RULE],
        "L10.04": [RIGHT_GUESS, DRILL],
        LAB: [RIGHT_THRESHOLD, COSTLY_DESIGN],
    },
    ("0.5.0", "bo"): {"L01.06": [WRONG_GUESS, WRONG_FORM], "L08.03": [WRONG_RULE]},
}


def write_copy(version: str, lesson: str, folder: Path) -> Path:
    """Write the student's copy of a lesson as this release handed it out, and return its file."""
    path = (curriculum.lessons() | curriculum.assignments())[lesson]["path"]
    if version == distlab.__version__:
        copies.copy_notebooks(str(folder), kind="student", only=[lesson])
        return folder / path
    if version in COMMITS:
        original = subprocess.check_output(["git", "show", f"{COMMITS[version]}:notebooks/{path}"], cwd=HERE)
        copy = copies.for_students(Path(path), json.loads(original))
    else:
        with tarfile.open(HERE / "copies.tar.xz") as stored:
            copy = json.load(stored.extractfile(f"{version}/student/{path}"))
    (folder / path).parent.mkdir(parents=True, exist_ok=True)
    (folder / path).write_text(json.dumps(copy), encoding="utf-8")
    return folder / path


def answer(file: Path, version: str, learner: str, added_cells: list[str]) -> None:
    """Sign a copy, add the learner's cells, run it, and save it with its recorded answers."""
    notebook = nbformat.read(file, 4)
    notebook.cells[0].source = notebook.cells[0].source.replace(copies.NAME, f"**Name:** {learner}\n\n")
    for cell in notebook.cells:
        cell.source = cell.source.replace('name=""', f'name="{learner}"')
    client = NotebookClient(notebook, timeout=600, resources={"metadata": {"path": str(file.parent)}})
    with client.setup_kernel(env=os.environ | {"DISTLAB_LIVE": "1"}):
        if version in COMMITS:
            client.kc.execute(f"import distlab._core; distlab._core.VERSION = {version!r}", silent=True)
        for position, cell in enumerate(notebook.cells):
            client.execute_cell(cell, position)
        for source in added_cells:
            if source == RIGHT_RULE:
                source = code_of_key(client, notebook)
            notebook.cells.append(nbformat.v4.new_code_cell(source.strip()))
            client.execute_cell(notebook.cells[-1], len(notebook.cells) - 1)
    for cell in notebook.cells:
        cell.metadata.pop("execution", None)
        if cell.cell_type == "code":
            cell.outputs = [out for out in cell.outputs if "distlab/answer" in out.get("metadata", {})]
    notebook.metadata.pop("widgets", None)
    nbformat.write(notebook, file)


def code_of_key(client: NotebookClient, notebook: nbformat.NotebookNode) -> str:
    """Return a cell that answers the running lesson's task with the code of its key."""
    notebook.cells.append(nbformat.v4.new_code_cell('print(task.key["answer"])'))
    client.execute_cell(notebook.cells[-1], len(notebook.cells) - 1)
    code = "".join(output.text for output in notebook.cells.pop().outputs)
    call = next(cell.source for cell in notebook.cells if "\ntask.answer(" in cell.source).splitlines()[-1]
    return f"{code}\n{call}"


def read_code() -> str:
    """Return the code cells of all lessons as JSON."""
    names = curriculum.lessons() | curriculum.assignments()
    return json.dumps({name: editions.installed(name)[0].code for name in names}, indent=0)


def pack(home: Path) -> None:
    """Write the archive, without owners and times."""
    with tarfile.open(HERE / "hand_ins.tar.xz", "w:xz") as archive:
        for file in sorted(home.rglob("*"), key=lambda file: (file.name, file)):
            if file.is_file() and file.suffix not in (".lock", ".png"):
                member = tarfile.TarInfo(file.relative_to(home).as_posix())
                member.size = file.stat().st_size
                archive.addfile(member, io.BytesIO(file.read_bytes()))


def main() -> None:
    assert distlab.__version__ == "0.5.0"
    with tempfile.TemporaryDirectory() as scratch:
        home, handed_in = Path(scratch, "stored"), Path(scratch, "class")
        for (version, learner), lessons in WORK.items():
            (handed_in / learner).mkdir(parents=True)
            for lesson, added_cells in lessons.items():
                print(version, learner, lesson, flush=True)
                file = write_copy(version, lesson, home / version / learner)
                answer(file, version, learner, added_cells)
                shutil.copy(file, handed_in / learner)
        copies.copy_notebooks(str(home / "0.5.0/unused"), only=["L01.06", "L08.03"])
        (home / "0.5.0/code.json").write_text(read_code(), encoding="utf-8")
        cli.main(["grade", str(handed_in), "--seed", "7", "--output", f"{scratch}/grades"])
        shutil.copy(f"{scratch}/grades.csv", home)
        pack(home)


if __name__ == "__main__":
    main()

"""Student copies of lessons with answers in them, as learners hand them in."""

import csv
import json
from pathlib import Path

from distlab import _core, cli
from distlab._base import curriculum, editions
from distlab._base.editions import source_of
from distlab._grading import confinement
from distlab._grading.edition_tasks import TrustedLesson
from distlab.cli import copies
from distlab.lesson import _record
from wrong_answers import read_wrong_answers

CAN_CONFINE = not confinement.find_obstacle()
TRUST = [] if CAN_CONFINE else ["--trust-class"]  # what a teacher adds to `distlab grade` on this system


def code_cell(source, outputs=()):
    return {
        "cell_type": "code",
        "execution_count": None,
        "metadata": {},
        "outputs": [*outputs],
        "source": source,
    }


def is_answer(cell):
    return "\ntask.answer(" in source_of(cell)


class Copy:
    """A student copy. Its methods return the copy."""

    def __init__(self, lesson):
        self.entry = (curriculum.lessons() | curriculum.assignments())[lesson]
        self.file = Path(self.entry["path"]).name
        written = json.loads((curriculum.folder() / self.entry["path"]).read_bytes())
        self.notebook = copies.for_students(Path(self.entry["path"]), written)
        self.cells = self.notebook["cells"]

    def write(self, code, above=(), below=()):
        """Answer with this code, and add cells around it. It may use what the starting cell has defined."""
        (k,) = (k for k, cell in enumerate(self.cells) if is_answer(cell))
        starter, _, call = source_of(self.cells[k]).strip().rpartition("\n")
        self.cells[k : k + 1] = map(code_cell, [starter, *above, f"{code}\n{call}", *below])
        return self

    def record(self, task, *answers, **more):
        """Add the output that these answers leave, one after the other."""
        entry = {"lesson": self.entry["id"], "task": task, "learner": "", "version": _core.VERSION}
        entry |= {"first": answers[0], "last": answers[-1], "attempts": len(answers), "words": ""}
        entry = _record.plain(entry | {"time": 1, "opened": 0, "offered": 0} | more)
        output = {"output_type": "display_data", "data": {}, "metadata": {_record.KEY: entry}}
        self.cells.append(code_cell("", [output]))
        return self

    def code(self):
        return [source_of(cell) for cell in self.cells if cell["cell_type"] == "code"]

    def text(self):
        return json.dumps(self.notebook)

    def save(self, folder, name=None, encoding="utf-8"):
        folder.mkdir(parents=True, exist_ok=True)
        (folder / (name or self.file)).write_text(self.text(), encoding=encoding)
        return self


def key_of(lesson):
    """The key of a lesson's only task, with the `wrong` answers of its solution."""
    trusted = TrustedLesson(editions.installed(lesson)[0])
    (task,) = trusted.tasks.values()
    return task.key | {"wrong": read_wrong_answers(trusted.entry["path"])[task.name]}


def rows_of(path):
    """The rows of a CSV file of grades, by learner."""
    with open(path, encoding="utf-8-sig", newline="") as file:
        return {row["learner"]: row for row in csv.DictReader(file)}


def graded(folder, *options):
    """Run the command; its files go beside the folder."""
    words = ["grade", str(folder), "--output", f"{folder}-grades", "--seed", "7", *TRUST, *options]
    assert cli.main(words) == 0
    return rows_of(f"{folder}-grades.csv")

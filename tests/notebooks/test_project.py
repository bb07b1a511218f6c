"""The stages of the project: their notebooks, and their graders against right and wrong solutions."""

import re

import nbformat
import pytest

import distlab as dl
import open_form
from distlab._base import curriculum
from distlab.cli import main
from distlab.exercises import broadcast, key_value, raft
from distlab.lesson._tasks import grade_rule
from distlab.lesson.graders import project
from handing_in import graded
from test_notebooks import FOLDER, checked_source
from test_open_lessons import faults_of

STAGES = {name: one for name, one in curriculum.assignments(FOLDER).items() if one["kind"] == "project"}
# What each text says of the sweep of its starter.
CLAIMS = {
    "project-1": "v = runs['is_valid']; assert v[0].min() == 1 > v[-1].max() and v[2, 0] < v[2, 1]",
    "project-2": "v = runs['is_valid']; assert v[0] > 0.5 > v[-1]",
    "project-3": "v = runs.mean('availability'); assert v[0] > 0.9 and v[-1] < 0.4 "
    "and min(runs['is_valid']) < 1",
}


class NeverResends(key_value.OneRegister):
    def on_timer(self, name):
        pass


class ExecutesDuplicates(key_value.OneRegister):
    def commit(self, job, old, new):
        super().commit(job, old, new | {"last": {}})


class ForgetsItsLog(raft.Raft):
    def save(self):
        self.persist("term", "voted_for")


class HasOneCandidate(raft.Raft):
    def campaign(self):
        if self.id == "n0":
            super().campaign()


class Silent(broadcast.Broadcast):
    def on_message(self, message):
        pass


MISTAKES = [
    (project.broadcast, broadcast.DoesNotForward, "✗ A perfect network"),
    (project.broadcast, broadcast.SendsOnce, "✗ Loss"),
    (project.broadcast, broadcast.AcknowledgesFromMemory, "✗ Crashes"),
    (project.broadcast, Silent, "✗ A perfect network"),
    (project.store, key_value.WritesWithoutComparing, "✗ Concurrent clients"),
    (project.store, key_value.TrustsSequentialReads, "expected the key 'root' of 'lin-kv'"),
    (project.store, key_value.TrustsLastWriteWins, "expected the key 'root' of 'lin-kv'"),
    (project.store, NeverResends, "✗ Lost messages: requests answered"),
    (project.store, ExecutesDuplicates, "✗ (Lost messages|Late duplicates): every run"),
    (project.raft, raft.ReadsLocally, "✗ Each node is cut off"),
    (project.raft, raft.VotesForAnyLog, "✗ Each node is cut off"),
    (project.raft, raft.ForgetsItsVote, "Two leaders have the same term"),
    (project.raft, ForgetsItsLog, "✗ All nodes crash"),
    (project.raft, HasOneCandidate, "✗ n0 stays down"),
    (project.raft, key_value.OneRegister, "this stage has no services"),
    (project.raft, len, "✗ The answer is a subclass"),
]


@pytest.mark.parametrize(
    ("grader", "node"),
    [
        (project.broadcast, broadcast.Broadcast),
        (project.store, key_value.OneRegister),
        (project.raft, raft.Raft),
    ],
)
def test_the_worked_solution_passes(grader, node):
    assert grader(node).ok


@pytest.mark.parametrize(("grader", "node", "said"), MISTAKES, ids=[one[1].__name__ for one in MISTAKES])
def test_a_mistake_fails_in_the_trial_that_is_made_for_it(grader, node, said):
    found = grade_rule(grader, node)
    assert found.ok is False and re.search(said, repr(found)), found


def test_a_failure_shows_its_run_and_the_line_that_repeats_it():
    found = project.broadcast(broadcast.SendsOnce)
    again = eval(found.note.split("`")[-2], {"dl": dl, "SendsOnce": broadcast.SendsOnce})
    assert again.valid is False and again.why in found.note and found.judged()["evidence"]["scene"]


@pytest.mark.parametrize("name", STAGES)
def test_notebook(nursery, name, tmp_path):
    path = FOLDER / STAGES[name]["path"]
    notebook = checked_source(path, STAGES[name] | {"teaches": []})
    assert not [*open_form.cells(notebook), *open_form.links(notebook, path)]
    last = nbformat.v4.new_code_cell(
        f"{CLAIMS[name]}\nassert task.record.entry is None\nexec(task.key['answer'])"
    )
    assert not faults_of(nursery, tmp_path, "open_lesson.faults", [*notebook.cells, last])


def test_a_class_is_graded(tmp_path):
    name = "project-1"
    for learner, flag in {"ada": "--answers", "bo": "--student", "cy": "--student"}.items():
        assert main(["notebooks", str(tmp_path / "class" / learner), name, flag]) == 0
    file = tmp_path / "class/cy" / STAGES[name]["path"]
    file.write_bytes(file.read_bytes().replace(b"raise NotImplementedError", b"pass"))
    rows, column = graded(tmp_path / "class"), f"{name} broadcast"
    results = {learner: row[column] for learner, row in rows.items()}
    assert results == {"ada": "right", "bo": "unanswered", "cy": "wrong"}

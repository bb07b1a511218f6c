"""What a teacher gets for a small class. The learners' code runs in this process."""

from pathlib import Path

import pytest

import transcripts
from distlab._grading import confinement, limits, rules
from distlab.lesson.graders import seeds
from handing_in import Copy, code_cell

CELLS = [
    'import distlab as dl\nlesson = dl.lesson.start("sums", edition=1)',
    'guess = lesson.guess("Up or down?", outcomes={"up": "Up", "down": "Down"}, right="up")',
    """from distlab.lesson import Finding, Goal
size = lesson.find_number(
    "size", "How many?", label="Servers", values=[1, 2, 3, 4], answer_key=dict(answer=3),
    grader=lambda n: Finding(Goal("Servers", n, at_least=3, at_most=3)),
)""",
    """from distlab.lesson.graders.seeds import varied
task = lesson.write_rule(
    "double", "Double it.", answer_key=dict(answer="def double(x):\\n    return 2 * x"),
    grader=lambda rule: Finding(Goal("It doubles", rule(varied(4)) == 2 * varied(4))),
)""",
    "def double(x):\n    return None\ntask.answer(double)",
]


@pytest.fixture(autouse=True)
def without_processes(monkeypatch):
    timed = rules._timed
    monkeypatch.setattr(rules, "_timed", lambda rule, program, is_apart: timed(rule, program, False))
    monkeypatch.setattr(limits, "results", lambda jobs, _: ((k, job()) for k, job in enumerate(jobs)))
    monkeypatch.setattr(limits, "unenforced", str)
    monkeypatch.setattr(confinement, "find_obstacle", str)
    yield
    seeds.use(0)


def notebook(path, returns="None", size=(), guess=None, edit=("", ""), **recorded):
    """Save the lesson with a learner's code, their answers in order, and an edit of its text."""
    copy = Copy.__new__(Copy)
    copy.entry = {"id": "sums"}
    copy.cells = [code_cell(source.replace("None", returns).replace(*edit)) for source in CELLS]
    copy.notebook = {"cells": copy.cells, "metadata": {}, "nbformat": 4, "nbformat_minor": 4}
    if size:
        copy.record("size", *({"answer": value} for value in size), **recorded)
    if guess:
        copy.record("(guess)", {"choice": [guess]})
    copy.save(Path(path).parent, Path(path).name)


@transcripts.each_case(__file__)
def test_session(case):
    transcripts.check(case, globals())

"""Lessons are graded by the teacher's notebook or the package's, never by their own key."""

import json
from pathlib import Path

import pytest

from distlab import cli
from distlab._grading import handed_in, trusted_notebook
from distlab.cli import copies
from distlab.lesson import classroom
from handing_in import Copy, code_cell, graded

FORM = """
import distlab as dl
from distlab.lesson import Finding, Goal
lesson = dl.lesson.start("lab", edition=1)

guess = lesson.guess("Busy?", outcomes={"a": "Yes", "b": "No"}, right="a", number="Share", unit="%", at=0.5)

runs = dl.sweep("queueing.station", arrival_rate=[0.2, 0.5], service="1s", jobs=5000, reps=2, seed=1)
runs.plot(y="utilisation", guess=guess)

BEST = 2
task = lesson.find_number(
    "size", "How many?", label="N", values=[1, 2, 3], answer_key=dict(answer=BEST),
    grader=lambda n: Finding(Goal("Fits", n == BEST)),
)
"""
RULES = """
from distlab.lesson.graders.seeds import varied
def grader(rule):
    return Finding(Goal("Doubles", rule(varied(4)) == 2 * varied(4)))
task = lesson.write_rule("twice", "Do.", grader=grader, answer_key=dict(answer="double = lambda n: n + n"))

def double(n): return 0
task.answer(double)

task = lesson.find_number("last", "?", label="N", values=[1, 2], grader=lambda n: Finding(Goal("Is", n == 1)))
task.answer(1)
"""
EASIER = FORM.replace("BEST = 2", "BEST = 3").replace('right="a"', 'right="b"')


class Own(Copy):
    def __init__(self, text, name="lab"):
        self.entry, self.file = {"id": name}, "lab.ipynb"
        self.cells = [code_cell(source) for source in text.replace('"lab"', f'"{name}"').split("\n\n")]
        self.notebook = {"cells": self.cells, "metadata": {}}

    def answered(self, size):
        guess = {"choice": ["b"], "low": ["1"], "high": ["2"]}
        return self.record("size", {"answer": size}).record("(guess)", guess)


@pytest.fixture(autouse=True)
def here(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def results(title, *options):
    return {name: row[title] for name, row in graded(Path("in"), *options).items()}


def test_only_the_teachers_key_counts(capsys):
    Own(FORM).save(Path("mine"))
    Own(EASIER).save(Path("mine/.ipynb_checkpoints"))
    given = {
        "alabi": (FORM.replace("jobs=5000", "jobs=9").replace("BEST = 2", "BEST=2  # hm"), 2, "right"),
        "key": (EASIER, 3, "wrong"),
        "edition": (EASIER.replace("edition=1", "edition=7"), 3, "wrong"),
        "none": (EASIER.replace(", edition=1", ""), 3, "wrong"),
        "question": (FORM.replace("How many?", "How few?"), 2, "not graded"),
    }
    for name, (text, size, _) in given.items():
        Own(text).answered(size).save(Path("in"), f"{name}_lab.ipynb")
    assert results("lab size", "--lessons", "mine") == {name: one[2] for name, one in given.items()}
    said = capsys.readouterr().out
    assert "0 of 5 right" in said and "key, lab: the code of its task differs" in said
    assert "alabi, lab" not in said
    rows = graded(Path("in"))
    assert [(row["lab size"], row["right"]) for row in rows.values()] == [("not graded", "")] * len(given)
    assert f"No installed lesson has this name; {trusted_notebook.ADVICE}" in capsys.readouterr().out
    assert cli.main(["guesses", "in"]) == 0
    assert "drawn without the answer" in capsys.readouterr().out


def test_rules_meet_the_teachers_grader_on_hidden_seeds():
    text = FORM + RULES
    Own(text).save(Path("mine"))
    given = {
        "right": text.replace("return 0", "return 2 * n"),
        "wrong": text.replace("return 0", "return 8").replace("== 2 * varied(4)", "> 0"),
        "unanswered": text,
    }
    for name, written in given.items():
        Own(written).save(Path("in", name))
    assert results("lab twice", "--lessons", "mine/lab.ipynb") == {name: name for name in given}


def test_formatters_and_a_withheld_key_change_no_task():
    text = FORM + 'def judge(n):\n    """ Fits? """\nlesson.find_number("more", "?", grader=judge)'
    Own(text).save(Path("mine"))
    own, _ = trusted_notebook.read([Path("mine")], [])
    edits = {" Fits? ": "Fits?", "Finding, Goal": "Goal, Finding", "answer_key=dict(answer=BEST),": ""}
    for old, new in edits.items():
        cells = text.replace(old, new).split("\n\n")
        assert trusted_notebook.match("lab", cells, own) == trusted_notebook.Match(
            own[0], {"size": "", "more": ""}
        )
    assert trusted_notebook.match("lab", text.replace("answer=BEST", "answer=3").split("\n\n"), own).notes


@pytest.mark.parametrize("rest", [" ______", "\n\n# Queues", copies.NAME.partition("\n")[2]])
def test_those_who_did_not_sign_are_not_one_learner(rest):
    copy = Copy("L01.06")
    copy.cells[0]["source"] = f"**Name:**{rest}"
    copy.save(Path("in")).save(Path("in"), f"Copy of {copy.file}")
    assert [one.signed for one in handed_in.collect(Path("in"))[0]] == ["", ""]


def test_a_solution_in_the_teachers_notebook_is_not_lent():
    Own(FORM + RULES.replace("return 0", "return 2 * n")).save(Path("mine"))
    Own(FORM + RULES.replace("def double(n): return 0\n", "")).save(Path("in/ada"))
    assert results("lab twice", "--lessons", "mine") == {"ada": "error"}


def test_a_class_with_two_versions_is_graded_by_each_ones_key():
    for learner, text in {"first": FORM, "second": EASIER}.items():
        Own(text).save(Path("mine", learner))
        Own(text).answered(2).save(Path("in", learner))
    Own(FORM.replace("BEST = 2", "BEST = 2\nBEST -= 1")).answered(1).save(Path("in/changed"))
    expected = {"first": "right", "second": "wrong", "changed": "not graded"}
    assert results("lab size", "--lessons", "mine") == expected
    assert set(results("lab size", "--lessons", "mine/second").values()) == {"wrong"}


def test_a_copy_of_another_version_is_graded_once_its_notebook_is_named(capsys):
    name = "L01.06"
    Own(FORM, name).save(Path("handed_out"))
    Own(FORM, name).answered(2).save(Path("in/ada"))
    assert results(f"{name} size") == {"ada": "not graded"}
    assert trusted_notebook.ADVICE in capsys.readouterr().out
    assert results(f"{name} size", "--lessons", "handed_out") == {"ada": "right"}


def test_a_change_outside_of_the_task_does_not_hinder_grading():
    copy = Copy("L01.06")
    copy.cells.append(code_cell('dl.run("queueing.station", jobs=100)'))
    copy.record("who", "2").save(Path("in/ada"))
    assert results("L01.06 who") == {"ada": "right"}


@pytest.mark.parametrize("source", ["in", "ada.json"])
def test_the_picture_of_guesses_has_the_teachers_answer(source, monkeypatch):
    Own(FORM).save(Path("mine"))
    Own(EASIER.replace('"1s"', '"0.1s"')).answered(3).save(Path("in/ada"))
    saved = {
        "lesson": "lab",
        "question": "Busy?",
        "choice": "b",
        "right": "b",
        "low": 1,
        "high": 9,
        "truth": 5,
    }
    Path("ada.json").write_text(json.dumps({"predictions": [saved]}))
    drawn = []
    monkeypatch.setattr("distlab.lesson.classroom", lambda given: drawn.extend(given) or classroom(given))
    assert cli.main(["guesses", source, "--lessons", "mine"]) == 0
    assert [(one["right"], one["truth"]) for one in drawn] == [("a", pytest.approx(50, abs=2))]


@pytest.mark.parametrize(
    ("path", "said"),
    [
        ("absent", "no file or folder"),
        (".", "apart from"),
        ("in/ada", "apart from"),
        ("plain", "edition=N"),
        ("broken", "is not Python"),
        ("list.ipynb", "not a notebook"),
    ],
)
def test_lessons_that_cannot_grade(path, said, capsys):
    for folder, text in {"in/ada": FORM, "plain": "1", "broken": FORM + "("}.items():
        Own(text).save(Path(folder))
    Path("list.ipynb").write_text("[]")
    assert cli.main(["grade", "in", "--lessons", path]) == cli.EXIT_MISTAKE
    assert said in capsys.readouterr().err


DERIVES = """
task = lesson.write_rule(
    "base", "Do.", answer_key=dict(answer="class A: n = 1"),
    grader=lambda kind: Finding(Goal("Has 1", type("B", (kind,), {})().n == 1)),
)

class A: n = 0
task.answer(A)

other = lesson.write_rule("keyless", "Do.", grader=lambda kind: Finding(Goal("Has 1", kind().n == 1)))
other.answer(A)
"""


def test_a_grader_that_needs_the_answer_in_its_process_gets_it_and_is_named(capsys):
    Own(FORM + DERIVES).save(Path("mine"))
    Own(FORM + DERIVES.replace("n = 0", "n = 1")).save(Path("in/ada"))
    row = graded(Path("in"), "--lessons", "mine")["ada"]
    assert row["lab base"] == row["lab keyless"] == "right"
    said = capsys.readouterr().out
    assert "can read the key" in said.partition("  lab base:")[2].splitlines()[1]
    assert "key has no answer" in said.partition("  lab keyless:")[2].splitlines()[1]

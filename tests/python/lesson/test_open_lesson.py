"""A lesson with an edition stands alone, and its tasks have their keys in their calls."""

import subprocess
import sys

import pytest

import distlab as dl
from distlab._studies.explore.answers import Request, Sweeps
from distlab._studies.explore.subject import Subject
from distlab.lesson import Finding, Goal, OpenLesson, _guarantees, _record

ALONE = """
import distlab as dl
from distlab._base import curriculum
curriculum.places = None
lesson = dl.lesson.start("L06.03", edition=2)
lesson.walk(dl.run(dl.preset("blocking_raft"), nodes=3, duration=2), ("state=candidate", "{actor} stands."))
guess = lesson.guess("?", number="Height", at=2)
dl.plot(([1, 2], [3, 4]), guess=guess)._ipython_display_()
lesson.find_number("n", "As in L06.01", label="N", values=[1, 2], grader=lambda n: dl.lesson.Finding())
print(guess.measured)
"""


def test_it_needs_no_curriculum(monkeypatch):
    monkeypatch.delenv("DISTLAB_FAST", raising=False)
    assert subprocess.check_output([sys.executable, "-c", ALONE], text=True).strip() == "4.0"


def test_answers_return_only_to_their_edition(tmp_path, monkeypatch):
    monkeypatch.setenv("DISTLAB_PREDICTIONS", str(tmp_path / "guesses.json"))
    monkeypatch.setattr(_record, "is_on", lambda: True)
    monkeypatch.setattr(_record, "_kept", {})
    lessons = [OpenLesson("L01.06", 1), OpenLesson("L01.06", 2), OpenLesson("L01.06", 3)]
    for k, lesson in enumerate(lessons):
        _record.Record(lesson, "who").add(k, "")
    _record._kept.clear()
    assert [_record.Record(lesson, "who").entry["first"] for lesson in lessons] == [0, 1, 2]
    assert (tmp_path / "guesses.L01.06@2.answers").is_file()


def test_an_unknown_kind_of_warning():
    with pytest.raises(ValueError, match="did you mean 'unsettled'"):
        dl.lesson.start("mine", edition=1, expects={"unsetled": ["queueing.station"]})


@pytest.mark.parametrize("expected", ["queueing.station", "caching.tier"])
def test_sliders_hide_only_what_the_lesson_expects(expected):
    params = {"arrival_rate": 200, "service": "exponential(10ms)", "jobs": 500}
    subject = Subject("dl.queueing.station")
    request = Request(dl.queueing.station, params, None, 1, 1, None, {"view": "numbers"}, subject)
    _guarantees.expect({"model": [expected]})
    remark = Sweeps(request.model, 1).run_request(request)[1]
    assert ("steady state" in remark) == (expected == "caching.tier")


def design(**key):
    def grader(size):
        return Finding(Goal("Size", size, at_least=2))

    return OpenLesson("mine", 2).choose_design("d", "", size=("Size", [1, 2]), grader=grader, answer_key=key)


def test_the_key_of_a_task():
    task = design(
        answer={"size": 2}, replies={"size=1": "Too {small}."}, solution="\n    Take **two**.\n    "
    )
    found = task.answer(size=1)
    assert "Too {small}." in found.reply and "<p>Take <strong>two" in found.solution and task.answer(size=2)


@pytest.mark.parametrize(
    ("key", "words"),
    [
        ({"anwser": 1}, "did you mean 'answer'"),
        ({"answer": {"size": 3}}, "answer_key of 'd' does not fit.*size must be one of"),
        ({"replies": {"1": "No."}}, "'size=1', 'size=2'"),
    ],
)
def test_a_wrong_key(key, words):
    with pytest.raises(ValueError, match=words):
        design(**key)


def test_a_mistake_in_a_policy_is_a_verdict():
    def grader(rule):
        run = dl.run("services.graph", retry=rule, error_probability=0.5, jobs=50)
        return Finding(Goal("Served", run["success_ratio"], at_least=0.9))

    def retry(attempt):
        return 1 / (attempt - attempt)

    found = OpenLesson("mine", 2).write_rule("retry", "", grader=grader).answer(retry)
    assert found.ok is False and "ZeroDivisionError" in found.note and "attempt - attempt" in found.note


def test_a_drill_is_practice_unless_it_is_graded(monkeypatch):
    lesson = OpenLesson("mine", 2)
    monkeypatch.setattr("distlab.lesson._drill.LessonDrill.static", lambda _: "")
    for how in ({}, {"graded": True}):
        lesson.drill("partition", seed=1, **how)
    assert [drill.graded for drill in lesson.drills] == [False, True]

"""Guesses and tasks of an open lesson: what they refuse, show and record. No kernel is started."""

import math
from types import SimpleNamespace
from unittest.mock import Mock

import numpy as np
import pytest

from distlab.lesson import Finding, Goal, OpenLesson, _lab_tasks, _parameters, _record, _tasks, start
from distlab.lesson._guess import Poll
from distlab.lesson.labs import _lab
from distlab.lesson.labs._changes import Change
from notebook_stand_in import Notebook

OPTIONS = {"a": "One", "b": "Two"}


@pytest.fixture
def notebook(monkeypatch):
    notebook = Notebook(monkeypatch)
    notebook.has_reader = True
    return notebook


@pytest.fixture
def lesson(notebook):
    return OpenLesson("queues", 1)


def find_number(lesson, **changes):
    usual = {
        "label": "Size",
        "values": [1, 3],
        "grader": lambda size: Finding(Goal("Size", size, at_least=3)),
    }
    return lesson.find_number("size", "How many?", **usual | changes)


def test_an_authors_mistakes_are_named(lesson):
    for mistake, reason in [
        (lambda: start("a", expects={}), "names no edition"),
        (lambda: start("a", "what", edition=1), "shows no header"),
        (lambda: start("a", edition=1, expects=[]), "must be a dict"),
        (lambda: start("a", edition=1, expects={"model": "x"}), "must be a dict"),
        (lambda: start(" ", edition=1), "needs a name"),
        (lambda: start(3, edition=1), "needs a name"),
        (lambda: lesson.guess("", unit="s"), "belong to a guess with number="),
        (lambda: lesson.guess("", at=0), "belong to a guess with number="),
        (lambda: lesson.guess("", measured=0), "belong to a guess with number="),
        (lambda: lesson.guess("", story="1"), "story must be the list"),
        (lambda: lesson.guess("", story=1), "story must be the list"),
        (lambda: lesson.guess("", replies=["a"]), "a text for each"),
        (lambda: lesson.guess("", replies={"a": 1}), "a text for each"),
        (lambda: lesson.guess("", replies={"a": "b"}), "need options"),
        (lambda: lesson.guess("", right="a"), "need options"),
        (lambda: lesson.guess("", order=OPTIONS, right="ab"), "must list all"),
        (lambda: Poll(lesson, ""), "has one of"),
        (lambda: Poll(lesson, "", order=OPTIONS, outcomes=OPTIONS), "has one of"),
        (lambda: Poll(lesson, "", curves=OPTIONS, y="y"), "go together"),
        (lambda: Poll(lesson, "", curves=OPTIONS, x=("x", [1])), "go together"),
        (lambda: Poll(lesson, "", outcomes={"a": "", "b c": ""}), "must be names"),
        (lambda: Poll(lesson, "", outcomes=OPTIONS).commit("a", low=0), "no range"),
        (lambda: Poll(lesson, "", outcomes=OPTIONS).commit("a", high=0), "no range"),
        (lambda: find_number(lesson, values=[1]), "2 to 64"),
        (lambda: find_number(lesson, values=range(65)), "2 to 64"),
        (lambda: find_number(lesson, grader=3), "must be a function"),
        (lambda: find_number(lesson, hints="Think"), "a list of texts"),
        (lambda: find_number(lesson, answer_key=3), "must be a dict"),
        (lambda: find_number(lesson, answer_key={"solution": 3}), "must be text"),
        (lambda: find_number(lesson, answer_key={"replies": {1: ""}}), "cannot have replies"),
        (lambda: find_number(lesson).answer(1.5), "whole number"),
        (lambda: find_number(lesson).answer(1, answer=1), "either as one value"),
        (lambda: find_number(lesson).answer(size=1), "expected the keywords"),
        (lambda: find_number(lesson).show_solution(), "after your first answer"),
        (lambda: lesson.write_rule("a", "", grader=min, answer_key={"answer": 3}), "code as text"),
        (lambda: lesson.write_rule("a", "", grader=min, answer_key={"answer": "def"}), "does not fit"),
    ]:
        with pytest.raises((TypeError, ValueError), match=reason):
            mistake()


def test_a_guess_says_what_to_type_and_then_what_was_committed(lesson, notebook):
    ends = {"low": ["3"], "high": ["3"]}
    for asked, filled, yours, arguments, committed in [
        ({"outcomes": {"a": "One"}}, {"choice": ["a"]}, "with your choice.", '"a"', '"a"'),
        (
            {"number": "Delay", "unit": "ms"},
            ends,
            "in ms. Run this in a new cell, with your range.",
            "low=1, high=2",
            "3 to 3",
        ),
        (
            {"order": OPTIONS, "number": "Delay"},
            ends | {"order": ["b", "a"]},
            "sure of. Run this in a new cell, with your order and your range.",
            '"a", "b", low=1, high=2',
            '"b", "a"; 3 to 3',
        ),
    ]:
        lesson.key = {"guess": {"right": ["b", "a"]}}
        poll = Poll(lesson, "What?", **asked)
        poll.ask()
        assert f"{yours} It opens the plot below. lesson.prediction.commit({arguments})" in notebook.read()
        poll._take(filled)
        assert notebook.read().endswith(f"Committed: {committed}. The plot below is open.")
        for question in ("What?", "Why?"):
            again = Poll(lesson, question, **asked)
            again.resume(poll)
            assert (again.committed is not None) == (question == "What?")


def test_flaws_of_an_answer_key_are_found(lesson):
    for kind, key, flaws in [
        ("order", {"right": ["b", "a"]}, []),
        ("order", {"right": ["a", "b"]}, ["the notebook lists the options in the right order"]),
        ("order", {}, ["the answer key lacks the order"]),
        ("outcomes", {"right": "c"}, ["the answer key lacks the right option"]),
        ("outcomes", {"right": "a", "replies": {}}, ["the answer key needs one reply for each option"]),
    ]:
        lesson.key = {"guess": {"replies": OPTIONS} | key}
        assert Poll(lesson, "", **{kind: OPTIONS}).flaws() == flaws


def test_a_record_counts_different_answers_and_a_solution_opened_too_early(lesson):
    task = find_number(lesson, answer_key={"solution": "Three."})
    assert (task.record.line, task.record.receipt(), task.record.warning()) == ("", {}, "")
    task.answer(1)
    assert task._take({"answer": ["0"]})["recorded"]["mark"] == "dl-attempt-1"
    assert task.record.line == "Recorded: 1. The last answer counts."
    task.answer(2)
    task.show_solution()
    assert task.record.line == "Recorded: 2 (attempt 2, solution opened). The last answer counts."
    assert (task.record.entry["offered"], task.record.entry["opened"]) == (1, 2)
    assert "dl-attempt-2" in task.record.warning()
    for damaged in ([], {}, task.record.entry | {"attempts": 0}, task.record.entry | {"words": 1}):
        assert not _record.is_entry(damaged)


def test_the_solution_of_a_solved_task_is_free(lesson):
    task = find_number(lesson, answer_key={"solution": "Three."})
    task.answer(3)
    task.answer(1)
    task.show_solution()
    assert (task.record.entry["offered"], task.record.entry["opened"]) == (0, 0)


def test_answers_are_recorded_as_plain_data_except_in_tests_and_the_book(notebook, monkeypatch):
    for has_reader, fast, book, is_on in [
        (True, 1, 0, True),
        (False, 1, 0, False),
        (False, 0, 0, True),
        (True, 0, 1, False),
    ]:
        notebook.has_reader = has_reader
        monkeypatch.setenv("DISTLAB_FAST", str(fast))
        monkeypatch.setenv("DISTLAB_BOOK", str(book))
        assert _record.is_on() is is_on
    assert _record.plain([{2, 1}, np.arange(2), math.inf, 1j]) == [[1, 2], [0, 1], "Infinity", "1j"]


def test_a_typed_task_lists_its_options_unless_they_are_many(lesson, notebook):
    for count in (12, 13, 64):
        find_number(lesson, values=range(count))
        assert ("From 0" in notebook.read()) == (count > 12)
    for several, legend, example in [(True, "all that apply", '["a"]'), (False, "Choose one", '"a"')]:
        task = lesson.read_evidence("log", "", evidence="", options=OPTIONS, grader=min, several=several)
        assert legend in task.fields()
        assert legend in task.typed()
        assert notebook.read().endswith(f".answer({example})")


def order_task(lesson, *times):
    events = {key: (time, key.upper()) for key, time in zip("abcdefg", times, strict=False)}
    walk = Mock(find=lambda time: SimpleNamespace(time=time))
    return _tasks.OrderTask(lesson, "order", "", walk, events, ())


def test_an_order_is_judged_by_its_inversions(lesson):
    lesson.key = {"tasks": {"order": {"answer": ["a", "b", "c"], "replies": {"a": "Later."}}}}
    task = order_task(lesson, 2, 0.5, 1)
    assert [answer for _, answer in task.answers() if task.answer(answer)] == [["b", "c", "a"]]
    finding = task.answer(["a", "b", "c"])
    assert [goal.measured.split() for goal in finding.goals] == [["2"], ["at", "500", "ms"], ["at", "2", "s"]]
    assert "Later." in finding.reply
    assert [call.args[1] for call in task.walk.add.call_args_list] == ["B", "C", "A"]
    for answer in ("abc", ["a", "b", "b"]):
        with pytest.raises(ValueError, match="expected a list"):
            task.answer(answer)
    for times, reason in [
        ((2, 1), "3 to 6"),
        (range(7), "3 to 6"),
        ((2, 1, 1), "same time"),
        (range(6), "right order"),
    ]:
        with pytest.raises(ValueError, match=reason):
            order_task(lesson, *times)


def test_a_parameter_is_explained_in_the_first_cell_that_uses_it(notebook):
    notebook.events.register("post_run_cell", print)
    notebook.user_ns["model"] = "queueing.station"
    _parameters.explain()
    _parameters.explain()
    _, explainer = notebook.events.callbacks["post_run_cell"]
    for source, success, explained in [
        ("dict(seed=1)", True, []),
        ("dl.run(model, servers=1)", False, []),
        ("dl.run(model, servers=2, seed=1, other=3, **rest)", True, ["servers", "seed"]),
        ("dl.run(model, servers=2, seed=1, other=3, **rest)", True, ["servers", "seed"]),
        ("dict(servers=3); print(jobs=1); dl.fault(at=1, jobs=2)", True, ["at"]),
        ("lesson.walk(dl.run(jobs=1))", True, []),
        ("%time dl.run(jobs=1)", True, []),
        (
            "dl.run(dl.preset('postgresql_standby'), dl.preset(x), dl.preset(), followers=2)",
            True,
            ["followers"],
        ),
    ]:
        explainer(SimpleNamespace(success=success, info=SimpleNamespace(raw_cell=source, cell_id=None)))
        rows = "".join(notebook.shown).split("<tr><td><code>")[1:]
        assert [row.partition("<")[0] for row in rows] == explained
        assert bool(notebook.read()) == bool(explained)


def test_the_meaning_of_a_parameter_has_its_unit_and_its_choices_but_no_bugs():
    for name, facts, meaning in [
        ("delay", {"unit": "s"}, "Text. A bare number is in s."),
        ("mode", {"unit": "1", "choices": ["a", "b"]}, "Text. One of `a`, `b`."),
        ("bug", {"choices": ["a"]}, "Text."),
    ]:
        assert (
            _parameters._meaning(SimpleNamespace(name=name, doc="Text.", get=facts.get, **facts)) == meaning
        )


class Pool(_lab.Laboratory):
    """Tips above a load of 30, except with the first seed. A run is just its settings."""

    model = ""
    sought = _lab.Threshold("load", "1/s", 10, 100)

    @property
    def system(self):
        return {"servers": 1, "load": 50}

    def inputs(self):
        return []

    def at(self, value):
        return {"load": value}

    def tips(self, run):
        return (run["load"] > 30) != (run["seed"] == _lab.SEEDS[0])

    def changeable(self):
        return {"servers": Change("Servers", 1, 9)}

    def cost(self, system):
        return system["servers"]

    def budget(self):
        return 4

    def _trials(self, system, draws):
        def goals(run):
            return [Goal("Load", run["load"]), Goal("Servers", run["servers"], at_least=run["load"])]

        return [_lab.Trial(f"Load {load}", self.at(load), goals) for load in (2, 3, 4)]


def test_a_threshold_is_where_most_seeds_tip(lesson, monkeypatch):
    monkeypatch.setattr(_lab, "simulate", lambda _, **settings: settings)
    lab = Pool("Ann")
    assert lab._tipping_point == pytest.approx(30, rel=0.01)
    assert lab.fixed == {"servers": 1}
    task = lesson.find_threshold("load", "", lab=Pool)
    for value, is_near in [(27, False), (28, True), (32, True), (33, False)]:
        finding = task.answer(lab.threshold(value))
        assert (finding.ok, finding.note == "") == (is_near, is_near)
    assert "with the numbers of Ann" in task.record.line
    for mistake, reason in [
        (lambda: task.answer(30), "expected lab.threshold"),
        (lambda: task.answer(_lab.Estimate(None, 30)), "of this laboratory"),
        (lambda: lab.threshold(0), "positive number in 1/s"),
        (lambda: lab.threshold(math.inf), "positive number in 1/s"),
        (lambda: Pool("x" * 200).design(3), "expected a dict"),
        (lambda: Pool("x" * 201), "at most 200"),
        (lambda: Pool(3), "must be a text"),
    ]:
        with pytest.raises((TypeError, ValueError), match=reason):
            mistake()


def test_a_design_is_shown_in_the_first_trial_that_it_fails(lesson, monkeypatch):
    class SettingsAsRun(dict):
        warnings = ()

    monkeypatch.setattr(_lab_tasks, "simulate", lambda _, **settings: SettingsAsRun(settings))
    task = lesson.change_system("pool", "", lab=Pool)
    for servers, words in [(5, "over the budget"), (4, "leave a margin"), (2, "the trial *Load 3*")]:
        finding = task.answer(Pool().design(servers=servers))
        assert words in finding.note
        assert finding.ok == (servers == 4)
    assert finding.original == finding.mine | {"servers": 1}
    assert task.record.entry["last"] == {"name": "", "changes": {"servers": 2}}
    assert "not graded" in task.record.line
    design = SimpleNamespace(changes={"servers": 2, "topology": {"db": {"queue": 1}}}, system={})
    unused = [{"servers": "Sometimes idle", "db.queue": "Idle"}, {"db.queue": "Idle"}]
    assert _lab_tasks._without_effect(design, unused) == "Idle.\n\n"

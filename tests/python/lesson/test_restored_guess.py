"""A guess survives a restart of the kernel, whatever its kind and the release that recorded it."""

import json

import pytest

from distlab.lesson import OpenLesson, _record, _store
from notebook_stand_in import Notebook

OPTIONS = {"a": "One", "b": "Two"}
CHOICE = {"outcomes": OPTIONS, "right": "a"}
NUMBER = {"number": "Delay", "unit": "ms", "measured": 2}
CURVES = {"curves": {"a": ("Up", [1, 2]), "b": ("Down", [2, 1])}, "x": ("x", [1, 2]), "y": "y", "right": "a"}


@pytest.fixture
def notebook(monkeypatch, tmp_path):
    notebook = Notebook(monkeypatch)
    notebook.has_reader = True
    monkeypatch.setenv("DISTLAB_PREDICTIONS", str(tmp_path / "predictions.json"))
    return notebook


def ask_in_a_new_kernel(question="What?", edition=1, **how):
    _record._kept.clear()
    return OpenLesson("mine", edition).guess(question, **how)


@pytest.mark.tier(5)
def test_each_kind_comes_back_and_a_second_guess_is_refused(notebook):
    ends = {"low": 1, "high": 2.5}
    kinds = [
        (CHOICE, ["b"], {}),
        (CURVES, ["b"], {}),
        ({"order": OPTIONS, "right": ["b", "a"]}, ["a", "b"], {}),
        (NUMBER, [], ends),
        (CURVES | NUMBER, ["a"], ends),
    ]
    for edition, (how, options, numbers) in enumerate(kinds, 1):
        first = ask_in_a_new_kernel(edition=edition, **how)
        assert first.committed is None
        assert "run all cells first" in notebook.read()
        first.commit(*options, **numbers)
        entry = first.record.entry
        notebook.read()
        again = ask_in_a_new_kernel(edition=edition, **how)
        assert again.committed == first.committed and "Committed: " in notebook.read()
        assert again._take({"choice": ["a"], "low": ["7"], "high": ["8"]})["committed"] == first.committed
        assert "You have committed already" in notebook.read() and again.record.entry == entry


def test_a_changed_question_is_asked_anew(notebook):
    ask_in_a_new_kernel(**CHOICE).commit("a")
    for question, choice in [("Why?", "a"), ("How?", "b")]:
        changed = ask_in_a_new_kernel(question, **CHOICE)
        assert changed.committed is None
        changed.commit(choice)
        assert ask_in_a_new_kernel(question, **CHOICE).committed == {"choice": [choice]}
    original = ask_in_a_new_kernel(**CHOICE)  # the edits are undone, or this is another copy
    assert original.committed == {"choice": ["a"]} and original.record.line.startswith("Recorded: One")
    assert ask_in_a_new_kernel(**CHOICE | {"outcomes": {"a": "Two", "b": "One"}}).committed is None
    notebook.has_reader = False  # as in an export, whose readers have not guessed
    assert ask_in_a_new_kernel("How?", **CHOICE).committed is None


def test_of_an_earlier_record_the_first_guess_counts_if_it_fits(notebook, tmp_path):
    entry = {"lesson": "mine", "task": "(guess)", "learner": "", "version": "0.2.0", "words": "One"}
    entry |= {"attempts": 2, "time": 1, "opened": 0, "offered": 0, "last": {"choice": ["a"]}}
    fitting = {"choice": ["b"]}
    for first in (fitting, {"choice": ["c"]}, {"choice": 1}, fitting | {"low": [], "high": []}, "b", {}):
        (tmp_path / "predictions.mine@1.answers").write_text(json.dumps([entry | {"first": first}]))
        guess = ask_in_a_new_kernel(**CHOICE)
        assert guess.committed == (first if first == fitting else None)
        guess._save()
        assert guess.record.entry["attempts"] == 2 and not _store.load()

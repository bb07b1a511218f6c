"""The guesses that a learner's copy saves: the first one stays, and none is lost."""

import json
import os
import subprocess
import sys
from pathlib import Path

import pytest

import distlab as dl
from distlab._base import editions
from distlab._grading import guess_answers
from distlab._grading.edition_tasks import TrustedLesson
from distlab.cli import lessons as command
from distlab.cli import main
from distlab.lesson import OpenLesson, _panel, _store

ENVIRONMENT = {name: value for name, value in os.environ.items() if not name.startswith("DISTLAB_")}
ENVIRONMENT["PYTHONPATH"] = str(Path(dl.__file__).parents[1])


@pytest.fixture
def here(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.delenv("DISTLAB_PREDICTIONS", raising=False)
    return tmp_path


def guess_in_a_new_kernel(choice):
    outcomes = {"cut": "Long", "never": "Never"}
    guess = OpenLesson("L03.02", 1).guess("How long?", outcomes=outcomes, right="cut", number="Time", at=2)
    guess.commit(choice, low=len(choice), high=len(choice) + 1)
    return guess


def test_a_second_guess_does_not_replace_the_first_and_the_reader_is_told(here, monkeypatch):
    monkeypatch.setenv("DISTLAB_LIVE", "1")
    cards = []
    monkeypatch.setattr(_panel, "card", lambda _, body: cards.append(body) or body)
    guess_in_a_new_kernel("never")
    assert cards and "first guess" not in "".join(cards)
    dl.plot(([1, 2], [1, 3.5]), guess=guess_in_a_new_kernel("cut"))
    assert "keeps your first guess" in "".join(cards)
    (saved,) = _store.load()
    assert [saved[key] for key in ("choice", "low", "truth", "inside")] == ["never", 5, 3.5, False]


def test_a_damaged_file_is_kept_and_a_folder_that_takes_none_is_named(here, monkeypatch):
    (here / ".distlab").mkdir()
    _store.place().write_text('{"predictions": [{"les')
    guess_in_a_new_kernel("cut")
    assert len(_store.load()) == 1 and (here / ".distlab/predictions.json.damaged").is_file()
    monkeypatch.setenv("DISTLAB_PREDICTIONS", ".distlab/predictions.json/below_a_file.json")
    assert "will not be saved" in _store.remark({"lesson": "L03.02"})
    assert guess_in_a_new_kernel("cut").committed["choice"] == ["cut"]


def test_notebooks_that_save_at_the_same_time_lose_no_guess(here):
    code = "import sys\nfrom distlab.lesson import _store\nprint(flush=True)\ninput()\nfor k in range(100):\n"
    code += "    _store.save(dict(lesson=sys.argv[1], question=k, low=0, high=1, truth=None))"
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "env": ENVIRONMENT}
    kernels = [subprocess.Popen([sys.executable, "-c", code, name], **pipes) for name in "ab"]
    for kernel in kernels:
        kernel.stdout.readline()
    for kernel in kernels:
        os.write(kernel.stdin.fileno(), b"\n")
    for kernel in kernels:
        kernel.communicate()
    assert len(_store.load()) == 200


def test_a_guess_without_its_answer_gets_it_from_the_installed_lesson(here, capsys):
    """The learner stops at the guess, before a plot has shown the answer."""
    guess = TrustedLesson(editions.installed("L02.09")[0], ["guess"]).prediction
    guess.commit(min(guess.options), low=1, high=2)
    (early,) = _store.load()
    assert (early["right"], early["truth"]) == ("", None)
    (completed,) = command._with_answer([early])
    assert completed["right"] == guess.key["right"] and completed["truth"] > 0
    assert guess_answers.find_answer(early | {"choice": "no_such_option"}, False, []) is None
    (here / "other.json").write_text(json.dumps({"predictions": [early | {"question": "Another one?"}]}))
    assert main(["guesses", "other.json"]) == 0
    assert "drawn without the answer" in capsys.readouterr().out

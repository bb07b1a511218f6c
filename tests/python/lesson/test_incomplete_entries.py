"""An incomplete entry of a teacher's course names all the keys that it lacks."""

import pickle

import pytest

from distlab._base import curriculum, syllabus
from distlab.cli import doctor
from distlab.cli.copies import copy_notebooks

LESSON = '[[lesson]]\nid = "OWN"\npath = "own/ferries.ipynb"\ntitle = "Ferries"\nterms = []\n'


@pytest.fixture
def home(tmp_path):
    folder = tmp_path / "course"
    (folder / "own").mkdir(parents=True)
    for name in ("ferries", "lab_ferries"):
        (folder / f"own/{name}.ipynb").write_text('{"cells": [], "metadata": {}}')
    (folder / "curriculum.toml").write_text(LESSON)
    return folder


def test_a_lesson_serves_what_it_has_and_names_all_that_it_lacks(home):
    entry = curriculum.lessons(home)["OWN"]
    assert entry["title"] == "Ferries" and entry.get("level") is None
    for same in (entry, pickle.loads(pickle.dumps(entry))):
        with pytest.raises(ValueError, match=r"OWN in .*curriculum.toml lacks level, needs, question, size,"):
            same["level"]


@pytest.mark.parametrize(
    ("key", "message"),
    [("id", r"own/ferries.ipynb in .* lacks id, level,"), ("path", r"OWN in .* lacks path, level,")],
)
def test_a_lesson_without_its_place(home, key, message):
    lines = [line for line in LESSON.splitlines() if not line.startswith(key)]
    (home / "curriculum.toml").write_text("\n".join(lines))
    with pytest.raises(ValueError, match=message):
        curriculum.lessons(home)


def test_an_extra_and_a_laboratory(home):
    (home / "curriculum.toml").write_text(LESSON + '[[extra]]\ntitle = "Tides"\n')
    (home / "own/lab_ferries.toml").write_text('[assignment]\ntitle = "Ferries"\n')
    with pytest.raises(ValueError, match=r"curriculum.toml lacks path, id, question, level, minutes, needs"):
        curriculum.extras(home)
    with pytest.raises(ValueError, match=r"lab_ferries.toml lacks id, question, level, minutes, needs"):
        curriculum.assignments(home)


@pytest.mark.parametrize(
    ("week", "message"),
    [
        ('about = "Boats"', r"\[week2\] in .*syllabus.toml lacks title, steps$"),
        ("readings = [{ part = '1' }]", r"reading 1 of \[week2\] in .*syllabus.toml lacks author, title$"),
    ],
)
def test_a_week(home, week, message):
    (home / "syllabus.toml").write_text(f"[week2]\n{week}\n")
    with pytest.raises(ValueError, match=message):
        syllabus.units(home)


def test_a_chapter(home, monkeypatch, tmp_path):
    rest = 'question = "When?"\nlevel = "beginner"\nminutes = 5\nneeds = []\n'
    (home / "curriculum.toml").write_text(LESSON + rest + '[[chapter]]\nslug = "own"\n')
    monkeypatch.setattr(doctor, "lessons_home", lambda: home)
    with pytest.raises(ValueError, match=r"entry 1 of \[\[chapter\]\] in .* lacks number, title, arc$"):
        copy_notebooks(str(tmp_path / "copy"))

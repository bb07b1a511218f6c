"""`distlab notebooks` copies what is asked for, and brings a folder up to date without losing work."""

import re
from pathlib import Path

import nbformat
import pytest

from distlab._base import curriculum, syllabus
from distlab._base.stored_outputs import STORED
from distlab.cli import EXIT_MISTAKE, copies, main

HOME, LESSONS = curriculum.folder(), curriculum.lessons()
BREAKERS = LESSONS["L06.03"]["path"]


def _without_links(notebook):
    """The notebook without what a copy changes: the targets of links, and the line that leads on."""
    for cell in (cell for cell in notebook.cells if cell.cell_type == "markdown"):
        text = re.split(r"Next lesson: |The next lesson depends|This is the last step", cell.source)[0]
        text = re.sub(r"\[([^][]*)\]\(\S+\.ipynb\)", r"\1", text)
        cell.source = re.sub(r" \(([LX]\d\d\.\d\d|(lab|project)-[\w-]+)\)", "", text)
    return notebook


def test_chapters_and_lessons_are_copied_without_their_outputs(tmp_path):
    assert main(["notebooks", str(tmp_path), "L06.03"]) == 0
    assert main(["notebooks", str(tmp_path), "1"]) == 0
    paths = sorted(path.relative_to(tmp_path).as_posix() for path in tmp_path.glob("*/*"))
    assert paths == [one["path"] for name, one in LESSONS.items() if name.startswith(("L01", "L06.03"))]
    for path in paths:
        original = nbformat.read(HOME / path, 4)
        for cell in original.cells:
            cell.get("outputs", []).clear()
        assert _without_links(nbformat.read(tmp_path / path, 4)) == _without_links(original)
    nbformat.validate(page := nbformat.read(tmp_path / "start.ipynb", 4))
    assert set(re.findall(r"\]\((.*?)\)", str(page.cells))) == set(paths)


@pytest.mark.parametrize(
    ("word", "name"),
    [("tour", "tour"), ("week3", "week3"), ("Week05", "week5"), ("Algorithms-02", "algorithms2")],
)
def test_a_week_is_copied_with_its_order_and_its_readings(word, name, tmp_path):
    unit, every = syllabus.units(HOME)[name], syllabus.notebooks()
    paths = [every[step]["path"] for step in unit.steps]
    assert main(["notebooks", str(tmp_path), word, "--student"]) == 0
    assert set(tmp_path.glob("*/*")) == {tmp_path / path for path in paths}
    for path in paths:
        signature = "" if Path(path).name.startswith("lab_") else copies.NAME
        assert nbformat.read(tmp_path / path, 4).cells[0].source == signature + copies.HAND_IN
    page = "\n".join(cell.source for cell in nbformat.read(tmp_path / "start.ipynb", 4).cells)
    assert re.findall(r"\]\((\S+\.ipynb)\)", page) == [paths[0], *paths]
    assert all(one.author in page and one.title in page for one in unit.readings)


def test_the_start_page_leads_with_the_new_week_and_keeps_the_earlier_one(tmp_path):
    for week in ("week1", "week2"):
        assert main(["notebooks", str(tmp_path), week]) == 0
    assert re.search(r"(?s)## Week 2: .*<b>Week 1: ", (tmp_path / "start.ipynb").read_text(encoding="utf-8"))


def test_the_start_page_keeps_to_the_syllabus_of_its_folder(tmp_path):
    """The first week on algorithms includes all lessons of week1."""
    units = syllabus.units(HOME)
    assert set(units["week1"].steps) < set(units["algorithms1"].steps)
    for added in ("algorithms1", "algorithms2", "L06.03"):
        assert main(["notebooks", str(tmp_path), added]) == 0
        page = (tmp_path / "start.ipynb").read_text(encoding="utf-8")
        assert units["algorithms1"].heading in page and units["week1"].heading not in page


def test_the_start_page_of_the_whole_course_has_both_syllabi(tmp_path):
    assert main(["notebooks", str(tmp_path)]) == 0
    page = (tmp_path / "start.ipynb").read_text(encoding="utf-8")
    found = re.findall(r"### (Reliable systems|Distributed algorithms)|<b>Week (\d+):", page)
    numbers = [str(number) for number in range(1, 13)]
    expected = ["Reliable systems", *numbers, "Distributed algorithms", *numbers]
    assert [title or number for title, number in found] == expected


@pytest.mark.parametrize(("word", "prefix"), [("week13", "week"), ("algorithms", "algorithms")])
def test_an_unknown_week_is_answered_with_those_of_its_syllabus(word, prefix, tmp_path):
    with pytest.raises(ValueError, match=f"expected a week from {prefix}1 to {prefix}12, got '{word}'"):
        copies.copy_notebooks(str(tmp_path), only=[word])


def test_a_folder_may_have_the_name_of_a_week(tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    assert main(["notebooks", "week3"]) == 0 and "this is the whole course" in capsys.readouterr().out


@pytest.mark.parametrize(("flag", "added"), [("--student", "**Name:**"), ("--answers", ".answer(Breaker)")])
def test_a_copy_for_the_class_has_one_more_cell(flag, added, tmp_path):
    assert main(["notebooks", str(tmp_path), flag, "L06.03"]) == 0
    copy, own = (_without_links(nbformat.read(home / BREAKERS, 4)).cells for home in (tmp_path, HOME))
    for cell in own:
        cell.get("outputs", []).clear()
    (new,) = (cell for cell in copy if cell not in own)
    assert added in new.source and len(copy) == len(own) + 1
    assert (tmp_path / "teaching/06_reliability_patterns.md").exists() == (flag == "--answers")


def test_the_keys_rule_follows_the_learners_rule_and_not_a_method_of_a_node(tmp_path):
    assert main(["notebooks", str(tmp_path), "--answers", "L17.03"]) == 0
    sources = [cell.source for cell in nbformat.read(tmp_path / LESSONS["L17.03"]["path"], 4).cells]
    assert any("self.answer(" in source for source in sources)
    (position,) = (k for k, source in enumerate(sources) if source.startswith("# The answer of the key"))
    assert sources[position - 1].endswith("task.answer(can_answer)")
    assert sources[position].endswith('lesson.tasks["can_answer"].answer(can_answer)')


@pytest.mark.parametrize("is_executed", [False, True])
def test_an_update_removes_only_the_outputs_that_came_with_a_copy(is_executed, tmp_path):
    main(["notebooks", str(tmp_path), "L06.03"])
    fresh = (tmp_path / BREAKERS).read_bytes()
    copy = nbformat.read(tmp_path / BREAKERS, 4)
    first, second, *_ = (cell for cell in copy.cells if cell.cell_type == "code")
    first.outputs = [nbformat.v4.new_output("display_data", {"text/plain": "1"}, metadata={STORED: True})]
    if is_executed:
        second.outputs = [nbformat.v4.new_output("display_data", {"text/plain": "2"})]
    nbformat.write(copy, tmp_path / BREAKERS)
    before = (tmp_path / BREAKERS).read_bytes()
    main(["notebooks", str(tmp_path), "L06.03"])
    assert (tmp_path / BREAKERS).read_bytes() == (before if is_executed else fresh)


def test_a_laboratory_asks_for_the_name_once(tmp_path):
    assert main(["notebooks", str(tmp_path), "--student", "lab-github-2018"]) == 0
    (path,) = tmp_path.glob("*/lab_*.ipynb")
    text = "\n".join(cell.source for cell in nbformat.read(path, 4).cells)
    assert "your full name" in text and "**Name:**" not in text and "Before you hand in" in text


@pytest.mark.parametrize(
    "words", [["lab", "6", "L06.99"], ["lab", ""], ["lab", "week13"], ["L06.03"], ["1", "6"]]
)
def test_a_mistake_copies_nothing(words, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    assert main(["notebooks", *words]) == EXIT_MISTAKE and not list(tmp_path.iterdir())


def test_only_untouched_copies_are_brought_up_to_date(tmp_path, monkeypatch, capsys):
    with monkeypatch.context() as earlier:
        earlier.setitem(copies.CHANGES, "learner", lambda _, made: made | {"cells": made["cells"][:-1]})
        main(["notebooks", str(tmp_path), "6"])
    worked = nbformat.read(tmp_path / BREAKERS, 4)
    worked.cells[0].source += " My note."
    nbformat.write(worked, tmp_path / BREAKERS)
    main(["notebooks", str(tmp_path), "6"])
    said = capsys.readouterr().out
    others = len(list(tmp_path.glob("*/*.ipynb"))) - 1
    assert f"{others} brought up to date" in said and f"another version of {BREAKERS}" in said
    assert nbformat.read(tmp_path / BREAKERS, 4) == worked
    main(["notebooks", str(tmp_path), "6", "--answers"])
    assert not any(b"answer of the key" in path.read_bytes() for path in tmp_path.rglob("*.ipynb"))


@pytest.mark.parametrize("name", [name for name in curriculum.assignments() if name.startswith("lab")])
def test_the_answers_of_a_laboratory_are_right(name, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    assert main(["notebooks", "mine", name, "--answers"]) == 0
    (path,) = tmp_path.glob("mine/*/*.ipynb")
    first, *code = (cell.source for cell in nbformat.read(path, 4).cells if cell.cell_type == "code")
    threshold, remedies = (source for source in code if source.startswith("# The answer"))
    verdicts = []
    names = {"__name__": "__main__", "display": verdicts.append}
    for source in [first, *(source for source in code if source.startswith("# The task")), remedies]:
        exec(source, names)  # noqa: S102
    assert eval(threshold, names).ok and len(verdicts) >= 2 and all(verdicts)


def test_the_start_page_gives_the_time_of_each_core(tmp_path):
    assert main(["notebooks", str(tmp_path), "16"]) == 0
    page = (tmp_path / "start.ipynb").read_text(encoding="utf-8").replace("&nbsp;", " ")
    times = re.findall(r" (\d+) min\w*, core (\d+)", page)
    assert times
    assert all(int(core) < int(whole) for whole, core in times)

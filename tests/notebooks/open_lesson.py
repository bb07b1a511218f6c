"""Runs in the kernel of a lesson: its pictures, numbers, guess, tasks, checks and claims."""

from __future__ import annotations

import ast
import contextlib
import functools
import re
import tomllib
import traceback
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Any

import nbformat
from matplotlib.backends.backend_agg import FigureCanvasAgg

import distlab
from column_checks import check_column
from distlab._base import style
from distlab._stage.walk import Walk
from distlab.lesson import _activities, _grade, _tasks
from lesson_names import code_of, needed_by_solution, statements
from lesson_numbers import Numbers
from lesson_steps import stale
from lesson_text import solution_of, wording
from open_form import prose_of

Variables = dict[str, Any]
faults: list[str] = []


def check(name: str, expected: Any, *measured: Any, column: str | None = None, **how: Any) -> None:
    """Assert that a value, or a column of sweeps, agrees with a second witness."""
    if column is None:
        made = _grade.Check(name, expected, *measured, **how)
    else:
        made = check_column(name, expected, measured, column)
    assert made.ok, repr(made)


def watch() -> None:
    """Note the overlapping texts of every picture, and judge the answers of a form only once."""

    def png(picture: style.Picture, dpi: float = style.DPI) -> bytes:
        return picture._render("png", dpi, {}, faults)

    style.Picture.png = png
    FigureCanvasAgg.print_png = lambda canvas, *_, **__: canvas.draw()  # nobody looks at the file
    _tasks.Task.verdicts = functools.cache(_tasks.Task.verdicts)


@contextlib.contextmanager
def noted(what: str) -> Iterator[None]:
    """Go on after a failure, so that one run reports them all."""
    try:
        yield
    except Exception:  # noqa: BLE001
        faults.append(f"{what}: {traceback.format_exc(-2)}")


def untold_stand_ins(walks: Iterable[Walk], notebook: nbformat.NotebookNode) -> list[str]:
    """The walks that show no model of the engine, unless the text says so."""
    if "written in Python" in wording(prose_of(notebook)):
        return []
    others = {walk.scene._source.title for walk in walks} - {model.name for model in distlab.models()}
    return [
        f'a walk shows {title!r}, but the text does not say "written in Python"' for title in sorted(others)
    ]


def check_linked_views(notebook: nbformat.NotebookNode, names: Variables) -> None:
    """Each `dl.show` that the text asks the reader to run in a new cell must open a view whose runs play."""
    for call in re.findall(r"`(dl\.show\([^`]*\))` in a new cell", prose_of(notebook)):
        with noted(call):
            why_none_plays = eval(call, dict(names))._data()["why"]
            assert not why_none_plays, why_none_plays


def answer_of(task, stored, names):
    """An answer of the key. That of a rule is code, whose last definition counts."""
    if task.kind != "Write the rule":
        return stored
    scope = dict(names)
    exec(stored, scope)  # noqa: S102
    return scope[ast.parse(stored).body[-1].name]


def check_task(task, names, wrong):
    right = task.answer(answer_of(task, task.key["answer"], names))
    assert right.ok and right.solution, f"{task.name}: {right}"
    assert wrong, f"{task.name}: the key has no wrong answers"
    for stored in wrong:
        found = task.answer(answer_of(task, stored, names))
        assert found.ok is False, f"{task.name} accepts {stored}"
        assert any(found.judged()["evidence"].values()), f"{task.name}: no run shows why {stored} is wrong"
    for reply in task.key.get("replies", {}).values():
        task.lesson.text(reply)
    if task.fields():
        verdicts = ["verdict right" in html for html, _ in task.verdicts()["verdicts"].values()]
        assert 0 < sum(verdicts) <= 0.35 * len(verdicts), f"{task.name}: {sum(verdicts)} answers are right"


def check_lesson(path: str, names: Variables) -> list[str]:
    """What is wrong with the lesson that has just run."""
    notebook = nbformat.read(path, 4)
    lesson, file, numbers = names["lesson"], solution_of(Path(path)), Numbers(notebook)
    guess, answers = lesson.prediction, file.with_suffix(".toml")
    faults.extend([*guess.flaws(), *untold_stand_ins(lesson.walks, notebook), *stale(notebook, lesson)])
    numbers.story(guess.story or (), guess.seen)
    check_linked_views(notebook, names)
    wrong = tomllib.loads(answers.read_text(encoding="utf-8")).get("tasks", {}) if answers.is_file() else {}
    assert {k: list(v) for k, v in wrong.items()} == {k: ["wrong"] for k in lesson.tasks}, answers
    for name, task in lesson.tasks.items():
        with noted(name):
            assert task.record.entry is None, "Run All hands in an answer"
            check_task(task, names, wrong[name]["wrong"])
    return _check_solution(file, names, numbers)


def check_lab(path: str, names: Variables) -> list[str]:
    """What is wrong with the laboratory that has just run."""
    tasks = names["lesson"].tasks
    assert list(tasks) == ["threshold", "design"] and not any(task.record.entry for task in tasks.values())
    notebook = nbformat.read(path, 4)
    faults.extend(stale(notebook, names["lesson"]))
    return _check_solution(solution_of(Path(path)), names, Numbers(notebook))


def check_stage(path: str, names: Variables) -> list[str]:
    """What is wrong with the stage of the project that has just run."""
    return [*faults, *stale(nbformat.read(path, 4), names["lesson"])]


def helpers_of(numbers: Numbers) -> Variables:
    """What a solution can use. `code_to_paste` has the blocks of Python in the lesson's prose."""
    text = "\n\n".join(cell.source for cell in numbers.cells if cell.cell_type == "markdown")
    blocks = re.findall(r"```python\n(.*?)```", text, re.DOTALL)
    return {"check": check, "says": numbers.says, "code_to_paste": blocks}


def _check_solution(file: Path, names: Variables, numbers: Numbers) -> list[str]:
    solution = file.read_text(encoding="utf-8")
    scope: Variables = names | helpers_of(numbers)
    exec(compile(solution, file, "exec"), scope)  # noqa: S102
    for name in (getattr(one.node, "name", "") for one in statements(solution)):
        if name == "numbers" or name.startswith(("check_", "claim_")):
            with noted(name):
                scope[name]()
    return faults + [f"{change}. Run: python tools/lessons numbers" for change in numbers.changes]


def unnoticed_bug(path: str, names: Variables) -> list[str]:
    """Run one check after the other, each with only the code that it needs, until one fails."""
    _activities._add_steps = lambda *_: None  # a run with the bug need not have the steps of its walk
    code = code_of(nbformat.read(path, 4).cells)
    solution = statements(solution_of(Path(path)).read_text(encoding="utf-8"))
    names["check"] = check
    for name in (getattr(one.node, "name", "") for one in solution):
        if name.startswith("check_"):
            for one in needed_by_solution({name}, code, solution):
                exec(one.text, names)  # noqa: S102
            try:
                names[name]()
            except AssertionError:
                return []
    return ["no check notices the planted bug"]

"""The notebook whose key grades a hand-in: the teacher's, or else the installed lesson.

A lesson holds its key, its graders and its `edition`, and a learner can edit all three. So a hand-in is only
compared with trusted notebooks, task by task and statement by statement. Comments, layout, hints and the
texts of the key do not count. A task that differs is not graded, whether the learner or the author has
changed it, unless the teacher's own notebook asks the same question.
"""

from __future__ import annotations

import ast
import functools
import json
import re
import warnings
from collections.abc import Collection, Mapping, Sequence
from pathlib import Path
from typing import NamedTuple

from distlab._base import editions
from distlab._base.editions import Edition
from distlab._base.files import text_of
from distlab._grading import cells
from distlab._stored import copies
from distlab.lesson import _drill

BYTES_MAX = 200 * 2**20  # of a notebook or an archive
# Keyword arguments of a task or a guess that belong to its key, not to its question.
KEYS = ("grader", "answer_key", "right")
# Keyword arguments, and entries of an `answer_key`, on which no grade depends.
TEXTS_OF_GUESS = ("replies", "story")
TEXTS_OF_TASK = ("hints",)
TEXTS_OF_KEY = ("solution", "replies")
ANY_TASK = ""  # stands for the tasks whose names a notebook does not spell out
ADVICE = "name the notebook that you handed out with --lessons"
NO_QUESTIONS = "Their copy does not hold its questions and key. Only the distlab that made it can grade it"


class Match(NamedTuple):
    """The trusted notebook that is most like a hand-in."""

    edition: Edition
    refusals: Mapping[str, str]  # by task: why the notebook cannot grade it; "" if it can
    has_guess: bool = True  # whether its key applies to the hand-in's guess
    notes: tuple[str, ...] = ()

    def refusal(self, task: str) -> str:
        """Return why the trusted notebook cannot grade this task of the hand-in, or "" if it can."""
        absent = f"There is no such task in {describe(self.edition)}; {ADVICE}"
        return self.refusals.get(task, self.refusals.get(ANY_TASK, absent))


class _Part(NamedTuple):
    """The statements of a notebook that define one task, or its guess."""

    asked: frozenset[str] = frozenset()  # the calls that define it, without the arguments in KEYS
    near: frozenset[str] = frozenset()  # the calls, and the statements of their own cells that they need
    needed: frozenset[str] = frozenset()  # the calls, and the statements of any cell that they need


class _Outline(NamedTuple):
    """What is compared of a notebook."""

    tasks: Mapping[str, _Part]  # by name
    guess: _Part
    statements: frozenset[str]

    def task(self, name: str) -> _Part:
        """Return the part of a task, which is empty if the notebook has no such task."""
        return self.tasks.get(name, _Part())

    def has_task(self, name: str, trusted: _Outline) -> bool:
        """Return whether this notebook has a trusted notebook's task unchanged."""
        return self._has(self.task(name), trusted.task(name))

    def has_guess(self, trusted: _Outline) -> bool:
        """Return whether this notebook has a trusted notebook's guess unchanged."""
        return self._has(self.guess, trusted.guess)

    def _has(self, own: _Part, trusted: _Part) -> bool:
        return trusted.needed <= self.statements and own.near <= trusted.needed


def describe(edition: Edition) -> str:
    """Return the words for a trusted notebook in a message."""
    return str(edition.file or "the installed lesson")


def _drop_keywords(call: ast.Call, names: Collection[str]) -> None:
    call.keywords = [keyword for keyword in call.keywords if keyword.arg not in names]


def _drop_texts_of_key(key: ast.expr) -> None:
    if isinstance(key, ast.Call):
        _drop_keywords(key, TEXTS_OF_KEY)
    elif isinstance(key, ast.Dict):
        kept = [k for k, name in enumerate(key.keys) if getattr(name, "value", None) not in TEXTS_OF_KEY]
        key.keys = [key.keys[k] for k in kept]
        key.values = [key.values[k] for k in kept]


def _without_texts(statement: cells.Statement, withheld: bool) -> cells.Statement:
    """Return a statement without the arguments on which no grade depends. `withheld` drops whole keys."""
    guesses = cells.setting(statement.node, ["guess"])
    tasks = cells.setting(statement.node, cells.TASKS)
    if not guesses and not tasks:
        return statement
    for call in guesses:
        _drop_keywords(call, TEXTS_OF_GUESS)
    for call in tasks:
        _drop_keywords(call, (*TEXTS_OF_TASK, "answer_key") if withheld else TEXTS_OF_TASK)
        for keyword in call.keywords:
            if keyword.arg == "answer_key":
                _drop_texts_of_key(keyword.value)
    # Analyse it again, because it no longer needs the variables of those arguments.
    (shortened,), _ = cells.statements([ast.unparse(statement.node)], "cell")
    return shortened._replace(cell=statement.cell)


def _name_task(call: ast.Call) -> str:
    if cells.calls(call, "lesson", ["drill"])[:1] == [call]:
        return _drill.NAME
    name = getattr(call.args[0], "value", None) if call.args else None
    return name if isinstance(name, str) else ANY_TASK


def _cut_part(
    program: Sequence[cells.Statement],
    meanings: Mapping[ast.stmt, str],
    calls: Sequence[tuple[int, ast.Call]],
) -> _Part:
    """Return the part that these calls define. Each comes with the index of its statement in `program`."""
    asked = (
        ast.dump(ast.Call(call.func, call.args, [word for word in call.keywords if word.arg not in KEYS]))
        for _, call in calls
    )
    needed = [
        statement
        for statement in cells.needed(program, [k for k, _ in calls], ["lesson"])
        if not isinstance(statement.node, ast.Import)
    ]
    own_cells = {program[k].cell for k, _ in calls}
    return _Part(
        frozenset(asked),
        frozenset(meanings[statement.node] for statement in needed if statement.cell in own_cells),
        frozenset(meanings[statement.node] for statement in needed),
    )


@functools.lru_cache(maxsize=64)
def _outline(sources: tuple[str, ...], withheld: bool = False) -> _Outline:
    with warnings.catch_warnings(action="ignore"):
        program = [_without_texts(statement, withheld) for statement in cells.statements(sources, "cell")[0]]
    meanings = {statement.node: cells.meaning(statement.node) for statement in program}
    guess_calls: list[tuple[int, ast.Call]] = []
    calls_by_task: dict[str, list[tuple[int, ast.Call]]] = {}
    for k, statement in enumerate(program):
        guess_calls += [(k, call) for call in cells.setting(statement.node, ["guess"])]
        for call in cells.setting(statement.node, cells.TASKS):
            calls_by_task.setdefault(_name_task(call), []).append((k, call))
    return _Outline(
        {name: _cut_part(program, meanings, calls) for name, calls in calls_by_task.items()},
        _cut_part(program, meanings, guess_calls),
        frozenset(meanings.values()),
    )


def identify_guess(sources: Sequence[str]) -> frozenset[str]:
    """Return a value that is equal for notebooks whose guesses have the same question and key."""
    return _outline(tuple(sources)).guess.needed


def _rate_similarity(edition: Edition, copy: _Outline) -> tuple[int, int, bool, int]:
    """Return a key that is largest for the trusted notebook that a copy was most likely made from."""
    trusted = _outline(edition.code)
    names = {*trusted.tasks, *copy.tasks}
    return (
        -sum(not copy.has_task(name, trusted) for name in names),
        -sum(not copy.task(name).asked <= trusted.task(name).asked for name in names),
        copy.has_guess(trusted),
        -len(trusted.statements ^ copy.statements),
    )


def _refuse_changed_task(name: str, copy: _Outline, best: Edition, known: Sequence[Edition]) -> str:
    """Return why `best` cannot grade a task that differs from its own, or "" if the teacher's key counts."""
    asked, where = copy.task(name).asked, describe(best)
    if not asked <= _outline(best.code).task(name).asked:
        return f"Its question differs from that in {where}; {ADVICE}"
    if not best.file:
        what = f"Its key or grader differs from that in {where}" if asked else "Their copy lacks this task"
        return f"{what}; {ADVICE}"
    parts = {str(rival.file): _outline(rival.code).task(name) for rival in known}
    rivals = {part.needed: file for file, part in parts.items() if part.asked and asked <= part.asked}
    return f"It is like the tasks of {' and '.join(rivals.values())}; {ADVICE}" if len(rivals) > 1 else ""


def _best_match(known: Sequence[Edition], sources: Sequence[str]) -> Match:
    copy = _outline(tuple(sources))
    best = max(known, key=lambda edition: _rate_similarity(edition, copy))
    trusted, where, notes = _outline(best.code), describe(best), []
    has_guess = copy.has_guess(trusted)
    if not has_guess:
        has_guess = bool(best.file) and copy.guess.asked <= trusted.guess.asked
        consequence = "whose key counts" if has_guess else "and is not judged"
        notes.append(f"its guess differs from that of {where}, {consequence}")
    refusals = dict.fromkeys(trusted.tasks, "")
    for name in (name for name in trusted.tasks if not copy.has_task(name, trusted)):
        refusals[name] = _refuse_changed_task(name, copy, best, known)
        if not refusals[name] and not copy.has_task(name, _outline(best.code, withheld=True)):
            notes.append(f"the code of its task differs from {where}, whose key and grader count")
    return Match(best, refusals, has_guess, tuple(dict.fromkeys(notes)))


def find(name: str, own: Sequence[Edition]) -> list[Edition]:
    """Return the teacher's notebooks of a lesson, or if there are none, the installed ones."""
    return [edition for edition in own if edition.entry["id"] == name] or editions.installed(name)


def match(name: str, sources: Sequence[str], own: Sequence[Edition]) -> Match:
    """Find the trusted notebook that grades these code cells. An unknown lesson gets one without cells."""
    known = find(name, own)
    empty = Edition({"id": name, "title": name}, ())
    if copies.lacks_its_tasks(sources):
        return Match(known[0] if known else empty, {ANY_TASK: NO_QUESTIONS}, has_guess=False)
    if not known:
        return Match(empty, {ANY_TASK: f"No installed lesson has this name; {ADVICE}"}, has_guess=False)
    return _best_match(known, sources)


def _read_edition(file: Path) -> Edition | None:
    try:
        notebook = json.loads(text_of(file, most=BYTES_MAX)[0])
        edition = editions.of({}, notebook)
        prose = ["".join(cell["source"]) for cell in notebook["cells"] if cell["cell_type"] == "markdown"]
    except (json.JSONDecodeError, RecursionError, KeyError, TypeError, AttributeError):
        raise ValueError(f"--lessons: {file} is not a notebook") from None
    if not (names := sorted(set(editions.opened(edition.code)))):
        return None
    if len(names) > 1:
        raise ValueError(f"--lessons: {file} mixes the lessons {', '.join(names)}")
    for k, error in cells.statements(edition.code, "cell")[1].items():
        if "lesson." in edition.code[k]:
            raise ValueError(f"--lessons: code cell {k + 1} of {file} is not Python: {error.msg}")
    title = re.search(r"^# (.+)", "\n".join(prose), re.MULTILINE)
    entry = {"id": names[0], "path": file.name, "title": title[1] if title else names[0]}
    return edition._replace(entry=entry, file=file)


def read(paths: Sequence[Path], handed_in: Sequence[Path]) -> tuple[list[Edition], list[Path]]:
    """Return the lessons in the teacher's files and folders, and the paths of the other notebooks."""
    by_file: dict[Path, Edition | None] = {}
    for path in paths:
        if not path.exists():
            raise ValueError(f"--lessons: there is no file or folder {path}")
        for other in handed_in:
            if path.resolve().is_relative_to(other.resolve()) or path.resolve() in other.resolve().parents:
                raise ValueError(f"--lessons: keep {path} apart from {other}, or a learner's key could count")
        inside = (file.relative_to(path) for file in sorted(path.rglob("*.ipynb")))
        visible = [path / file for file in inside if not any(part.startswith(".") for part in file.parts)]
        in_path = {file: _read_edition(file) for file in (visible if path.is_dir() else [path])}
        if not any(in_path.values()):
            raise ValueError(f'--lessons: no cell in {path} has lesson = dl.lesson.start("NAME", edition=N)')
        by_file |= in_path
    return [edition for edition in by_file.values() if edition], [
        file for file, edition in by_file.items() if not edition
    ]

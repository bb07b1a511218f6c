"""Copy the lessons into a user's folder, and update earlier copies.

A manifest in the folder lists the copied files with their digests. A file that still matches its digest has
not been edited, so a later version may replace it, as may a copy whose links lead to lessons added since.
"""

from __future__ import annotations

import ast
import contextlib
import hashlib
import importlib.util
import json
import re
import shlex
import shutil
import textwrap
import tomllib
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import NamedTuple

from distlab._base import curriculum, editions, files, syllabus
from distlab._base.aliases import JsonObject
from distlab._base.checks import plural, short, suggestion
from distlab._base.editions import source_of
from distlab._base.stored_outputs import without_outputs
from distlab._grading import cells
from distlab._stored import copies as stored_copies
from distlab.cli import doctor, start_page
from distlab.cli.copy_links import Folder, relinked
from distlab.cli.start_page import Entries

LIST = ".distlab-copies"
LISTED_NAMES_MAX = 8
NAME = "**Name:** *double-click here, and replace these words with your name*\n\n"
HAND_IN = (
    "Before you hand in this file, check the lines that begin with *Recorded*, and save it with its outputs."
)
THRESHOLD = (
    "# It follows the name in the first cell of code.\n{task}.answer(lab.threshold(lab._tipping_point))"
)
REMEDIES = """\
for remedy, changes in remedies(lab).items():
    print(f"{{remedy}}: {{changes}}")
    display({task}.answer(lab.design(changes)))"""


class Record(NamedTuple):
    """What the manifest knows of a file: two marks of the form "KIND DIGEST"."""

    written: str  # of the file as it was written
    version: str  # of the file before its links were fitted to the folder

    @property
    def kind(self) -> str:
        """The kind of copy, such as "student"."""
        return self.written.partition(" ")[0]


class Copy(NamedTuple):
    """A file to write, with its entry for the manifest."""

    data: bytes
    record: Record


def _is_lesson(notebook: JsonObject) -> bool:
    """Return whether a notebook starts a lesson. An extra notebook does not, and has no tasks."""
    return bool(editions.opened(editions.of({}, notebook).code))


def for_learners(_path: Path, notebook: JsonObject) -> JsonObject:
    """Return a learner's copy, which is the notebook itself."""
    return notebook


def for_students(path: Path, notebook: JsonObject) -> JsonObject:
    """Return a learner's copy with a first cell that explains how to hand it in and asks for a name.

    In a laboratory the cell does not ask for the name, because the laboratory's code does.
    """
    if not _is_lesson(notebook):
        return notebook
    text = HAND_IN if curriculum.kind(path) == "lab" else NAME + HAND_IN
    name_cell = {"cell_type": "markdown", "id": "name", "metadata": {}, "source": text}
    return notebook | {"cells": [name_cell, *notebook["cells"]]}


def _remedies_source(path: Path) -> str:
    """Return the source of a laboratory's `remedies`, with the statements it needs from solutions/."""
    text = (doctor.lessons_home() / "solutions" / path).with_suffix(".py").read_text(encoding="utf-8")
    statements, _ = cells.statements([text, "remedies(lab)"], "solution")
    needed = cells.needed(statements, [len(statements) - 1], ["lab"])[:-1]
    lines, ends = (
        text.splitlines(keepends=True),
        [0, *(statement.node.end_lineno for statement in statements)],
    )
    return "".join("".join(lines[ends[k] : ends[k + 1]]) for k in map(statements.index, needed)).strip()


def _answer_cells(path: Path, sources: Sequence[str]) -> Iterator[tuple[int, str]]:
    """Yield, for each task, the index of a cell and the answering code to insert below it."""
    statements, _ = cells.statements(sources, "cell")
    for cell, call in [
        (statement.cell, task_call)
        for statement in statements
        for task_call in cells.setting(statement.node, cells.KINDS)
    ]:
        name = ast.literal_eval(call.args[0])
        task = f'lesson.tasks["{name}"]'
        if cells.setting(call, ["find_threshold"]):
            yield cell + 1, THRESHOLD.format(task=task)
        elif cells.setting(call, ["change_system"]):
            yield cell + 1, f"{_remedies_source(path)}\n\n\n{REMEDIES.format(task=task)}"
        for key in (keyword.value for keyword in call.keywords if keyword.arg == "answer_key"):
            key_arguments = {keyword.arg: keyword.value for keyword in getattr(key, "keywords", ())}
            answer = (
                ast.unparse(key_arguments["answer"]) if "answer" in key_arguments else f'{task}.key["answer"]'
            )
            if cells.setting(call, ["write_rule"]):
                k, answer_call = cells.answers(statements, cells.spellings_of_task(statements, name), name)[0]
                code = textwrap.dedent(ast.literal_eval(answer)).strip()
                yield statements[k].cell, f"{code}\n\n\n{task}.answer({ast.unparse(answer_call.args[0])})"
            else:
                yield cell, f"{task}.answer({answer})"


def with_answers(path: Path, notebook: JsonObject) -> JsonObject:
    """Return the lesson with an added cell for each task, which submits the answer from the answer key."""
    if not _is_lesson(notebook):
        return notebook
    new_cells = list(notebook["cells"])
    sources = [source_of(cell) if cell["cell_type"] == "code" else "" for cell in new_cells]
    answers = sorted(_answer_cells(path, sources))
    for n, (k, code) in enumerate(reversed(answers)):
        source = f"# The answer of the key\n{code}"
        new_cells.insert(
            k + 1, new_cells[k] | {"id": f"answer-{n}", "metadata": {}, "outputs": [], "source": source}
        )
    return notebook | {"cells": new_cells}


CHANGES = {"learner": for_learners, "student": for_students, "answers": with_answers}


def _names(entry: JsonObject) -> list[str]:
    """Return the words that select a lesson: its id, its path, and its chapter's folder and number."""
    chapter = entry["path"].partition("/")[0]
    return [entry["id"], entry["path"], chapter, chapter[:2], chapter[:2].removeprefix("0")]


def _plain(word: str, units: Mapping[str, syllabus.Unit]) -> str:
    """The usual spelling of a name: Week-05 becomes week5."""
    plain = word.lower().rstrip("/")
    for course in syllabus.weeks_by_syllabus(units.values()):
        plain = re.sub(rf"^({re.escape(course.prefix)})[-_ ]?0?", r"\1", plain)
    return plain


def _select_lessons(catalogue: Entries, units: Mapping[str, syllabus.Unit], words: Sequence[str]) -> Entries:
    """Return the lessons that `words` name by week, chapter or id; all lessons if there are no words."""
    selected_ids = set()
    for word in words:
        normalised = _plain(word, units)
        matches = {name for name, entry in catalogue.items() if normalised in map(str.lower, _names(entry))}
        if normalised in units:
            matches = set(units[normalised].steps)
        if missing_ids := sorted(matches - set(catalogue)):
            raise ValueError(
                f"{normalised} needs {_join(missing_ids)}, which the folder of lessons does not have"
            )
        for course, weeks in syllabus.weeks_by_syllabus(units.values()).items():
            if not matches and normalised.startswith(course.prefix):
                span = f"from {weeks[0].name} to {weeks[-1].name}"
                raise ValueError(f"expected a week {span}, got {short(word)}")
        if not matches:
            known = {
                name if curriculum.is_assignment(entry) else _names(entry)[2]
                for name, entry in catalogue.items()
            }
            raise ValueError(
                f"{short(word)} is no week, such as week3, no chapter, such as 6, and no lesson, such as "
                f"L06.03{suggestion(word, sorted({*known, *units}))}"
            )
        selected_ids |= matches
    return {name: entry for name, entry in catalogue.items() if name in selected_ids or not words}


def _encode_notebook(notebook: JsonObject) -> bytes:
    return (json.dumps(notebook, indent=1, ensure_ascii=False) + "\n").encode()


def _copy_notebook(home: Path, name: str, folder: Folder, kind: str) -> Copy:
    path = Path(folder.catalogue[name]["path"])
    data = without_outputs((home / path).read_bytes())
    converted = CHANGES[kind](path, notebook := json.loads(data))
    version = _mark(_encode_notebook(converted), kind)
    linked = relinked(name, converted, folder)
    if linked is not notebook:
        data = _encode_notebook(linked)
    return Copy(data, Record(_mark(data, kind), version))


def _copy_file(data: bytes, kind: str) -> Copy:
    """Return the copy of a file whose links stay as they are."""
    return Copy(data, Record(_mark(data, kind), _mark(data, kind)))


def _file_contents(home: Path, folder: Folder, chosen: Entries, kind: str) -> dict[str, Copy]:
    contents = {}
    for name, entry in chosen.items():
        path = Path(entry["path"])
        contents[entry["path"]] = _copy_notebook(home, name, folder, kind)
        if kind == "answers" and (notes := home / path.with_name("teach.md")).is_file():
            contents[f"teaching/{path.parent}.md"] = _copy_file(notes.read_bytes(), kind)
    return contents


def _mark(data: bytes, kind: str) -> str:
    """Return "KIND DIGEST" for a file. Only a notebook's cells are hashed, as Jupyter reformats the file."""
    with contextlib.suppress(ValueError, LookupError, TypeError, AttributeError, RecursionError):
        saved_cells = json.loads(data)["cells"]
        normalised = [
            stored_copies.drop_shipped_outputs(cell) | {"source": source_of(cell)} for cell in saved_cells
        ]
        data = json.dumps(normalised, sort_keys=True).encode()
    return f"{kind} {hashlib.sha256(data).hexdigest()}"


def _read_manifest(target: Path) -> dict[str, Record]:
    """Return the record of each file."""
    try:
        entries = dict(json.loads((target / LIST).read_bytes()))
        return {name: Record(*stored_copies.read_marks(entry)) for name, entry in entries.items()}
    except (OSError, ValueError, TypeError):
        return {}  # without a manifest, every existing file that differs is kept


def _join(names: Sequence[str]) -> str:
    return ", ".join(names[:LISTED_NAMES_MAX]) + (" …" if len(names) > LISTED_NAMES_MAX else "")


def _write(target: Path, contents: dict[str, Copy], force: bool) -> Iterator[str]:
    """Write the files and the manifest, and yield the lines of a summary.

    A file that the user has changed is kept unless `force` is true.
    """
    manifest = _read_manifest(target)
    copied = renewed = 0
    kept = []  # files that the user has changed
    stale = []  # kept files of which distlab has another version
    for name, (data, record) in contents.items():
        path, earlier = target / name, manifest.get(name, record)
        existing = path.read_bytes() if path.exists() else None
        if existing is None or (force and existing != data):
            copied += 1
        elif (existing_mark := _mark(existing, record.kind)) == record.written:
            manifest[name] = record
            if not stored_copies.has_shipped_outputs(existing):
                continue
            renewed += 1
        elif existing_mark in (earlier.written, record.version):
            renewed += 1
        else:
            kept.append(name)
            if earlier.version != record.version or stored_copies.is_sealed(existing):
                stale.append(name)
            continue
        path.parent.mkdir(parents=True, exist_ok=True)
        files.write_bytes(path, [data])
        manifest[name] = record
    files.write_text(target / LIST, [json.dumps(manifest, indent=0)])
    counts = {"brought up to date": renewed, "already there": len(contents) - copied - renewed - len(kept)}
    others = "".join(f", {n} {what}" for what, n in counts.items() if n)
    yield f"{plural(copied, 'file')} copied to {target}{others}"
    if kept:
        pronoun = "it" if len(kept) == 1 else "them"
        yield f"{plural(len(kept), 'changed file')} kept (--force overwrites {pronoun}): {_join(kept)}"
    if stale:
        yield f"distlab has another version of {_join(stale)}: to get it, rename yours and run this again"


def _earlier_copies(home: Path, target: Path, folder: Folder, chosen: Entries) -> dict[str, Copy]:
    """Return new versions of the unchanged notebooks from earlier calls, whose links have to change."""
    manifest = _read_manifest(target)
    renewed = {}
    for name, entry in folder.present.items():
        path = entry["path"]
        if name in chosen or path not in manifest or manifest[path].kind not in CHANGES:
            continue
        if _mark((target / path).read_bytes(), manifest[path].kind) == manifest[path].written:
            copy = _copy_notebook(home, name, folder, manifest[path].kind)
            if copy.record.written != manifest[path].written:
                renewed[path] = copy
    return renewed


def copy_notebooks(
    directory: str, force: bool = False, *, kind: str = "learner", only: Sequence[str] = ()
) -> list[str]:
    """Copy everything, or `only` some weeks, chapters and lessons, with a start page. Returns a summary."""
    home, target = doctor.lessons_home(), Path(directory)
    if target.exists() and not target.is_dir():
        raise ValueError(f"{directory} is a file, not a directory")
    if target.resolve().is_relative_to(home.resolve()):
        raise ValueError(f"{directory} belongs to the originals of the lessons: choose another directory")
    all_notebooks, units = syllabus.notebooks(home), syllabus.units(home)
    catalogue = {name: entry for name, entry in all_notebooks.items() if (home / entry["path"]).is_file()}
    if not target.exists() and any(directory in _names(entry) for entry in catalogue.values()):
        raise ValueError(f"the directory comes first; if it is to be called {directory}, write ./{directory}")
    chosen = _select_lessons(catalogue, units, only)
    present = {
        name: entry
        for name, entry in catalogue.items()
        if name in chosen or (target / entry["path"]).is_file()
    }
    course = tomllib.loads((home / "curriculum.toml").read_text(encoding="utf-8"))
    course["chapter"] = curriculum.chapters(home)
    option = "" if kind == "learner" else f" --{kind}"
    requested_names = {_plain(word, units) for word in only}
    page = start_page.notebook(course, catalogue, present, option, units.values(), requested_names)
    folder = Folder(catalogue, present, start_page.units_to_show(units.values(), present, requested_names))
    contents = _earlier_copies(home, target, folder, chosen) | _file_contents(home, folder, chosen, kind)
    contents[start_page.FILE] = _copy_file(_encode_notebook(page), kind)
    lines = list(_write(target, contents, force))
    if directory in units and not only:
        lines.append(f"this is the whole course; for only {directory}, write: notebooks DIR {directory}")
    if not (importlib.util.find_spec("jupyterlab") or shutil.which("jupyter")):
        lines.append("JupyterLab is missing: install distlab again from its source, with [notebooks]")
    return [*lines, f"next: jupyter lab {shlex.quote(str(target / start_page.FILE))}"]

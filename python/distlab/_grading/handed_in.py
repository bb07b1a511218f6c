"""The notebooks in a folder: whose they are, their code, and their recorded answers.

Every file ends up either as a `Submission` or as `LeftOut` with a reason. Nothing here runs what it reads.
"""

from __future__ import annotations

import contextlib
import hashlib
import io
import json
import os
import re
import zipfile
from collections.abc import Callable, Iterator, Sequence
from functools import partial
from pathlib import Path, PurePosixPath
from typing import IO, NamedTuple

from distlab._base import curriculum, editions
from distlab._base.aliases import JsonObject
from distlab._base.editions import source_of
from distlab._base.files import text_of
from distlab._grading import labels, people, trusted_notebook
from distlab._grading.class_list import ClassList
from distlab._grading.folders import Work, by_lesson
from distlab._grading.trusted_notebook import BYTES_MAX
from distlab._stored import copies
from distlab.lesson import _record

SIGNED_MAX = 200  # characters of a cell that are searched for the name
ARCHIVES_MAX = 2  # deepest nesting of archives: a learner's archive inside that of the class
SIGNED = re.compile(r"\*\*Name:?\*\*:?\s*\**([^\n]*?)\**\s*$", re.MULTILINE)
# Matches what SIGNED captures if the learner has written no name: the placeholder, a line to write on, or the
# text that comes after the empty name field.
UNSIGNED = re.compile(r"double-click here|^[\W_]*$|^#+ |^Before you hand in")
UTF8 = 0x800  # a flag of a file in a zip archive
COLLECTED = "submitted"  # nbgrader's folder for hand-ins, next to its `source` and `release`
SUPERSEDED = "another hand-in of the same learner counts"
OTHER_KIND = "neither .ipynb nor .zip"
Parts = tuple[str, ...]
Own = Sequence[editions.Edition]  # the teacher's notebooks


class Submission(NamedTuple):
    """A handed-in lesson. Its contents come from the learner and are not trusted."""

    parts: Parts  # the components of its path; an archive counts as a folder
    lesson: str
    cells: tuple[str, ...]
    records: dict[str, JsonObject]  # by task
    signed: str  # the name in the notebook
    version: str  # of the distlab that made the copy
    digest: str
    match: trusted_notebook.Match
    learner: str = ""
    folder: str = ""  # the folder above the learner's, such as that of a section or of late work
    # (2, 3) means the second of the learner's three hand-ins of this lesson.
    attempt: tuple[int, int] = (1, 1)
    is_late: bool = False  # whether the learning platform marked it as late

    @property
    def edition(self) -> editions.Edition:
        """The trusted notebook that is most like it. That of an unknown lesson has no code."""
        return self.match.edition

    @property
    def copied_edition(self) -> int:
        """The number of the edition that its own first cell gives."""
        return editions.number_in(self.cells) or 1

    @property
    def file(self) -> str:
        """Its path in the folder."""
        return "/".join(self.parts)


class LeftOut(NamedTuple):
    """A file that is not graded. `learner` is given if it may be somebody's work."""

    file: str
    why: str
    learner: str = ""


class Collected(NamedTuple):
    """A folder's contents: one notebook per learner and lesson, the files left out, and the learners."""

    submissions: list[Submission]
    left_out: list[LeftOut]
    learners: list[people.Person]


class _Refused(NamedTuple):
    parts: Parts
    why: str
    is_work: bool = False


def _names_in_answers(entries: Sequence[JsonObject]) -> list[str]:
    """Return the learner names recorded with a laboratory's answers, starting with the latest answer."""
    answers = [entry["last"] for entry in reversed(entries) if isinstance(entry["last"], dict)]
    return [answer["name"][:SIGNED_MAX] for answer in answers if isinstance(answer.get("name"), str)]


def _parse_notebook(parts: Parts, data: bytes, teacher_lessons: Own) -> Submission | _Refused:
    """Parse a handed-in notebook. Raises ValueError with the reason if it cannot be graded."""
    try:
        notebook = json.loads(text_of(data, most=BYTES_MAX)[0])
    except (json.JSONDecodeError, RecursionError):
        raise ValueError("not valid JSON" if data.strip() else "an empty file") from None
    try:
        code = [cell for cell in notebook["cells"] if cell["cell_type"] == "code"]
        sources = tuple(map(source_of, code))
        prose = [
            source_of(cell)[:SIGNED_MAX] for cell in notebook["cells"][:2] if cell["cell_type"] != "code"
        ]
        outputs = [output for cell in code for output in cell.get("outputs", ())]
        entries = [out["metadata"][_record.KEY] for out in outputs if _record.KEY in out.get("metadata", ())]
        version = str(notebook.get("metadata", {}).get("distlab", {}).get("version", ""))
    except (KeyError, TypeError, AttributeError):
        raise ValueError("JSON, but not a notebook") from None
    if not all(map(_record.is_entry, entries)):
        raise ValueError("its recorded answers are damaged")
    lesson_ids = copies.find_lessons(sources)
    lesson_ids += [entry["lesson"] for entry in entries]
    if not lesson_ids and notebook.get("metadata", {}).get("distlab") == {"copy": "start"}:
        return _Refused(parts, "the start page")
    if not lesson_ids:
        raise ValueError("a notebook, but not a lesson")
    if len(set(lesson_ids)) > 1:
        raise ValueError(f"it mixes the lessons {', '.join(sorted(set(lesson_ids)))}")
    match = trusted_notebook.match(lesson_ids[0], sources, teacher_lessons)
    entries.sort(key=lambda entry: (entry["time"], entry["attempts"], entry["opened"], entry["offered"]))
    names = [name for text in prose for name in SIGNED.findall(text) if not UNSIGNED.search(name)]
    names += [entry["learner"] for entry in entries]
    if curriculum.kind(match.edition.entry.get("path", "")) == "lab":
        names += _names_in_answers(entries)
    signed = next(filter(None, names), "")
    records, digest = {entry["task"]: entry for entry in entries}, hashlib.sha256(data).hexdigest()
    return Submission(parts, lesson_ids[0], sources, records, signed.strip(), version, digest, match)


def _read_file(
    parts: Parts, opened: Callable[[], IO[bytes]], teacher_lessons: Own, depth: int = 0
) -> Iterator[Submission | _Refused]:
    ending = PurePosixPath(parts[-1]).suffix.lower()
    if ".ipynb_checkpoints" in parts:
        yield _Refused(parts, "a checkpoint of Jupyter")
    elif "__MACOSX" in parts or parts[-1].startswith("._"):
        yield _Refused(parts, "attributes that macOS keeps for a file")
    elif ending not in (".ipynb", ".zip"):
        yield _Refused(parts, OTHER_KIND)
    else:
        try:
            with opened() as file:
                data = file.read(BYTES_MAX + 1)
            if len(data) > BYTES_MAX:
                raise ValueError(f"larger than {BYTES_MAX // 2**20} MiB")
            yield from (
                _read_archive(parts, data, teacher_lessons, depth)
                if ending == ".zip"
                else [_parse_notebook(parts, data, teacher_lessons)]
            )
        except Exception as error:  # noqa: BLE001 - each decompressor has its own errors
            yield _Refused(parts, getattr(error, "strerror", "") or str(error) or "a damaged file", True)


def _read_archive(
    parts: Parts, data: bytes, teacher_lessons: Own, depth: int
) -> Iterator[Submission | _Refused]:
    if depth == ARCHIVES_MAX:
        raise ValueError(f"an archive inside {ARCHIVES_MAX} others")
    with zipfile.ZipFile(io.BytesIO(data)) as archive:
        members = [member for member in archive.infolist() if not member.is_dir()]
        if not members:
            raise ValueError("an empty archive")
        for member in members:
            name = member.filename
            with contextlib.suppress(UnicodeError):  # some programs write UTF-8 without saying so
                name = name if member.flag_bits & UTF8 else name.encode("cp437").decode()
            inner = (*parts, *(part for part in re.split(r"[/\\]", name) if part.strip(".")))
            yield from _read_file(inner, partial(archive.open, member), teacher_lessons, depth + 1)


def _open_binary(path: Path) -> IO[bytes]:
    return path.open("rb")


def _found(folder: Path, teacher_lessons: Own, above: Parts = ()) -> Iterator[Submission | _Refused]:
    for path in sorted(folder.iterdir()):
        parts = (*above, path.name)
        if path.is_symlink() or not (path.is_dir() or path.is_file()):
            yield _Refused(parts, "a link or a device, not a file", path.suffix == ".ipynb")
        elif path.is_file():
            yield from _read_file(parts, partial(_open_binary, path), teacher_lessons)
        elif os.access(path, os.R_OK | os.X_OK):
            yield from _found(path, teacher_lessons, parts)
        else:
            yield _Refused(parts, "a folder that cannot be read", True)


def _select_hand_in(hand_ins: dict[Work, Submission], learner: str) -> tuple[Submission, list[LeftOut]]:
    """Return the hand-in of one learner and lesson that counts, and the superseded ones.

    The last one counts if a platform has dated them all, otherwise the one with the latest answer.
    """
    is_dated = all(work.owner.time for work in hand_ins)

    def order(work: Work, by_answer: bool) -> tuple[tuple[int, ...], int, bool, int, str]:
        answered = max((entry["time"] for entry in hand_ins[work].records.values()), default=0)
        is_late = any(label.is_late for label in work.labels)
        path = re.sub(r"\d+", lambda number: number[0].zfill(20), labels.ENDING.sub("", work.file))
        return work.owner.time if is_dated else (), answered if by_answer else 0, is_late, answered, path

    last = max(hand_ins, key=partial(order, by_answer=True))
    attempt = sorted(hand_ins, key=partial(order, by_answer=False)).index(last) + 1, len(hand_ins)
    is_late = last.owner.is_certain and last.owner.is_late
    chosen = hand_ins[last]._replace(learner=learner, folder=last.folder, attempt=attempt, is_late=is_late)
    return chosen, [LeftOut(work.file, SUPERSEDED, learner) for work in hand_ins if work is not last]


def _assign_to_learners(files: Sequence[Submission | _Refused], roster: ClassList) -> Collected:
    submissions = [hand_in for hand_in in files if isinstance(hand_in, Submission)]
    # The name of an unknown lesson is the learner's text, and must not decide how other paths are read.
    entries = [*curriculum.lessons().values()]
    entries += [hand_in.edition.entry for hand_in in submissions if hand_in.edition.code]
    reader = labels.Reader(
        entries, ((hand_in.lesson, part) for hand_in in submissions for part in hand_in.parts)
    )

    def make_work(parts: Parts, lesson: str = "", signed: str = "") -> Work:
        return Work(parts, [reader.label(part, lesson) for part in parts], lesson, signed)

    notebooks = {make_work(hand_in.parts, hand_in.lesson, hand_in.signed): hand_in for hand_in in submissions}
    refused = {make_work(hand_in.parts): hand_in for hand_in in files if isinstance(hand_in, _Refused)}
    learners = people.of(
        [*notebooks, *(file_work for file_work in refused if refused[file_work].is_work)], roster
    )
    owners = {file_work: person.name for person in learners for file_work in person.works}
    absent = {person.student: person for person in learners if people.ABSENT in person.notes}
    for other in (file_work for file_work in refused if refused[file_work].why == OTHER_KIND):
        for student in absent.keys() & {
            match for label in other.labels for match in roster.called(label.name)
        }:
            absent[student].notes = [f"handed in no notebook, but {other.file}"]
    chosen = []
    left_out = [
        LeftOut(file_work.file, refused[file_work].why, owners.get(file_work, "")) for file_work in refused
    ]
    for person in learners:
        for lesson_works in by_lesson(person.works):
            last, superseded = _select_hand_in(
                {file_work: notebooks[file_work] for file_work in lesson_works}, person.name
            )
            chosen.append(last)
            left_out += superseded
    return Collected(chosen, sorted(left_out), learners)


def collect(folder: Path, own: Own = (), listed: ClassList | None = None) -> Collected:
    """What a class has handed in. Raises ValueError if the paths leave open who is who."""
    if not folder.is_dir():
        raise NotADirectoryError(f"expected a folder of handed-in notebooks, but {folder} is none")
    files = list(_found(folder, own))
    if any(file.parts[0] == COLLECTED for file in files) and (folder / "release").is_dir():
        outside = f"not in nbgrader's folder `{COLLECTED}`"
        files = [file if file.parts[0] == COLLECTED else _Refused(file.parts, outside) for file in files]
    return _assign_to_learners(files, listed or ClassList())

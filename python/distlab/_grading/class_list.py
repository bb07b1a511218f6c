"""Read a class list exported from a gradebook or spreadsheet, and look students up by name or id."""

from __future__ import annotations

import re
from collections import Counter, defaultdict
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import NamedTuple

from distlab._base import files
from distlab._base.checks import short
from distlab._grading.labels import agree, plain_words, words
from distlab._readers import header, tables

CHARACTERS_MAX = 2**24
# Patterns for column titles, matched without case, spaces and punctuation. The table of grades shows the
# first of these kinds of id that has values in the list.
IDS = (
    "student(id|number|no)|idnumber|sisuserid|orgdefinedid|sid|matriculationnumber|matrikelnummer",
    "id|userid|identifier",
    "username|login|(sis)?loginid|netid",
    "email(address)?",
)
FULL = "(full|student|display)?names?|students?|learners?"
FIRST = "(first|given|fore)names?|first|vorname|prenom"
LAST = "(last|family|sur)name|last|nachname|nom"
SECTION = "sections?(name)?|groups?"
TITLES = "|".join((*IDS, FULL, FIRST, LAST, SECTION))
# Rows that are not students. Canvas adds "Points Possible" and a test student to its gradebook.
NOBODY = re.compile(r"points possible|student test|test student|(grand |sub)?total:?|average:?")
ROUNDED = re.compile(r"\d([.,]\d+)?E\+\d+")


class Student(NamedTuple):
    """A row of the list."""

    name: str
    id: str = ""
    section: str = ""
    aliases: frozenset[str] = frozenset()  # all of the student's ids, normalised by `alias`


def alias(text: str) -> str:
    """Normalise an id for comparison. Leading zeros are removed, because spreadsheets drop them."""
    return re.sub(r"^0+(?=\d+$)", "", " ".join(words(text)))


def _spellings(name: str) -> set[str]:
    """Return each rotation of a name's parts, joined into one word: Canvas writes Ada King as "kingada"."""
    parts = plain_words(name)
    return {"".join(parts[k:] + parts[:k]) for k in range(len(parts))}


class ClassList:
    """The students of a class; none if there is no list. `skipped` are the lines that name nobody."""

    def __init__(self, students: Sequence[Student] = (), skipped: Sequence[int] = ()) -> None:
        self.students, self.skipped = students, skipped
        self._names = Counter(student.name for student in students)
        self._by_id: dict[str, list[Student]] = defaultdict(list)
        self._by_name: dict[str, list[Student]] = defaultdict(list)
        for student in students:
            for text in student.aliases:
                self._by_id[text].append(student)
            for text in _spellings(student.name):
                self._by_name[text].append(student)

    def shown(self, student: Student) -> str:
        """Return a student's name for a table, with their id or section if another student has that name."""
        qualifier = student.id or student.section
        return (
            f"{student.name} ({qualifier})" if qualifier and self._names[student.name] > 1 else student.name
        )

    def with_id(self, text: str) -> list[Student]:
        """Return the students whose id is the text, or else one of its words.

        A word is tried only if it contains a digit and has more than three characters.
        """
        numbers = [word for word in words(text) if re.search(r"\d", word) and len(alias(word)) > 3]
        return next(filter(None, (self._by_id.get(alias(word)) for word in (text, *numbers))), [])

    def called(self, text: str) -> list[Student]:
        """Return the students whose id or full name is the text."""
        named = self._by_name.get("".join(plain_words(text)), [])
        return (
            self.with_id(text)
            or [student for student in named if words(student.name) == words(text)]
            or named
        )

    def resembling(self, text: str) -> list[Student]:
        """Return the students whose name partly matches the text, or whose id occurs in it."""
        text_words = set(words(text))
        return [
            student for student in self.students if agree(student.name, text) or student.aliases & text_words
        ]


def _matching_columns(pattern: str, titles: Sequence[str]) -> list[int]:
    normalised_titles = (re.sub(r"\W", "", "".join(plain_words(title))) for title in titles)
    return [k for k, title in enumerate(normalised_titles) if re.fullmatch(pattern, title)]


class _Table(tables.TableReader):
    has_summaries = False  # students can be called Max or Min

    def _is_spaced(self, head: list[str], rows: list[list[str]]) -> bool:
        return False

    def _find_header(self, head: list[str], delimiter: str | None) -> header.Header:
        rows = [header.Header(sep, *row) for sep in header.SEPARATORS for row in header.rows_of(head, sep)]
        rows = [row for row in rows if _matching_columns("|".join((*IDS, FULL, FIRST, LAST)), row.cells)]
        if not rows:
            raise ValueError(
                f"{self.name}: expected a CSV file whose header has Name, First name and Last name, ID, "
                f"Username or Email, got {short(''.join(head[:1]).strip())}"
            )
        return max(
            rows, key=lambda row: (len(_matching_columns(TITLES, row.cells)), -row.line, len(row.cells))
        )


def _students(titles: list[str], rows: Sequence[header.Row]) -> Iterator[tuple[int, Student]]:
    """Yield the line number and the student for each row that names somebody."""
    first, last, full, section = (
        _matching_columns(kind, titles)[:1] for kind in (FIRST, LAST, FULL, SECTION)
    )
    ids = [
        k
        for kind in IDS
        for k in _matching_columns(kind, titles)
        if any(row[k].strip("#") for _, row in rows)
    ]
    for line, row in rows:
        parts = [row[k] for k in (first + last if first and last else first + full + last)]
        if full and not (first and last) and all(agree(part, row[full[0]]) for part in parts):
            parts = [row[full[0]]]
        # Strip what protects leading zeros: Brightspace writes #007, and other programs ="007" or '007.
        id_texts = [re.sub(r"""^[#']|^="(.*)"$""", r"\1", row[k]) for k in ids]
        id_texts = [re.sub(r"^(\d+)\.0$", r"\1", text) for text in id_texts]  # a column of floats gives "7.0"
        name = " ".join(" ".join(parts).split()) or next(filter(None, id_texts), "")
        if words(name) and row != titles and not NOBODY.fullmatch(" ".join(words(name))):
            aliases = frozenset(alias(part) for text in id_texts for part in (text, text.partition("@")[0]))
            yield line, Student(name, "".join(id_texts[:1]), "".join(row[k] for k in section), aliases - {""})


def read(path: Path) -> ClassList:
    """Read a class list from a CSV file. Raises ValueError for duplicate or damaged ids."""
    files.check_file(path)
    if path.suffix.lower() in (".xlsx", ".ods", ".numbers"):  # Blackboard's .xls is text
        raise ValueError(f"{path.name}: expected a CSV file; save the class list as CSV")
    text, _ = files.text_of(path, errors=files.LEGACY, most=CHARACTERS_MAX)
    table = _Table(text, path.name, 0, None)
    table.sift()
    rows = table.texts()
    by_identity: dict[object, tuple[int, Student]] = {}
    for line, student in _students(table.header.cells, rows):
        where = f"{path.name}: line {line}"
        if ROUNDED.fullmatch(student.id):
            raise ValueError(
                f"{where}: a spreadsheet has rounded the id to {student.id}; save the ids as text"
            )
        first_line, other = by_identity.setdefault(student.id or student, (line, student))
        if first_line != line and (other.name != student.name or not student.id):
            raise ValueError(
                f"{where}: {short(student.id or student.name)} is also in line {first_line}; "
                "give each student an id of their own"
            )
    if not by_identity:
        raise ValueError(f"{path.name}: there are no students below the header")
    skipped = {line for line, _ in rows}.union(*table.sieve.left_out.values()) - dict(
        by_identity.values()
    ).keys()
    return ClassList([student for _, student in by_identity.values()], sorted(skipped))

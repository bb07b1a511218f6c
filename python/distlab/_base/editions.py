"""An edition of a lesson: the code cells of its notebook, which hold its questions, graders and key.

A notebook numbers its edition in the call that starts it. Answers to different editions are kept apart.
"""

from __future__ import annotations

import hashlib
import json
import re
from collections.abc import Iterable
from pathlib import Path
from typing import NamedTuple

from distlab._base import curriculum
from distlab._base.aliases import JsonObject

DIGITS = 8  # hexadecimal digits in a digest
NUMBER_DIGITS_MAX = 10  # of the number of an edition
OPENED = re.compile(  # the statement `lesson = dl.lesson.start("NAME", edition=N)`
    r"""^lesson\s*=\s*[\w.]*\bstart\(\s*(?:name\s*=\s*)?(["'])(?P<name>.+?)\1\s*,"""
    r"[^)]*\bedition\s*=\s*(?P<edition>\d*)[^)]*.*",
    re.MULTILINE,
)


def source_of(cell: JsonObject) -> str:
    """The source of a cell, which a file may have as a list of lines."""
    return "".join(cell["source"])


def digest(text: str) -> str:
    """Return the first DIGITS hexadecimal digits of the SHA-256 of a text."""
    return hashlib.sha256(text.encode(errors="replace")).hexdigest()[:DIGITS]


def opened(sources: Iterable[str]) -> list[str]:
    """Return the lesson names from the calls `dl.lesson.start(NAME, edition=N)` in these cell sources."""
    return [match["name"] for text in sources for match in OPENED.finditer(text)]


def number_in(sources: Iterable[str]) -> int | None:
    """Return N from `dl.lesson.start(NAME, edition=N)` in these cell sources, or None if they have no N."""
    match = OPENED.search("\n".join(sources))
    return int(match["edition"][:NUMBER_DIGITS_MAX]) if match and match["edition"] else None


class Edition(NamedTuple):
    """One version of a lesson: its entry in the curriculum, and its code cells."""

    entry: JsonObject
    code: tuple[str, ...]
    file: Path | None = None  # the path, if it is a teacher's own notebook

    @property
    def digest(self) -> str:
        """Tells it from the other versions of its lesson."""
        return digest(json.dumps(self.code))


def of(entry: JsonObject, notebook: JsonObject) -> Edition:
    """Return the edition that a notebook holds."""
    return Edition(entry, tuple(source_of(cell) for cell in notebook["cells"] if cell["cell_type"] == "code"))


def installed(name: str) -> list[Edition]:
    """Return a lesson's edition from each folder of lessons that has it."""
    try:
        entry = (curriculum.lessons() | curriculum.assignments())[name]
    except (FileNotFoundError, KeyError):
        return []
    files = [home / entry["path"] for home in curriculum.places()]
    editions = [of(entry, json.loads(file.read_bytes())) for file in files if file.is_file()]
    return [edition for edition in editions if opened(edition.code)]

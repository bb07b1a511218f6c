"""Copies of lessons, and their manifests, as earlier releases wrote them.

Up to 0.2.0, a lesson started without `edition=`, and its key was in the package. A copy of 0.2.0 is also
"sealed": in place of a question or a grader, it has `lesson.cell(NAME, DIGEST)`. No such copy runs any more.
"""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from typing import Any, TypeVar

from distlab._base import editions
from distlab._base.aliases import JsonObject
from distlab._base.stored_outputs import STORED

START = re.compile(r"""^lesson\s*=\s*(?:\w+\.lesson\.)?start\(\s*["']([^"']*)["']""", re.MULTILINE)
HAS_KEY = re.compile(r"\banswer_key\s*=|^# Your guess\b", re.MULTILINE)

T = TypeVar("T")


def find_lessons(sources: Sequence[str]) -> list[str]:
    """Return the names of the lessons that these code cells start, with or without an edition."""
    return editions.opened(sources) or START.findall("\n".join(sources))


def lacks_its_tasks(sources: Sequence[str]) -> bool:
    """Return whether these code cells left their questions or their key to the package that made them."""
    return not editions.opened(sources) and not any(map(HAS_KEY.search, sources))


def drop_former_kinds(expects: Mapping[Any, T]) -> dict[Any, T]:
    """Return the warnings that a copy expects, without "closed_loop", which was one up to 0.5.0."""
    return {kind: sources for kind, sources in expects.items() if kind != "closed_loop"}


class LaboratorySettings(dict[str, Any]):
    """The settings of a laboratory's system. Copies up to 0.5.0 look up its pace as "client_rate"."""

    def __missing__(self, name: str) -> Any:
        if name != "client_rate":
            raise KeyError(name)
        return self["client_pace"]


def is_sealed(notebook_file: bytes) -> bool:
    """Return whether the file is a sealed copy. No manifest lists such a copy."""
    return b"lesson.cell(" in notebook_file


def has_shipped_outputs(notebook_file: bytes) -> bool:
    """Return whether a copy came with the outputs that the repository stores, as those of 0.4.0 did."""
    return f'"{STORED}":'.encode() in notebook_file


def drop_shipped_outputs(cell: JsonObject) -> JsonObject:
    """Return a cell without the outputs that came with its copy, because they are no work of the learner."""
    if "outputs" not in cell:
        return cell
    own_outputs = [output for output in cell["outputs"] if STORED not in output.get("metadata", ())]
    return cell | {"outputs": own_outputs}


def read_marks(entry: str | Sequence[object]) -> list[str]:
    """Return the marks of a file in a manifest: as it was written, and before its links were fitted.

    Up to 0.4.0, no links were fitted, so an entry was a single mark.
    """
    return [entry, entry] if isinstance(entry, str) else [str(mark) for mark in entry]

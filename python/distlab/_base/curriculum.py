"""The curriculum, the glossary, the titles of topics and the dictionary of settings, read from their files.

The facts of a lesson are in a TOML file beside its notebook. The order is in notebooks/curriculum.toml.
"""

from __future__ import annotations

import functools
import os
import tomllib
from pathlib import Path
from typing import Any, NoReturn

from distlab._base.aliases import JsonObject

PACKAGE = Path(__file__).resolve().parent.parent
INSTALLED = (PACKAGE / "_notebooks", PACKAGE.parent.parent / "notebooks")
ASSIGNMENTS = ("lab", "project")
FACTS = ("title", "question", "size", "minutes", "decide", "terms", "misconceptions", "models", "mutant")
LESSON_KEYS = ("id", "path", "level", "needs", *FACTS)
ASSIGNMENT_KEYS = ("id", "title", "question", "level", "minutes", "needs")
EXTRA_KEYS = ("path", *ASSIGNMENT_KEYS)
CHAPTER_KEYS = ("number", "slug", "title", "arc")
NEEDS_NO_ENTRY = 'A notebook that calls dl.lesson.start("NAME", edition=1) needs no entry there'


class Entry(dict[str, Any]):
    """The TOML table that describes a notebook, a chapter or a week, read from the file `source`.

    An entry may be incomplete, as long as nobody asks for what it lacks. Looking up a missing key from
    `expected` raises a ValueError that lists all missing keys. The message identifies the entry by `name`,
    or, for a notebook, which has no `name`, by its id or path.
    """

    def __init__(self, facts: JsonObject, source: Path, expected: tuple[str, ...], name: str = "") -> None:
        super().__init__(facts)
        self.source = source
        self.expected = expected
        self.name = name

    def __missing__(self, key: str) -> NoReturn:
        if key not in self.expected:
            raise KeyError(key)
        lacking = ", ".join(expected_key for expected_key in self.expected if expected_key not in self)
        if self.name:
            raise ValueError(f"{self.name} in {self.source} lacks {lacking}")
        name = self.get("id") or self.get("path") or "an entry"
        raise ValueError(f"{name} in {self.source} lacks {lacking}. {NEEDS_NO_ENTRY}")

    def copy(self) -> Entry:
        """A shallow copy that reports missing keys in the same way."""
        return Entry(self, self.source, self.expected, self.name)


def places() -> list[Path]:
    """Where the folder of notebooks may be, in order of preference."""
    folders = list(INSTALLED)
    if os.environ.get("DISTLAB_NOTEBOOKS"):
        folders.insert(0, Path(os.environ["DISTLAB_NOTEBOOKS"]))
    return folders


def folder() -> Path:
    """The folder of notebooks: shipped inside the package, or the source tree around it."""
    candidates = places()
    for place in candidates:
        if (place / "curriculum.toml").is_file():
            return place
    names = " or ".join(str(place) for place in candidates)
    raise FileNotFoundError(
        f"curriculum.toml is not in {names}; set DISTLAB_NOTEBOOKS to the folder that has it"
    )


@functools.lru_cache(maxsize=8)
def _read(path: Path) -> JsonObject:
    with path.open("rb") as file:
        return tomllib.load(file)


def _read_entries(home: Path, table: str, expected: tuple[str, ...]) -> list[Entry]:
    """The entries of one kind in curriculum.toml, without the facts in the notebooks' own files."""
    source = home / "curriculum.toml"
    return [Entry(facts, source, expected) for facts in _read(source).get(table, [])]


@functools.lru_cache(maxsize=8)
def _read_notebook_facts(home: Path) -> dict[str, JsonObject]:
    """Return the contents of the TOML file beside each notebook, by the notebook's path.

    In a folder with a copy of the curriculum, missing facts are taken from the installed lessons.
    """
    files = [path for path in sorted(home.glob("*/*.toml")) if path.with_suffix(".ipynb").is_file()]
    by_path = {path.with_suffix(".ipynb").relative_to(home).as_posix(): _read(path) for path in files}
    lesson_entries = (
        _read_entries(home, "lesson", LESSON_KEYS) if (home / "curriculum.toml").is_file() else []
    )
    for path in (entry["path"] for entry in lesson_entries if "title" not in entry):
        candidates = [(place / path).with_suffix(".toml") for place in INSTALLED]
        if home not in INSTALLED and (
            file := next((candidate for candidate in candidates if candidate.is_file()), None)
        ):
            installed, local_facts = _read(file), by_path.get(path, {})
            facts = {name: value for name, value in installed["lesson"].items() if name in FACTS}
            by_path[path] = (
                {"terms": installed.get("terms", {})}
                | local_facts
                | {"lesson": facts | local_facts.get("lesson", {})}
            )
    return by_path


def kind(path: str | Path) -> str:
    """Whether a notebook is a "lesson", an "extra", a "lab" or a stage of the "project", by its file name."""
    prefix = Path(path).name.partition("_")[0]
    return prefix if prefix in ("extra", *ASSIGNMENTS) else "lesson"


def is_assignment(entry: JsonObject) -> bool:
    """Return whether a curriculum entry is a laboratory or a stage of the project."""
    return entry.get("kind") in ASSIGNMENTS


def lessons(home: Path | None = None) -> dict[str, JsonObject]:
    """All lessons in their order, by id."""
    return {name: entry.copy() for name, entry in _lessons(home or folder()).items()}


@functools.lru_cache(maxsize=8)
def _lessons(home: Path) -> dict[str, JsonObject]:
    by_id: dict[str, JsonObject] = {}
    entries = _read_entries(home, "lesson", LESSON_KEYS)
    for entry in entries:
        entry.update(_read_notebook_facts(home).get(entry["path"], {}).get("lesson", {}))
    for entry in entries:
        facts = _read_notebook_facts(home).get(entry["path"], {})
        entry.setdefault(
            "leads_to", [other["id"] for other in entries if entry["id"] in other.get("needs", ())]
        )
        entry["terms"] = list(
            dict.fromkeys([*entry["terms"], *entry.get("teaches", []), *facts.get("terms", {})])
        )
        by_id[entry["id"]] = entry
    return by_id


def chapters(home: Path) -> list[Entry]:
    """The chapters in their order."""
    source = home / "curriculum.toml"
    return [
        Entry(facts, source, CHAPTER_KEYS, f"entry {place} of [[chapter]]")
        for place, facts in enumerate(_read(source).get("chapter", []), start=1)
    ]


def extras(home: Path | None = None) -> dict[str, JsonObject]:
    """Return the entries of the extra notebooks, which are guided but are not lessons, by id."""
    return {entry["id"]: entry for entry in _read_entries(home or folder(), "extra", EXTRA_KEYS)}


def assignments(home: Path | None = None) -> dict[str, JsonObject]:
    """The laboratories and the stages of the project, by id. Their `kind` is "lab" or "project"."""
    home = home or folder()
    by_id: dict[str, JsonObject] = {}
    for path, contents in _read_notebook_facts(home).items():
        if "assignment" in contents:
            facts = contents["assignment"] | {"path": path, "kind": kind(path)}
            entry = Entry(facts, (home / path).with_suffix(".toml"), ASSIGNMENT_KEYS)
            by_id[entry["id"]] = entry
    return by_id


def glossary(home: Path | None = None) -> dict[str, JsonObject]:
    """Return the terms of glossary.toml and of all lessons, sorted by key."""
    home = home or folder()
    terms = dict(_read(home / "glossary.toml"))
    for contents in _read_notebook_facts(home).values():
        terms |= contents.get("terms", {})
    return dict(sorted(terms.items()))


def topics(home: Path) -> dict[str, str]:
    """The title of each topic that lessons carry, by its tag."""
    return _read(home / "topics.toml") if (home / "topics.toml").is_file() else {}


def syllabus(home: Path) -> dict[str, JsonObject]:
    """Return the tables of syllabus.toml by name: the tour, each week, and "syllabi" with the titles."""
    return _read(home / "syllabus.toml") if (home / "syllabus.toml").is_file() else {}


def all_settings(home: Path) -> list[JsonObject]:
    """The dictionaries of settings: the shared one, and those of single lessons."""
    shared = [_read(home / "settings.toml")] if (home / "settings.toml").is_file() else []
    return [
        *shared,
        *(contents["settings"] for contents in _read_notebook_facts(home).values() if "settings" in contents),
    ]

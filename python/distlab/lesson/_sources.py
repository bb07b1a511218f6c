"""Where a lesson finds the curriculum, the glossary and the dictionary of settings.

A lesson may add to each of them in a file of its own beside the notebook: notebooks/curriculum.toml says how.
"""

from __future__ import annotations

import functools
import os
import posixpath
import tomllib
from collections.abc import Sequence
from pathlib import Path
from typing import TYPE_CHECKING

from distlab._pages.markup import escape
from distlab.lesson import _page

if TYPE_CHECKING:
    from distlab._base.aliases import JsonObject


def folder() -> Path:
    """The folder of notebooks: shipped inside the package, or the source tree around it."""
    package = Path(__file__).resolve().parent.parent
    tried = [package / "_notebooks", package.parent.parent / "notebooks"]
    if os.environ.get("DISTLAB_NOTEBOOKS"):
        tried.insert(0, Path(os.environ["DISTLAB_NOTEBOOKS"]))
    for place in tried:
        if (place / "curriculum.toml").is_file():
            return place
    names = " or ".join(str(place) for place in tried)
    raise FileNotFoundError(
        f"curriculum.toml is not in {names}; set DISTLAB_NOTEBOOKS to the folder that has it"
    )


@functools.lru_cache(maxsize=8)
def _read(path: Path) -> JsonObject:
    with path.open("rb") as file:
        return tomllib.load(file)


@functools.lru_cache(maxsize=8)
def _own(home: Path) -> dict[str, JsonObject]:
    """What lessons say in files of their own, by the path of the notebook."""
    files = [path for path in sorted(home.glob("*/*.toml")) if path.with_suffix(".ipynb").is_file()]
    return {path.with_suffix(".ipynb").relative_to(home).as_posix(): _read(path) for path in files}


def lessons(home: Path | None = None) -> dict[str, JsonObject]:
    """All lessons in their order, by id."""
    return {name: dict(entry) for name, entry in _lessons(home or folder()).items()}


@functools.lru_cache(maxsize=8)
def _lessons(home: Path) -> dict[str, JsonObject]:
    found = {}
    for entry in _read(home / "curriculum.toml")["lesson"]:
        own = _own(home).get(entry["path"], {})
        entry = entry | own.get("lesson", {})
        entry["terms"] = list(dict.fromkeys([*entry["terms"], *own.get("terms", {})]))
        found[entry["id"]] = entry
    return found


def extras(home: Path | None = None) -> dict[str, JsonObject]:
    """The guided notebooks that stand beside the lessons, by id."""
    listed = _read((home or folder()) / "curriculum.toml").get("extra", [])
    return {entry["id"]: dict(entry) for entry in listed}


def glossary(home: Path | None = None) -> dict[str, JsonObject]:
    """Every term by its key, in order."""
    home = home or folder()
    found = dict(_read(home / "glossary.toml"))
    for own in _own(home).values():
        found |= own.get("terms", {})
    return dict(sorted(found.items()))


def lesson(name: str) -> JsonObject:
    """One lesson; an unknown id names the nearest."""
    known = lessons()
    if name not in known:
        from difflib import get_close_matches

        near = get_close_matches(str(name), known, 1)
        hint = f"; did you mean {near[0]!r}?" if near else ""
        raise KeyError(f"lesson {name!r} is not in curriculum.toml{hint}")
    return known[name]


def chapter(name: str) -> list[JsonObject]:
    """The lessons of the chapter that this lesson belongs to."""
    prefix = name.partition(".")[0]
    return [entry for entry in lessons().values() if entry["id"].partition(".")[0] == prefix]


def term(key: str) -> JsonObject:
    """One entry of the glossary."""
    known = glossary()
    if key not in known:
        raise KeyError(f"term {key!r} is not in glossary.toml")
    return known[key]


def terms_fold(title: str, keys: Sequence[str]) -> str:
    """Terms with their definitions, folded; nothing where there are none."""
    found = [term(key) for key in keys]
    hover = [f'<abbr title="{_attribute(t["definition"])}">{_page.inline(t["name"])}</abbr>' for t in found]
    meanings = [f"<p><b>{_page.inline(t['name'])}</b>: {_page.inline(t['definition'])}</p>" for t in found]
    return _page.fold(f"{title}: {', '.join(hover)}", "".join(meanings)) if found else ""


def _attribute(text: str) -> str:
    return escape(" ".join(text.split()))


def settings(name: str) -> list[JsonObject]:
    """What a parameter (`queueing.station.servers`) is called in real systems; empty where nobody knows."""
    path, rows = folder() / "settings.toml", []
    sources = [_read(path)] if path.is_file() else []
    for found in [*sources, *(own.get("settings", {}) for own in _own(folder()).values())]:
        for part in name.split("."):
            found = found.get(part, {}) if isinstance(found, dict) else {}
        rows += found if isinstance(found, list) else []
    return rows


def link(entry: JsonObject, start: JsonObject) -> str:
    """The path from one lesson's notebook to another's; from page to page in a book."""
    path = posixpath.relpath(entry["path"], posixpath.dirname(start["path"]))
    return posixpath.splitext(path)[0] + ".html" if _page.flag("DISTLAB_BOOK") else path


def written(entry: JsonObject, home: Path | None = None) -> bool:
    """Is the lesson ready? It is as soon as its notebook exists."""
    return ((home or folder()) / entry["path"]).is_file()

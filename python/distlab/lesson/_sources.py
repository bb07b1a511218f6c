"""What a lesson shows of the curriculum, the glossary and the dictionary of settings.

The entry of an old edition has tables of its own (`editions.TABLES`). Its links follow them, as they lead
into the folder of the copy. Terms and settings come from them only if they are no longer installed, so that
corrections reach old copies.
"""

from __future__ import annotations

import contextlib
import posixpath
from collections.abc import Sequence
from pathlib import Path
from typing import TYPE_CHECKING

from distlab._base import curriculum
from distlab._base.curriculum import extras as extras  # noqa: PLC0414
from distlab._base.curriculum import folder, glossary, lessons
from distlab._markup.markup import escape
from distlab._real.products import PRODUCTS
from distlab.lesson import _page

if TYPE_CHECKING:
    from distlab._base.aliases import JsonObject


def lesson(name: str) -> JsonObject:
    """One lesson; an unknown id names the nearest."""
    known = lessons()
    if name not in known:
        from difflib import get_close_matches

        near = get_close_matches(str(name), known, 1)
        hint = f"; did you mean {near[0]!r}?" if near else ""
        raise KeyError(f"lesson {name!r} is not in curriculum.toml{hint}")
    return known[name]


def answer_key(entry: JsonObject) -> JsonObject:
    """The right option, the replies and the worked solutions of a lesson; empty where they are left out."""
    return curriculum.answer_key(entry["path"])


def course(start: JsonObject) -> dict[str, JsonObject]:
    """The lessons that this one can link to, in their order."""
    if start.get("course"):
        return dict(start["course"])
    home = folder()
    return {name: one for name, one in lessons(home).items() if written(one, home)}


def chapter(name: str) -> list[JsonObject]:
    """The lessons of the chapter that this lesson belongs to."""
    prefix = name.partition(".")[0]
    return [entry for entry in lessons().values() if entry["id"].partition(".")[0] == prefix]


def term(key: str, start: JsonObject | None = None) -> JsonObject:
    """One entry of the glossary, for the lesson `start`."""
    known = dict((start or {}).get("glossary", {}))
    with contextlib.suppress(FileNotFoundError):
        known |= glossary()
    if key not in known:
        raise KeyError(f"term {key!r} is not in glossary.toml")
    return known[key]


def terms_fold(title: str, keys: Sequence[str], start: JsonObject) -> str:
    """Terms with their definitions, folded; nothing where there are none."""
    found = [term(key, start) for key in keys]
    hover = [f'<abbr title="{_attribute(t["definition"])}">{_page.inline(t["name"])}</abbr>' for t in found]
    meanings = [f"<p><b>{_page.inline(t['name'])}</b>: {_page.inline(t['definition'])}</p>" for t in found]
    return _page.fold(f"{title}: {', '.join(hover)}", "".join(meanings)) if found else ""


def _attribute(text: str) -> str:
    return escape(" ".join(text.split()))


def settings(name: str, start: JsonObject | None = None) -> list[JsonObject]:
    """What a parameter (`queueing.station.servers`) is called in real systems; empty where nobody knows."""
    model, _, parameter = name.rpartition(".")
    of_products = {
        (product.title, setting.in_product or setting.name): setting.note
        for product in PRODUCTS.values()
        for setting in product.settings
        if product.model == model and parameter in setting.parameters
    }
    rows: list[JsonObject] = [
        {"system": title, "setting": setting, "note": note} for (title, setting), note in of_products.items()
    ]
    listed = dict((start or {}).get("settings", {}))
    with contextlib.suppress(FileNotFoundError):
        listed |= curriculum.settings(folder())
    written = {(row["system"], row["setting"]) for row in listed.get(name, [])}
    return [row for row in rows if (row["system"], row["setting"]) not in written] + listed.get(name, [])


def link(entry: JsonObject, start: JsonObject) -> str:
    """The path from one lesson's notebook to another's; from page to page in a book."""
    path = posixpath.relpath(entry["path"], posixpath.dirname(start["path"]))
    return posixpath.splitext(path)[0] + ".html" if _page.flag("DISTLAB_BOOK") else path


def written(entry: JsonObject, home: Path | None = None) -> bool:
    """Is the lesson ready? It is as soon as its notebook exists."""
    return ((home or folder()) / entry["path"]).is_file()

"""What a lesson shows of the curriculum and the glossary."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path
from typing import TYPE_CHECKING

from distlab._base.curriculum import extras as extras  # noqa: PLC0414
from distlab._base.curriculum import folder, glossary
from distlab._base.curriculum import lessons as lessons  # noqa: PLC0414
from distlab._markup.markup import escape
from distlab.lesson import _page

if TYPE_CHECKING:
    from distlab._base.aliases import JsonObject


def terms_fold(title: str, keys: Sequence[str]) -> str:
    """Terms with their definitions, folded; nothing where there are none."""
    terms = glossary()
    found = [terms[key] for key in keys]
    hover = [f'<abbr title="{_attribute(t["definition"])}">{_page.inline(t["name"])}</abbr>' for t in found]
    meanings = [f"<p><b>{_page.inline(t['name'])}</b>: {_page.inline(t['definition'])}</p>" for t in found]
    return _page.fold(f"{title}: {', '.join(hover)}", "".join(meanings)) if found else ""


def _attribute(text: str) -> str:
    return escape(" ".join(text.split()))


def written(entry: JsonObject, home: Path | None = None) -> bool:
    """Is the lesson ready? It is as soon as its notebook exists."""
    return ((home or folder()) / entry["path"]).is_file()

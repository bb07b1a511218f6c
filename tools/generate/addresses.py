"""The addresses of the manual's pages and headings.

An address is "page" or "page#anchor", relative to docs/ and without a suffix. A heading has two anchors: its
slug in Markdown ("1-rafts-log"), and the id that docutils gives it on the site ("raft-s-log").
"""

from __future__ import annotations

import itertools
import posixpath
import re
import unicodedata
from pathlib import Path
from typing import NamedTuple

from generate import markdown

ROOT = Path(__file__).resolve().parents[2]
FENCED = re.compile(r"^ *(`{3,}).*?^ *\1$", re.MULTILINE | re.DOTALL)


class Heading(NamedTuple):
    """A heading with its id on the site, and the text below it without blocks of code."""

    level: int
    title: str
    site_id: str
    text: str


def plain(text: str) -> str:
    """Return Markdown text without images, link targets, bold markers, backquotes and backslashes."""
    return re.sub(r"!\[.*?\]\(.*?\)|\[([^\]]*)\]\(.*?\)|\*\*|[`\\]", r"\1", text)


def _site_id(title: str) -> str:
    bare = unicodedata.normalize("NFKD", title.lower()).encode("ascii", "ignore").decode()
    return re.sub(r"[^a-z0-9]+", "-", bare).lstrip("-0123456789").rstrip("-")


def headings(text: str) -> dict[str, Heading]:
    """Return the headings of a page by slug. Repeated slugs and ids are numbered to make them unique."""
    by_slug: dict[str, Heading] = {}
    used_ids, numbers = {""}, itertools.count(1)
    parts = re.split(r"^(#+) (.+)\n", FENCED.sub("", text), flags=re.MULTILINE)
    for marks, title, body in zip(parts[1::3], map(plain, parts[2::3]), parts[3::3], strict=True):
        slugs = (markdown.slug(title) + (f"-{k}" if k else "") for k in itertools.count())
        site_id = _site_id(title) if _site_id(title) not in used_ids else f"id{next(numbers)}"
        used_ids.add(site_id)
        by_slug[next(slug for slug in slugs if slug not in by_slug)] = Heading(
            len(marks), title, site_id, body
        )
    return by_slug


def relative(path: str, page: str) -> str:
    """Return `path` relative to the folder of `page`."""
    return posixpath.relpath(path, posixpath.dirname(page) or ".")


class Manual:
    """The pages in docs/ with their headings."""

    def __init__(self) -> None:
        docs = ROOT / "docs"
        self.pages = {
            path.relative_to(docs).with_suffix("").as_posix(): headings(path.read_text(encoding="utf-8"))
            for path in sorted(docs.rglob("*.md"))
        }

    def has(self, address: str) -> bool:
        page, _, slug = address.partition("#")
        return page in self.pages and (not slug or slug in self.pages[page])

    def on_site(self, address: str) -> str:
        """Convert an address in the manual to a URL from the site's root. "index" becomes manual.html."""
        page, _, slug = address.partition("#")
        is_top = not slug or slug == next(iter(self.pages[page]))
        return f"{'manual' if page == 'index' else page}.html" + (
            "" if is_top else f"#{self.pages[page][slug].site_id}"
        )

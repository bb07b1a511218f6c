"""The links within the manual lead to pages and headings that exist."""

import functools
import re
from pathlib import Path
from urllib.parse import unquote

from generate import addresses

ROOT = Path(__file__).resolve().parents[2]
LINK = re.compile(r'(?:\]\(|\b(?:href|src)="|^\[[^\]]+\]: )(?!\w+:)([^\s")]+)', re.MULTILINE)


@functools.cache
def anchors(path):
    text = path.read_text(encoding="utf-8")
    return {"", *addresses.headings(text), *re.findall(r' id="([^"]+)"', text)}


def dead_links(path):
    text = re.sub(r"`[^`\n]*`", "", addresses.FENCED.sub("", path.read_text(encoding="utf-8")))
    for link in LINK.findall(text):
        name, _, anchor = unquote(link).partition("#")
        target = (path.parent / name).resolve() if name else path
        if not target.exists() or (target.suffix == ".md" and anchor not in anchors(target)):
            yield link


def test_every_relative_link_resolves():
    pages = [ROOT / name for name in ("README.md", "CHANGELOG.md", "CONTRIBUTING.md", "notebooks/README.md")]
    pages += sorted((ROOT / "docs").rglob("*.md"))
    found = [f"{path.relative_to(ROOT)}: {link}" for path in pages for link in dead_links(path)]
    assert not found, "\n".join(found)


def test_a_heading_has_a_slug_and_an_id():
    found = addresses.headings("# 1. Raft's `a_b`\n```sh\n# no heading\n```\n## Run\n## run\n## 0.2.0\n")
    expected = {"1-rafts-a_b": "raft-s-a-b", "run": "run", "run-1": "id1", "020": "id2"}
    assert {slug: heading.site_id for slug, heading in found.items()} == expected


def test_dead_links_are_found(tmp_path):
    dead = ["gone.md", "kept.md#limits", "#nothing", "nothing.png"]
    (tmp_path / "kept.md").write_text("# Kept\n\n## Stays\n")
    (tmp_path / "a.md").write_text(" ".join(f"[`a`]({link})" for link in [*dead, "kept.md#stays"]))
    assert list(dead_links(tmp_path / "a.md")) == dead

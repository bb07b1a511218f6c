"""The book: `make book`, or `python site FOLDER [--lessons L00.01 ...] [--pyodide FOLDER]`.

A front page with scenario cards (front.py), pages of docs/, a page for each model and its source, the
changelog, and every ready lesson, executed; with a gallery, a skill map, topics and terms made from
notebooks/curriculum.toml. Nothing on a page is fetched from a network. Executed lessons are kept in
build/book-cache and run again only when they, the package or what they read changed. DISTLAB_FAST=1 runs
them in their small sizes.
"""

from __future__ import annotations

import argparse
import posixpath
import re
import shutil
import subprocess
import sys
import tomllib
from pathlib import Path
from typing import Any

sys.path[1:1] = [str(Path(__file__).resolve().parents[1] / name) for name in ("tools", "tools/lessons")]

import contents
import front
import lesson_pages
import lite
import search
import shelf
import tutorial

from distlab._base.descriptors import describe
from generate import addresses, reference

ROOT = Path(__file__).resolve().parents[1]
HERE = Path(__file__).resolve().parent
# The suffixes of the source files that the book publishes.
LISTED = (".c", ".h", ".py", ".toml", ".txt")
# Repository files that have another path in the book, whose source tree is laid out like docs/.
RENAMED = {
    "CHANGELOG.md": "docs/changelog.md",
    "docs/index.md": "docs/manual.md",
}

# Skip an optional dependency of jsonschema, which nbformat imports. Loading its grammars takes two seconds,
# and notebooks do not use the format that it checks.
sys.modules.setdefault("rfc3987_syntax", None)


def load(name: str) -> dict[str, Any]:
    return tomllib.loads((ROOT / name).read_text(encoding="utf-8"))


def docs(source: Path, lessons: list[str]) -> None:
    """Copy the manual and the changelog into the book's source, and adjust their links.

    The manual's model pages are skipped, because the book generates its own.
    """
    shutil.copytree(ROOT / "docs", source, ignore=shutil.ignore_patterns("models"), dirs_exist_ok=True)
    for path in sorted(source.rglob("*.md")):
        text, name = path.read_text(encoding="utf-8"), path.relative_to(source).as_posix()
        linked = link_headers(rewrite_links(text, f"docs/{name}", lessons), source, name)
        if linked != text:
            path.write_text(linked, encoding="utf-8")
    text = rewrite_links((ROOT / "CHANGELOG.md").read_text(encoding="utf-8"), "CHANGELOG.md", lessons)
    (source / "changelog.md").write_text(text, encoding="utf-8")


def rewrite_links(text: str, origin: str, lessons: list[str]) -> str:
    """Rewrite the links in the repository file `origin` for the book.

    A link to a lesson that the book lacks goes to the course page instead.
    """

    def link(match: re.Match[str]) -> str:
        target = posixpath.normpath(posixpath.join(posixpath.dirname(origin), match[0]))
        if target.startswith("notebooks/"):
            lesson_path = target.removeprefix("notebooks/")
            target = f"docs/lessons/{lesson_path if lesson_path in lessons else 'index.md'}"
        return addresses.relative(RENAMED.get(target, target), RENAMED.get(origin, origin))

    return re.sub(r"(?<=\]\()[\w./-]+\.(md|ipynb)", link, text)


def copy_code(source: Path, name: str) -> str:
    """Copy a file of the repository into the book's source, and return its address from the book's root."""
    # Add ".txt", so that a browser displays the file instead of downloading it.
    copy = f"_static/code/{name}.txt"
    (source / copy).parent.mkdir(parents=True, exist_ok=True)
    (source / copy).write_text((ROOT / name).read_text(encoding="utf-8"), encoding="utf-8-sig")
    return copy


def link_headers(text: str, source: Path, page: str) -> str:
    """Copy the C headers that a page of the manual links to, and make its links lead to the copies."""

    def link(match: re.Match[str]) -> str:
        return f'<a href="{addresses.relative(copy_code(source, match[2]), page)}">{match[1]}</a>'

    return re.sub(r"\[([^\[\]]+)\]\((?:\.\./)+(csrc/[\w/]+\.h)\)", link, text)


def reference_pages(source: Path, lessons: list[str]) -> None:
    """Write a reference page for each model, and a listing for each of its source folders."""
    from distlab import _core

    folder = source / "reference"
    (folder / "models").mkdir(parents=True)
    folders_by_model = {name: reference.folders(name) for name in sorted(_core.models())}
    models = [describe(name) for name, folders in folders_by_model.items() if folders["Code"]]
    for name, text in reference.pages(models, lessons).items():
        (folder / name).write_text(text, encoding="utf-8")
    for path in {
        path for folders in folders_by_model.values() for paths in folders.values() for path in paths
    }:
        listing(source, path)


def listing(source: Path, folder: str) -> None:
    """Write the page for a source folder: links to plain-text copies of its files, and model.c in full."""
    page, up = source / f"reference/source/{folder}.md", "../" * (folder.count("/") + 2)
    items = []
    for path in sorted(path for path in (ROOT / folder).rglob("*") if path.suffix in LISTED):
        name = path.relative_to(ROOT / folder).as_posix()
        copy = copy_code(source, f"{folder}/{name}")
        items.append(f'- <a href="{up}{copy}"><code>{name}</code></a>\n')
    text = f"---\norphan: true\nnosearch: true\n---\n# {folder}\n\n{''.join(items)}"
    if (main_file := ROOT / folder / "model.c").is_file():
        text += f"\n## model.c\n\n````c\n{main_file.read_text(encoding='utf-8')}````\n"
    page.parent.mkdir(parents=True, exist_ok=True)
    page.write_text(text, encoding="utf-8")


def manual(source: Path) -> None:
    """Rename index.md to manual.md, to make way for the front page, and add the book's navigation."""
    index_text = (source / "index.md").read_text(encoding="utf-8")
    (source / "index.md").unlink()
    book_links = (
        "\n## In this book\n\n- [Lessons](lessons/index.md) and a [gallery](gallery.md) of their figures\n"
        "- [Skill map](map.md): the lessons and their prerequisites\n"
        "- [Topics](topics.md) and [glossary](terms.md)\n\n"
    )
    text = (
        index_text.replace("# distlab", "# Manual", 1) + "\n" + book_links + contents.navigation(index_text)
    )
    (source / "manual.md").write_text(text, encoding="utf-8")


def assemble(work: Path, cache: Path, wanted: list[str] | None, has_notebooks: bool) -> int:
    """Write the source of the book; returns how many lessons were executed."""
    import distlab
    from distlab.lesson import _sources

    source = work / "source"
    shutil.rmtree(source, ignore_errors=True)
    static = source / "_static"
    (static / "gallery").mkdir(parents=True)
    shutil.copy2(HERE / "book.css", static)
    (source / "_templates").mkdir()
    for name in ("conf.py", "frame.py", "sharing.py", "_templates/page.html", "_templates/search.html"):
        shutil.copy2(HERE / Path(name).name, source / name)
    notebooks = ROOT / "notebooks"
    curriculum = front.load_curriculum()
    home = work / "notebooks"
    entries = shelf.gather(notebooks, home, wanted, curriculum)
    paths = [entry["path"] for entry in entries]
    docs(source, paths)
    reference_pages(source, paths)
    lesson_cache = shelf.Shelf(cache, home, curriculum, Path(distlab.__file__).resolve().parent)
    executed = lesson_cache.fill(entries)
    shutil.rmtree(work / "downloads", ignore_errors=True)
    (work / "downloads").mkdir()
    tutorial.write(work, has_notebooks)
    by_id = {entry["id"]: entry for entry in entries}
    for entry in entries:
        lesson_pages.write(lesson_cache.place(entry), entry, by_id, work, has_notebooks)
        # The gallery shows the first walk of each lesson, but not the extra notebooks.
        if entry in lesson_cache.extras:
            continue
        (static / "gallery" / contents.cover_of(entry)).write_bytes(shelf.cover(lesson_cache.place(entry)))
        if highlight := curriculum["highlights"].get(entry["id"]):
            result = shelf.picture(lesson_cache.place(entry), highlight["cell"])
            (static / "gallery" / f"{entry['id']}-result.png").write_bytes(result)
    book = contents.Book(curriculum, entries, draw_model_examples(static / "gallery"))
    manual(source)
    (source / "lessons").mkdir(exist_ok=True)
    for name, text in {
        "lessons/index.md": book.lessons(),
        "gallery.md": book.gallery(),
        "map.md": book.map(),
        "topics.md": book.topics(load("notebooks/topics.toml")),
        "terms.md": book.terms(_sources.glossary(notebooks)),
    }.items():
        (source / name).write_text(text, encoding="utf-8")
    return executed


def draw_model_examples(folder: Path) -> dict[str, str]:
    """Save each model's example figure in `folder`, and return {name: title} for these models."""
    import distlab

    models = [model for model in distlab.models() if model.example]
    for model in models:
        eval(model.example, {"dl": distlab}).save(folder / f"{model.name}.png")
    return {model.name: model.title for model in models}


def main() -> int:
    parser = argparse.ArgumentParser(description="Build the book.")
    parser.add_argument("folder", type=Path, help="where the pages go")
    parser.add_argument("--lessons", nargs="*", metavar="ID", help="only the notebooks with these ids")
    parser.add_argument("--cache", type=Path, help="executed lessons (default: FOLDER-cache)")
    parser.add_argument("--pyodide", type=Path, help="Pyodide with distlab, for notebooks in the browser")
    args = parser.parse_args()
    folder = args.folder.resolve()
    work = folder.with_name(folder.name + "-work")
    cache = (args.cache or folder.with_name(folder.name + "-cache")).resolve()
    lite.write(folder, args.pyodide)
    executed = assemble(work, cache, args.lessons, args.pyodide is not None)
    command = [sys.executable, "-m", "sphinx", "-q", "-W", "--keep-going", "-j", "2"]
    command += ["-d", work / "doctrees", work / "source", folder]
    sphinx = subprocess.run([str(word) for word in command], check=False)
    if sphinx.returncode == 0:
        shelf.finish(folder)
        tutorial.finish(folder)
        front.finish(folder)
        search.write(folder, addresses.Manual())
        print(f"{executed} lessons executed; open {folder / 'index.html'}")
    return sphinx.returncode


if __name__ == "__main__":
    sys.exit(main())

"""An executed lesson as Sphinx reads it. Jupyter and MyST differ in links, attachments and folds."""

from __future__ import annotations

import base64
import posixpath
import re
from collections.abc import Collection, Mapping
from pathlib import Path
from typing import TYPE_CHECKING

import lite

from distlab._base.picture_output import image_tag
from distlab._base.stored_outputs import without_outputs
from distlab.lesson import _course_page, _export, _page

if TYPE_CHECKING:
    from nbformat import NotebookNode

    from distlab._base.aliases import JsonObject

LINK = re.compile(r"\[([^\]]+)\]\(([\w./-]+\.ipynb)?(#[^)\s]+)?\)")
ATTACHED = re.compile(r"!\[([^\]]*)\]\(attachment:([^)]+)\)")
# Matches a heading (group 1) or a whole code block, so that a `#` comment in code is not taken for a heading.
HEADING = re.compile(r"^```(?s:.*?)^```|^#+ (.+)", re.MULTILINE)
DOWNLOAD = re.compile(r'(<p class="dl-take">)(<a download.*?</a>).*?</p>')
NEEDS_KERNEL = re.compile(r"open this lesson as a notebook|In a notebook(?= you play)")


def write(
    executed: Path, entry: JsonObject, book: Mapping[str, JsonObject], work: Path, has_notebooks: bool
) -> None:
    """Write a lesson's source for Sphinx, and its downloads, which Sphinx copies next to the page."""
    import nbformat

    target, download = (work / top / "lessons" / entry["path"] for top in ("source", "downloads"))
    for path in (target, download):
        path.parent.mkdir(parents=True, exist_ok=True)
    download.write_bytes(without_outputs((work / "notebooks" / entry["path"]).read_bytes()))
    notebook = _export.described(nbformat.read(executed, as_version=4))
    _course_page.CoursePage(entry, book, "../../install.html").complete(notebook, download.parent)
    if has_notebooks:
        offer_notebook(notebook, f"../../{lite.address(entry['path'])}")
    paths = {other["path"] for other in book.values()}
    for cell in notebook.cells:
        if cell.cell_type == "markdown":
            cell.source = _course_page.ANSWER.sub(
                unsectioned, linked(with_inline_pictures(cell), entry["path"], paths)
            )
        elif _export.HIDDEN in cell.metadata.get("tags", []):
            cell.metadata["tags"].append("remove-input")
    nbformat.write(notebook, target)


def with_button(html: str, address: str, up: str) -> str:
    """Put "Open as a notebook" beside the download. `up` leads to the top of the site."""
    button = f'<a class="dl-open" href="{address}">Open as a notebook</a>'
    note = f'It <a href="{up}browser.html">runs in your browser</a>. {lite.UNTESTED}'
    return DOWNLOAD.sub(rf"\1{button} \2 <span>{note}</span></p>", html)


def offer_notebook(page: NotebookNode, address: str) -> None:
    """Link to the notebook in the browser: beside the download, and wherever the page asks for a kernel."""
    for data in (output.get("data", {}) for cell in page.cells for output in cell.get("outputs", [])):
        if "text/html" in data:
            html = with_button(data["text/html"], address, "../../")
            data["text/html"] = NEEDS_KERNEL.sub(rf"<a href='{address}'>\g<0></a>", html)


def linked(text: str, start: str, paths: Collection[str]) -> str:
    """Rewrite links to use MyST's heading anchors. A link to a notebook not in the book becomes text."""

    def link(match: re.Match[str]) -> str:
        words, path, heading = match.groups("")
        if path and posixpath.normpath(posixpath.join(posixpath.dirname(start), path)) not in paths:
            return words
        anchor = re.sub(r"[^#\w-]", "", heading.lower())
        return f"[{words}]({path}{anchor})"

    return LINK.sub(link, text)


def with_inline_pictures(cell: NotebookNode) -> str:
    """Return a cell's Markdown with its attached pictures inlined as data URLs."""

    def image(match: re.Match[str]) -> str:
        kind, data = next(iter(cell.attachments[match[2]].items()))
        return image_tag(base64.b64decode(data), match[1], mime_type=kind)

    return ATTACHED.sub(image, cell.source)


def unsectioned(answer: re.Match[str]) -> str:
    """Turn an answer's headings into <h3> tags. A real section would end the collapsed block early."""
    return HEADING.sub(
        lambda match: f"<h3>{_page.inline(match[1])}</h3>\n" if match[1] else match[0], answer[0]
    )

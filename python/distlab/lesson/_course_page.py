"""What a page of the course adds to an executed notebook: its facts, its terms, its slide and its download.

Both the book and `make run` use this. An extra (a notebook that is not a lesson) gets only the download.
"""

from __future__ import annotations

import base64
import io
import posixpath
import re
import textwrap
from collections.abc import Callable, Iterable, Mapping
from pathlib import Path
from typing import TYPE_CHECKING

from distlab._base import curriculum, editions, style, syllabus
from distlab._base.files import write_bytes
from distlab._markup.markup import escape
from distlab.lesson import _figure, _page, _sources
from distlab.lesson._export import HIDDEN, PNG

if TYPE_CHECKING:
    from nbformat import NotebookNode

    from distlab._base.aliases import JsonObject

ANSWER = re.compile(r'(<details class="answer">.*?</summary>)(?:\s*<br>)?(.*)</details>', re.DOTALL)
HOW_TO_RUN = re.compile(r"^\*[^*]*\bRun all cells[^*]*\*$", re.MULTILINE)
ONWARD_MAX = 5


class CoursePage:
    """The page of `entry`. `course` has the notebooks that it can link to, in their order."""

    def __init__(self, entry: JsonObject, course: Mapping[str, JsonObject], install: str = "") -> None:
        self.entry, self.course, self.install = entry, course, install
        self.stem = Path(entry["path"]).stem

    def complete(self, notebook: NotebookNode, folder: Path, neighbours: bool = False) -> None:
        """Add the page's cells to the executed notebook, and write its slide into the page's `folder`.

        The caller must put the downloadable notebook into that folder. `neighbours` adds links to the
        previous and the next lesson.
        """
        cells = notebook.cells
        start = next((c for c in cells if c.cell_type == "code" and editions.opened([c.source])), None)
        if start is None:
            cells.insert(1, _cell("download", self._download()))
            return
        if not curriculum.is_assignment(self.entry):  # a laboratory's first cell shows the learner's numbers
            _postpone_imports(start, cells)
        cells[0].source = HOW_TO_RUN.sub("", cells[0].source)
        cells[1:1] = [_cell("download", self._download()), _cell("facts", self._facts())]
        self._add_slide(cells, folder)
        if end := self._end(neighbours):
            cells.append(_cell("onward", _page.box(end)))

    def _link(self, other: JsonObject) -> str:
        path = posixpath.relpath(other["path"], posixpath.dirname(self.entry["path"]))
        name = syllabus.label(other)
        return f'<a href="{path.removesuffix(".ipynb")}.html">{name} {_page.inline(other["title"])}</a>'

    def _links(self, names: Iterable[str]) -> list[str]:
        return [self._link(self.course[name]) if name in self.course else name for name in names]

    @property
    def _taught(self) -> list[str]:
        return list(self.entry.get("teaches", []))

    def _download(self) -> str:
        package = f'<a href="{self.install}">distlab installed</a>' if self.install else "distlab installed"
        return (
            f'<p class="dl-take"><a download href="{escape(self.stem)}.ipynb">Download the notebook</a> '
            f"<span>To change and run the code, open it in Jupyter with {package}.</span></p>"
        )

    def _facts(self) -> str:
        entry = self.entry
        core, whole = entry.get("core_minutes", entry["minutes"]), entry["minutes"]
        minutes = f"{core} min for the core, {whole} min in all" if core < whole else syllabus.duration(whole)
        needs = ", ".join(self._links(entry["needs"])) or "nothing"
        body = _row([entry["id"], entry["level"], minutes, f"needs {needs}"])
        if entry.get("decide"):
            body += f"<p>After this you can decide {_page.inline(entry['decide'])}.</p>"
        known_terms = [key for key in entry.get("terms", []) if key not in self._taught]
        return _page.box(body + _sources.terms_fold("Terms", known_terms))

    def _end(self, neighbours: bool) -> str:
        """Return the HTML that ends the page: the terms taught, and links to the lessons that follow."""
        name = self.entry["id"]
        lessons = [key for key, other in self.course.items() if "leads_to" in other]
        position = lessons.index(name) if name in lessons else len(lessons)
        onward = [other for other in lessons[position + 2 :] if other in self.entry["leads_to"]][:ONWARD_MAX]
        onward += [key for key, other in self.course.items() if key not in lessons and name in other["needs"]]
        body = _sources.terms_fold("Terms that you now know", self._taught)
        if items := "".join(f"<li>{link}</li>" for link in self._links(onward)):
            body += f"<p>These build on this one:</p><ul>{items}</ul>"
        if neighbours and name in lessons:
            before = self._links(lessons[:position][-1:])
            after = self._links(lessons[position + 1 : position + 2])
            body += _row([*(f"← {link}" for link in before), *(f"→ {link}" for link in after)])
        return body

    def _add_slide(self, cells: list[NotebookNode], folder: Path) -> None:
        """Write the lesson's slide into `folder`. Link to it inside the answer, since it shows the result."""
        html_outputs = (
            out.get("data", {}).get("text/html", "")
            for page_cell in cells
            for out in page_cell.get("outputs", [])
        )
        plot = next((PNG.search(html) for html in html_outputs if '<details class="result"' in html), None)
        for cell in cells:
            if plot and cell.cell_type == "markdown" and (answer := ANSWER.search(cell.source)):
                name = f"{self.stem}-slide.png"
                write_bytes(folder / name, [self._slide(base64.b64decode(plot[0]), _finding(answer[2]))])
                link = f'<p><a download href="{escape(name)}">This lesson on one slide</a></p>'
                cell.source = cell.source.replace(answer[0], f"{answer[1]}{answer[2]}\n{link}\n</details>")
                return

    def _slide(self, plot: bytes, finding: str) -> bytes:
        from matplotlib.figure import Figure
        from matplotlib.image import imread

        figure = Figure(figsize=style.SLIDE)
        ax = figure.add_axes((0.03, 0.17, 0.94, 0.71))
        ax.imshow(imread(io.BytesIO(plot)), interpolation="lanczos")
        ax.set_axis_off()
        return _figure.slide_png(figure, self.entry["question"], finding, f"distlab {self.entry['id']}")


def _finding(answer: str) -> str:
    """The first paragraph of an answer as plain text, cut to the sentences that fit on a slide."""
    paragraph = re.sub(r"\[([^\]]*)\]\([^)]*\)", r"\1", answer.strip().partition("\n\n")[0])
    sentences = re.split(r"(?<=[.?!]) ", _page.plain(_page.inline(paragraph)))
    while sentences[1:] and len(textwrap.wrap(" ".join(sentences), _figure.NOTE_WIDTH)) > _figure.NOTE_LINES:
        sentences.pop()
    return " ".join(sentences)


def _postpone_imports(start: NotebookNode, cells: list[NotebookNode]) -> None:
    """Hide the first code cell, and copy its imports into the next visible one, so a scene comes first."""
    start.metadata["tags"] = [HIDDEN]
    for cell in cells[cells.index(start) :]:
        if cell.cell_type == "code" and HIDDEN not in cell.metadata.get("tags", []):
            cell.source = f"{editions.OPENED.sub('', start.source).strip()}\n\n{cell.source}"
            return


def _row(parts: Iterable[str]) -> str:
    return f'<p class="dl-row">{"".join(f"<span>{part}</span>" for part in parts)}</p>'


def _cell(name: str, body: str) -> NotebookNode:
    """A cell that only shows this HTML."""
    import nbformat

    node: Callable[[JsonObject], NotebookNode] = nbformat.from_dict
    output = {"output_type": "display_data", "data": {"text/html": _page.page(body)}, "metadata": {}}
    code = {"cell_type": "code", "source": "pass", "execution_count": None}  # MyST drops empty cells
    return node({**code, "id": f"page-{name}", "metadata": {"tags": [HIDDEN]}, "outputs": [output]})

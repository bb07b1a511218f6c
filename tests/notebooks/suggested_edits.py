"""Runs in a kernel: the edits that a lesson suggests, as the functions `edit_*` of its solution make them."""

from __future__ import annotations

import ast
import re
import traceback
import warnings
from collections.abc import Collection, Iterator, Sequence
from pathlib import Path
from types import SimpleNamespace
from typing import Any
from unittest import mock

import nbformat
from IPython import get_ipython
from IPython.display import display
from IPython.utils.capture import capture_output
from nbformat import NotebookNode

import distlab
from distlab._base import notices, style
from edits import EXPERIMENTS, _check_lines, _raise
from lesson_names import code_of, needed, statements
from lesson_numbers import Numbers
from lesson_text import solution_of, wording
from open_lesson import Variables, helpers_of

# Code that a text shows as a setting, such as `workers=8`.
SETTING = re.compile(r"`(\w+ ?=[^=`][^`]*)`")
INVITATION = re.compile(r"\*\*(Change the code|Try it)[.:]\*\*")


def _is_your_turn(cell: NotebookNode) -> bool:
    return cell.cell_type == "markdown" and "## Your turn" in cell.source.split("\n")


def _your_turn(cells: Sequence[NotebookNode]) -> Sequence[NotebookNode]:
    """The cells from the heading "Your turn" on."""
    return cells[next((k for k, cell in enumerate(cells) if _is_your_turn(cell)), len(cells)) :]


def _prose(cells: Sequence[NotebookNode]) -> str:
    return "\n\n".join(cell.source for cell in cells if cell.cell_type == "markdown")


def edit_functions(path: Path) -> dict[str, ast.FunctionDef]:
    file = solution_of(path)
    body = ast.parse(file.read_text(encoding="utf-8") if file.is_file() else "").body
    return {
        one.name: one for one in body if isinstance(one, ast.FunctionDef) and one.name.startswith("edit_")
    }


def instructions(cells: Sequence[NotebookNode], functions: dict[str, ast.FunctionDef]) -> dict[str, str]:
    """The text that each function carries out, or "" if the lesson has none.

    `edit_2` belongs to the second question of "Your turn". The docstring of any other function quotes a
    paragraph.
    """
    questions = _prose(_your_turn(cells)).partition("## Read next")[0]
    numbered = re.findall(r"^(\d)\. (.*(?:\n +\S.*)*)", questions, re.MULTILINE)
    texts = {f"edit_{number}": text for number, text in numbered}
    paragraphs = _prose(cells).split("\n\n")
    for name in functions.keys() - texts.keys():
        quote = wording(ast.get_docstring(functions[name]) or "")
        texts[name] = next((text for text in paragraphs if quote and quote in wording(text)), "")
    return texts


def _bare(code: str) -> str:
    return re.sub(r"""[\s"'\\_]""", "", code)


def untested(path: Path) -> Iterator[str]:
    """The suggestions of a lesson that no function carries out as they are written."""
    cells, functions = nbformat.read(path, 4).cells, edit_functions(path)
    texts = instructions(cells, functions)
    shown_code = _bare("".join(cell.source for cell in cells if cell.cell_type == "code"))
    for name, text in texts.items():
        if name not in functions:
            yield f"the solution has no function {name} for: {text}"
        elif not text:
            yield f"the docstring of {name} quotes no paragraph of the lesson"
        else:
            code = _bare(ast.unparse(functions[name]))
            for setting in SETTING.findall(text):
                if _bare(setting) not in code + shown_code:
                    yield f"{name} does not try `{setting}`"
    for paragraph in _prose(cells).split("\n\n"):
        if INVITATION.search(paragraph) and paragraph not in texts.values():
            yield f"no function edit_... quotes: {paragraph}"


def _experiments(tree: ast.Module) -> list[ast.Call]:
    """The runs and sweeps of a cell, or else the last call of distlab whose result it keeps or shows."""
    calls = [node for node in ast.walk(tree) if isinstance(node, ast.Call)]
    outer = [one.value for one in tree.body if getattr(one, "value", None) in calls]
    others = [call for call in outer if re.fullmatch(r"dl\.[\w.]+", ast.unparse(call.func))]
    return [call for call in calls if ast.unparse(call.func) in EXPERIMENTS] or others[-1:]


def _set(tree: ast.Module, setting: ast.keyword) -> None:
    """Change a setting where the cell has it, or else add it to the cell's experiments."""
    variables = [
        one for one in tree.body if isinstance(one, ast.Assign) and ast.unparse(one.targets[0]) == setting.arg
    ]
    keywords = [node for node in ast.walk(tree) if isinstance(node, ast.keyword) and node.arg == setting.arg]
    direct = [keyword for call in _experiments(tree) for keyword in call.keywords if keyword in keywords]
    if not variables and not direct and len(keywords) > 1:
        raise ValueError(f"the cell has {setting.arg}= in several places; give (old, new)")
    places = variables or direct or keywords
    for place in places:
        place.value = setting.value
    if not places:
        assert _experiments(tree), f"the cell has no call that could take {setting.arg}"
        for call in _experiments(tree):
            call.keywords.append(setting)


def changed(source: str, changes: Sequence[str | tuple[str, str]]) -> str:
    """Return the code of a cell after all replacements `(old, new)`, and then all settings "name=value"."""
    for old, new in (change for change in changes if isinstance(change, tuple)):
        if source.count(old) != 1:
            raise ValueError(f"the cell has {old!r} {source.count(old)} times")
        source = source.replace(old, new)
    tree = ast.parse(source)
    for text in (change for change in changes if isinstance(change, str)):
        for setting in ast.parse(f"dict({text})", mode="eval").body.keywords:
            _set(tree, setting)
    return ast.unparse(tree)


def _execute(code: str, names: Variables) -> None:
    """Run code whose source `inspect` finds, and show its last expression as a cell does."""
    file, body = get_ipython().compile.cache(code), ast.parse(code).body
    last = body.pop() if isinstance(body[-1], ast.Expr) else None
    exec(compile(ast.Module(body, []), file, "exec"), names)  # noqa: S102
    if last and (value := eval(compile(ast.Expression(last.value), file, "eval"), names)) is not None:
        display(value)


class Reader:
    """Carries out instructions in the cells of one lesson."""

    def __init__(self, cells: Sequence[NotebookNode]) -> None:
        self.cells = cells
        self.instruction = ""
        self.log: list[str] = []  # what the edits of this instruction showed

    def _place(self, text: str) -> int:
        is_visible = [cell.cell_type == "code" and not cell.metadata.get("tags") for cell in self.cells]
        first = 0 if text else len(self.cells) - len(_your_turn(self.cells))
        places = [k for k in range(first, len(self.cells)) if is_visible[k] and text in self.cells[k].source]
        assert len(places) == 1, f"{len(places)} visible cells have {text!r}"
        return places[0]

    def edited(
        self,
        *changes: str | tuple[str, str],
        cell: str = "",
        until: str = "",
        then: str = "",
        warns: Collection[str] = (),
    ) -> SimpleNamespace:
        """Run a changed cell, and return its variables, with the text of all that it showed as `output`.

        `cell` is text that only that cell has. Without it, that of "Your turn" runs in an empty notebook.
        The later cells run too, up to the one with the text `until`, and at last the new cell `then`.
        `warns` lists the codes of all warnings.
        """
        first = self._place(cell)
        later = code_of(self.cells[first + 1 : self._place(until) + 1]) if until else []
        sources = [changed(self.cells[first].source, changes), *(one.text for one in later), then]
        names: Variables = {"__name__": "__main__"}
        notices.hide(None)
        if cell:
            reads = {name for source in sources for one in statements(source) for name in one.reads}
            with capture_output():
                for one in needed(reads | {"lesson"}, code_of(self.cells[:first])):
                    _execute(one.text, names)
        with warnings.catch_warnings(record=True) as raised, capture_output() as shown:
            warnings.simplefilter("always", distlab.DistlabWarning)
            for source in filter(None, sources):
                _execute(source, names)
        output = "\n".join([shown.stdout, *(one.data.get("text/plain", "") for one in shown.outputs)])
        self.log.append(f"after {changes}: {output.strip()[:1200]}")
        self._check_warnings([one.message for one in raised], warns)
        return SimpleNamespace(**names | {"output": output})

    def _check_warnings(self, raised: Sequence[Any], expected: Collection[str]) -> None:
        """A warning that a setting did nothing blames the reader, unless the lesson has announced it."""
        codes = {notice.code for one in raised for notice in getattr(one, "notices", ())}
        codes |= {type(one).__name__ for one in raised if not getattr(one, "notices", ())}
        sentences = [str(one)[:400] for one in raised]
        if codes != set(expected):
            raise AssertionError(f"it warns {sorted(codes)}, not {sorted(expected)}: {sentences}")
        if codes.intersection(notices.WITHOUT_EFFECT) and "warn" not in self.instruction:
            raise AssertionError(f"the instruction does not announce the warning: {sentences}")


def _teaching_notes(path: Path, lesson_id: str) -> NotebookNode:
    """The section on a lesson in its chapter's teach.md, as a cell."""
    file = path.with_name("teach.md")
    sections = re.split(r"^## ", file.read_text(encoding="utf-8"), flags=re.MULTILINE)
    return nbformat.v4.new_markdown_cell("".join(one for one in sections if one.startswith(f"{lesson_id} ")))


def faults(path: str, lesson_id: str) -> list[str]:
    """Run each function `edit_*` of a lesson's solution, and return what went wrong."""
    notebook, file = nbformat.read(path, 4), solution_of(Path(path))
    functions = edit_functions(Path(path))
    texts, reader = instructions(notebook.cells, functions), Reader(notebook.cells)
    copies = [*nbformat.read(path, 4).cells, _teaching_notes(Path(path), lesson_id)]
    numbers = Numbers(nbformat.v4.new_notebook(cells=copies))
    scope: Variables = helpers_of(numbers) | {"edited": reader.edited, "dl": distlab}
    solution = [one.node for one in needed(functions, statements(file.read_text(encoding="utf-8")))]
    exec(compile(ast.Module(solution, []), file, "exec"), scope)  # noqa: S102
    found = []
    with (
        mock.patch.object(get_ipython(), "showtraceback", _raise),
        mock.patch.object(style.Picture, "png", _check_lines),
    ):
        for name in functions:
            reader.instruction, reader.log = texts[name], []
            try:
                scope[name]()
            except Exception as error:  # noqa: BLE001
                frames = [
                    one for one in traceback.extract_tb(error.__traceback__) if one.filename == str(file)
                ]
                found += [f"{name}, at `{frames[-1].line}`: {error!r}", *reader.log]
    return found + [f"the text says {change}" for change in numbers.changes]

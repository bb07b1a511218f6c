"""Prose of a lesson as Markdown: cells that begin with `%%markdown KIND`, their {expressions} filled from the
notebook, shown once the reader has guessed.

    %%markdown why
    A link is a fact about *two* servers; {count} of them ...

    = lasting leader ⇔ heard by everybody who can reach a voter

`KIND` is one of caption, why, limits, recall and say. A cell without a kind is IPython's own.
"""

from __future__ import annotations

import ast
import re
from collections.abc import Callable, Mapping
from contextvars import ContextVar
from typing import TYPE_CHECKING

from distlab._markup.markup import escape
from distlab.lesson import _page

if TYPE_CHECKING:
    from distlab.lesson._lesson import Lesson

KINDS = ("caption", "why", "limits", "recall", "say")
FIELD = re.compile(r"\{\{|\}\}|\{([^{}]+)\}")
without_shell: ContextVar[Mapping[str, object]] = ContextVar("names")  # where plain Python runs the cells


def names() -> Mapping[str, object]:
    """The variables of the notebook."""
    return getattr(_page.shell(), "user_ns", without_shell.get({}))


def _escaped(text: str) -> str:
    return escape(text, quote=False)


def fill(text: str, names: Mapping[str, object], quoted: Callable[[str], str] = _escaped) -> str:
    """Text with its {expressions} evaluated; `{{` and `}}` are braces."""

    def value(found: re.Match[str]) -> str:
        if found[1] is None:
            return found[0][0]
        code, form = _parts(found[1])
        try:
            made = format(eval(code, dict(names)), form)
        except Exception as error:  # noqa: BLE001, whatever the text asks for may go wrong
            raise ValueError(f"{{{found[1]}}}: {type(error).__name__}: {error}") from None
        return quoted(made)

    return FIELD.sub(value, text)


def _parts(field: str) -> tuple[str, str]:
    """An expression and its format: the last colon that leaves an expression in front of it."""
    places = [k for k, c in enumerate(field) if c == ":"]
    for end in [len(field), *reversed(places)]:
        try:
            ast.parse(field[:end].strip(), mode="eval")
        except SyntaxError:
            continue
        return field[:end].strip(), field[end + 1 :]
    raise ValueError(f"{{{field}}} is not an expression")


def markdown(text: str) -> str:
    """Markdown as HTML; where mistune is missing, paragraphs with light markup."""
    text = _page.joined(text)
    try:
        import mistune
    except ImportError:
        return _page.paragraphs(text)
    render = mistune.create_markdown(escape=False, plugins=["table"])
    return str(render(text))


def plain_line(text: str) -> str:
    """One paragraph without the tags around it."""
    return re.sub(r"^\s*<p>|</p>\s*$", "", markdown(text).strip())


def register(lesson: Lesson) -> None:
    """Register the cell magic `%%markdown KIND` for this lesson."""
    shell = _page.shell()
    if shell is None:
        return
    usual = shell.magics_manager.magics["cell"].get("markdown")
    usual = getattr(usual, "_distlab_usual", usual)

    def cell(line: str, body: str) -> object:
        kind = line.strip()
        if not kind and usual is not None:
            return usual(line, body)
        if kind not in KINDS:
            raise ValueError(f"%%markdown {kind}: the kinds are {', '.join(KINDS)}")
        lesson.prose(kind, body.strip(), shell.user_ns)
        return None

    cell._distlab_usual = usual  # type: ignore[attr-defined]
    shell.register_magic_function(cell, "cell", "markdown")


def split_formula(text: str) -> tuple[str, str]:
    """The text, and the formula behind a last paragraph that begins with `= `."""
    head, mark, formula = text.rpartition("\n= ")
    return (head.strip(), formula.strip()) if mark else (text, "")


def split_options(text: str) -> tuple[str, dict[str, str], str]:
    """Question, {option: reply} and the right option of a list `- option: reply`; the right one has a `*`."""
    question, *rows = re.split(r"\n\s*- ", text)
    pairs = [row.split(": ", 1) for row in rows]
    if len(pairs) < 2 or any(len(pair) != 2 for pair in pairs):
        raise ValueError("a recall question has a list of options, each as `- option: reply`")
    right = [pair[0][1:].strip() for pair in pairs if pair[0].startswith("*")]
    if len(right) != 1:
        raise ValueError("exactly one option of a recall question begins with *")
    return question.strip(), {pair[0].lstrip("*").strip(): pair[1].strip() for pair in pairs}, right[0]

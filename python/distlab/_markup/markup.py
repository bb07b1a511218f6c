"""The one place that writes HTML's structure: tables, style elements and whole pages.

Arguments are HTML unless they are called text, value or title, so a user's text goes through `escape` first.
Blocks for notebooks inherit their colours (`currentColor`, `opacity`), so that light and dark themes work.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence

from distlab._base import units
from distlab._base.descriptors import Column, Field
from distlab._base.html_text import escape as escape  # noqa: PLC0414 - pages import it from here

BYTES_MAX = 8000  # of a block in a notebook
BLOCK_CSS = (
    ".dlab{max-width:60em;line-height:1.35}.dlab.dlab table{border-collapse:collapse;margin:.4em 0;"
    "font-size:.92em}.dlab.dlab table th,.dlab.dlab table td{padding:.16em .75em .16em .3em;text-align:left;"
    "vertical-align:top}.dlab.dlab table thead th{border-bottom:1px solid currentColor;font-weight:600}"
    ".dlab.dlab table .n{text-align:right;white-space:nowrap;font-variant-numeric:tabular-nums}"
    ".dlab.dlab code{background:none;padding:0;color:inherit;white-space:nowrap}.dlab .q{opacity:.7}"
    ".dlab .q:has(a){opacity:1}"
    ".dlab.dlab p{margin:.25em 0}.dlab summary{cursor:pointer}"
)
VIEWPORT = '<meta name="viewport" content="width=device-width, initial-scale=1">'


def prose(value: object, limit: int = 0) -> str:
    """Text of a descriptor without its final full stop; words between backquotes become code."""
    text = str(value).rstrip(".")
    if limit and len(text) > limit:  # end with a sentence if that keeps half of it, or else with a word
        sentences, words = text[: limit + 1].rpartition(". ")[0], text[:limit].rpartition(" ")[0]
        text = sentences if 2 * len(sentences) >= limit else words.rstrip(",;:.") + "…" if words else text
    pieces = escape(text, limit).split("`")
    if len(pieces) % 2 == 0:
        return "`".join(pieces)
    return "".join(f"<code>{p}</code>" if k % 2 else p for k, p in enumerate(pieces))


def code(value: object) -> str:
    """A value as code."""
    return f"<code>{escape(value)}</code>"


def statement(text: str) -> str:
    """A line of code that may be longer than the page is wide."""
    return f'<code style="white-space:pre-wrap;overflow-wrap:anywhere">{escape(text)}</code>'


def quiet(content: str) -> str:
    """A paragraph that is less prominent than the others; nothing if it is empty."""
    return f'<p class="q">{content}</p>' if content else ""


def unit_note(field: Field | Column) -> str:
    """The display unit in brackets, to follow a name; nothing if there is no unit."""
    unit = units.field_unit(field)
    return f" <span class=q>({escape(unit)})</span>" if unit else ""


class Cell(str):
    """The content of a table's cell, with the CSS classes of the cell."""

    classes = ""


class Number(Cell):
    """A right-aligned cell."""

    classes = "n"


def with_class(content: str, name: str) -> Cell:
    """A cell with one more CSS class."""
    cell = Cell(content)
    cell.classes = f"{_classes(content)} {name}".strip()
    return cell


def _classes(content: str) -> str:
    return content.classes if isinstance(content, Cell) else ""


def _element(tag: str, content: str, classes: str) -> str:
    names = f'"{classes}"' if " " in classes else classes
    return f"<{tag} class={names}>{content}</{tag}>" if classes else f"<{tag}>{content}</{tag}>"


def _row(tag: str, cells: Iterable[str], classes: str = "") -> str:
    return _element("tr", "".join(_element(tag, cell, _classes(cell)) for cell in cells), classes)


def table(head: Sequence[str], rows: Iterable[Sequence[str]]) -> str:
    """A table for a block; nothing if it has no rows."""
    rows = list(rows)
    return page_table(head, rows) if rows else ""


def page_table(
    head: Sequence[str], rows: Iterable[Sequence[str]], row_classes: Sequence[str] = (), *, thead: bool = True
) -> str:
    """A table, also without head or rows.

    With thead=False the head is an ordinary row, to which notebooks do not add a style of their own.
    """
    top = _row("th", head) if head else ""
    body = "".join(_row("td", row, row_classes[k] if row_classes else "") for k, row in enumerate(rows))
    inner = f"<thead>{top}</thead><tbody>{body}</tbody>" if thead else top + body
    return f"<table>{inner}</table>"


def style(css: str) -> str:
    """A style element."""
    return f"<style>{css}</style>"


def block(*parts: str) -> str:
    """Parts as one piece of a notebook, with its style."""
    return f'<div class="dlab">{style(BLOCK_CSS)}{"".join(p for p in parts if p)}</div>'


def fit(build: Callable[[int], str], levels: Sequence[int]) -> str:
    """The block with the first level of detail that fits into the limit, or with the last level."""
    page = ""
    for level in levels:
        page = build(level)
        if len(page.encode()) <= BYTES_MAX:
            return page
    return page


def document(title: str, css: str, body: str, *, responsive: bool = False) -> str:
    """A whole page. A responsive one takes the width of a phone's screen instead of being scaled down."""
    head = f'<meta charset="utf-8">{VIEWPORT if responsive else ""}<title>{escape(title)}</title>{style(css)}'
    return f'<!doctype html><html lang="en"><head>{head}</head><body>{body}</body></html>'


def fold(summary: str, body: str) -> str:
    """A collapsible section, which opens without a kernel."""
    return f"<details><summary>{summary}</summary><div>{body}</div></details>"

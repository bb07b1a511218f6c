"""Building blocks of HTML pages: escaped text, tables, notes, and blocks of at most 8 kB.

Colours are inherited from the page (`currentColor`, `opacity`), so that light and dark themes work.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from html import escape
from typing import Any

from distlab._base import units
from distlab._base.descriptors import Column, Field

BYTES_MAX = 8000
_STYLE = (
    "<style>.dlab{max-width:60em;line-height:1.35}.dlab.dlab table{border-collapse:collapse;margin:.4em 0;"
    "font-size:.92em}.dlab.dlab table th,.dlab.dlab table td{padding:.16em .75em .16em .3em;text-align:left;"
    "vertical-align:top}.dlab.dlab table thead th{border-bottom:1px solid currentColor;font-weight:600}"
    ".dlab.dlab table .n{text-align:right;white-space:nowrap;font-variant-numeric:tabular-nums}"
    ".dlab.dlab code{background:none;padding:0;color:inherit;white-space:nowrap}.dlab .q{opacity:.7}"
    ".dlab.dlab p{margin:.25em 0}.dlab summary{cursor:pointer}</style>"
)


def _block(*parts: str) -> str:
    return f'<div class="dlab">{_STYLE}{"".join(p for p in parts if p)}</div>'


def _text(value: Any, limit: int = 0) -> str:
    text = str(value)
    return escape(text if not limit or len(text) <= limit else text[: limit - 1] + "…")


def _prose(value: Any, limit: int = 0) -> str:
    """Text of a descriptor without its final full stop; words between backquotes become code."""
    pieces = _text(str(value).rstrip("."), limit).split("`")
    if len(pieces) % 2 == 0:
        return "`".join(pieces)
    return "".join(f"<code>{p}</code>" if k % 2 else p for k, p in enumerate(pieces))


def _code(value: Any) -> str:
    return f"<code>{_text(value)}</code>"


def _quiet(markup: str) -> str:
    return f'<p class="q">{markup}</p>' if markup else ""


class _Number(str):
    """A right-aligned cell."""


def _cell(tag: str, value: str) -> str:
    return f"<{tag} class=n>{value}</{tag}>" if isinstance(value, _Number) else f"<{tag}>{value}</{tag}>"


def _table(head: Sequence[str], rows: Iterable[Sequence[str]]) -> str:
    """A table whose cells are HTML."""
    rows = list(rows)
    if not rows:
        return ""
    top = "".join(_cell("th", h) for h in head)
    body = "".join("<tr>" + "".join(_cell("td", c) for c in row) + "</tr>" for row in rows)
    return f"<table><thead><tr>{top}</tr></thead><tbody>{body}</tbody></table>"


def _fit(build: Callable[[int], str], levels: Sequence[int]) -> str:
    """The page with the first level of detail that fits into the limit, or with the last level."""
    page = ""
    for level in levels:
        page = build(level)
        if len(page.encode()) <= BYTES_MAX:
            return page
    return page


def _unit_note(field: Field | Column) -> str:
    unit = units.field_unit(field)
    return f" <span class=q>({_text(unit)})</span>" if unit else ""

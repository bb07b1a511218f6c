"""What a lesson puts on the page: boxes of plain HTML that need no network, no kernel and no script.

Every box carries its own small style sheet, because a notebook drops the outputs it does not show. Colours
are half transparent or inherited, so the same box works on a light and on a dark page. Whether a person sits
in front of the page decides how a box behaves: `person()` knows.
"""

from __future__ import annotations

import html
import re
from collections.abc import Mapping

from distlab._base.front_end import flag, person, shell, widgets  # noqa: F401 - lessons ask this module
from distlab._base.picture_output import image_tag
from distlab._markup.markup import escape, fold, page_table, style  # noqa: F401 - as above
from distlab._pages import twin

CSS = style(
    ".dl{margin:.5em 0;line-height:1.5;max-width:860px;font-size:1em;color:inherit}"
    ".dl p{margin:.35em 0}.dl>p{margin:.7em 0}.dl ul,.dl ol{margin:.35em 0;padding-left:1.6em}"
    ".dl .dl-box{border-left:4px solid #8b93a1;background:rgba(139,147,161,.12);"
    "padding:.55em .9em;border-radius:4px}"
    ".dl .dl-blue{border-color:#2f81d6;background:rgba(47,129,214,.10)}"
    ".dl .dl-amber{border-color:#d98300;background:rgba(217,131,0,.11)}"
    ".dl .dl-green{border-color:#1a9a5c;background:rgba(26,154,92,.11)}"
    ".dl .dl-red{border-color:#d6453d;background:rgba(214,69,61,.11)}"
    ".dl .dl-small{font-size:.87em;opacity:.85}.dl .dl-head{font-weight:600}"
    ".dl .dl-row{display:flex;flex-wrap:wrap;gap:.2em 1.6em}"
    ".dl details{margin:.35em 0}.dl summary{cursor:pointer;padding:.15em 0}"
    ".dl details>div{padding:.1em 0 .3em 1.1em}"
    ".dl img{display:block;width:100%;height:auto;background:#fff;border-radius:6px;margin:.3em 0}"
    ".dl table{border-collapse:collapse;margin:.4em 0;font-size:.92em}"
    ".dl tr{background:none!important}"
    ".dl th,.dl td{border:0;border-bottom:1px solid rgba(139,147,161,.4);"
    "padding:.25em .9em .25em 0!important;text-align:left!important;vertical-align:top!important;"
    "background:none!important;max-width:none;color:inherit}"
    ".dl abbr{text-decoration:underline dotted;cursor:help}.dl a[href]{text-decoration:underline}"
)


def attended() -> bool:
    """Is somebody there who can answer in a cell or at a prompt, with or without widgets?"""
    return person() and shell() is not None


class Box:
    """A piece of a page."""

    def __init__(self, body: str) -> None:
        self.body = body

    def _repr_html_(self) -> str:
        return page(self.body)

    def __repr__(self) -> str:
        return twin.words(self.body)


def page(body: str) -> str:
    """A body as it goes to the notebook."""
    return f'{CSS}<div class="dl">{body}</div>'


def plain(body: str) -> str:
    """The words of a short text."""
    text = re.sub(r"<(script|style)\b.*?</\1>", "", body, flags=re.DOTALL)
    text = re.sub(r"<(br|/p|/li|/div|/tr|/summary)[^>]*>", "\n", text)
    text = html.unescape(re.sub(r"<[^>]+>", "", text))
    return re.sub(r"\n\s*\n+", "\n", text).strip()


def show(body: str) -> None:
    """Put a body on the page; outside a notebook nothing is shown."""
    if shell() is None:
        return
    from IPython.display import display

    display(Box(body))


def show_limits(limits: Mapping[str, float]) -> None:
    """Say which arguments fast mode caps, if any."""
    if listed := ", ".join(f"`{name}` at {limit}" for name, limit in limits.items()):
        text = f"Fast mode (`DISTLAB_FAST`) caps these arguments of sweeps and studies: {listed}."
        show(f'<p class="dl-small">{inline(text)}</p>')


def joined(text: str) -> str:
    """Numbers that no line break takes apart: `90 %` and `10 000`."""
    return re.sub(r"(?<=\d) ?%|(?<=\d) (?=\d{3}(?!\d))", lambda m: "\u00a0" + m[0].strip(), text)


def said(step: str) -> str:
    """A step of a schedule as a sentence for a page."""
    return step.replace(" < ", " receives ")


def inline(text: str) -> str:
    """Light markup to HTML: `code`, **bold**, *emphasis*."""
    line = re.sub(r"[ \t\r\n]+", " ", text).strip()  # a no-break space stays one
    marked = joined(escape(line, quote=False))
    marked = re.sub(r"`([^`]+)`", r"<code>\1</code>", marked)
    marked = re.sub(r"\*\*([^*]+)\*\*", r"<strong>\1</strong>", marked)
    return re.sub(r"(?<![\w*])\*([^*\s][^*]*)\*", r"<em>\1</em>", marked)


def paragraphs(text: str) -> str:
    """Each block between blank lines as a paragraph."""
    return "".join(f"<p>{inline(block)}</p>" for block in re.split(r"\n\s*\n", text.strip()))


def box(body: str, colour: str = "") -> str:
    """A coloured strip."""
    return f'<div class="dl-box{" dl-" + colour if colour else ""}">{body}</div>'


def image(png: bytes, alt: str = "", width: float | None = None) -> str:
    """A PNG that travels inside the page."""
    return image_tag(png, alt, style=f"max-width:{width:.0f}px" if width else "")


def table(rows: list[list[str]], head: list[str]) -> str:
    """A table of finished HTML cells."""
    return page_table(head, rows, thead=False)

"""Widgets with a twin: a fallback in plain HTML that shows the same, and says what to type instead.

A kernel cannot know whether its front end draws widgets, and a front end that fails to draw one shows an
error, not the other formats of that output. So the twin is a separate output below the widgets, and the
widgets carry a CSS rule that hides it. The twin is therefore visible exactly where the widgets are not, and
it is what a saved notebook keeps.
"""

from __future__ import annotations

import ast
import inspect
import json
import linecache
import re
import uuid
from collections.abc import Sequence
from html.parser import HTMLParser
from types import ModuleType
from typing import TYPE_CHECKING

from distlab._base import front_end
from distlab._markup import markup

if TYPE_CHECKING:
    from ipywidgets import Widget

    from distlab._base.aliases import JsonObject

VIEW = "application/vnd.jupyter.widget-view+json"
DRAWN = "distlab-drawn"  # the class of an element that exists only where widgets are drawn
# Hide the error that Jupyter shows above a twin when it cannot draw the widget.
UNDRAWN = markup.style(f".jp-OutputArea-child:has(+ * .distlab-twin):not(:has(.{DRAWN})){{display:none}}")
LINES = ("p", "div", "li", "tr", "br", "pre", "summary", "legend", "section", "h1", "h2", "h3", "h4")
RUN_ALL = "If you have just opened this notebook or restarted its kernel, run all cells first."
VOID = ("br", "hr", "img", "input")


def view(widget: Widget) -> JsonObject:
    """A widget as an output, which is empty where no widgets are shown."""
    return {VIEW: {"version_major": 2, "version_minor": 0, "model_id": widget.model_id}, "text/plain": ""}


def wrapped(mark: str, html: str) -> str:
    """Wrap HTML as the twin with the element id `mark`."""
    return f'{UNDRAWN}<div class="distlab-twin" id="{mark}">{html}</div>'


def hiding(mark: str) -> str:
    """Return the HTML that widgets carry to hide the twin with the element id `mark`."""
    rule = f"#{mark},.jp-OutputArea-child:has(#{mark}){{display:none}}"
    return f'<span class="{DRAWN}">{markup.style(rule)}</span>'


class Twin:
    """An output area with widgets and their HTML fallback.

    `tools` is ipywidgets, or None for only the HTML.
    """

    def __init__(self, tools: ModuleType | None) -> None:
        self.tools = tools
        self.mark = f"distlab-{uuid.uuid4().hex}"
        self._is_shown = False
        self.box = tools.VBox() if tools else None

    def fill(self, widgets: Sequence[Widget]) -> None:
        """Show these widgets in the area. If there are none, the HTML fallback is visible."""
        if self.tools is None or self.box is None:
            return
        html_widget_class = self.tools.HTML
        # A front end may draw ipywidgets but not anywidget. Then the twin must stay visible, so the element
        # that hides it must be an anywidget too.
        if any(hasattr(widget, "_esm") for widget in widgets):
            from distlab._pages.twin_widget import AnyHtml

            html_widget_class = AnyHtml
        hider = [html_widget_class(value=hiding(self.mark), layout={"display": "none"})] if widgets else []
        self.box.children = (*hider, *widgets)

    def show(self, html: str, text: str = "") -> None:
        """Display the area with this HTML, or update it.

        Terminals get `text`, by default the HTML's own text.
        """
        from IPython.display import display

        if self.box is not None and not self._is_shown:
            display(view(self.box), raw=True)
        data = {"text/html": wrapped(self.mark, html), "text/plain": text or words(html)}
        display(data, raw=True, display_id=self.mark, update=self._is_shown)
        self._is_shown = True


# Format the code that the user can type instead of using the widgets


def _literal(value: object) -> str:
    if isinstance(value, list):
        return f"[{', '.join(map(_literal, value))}]"
    if isinstance(value, str):
        return json.dumps(value, ensure_ascii=False)
    return repr(value.item() if hasattr(value, "item") else value)


def values(*given: object) -> str:
    """Return the values as Python literals in HTML, separated by commas."""
    return ", ".join(markup.code(_literal(value)) for value in given)


def call(function: str, /, *args: object, **keywords: object) -> str:
    """Return a function call as Python code."""
    keyword_texts = [
        f"{name}={_literal(value)}" if name.isidentifier() else f"**{{{_literal(name)}: {_literal(value)}}}"
        for name, value in keywords.items()
    ]
    return f"{function}({', '.join([*map(_literal, args), *keyword_texts])})"


def to_type(sentence: str, *lines: str) -> str:
    """Return HTML with `sentence`, which is already HTML, followed by `lines` as a block of code.

    A notebook saves this, so it may be read beside a new kernel, which lacks the variables.
    """
    css = "margin:.4em 0;padding:.5em .8em;border-radius:8px;background:rgba(139,147,161,.16);"
    css += "white-space:pre-wrap;overflow-wrap:anywhere;font-family:ui-monospace,Menlo,Consolas,monospace"
    code = markup.escape("\n".join(lines), quote=False)
    first = "" if front_end.at_prompt() else f"<p><small>{RUN_ALL}</small></p>"
    return f'{first}<p>{sentence}</p><pre class="to-type" style="{css}">{code}</pre>'


def name_of(thing: object) -> str:
    """Return the notebook's variable for an object; empty if it has none."""
    names = getattr(front_end.shell(), "user_ns", {})
    return next((name for name, value in names.items() if value is thing and not name.startswith("_")), "")


def assigned() -> str:
    """Return the variable to which the notebook is about to assign the running call's result, or ""."""
    frame = inspect.currentframe()
    names = getattr(front_end.shell(), "user_ns", None)
    while frame is not None and frame.f_globals is not names:
        frame = frame.f_back
    if frame is None:
        return ""
    place = inspect.getframeinfo(frame, context=0).positions
    call_end = place and (place.end_lineno, place.end_col_offset)
    try:
        cell = ast.parse("".join(linecache.getlines(frame.f_code.co_filename)))
    except SyntaxError:  # the cell has magics
        return ""
    for node in ast.walk(cell):
        match node:
            case ast.Assign([ast.Name(name), *_], ast.Call() as value):
                if (value.end_lineno, value.end_col_offset) == call_end:
                    return name
    return ""


def unnamed(name: str) -> str:
    """Return HTML that asks the user to assign the object to the variable `name`."""
    return f"<p>To play without buttons, put {markup.code(f'{name} =')} before the call that made this.</p>"


# For terminals


class _Words(HTMLParser):
    """Collects the text that a browser would show."""

    def __init__(self) -> None:
        super().__init__()
        self.parts: list[str] = []
        self.unseen = 0  # depth within an element that is not shown
        self.is_verbatim = False

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        attributes = dict(attrs)
        if (
            self.unseen
            or tag in ("script", "style", "svg")
            or "hidden" in attributes
            or "download" in attributes
        ):
            self.unseen += tag not in VOID
            return
        self.is_verbatim |= tag == "pre"
        self.parts += (["\n"] if tag in LINES else []) + (["- "] if tag == "li" else [])
        if tag == "img":
            self.parts.append("\n[picture]\n")

    def handle_endtag(self, tag: str) -> None:
        if self.unseen:
            self.unseen -= tag not in VOID
            return
        self.is_verbatim &= tag != "pre"
        self.parts.append("\n" if tag in LINES else "  " if tag in ("td", "th", "span") else "")

    def handle_data(self, data: str) -> None:
        if not self.unseen:
            self.parts.append(data if self.is_verbatim else re.sub(r"[ \t\r\n]+", " ", data))


def words(html: str) -> str:
    """Return the visible text of some HTML, for a terminal."""
    reader = _Words()
    reader.feed(html)
    reader.close()
    return re.sub(r"\s*\n", "\n", "".join(reader.parts)).replace("\n-\n", "\n- ").strip()

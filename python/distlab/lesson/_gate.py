"""Hide the results of cells until the reader has committed to a guess, so that they do not reveal the answer.

A result that a cell ends with, or displays, is replaced by a line that asks for the guess; it appears in the
same place as soon as that is on record.
"""

from __future__ import annotations

import base64
from typing import TYPE_CHECKING, Any

from distlab._pages.markup import escape
from distlab.lesson import _page

if TYPE_CHECKING:
    from distlab.lesson._protocols import LessonLike


def as_html(data: dict[str, Any]) -> str:
    """What a notebook would show of a result, as HTML."""
    if "text/html" in data:
        return str(data["text/html"])
    for kind in ("image/png", "image/jpeg"):
        if kind in data:
            found = data[kind]
            text = found if isinstance(found, str) else base64.b64encode(found).decode()
            return f'<img src="data:{kind};base64,{text}">'
    if "image/svg+xml" in data:
        return str(data["image/svg+xml"])
    return f"<pre>{escape(str(data.get('text/plain', '')))}</pre>"


class Gate:
    """Holds back the results of cells until it is opened."""

    def __init__(self, lesson: LessonLike) -> None:
        self.lesson = lesson
        self.shell: Any = None
        self.usual: Any = None

    def close(self) -> None:
        """Start holding back results."""
        tools, shell = _page.widgets(), _page.shell()
        if tools is None or shell is None or self.usual is not None:
            return
        self.shell, self.usual = shell, shell.display_formatter.format

        def held(obj: object, *args: object, **how: object) -> object:
            ours = isinstance(obj, (_page.Box, tools.Widget)) or hasattr(obj, "_ipython_display_")
            if ours or self.lesson.open:
                return self.usual(obj, *args, **how)
            data, _ = self.usual(obj, *args, **how)
            return self.usual(self.lesson.holder(lambda: as_html(data), raw=True))

        shell.display_formatter.format = held

    def open(self) -> None:
        """Stop holding back results."""
        if self.usual is not None:
            self.shell.display_formatter.format = self.usual
            self.usual = None

"""Released functions that distlab itself does not call."""

from __future__ import annotations

from typing import TYPE_CHECKING

from distlab._markup import markup
from distlab._markup.markup import escape

if TYPE_CHECKING:
    from ipywidgets import Widget


def live_bundle(box: Widget, name: str) -> dict[str, object]:
    """Widgets without a twin, and words for a page that cannot show them."""
    words = f"{name}: the controls need a running kernel; this is the last picture."
    return {**box._repr_mimebundle_(), "text/plain": words, "text/html": markup.quiet(escape(words))}

"""The one place that escapes text for HTML."""

from __future__ import annotations

import html


def escape(value: object, limit: int = 0, *, quote: bool = True) -> str:
    """A value as text, cut to `limit` characters. With quote=False it must not stand in an attribute."""
    text = str(value)
    return html.escape(text if not limit or len(text) <= limit else text[: limit - 1] + "…", quote)


def single_quoted(text: str) -> str:
    """Text for an attribute in single quotes. It escapes the minimum, so a whole page in one stays small."""
    return text.replace("&", "&amp;").replace("'", "&#39;")

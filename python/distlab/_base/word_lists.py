"""Lists of words in a sentence."""

from __future__ import annotations

import re
import textwrap
from collections.abc import Iterable, Sequence

WIDTH = 100  # characters of a line in a terminal


def join_words(words: Iterable[str], conjunction: str = "and") -> str:
    """Join words as in "a, b and c". No words give an empty text."""
    texts = list(words)
    if len(texts) < 2:
        return "".join(texts)
    return f"{', '.join(texts[:-1])} {conjunction} {texts[-1]}"


def join_at_most(words: Sequence[str], limit: int) -> str:
    """Join words as in "a, b and 3 more", where the count is one of at most `limit` items."""
    if len(words) > limit:
        words = [*words[: limit - 1], f"{len(words) - limit + 1} more"]
    return join_words(words)


def wrap_listing(listing: str) -> list[str]:
    """Break a listing into lines for a terminal, but only after a comma or a colon."""
    unbreakable = re.sub(r"(?<![,:]) ", "\0", listing)
    lines = textwrap.wrap(unbreakable, WIDTH, subsequent_indent="  ", break_on_hyphens=False)
    return [line.replace("\0", " ") for line in lines]

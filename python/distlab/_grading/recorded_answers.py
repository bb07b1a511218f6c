"""A learner's recorded answers as text. This needs no lesson, so it works for tasks that are not graded."""

from __future__ import annotations

import json

from distlab._base.aliases import JsonObject
from distlab.lesson._record import WORDS_MAX

QUOTE_MAX = 10_000  # characters


def _as_text(answer: object) -> str:
    """Return the cell that gave an answer in code, and any other answer as JSON."""
    # A laboratory's design holds its cell under "code".
    rule = answer.get("code", answer) if isinstance(answer, dict) else None
    if isinstance(rule, dict) and isinstance(rule.get("cell"), str):
        return str(rule["cell"])
    return json.dumps(answer, ensure_ascii=False)


def describe(entry: JsonObject) -> str:
    """Return the last answer in the words of its line "Recorded"."""
    return (str(entry["words"]) or _as_text(entry["last"]))[:WORDS_MAX]


def quote(entry: JsonObject) -> str:
    """Return the code or the values of the last answer, and of the first one if they differ.

    The text is empty if it adds nothing to that of `describe`.
    """
    first, last = (_as_text(entry[which])[:QUOTE_MAX] for which in ("first", "last"))
    if first != last:
        return f"first: {first}\nlast: {last}"
    return "" if last == describe(entry) else last


def read_first_guess(entry: JsonObject, right: object) -> tuple[str, bool | None]:
    """Return a learner's first guess as text, and whether it is right (None if no option is right)."""
    first = entry["first"] if isinstance(entry["first"], dict) else {}
    fields = {name: list(map(str, values)) for name, values in first.items() if isinstance(values, list)}
    chosen = fields.get("choice", fields.get("order", []))
    ends = " to ".join([*fields.get("low", []), *fields.get("high", [])])
    is_right = chosen == (right if isinstance(right, list) else [right]) if right else None
    return ", ".join(filter(None, [*chosen, ends]))[:WORDS_MAX], is_right
